// Converts the retry policy in a task's stored spec into the rules by which an executor classifies
// an attempt's result, with defaults filled in.

import type { AttemptReport } from '#engine/delivery/attempt'
import type { AttemptRules, RetryAction, RetryRule } from '#engine/delivery/retry-rules'
import { durationMs } from '#engine/kernel/wire-time'
import type { Spec, SpecRetry } from '#engine/shard/codec/task-spec'
import { isUndelivered } from '#engine/shard/task-output'
import { failureKinds, type TaskRecord } from '#machine'
import { apiLimits } from '#proto'

/** The actions, indexed by their number in sched.v1.RetryAction. UNSPECIFIED (0) means RETRY. */
const actions: readonly RetryAction[] = [
  'RETRY',
  'RETRY',
  'FAIL',
  'THROTTLE',
  'DISABLE_TARGET',
  'SUCCEED',
]

/** The rules for tasks without a retry policy. */
export const defaultRules: AttemptRules = {
  rules: [],
  honoursRetryAfter: true,
  retryAfterMaxMs: apiLimits.maxRetryAfterMsDefault,
  snoozeMaxMs: apiLimits.snoozeMsMax,
}

export function buildAttemptRules({ retryPolicy }: Spec): AttemptRules {
  if (retryPolicy === null || retryPolicy === undefined) return defaultRules
  const { ignoreRetryAfter, maxRetryAfter, rules } = retryPolicy
  const ownMaxMs = durationMs(maxRetryAfter)
  return {
    rules: rules.map(toRetryRule),
    honoursRetryAfter: !ignoreRetryAfter,
    retryAfterMaxMs: ownMaxMs ?? apiLimits.maxRetryAfterMsDefault,
    snoozeMaxMs: ownMaxMs ?? apiLimits.snoozeMsMax,
  }
}

function toRetryRule(rule: SpecRetry['rules'][number]): RetryRule {
  return {
    statuses: rule.httpStatuses.map(({ first, last }) => ({ first, last: last || first })),
    // The stored numbers are those of sched.v1.FailureKind.
    kinds: rule.kinds.map((code) => failureKinds[code] ?? 'NONE'),
    errorTypes: rule.errorTypes,
    action: actions[rule.action] ?? 'RETRY',
    backoffMs: durationMs(rule.backoff),
  }
}

/** The most times that the backoff doubles. The policy's maximum backoff usually caps it first. */
const doublingsMax = 16

/**
 * Lets an AT_MOST_ONCE task be retried if its request was never sent. The state machine ends such a
 * task at any failure, since it cannot know what the receiver saw. The executor therefore reports a
 * snooze instead: the attempt does not count, and only the maximum age ends the retries.
 */
export function snoozeIfUnsent(
  { definition, extra }: Pick<TaskRecord, 'definition' | 'extra'>,
  report: AttemptReport,
): AttemptReport {
  if (definition.guarantee !== 'AT_MOST_ONCE' || report.outcome !== 'FAILED_RETRYABLE') {
    return report
  }
  if (!isUndelivered(report.details?.kind)) return report
  const { minBackoffMs, maxBackoffMs } = definition.retry
  const waitMs = minBackoffMs * 2 ** Math.min(extra?.snoozeCount ?? 0, doublingsMax)
  return {
    ...report,
    outcome: 'SNOOZED',
    backoffMs: report.backoffMs ?? Math.min(waitMs, maxBackoffMs),
  }
}
