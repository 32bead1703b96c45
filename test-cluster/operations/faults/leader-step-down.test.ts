// Tests when a leader transfers its leadership. A failure means that an unhealthy leader stays, or
// hands over to a node that is no healthier.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { NodeId } from '#base/brand'
import {
  balanceLeaders,
  giveWay,
  Leaderships,
  type Replica,
} from '#engine/node/replicas/leaderships'
import { createTicker } from '#engine/testing/job-ticker'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { nextTurn, nodeIds, until } from '../../../raft/host/testing/memory-ports.ts'
import { propose, Trio, type TrioNode } from '../../../raft/host/testing/trio.ts'

const turnsToWait = 60

interface Fixture {
  readonly trio: Trio
  readonly leader: TrioNode
  readonly others: readonly NodeId[]
  readonly replicas: (preferred?: NodeId) => readonly Replica[]
}

/** Starts three nodes whose election timeout is so long that only the test causes elections. */
async function start(t: TestContext): Promise<Fixture> {
  const trio = new Trio({ seed: 1, electionTicks: 5_000 })
  t.after(() => trio.stop())
  trio.node(1).handle.campaign()
  const leader = await trio.waitForLeader()
  await propose(leader, 'first')
  await until(() => trio.nodes.every(({ machine }) => machine.texts.length === 1))
  // Wait until the leader knows that both followers have the entry.
  await until(() => leader.handle.status().peers.every(({ match }) => match === 2))
  const others = nodeIds.filter((id) => id !== leader.id)
  const replicas = (preferred?: NodeId): readonly Replica[] => [
    { handle: leader.handle, nodes: preferred === undefined ? [] : [preferred] },
  ]
  return { trio, leader, others, replicas }
}

for (const position of [0, 1]) {
  test(`a leader gives way to the one that is fit: ${position}`, async (t) => {
    const { trio, leader, others, replicas } = await start(t)
    const successor = others[position] as NodeId
    assert.equal(
      giveWay(leader.id, replicas(), (node) => node === successor),
      1,
    )
    await until(() => trio.leader?.id === successor)
    trio.check()
  })

  test(`a leadership goes home, to where it is preferred: ${position}`, async (t) => {
    const { trio, leader, others, replicas } = await start(t)
    const home = others[position] as NodeId
    assert.equal(
      balanceLeaders(leader.id, replicas(home), (node) => node !== home),
      0,
    )
    assert.equal(
      balanceLeaders(leader.id, replicas(home), () => true),
      1,
    )
    await until(() => trio.leader?.id === home)
    trio.check()
  })
}

test('nobody gives way where nobody is fit, or who is fit is far behind', async (t) => {
  const { trio, leader, others, replicas } = await start(t)
  assert.equal(
    giveWay(leader.id, replicas(), () => false),
    0,
  )
  const behind = others[0] as NodeId
  trio.network.cutOff.add(behind)
  await Promise.all(Array.from({ length: 150 }, (_, i) => propose(leader, `${i}`)))
  assert.equal(
    giveWay(leader.id, replicas(), (node) => node === behind),
    0,
  )
  for (let turn = 0; turn < turnsToWait; turn += 1) await nextTurn()
  assert.equal(leader.core.role, 'leader')
  trio.check()
})

