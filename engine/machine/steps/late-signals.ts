// Decides whether a signal that has missed its timeout may still repair its job. A job charges a
// card, waits for the provider's callback, and throws because none came. Every redrive would replay
// that timeout, and a fresh start would charge again. So the callback takes the timeout's place.
//   SIGNAL-4. A signal replaces a timeout only in a dead letter that its handler's own error has
//       ended, and only if no step may have begun after the handler saw that timeout. A job that
//       has begun to cancel an unpaid order therefore never ships it too.
//   SIGNAL-5. Such a signal takes its timeout's place in the order of the job's outcomes, so a wait
//       that has lost a race loses it again. It only overtakes the waits that timed out with it.

import { maySucceedLate } from '../attempts/late-success.ts'
import type { LateSignalCause } from '../command.ts'
import { isRuleActive } from '../level.ts'
import type { AttemptRecord, EndReason, TaskRecord } from '../records/records.ts'
import { invalidStepType, noSteps, type StepRecord, type Steps } from '../records/step-records.ts'
import type { State } from '../state.ts'
import { isRefusal } from '../tasks/revisions.ts'
import { findStep } from './step-list.ts'

const reasonsOfErrors: readonly EndReason[] = ['PERMANENT_ERROR', 'MAX_ATTEMPTS', 'MAX_AGE']

/** Returns whether a grant has ended the wait without a signal, so that a handler may know it. */
export function isSeenTimeout({ kind, state, sender }: StepRecord): boolean {
  return kind === 'SIGNAL' && state === 'COMPLETED' && sender === undefined
}

/**
 * Returns why a signal cannot replace the timeout of this wait, or undefined if it can.
 * `countsCrashes` says whether the rule `crashesMayHideSteps` holds.
 */
export function findObstacleToRepair(
  task: TaskRecord,
  wait: StepRecord,
  countsCrashes: boolean,
): LateSignalCause | undefined {
  if (isSeenTimeout(wait) && mayHaveActedOn(task, wait, countsCrashes)) return 'STEP_BEGAN'
  if (task.state !== 'FAILED') return 'NOT_DEAD'
  return hasDiedOfOwnError(task) ? undefined : 'OTHER_FAILURE'
}

/**
 * Finds the position that a late signal takes in the list of steps, or returns -1 if no handler has
 * seen a timeout that it could replace (SIGNAL-5).
 *
 * A job may race `approved` against `rejected`, and give both three days. Which of them times out
 * first is an accident, and a late `rejected` would repair nothing if it still lost to the other's
 * timeout. So it goes first, unless a step has followed that timeout.
 *
 * Two equally long waits of one pass can also end hours apart, if a slow step ran between their
 * starts. An outcome in that time may have beaten the later wait, so the signal stays behind it.
 */
export function findPlaceOfLateSignal(state: State, task: TaskRecord, wait: StepRecord): number {
  const countsCrashes = isRuleActive(state, 'crashesMayHideSteps')
  const lengthMs = wait.endedAtMs - wait.startedAtMs
  const isReplaceable = (step: StepRecord): boolean =>
    isSeenTimeout(step) &&
    step.token === wait.token &&
    (step.endedAtMs === wait.endedAtMs || step.endedAtMs - step.startedAtMs === lengthMs) &&
    !mayHaveActedOn(task, step, countsCrashes)
  const { list } = task.extra?.steps ?? noSteps
  const upToWait = isSeenTimeout(wait) ? list.slice(0, list.indexOf(wait) + 1) : list
  const lastRivalAt = upToWait.findLastIndex(
    (step) => (step.state === 'COMPLETED' || step.state === 'FAILED') && !isReplaceable(step),
  )
  return upToWait.findIndex((step, at) => at > lastRivalAt && isReplaceable(step))
}

function hasDiedOfOwnError({ attempts, endReason, extra }: TaskRecord): boolean {
  const last = attempts.at(-1)
  if (last === undefined || !reasonsOfErrors.includes(endReason)) return false
  const hasThrown = isRefusal(last) && last.outcome !== 'NOT_SENT' && !maySucceedLate(last)
  return hasThrown && extra?.steps?.uncaught === '' && last.details?.errorType !== invalidStepType
}

/** Returns whether a step may have begun since a handler was given the timeout. */
function mayHaveActedOn(task: TaskRecord, wait: StepRecord, countsCrashes: boolean): boolean {
  const { list } = task.extra?.steps ?? noSteps
  if (wait.isTimeoutFinal === true || wait.stepCountAtChange !== list.length) return true
  return task.attempts.some(
    (attempt) =>
      attempt.token > wait.token &&
      attempt.endedAtMs >= wait.endedAtMs &&
      (mayHideStep(task, attempt) || (countsCrashes && hasLostProcess(attempt))),
  )
}

/** A step is stored only when it ends, so an attempt that was cut short may have left no trace. */
export function mayHideStep(task: TaskRecord, attempt: AttemptRecord): boolean {
  const reported = attempt.output?.steps ?? []
  return (
    maySucceedLate(attempt) ||
    attempt.lateSuccessAtMs !== undefined ||
    reported.some(({ name }) => findStep(task, name) === undefined)
  )
}

/**
 * Returns whether the process that ran the attempt has died under its worker. The worker reports
 * that as a failure, but unlike an error of the handler it can strike in the middle of a step.
 */
export function hasLostProcess({ details }: AttemptRecord): boolean {
  return details?.errorType === 'ProcessCrashed' || details?.errorType === 'ProcessKilled'
}

/**
 * Marks the timeouts that a step may have followed, while the task's record still shows that. A
 * redrive forgets failed steps, and later attempts push earlier ones out of the record.
 */
export function markFinalTimeouts(state: State, task: TaskRecord, steps: Steps): Steps {
  const countsCrashes = isRuleActive(state, 'crashesMayHideSteps')
  const isNewlyFinal = (step: StepRecord): boolean =>
    isSeenTimeout(step) && step.isTimeoutFinal !== true && mayHaveActedOn(task, step, countsCrashes)
  if (!isRuleActive(state, 'lateSignalsRepair') || !steps.list.some(isNewlyFinal)) return steps
  const list = steps.list.map((step) =>
    isNewlyFinal(step) ? { ...step, isTimeoutFinal: true } : step,
  )
  return { ...steps, list }
}

/**
 * Lets the timeouts count from the steps that a redrive has kept. A new step would otherwise go
 * unnoticed, because it only brings the list back to its earlier length.
 */
export function recountTimeouts(state: State, list: StepRecord[]): StepRecord[] {
  if (!isRuleActive(state, 'lateSignalsRepair')) return list
  return list.map((step) =>
    isSeenTimeout(step) ? { ...step, stepCountAtChange: list.length } : step,
  )
}
