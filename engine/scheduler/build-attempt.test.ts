// Tests how a stored task becomes a broker message. A failure means that messages lose their order
// in the broker, or go to the wrong destination.

import assert from 'node:assert/strict'
import test from 'node:test'
import { defaultRetryPolicy } from '#engine/shard/codec/definition-codec'
import { encodeSpec, type SpecMessage } from '#engine/shard/codec/task-spec'
import { splitSpec } from '#engine/shard/codec/spec-parts'
import { plainDefinition, type TaskRecord } from '#machine'
import { buildAttempt } from './build-attempt.ts'

type Destination = Omit<SpecMessage, 'connection' | 'headers'>

function attemptWith(
  message: Destination,
  orderingKey: string,
  stampedFrom?: number,
  origin?: TaskRecord['origin'],
) {
  const spec = encodeSpec({
    target: { queue: { connection: 'mq', headers: { a: 'b' }, ...message } },
    payload: Buffer.from('hello'),
    contentType: 'text/plain',
    labels: {},
    metadata: {},
  })
  const lease = {
    sessionId: 7,
    nodeId: 1,
    token: 9,
    attempt: 2,
    grantedAtMs: 5,
    deadlineMs: 60_000,
  }
  const task: TaskRecord = {
    key: 'n/t1',
    number: 1,
    state: 'RUNNING',
    version: 2,
    definition: {
      fireAtMs: 5,
      queue: 'default',
      priority: 0,
      retry: defaultRetryPolicy,
      attemptTimeoutMs: 30_000,
      startDeadlineMs: 0,
      guarantee: 'AT_LEAST_ONCE',
      retentionMs: 0,
      spec,
      ...(orderingKey === '' ? {} : { extra: { ...plainDefinition, orderingKey } }),
    },
    createdAtMs: 0,
    updatedAtMs: 0,
    nextAttemptAtMs: 0,
    attemptCount: 1,
    lease,
    attempts: [],
    endedAtMs: 0,
    endReason: 'NONE',
    requests: [],
    origin,
  }
  const attempt = buildAttempt(task, splitSpec(spec), { shard: 1, stampedFrom })
  assert.ok(typeof attempt === 'object' && attempt.message !== undefined)
  return attempt
}

const taskWith = (message: Destination, orderingKey = '') =>
  attemptWith(message, orderingKey).message

test('a task from before the upgrade gets no creation stamp', () => {
  const stamps = [undefined, 2, 1].map(
    (stampedFrom) => attemptWith({ nats: { subject: 'a' } }, '', stampedFrom).creationStamp,
  )
  assert.deepEqual(stamps, [undefined, undefined, '0-1'])
})

test('a run that a restore would create again is stamped by its schedule, unlike a backfill', () => {
  const stamps = (['SCHEDULE', 'CATCHUP', 'BACKFILL'] as const).map((source) => {
    const run = {
      scheduleNumber: 7,
      source,
      missedCount: 0,
      firstMissedMs: 0,
      skipReason: 'OVERLAP',
    } as const
    const origin = { scheduleKey: 'n/s', nominalMs: 5, run }
    return attemptWith({ nats: { subject: 'a' } }, '', 1, origin).creationStamp
  })
  assert.deepEqual(stamps, ['7', '7', '0-1'])
})

test('a message is as the task says it, over the bytes that are stored', () => {
  const message = taskWith({ redisStream: { key: 'orders', maxLength: 7 } })
  assert.deepEqual(message?.destination, { type: 'REDIS', key: 'orders', maxLength: 7 })
  assert.equal(Buffer.from(message?.body ?? []).toString(), 'hello')
  assert.deepEqual([message?.connection, message?.headers], ['mq', { a: 'b' }])
  const rabbitmq = { exchange: 'x', routingKey: 'k', transient: true }
  assert.deepEqual(taskWith({ rabbitmq })?.destination, { type: 'RABBITMQ', ...rabbitmq })
})

test('what is in order stays in order: by the ordering key, unless the task names another', () => {
  const kafka = { topic: 't', key: '' }
  assert.deepEqual(taskWith({ kafka }, 'customer 7')?.destination, {
    type: 'KAFKA',
    topic: 't',
    key: 'customer 7',
  })
  const own = taskWith({ kafka: { topic: 't', key: 'own' } }, 'customer 7')?.destination
  assert.deepEqual(own, { type: 'KAFKA', topic: 't', key: 'own' })
  const sqs = { queueUrl: 'https://sqs/1/q.fifo', messageGroupId: '' }
  const grouped = taskWith({ sqs }, 'customer 7')?.destination
  assert.deepEqual(grouped, { type: 'SQS', ...sqs, messageGroupId: 'customer 7' })
})
