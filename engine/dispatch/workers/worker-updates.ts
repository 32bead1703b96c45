// Turns a worker gateway's request into commands, and their outcomes into the response. A request
// has session renewals, "touches" (an attempt's start, heartbeat or progress) and results. A
// webhook receiver that answered 202 and finishes later reports through the same path.
//   LEADER-7. A report is checked against the lease in the record (LEASE-4), whichever node
//       received it. A duplicate of a recorded report succeeds, so that reports can be retried.

import type { AttemptReport } from '#engine/delivery/attempt'
import { evaluateRetryRules } from '#engine/delivery/retry-rules'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import {
  type AttemptResult,
  backoffMs,
  type Command,
  countedAttempts,
  findNextOverrunPeriod,
  type Lease,
  limits,
  logBytes,
  type Machine,
  noSession,
  type Outcome,
  type TaskRecord,
  timeoutAtMs,
} from '#machine'
import { addTimeoutAdvice, buildAbandonedReport, buildTimeoutReport } from './attempt-timeouts.ts'
import { defaultRules, buildAttemptRules } from '../executors/retry-policy.ts'
import type { OverrunTally } from './overrun-tally.ts'
import type { UnreadableTasks } from './unreadable-tasks.ts'
import {
  type HeldTask,
  isWorkerSession,
  type ReportedTask,
  type TouchedTask,
  type TouchWorkAnswer,
  type TouchWorkRequest,
} from './work-calls.ts'
import { itemBytes } from '../pass/work-plan.ts'

interface PlannedTouch {
  readonly commands: readonly Command[]
  readonly bytes: number
  readonly answer: (outcomes: readonly Outcome[]) => TouchWorkAnswer
}

/** Builds the commands for the request's renewals, touches and results, in that order. */
export function planTouch(
  { sessions, touches, results }: TouchWorkRequest,
  of: {
    readonly machine: () => Machine
    readonly random: () => number
    readonly unreadable?: UnreadableTasks
    readonly overruns?: OverrunTally
    /** Called once for each lease that has ended after `heldMs` without a call of its handler. */
    readonly onNeverBegun?: (task: TaskRecord, heldMs: number) => void
  },
  asOfMs: number,
): PlannedTouch {
  const machine = of.machine()
  const commands: Command[] = sessions.map(({ id: sessionId, ttlMs }) => {
    const nodeId = machine.sessions.get(sessionId)?.nodeId
    if (ttlMs === undefined || nodeId === undefined) return { type: 'RenewSession', sessionId }
    return { type: 'OpenSession', sessionId, nodeId, ttlMs }
  })
  const pushPerSession = (
    sessionIds: readonly number[],
    of: (sessionId: number) => Command,
  ): number[] => sessionIds.map((sessionId) => commands.push(of(sessionId)) - 1)
  const touchedAt = touches.map((touched) => {
    const { token, started, progress, output, hasTimedOut, isStopping, isShared } = touched
    const { task, sessionIds } = resolveReportedLease(machine, touched)
    const marks = { hasTimedOut, overrunPeriod: touched.overrunPeriod, isStopping, isShared }
    const items = [{ task, token, started, progress, output, ...marks }]
    return pushPerSession(sessionIds, (sessionId) => ({ type: 'TouchLeases', sessionId, items }))
  })
  let bytes = commands.length * itemBytes
  for (const { output } of touches) bytes += logBytes(output)
  const neverBegun: { at: number; record: TaskRecord; heldMs: number }[] = []
  const reportedAt = results.map((reported, at) => {
    const { key, unreadable: versions } = reported
    const { sessionIds, task } = resolveReportedLease(machine, reported)
    const record = task === 0 ? undefined : machine.readTask(key)
    const isOver = record === undefined || record.state === 'CANCELLED'
    const late = isOver ? prepareLateSuccess(machine, reported) : undefined
    const hasRun = versions === undefined && reported.report.outcome !== 'NOT_SENT'
    if (hasRun) of.unreadable?.forget(task)
    if (!isOver && reported.report.outcome === 'SUCCEEDED')
      of.overruns?.noteSuccess(record, machine.level)
    if (record?.lease?.worker !== undefined && (!hasRun || isPutOffByWorker(reported.report)))
      neverBegun.push({ at, record, heldMs: asOfMs - record.lease.grantedAtMs })
    const givenBack =
      versions && !isOver && of.unreadable?.decide(record, reported.report, versions, asOfMs)
    const report = givenBack || reported.report
    const result = late ?? (record && buildWorkerResult(record, report, of.random(), asOfMs))
    const sent = result === undefined ? [] : [result]
    for (const { error, response } of sent) bytes += itemBytes + error.length + response.length
    return pushPerSession(sessionIds, (sessionId) => ({
      type: 'CompleteAttempts',
      sessionId,
      results: sent,
    }))
  })
  const answer = (outcomes: readonly Outcome[]): TouchWorkAnswer => {
    // Get the machine again, because a snapshot may have replaced it.
    const now = of.machine()
    const wasAccepted = (positions: readonly number[] = []): boolean =>
      positions.some((at) => {
        const outcome = outcomes[at]
        return outcome?.ok === true && (outcome.granted ?? []).length > 0
      })
    for (const { at, record, heldMs } of neverBegun)
      if (wasAccepted(reportedAt[at])) of.onNeverBegun?.(record, heldMs)
    return {
      tasks: [...touches, ...results].map(({ key }) => now.readTask(key)),
      sessions: sessions.map(({ id }, at) => ({
        isAlive: outcomes[at]?.ok === true,
        ttlMs: now.sessions.get(id)?.ttlMs ?? 0,
        leases: listSessionLeases(now, id),
      })),
      touches: touches.map((_, at) => wasAccepted(touchedAt[at])),
      results: results.map(
        (reported, at) =>
          wasAccepted(reportedAt[at]) || wasRecorded(now.readTask(reported.key), reported),
      ),
      clockMs: now.clockMs,
    }
  }
  return { commands, bytes, answer }
}

