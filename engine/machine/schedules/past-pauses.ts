// A schedule records the occurrences that a pause has skipped only after that pause has ended. Until
// then it lists the pause's span and reason, which the SKIPPED records and their outcomes take over.

import { cutText } from '../attempts/attempt-output.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { PauseSpan, ScheduleLife } from '../records/schedule-records.ts'
import type { State } from '../state.ts'

/** Returns the schedule's past pauses, followed by the present one, which ends at `untilMs`. */
export function appendPauseSpan(state: State, life: ScheduleLife, untilMs: number): PauseSpan[] {
  const fromMs = life.pause?.atMs ?? untilMs
  if (untilMs <= fromMs) return [...life.pauses]
  const reason = cutPresentReason(state, life)
  const span = { fromMs, untilMs, ...(reason !== undefined && { reason }) }
  const [first, second, ...rest] = [...life.pauses, span]
  if (first === undefined || second === undefined) return [span]
  if (rest.length + 2 <= limits.pausesKeptMax) return [first, second, ...rest]
  return [{ fromMs: first.fromMs, untilMs: second.untilMs }, ...rest]
}

/** Finds the reason of the pause that has skipped this time, if it had one. */
export function findPauseReason(
  state: State,
  life: ScheduleLife,
  nominalMs: number,
): string | undefined {
  const past = life.pauses.find(({ fromMs, untilMs }) => fromMs <= nominalMs && nominalMs < untilMs)
  return past === undefined ? cutPresentReason(state, life) : past.reason
}

function cutPresentReason(state: State, { pause }: ScheduleLife): string | undefined {
  if (!pause?.reason || !isRuleActive(state, 'schedulesRememberOccurrences')) return undefined
  return cutText(pause.reason, limits.outcomeTextCharsMax)
}
