// Ends an attempt when its result is reported or its lease is lost, and decides whether the task
// completes, fails or is retried. An executor is the node or worker that runs an attempt, and a
// receiver is the service that a webhook calls. Attempts begin in grants.ts.
//   ATTEMPT-2. An AT_MOST_ONCE task has at most one attempt; if its outcome is unknown, the task's
//       end reason says so.

import { assert } from '#base/assert'
import { pickAttemptFacts } from './attempt-facts.ts'
import { appendAttempt, cutResponse, replaceAttempt } from './attempt-list.ts'
import { cutText, mergeOutput } from './attempt-output.ts'
import { cancelIfAncestorCancelled, editBarrier, endWaitIfComplete } from '../groups/barriers.ts'
import { notifyFailure } from '../tasks/callbacks.ts'
import type {
  AttemptResult,
  CompleteAttempts,
  Outcome,
  SparedLeases,
  TouchedLease,
  TouchLeases,
} from '../command.ts'
import { hasFreeLoss, isInterruption, isLossExcused } from './interruptions.ts'
import { isCompletedBy, isKnownDone, maySucceedLate } from './late-success.ts'
import { noSession } from './leases.ts'
import { abandonedErrorType, addOverrunPeriod, neverOverlaps } from './overruns.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { failAbandonedGroups } from '../groups/open-groups.ts'
import type { AttemptRecord, EndReason, Lease, TaskRecord } from '../records/records.ts'
import { backoffMs, decideRetry, type RetryDecision } from './retry.ts'
import {
  addExtra,
  changeTask,
  dropLease,
  extendLease,
  markEnded,
  nowMs,
  ok,
  recordLateSuccess,
  type State,
} from '../state.ts'
import { decideIfKept } from '../tasks/dead-letters.ts'
import { markOthers } from '../tasks/lineage.ts'
import type { AttemptOutcome } from '../records/states.ts'
import { countedAttempts, dueAtMs, hasEnded } from '../tasks/task-rules.ts'
import { isSpared } from '../steps/debounced-jobs.ts'
import {
  adoptBackoffLimits,
  beginBackoffs,
  fitRetryToBackoffs,
  listBackoffs,
} from '../steps/step-backoffs.ts'
import { failExhaustedSteps } from '../steps/step-failures.ts'
import { computeWakeMs } from '../steps/step-waits.ts'
import { presentClockMs, presentMs } from '../timers/present.ts'
import { correctDueTimeIfAhead } from '../tasks/correct-due-time.ts'
import { buildKilledResult, buildUnreportedResult, deriveJitter } from './unreported-results.ts'

export function completeAttempts(state: State, command: CompleteAttempts): Outcome {
  const outcome = applyReports(state, command.sessionId, command.results, complete)
  for (const position of outcome.stale) {
    completeLate(state, command.results[position] as AttemptResult)
  }
  return outcome
}

export function touchLeases(state: State, command: TouchLeases): Outcome {
  return applyReports(state, command.sessionId, command.items, applyProgress)
}

/**
 * Applies each report whose session and fencing token match the task's current lease. The other
 * reports are returned as stale (LEASE-4).
 */
function applyReports<Report extends AttemptResult | TouchedLease>(
  state: State,
  sessionId: number,
  reports: readonly Report[],
  apply: (state: State, task: LeasedRecord, report: Report) => void,
): Outcome & { readonly stale: readonly number[] } {
  const granted: number[] = []
  const stale: number[] = []
  reports.forEach((report, position) => {
    const held = state.leases.get(report.task)
    const inForce = held?.sessionId === sessionId && held.token === report.token
    if (held === undefined || !inForce) {
      stale.push(position)
      return
    }
    const task = readLeasedTask(state, held.key)
    if (hasEnded(task)) {
      // The task was cancelled, and kept its lease while the handler was stopping. A result only
      // shows that the handler has now stopped, so the lease can end (LEASE-7).
      if ('outcome' in report) dropLease(state, task)
      stale.push(position)
      return
    }
    apply(state, task, report)
    granted.push(position)
  })
  return { ...ok(0), granted, stale }
}

