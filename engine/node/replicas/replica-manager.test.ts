// Tests how a node starts and discards replicas. A failure means that it discards a replica that
// was moved back to it, or bootstraps a Raft group with so few members that it forms a false
// majority.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { type RaftGroupId, type LogIndex, memberId, type NodeId, type Term } from '#base/brand'
import {
  MemberRecords,
  createMembership,
  noMembership,
} from '#engine/cluster/membership/member-record'
import { emptyTopology, type Topology } from '#engine/cluster/metadata/topology'
import { createTicker } from '#engine/testing/job-ticker'
import { FrozenClock, until } from '#engine/testing/solo-raft-group'
import { temporaryStore } from '#engine/testing/solo-shard'
import type { RecoveredRaftGroup } from '#raft/host/ports'
import { ReplicaManager, type RunningMember } from './replica-manager.ts'

const shard = 1 as RaftGroupId
const self = 3 as NodeId

const stateOf = (
  placement: readonly (readonly number[])[],
  more: Partial<Topology> = {},
): Topology => ({
  ...emptyTopology,
  clusterName: 'test',
  shards: placement.length,
  replicationFactor: 3,
  nodes: [1, 2, 3].map((id) => ({ id, zone: 'a', client: '', peer: '', admin: '' })),
  placement,
  ...more,
})

const logOf = (raftGroup: RaftGroupId): RecoveredRaftGroup => ({
  group: raftGroup,
  hardState: { term: 4 as Term, vote: 0, commit: 9 as LogIndex },
  snapshot: { index: 0 as LogIndex, term: 0 as Term, membership: noMembership },
  entries: [],
})

/**
 * Opens node 3's replica manager on a real state store, and records which replicas it starts and
 * stops.
 */
async function open(t: TestContext) {
  const store = await temporaryStore(t)
  const records = new MemberRecords(store)
  const recovered = new Map<RaftGroupId, RecoveredRaftGroup>()
  const started: RunningMember[] = []
  const ended: RaftGroupId[] = []
  const said: string[] = []
  let confirm = (): void => {}
  const isConfirmed = new Promise<void>((resolve) => {
    confirm = resolve
  })
  const replicas = new ReplicaManager({
    self,
    clock: new FrozenClock(),
    store,
    records,
    recovered,
    write: async () => {},
    canRebuild: () => true,
    checkIn: async () => undefined,
    startShard: async (_raftGroup, _nodes, member) => void started.push(member),
    endShard: async (raftGroup) => {
      ended.push(raftGroup)
      return true
    },
    refresh: () => isConfirmed,
    isStopping: () => false,
    onFatal: (error) => assert.fail(String(error)),
    note: (_, message) => void said.push(message),
    warn: (message) => void said.push(message),
  })
  let current = stateOf([])
  const follow = (state: Topology): Promise<void> => {
    current = state
    return replicas.reconcile(
      () => current,
      () => 1,
    )
  }
  return { replicas, records, recovered, started, ended, said, confirm, follow }
}

test('TOPOLOGY-9: a stale topology does not discard a replica that came back', async (t) => {
  const { replicas, records, recovered, started, ended, said, confirm, follow } = await open(t)
  const tick = createTicker({ monotonicMs: () => 0 }, replicas.backgroundJobs())
  await records.begin(shard, 2, noMembership)
  recovered.set(shard, logOf(shard))

  // The node restarts with stale metadata from the time when the shard had been moved away.
  await follow(stateOf([[1, 2]]))
  tick()
  assert.deepEqual([ended, records.find(shard)?.state], [[], 'live'])

  const members = [{ group: shard, node: self, number: 2 }]
  await follow(stateOf([[1, 2, 3]], { members }))
  assert.deepEqual(
    started.map(({ id }) => id),
    [memberId(self, 2)],
    'as the member that it was',
  )

  // The shard is moved away again, and this time the metadata is confirmed to be current.
  await follow(stateOf([[1, 2]], { members }))
  confirm()
  await until(() => {
    tick()
    return said.length > 0
  })
  assert.deepEqual([ended, records.find(shard)?.state], [[shard], 'lost'])
})

test('TOPOLOGY-14: a late founder bootstraps with the original members', async (t) => {
  const { started, follow } = await open(t)
  await follow(stateOf([[3]], { founders: [{ group: shard, nodes: [2, 1, 3] }] }))
  const all = [1, 2, 3] as NodeId[]
  assert.deepEqual(started, [{ id: self, bootstrap: createMembership(all) }])
})

test('TOPOLOGY-9: a replica that is leaving runs on, since a majority may need it', async (t) => {
  const { records, recovered, started, follow } = await open(t)
  await records.begin(shard, 2, noMembership)
  recovered.set(shard, logOf(shard))
  const member = { group: shard, node: self, number: 2 }
  await follow(stateOf([[1, 2]], { members: [member], leaving: [member] }))
  assert.deepEqual(
    started.map(({ id }) => id),
    [memberId(self, 2)],
  )
})
