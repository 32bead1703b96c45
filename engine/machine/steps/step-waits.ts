// Suspends and wakes the jobs that wait for sleeps, calls and signals. A suspended job is a snoozed
// task whose next attempt time follows from its steps, so it has an ordinary timer, holds no lease,
// and can wait on disk. Waking it too soon is harmless, because its handler suspends it again.
//   STEP-4. A sleep ends at the first grant at which the shard's clock has reached its time, unless
//       a client ends it with RunTask. No worker's clock decides.
//   STEP-5. No job keeps waiting for a call that has ended, even if it ended while the handler ran.

import { cutText } from '../attempts/attempt-output.ts'
import { findDecidingAttempt } from '../attempts/late-success.ts'
import { hasCancelledAncestor, parentOf, readChild } from '../groups/ancestors.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { TaskRecord } from '../records/records.ts'
import { invalidStepType, noSteps, type StepRecord, type Steps } from '../records/step-records.ts'
import { addExtra, amendSteps, changeTask, type State } from '../state.ts'
import { dueAtMs, hasEnded, isSuspended } from '../tasks/task-rules.ts'
import { markFinalTimeouts } from './late-signals.ts'
import { listBackoffs, resumeBackoffs } from './step-backoffs.ts'
import {
  copyResult,
  hasRoomForResult,
  hasUnseenSignal,
  isTimed,
  listWaitingSteps,
  putSteps,
} from './step-list.ts'
import { markUnseen, placeUnseenSteps } from './step-order.ts'
import { presentClockMs, presentMs } from '../timers/present.ts'

/** Computes when the handler of a suspended job has to run next. */
export function computeWakeMs(state: State, task: TaskRecord): number {
  const waiting = listWaitingSteps(task)
  const backoffs = listBackoffs(task.extra?.steps)
  if (waiting.length + backoffs.length === 0) return presentMs(state)
  const times = waiting.filter(isTimed).map(({ endedAtMs }) => endedAtMs)
  const callCount = waiting.length - times.length
  times.push(...backoffs.map(({ untilMs }) => untilMs))
  // Every task needs a timer (TASK-2), although the end of a call does not depend on this one.
  if (callCount > 0) times.push(presentMs(state) + limits.waitTimeoutMsDefault)
  if (task.extra?.steps?.hasUnseenEnd === true) {
    // Somebody is waiting for the effect of a signal, so it does not share the delay below.
    if (hasUnseenSignal(task.extra.steps)) return presentMs(state)
    // The handler may be able to continue, but more often it needs the other calls too. Waiting a
    // little for them saves replaying the job once for each of a thousand calls.
    times.push(
      presentMs(state) + Math.min(callCount * limits.wakeDelayMsPerCall, limits.wakeDelayMsMax),
    )
  }
  return Math.max(presentMs(state), Math.min(...times))
}

/** Prepares the steps for the attempt that is being granted. Call it inside `changeTask`. */
export function resumeSteps(state: State, task: TaskRecord, before: Steps): void {
  const clockMs = presentClockMs(state)
  const due = listWaitingSteps(task).filter((step) => isTimed(step) && step.endedAtMs <= clockMs)
  const woken = endTimedWaits(state, markFinalTimeouts(state, task, before), due, clockMs)
  const steps = placeUnseenSteps(resumeBackoffs(state, task, woken))
  addExtra(task, { steps: { ...steps, hasUnseenEnd: false, uncaught: '' } })
}

/** Ends a suspended job's next sleep ahead of its time. Call it inside `changeTask`. */
export function skipNextSleep(state: State, task: TaskRecord): void {
  const sleeps = listWaitingSteps(task).filter(({ kind }) => kind === 'SLEEP')
  if (sleeps.length === 0) return
  const untilMs = Math.min(...sleeps.map(({ endedAtMs }) => endedAtMs))
  const next = sleeps.filter(({ endedAtMs }) => endedAtMs === untilMs)
  addExtra(task, {
    steps: endTimedWaits(state, task.extra?.steps ?? noSteps, next, presentMs(state)),
  })
}

/** Completes the waits without a result, and records no end later than `atMs`. */
function endTimedWaits(
  state: State,
  steps: Steps,
  waits: readonly StepRecord[],
  atMs: number,
): Steps {
  const ended = waits
    .toSorted((a, b) => a.endedAtMs - b.endedAtMs)
    .map((step): StepRecord => {
      const endedAtMs = Math.min(step.endedAtMs, atMs)
      return markUnseen(state, { ...step, state: 'COMPLETED', endedAtMs })
    })
  return ended.length === 0 ? steps : putSteps(steps, ended)
}