// Sets up a leader that is sending a snapshot. If transfers kept interrupting a slow snapshot, its
// replica would never catch up.
async function startSending(t: TestContext, state = 'snapshot') {
  const started = await start(t)
  const { leader, others, replicas } = started
  const clock = new FrozenClock()
  const { handle } = leader
  // Fake the leader's status during a snapshot transfer.
  const status = () => {
    const real = handle.status()
    const peers = real.peers.map((peer) => (peer.node === others[1] ? { ...peer, state } : peer))
    return { ...real, peers }
  }
  const sending = new Proxy(handle, {
    get: (_, name: keyof typeof handle) => {
      if (name === 'findCatchUp' && state === 'probe') return () => ({ index: 1_000 })
      const member = name === 'status' ? status : handle[name]
      return typeof member === 'function' ? member.bind(handle) : member
    },
  })
  const aside = { isAside: false, isUrgent: false }
  const sender = { isSending: true }
  const leaderships = new Leaderships({
    self: leader.id,
    aside,
    replicas: () =>
      sender.isSending ? [{ handle: sending, nodes: [others[0] as NodeId] }] : replicas(others[0]),
    isFit: () => true,
    load: { defers: () => false },
    isDrained: () => false,
  })
  const tick = createTicker(clock, leaderships.backgroundJobs())
  const look = async (): Promise<void> => {
    clock.pass(5_000)
    tick()
    for (let turn = 0; turn < turnsToWait; turn += 1) await nextTurn()
  }
  await look()
  assert.equal(leader.core.role, 'leader')
  return { ...started, aside, look, sender }
}

test('NODE-6: who sends a snapshot leads on until it has come', async (t) => {
  const { trio, others, look, sender } = await startSending(t)
  sender.isSending = false
  await look()
  await until(() => trio.leader?.id === others[0])
  trio.check()
})

test('NODE-6: the leader also stays while its snapshot is installed', async (t) => {
  await startSending(t, 'probe')
})

test('NODE-6: a disk that hangs does not wait for a snapshot', async (t) => {
  const { trio, leader, aside, look } = await startSending(t)
  Object.assign(aside, { isAside: true, isUrgent: true })
  await look()
  await until(() => trio.leader !== undefined && trio.leader.id !== leader.id)
  trio.check()
})

test('NODE-8: an overloaded leader stays while its writes are slow, until one hangs', async (t) => {
  const { trio, leader, others, replicas } = await start(t)
  const clock = new FrozenClock()
  const aside = { isAside: true, isUrgent: false }
  const leaderships = new Leaderships({
    self: leader.id,
    aside,
    replicas,
    isFit: (node) => node === others[1],
    isDrained: () => false,
    load: { defers: () => true },
  })
  const tick = createTicker(clock, leaderships.backgroundJobs())
  tick()
  for (let turn = 0; turn < turnsToWait; turn += 1) await nextTurn()
  assert.equal(leader.core.role, 'leader')
  aside.isUrgent = true
  clock.pass(2_000)
  tick()
  await until(() => trio.leader?.id === others[1])
})

test('NODE-8: an overloaded leader stays until the work of the peak is done', async (t) => {
  const { trio, leader, others, replicas } = await start(t)
  const clock = new FrozenClock()
  const aside = { isAside: false, isUrgent: false }
  const load = { isOverloaded: true }
  const leaderships = new Leaderships({
    self: leader.id,
    aside,
    replicas: () => replicas(others[0]),
    isFit: () => true,
    isDrained: () => false,
    load: { defers: () => load.isOverloaded },
  })
  const tick = createTicker(clock, leaderships.backgroundJobs())
  const passMinute = () => {
    for (let second = 0; second < 60; second += 1) {
      clock.pass(1_000)
      tick()
    }
  }
  tick()
  passMinute()
  for (let turn = 0; turn < turnsToWait; turn += 1) await nextTurn()
  assert.equal(leader.core.role, 'leader')
  load.isOverloaded = false
  passMinute()
  await until(() => trio.leader?.id === others[0])
})

test('a leader that is loading its backlog gives way, although it is busy', async (t) => {
  const { trio, leader, others } = await start(t)
  const leaderships = new Leaderships({
    self: leader.id,
    aside: { isAside: false, isUrgent: false },
    replicas: () => [{ handle: leader.handle, nodes: [leader.id], isLoading: true }],
    isFit: (peer) => peer === others[1],
    isDrained: () => false,
    load: { defers: () => true },
  })
  for (const job of leaderships.backgroundJobs()) if (job.isEnabled?.() ?? true) await job.run()
  await until(() => trio.leader?.id === others[1])
})
