// Deletes the backup schedule's expired backups, the leftovers of its failed ones, and the archived
// Raft log that no remaining backup needs.
//   BACKUP-13. Only the schedule's own backups are deleted. They have its random id at the end of
//       their names and in their start markers. Another cluster of the same name has a different
//       id.
//   BACKUP-14. A complete backup is deleted only if the schedule's last successful backup exists
//       with all its files. Neither that one nor one that is further in the log is ever deleted.
//   ARCHIVE-10. The archived log is kept from the time of the oldest retained backup onwards.

import { isBundleName } from './archive-bundle.ts'
import {
  isArchiveFolder,
  isSegmentName,
  namingSlackMs,
  buildSegmentPath,
} from './archive-segment.ts'
import {
  assertPartsPresent,
  ignoreDamage,
  listBackups,
  type Manifest,
  readStartMarker,
  readManifest,
  removeBackup,
  removeStrayParts,
} from './backup-folder.ts'
import { findArchiveStart, positionOf } from './backup-order.ts'
import type { BackupStore } from './backup-store.ts'
import { requestAll } from './read-ahead.ts'

const dayMs = 86_400_000

export interface Retention {
  readonly keepLast: number
  readonly keepDays: number
  /** Backups are due at `offsetMs` plus every multiple of `everyMs`. */
  readonly everyMs: number
  readonly offsetMs: number
}

export interface PruneRequest extends Retention {
  readonly scheduleId: string
  /** The last backup that has ended. A later one may be under way. */
  readonly endedId: string
  /** The last backup that succeeded, or '' if none has. */
  readonly succeededId: string
}

/** Applies the retention. It continues after a failed deletion, and then throws the first error. */
export async function pruneBackups(store: BackupStore, order: PruneRequest): Promise<void> {
  const { complete, incomplete } = await listOwnBackups(store, order)
  const failures: unknown[] = []
  const note = (error: unknown): void => void failures.push(error)
  for (const id of incomplete) await removeBackup(store, id).catch(note)
  const newest = complete.find(({ backupId }) => backupId === order.succeededId)
  if (newest !== undefined) {
    await assertPartsPresent(store, newest)
    await removeStrayParts(store, newest).catch(note)
    const expired = spareNeededBackups(
      findExpiredBackups(complete, newest, order),
      complete,
      newest,
    )
    for (const { backupId } of expired.toReversed()) await removeBackup(store, backupId).catch(note)
    const kept = complete.filter((backup) => !expired.includes(backup))
    const oldestMs = Math.min(...kept.map(({ createdMs }) => createdMs))
    await pruneArchive(store, order.scheduleId, oldestMs).catch(note)
  }
  if (failures.length > 0) throw failures[0]
}

/**
 * Returns those of the backups with expired dates that can really go. A backup that was taken under
 * a slow clock looks old, but may be the newest of all (BACKUP-14). Or it marks where the archive
 * of a retained backup goes on, which would have a gap without the segments of that date.
 */
function spareNeededBackups(
  expired: readonly Manifest[],
  complete: readonly Manifest[],
  newest: Manifest,
): Manifest[] {
  const retained = complete.filter(
    (backup) => !expired.includes(backup) && backup.createdMs <= newest.createdMs,
  )
  const starts = new Set(retained.map((backup) => findArchiveStart(backup, complete)))
  return expired.filter((backup) => !starts.has(backup) && positionOf(backup) <= positionOf(newest))
}

/**
 * Deletes the archive's hourly folders that a backup from `oldestMs` does not need (ARCHIVE-10).
 */
async function pruneArchive(store: BackupStore, scheduleId: string, oldestMs: number) {
  const needed = buildSegmentPath(scheduleId, oldestMs - namingSlackMs).folder
  for (const folder of (await store.folders()).sort()) {
    if (!isArchiveFolder(folder, scheduleId) || folder >= needed) continue
    const files = await store.files(folder)
    const own = files.filter(({ name }) => isSegmentName(name) || isBundleName(name))
    await requestAll(own, ({ name }) => store.remove(folder, name))
    await store.discardUnfinished(folder)
  }
}

/**
 * Returns the expired backups among `backups`, which must have the latest date first.
 *
 * Days count back from `newest` and not from now, so that an outage expires nothing. Backups that a
 * wrong clock dated after `newest` are kept, and count towards no limit. `keepLast` counts the
 * schedule's intervals and not backups: an unreliable location can cause many extra backups in one
 * interval, which must not push the older ones out.
 */
export function findExpiredBackups<B extends Pick<Manifest, 'createdMs'>>(
  backups: readonly B[],
  newest: B,
  { keepLast, keepDays, everyMs, offsetMs }: Retention,
): B[] {
  const dayOf = (backup: B | undefined): number => Math.floor((backup?.createdMs ?? 0) / dayMs)
  const older = backups.slice(backups.indexOf(newest))
  const toIntervalNumber = ({ createdMs }: B): number =>
    Math.floor((createdMs - offsetMs) / everyMs)
  const lastDue = new Set([...new Set(older.map(toIntervalNumber))].slice(0, keepLast))
  return older.filter((backup, at) => {
    if (lastDue.has(toIntervalNumber(backup))) return false
    const isLastOfDay = dayOf(backup) !== dayOf(older[at - 1])
    return !isLastOfDay || dayOf(newest) - dayOf(backup) > keepDays
  })
}

/**
 * Lists the schedule's complete and incomplete backups by falling date. A backup with an unreadable
 * marker or manifest is left out, so that an operator can inspect it.
 */
async function listOwnBackups(
  store: BackupStore,
  { scheduleId, endedId, succeededId }: PruneRequest,
) {
  const complete: Manifest[] = []
  const incomplete: string[] = []
  for (const id of await listBackups(store)) {
    if (!id.endsWith(`-${scheduleId}`) || (id > endedId && id !== succeededId)) continue
    try {
      const manifest = await readManifest(store, id)
      const marker = manifest ?? (await readStartMarker(store, id))
      // A crash can leave a folder without a marker.
      if (marker !== undefined && marker.scheduleId !== scheduleId) continue
      if (manifest !== undefined) complete.push(manifest)
      else if (id !== succeededId) incomplete.push(id)
    } catch (error) {
      ignoreDamage(error)
    }
  }
  return { complete, incomplete }
}