/** Stores a called child's end as the outcome of its step, unless the step has one already. */
export function reportEndToCaller(state: State, child: TaskRecord): void {
  const caller = parentOf(state.tasks, child)
  // The cancel of a whole family can be undone, and the call then has to continue.
  if (child.state === 'CANCELLED' && hasCancelledAncestor(state.tasks, child)) return
  const step = caller && listWaitingSteps(caller).find(({ task }) => task === child.key)
  if (caller === undefined || step === undefined) return
  const before = caller.extra?.steps ?? noSteps
  const ended = { ...step, ...describeCallEnd(state, caller, child), endedAtMs: child.endedAtMs }
  announceUnseenEnd(state, caller, putSteps(before, [markUnseen(state, ended)]))
}

/** Stores the steps and wakes the job. If it is running, another pass will follow. */
export function announceUnseenEnd(state: State, task: TaskRecord, steps: Steps): void {
  amendSteps(state, task, { steps: { ...steps, hasUnseenEnd: true } })
  wakeIfSooner(state, task)
}

/** Catches up with the calls that ended while their job was cancelled or failed (STEP-5). */
export function collectEndedCalls(state: State, caller: TaskRecord): void {
  for (const { kind, task } of listWaitingSteps(caller)) {
    const child = kind === 'CALL' ? readChild(state.tasks, task, caller.number) : undefined
    if (child !== undefined && hasEnded(child)) reportEndToCaller(state, child)
  }
}

/**
 * Reads the children of a job that has waited as long as it can without news. If the undo of a
 * cancel was stopped halfway, they may still be cancelled, and will never report.
 */
export function recheckSilentCalls(state: State, caller: TaskRecord): void {
  if (presentMs(state) - caller.updatedAtMs >= limits.waitTimeoutMsDefault)
    collectEndedCalls(state, caller)
}

export function wakeIfSooner(state: State, task: TaskRecord): void {
  if (!isSuspended(task) && !awaitsRetryOfStep(task)) return
  const wakeMs = Math.max(computeWakeMs(state, task), dueAtMs(task.definition))
  if (wakeMs >= task.nextAttemptAtMs) return
  changeTask(state, task, task.state, (t) => {
    t.nextAttemptAtMs = wakeMs
    if (isSuspended(t)) addExtra(t, { agesFromMs: wakeMs })
  })
}

/** This is false if the last pass has failed outside of a step, since the whole job then waits. */
function awaitsRetryOfStep({ state, extra, attempts }: TaskRecord): boolean {
  if (state !== 'RETRYING' || extra?.snoozeKind !== undefined) return false
  const failedToken = attempts.at(-1)?.token ?? 0
  const hasRunSince = (extra?.released?.token ?? 0) > failedToken
  return (extra?.steps?.list ?? []).some(
    ({ backoff, token }) => backoff !== undefined && (hasRunSince || token === failedToken),
  )
}

function describeCallEnd(state: State, caller: TaskRecord, child: TaskRecord): Partial<StepRecord> {
  const { response, details, error = '' } = findDecidingAttempt(child) ?? {}
  if (child.state !== 'COMPLETED' || response === undefined) {
    const own = child.state === 'FAILED' ? child.extra?.endNote || error : ''
    const message = own || `its job has ended as ${child.state}: ${child.endReason}`
    const type = child.state === 'FAILED' ? (details?.errorType ?? '') : child.state
    // Workers would take that type for a mistake of the caller, which no handler may catch.
    const isMisread = type === invalidStepType && isRuleActive(state, 'failedCallsAreCaught')
    const errorType = isMisread ? child.state : type
    return { state: 'FAILED', error: cutText(message, limits.stepErrorCharsMax), errorType }
  }
  const isCut = details?.truncated === true
  if (!isCut && hasRoomForResult(caller, response.length)) {
    return { state: 'COMPLETED', result: copyResult(response) }
  }
  const why = isCut
    ? 'its job has completed with a result that was left out, or cut at 64 KiB'
    : `the results of a job's steps hold ${limits.stepResultBytesMax >> 10} KiB together`
  return { state: 'FAILED', error: why, errorType: invalidStepType }
}
