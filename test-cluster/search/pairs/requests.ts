// Translates a pairwise test case (options.ts) into API definitions of a queue, tasks or a
// schedule.

import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import { epochMs } from '#test-cluster/sim/machine-clock'
import { amounts, type Case, type ScheduleCase, type TaskCase, timetable } from './options.ts'

export const queueId = 'q'
export const scheduleId = 's'
export const callbackUrl = 'https://callbacks.test/'

export const span = (seconds: number): object | null =>
  seconds === 0 ? null : toDuration(seconds * 1_000)
const time = (seconds: number): object | null => toTimestamp(epochMs + seconds * 1_000)
export const toPayload = (text: string): Buffer => Buffer.from(text)

export function buildQueue(c: Case): object {
  const limit = c.limit.endsWith('rate')
    ? { maxDispatchesPerSecond: amounts.ratePerSecond, maxBurstSize: 1 }
    : { maxConcurrentDispatches: 1 }
  const isOnQueue = c.policiesOn === 'queue'
  return {
    queueId,
    ...(isOnQueue && { ...buildPolicies(c), jitter: buildJitter(c) }),
    rateLimit: c.limit.startsWith('queue') ? limit : null,
    defaultKeyLimit: c.limit.startsWith('key') ? limit : null,
    slowStart: c.slowStart ? null : { seconds: 0 },
    maxTasks: c.maxTasks,
    overdueAfter: span(c.overdueAfter),
    priorityAging: span(c.subject === 'tasks' ? c.priorityAging : 0),
    retention:
      isOnQueue || (c.subject === 'tasks' && c.retention !== 'age') ? buildRetention(c) : null,
    deadLetterPolicy: buildDeadLetterPolicy(c),
  }
}

export function buildTask(c: TaskCase, position: number, due: number, now: number): object {
  const isOnTask = c.policiesOn === 'task'
  const isFavoured = position === amounts.favouredTask
  const isDeduped = c.dedupe !== 'none' && position === amounts.dedupedTask
  return {
    ...buildCommonFields(c),
    ...(c.time === 'delay' ? { delay: span(due - now) } : { scheduleTime: time(due) }),
    // The API refuses a task that has both an ordering key and its own jitter.
    jitter: isOnTask && !c.isOrdered ? buildJitter(c) : null,
    retention: span(isOnTask && c.retention === 'age' ? amounts.retainedAge : 0),
    orderingKey: c.isOrdered ? 'line' : '',
    priority: c.favour === 'priority' && isFavoured ? 9 : 0,
    fairness: c.favour === 'fairness' ? { key: isFavoured ? 'few' : 'many', weight: 1 } : null,
    dedupe: isDeduped ? buildDedupe(c) : null,
  }
}

function buildDedupe({ dedupe }: TaskCase): object {
  const maxWait = span(dedupe === 'DEBOUNCE' ? amounts.debounceWaitMax : 0)
  return { key: 'page', window: span(60), onConflict: `DEDUPE_CONFLICT_${dedupe}`, maxWait }
}

export function buildSchedule(c: ScheduleCase): object {
  const isOwn = c.policiesOn === 'task'
  const events = c.callbacks ? ['CONSECUTIVE_FAILURES', 'RECOVERY'] : []
  const { failuresInRow, resumeAfter } = amounts
  return {
    scheduleId,
    spec: buildSpec(c),
    taskTemplate: buildCommonFields(c),
    jitter: isOwn ? buildJitter(c) : null,
    retention: isOwn ? buildRetention(c) : null,
    overlapPolicy: `OVERLAP_POLICY_${c.overlap}`,
    maxConcurrentRuns: c.maxConcurrentRuns,
    bufferLimit: c.bufferLimit,
    catchup: {
      mode: `CATCHUP_MODE_${c.catchup}`,
      window: span(c.window),
      maxCatchupRuns: c.maxCatchupRuns,
      misfireGrace: span(c.grace),
    },
    maxRuns: c.maxRuns,
    pausePolicy: {
      afterConsecutiveFailures: c.failures === 'go on' ? 0 : failuresInRow,
      resumeAfter: span(c.failures === 'pause a while' ? resumeAfter : 0),
    },
    completion: { deleteAfter: span(c.deleteAfter) },
    callbacks: events.map((event) => ({
      ...buildCallback(event),
      consecutiveFailures: failuresInRow,
    })),
  }
}

