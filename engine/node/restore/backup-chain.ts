// Finds the backup and the archive that belong together (a "chain") when a clock may have been
// wrong. Both are named by date, so the names mislead once a clock has gone back. Each function
// tries the dates first, and reads further files only if it sees a sign of that.

import {
  type ArchiveSurvey,
  ArchiveSurveyor,
  groupUsableRuns,
  surveyArchive,
} from '#engine/cluster/backup/archive-survey'
import { isArchivedAround } from '#engine/cluster/backup/archive-times'
import {
  ignoreDamage,
  listBackups,
  type Manifest,
  readManifest,
} from '#engine/cluster/backup/backup-folder'
import { findArchiveStart, isInFuture, positionOf } from '#engine/cluster/backup/backup-order'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { metadataGroupId } from '#engine/cluster/metadata/topology'
import { computeStartAfterRevert, followsRevert } from './reverted-log.ts'

export async function readIntactManifests(source: BackupStore): Promise<Manifest[]> {
  const found: Manifest[] = []
  for (const id of await listBackups(source)) {
    const manifest = await readManifest(source, id).catch(ignoreDamage)
    if (manifest !== undefined) found.push(manifest)
  }
  return found
}

const hasGap = (archive: ArchiveSurvey | undefined): boolean =>
  archive?.groups.some(({ last, highest }) => last < highest) === true

/** Surveys the archive after a backup, including what is named with dates before the backup's. */
export async function surveyChain(
  source: BackupStore,
  manifest: Manifest,
  options: { readonly skipsUnreadable: boolean | undefined; readonly nowMs: number },
): Promise<ArchiveSurvey | undefined> {
  const { scheduleId, createdMs } = manifest
  const byDate = await surveyArchive(source, manifest, options)
  const mayGoOnEarlier = hasGap(byDate) || isInFuture(createdMs, options.nowMs)
  if (scheduleId === undefined || !(mayGoOnEarlier || byDate?.hasClockGoneBack)) return byDate
  const all = await readIntactManifests(source)
  if (await followsRevert(source, manifest, all, options.nowMs)) {
    const surveyor = new ArchiveSurveyor(manifest, computeStartAfterRevert(manifest))
    const live = await surveyor.survey(source, options)
    return hasGap(live) ? byDate : live
  }
  if (!mayGoOnEarlier) return byDate
  const own = all.filter((one) => one.scheduleId === scheduleId)
  let fromMs = findArchiveStart(manifest, own).createdMs
  // The backup that followed the correction of a fast clock may be damaged or missing. The archive
  // then goes on somewhere after the last backup that has a possible date.
  if (isInFuture(fromMs, options.nowMs)) {
    fromMs = own.find((one) => !isInFuture(one.createdMs, options.nowMs))?.createdMs ?? 0
  }
  if (fromMs === createdMs) return byDate
  // Old files may be in cold storage, which must not stop a restore that does not need them.
  const wider = await new ArchiveSurveyor(manifest, fromMs).survey(source, {
    skipsUnreadable: true,
  })
  const reachesFurther = wider?.groups.some(
    ({ last }, id) => last > (byDate?.groups[id]?.last ?? manifest.parts[id]?.index ?? 0),
  )
  return reachesFurther === true ? wider : byDate
}

/**
 * Chooses the scheduled backup from which to replay the archive to `atMs`. `earlier` has one
 * cluster's backups that are dated before that time, newest first.
 *
 * If the newest does not have the latest date, a clock was wrong. Either the other backup is dated
 * too late, and its archive may be long deleted. Or the newest is dated too early, and may contain
 * the very mistake that is to be left out. Only in the first case has the clock shown `atMs` since.
 */
export async function chooseBackupBefore(
  source: BackupStore,
  earlier: readonly Manifest[],
  atMs: number,
): Promise<Manifest | undefined> {
  const scheduled = earlier.filter(({ scheduleId }) => scheduleId !== undefined)
  const [newest] = scheduled
  const [latestDated] = scheduled.toSorted((a, b) => b.createdMs - a.createdMs)
  if (newest === undefined || newest === latestDated) return newest
  const archive = await surveyArchive(source, newest, { skipsUnreadable: true })
  const runs = (archive && groupUsableRuns(archive).get(metadataGroupId)) ?? []
  const hasPassedSince = runs.some(
    (run) => run.last >= positionOf(newest) && isArchivedAround(run, atMs),
  )
  return hasPassedSince ? newest : latestDated
}

/** Returns whether the archive has no gap until just after the clock showed `atMs`. */
export function wasArchivedAt(archive: ArchiveSurvey, atMs: number): boolean {
  const usable = groupUsableRuns(archive)
  return archive.groups.every((_, raftGroup) => {
    const runs = usable.get(raftGroup) ?? []
    return (
      runs.some((run) => isArchivedAround(run, atMs)) &&
      runs.some(({ completeMs }) => completeMs >= atMs)
    )
  })
}
