// Tests idle Raft groups, which sleep instead of ticking. A failure means that a sleeping Raft
// group misses its leader's death, or serves a stale answer.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { LogIndex, NodeId, Term } from '#base/brand'
import { createPrng } from '#base/prng'
import { listSeeds } from '#seeds'
import type { NodeBeat, SleepNotice } from './ports.ts'
import { group1 } from './testing/memory-ports.ts'
import { pacedElectionTicks as electionTicks, PacedTrio } from './testing/paced-trio.ts'
import { propose, read, type TrioNode } from './testing/trio.ts'

async function startTrio(t: TestContext, seed = 1): Promise<PacedTrio> {
  const trio = new PacedTrio(seed)
  t.after(() => trio.stop())
  trio.node(1).handle.campaign()
  await trio.settle()
  return trio
}

const countsOf = (trio: PacedTrio): string => JSON.stringify([...trio.network.sentCounts])
const sleepsOf = (note: SleepNotice): NodeBeat => ({ messages: [], sleeps: [note], asleep: [] })
const noteOf = ({ core }: TrioNode): SleepNotice => ({
  group: group1,
  term: core.term,
  index: core.lastIndex,
})

function beat(trio: PacedTrio, to: TrioNode, from: NodeId, sent: NodeBeat): void {
  trio.network.handlers.get(to.id)?.onBeat(from, sent)
}

test('an idle group sleeps: no message, no round, no election', async (t) => {
  const trio = await startTrio(t)
  await propose(trio.leader(), 'a')
  const leader = await trio.tickUntilAsleep()
  const { term } = leader.core
  const left = countsOf(trio)
  const rounds = trio.nodes.map(({ host }) => host.stats().rounds)
  const { beats } = trio.network
  await trio.tick(20 * electionTicks)
  assert.ok(trio.allAsleep)
  assert.equal(countsOf(trio), left, 'nothing leaves but notes')
  assert.deepEqual(
    trio.nodes.map(({ host }) => host.stats().rounds),
    rounds,
  )
  assert.ok(trio.network.beats - beats <= 4 * 4 * 20 + 4, 'a beat a way, four in a timeout')
  assert.equal(leader.core.term, term)
})

test('a proposal wakes the group, is applied everywhere, and it sleeps again (HOST-8)', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const outcome = await propose(leader, 'woken')
  assert.equal(outcome.type, 'applied')
  assert.ok(!trio.allAsleep)
  await trio.tickUntilAsleep()
  for (const { machine } of trio.nodes) assert.deepEqual(machine.texts, ['woken'])
})

test('whatever is asked of a sleeping replica, it is awake when it looks at it (HOST-8)', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const [successor] = trio.followers() as [TrioNode]
  const change = { changes: [], transition: 'auto' } as const
  const wishes: Readonly<Record<string, () => unknown>> = {
    propose: () => leader.handle.propose(Buffer.from('a'), 1e12, () => {}),
    read: () => leader.handle.read(1e12, () => {}),
    change: () => leader.handle.proposeMembership(change),
    campaign: () => leader.handle.campaign(),
    transfer: () => leader.handle.transferLeadership(successor.id),
  }
  for (const [name, wish] of Object.entries(wishes)) {
    wish()
    // It must wake immediately, because nothing can time out while its ticks are stopped.
    assert.ok(!trio.isAsleep(leader), name)
    await trio.tickUntilAsleep()
  }
})

test('a read in a sleeping group asks a quorum, at any node (HOST-7)', async (t) => {
  const trio = await startTrio(t)
  await trio.tickUntilAsleep()
  for (const node of trio.nodes) {
    const before = trio.network.countSent('HeartbeatReply')
    assert.equal((await read(node)).type, 'ready', `node ${node.id}`)
    assert.ok(trio.network.countSent('HeartbeatReply') > before, 'somebody vouched for the leader')
    await trio.tickUntilAsleep()
  }
  const leader = trio.leader()
  trio.network.cutOff.add(leader.id)
  let isAnswered = false
  leader.handle.read(1e12, () => {
    isAnswered = true
  })
  await trio.settle()
  assert.equal(isAnswered, false, 'what its members said in their sleep confirms nothing')
})

