// Tests when a replica is reported to have left its Raft group. A failure means that a node could
// delete a replica that a majority still needs (TOPOLOGY-9).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RaftGroupId, memberId, type NodeId } from '#base/brand'
import { systemClock } from '#base/clock'
import type { Membership } from '#raft/core'
import type { MetadataCommand } from '../metadata/metadata-machine.ts'
import { type DrivenRaftGroup, MembershipDriver } from './membership-driver.ts'

const raftGroup = 1 as RaftGroupId
const self = 1 as NodeId
const fresh = memberId(4 as NodeId, 1)
const lastIndex = 10_000

const membershipOf = (voters: readonly number[], learners: readonly number[] = []): Membership => ({
  voters: voters as NodeId[],
  votersOutgoing: [],
  learners: learners as NodeId[],
  learnersNext: [],
  autoLeave: false,
})

test('a replica is said to have left when the members are those that are wanted (TOPOLOGY-9)', () => {
  let nowMs = 0
  let membership = membershipOf([1, 2, 3], [fresh])
  let hasLeft = false
  const told: MetadataCommand[] = []
  const driver = new MembershipDriver({
    self,
    clock: { ...systemClock, monotonicMs: () => nowMs },
    wanted: () => ({ voters: [self, 2 as NodeId, fresh], learners: [] }),
    onStep: () => {},
    leaving: () => [{ group: raftGroup, node: 3, ...(hasLeft ? { hasLeft } : {}) }],
    propose: (command) => {
      told.push(command)
      return Promise.resolve('done')
    },
  })
  const handle: DrivenRaftGroup = {
    id: raftGroup,
    isLeader: true,
    proposeMembership: () => ({ ok: false, reason: 'notLeader', leader: 0 }) as never,
    status: () => {
      const peers = [...membership.voters, ...membership.learners].map((node) => ({
        node,
        // A new learner has no entries yet.
        match: membership.learners.includes(node) ? 0 : lastIndex,
        recentActive: true,
      }))
      return { self, membership, lastIndex, peers }
    },
  }
  const look = (): void => {
    nowMs += 1_000
    driver.reconcile([handle])
  }
  look()
  assert.deepEqual(told, [], 'the new one has not caught up')
  membership = membershipOf([1, 2, fresh])
  look()
  assert.deepEqual(told, [{ type: 'ReplicaLeft', group: raftGroup, node: 3 }])
  hasLeft = true
  look()
  assert.equal(told.length, 1, 'the rest is for its own node to say')
})
