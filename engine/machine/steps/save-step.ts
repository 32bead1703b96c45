// Applies the commands with which a running attempt stores its steps.
//   STEP-1. A completed step never changes once a handler may have seen it, except for a timeout
//       that had no consequence (SIGNAL-4). Only the lease in force continues from a step. A task
//       loses its completed steps only together with its idempotency key.
//   STEP-2. Each step gets the task's whole timeout, attempts and maximum age. A loop of a thousand
//       steps would otherwise have to fit into the limits that were meant for one.
//   STEP-9. A result that arrives after its lease has ended is stored, unless the step has another
//       outcome or the task has other content. Otherwise a function that blocks its worker for
//       longer than a lease would succeed, and be repeated, in every attempt.

import { hasEarlierContent } from '../attempts/attempt-facts.ts'
import { keepNewestLines } from '../attempts/attempt-output.ts'
import { hasSucceeded, maySucceedLate } from '../attempts/late-success.ts'
import type { BlameStep, Outcome, SaveStep, StepFault } from '../command.ts'
import { addCalledChild } from '../groups/group-commands.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { Lease, TaskRecord } from '../records/records.ts'
import { noSteps, type StepRecord, type StepReport, type Steps } from '../records/step-records.ts'
import { amendSteps, extendLease, nowMs, ok, type State } from '../state.ts'
import { markIfMayHaveRunBeforeRestore } from '../tasks/lost-period.ts'
import { hasEnded } from '../tasks/task-rules.ts'
import { collectEarlySignal } from './signals.ts'
import { listFailingSteps } from './step-failures.ts'
import { copyResult, findStep, hasRoomForResult, putSteps } from './step-list.ts'
import { numberWait, placeBySequence } from './step-order.ts'
import { announceUnseenEnd } from './step-waits.ts'

const stale: Outcome = { ok: false, code: 'STALE_LEASE', version: 0 }
const storedLate: Outcome = { ...stale, stepFault: 'STORED_LATE' }

export function saveStep(state: State, { key, token, step, child }: SaveStep): Outcome {
  const task = state.tasks.read(key)
  if (!mayStoreSteps(task, token)) {
    // The answer is a refusal in any case, so that the handler takes no further step.
    return task && saveLateResult(state, task, token, step) ? storedLate : stale
  }
  const { version } = task
  const before = findStep(task, step.name)
  // A late result has arrived while this attempt ran the same step. The handler continues with its
  // own result, so a replay needs that one. After a failure it must not continue at all.
  const meetsLateResult = before?.isUnseen === true && before.kind === 'RUN' && step.kind === 'RUN'
  if (meetsLateResult && step.state !== 'COMPLETED')
    return { ok: false, code: 'STEP_REFUSED', version, stepFault: 'SUCCEEDED_LATE' }
  // An attempt runs a step once, so a second report under the same token repeats the first.
  const isOpen = before === undefined || (before.state === 'RETRYING' && before.token !== token)
  if (!isOpen && !meetsLateResult && before.kind === step.kind) return ok(version, true)
  const stepFault = findStepFault(task, step)
  if (stepFault !== undefined) return { ok: false, code: 'STEP_REFUSED', version, stepFault }
  const added = child && addCalledChild(state, task, child)
  if (added?.ok === false) return added
  // The old cluster may have begun the same sleep earlier, and have gone past it (RESTORED-4).
  markIfMayHaveRunBeforeRestore(state, task)
  const saved = { ...mergeReport(before, fitStartToAttempt(state, step, task.lease)), token }
  const earlier = task.extra?.steps ?? noSteps
  const steps = placeBySequence(putSteps(earlier, [numberWait(state, earlier, saved)]))
  const renewed = countForgivenAttempts(task, steps, token)
  if (step.state === 'RETRYING') {
    const attemptsBefore = Math.min(renewed, task.extra?.attemptsBefore ?? 0)
    amendSteps(state, task, { steps, attemptsBefore })
  } else {
    const age = keepsAge(state, steps, token) ? {} : { agesFromMs: nowMs(state) }
    amendSteps(state, task, { steps, attemptsBefore: renewed, ...age })
    renewTimeout(state, task, task.lease)
  }
  if (step.kind === 'SIGNAL') collectEarlySignal(state, task, step.name)
  return ok(version)
}

/** Stores the result of an attempt that was given up (STEP-9), and returns whether it did. */
function saveLateResult(state: State, task: TaskRecord, token: number, step: StepReport): boolean {
  if (step.kind !== 'RUN' || step.state !== 'COMPLETED') return false
  if (!isRuleActive(state, 'lateStepsAreStored')) return false
  const attempt = task.attempts.find((one) => one.token === token)
  if (attempt?.worker === undefined || !maySucceedLate(attempt)) return false
  // A failed or cancelled job does keep the result, for its redrive or the undo of its cancel.
  if (hasEarlierContent(attempt) || hasSucceeded(task)) return false
  const before = findStep(task, step.name)
  if (before !== undefined && before.state !== 'RETRYING') return false
  if (findStepFault(task, step) !== undefined) return false
  // The end of the backoff would have woken the job, so the result has to (STEP-15). This comes
  // first, because a job without a step's backoff looks as if all its branches had to wait.
  if (before?.backoff !== undefined) announceUnseenEnd(state, task, task.extra?.steps ?? noSteps)
  const late = { ...mergeReport(before, step), token, isUnseen: true }
  const steps = putSteps(task.extra?.steps ?? noSteps, [late])
  const lastToken = (task.lease ?? task.attempts.at(-1) ?? attempt).token
  const renewed = countForgivenAttempts(task, steps, lastToken)
  const attemptsBefore = Math.max(renewed, task.extra?.attemptsBefore ?? 0)
  amendSteps(state, task, { steps, attemptsBefore })
  return true
}

