// `schedctl backup restore` writes a backup into the data directory of a node that is already
// configured. Unlike most commands, it does not connect to a cluster, because the new cluster does
// not exist yet. `schedd restore` (cli/setup/restore.ts) also writes the configuration.

import type { Output } from '../output/output.ts'
import { exitOnInterrupt } from '../process/stop-requests.ts'
import { command, type Options, required } from '../session/command.ts'
import { parseRestoreOptions, restoreOptions } from '../setup/restore-options.ts'
import { createRestoreReporter, type Restored } from '../setup/restore-report.ts'
import { runAndReportFailure, openSource, withScratch } from './backup-offline.ts'

const nodeRestoreOptions = {
  '-d, --location <location>': 'directory or s3://BUCKET/PREFIX (default: backup.location)',
  '-c, --config <file>': required('configuration of the node that will be started'),
  '--paused': 'deliver nothing until "schedctl cluster resume"',
  '--if-empty': 'succeed without restoring if the data directory has data',
  '--confirm': 'show what is lost, overdue or may run again, then ask for confirmation',
  ...restoreOptions,
}

type NodeRestoreOptions = Options<typeof nodeRestoreOptions>

export const registerRestore = command({
  usage: 'restore [id]',
  summary: "restore into the empty data directory of a new cluster's node (offline)",
  options: nodeRestoreOptions,
  examples: ['backup restore 20261127T132600Z-1a2b3c4d -d /mnt/backups/schedd -c schedd.yaml'],
  notes:
    'Without an id, it takes the newest backup. Give the cluster a new name, and run this\n' +
    'with the same arguments on every node before starting any. For a cluster that\n' +
    '"schedd init" has made, use "schedd restore" instead.',
  run({ out, signal }, options, backupId) {
    const asked = parseRestoreOptions(options, backupId)
    if (options.dryRun !== true) exitOnInterrupt(signal)
    return runAndReportFailure('the backup was not restored', () => restore(out, options, asked))
  },
})

async function restore(
  out: Output,
  options: NodeRestoreOptions,
  asked: ReturnType<typeof parseRestoreOptions>,
): Promise<void> {
  const { backupTools: tools, loadConfig, restoreBackup } = await import('#engine')
  const config = loadConfig(options.config, process.env)
  const { dataDirectory } = config.node
  if (options.ifEmpty && tools.holdsData(dataDirectory)) {
    return out.line(`${dataDirectory} has data: nothing is restored`)
  }
  const { source, s3, identities } = await openSource(options)
  const request = {
    ...asked,
    ...createRestoreReporter(out, options, options.confirm === true),
    identities,
    location: source.location,
    isPaused: options.paused,
  }
  if (!options.dryRun) {
    const restored = await restoreBackup({ ...request, config })
    return out.line(describeResult(restored, config.cluster.nodes.length, options))
  }
  await withScratch(options, async (scratch) => {
    const { name, shards } = config.cluster
    const alone = tools.scratchConfig({ scratch, s3, secrets: config.secrets, name, shards })
    await restoreBackup({ ...request, config: alone })
    out.line('dry run: nothing was restored')
  })
}

function describeResult(
  restored: Restored,
  nodeCount: number,
  options: NodeRestoreOptions,
): string {
  const { clusterName, point, groups, rows, entries } = restored
  const next = nodeCount === 1 ? 'now start the node' : 'restore the other nodes, then start all'
  const start = options.paused || options.cutover ? 'paused' : 'delivering at once'
  return (
    `backup/${point.manifest.backupId} restored for cluster ${clusterName}: ${groups.length} ` +
    `groups, ${rows} rows, ${entries} entries; ${next} (${start})`
  )
}
