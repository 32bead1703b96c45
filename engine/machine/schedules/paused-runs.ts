// Recognizes the runs that did not happen because of a pause. Somebody has asked for that, so it is
// no failure: a handler that suspends the customer of a missed charge must not act on it.
//   CALLBACK-4. A schedule's run that a pause makes SKIPPED or EXPIRED has no MISSED callback, and
//       thus calls no failure handler.
//
// The state machine knows the pauses of a schedule. Those of queues, keys, namespaces and the
// cluster are in the metadata group, so the leader marks the commands that they have caused.

import { isRuleActive } from '../level.ts'
import type { TaskRecord } from '../records/records.ts'
import {
  isOwn,
  lifeOf,
  type PauseSpan,
  type ScheduleLife,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { occurrenceKey } from './occurrence-name.ts'
import { scheduleOf } from './run-slots.ts'

/** Attributes the skips that the current command has just recorded to a pause. */
export function attributeSkipsToPause(state: State): void {
  for (const task of state.ended) if (task.state === 'SKIPPED') state.endedByPause.add(task.number)
}

/** Returns the change that remembers the schedule's pause, which ends at `untilMs`. */
export function rememberPause(
  state: State,
  schedule: ScheduleRecord,
  untilMs: number,
): Partial<ScheduleLife> | undefined {
  const { pause, lastPause } = lifeOf(schedule)
  if (pause === undefined || !isRuleActive(state, 'pausesCallNoHandler')) return undefined
  // One span covers both pauses only if it must, since it hides the misses between them too.
  const isPending = lastPause !== undefined && hasUndecidedRuns(schedule, lastPause)
  return { lastPause: { fromMs: isPending ? lastPause.fromMs : pause.atMs, untilMs } }
}

/** Returns whether a past pause has runs that are yet to be skipped or to expire. */
function hasUndecidedRuns(schedule: ScheduleRecord, pause: PauseSpan): boolean {
  const { nextNominalMs, template } = schedule
  if (nextNominalMs !== 0 && nextNominalMs < pause.untilMs) return true
  if (template.startDeadlineMs === 0) return false
  return lifeOf(schedule).buffer.some((run) =>
    covers(pause, run.fireAtMs + template.startDeadlineMs),
  )
}

/** Returns whether a task that has just ended is such a run. */
export function isLostToPause(state: State, task: TaskRecord): boolean {
  const run = task.origin?.run
  if (run === undefined || (task.state !== 'SKIPPED' && task.state !== 'EXPIRED')) return false
  if (!isRuleActive(state, 'pausesCallNoHandler')) return false
  if (run.skipReason === 'PAUSED' || state.endedByPause.has(task.number)) return true
  const schedule = isOwn(run.source) ? scheduleOf(state, task) : undefined
  const pause = schedule?.life?.lastPause
  if (schedule === undefined || pause === undefined) return false
  const { fireAtMs, startDeadlineMs } = task.definition
  // A run whose deadline came after the resume had its chance, even if it was due during the pause.
  if (task.state === 'EXPIRED') return covers(pause, fireAtMs + startDeadlineMs)
  // A range that began before the pause includes an outage, which is reported.
  if (!covers(pause, run.firstMissedMs || fireAtMs) || !covers(pause, fireAtMs)) return false
  const isOverlap = run.skipReason === 'OVERLAP' || run.skipReason === 'BUFFER_FULL'
  return !isOverlap || isCrowdedByResume(state, schedule, pause)
}

/**
 * Returns whether an overlap comes from the runs that a resume has released at once. It does not if
 * the runs in the way have outlasted the whole pause, or if an occurrence after the pause has taken
 * the place in the buffer.
 */
function isCrowdedByResume(state: State, schedule: ScheduleRecord, pause: PauseSpan): boolean {
  const { runs, buffer } = lifeOf(schedule)
  if (buffer.some(({ nominalMs }) => nominalMs >= pause.untilMs)) return false
  return runs.some((nominalMs) => {
    const task = state.tasks.read(occurrenceKey(schedule.key, nominalMs))
    return task !== undefined && task.createdAtMs > pause.fromMs
  })
}

function covers({ fromMs, untilMs }: PauseSpan, timeMs: number): boolean {
  return timeMs >= fromMs && timeMs < untilMs
}
