// Tests UncancelTasks, which undoes a bulk cancel or a purge. A failure means that a task does not
// come back as it was, runs against its owner's will, or repeats work.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { child, familyRig, work } from './testing/family-rig.ts'

async function undoRig(t: TestContext) {
  const rig = await familyRig(t)
  const { client, clock } = rig
  const settle = async (started: Promise<{ operation: { operationId: string } | null }>) => {
    const operationId = (await started).operation?.operationId ?? ''
    await clock.advance('2s')
    const { operation } = await client.call('GetOperation', { operationId })
    assert.ok(operation)
    return operation
  }
  return {
    ...rig,
    create: async (handler: string, more: object = {}) =>
      (await client.call('CreateTask', { task: work(handler, more) })).task?.taskId ?? '',
    purge: async () =>
      (await settle(client.call('PurgeQueue', { queueId: 'default' }))).operationId,
    cancelAll: async (filter = {}) =>
      (await settle(client.call('BulkCancelTasks', { filter }))).operationId,
    /** Returns the number of tasks that came back, and why the others did not. */
    undo: async (cancelledBy: string, more: object = {}): Promise<string> => {
      const done = await settle(client.call('UncancelTasks', { cancelledBy, ...more }))
      return [done.succeededCount, ...done.failures.map(({ error }) => error?.message)].join('\n')
    },
  }
}

test('a purge is undone as it was, except for what others have cancelled', async (t) => {
  const { client, create, get, lease, purge, cancelAll, undo, stateOf } = await undoRig(t)
  for (const taskId of ['before', 'after', 'other', 'retry']) await create(taskId, { taskId })
  await create('later', {
    taskId: 'later',
    delay: { seconds: 3_600 },
    jitter: { window: { seconds: 60 } },
  })
  await client.call('FailTask', {
    report: await lease('retry'),
    failed: { retryAfter: { seconds: 600 } },
  })
  const read = async (id: string) => ({ ...(await get(id)), etag: '', version: '', updateTime: 0 })
  const before = [await read('retry'), await read('later')]
  await client.cancelTask('before')
  await cancelAll({ taskIdPrefix: 'other' })
  const id = await purge()
  await client.cancelTask('after')
  assert.equal(await undo(id), '2')
  assert.deepEqual([await read('retry'), await read('later')], before)
  for (const taskId of ['before', 'after', 'other'])
    assert.match(await stateOf(taskId), /^CANCELLED/)
  assert.equal(await undo(id), '0')
})

test('work that may have been done is repeated only on request', async (t) => {
  const { client, create, lease, complete, cancelAll, undo } = await undoRig(t)
  await create('running')
  const report = await lease('running')
  const createKeyed = (key: string) =>
    create(key, { dedupe: { key, onConflict: 'DEDUPE_CONFLICT_REJECT' } })
  for (const key of ['redone', 'held', 'free']) await createKeyed(key)
  const id = await cancelAll()
  await client.call('FailTask', { report, failed: {} }).catch(String)
  for (const key of ['redone', 'held']) await createKeyed(key)
  await complete('redone')
  const answer = await undo(id)
  for (const part of [/^1\n/, /was running/, /has run since/, /holds its dedupe key/])
    assert.match(answer, part)
  await assert.rejects(createKeyed('free'), { code: 'DEDUPE_KEY_HELD' })
  assert.match(await undo(id, { rerun: true }), /^2\n.*holds its dedupe key now$/)
  await complete('running')
})

test('overdue tasks come back in the order of their ordering key', async (t) => {
  const { create, clock, purge, undo, stateOf } = await undoRig(t)
  const ids: string[] = []
  for (let seconds = 9; seconds > 0; seconds -= 1)
    ids.unshift(await create('h', { orderingKey: 'k', delay: { seconds } }))
  await clock.advance('10s')
  await undo(await purge(), { options: { maxPerSecond: 1 } })
  const states = await Promise.all(ids.map(stateOf))
  assert.match(states.join(), /^(READY,)+(CANCELLED[^,]*,?)+$/)
})

