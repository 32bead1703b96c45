// A backfill or a trigger can run a time that the schedule itself has not decided yet, for example
// during a pause. The run's record then keeps the schedule from running or skipping that time. But a
// pause can outlast the record, and a resume that catches up would charge the month again.
//   OUTCOME-5. A schedule neither runs nor skips a single time whose run it remembers, however that
//       run ended. Only a time that was passed over is still open.
//   OUTCOME-6. A time whose early run may have been forgotten is skipped as PAUSED. That is the one
//       reason which a backfill does not take for proof that the time has not run.
//   OUTCOME-8. Runs whose records went below feature level 17 have left no outcomes. If a schedule
//       has had manual or backfilled runs, the default window of ALL therefore covers only as much
//       of that period as in 0.12.0: the last day, and the newest missed time. Below that level the
//       leader narrows the window, and from then on this file skips the older times.
// Reading the outcomes at every fire would slow a peak down, so the schedule's record says up to
// which time that is necessary.

import type { ScheduleStep, StepItem } from '../command.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import {
  type BufferedRun,
  isOwn,
  lifeOf,
  type ScheduleLife,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { readRememberedOutcomes } from './remembered-outcomes.ts'

/** Returns the change that notes a run's new record, if the schedule has yet to reach its time. */
export function noteIfEarly(
  state: State,
  { settledMs, lastEarlyRunMs = 0 }: ScheduleLife,
  { nominalMs, source }: Pick<BufferedRun, 'nominalMs' | 'source'>,
): Partial<ScheduleLife> | undefined {
  if (isOwn(source) || nominalMs <= Math.max(settledMs, lastEarlyRunMs)) return undefined
  return isRuleActive(state, 'schedulesRememberOccurrences')
    ? { lastEarlyRunMs: nominalMs }
    : undefined
}

/** Returns whether the schedule's catch-up is safe only for times that have outcomes (OUTCOME-8). */
export function needsOutcomesToCatchUp({ policy, counts }: ScheduleLife): boolean {
  const isDefault =
    policy.catchup === 'ALL' && policy.catchupWindowMs === limits.catchupWindowMsOfAll
  return isDefault && counts.runs > counts.ownRuns
}

/** Returns whether the step decides a time that may have run early. */
export function meetsEarlyRuns({ life }: ScheduleRecord, { items }: ScheduleStep): boolean {
  if (life === undefined) return false
  const { lastEarlyRunMs: lastMs, counts } = life
  if (lastMs !== undefined && items.some((item) => lastTimeOf(item) <= lastMs)) return true
  // A run that started below feature level 17 was not noted, but may have left an outcome since.
  return counts.runs > counts.ownRuns && items.some(isMissed)
}

/**
 * Finds the step's items for single times that have run early, or may have. Each maps to the skip
 * that takes its place (OUTCOME-6), or to 'HAS_RUN' if it needs no record (OUTCOME-5).
 */
export function findEarlyItems(
  state: State,
  schedule: ScheduleRecord,
  step: ScheduleStep,
): ReadonlyMap<StepItem, StepItem | 'HAS_RUN'> | undefined {
  const remembered = meetsEarlyRuns(schedule, step) && readRememberedOutcomes(state, schedule)
  if (!remembered) return undefined
  const runs = remembered.outcomes.filter(({ isPassedOver }) => isPassedOver !== true)
  const times = new Set(runs.map(({ nominalMs }) => nominalMs))
  // The last success may have lost its record before outcomes were kept. This protects it only
  // until another run succeeds, which can happen between the steps of a long catch-up.
  const { lastSuccess } = lifeOf(schedule)
  if (lastSuccess !== undefined) times.add(lastSuccess.nominalMs)
  const unknownUntilMs = needsOutcomesToCatchUp(lifeOf(schedule))
    ? Math.min(remembered.keptFromMs, findNarrowWindowStart(state, step))
    : 0
  const early = new Map<StepItem, StepItem | 'HAS_RUN'>()
  for (const item of step.items) {
    if (item.type === 'skip' && item.count > 1) continue
    const timeMs = lastTimeOf(item)
    // The schedule has not reached this time, so only early runs can have pushed its outcome out.
    const isForgotten =
      timeMs < remembered.forgottenUntilMs && (item.type === 'run' || item.isMissed)
    if (times.has(timeMs)) early.set(item, 'HAS_RUN')
    else if (isForgotten || (timeMs < unknownUntilMs && item.type === 'run')) {
      const span = { firstMs: timeMs, lastMs: timeMs, count: 1 }
      early.set(item, { type: 'skip', ...span, reason: 'PAUSED', isMissed: false })
    }
  }
  return early
}

/** Returns where a window of one day would start. It always includes the newest missed time. */
function findNarrowWindowStart(state: State, step: ScheduleStep): number {
  const { items, backlog, nextNominalMs } = step
  const dayAgoMs = (backlog?.untilMs ?? state.clockMs) - limits.catchupWindowMsDefault
  if (backlog !== undefined && nextNominalMs < backlog.missedUntilMs) return dayAgoMs
  const newest = items.findLast(isMissed)
  return newest === undefined ? 0 : Math.min(dayAgoMs, lastTimeOf(newest))
}

function isMissed(item: StepItem): boolean {
  return item.type === 'run' ? item.source === 'CATCHUP' : item.isMissed
}

function lastTimeOf(item: StepItem): number {
  return item.type === 'run' ? item.nominalMs : item.lastMs
}