function applyProgress(state: State, task: LeasedRecord, touched: TouchedLease): void {
  if (touched.isStopping === true && task.lease.isStopping !== true) {
    extendLease(state, task, { ...task.lease, isStopping: true })
  }
  if (
    touched.isShared === true &&
    task.lease.isShared !== true &&
    isRuleActive(state, 'sharedLossesAreFree')
  ) {
    extendLease(state, task, { ...task.lease, isShared: true })
  }
  const period = touched.hasTimedOut === true ? 1 : touched.overrunPeriod
  if (period !== undefined && addOverrunPeriod(state, task, period)) return
  const { lease } = task
  const { started, progress } = touched
  const starts = started && task.state === 'CLAIMED'
  const moves = progress !== undefined && progress !== lease.progress
  const output = mergeOutput(lease.output, touched)
  // A repeated report changes nothing.
  if (!starts && !moves && output === lease.output) return
  changeTask(state, task, starts ? 'RUNNING' : task.state, (t) => {
    const begun = starts ? { ...lease, startedAtMs: state.atMs } : lease
    const moved = moves ? { ...begun, progress: cutText(progress, limits.progressCharsMax) } : begun
    t.lease = output === lease.output ? moved : { ...moved, output }
  })
}

function complete(state: State, task: LeasedRecord, result: AttemptResult): void {
  correctDueTimeIfAhead(state, task)
  const { lease } = task
  const { outcome } = result
  if (outcome === 'ACCEPTED') {
    handOver(state, task, lease, result)
    return
  }
  const details = buildAttemptDetails(lease, result)
  const attempt: { -readonly [K in keyof AttemptRecord]: AttemptRecord[K] } = {
    attempt: lease.attempt,
    token: lease.token,
    sessionId: lease.sessionId,
    nodeId: lease.nodeId,
    startedAtMs: result.startedAtMs,
    endedAtMs: result.endedAtMs,
    outcome,
    status: result.status,
    error: cutText(result.error, limits.errorCharsMax),
    response: result.response,
  }
  if (details !== undefined) attempt.details = details
  if (lease.worker !== undefined) attempt.worker = lease.worker
  if (lease.progress || lease.output) Object.assign(attempt, pickHandlerOutput(state, lease))
  Object.assign(attempt, pickAttemptFacts(lease))
  if (outcome !== 'SUCCEEDED' && succeedByEarlierAttempt(state, task, attempt)) return
  switch (outcome) {
    case 'SUCCEEDED':
      succeed(state, task, attempt)
      return
    case 'FAILED_PERMANENT':
      endAttempt(state, task, attempt, { to: 'FAILED', reason: 'PERMANENT_ERROR' })
      return
    case 'TARGET_DISABLED':
      endAttempt(state, task, attempt, { to: 'FAILED', reason: 'TARGET_DISABLED' })
      return
    case 'FAILED_RETRYABLE':
    case 'THROTTLED':
      retryOrFail(state, task, attempt, decideAfterFailure(state, task, result, 'MAX_ATTEMPTS'))
      return
    case 'TIMED_OUT':
    case 'BROKEN_OFF':
      if (result.details?.errorType === abandonedErrorType && neverOverlaps(task, state.level)) {
        giveUpOnHandler(state, task, attempt)
      } else if (isInterruption(state, task, result)) {
        retryInterrupted(state, task, attempt, result.backoffMs)
      } else
        retryOrFail(
          state,
          task,
          attempt,
          decideAfterFailure(state, task, result, 'OUTCOME_UNKNOWN'),
        )
      return
    case 'NOT_SENT':
      release(state, task, attempt, { notBeforeMs: presentClockMs(state) })
      return
    case 'SNOOZED': {
      const { backoffMs: waitMs = 0, awaitsSteps } = result
      const notBeforeMs =
        awaitsSteps === true ? computeWakeMs(state, task) : presentClockMs(state) + waitMs
      release(state, task, attempt, { ...result, notBeforeMs })
    }
  }
}

