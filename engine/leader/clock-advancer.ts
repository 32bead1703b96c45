// Decides when a leader's entry advances the shard's replicated clock to the "approved time", which
// is the time that a majority of the voters' clocks has reached. An executor holds its leases under
// one session with a TTL, and "sparing" the sessions extends them by as much as the clock advances.
//   LEADER-4. While leases are held the shard clock stays current, so a session never expires
//       because it was renewed against a stale clock.
//   LEADER-5. A session loses no more of its TTL than the time elapsed on the leader's monotonic
//       clock, plus clockLagMaxMs. When the approved time jumps (a late ping, a clock that was
//       set), at once or gradually, the sessions are extended (clock-jumps.ts).

import { rulesSince } from '#base/feature-levels'
import { RemovalBudget } from '#engine/kernel/load/removal-budget'
import type { EntrySummary } from '#engine/shard/entry-summary'
import type { Command, TaskRecord } from '#machine'
import { trackAdvance, type ClockJumpTracker, withReading } from './clock-jumps.ts'
import { clockLagMaxMs } from '#engine/dispatch/executors/executor-session'
import type { LeaderSchedulerOptions } from './leader-options.ts'
import type { StallWatch } from './stall-watch.ts'
import { mergePlans, createPlan, type WorkPlan } from '#engine/dispatch/pass/work-plan'

/**
 * The minimum time between two clock advances. It limits the rate of log entries, and adds up to
 * this much dispatch delay.
 */
export const advanceIntervalMs = 3
/**
 * A task on a wait list needs an advance only to be shown as READY. That advance waits this long
 * for a worker's lease, whose entry would carry it, and happens about once in `parkedIntervalMs`.
 */
const parkedWaitMs = 25
const parkedIntervalMs = 100
/**
 * A task that was left on disk for lack of memory has no timer that would advance the clock. While
 * a shard has such tasks, it advances at this interval, or they would be shown as not due.
 */
const unlistedIntervalMs = 1_000

/**
 * In a shard that is in use, a removal waits up to this long for an entry that advances the clock
 * anyway. Under a steady load, every task would otherwise cost one more entry when it expires.
 */
export const removalWaitMs = 1_000
/** This bounds the work of applying one entry, and the rows that are loaded for it. */
const removalsPerEntryMax = 256

export class ClockAdvancer {
  readonly #options: LeaderSchedulerOptions
  readonly #stalls: StallWatch
  readonly #removals: RemovalBudget
  #advancedAtMs = Number.NEGATIVE_INFINITY
  /** The longest TTL among the sessions found in the machine in this term. */
  #inheritedTtlMs = 0
  /** The latest due time in the wait lists: the clock must reach it even if nothing starts. */
  #parkedDueMs = 0
  /** The due time of the first parked task that the clock has not reached. */
  #firstParkedDueMs = 0
  /**
   * Tracks jumps of the shard clock (LEADER-5). It is undefined until the first advance of this
   * term, which always spares the sessions.
   */
  #jumps: ClockJumpTracker | undefined

  constructor(options: LeaderSchedulerOptions, stalls: StallWatch) {
    this.#options = options
    this.#stalls = stalls
    this.#removals = new RemovalBudget(options.replica.background.load)
  }

  lead(): void {
    this.#jumps = undefined
    this.#parkedDueMs = 0
    this.#inheritedTtlMs = 0
  }

  /** The monotonic time before which a due timer alone does not advance the clock again. */
  get earliestMs(): number {
    return this.#advancedAtMs + advanceIntervalMs
  }

  /** Must be called for each session that the leader finds in the machine. */
  noteSessionTtl(ttlMs: number): void {
    this.#inheritedTtlMs = Math.max(this.#inheritedTtlMs, ttlMs)
  }

  /** Must be called for each entry that the leader applies. */
  noteApplied({ queues }: EntrySummary): void {
    for (const { finished } of queues.values()) {
      for (const { count } of finished) this.#removals.noteFinished(count)
    }
  }

