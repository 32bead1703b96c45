// Tests the JSON mapping of messages. A failure means that `-o json` and the REST gateway disagree
// with gRPC.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import protobuf from 'protobufjs'
import protojson from 'protobufjs/ext/protojson.js'
import * as fc from '#fast-check'
import { fromJson, JsonProblems, type JsonValue, type MessageName, toJson } from './index.ts'
import { apiCodec } from './schema.ts'
import { schemaRoot } from './schema-types.ts'
import { messageArbitrary } from './testing/random-messages.ts'

const golden = {
  task: {
    namespace: 'default',
    taskId: 'order-1',
    target: {
      kind: 'webhook' as const,
      webhook: { url: 'https://hooks.example.com', method: 'HTTP_METHOD_PUT' as const },
    },
    payload: Buffer.from('{"a":1}'),
    scheduleTime: { seconds: '1830000000', nanos: 500_000_000 },
    startDeadline: { seconds: '90', nanos: 0 },
    labels: { tier: 'gold' },
    retryPolicy: { maxAttempts: 3, jitter: 0 },
    state: 'TASK_STATE_READY' as const,
    version: '9007199254740993',
    blockedBy: ['BLOCK_REASON_QUEUE_RATE' as const],
  },
  json: {
    namespace: 'default',
    taskId: 'order-1',
    target: { webhook: { url: 'https://hooks.example.com', method: 'HTTP_METHOD_PUT' } },
    payload: 'eyJhIjoxfQ==',
    scheduleTime: '2027-12-28T13:20:00.500Z',
    startDeadline: '90s',
    labels: { tier: 'gold' },
    retryPolicy: { maxAttempts: 3, jitter: 0 },
    state: 'TASK_STATE_READY',
    version: '9007199254740993',
    blockedBy: ['BLOCK_REASON_QUEUE_RATE'],
  },
}

test('a task looks as it is documented', () => {
  assert.deepStrictEqual(toJson('Task', golden.task), golden.json)
  const back = fromJson('Task', golden.json)
  assert.deepStrictEqual(back, apiCodec('Task').decode(apiCodec('Task').encode(golden.task)))
})

test('every message has the JSON that protobufjs gives it, and comes back from it as it was', async () => {
  const { nestedArray } = schemaRoot().lookup('sched.v1') as protobuf.Namespace
  for (const type of nestedArray) {
    if (!(type instanceof protobuf.Type)) continue
    const name = type.name as MessageName
    const codec = apiCodec(name)
    await fc.assert(
      fc.property(messageArbitrary(type), (message) => {
        const text = JSON.stringify(toJson(name, message))
        assert.equal(text, protojson.toJsonString(type, type.decode(codec.encode(message))), name)
        const json = JSON.parse(text) as JsonValue
        const expected = codec.decode(codec.encode(message))
        assert.deepStrictEqual(fromJson(name, json), expected, name)
      }),
      { numRuns: 10 },
    )
  }
})

test('JSON keeps unusual keys and numbers, and one member of a oneof', () => {
  const task = {
    labels: Object.fromEntries([['__proto__', '']]),
    target: { webhook: { url: 'https://example.com' }, worker: { handler: 'mail' } },
    retryPolicy: { backoffMultiplier: Number.NaN, maxAttempts: -1 },
    state: 99 as never,
  }
  const type = schemaRoot().lookupType('sched.v1.Task')
  const expected = protojson.toJsonString(type, type.decode(apiCodec('Task').encode(task)))
  assert.equal(JSON.stringify(toJson('Task', task)), expected)
})

test('a message has the same JSON in every form that the encoder takes', () => {
  const tasks = [
    { version: 2n ** 63n, priority: '-3', state: 2 },
    { version: { low: -1, high: 5 }, payload: 'eyJhIjoxfQ==', labels: {} },
    { version: -1, payload: Uint8Array.of(1, 2, 3, 4).subarray(1) },
    { createTime: {}, endTime: { seconds: '-1', nanos: 1_000 }, delay: { nanos: -5 } },
  ] as never[]
  const type = schemaRoot().lookupType('sched.v1.Task')
  for (const task of tasks) {
    const expected = protojson.toJsonString(type, type.decode(apiCodec('Task').encode(task)))
    assert.equal(JSON.stringify(toJson('Task', task)), expected)
  }
  assert.deepEqual(toJson('Task', { taskId: 'a\uD800' }), { taskId: 'a\uFFFD' })
  assert.throws(() => toJson('Task', { endTime: { seconds: 3e11 } }), /out of range/)
  assert.throws(() => toJson('Task', { delay: { seconds: 1, nanos: -1 } }), /out of range/)
})

