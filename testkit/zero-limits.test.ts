// Tests that a limit of 0 is refused, in Node and over REST, while whatever a client has read can be
// written back. A failure means that `attempts: 0` retries for days, or a rate of 0 is unlimited.
// Run: slow

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { application, job, type RetryInput } from '#sdk'
import { testCluster } from './index.ts'

const schedd = await testCluster({ startTime: '2027-01-01T00:00:00Z' })
after(() => schedd.close())
const { client } = schedd
const { queues, schedules, namespaces, connections } = client
const task = { worker: { handler: 'a' } }
const daily = { cron: '0 9 * * *', task }
const throughJson = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T

test('Node refuses a zero wherever it would mean more than none', async () => {
  const { limit } = await queues.create({ queueId: 'limited', limit: { concurrency: 2 } })
  const period = { from: new Date('2026-01-01'), until: new Date('2026-02-01') }
  const calls = [
    client.createTask({ ...task, retry: { maxAttempts: 0 } }),
    client.rerunTask('a', { retry: { maxAttempts: 0 } }),
    queues.update('limited', { keyLimit: { perSecond: 0 } }),
    queues.update('limited', { limit: { ...limit, concurrency: 0 } }),
    queues.update('limited', { limit: { ...limit, perSecond: 5, concurrency: 0 } }),
    queues.update('limited', { limit: { perSecond: 0, burst: 10, concurrency: 5 } }),
    queues.limitKey('limited', 'a', { concurrency: 0 }),
    queues.purge('limited', { maxAffected: 0 }),
    queues.redriveAll({}, { perSecond: 0 }),
    schedules.create({ ...daily, maxRuns: 0 }),
    schedules.create({ ...daily, maxConcurrentRuns: 0 }),
    schedules.update('a', { catchup: { maxRuns: 0 } }),
    schedules.backfill('a', { ...period, maxAffected: 0 }),
    namespaces.update('default', { quotas: { maxDispatchesPerSecond: 0 } }),
    job('a').toTask(undefined, { retry: { attempts: 0 } }),
  ]
  await Promise.all(calls.map((call, at) => assert.rejects(call, /must not be 0: /, `call ${at}`)))
  const stopped = { mail: { limit: { perSecond: 0 } } }
  assert.throws(() => application({ name: 'a', jobs: [], queues: stopped }), /must not be 0/)
})

test('a limit that was read restores itself, also through JSON, and Infinity removes one', async () => {
  const { limit = {} } = await queues.create({ queueId: 'saved', limit: { concurrency: 2 } })
  assert.ok(limit.perSecond === 0)
  assert.deepEqual(throughJson(limit), { perSecond: 0, burst: 0, concurrency: 2 })
  const { perSecond } = limit
  for (const saved of [limit, throughJson(limit), { perSecond }, { perSecond: Infinity }]) {
    await queues.update('saved', { limit: { perSecond: 1 } })
    assert.deepEqual((await queues.update('saved', { limit: saved })).limit, limit)
  }
})

test('policies, quotas and resources that were read can be written back', async () => {
  const { retry } = await queues.create({ queueId: 'read', retry: { minBackoffMs: 1_000 } })
  assert.ok(retry?.maxAttempts === 0)
  await queues.update('read', {
    retry: { ...(throughJson(retry) as RetryInput), minBackoffMs: 2_000 },
  })

  const { scheduleId, maxRuns, maxConcurrentRuns, catchup } = await schedules.create(daily)
  await schedules.update(scheduleId, { maxRuns: 3 })
  const restored = await schedules.update(scheduleId, { maxRuns, maxConcurrentRuns, catchup })
  assert.ok(restored.maxRuns === 0 && restored.remainingRuns === 0)

  const { quotas } = await namespaces.get('default')
  await namespaces.update('default', { quotas: { ...quotas, maxQueues: 50 } })

  const broker = { connectionId: 'a', kind: 'NATS', addresses: ['127.0.0.1:9'] } as const
  await connections.create({ ...(await connections.create(broker)), connectionId: 'copy' })
})

async function callRest(method: string, path: string, body: object): Promise<string> {
  const sent = {
    method,
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  }
  const response = await fetch(`${schedd.url}/v1/namespaces/default/${path}`, sent)
  return ((await response.json()) as { error?: { message: string } }).error?.message ?? 'accepted'
}

test('REST refuses a zero, unless a generated client has spelled out every field', async () => {
  const target = { worker: { handler: 'a' } }
  const none = { task: { target, retry_policy: { max_attempts: '0' } } }
  assert.match(await callRest('POST', 'tasks', none), /^task.retry_policy.max_attempts: must not/)
  const schedule = { spec: { cron: '@daily' }, taskTemplate: { target }, maxRuns: 0 }
  assert.match(await callRest('POST', 'schedules', { schedule }), /^schedule.maxRuns: must not/)
  const purge = { options: { maxAffected: 0 } }
  assert.match(await callRest('POST', 'queues/default:purge', purge), /^options.maxAffected: must/)

  const setLimit = (rateLimit: object): Promise<string> =>
    callRest('PATCH', 'queues/default', { queue: { rateLimit } })
  assert.match(await setLimit({ maxDispatchesPerSecond: 0 }), /must not be 0: to stop tasks/)
  const generated = { maxDispatchesPerSecond: 0, maxBurstSize: 0, maxConcurrentDispatches: 500 }
  assert.equal(await setLimit(generated), 'accepted')
  assert.match(await setLimit({ ...generated, maxBurstSize: 10 }), /must not be 0: to stop tasks/)
})
