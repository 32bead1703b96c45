// Keeps a burst of due tasks from delaying clients. While clients are calling, a node grants one
// batch of leases at a time. A batch is committed by the same event loops and disks as a client's
// write, so a slow batch means slow calls, and the node then pauses before the next one.
//
// Batches are not made smaller, because a log entry has a fixed cost on every replica, and smaller
// entries would make a busy node busier. The reasons are in
// docs/internals/design/dispatch.md.
//   NODE-7. While clients are calling, one step of the scheduler loop grants at most one batch of
//       leases, and advances half as many schedules. After a full batch of either kind, the next
//       step waits until the batch is applied, but never longer than `batchWaitMsMax`.
//   NODE-10. If clients create tasks faster than the slowest pace would start them, batches grow by
//       the difference. Otherwise a busy node would fall further behind for as long as they call.

import type { Clock } from '#base/clock'
import type { Slots } from '#engine/scheduler/leader-options'

/** Clients count as active for this long after the last call. */
export const callersMs = 1_000
/**
 * The longest wait between two steps. Neither clients nor a shard that has lost its majority can
 * hold up due tasks for longer.
 */
export const batchWaitMsMax = 250
/** The most leases by which creations enlarge one batch (NODE-10). */
export const batchGrowthMax = 1_024
/** A batch is late when it takes this much longer than the fastest one. */
export const lateAfterMs = 5
/** The length of the pause after a late batch, for each millisecond that it was late. */
export const restPerLateMs = 4
/**
 * The fastest batch is forgotten after this time, because it may have been fast only by being
 * refused rather than committed.
 */
export const fastestForMs = 10_000
/**
 * The length of a burst's ramp-up. Its first batches run code that is not optimized yet and are all
 * slow, so comparing them with each other would show none as late. They are compared with zero.
 * A new burst begins when no full batch has been granted for the same time.
 */
export const rampUpMs = 5_000
/** A full executor or host is refilled when this share of the attempts has ended. */
const refillShare = 1 / 8
/**
 * The longest time for which free slots stay unused in order to be refilled together with others.
 */
export const refillWaitMsMax = 20

interface BurstPaceOptions {
  readonly clock: Clock
  readonly slots: Slots
  /** Returns the number of attempts in the executor. */
  readonly inFlight: () => number
  /**
   * Returns whether many tasks are late and some are waiting for capacity at their target hosts.
   */
  readonly areHostsFull: () => boolean
  /** Returns the number of leases in a batch while no tasks are being created. */
  readonly batchSize: () => number
  /** Returns the number of client calls since the node started. */
  readonly callCount: () => number
  /** Returns the number of tasks that clients have created in the shards led by this node. */
  readonly createdCount: () => number
  /** Called after a step that had at least a whole batch of due tasks or schedules. */
  readonly onFullBatch: () => void
  /**
   * Called when the batch has been applied, with the monotonic time at which the next step may run.
   */
  readonly resumeAt: (atMs: number) => void
}

/**
 * Wraps the executor's slots, and limits how many of them the schedulers of the shards led by this
 * node can reserve in one step.
 */
export class BurstPace implements Slots {
  private readonly options: BurstPaceOptions
  /**
   * The number of slots reserved for grants that are not applied yet. `reservedBefore` is its value
   * at the start of this step.
   */
  private reserved = 0
  private reservedBefore = 0
  /**
   * The number of schedule advances that are not applied yet. `stepsBefore` is its value at the
   * start of this step.
   */
  private steps = 0
  private stepsBefore = 0
  /** True if this step wanted more slots than the executor had free. */
  private isExecutorFull = false
  private grantedMs = Number.NEGATIVE_INFINITY
  private callCount = 0
  private createdCount = 0
  /** The number of leases that the next batches may have beyond their usual size (NODE-10). */
  private growth = 0
  private calledMs = Number.NEGATIVE_INFINITY
  /** The most leases that this step may grant, and the most schedules that it may advance. */
  private grantsMax = Number.POSITIVE_INFINITY
  private stepsMax = Number.POSITIVE_INFINITY
  private isWaiting = false
  private steppedMs = 0
  /**
   * The fastest recent batch. It shows how long the network and the disks take when nothing else
   * keeps them busy.
   */
  private fastest = { tookMs: Number.POSITIVE_INFINITY, untilMs: 0 }
  private appliedMs = Number.NEGATIVE_INFINITY

