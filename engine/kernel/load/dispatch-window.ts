// Limits the tasks that a node's leaders have planned to start, but whose entries are not applied
// yet. A call queues behind those entries, so the best window is the smallest one that keeps the
// thread working. It grows while the thread has time to spare, as with slow disks or distant zones.
//   PEAK-4. Each `batchMsMax` has room for one batch and for as many tasks as clients created, so
//       neither calls nor a shard that has lost its majority can starve due tasks.

import type { Clock } from '#base/clock'
import { loadLimits } from './load-limits.ts'

/** A pool of capacity that the node's shards share, such as the executor's slots for attempts. */
export interface Slots {
  /** Takes up to `wanted` slots, and returns how many it got. */
  reserve(wanted: number): number
  release(count: number): void
}

interface DispatchWindowOptions {
  readonly clock: Clock
  /** Returns the smallest size. Smaller entries would make a busy node busier. */
  readonly batchSize: () => number
  /** Called when there is room again after a shard has found none. */
  readonly onRoom: () => void
}

export class DispatchWindow {
  readonly #options: DispatchWindowOptions
  /** Each shard has at most one batch under way. */
  readonly #batches = new Set<{ count: number; atMs: number }>()
  #size = 0
  #usedMax = 0
  #isAwaited = false

  constructor(options: DispatchWindowOptions) {
    this.#options = options
  }

  get size(): number {
    return Math.max(this.#size, this.#options.batchSize())
  }

  /** Returns one shard's access to the window. It also takes each slot from `pool`, if given. */
  createSlots(pool?: Slots): Slots {
    const batch = { count: 0, atMs: 0 }
    return {
      reserve: (wanted) => {
        const allowed = Math.min(wanted, Math.max(0, this.size - this.#countUsed()))
        if (allowed === 0 && wanted > 0) this.#isAwaited = true
        const taken = pool?.reserve(allowed) ?? allowed
        batch.count += taken
        batch.atMs = this.#options.clock.monotonicMs()
        if (taken > 0) this.#batches.add(batch)
        return taken
      },
      release: (count) => {
        pool?.release(count)
        batch.count -= count
        if (batch.count === 0) this.#batches.delete(batch)
        // A shard that has planned its batch releases the rest, so this sees what is really used.
        this.#usedMax = Math.max(this.#usedMax, this.#countUsed())
        if (count === 0 || !this.#isAwaited) return
        this.#isAwaited = false
        this.#options.onRoom()
      },
    }
  }

  /** Scales the part that was in use, so that a burst never finds a window that grew while idle. */
  resize(utilization: number, createdCount = 0): void {
    const { growth, windowAim } = loadLimits
    const scaled = Math.floor(this.#usedMax * Math.min(growth, windowAim / utilization))
    this.#size = Math.max(scaled, this.#options.batchSize() + createdCount)
    this.#usedMax = this.#countUsed()
  }

  #countUsed(): number {
    const fromMs = this.#options.clock.monotonicMs() - loadLimits.batchMsMax
    let used = 0
    for (const { count, atMs } of this.#batches) if (atMs > fromMs) used += count
    return used
  }
}