/** Applies a result whose lease has ended. Only a success still has an effect (LEASE-9). */
function completeLate(state: State, result: AttemptResult): void {
  if (result.key === undefined || result.outcome !== 'SUCCEEDED') return
  const task = state.tasks.read(result.key)
  // If the key now belongs to a new task, nothing matches: tokens are never reused (LEASE-2).
  const attempt = task?.attempts.find(({ token }) => token === result.token)
  if (task === undefined || attempt === undefined || !maySucceedLate(attempt)) return
  const { lease } = task
  const counts = isCompletedBy(state, task, attempt)
  if (!counts || (lease === undefined && cancelIfAncestorCancelled(state, task))) {
    recordLateSuccess(state, task, attempt)
    decideIfKept(state, task)
    if (isKnownDone(task)) markOthers(state, task, 'settledBy')
    return
  }
  const { details: before, ...kept } = attempt
  const details = buildAttemptDetails(before ?? { grantedAtMs: attempt.startedAtMs }, result)
  const reported: AttemptRecord = {
    ...kept,
    ...(details && { details }),
    outcome: 'SUCCEEDED',
    endedAtMs: result.endedAtMs,
    status: result.status,
    error: '',
    response: result.response,
    lateSuccessAtMs: state.atMs,
  }
  const success = cutResponse(state, reported, limits.responseBytesMax)
  if (lease === undefined) return succeed(state, task, success)
  // Completing the task now would free its ordering key and its limits while an attempt still runs.
  recordLateSuccess(state, task, attempt)
  extendLease(state, task, { ...lease, earlierSuccess: success })
}

/**
 * Ends the attempt in flight, which has not succeeded, with the late success that its lease keeps.
 * Returns false and changes nothing if there is no such success (LEASE-9).
 */
function succeedByEarlierAttempt(state: State, task: LeasedRecord, failed: AttemptRecord): boolean {
  const success = task.lease.earlierSuccess
  if (success === undefined || !isCompletedBy(state, task, success)) return false
  succeed(state, task, success, failed)
  return true
}

/**
 * Records a success, and the later attempt that has `failed` if there is one. A task that has
 * started children does not complete until they have finished.
 */
function succeed(
  state: State,
  task: TaskRecord,
  attempt: AttemptRecord,
  failed?: AttemptRecord,
): void {
  const hasChildren = task.extra?.family?.started !== undefined
  changeTask(state, task, hasChildren ? 'PENDING' : 'COMPLETED', (t) => {
    if (failed !== undefined) appendAttempt(state, t, failed)
    if (attempt.lateSuccessAtMs === undefined) appendAttempt(state, t, attempt)
    else replaceAttempt(t, attempt)
    t.lease = undefined
    if (hasChildren) editBarrier(t, 'started', { state: 'SEALED', sinceMs: nowMs(state) })
    else markEnded(state, t, 'SUCCEEDED')
  })
  if (!hasChildren) return
  failAbandonedGroups(state, task, attempt.token)
  endWaitIfComplete(state, task)
  // A later run of the task's schedule is replacing it, so it must not keep waiting.
  if (!hasEnded(task) && task.extra?.isReplaced === true && task.origin !== undefined) {
    changeTask(state, task, 'CANCELLED', (t) => markEnded(state, t, 'REPLACED'))
  }
}

/**
 * Transfers the lease to a receiver that has accepted the attempt and will report its result later.
 * If the receiver accepts again, the deadline moves (LEASE-6).
 */
function handOver(state: State, task: TaskRecord, lease: Lease, result: AttemptResult): void {
  const deadlineMs = state.clockMs + (result.backoffMs ?? 0)
  const startedAtMs = lease.startedAtMs ?? result.startedAtMs
  changeTask(state, task, 'RUNNING', (t) => {
    t.lease = { ...lease, sessionId: noSession, deadlineMs, startedAtMs }
  })
}

function buildAttemptDetails(
  lease: Pick<Lease, 'grantedAtMs'>,
  result: AttemptResult,
): AttemptRecord['details'] {
  const { details, retryAfterMs } = result
  if (details === undefined) return undefined
  return { ...details, grantedAtMs: lease.grantedAtMs, retryAfterMs, nextAttemptAtMs: 0 }
}

/**
 * Requeues a task whose executor sent nothing or snoozed it. The attempt is not counted, even for
 * an AT_MOST_ONCE task, so the task can fail here only by exceeding its maximum age.
 */
