// Decides from the backups alone whether a recovery file is outdated. A drill runs outside the
// cluster, and would otherwise keep passing on backups that the cluster has long abandoned.

import { backupTools, type NodeConfig, setupTools } from '#engine'
import type { FoundBackup } from './backup-location.ts'
import type { Restored } from './restore-report.ts'

/** The newest backup may be two intervals old, plus this time for taking it. */
const graceMs = 3_600_000
/**
 * The archive should be at most ten seconds behind. The rest is for a failover, and for the clock
 * of the machine that runs the drill.
 */
const archiveAgeMsMax = 5 * 60_000

/**
 * Says why the file seems outdated, if it does. `config` holds its settings and keys, and `aliveMs`
 * is the last time at which the cluster is supposed to have run.
 */
export async function explainIfOutdated(
  config: NodeConfig,
  newest: Pick<FoundBackup, 'backupId' | 'completedMs' | 'keyFingerprints'>,
  aliveMs: number,
): Promise<string | undefined> {
  const { location = '', s3, every } = config.backup
  const store = backupTools.openBackupStore(location, s3)
  const movedTo = await backupTools.readMoved(store, newest.backupId)
  if (movedTo !== undefined)
    return `the cluster has moved its backups from ${location} to ${movedTo}`
  const changed = setupTools.listChangedSettings(
    setupTools.fingerprintKeys(config),
    newest.keyFingerprints,
  )
  if (changed.length > 0)
    return `the cluster had another ${changed.join(' and ')} at its last backup`
  // The cluster could leave no note if it moved because it had lost access to this location.
  const ageMsMax = 2 * backupTools.parseConfiguredMs(every) + graceMs
  if (every === undefined || aliveMs - newest.completedMs <= ageMsMax) return undefined
  const time = new Date(newest.completedMs).toISOString()
  return `a backup is due every ${every}, but the newest at ${location} is from ${time}`
}

/** Says why a restore to this point would lose more than continuous backup promises, if so. */
export function explainExcessLoss(
  { backup }: NodeConfig,
  { completeMs, isPostdated }: Pick<Restored['point'], 'completeMs' | 'isPostdated'>,
  aliveMs: number,
): string | undefined {
  const time = new Date(completeMs).toISOString()
  if (isPostdated) {
    return `the backups end in the future, at ${time}, so it is unknown what a restore would lose`
  }
  if (!backup.continuous || aliveMs - completeMs <= archiveAgeMsMax) return undefined
  return `the backup should be continuous, but a restore would lose changes from ${time} on`
}
