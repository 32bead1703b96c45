// Classifies an attempt's result, first by the task's own retry rules and then by the defaults.
//   DELIVERY-7. A rule may end a task whose attempt has an unknown outcome. A rule that asks for a
//       retry leaves the outcome unknown, so that an AT_MOST_ONCE task is not repeated.

import {
  backoffMs as computeBackoffMs,
  countedAttempts,
  type FailureKind,
  type ResultDetails,
  type TaskRecord,
} from '#machine'
import { isUndelivered } from '#engine/shard/task-output'
import type { AttemptReport } from './attempt.ts'
import { isStaleConnection } from './failures.ts'

export type RetryAction = 'RETRY' | 'FAIL' | 'THROTTLE' | 'DISABLE_TARGET' | 'SUCCEED'

export interface RetryRule {
  /** Ranges of HTTP statuses. Both ends of a range are included. */
  readonly statuses: readonly { readonly first: number; readonly last: number }[]
  readonly kinds: readonly FailureKind[]
  readonly errorTypes: readonly string[]
  readonly action: RetryAction
  /** Overrides the computed backoff. */
  readonly backoffMs: number | undefined
}

export interface AttemptRules {
  readonly rules: readonly RetryRule[]
  readonly honoursRetryAfter: boolean
  /** The longest delay that a response may request. */
  readonly retryAfterMaxMs: number
  /** The longest snooze that a response may request. */
  readonly snoozeMaxMs: number
}

/** Statuses that throttle the whole host, unless a rule overrides them. */
const throttling: readonly number[] = [429, 502, 503, 504]
const gone = 410

/** Applies the retry rules to a report, and returns the report that is to be stored. */
export function evaluateRetryRules(
  policy: AttemptRules,
  report: AttemptReport,
  { isRetryLast = false }: { readonly isRetryLast?: boolean } = {},
): AttemptReport {
  // The attempt never started, or is still running.
  if (report.outcome === 'NOT_SENT' || report.outcome === 'ACCEPTED') return report
  // A shutdown or a lost lease interrupted the attempt. The target has not failed, so no rule
  // applies. A lost lease may count as an attempt all the same, and then gets the usual backoff.
  if (report.isLeaseLost === true && report.retryAfterMs === 0) return report
  if (report.isInterrupted === true || report.isLeaseLost === true) {
    return { ...report, backoffMs: report.retryAfterMs }
  }
  const rule = findRule(policy.rules, report)
  const requested = capRequestedDelayMs(report, policy)
  const capped = requested === report.retryAfterMs ? report : { ...report, retryAfterMs: requested }
  if (rule === undefined) {
    const { snoozeMs = 0 } = policy.honoursRetryAfter ? report : {}
    if (snoozeMs > 0) return toSnoozed(report, Math.min(snoozeMs, policy.snoozeMaxMs))
    // A receiver that is restarting looks like a stale connection (REUSE-5). It may not be ready
    // for an immediate retry, so the last one waits for its backoff.
    if (isStaleConnection(report) && !isRetryLast) return { ...capped, backoffMs: 0 }
    return applyDefaultRules(capped)
  }
  const judged = withAction(capped, rule.action)
  return rule.backoffMs === undefined ? judged : { ...judged, backoffMs: rule.backoffMs }
}

/**
 * Gives a task back the wait that it skipped after a stale connection, if its immediate retry could
 * not connect (REUSE-5). The receiver has then crashed, and not merely closed an idle connection.
 * If that retry counted, an outage of one second would cost two attempts, and the longer second
 * wait. So it is reported as a snooze. `task` holds the retry's lease.
 */
export function restoreSkippedWait(
  task: TaskRecord,
  report: AttemptReport,
  { rules, drawJitter }: { readonly rules: AttemptRules; readonly drawJitter: () => number },
): AttemptReport {
  if (report.outcome !== 'FAILED_RETRYABLE' || !isUndelivered(report.details?.kind)) return report
  if (!isImmediateRetry(task, rules)) return report
  const stale = { attempt: countedAttempts(task) - 1, jitter: drawJitter(), retryAfterMs: 0 }
  const waitMs = report.backoffMs ?? computeBackoffMs(task.definition.retry, stale)
  return waitMs === 0 ? report : { ...report, outcome: 'SNOOZED', backoffMs: waitMs }
}

