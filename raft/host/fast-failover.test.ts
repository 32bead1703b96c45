// Checks that a refused connection to the leader triggers an election immediately. Otherwise, a
// crashed leader is replaced only after the election timeout, which can take half a minute on a
// busy machine.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { pacedElectionTicks as electionTicks, PacedTrio } from './testing/paced-trio.ts'
import { propose, type TrioNode } from './testing/trio.ts'

async function startTrio(t: TestContext, seed = 1): Promise<PacedTrio> {
  const trio = new PacedTrio(seed)
  t.after(() => trio.stop())
  trio.node(1).handle.campaign()
  await trio.settle()
  return trio
}

/** The machine of `dead` refuses a connection of `node`. */
const refuses = (trio: PacedTrio, dead: TrioNode, node: TrioNode): void =>
  trio.network.handlers.get(node.id)?.onUnreachable(dead.id, true)

async function refusesAll(trio: PacedTrio, dead: TrioNode): Promise<void> {
  for (const node of trio.nodes) if (node !== dead) refuses(trio, dead, node)
  await trio.settle()
}

test('a leader whose process ended is succeeded before any timer ends', async (t) => {
  for (const isAsleep of [false, true]) {
    const trio = await startTrio(t)
    await propose(trio.leader(), 'before')
    const dead = isAsleep ? await trio.tickUntilAsleep() : trio.leader()
    trio.network.cutOff.add(dead.id)
    // The first follower to notice requests a vote, but the other still trusts the leader and
    // ignores it.
    await refusesAll(trio, dead)
    await refusesAll(trio, dead)
    const successor = trio.leader()
    assert.notEqual(successor, dead)
    assert.equal((await propose(successor, 'after')).type, 'applied')
  }
})

test('after a split vote one of them asks again, before any timer ends', async (t) => {
  for (const seed of [1, 2, 3]) {
    const trio = await startTrio(t, seed)
    const dead = trio.leader()
    const survivors = trio.followers()
    trio.network.cutOff.add(dead.id)
    for (const successor of survivors) {
      refuses(trio, dead, successor)
      successor.handle.campaign()
    }
    await trio.settle()
    const terms = survivors.map(({ core }) => (core.role === 'candidate' ? core.term : 0))
    assert.deepEqual(terms, [2, 2], 'each has its own vote, and no other')
    for (let tries = 0; tries < 6; tries += 1) await refusesAll(trio, dead)
    assert.notEqual(trio.leader(), dead)
  }
})

test('a voter that lacks entries yields to the next one', async (t) => {
  for (const position of [0, 1]) {
    const trio = await startTrio(t)
    const dead = trio.leader()
    const behind = trio.followers()[position] as TrioNode
    trio.network.cutOff.add(behind.id)
    await propose(dead, 'not there')
    trio.network.cutOff.add(dead.id)
    trio.network.cutOff.delete(behind.id)
    for (let tries = 0; tries < 4; tries += 1) await refusesAll(trio, dead)
    assert.notEqual(trio.leader(), behind)
  }
})

test('a live leader stays, even if one voter cannot reach it (HOST-10)', async (t) => {
  const trio = await startTrio(t)
  const leader = trio.leader()
  const { term } = leader.core
  for (let tick = 0; tick < 4 * electionTicks; tick += 1) {
    for (const node of trio.followers()) {
      refuses(trio, leader, node)
      await trio.tick()
    }
  }
  assert.equal(trio.leader(), leader)
  assert.equal(leader.core.term, term)
})

test('the end of a node that did not lead changes nothing', async (t) => {
  const trio = await startTrio(t)
  const leader = trio.leader()
  const [dead] = trio.followers() as [TrioNode]
  trio.network.cutOff.add(dead.id)
  const { term } = leader.core
  for (let tries = 0; tries < 8; tries += 1) await refusesAll(trio, dead)
  assert.equal(trio.leader(), leader)
  assert.equal(leader.core.term, term)
})