function release(
  state: State,
  task: TaskRecord,
  attempt: AttemptRecord,
  next: { readonly notBeforeMs: number } & Pick<
    AttemptResult,
    'resetsAttempts' | 'agesAnew' | 'isUnread' | 'awaitsSteps'
  >,
): void {
  const goesOn = next.awaitsSteps === true && isSpared(state, task.extra?.sparedFromMs)
  // A job with a failing step awaits a retry, so it is shown, hurried and replaced as such.
  const hasBackoffs = listBackoffs(task.extra?.steps).length > 0
  const isFailing = next.awaitsSteps === true && hasBackoffs
  if (task.extra?.isReplaced === true && (isFailing || !goesOn)) {
    endAttempt(state, task, attempt, replaced)
    return
  }
  const uncounted = { ...task, attemptCount: task.attemptCount - 1 }
  if (next.agesAnew === true) addExtra(uncounted, { agesFromMs: next.notBeforeMs })
  const decision = decideRetry(uncounted, next.notBeforeMs)
  if (!decision.again) {
    endAttempt(state, task, attempt, { to: 'FAILED', reason: decision.reason })
    return
  }
  const isPending = attempt.outcome === 'NOT_SENT' && awaitsFirstStart(state, task)
  changeTask(state, task, isPending ? 'PENDING' : 'RETRYING', (t) => {
    t.attemptCount -= 1
    t.lease = undefined
    t.nextAttemptAtMs = isPending ? dueAtMs(t.definition) : decision.atMs
    const { token, outcome, worker } = attempt
    if (worker !== undefined && (outcome === 'SNOOZED' || outcome === 'NOT_SENT')) {
      addExtra(t, { released: { token, outcome } })
    }
    if (outcome === 'SNOOZED') keepFirstStart(state, t, attempt)
    if (outcome === 'SNOOZED') addExtra(t, { snoozeCount: (t.extra?.snoozeCount ?? 0) + 1 })
    if (outcome === 'SNOOZED') keepSnoozedLog(state, t, attempt)
    if (next.isUnread === true) {
      const count = (t.extra?.unread?.count ?? 0) + 1
      addExtra(t, { unread: { count, token, error: attempt.error } })
    }
    if (next.resetsAttempts === true) addExtra(t, { attemptsBefore: t.attemptCount })
    if (next.agesAnew === true)
      addExtra(t, { agesFromMs: isFailing ? presentMs(state) : next.notBeforeMs })
    if (isFailing) adoptBackoffLimits(state, t)
    // A snooze that keeps the age stands in for a retry, for example after a refused connection.
    // Beside a failing step it is marked too, because the end of a call would cut it short.
    const isMarked = next.agesAnew === true || (outcome === 'SNOOZED' && hasBackoffs)
    if (isMarked && !isFailing && isRuleActive(state, 'snoozesAreMarked')) {
      addExtra(t, { snoozeKind: next.awaitsSteps === true ? 'STEPS' : 'DELAY' })
    }
  })
}

/** Keeps the start time of a task that snoozes when it first runs. Call it inside `changeTask`. */
function keepFirstStart(state: State, task: TaskRecord, snoozed: AttemptRecord): void {
  const isFirst = task.attempts.length === 0 && (task.extra?.snoozeCount ?? 0) === 0
  if (isFirst && isRuleActive(state, 'attemptsKeepFacts')) {
    addExtra(task, { firstStartMs: snoozed.startedAtMs })
  }
}

/** Keeps the log of an attempt that has snoozed, if it has one. Call it inside `changeTask`. */
function keepSnoozedLog(state: State, task: TaskRecord, snoozed: AttemptRecord): void {
  const { attempt, token, output } = snoozed
  if (output === undefined || output.log.length === 0) return
  if (isRuleActive(state, 'snoozesKeepLogs'))
    addExtra(task, { snoozed: { attempt, token, output } })
}

/**
 * Returns whether the task's start deadline applies again if its current attempt was never sent.
 */
function awaitsFirstStart(state: State, { definition, attemptCount, extra }: TaskRecord): boolean {
  const isFirst = attemptCount === 1 && (extra?.snoozeCount ?? 0) === 0
  return (
    isFirst && definition.startDeadlineMs > 0 && isRuleActive(state, 'deadlinesOutlastReleases')
  )
}

function decideAfterFailure(
  state: State,
  task: TaskRecord,
  result: AttemptResult,
  ifOnce: EndReason,
): RetryDecision {
  const { guarantee, retry } = task.definition
  if (guarantee === 'AT_MOST_ONCE') return { again: false, reason: ifOnce }
  const { jitter, retryAfterMs } = result
  const attempt = countedAttempts(task)
  const waitMs = result.backoffMs ?? backoffMs(retry, { attempt, jitter, retryAfterMs })
  return decideRetry(task, presentClockMs(state) + waitMs)
}

/**
 * Ends a lease that has reached its deadline. If `spared` covers the lease, it is extended instead,
 * because an election or a stall has kept its executor from reporting.
 */
