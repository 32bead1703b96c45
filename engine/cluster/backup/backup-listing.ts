// Describes a stored backup as the API's message.

import { toTimestamp } from '#engine/kernel/wire-time'
import {
  ignoreDamage,
  readBegun,
  readManifest,
  readVerified,
  storedBytesOf,
} from './backup-folder.ts'
import type { BackupStore } from './backup-store.ts'

/** Undefined: the folder holds no backup. */
export async function describeBackup(
  store: BackupStore,
  backupId: string,
): Promise<object | undefined> {
  const [manifest, verifiedMs] = await Promise.all([
    readManifest(store, backupId).catch(ignoreUnreadable),
    readVerified(store, backupId),
  ])
  const begun = manifest ?? (await readBegun(store, backupId).catch(ignoreUnreadable))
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

/** A damaged backup, or another user's, must not hide the others. */
function ignoreUnreadable(error: unknown): undefined {
  return (error as NodeJS.ErrnoException).code === 'EACCES' ? undefined : ignoreDamage(error)
}
