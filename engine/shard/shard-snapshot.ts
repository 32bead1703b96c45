// Streams a shard's state as a snapshot, and stages and installs a received one.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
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
export function openShardSnapshot(options: {
  readonly store: StateStore
  readonly group: RaftGroupId
  readonly meta: SnapshotMeta
}): SnapshotCut {
  const { store, group, meta } = options
  const view = store.view()
  const header = { group, index: meta.index, term: meta.term, meta: new Uint8Array(0) }
  const range = keys.raftGroupRange(group)
  // Nobody knows the length of the stream beforehand, but the store knows how much of the shard's
  // space on disk lies before a key. A failure of the store is left for the scan to report.
  const measure = (until: Uint8Array): void =>
    void Promise.all([store.sizeOf({ ...range, until }), store.sizeOf(range)]).then(
      ([read, all]) => (cut.readShare = Math.min(1, Math.max(cut.readShare, read / all || 0))),
      () => {},
    )
  // Checksums are chained, so a resumed transfer must compute the earlier chunks as well.
  async function* chunks(from: number): AsyncGenerator<Uint8Array> {
    let position = 0
    for await (const chunk of encodeRange(view, header, measure)) {
      if (position >= from) yield chunk
      position += 1
    }
  }
  const cut = { meta, chunks, readShare: 0, close: () => view.close() }
  return cut
}

export async function stageStream(
  store: StateStore,
  raftGroup: RaftGroupId,
  stream: SnapshotStream,
  keepsChunks = false,
): Promise<SnapshotAnswer> {
  const { isWhole, chunks } = await stageRange(store, raftGroup, { ...stream, keepsChunks })
  if (!isWhole || matchesStaged(stream.meta, readStaged(store, raftGroup)))
    return { staged: isWhole, chunks }
  await discardStaged(store, raftGroup)
  return { staged: false, chunks: 0 }
}

/** Installs the staged snapshot, which must be the announced one. */
export async function installStream(
  store: StateStore,
  raftGroup: RaftGroupId,
  meta: SnapshotMeta,
  onProgress?: (copiedBytes: number, totalBytes: number) => void,
): Promise<void> {
  assert(
    matchesStaged(meta, readStaged(store, raftGroup)),
    'the staged snapshot is the announced one',
  )
  // Record the snapshot's index first. After a crash during the install, the Raft log may end
  // before the state's index, and startup would otherwise report that as data loss.
  const batch = store.batch()
  batch.put(keys.nodeMetadataKey(installName(raftGroup)), Buffer.from(String(meta.index)))
  await store.write(batch)
  await installStaged(store, raftGroup, undefined, onProgress)
}

function matchesStaged(meta: SnapshotMeta, staged: ReturnType<typeof readStaged>): boolean {
  return staged?.index === meta.index && staged.term === meta.term
}

export const installName = (raftGroup: RaftGroupId): string => `installed/${raftGroup}`

/** Reads the index of the last snapshot that was installed, or 0 if there was none. */
export function readLastInstalledIndex(store: StateStore, raftGroup: RaftGroupId): number {
  const bytes = store.get(keys.nodeMetadataKey(installName(raftGroup)))
  return bytes === undefined ? 0 : Number(Buffer.from(bytes).toString())
}
