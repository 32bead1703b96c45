// Converts a worker's results, or the loss of its attempt, to the AttemptReport that the shard
// expects. Webhook and broker attempts are reported in the same form.

import type { AttemptReport } from '#engine/delivery/attempt'
import type { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import { buildTimeoutReport } from '#engine/dispatch/workers/attempt-timeouts'
import { restartedWorkerError } from '#machine'
import { apiLimits } from '#proto'
import type { RequestOf } from '#engine/api/request/methods'

type WireCompleted = Partial<NonNullable<RequestOf<'CompleteTask'>['completed']>>
type WireFailed = Partial<NonNullable<RequestOf<'FailTask'>['failed']>>
type WireSnoozed = Partial<NonNullable<RequestOf<'SnoozeTask'>['snoozed']>>

/** The maximum length of an error type, which retry rules can match. */
const errorTypeCharsMax = 128
/** The maximum size of a stored stack trace. */
const stackBytesMax = 8 * 1024
/** The shortest and longest time by which a worker may postpone a task. */
const snoozeMsMin = 1_000
const snoozeMsMax = 366 * 86_400_000
const cutNote = 'retry_after was cut to 366 days'

const nothing = new Uint8Array(0)

function buildBaseReport(nowMs: number): Omit<AttemptReport, 'outcome'> {
  const empty = { status: 0, error: '', response: nothing, retryAfterMs: 0 }
  return { ...empty, startedAtMs: nowMs, endedAtMs: nowMs }
}

/** Reports a success. An oversized result is truncated, not rejected, since the work is done. */
export function buildSuccessReport(report: WireCompleted, nowMs: number): AttemptReport {
  const { data = nothing, contentType = '', truncated = false } = report
  const max = apiLimits.responseBytesMax
  const unnamedType = data.length > 0 ? 'application/json' : ''
  const details = {
    kind: 'NONE',
    errorType: '',
    truncated: truncated || data.length > max,
    contentType: contentType.slice(0, apiLimits.contentTypeCharsMax) || unnamedType,
  } as const
  const response = data.subarray(0, max)
  const acceptsLate = report.acceptLate === true
  return { ...buildBaseReport(nowMs), outcome: 'SUCCEEDED', response, details, acceptsLate }
}

export function buildFailureReport(
  report: WireFailed,
  v: Violations,
  nowMs: number,
): AttemptReport {
  const { message = '', stack = '', retryAfter } = report
  const permanent = report.permanent === true || report.unreadable === true
  const errorType = (report.errorType ?? '').slice(0, errorTypeCharsMax)
  const askedMs = durationMs(retryAfter) ?? 0
  if (!(askedMs >= 0)) v.add('failed.retry_after', 'must not be negative')
  const retryAfterMs = Math.min(askedMs, snoozeMsMax)
  if ((report.interrupted || report.leaseLost) && !permanent)
    return { ...buildInterruptedReport(report, nowMs), retryAfterMs }
  const text = message === '' ? 'the worker reported a failure without a message' : message
  const bytes = Buffer.from(stack)
  const failure: AttemptReport = {
    ...buildBaseReport(nowMs),
    outcome: permanent ? 'FAILED_PERMANENT' : 'FAILED_RETRYABLE',
    // An excessive retry_after is capped and noted. Rejecting the report would make the task retry
    // at once instead.
    error: askedMs > snoozeMsMax ? `(${cutNote}) ${text}` : text,
    response: bytes.subarray(0, stackBytesMax),
    retryAfterMs,
    details: {
      kind: 'WORKER',
      errorType,
      truncated: bytes.length > stackBytesMax,
      contentType: stack === '' ? '' : 'text/plain',
    },
  }
  return report.timedOut && !permanent ? buildTimeoutReport(nowMs, failure) : failure
}

export function buildSnoozeReport(
  report: WireSnoozed,
  v: Violations,
  nowMs: number,
): AttemptReport {
  const delayMs = durationMs(report.delay)
  const untilMs = timestampMs(report.until)
  if (report.awaitsSteps === true) {
    if ((delayMs ?? untilMs) !== undefined) v.add('snoozed.awaits_steps', 'takes no delay or until')
    return buildSuspensionReport(nowMs)
  }
  if ((delayMs === undefined) === (untilMs === undefined)) {
    v.add('snoozed.delay', 'give delay or until, one of them')
  }
  const backoffMs = delayMs ?? Math.max(snoozeMsMin, (untilMs ?? 0) - nowMs)
  if (!(backoffMs >= snoozeMsMin && backoffMs <= snoozeMsMax)) {
    const field = delayMs === undefined ? 'snoozed.until' : 'snoozed.delay'
    v.add(field, 'must be 1 second to 366 days from now')
  }
  return {
    ...buildBaseReport(nowMs),
    outcome: 'SNOOZED',
    backoffMs,
    resetsAttempts: report.resetAttempts === true,
    ...(report.keepAge !== true && { agesAnew: true }),
  }
}

function buildSuspensionReport(nowMs: number): AttemptReport {
  const renewals = { resetsAttempts: true, agesAnew: true }
  return { ...buildBaseReport(nowMs), ...renewals, outcome: 'SNOOZED', awaitsSteps: true }
}

/** Reports that a webhook's receiver is still working, and will report within `withinMs`. */
export function buildAcceptedReport(nowMs: number, withinMs: number): AttemptReport {
  return { ...buildBaseReport(nowMs), outcome: 'ACCEPTED', backoffMs: withinMs }
}

/** Reports that the attempt ended without its handler ever being called. */
export function buildNotStartedReport(nowMs: number, why: string): AttemptReport {
  return { ...buildBaseReport(nowMs), outcome: 'NOT_SENT', error: `never begun: ${why}` }
}

/** Reports an unknown outcome, because the worker reconnected without this lease. */
export function buildLostLeaseReport(nowMs: number): AttemptReport {
  const error = restartedWorkerError
  return { ...buildBaseReport(nowMs), outcome: 'BROKEN_OFF', error, details: lostDetails }
}

/** Reports that the worker has interrupted the handler, which may have done some work. */
function buildInterruptedReport(failed: WireFailed, nowMs: number): AttemptReport {
  const { message = '', leaseLost = false } = failed
  const why = leaseLost ? 'the worker could not renew its lease' : 'the worker stops'
  const error = `outcome unknown: cut off, since ${why}${message && `: ${message}`}`
  const report = {
    outcome: 'BROKEN_OFF',
    error,
    details: lostDetails,
    // A lost lease must count below its feature level, where `isLeaseLost` is dropped.
    ...(leaseLost ? { isLeaseLost: true } : { isInterrupted: true }),
  } as const
  return { ...buildBaseReport(nowMs), ...report }
}

const lostDetails = {
  kind: 'LEASE_LOST',
  errorType: '',
  contentType: '',
  truncated: false,
} as const
