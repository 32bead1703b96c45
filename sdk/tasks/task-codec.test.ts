// Tests the conversion between SDK tasks and API messages. A failure means that the server gets a
// different task than the caller wrote.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '../../scripts/testing/fast-check.ts'
import { apiCodec, namePatterns } from '../../proto/index.ts'
import { SchedulerError } from '../base/errors.ts'
import { taskOf } from '../generated/from-wire.ts'
import type { TaskChanges, TaskInput } from '../generated/types.ts'
import { wireScheduleOf } from '../resources/schedule-codec.ts'
import { estimateTaskBytes, wireChangesOf, wireTaskOf } from './task-codec.ts'
import { newTaskId } from '../base/task-id.ts'
import { wireDuration, wireTime } from '../base/wire-values.ts'

const webhook = 'http://127.0.0.1:9/hook'
const codec = apiCodec('Task')

const throughWire = (input: TaskInput) => taskOf(codec.decode(codec.encode(wireTaskOf(input))))

const plainWebhook = {
  signingSecret: '',
  credential: '',
  templatePayload: false,
  responseBytesMax: 0,
  unsigned: false,
}

const words = fc.string({ minLength: 1, maxLength: 20, unit: 'binary' })
const maps = fc.dictionary(words, words, { maxKeys: 4 })
const ms = fc.integer({ min: 1e11, max: 1e12 })
const full = fc.record({
  taskId: fc.stringMatching(/^[A-Za-z0-9_.:~-]{1,40}$/),
  at: ms,
  webhook: fc.record({
    url: fc.webUrl(),
    method: fc.constantFrom('POST', 'PUT', 'PATCH', 'GET', 'DELETE', 'HEAD'),
    headers: maps,
  }),
  payload: fc.uint8Array({ maxLength: 50 }),
  contentType: words,
  queue: words,
  priority: fc.integer({ min: 0, max: 9 }),
  labels: maps,
  metadata: maps,
  startDeadlineMs: ms,
  attemptTimeoutMs: ms,
  deliveryGuarantee: fc.constantFrom('AT_LEAST_ONCE', 'AT_MOST_ONCE'),
  retentionMs: ms,
})

test('every field comes back as it was given', async () => {
  // A field that is dropped on the way is a task that does something else.
  await fc.assert(
    fc.property(full, (input) => {
      const task = throughWire(input)
      const { at, webhook, ...rest } = input
      const same = { ...rest, webhook: { ...plainWebhook, ...webhook } }
      assert.equal(task.scheduleTime?.getTime(), at)
      for (const [name, value] of Object.entries(same)) {
        const got = task[name as keyof typeof same]
        assert.deepEqual(
          got instanceof Uint8Array ? got : plain(got),
          value instanceof Uint8Array ? value : plain(value),
        )
      }
    }),
  )
})

/** Normalises prototypes for comparison, because the maps of decoded messages have none. */
const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value ?? null)) as unknown

test('the policy for retries comes back as it was given', () => {
  // jitter 0 is not "unset": it would come back as the default.
  const retry = {
    maxAttempts: 7,
    maxAgeMs: 60_000,
    minBackoffMs: 250,
    maxBackoffMs: 9_000,
    backoffMultiplier: 1.5,
    jitter: 0,
    maxRetryAfterMs: 5_000,
    ignoreRetryAfter: true,
    rules: [{ statuses: [404, [500, 599]], kinds: ['DNS'], errorTypes: ['E'], action: 'FAIL' }],
  } as const
  assert.deepEqual(throughWire({ webhook, retry }).retry, { ...retry, waitsMs: [] })
  assert.throws(() => wireTaskOf({ webhook, ifExists: 'KEEP' }), /ifExists: needs a taskId/)
})

test('a time is never rounded to an earlier one', async () => {
  // Rounding must never make a task early.
  await fc.assert(
    fc.property(fc.double({ min: 1e11, max: 4e12, noNaN: true }), (time) => {
      const wire = wireTime(time, 'at')
      const wireMs = Number(wire?.seconds) * 1_000 + Number(wire?.nanos) / 1e6
      assert.ok(wireMs >= time && wireMs <= time + 1)
      assert.ok(Number(wire?.nanos) >= 0)
    }),
  )
})

test('the parts of a duration have one sign', async () => {
  // The rule of google.protobuf.Duration; a server may refuse what breaks it.
  await fc.assert(
    fc.property(fc.double({ min: -1e12, max: 1e12, noNaN: true }), (duration) => {
      const wire = wireDuration(duration, 'delayMs')
      assert.ok(Number(wire?.seconds) * Number(wire?.nanos) >= 0)
    }),
  )
})

