// Tests when a node starts an election without waiting for a timeout. A failure means that a node
// that is alone waits for an election that nobody else can win; or a shard with one replica sends
// tasks of a queue that was paused while its node was down.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import type { RaftGroupHandle } from '#raft/host'
import { leadAlone } from './leaderships.ts'

interface Told {
  readonly isOnlyVoter: boolean
  readonly isLeader: boolean
  readonly applied?: number
  readonly role?: 'candidate'
}

/**
 * Returns the Raft groups that campaign. Number 0 is the metadata group, and each log has ten
 * entries.
 */
function campaigns(raftGroups: readonly Told[]): readonly number[] {
  const campaigning: number[] = []
  const replicas = raftGroups.map(({ applied = 10, isLeader, isOnlyVoter, role }, id) => ({
    nodes: [],
    handle: {
      id: id as RaftGroupId,
      leader: isLeader ? 1 : 0,
      status: () => ({ applied, lastIndex: 10, role: role ?? 'follower' }),
      campaign: () => void campaigning.push(id),
      isLeader,
      isOnlyVoter,
    } as Partial<RaftGroupHandle> as RaftGroupHandle,
  }))
  leadAlone(replicas)
  return campaigning
}

const alone = { isOnlyVoter: true, isLeader: true }
const waiting = { isOnlyVoter: true, isLeader: false }
const shared = { isOnlyVoter: false, isLeader: false }

test('a single node leads its shards as soon as it has applied the metadata', () => {
  assert.deepEqual(campaigns([alone, waiting, alone, waiting]), [1, 3])
  assert.deepEqual(campaigns([{ ...alone, applied: 9 }, waiting]), [])
  assert.deepEqual(campaigns([waiting, waiting]), [])
})

test('a candidate waiting for a slow disk does not campaign again', () => {
  assert.deepEqual(campaigns([alone, { ...waiting, role: 'candidate' }, waiting]), [2])
})

test('a node does not campaign early if the metadata group or the shard has other voters', () => {
  assert.deepEqual(campaigns([{ ...shared, isLeader: true }, waiting]), [])
  assert.deepEqual(campaigns([shared, waiting]), [])
  assert.deepEqual(campaigns([alone, shared]), [])
})