  constructor(options: BurstPaceOptions) {
    this.options = options
  }

  beginStep(): void {
    const nowMs = this.options.clock.monotonicMs()
    const callCount = this.options.callCount()
    if (callCount > this.callCount) this.calledMs = nowMs
    this.callCount = callCount
    const hasCallers = nowMs - this.calledMs <= callersMs
    const batchSize = hasCallers ? this.options.batchSize() : Number.POSITIVE_INFINITY
    this.updateGrowth(nowMs - this.steppedMs)
    this.grantsMax = batchSize + Math.floor(this.growth)
    this.stepsMax = Math.ceil(batchSize / 2)
    this.reservedBefore = this.reserved
    this.stepsBefore = this.steps
    this.isExecutorFull = false
    this.steppedMs = nowMs
    this.isWaiting = false
  }

  /** Adds the new tasks, less those that one batch per `batchWaitMsMax` would start meanwhile. */
  private updateGrowth(elapsedMs: number): void {
    const createdCount = this.options.createdCount()
    // A step that a busy event loop has delayed still grants only one batch.
    const coveredMs = Math.min(elapsedMs, batchWaitMsMax)
    const coveredCount = (coveredMs * this.options.batchSize()) / batchWaitMsMax
    const growth = this.growth + createdCount - this.createdCount - coveredCount
    this.growth = Math.min(Math.max(0, growth), batchGrowthMax)
    this.createdCount = createdCount
  }

  /** Returns the longest time that the next step should wait, or 0 if it can run at once. */
  endStep(): number {
    this.isWaiting = this.room <= 0 || this.roomForSteps <= 0
    const grownBy = this.reserved - this.reservedBefore - this.options.batchSize()
    if (this.isWaiting || grownBy >= 0) this.options.onFullBatch()
    if (grownBy > 0) this.growth = Math.max(0, this.growth - grownBy)
    const refillMs = this.refillWaitMs()
    return this.isWaiting ? batchWaitMsMax : refillMs
  }

  /**
   * Estimates how long a full executor or host needs to free enough slots for a worthwhile batch.
   * It assumes that slots keep coming free at the rate seen since the previous grant.
   */
  private refillWaitMs(): number {
    const granted = this.reserved - this.reservedBefore
    if (granted <= 0) return 0
    const sinceMs = this.steppedMs - this.grantedMs
    this.grantedMs = this.steppedMs
    const wanted = Math.min((this.options.inFlight() + granted) * refillShare, this.grantsMax)
    if (granted >= 2 * wanted || !(this.isExecutorFull || this.options.areHostsFull())) return 0
    return Math.min((sinceMs * wanted) / granted, refillWaitMsMax)
  }

  /**
   * The budget for advancing schedules. Creating a run takes no executor slot, but costs the event
   * loops as much as a grant.
   */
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
    if (nowMs - this.appliedMs > rampUpMs) {
      this.fastest = { tookMs: 0, untilMs: nowMs + rampUpMs }
    } else if (tookMs < this.fastest.tookMs || nowMs > this.fastest.untilMs) {
      this.fastest = { tookMs, untilMs: nowMs + fastestForMs }
    }
    this.appliedMs = nowMs
    const lateMs = Math.max(0, tookMs - this.fastest.tookMs - lateAfterMs)
    this.options.resumeAt(nowMs + lateMs * restPerLateMs)
  }

  private get roomForSteps(): number {
    return this.stepsMax - (this.steps - this.stepsBefore)
  }

  private get room(): number {
    return this.grantsMax - (this.reserved - this.reservedBefore)
  }
}