function buildSpec({ times, exclusion }: ScheduleCase): object {
  const { period, excluded } = amounts
  const phase = times === 'START' ? period / 2 : 0
  const interval = { every: span(period), anchor: `INTERVAL_ANCHOR_${times}`, phase: span(phase) }
  return {
    cron: times === 'cron' ? [`*/${period} * * * * *`] : [],
    times: times === 'listed' ? timetable.occurrences.map(time) : [],
    intervals: times === 'cron' || times === 'listed' ? [] : [interval],
    excludeTimes: exclusion === 'time' ? [time(excluded)] : [],
    excludeCron: exclusion === 'cron' ? [`${excluded} * * * * *`] : [],
    startTime: time(period - phase),
    endTime: time(Math.max(...timetable.occurrences)),
  }
}

/** Builds the fields that a task and a schedule's task template have in common. */
function buildCommonFields(c: Case): object {
  const events = ['SUCCESS', 'ATTEMPT_FAILURE', 'DEAD_LETTER', 'CANCELLED', 'MISSED']
  return {
    queue: queueId,
    target: c.target === 'worker' ? { worker: {} } : { webhook: { url: 'https://work.test/' } },
    payload: toPayload('first'),
    ...(c.policiesOn === 'task' && buildPolicies(c)),
    deliveryGuarantee: `DELIVERY_GUARANTEE_${c.guarantee}`,
    concurrencyKey: c.limit.startsWith('key') ? 'customer' : '',
    callbacks: c.callbacks ? events.map(buildCallback) : [],
  }
}

function buildCallback(event: string): object {
  return { events: [`CALLBACK_EVENT_${event}`], target: { webhook: { url: callbackUrl + event } } }
}

function buildPolicies(c: Case): object {
  const { min, max, multiplier, jitter } = amounts.backoffs[c.backoff]
  const waits = { minBackoff: span(min), maxBackoff: span(max), backoffMultiplier: multiplier }
  const listed = { waits: [span(min), span(max)] }
  return {
    startDeadline: span(c.startDeadline),
    attemptTimeout: span(c.attemptTimeout),
    retryPolicy: {
      maxAttempts: c.maxAttempts,
      maxAge: span(c.maxAge),
      ...(c.backoff === 'listed' ? listed : c.backoff !== 'default' && { ...waits, jitter }),
      ignoreRetryAfter: c.retryAfter === 'ignored',
      maxRetryAfter: span(c.retryAfter === 'capped' ? amounts.cappedWait : 0),
      rules: c.rule === 'none' ? [] : [buildRetryRule(c)],
    },
  }
}

/** Builds a retry rule that matches the answer `error`. A FAIL rule also matches timeouts. */
function buildRetryRule({ rule, target }: Case): object {
  return {
    httpStatuses: target === 'webhook' ? [{ first: 500, last: 501 }] : [],
    errorTypes: target === 'worker' ? ['error'] : [],
    kinds: rule === 'FAIL' ? ['FAILURE_KIND_TIMEOUT'] : [],
    action: `RETRY_ACTION_${rule}`,
    backoff: span(rule === 'RETRY' ? amounts.ruleBackoff : 0),
  }
}

function buildJitter({ jitter }: Case): object | null {
  return jitter === 'none' ? null : { max: span(amounts.jitter), mode: `JITTER_MODE_${jitter}` }
}

function buildRetention({ retention }: Case): object | null {
  const maxAge = span(amounts.retainedAge)
  return {
    default: null,
    age: { maxAge },
    'age of completed': { byState: [{ state: 'TASK_STATE_COMPLETED', maxAge }] },
    count: { maxCount: amounts.retainedCount },
  }[retention]
}

function buildDeadLetterPolicy({ deadLetters }: Case): object | null {
  if (deadLetters === 'default') return null
  if (deadLetters === 'age') return { retention: span(amounts.deadLetterAge) }
  if (deadLetters === 'disabled') return { disabled: true }
  return { maxCount: amounts.deadLetterCount, onFull: `DEAD_LETTER_OVERFLOW_${deadLetters}` }
}
