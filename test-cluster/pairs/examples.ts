// A simple test case for each promise of the manual (see promises/). These cases ensure that every
// promise is exercised, whichever cases the seed generates.

import type { Case } from './options.ts'

const subject = 'schedule'

export const examples: Readonly<Record<string, Partial<Case>>> = {
  'one result': { behaviour: 'fails twice', rule: 'SUCCEED' },
  'no repetition': { behaviour: 'fails twice', guarantee: 'AT_MOST_ONCE' },
  'the attempts asked for': { behaviour: 'keeps failing', maxAttempts: 3, target: 'worker' },
  'the maximum age': { behaviour: 'keeps failing', maxAge: 12, event: 'queue pause' },
  'waits between attempts': { behaviour: 'asks to wait', policiesOn: 'queue', backoff: 'steep' },
  'the attempt timeout': {
    behaviour: 'is slow',
    attemptTimeout: 4,
    policiesOn: 'queue',
    maxAttempts: 1,
  },
  'the start deadline': { event: 'outage', startDeadline: 5, policiesOn: 'queue' },
  'cancel and update are final': { subject, event: 'update', behaviour: 'hangs once' },
  callbacks: { callbacks: true, event: 'cancel', behaviour: 'fails twice' },
  'retention by age': { retention: 'age', deadLetters: 'age', behaviour: 'refuses' },
  'never early': { dedupe: 'DEBOUNCE', time: 'delay' },
  'no idle wait': { limit: 'queue concurrency' },
  'no idle wait: replaced runs do not open the circuit breaker': {
    subject,
    event: 'pause, catch up',
    maxAttempts: 1,
    behaviour: 'hangs once',
    overlap: 'CANCEL_OTHER',
  },
  'expiry in time': { event: 'queue pause', startDeadline: 5 },
  limits: { limit: 'key concurrency', behaviour: 'is slow', event: 'failover' },
  'a paused queue': { event: 'queue pause' },
  order: { isOrdered: true, behaviour: 'fails twice' },
  'priority and fairness': { favour: 'priority', limit: 'queue concurrency' },
  'quota and batch': { maxTasks: 5, creation: 'in a batch' },
  deduplication: { maxTasks: 5, dedupe: 'REPLACE' },
  'retention by count': { subject, retention: 'count' },
  'dead letters': { deadLetters: 'STOP_DISPATCH', behaviour: 'refuses' },
  'overdue tasks': { overdueAfter: 3, event: 'deploy', target: 'worker' },
  'every occurrence': { subject, event: 'pause' },
  'catch-up': { subject, event: 'outage', catchup: 'ALL' },
  'catch-up: after an update': { subject, event: 'pause, update, catch up' },
  'catch-up: from the end of a run': { subject, event: 'outage', times: 'COMPLETION', window: 20 },
  pauses: { subject, behaviour: 'refuses', failures: 'pause a while' },
  'overlapping runs': { subject, behaviour: 'is slow', overlap: 'BUFFER_ONE' },
  'the end of a schedule': { subject, maxRuns: 4, deleteAfter: 5 },
  'the end of a schedule: after failures': {
    subject,
    event: 'deploy',
    maxAge: 12,
    overlap: 'ALLOW_ALL',
    maxRuns: 4,
    failures: 'pause',
    deleteAfter: 5,
  },
  'failures in a row': { subject, behaviour: 'refuses', callbacks: true },
  warnings: { guarantee: 'AT_MOST_ONCE', maxAttempts: 3 },
}
