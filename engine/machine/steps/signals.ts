// Applies SignalTask. A signal is a step's result, which a client supplies instead of a worker.
//   SIGNAL-1. A delivered signal ends the wait of its name, even if it came first, and no other
//       wait. A task loses its signals only together with its idempotency key or its record.
//   SIGNAL-2. The first signal of a name stays, and only its sender is told that it was delivered.
//   SIGNAL-3. The time at which the command is applied decides between a signal and its timeout,
//       however long a pause or a backlog then keeps the job from running. Only a dead letter
//       may get it later (late-signals.ts).
//
// An early signal is kept beside the steps until its wait begins. Among them it would count as work
// that the job has done, and would take a place in the order of a replay before the handler asks.

import { hasSucceeded } from '../attempts/late-success.ts'
import type { LateSignalCause, Outcome, SignalTask, StepFault } from '../command.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { barrierOf } from '../records/family-records.ts'
import type { TaskRecord } from '../records/records.ts'
import { noSteps, type Signal, type StepRecord } from '../records/step-records.ts'
import { bufferSignals, isBufferedRun, readIncludingBuffered } from '../schedules/buffered-runs.ts'
import { amendSteps, ok, type State } from '../state.ts'
import { hasEnded } from '../tasks/task-rules.ts'
import { notFound } from '../tasks/write-preconditions.ts'
import { presentMs } from '../timers/present.ts'
import { findObstacleToRepair, findPlaceOfLateSignal } from './late-signals.ts'
import {
  copyResult,
  findStep,
  hasRoomForResult,
  listWaitingSteps,
  putSteps,
  replaceStepList,
} from './step-list.ts'
import { markUnseen } from './step-order.ts'
import { announceUnseenEnd } from './step-waits.ts'

export function signalTask(state: State, { key, name, result, sender }: SignalTask): Outcome {
  const task = readIncludingBuffered(state, key)
  if (task === undefined) return notFound
  const { version } = task
  const step = findStep(task, name)
  const first = step?.sender ?? findEarlySignal(task, name)?.sender
  if (first !== undefined) {
    if (first.requestHash !== sender.requestHash)
      return { ...ok(version, true), signal: 'REPEATED' }
    return { ...ok(version, true), ...describeDelivery(task, step) }
  }
  const signalNote = findCauseOfLateness(state, task, step)
  if (signalNote !== undefined) return { ...ok(version), signal: 'TOO_LATE', signalNote }
  const stepFault = findSignalFault(task, step, result)
  if (stepFault !== undefined) return { ok: false, code: 'STEP_REFUSED', version, stepFault }
  const signal = { name, result: copyResult(result), sender, arrivedAtMs: presentMs(state) }
  if (step !== undefined && hasTimedOut(state, step)) replaceTimeout(state, task, step, signal)
  else if (step !== undefined) completeWait(state, task, step, signal)
  else if (!keepEarlySignal(state, task, signal))
    return { ok: false, code: 'STEP_REFUSED', version, stepFault: 'BUFFER_FULL' }
  // A debounce has given this job a successor, and may cancel it when its running attempt ends.
  const isAtRisk = task.extra?.isReplaced === true
  return {
    ...ok(task.version),
    ...describeDelivery(task, step),
    ...(isAtRisk && { signalledTask: key }),
  }
}

function describeDelivery(task: TaskRecord, step: StepRecord | undefined) {
  const signal = 'DELIVERED'
  if (task.state === 'FAILED') return { signal, signalNote: 'NEEDS_REDRIVE' } as const
  const hasChildren =
    barrierOf(task) !== undefined || listWaitingSteps(task).some(({ kind }) => kind === 'CALL')
  const mayBeForChild = step === undefined && hasChildren
  return mayBeForChild
    ? ({ signal, signalNote: 'EARLY_FOR_PARENT' } as const)
    : ({ signal } as const)
}

/** Returns false if there is no room for the signal. */
function keepEarlySignal(state: State, task: TaskRecord, signal: Signal): boolean {
  const earlySignals = [...(task.extra?.earlySignals ?? []), signal]
  if (isBufferedRun(task)) return bufferSignals(state, task, earlySignals)
  amendSteps(state, task, { earlySignals })
  return true
}

/**
 * Ends a wait that has just been stored, if its signal came first. The handler suspends as for any
 * wait, and gets the value in a pass that begins at once.
 */
export function collectEarlySignal(state: State, task: TaskRecord, name: string): void {
  const [step, signal] = [findStep(task, name), findEarlySignal(task, name)]
  if (step === undefined || signal === undefined) return
  const others = task.extra?.earlySignals?.filter((one) => one !== signal)
  amendSteps(state, task, { earlySignals: others?.length ? others : undefined })
  completeWait(state, task, step, signal)
}

function completeWait(state: State, task: TaskRecord, step: StepRecord, signal: Signal): void {
  const { result, sender, arrivedAtMs: endedAtMs } = signal
  const ended = markUnseen(state, { ...step, state: 'COMPLETED', result, sender, endedAtMs })
  announceUnseenEnd(state, task, putSteps(task.extra?.steps ?? noSteps, [ended]))
}

function replaceTimeout(state: State, task: TaskRecord, wait: StepRecord, signal: Signal): void {
  const at = findPlaceOfLateSignal(state, task, wait)
  if (at < 0) return completeWait(state, task, wait, signal)
  const { result, sender, arrivedAtMs: endedAtMs } = signal
  const steps = task.extra?.steps ?? noSteps
  const answered: StepRecord = { ...wait, state: 'COMPLETED', result, sender, endedAtMs }
  const list = steps.list.toSpliced(at, 0, answered).filter((step) => step !== wait)
  amendSteps(state, task, { steps: replaceStepList(steps, list) })
}

function findEarlySignal({ extra }: TaskRecord, name: string): Signal | undefined {
  return extra?.earlySignals?.find((signal) => signal.name === name)
}

function findCauseOfLateness(
  state: State,
  task: TaskRecord,
  step: StepRecord | undefined,
): LateSignalCause | undefined {
  // A dead letter's handler runs again after a redrive. One that has succeeded never does, although
  // its task may still wait for the children that it has started.
  if (hasSucceeded(task) || (hasEnded(task) && task.state !== 'FAILED')) return 'JOB_ENDED'
  if (step === undefined || !hasTimedOut(state, step)) return undefined
  const obstacle = findObstacleToRepair(task, step, isRuleActive(state, 'crashesMayHideSteps'))
  return obstacle ?? (isRuleActive(state, 'lateSignalsRepair') ? undefined : 'NOT_FINALIZED')
}

/** A wait that has timed out stays WAITING until the job's next grant (SIGNAL-3). */
function hasTimedOut(state: State, step: StepRecord): boolean {
  return step.kind === 'SIGNAL' && (step.state !== 'WAITING' || step.endedAtMs <= presentMs(state))
}

function findSignalFault(
  task: TaskRecord,
  step: StepRecord | undefined,
  result: Uint8Array,
): StepFault | undefined {
  if (!hasRoomForResult(task, result.length)) return 'RESULTS_TOO_LARGE'
  if (step !== undefined) return step.kind === 'SIGNAL' ? undefined : 'NOT_A_SIGNAL'
  const { guarantee, extra } = task.definition
  if (
    extra?.handler === undefined ||
    extra.orderingKey !== undefined ||
    guarantee === 'AT_MOST_ONCE'
  )
    return 'CANNOT_WAIT'
  const { steps = noSteps, earlySignals = [] } = task.extra ?? {}
  return steps.list.length + earlySignals.length < limits.stepsMax ? undefined : 'TOO_MANY_STEPS'
}
