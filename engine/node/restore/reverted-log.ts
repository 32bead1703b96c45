// Tells a server that was reverted to a snapshot of its disk from one whose clock was wrong. Both
// leave a backup B that is dated later than a backup A, but is earlier in the log. After a wrong
// clock, A is the newer one. After a revert, A belongs to a branch of the log that was abandoned.
//   BACKUP-31. The log overrules the dates only if something shows that a clock was wrong.
//
//   wrong clock   ──B── 14:00 ── 12:00 ──A──▶     one log, in which the time goes back
//   revert        ──┬── 11:00 ── 12:00 ──A        two logs, each with a steady time
//                   └──B── 14:00 ──▶
//
// The manifests are the same in both cases, so the archive decides. A healthy location has no such
// pair of backups, and then nothing is read.

import { buildSegmentPath, namingSlackMs } from '#engine/cluster/backup/archive-segment'
import { type ArchiveSurvey, ArchiveSurveyor } from '#engine/cluster/backup/archive-survey'
import type { TimedRun } from '#engine/cluster/backup/archive-times'
import { type Manifest, parseBackupTime } from '#engine/cluster/backup/backup-folder'
import {
  isInFuture,
  mayShareLog,
  positionOf,
  sortNewestFirst,
} from '#engine/cluster/backup/backup-order'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { metadataGroupId } from '#engine/cluster/metadata/topology'

const sortByDate = (backups: readonly Manifest[]): Manifest[] =>
  backups.toSorted((a, b) => b.createdMs - a.createdMs)

/** Sorts backups newest first: by the log (BACKUP-22), but by date after a revert (BACKUP-31). */
export async function orderBackups(
  source: BackupStore,
  backups: readonly Manifest[],
  nowMs: number,
): Promise<Manifest[]> {
  const byLog = sortNewestFirst(backups, nowMs)
  const byDate = sortByDate(byLog.filter(({ createdMs }) => !isInFuture(createdMs, nowMs)))
  const reverted = new Set<string>()
  for (const [name, own] of Map.groupBy(byLog, ({ clusterName }) => clusterName)) {
    // A restore looks at the newest backup, and at the newest scheduled one, which has the archive.
    const scheduled = own.filter(({ scheduleId }) => scheduleId !== undefined)
    for (const kind of scheduled.length === own.length ? [own] : [own, scheduled]) {
      const latest = byDate.find((one) => kind.includes(one))
      if (latest === undefined || latest === kind[0] || reverted.has(name)) continue
      if (await followsRevert(source, latest, own, nowMs)) reverted.add(name)
    }
  }
  return sortNewestFirst(backups, nowMs, reverted)
}

/** Returns whether the backups that are dated earlier but further in the log were abandoned. */
export async function followsRevert(
  source: BackupStore,
  backup: Manifest,
  backups: readonly Manifest[],
  nowMs: number,
): Promise<boolean> {
  const { createdMs, foundedMs = -Infinity } = backup
  const earlier = sortByDate(
    backups.filter((one) => one.createdMs < createdMs && mayShareLog(one, backup)),
  )
  // The two branches of an idle cluster easily have their backups at the very same index.
  const at = earlier.findLastIndex((one) => positionOf(one) >= positionOf(backup))
  const further = earlier[at]
  if (further === undefined || isInFuture(createdMs, nowMs)) return false
  // A clock that has lost its battery shows a time before the cluster existed.
  if (further.createdMs < foundedMs && foundedMs <= createdMs) return false
  const { scheduleId } = [backup, ...earlier].find((one) => one.scheduleId !== undefined) ?? backup
  // An abandoned branch has passed the index of `backup` after the backup before `further`.
  const fromMs = (earlier[at + 1] ?? further).createdMs
  const surveyor = new ArchiveSurveyor({ ...backup, scheduleId }, fromMs)
  const archive = await surveyor.survey(source, { skipsUnreadable: true })
  const oldestMs = earlier.findLast((one) => one.scheduleId !== undefined)?.createdMs ?? -Infinity
  return !archive || !showsWrongClock({ ...archive, manifest: backup }, further, oldestMs)
}

/**
 * Returns whether the archive has entries that a scheduled backup's own log would have named later.
 *
 * That log names its segments with at least the backup's date until a backup with an earlier date
 * has succeeded (archive-target.ts). So an earlier name belongs to another log if the segment has
 * the backup's own entry, or a later one from before the oldest backup began. Either may be all
 * that shows a revert: the first if the server was lost right after its backup, and the second if
 * retention has cut the abandoned log just where the live one ends.
 */
function hasEarlierNamedLog({ manifest, segments }: ArchiveSurvey, oldestMs: number): boolean {
  const { scheduleId, createdMs } = manifest
  if (scheduleId === undefined) return false
  const position = positionOf(manifest)
  const own = buildSegmentPath(scheduleId, createdMs - namingSlackMs)
  return segments
    .flatMap(({ folder, runs }) => (folder < own.folder ? runs : []))
    .filter(({ group, last }) => group === metadataGroupId && last >= position)
    .some(({ after, firstCutMs }) => after < position || firstCutMs < oldestMs)
}

function showsWrongClock(archive: ArchiveSurvey, further: Manifest, oldestMs: number): boolean {
  const { manifest, segments, groups } = archive
  const position = positionOf(manifest)
  const runs = segments.flatMap((file) => file.runs).filter((run) => run.group === metadataGroupId)
  const isEarly = ({ lastCutMs }: TimedRun): boolean => lastCutMs < manifest.createdMs
  // One log reaches an index only once. If it was archived before the backup began and again
  // afterwards, there are two logs, even where they seem to continue each other.
  const copies = runs.filter(({ after, last }) => after < position && position <= last)
  if (copies.some(isEarly) && !copies.every(isEarly)) return false
  // The log leads from the backup, without a gap, to entries that were archived at an earlier time.
  const reach = groups[metadataGroupId]?.last ?? 0
  const leadsBack = runs.some((run) => isEarly(run) && position < run.last && run.last <= reach)
  if (leadsBack && !hasEarlierNamedLog(archive, oldestMs)) return true
  // Retention may have deleted that part. But nobody writes to an abandoned branch, so the other
  // log is the live one if it still grew when the backup's date had come.
  return runs.some((run) => !isEarly(run) && run.last > Math.max(reach, positionOf(further)))
}

/**
 * Returns the `fromMs` for a survey that leaves out the last segments of the abandoned branch. The
 * usual allowance for the nodes' clocks would include them if the revert took only minutes.
 */
export function computeStartAfterRevert({ backupId }: Manifest): number {
  return parseBackupTime(backupId) + namingSlackMs
}
