// Flush scheduler: a first-in, first-out lock that lets one shard of a node encode a flush at a
// time. Shards fill up at the same pace and so flush at the same moments. Encoding them
// concurrently delayed the node's requests by up to 30 ms.
// It also accounts for the memory that the shards' unflushed changes may fill.

import { readHeapBytes } from '#engine/kernel/memory-plan'

export const deferralLimits = {
  /**
   * A node's budget for unflushed changes: about 250,000 small tasks, which a restart replays in
   * seconds.
   */
  nodeBytesMax: 512 << 20,
  /** The node's budget is also limited to this share of the heap. */
  heapShare: 0.2,
  /**
   * One shard's budget. Its flush should fit into one batch of the store, and its log is bounded.
   */
  shardBytesMax: 64 << 20,
} as const

export class FlushScheduler {
  /** The estimated memory of the unflushed changes of all shards. Their policies update it. */
  heldBytes = 0
  /** The size of the changed records of all shards, including those that are being flushed. */
  unwrittenBytes = 0
  readonly budgetBytes: number
  /**
   * The number of flushes that a caller is waiting for. The flushes queued ahead of them must hurry
   * too.
   */
  urgentCount = 0
  private isTaken = false
  private readonly paused = new Set<() => void>()
  private readonly waiting: (() => void)[] = []

  constructor(heapBytes: number = readHeapBytes()) {
    this.budgetBytes = Math.min(deferralLimits.nodeBytesMax, heapBytes * deferralLimits.heapShare)
  }

  /** Calls `resume` once, when a flush of any shard has freed memory. */
  onceFreed(resume: () => void): void {
    this.paused.add(resume)
  }

  /** Accounts for records that have been written or discarded. */
  free(bytes: number): void {
    this.unwrittenBytes -= bytes
    const paused = [...this.paused]
    this.paused.clear()
    for (const resume of paused) resume()
  }

  /** Acquires the lock: at once if the result is undefined, otherwise when it resolves. */
  begin(): Promise<void> | undefined {
    if (this.isTaken) return new Promise((resolve) => this.waiting.push(resolve))
    this.isTaken = true
    return undefined
  }

  end(): void {
    const next = this.waiting.shift()
    if (next !== undefined) return next()
    this.isTaken = false
  }
}
