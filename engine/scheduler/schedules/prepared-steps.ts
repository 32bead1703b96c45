// Steps that a leader plans before they are due, so that the peak evaluates no schedule.
//   AHEAD-2. A prepared step is used only where planning at that moment would give the same: for
//       an unchanged record and calendars, from its time on, and while it is neither missed nor
//       followed by another occurrence.

import { memoized } from '#engine/kernel/caches'
import type { ScheduleLife, ScheduleRecord } from '#machine'
import { type PlannedStep, planStep } from './schedule-steps.ts'
import type { ScheduleCache } from './schedule-times.ts'

/** One run needs two; more are for skips, which are not prepared. */
const looksMax = 4

interface Prepared extends PlannedStep {
  readonly generation: number | undefined
}

export class PreparedSteps {
  private readonly cache: ScheduleCache
  /** Every change of a schedule replaces its `life`, and so discards the step. */
  private readonly steps = new WeakMap<ScheduleLife, Prepared>()

  constructor(cache: ScheduleCache) {
    this.cache = cache
  }

  /** Only the usual step is kept: one run, on time. */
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
      // The driver meets the same fault when the schedule is due, and reports it (SCHEDULE-8).
    }
  }

  /** Undefined: the step has to be planned now. */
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

/** The shards of a node have the same cache, and so the same prepared steps. */
export const preparedStepsOf: (cache: ScheduleCache) => PreparedSteps = memoized(
  (cache: ScheduleCache) => new PreparedSteps(cache),
)
