// Streams a shard's state as a snapshot, and stages and installs a received one.

import { assert } from '#base/assert'
import type { GroupId } from '#base/brand'
import type { SnapshotMeta } from '#raft/core'
import type { SnapshotAnswer, SnapshotCut, SnapshotStream } from '#raft/host/ports'
import {
  discardStaged,
  encodeRange,
  installStaged,
  keys,
  readStaged,
  stageRange,
  type StateStore,
} from '#storage'

/** Opens a snapshot of the stored state. Its read view stays open until the snapshot is closed. */
export function snapshotOf(options: {
  readonly store: StateStore
  readonly group: GroupId
  readonly meta: SnapshotMeta
}): SnapshotCut {
  const { store, group, meta } = options
  const view = store.view()
  const header = { group, index: meta.index, term: meta.term, meta: new Uint8Array(0) }
  // Checksums are chained, so a resumed transfer must compute the earlier chunks as well.
  async function* chunks(from: number): AsyncGenerator<Uint8Array> {
    let position = 0
    for await (const chunk of encodeRange(view, header)) {
      if (position >= from) yield chunk
      position += 1
    }
  }
  return { meta, chunks, close: () => view.close() }
}

export async function stageStream(
  store: StateStore,
  group: GroupId,
  stream: SnapshotStream,
): Promise<SnapshotAnswer> {
  const { isWhole, chunks } = await stageRange(store, group, stream)
  if (!isWhole || isOf(stream.meta, readStaged(store, group))) return { staged: isWhole, chunks }
  await discardStaged(store, group)
  return { staged: false, chunks: 0 }
}

/** Installs the staged snapshot, which must be the announced one. */
export async function installStream(
  store: StateStore,
  group: GroupId,
  meta: SnapshotMeta,
): Promise<void> {
  assert(isOf(meta, readStaged(store, group)), 'the staged snapshot is the announced one')
  // Record the snapshot's index first. After a crash during the install, the Raft log may end
  // before the state's index, and startup would otherwise report that as data loss.
  const batch = store.batch()
  batch.put(keys.nodeMetadataKey(installName(group)), Buffer.from(String(meta.index)))
  await store.write(batch)
  await installStaged(store, group)
}

function isOf(meta: SnapshotMeta, staged: ReturnType<typeof readStaged>): boolean {
  return staged?.index === meta.index && staged.term === meta.term
}

export const installName = (group: GroupId): string => `installed/${group}`

/** Reads the index of the last snapshot that was installed, or 0 if there was none. */
export function lastInstall(store: StateStore, group: GroupId): number {
  const bytes = store.get(keys.nodeMetadataKey(installName(group)))
  return bytes === undefined ? 0 : Number(Buffer.from(bytes).toString())
}
