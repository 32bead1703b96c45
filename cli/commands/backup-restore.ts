// `schedctl backup restore` writes a backup into a node's data directory. Unlike most commands, it
// does not connect to a cluster, because the new cluster does not exist yet.

import { tmpdir, userInfo } from 'node:os'
import { createInterface } from 'node:readline'
import type { Command } from 'commander'
import type { restoreBackup } from '#engine'
import { readTime } from '#proto/read'
import { UsageError } from '../process/failure.ts'
import {
  runAndReportFailure,
  openSource,
  type SourceOptions,
  withScratch,
} from './backup-offline.ts'

type Restored = Awaited<ReturnType<typeof restoreBackup>>
type RestoreImpact = Pick<Restored, 'point' | 'groups' | 'tasks' | 'lackedKeys'>

interface RestoreOptions extends SourceOptions {
  readonly config: string
  readonly to?: string
  readonly stoppedAt?: string
  readonly expireOverdue?: string
  readonly archive: boolean
  readonly paused?: boolean
  readonly dryRun?: boolean
  readonly confirm?: boolean
  readonly scratch?: string
  readonly ifEmpty?: boolean
  readonly withoutSecrets?: boolean
}

export function registerRestore(backup: Command): void {
  backup
    .command('restore [id]')
    .description("restore into the empty data directory of a new cluster's node (offline)")
    .option(
      '-d, --location <location>',
      'directory or s3://BUCKET/PREFIX (default: backup.location)',
    )
    .requiredOption('-c, --config <file>', 'configuration of the node that will be started')
    .option('-i, --identity <file>', 'private age key that opens an encrypted backup')
    .option('--to <time>', 'restore to this time (default: the end of the archive)')
    .option('--no-archive', 'restore only the backup, without replaying the log archive')
    .option('--paused', 'deliver nothing until "schedctl cluster resume"')
    .option('--stopped-at <time>', 'time after which the old cluster delivered nothing')
    .option('--expire-overdue <time>', 'expire tasks due between the backup and this time')
    .option('--without-secrets', 'restore although the key of the secrets is lost')
    .option('--if-empty', 'succeed without restoring if the data directory has data')
    .option('--confirm', 'show what is lost, overdue or may run again, then ask for confirmation')
    .option('--dry-run', 'restore into a scratch node, and only report')
    .option('--scratch <directory>', 'directory for --dry-run (default: the temporary directory)')
    .addHelpText(
      'after',
      '\nWithout an id, it takes the newest backup. Give the cluster a new name, and run this\n' +
        'with the same arguments on every node before starting any:\n' +
        '  schedctl backup restore 20261127T132600Z-1a2b3c4d -d /mnt/backups/schedd -c schedd.yaml',
    )
    .action(restore)
}

function restore(backupId: string | undefined, options: RestoreOptions): Promise<void> {
  const times = {
    toMs: parseAbsoluteTime('--to', options.to),
    stoppedMs: parseAbsoluteTime('--stopped-at', options.stoppedAt),
    expireUntilMs: parseAbsoluteTime('--expire-overdue', options.expireOverdue),
  }
  return runAndReportFailure('the backup was not restored', async () => {
    const { backupTools: tools, loadConfig, restoreBackup } = await import('#engine')
    const config = loadConfig(options.config, process.env)
    const { dataDirectory } = config.node
    if (options.ifEmpty && tools.holdsData(dataDirectory)) {
      return print(`${dataDirectory} has data: nothing is restored`)
    }
    const { source, s3, identities } = await openSource(options)
    const request = {
      ...times,
      backupId,
      identities,
      location: source.location,
      ignoresArchive: !options.archive,
      isPaused: options.paused,
      allowsLackedKeys: options.withoutSecrets,
      actor: localUser(),
      onPoint: printPoint,
      onOutlook: async (outlook: RestoreImpact) => {
        printImpact(outlook, options)
        if (options.confirm && !options.dryRun) await confirm()
      },
      say: (message: string) => void process.stderr.write(`${message}\n`),
    }
    if (!options.dryRun) {
      const restored = await restoreBackup({ ...request, config })
      return printResult(restored, config.cluster.nodes.length, options)
    }
    await withScratch(options.scratch ?? tmpdir(), async (scratch) => {
      const { name, shards } = config.cluster
      const alone = tools.scratchConfig({ scratch, s3, secrets: config.secrets, name, shards })
      await restoreBackup({ ...request, config: alone })
      print('dry run: nothing was restored')
    })
  })
}

