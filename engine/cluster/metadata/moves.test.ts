// Tests the commands that add nodes and move replicas. A failure means that a replica is deleted
// while a majority needs it, or that a node rejoins a Raft group under an identity that has already
// voted.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RaftGroupId, memberId, type NodeId } from '#base/brand'
import type { MoveCommand } from './moves.ts'
import { type AdmissionCommand, applyTopology } from './topology-commands.ts'
import {
  emptyTopology,
  foundersOf,
  invitationOf,
  isLeaving,
  type Topology,
  type TopologyChange,
  getWantedMembers,
} from './topology.ts'

const addressesOf = (id: number) => ({ client: `c:${id}`, peer: `p:${id}`, admin: `a:${id}` })
const nodeOf = (id: number) => ({ id, zone: `z${id}`, ...addressesOf(id) })
const start: Topology = {
  ...emptyTopology,
  clusterName: 'test',
  shards: 1,
  replicationFactor: 3,
  nodes: [1, 2, 3].map(nodeOf),
  placement: [[1, 2, 3]],
}
const secretHash = 'ab12'

function directory(state = start) {
  let index = 0
  const them = {
    state,
    apply(command: MoveCommand | AdmissionCommand): TopologyChange['outcome'] {
      index += 1
      const change = applyTopology(them.state, command, index)
      them.state = change.state
      return change.outcome
    },
    place: (nodes: readonly number[]) => {
      const before = them.state.placement[0] ?? []
      return them.apply({ type: 'PlaceShard', group: 1, before, nodes })
    },
    voters: (raftGroup: number) => getWantedMembers(them.state, raftGroup as RaftGroupId).voters,
  }
  return them
}

const add = (id: number): MoveCommand => ({
  type: 'AddNode',
  node: nodeOf(id),
  invitation: { node: id, secretHash, untilMs: 1_000 },
})
const come = (node: number, given = secretHash, atMs = 0): AdmissionCommand => ({
  type: 'ReadmitNode',
  node,
  incarnation: 70 + node,
  invited: { secretHash: given, atMs },
})
const member = (node: number, number: number) => memberId(node as NodeId, number)

/** Builds a cluster that a fourth node has joined. */
function grown() {
  const them = directory()
  assert.equal(them.apply(add(4)), 'done')
  assert.equal((them.apply(come(4)) as { admission: string }).admission, 'welcome')
  return them
}

function leave(them: ReturnType<typeof directory>, node: number): void {
  them.apply({ type: 'ReplicaLeft', group: 1, node })
  them.apply({ type: 'ReplicaGone', group: 1, node })
}

test('an added node is in no group before it shows what it was given, in time', () => {
  const them = directory()
  them.apply(add(4))
  assert.deepEqual(getWantedMembers(them.state, 0 as RaftGroupId).learners, [])
  assert.equal(them.place([1, 2, 4]), 'refused')
  for (const wrong of [come(4, 'other'), come(4, secretHash, 1_000)]) {
    assert.equal((them.apply(wrong) as { admission: string }).admission, 'uninvited')
  }
  const data = { type: 'RecordNode', node: 4, incarnation: 5 } as const
  assert.equal((them.apply(data) as { admission: string }).admission, 'uninvited')
  them.apply(come(4))
  assert.equal(invitationOf(them.state, 4), undefined)
  // The metadata group keeps an odd number of voters, so the fourth node is a learner.
  assert.deepEqual(getWantedMembers(them.state, 0 as RaftGroupId).learners, [member(4, 1)])
})

test('ids and addresses are given once, also when their node is gone (TOPOLOGY-11)', () => {
  const them = directory()
  assert.equal(them.apply(add(3)), 'refused')
  const twin = { ...add(4), node: { ...nodeOf(4), peer: 'p:1' } } as MoveCommand
  assert.equal(them.apply(twin), 'refused')
  them.apply(add(4))
  assert.equal(them.apply(add(4)), 'done', 'a new invitation for a node that has not come')
  const rival = { ...add(4), node: { ...nodeOf(5), id: 4 }, isNewId: true } as MoveCommand
  assert.equal(them.apply(rival), 'refused', 'another machine chose the same free id')
  assert.equal(them.apply({ type: 'RemoveNode', node: 4 }), 'done')
  assert.equal(them.apply(add(4)), 'refused')
})

