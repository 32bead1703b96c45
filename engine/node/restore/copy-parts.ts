// Copies the parts of a backup into a state store, and reports the progress.

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import { type Manifest, verifyPart } from '#engine/cluster/backup/backup-folder'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { keys, type Row, type StateStore } from '#storage'
import { RestoreError } from './restore-point.ts'
import type { ShardSplitter } from './shard-splitter.ts'

const batchRowsMax = 4_000
const batchBytesMax = 8 << 20
const progressEveryMs = 5_000

export interface CopyOptions {
  readonly source: BackupStore
  readonly manifest: Manifest
  readonly store: StateStore
  readonly clock: Clock
  /** All the Raft groups that will be copied. */
  readonly groups: readonly RaftGroupId[]
  readonly identities?: readonly string[] | undefined
  readonly onRows?: (raftGroup: RaftGroupId, rows: readonly Row[]) => void
  readonly say?: (message: string) => void
  readonly sayDetail?: (message: string) => void
}

export class PartCopier {
  rowCount = 0
  readonly #options: CopyOptions
  readonly #startedMs: number
  #reportedMs: number

  constructor(options: CopyOptions) {
    this.#options = options
    this.#startedMs = this.#reportedMs = options.clock.monotonicMs()
  }

  async copy(raftGroup: RaftGroupId, splitter?: ShardSplitter): Promise<void> {
    const { source, manifest, store, identities, onRows, say, sayDetail = say } = this.#options
    const part = manifest.parts[raftGroup]
    if (part === undefined) throw new RestoreError(`the backup has no part of group ${raftGroup}`)
    sayDetail?.(`group ${raftGroup}: ${part.rows} rows, ${part.bytes} bytes`)
    let batch = store.batch()
    // The next batch is filled while this one is written.
    let writing = Promise.resolve()
    const take = async (rows: readonly Row[]): Promise<void> => {
      onRows?.(raftGroup, rows)
      for (const { key: row, value } of rows) {
        const key = keys.liveKey(raftGroup, row)
        if (splitter === undefined) batch.put(key, value)
        else splitter.put(batch, { key, value })
      }
      this.#noteProgress(rows.length)
      if (batch.size < batchRowsMax && batch.bytes < batchBytesMax) return
      await writing
      writing = store.write(batch)
      // The promise is awaited later, so its rejection must not count as unhandled meanwhile.
      writing.catch(() => {})
      batch = store.batch()
    }
    await verifyPart(source, manifest, part, { identities, take })
    await writing
    await store.write(batch)
    if (splitter !== undefined) return await splitter.finish(store)
    if (store.get(keys.metaKey(raftGroup)) !== undefined) return
    throw new RestoreError(`the backup of Raft group ${raftGroup} has no meta row`)
  }

  #noteProgress(rowCount: number): void {
    const { clock, manifest, groups, say } = this.#options
    this.rowCount += rowCount
    const nowMs = clock.monotonicMs()
    if (rowCount === 0 || nowMs - this.#reportedMs < progressEveryMs) return
    this.#reportedMs = nowMs
    const total = groups.reduce((sum: number, id) => sum + (manifest.parts[id]?.rows ?? 0), 0)
    const share = this.rowCount / total
    const leftSeconds = Math.ceil(((nowMs - this.#startedMs) * (1 / share - 1)) / 1_000)
    say?.(`copied ${Math.floor(100 * share)} % of the backup, about ${leftSeconds} s left`)
  }
}
