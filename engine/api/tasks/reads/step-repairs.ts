// Reads from a failed job's steps what its handler has done about a failure, so that a repair
// neither does work that the job has given up, nor does it twice.
//   STEP-11. A bulk redrive or rerun leaves out a called job whose caller has moved on, or whose
//       caller runs again and makes the call itself.
//   STEP-12. A job that took steps after its failure may have compensated for its earlier ones.
//       So may one whose attempt was cut short after that failure. Repairs need `force` (HAZARD-1).

import {
  findObstacleToRepair,
  hasEnded,
  hasLostProcess,
  hasSucceeded,
  isKnownDone,
  isSafeToRepeat,
  isSeenTimeout,
  listStepsToRedrive,
  listWaitingSteps,
  mayHideStep,
  noSteps,
  parentOf,
  readChild,
  type StepRecord,
  type TaskRecord,
  wasCaught,
} from '#machine'
import type { OperationRequest } from '#engine/catalog/operation-record'
import type { NoteCode } from '#engine/api/operations/operation-notes'
import { hasForgottenOutcome } from './forgotten-outcomes.ts'
import { listCallsToRedrive, type RelatedTasks } from './related-tasks.ts'

/** What a bulk redrive or rerun has been asked to do. */
export interface BulkRepair {
  readonly matches: (task: TaskRecord) => boolean
  /** True if its tasks get new idempotency keys, so that jobs drop their steps. */
  readonly renewsKeys: boolean
  /** True if it changes its tasks. A call that its caller redrives would miss the change. */
  readonly hasOverrides: boolean
  /** The operation's stored request, with the fields of `encodeForce`. */
  readonly request: OperationRequest
  readonly nowMs: number
}

/**
 * Encodes what a bulk repair may override. A node of the last release, which may have to continue
 * the operation, reads only `skipCompensated`.
 */
export function encodeForce(given: {
  readonly force?: boolean
  readonly skipCompensated?: boolean
}): { force: boolean; skipCompensated: boolean } {
  const { force = false, skipCompensated = false } = given
  return { force, skipCompensated: skipCompensated || !force }
}

/** A call on the way from a task up to the root of its family. The caller may be gone. */
interface Call {
  readonly child: TaskRecord
  readonly caller: TaskRecord | undefined
  /** True if the redrive of this caller reaches the task, through the calls below. */
  readonly reachesTask: boolean
}

/** Returns why a bulk repair leaves the task out for its steps or its callers, if it does. */
export function findStepReasonToSkip(
  related: RelatedTasks,
  task: TaskRecord,
  repair: BulkRepair,
): NoteCode | undefined {
  const isExcluded = (job: TaskRecord): boolean => findDoubt(related, job, repair) !== undefined
  const calls = listCallsAbove(related, task)
  const at = calls.findLastIndex(
    ({ caller }) => caller?.state === 'FAILED' && repair.matches(caller) && !isExcluded(caller),
  )
  const redriven = calls[at]
  // Whoever reruns a completed task asks to repeat its work, although its caller has the result.
  if (task.state === 'COMPLETED') return redriven && 'CALLER_RUNS_AGAIN'
  if (!calls.every((call) => isAwaited(related, call))) return 'CALLER_MOVED_ON'
  // A caller that has refunded an order and stays failed must not have it shipped behind its back.
  if (calls.slice(at + 1).some(hasCompensatedCall)) return 'CALLER_MOVED_ON'
  // In the remaining cases the task is redriven first, and its caller then waits for it.
  if (redriven && (repair.renewsKeys || (redriven.reachesTask && !repair.hasOverrides)))
    return 'CALLER_RUNS_AGAIN'
  return findDoubt(related, task, repair)
}

/** Finds a hazard that `force` overrides even in bulk, because the harm is only possible. */
function findDoubt(
  related: RelatedTasks,
  task: TaskRecord,
  { request, renewsKeys, nowMs }: BulkRepair,
): NoteCode | undefined {
  const isForced = request.details['force'] === true
  const skipsCompensated = !isForced || request.details['skipCompensated'] === true
  // A new key does not excuse this in bulk. Only some of these jobs have undone their work, and the
  // others would repeat it.
  if (skipsCompensated && mayHaveCompensated(related, task)) return 'COMPENSATED'
  if (!isForced && repeatsCancelledCall(related, task)) return 'CALL_CANCELLED'
  const isForgotten = !isForced && !renewsKeys && hasForgottenOutcome(related, task, nowMs)
  return isForgotten ? 'OUTCOME_FORGOTTEN' : undefined
}

