// Validates the definition of a queue.

import type { Violations } from '#engine/kernel/violations'
import { apiLimits, type MessageOutputs } from '#proto'
import { checkLabels } from '../request/label-input.ts'
import {
  checkDeadLetterPolicy,
  checkDuration,
  checkRange,
  checkRateLimit,
  checkRetention,
  checkRetryPolicy,
  checkText,
} from '../request/policy-input.ts'

type Queue = MessageOutputs['Queue']

export function checkQueue(v: Violations, queue: Queue): void {
  const at = (name: string) => ({ v, field: `queue.${name}` })
  checkText(at('description'), queue.description, apiLimits.descriptionCharsMax)
  checkLabels(queue.labels, { violations: v, path: 'queue.', nowMs: 0 })
  checkRateLimit(at('rate_limit'), queue.rateLimit)
  checkRateLimit(at('default_key_limit'), queue.defaultKeyLimit)
  checkRetryPolicy(at('retry_policy'), queue.retryPolicy)
  checkDuration(at('attempt_timeout'), queue.attemptTimeout, {
    min: apiLimits.attemptTimeoutMsMin,
    max: apiLimits.attemptTimeoutWorkerMsMax,
  })
  checkDuration(at('start_deadline'), queue.startDeadline, {
    min: apiLimits.startDeadlineMsMin,
    max: apiLimits.startDeadlineMsMax,
  })
  const { jitter } = queue
  if (jitter !== null) {
    checkDuration(at('jitter.max'), jitter.max, { min: 0, max: apiLimits.jitterMsMax })
  }
  checkRetention(at('retention'), queue.retention)
  checkDeadLetterPolicy(at('dead_letter_policy'), queue.deadLetterPolicy)
  checkDuration(at('slow_start'), queue.slowStart, { min: 0, max: apiLimits.slowStartMsMax })
  checkRange(at('max_tasks'), queue.maxTasks, { min: 0, max: Number.MAX_SAFE_INTEGER })
  checkDuration(at('priority_aging'), queue.priorityAging, {
    min: apiLimits.priorityAgingMsMin,
    max: apiLimits.priorityAgingMsMax,
  })
  checkDuration(at('overdue_after'), queue.overdueAfter, {
    min: apiLimits.overdueAfterMsMin,
    max: apiLimits.overdueAfterMsMax,
  })
}
