// A schedule records the occurrences that a pause has skipped only after that pause has ended. Until
// then it lists the pause's span and reason, which the SKIPPED records and their outcomes take over.
//
// Pausing a paused schedule changes the reason only for later occurrences. The earlier part cannot
// become a past pause yet, because a resume may still catch up on it. So the pause keeps its earlier
// reasons, and ends as one span for each.

import { cutText } from '../attempts/attempt-output.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { PauseSpan, ScheduleLife, SchedulePause } from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { presentMs } from '../timers/present.ts'

/** Returns the earlier reasons that the present pause has once `newReason` replaces its own. */
export function keepEarlierReasons(
  state: State,
  { pause }: ScheduleLife,
  newReason: string,
): Pick<SchedulePause, 'earlierReasons'> | undefined {
  if (pause === undefined || !isRuleActive(state, 'schedulesRememberOccurrences')) return undefined
  if (pause.reason === newReason)
    return pause.earlierReasons && { earlierReasons: pause.earlierReasons }
  const replaced = { untilMs: presentMs(state) + 1, reason: cutReason(state, pause.reason) ?? '' }
  const all = [...(pause.earlierReasons ?? []), replaced]
  if (all.length <= limits.pauseReasonsKeptMax) return { earlierReasons: all }
  return {
    earlierReasons: all.slice(1).map((one, at) => (at === 0 ? { ...one, reason: '' } : one)),
  }
}

/** Divides a pause, up to `endMs`, into one span for each reason that it has had. */
export function splitPause(pause: SchedulePause, endMs: number): PauseSpan[] {
  const parts = [...(pause.earlierReasons ?? []), { untilMs: endMs, reason: pause.reason }]
  const spans: PauseSpan[] = []
  for (const part of parts) {
    const fromMs = spans.at(-1)?.untilMs ?? pause.atMs
    const untilMs = Math.min(part.untilMs, endMs)
    if (fromMs < untilMs) spans.push({ fromMs, untilMs, reason: part.reason })
  }
  return spans
}

/** Returns the schedule's past pauses, followed by the present one, which ends at `untilMs`. */
export function appendPauseSpan(state: State, life: ScheduleLife, untilMs: number): PauseSpan[] {
  const spans = [...life.pauses]
  for (const { reason: whole, ...span } of life.pause ? splitPause(life.pause, untilMs) : []) {
    const reason = cutReason(state, whole)
    spans.push({ ...span, ...(reason !== undefined && { reason }) })
    const [first, second] = spans
    if (first && second && spans.length > limits.pausesKeptMax) {
      spans.splice(0, 2, { fromMs: first.fromMs, untilMs: second.untilMs })
    }
  }
  return spans
}

/** Finds the reason of the pause that skips this time, or '' if it has none. */
export function findReasonAt({ pause, pauses }: ScheduleLife, nominalMs: number): string {
  const past = pauses.find(({ fromMs, untilMs }) => fromMs <= nominalMs && nominalMs < untilMs)
  const earlier = pause?.earlierReasons?.find(({ untilMs }) => nominalMs < untilMs)
  return (past ?? earlier ?? pause)?.reason ?? ''
}

/** Finds the reason to store with a time that a pause has skipped, if there is one. */
export function findPauseReason(
  state: State,
  life: ScheduleLife,
  nominalMs: number,
): string | undefined {
  return cutReason(state, findReasonAt(life, nominalMs))
}

function cutReason(state: State, reason: string | undefined): string | undefined {
  if (!reason || !isRuleActive(state, 'schedulesRememberOccurrences')) return undefined
  return cutText(reason, limits.outcomeTextCharsMax)
}
