// The table of docs/guides/brokers.md: for each cause, the error and the decision about a retry.
// No row depends on the broker.

import assert from 'node:assert/strict'
import type { AttemptReport } from '#engine/delivery/attempt'
import { snoozeIfUnsent } from '#engine/dispatch/executors/retry-policy'
import type { TaskRecord } from '#machine'

const verdicts = {
  confirmed: /^SUCCEEDED NONE, not retried: $/,
  unreachable: /^FAILED_RETRYABLE CONNECT, always retried: never sent: /,
  postponed: /^SNOOZED NONE, always retried: never sent: /,
  denied: /^FAILED_RETRYABLE CONFIGURATION, always retried: never sent: .* denied access /,
  refused: /^FAILED_RETRYABLE BROKER, retried unless at most once: not taken: /,
  oversized: /^FAILED_PERMANENT BROKER, not retried: never sent: /,
  brokenOff: /^BROKEN_OFF CONNECT, retried unless at most once: outcome unknown: /,
  unanswered: /^TIMED_OUT TIMEOUT, retried unless at most once: outcome unknown: /,
  brokerError: /^BROKEN_OFF BROKER, retried unless at most once: outcome unknown: /,
} as const

export type Verdict = keyof typeof verdicts

const atMostOnceTask = {
  definition: { guarantee: 'AT_MOST_ONCE', retry: { minBackoffMs: 1, maxBackoffMs: 1 } },
} as TaskRecord

function describeRetry(report: AttemptReport): string {
  if (['SUCCEEDED', 'FAILED_PERMANENT'].includes(report.outcome)) return 'not retried'
  const { outcome } = snoozeIfUnsent(atMostOnceTask, report)
  return outcome === 'SNOOZED' ? 'always retried' : 'retried unless at most once'
}

/** Asserts that the report has one of these verdicts, and returns which. */
export function assertVerdict(report: AttemptReport, ...allowed: Verdict[]): Verdict {
  const { outcome, details, error } = report
  const text = `${outcome} ${details?.kind ?? 'NONE'}, ${describeRetry(report)}: ${error}`
  assert.equal(report.isUnconfirmed === true, error.startsWith('outcome unknown'), text)
  const found = allowed.find((verdict) => verdicts[verdict].test(text))
  return found ?? assert.fail(`expected ${allowed.join(' or ')}, but got ${text}`)
}
