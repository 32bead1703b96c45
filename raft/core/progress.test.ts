// Tests how a leader tracks each follower's log and its messages in flight.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logIndex, nodeId } from '#base/brand'
import { defaultRaftConfig, type RaftConfig } from './config.ts'
import { Inflights } from './inflights.ts'
import { Progress, stalledPeriodsMin } from './progress.ts'

const config: RaftConfig = { ...defaultRaftConfig, self: nodeId(1), seed: 1 }
const log = { lastIndex: logIndex(20), committed: logIndex(10) }

function replicating(match: number): Progress {
  const peer = new Progress(nodeId(2), logIndex(1), config)
  peer.recordAccepted(logIndex(match))
  peer.becomeReplicate()
  return peer
}

test('PROGRESS-2: late and repeated answers take nothing back (PITFALL-23)', () => {
  // If this breaks, an old acknowledgement makes the leader forget what a follower holds.
  const peer = replicating(5)
  peer.recordSent(3, 100)
  assert.equal(peer.next, 9)
  assert.equal(peer.recordAccepted(logIndex(7)), true)
  assert.equal(peer.recordAccepted(logIndex(3)), false)
  assert.equal(peer.recordAccepted(logIndex(7)), false)
  assert.deepEqual([peer.match, peer.next], [7, 9])
  assert.equal(peer.recordRejected(logIndex(6), logIndex(2)), false)
  assert.equal(peer.state, 'replicate')
})

test('a refusal while replicating goes back to what is known, a probe follows the hint', () => {
  // If this breaks, a follower that lost appends is never found again, or only entry by entry.
  const peer = replicating(5)
  peer.recordSent(10, 100)
  assert.equal(peer.recordRejected(logIndex(15), logIndex(9)), true)
  assert.deepEqual([peer.state, peer.next, peer.inflights.count], ['probe', 6, 0])
  const probe = new Progress(nodeId(2), logIndex(20), config)
  probe.recordSent(1, 10)
  assert.equal(probe.isSendable(log, log.committed), false, 'one probe at a time')
  assert.equal(probe.recordRejected(logIndex(7), logIndex(2)), false, 'an answer to an older probe')
  assert.equal(probe.recordRejected(logIndex(19), logIndex(4)), true)
  assert.deepEqual([probe.next, probe.isSendable(log, log.committed)], [5, true])
})

test('after a delivered snapshot the follower is expected behind it, else where it was', () => {
  // If this breaks, a snapshot is sent repeatedly, or the leader overestimates its last index.
  const peer = replicating(5)
  peer.becomeSnapshot()
  assert.equal(peer.isSendable(log, log.committed), false)
  assert.equal(peer.recordRejected(logIndex(5), logIndex(0)), false)
  peer.snapshotIndex = logIndex(12)
  peer.becomeProbe()
  assert.deepEqual([peer.state, peer.next], ['probe', 13])
  peer.becomeSnapshot()
  peer.becomeProbe()
  assert.equal(peer.next, 6)
})

test('a commit index is sent once, and only as far as it means something', () => {
  // If this breaks, followers get an empty append for every commit, or never hear of the last one.
  const peer = replicating(20)
  assert.equal(peer.isSendable(log, log.committed), true, 'the commit index is not sent yet')
  peer.commitSent = log.committed
  assert.equal(peer.isSendable(log, log.committed), false)
  assert.equal(peer.isSendable(log, logIndex(11)), true)
})

test('INFLIGHT-1: the window ends at its messages or its bytes, and opens as acknowledgements come', () => {
  // If this breaks, one slow follower takes all of the leader's memory.
  const byCount = new Inflights({ messagesMax: 3, bytesMax: 1000 })
  for (let round = 0; round < 4; round++) {
    for (let i = 1; i <= 3; i++) {
      assert.equal(byCount.isFull, false)
      byCount.add(round * 3 + i, 10)
    }
    assert.equal(byCount.isFull, true)
    assert.throws(() => byCount.add(99, 1), /INFLIGHT-1/)
    byCount.freeUpTo(round * 3 + 1)
    assert.equal(byCount.count, 2)
    byCount.freeUpTo(round * 3 + 3)
    assert.equal(byCount.count, 0)
  }
  const byBytes = new Inflights({ messagesMax: 100, bytesMax: 50 })
  byBytes.add(1, 49)
  assert.equal(byBytes.isFull, false)
  byBytes.add(2, 49)
  assert.equal(byBytes.isFull, true)
  byBytes.freeUpTo(1)
  assert.equal(byBytes.isFull, false)
  byBytes.clear()
  assert.equal(byBytes.count, 0)
})

test('a responsive peer is live at any moment, also right after a quorum check', () => {
  // If this breaks, a caller that polls right after each quorum check always sees no live peer.
  const peer = replicating(5)
  peer.recentActive = true
  assert.equal(peer.isLive, false, 'not to be missed, but nothing was heard of it yet')
  peer.recordReply()
  assert.deepEqual([peer.isLive, peer.recentActive], [true, true])
  peer.startCheckPeriod(5)
  assert.deepEqual([peer.isLive, peer.recentActive], [true, false])
  peer.startCheckPeriod(5)
  assert.equal(peer.isLive, false, 'silent for a whole timeout')
})

test('a follower is stalled only while it lacks entries and stores none', () => {
  const peer = replicating(5)
  const passPeriods = (count: number, leaderMatch: number): boolean => {
    for (let passed = 0; passed < count; passed += 1) {
      peer.recordReply()
      peer.startCheckPeriod(leaderMatch)
    }
    return peer.isStalled
  }
  assert.equal(passPeriods(100, 5), false, 'it is idle')
  for (let match = 6; match < 10; match += 1) {
    assert.equal(passPeriods(stalledPeriodsMin, 20), false, 'it is slow')
    peer.recordAccepted(logIndex(match))
  }
  assert.equal(passPeriods(stalledPeriodsMin + 1, 20), true)
  peer.recordAccepted(logIndex(9))
  assert.equal(peer.isStalled, true, 'a repeated acknowledgement is no progress')
  peer.recordAccepted(logIndex(10))
  assert.equal(peer.isStalled, false)
})
