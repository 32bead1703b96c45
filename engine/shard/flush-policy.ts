// Decides when a replica flushes: after a thousand changes or a few seconds, but only when it
// must while its flushes are postponed. The log holds every change meanwhile.
//   PEAK-2. A flush waits only while the unflushed records, events and log fit the budgets of the
//       shard and of the node. That also bounds the replay after a crash.

import type { Clock } from '#base/clock'
import type { Machine, MachineEvent } from '#machine'
import { deferralLimits, type FlushScheduler } from './flush-scheduler.ts'

/** Changed records that trigger a flush. */
export const flushRecordsMax = 1_000
/** Changed bytes that trigger a flush. */
export const flushBytesMax: number = 4 << 20
/** Age of the oldest unflushed change at most. */
export const flushAgeMaxMs = 3_000
/** Entries without a change of record after which the applied index is written nevertheless. */
export const flushEntriesMax = 2_000

/** What counts against the budget beside the records' own bytes: about their size on the heap. */
const weights = { record: 1_400, event: 100, entry: 300, logByte: 2 } as const
/**
 * Labels and the errors of earlier attempts can add 20 KiB to the rows of one task, and are not
 * among its counted bytes. So many changes of that kind fit a batch of the store.
 */
export const wideChangesMax = 8_000

type Dirty = Pick<Machine, 'dirtyCount' | 'dirtyBytes'>

export class FlushPolicy {
  readonly #clock: Clock
  readonly #node: FlushScheduler
  readonly #isPostponed: () => boolean
  /** These describe what was applied since the last flush began. */
  #since = nothingApplied()

  constructor(clock: Clock, node: FlushScheduler, isPostponed: () => boolean) {
    this.#isPostponed = isPostponed
    this.#clock = clock
    this.#node = node
  }

  /** After each entry. */
  applied(dirty: Dirty, logBytes: number, events: readonly MachineEvent[]): void {
    const since = this.#since
    const nowMs = this.#clock.monotonicMs()
    if (dirty.dirtyCount > 0) since.dirtyMs ??= nowMs
    since.entryCount += 1
    since.bytes += weights.entry + logBytes * weights.logByte + events.length * weights.event
    for (const { type, attempt } of events) {
      const isPlain = type !== 'TASK_CREATED' && type !== 'TASK_UPDATED' && type !== 'TASK_REDRIVEN'
      if (!isPlain || attempt > 1) since.wideCount += 1
    }
    const heldBytes = since.bytes + dirty.dirtyBytes + dirty.dirtyCount * weights.record
    this.#node.heldBytes += heldBytes - since.heldBytes
    since.heldBytes = heldBytes
    if (this.#isPostponed() && this.#fits()) since.deferredCount = dirty.dirtyCount
  }

  /** Whether a flush must begin now. One that was postponed is left to the background job. */
  isFull(dirty: Dirty): boolean {
    if (this.#since.deferredCount > 0 && this.#fits()) return false
    return isLarge(dirty)
  }

  /** Whether a flush should begin in the background. */
  isWanted(dirty: Dirty): boolean {
    const { dirtyMs, entryCount, isRead } = this.#since
    const nowMs = this.#clock.monotonicMs()
    const isOld = dirtyMs !== undefined && nowMs - dirtyMs >= flushAgeMaxMs
    if (this.#isPostponed() && this.#fits()) return isOld && isRead
    return isOld || entryCount >= flushEntriesMax || isLarge(dirty)
  }

  /** Somebody relies on the flushed state being no older than `flushAgeMaxMs`, also in a peak. */
  keepRecent(): void {
    this.#since.isRead = true
  }

  /** A flush or a snapshot takes all changes. Returns how many of them were postponed. */
  reset(): number {
    const { deferredCount, heldBytes } = this.#since
    this.#node.heldBytes -= heldBytes
    this.#since = nothingApplied()
    return deferredCount
  }

  /** When the node's budget is used up, one shard flushes, which lets the others wait longer. */
  #fits(): boolean {
    const { heldBytes, wideCount } = this.#since
    if (this.#node.heldBytes >= this.#node.budgetBytes) return false
    return heldBytes < deferralLimits.shardBytesMax && wideCount < wideChangesMax
  }
}

function isLarge({ dirtyCount, dirtyBytes }: Dirty): boolean {
  return dirtyCount >= flushRecordsMax || dirtyBytes >= flushBytesMax
}

function nothingApplied() {
  const dirtyMs = undefined as number | undefined
  return {
    dirtyMs,
    entryCount: 0,
    bytes: 0,
    heldBytes: 0,
    wideCount: 0,
    deferredCount: 0,
    isRead: false,
  }
}
