// Lets a job run while one of its steps waits out a backoff.
//   STEP-15. A sleep or a call that ends during a neighbour's backoff wakes the job. The failing
//       step keeps its retry time, its count of attempts and its age through that pass.
//
// A task has only one of each, so the step takes them along until its retry. Meanwhile workers get
// it as WAITING, which halts its branch in every client that knows steps.

import { hasUnknownOutcome } from '../attempts/late-success.ts'
import { isRuleActive } from '../level.ts'
import type { AttemptRecord, TaskRecord } from '../records/records.ts'
import type { Backoff, StepRecord, Steps } from '../records/step-records.ts'
import { addExtra, changeTask, type State } from '../state.ts'
import { ageBeginsMs, countedAttempts, dueAtMs } from '../tasks/task-rules.ts'
import { isInFuture, presentClockMs, presentMs } from '../timers/present.ts'
import { listFailingSteps } from './step-failures.ts'
import { hasUnseenSignal } from './step-list.ts'

export function listBackoffs(steps: Steps | undefined): Backoff[] {
  return steps?.list.flatMap(({ backoff }) => backoff ?? []) ?? []
}

/** Lists the steps to which the attempt's backoff belongs. If there is none, it is the job's. */
function listStepsAtFault(steps: Steps, attempt: AttemptRecord): StepRecord[] {
  // After a timeout or a lost worker, the backoff is also meant for steps that stored nothing.
  return hasUnknownOutcome(attempt) ? [] : listFailingSteps(steps, attempt.token)
}

/**
 * Gives the retry to the steps that have failed the attempt, if another branch may be able to go on
 * before it. Returns whether it did. Call it inside `changeTask`.
 */
export function beginBackoffs(
  state: State,
  task: TaskRecord,
  attempt: AttemptRecord,
  untilMs: number,
): boolean {
  const steps = task.extra?.steps
  if (steps === undefined || !isRuleActive(state, 'waitsEndDuringBackoffs')) return false
  const failing = listStepsAtFault(steps, attempt)
  const hasWaits = steps.list.some((one) => one.state === 'WAITING' || one.backoff !== undefined)
  if (failing.length === 0 || !(hasWaits || steps.hasUnseenEnd)) return false
  const backoff = { untilMs, attemptCount: countedAttempts(task), agesFromMs: ageBeginsMs(task) }
  const list = steps.list.map((step) => (failing.includes(step) ? { ...step, backoff } : step))
  addExtra(task, { steps: { ...steps, list } })
  adoptBackoffLimits(state, task)
  return true
}

/**
 * Gives a job that waits with failing steps their highest count of attempts and their greatest age,
 * because operators are shown the task's own. Call it inside `changeTask`.
 */
export function adoptBackoffLimits(state: State, task: TaskRecord): void {
  const backoffs = listBackoffs(task.extra?.steps)
  const { attemptsBefore, agesFromMs } = combineLimits(task, backoffs)
  addExtra(task, { attemptsBefore })
  // If the job's own work has held a retry up for that long, the job must not fail for it.
  if (presentMs(state) < agesFromMs + task.definition.retry.maxAgeMs) addExtra(task, { agesFromMs })
}

/**
 * Computes the last moment at which the failing steps' ages let a waiting job start (ATTEMPT-7).
 * A step does not count if its retry was planned in time, and a long pass, a snooze or a new due
 * time has since carried the job past its age. The job would otherwise be certain to fail.
 */
export function computeLatestStepRetryMs(task: TaskRecord): number {
  // If a client moves the job into the past, only its age still shows how long it was put off.
  const heldUntilMs = Math.max(task.nextAttemptAtMs, ageBeginsMs(task))
  const ends = listBackoffs(task.extra?.steps).map((backoff) => {
    const endMs = computeAgeEndMs(task, backoff)
    // A backoff outlasts the age only if an update has lowered the maximum.
    return backoff.untilMs <= endMs && endMs < heldUntilMs ? Infinity : endMs
  })
  return Math.min(...ends)
}

