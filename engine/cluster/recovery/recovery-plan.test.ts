// Tests the plan for a forced recovery. A failure means that the wrong replica is chosen to
// continue, or that a Raft group that still has its majority is recovered.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import type { RaftGroupReport, NodeReport } from '../metadata/node-status.ts'
import { recoverRaftGroup } from '../metadata/recovery.ts'
import { applyTopology } from '../metadata/topology-commands.ts'
import { emptyTopology, type Topology, getWantedMembers } from '../metadata/topology.ts'
import { planRecovery } from './recovery-plan.ts'

const state: Topology = {
  ...emptyTopology,
  clusterName: 'test',
  shards: 3,
  replicationFactor: 3,
  nodes: [1, 2, 3, 4, 5].map((id) => ({ id, zone: `z${id}`, client: '', peer: '', admin: '' })),
  placement: [
    [1, 2, 3],
    [1, 4, 5],
    [2, 1, 3],
  ],
  members: [{ group: 1, node: 3, number: 2 }],
  admissions: [
    { node: 1, incarnation: 11, retired: [] },
    { node: 2, incarnation: 22, retired: [21] },
  ],
}

interface Told {
  readonly group: number
  readonly last: number
  readonly lastTerm: number
  readonly leads?: boolean
}

function reportOf(all: Readonly<Record<number, readonly Told[]>>): ReadonlyMap<number, NodeReport> {
  const raftGroupOf = ({ group, last, lastTerm, leads = false }: Told): RaftGroupReport => ({
    group,
    last,
    lastTerm,
    leads,
    leader: 0,
    term: lastTerm,
    commit: 1,
    applied: 1,
    isChanging: false,
    members: (state.placement[group - 1] ?? [1, 2, 3, 4, 5]).map((node) => {
      const number = state.members?.find((m) => m.group === group && m.node === node)?.number ?? 0
      return { node, number, votes: true, match: 0, heard: leads && node > 2, takesSnapshot: false }
    }),
  })
  const nodes = Object.entries(all).map(([id, raftGroups]) => {
    return [Number(id), { groups: raftGroups.map(raftGroupOf) } as unknown as NodeReport] as const
  })
  return new Map(nodes)
}

test('RECOVERY-1, RECOVERY-2: only without a majority does the newest log continue', () => {
  const left = {
    3: [
      { group: 0, last: 9, lastTerm: 2 },
      { group: 1, last: 50, lastTerm: 4 },
      { group: 3, last: 5, lastTerm: 1 },
    ],
    4: [
      { group: 0, last: 9, lastTerm: 2 },
      { group: 2, last: 7, lastTerm: 4, leads: true },
    ],
    5: [
      { group: 0, last: 9, lastTerm: 2 },
      { group: 2, last: 7, lastTerm: 4 },
    ],
  }
  const planned = planRecovery({ state, lost: [1, 2], reports: reportOf(left) })
  assert.deepEqual(
    planned.map(({ group, node, number }) => ({ group, node, number })),
    [
      { group: 1, node: 3, number: 3 },
      { group: 3, node: 3, number: 1 },
    ],
  )
  // The metadata group has lost three of five members. A later term wins over a longer log.
  const two = { 4: [{ group: 0, last: 90, lastTerm: 2 }], 5: [{ group: 0, last: 8, lastTerm: 3 }] }
  const [directory, ...shards] = planRecovery({ state, lost: [1, 2, 3], reports: reportOf(two) })
  assert.partialDeepStrictEqual(directory, { group: 0, node: 5, last: 8, others: [4] })
  assert.ok(shards.every(({ isEmpty }) => isEmpty))
  assert.deepEqual(new Set(shards.map(({ node }) => node)), new Set([4, 5]), 'spread')
})

test('TOPOLOGY-16: survivor and lost nodes get new numbers, and old data is refused', () => {
  const lost = [
    { node: 1, incarnation: 11 },
    { node: 2, incarnation: 22 },
  ]
  const command = { type: 'RecoverGroup', group: 1, node: 3, number: 3, lost } as const
  const { state: after } = applyTopology(state, command, 1)
  assert.deepEqual(after.placement[0], [3, 1, 2])
  assert.deepEqual(
    after.members?.filter(({ group }) => group === 1).map(({ node, number }) => [node, number]),
    [
      [1, 1],
      [2, 1],
      [3, 3],
    ],
  )
  assert.equal(getWantedMembers(after, 1 as RaftGroupId).voters.length, 3)
  const old = applyTopology(after, { type: 'RecordNode', node: 2, incarnation: 22 }, 2)
  assert.partialDeepStrictEqual(old.outcome, { admission: 'replaced' })
  const fresh = applyTopology(after, { type: 'ReadmitNode', node: 2, incarnation: 23 }, 3)
  assert.partialDeepStrictEqual(fresh.outcome, { admission: 'welcome' })
  // The next Raft group's recovery is recorded after node 2 has returned, and must not retire that
  // node again.
  const other = { ...command, group: 3, number: 1 }
  const { state: last } = applyTopology(fresh.state, other, 4)
  assert.equal(last.admissions?.find(({ node }) => node === 2)?.incarnation, 23)
  assert.equal(recoverRaftGroup(last, other).state, last, 'said twice, done once')
})

test('a shard of which nothing is left goes to a node that had none of it', () => {
  const lost = [{ node: 1, incarnation: 11 }]
  const command = { type: 'RecoverGroup', group: 1, node: 5, number: 1, lost } as const
  assert.deepEqual(recoverRaftGroup(state, command).state.placement[0], [5, 2, 3])
})