test('names are taken in either spelling', () => {
  assert.equal(fromJson('Task', { task_id: 'a' }).taskId, 'a')
  assert.equal(fromJson('Task', { taskId: 'a' }).taskId, 'a')
})

const problemsOf = (name: MessageName, json: JsonValue): Record<string, string> => {
  try {
    fromJson(name, json, { refuseWords: true })
  } catch (error) {
    assert.ok(error instanceof JsonProblems, String(error))
    return Object.fromEntries(error.problems.map((one) => [one.field, one.description]))
  }
  return assert.fail(`${JSON.stringify(json)} was taken`)
}

test('all that is wrong is told by its place, with what is valid', () => {
  const told = problemsOf('CreateTaskRequest', {
    task: {
      nope: 1,
      schedule_tme: '2027-01-01T00:00:00Z',
      scheduleTime: '2027-02-30T10:00:00Z',
      attemptTimeout: 5_000,
      priority: 'high',
      labels: { version: 1.1, ok: 'a' },
      target: { webhook: { url: 'http://a/', method: 'FETCH' } },
      retryPolicy: { maxAttempts: 2.5 },
      callbacks: [{ events: ['success', 'SUCESS'] }],
      payload: 'not base64!',
    },
  })
  const expected: Readonly<Record<string, RegExp>> = {
    'task.nope': /Task has no such field: it has .*taskId/,
    'task.schedule_tme': /did you mean scheduleTime/,
    'task.scheduleTime': /2027-02-30.* does not exist: 2027-02 has 28 days/,
    'task.attemptTimeout': /"5000" has no unit: write 5000s, 5000m or 5000ms/,
    'task.priority': /"high" is not a whole number/,
    'task.labels.version': /1\.1 is a number, not a text: write it in quotes/,
    'task.target.webhook.method': /"FETCH" is not known: use POST, PUT/,
    'task.retryPolicy.maxAttempts': /2\.5 is not a whole number/,
    'task.callbacks[0].events[1]': /"SUCESS" is not known: .*did you mean SUCCESS/,
    'task.payload': /not base64: write text as …Text/,
  }
  assert.deepEqual(Object.keys(told).sort(), Object.keys(expected).sort())
  for (const [field, pattern] of Object.entries(expected)) assert.match(told[field] ?? '', pattern)
})

test('a whole number is taken exactly, or else refused', () => {
  const versions = { '1e3': '1000', ' +7 ': '7', '18446744073709551615': '18446744073709551615' }
  for (const [version, expected] of Object.entries(versions))
    assert.equal(fromJson('Task', { version }).version, expected)
  assert.equal(fromJson('Task', { version: 2 ** 60 }).version, '1152921504606846976')
  for (const version of [-1, 2 ** 64, '18446744073709551616'])
    assert.match(problemsOf('Task', { version })['version'] ?? '', /is out of range/)
  assert.match(problemsOf('Task', { state: 1.5 })['state'] ?? '', /is not a whole number/)
})

test('of what excludes each other one is meant, and which is not guessed', () => {
  const target = { webhook: { url: 'http://a/' }, worker: {} }
  const told = problemsOf('CreateTaskRequest', { task: { target } })
  assert.match(told['task.target.worker'] ?? '', /given beside webhook: .*leave one/)
  assert.equal(fromJson('Target', { webhook: null, worker: {} }).webhook, undefined)
})

test('usual spellings mean what they say', () => {
  const task = fromJson('Task', {
    scheduleTime: '2027-03-01 10:00+0100',
    attemptTimeout: '10m',
    startDeadline: '1h 30m',
    priority: '7',
    target: { webhook: { url: 'http://a/', method: 'put' } },
    state: 'ready',
  })
  assert.deepEqual(task.scheduleTime, { seconds: '1803891600', nanos: 0 })
  assert.deepEqual(task.attemptTimeout, { seconds: '600', nanos: 0 })
  assert.deepEqual(task.startDeadline, { seconds: '5400', nanos: 0 })
  assert.equal(task.priority, 7)
  assert.equal(task.target?.webhook?.method, 'HTTP_METHOD_PUT')
  assert.equal(task.state, 'TASK_STATE_READY')
  const spec = fromJson('ScheduleSpec', { cron: '0 3 * * *' })
  assert.deepEqual(spec.cron, ['0 3 * * *'])
})