test('an invalid time is refused instead of being sent as 1970', () => {
  // new Date('tomorrow') is an instance of Date, but not a valid time.
  const wrong = [new Date('tomorrow'), Number.NaN, Number.POSITIVE_INFINITY, 1e300]
  for (const at of wrong) refuses(() => wireTaskOf({ webhook, at }), /^at: is not a time/)
  refuses(() => wireTaskOf({ webhook, delayMs: Number.NaN }), /^delayMs: /)
})

test('a misspelt name is refused with a list of the valid ones', () => {
  // `delay: 60_000` dropped silently is a task that runs at once.
  const misspelt = { webhook, delay: 60_000 } as never
  refuses(() => wireTaskOf(misspelt), /^delay: is not a field; these are: .*delayMs/)
  refuses(() => wireChangesOf({ prio: 1 } as never), /^prio: /)
  refuses(() => wireTaskOf({ webhook, retry: { attempts: 1 } as never }), /^retry\.attempts: /)
  refuses(() => wireScheduleOf({ crons: '* * * * *' } as never), /^crons: /)
  const at = { task: { webhook, at: 5 } as never, cron: '* * * * *' }
  refuses(() => wireScheduleOf(at), /^task\.at: /)
})

function refuses(act: () => unknown, message: RegExp): void {
  assert.throws(act, (error) => {
    assert.ok(error instanceof SchedulerError)
    assert.equal(error.code, 'INVALID_ARGUMENT')
    assert.equal(error.tryAgain, 'no')
    assert.match(error.message, message)
    return true
  })
}

test('the content type follows from the type of the payload', () => {
  // A receiver decides by the content type how to read the body.
  const cases: [TaskInput['payload'], string, string | undefined][] = [
    [{ a: 1 }, '{"a":1}', 'application/json'],
    [[1, 2], '[1,2]', 'application/json'],
    [null, 'null', 'application/json'],
    ['grün', 'grün', 'text/plain; charset=utf-8'],
    [Buffer.from('bytes'), 'bytes', ''],
    [undefined, '', ''],
  ]
  for (const [payload, text, type] of cases) {
    const task = throughWire({ webhook, ...(payload === undefined ? {} : { payload }) })
    assert.equal(Buffer.from(task.payload).toString(), text)
    assert.equal(task.contentType, type)
  }
  assert.equal(throughWire({ webhook, payload: {}, contentType: 'a/b' }).contentType, 'a/b')
})

test('the update mask has exactly the given fields', () => {
  // A path too many resets a field that nobody wanted to touch.
  const { task, paths } = wireChangesOf({ priority: 3, labels: {}, delayMs: undefined as never })
  assert.deepEqual(paths, ['priority', 'labels'])
  assert.equal(task.priority, 3)
  assert.equal(task.target, null)
  assert.deepEqual(wireChangesOf({ payload: { a: 1 } }).paths, ['payload', 'content_type'])
  refuses(() => wireChangesOf({}), /say what to change/)
})

test('a change of a target leaves the rest of it as it is', () => {
  // Moved to another URL, a task would lose its method, its headers and its credential.
  const pathsOf = (changes: TaskChanges): string[] => wireChangesOf(changes).paths
  assert.deepEqual(pathsOf({ webhook }), ['target.webhook.url'])
  const some = { url: webhook, method: 'PUT', headers: { a: '1' } } as const
  const named = ['url', 'method', 'headers'].map((name) => `target.webhook.${name}`)
  assert.deepEqual(pathsOf({ webhook: some }), named)
  const signed = pathsOf({ webhook: { url: webhook, signingSecret: 's' } })
  assert.deepEqual(
    signed,
    ['url', 'signing_secret', 'unsigned'].map((n) => `target.webhook.${n}`),
  )
  const message = { connection: 'mq', redisStream: { key: 'k' } }
  const inQueue = (...paths: string[]) => ['connection', ...paths].map((n) => `target.queue.${n}`)
  assert.deepEqual(pathsOf({ message }), inQueue('redis_stream.key'))
  assert.deepEqual(
    pathsOf({ message: { connection: 'mq', rabbitmq: { routingKey: 'k', transient: false } } }),
    inQueue('rabbitmq.exchange', 'rabbitmq.routing_key', 'rabbitmq.transient'),
  )
  assert.deepEqual(pathsOf({ worker: {} }), ['target'])
  const retry = { maxAttempts: 3, minBackoffMs: 9, maxAgeMs: undefined as never }
  const parts = ['retry_policy.max_attempts', 'retry_policy.min_backoff']
  assert.deepEqual(pathsOf({ retry }), parts)
  assert.deepEqual(pathsOf({ retry: {} }), ['retry_policy'])
})

