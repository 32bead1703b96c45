// `schedctl backup …`. The parts that work without a running cluster are in backup-offline.ts and
// backup-restore.ts, and `backup undelete` is in backup-undelete.ts.

import { formatBytes } from '../views/cluster-kinds.ts'
import { command } from '../session/command.ts'
import { flags } from '../options/request-options.ts'
import { text } from '../views/task-kinds.ts'
import { followOperation } from '../session/operation-wait.ts'
import type { MessageKind } from '../output/output.ts'
import { parseOperationRate } from '../options/limits.ts'
import { listOffline, verifyOffline } from './backup-offline.ts'
import { registerRestore } from './backup-restore.ts'
import { undeleteCommands } from './backup-undelete.ts'

const locationHelp = 'directory or s3://BUCKET/PREFIX (default: backup.location)'
const identityHelp = 'private age key that opens an encrypted backup'
const locationOption = { '-d, --location <location>': locationHelp }
const configOption = {
  '-c, --config <file>': 'read the backups directly, using this node configuration',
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
    { header: 'SIZE', cell: (backup) => formatBytes(backup['sizeBytes']) },
    { header: 'VERIFIED', cell: (backup, show) => show.time(backup['verifyTime']) },
    { header: 'SCHEDULED', wide: true, cell: (one) => (one['scheduled'] ? 'yes' : 'no') },
    { header: 'ENCRYPTED', wide: true, cell: (one) => (one['encrypted'] ? 'yes' : 'no') },
    { header: 'CLUSTER', wide: true, cell: (backup) => text(backup['clusterName']) },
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
    examples: ['backup create --wait', 'backup create -d /mnt/backups/schedd --wait'],
    async run(session, options) {
      const { location = '' } = options
      const maxBytesPerSecond = String(parseOperationRate(options.rate))
      const response = await session.write('CreateBackup', { location, maxBytesPerSecond })
      const { backup } = response
      if (backup) session.out.note(`backup/${backup.backupId} at ${backup.location}`)
      await followOperation(session, response, options)
    },
  }),
  command({
    usage: 'list',
    summary: 'list backups, newest first',
    options: {
      ...locationOption,
      ...configOption,
      '--offline': 'read --location directly, without a cluster or a configuration',
    },
    examples: ['backup list', 'backup list -c /etc/schedd/schedd.yaml'],
    run({ list, out }, options) {
      const { location = '', config, offline } = options
      if (offline || config !== undefined) return listOffline(out, backupKind, options)
      return list(backupKind, 'ListBackups', 'backups', { location })
    },
  }),
  command({
    usage: 'verify [id]',
    summary: 'restore a backup (default: the newest) into a scratch node and compare',
    options: {
      ...locationOption,
      ...configOption,
      '-i, --identity <file>': identityHelp,
      '--scratch <directory>': 'where the scratch node goes (default: the temporary directory)',
      '--offline': 'read --location directly, without a cluster or a configuration',
      ...flags.wait,
      ...flags.requestId,
    },
    examples: [
      'backup verify -c /etc/schedd/schedd.yaml',
      'backup verify 20261127T132600Z-1a2b3c4d -d /mnt/backups/schedd --offline',
    ],
    notes:
      'With an id and none of --config, --identity, --scratch and --offline, the cluster checks\n' +
      'the checksums instead, as an operation, and restores nothing.',
    async run(session, options, backupId) {
      const { location = '', config, identity, scratch, offline } = options
      if (backupId === undefined || (offline ?? config ?? identity ?? scratch) !== undefined) {
        return await verifyOffline(session.out, backupId, options)
      }
      const response = await session.write('VerifyBackup', { backupId, location })
      session.out.note('checking checksums only; --offline restores into a scratch node')
      await followOperation(session, response, options)
    },
  }),
  registerRestore,
  undeleteCommands,
]