  /** Must be called for each task that is moved to a wait list. */
  noteParked(task: TaskRecord): void {
    const { clockMs } = this.#options.replica.machine
    if (this.#parkedDueMs <= clockMs) this.#firstParkedDueMs = task.nextAttemptAtMs
    this.#parkedDueMs = Math.max(this.#parkedDueMs, task.nextAttemptAtMs)
  }

  /**
   * Adds a clock advance to the plan if one is needed, and otherwise schedules the next pass. The
   * clock advances when something is due, and ahead of any other command: a session's TTL counts
   * from the shard clock, which must therefore be current (LEADER-4).
   */
  addAdvance(
    others: WorkPlan | undefined,
    nowMs: number | undefined,
    startedMs: number,
  ): WorkPlan | undefined {
    const { machine } = this.#options.replica
    const removalsMax = this.#chooseRemovalLimit(Math.max(nowMs ?? 0, machine.clockMs))
    const dueMs = this.#nextDueMs(removalsMax !== 0)
    const { earliestMs } = this
    const hasOthers = others !== undefined && others.commands.length > 0
    const moves = nowMs !== undefined && nowMs > machine.clockMs
    let plan = others
    if (moves) {
      const due = dueMs !== undefined && dueMs <= nowMs && startedMs >= earliestMs
      const stale = machine.sessionLeaseCount > 0 && nowMs - machine.clockMs >= clockLagMaxMs
      if (due || stale || machine.isLostPeriodOpen || hasOthers) {
        this.#advancedAtMs = startedMs
        this.#removals.spend(removalsMax)
        const { spares, jumps } = trackAdvance(this.#jumps, {
          from: machine.clockMs,
          to: { clockMs: nowMs, atMs: startedMs },
          ttlMs: this.#ttlMs,
          lossMaxMs: clockLagMaxMs,
          coversStall: this.#stalls.isRefundDue,
        })
        const advance = this.#buildAdvance(nowMs, spares, removalsMax)
        return mergePlans([createPlan([advance], this.#buildTrackerUpdate(jumps, spares)), others])
      }
    } else if (hasOthers && this.#jumps !== undefined) {
      // The clock does not advance, so a session that this entry renews counts from the old time.
      // The jump tracker needs that reading too.
      const reading = { clockMs: machine.clockMs, atMs: startedMs }
      plan = mergePlans([
        createPlan([], this.#buildTrackerUpdate(withReading(this.#jumps, reading, this.#ttlMs))),
        plan,
      ])
    }
    if (!moves && dueMs !== undefined && dueMs <= machine.clockMs) {
      // One entry fires a bounded number of timers; the rest need another entry (WHEEL-4).
      this.#removals.spend(removalsMax)
      const advance = this.#buildAdvance(machine.clockMs, false, removalsMax)
      return mergePlans([plan, createPlan([advance])])
    }
    if (dueMs === undefined) return plan
    const waitMs = Math.max(dueMs - (nowMs ?? dueMs - 50), earliestMs - startedMs, 1)
    this.#options.wakeAt(this.#options.clock.wallMs() + waitMs)
    return plan
  }

  #buildAdvance(clockMs: number, sparesSessions: boolean, removalsMax?: number): Command {
    const { sparedLeases } = this.#stalls
    const advance = { type: 'AdvanceClock', clockMs, sparesSessions, sparedLeases } as const
    return removalsMax === undefined ? advance : { ...advance, removalsMax }
  }

  /** Returns how many tasks an advance to `clockMs` may remove, or undefined for no limit. */
  #chooseRemovalLimit(clockMs: number): number | undefined {
    const { replica } = this.#options
    const { machine, due } = replica
    if (clockMs < due.nextRemovalMs() || machine.level < rulesSince.removalsArePaced) {
      return undefined
    }
    const limit = Math.min(this.#removals.limit, removalsPerEntryMax)
    return limit && !replica.prepareRemovals(clockMs, limit) ? 0 : limit
  }

  /**
   * Returns a callback that stores the new jump tracker if the entry succeeds. If the outcome is
   * unknown, the old tracker stays, since sparing the sessions again is harmless.
   */
  #buildTrackerUpdate(jumps: ClockJumpTracker, spares = false): WorkPlan['settle'] {
    return (error) => {
      if (error === undefined) this.#jumps = jumps
      if (error === undefined && spares) this.#stalls.isRefundDue = false
    }
  }

  /**
   * Returns the next time that the shard clock must reach. Tasks in wait lists count too, because
   * they only become READY when the clock reaches their due time.
   */
  #nextDueMs(withRemovals: boolean): number | undefined {
    const { machine, due } = this.#options.replica
    // A test clock may stand still, so that a later time would never come.
    const canWait = this.#options.clock.expect === undefined
    let timerMs = due.nextDueMs(withRemovals && !canWait)
    const removalMs = withRemovals && canWait ? this.#chooseRemovalAdvanceMs() : Infinity
    if (removalMs < (timerMs ?? Infinity)) timerMs = removalMs
    if (machine.paging.timers.accounts.incomplete.size > 0)
      timerMs = Math.min(timerMs ?? Infinity, machine.clockMs + unlistedIntervalMs)
    if (this.#parkedDueMs <= machine.clockMs) return timerMs
    return Math.min(
      timerMs ?? Infinity,
      canWait ? this.#chooseParkedAdvanceMs() : this.#parkedDueMs,
    )
  }

  /**
   * Returns when the next removal gets an entry of its own. A shard that has not advanced for a
   * while expects no other entry, and removals that are long overdue follow each other at once.
   */
  #chooseRemovalAdvanceMs(): number {
    const { machine, due } = this.#options.replica
    const removalMs = due.nextRemovalMs()
    return Math.max(removalMs, Math.min(removalMs, machine.clockMs) + removalWaitMs)
  }

  /**
   * While tasks keep coming, all shards choose the same multiples of `parkedIntervalMs`, so that
   * their advances share one log write instead of delaying the producer one after another.
   */
  #chooseParkedAdvanceMs(): number {
    const { clockMs } = this.#options.replica.machine
    const earliestMs = Math.max(this.#firstParkedDueMs, clockMs) + parkedWaitMs
    const wasIdle = earliestMs > clockMs + 2 * parkedIntervalMs
    return wasIdle ? earliestMs : Math.ceil(earliestMs / parkedIntervalMs) * parkedIntervalMs
  }

  /** The longest session TTL. */
  get #ttlMs(): number {
    const { session, work, stealing } = this.#options
    const openedMs = Math.max(work.longestTtlMs, stealing.longestTtlMs)
    return Math.max(session.ttlMs, this.#inheritedTtlMs, openedMs)
  }
}
