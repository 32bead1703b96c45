// Lists the top-level commands of schedctl, each with a function that loads its code. A process
// runs one command, so it loads only that command's modules.

import { group, type Registration } from './session/command.ts'

export interface CommandEntry {
  /** The top-level commands that it adds, and their aliases. */
  readonly names: readonly string[]
  readonly load: () => Promise<Registration | readonly Registration[]>
  /** Adds a group without its commands, which is enough for `schedctl --help`. */
  readonly heading?: Registration
}

function lazyGroup(
  usage: string,
  summary: string,
  load: () => Promise<readonly Registration[]>,
  alias?: string,
): CommandEntry {
  const heading = { usage, summary, ...(alias !== undefined && { alias }) }
  return {
    names: alias === undefined ? [usage] : [usage, alias],
    load: async () => group(heading, await load()),
    heading: group(heading, []),
  }
}

const lazy = (names: readonly string[], load: CommandEntry['load']): CommandEntry => ({
  names,
  load,
})

/** All commands, in the order in which --help lists them. */
export const commandList: readonly CommandEntry[] = [
  lazyGroup('task', 'create, inspect, change and cancel tasks', async () => [
    ...(await import('./commands/task.ts')).taskCommands,
    ...(await import('./commands/task-bulk.ts')).taskBulkCommands,
    (await import('./commands/task-signal.ts')).taskSignalCommand,
    ...(await import('./commands/task-reads.ts')).taskReadCommands,
    (await import('./commands/task-logs.ts')).taskLogsCommand,
  ]),
  lazyGroup(
    'job',
    'see and run the jobs of applications',
    async () => (await import('./commands/job.ts')).jobCommands,
  ),
  lazyGroup(
    'application',
    'delete what an application has declared',
    async () => (await import('./commands/application.ts')).applicationCommands,
    'app',
  ),
  lazyGroup(
    'group',
    'run a task when its children have finished',
    async () => (await import('./commands/group.ts')).groupCommands,
  ),
  lazyGroup('schedule', 'manage recurring tasks', async () => [
    ...(await import('./commands/schedule.ts')).scheduleCommands,
    ...(await import('./commands/schedule-control.ts')).scheduleControlCommands,
    ...(await import('./commands/schedule-reads.ts')).scheduleReadCommands,
  ]),
  lazy(['next'], async () => (await import('./commands/schedule-reads.ts')).nextCommand),
  lazy(['forecast'], async () => (await import('./commands/forecast.ts')).forecastCommand),
  lazy(
    ['problems', 'acknowledge', 'ack', 'unacknowledge'],
    async () => (await import('./commands/problems.ts')).problemCommands,
  ),
  lazy(['history'], async () => (await import('./commands/history.ts')).historyCommand),
  lazyGroup('queue', 'manage queues and their limits', async () => [
    ...(await import('./commands/queue.ts')).queueCommands,
    ...(await import('./commands/queue-keys.ts')).queueKeyCommands,
  ]),
  lazyGroup(
    'dlq',
    'manage dead letters (FAILED tasks)',
    async () => (await import('./commands/dead-letter.ts')).deadLetterCommands,
  ),
  lazyGroup(
    'calendar',
    'manage sets of days for schedules',
    async () => (await import('./commands/calendar.ts')).calendarCommands,
  ),
  lazyGroup(
    'certificate',
    'issue TLS certificates from your own CA (needs openssl)',
    async () => (await import('./commands/certificate.ts')).certificateCommands,
  ),
  lazyGroup(
    'connection',
    'manage connections to message brokers',
    async () => (await import('./commands/connection.ts')).connectionCommands,
    'conn',
  ),
  lazyGroup(
    'target',
    'disable webhook URLs and rate-limit hosts',
    async () => (await import('./commands/target.ts')).targetCommands,
  ),
  lazyGroup(
    'rule',
    'manage notification rules and see their alerts',
    async () => (await import('./commands/rule.ts')).ruleCommands,
  ),
  lazyGroup(
    'channel',
    'manage where notifications are sent',
    async () => (await import('./commands/channel.ts')).channelCommands,
  ),
  lazyGroup(
    'ns',
    'manage namespaces (tenants) and quotas',
    async () => (await import('./commands/namespace.ts')).namespaceCommands,
  ),
  lazyGroup(
    'key',
    'manage API keys and their roles',
    async () => (await import('./commands/key.ts')).keyCommands,
  ),
  lazyGroup(
    'subject',
    'manage the roles of client certificates',
    async () => (await import('./commands/key.ts')).subjectCommands,
  ),
  lazy(['whoami'], async () => (await import('./commands/key.ts')).whoamiCommand),
  lazyGroup(
    'secret',
    'manage webhook signing secrets',
    async () => (await import('./commands/secret.ts')).secretCommands,
  ),
  lazyGroup(
    'credential',
    'manage credentials for webhooks and brokers',
    async () => (await import('./commands/credential.ts')).credentialCommands,
  ),
  lazyGroup(
    'op',
    'track long-running operations',
    async () => (await import('./commands/operation.ts')).operationCommands,
  ),
  lazy(
    ['export', 'apply', 'diff'],
    async () => (await import('./commands/config-resources.ts')).resourceFileCommands,
  ),
  lazy(['import'], async () => (await import('./commands/import.ts')).importCommands),
  lazy(['outbox'], async () => (await import('./commands/outbox.ts')).outboxCommands),
  lazy(
    ['events', 'watch', 'audit'],
    async () => (await import('./commands/events.ts')).eventCommands,
  ),
  lazyGroup(
    'cluster',
    'inspect and operate the cluster',
    async () => (await import('./commands/cluster.ts')).clusterCommands,
  ),
  lazyGroup(
    'node',
    'manage the nodes of the cluster',
    async () => (await import('./commands/node.ts')).nodeCommands,
  ),
  lazyGroup(
    'worker',
    'list workers, or run a shell worker',
    async () => (await import('./commands/worker.ts')).workerCommands,
  ),
  lazyGroup(
    'shard',
    'manage shards; shard 0 is the metadata group',
    async () => (await import('./commands/shard.ts')).shardCommands,
  ),
  lazyGroup(
    'backup',
    'back up and restore the whole cluster',
    async () => (await import('./commands/backup.ts')).backupCommands,
  ),
  lazy(['bench'], async () => (await import('./commands/bench.ts')).benchCommand),
  lazyGroup(
    'context',
    'manage named connection settings',
    async () => (await import('./commands/context.ts')).contextCommands,
  ),
  lazyGroup(
    'config',
    'inspect the settings of schedctl',
    async () => (await import('./commands/context.ts')).configCommands,
  ),
  lazy(['proto'], async () => (await import('./commands/proto.ts')).protoCommands),
  lazy(
    ['completion'],
    async () => (await import('./completion/completion-command.ts')).registerCompletion,
  ),
  lazy(['version'], async () => (await import('./commands/version.ts')).versionCommand),
  lazy(
    ['init', 'join', 'join-token', 'recovery-file', 'restore'],
    async () => (await import('./commands/setup.ts')).setupCommands,
  ),
  lazy(['serve'], async () => (await import('./commands/serve.ts')).registerServe),
  lazy(['dev'], async () => (await import('./commands/dev.ts')).registerDev),
]
