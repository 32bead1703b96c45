// Finds the backup that may be newer than the one which was sorted first. A restore of the wrong
// one would lose acknowledged tasks and repeat finished ones, so the operator has to choose.
//   BACKUP-32. A restore, a verification or an undelete without an id stops if the location does
//       not show which backup is newest.
//
// After a revert to a disk's snapshot there are two branches of the log, and only their dates say
// which one came last. But a wrong clock is a common reason for such a revert, and then the dates
// say the opposite.

import { ArchiveSurveyor } from '#engine/cluster/backup/archive-survey'
import type { Manifest } from '#engine/cluster/backup/backup-folder'
import {
  compareByLog,
  isInFuture,
  mayShareLog,
  positionOf,
} from '#engine/cluster/backup/backup-order'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { metadataGroupId } from '#engine/cluster/metadata/topology'

const howToChooseInRestore =
  'Give its id to "schedd restore" as --backup-id, or to "schedctl backup restore" as the argument'

/**
 * Returns why the newest backup is in doubt and what to type, or undefined if it is certain.
 * `candidates` are the backups of one cluster name, in the order of `orderBackups`.
 */
export async function explainRivalBackup(
  source: BackupStore,
  [newest, ...candidates]: readonly Manifest[],
  nowMs: number,
  howToChoose: string = howToChooseInRestore,
): Promise<string | undefined> {
  if (newest === undefined) return undefined
  const others = candidates.filter((one) => mayShareLog(one, newest))
  const [furthest] = others.toSorted(compareByLog)
  if (furthest !== undefined && compareByLog(furthest, newest) < 0) {
    return (
      `it is not clear which backup is the newest: ${newest.backupId} is dated later, but ` +
      `${furthest.backupId} is further in the log. Choose the first if the server was reverted ` +
      `or the cluster created again, and the second if a clock was wrong. ${howToChoose}`
    )
  }
  if (!isInFuture(newest.createdMs, nowMs)) return undefined
  const plausible = others.find(({ createdMs }) => !isInFuture(createdMs, nowMs))
  if (plausible === undefined) return undefined
  if (await showsOneLog(source, plausible, newest, nowMs)) return undefined
  return (
    `it is not clear which backup is the newest: ${newest.backupId} is dated in the future, so ` +
    `${plausible.backupId} may have been taken after it. If the server was reverted since, move ` +
    'the backups and archive folders with future dates out of the location. Otherwise choose ' +
    `the first. ${howToChoose}`
  )
}

/**
 * Returns whether the archive leads from `plausible` to `future` without a second branch. A branch
 * shows as entries that were archived both at a plausible time and at a future one.
 */
async function showsOneLog(
  source: BackupStore,
  plausible: Manifest,
  future: Manifest,
  nowMs: number,
): Promise<boolean> {
  const scheduleId = plausible.scheduleId ?? future.scheduleId
  const surveyor = new ArchiveSurveyor({ ...plausible, scheduleId }, plausible.createdMs)
  const archive = await surveyor.survey(source, { skipsUnreadable: true })
  if ((archive?.groups[metadataGroupId]?.last ?? 0) < positionOf(future)) return false
  const runs = (archive?.segments ?? [])
    .flatMap((file) => file.runs)
    .filter(({ group, after, last }) => group === metadataGroupId && after < last)
  const postdated = runs.filter(({ firstCutMs }) => isInFuture(firstCutMs, nowMs))
  return !runs
    .filter(({ lastCutMs }) => !isInFuture(lastCutMs, nowMs))
    .some((run) => postdated.some(({ after, last }) => after < run.last && run.after < last))
}
