// Builds the API's `Backup` message from the files of a stored backup.

import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import {
  ignoreDamage,
  readStartMarker,
  readManifest,
  readVerified,
  storedBytesOf,
} from './backup-folder.ts'
import type { BackupStore } from './backup-store.ts'

/**
 * Describes one backup. If the folder has no readable backup, it returns undefined instead of
 * throwing, so that a listing can still show the others.
 */
export async function describeBackup(
  store: BackupStore,
  backupId: string,
): Promise<Output<'Backup'> | undefined> {
  const [manifest, verifiedMs] = await Promise.all([
    readManifest(store, backupId).catch(ignoreDamage),
    readVerified(store, backupId),
  ])
  const begun = manifest ?? (await readStartMarker(store, backupId).catch(ignoreDamage))
  if (begun === undefined) return undefined
  const parts = manifest?.parts ?? []
  return {
    backupId,
    location: store.location,
    createTime: toTimestamp(begun.createdMs),
    completeTime: toTimestamp(manifest?.completedMs ?? 0),
    sizeBytes: String(parts.reduce((sum, part) => sum + storedBytesOf(part), 0)),
    shardIndexes: parts.map(({ index }) => String(index)),
    version: begun.version,
    verifyTime: toTimestamp(verifiedMs ?? 0),
    clusterName: begun.clusterName,
    scheduled: begun.scheduleId !== undefined,
    encrypted: begun.recipients !== undefined,
  }
}
