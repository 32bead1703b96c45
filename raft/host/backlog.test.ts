// Tests followers that postpone applying entries during a peak of late tasks. A failure means that
// they compete with those tasks, fall behind without bound, or serve outdated state.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { BacklogBudget, backlogLimits } from './backlog-budget.ts'
import { applySliceBytes, type RaftGroup } from './raft-group.ts'
import { PacedTrio } from './testing/paced-trio.ts'
import { propose, read } from './testing/trio.ts'

const entryCount = 6

/** Node 1 leads, and both followers have postponed `entryCount` entries of one slice each. */
async function startWithBacklog(t: TestContext) {
  const trio = new PacedTrio(1, true)
  t.after(() => trio.stop())
  trio.node(1).handle.campaign()
  await trio.settle()
  await trio.tick()
  trio.mayPostpone = true
  const commit = async (count: number, bytes = applySliceBytes): Promise<void> => {
    for (let i = 0; i < count; i += 1) {
      assert.equal((await propose(trio.leader(), 'a'.repeat(bytes))).type, 'applied')
    }
    await trio.settle()
    await trio.tick()
  }
  await commit(entryCount)
  const behind = () => trio.nodes.map(({ core, machine }) => core.committed - machine.appliedIndex)
  assert.deepEqual(behind(), [0, entryCount, entryCount])
  return { trio, commit, behind }
}

test('HOST-11: when a peak ends, the backlog is applied only at the pace of its owner', async (t) => {
  const { trio, commit, behind } = await startWithBacklog(t)
  trio.mayPostpone = false
  await commit(1)
  const { handle } = trio.node(2)
  for (let left = entryCount + 1; left > 0; left -= 1) {
    assert.deepEqual([handle.hasBacklog, behind()[1]], [true, left])
    handle.applyFromBacklog()
    await trio.settle()
  }
  await commit(2)
  assert.deepEqual([handle.hasBacklog, behind()[1]], [false, 0])
})

test('HOST-12: under a load that never ends, followers keep pace at the bound', async (t) => {
  const { trio, commit, behind } = await startWithBacklog(t)
  for (let tick = 0; tick < 4; tick += 1) {
    await commit(8, backlogLimits.groupBytesMax / 8)
    assert.deepEqual(behind(), [0, 7, 7])
    assert.equal(trio.node(2).handle.backlogShare.toFixed(1), '0.9')
  }
})

test('HOST-12: the bound is the time to take over from one leader, or from all', () => {
  const { perLeaderMsMax, totalMsMax, totalBytesMax } = backlogLimits
  const divide = (bytesPerMs: number, leaders: number[]): number[] => {
    const budget = new BacklogBudget()
    for (let i = 0; i < 50; i += 1) budget.noteApplied(1e6, 1e6 / bytesPerMs)
    const groups = new Set(leaders.map((leader) => ({ core: { leader } }) as RaftGroup))
    return [...new Set(budget.divide(groups).values())].map(Math.round)
  }
  assert.deepEqual(divide(100, [1]), [100 * perLeaderMsMax])
  assert.deepEqual(divide(10, [1, 1, 1, 1]), [(10 * perLeaderMsMax) / 4])
  assert.deepEqual(divide(10, [1, 2, 3, 4]), [(10 * totalMsMax) / 4])
  assert.deepEqual(divide(1e6, Array(64).fill(1)), [totalBytesMax / 64])
})

test('a reader makes a follower catch up without a tick', async (t) => {
  const { trio, behind } = await startWithBacklog(t)
  let seen: number[] = []
  void trio
    .node(2)
    .handle.catchUp()
    .then(() => (seen = behind()))
  await trio.settle()
  assert.deepEqual(seen, [0, 0, entryCount])
})

test('a reader does not wait for ever if the replica is removed', async (t) => {
  const { trio } = await startWithBacklog(t)
  const { handle, host } = trio.node(2)
  let hasEnded = false
  void handle.catchUp().then(() => (hasEnded = true))
  await host.removeRaftGroup(handle.id)
  await trio.settle()
  assert.ok(hasEnded)
})

test('a change of members makes followers catch up', async (t) => {
  const { trio, behind } = await startWithBacklog(t)
  const changes = [{ node: trio.node(3).id, action: 'remove' }] as const
  assert.ok(trio.leader().handle.proposeMembership({ changes, transition: 'auto' }).ok)
  await trio.settle()
  assert.deepEqual(behind().slice(0, 2), [0, 0])
})

test('a follower that is elected applies its backlog before it serves a read', async (t) => {
  const { trio, behind } = await startWithBacklog(t)
  const successor = trio.node(2)
  trio.leader().handle.transferLeadership(successor.id)
  await trio.settle()
  assert.equal(behind()[1], 0)
  assert.equal((await read(successor)).type, 'ready')
  assert.equal(successor.machine.texts.length, entryCount)
})
