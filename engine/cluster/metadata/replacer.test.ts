// Tests the automatic replacement of dead nodes. A failure means that shards stay one failure away
// from losing their quorum until an operator acts, or that a partitioned node reassigns healthy
// replicas.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createTicker } from '#engine/testing/job-ticker'
import { nextTurn, FrozenClock } from '#engine/testing/solo-raft-group'
import type { MetadataCommand } from './metadata-machine.ts'
import type { RaftGroupReport } from './node-status.ts'
import { placeShards } from './placement.ts'
import { createFitnessCheck, replacementsMax, Replacer } from './replacer.ts'
import { applyTopology } from './topology-commands.ts'
import { emptyTopology, getMemberNumber, type Topology } from './topology.ts'

const afterMs = 60_000
const everybody = [1, 2, 3, 4, 5]

/**
 * Builds a cluster with one zone per node. Its shards adopt the placement only when the test says
 * so.
 */
function cluster(shards: number, ids: readonly number[] = everybody) {
  const nodes = ids.map((id) => {
    return { id, zone: `z${id}`, client: `c${id}`, peer: `p${id}`, admin: `a${id}` }
  })
  let state: Topology = {
    ...emptyTopology,
    clusterName: 'test',
    nodes,
    shards,
    replicationFactor: 3,
    placement: placeShards(nodes, shards, 3),
  }
  const clock = new FrozenClock()
  const alive = new Set(ids)
  /** The nodes that are cut off only from the metadata leader. */
  const heardByOthers = new Set<number>()
  const told: string[] = []
  /** The voters of each Raft group, with their member numbers. */
  let voters: { node: number; number: number }[][] = []
  const settle = (): void => {
    voters = state.placement.map((placed, i) =>
      placed.map((node) => ({ node, number: getMemberNumber(state, i + 1, node) })),
    )
  }
  settle()
  const reportOf = (raftGroup: number): RaftGroupReport => ({
    group: raftGroup,
    leads: true,
    leader: 1,
    term: 1,
    last: 1,
    commit: 1,
    applied: 1,
    isChanging: false,
    members: (voters[raftGroup - 1] ?? []).map((member) => {
      const heard = alive.has(member.node) || heardByOthers.has(member.node)
      return { ...member, votes: true, match: 1, heard, takesSnapshot: false }
    }),
  })
  const isAlive = (node: number): boolean => alive.has(node)
  const them = {
    clock,
    alive,
    heardByOthers,
    told,
    settle,
    leads: true,
    get state(): Topology {
      return state
    },
    apply(command: MetadataCommand): 'done' | 'refused' {
      const change = applyTopology(state, command as never, 1)
      state = change.state
      return change.outcome as 'done' | 'refused'
    },
    holds: (node: number) => state.placement.filter((placed) => placed.includes(node)).length,
    /** Advances the clock, running the replacer once a second. */
    async pass(ms: number): Promise<void> {
      for (let at = 0; at < ms; at += 1_000) {
        clock.pass(1_000)
        tick()
        for (let turn = 0; turn < 20; turn += 1) await nextTurn()
      }
    },
  }
  const replacer = new Replacer({
    clock,
    afterMs,
    leads: () => them.leads,
    state: () => state,
    isAlive,
    isFit: (node) => createFitnessCheck(state, isAlive)(node),
    status: async () => new Map(state.placement.map((_, i) => [i + 1, reportOf(i + 1)])),
    propose: async (command) => them.apply(command),
    onReplaced: ({ group, from, to }) => told.push(`${group}: ${from} to ${to}`),
  })
  const tick = createTicker(clock, replacer.backgroundJobs())
  return them
}

test('a node that stays away is replaced after its time, a few shards at once', async () => {
  const them = cluster(10)
  const held = them.holds(5)
  assert.ok(held > replacementsMax)
  them.alive.delete(5)
  await them.pass(afterMs)
  assert.equal(them.holds(5), held, 'not before its time')
  await them.pass(3_000)
  assert.equal(them.holds(5), held - replacementsMax, 'the others wait until these vote')
  them.settle()
  await them.pass(3_000)
  assert.equal(them.holds(5), Math.max(0, held - 2 * replacementsMax))
  assert.ok(them.state.placement.every((placed) => new Set(placed).size === 3))
  const counts = [1, 2, 3, 4].map(them.holds)
  assert.ok(Math.max(...counts) - Math.min(...counts) <= 2, `spread: ${counts.join(' ')}`)
  assert.equal(them.told.length, held)
})

