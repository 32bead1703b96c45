// Defines the command tree of schedctl and its global options. This file does not load gRPC, the
// SDK or the engine. Commands load them when they run.

import { Command, CommanderError } from 'commander'
import { guardArguments } from './input/argument-guards.ts'
import { guardOutput } from './output/terminal.ts'
import { group, type Registration } from './session/command.ts'
import { exitCodes } from './process/exit-codes.ts'
import { explainFailure } from './process/failure.ts'
import { reportFailure } from './session/session.ts'
import { outputFormats } from './settings/settings.ts'
import { setCommandTimeZone, timeFormats } from './input/times.ts'
import { backupCommands } from './commands/backup.ts'
import { benchCommand } from './commands/bench.ts'
import { calendarCommands } from './commands/calendar.ts'
import { certificateCommands } from './commands/certificate.ts'
import { channelCommands } from './commands/channel.ts'
import { clusterCommands } from './commands/cluster.ts'
import { registerCompletion } from './completion/completion-command.ts'
import { resourceFileCommands } from './commands/config-resources.ts'
import { connectionCommands } from './commands/connection.ts'
import { configCommands, contextCommands } from './commands/context.ts'
import { credentialCommands } from './commands/credential.ts'
import { deadLetterCommands } from './commands/dead-letter.ts'
import { registerDev } from './commands/dev.ts'
import { eventCommands } from './commands/events.ts'
import { forecastCommand } from './commands/forecast.ts'
import { groupCommands } from './commands/group.ts'
import { historyCommand } from './commands/history.ts'
import { importCommands } from './commands/import.ts'
import { jobCommands } from './commands/job.ts'
import { keyCommands, subjectCommands, whoamiCommand } from './commands/key.ts'
import { namespaceCommands } from './commands/namespace.ts'
import { nodeCommands } from './commands/node.ts'
import { operationCommands } from './commands/operation.ts'
import { outboxCommands } from './commands/outbox.ts'
import { problemCommands } from './commands/problems.ts'
import { protoCommands } from './commands/proto.ts'
import { queueKeyCommands } from './commands/queue-keys.ts'
import { queueCommands } from './commands/queue.ts'
import { ruleCommands } from './commands/rule.ts'
import { scheduleControlCommands } from './commands/schedule-control.ts'
import { nextCommand, scheduleReadCommands } from './commands/schedule-reads.ts'
import { scheduleCommands } from './commands/schedule.ts'
import { secretCommands } from './commands/secret.ts'
import { registerServe } from './commands/serve.ts'
import { setupCommands } from './commands/setup.ts'
import { shardCommands } from './commands/shard.ts'
import { targetCommands } from './commands/target.ts'
import { taskBulkCommands } from './commands/task-bulk.ts'
import { taskSignalCommand } from './commands/task-signal.ts'
import { taskLogsCommand } from './commands/task-logs.ts'
import { taskReadCommands } from './commands/task-reads.ts'
import { taskCommands } from './commands/task.ts'
import { version, versionCommand } from './commands/version.ts'
import { workerCommands } from './commands/worker.ts'

/** All commands, in the order in which --help lists them. */
const commands: readonly Registration[] = [
  group({ usage: 'task', summary: 'create, inspect, change and cancel tasks' }, [
    ...taskCommands,
    ...taskBulkCommands,
    taskSignalCommand,
    ...taskReadCommands,
    taskLogsCommand,
  ]),
  group({ usage: 'job', summary: 'see and run the jobs of applications' }, jobCommands),
  group({ usage: 'group', summary: 'run a task when its children have finished' }, groupCommands),
  group({ usage: 'schedule', summary: 'manage recurring tasks' }, [
    ...scheduleCommands,
    ...scheduleControlCommands,
    ...scheduleReadCommands,
  ]),
  nextCommand,
  forecastCommand,
  ...problemCommands,
  historyCommand,
  group({ usage: 'queue', summary: 'manage queues and their limits' }, [
    ...queueCommands,
    ...queueKeyCommands,
  ]),
  group({ usage: 'dlq', summary: 'manage dead letters (FAILED tasks)' }, deadLetterCommands),
  group({ usage: 'calendar', summary: 'manage sets of days for schedules' }, calendarCommands),
  group(
    { usage: 'certificate', summary: 'issue TLS certificates from your own CA (needs openssl)' },
    certificateCommands,
  ),
  group(
    { usage: 'connection', alias: 'conn', summary: 'manage connections to message brokers' },
    connectionCommands,
  ),
  group({ usage: 'target', summary: 'disable webhook URLs and rate-limit hosts' }, targetCommands),
  group({ usage: 'rule', summary: 'manage notification rules and see their alerts' }, ruleCommands),
  group({ usage: 'channel', summary: 'manage where notifications are sent' }, channelCommands),
  group({ usage: 'ns', summary: 'manage namespaces (tenants) and quotas' }, namespaceCommands),
  group({ usage: 'key', summary: 'manage API keys and their roles' }, keyCommands),
  group({ usage: 'subject', summary: 'manage the roles of client certificates' }, subjectCommands),
  whoamiCommand,
  group({ usage: 'secret', summary: 'manage webhook signing secrets' }, secretCommands),
  group(
    { usage: 'credential', summary: 'manage credentials for webhooks and brokers' },
    credentialCommands,
  ),
  group({ usage: 'op', summary: 'track long-running operations' }, operationCommands),
  ...resourceFileCommands,
  importCommands,
  outboxCommands,
  ...eventCommands,
  group({ usage: 'cluster', summary: 'inspect and operate the cluster' }, clusterCommands),
  group({ usage: 'node', summary: 'manage the nodes of the cluster' }, nodeCommands),
  group({ usage: 'worker', summary: 'list workers, or run a shell worker' }, workerCommands),
  group({ usage: 'shard', summary: 'manage shards; shard 0 is the metadata group' }, shardCommands),
  group({ usage: 'backup', summary: 'back up and restore the whole cluster' }, backupCommands),
  benchCommand,
  group({ usage: 'context', summary: 'manage named connection settings' }, contextCommands),
  group({ usage: 'config', summary: 'inspect the settings of schedctl' }, configCommands),
  protoCommands,
  registerCompletion,
  versionCommand,
  ...setupCommands,
  registerServe,
  registerDev,
]

const globalOptionsHelp = `
Global options:
  -e, --endpoint <host:port,…>  nodes to connect to
  -n, --namespace <name>        namespace
  -o, --output <format>         ${outputFormats.join('|')}
  "schedctl --help" lists all of them.`

export function createProgram(): Command {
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

/** Suggests `task explain` for the unknown command `explain`. */
function suggestSubcommands(program: Command, error: string): string {
  const name = /^error: unknown command '(.+)'/.exec(error)?.[1]
  const found = program.commands.flatMap((group) =>
    group.commands
      .filter((command) => command.name() === name)
      .map((command) => `schedctl ${group.name()} ${command.name()}`),
  )
  return found.length === 0 ? '' : `(try ${found.slice(0, 5).join(', ')})\n`
}

/** Parses and runs; the exit code is in process.exitCode. */
export async function runProgram(): Promise<void> {
  guardOutput(process)
  try {
    await createProgram().parseAsync()
  } catch (error) {
    if (error instanceof CommanderError) {
      // Help and --version arrive as errors with exit code 0. Commander has printed the message.
      process.exitCode = error.exitCode === 0 ? exitCodes.ok : exitCodes.usage
      return
    }
    reportFailure(explainFailure(error, []))
  }
}