export function expireLease(state: State, key: string, spared?: SparedLeases): void {
  const task = readLeasedTask(state, key)
  if (spared !== undefined && task.lease.token <= spared.token && spared.untilMs > state.clockMs) {
    extendLease(state, task, { ...task.lease, deadlineMs: spared.untilMs })
  } else loseLease(state, key)
}

/**
 * Ends a lease whose executor is gone or has not reported by the deadline. The attempt's outcome is
 * unknown, unless the entry being applied also carries its success.
 */
export function loseLease(state: State, key: string): void {
  const task = readLeasedTask(state, key)
  correctDueTimeIfAhead(state, task)
  const { lease } = task
  const success = isRuleActive(state, 'successesPrecedeExpiry')
    ? state.successes.find(task.number, lease)
    : undefined
  if (hasEnded(task)) dropLease(state, task)
  else if (success !== undefined) complete(state, task, success)
  else if (lease.sessionId === noSession)
    complete(state, task, buildUnreportedResult(state, task, lease))
  else if (lease.isStopping === true) complete(state, task, buildKilledResult(state, task, lease))
  else {
    const decision = decideAfterUnknownOutcome(
      task,
      presentClockMs(state) + waitAfterLossMs(state, task),
    )
    const error = isRuleActive(state, 'lossesAreExplained') ? describeLostLease(lease) : ''
    const lost = { ...buildUnreportedAttempt(state, lease, 'LEASE_EXPIRED'), error }
    if (succeedByEarlierAttempt(state, task, lost)) return
    if (isLossExcused(state, task)) retryInterrupted(state, task, lost)
    else retryOrFail(state, task, lost, decision)
  }
}

function describeLostLease({ worker }: Lease): string {
  const executor = worker === undefined ? 'node' : 'worker'
  return `outcome unknown: its ${executor} fell silent; it may have crashed, hung or been cut off`
}

/**
 * Computes the retry delay after a lost lease. The first loss is blamed on the executor, so the
 * task is retried at once. After a second loss in a row the task itself may be crashing its
 * workers, so it backs off.
 */
function waitAfterLossMs(state: State, task: LeasedRecord): number {
  const attempt = countedAttempts(task)
  // The first loss was not counted (ATTEMPT-8).
  const isRetry = attempt > 1 || hasFreeLoss(state, task)
  const isAgain = isRetry && task.attempts.at(-1)?.outcome === 'LEASE_EXPIRED'
  if (!isAgain || task.lease.worker === undefined || !isRuleActive(state, 'lossesBackOff')) return 0
  return backoffMs(task.definition.retry, { attempt, jitter: deriveJitter(task), retryAfterMs: 0 })
}

function decideAfterUnknownOutcome(task: TaskRecord, notBeforeMs: number): RetryDecision {
  const isOnce = task.definition.guarantee === 'AT_MOST_ONCE'
  return isOnce ? { again: false, reason: 'OUTCOME_UNKNOWN' } : decideRetry(task, notBeforeMs)
}

/** Records an attempt without counting it against the retry policy, and retries (ATTEMPT-4). */
function retryInterrupted(
  state: State,
  task: TaskRecord,
  attempt: AttemptRecord,
  waitMs = 0,
): void {
  const uncounted = { attemptsBefore: (task.extra?.attemptsBefore ?? 0) + 1 }
  const excused = { ...task }
  addExtra(excused, uncounted)
  const decision = decideAfterUnknownOutcome(excused, presentClockMs(state) + waitMs)
  if (!decision.again || task.extra?.isReplaced === true) {
    retryOrFail(state, task, attempt, decision)
    return
  }
  changeTask(state, task, 'RETRYING', (t) => {
    scheduleRetry(state, t, attempt, decision.atMs)
    addExtra(t, uncounted)
  })
}

function retryOrFail(
  state: State,
  task: TaskRecord,
  attempt: AttemptRecord,
  decision: RetryDecision,
): void {
  if (task.extra?.isReplaced === true) {
    endAttempt(state, task, attempt, replaced)
    return
  }
  if (!decision.again) {
    endAttempt(state, task, attempt, { to: 'FAILED', reason: decision.reason })
    return
  }
  const atMs = fitRetryToBackoffs(state, task, attempt, decision.atMs)
  changeTask(state, task, 'RETRYING', (t) => {
    scheduleRetry(state, t, attempt, atMs)
    if (beginBackoffs(state, t, attempt, atMs))
      t.nextAttemptAtMs = Math.max(computeWakeMs(state, t), dueAtMs(t.definition))
  })
  notifyFailure(state, task)
}

