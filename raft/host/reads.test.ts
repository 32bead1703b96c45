// Tests linearizable reads. A failure means that a deposed leader serves stale data.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng } from '#base/prng'
import { listSeeds } from '#seeds'
import type { ReadOutcome } from './pending.ts'
import { pacedElectionTicks, PacedTrio } from './testing/paced-trio.ts'
import { propose, read, type TrioNode } from './testing/trio.ts'

async function start(t: TestContext, seed: number): Promise<PacedTrio> {
  const trio = new PacedTrio(seed)
  t.after(() => trio.stop())
  trio.node(1).handle.campaign()
  await trio.ticksUntil('somebody leads', () =>
    trio.nodes.some(
      ({ core }) => core.role === 'leader' && core.termAt(core.committed) === core.term,
    ),
  )
  await trio.tick(3)
  return trio
}

/** How many messages to peers a read caused. */
async function askedBy(trio: PacedTrio, node: TrioNode): Promise<number> {
  const { network } = trio
  const before = network.countSent('Heartbeat')
  const outcome = read(node)
  await trio.settle()
  assert.equal((await outcome).type, 'ready')
  return network.countSent('Heartbeat') - before
}

test('a leader asks both followers before it answers a read', async (t) => {
  const trio = await start(t, 1)
  assert.equal(await askedBy(trio, trio.leader()), 2)
})

test('a leader that is cut off answers no read from the past', async (t) => {
  for (const seed of listSeeds(12)) {
    const prng = createPrng(seed)
    const trio = await start(t, seed)
    if (prng.range(0, 3) === 0) await trio.tickUntilAsleep()
    const old = trio.leader()
    trio.network.cutOff.add(old.id)
    const others = trio.nodes.filter((node) => node !== old)
    if (prng.range(0, 2) === 0) others[prng.range(0, 2)]?.handle.campaign()
    const isOverruled = (): boolean =>
      others.some(({ core }) => core.role === 'leader' && core.termAt(core.committed) === core.term)
    for (let tick = 0; tick < 6 * pacedElectionTicks; tick += 1) {
      const outcomes: ReadOutcome[] = []
      old.handle.read(Number.MAX_VALUE, (outcome) => void outcomes.push(outcome))
      await trio.settle()
      assert.ok(!outcomes.some(({ type }) => type === 'ready'), `seed ${seed}: answered alone`)
      await trio.tick()
    }
    assert.ok(isOverruled(), `seed ${seed}: the others went on`)
    const leader = others.find(({ core }) => core.role === 'leader')
    assert.ok(leader !== undefined)
    const proposed = propose(leader, 'fresh')
    await trio.settle()
    assert.equal((await proposed).type, 'applied')
    await trio.stop()
  }
})
