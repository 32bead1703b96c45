// Tests the warning about a nested group whose name is used twice. A failure means that children
// are dropped in silence, or that an ordinary retry is warned of.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MessageOutputs } from '#proto'
import { readRecord, startAtLevel, tryLease } from '#engine/api/testing/run-actions'

test('only an attempt that starts its own sealed group again is warned', async (t) => {
  const { fixture } = await startAtLevel(t)
  const task = { target: { worker: {} } }
  await fixture.ask('TaskService/CreateTask', { task: { ...task, taskId: 'split' } })
  const add = (request: object) =>
    fixture.ask<MessageOutputs['AddChildrenResponse']>('TaskService/AddChildren', request)
  const startGroup = () => {
    const leaseToken = String(readRecord(fixture, 'split').lease?.token)
    return add({ taskId: 'split', leaseToken, children: [{ name: 'north', task, group: {} }] })
  }
  assert.ok(await tryLease(fixture, 'split'))
  const { childIds } = await startGroup()
  assert.deepEqual((await startGroup()).warnings, [], 'the call may have been resent')
  await add({ taskId: childIds[0], children: [{ name: 'a', task }], seal: true })
  assert.equal((await startGroup()).warnings[0]?.code, 'GROUP_NAME_REUSED')
  await fixture.apply({ type: 'CloseSession', sessionId: fixture.sessionId })
  assert.ok(await tryLease(fixture, 'split'))
  assert.deepEqual((await startGroup()).warnings, [], 'a retry starts over')
})
