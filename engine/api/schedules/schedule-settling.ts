// Plans what becomes of a schedule's due occurrences when it is updated.
//
// An occurrence (one scheduled time) is "settled" once the shard has decided to run or skip it, and
// a "step" is a batch of such decisions. An update first settles the occurrences that are due under
// the old definition, so that it loses none of them (SCHEDULE-5).

import { SchedulerError } from '#engine/kernel/errors'
import {
  planExcludedTimes,
  type PlannedStep,
  planStep,
} from '#engine/leader/schedules/occurrence-plan'
import { lifeOf, type ScheduleRecord, type ScheduleStep } from '#machine'
import { type ScheduleContext, tryCompileTimes } from './schedule-calls.ts'

/** The maximum number of times that an update examines in one step under the old definition. */
export const settleLooksMax = 100_000
const settleRunsMax = 256

/** Returns the schedule's position after the step, if due occurrences are still unsettled then. */
export function findUnsettledPosition(
  schedule: ScheduleRecord,
  step: ScheduleStep | undefined,
  nowMs: number,
) {
  if (!isDue(step ?? schedule, nowMs)) return undefined
  const { settledMs, awaitsEnd, zoneOffsets } = step ?? lifeOf(schedule)
  return { nextNominalMs: (step ?? schedule).nextNominalMs, awaitsEnd, settledMs, zoneOffsets }
}

export function isDue({ nextNominalMs }: ScheduleRecord | ScheduleStep, nowMs: number): boolean {
  return nextNominalMs !== 0 && nextNominalMs <= nowMs
}

/**
 * Plans the step that settles the due occurrences under the old definition, as the shard's leader
 * would (SCHEDULE-5). Returns undefined if nothing is due.
 */
export function planSettlingStep(
  context: ScheduleContext,
  schedule: ScheduleRecord,
  nowMs: number,
  lacksOutcomes: boolean,
): ScheduleStep | undefined {
  if (!isDue(schedule, nowMs)) return undefined
  const times = tryCompileTimes(context, schedule)
  // Let the update proceed, since only a new definition can fix a schedule that cannot be
  // evaluated.
  if (times === undefined) return undefined
  const bounds = { nowMs, runsMax: settleRunsMax, looksMax: settleLooksMax }
  const { step } = planStep(schedule, times, { ...bounds, allowsOwedRuns: true, lacksOutcomes })
  if (!isDue(step, nowMs) || !schedule.paused) return step
  throw new SchedulerError(
    'OVERLOADED',
    `schedule ${schedule.key} has passed over more than ${settleLooksMax} times since it was ` +
      'paused; resume it before it is changed',
  )
}

/** Adds to the settling step the times that the old definition has excluded, if there are any. */
export function settleExcludedTimes(
  context: ScheduleContext,
  schedule: ScheduleRecord,
  step: ScheduleStep | undefined,
  nowMs: number,
): PlannedStep | undefined {
  const times = tryCompileTimes(context, schedule)
  return times && planExcludedTimes(schedule, times, step, { nowMs, looksMax: settleLooksMax })
}