/**
 * Returns whether the job's redrive would make a call anew whose dead letter somebody has cancelled,
 * or would redrive such a job. The cancel has promised that no redrive does that work.
 */
export function repeatsCancelledCall(related: RelatedTasks, task: TaskRecord): boolean {
  if (task.state !== 'FAILED' || hasSucceeded(task)) return false
  return listStepsToRedrive(task.extra?.steps ?? noSteps).some((step) => {
    const child = step.kind === 'CALL' ? readChild(related, step.task, task.number) : undefined
    // A child that was cancelled while it was unfinished has ended together with its step.
    if (child?.state === 'CANCELLED') return child.endedAtMs > step.endedAtMs
    return child !== undefined && repeatsCancelledCall(related, child)
  })
}

/** A failed call outlives its completed caller, whose steps alone would show a compensation. */
export function hasLostCaller(related: RelatedTasks, task: TaskRecord): boolean {
  const isFailed = task.state === 'FAILED'
  return isFailed && listCallsAbove(related, task).some(({ caller }) => caller === undefined)
}

/** Finds a job above the task that took further steps after the task's failure had reached it. */
export function findCompensatedCaller(
  related: RelatedTasks,
  task: TaskRecord,
): TaskRecord | undefined {
  // A caller that has been redriven waits for the task again, and somebody has forced that.
  const isWaitedFor = ({ child, caller }: Call): boolean =>
    caller !== undefined &&
    !hasEnded(caller) &&
    listWaitingSteps(caller).some((step) => step.task === child.key)
  return listCallsAbove(related, task).find(
    (call) => hasCompensatedCall(call) && !isWaitedFor(call),
  )?.caller
}

/** Lists what an operator has to know about a job that is redriven with its steps. */
export function listRedriveNotes(related: RelatedTasks, task: TaskRecord): NoteCode[] {
  if (!mayHaveCompensated(related, task)) return []
  return hasReplacedFailure(task)
    ? ['MAY_HAVE_COMPENSATED', 'FAILURE_STAYS']
    : ['MAY_HAVE_COMPENSATED']
}

/** Returns whether the failed task is part of a call whose result no handler will read. */
export function hasCallerMovedOn(related: RelatedTasks, task: TaskRecord): boolean {
  const isFailed = task.state === 'FAILED'
  return isFailed && !listCallsAbove(related, task).every((call) => isAwaited(related, call))
}

/** This also holds for a job whose redrive would redrive such a job, which it has called. */
export function mayHaveCompensated(related: RelatedTasks, task: TaskRecord): boolean {
  if (task.state !== 'FAILED' || task.extra?.steps === undefined || hasSucceeded(task)) return false
  const { steps } = task.extra
  if (steps.mayHaveCompensated === true || hasReplacedFailure(task)) return true
  if (listStepsToRedrive(steps).some((step) => mayHaveHandled(task, step))) return true
  return listCallsToRedrive(task).some((key) => {
    const child = readChild(related, key, task.number)
    return child !== undefined && mayHaveCompensated(related, child)
  })
}

/** Says what the redrive of a dead letter would do that its error does not show. */
export function listStepWarnings(
  related: RelatedTasks,
  task: TaskRecord,
): { readonly code: NoteCode; readonly message: string }[] {
  const messages: Partial<Record<NoteCode, string>> = {
    CALLER_MOVED_ON:
      'the job that called it has moved on, and will not get its result; bulk reruns and ' +
      'redrives leave this task out',
    MAY_HAVE_COMPENSATED:
      'it, or a job that it called, took steps after a failure and may have compensated; a ' +
      'redrive needs --force, which keeps the finished steps, or --new-key, which drops them',
    FAILURE_STAYS:
      'its handler caught a failed step and then threw an error of its own, so a redrive does ' +
      'not retry that step',
  }
  const codes = listRedriveNotes(related, task)
  if (hasCallerMovedOn(related, task)) codes.unshift('CALLER_MOVED_ON')
  return codes.map((code) => ({ code, message: messages[code] ?? '' }))
}