/**
 * Builds the leader's own request for the attempts whose time is up. An attempt that may overrun
 * keeps its lease, so that its retry does not overlap the handler (LEASE-10). The others end.
 */
export function buildTimeoutRequest(
  machine: Machine,
  over: readonly HeldTask[],
  { asOfMs, wallMs }: { readonly asOfMs: number; readonly wallMs: number },
): TouchWorkRequest {
  const [touches, results]: [TouchedTask[], ReportedTask[]] = [[], []]
  for (const held of over) {
    const task = machine.readTask(held.key)
    // An overrun only serves to delay the retry, and a cancelled task is never retried.
    if (task?.lease?.overrun === 'ALLOWED' && task.state !== 'CANCELLED')
      touches.push({ ...held, started: false, hasTimedOut: true })
    else if (task?.lease?.overrun === 'BEGUN') {
      const report = buildAbandonedReport(wallMs)
      const retryAtMs = asOfMs + computeShortestBackoffMs(task, report)
      const overrunPeriod = findNextOverrunPeriod(task, machine.level, retryAtMs)
      if (overrunPeriod === undefined) results.push({ ...held, report })
      else touches.push({ ...held, started: false, overrunPeriod })
    } else results.push({ ...held, report: buildTimeoutReport(wallMs) })
  }
  return { sessions: [], touches, results }
}

/** Returns Infinity if one of the task's retry rules ends it at this report. */
function computeShortestBackoffMs(task: TaskRecord, report: AttemptReport): number {
  const ruled = applyRetryRules(task, report)
  if (ruled.outcome !== report.outcome) return Infinity
  const after = { attempt: countedAttempts(task), jitter: 0, retryAfterMs: 0 }
  return ruled.backoffMs ?? backoffMs(task.definition.retry, after)
}

/** A handler's snooze restarts the task's age. A worker's own does not (CLIENT-31). */
function isPutOffByWorker({ outcome, agesAnew }: AttemptReport): boolean {
  return outcome === 'SNOOZED' && agesAnew !== true
}

/**
 * Finds the task number and the sessions under which to submit a report. The number is 0 if the
 * reporter holds no such lease.
 *
 * When a webhook's 202 response is recorded, the lease moves from the node's session to `noSession`
 * (LEASE-6). A fast receiver reports before that, and the 202 may then precede its report in the
 * same entry. So the report is tried under both sessions.
 */
function resolveReportedLease(
  machine: Machine,
  { key, token, byReceiver }: HeldTask,
): { readonly task: number; readonly sessionIds: readonly number[] } {
  const record = machine.readTask(key)
  const lease = record?.lease
  const isTheirs =
    lease?.token === token && isWorkerSession(lease.sessionId) !== (byReceiver === true)
  if (record === undefined || lease === undefined || !isTheirs) {
    return { task: 0, sessionIds: [noSession] }
  }
  const { sessionId } = lease
  const mayBeHandedOver = byReceiver === true && sessionId !== noSession
  return { task: record.number, sessionIds: mayBeHandedOver ? [sessionId, noSession] : [sessionId] }
}

