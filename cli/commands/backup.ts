// `schedctl backup …`: create, list and verify on a running cluster; restore before one starts.

import type { Command } from 'commander'
import { readTime } from '#proto/read'
import { bytes } from '../cluster-kinds.ts'
import { command, required } from '../command.ts'
import { exitCodes } from '../exit-codes.ts'
import { errorMessage, UsageError } from '../failure.ts'
import { flags } from '../flags.ts'
import { text } from '../kinds.ts'
import { followOperation } from '../operation-wait.ts'
import type { MessageKind } from '../output.ts'
import { numberOf } from '../values.ts'

const locationOption = {
  '-d, --location <directory>': required('absolute path of a directory that all nodes share'),
}

const backupKind: MessageKind = {
  message: 'Backup',
  name: 'backup',
  ofCluster: true,
  plural: 'backups',
  idField: 'backupId',
  columns: [
    { header: 'BACKUP', cell: (backup) => text(backup['backupId']) },
    { header: 'BEGUN', cell: (backup, show) => show.time(backup['createTime']) },
    { header: 'COMPLETED', cell: (one, show) => show.time(one['completeTime']) || 'incomplete' },
    { header: 'SIZE', cell: (backup) => bytes(backup['sizeBytes']) },
    { header: 'VERIFIED', cell: (backup, show) => show.time(backup['verifyTime']) },
    { header: 'VERSION', wide: true, cell: (backup) => text(backup['version']) },
  ],
}

export const backupCommands = [
  command({
    usage: 'create',
    summary: 'back up every shard while the cluster runs',
    options: {
      ...locationOption,
      '--rate <bytes>': 'maximum bytes per second for each shard',
      ...flags.wait,
      ...flags.requestId,
    },
    examples: ['backup create -d /mnt/backups/schedd --wait'],
    async run(session, options) {
      const { location } = options
      const maxBytesPerSecond = String(numberOf(options.rate, '--rate') ?? 0)
      const response = await session.write('CreateBackup', { location, maxBytesPerSecond })
      if (response.backup) session.out.note(`backup/${response.backup.backupId} at ${location}`)
      await followOperation(session, response, options)
    },
  }),
  command({
    usage: 'list',
    summary: 'list backups, newest first',
    options: locationOption,
    run: ({ list }, { location }) => list(backupKind, 'ListBackups', 'backups', { location }),
  }),
  command({
    usage: 'verify <id>',
    summary: 'read and check every byte of a backup',
    options: { ...locationOption, ...flags.wait, ...flags.requestId },
    async run(session, options, backupId) {
      const request = { backupId, location: options.location }
      await followOperation(session, await session.write('VerifyBackup', request), options)
    },
  }),
  registerRestore,
]

interface RestoreOptions {
  readonly location: string
  readonly config: string
  readonly expireOverdue?: string
}

/** Runs without a session: the new cluster does not exist yet. */
function registerRestore(backup: Command): void {
  backup
    .command('restore <id>')
    .description("restore into the empty data directory of a new cluster's node (offline)")
    .requiredOption('-d, --location <directory>', 'directory that holds the backup')
    .requiredOption('-c, --config <file>', 'configuration of the node that will be started')
    .option('--expire-overdue <time>', 'expire tasks due between the backup and this time')
    .addHelpText(
      'after',
      '\nGive the new cluster a new name, and run this on every node before starting any:\n' +
        '  schedctl backup restore 20261127T132600Z-1a2b3c4d -d /mnt/backups/schedd -c schedd.yaml',
    )
    .action(restore)
}

/** Accepts absolute times only: "now" would differ from node to node. */
function sameTime(text: string): number {
  const reading = readTime(text)
  if (reading.ok) return reading.value
  const why = 'every node of the new cluster needs the same time'
  throw new UsageError(`--expire-overdue: ${reading.wrong}`, why, reading.mend)
}

async function restore(backupId: string, options: RestoreOptions): Promise<void> {
  const { location, config, expireOverdue } = options
  const expireUntilMs = expireOverdue === undefined ? undefined : sameTime(expireOverdue)
  const { ConfigError, loadConfig, restoreBackup } = await import('#engine')
  try {
    const say = (message: string): void => void process.stderr.write(`${message}\n`)
    const request = {
      config: loadConfig(config, process.env),
      location,
      backupId,
      expireUntilMs,
      say,
    }
    const { clusterName, groups, rows } = await restoreBackup(request)
    process.stdout.write(
      `backup/${backupId} restored for cluster ${clusterName}: ${groups.length} groups, ` +
        `${rows} rows; restore the other nodes, then start all of them\n`,
    )
  } catch (error) {
    process.stderr.write(`schedctl: the backup was not restored: ${errorMessage(error)}\n`)
    const isUsage = error instanceof ConfigError || error instanceof UsageError
    process.exitCode = isUsage ? exitCodes.usage : exitCodes.failed
  }
}
