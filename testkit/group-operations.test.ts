// Tests operations on task groups. A failure means that a call of the API or of the client breaks a
// rule of groups that the state machine cannot keep alone, such as the order of a bulk call
// (GROUP-10).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { child, familyRig, work } from './testing/family-rig.ts'

/** This rate also limits each page to two tasks. */
const options = { maxPerSecond: 2 }
const chain = [
  child('a'),
  child('b', { after: ['a'] }),
  child('c', { after: ['b'] }),
  child('d', { after: ['c'] }),
]

test('GROUP-10: a bulk cancel fails none of its tasks, and counts each once', async (t) => {
  const { client, clock, group, stateOf } = await familyRig(t)
  const ids = await group(chain)
  const started = await client.call('BulkCancelTasks', { filter: { parentId: 'parent' }, options })
  await clock.advance('10s')
  for (const id of ids) assert.match(await stateOf(id), /^CANCELLED/)
  const operationId = started.operation?.operationId ?? ''
  const { operation } = await client.call('GetOperation', { operationId })
  assert.deepEqual([operation?.succeededCount, operation?.unchangedCount], ['4', '0'])
})

test('GROUP-10: nor does a batch cancel', async (t) => {
  const { client, group } = await familyRig(t)
  const taskIds = await group(chain)
  const { results } = await client.call('BatchCancelTasks', { taskIds })
  assert.partialDeepStrictEqual(
    results,
    taskIds.map((taskId) => ({ taskId, state: 'TASK_STATE_CANCELLED' })),
  )
})

test('GROUP-10: a bulk redrive reaches a parent after its children', async (t) => {
  const { client, clock, group, fail, stateOf } = await familyRig(t)
  await group([child('a'), child('b'), child('c')], { policy: { timeout: { seconds: 5 } } })
  await clock.advance('6s')
  for (const name of 'abc') await fail(name)
  await client.call('RedriveDeadLetters', { queueId: 'default', options })
  await clock.advance('4s')
  assert.equal(await stateOf('parent'), 'PENDING')
})

for (const method of ['RetryTask', 'RedriveDeadLetter'] as const) {
  test(`${method} brings a waiter's time forward if it names one`, async (t) => {
    const { client, group, fail, get } = await familyRig(t)
    const task = work('parent', { taskId: 'parent', delay: { seconds: 3_600 } })
    const [taskId = ''] = await group([child('a'), child('b')], { task })
    for (const name of 'ab') await fail(name)
    await client.call(method, { taskId })
    const { scheduleTime } = await get(taskId)
    await client.call(method, { taskId: 'parent', scheduleTime })
    assert.deepEqual((await get('parent')).scheduleTime, scheduleTime)
  })
}

test('a refusal names the dead letter of a deleted group that is in the way', async (t) => {
  const { client, group, complete, fail } = await familyRig(t)
  const [, taskId = ''] = await group(chain.slice(0, 2))
  await complete('a')
  await fail('b')
  await client.call('DeleteTask', { taskId: 'parent' })
  await assert.rejects(group(chain), new RegExp(`task ${taskId} .* dead letter`))
  await client.call('DeleteTask', { taskId })
  await group(chain)
})

const task = { worker: { handler: 'h' } }

test('an add is refused if it has other children for a sealed inner group', async (t) => {
  const { client } = await familyRig(t)
  const { taskId } = await client.groups.create({ task, children: [], leaveOpen: true })
  const add = (name: string) =>
    client.groups.add(taskId, [{ name: 'north', task, children: [{ name, task }] }])
  await add('a')
  await add('a')
  await assert.rejects(add('b'), /is sealed/)
})

test('the rows of a broken cursor are stored only if a second try can add the rest', async (t) => {
  const { client, get } = await familyRig(t)
  const row = { name: 'a', task }
  function* broken() {
    yield row
    throw new Error('connection lost')
  }
  const kept = { ...task, taskId: 'night', ifExists: 'KEEP' } as const
  await assert.rejects(client.groups.create({ task, children: broken() }), /connection lost/)
  await assert.rejects(client.groups.create({ task: kept, children: [row, row] }), /earlier child/)
  assert.equal((await client.countTasks({})).count, 0)
  await assert.rejects(client.groups.create({ task: kept, children: broken() }), /connection lost/)
  await client.groups.create({ task: kept, children: [{ name: 'b', task }] })
  assert.equal(Number((await get('night')).awaited?.totalCount), 2)
})
