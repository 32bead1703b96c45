// Tests updates from a client's side, over REST and gRPC. A failure means that an update wipes out
// a setting that it did not send, or that a schedule runs at times that nobody asked for.
// Run: slow

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import type protobuf from 'protobufjs'
import { fromJson, internalRoot, type JsonValue, type MessageName, toJson } from '#proto'
import type { MethodName } from '#sdk'
import { testCluster } from './index.ts'

type Json = { [name: string]: JsonValue }

const schedd = await testCluster({ startTime: '2027-01-01T00:00:00Z' })
after(() => schedd.close())
const { client } = schedd

async function callRest(method: string, path: string, body?: object): Promise<Json> {
  const headers = { 'content-type': 'application/json' }
  const sent = body && { body: JSON.stringify(body) }
  const response = await fetch(`${schedd.url}/v1/${path}`, { method, headers, ...sent })
  const { error, ...answer } = (await response.json()) as Json & { error?: { message: string } }
  if (error !== undefined) throw new Error(error.message)
  return answer
}

async function callGrpc(method: string, body: Json): Promise<Json> {
  const request = fromJson(`${method}Request` as MessageName, body)
  const response = await client.call(method as MethodName, request as never)
  return toJson(`${method}Response` as MessageName, response as never) as Json
}

// ------------------------------------------------------------------------------- every resource

const labels = { team: 'a', env: 'b' }
const target = { webhook: { url: 'http://127.0.0.1:9/a', headers: { 'x-a': '1' } } }
const retryPolicy = { maxAttempts: 4, minBackoff: '2s', maxBackoff: '90s' }
const jitter = { max: '5s', mode: 'JITTER_MODE_RANDOM' }
const retention = { maxAge: '90000s', maxCount: '50' }
const rateLimit = { maxDispatchesPerSecond: 5, maxBurstSize: 7, maxConcurrentDispatches: 3 }
const work = { target, priority: 3, labels, retryPolicy, fairness: { key: 'k', weight: 2 } }
const description = 'before'

/** The collection of each resource, and settings with several fields in each nested message. */
const samples: Readonly<Record<string, readonly [collection: string, settings: Json]>> = {
  Task: ['tasks', { ...work, jitter, scheduleTime: '2030-01-01T00:00:00Z' }],
  Schedule: [
    'schedules',
    {
      spec: {
        cron: ['0 8 * * *'],
        timeZone: 'Asia/Tokyo',
        endTime: '2030-06-01T00:00:00Z',
        excludeDates: ['2029-12-24'],
      },
      taskTemplate: work,
      catchup: { mode: 'CATCHUP_MODE_ALL', window: '7200s', maxCatchupRuns: 5 },
      pausePolicy: { afterConsecutiveFailures: 3, resumeAfter: '600s' },
      jitter,
      retention,
    },
  ],
  Queue: [
    'queues',
    {
      rateLimit,
      defaultKeyLimit: rateLimit,
      retryPolicy,
      jitter,
      retention,
      deadLetterPolicy: { retention: '99000s', maxCount: '9' },
    },
  ],
  Namespace: ['/namespaces', { quotas: { maxQueues: 9, maxSchedules: '8' }, retention, labels }],
  Calendar: ['calendars', { description, days: [{ date: '2030-01-01' }], weekdays: [6, 7] }],
  Credential: [
    'credentials',
    { description, basic: { username: 'u', password: 'p' }, allowedHosts: ['a.test'] },
  ],
  Connection: [
    'connections',
    { description, kind: 'REDIS', addresses: ['127.0.0.1:9'], options: { db: '1' } },
  ],
  NotificationChannel: [
    'notificationChannels',
    { description, webhook: { url: 'http://127.0.0.1:9/alerts' } },
  ],
  NotificationRule: [
    'notificationRules',
    {
      channels: ['sample'],
      failingReceivers: { minFailures: 7, minPercent: 30 },
      problems: { minSeverity: 'ALERT_SEVERITY_CRITICAL', scope: 'PROBLEM_SCOPE_ALL' },
    },
  ],
}

/** Splits settings into the smallest parts that an update can send. */
function splitSettings(settings: Json): Json[] {
  const wholes = ['target', 'labels', 'options', 'basic', 'webhook']
  return Object.entries(settings).flatMap(([name, value]) => {
    const isWhole = typeof value !== 'object' || Array.isArray(value) || wholes.includes(name)
    return (isWhole ? [value] : splitSettings(value as Json)).map((part) => ({ [name]: part }))
  })
}

const schema = internalRoot().lookup('sched.v1')?.toJSON() as protobuf.INamespace

