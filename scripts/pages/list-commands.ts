// Generates docs/reference/schedctl.md from a hand-written introduction and the command tree.

import type { Command } from 'commander'
import { createProgram } from '../../cli/whole-program.ts'
import { buildCommandExample, formatCommandPath } from './command-examples.ts'
import { code, type GeneratedPage, table, writePage } from './generated-page.ts'
import { schedctlText } from './schedctl-text.ts'

export const commandsPage: GeneratedPage = {
  path: 'reference/schedctl.md',
  generator: 'list-commands.ts',
  render() {
    const all = listVisibleCommands(createProgram())
    const groups = all
      .filter(isGroup)
      .map((group) => section(group.name(), `${describeGroup(group)}\n\n`, listLeafCommands(group)))
    const single = all.filter((command) => !isGroup(command))
    return [schedctlText, ...groups, section('Other commands', '', single)].join('\n')
  },
}

const isGroup = (command: Command): boolean => command.commands.length > 0

const listVisibleCommands = (parent: Command): Command[] =>
  parent.commands.filter((command) => !command.name().startsWith('__'))

export const listLeafCommands = (command: Command): Command[] =>
  isGroup(command) ? listVisibleCommands(command).flatMap(listLeafCommands) : [command]

function describeGroup(group: Command): string {
  const text = group.description()
  const alias = group.aliases().length === 0 ? '' : ` Also ${code(group.alias())}.`
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.${alias}`
}

function section(title: string, lead: string, commands: readonly Command[]): string {
  const rows = commands.map((command) => [
    code(formatUsage(command)),
    command.description(),
    formatExample(command),
  ])
  return `### ${title}\n\n${lead}${table(['command', 'does', 'sample arguments'], rows)}\n`
}

/** Returns what an example adds to the command's name, unless that is at most an id. */
function formatExample(command: Command): string {
  const example = buildCommandExample(command)
  const values = example.slice(formatCommandPath(command).length)
  return /^(?: \w[\w-]*)?$/.test(values) ? '' : code(values.trim())
}

function formatUsage(command: Command): string {
  const values = command.registeredArguments.map((argument) => {
    const name = `${argument.name()}${argument.variadic ? '…' : ''}`
    return argument.required ? `<${name}>` : `[${name}]`
  })
  return [formatCommandPath(command), ...values].join(' ')
}

if (import.meta.main) writePage(commandsPage)