/** Counts the attempts that no longer count for the retry policy after a step (STEP-2). */
function countForgivenAttempts(task: TaskRecord, steps: Steps, token: number): number {
  // A step that keeps failing must not get more attempts because its neighbours make progress.
  const usedCount = Math.max(1, ...listFailingSteps(steps, token).map((one) => one.attemptCount))
  return Math.max(0, task.attemptCount - usedCount)
}

/**
 * Returns whether a step's retry has failed in this pass. A neighbour that polls would otherwise
 * renew that step's age for ever. A first failure does not count, so that a long neighbour cannot
 * use up the age before any retry.
 */
function keepsAge(state: State, steps: Steps, token: number): boolean {
  if (!isRuleActive(state, 'waitsEndDuringBackoffs')) return false
  return listFailingSteps(steps, token).some(({ attemptCount }) => attemptCount > 1)
}

export function blameStep(state: State, { key, token, name }: BlameStep): Outcome {
  const task = state.tasks.read(key)
  if (!mayStoreSteps(task, token)) return stale
  const steps = task.extra?.steps
  if (steps !== undefined) amendSteps(state, task, { steps: { ...steps, uncaught: name } })
  return ok(task.version)
}

/** Tokens are easy to guess, so a worker must not be able to name the attempt of a webhook. */
export function mayStoreSteps(
  task: TaskRecord | undefined,
  token: number,
): task is TaskRecord & { readonly lease: Lease } {
  return task?.lease?.token === token && task.lease.worker !== undefined && !hasEnded(task)
}

export function findStepFault(task: TaskRecord, step: StepReport): StepFault | undefined {
  const { guarantee, extra } = task.definition
  const steps = task.extra?.steps ?? noSteps
  const before = findStep(task, step.name)
  if (guarantee === 'AT_MOST_ONCE') return 'AT_MOST_ONCE'
  // The next attempt would combine the new payload with results that came from the old one.
  if (task.lease?.payloadReplacedAtMs !== undefined) return 'OUTDATED_PAYLOAD'
  if (step.state === 'WAITING' && extra?.orderingKey !== undefined) return 'ORDERED'
  if (before !== undefined && before.kind !== step.kind) return 'OTHER_KIND'
  if (before === undefined && steps.list.length >= limits.stepsMax) return 'TOO_MANY_STEPS'
  // The result may take the place of a late one.
  const addedBytes = step.result.length - (before?.result.length ?? 0)
  return hasRoomForResult(task, addedBytes) ? undefined : 'RESULTS_TOO_LARGE'
}

/**
 * A step's start is the cluster's time minus the duration that its worker has measured. A test clock
 * stands still meanwhile, so a slow step would seem to have begun before all earlier ones.
 */
function fitStartToAttempt(state: State, step: StepReport, { grantedAtMs }: Lease): StepReport {
  if (!isRuleActive(state, 'stepsStartInTheirAttempts')) return step
  const earliestMs = Math.min(grantedAtMs, step.endedAtMs)
  return step.kind === 'RUN' && step.startedAtMs < earliestMs
    ? { ...step, startedAtMs: earliestMs }
    : step
}

/** Combines a report with what the step's earlier attempts have left. */
function mergeReport(before: StepRecord | undefined, step: StepReport) {
  const { error, errorType } = step.state === 'COMPLETED' ? (before ?? step) : step
  const lines = [...(before?.log ?? []), ...step.log].slice(-limits.stepLogLinesMax)
  return {
    ...step,
    error,
    errorType,
    result: copyResult(step.result),
    startedAtMs: (before ?? step).startedAtMs,
    log: keepNewestLines(lines, limits.logLineCharsMax),
    attemptCount: step.kind === 'RUN' ? (before?.attemptCount ?? 0) + 1 : 0,
  }
}

function renewTimeout(state: State, task: TaskRecord, lease: Lease): void {
  const deadlineMs = nowMs(state) + task.definition.attemptTimeoutMs + limits.leaseGraceMs
  // Once an attempt has timed out, its handler has been told to stop, and that is final.
  if (lease.overrun === 'BEGUN' || deadlineMs <= lease.deadlineMs) return
  // The task's present timeout applies from here on, even if the attempt began with another.
  const { earlierTimeoutMs: _, ...renewed } = lease
  extendLease(state, task, { ...renewed, deadlineMs })
}