test('the estimated size of a task is not far below its encoded size', async () => {
  // Otherwise a batch outgrows what a server takes in one message.
  await fc.assert(
    fc.property(full, (input) => {
      const wire = wireTaskOf(input)
      const nameBytes = 4 * (input.queue.length + input.contentType.length)
      assert.ok(estimateTaskBytes(wire) + nameBytes >= codec.encode(wire).length)
    }),
  )
})

test('ids are unique and valid, and sort by time', () => {
  // CLIENT-1: lists by id are lists by time; two tasks with one id would be one task.
  const ids = Array.from({ length: 2_000 }, (_, i) => newTaskId(1.7e12 + i))
  assert.deepEqual([...ids].sort(), ids)
  const sameMs = Array.from({ length: 5_000 }, () => newTaskId(1.7e12))
  assert.equal(new Set(sameMs).size, 5_000)
  for (const id of sameMs) assert.match(id, namePatterns.taskId)
  const used = new Set(sameMs.flatMap((id) => id.slice(10).split('')))
  assert.equal(used.size, 32)
})

test('dedupe, jitter, callbacks and retry rules are converted to the units of the API', () => {
  const wire = wireTaskOf({
    webhook: { url: 'https://a/', responseBytesMax: -1 },
    dedupe: { key: 'k', windowMs: 1_500, onConflict: 'DEBOUNCE' },
    jitter: { maxMs: 250, mode: 'RANDOM' },
    callbacks: [{ events: ['SUCCESS'], webhook: 'https://b/', includePayload: true }],
    traceContext: { traceparent: '00-1' },
    retry: {
      maxRetryAfterMs: 60_000,
      ignoreRetryAfter: true,
      rules: [{ statuses: [404, [500, 599]], kinds: ['DNS'], action: 'FAIL', backoffMs: 10 }],
    },
  })
  assert.equal(wire.taskId, '', 'the server makes the id: it carries the place of the key')
  assert.deepEqual(wire.dedupe, {
    key: 'k',
    window: { seconds: 1, nanos: 500_000_000 },
    onConflict: 'DEDUPE_CONFLICT_DEBOUNCE',
    maxWait: null,
    maxCount: 0,
  })
  assert.deepEqual(wire.jitter, {
    max: { seconds: 0, nanos: 250_000_000 },
    mode: 'JITTER_MODE_RANDOM',
  })
  assert.deepEqual(wire.callbacks, [
    {
      events: ['CALLBACK_EVENT_SUCCESS'],
      target: { webhook: { url: 'https://b/', method: 0, headers: {}, ...plainWebhook } },
      includePayload: true,
      queue: '',
    },
  ])
  assert.equal(wire.target?.webhook?.responseBytesMax, -1)
  assert.equal(wire.retryPolicy?.ignoreRetryAfter, true)
  assert.deepEqual(wire.retryPolicy?.rules, [
    {
      httpStatuses: [
        { first: 404, last: 404 },
        { first: 500, last: 599 },
      ],
      kinds: ['FAILURE_KIND_DNS'],
      errorTypes: [],
      action: 'RETRY_ACTION_FAIL',
      backoff: { seconds: 0, nanos: 10_000_000 },
    },
  ])
  const plain = wireTaskOf({ webhook: 'https://a/' })
  assert.deepEqual(Object.keys(plain), Object.keys(wire), 'all tasks have one shape')
})

test('a task for workers gets a worker target and no webhook', () => {
  const named = throughWire({ worker: { handler: 'send' } })
  assert.deepEqual([named.worker, named.webhook], [{ handler: 'send' }, undefined])
  assert.deepEqual(throughWire({ worker: {} }).worker, { handler: '' })
  assert.equal(throughWire({ webhook }).worker, undefined)
  const changed = wireChangesOf({ worker: { handler: 'other' } })
  assert.deepEqual(changed.paths, ['target'])
  assert.deepEqual(changed.task.target, { worker: { handler: 'other' } })
  for (const input of [{ webhook, worker: {} }, {}]) {
    assert.throws(() => wireTaskOf(input), { code: 'INVALID_ARGUMENT' })
  }
})

