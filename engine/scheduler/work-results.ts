// What a worker says of an attempt as what the shard is told.
// Owns: the judgement by the task's own rules, and what a repeated report is.

import type { AttemptReport } from '#engine/delivery/attempt'
import { judge } from '#engine/delivery/retry-rules'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import type { AttemptResult, TaskRecord } from '#machine'
import { plainRules, rulesOf } from './rules-of.ts'

/** `jitter` in [0, 65536): spreads the backoff. */
export function resultOf(task: TaskRecord, told: AttemptReport, jitter: number): AttemptResult {
  const report = judged(task, told)
  return {
    task: task.number,
    token: task.lease?.token ?? 0,
    outcome: report.outcome,
    status: report.status,
    error: report.error,
    response: report.response,
    startedAtMs: task.lease?.startedAtMs ?? task.lease?.grantedAtMs ?? report.startedAtMs,
    endedAtMs: report.endedAtMs,
    retryAfterMs: report.retryAfterMs,
    jitter,
    ...(report.details === undefined ? {} : { details: report.details }),
    ...(report.backoffMs === undefined ? {} : { backoffMs: report.backoffMs }),
    ...(report.resetsAttempts === true ? { resetsAttempts: true } : {}),
    ...(report.agesAnew === true ? { agesAnew: true } : {}),
  }
}

function judged(task: TaskRecord, report: AttemptReport): AttemptReport {
  if (report.outcome === 'NOT_SENT' || report.outcome === 'SNOOZED') return report
  if (report.outcome === 'ACCEPTED') return report
  try {
    const spec = decodeSpec(task.definition.spec)
    return judge(spec.retryPolicy ? rulesOf(spec) : plainRules, report)
  } catch {
    // Words that can not be read here have no rules.
    return judge(plainRules, report)
  }
}

/**
 * The attempt has this very end already: the answer to a report before was lost. Of those that were
 * put off or given back only the last is known.
 */
export function wasRecorded(
  task: TaskRecord | undefined,
  token: number,
  report: AttemptReport,
): boolean {
  const undone = task?.extra?.undone
  if (undone?.token === token) return undone.outcome === report.outcome
  const attempt = task?.attempts.find((one) => one.token === token)
  if (task === undefined || attempt === undefined) return false
  return attempt.outcome === judged(task, report).outcome
}