/** Records the attempt, drops the lease and sets the retry time. Call it inside `changeTask`. */
function scheduleRetry(state: State, task: TaskRecord, attempt: AttemptRecord, atMs: number): void {
  const { details } = attempt
  const timed = details === undefined ? undefined : { ...details, nextAttemptAtMs: atMs }
  appendAttempt(state, task, timed === undefined ? attempt : { ...attempt, details: timed })
  task.lease = undefined
  task.nextAttemptAtMs = atMs
}

interface AttemptEnd {
  readonly to: 'FAILED' | 'CANCELLED'
  readonly reason: EndReason
}

/**
 * The end of a task that is being replaced by a later one and whose last attempt did not succeed.
 */
const replaced: AttemptEnd = { to: 'CANCELLED', reason: 'REPLACED' }

function endAttempt(state: State, task: TaskRecord, attempt: AttemptRecord, end: AttemptEnd): void {
  if (end.to === 'FAILED' && failStepsInstead(state, task, attempt)) return
  endTask(state, task, attempt, end)
}

function endTask(state: State, task: TaskRecord, attempt: AttemptRecord, end: AttemptEnd): void {
  changeTask(state, task, end.to, (t) => {
    appendAttempt(state, t, attempt)
    t.lease = undefined
    markEnded(state, t, end.reason)
  })
  const counts = attempt.outcome !== 'NOT_SENT' && attempt.outcome !== 'SNOOZED'
  if (counts) notifyFailure(state, task)
}

/**
 * Ends a task whose handler is still running, and may yet succeed. Not even a step that has failed
 * in this attempt makes the job run again, because it would run beside that handler (LEASE-12).
 */
function giveUpOnHandler(state: State, task: TaskRecord, attempt: AttemptRecord): void {
  const isReplaced = task.extra?.isReplaced === true
  endTask(state, task, attempt, isReplaced ? replaced : { to: 'FAILED', reason: 'OUTCOME_UNKNOWN' })
}

/** Runs the handler again if it is only a step that has no retry left (STEP-3). */
function failStepsInstead(state: State, task: TaskRecord, attempt: AttemptRecord): boolean {
  const steps = task.extra?.steps && failExhaustedSteps(task.extra.steps, attempt)
  if (steps === undefined || task.extra?.isReplaced === true) return false
  const atMs = Math.max(presentMs(state), dueAtMs(task.definition))
  changeTask(state, task, 'RETRYING', (t) => {
    scheduleRetry(state, t, attempt, atMs)
    addExtra(t, { steps, attemptsBefore: t.attemptCount, agesFromMs: atMs, snoozeKind: 'STEPS' })
  })
  notifyFailure(state, task)
  return true
}

/** Builds the record of an attempt that ended without a reported result. */
export function buildUnreportedAttempt(
  state: State,
  lease: Lease,
  outcome: AttemptOutcome,
): AttemptRecord {
  return {
    attempt: lease.attempt,
    token: lease.token,
    sessionId: lease.sessionId,
    nodeId: lease.nodeId,
    startedAtMs: lease.grantedAtMs,
    endedAtMs: state.atMs,
    outcome,
    status: 0,
    error: '',
    response: new Uint8Array(0),
    ...(lease.worker === undefined ? {} : { worker: lease.worker }),
    ...pickHandlerOutput(state, lease),
    ...pickAttemptFacts(lease),
  }
}

/** Returns the handler's progress and output, which the attempt's record keeps for any outcome. */
function pickHandlerOutput(state: State, lease: Lease): Pick<AttemptRecord, 'progress' | 'output'> {
  const { progress, output } = lease
  const keepsProgress = Boolean(progress) && isRuleActive(state, 'attemptsKeepProgress')
  return { ...(keepsProgress && { progress }), ...(output && { output }) }
}

type LeasedRecord = TaskRecord & { readonly lease: Lease }

function readLeasedTask(state: State, key: string): LeasedRecord {
  const task = state.tasks.read(key)
  assert(task?.lease !== undefined, 'LEASE-5: an indexed lease is in its task', key)
  return task as LeasedRecord
}
