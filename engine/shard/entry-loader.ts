// Loads the records of a shard's log entries before they are applied, while the store is cold.
//   READ-6. An entry waits for its records only once, so it is applied even if they do not all fit
//       into the row cache.

import type { CommandBatch } from '#machine'
import type { Entry } from '#raft/core'
import type { ReadPriority } from '#storage'
import type { EntryCoder } from './entry-coder.ts'
import type { Loading, RowCache } from './row-cache.ts'

/**
 * A replica that is behind loads for several entries at once, so that their reads overlap. Their
 * size limits that to some hundred rows, because grants and flushes queue behind them.
 */
const bytesPerLoadMax = 8 << 10

export class EntryLoader {
  readonly #rows: RowCache
  readonly #coder: EntryCoder
  readonly #resume: () => void
  #isLoading = false
  #loadedIndex = 0
  #removals: Loading

  constructor(rows: RowCache, coder: EntryCoder, resume: () => void) {
    this.#rows = rows
    this.#coder = coder
    this.#resume = resume
  }

  /** Loads for an entry that is being proposed, so that reading overlaps with its commit. */
  anticipate(batch: CommandBatch): void {
    if (this.#rows.isCold) void this.#load([batch], 'urgent')
  }

  /**
   * Returns whether the next `removalsMax` expired tasks are in memory. If not, it loads them and
   * then calls `wake`. Removals can wait, but an entry that had to read them would hold up others.
   */
  prepareRemovals(clockMs: number, removalsMax: number, wake: () => void): boolean {
    if (!this.#rows.isCold) return true
    const advance = { type: 'AdvanceClock', clockMs, removalsMax, sparesSessions: false } as const
    this.#removals ??= this.#load([{ atMs: 0, commands: [advance] }], 'scan')?.then(() => {
      this.#removals = undefined
      wake()
    })
    return this.#removals === undefined
  }

  /** Returns whether the entry at position `at` must wait. If so, `resume` is called later. */
  holdsBack(entries: readonly Entry[], at: number, isLeader: boolean): boolean {
    if (this.#isLoading) return true
    const entry = entries[at] as Entry
    if (!this.#rows.isCold || entry.index === this.#loadedIndex) return false
    const priority = isLeader ? 'urgent' : 'soon'
    const own = this.#load([this.#coder.peek(entry)], priority)
    if (own === undefined) return false
    this.#isLoading = true
    const batches = this.#peekBatches(entries, at)
    // A leader has begun to load for its later entries when it proposed them.
    const later = batches.length > 1 ? this.#load(batches, 'soon') : undefined
    void Promise.all([own, isLeader ? undefined : later]).then(() => {
      this.#isLoading = false
      this.#loadedIndex = entry.index
      this.#resume()
    })
    return true
  }

  #peekBatches(entries: readonly Entry[], from: number): CommandBatch[] {
    const batches: CommandBatch[] = []
    for (let at = from, bytes = 0; at < entries.length && bytes < bytesPerLoadMax; at += 1) {
      const entry = entries[at] as Entry
      batches.push(this.#coder.peek(entry))
      bytes += entry.payload.length
    }
    return batches
  }

  #load(batches: readonly CommandBatch[], priority: ReadPriority): Loading {
    const { ahead } = this.#rows.machine
    return this.#rows.gather((records) => ahead.visitNeeds(batches, records), priority)
  }
}