test('a payload may be text or JSON, and says which it is', () => {
  const task = (json: JsonValue): object => {
    const { payload, contentType } = fromJson('Task', json)
    return { payload: Buffer.from(payload).toString(), contentType }
  }
  const text = 'text/plain; charset=utf-8'
  assert.deepEqual(task({ payloadText: 'nightly' }), { payload: 'nightly', contentType: text })
  assert.deepEqual(task({ payloadJson: { a: [1, null] } }), {
    payload: '{"a":[1,null]}',
    contentType: 'application/json',
  })
  const own = 'application/vnd.a+json'
  assert.deepEqual(task({ payloadJson: 1, contentType: own }), { payload: '1', contentType: own })
  assert.match(
    problemsOf('Task', { payloadText: 'a', payload: 'YQ==' })['payloadText'] ?? '',
    /beside/,
  )
})

type Content = { readonly payload: Uint8Array; readonly contentType: string } | null | undefined
const showContent = (content: Content): string =>
  `${Buffer.from(content?.payload ?? []).toString()}|${content?.contentType}`
const [unset, jsonNull] = ['|', 'null|application/json']

test('null is unset beside another form of the content, and is JSON on its own', () => {
  const cases: [JsonValue, string][] = [
    [{ payloadJson: null }, jsonNull],
    [{ payloadText: null }, unset],
    [{ payloadJson: null, payload: 'YQ==' }, 'a|'],
    [{ payload_json: null, payload_text: '' }, '|text/plain; charset=utf-8'],
    [{ payloadJson: 0, payload: null, payloadText: null }, '0|application/json'],
    [{ payloadJson: 0, content_type: null }, '0|application/json'],
  ]
  for (const [json, expected] of cases) assert.equal(showContent(fromJson('Task', json)), expected)
  const { data } = fromJson('AttemptCompleted', { dataText: 'done', dataJson: null })
  assert.equal(Buffer.from(data).toString(), 'done')
  assert.ok(problemsOf('Task', { payload: 'test', payloadJson: null })['payload'])
})

test('null replaces a payload only if the request asks for that', () => {
  const content = { priority: 5, payloadJson: null }
  const ofTask = (updateMask: JsonValue): string =>
    showContent(fromJson('UpdateTaskRequest', { task: content, updateMask }).task)
  for (const mask of [null, '', [], 'priority,contentType']) assert.equal(ofTask(mask), unset)
  for (const mask of ['priority, payload', ['payload']]) assert.equal(ofTask(mask), jsonNull)

  const ofSchedule = (more: object): string => {
    const request = { schedule: { task_template: content }, ...more }
    return showContent(fromJson('UpdateScheduleRequest', request).schedule?.taskTemplate)
  }
  assert.equal(ofSchedule({}), unset)
  assert.equal(ofSchedule({ updateMask: 'taskTemplate.priority' }), unset)
  assert.equal(ofSchedule({ update_mask: 'taskTemplate.payload' }), jsonNull)
  assert.equal(ofSchedule({ updateMask: 'task_template' }), jsonNull)

  const ofOverrides = (more: object): string =>
    showContent(fromJson('TaskOverrides', { ...content, ...more }))
  assert.equal(ofOverrides({}), unset)
  assert.equal(ofOverrides({ overridePayload: false }), unset)
  assert.equal(ofOverrides({ override_payload: true }), jsonNull)
})

test('a word is no base64, unless its type says so', () => {
  for (const payload of ['nightly', 'test', '{"a":1}']) {
    assert.match(problemsOf('Task', { payload })['payload'] ?? '', /payloadText|…Text/, payload)
  }
  const contentType = 'application/octet-stream'
  const bytes = fromJson('Task', { payload: 'test', contentType }, { refuseWords: true })
  assert.equal(Buffer.from(bytes.payload).toString('hex'), 'b5eb2d')
  for (const payload of ['eyJhIjoxfQ==', 'eyJhIjoxfQ', 'Pz8_', 'Pz8/']) {
    assert.ok(fromJson('Task', { payload }).payload.length > 0, payload)
  }
})

test('an update mask leaves the keys of maps as they are', () => {
  const pathsOf = (updateMask: JsonValue): readonly string[] =>
    fromJson('UpdateTaskRequest', { updateMask }).updateMask?.paths ?? []
  const paths = [
    'priority',
    'retry_policy.max_attempts',
    'labels.myTeam',
    'labels.a.B',
    'labels.Xy',
  ]
  const camel = 'priority,retryPolicy.maxAttempts,labels.myTeam,labels.a.B,labels.Xy'
  assert.deepEqual(pathsOf(camel), paths)
  assert.deepEqual(pathsOf(paths), paths)
  assert.deepEqual(pathsOf({ paths }), paths)
  const header = 'target.webhook.headers.X-Key'
  assert.deepEqual(pathsOf(header), [header])
})
