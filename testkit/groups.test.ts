// Tests groups, in which a parent task waits for its children. A failure means that a parent runs
// before its children are over, waits forever or without a reason, or a cancel, a redrive or the
// retention tears a family apart.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { child, familyRig, work } from './testing/family-rig.ts'
import { app, dayMs } from './testing/recorded-cluster.ts'

const parent = { taskId: 'parent' }
const many = (count: number, from = 0) =>
  Array.from({ length: count }, (_, at) => ({ name: `c${from + at}`, task: work('many') }))

test('GROUP-2: a parent runs after the seal and its last child, and reads their results', async (t) => {
  const { client, group, complete, fail, offered, lease, explain, get } = await familyRig(t)
  await group([child('a')], { leaveOpen: true, policy: { toleratedFailures: 1 } })
  await complete('a')
  assert.deepEqual(await offered('parent'), [])
  assert.match(await explain('parent'), /not sealed/)
  const more = { ...parent, children: [child('a'), child('b'), child('c')], seal: true }
  assert.equal((await client.call('AddChildren', more)).addedCount, 2)
  assert.equal((await client.call('AddChildren', more)).addedCount, 0)
  await assert.rejects(
    client.call('AddChildren', { ...parent, children: [child('d')] }),
    /is sealed/,
  )
  await fail('b')
  assert.deepEqual(await offered('parent'), [])
  assert.match(
    await explain('parent'),
    /waits for 1 of 3: c \(READY\)\n.*b \(FAILED\); it tolerates that/,
  )
  await complete('c')
  const report = await lease('parent')
  const { completedCount, failedCount, deadlineTime } = (await get('parent')).awaited ?? {}
  assert.deepEqual([completedCount, failedCount, deadlineTime], [2, 1, null])
  const first = await client.call('ListAwaitedTasks', { report, pageSize: 2 })
  const second = await client.call('ListAwaitedTasks', { report, pageToken: first.nextPageToken })
  const told = [...first.tasks, ...second.tasks].map(
    ({ result, lastError }) => lastError?.message ?? String(result?.data),
  )
  assert.deepEqual(told, ['"by a"', 'b broke', '"by c"'])
  const stale = { report: { ...report, leaseToken: '1' } }
  await assert.rejects(client.call('ListAwaitedTasks', stale), { code: 'STALE_LEASE' })
})

test('a parent keeps its own time, and its start deadline counts from the end of its wait', async (t) => {
  const { client, clock, times, complete } = await familyRig(t)
  const hook = { target: { webhook: { url: app } }, startDeadline: { seconds: 5 } }
  await client.call('CreateGroup', { task: { ...hook, delay: { seconds: 60 } }, children: [] })
  await client.call('CreateGroup', { task: hook, children: [child('slow')] })
  await clock.advance('1d')
  await complete('slow')
  await clock.advance('1s')
  assert.deepEqual(times(), [60_000, dayMs + 10])
})

test('a failure ends those behind it, and its redrive lets them all go on', async (t) => {
  const { client, group, complete, fail, stateOf, lease, get } = await familyRig(t)
  const [a = '', b = '', merge] = await group([
    child('a'),
    child('b'),
    child('merge', { after: ['b', 'a'] }),
    child('tidy', { after: ['merge'], runIfFailed: true }),
  ])
  await fail('a')
  await fail('b')
  await complete('tidy')
  for (const id of [merge, 'parent']) assert.equal(await stateOf(id), 'FAILED DEPENDENCY_FAILED')
  await assert.rejects(client.call('RetryTask', parent), /would fail again at once/)
  await client.call('RetryTask', { taskId: a })
  await complete('a')
  await client.call('RetryTask', { taskId: b })
  assert.equal(await stateOf('parent'), 'PENDING')
  await complete('b')
  const report = await lease('merge')
  const { tasks } = await client.call('ListAwaitedTasks', { report })
  assert.deepEqual(
    tasks.map(({ result }) => String(result?.data)),
    ['"by b"', '"by a"'],
  )
  await client.call('CompleteTask', { report })
  await complete('parent')
  assert.equal((await get('parent')).redriveCount, 1, 'it failed and was reported only once')
})

