// Plans a schedule's next step before it is due, so that the leader need not evaluate schedules
// during a load peak. A step is the decision which occurrences run and what the next time is.
//   AHEAD-2. A prepared step is used only if planning at that moment would give the same result.
//       The record and the calendars must be unchanged, the occurrence must be due but not missed,
//       and the following occurrence must not be due yet.

import { memoized } from '#engine/kernel/caches'
import type { ScheduleLife, ScheduleRecord } from '#machine'
import { type PlannedStep, planStep } from './occurrence-plan.ts'
import type { ScheduleCache } from './schedule-times.ts'

/**
 * The maximum number of times to evaluate. One run needs two. A step that needs many more has
 * skipped occurrences, and is not prepared.
 */
const looksMax = 4

interface Prepared extends PlannedStep {
  readonly generation: number | undefined
}

export class PreparedSteps {
  private readonly cache: ScheduleCache
  /**
   * The steps are keyed by the schedule's `life` (its runtime state). Every change of a schedule
   * replaces that object, and so discards the step.
   */
  private readonly steps = new WeakMap<ScheduleLife, Prepared>()

  constructor(cache: ScheduleCache) {
    this.cache = cache
  }

  /** Plans the schedule's next step, and keeps it only in the usual case of one run on time. */
  prepare(schedule: ScheduleRecord): void {
    const { life, nextNominalMs: nowMs } = schedule
    if (life === undefined || life.backlog !== undefined) return
    try {
      const times = this.cache.timesOf(schedule)
      const bounds = { nowMs, runsMax: 1, looksMax, allowsOwedRuns: false }
      const { step, looks } = planStep(schedule, times, bounds)
      const [first] = step.items
      if (first?.type !== 'run' || first.nominalMs !== nowMs || step.lookAtMs !== 0) return
      this.steps.set(life, { step, looks, generation: times.generation })
    } catch {
      // The schedule driver gets the same error when the schedule is due, and logs it (SCHEDULE-8).
    }
  }

  /** Removes and returns the prepared step. Returns undefined if there is no valid one. */
  take({ life, nextNominalMs }: ScheduleRecord, nowMs: number): PlannedStep | undefined {
    const prepared = life && this.steps.get(life)
    if (life === undefined || prepared === undefined) return undefined
    this.steps.delete(life)
    const isDue = nowMs >= nextNominalMs
    const isMissed = nowMs > nextNominalMs + life.policy.graceMs
    const isFollowed = nowMs >= (prepared.step.nextNominalMs || Infinity)
    if (!isDue || isMissed || isFollowed) return undefined
    return this.cache.isCurrent(prepared) ? prepared : undefined
  }
}

/** Returns the node's prepared steps. Its shards share them, because they share the cache. */
export const preparedStepsOf: (cache: ScheduleCache) => PreparedSteps = memoized(
  (cache: ScheduleCache) => new PreparedSteps(cache),
)