const print = (line: string): void => void process.stdout.write(`${line}\n`)
const formatIsoTime = (ms: number): string => new Date(ms).toISOString()

function printPoint(point: Restored['point']): void {
  const { manifest, archive, completeMs, endMs, passedOver } = point
  const what = archive === undefined ? 'without an archive' : 'and its archive'
  print(`backup/${manifest.backupId} of cluster ${manifest.clusterName}, ${what}`)
  print(`  kept:       all that was acknowledged before ${formatIsoTime(completeMs)}`)
  const partly = endMs > completeMs ? ', and perhaps some before' : ''
  print(`  lost:       all after ${formatIsoTime(endMs)}${partly}`)
  for (const problem of archive?.problems ?? []) print(`  warning:    ${problem}`)
  if (passedOver === undefined) return
  print(
    `  warning:    the archive of backup ${passedOver.manifest.backupId} is not used: it reaches ` +
      `${formatIsoTime(passedOver.endMs)}, but is complete only until ` +
      `${formatIsoTime(passedOver.completeMs)}; to restore it instead, give that id`,
  )
  for (const problem of passedOver.archive?.problems ?? []) print(`  warning:    ${problem}`)
}

function printImpact(outlook: RestoreImpact, { expireOverdue }: RestoreOptions): void {
  const { point, groups, tasks, lackedKeys } = outlook
  const { shards } = point.manifest
  const own = groups.length - 1
  const where = own === shards ? '' : ` in this node's ${own} of ${shards} shards`
  const fate = expireOverdue === undefined ? '' : ', before --expire-overdue'
  print(`  overdue:    ${tasks.overdue} tasks${where}${fate}`)
  print(`  may repeat: ${tasks.mayRepeat} tasks${where}`)
  print(`  in doubt:   ${tasks.inDoubt} at-most-once tasks${where}; they fail as OUTCOME_UNKNOWN`)
  print('              (not counted: tasks due from now on, and runs yet to be created)')
  for (const id of lackedKeys) print(`  warning:    secrets under the key ${id} can not be opened`)
}

/** Asks the user whether to continue, and throws unless the answer is yes. EOF counts as no. */
async function confirm(): Promise<void> {
  process.stdout.write('Continue with this restore? [y/N] ')
  const lines = createInterface({ input: process.stdin })
  const answer = await lines[Symbol.asyncIterator]().next()
  lines.close()
  if (/^y(es)?$/i.test(String(answer.value).trim())) return
  throw new Error('the answer was not "y"; no node starts here until a restore is repeated')
}

function printResult(restored: Restored, nodeCount: number, { paused }: RestoreOptions): void {
  const { clusterName, point, groups, rows, entries } = restored
  const { backupId } = point.manifest
  const next = nodeCount === 1 ? 'now start the node' : 'restore the other nodes, then start all'
  const start = paused ? 'paused' : 'delivering at once'
  print(
    `backup/${backupId} restored for cluster ${clusterName}: ${groups.length} groups, ` +
      `${rows} rows, ${entries} entries; ${next} (${start})`,
  )
}

/**
 * Identifies who runs the restore. It falls back to the uid, because a user in a container may have
 * no name.
 */
function localUser(): string {
  try {
    return `local:${process.env['SUDO_USER'] ?? userInfo().username}`
  } catch {
    return `local:${process.getuid?.()}`
  }
}

/**
 * Parses an absolute time. A relative time such as "now" is refused, because every node runs its
 * own restore and all of them must use the same time.
 */
function parseAbsoluteTime(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const reading = readTime(text)
  if (reading.ok) return reading.value
  const why = 'every node of the new cluster needs the same time'
  throw new UsageError(`${flag}: ${reading.wrong}`, why, reading.howToFix)
}
