// Generates docs/reference/schedctl.md from a hand-written introduction and the command tree.

import type { Command } from 'commander'
import { createProgram } from '../../cli/program.ts'
import { exampleOf, pathOf } from './command-examples.ts'
import { code, type GeneratedPage, table, writePage } from './generated-page.ts'
import { schedctlText } from './schedctl-text.ts'

export const commandsPage: GeneratedPage = {
  path: 'reference/schedctl.md',
  generator: 'list-commands.ts',
  render() {
    const all = visibleIn(createProgram())
    const groups = all
      .filter(isGroup)
      .map((group) => section(group.name(), `${sentence(group)}\n\n`, leavesOf(group)))
    const single = all.filter((command) => !isGroup(command))
    return [schedctlText, ...groups, section('Other commands', '', single)].join('\n')
  },
}

const isGroup = (command: Command): boolean => command.commands.length > 0

const visibleIn = (parent: Command): Command[] =>
  parent.commands.filter((command) => !command.name().startsWith('__'))

export const leavesOf = (command: Command): Command[] =>
  isGroup(command) ? visibleIn(command).flatMap(leavesOf) : [command]

function sentence(group: Command): string {
  const text = group.description()
  const alias = group.aliases().length === 0 ? '' : ` Also ${code(group.alias())}.`
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.${alias}`
}

function section(title: string, lead: string, commands: readonly Command[]): string {
  const rows = commands.map((command) => [
    code(usageOf(command)),
    command.description(),
    code(`schedctl ${exampleOf(command)}`),
  ])
  return `### ${title}\n\n${lead}${table(['command', 'does', 'example'], rows)}\n`
}

function usageOf(command: Command): string {
  const values = command.registeredArguments.map((argument) => {
    const name = `${argument.name()}${argument.variadic ? '…' : ''}`
    return argument.required ? `<${name}>` : `[${name}]`
  })
  return [pathOf(command), ...values].join(' ')
}

if (import.meta.main) writePage(commandsPage)
