// Applies CorrectScheduleTimes. A wrong clock has made a schedule decide occurrences whose times
// have yet to come, and it would be silent until then. This makes it continue from the present.
//   REWIND-3. An occurrence that ran early does not run again while its record is retained. One
//       that was only skipped, or had not begun, takes place at its time.

import type { CorrectScheduleTimes, Outcome } from '../command.ts'
import type { TaskRecord } from '../records/records.ts'
import {
  type BufferedRun,
  hasReachedRunsMax,
  isOwn,
  lifeOf,
  type RunOutcome,
  type ScheduleLife,
  type SchedulePause,
} from '../records/schedule-records.ts'
import { uncountRun } from '../schedules/jittered-runs.ts'
import { occurrenceKey } from '../schedules/occurrence-name.ts'
import { forgetFutureOutcomes } from '../schedules/remembered-outcomes.ts'
import { scheduleOf } from '../schedules/run-slots.ts'
import { reviseSchedule, startBufferedRuns, updateScheduleEnd } from '../schedules/schedule-runs.ts'
import { changeSchedule, ok, type State, withdrawTask } from '../state.ts'
import { isFutureRun } from '../tasks/wrong-times.ts'
import { isInFuture, presentMs } from '../timers/present.ts'

const zoneDifferenceMsMax = 26 * 3_600_000

export function correctScheduleTimes(state: State, { key }: CorrectScheduleTimes): Outcome {
  const schedule = state.schedules.read(key)
  if (schedule === undefined) return { ok: false, code: 'SCHEDULE_NOT_FOUND', version: 0 }
  const nowMs = presentMs(state)
  const life = lifeOf(schedule)
  const readings = [
    schedule.updatedAtMs,
    isSettledByMoveWest(life) ? 0 : life.settledMs,
    life.pause?.atMs ?? 0,
    life.pauses.at(-1)?.fromMs ?? 0,
  ]
  const isAhead = schedule.lastNominalMs > nowMs || readings.some((ms) => isInFuture(ms, nowMs))
  const countsFromFuture = life.policy.followsRuns && isInFuture(life.lastEndMs, nowMs)
  if (!isAhead && !countsFromFuture) return ok(schedule.version, true)
  reviseSchedule(state, schedule, 0, (s) => {
    const isExhausted = hasReachedRunsMax(life)
    // The leader evaluates the schedule at `lookAtMs`, and finds its next time.
    const progress = { isExhausted, lookAtMs: isExhausted ? 0 : nowMs }
    s.life = { ...forgetFuture(life, nowMs), ...progress }
    s.nextNominalMs = 0
    if (s.lastNominalMs > nowMs) s.lastNominalMs = 0
  })
  forgetFutureOutcomes(state, schedule, nowMs)
  startBufferedRuns(state, schedule)
  updateScheduleEnd(state, schedule)
  const signalledRuns = life.buffer
    .filter((run) => isPremature(run, nowMs) && run.withdrawn?.earlySignals !== undefined)
    .map(({ nominalMs }) => occurrenceKey(key, nominalMs))
  return { ...ok(schedule.version), ...(signalledRuns.length > 0 && { signalledRuns }) }
}

function isPremature({ nominalMs, source }: BufferedRun, nowMs: number): boolean {
  return nominalMs > nowMs && isOwn(source)
}

/**
 * After a move to a zone further west, a schedule rightly continues in the future, when the local
 * time of its last occurrence has come again (SCHEDULE-17). Zones differ by whole minutes.
 */
function isSettledByMoveWest({ settledMs, lastOccurrence }: ScheduleLife): boolean {
  if (lastOccurrence === undefined) return false
  const shiftMs = settledMs - lastOccurrence.nominalMs
  return shiftMs <= zoneDifferenceMsMax && shiftMs % 60_000 === 0
}

function forgetFuture(life: ScheduleLife, nowMs: number): ScheduleLife {
  const pause = life.pause && endReasonsBy(life.pause, nowMs)
  const ifPast = (outcome?: RunOutcome): RunOutcome | undefined =>
    outcome !== undefined && outcome.nominalMs <= nowMs ? outcome : undefined
  // A pause after failures lasts for a duration, while a client names the end of its pause.
  const pausedForMs = pause?.by === 'auto' && pause.untilMs > 0 ? pause.untilMs - pause.atMs : 0
  return {
    ...life,
    settledMs: Math.min(life.settledMs, nowMs),
    lastEndMs: Math.min(life.lastEndMs, nowMs),
    heldUntilMs: life.heldUntilMs && Math.min(life.heldUntilMs, nowMs),
    backlog: undefined,
    pinnedDays: undefined,
    zoneOffsets: undefined,
    lastPause: undefined,
    // Runs that had not begun are taken back, and their times must run again (SCHEDULE-21).
    startedTimes: undefined,
    missedCount: 0,
    firstMissedMs: 0,
    lastSuccess: ifPast(life.lastSuccess),
    lastFailure: ifPast(life.lastFailure),
    pause:
      pause === undefined || pause.atMs <= nowMs
        ? pause
        : { ...pause, atMs: nowMs, untilMs: pausedForMs > 0 ? nowMs + pausedForMs : pause.untilMs },
    pauses: life.pauses
      .filter(({ fromMs }) => fromMs < nowMs)
      .map((span) => ({ ...span, untilMs: Math.min(span.untilMs, nowMs) })),
    buffer: life.buffer
      .filter((run) => !isPremature(run, nowMs))
      .map((run) =>
        isOwn(run.source) ? run : { ...run, fireAtMs: Math.min(run.fireAtMs, nowMs) },
      ),
  }
}

/** A reason that was replaced under a fast clock must not apply to the times that are yet to come. */
function endReasonsBy(pause: SchedulePause, nowMs: number): SchedulePause {
  const earlierReasons = pause.earlierReasons?.map(({ untilMs, reason }) => ({
    untilMs: Math.min(untilMs, nowMs),
    reason,
  }))
  return earlierReasons === undefined ? pause : { ...pause, earlierReasons }
}

/**
 * Takes back a run that a wrong clock has created ahead of its time and that has not begun, because
 * it would occupy its schedule's slot until then. Returns whether the task was such a run.
 */
export function withdrawFutureRun(state: State, task: TaskRecord): boolean {
  const isUntried = task.state === 'PENDING' && task.attempts.length === 0 && !task.extra?.family
  if (!isUntried || task.extra?.slot !== undefined) return false
  const schedule = isFutureRun(task, presentMs(state)) ? scheduleOf(state, task) : undefined
  if (schedule === undefined || task.origin === undefined) return false
  const { nominalMs } = task.origin
  withdrawTask(state, task)
  changeSchedule(state, schedule, (s) => uncountRun(s, nominalMs))
  return true
}