test('every request with an update mask has a sample', () => {
  const masked = Object.entries(schema.nested ?? {}).flatMap(([name, type]) =>
    'updateMask' in ((type as protobuf.IType).fields ?? {}) ? [name] : [],
  )
  // A test cluster has no nodes or API keys. node-input.test.ts and access.test.ts update those.
  const covered = [...Object.keys(samples), 'Node', 'ApiKey'].map((name) => `Update${name}Request`)
  assert.deepEqual(masked.toSorted(), covered.toSorted())
})

for (const [message, [collection, settings]] of Object.entries(samples)) {
  test(`UPDATE-1: sending one setting of a ${message} again changes no other`, async () => {
    const [{ name: field }] = internalRoot().lookupType(`sched.v1.Update${message}Request`)
      .fieldsArray as [protobuf.Field]
    const idField = message === 'Namespace' ? 'namespace' : `${field}Id`
    const path = collection.startsWith('/')
      ? collection.slice(1)
      : `namespaces/default/${collection}`
    const id = 'sample'
    await callRest('POST', path, { [field]: { [idField]: id, ...settings } })
    const read = async (): Promise<Json> => {
      const stored = (await callRest('GET', `${path}/${id}`))[field] as Json
      const { etag: _, version: __, updateTime: ___, ...rest } = stored
      // An update draws a random jitter again.
      return { ...rest, nextAttemptTime: null, nextRunTime: null }
    }
    const before = await read()
    for (const part of splitSettings(settings)) {
      await callRest('PATCH', `${path}/${id}`, { [field]: part })
      assert.deepEqual(await read(), before, `over REST: ${JSON.stringify(part)}`)
      await callGrpc(`Update${message}`, { [field]: { [idField]: id, ...part } })
      assert.deepEqual(await read(), before, `over gRPC: ${JSON.stringify(part)}`)
    }
  })
}

test('an update that has only zero values is refused, unless it turns a condition on', async () => {
  const queue = { queueId: 'zero', rateLimit: { maxDispatchesPerSecond: 0 } }
  await callGrpc('CreateQueue', { queue: { ...queue, rateLimit } })
  await assert.rejects(callGrpc('UpdateQueue', { queue }), /rate_limit has only zero values/)
  for (const _ of ['first', 'repeat']) {
    const rule = { ruleId: 'sample', deadLetters: {} }
    assert.partialDeepStrictEqual(await callGrpc('UpdateNotificationRule', { rule }), { rule })
  }
})

// ------------------------------------------------------------------------------------ schedules

const schedules = 'namespaces/default/schedules'
let scheduleCount = 0

/** Creates a schedule, and returns a function that updates it over REST and returns it. */
async function createSchedule(spec: Json, more: Json = {}) {
  const scheduleId = `s${(scheduleCount += 1)}`
  const schedule = { scheduleId, spec, taskTemplate: { target }, ...more }
  await callRest('POST', schedules, { schedule })
  const update = async (changes: Json, updateMask = '') => {
    const body = { schedule: changes, updateMask }
    const answer = await callRest('PATCH', `${schedules}/${scheduleId}`, body)
    return answer['schedule'] as Record<'spec' | 'taskTemplate' | 'catchup', Json> & Json
  }
  return { scheduleId, update }
}

const timeZone = 'Asia/Tokyo'
const cron = ['0 9 * * *']
const intervals = [{ every: '21600s' }]
const times = ['2029-01-01T00:00:00Z']

test('a new cron expression keeps the zone and the end, and a target is replaced whole', async () => {
  const endTime = '2029-06-01T00:00:00Z'
  const { update } = await createSchedule({ cron: ['0 8 * * *'], timeZone, endTime }, { labels })
  assert.deepEqual((await update({ spec: { cron } })).spec, { cron, timeZone, endTime })
  const other = { webhook: { url: 'http://127.0.0.1:9/b' } }
  const changed = await update({ taskTemplate: { target: other }, labels: { team: 'c' } })
  assert.deepEqual([changed.taskTemplate['target'], changed['labels']], [other, { team: 'c' }])
  assert.deepEqual((await update({ spec: { cron } }, 'spec')).spec, { cron, timeZone: 'UTC' })
})

test('TIMING-1: without a mask, a timing replaces the only kind, and else is refused', async () => {
  const { update } = await createSchedule({ intervals, timeZone })
  assert.deepEqual((await update({ spec: { cron } })).spec, { cron, timeZone })
  await assert.rejects(update({ spec: { times } }), /single times could be extra runs/)
  const both = await update({ spec: { intervals, timeZone: 'UTC' } }, 'spec.intervals')
  assert.deepEqual(both.spec, { cron, intervals, timeZone })
  await assert.rejects(update({ spec: { cron } }), /several kinds of timing \(cron, intervals\)/)
  assert.deepEqual((await update({ spec: both.spec })).spec, both.spec)
  assert.deepEqual((await update({ description })).spec, both.spec)
})