test('a replica that goes is kept until its group has told that it is no member (TOPOLOGY-9)', () => {
  const them = grown()
  assert.equal(them.place([1, 2, 4]), 'done')
  assert.deepEqual(them.voters(1), [1, 2, member(4, 1)], 'a new member did not begin the group')
  assert.ok(isLeaving(them.state, { group: 1, node: 3 }))
  assert.equal(them.place([1, 2, 3]), 'refused', 'it has to be gone before it comes again')
  them.apply({ type: 'ReplicaLeft', group: 1, node: 3 })
  assert.ok(!isLeaving(them.state, { group: 1, node: 3 }))
  assert.equal(them.place([1, 2, 3]), 'refused', 'its node may still run it')
  them.apply({ type: 'ReplicaGone', group: 1, node: 3 })
  assert.equal(them.place([1, 2, 3]), 'done')
})

test('a node returns to a group as a new member (TOPOLOGY-10)', () => {
  const them = grown()
  for (const number of [1, 2]) {
    them.place([1, 2, 4])
    leave(them, 3)
    them.place([1, 2, 3])
    leave(them, 4)
    assert.deepEqual(them.voters(1), [1, 2, member(3, number)])
  }
})

test('a placement is changed only from the one that was seen', () => {
  const them = grown()
  const late = { type: 'PlaceShard', group: 1, before: [1, 2, 3], nodes: [1, 2, 4] } as const
  them.place([2, 3, 4])
  assert.equal(them.apply(late), 'refused')
  for (const nodes of [[], [2, 2, 3], [2, 3, 9]]) assert.equal(them.place(nodes), 'refused')
})

test('a node leaves the shards, then the metadata group, then the cluster', () => {
  const them = grown()
  const dismiss = { type: 'DismissNode', node: 3 } as const
  const remove = { type: 'RemoveNode', node: 3 } as const
  assert.equal(them.apply(dismiss), 'refused')
  them.place([1, 2, 4])
  assert.equal(them.apply(dismiss), 'refused', 'its replica may still be needed')
  them.apply({ type: 'ReplicaLeft', group: 1, node: 3 })
  assert.equal(them.apply(remove), 'refused')
  assert.equal(them.apply(dismiss), 'done')
  assert.deepEqual(them.voters(0), [1, 2, member(4, 1)])
  assert.equal(them.apply(remove), 'refused', 'it may still be a voter of the directory')
  assert.equal(them.place([1, 2, 3]), 'refused')
  them.apply({ type: 'ReplicaLeft', group: 0, node: 3 })
  assert.equal(them.apply(remove), 'done')
  assert.equal(them.apply(remove), 'done', 'said twice')
  assert.deepEqual(
    them.state.nodes.map(({ id }) => id),
    [1, 2, 4],
  )
})

test('with whom a group began is remembered at its first change, and never changed (TOPOLOGY-14)', () => {
  const them = directory({ ...start, nodes: [1, 2, 3, 4].map(nodeOf) })
  assert.deepEqual(foundersOf(them.state, 1), [1, 2, 3])
  assert.equal(them.place([1, 2]), 'done')
  assert.equal(them.place([1]), 'done')
  assert.equal(them.place([1, 4]), 'done')
  assert.deepEqual(foundersOf(them.state, 1), [1, 2, 3])
})

test('a shard has as many replicas as it is given, whatever it should have', () => {
  const them = directory()
  assert.equal(them.apply({ type: 'SetReplicationFactor', factor: 5 }), 'done')
  assert.deepEqual([them.state.replicationFactor, them.state.placement], [5, [[1, 2, 3]]])
})
