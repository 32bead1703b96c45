// Recognizes the runs that did not happen because of a pause. Somebody has asked for that, so it is
// no failure: a handler that suspends the customer of a missed charge must not act on it.
//   CALLBACK-4. A schedule's run that a pause makes SKIPPED or EXPIRED has no MISSED callback, and
//       thus calls no failure handler.
//
// The state machine knows the pauses of a schedule. Those of queues, keys, namespaces and the
// cluster are in the metadata group, so the leader marks the commands that they have caused.

import { isRuleActive } from '../level.ts'
import type { TaskRecord } from '../records/records.ts'
import { isOwn, type PauseSpan, type ScheduleLife } from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { scheduleOf } from './run-slots.ts'

/** Attributes the skips that the current command has just recorded to a pause. */
export function attributeSkipsToPause(state: State): void {
  for (const task of state.ended) if (task.state === 'SKIPPED') state.endedByPause.add(task.number)
}

/** Returns the change that remembers the schedule's pause, which ends at `untilMs`. */
export function rememberPause(
  state: State,
  { pause, lastPause, settledMs }: ScheduleLife,
  untilMs: number,
): Partial<ScheduleLife> | undefined {
  if (pause === undefined || !isRuleActive(state, 'pausesCallNoHandler')) return undefined
  // The occurrences of the previous pause may still await their catch-up. Then one span covers both.
  const isPending = lastPause !== undefined && lastPause.untilMs > settledMs
  return { lastPause: { fromMs: isPending ? lastPause.fromMs : pause.atMs, untilMs } }
}

/** Returns whether a task that has just ended is such a run. */
export function isLostToPause(state: State, task: TaskRecord): boolean {
  const run = task.origin?.run
  if (run === undefined || (task.state !== 'SKIPPED' && task.state !== 'EXPIRED')) return false
  if (!isRuleActive(state, 'pausesCallNoHandler')) return false
  if (run.skipReason === 'PAUSED' || state.endedByPause.has(task.number)) return true
  const pause = isOwn(run.source) ? scheduleOf(state, task)?.life?.lastPause : undefined
  if (pause === undefined) return false
  const { fireAtMs, startDeadlineMs } = task.definition
  // After a resume with catch-up, the pause's occurrences can be skipped for any reason. A range
  // that began before the pause includes an outage, which is reported.
  if (task.state === 'SKIPPED') {
    return covers(pause, run.firstMissedMs || fireAtMs) && covers(pause, fireAtMs)
  }
  // The run was due during the pause, or the pause has kept it in the buffer beyond its deadline.
  return covers(pause, fireAtMs) || covers(pause, fireAtMs + startDeadlineMs)
}

function covers({ fromMs, untilMs }: PauseSpan, timeMs: number): boolean {
  return timeMs >= fromMs && timeMs < untilMs
}
