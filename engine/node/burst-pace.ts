// Keeps a burst of due tasks from delaying clients: while they call, a node grants one batch at a
// time. A batch is committed by the same event loops and disks as a client's write, so a late batch
// means late calls: the node rests before the next one. Batches keep their size, because an entry
// has a fixed cost on every replica, and smaller ones would make a busy node busier.
// Reasons: docs/internals/decisions/0055-one-batch-at-a-time.md.
//   NODE-7. While clients call, a scheduler step grants at most one batch, and steps half as many
//       schedules. After a full batch of either the next step waits until it is applied, and never
//       for more than `batchWaitMsMax`.

import type { Clock } from '#base/clock'
import type { Slots } from '#engine/scheduler/leader-options'

/** A call within this time counts as a waiting client. */
export const callersMs = 1_000
/** Neither clients nor a shard that has lost its quorum can stop due tasks for longer. */
export const batchWaitMsMax = 250
/** A batch is late when it takes this much longer than the fastest one. */
export const lateAfterMs = 5
/** The rest after a late batch, for each millisecond that it was late. */
export const restPerLateMs = 4
/** The fastest batch is forgotten after this time: it may have been refused, not committed. */
export const fastestForMs = 10_000
/** A full executor or host is refilled when this share of the attempts has ended. */
const refillShare = 1 / 8
/** Free slots wait for others at most this long. */
export const refillWaitMsMax = 20

interface BurstPaceOptions {
  readonly clock: Clock
  readonly slots: Slots
  /** Attempts that the executor holds. */
  readonly inFlight: () => number
  /** Many tasks are late, and some wait for their hosts. */
  readonly areHostsFull: () => boolean
  /** Grants in one step, at most. */
  readonly batchSize: () => number
  /** Calls of clients since the start. */
  readonly callCount: () => number
  /** The batch has been applied: the next step may follow at this monotonic time. */
  readonly resumeAt: (atMs: number) => void
}

/** The executor's slots, as the node's leader schedulers get them. */
export class BurstPace implements Slots {
  private readonly options: BurstPaceOptions
  /** Slots of grants that are not applied yet, and those among them that earlier steps took. */
  private reserved = 0
  private reservedBefore = 0
  /** The same for steps of schedules. */
  private steps = 0
  private stepsBefore = 0
  /** This step wanted more slots than the executor had. */
  private isExecutorFull = false
  private grantedMs = Number.NEGATIVE_INFINITY
  private callCount = 0
  private calledMs = Number.NEGATIVE_INFINITY
  /** Grants that this step may make. */
  private grantsMax = Number.POSITIVE_INFINITY
  private isWaiting = false
  private steppedMs = 0
  /** What the network and the disks need, when nothing else keeps them busy. */
  private fastest = { tookMs: Number.POSITIVE_INFINITY, atMs: 0 }

  constructor(options: BurstPaceOptions) {
    this.options = options
  }

  beginStep(): void {
    const nowMs = this.options.clock.monotonicMs()
    const callCount = this.options.callCount()
    if (callCount > this.callCount) this.calledMs = nowMs
    this.callCount = callCount
    const hasCallers = nowMs - this.calledMs <= callersMs
    this.grantsMax = hasCallers ? this.options.batchSize() : Number.POSITIVE_INFINITY
    this.reservedBefore = this.reserved
    this.stepsBefore = this.steps
    this.isExecutorFull = false
    this.steppedMs = nowMs
    this.isWaiting = false
  }

  /** The longest wait for the next step; 0: it need not wait. */
  endStep(): number {
    this.isWaiting = this.room <= 0 || this.roomForSteps <= 0
    const refillMs = this.refillWaitMs()
    return this.isWaiting ? batchWaitMsMax : refillMs
  }

  /** Slots come free at the rate at which this step found them. */
  private refillWaitMs(): number {
    const granted = this.reserved - this.reservedBefore
    if (granted <= 0) return 0
    const sinceMs = this.steppedMs - this.grantedMs
    this.grantedMs = this.steppedMs
    const wanted = Math.min((this.options.inFlight() + granted) * refillShare, this.grantsMax)
    if (granted >= 2 * wanted || !(this.isExecutorFull || this.options.areHostsFull())) return 0
    return Math.min((sinceMs * wanted) / granted, refillWaitMsMax)
  }

  /** Creating a run takes no slot of the executor, but as much of the event loops as a grant. */
  readonly scheduleSteps: Slots = {
    reserve: (wanted) => {
      const taken = Math.min(wanted, this.roomForSteps)
      this.steps += taken
      return taken
    },
    release: (count) => {
      this.steps -= count
      this.resumeIfApplied()
    },
  }

  reserve(wanted: number): number {
    const asked = Math.min(wanted, this.room)
    const taken = this.options.slots.reserve(asked)
    this.isExecutorFull = taken < asked
    this.reserved += taken
    return taken
  }

  release(count: number): void {
    this.options.slots.release(count)
    this.reserved -= count
    if (count > 0) this.isExecutorFull = false
    this.resumeIfApplied()
  }

  private resumeIfApplied(): void {
    if (!this.isWaiting) return
    if (this.reserved > this.reservedBefore || this.steps > this.stepsBefore) return
    this.isWaiting = false
    const nowMs = this.options.clock.monotonicMs()
    const tookMs = nowMs - this.steppedMs
    if (tookMs <= this.fastest.tookMs || nowMs - this.fastest.atMs > fastestForMs) {
      this.fastest = { tookMs, atMs: nowMs }
    }
    const lateMs = Math.max(0, tookMs - this.fastest.tookMs - lateAfterMs)
    this.options.resumeAt(nowMs + lateMs * restPerLateMs)
  }

  private get roomForSteps(): number {
    return Math.ceil(this.grantsMax / 2) - (this.steps - this.stepsBefore)
  }

  private get room(): number {
    return this.grantsMax - (this.reserved - this.reservedBefore)
  }
}