test('a node that returns in time, or is drained, is not replaced', async () => {
  const them = cluster(3)
  const before = them.state.placement
  them.alive.delete(5)
  await them.pass(afterMs - 5_000)
  them.alive.add(5)
  await them.pass(1_000)
  them.alive.delete(5)
  await them.pass(afterMs - 5_000)
  assert.equal(them.state.placement, before, 'it begins anew')
  const drain = { node: 5, reason: 'new disk', sinceMs: 1 }
  them.apply({ type: 'SetDrain', node: 5, drain })
  await them.pass(2 * afterMs)
  assert.equal(them.state.placement, before)
  them.apply({ type: 'SetDrain', node: 5, drain: undefined })
  await them.pass(2_000)
  assert.notEqual(them.state.placement, before)
})

test('TOPOLOGY-15: a partitioned or stalled leader reassigns nothing', async () => {
  const them = cluster(3)
  const before = them.state.placement
  for (const node of [3, 4, 5]) them.alive.delete(node)
  await them.pass(2 * afterMs)
  assert.equal(them.state.placement, before, 'it may be this one that is cut off')
  for (const node of [3, 4]) them.alive.add(node)
  them.clock.pass(10 * afterMs)
  await them.pass(afterMs)
  assert.equal(them.state.placement, before, 'nobody saw who was away meanwhile')
  them.leads = false
  await them.pass(2 * afterMs)
  them.leads = true
  await them.pass(afterMs)
  assert.equal(them.state.placement, before, 'a new leader counts for itself')
  await them.pass(2_000)
  assert.notEqual(them.state.placement, before)
})

test('TOPOLOGY-15: one replica of a shard at a time, and none where a majority is missed', async () => {
  const them = cluster(1)
  const [first = 0, second = 0] = them.state.placement[0] ?? []
  them.alive.delete(first)
  them.alive.delete(second)
  const before = them.state.placement
  await them.pass(2 * afterMs)
  assert.equal(them.state.placement, before, 'one of three is left')
  them.alive.add(second)
  await them.pass(3_000)
  assert.equal(them.holds(first), 0)
  // Another node of the shard dies before the replacement has become a voter.
  them.alive.delete(second)
  them.alive.add(first)
  await them.pass(2 * afterMs)
  assert.equal(them.holds(second), 1)
  them.settle()
  await them.pass(2_000)
  assert.equal(them.holds(second), 0)
})

test('TOPOLOGY-15: a minority gives nothing away, though it has a majority of a shard', async () => {
  const them = cluster(1, [1, 2, 3, 4, 5, 6, 7])
  const [first = 0, second = 0, third = 0] = them.state.placement[0] ?? []
  const spare = [1, 2, 3, 4, 5, 6, 7].find((id) => ![first, second, third].includes(id)) ?? 0
  for (const id of them.alive) if (![first, second, spare].includes(id)) them.alive.delete(id)
  await them.pass(2 * afterMs)
  assert.equal(them.holds(third), 1)
})

test('TOPOLOGY-15: whom the leader of its shard hears keeps its replica', async () => {
  const them = cluster(1)
  const [first = 0] = them.state.placement[0] ?? []
  them.alive.delete(first)
  them.heardByOthers.add(first)
  await them.pass(2 * afterMs)
  assert.equal(them.holds(first), 1)
  them.heardByOthers.delete(first)
  await them.pass(2_000)
  assert.equal(them.holds(first), 0)
})

test('where no other node is, nothing is given away', async () => {
  const them = cluster(1)
  const placed = them.state.placement[0] ?? []
  for (const node of everybody.filter((id) => !placed.includes(id))) {
    them.apply({ type: 'SetDrain', node, drain: { node, reason: '', sinceMs: 1 } })
  }
  const before = them.state.placement
  them.alive.delete(placed[2] ?? 0)
  await them.pass(2 * afterMs)
  assert.equal(them.state.placement, before)
})