test("TIMING-1: the Node client's update follows the same rules", async () => {
  const { scheduleId } = await createSchedule({ intervals })
  const update = async (changes: Parameters<typeof client.schedules.update>[1]) => {
    const changed = await client.schedules.update(scheduleId, changes, {
      requestId: JSON.stringify(changes).replaceAll(' ', ''),
    })
    return [changed.cron.length, changed.intervals.length, changed.times.length]
  }
  assert.deepEqual(await update({ cron }), [1, 0, 0])
  assert.deepEqual(await update({ cron }), [1, 0, 0], 'a repeat with the request id is accepted')
  await assert.rejects(update({ times }), /give cron too/)
  assert.deepEqual(await update({ cron, times }), [1, 0, 1])
  await assert.rejects(update({ cron: '@daily' }), /several kinds of timing .*: give times too/)
  assert.deepEqual(await update({ times: [] }), [1, 0, 0])
})

test('a date is its whole day as an end or an exclusion, also after a change of zone', async () => {
  const { scheduleId, update } = await createSchedule({
    cron: ['0 23 * * *'],
    timeZone,
    startTime: '2029-03-07T00:00:00Z',
    end_time: '2029-03-10',
    excludeTimes: ['2029-03-08'],
  })
  const listRuns = async (): Promise<string> =>
    (await client.schedules.get(scheduleId)).nextTimes
      .map((one) => one.toJSON().slice(8, 13))
      .join()
  assert.equal(await listRuns(), '07T14,09T14,10T14')
  await update({ spec: { timeZone: 'Europe/Berlin' } })
  assert.equal(await listRuns(), '07T22,09T22,10T22')
  await client.schedules.update(scheduleId, { endTime: '2029-03-11', excludeDates: ['2029-03-09'] })
  assert.equal(await listRuns(), '07T22,08T22,10T22,11T22')

  const excluded = { spec: { excludeTimes: ['2029-03-07'] } }
  await assert.rejects(update(excluded, 'spec.excludeTimes'), /name that in the update mask/)
  await update({ spec: { endTime: '2029-03-11T00:00:00Z' } })
  assert.equal(await listRuns(), '07T22,08T22,10T22')
  await update({ spec: { endTime: '2029-03-08' } }, 'spec.endTime')
  assert.equal(await listRuns(), '07T22,08T22')
  const { spec } = await update({}, 'spec.endTime')
  assert.deepEqual([spec['endTime'], spec['endDate']], [undefined, undefined])
})

test("the Node client's updates keep the other fields of a policy, and {} resets it", async () => {
  const { queues, namespaces } = client
  await queues.create({ queueId: 'q', limit: { perSecond: 5, concurrency: 3 } })
  const { limit } = await queues.update('q', { limit: { perSecond: 9 } })
  assert.partialDeepStrictEqual(limit, { perSecond: 9, concurrency: 3 })
  assert.ok(!(await queues.update('q', { limit: {} })).limit?.concurrency)
  await namespaces.create('n', { quotas: { maxQueues: 9, maxSchedules: 8 } })
  const { quotas } = await namespaces.update('n', { quotas: { maxQueues: 7 } })
  assert.partialDeepStrictEqual(quotas, { maxQueues: 7, maxSchedules: 8 })
})

test('UPDATE-2: over REST, false, 0 and [] inside a policy or spec are changes', async () => {
  const queues = 'namespaces/default/queues'
  const stored = { deadLetterPolicy: { disabled: true }, rateLimit, jitter }
  await callRest('POST', queues, { queue: { queueId: 'zeros', ...stored } })
  const queue = {
    deadLetterPolicy: { disabled: false, maxCount: 500 },
    rate_limit: { max_dispatches_per_second: 0, maxBurstSize: 0, maxConcurrentDispatches: 5 },
    jitter: {},
  }
  const changed = (await callRest('PATCH', `${queues}/zeros`, { queue }))['queue'] as Json
  assert.deepEqual(changed['deadLetterPolicy'], { maxCount: '500' })
  assert.deepEqual(changed['rateLimit'], { maxConcurrentDispatches: 5 })
  assert.equal((changed['jitter'] as Json | undefined)?.['max'], undefined)

  const { update } = await createSchedule({ cron, timeZone, excludeTimes: times })
  assert.deepEqual((await update({ spec: { cron, excludeTimes: [] } })).spec, { cron, timeZone })
})

