// Deletes a schedule's expired backups and the leftovers of its failed ones.
//   BACKUP-13. Only the schedule's own backups are deleted: its random id ends their names and
//       stands in their markers. Another cluster of the same name has another id.
//   BACKUP-14. A complete backup is deleted only while the schedule's last successful one is there
//       with all its parts, and that one is never deleted.
//   ARCHIVE-10. The archive is kept from the oldest kept backup on.

import { isArchiveFolder, isSegmentName, namingSlackMs, segmentPlace } from './archive-segment.ts'
import {
  assertPartsPresent,
  ignoreDamage,
  listBackups,
  type Manifest,
  readBegun,
  readManifest,
  removeBackup,
  removeStrayParts,
} from './backup-folder.ts'
import type { BackupStore } from './backup-store.ts'

const dayMs = 86_400_000
/** Segments that are removed at a time. */
const removalsMax = 8

export interface Retention {
  readonly keepLast: number
  readonly keepDays: number
  /** The schedule's times. */
  readonly everyMs: number
  readonly offsetMs: number
}

export interface PruneOrder extends Retention {
  readonly scheduleId: string
  /** The last backup that has ended. A later one may be under way. */
  readonly endedId: string
  /** The last backup that succeeded; '' if none has. */
  readonly succeededId: string
}

/** A failure does not hold up the other deletions; the first is thrown at the end. */
export async function pruneBackups(store: BackupStore, order: PruneOrder): Promise<void> {
  const { complete, incomplete } = await ownBackups(store, order)
  const failures: unknown[] = []
  const note = (error: unknown): void => void failures.push(error)
  for (const id of incomplete) await removeBackup(store, id).catch(note)
  const newest = complete.find(({ backupId }) => backupId === order.succeededId)
  if (newest !== undefined) {
    await assertPartsPresent(store, newest)
    await removeStrayParts(store, newest).catch(note)
    const expired = expiredOf(complete, newest, order)
    for (const { backupId } of expired.toReversed()) await removeBackup(store, backupId).catch(note)
    const kept = complete.filter((backup) => !expired.includes(backup))
    const oldestMs = Math.min(...kept.map(({ createdMs }) => createdMs))
    await pruneArchive(store, order.scheduleId, oldestMs).catch(note)
  }
  if (failures.length > 0) throw failures[0]
}

/** Removes the hours of the archive before those that a backup of `oldestMs` needs (ARCHIVE-10). */
async function pruneArchive(store: BackupStore, scheduleId: string, oldestMs: number) {
  const needed = segmentPlace(scheduleId, oldestMs - namingSlackMs).folder
  for (const folder of (await store.folders()).sort()) {
    if (!isArchiveFolder(folder, scheduleId) || folder >= needed) continue
    const names = (await store.files(folder)).map(({ name }) => name).filter(isSegmentName)
    while (names.length > 0) {
      await Promise.all(names.splice(0, removalsMax).map((name) => store.remove(folder, name)))
    }
    await store.discardUnfinished(folder)
  }
}

/**
 * `backups` are newest first. Days count back from `newest`, not from now, so that an outage
 * expires nothing. Backups dated after it, by a wrong clock, are kept and take nobody's place.
 * `keepLast` counts due times: a location that comes and goes begins many chains within one.
 */
export function expiredOf<B extends Pick<Manifest, 'createdMs'>>(
  backups: readonly B[],
  newest: B,
  { keepLast, keepDays, everyMs, offsetMs }: Retention,
): B[] {
  const dayOf = (backup: B | undefined): number => Math.floor((backup?.createdMs ?? 0) / dayMs)
  const older = backups.slice(backups.indexOf(newest))
  const dueOf = ({ createdMs }: B): number => Math.floor((createdMs - offsetMs) / everyMs)
  const lastDue = new Set([...new Set(older.map(dueOf))].slice(0, keepLast))
  return older.filter((backup, at) => {
    if (lastDue.has(dueOf(backup))) return false
    const isLastOfDay = dayOf(backup) !== dayOf(older[at - 1])
    return !isLastOfDay || dayOf(newest) - dayOf(backup) > keepDays
  })
}

/** Newest first. A backup whose marker or manifest is unreadable is left for a person to judge. */
async function ownBackups(store: BackupStore, { scheduleId, endedId, succeededId }: PruneOrder) {
  const complete: Manifest[] = []
  const incomplete: string[] = []
  for (const id of await listBackups(store)) {
    if (!id.endsWith(`-${scheduleId}`) || (id > endedId && id !== succeededId)) continue
    try {
      const manifest = await readManifest(store, id)
      const marker = manifest ?? (await readBegun(store, id))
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
