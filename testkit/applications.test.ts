// Tests the resources that applications declare. A failure means that a deploy removes or reverts a
// schedule that running code still needs, or an application overwrites what an operator has made.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { startRecordingCluster } from './testing/recorded-cluster.ts'

const schedule = (name: string, cron = '0 3 * * *') => ({
  schedule: {
    scheduleId: `shop:${name}`,
    spec: { cron: [cron] },
    taskTemplate: { target: { worker: { handler: name } } },
  },
})
const queue = (queueId: string, more = {}) => ({ queue: { queueId, ...more } })
const said = (changes: readonly { resourceId: string; action: string; error: unknown }[]) =>
  changes.map((one) => `${one.resourceId} ${one.action.slice(14)}${one.error ? ' fails' : ''}`)

async function shop(t: TestContext) {
  const { client, clock } = await startRecordingCluster(t)
  const declare = async (revision: string, ...resources: object[]) => {
    const answer = await client.call('DeclareApplication', {
      application: 'shop',
      revision,
      resources,
    })
    return { ...answer, done: said(answer.changes), waits: said(answer.deferred) }
  }
  const poll = (revision: string, queues = ['default']) => {
    const labels = { 'schedd/application': 'shop', 'schedd/revision': revision }
    return client.call('LeaseTasks', { workerId: `w-${revision}`, queues, labels, maxTasks: -1 })
  }
  return { client, clock, declare, poll }
}

test('RESOURCE-8: while two revisions run, resources are only added', async (t) => {
  const { client, clock, declare, poll } = await shop(t)
  const old = [queue('mail'), schedule('a'), schedule('b')]
  const next = [schedule('a', '0 4 * * *'), schedule('c')]
  assert.deepEqual((await declare('1', ...old)).done, [
    'mail CREATE',
    'shop:a CREATE',
    'shop:b CREATE',
  ])
  await client.schedules.create({ scheduleId: 'shop:own', cron: '@daily', task: { worker: {} } })
  await Promise.all([poll('1', ['mail']), poll('2')])
  const { done, waits, otherWorkers } = await declare('2', ...next)
  assert.deepEqual([done, otherWorkers], [['shop:c CREATE'], ['w-1']])
  assert.deepEqual(waits, ['shop:a UPDATE', 'shop:b DELETE', 'mail DELETE'])
  // An old instance that starts now must not revert anything.
  assert.deepEqual((await declare('1', ...old)).done, [])
  await clock.advance('1m')
  await poll('2')
  assert.deepEqual((await declare('2', ...next)).done, waits)
  assert.deepEqual((await client.schedules.get('shop:a')).cron, ['0 4 * * *'])
  assert.deepEqual((await declare('2', ...next)).done, [])
  assert.equal((await client.schedules.count()).count, 3)
})

test("an operator's queue, edit and pause stay, and so does a queue with tasks", async (t) => {
  const { client, declare } = await shop(t)
  await client.queues.create({ queueId: 'theirs', maxTasks: 5 })
  const bare = [queue('theirs'), queue('default'), queue('ours')]
  assert.deepEqual((await declare('1', ...bare, schedule('a'))).done, [
    'ours CREATE',
    'shop:a CREATE',
  ])
  await client.schedules.update('shop:a', { cron: '0 5 * * *' })
  await client.schedules.pause('shop:a')
  assert.deepEqual((await declare('1', ...bare, schedule('a'))).done, [])
  await client.createTask({ queue: 'ours', worker: {} })
  const { done, changes } = await declare(
    '2',
    queue('theirs', { maxTasks: 9 }),
    schedule('a', '0 6 * * *'),
  )
  assert.deepEqual(done, ['shop:a UPDATE', 'ours DELETE fails', 'theirs NONE'])
  assert.match(changes[2]?.warnings[0] ?? '', /was not made by the application shop/)
  assert.equal((await client.schedules.get('shop:a')).state, 'PAUSED')
  assert.equal((await client.queues.get('theirs')).maxTasks, 5)
  const mailer = {
    application: 'mailer',
    revision: '1',
    resources: [queue('ours', { maxTasks: 7 })],
  }
  assert.deepEqual(said((await client.call('DeclareApplication', mailer)).changes), ['ours UPDATE'])
  assert.deepEqual((await declare('2', queue('ours'), schedule('a', '0 6 * * *'))).done, [])
  const once = {
    schedule: { ...schedule('a').schedule, completion: { deleteAfter: { seconds: 1 } } },
  }
  await assert.rejects(declare('3', once), /completion.*run it again/)
  const stranger = { schedule: { ...schedule('a').schedule, scheduleId: 'other' } }
  await assert.rejects(declare('3', stranger), /schedule_id.*"shop:"/)
})

test("a declaration that races with a producer's new queue reports no error", async (t) => {
  const { client, declare } = await shop(t)
  const labels = { 'schedd/application': 'shop', 'schedd/declared': 'early' }
  const ids = Array.from({ length: 100 }, (_, at) => `q${at}`)
  // The two work from opposite ends, so they meet at some queue.
  const produce = async () => {
    for (const queueId of ids.toReversed()) {
      await client.queues.create({ queueId, labels }).catch(({ code }) => {
        assert.equal(code, 'RESOURCE_EXISTS')
      })
    }
  }
  const [{ done }] = await Promise.all([declare('1', ...ids.map((id) => queue(id))), produce()])
  assert.doesNotMatch(done.join(), /fails/)
  assert.ok(done.includes('q0 CREATE'))
})