function computeAgeEndMs({ definition }: TaskRecord, { agesFromMs }: Backoff): number {
  const { maxAgeMs } = definition.retry
  return maxAgeMs === 0 ? Infinity : Math.max(agesFromMs, dueAtMs(definition)) + maxAgeMs
}

/**
 * Returns the time of an attempt's retry. That is `atMs`, unless the whole job would wait until a
 * failing step is too old. In that case the job runs again when the step's backoff ends. This also
 * shortens a `RetryAfter` of another branch, because a later retry could do the work twice.
 */
export function fitRetryToBackoffs(
  state: State,
  task: TaskRecord,
  attempt: AttemptRecord,
  atMs: number,
): number {
  const steps = task.extra?.steps
  if (steps === undefined || listStepsAtFault(steps, attempt).length > 0) return atMs
  const ends = listBackoffs(steps)
    .filter((backoff) => computeAgeEndMs(task, backoff) < atMs)
    .map(({ untilMs }) => Math.max(untilMs, presentClockMs(state), dueAtMs(task.definition)))
  return Math.min(atMs, ...ends)
}

function combineLimits(task: TaskRecord, backoffs: readonly Backoff[]) {
  const usedCount = Math.max(...backoffs.map(({ attemptCount }) => attemptCount))
  return {
    attemptsBefore: Math.max(0, task.attemptCount - usedCount),
    agesFromMs: Math.min(...backoffs.map(({ agesFromMs }) => agesFromMs)),
  }
}

/**
 * Decides whose attempts and age count for the attempt that is being granted: those of the steps
 * that it retries, or new ones if it only continues after a wait. Call it inside `changeTask`.
 */
export function resumeBackoffs(state: State, task: TaskRecord, steps: Steps): Steps {
  const backoffs = listBackoffs(steps)
  const clockMs = presentClockMs(state)
  const due = steps.list.flatMap(({ backoff, endedAtMs }) => {
    // A backoff that has begun by a wrong clock also ends by that clock (PRESENT-2).
    const reachedMs = isInFuture(endedAtMs, presentMs(state)) ? state.clockMs : clockMs
    return backoff !== undefined && backoff.untilMs <= reachedMs ? [backoff] : []
  })
  // A signal gets a pass of its own, even if a backlog has held the job until its retry was due. A
  // step that has lost a race to it would otherwise fail this pass too, and then every later one.
  if (due.length === 0 || hasUnseenSignal(steps)) {
    if (backoffs.length > 0 && steps.list.some(({ isUnseen }) => isUnseen === true))
      addExtra(task, { attemptsBefore: task.attemptCount, agesFromMs: clockMs })
    return steps
  }
  addExtra(task, combineLimits(task, due))
  const list = steps.list.map((step): StepRecord => {
    const { backoff, ...retried } = step
    return backoff !== undefined && due.includes(backoff) ? retried : step
  })
  return { ...steps, list }
}

/** Begins the backoffs again that a wrong clock has timed, as a rewind does with a task's own. */
export function restartWrongBackoffs(state: State, task: TaskRecord): void {
  const steps = task.extra?.steps
  const nowMs = presentMs(state)
  if (steps === undefined) return
  const list = steps.list.map((step): StepRecord => {
    const { backoff, endedAtMs } = step
    if (backoff === undefined || !isInFuture(endedAtMs, nowMs)) return step
    const untilMs = nowMs + Math.max(0, backoff.untilMs - endedAtMs)
    const agesFromMs = Math.min(backoff.agesFromMs, nowMs)
    return { ...step, endedAtMs: nowMs, backoff: { ...backoff, untilMs, agesFromMs } }
  })
  if (list.some((step, at) => step !== steps.list[at]))
    changeTask(state, task, task.state, (t) => addExtra(t, { steps: { ...steps, list } }))
}

/** Lets the next attempt retry all steps, because its time was set. Call it inside `changeTask`. */
export function cutBackoffsShort(task: TaskRecord): void {
  const steps = task.extra?.steps
  if (steps === undefined || listBackoffs(steps).length === 0) return
  const list = steps.list.map((step) =>
    step.backoff === undefined ? step : { ...step, backoff: { ...step.backoff, untilMs: 0 } },
  )
  addExtra(task, { steps: { ...steps, list } })
}