for (const filter of [{}, { parentId: 'parent' }]) {
  test(`a half-finished group continues after a cancel of ${JSON.stringify(filter)}`, async (t) => {
    const { group, complete, offered, cancelAll, undo } = await undoRig(t)
    await group([child('a'), child('b', { after: ['a'] }), child('c', { after: ['b'] })])
    await complete('a')
    assert.match(await undo(await cancelAll(filter)), /^[23]$/)
    assert.deepEqual(await offered('a', 'c', 'parent'), [])
    for (const handler of ['b', 'c', 'parent']) await complete(handler)
  })
}

test('a parent that the undo had to hold runs after its children', async (t) => {
  const { group, complete, cancelAll, undo } = await undoRig(t)
  await group([...['a', 'b'].map((name) => ({ name, task: work('x') })), child('other')])
  assert.equal(await undo(await cancelAll({ target: 'x' })), '2')
  for (const handler of ['x', 'x', 'other', 'parent']) await complete(handler)
})

test("a run comes back within its schedule's overlap policy", async (t) => {
  const { client, lease, offered, complete, purge, undo } = await undoRig(t)
  const schedule = { scheduleId: 's', spec: { cron: ['0 3 29 2 *'] }, taskTemplate: work('run') }
  await client.call('CreateSchedule', { schedule })
  await client.call('TriggerSchedule', { scheduleId: 's' })
  const id = await purge()
  await client.call('TriggerSchedule', { scheduleId: 's' })
  assert.equal(await undo(id), '1')
  const report = await lease('run')
  assert.deepEqual(await offered('run'), [])
  await client.call('CompleteTask', { report, completed: {} })
  await complete('run')
})

test('the tasks of a deleted queue come back once it exists again', async (t) => {
  const { client, clock, create, undo } = await undoRig(t)
  await client.call('CreateQueue', { queue: { queueId: 'mail' } })
  await create('h', { queue: 'mail' })
  const { operation } = await client.call('DeleteQueue', { queueId: 'mail', force: true })
  await clock.advance('2s')
  assert.match(await undo(operation?.operationId ?? ''), /^0\nthere is no queue mail/)
  await client.call('CreateQueue', { queue: { queueId: 'mail' } })
  assert.equal(await undo(operation?.operationId ?? ''), '1')
  await assert.rejects(undo('op-unknown'), /there is no operation/)
  for (const records of [[Buffer.alloc(0)], [Buffer.from('not a record')]]) {
    await assert.rejects(client.call('UndeleteTasks', { records }), /is damaged/)
  }
})

test('a success that arrives after the purge keeps its task from coming back', async (t) => {
  const { client, clock, create, lease, purge, undo } = await undoRig(t)
  await create('slow', { attemptTimeout: { seconds: 1 } })
  const report = await lease('slow')
  await clock.advance('15s')
  const id = await purge()
  await client.call('CompleteTask', { report, completed: { acceptLate: true } }).catch(String)
  assert.match(await undo(id), /^0\n.*has reported a success/)
})

test('buffered runs do not come back past the pause of their schedule', async (t) => {
  const { client, clock, lease, purge, undo } = await undoRig(t)
  const [scheduleId, spec] = ['s', { intervals: [{ every: { seconds: 10 } }] }]
  const schedule = {
    scheduleId,
    spec,
    taskTemplate: work('run'),
    overlapPolicy: 'OVERLAP_POLICY_BUFFER_ONE',
  } as const
  await client.call('CreateSchedule', { schedule })
  await clock.advance('25s')
  await client.call('PauseSchedule', { scheduleId })
  const id = await purge()
  assert.match(await undo(id), /^1\nits schedule is paused/)
  await lease('run')
  await client.call('ResumeSchedule', { scheduleId })
  assert.equal(await undo(id), '1')
})
