// Defines the global options of schedctl, and runs the command that the arguments name. Only that
// command's modules are loaded. They load gRPC, the SDK or the engine when they need them.

import { Command, CommanderError } from 'commander'
import { guardArguments } from './input/argument-guards.ts'
import { guardOutput } from './output/terminal.ts'
import type { Registration } from './session/command.ts'
import { type CommandEntry, commandList } from './command-list.ts'
import { version } from './commands/version.ts'
import { exitCodes } from './process/exit-codes.ts'
import { explainFailure } from './process/failure.ts'
import { reportFailure } from './session/session.ts'
import { outputFormats } from './settings/settings.ts'
import { setCommandTimeZone, timeFormats } from './input/times.ts'

const globalOptionsHelp = `
Global options:
  -e, --endpoint <host:port,…>  nodes to connect to
  -n, --namespace <name>        namespace
  -o, --output <format>         ${outputFormats.join('|')}
  "schedctl --help" lists all of them.`

export function buildProgram(commands: readonly Registration[]): Command {
  const program = new Command('schedctl')
    .description('schedd: a clustered task scheduler')
    .version(version, '--version', 'print the version')
    .option('-e, --endpoint <host:port,…>', 'nodes to connect to (SCHEDCTL_ENDPOINTS)')
    .option('-n, --namespace <name>', 'namespace (SCHEDCTL_NAMESPACE)')
    .option('-o, --output <format>', `${outputFormats.join('|')} (SCHEDCTL_OUTPUT)`)
    .option('--timeout <duration>', 'timeout per call, including retries (SCHEDCTL_TIMEOUT)')
    .option('--context <name>', 'named settings to use (SCHEDCTL_CONTEXT)')
    .option('--time-format <format>', `${timeFormats.join('|')} (SCHEDCTL_TIME_FORMAT)`)
    .option('--columns <names>', 'columns of a table, separated by commas')
    .option('--no-headers', 'omit the header row of tables')
    .option('--authority <file>', 'CA certificate for TLS, or "system" (SCHEDCTL_AUTHORITY)')
    .option('--certificate <file>', 'client certificate (SCHEDCTL_CERTIFICATE)')
    .option('--certificate-key <file>', 'client private key (SCHEDCTL_CERTIFICATE_KEY)')
    .option('--api-key-file <file>', 'API key (SCHEDCTL_API_KEY_FILE, or set SCHEDCTL_API_KEY)')
    .option('-v, --verbose', 'log each call and its duration to stderr')
    .helpCommand('help [command]', 'show help for a command')
    .showHelpAfterError('(add --help for usage)')
    .addHelpText('afterAll', ({ command }) => (command.parent === null ? '' : globalOptionsHelp))
    .exitOverride()
    .configureOutput({
      outputError: (text, write) => write(`${text}${suggestSubcommands(program, text)}`),
    })
  for (const register of commands) register(program)
  addTimeZones(program)
  guardArguments(program)
  return program
}

/** Adds --time-zone to every command that takes a time and does not have it yet. */
function addTimeZones(program: Command): void {
  program.hook('preAction', (_, command) => {
    setCommandTimeZone(command.opts<{ timeZone?: string }>().timeZone)
  })
  const visit = (command: Command): void => {
    const takesTimes = command.options.some(({ flags }) => flags.endsWith(' <time>'))
    const hasZone = command.options.some(({ long }) => long === '--time-zone')
    if (takesTimes && !hasZone) {
      command.option('--tz, --time-zone <name>', 'zone for times without an offset: Europe/Berlin')
    }
    for (const one of command.commands) visit(one)
  }
  visit(program)
}

/** The list of problems says to retry or delete dead letters, whose commands have other names. */
const synonyms: Readonly<Record<string, string>> = { 'dlq redrive': 'retry', 'dlq purge': 'delete' }

/** Suggests `task explain` for the unknown command `explain`. */
function suggestSubcommands(program: Command, error: string): string {
  const name = /^error: unknown command '(.+)'/.exec(error)?.[1]
  if (name === undefined) return ''
  const found = program.commands.flatMap((group) =>
    group.commands
      .filter((command) =>
        [command.name(), synonyms[`${group.name()} ${command.name()}`]].includes(name),
      )
      .map((command) => `schedctl ${group.name()} ${command.name()}`),
  )
  return found.length === 0 ? '' : `(try ${found.slice(0, 5).join(', ')})\n`
}

export async function loadCommands(entries: readonly CommandEntry[]): Promise<Registration[]> {
  return (await Promise.all(entries.map(({ load }) => load()))).flat()
}

/** Builds as much of the command tree as is needed to run or to refuse these arguments. */
export async function loadProgramFor(words: readonly string[]): Promise<Command> {
  const [first, ...rest] = skipGlobalOptions(words)
  if (first === '--version') return buildProgram([])
  const named = commandList.find(({ names }) => names.includes(first ?? ''))
  if (named !== undefined) return buildProgram(await loadCommands([named]))
  // Completion, `help task` and the suggestions for an unknown command need the whole tree.
  const isOverview = rest.length === 0 && [undefined, '--help', '-h', 'help'].includes(first)
  const entries = commandList.map((entry) => {
    const { heading } = entry
    return isOverview && heading ? { ...entry, load: async () => heading } : entry
  })
  return buildProgram(await loadCommands(entries))
}

/** Drops the global options that stand before the command, together with their values. */
function skipGlobalOptions(words: readonly string[]): readonly string[] {
  const { options } = buildProgram([])
  for (let at = 0; ;) {
    const [flag = '', value] = words[at]?.split('=') ?? []
    const option = options.find(({ short, long }) => flag === short || flag === long)
    if (option === undefined || flag === '--version') return words.slice(at)
    at += option.required && value === undefined ? 2 : 1
  }
}

/**
 * Parses and runs, and leaves the exit code in process.exitCode. Returns the name of the command
 * that has run, such as `task get`, or '' if none has.
 */
export async function runProgram(): Promise<string> {
  guardOutput(process)
  let name = ''
  try {
    const program = await loadProgramFor(process.argv.slice(2))
    program.hook('preAction', (_, command) => {
      name = `${command.parent?.name()} ${command.name()}`
    })
    await program.parseAsync()
  } catch (error) {
    // Help and --version arrive as errors with exit code 0. Commander has printed the message.
    if (!(error instanceof CommanderError)) reportFailure(explainFailure(error, []))
    else process.exitCode = error.exitCode === 0 ? exitCodes.ok : exitCodes.usage
  }
  return name
}
