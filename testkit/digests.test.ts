// Tests digests, which are tasks that collect many events. A failure means that an acknowledged
// event is in no digest or in two, or a digest changes between its attempts.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { app, startRecordingCluster } from './testing/recorded-cluster.ts'

const dedupe = { key: 'ada', onConflict: 'DEDUPE_CONFLICT_COLLECT' } as const
const event = (json: string, more: object = {}) => ({
  target: { webhook: { url: app } },
  payload: Buffer.from(json),
  delay: { seconds: 60 },
  dedupe,
  ...more,
})

async function started(t: TestContext, statuses: number[] = []) {
  const bodies: string[] = []
  const answer = async (request: Request) => {
    bodies.push(await request.text())
    return new Response(null, { status: statuses.shift() ?? 204 })
  }
  const cluster = await startRecordingCluster(t, { answer })
  const send = async (task: object, requestId = '') =>
    (await cluster.client.call('CreateTask', { task, requestId })).task?.taskId ?? ''
  return { ...cluster, bodies, send }
}

test("COLLECT-1: events arrive once, as one array at the first one's time", async (t) => {
  const { client, clock, send, bodies, times } = await started(t)
  const taskId = await send(event('12345678901234567890'), 'first')
  await clock.advance('30s')
  await client.call('UpdateTask', { task: { taskId, priority: 1 } })
  await assert.rejects(
    client.call('UpdateTask', { task: { taskId, payload: Buffer.from('[]') } }),
    /its events/,
  )
  const twins = { tasks: [event('"like"'), event('"like"')], requestId: 'twins' }
  await client.call('BatchCreateTasks', twins)
  assert.notEqual(await send(event('0', { target: { worker: {} } })), taskId)
  await clock.advance('1m')
  await client.call('BatchCreateTasks', twins)
  assert.equal(await send(event('12345678901234567890'), 'first'), taskId)
  await clock.advance('1h')
  assert.deepEqual([bodies, times()], [['[12345678901234567890,"like","like"]'], [60_000]])
})

test('COLLECT-2: a digest that was tried takes no more, also after a redrive', async (t) => {
  const { client, clock, send, bodies } = await started(t, [500, 500])
  const taskId = await send(event('1', { retryPolicy: { waits: [{ seconds: 10 }] } }))
  await clock.advance('61s')
  await send(event('2'))
  await clock.advance('20s')
  await client.call('RetryTask', { taskId })
  await send(event('3'))
  await clock.advance('1m')
  assert.deepEqual(bodies, ['[1]', '[1]', '[1]', '[2,3]'])
})

test('its count makes a digest due; its size only begins the next; bad events are refused', async (t) => {
  const { clock, send, bodies, times } = await started(t)
  for (const json of ['1', '2']) await send(event(json, { dedupe: { ...dedupe, maxCount: 2 } }))
  for (const letter of 'abc') await send(event(`"${letter.repeat(100_000)}"`))
  await clock.advance('1m')
  assert.deepEqual(
    bodies.map((body) => JSON.parse(body).length),
    [2, 2, 1],
  )
  assert.deepEqual(times(), [0, 60_000, 60_000])
  await assert.rejects(send(event('1, 2')), /payload: must be JSON/)
  await assert.rejects(send(event('1', { delay: null })), /delay: is required/)
})

test('an event needs room under a quota if it begins a digest', async (t) => {
  const { client, send } = await started(t)
  await client.queues.create({ queueId: 'small', maxTasks: 1 })
  const one = event('1', { queue: 'small', dedupe: { ...dedupe, maxCount: 2 } })
  const atOnce = { deadlineMs: 1_500 }
  await send(one)
  await assert.rejects(client.call('BatchCreateTasks', { tasks: [one, one] }, atOnce), /max_tasks/)
  await client.call('PauseQueue', { queueId: 'small' })
  await send(one)
  await assert.rejects(client.call('CreateTask', { task: one }, atOnce), /max_tasks/)
})

test('COLLECT-1: a draining queue answers the repetition of a stored event', async (t) => {
  const { client, send } = await started(t)
  await client.queues.create({ queueId: 'old' })
  const one = event('1', { queue: 'old' })
  const taskId = await send(one, 'first')
  await send(one, 'second')
  await client.call('DrainQueue', { queueId: 'old' })
  assert.equal(await send(one, 'second'), taskId)
  await assert.rejects(send(one, 'third'), { code: 'QUEUE_DRAINING' })
})
