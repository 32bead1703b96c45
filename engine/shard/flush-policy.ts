// Decides when a replica flushes its changes to the state store. Normally that is after a thousand
// changes or a few seconds. A flush is upkeep, so it crawls during a peak until the unflushed
// changes near their budgets (kernel/load/). The Raft log keeps every change durable meanwhile.
//   FLUSH-2. A flush is urgent once the unflushed records, events and log exceed the budget of the
//       shard or of the node. That also bounds the replay after a crash.
//   FLUSH-1. No entry is applied while the changed records exceed those budgets. A small command
//       can change large records, so the bounds of the log do not limit them.

import type { Clock } from '#base/clock'
import type { Machine, MachineEvent } from '#machine'
import { deferralLimits, type FlushScheduler } from './flush-scheduler.ts'

/** The number of changed records that triggers a flush in the background. */
export const flushRecordsMax = 1_000
/** The number of changed bytes that triggers a flush. */
export const flushBytesMax: number = 4 << 20
/** The age of the oldest unflushed change that triggers a flush. */
export const flushAgeMaxMs = 3_000
/**
 * A flush of few changes waits longer while more keep coming. Each costs an fsync and several reads
 * whatever its size, and a lightly loaded node would pay that for every shard. Larger ones do not
 * wait, because records that stay in memory lengthen the garbage collector's pauses.
 */
export const smallFlush = { recordsMax: 100, bytesMax: 256 << 10, ageMaxMs: 15_000 } as const
/** Small flushes do not wait for this long after `keepRecent`, as a quota will be counted again. */
const keptRecentMs = 60_000
/** After this many log entries a flush records the applied index, even if no record has changed. */
export const flushEntriesMax = 2_000

/** The approximate heap cost of each unflushed item, in addition to the records' own bytes. */
const weights = { record: 1_400, event: 100, entry: 300, logByte: 2 } as const
/**
 * The number of "wide" changes that fit into one batch of the store. A change is wide if it may
 * write labels or the errors of earlier attempts. Those can add 20 KiB to one task's rows, and are
 * not included in its counted bytes.
 */
export const wideChangesMax = 8_000

type Dirty = Pick<Machine, 'dirtyCount' | 'dirtyBytes'>

export class FlushPolicy {
  readonly #clock: Clock
  readonly #node: FlushScheduler
  /** Statistics of the entries that were applied since the last flush began. */
  #since = createEmptyStats()
  /** The size of the records of the flush in progress. */
  #writingBytes = 0
  #keptRecentUntilMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, node: FlushScheduler) {
    this.#clock = clock
    this.#node = node
  }

  /** Accounts for an entry that has just been applied. */
  recordApplied(dirty: Dirty, logBytes: number, events: readonly MachineEvent[]): void {
    const since = this.#since
    const nowMs = this.#clock.monotonicMs()
    if (dirty.dirtyCount > 0) since.dirtyMs ??= nowMs
    if (events.length > 0) since.lastEventMs = nowMs
    since.entryCount += 1
    since.bytes += weights.entry + logBytes * weights.logByte + events.length * weights.event
    events.forEach(({ type, attempt }) => {
      const isPlain = type !== 'TASK_CREATED' && type !== 'TASK_UPDATED' && type !== 'TASK_REDRIVEN'
      if (!isPlain || attempt > 1) since.wideCount += 1
    })
    const heldBytes = since.bytes + dirty.dirtyBytes + dirty.dirtyCount * weights.record
    this.#node.heldBytes += heldBytes - since.heldBytes
    since.heldBytes = heldBytes
    this.#node.unwrittenBytes += dirty.dirtyBytes - since.recordBytes
    since.recordBytes = dirty.dirtyBytes
  }

  /** Whether applying must pause until a flush has freed memory (FLUSH-1). */
  get isOverBudget(): boolean {
    return this.#node.unwrittenBytes >= this.#node.budgetBytes || this.#exceedsShardBounds()
  }

  #exceedsShardBounds(): boolean {
    const { recordBytes, heldBytes, wideCount } = this.#since
    const { shardBytesMax } = deferralLimits
    // A postponed flush of small records begins at half of these bounds, and so causes no pause.
    if (heldBytes >= 2 * shardBytesMax || wideCount >= 2 * wideChangesMax) return true
    return recordBytes >= shardBytesMax
  }

  /** The share of the shard's or the node's budget that is used, whichever is larger. */
  get debt(): number {
    const { heldBytes, wideCount } = this.#since
    return Math.max(
      this.#node.heldBytes / this.#node.budgetBytes,
      heldBytes / deferralLimits.shardBytesMax,
      wideCount / wideChangesMax,
    )
  }

  /** Returns whether a flush must begin now, even in a peak (FLUSH-2). */
  isUrgent(dirty: Dirty): boolean {
    if (this.#exceedsShardBounds()) return true
    // A shard without changed records would free nothing of the node's budget.
    if (this.isOverBudget && dirty.dirtyCount > 0) return true
    return (this.debt >= 1 || this.#since.isRead) && this.isWanted(dirty)
  }

  /** Whether a flush should begin in the background. */
  isWanted({ dirtyCount, dirtyBytes }: Dirty): boolean {
    const { dirtyMs, lastEventMs, entryCount } = this.#since
    const nowMs = this.#clock.monotonicMs()
    const isSmall = dirtyCount < smallFlush.recordsMax && dirtyBytes < smallFlush.bytesMax
    const isGrowing = nowMs - lastEventMs < flushAgeMaxMs
    const mayWait = isSmall && isGrowing && nowMs >= this.#keptRecentUntilMs
    const ageMaxMs = mayWait ? smallFlush.ageMaxMs : flushAgeMaxMs
    const isOld = dirtyMs !== undefined && nowMs - dirtyMs >= ageMaxMs
    const isLarge = dirtyCount >= flushRecordsMax || dirtyBytes >= flushBytesMax
    return isOld || isLarge || entryCount >= flushEntriesMax
  }

  /**
   * Notes that a reader needs the flushed state to be no older than `flushAgeMaxMs`, even in a
   * peak.
   */
  keepRecent(): void {
    this.#since.isRead = true
    this.#keptRecentUntilMs = this.#clock.monotonicMs() + keptRecentMs
  }

  /** Starts over after a flush or a snapshot has taken all changes. */
  reset(): void {
    const { heldBytes, recordBytes } = this.#since
    this.#node.heldBytes -= heldBytes
    this.#writingBytes += recordBytes
    this.#since = createEmptyStats()
  }

  /** Notes that the changes taken at `reset` have been written or discarded. */
  release(): void {
    const bytes = this.#writingBytes
    this.#writingBytes = 0
    this.#node.free(bytes)
  }
}

function createEmptyStats() {
  const dirtyMs = undefined as number | undefined
  return {
    dirtyMs,
    lastEventMs: Number.NEGATIVE_INFINITY,
    entryCount: 0,
    bytes: 0,
    heldBytes: 0,
    recordBytes: 0,
    wideCount: 0,
    isRead: false,
  }
}