/** Returns whether the task's attempt has skipped its backoff because of a stale connection. */
function isImmediateRetry(task: TaskRecord, { rules }: AttemptRules): boolean {
  const stale = task.attempts.at(-1)
  if (stale === undefined || !isStaleConnection(stale)) return false
  if (rules.some((rule) => matches(rule, stale))) return false
  // The first attempt after a redrive has skipped nothing, and the last one has had its backoff.
  const count = countedAttempts(task)
  if (count <= 1 || count === task.definition.retry.maxAttempts) return false
  // A snooze leaves no record, so the stale attempt is still the last one after the restored wait.
  // If the task has ever snoozed, only the due time tells the two retries apart.
  return !task.extra?.snoozeCount || task.lease?.dueMs === stale.details?.nextAttemptAtMs
}

/** Returns whether a rule could end a task whose request got no response. */
export function mayEndUnanswered({ rules }: AttemptRules): boolean {
  return rules.some(
    ({ kinds, action }) =>
      action !== 'RETRY' &&
      action !== 'THROTTLE' &&
      (kinds.includes('CONNECT') || kinds.includes('TIMEOUT')),
  )
}

/**
 * Returns the retry delay that the response asked for, within the policy's cap. The cap does not
 * apply to a worker, because it belongs to the task's owner.
 */
function capRequestedDelayMs(
  { retryAfterMs, details }: AttemptReport,
  { honoursRetryAfter, retryAfterMaxMs }: AttemptRules,
): number {
  if (details?.kind === 'WORKER') return retryAfterMs
  return honoursRetryAfter ? Math.min(retryAfterMs, retryAfterMaxMs) : 0
}

/**
 * A message that was sent and not confirmed may have the kind CONNECT or TIMEOUT. Unless a rule
 * names that kind, one for BROKER applies, because users write it to prevent a second copy.
 */
function findRule(rules: readonly RetryRule[], report: AttemptReport): RetryRule | undefined {
  const exact = rules.find((rule) => matches(rule, report))
  if (exact !== undefined || report.isUnconfirmed !== true) return exact
  return rules.find(({ kinds }) => kinds.includes('BROKER'))
}

function matches(
  rule: RetryRule,
  { status, details }: { readonly status: number; readonly details?: ResultDetails | undefined },
): boolean {
  if (status > 0 && rule.statuses.some(({ first, last }) => status >= first && status <= last)) {
    return true
  }
  if (details === undefined) return false
  return rule.kinds.includes(details.kind) || rule.errorTypes.includes(details.errorType)
}

/** A snooze is not a failure and does not count as an attempt. */
function toSnoozed(report: AttemptReport, backoffMs: number): AttemptReport {
  return { ...report, outcome: 'SNOOZED', backoffMs, agesAnew: true }
}

function applyDefaultRules(report: AttemptReport): AttemptReport {
  const { outcome, status } = report
  if (outcome === 'FAILED_RETRYABLE' && throttling.includes(status)) {
    return { ...report, outcome: 'THROTTLED' }
  }
  if (outcome === 'FAILED_PERMANENT' && status === gone) {
    return { ...report, outcome: 'TARGET_DISABLED' }
  }
  return report
}

function withAction(report: AttemptReport, action: RetryAction): AttemptReport {
  const isUnknown = report.outcome === 'TIMED_OUT' || report.outcome === 'BROKEN_OFF'
  switch (action) {
    case 'SUCCEED':
      return { ...report, outcome: 'SUCCEEDED', error: '' }
    case 'FAIL':
      return { ...report, outcome: 'FAILED_PERMANENT', error: ensureErrorMessage(report) }
    case 'DISABLE_TARGET':
      return { ...report, outcome: 'TARGET_DISABLED', error: ensureErrorMessage(report) }
    case 'RETRY':
    case 'THROTTLE':
      if (isUnknown) return report
      return {
        ...report,
        outcome: action === 'RETRY' ? 'FAILED_RETRYABLE' : 'THROTTLED',
        error: ensureErrorMessage(report),
      }
  }
}

/**
 * Returns the report's error message, or makes one for a successful status that a rule has turned
 * into a failure.
 */
function ensureErrorMessage({ error, status }: AttemptReport): string {
  return error === ''
    ? `the receiver answered ${status}, which a retry rule treats as a failure`
    : error
}
