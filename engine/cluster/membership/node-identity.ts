// Reads and writes small durable values that belong to the node's data directory and not to any
// Raft group.

import type { RandomInt } from '#base/prng'
import { keys, type StateStore } from '#storage'

/** The names under which the values are stored. */
type Name =
  /** The random id of this data directory. `peer/N` holds that of node N. */
  | 'incarnation'
  | `peer/${number}`
  /** Peers that the configuration does not list (unlisted-peers.ts). */
  | 'unlistedPeers'
  | 'admitted'
  /** The index of the metadata entry that readmitted the node. */
  | 'admittedAt'
  /** Set if only the metadata group can admit this directory, as when a peer knew another one. */
  | 'refused'
  /** Set if the node was removed from the cluster, or this data directory was replaced. */
  | 'gone'
  /** The id of a backup whose restore has not finished (BACKUP-8). */
  | 'restoring'
  /** The audit record of a finished restore, until it is committed. */
  | 'restoreAudit'
  /** How far continuous backup is known to have archived each Raft group's log. */
  | 'archived'
  /**
   * A forced recovery to perform. `recovered` lists recovered Raft groups that are not reported
   * yet.
   */
  | 'recovery'
  | 'recovered'

export function readValue(store: StateStore, name: Name): string | undefined {
  const bytes = store.get(keys.nodeMetadataKey(name))
  return bytes && Buffer.from(bytes).toString()
}

export function readNumber(store: StateStore, name: Name): number | undefined {
  const text = readValue(store, name)
  return text === undefined ? undefined : Number(text)
}

export type NodeValues = { readonly [N in Name]?: string | number | undefined }

/** Writes the values atomically with the rest of `batch`. An undefined value is deleted. */
export async function writeValues(
  store: StateStore,
  values: NodeValues,
  batch = store.batch(),
): Promise<void> {
  for (const [name, value] of Object.entries(values)) {
    if (value === undefined) batch.del(keys.nodeMetadataKey(name))
    else batch.put(keys.nodeMetadataKey(name), Buffer.from(String(value)))
  }
  await store.write(batch)
}

/** Returns the id of this data directory. The first call generates and stores it. */
export async function getOrCreateIncarnation(
  store: StateStore,
  random: RandomInt,
): Promise<number> {
  const known = readNumber(store, 'incarnation')
  if (known !== undefined) return known
  const drawn = random(1, 2 ** 48 - 1)
  await writeValues(store, { incarnation: drawn })
  return drawn
}

/** Returns the index of the metadata entry that readmitted the node, or 0 if none did. */
export function readmittedAt(store: StateStore): number {
  return readNumber(store, 'admittedAt') ?? 0
}

/** Throws if a restore into this data directory did not finish (BACKUP-8). */
export function assertRestored(store: StateStore): void {
  const backupId = readValue(store, 'restoring')
  if (backupId === undefined) return
  throw new Error(
    `the restoration of backup ${backupId} into this data directory did not ` +
      'finish: delete the data directory and restore it again',
  )
}