test('a wait ends at its deadline; a redrive waits anew, and RunTask goes on without', async (t) => {
  const { client, clock, group, stateOf, explain, complete } = await familyRig(t)
  await group([child('a')], { leaveOpen: true, policy: { timeout: { seconds: 60 } } })
  for (const method of ['RetryTask', 'RunTask'] as const) {
    await client.call('UpdateTask', { task: { ...parent, priority: 3 } })
    await clock.advance('59s')
    assert.equal(await stateOf('parent'), 'PENDING')
    await clock.advance('1s')
    assert.match(await explain('parent'), /WAIT_TIMEOUT: at its deadline 1 of 1 .* never sealed/)
    await client.call(method, parent)
  }
  await complete('parent')
})

test('GROUP-3: a cancel reaches more descendants than one entry sweeps', async (t) => {
  const { client, clock, group, offered, stateOf, fail } = await familyRig(t)
  const [inner = '', dead = ''] = await group([child('inner', { group: {} }), child('dead')])
  await fail('dead')
  for (const from of [0, 700])
    await client.call('AddChildren', { taskId: inner, children: many(700, from) })
  await assert.rejects(client.call('DeleteTask', { ...parent, force: true }), /cancel it or them/)
  await client.call('CancelTask', parent)
  assert.deepEqual(await offered(), [])
  await clock.advance('1s')
  assert.equal(await stateOf(inner), 'CANCELLED PARENT_CANCELLED')
  const { byState } = await client.call('CountTasks', { filter: { parentId: inner } })
  assert.deepEqual(byState, [{ state: 'TASK_STATE_CANCELLED', count: '1400' }])
  assert.equal(await stateOf(dead), 'CANCELLED PARENT_CANCELLED')
  await assert.rejects(client.call('RetryTask', { taskId: dead }), { code: 'TASK_NOT_FAILED' })
})

test("a schedule's run lasts until the children that it started are over, and fails with them", async (t) => {
  const { client, clock, lease, stateOf, fail, complete, offered, get } = await familyRig(t)
  const schedule = {
    scheduleId: 'nightly',
    spec: { cron: ['30 * * * *'] },
    taskTemplate: work('run'),
  }
  await client.call('CreateSchedule', { schedule })
  await clock.advance('30m')
  const report = await lease('run')
  const start = { ...report, children: [child('part')] }
  const [part = ''] = (await client.call('AddChildren', start)).childIds
  await client.call('CompleteTask', { report, completed: { data: Buffer.from('7') } })
  await assert.rejects(client.call('AddChildren', start), { code: 'STALE_LEASE' })
  await clock.advance('1h')
  assert.deepEqual(await offered('run'), [], 'the overlap policy skips the next run')
  assert.equal((await get(report.taskId)).result, null)
  await fail('part')
  assert.equal(await stateOf(report.taskId), 'FAILED DEPENDENCY_FAILED')
  await client.call('RetryTask', { taskId: part })
  await complete('part')
  const { result, attemptCount } = await get(report.taskId)
  assert.deepEqual([String(result?.data), attemptCount], ['7', 1])
})

test('GROUP-4: children outlive their retention while they are needed, and then go', async (t) => {
  const { client, clock, group, complete, stateOf, get } = await familyRig(t)
  const brief = { name: 'a', task: work('a', { retention: { seconds: 60 } }) }
  const [a = ''] = await group([brief, child('b')])
  await complete('a')
  await clock.advance('3d')
  assert.equal(await stateOf(a), 'COMPLETED')
  await assert.rejects(client.call('DeleteTask', { taskId: a }), /needed by task parent/)
  await complete('b')
  await complete('parent')
  await clock.advance('1d')
  await assert.rejects(get(a), { code: 'TASK_NOT_FOUND' })
})

