// Warns about queue options that have no effect because of another option.

import { Violations } from '#engine/kernel/violations'
import { durationMs } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import { parseRetryPolicy } from '../request/retry-input.ts'
import { unusedOptionWarning, type Warning } from '../request/warnings.ts'
import { ageWarnings } from '../tasks/input/task-warnings.ts'

type Queue = MessageOutputs['Queue']

/** Returns the warnings for a queue that has already passed validation. */
export function queueWarnings(queue: Queue): Warning[] {
  const context = { violations: new Violations(), path: 'queue.', nowMs: 0 }
  const retry = parseRetryPolicy(queue.retryPolicy, context)
  const warnings = ageWarnings('queue.', queue, retry, durationMs(queue.attemptTimeout) ?? 0)
  const { rateLimit, defaultKeyLimit, deadLetterPolicy: dead } = queue
  for (const [name, limit] of Object.entries({
    rate_limit: rateLimit,
    default_key_limit: defaultKeyLimit,
  })) {
    if (limit === null || limit.maxBurstSize === 0 || limit.maxDispatchesPerSecond > 0) continue
    warnings.push(
      unusedOptionWarning(
        `queue.${name}.max_burst_size`,
        'without max_dispatches_per_second; set it',
      ),
    )
  }
  if (dead?.disabled === true && dead.retention !== null) {
    const why = 'while dead letters are disabled, which keeps them for a minute; enable them'
    warnings.push(unusedOptionWarning('queue.dead_letter_policy.retention', why))
  }
  const [deadlineMs, overdueMs] = [durationMs(queue.startDeadline), durationMs(queue.overdueAfter)]
  if (deadlineMs !== undefined && overdueMs !== undefined && overdueMs >= deadlineMs) {
    const why = 'on tasks that cannot start: they expire first; make it shorter than start_deadline'
    warnings.push(unusedOptionWarning('queue.overdue_after', why))
  }
  return warnings
}
