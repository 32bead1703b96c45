// The settings of a queue.

import type { Message } from '../messages.ts'
import type { Kind } from '../resources/kind.ts'
import { codecs, type Setting } from '../resources/setting.ts'

export type Queue = Message<'Queue'>

const number = { codec: codecs.number, isHalf: true }
const duration = { codec: codecs.duration, isHalf: true }
const limit = { ...number, hint: 'no limit' }

/** What the page of a queue offers to change in place. */
export const limits = {
  rate: {
    name: 'rateLimit.maxDispatchesPerSecond',
    label: 'Starts per second',
    option: 'rate',
    ...limit,
  },
  concurrency: {
    name: 'rateLimit.maxConcurrentDispatches',
    label: 'Tasks at a time',
    option: 'concurrency',
    ...limit,
  },
  keyRate: {
    name: 'defaultKeyLimit.maxDispatchesPerSecond',
    label: 'Starts per second and key',
    option: 'key-rate',
    ...limit,
  },
  keyConcurrency: {
    name: 'defaultKeyLimit.maxConcurrentDispatches',
    label: 'Tasks at a time per key',
    option: 'key-concurrency',
    ...limit,
  },
  tasks: {
    name: 'maxTasks',
    label: 'Most waiting tasks',
    option: 'max-tasks',
    ...number,
    hint: "namespace's quota",
  },
  overdue: {
    name: 'overdueAfter',
    label: 'Alert when late by',
    option: 'overdue-after',
    ...duration,
    hint: 'never',
  },
} as const satisfies Readonly<Record<string, Setting>>

type Row = readonly [name: string, label: string, option: string, hint: string, look: object]

function section(title: string, rows: readonly Row[]): Setting[] {
  return rows.map(([name, label, option, hint, look]) => ({
    name,
    label,
    option,
    hint,
    section: title,
    ...look,
  }))
}

export const queueKind: Kind<Queue> = {
  noun: 'queue',
  command: 'queue',
  field: 'queue',
  idField: 'queueId',
  collection: 'queues',
  changedBy: 'QueueService/UpdateQueue',
  settings: [
    { name: 'description', label: 'Description', option: 'description' },
    ...Object.values(limits),
    {
      name: 'rateLimit.maxBurstSize',
      label: 'Largest burst',
      option: 'burst',
      hint: 'one second of starts',
      ...number,
    },
    ...section('Retries, for tasks that set none', [
      ['retryPolicy.maxAttempts', 'Most attempts', 'max-attempts', 'no limit', number],
      ['retryPolicy.maxAge', 'Give up after', 'max-age', '3d', duration],
      ['retryPolicy.minBackoff', 'First wait', 'min-backoff', '1s', duration],
      ['retryPolicy.maxBackoff', 'Longest wait', 'max-backoff', '10m', duration],
      ['retryPolicy.backoffMultiplier', 'Wait grows by', 'backoff-multiplier', '2', number],
      ['jitter.max', 'Jitter', 'jitter', 'none', duration],
      ['attemptTimeout', 'Timeout of an attempt', 'attempt-timeout', '', duration],
      ['startDeadline', 'Expire if not started in', 'start-deadline', 'never', duration],
    ]),
    ...section('Retention', [
      ['retention.maxAge', 'Delete finished tasks after', 'retention', '7d', duration],
      ['retention.maxCount', 'Most finished tasks', 'keep', 'no limit', number],
      ['deadLetterPolicy.retention', 'Delete dead letters after', 'dlq-retention', '', duration],
      ['deadLetterPolicy.maxCount', 'Most dead letters', 'dlq-keep', '100000', number],
    ]),
  ],
}