const refusalOf = (input: object): string => {
  try {
    wireTaskOf({ webhook, ...input })
  } catch (error) {
    assert.ok(error instanceof SchedulerError, String(error))
    return error.message
  }
  return assert.fail(`${JSON.stringify(input)} was taken`)
}

test('a misspelt field or a value of the wrong type is refused with its path', () => {
  const wrong: readonly (readonly [object, RegExp])[] = [
    [{ webhook: { url: webhook, header: {} } }, /^webhook\.header: is not a field.*headers/],
    [{ webhook: { url: webhook, method: 'put' } }, /^webhook\.method: "put".*write PUT/],
    [{ dedupe: { key: 'k', window: 5 } }, /^dedupe\.window: is not a field.*windowMs/],
    [{ dedupe: 'k' }, /^dedupe: "k" is not an object; its fields are: key/],
    [{ jitter: 5_000 }, /^jitter: 5000 is not an object; its fields are: maxMs/],
    [{ priority: 3.7 }, /^priority: 3\.7 is not a whole number/],
    [{ labels: { version: 1 } }, /^labels\.version: 1 is not a text: write "1"/],
    [{ labels: 'a=b' }, /^labels: "a=b" is not an object/],
    [{ deliveryGuarantee: 'once' }, /^deliveryGuarantee: "once" is not known: use/],
    [{ retry: { rules: [{ action: 'RETRY', status: 5 }] } }, /^retry\.rules\[0\]\.status: /],
    [{ callbacks: [{ events: ['DONE'], webhook }] }, /^callbacks\[0\]\.events\[0\]: "DONE"/],
  ]
  for (const [input, message] of wrong) assert.match(refusalOf(input), message)
})

test('a time in seconds is refused with a hint, and an ISO string is accepted', () => {
  const inAWeek = Math.floor(Date.UTC(2027, 0, 1) / 1_000)
  assert.match(refusalOf({ at: inAWeek }), /^at: 1798761600 is 1970-.*for 2027-01-01.* \* 1000/)
  assert.match(refusalOf({ at: '2027-02-30T00:00:00Z' }), /^at: .*does not exist/)
  assert.match(refusalOf({ at: null }), /^at: is not a time/)
  assert.deepEqual(wireTime('2027-01-01T00:00:00Z', 'at'), { seconds: inAWeek, nanos: 0 })
  assert.deepEqual(wireTime(0, 'at'), { seconds: 0, nanos: 0 })
})

test('schedules are validated as strictly as tasks', () => {
  const task = { webhook }
  const wrong: readonly (readonly [object, RegExp])[] = [
    [{ task, cron: '* * * * *', catchup: { window: 5 } }, /^catchup\.window: .*windowMs/],
    [{ task, cron: '* * * * *', overlap: 'skip' }, /^overlap: "skip".*write SKIP/],
    [{ task, intervals: [{ every: 5 }] }, /^intervals\[0\]\.every: .*everyMs/],
    [
      { task: { webhook: { url: webhook, header: {} } }, cron: '* * * * *' },
      /^task\.webhook\.header: /,
    ],
  ]
  for (const [input, message] of wrong) {
    assert.throws(
      () => wireScheduleOf(input as never),
      (error: Error) => message.test(error.message),
    )
  }
})

test('a payload that JSON would empty is refused, not sent as {}', () => {
  const refused: [unknown, RegExp][] = [
    [Promise.resolve({ a: 1 }), /payload: is of the class Promise.*await it/],
    [new Map([['a', 1]]), /payload: is of the class Map/],
    [new Blob(['a']), /payload: is of the class Blob/],
    [{ a: [{ tags: new Set(['a']) }] }, /payload\.a\[0\]\.tags: is of the class Set/],
    [{ total: Number.NaN }, /payload\.total: is NaN/],
    [{ at: new Date(Number.NaN) }, /payload\.at: is an invalid Date/],
  ]
  for (const [payload, message] of refused) {
    assert.throws(() => wireTaskOf({ webhook, payload } as TaskInput), message)
  }
  const bytes = new Uint8Array([1, 2])
  assert.deepEqual(wireTaskOf({ webhook, payload: bytes.buffer }).payload, bytes)
  assert.equal(String(wireTaskOf({ webhook, payload: {} }).payload), '{}')
  const kept = { id: 2n ** 63n - 1n, at: new Date(0), unset: undefined }
  assert.equal(
    String(wireTaskOf({ webhook, payload: kept }).payload),
    '{"id":9223372036854775807,"at":"1970-01-01T00:00:00.000Z"}',
  )
})