/** Says which of a dead letter's waits have got a signal since it failed, or may still get one. */
export function explainLateSignals(
  task: TaskRecord,
): { readonly code: string; readonly message: string }[] {
  if (task.state !== 'FAILED') return []
  const { list } = task.extra?.steps ?? noSteps
  const answered = list.findLast(({ sender, endedAtMs }) => sender && endedAtMs >= task.endedAtMs)
  const open = list.find((step) => isSeenTimeout(step) && !findObstacleToRepair(task, step, true))
  const explanations = []
  if (answered !== undefined) {
    const what = `the signal ${JSON.stringify(answered.name)} has come since it failed`
    explanations.push({ code: 'REDRIVE_NEEDED', message: `${what}, and a redrive delivers it` })
  }
  if (open !== undefined) {
    const what = `its wait for the signal ${JSON.stringify(open.name)} has timed out`
    const message = `${what}, and a redrive repeats that timeout unless the signal is sent first`
    explanations.push({ code: 'ACCEPTS_LATE_SIGNAL', message })
  }
  return explanations
}

/** Lists the calls of which the task is a part, the innermost first. */
function listCallsAbove(related: RelatedTasks, task: TaskRecord): Call[] {
  const calls: Call[] = []
  let reachesTask = true
  for (let child: TaskRecord | undefined = task; child !== undefined;) {
    const parent = parentOf(related, child)
    const isCalled = child.extra?.family?.link?.stage === 'called'
    reachesTask &&= isCalled && isSafeToRepeat(child)
    if (isCalled) calls.push({ child, caller: parent, reachesTask })
    // A completed group has tolerated its failed members, so they fail no call above it.
    child = parent?.state === 'COMPLETED' ? undefined : parent
  }
  return calls
}

/** Returns whether the caller would get the child's result, now or after its own redrive. */
function isAwaited(related: RelatedTasks, { child, caller }: Call): boolean {
  if (caller === undefined || hasSucceeded(caller) || isKnownDone(caller)) return false
  // A cancelled or expired child can run again only as a copy, which reports to nobody.
  if (hasEnded(child) && child.state !== 'FAILED') return false
  const isWaitedFor = listWaitingSteps(caller).some((step) => step.task === child.key)
  if (!hasEnded(caller)) return isWaitedFor
  if (caller.state !== 'FAILED' || related.findSuperseder(caller) !== undefined) return false
  return isWaitedFor || listCallsToRedrive(caller).includes(child.key)
}

function hasCompensatedCall({ child, caller }: Call): boolean {
  const steps = caller?.extra?.steps ?? noSteps
  const step = steps.list.find(({ task }) => task === child.key)
  if (caller === undefined || step === undefined) return false
  return mayHaveHandled(caller, step) || steps.mayHaveCompensated === true
}

/**
 * Returns whether the handler may have begun another step after this one failed. A step is stored
 * only when it ends, so a refund in which the worker died leaves nothing but a broken attempt. If
 * the handler has thrown the failure on since, every step before that is on record.
 */
function mayHaveHandled(task: TaskRecord, step: StepRecord): boolean {
  const steps = task.extra?.steps ?? noSteps
  if (wasCaught(steps, step)) return true
  if (step.state !== 'FAILED' || step.isUnseen === true || steps.uncaught === step.name)
    return false
  return task.attempts.some(
    (attempt) =>
      attempt.token >= step.token &&
      attempt.endedAtMs >= step.endedAtMs &&
      (mayHideStep(task, attempt) || hasLostProcess(attempt)),
  )
}

/**
 * Returns whether the handler has caught a failure, taken further steps, and thrown an error that
 * no step caused. Those steps may have been a refund, but just as well another way to pay, and the
 * record cannot tell which. A redrive therefore leaves the failure as it is.
 */
function hasReplacedFailure(task: TaskRecord): boolean {
  const steps = task.extra?.steps ?? noSteps
  const outcome = task.attempts.at(-1)?.outcome
  const hasThrown = outcome === 'FAILED_PERMANENT' || outcome === 'FAILED_RETRYABLE'
  if (!hasThrown || listStepsToRedrive(steps).length > 0) return false
  return steps.list.some((step) => wasCaught(steps, step))
}