/**
 * Builds the result for a success that arrives after its lease has ended (LEASE-9), or returns
 * undefined if it is not accepted. A worker must opt in with `acceptsLate`. Other workers
 * also report a success for a handler that returned early because it was asked to stop, and rely on
 * the shard to refuse it.
 */
function prepareLateSuccess(
  machine: Machine,
  { key, token, report, byReceiver }: ReportedTask,
): AttemptResult | undefined {
  if (report.outcome !== 'SUCCEEDED' || !(byReceiver === true || report.acceptsLate === true))
    return undefined
  const task = machine.readTask(key)
  const attempt = task?.attempts.find((one) => one.token === token)
  if (task === undefined || attempt === undefined) return undefined
  // A token is easy to guess, so a worker must not be able to report a webhook's attempt, nor a
  // receiver a worker's.
  if (isWorkerSession(attempt.sessionId) === (byReceiver === true)) return undefined
  return { ...report, task: task.number, token, jitter: 0, key }
}

function listSessionLeases(machine: Machine, sessionId: number): HeldTask[] {
  return machine.leasesOf(sessionId).map(({ key, token }) => ({ key, token }))
}

/**
 * Builds the result to record, with the timeout and the task's retry rules applied. `jitter`, in
 * [0, 65536), spreads the backoff.
 */
function buildWorkerResult(
  task: TaskRecord,
  reported: AttemptReport,
  jitter: number,
  asOfMs: number,
): AttemptResult {
  const { number, lease } = task
  const isWorkers = lease?.worker !== undefined
  const isLate = isWorkers && countsAsTimeout(lease, reported, asOfMs)
  const report = applyRetryRules(
    task,
    isLate ? buildTimeoutReport(reported.endedAtMs, reported) : reported,
  )
  // A worker's attempt counts from the grant: it starts at once, but reports that later or never.
  const begunMs = isWorkers ? undefined : lease?.startedAtMs
  const startedAtMs = begunMs ?? lease?.grantedAtMs ?? report.startedAtMs
  const error = addTimeoutAdvice(report.error, task)
  const result = { ...report, error, task: number, token: lease?.token ?? 0, startedAtMs, jitter }
  // Without steps there is nothing to wait for. Below their feature level, the flag would also get
  // the leader's whole entry refused.
  if (report.awaitsSteps === true && task.extra?.steps === undefined) {
    return { ...result, awaitsSteps: undefined, backoffMs: limits.wakeDelayMsPerCall }
  }
  if (report.backoffMs !== undefined || report.retryAfterMs <= limits.retryAfterMaxMs) return result
  // The state machine would cap this `retryAfterMs`, so pass the wait as an explicit backoff.
  const after = { attempt: countedAttempts(task), jitter, retryAfterMs: 0 }
  const policyMs = backoffMs(task.definition.retry, after)
  return { ...result, backoffMs: Math.max(policyMs, report.retryAfterMs) }
}

function countsAsTimeout(lease: Lease, report: AttemptReport, asOfMs: number): boolean {
  const { outcome } = report
  if (lease.overrun === 'BEGUN') {
    // The handler was asked to stop at its timeout, which can surface as any error, even a
    // permanent one.
    return outcome === 'SNOOZED' || report.details?.kind === 'WORKER'
  }
  // A handler that fails at its own timeout counts as timed out, even if its report arrives before
  // the leader notices. A handler that asks for a retry delay has ended by itself.
  const isPlain = outcome === 'FAILED_RETRYABLE' && report.retryAfterMs === 0
  return isPlain && asOfMs >= timeoutAtMs(lease)
}

function applyRetryRules(task: TaskRecord, report: AttemptReport): AttemptReport {
  if (report.outcome === 'NOT_SENT' || report.outcome === 'SNOOZED') return report
  if (report.outcome === 'ACCEPTED') return report
  try {
    return evaluateRetryRules(buildAttemptRules(decodeSpec(task.definition.spec)), report)
  } catch {
    // If the spec cannot be decoded, use the default rules.
    return evaluateRetryRules(defaultRules, report)
  }
}

/**
 * Returns whether the attempt already has this outcome, because the response to an earlier report
 * was lost. A task remembers only the last of its snoozed or released attempts.
 */
function wasRecorded(task: TaskRecord | undefined, reported: ReportedTask): boolean {
  const { token, report, unreadable } = reported
  const released = task?.extra?.released
  if (released?.token === token && unreadable !== undefined) return true
  if (released?.token === token) return released.outcome === report.outcome
  const attempt = task?.attempts.find((one) => one.token === token)
  if (task === undefined || attempt === undefined) return false
  return attempt.outcome === applyRetryRules(task, report).outcome
}
