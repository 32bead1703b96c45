// What never left its executor is tried again, whatever the task's guarantee is.
// Owns: AT_MOST_ONCE tasks that nothing was sent of.  Does not: judge answers (retry-rules.ts).
// The machine ends such a task at any failure: it can not tell one that the receiver has seen from
// one that it has not. So its executor puts it off instead, and the attempt does not count; only
// the task's age ends that.

import type { AttemptReport } from '#engine/delivery/attempt'
import type { TaskRecord } from '#machine'

/** Doublings of the wait; the policy's longest wait bounds it before. */
const doublingsMax = 16

/** Failures of the way to the receiver: what may be retried after one of these was not sent. */
const unsentKinds: readonly unknown[] = ['CONNECT', 'DNS', 'TLS', 'BLOCKED', 'CONFIGURATION']

export function putOffIfUnsent(
  { definition, extra }: Pick<TaskRecord, 'definition' | 'extra'>,
  report: AttemptReport,
): AttemptReport {
  if (definition.guarantee !== 'AT_MOST_ONCE' || report.outcome !== 'FAILED_RETRYABLE') {
    return report
  }
  if (!unsentKinds.includes(report.details?.kind)) return report
  const { minBackoffMs, maxBackoffMs } = definition.retry
  const waitMs = minBackoffMs * 2 ** Math.min(extra?.snoozeCount ?? 0, doublingsMax)
  return {
    ...report,
    outcome: 'SNOOZED',
    backoffMs: report.backoffMs ?? Math.min(waitMs, maxBackoffMs),
  }
}