test("a later group with the same id inherits none of the first one's children", async (t) => {
  const { client, group, complete, fail, get } = await familyRig(t)
  const [, old = ''] = await group([child('a'), child('old')])
  await complete('a')
  await fail('old')
  await client.call('DeleteTask', parent)
  await group([child('a')])
  await client.call('RetryTask', { taskId: old })
  await complete('old')
  const { tasks } = await client.call('ListTasks', { filter: { parentId: 'parent' } })
  assert.deepEqual(
    tasks.map(({ state }) => state),
    ['TASK_STATE_READY'],
  )
  const { unfinishedCount, completedCount } = (await get('parent')).awaited ?? {}
  assert.deepEqual([unfinishedCount, completedCount], [1, 0])
  const filter = { states: ['TASK_STATE_PENDING' as const], scheduleTime: { from: { seconds: 1 } } }
  assert.equal((await client.call('ListTasks', { filter })).tasks[0]?.taskId, 'parent')
})

test('GROUP-5: a refused child is named, and nothing of its call is created', async (t) => {
  const { client, group } = await familyRig(t)
  const hundred = many(100)
  const after = hundred.map(({ name }) => name)
  const cases: [object[], RegExp][] = [
    [[child('a', { after: ['b'] }), child('b')], /children\[0\].after: names a sibling/],
    [[child('a'), child('a')], /children\[1\].name/],
    [[child('a'), child('b', { after: ['a'], group: {} })], /children\[1\].group/],
    [[{ name: 'a', task: work('a', { orderingKey: 'k' }) }], /ordering_key/],
    [[{ name: 'a', task: work('a', { delay: { seconds: 31 * 86_400 } }) }], /raise its timeout/],
    [
      [...hundred, ...many(11, 100).map((one) => ({ ...one, after }))],
      /children\[110\].after: .* 1000/,
    ],
    [many(1_001), /children/],
  ]
  for (const [children, why] of cases) await assert.rejects(group(children), why)
  assert.equal((await client.call('CountTasks', {})).count, '0')
  await group([child('a')], { leaveOpen: true })
  const add = (task: object) =>
    client.call('AddChildren', { ...parent, children: [{ name: 'a', task }] })
  await assert.rejects(add(work('other')), /another target, payload/)
  assert.equal((await add(work('other', { ifExists: 'IF_EXISTS_KEEP' }))).addedCount, 0)
})

test('children count against quotas, their repetitions do not, and a draining queue takes them', async (t) => {
  const { client, group } = await familyRig(t)
  await client.call('CreateQueue', { queue: { queueId: 'small', maxTasks: 2 } })
  const small = (name: string) => ({ name, task: work(name, { queue: 'small' }) })
  const add = (...names: string[]) =>
    client.call('AddChildren', { ...parent, children: names.map(small) }, { deadlineMs: 2_000 })
  await group([small('a')], { leaveOpen: true })
  await client.call('DrainQueue', { queueId: 'small' })
  assert.equal((await add('a', 'b')).addedCount, 1)
  await assert.rejects(add('c'), /max_tasks/)
  await assert.rejects(group([small('d')], { task: work('other') }), { code: 'QUEUE_DRAINING' })
})

test('explain and a filter reach the task that has failed two levels down', async (t) => {
  const { client, clock, group, fail, complete, explain } = await familyRig(t)
  const [inner = ''] = await group([child('inner', { group: {} })])
  await client.call('AddChildren', { taskId: inner, children: [child('file')], seal: true })
  await group([child('stranger')], { task: work('other') })
  await fail('file')
  await fail('stranger')
  const explained = await explain('parent')
  assert.match(explained, /inner \(FAILED\)\n.*file \(FAILED\)/)
  assert.deepEqual(explained.match(/task run [^"]+/g), [`task run ${inner}`])
  const filter = { parentId: 'parent', includeDescendants: true }
  assert.equal((await client.call('CountTasks', { filter })).count, '2')
  await client.call('RedriveDeadLetters', { filter })
  await clock.advance('1m')
  for (const name of ['file', 'inner', 'parent']) await complete(name)
  assert.equal(
    (await client.call('CountTasks', { filter: { states: ['TASK_STATE_FAILED'] } })).count,
    '2',
  )
})
