// Checks that no group, digest or derived id enters the log while an older node may misread it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandLevel } from '#engine/cluster/metadata/feature-levels'
import { startTaskFixture } from '#engine/api/testing/task-fixture'

test('groups and digests are refused until the upgrade is finalized', async (t) => {
  let level = 9
  const { rpc, shard } = await startTaskFixture(t, () => level)
  const task = { target: { worker: { handler: 'h' } }, delay: { seconds: 60 } }
  const dedupe = { key: 'k', onConflict: 'DEDUPE_CONFLICT_COLLECT' }
  const event = { ...task, dedupe, payload: Buffer.from('1') }
  const calls = Object.entries({
    CreateGroup: { task: { ...task, taskId: 'parent' }, leaveOpen: true },
    AddChildren: { taskId: 'parent', children: [{ name: 'a', task }] },
    ListTasks: { filter: { parentId: 'parent' } },
    CreateTask: { task: event },
  })
  const { machine } = shard.replica
  for (const [method, request] of calls) {
    await assert.rejects(rpc(method, request), { code: 'UPGRADE_NOT_FINALIZED' }, method)
  }
  const batch = await rpc('BatchCreateTasks', { tasks: [event] })
  assert.match(JSON.stringify(batch), /is new in this version/)
  assert.equal(machine.taskCount, 0)
  level = commandLevel
  for (const [method, request] of calls) await rpc(method, request)
  assert.equal(machine.taskCount, 3)
})

test('only former ids may contain an @ until the upgrade is finalized', async (t) => {
  let level = 14
  const { rpc } = await startTaskFixture(t, () => level)
  const task = { target: { worker: { handler: 'h' } }, delay: { seconds: 60 } }
  const create = (more: object) => rpc('CreateTask', { task: { ...task, ...more } })
  const formerId = `a@rerun-${'0'.repeat(16)}`
  await create({ taskId: formerId })
  const newer = [{ taskId: `${formerId}-b` }, { taskId: formerId, ifExists: 'IF_EXISTS_REPLACE' }]
  for (const one of newer) await assert.rejects(create(one), /cluster finalize/)
  level = commandLevel
  for (const one of newer) await create(one)
})
