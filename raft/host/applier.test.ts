// Tests when committed entries are applied. A failure means that callers wait an extra tick for
// their answer, or that a follower never catches up.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { applySliceBytes } from './raft-group.ts'
import { PacedTrio } from './testing/paced-trio.ts'
import { propose, read } from './testing/trio.ts'

async function startTrio(t: TestContext, followsLazily: boolean): Promise<PacedTrio> {
  const trio = new PacedTrio(1, followsLazily)
  t.after(() => trio.stop())
  trio.node(1).handle.campaign()
  await trio.settle()
  await trio.tick()
  return trio
}

const behind = (trio: PacedTrio): number[] =>
  trio.nodes.map(({ core, machine }) => core.committed - machine.appliedIndex)

test('HOST-11: a leader applies at once, and a lazy follower at its next tick', async (t) => {
  const trio = await startTrio(t, true)
  for (const text of ['a', 'b']) assert.equal((await propose(trio.leader(), text)).type, 'applied')
  await trio.settle()
  assert.deepEqual(behind(trio), [0, 2, 2])
  await trio.tick()
  assert.deepEqual(behind(trio), [0, 0, 0])
})

test('other followers wait for no tick', async (t) => {
  const trio = await startTrio(t, false)
  await propose(trio.leader(), 'a')
  await trio.settle()
  assert.deepEqual(behind(trio), [0, 0, 0])
  assert.equal(trio.node(2).machine.appliedIndex, trio.leader().machine.appliedIndex)
})

test('a change of members waits for no tick, since no follower campaigns before it', async (t) => {
  const trio = await startTrio(t, true)
  const { handle } = trio.leader()
  const changes = [{ node: trio.node(3).id, action: 'remove' }] as const
  assert.ok(handle.proposeMembership({ changes, transition: 'auto' }).ok)
  await trio.settle()
  assert.deepEqual(behind(trio).slice(0, 2), [0, 0])
})

test('a lazy follower that takes over has applied everything before any tick', async (t) => {
  const trio = await startTrio(t, true)
  await propose(trio.leader(), 'a')
  await trio.settle()
  const successor = trio.node(2)
  trio.leader().handle.transferLeadership(successor.id)
  await trio.settle()
  assert.equal(trio.leader(), successor)
  assert.equal(behind(trio)[1], 0)
  assert.equal((await read(successor)).type, 'ready')
})

test('entries wait while a machine loads records, and are all applied afterwards', async (t) => {
  const trio = await startTrio(t, false)
  const { machine } = trio.node(2)
  machine.stalled = true
  for (const text of ['a', 'b']) await propose(trio.leader(), text)
  await trio.settle()
  assert.deepEqual(behind(trio), [0, 2, 0])
  machine.unstall()
  await trio.settle()
  assert.deepEqual(machine.texts, ['a', 'b'])
})

test('a long queue is applied in slices, and whole without a further tick', async (t) => {
  const trio = await startTrio(t, true)
  for (let i = 0; i < 6; i += 1) await propose(trio.leader(), 'a'.repeat(applySliceBytes / 2))
  await trio.settle()
  const { mock } = t.mock.method(trio.node(2).machine, 'apply')
  await trio.tick()
  assert.deepEqual(
    mock.calls.map(({ result }) => result),
    [2, 2, 2],
  )
})
