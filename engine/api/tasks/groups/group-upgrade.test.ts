// Checks that no group or digest enters the log while a node of version 0.5.0 may have to apply it.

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
