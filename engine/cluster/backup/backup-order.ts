// Decides which backup is the newest. A backup's id and times come from the clock of the node that
// began it. After a clock was 30 days fast, the backup with the latest date is one that later
// backups have long replaced, so dates cannot decide.
//   BACKUP-22. Of two backups of one cluster, the newer is the one that is further in the log.
//       The exception is a log that went back (engine/node/restore/reverted-log.ts).
//
// Log indexes of different clusters say nothing about each other, even if a cluster was created
// again under the same name. So the backups are first divided into "histories", one for each
// cluster, and only the histories are ordered by date.

import { namingSlackMs } from './archive-segment.ts'
import type { Manifest } from './backup-folder.ts'

/** A restore raises the log indexes by this much (BACKUP-6), which ordinary use hardly does. */
const generationIndexes = 2 ** 32

/** Returns whether a clock that showed `ms` was ahead, if the clock that shows `nowMs` is right. */
export const isInFuture = (ms: number, nowMs: number): boolean => ms > nowMs + namingSlackMs

/**
 * Every backup commits entries to the metadata group before it copies that group's part, so this
 * index grows from backup to backup, even in an idle cluster.
 */
export const positionOf = ({ parts }: Manifest): number => parts[0]?.index ?? 0

const generationOf = (backup: Manifest): number =>
  Math.floor(positionOf(backup) / generationIndexes)

/**
 * Sorts backups newest first. Those of one cluster stay together. The clusters whose names are in
 * `reverted` go by date, unless that is in the future.
 */
export function sortNewestFirst(
  backups: readonly Manifest[],
  nowMs: number,
  reverted: ReadonlySet<string> = new Set(),
): Manifest[] {
  const rankByDate = ({ clusterName, createdMs }: Manifest): number =>
    reverted.has(clusterName) && !isInFuture(createdMs, nowMs) ? createdMs : 0
  const histories = divideIntoHistories(backups, nowMs).map((history) => {
    const sorted = history.toSorted(compareByLog).sort((a, b) => rankByDate(b) - rankByDate(a))
    return { sorted, newest: sorted[0] as Manifest }
  })
  // A cluster that was lost under a fast clock must not hide the one that was restored from it.
  const dateOf = (newest: Manifest): number =>
    isInFuture(newest.createdMs, nowMs) &&
    backups.some((other) => generationOf(other) > generationOf(newest))
      ? 0
      : newest.createdMs
  return histories
    .sort((a, b) => dateOf(b.newest) - dateOf(a.newest))
    .flatMap(({ sorted }) => sorted)
}

/** Puts the backup first that is further in the log. */
export function compareByLog(a: Manifest, b: Manifest): number {
  const sumIndexes = ({ parts }: Manifest) => parts.reduce((sum, { index }) => sum + index, 0)
  return positionOf(b) - positionOf(a) || sumIndexes(b) - sumIndexes(a) || b.createdMs - a.createdMs
}

function divideIntoHistories(backups: readonly Manifest[], nowMs: number): Manifest[][] {
  const scheduled = backups.filter(({ scheduleId }) => scheduleId !== undefined)
  const histories = [
    ...Map.groupBy(scheduled, (one) => `${one.clusterName} ${one.scheduleId}`).values(),
  ]
  // A manual backup of an earlier release may fit several histories. It joins the nearest in time.
  for (const manual of backups.filter(({ scheduleId }) => scheduleId === undefined)) {
    const measureDistance = (history: readonly Manifest[]): number =>
      Math.min(...history.map(({ createdMs }) => Math.abs(createdMs - manual.createdMs)))
    const fitsWith = (other: Manifest): boolean => {
      const [earlier, later] =
        manual.createdMs < other.createdMs ? [manual, other] : [other, manual]
      const isInOrder = positionOf(earlier) <= positionOf(later)
      return mayBeOfOneCluster(manual, other) && (isInOrder || mayBlameClock(earlier, later, nowMs))
    }
    const [nearest] = histories
      .filter((history) => history.every(fitsWith))
      .sort((a, b) => measureDistance(a) - measureDistance(b))
    if (nearest === undefined) histories.push([manual])
    else nearest.push(manual)
  }
  return histories
}

export function mayBeOfOneCluster(a: Manifest, b: Manifest): boolean {
  if (a.clusterName !== b.clusterName || a.shards !== b.shards) return false
  if (a.foundedMs !== undefined && b.foundedMs !== undefined) return a.foundedMs === b.foundedMs
  // At most one of them says when its cluster was founded, and the other cannot be from before.
  const [older, newer] = a.foundedMs === undefined ? [a, b] : [b, a]
  return older.createdMs >= (newer.foundedMs ?? -Infinity)
}

/** A cluster keeps one schedule, so backups of different schedules are of different clusters. */
export function mayShareLog(a: Manifest, b: Manifest): boolean {
  const [one = b.scheduleId, other = one] = [a.scheduleId, b.scheduleId]
  return one === other && mayBeOfOneCluster(a, b)
}

/**
 * Returns whether the log may overrule the dates of a manual backup and another one.
 *
 * A backup that is dated later but is earlier in the log has two explanations: a clock was wrong,
 * or the cluster was created again under its name. The time of the founding normally shows which.
 * But earlier releases did not record it. And a restored cluster takes it from its backup, so an
 * operator who discards one restore and repeats it gets two clusters with the same founding. In
 * these cases the date decides, unless it is in the future, so that a dead cluster's long log does
 * not hide its successor.
 */
export function mayBlameClock(earlier: Manifest, later: Manifest, nowMs: number): boolean {
  const hasOwnFounding =
    (earlier.foundedMs ?? later.foundedMs) !== undefined && generationOf(later) === 0
  return hasOwnFounding || isInFuture(later.createdMs, nowMs)
}

/**
 * Returns the backup from whose date on the archive after `base` is named. A segment is never named
 * earlier than the schedule's last backup (archive-target.ts). That is normally `base` itself, but
 * if the clock has gone back, a later backup has an earlier date, and so have its segments.
 */
export function findArchiveStart(base: Manifest, backups: readonly Manifest[]): Manifest {
  return backups
    .filter((one) => one.scheduleId === base.scheduleId && positionOf(one) > positionOf(base))
    .reduce((first, one) => (one.createdMs < first.createdMs ? one : first), base)
}