test('when the leader’s node falls silent another one leads (HOST-6)', async (t) => {
  for (const seed of listSeeds(5)) {
    const trio = await startTrio(t, seed)
    const dead = await trio.tickUntilAsleep()
    trio.network.cutOff.add(dead.id)
    const others = trio.nodes.filter((node) => node !== dead)
    const ticks = await trio.ticksUntil('a new leader', () =>
      others.some(({ core }) => core.role === 'leader'),
    )
    // The earlier of two timers fires after one to two election timeouts. A split vote doubles
    // that.
    assert.ok(ticks <= 4 * electionTicks, `seed ${seed}: ${ticks} ticks`)
    assert.equal((await propose(trio.leader(), 'after')).type, 'applied')
    // The old leader steps down because its followers are silent (Raft thesis, section 6.2).
    await trio.ticksUntil('it steps down', () => dead.core.role !== 'leader', 3 * electionTicks)
    trio.network.cutOff.delete(dead.id)
    await trio.tickUntilAsleep()
    assert.deepEqual(dead.machine.texts, ['after'])
  }
})

test('a broken connection to the leader’s node wakes at once, to any other not (HOST-8)', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const [one, other] = trio.followers() as [TrioNode, TrioNode]
  trio.network.handlers.get(one.id)?.onUnreachable(other.id)
  assert.ok(trio.isAsleep(one))
  trio.network.handlers.get(one.id)?.onUnreachable(leader.id)
  assert.ok(!trio.isAsleep(one))
  trio.network.handlers.get(leader.id)?.onUnreachable(other.id)
  assert.ok(!trio.isAsleep(leader), 'a leader counts on everybody')
  const { term } = leader.core
  await trio.tickUntilAsleep()
  assert.equal(leader.core.term, term, 'nobody was deposed for it')
})

test('a follower that is behind keeps its leader awake', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const [behind] = trio.followers() as [TrioNode]
  trio.network.cutOff.add(behind.id)
  await propose(leader, 'missed')
  await trio.tick(10 * electionTicks)
  assert.equal(trio.leader(), leader)
  assert.ok(trio.nodes.every((node) => node === behind || !trio.isAsleep(node)))
  trio.network.cutOff.delete(behind.id)
  await trio.tickUntilAsleep()
  assert.deepEqual(behind.machine.texts, ['missed'])
})

test('a silent member wakes its leader; without a quorum it steps down (HOST-7)', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const [one, other] = trio.followers() as [TrioNode, TrioNode]
  trio.stalled.add(one.id)
  const ticks = await trio.ticksUntil('it wakes', () => !trio.isAsleep(leader))
  assert.ok(ticks <= 2 * electionTicks, `${ticks} ticks`)
  await trio.tick(5 * electionTicks)
  assert.equal(leader.core.role, 'leader', 'it answers still, and one more is a quorum')
  trio.stalled.clear()
  await trio.tickUntilAsleep()
  for (const { id } of [one, other]) trio.network.cutOff.add(id)
  await trio.ticksUntil('it steps down', () => leader.core.role !== 'leader', 4 * electionTicks)
})

test('notes of another term, place or node put nobody to sleep (HOST-6)', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const [follower, other] = trio.followers() as [TrioNode, TrioNode]
  const note = noteOf(leader)
  const wake = (): void => trio.network.handlers.get(follower.id)?.onUnreachable(leader.id)
  const put = (from: NodeId, sent: SleepNotice): boolean => {
    wake()
    beat(trio, follower, from, sleepsOf(sent))
    return trio.isAsleep(follower)
  }
  assert.equal(put(leader.id, { ...note, term: (note.term - 1) as Term }), false)
  assert.equal(put(leader.id, { ...note, term: (note.term + 1) as Term }), false)
  assert.equal(put(leader.id, { ...note, index: (note.index + 1) as LogIndex }), false)
  assert.equal(put(leader.id, { ...note, index: (note.index - 1) as LogIndex }), false)
  assert.equal(put(other.id, note), false)
  await trio.settle()
  assert.equal(put(leader.id, note), true, 'only its own leader’s, of its own term and log')
})

