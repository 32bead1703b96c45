// Tests how a stored task becomes an attempt. A failure means that messages lose their order in the
// broker or go to the wrong destination, or that a webhook's only attempt is put at risk.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { RetryRule } from '#engine/delivery/retry-rules'
import { defaultRetryPolicy } from '#engine/shard/codec/definition-codec'
import { encodeSpec, type SpecMessage } from '#engine/shard/codec/task-spec'
import { splitSpec } from '#engine/shard/codec/spec-parts'
import { plainDefinition, type TaskRecord } from '#machine'
import { buildAttempt } from './build-attempt.ts'

type Destination = Omit<SpecMessage, 'connection' | 'headers'>

function buildTask(
  target: NonNullable<Parameters<typeof encodeSpec>[0]['target']>,
  orderingKey = '',
): TaskRecord {
  const spec = encodeSpec({
    target,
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
  return {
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
    origin: undefined,
  }
}

function attemptWith(
  message: Destination,
  orderingKey: string,
  stampedFrom?: number,
  origin?: TaskRecord['origin'],
) {
  const queue = { connection: 'mq', headers: { a: 'b' }, ...message }
  const task = { ...buildTask({ queue }, orderingKey), origin }
  const attempt = buildAttempt(task, splitSpec(task.definition.spec), { shard: 1, stampedFrom })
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

test('a webhook is repeatable only if an unknown outcome would be retried (REUSE-1)', () => {
  const task = buildTask({
    webhook: { url: 'https://receiver.example/', method: 0, headers: {} },
  })
  const check = (change: Partial<TaskRecord['definition']>, ...list: RetryRule[]): unknown => {
    const definition = { ...task.definition, ...change }
    const rules = { rules: list, honoursRetryAfter: true, retryAfterMaxMs: 0, snoozeMaxMs: 0 }
    const built = buildAttempt({ ...task, definition }, splitSpec(definition.spec), {
      shard: 1,
      rules,
    })
    return typeof built === 'string' ? built : built.isRepeatable
  }
  const byLimit = [0, 3, 2].map((maxAttempts) =>
    check({ retry: { ...defaultRetryPolicy, maxAttempts } }),
  )
  assert.deepEqual(byLimit, [true, true, false])
  // The lease ends after a minute, and the retry would follow ten seconds later.
  const byAge = [0, 80_000, 65_000, 20_000].map((maxAgeMs) =>
    check({ retry: { ...defaultRetryPolicy, waitsMs: [10_000], jitterPercent: 0, maxAgeMs } }),
  )
  assert.deepEqual(byAge, [true, true, false, false])
  assert.equal(check({ guarantee: 'AT_MOST_ONCE' }), false)
  const rule = { statuses: [], errorTypes: [], backoffMs: undefined }
  assert.equal(check({}, { ...rule, kinds: ['TIMEOUT'], action: 'FAIL' }), false)
  assert.equal(check({}, { ...rule, kinds: ['CONNECT'], action: 'SUCCEED' }), false)
  assert.equal(check({}, { ...rule, kinds: ['DNS'], action: 'FAIL' }), true)
})

function buildWebhook(headers: Record<string, string>, changes: Partial<TaskRecord> = {}) {
  const webhook = { url: 'https://receiver.example/', method: 1, headers }
  const plain = buildTask({ webhook })
  const retry = { ...defaultRetryPolicy, maxAttempts: 2 }
  const task = { ...plain, definition: { ...plain.definition, retry }, ...changes }
  const context = { shard: 1, trace: { traceparent: 'ours', tracestate: '' } }
  const attempt = buildAttempt(task, splitSpec(task.definition.spec), context)
  return typeof attempt === 'string' ? assert.fail(attempt) : attempt
}

test("a receiver is told a run's nominal time, and a maximum that allows for uncounted attempts", () => {
  const origin = { scheduleKey: 'n/s', nominalMs: 3 }
  const changes = { origin, extra: { attemptsBefore: 4 } }
  const { scheduledMs, scheduleId, maxAttempts } = buildWebhook({}, changes as Partial<TaskRecord>)
  assert.deepEqual(
    { scheduledMs, scheduleId, maxAttempts },
    { scheduledMs: 3, scheduleId: 's', maxAttempts: 6 },
  )
})

test('a target that sets its own traceparent header gets no second one', () => {
  assert.match(JSON.stringify(buildWebhook({})), /ours/)
  assert.doesNotMatch(JSON.stringify(buildWebhook({ TraceParent: 'theirs' })), /ours/)
})

test('a message with new content gets a stamp of its own (CONTENT-2)', () => {
  const queue = { connection: 'mq', headers: {}, nats: { subject: 's' } }
  const stamps = [undefined, 7, 8].map((index) => {
    const task = { ...buildTask({ queue }), extra: index && { revision: { index } } } as TaskRecord
    const attempt = buildAttempt(task, splitSpec(task.definition.spec), {
      shard: 1,
      stampedFrom: 0,
    })
    assert.ok(typeof attempt === 'object' && attempt.message !== undefined)
    return attempt.creationStamp
  })
  assert.equal(new Set(stamps).size, 3)
})

const requests = [{ hash: 35, version: 1, attempt: 0 }]

test('a webhook is stamped by its creating request (RECEIVER-15)', () => {
  const changes = [
    { requests },
    { requests, createdAtMs: 8, number: 2 },
    { requests, extra: { creationHash: 36 } },
    { requests: [{ hash: 35, version: 2, attempt: 0 }] },
  ] as Partial<TaskRecord>[]
  const stamps = changes.map((one) => buildWebhook({}, one)).map((one) => one.webhook && one.stamp)
  assert.deepEqual(
    stamps.map((stamp) => stamp?.replace(/^\d{1,16}:/, '')),
    ['z', 'z', '10', undefined],
  )
})

test('each cluster, restore and forced recovery has its own generation (RECEIVER-15)', () => {
  const plain = buildTask({ webhook: { url: 'https://receiver.example/', method: 1, headers: {} } })
  const cluster = { clusterName: 'prod', createdMs: 1 }
  const stamp = (token: number, facts: object): string | undefined => {
    const task = { ...plain, requests, lease: { ...plain.lease, token } } as TaskRecord
    const context = { shard: 1, cluster, ...facts }
    const attempt = buildAttempt(task, splitSpec(task.definition.spec), context)
    return typeof attempt === 'object' && attempt.webhook ? attempt.stamp : undefined
  }
  const stamps = [
    stamp(7, {}),
    stamp(7, { cluster: { ...cluster, clusterName: 'next' } }),
    stamp(7, { cluster: { ...cluster, createdMs: 2 } }),
    stamp(2 ** 32, {}),
    stamp(2 ** 32, { restoredAtMs: 5 }),
    stamp(2 ** 32, { restoredAtMs: 6 }),
  ]
  assert.equal(new Set(stamps).size, stamps.length)
  assert.equal(stamp(8, {}), stamps[0])
})

test('a webhook that may repeat an earlier record has no stamp (RECEIVER-15)', () => {
  const hasStamp = (change: object): boolean => {
    const attempt = buildWebhook({}, { requests, ...change })
    return attempt.webhook !== undefined && attempt.stamp !== undefined
  }
  const [hash, unique] = ['a'.repeat(26), '5'.repeat(32)]
  const generated = [`t-${unique}`, `o-${hash}@${unique}`, `d-${hash}@${unique}`]
  for (const id of generated) {
    assert.equal(hasStamp({ key: `n/${id}` }), false, id)
    assert.equal(hasStamp({ key: `n/${id}-receipt` }), true, id)
    assert.equal(hasStamp({ key: `n/receipt-${id}` }), true, id)
  }
  const revision = { index: 4, keyIndex: 0, outdatedToken: 0 }
  assert.equal(hasStamp({ extra: { revision: { ...revision, hasLostAttempts: true } } }), false)
  assert.equal(hasStamp({ extra: { revision: { ...revision, hasLostAttempts: false } } }), true)
})
