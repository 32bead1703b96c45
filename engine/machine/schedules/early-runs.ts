// A backfill or a trigger can run a time that the schedule itself has not decided yet, for example
// during a pause. The run's record then keeps the schedule from running or skipping that time. But a
// pause can outlast the record, and a resume that catches up would charge the month again.
//   OUTCOME-5. A schedule neither runs nor skips a single time whose success it remembers.
// Reading the outcomes at every fire would slow a peak down, so the schedule's record says up to
// which time that is necessary.

import type { ScheduleStep, StepItem } from '../command.ts'
import { isRuleActive } from '../level.ts'
import {
  type BufferedRun,
  isOwn,
  type ScheduleLife,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { readRememberedOutcomes } from './remembered-outcomes.ts'

/** Returns the change that notes a starting run, if the schedule has yet to reach its time. */
export function noteIfEarly(
  state: State,
  { settledMs, lastEarlyRunMs = 0 }: ScheduleLife,
  { nominalMs, source }: BufferedRun,
): Partial<ScheduleLife> | undefined {
  if (isOwn(source) || nominalMs <= Math.max(settledMs, lastEarlyRunMs)) return undefined
  return isRuleActive(state, 'schedulesRememberOccurrences')
    ? { lastEarlyRunMs: nominalMs }
    : undefined
}

/** Returns whether the step decides a time that may have run early. */
export function meetsEarlyRuns({ life }: ScheduleRecord, step: ScheduleStep): boolean {
  const lastMs = life?.lastEarlyRunMs
  return lastMs !== undefined && step.items.some((item) => lastTimeOf(item) <= lastMs)
}

/** Finds the step's items for single times that have succeeded, and whose records are gone. */
export function findDoneItems(
  state: State,
  schedule: ScheduleRecord,
  step: ScheduleStep,
): ReadonlySet<StepItem> | undefined {
  if (!meetsEarlyRuns(schedule, step)) return undefined
  const outcomes = readRememberedOutcomes(state, schedule)?.outcomes ?? []
  const successes = outcomes.filter((one) => one.state === 'COMPLETED' || one.hasLateSuccess)
  const times = new Set(successes.map(({ nominalMs }) => nominalMs))
  const singles = step.items.filter((item) => item.type === 'run' || item.count === 1)
  return new Set(singles.filter((item) => times.has(lastTimeOf(item))))
}

function lastTimeOf(item: StepItem): number {
  return item.type === 'run' ? item.nominalMs : item.lastMs
}