test('what is under way at a follower keeps it awake', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const [follower] = trio.followers() as [TrioNode]
  trio.network.cutOff.add(follower.id)
  follower.handle.read(1e12, () => {})
  await trio.settle()
  beat(trio, follower, leader.id, sleepsOf(noteOf(leader)))
  assert.equal(trio.isAsleep(follower), false, 'a read waits for its answer')
  trio.network.cutOff.delete(follower.id)
  await trio.tickUntilAsleep()
})

test('a sleeping follower refuses to depose a leader that it hears of (thesis 6.2)', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const { term } = leader.core
  const [follower, other] = trio.followers() as [TrioNode, TrioNode]
  follower.handle.campaign()
  await trio.settle()
  assert.equal(trio.isAsleep(other), false, 'it was asked')
  assert.ok(!trio.isAsleep(leader))
  await trio.tickUntilAsleep()
  assert.equal(leader.core.term, term)
  assert.equal(leader.core.role, 'leader')
})

test('a late answer to a heartbeat wakes no leader, a newer term does (HOST-8)', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const [follower] = trio.followers() as [TrioNode]
  const { term } = leader.core
  const reply = (at: Term): void => {
    const message = { type: 'HeartbeatReply', term: at, readContext: 0 } as const
    const messages = [{ group: group1, message: { ...message, from: follower.id, to: leader.id } }]
    beat(trio, leader, follower.id, { messages, sleeps: [], asleep: [] })
  }
  reply(term)
  assert.ok(trio.isAsleep(leader))
  reply((term + 1) as Term)
  await trio.settle()
  assert.equal(leader.core.role, 'follower')
})

test('the leadership of a sleeping group can be handed over', async (t) => {
  const trio = await startTrio(t)
  const leader = await trio.tickUntilAsleep()
  const [successor] = trio.followers() as [TrioNode]
  leader.handle.transferLeadership(successor.id)
  await trio.settle()
  assert.equal(trio.leader(), successor)
  await trio.tickUntilAsleep()
})

test('under any faults only settled replicas sleep; at the end all agree and sleep', async (t) => {
  for (const seed of listSeeds(30)) {
    const prng = createPrng(seed)
    const trio = await startTrio(t, seed)
    const acknowledged: string[] = []
    for (let step = 0; step < 60; step += 1) {
      const node = trio.node(prng.range(1, 4))
      const draw = prng.range(0, 12)
      if (draw === 0) trio.network.cutOff.add(node.id)
      else if (draw === 1) trio.network.cutOff.clear()
      else if (draw === 2) trio.stalled.add(node.id)
      else if (draw === 3) trio.stalled.clear()
      else if (draw === 4) node.handle.campaign()
      else if (draw === 5)
        trio.network.handlers.get(node.id)?.onUnreachable(prng.pick([1, 2, 3]) as NodeId)
      else if (draw === 6) {
        const text = `${step}`
        node.handle.propose(Buffer.from(text), 1e12, ({ type }) => {
          if (type === 'applied') acknowledged.push(text)
        })
      }
      await trio.tick(prng.range(0, 2 * electionTicks))
      for (const each of trio.nodes) if (trio.isAsleep(each)) checkSleeper(each)
    }
    trio.network.cutOff.clear()
    trio.stalled.clear()
    await trio.tickUntilAsleep()
    const [first, ...others] = trio.nodes.map(({ machine }) => machine.texts)
    for (const texts of others) assert.deepEqual(texts, first, `seed ${seed}`)
    for (const text of acknowledged) assert.ok(first?.includes(text), `seed ${seed}: ${text}`)
    await trio.stop()
  }
})

function checkSleeper({ core, disk, id }: TrioNode): void {
  assert.equal(core.committed, core.lastIndex, `node ${id} sleeps on what is not committed`)
  assert.equal(core.applied, core.lastIndex)
  assert.ok(core.leader !== 0, `node ${id} sleeps and knows no leader`)
  assert.ok(disk.lastIndex >= core.lastIndex)
  assert.equal(disk.hardState.term, core.term)
}
