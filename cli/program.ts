// The tree of commands of schedctl.
// Owns: the tree of commands, global options, what wrong arguments come to.
// Does not: load gRPC, the SDK or the engine: commands do, when they act.

import { Command, CommanderError } from 'commander'
import { refuseSlips } from './arguments.ts'
import { registerAudit } from './commands/audit.ts'
import { registerBackup } from './commands/backup.ts'
import { registerBench } from './commands/bench.ts'
import { registerCalendar } from './commands/calendar.ts'
import { registerCertificate } from './commands/certificate.ts'
import { registerCluster } from './commands/cluster.ts'
import { registerCompletion } from './commands/completion.ts'
import { registerConfigResources } from './commands/config-resources.ts'
import { registerConnection } from './commands/connection.ts'
import { registerContext } from './commands/context.ts'
import { registerCredential } from './commands/credential.ts'
import { registerDeadLetter } from './commands/dead-letter.ts'
import { registerDev } from './commands/dev.ts'
import { registerEvents } from './commands/events.ts'
import { registerKey } from './commands/key.ts'
import { registerNamespace } from './commands/namespace.ts'
import { registerNode } from './commands/node.ts'
import { registerOperation } from './commands/operation.ts'
import { registerQueue } from './commands/queue.ts'
import { registerNext } from './commands/schedule-reads.ts'
import { registerSchedule } from './commands/schedule.ts'
import { registerSecret } from './commands/secret.ts'
import { registerServe } from './commands/serve.ts'
import { registerShard } from './commands/shard.ts'
import { registerTarget } from './commands/target.ts'
import { registerTask } from './commands/task.ts'
import { registerVersion } from './commands/version.ts'
import { registerWorker } from './commands/worker.ts'
import { exitCodes } from './exit-codes.ts'
import { failureOf } from './failure.ts'
import { printFailure } from './session.ts'
import { outputFormats } from './settings.ts'
import { readTimesIn, timeFormats } from './times.ts'
import { version } from './version.ts'

const ofEveryCommand = `
Options of every command:
  -e, --endpoint <host:port,…>  nodes to ask
  -n, --namespace <name>        namespace
  -o, --output <format>         ${outputFormats.join('|')}
  "schedctl --help" shows more of them.`

export function createProgram(): Command {
  const program = new Command('schedctl')
    .description('schedd: a clustered task scheduler')
    .version(version, '--version', 'print the version')
    .option('-e, --endpoint <host:port,…>', 'nodes to ask (SCHEDCTL_ENDPOINTS)')
    .option('-n, --namespace <name>', 'namespace (SCHEDCTL_NAMESPACE)')
    .option('-o, --output <format>', `${outputFormats.join('|')} (SCHEDCTL_OUTPUT)`)
    .option('--timeout <duration>', 'for a call, repetitions included (SCHEDCTL_TIMEOUT)')
    .option('--context <name>', 'named settings to use (SCHEDCTL_CONTEXT)')
    .option('--time-format <format>', `${timeFormats.join('|')} (SCHEDCTL_TIME_FORMAT)`)
    .option('--columns <names>', 'columns of a table, separated by commas')
    .option('--no-headers', 'a table without its first line')
    .option('--authority <file>', 'TLS: who signed the nodes, or "system" (SCHEDCTL_AUTHORITY)')
    .option('--certificate <file>', 'proves who you are (SCHEDCTL_CERTIFICATE)')
    .option('--certificate-key <file>', 'its key (SCHEDCTL_CERTIFICATE_KEY)')
    .option('--api-key-file <file>', 'or SCHEDCTL_API_KEY, the key itself (SCHEDCTL_API_KEY_FILE)')
    .option('-v, --verbose', 'say on stderr what is done and how long it takes')
    .helpCommand('help [command]', 'explain a command')
    .showHelpAfterError('(add --help to see what it takes)')
    .addHelpText('afterAll', ({ command }) => (command.parent === null ? '' : ofEveryCommand))
    .exitOverride()
    .configureOutput({
      outputError: (text, write) => write(`${text}${elsewhere(program, text)}`),
    })
  registerTask(program)
  registerSchedule(program)
  registerNext(program)
  registerQueue(program)
  registerDeadLetter(program)
  registerCalendar(program)
  registerCertificate(program)
  registerConnection(program)
  registerTarget(program)
  registerNamespace(program)
  registerKey(program)
  registerSecret(program)
  registerCredential(program)
  registerOperation(program)
  registerConfigResources(program)
  registerEvents(program)
  registerAudit(program)
  registerCluster(program)
  registerNode(program)
  registerWorker(program)
  registerShard(program)
  registerBackup(program)
  registerBench(program)
  registerContext(program)
  registerCompletion(program)
  registerVersion(program)
  registerServe(program)
  registerDev(program)
  addTimeZones(program)
  refuseSlips(program)
  return program
}

/** Whoever may give a time may say in which zone it is; the commands of schedules have theirs. */
function addTimeZones(program: Command): void {
  program.hook('preAction', (_, command) => {
    readTimesIn(command.opts<{ timeZone?: string }>().timeZone)
  })
  const visit = (command: Command): void => {
    const takesTimes = command.options.some(({ flags }) => flags.endsWith(' <time>'))
    const hasZone = command.options.some(({ long }) => long === '--time-zone')
    if (takesTimes && !hasZone) {
      command.option('--tz, --time-zone <name>', 'of times without an offset: Europe/Berlin')
    }
    for (const one of command.commands) visit(one)
  }
  visit(program)
}

/** `explain` alone is no command, but `task explain` is one. */
function elsewhere(program: Command, error: string): string {
  const name = /^error: unknown command '(.+)'/.exec(error)?.[1]
  const found = program.commands.flatMap((group) =>
    group.commands
      .filter((command) => command.name() === name)
      .map((command) => `schedctl ${group.name()} ${command.name()}`),
  )
  return found.length === 0 ? '' : `(there is ${found.slice(0, 5).join(', ')})\n`
}

/** Parses and runs; the exit code is in process.exitCode. */
export async function runProgram(): Promise<void> {
  try {
    await createProgram().parseAsync()
  } catch (error) {
    if (error instanceof CommanderError) {
      // Help and --version come as errors with the exit code 0; what was wrong is printed already.
      process.exitCode = error.exitCode === 0 ? exitCodes.ok : exitCodes.usage
      return
    }
    const failure = failureOf(error, [])
    printFailure(failure)
    process.exitCode = failure.exitCode
  }
}