test("UPDATE-2: the zero values of a resource's own fields count as not sent", async () => {
  const { update } = await createSchedule({ cron }, { maxRuns: 3 })
  assert.equal(Number((await update({ description, maxRuns: 0 }))['maxRuns']), 3)
  await assert.rejects(update({ maxRuns: 0 }), /names no field/)
  assert.equal((await update({}, 'maxRuns'))['maxRuns'], undefined)

  const tasks = 'namespaces/default/tasks'
  await callRest('POST', tasks, { task: { taskId: 'zeros', ...work, delay: '9000s' } })
  const task = { priority: 0, metadata: { a: 'b' }, labels: {}, retryPolicy: null }
  const after = (await callRest('PATCH', `${tasks}/zeros`, { task }))['task'] as Json
  assert.partialDeepStrictEqual(after, { priority: 3, labels, retryPolicy })
})

test('over gRPC, a policy of only zero values is refused beside another change too', async () => {
  const queue = { queueId: 'beside', rateLimit: { maxDispatchesPerSecond: 0 }, labels }
  await callGrpc('CreateQueue', { queue: { ...queue, rateLimit } })
  await assert.rejects(callGrpc('UpdateQueue', { queue }), /rate_limit has only zero values/)
})

test("the defaults of a task's retry policy follow an update, and its own values stay", async () => {
  let count = 0
  const change = async (task: Json, retryPolicy: Json, updateMask = '') => {
    const taskId = `retry${(count += 1)}`
    await callGrpc('CreateTask', { task: { taskId, target, delay: '9000s', ...task } })
    const answer = await callGrpc('UpdateTask', { task: { taskId, retryPolicy }, updateMask })
    const { maxAge, maxBackoff } = (answer['task'] as Json)['retryPolicy'] as Json
    return [maxAge, maxBackoff]
  }
  const counted = { maxAttempts: 500 }
  assert.deepEqual(await change({}, counted), [undefined, '3600s'])
  assert.deepEqual(await change({}, counted, 'retryPolicy.maxAttempts'), [undefined, '3600s'])
  assert.deepEqual(await change({}, { minBackoff: '7200s' }), ['259200s', '7200s'])
  const own = { maxAge: '90000s', maxBackoff: '50s' }
  assert.deepEqual(await change({ retryPolicy: own }, counted), ['90000s', '50s'])
  const likeDefaults = { maxAge: '259200s', maxBackoff: '600s' }
  assert.deepEqual(await change({}, { ...counted, ...likeDefaults }), ['259200s', '600s'])
  await callGrpc('CreateQueue', { queue: { queueId: 'retry', retryPolicy: own } })
  const overriding = { queue: 'retry', retryPolicy: likeDefaults }
  assert.deepEqual(await change(overriding, counted), ['259200s', '600s'])
})

test('TIMING-1: single times that have passed are no kind of timing, and stay', async () => {
  const passed = ['2020-01-01T05:00:00Z']
  const { scheduleId, update } = await createSchedule({ intervals, times: passed, timeZone })
  assert.deepEqual((await update({ spec: { cron } })).spec, { cron, times: passed, timeZone })
  const changed = await client.schedules.update(scheduleId, { rrules: ['FREQ=DAILY'] })
  assert.deepEqual([changed.cron.length, changed.times.length], [0, 1])
  await assert.rejects(update({ spec: { times } }), /single times could be extra runs/)
})

test('a day among the excluded times does not drop the excluded days', async () => {
  const [first, second] = ['2029-01-02', '2029-01-03']
  const { scheduleId, update } = await createSchedule({ cron, excludeTimes: [first] })
  const dropping = { excludeTimes: [second] }
  await assert.rejects(update({ spec: dropping }), /give excludeDates too/)
  await assert.rejects(client.schedules.update(scheduleId, dropping), /2029-01-02.*excludeDates/)
  const both = await client.schedules.update(scheduleId, { ...dropping, excludeDates: [first] })
  assert.deepEqual(both.excludeDates, [first, second])
  const { spec } = await update({ spec: { ...dropping, excludeDates: [] } })
  assert.deepEqual(spec['excludeDates'], [second])
})

test('new excluded times are refused unless the update says what becomes of the days', async () => {
  const excludeDates = ['2029-01-02']
  const { scheduleId, update } = await createSchedule({ cron, excludeTimes: excludeDates })
  const advice = /2029-01-02: give exclude(D|_d)ates too/
  for (const excludeTimes of [[], times]) {
    await assert.rejects(client.schedules.update(scheduleId, { excludeTimes }), advice)
    await assert.rejects(update({ spec: { excludeTimes } }), advice)
  }
  const masked = await update({ spec: { excludeTimes: times } }, 'spec.excludeTimes')
  assert.partialDeepStrictEqual(masked.spec, { excludeTimes: times, excludeDates })
  const none = { excludeTimes: [], excludeDates: [] }
  const cleared = await client.schedules.update(scheduleId, none)
  assert.deepEqual([cleared.excludeTimes, cleared.excludeDates], [[], []])
})
