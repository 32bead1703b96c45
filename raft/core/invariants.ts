// Invariants of a single replica. Too costly for production; tests check them after every step.

import { assert, defined } from '#base/assert'
import { entryBytes } from './log-slice.ts'
import { assertMembership, isVoter, members } from './membership.ts'
import type { RaftNode } from './node.ts'
import type { Progress } from './progress.ts'
import { Raft } from './raft.ts'

export function checkInvariants(node: RaftNode): void {
  assert(node instanceof Raft, 'a replica made by createRaftNode')
  checkLog(node)
  checkRole(node)
  assertMembership(node.membership)
}

function checkLog({ log, term }: Raft): void {
  const { tail, snapshotIndex, lastIndex, committed, applying, applied } = log
  assert(applied <= applying, 'applied is handed out first (RAFT-3)')
  assert(applying <= committed, 'only committed entries are handed out (RAFT-3)')
  assert(committed <= lastIndex, 'committed is in the log (RAFT-3)')
  assert(snapshotIndex <= committed, 'a snapshot holds what is committed')
  assert(
    tail.durable <= Math.max(tail.handedOut, snapshotIndex),
    'durable was handed out (UNSTABLE-2)',
  )
  assert(tail.handedOut <= lastIndex, 'handed out is in the log (UNSTABLE-2)')
  const snapshotPending = !log.snapshotIsDurable
  assert(snapshotPending || applying <= tail.durable, 'applied entries are on this disk')
  let before = log.snapshotTerm
  for (let at = snapshotIndex + 1; at <= lastIndex; at++) {
    const entry = log.entryAt(at)
    assert(entry.index === at, 'entries are where their index says (RAFT-10)')
    assert(entry.term >= before, 'terms never decrease in a log')
    before = entry.term
  }
  assert(before <= term, 'no entry is newer than the term')
}

function checkRole(raft: Raft): void {
  const { role, self, leader, vote, leadership, term, log } = raft
  assert(log.tail.durableTerm <= term, 'the term on disk is not ahead (RAFT-1)')
  assert((role === 'leader') === (leadership !== undefined), 'only the leader has leader state')
  assert((role === 'leader') === (leader === self), 'only the leader names itself as leader')
  if (role === 'candidate' || role === 'leader') {
    assert(vote === self, 'a candidate votes for itself (RAFT-2)')
  }
  if (role === 'candidate' || role === 'preCandidate') assert(leader === 0, 'no leader is known')
  if (role !== 'follower') assert(isVoter(raft.membership, self), 'only voters campaign or lead')
  if (leadership === undefined) return
  const expected = members(raft.membership)
  assert(leadership.peers.length === expected.length, 'all members are followed (LEADERSHIP-1)')
  for (const [i, peer] of leadership.peers.entries()) {
    assert(peer.node === expected[i], 'members are followed in order (LEADERSHIP-1)')
    checkPeer(raft, peer)
  }
  let waiting = 0
  for (let at = log.committed + 1; at <= log.lastIndex; at++) {
    waiting += entryBytes(log.entryAt(at))
  }
  assert(leadership.uncommittedBytes === waiting, 'waiting bytes are counted (LEADERSHIP-2)')
  const own = defined(leadership.peer(self), 'a leader follows itself')
  assert(own.match <= log.tail.durable, 'own entries count once they are on disk (RAFT-7)')
}

function checkPeer(raft: Raft, peer: Progress): void {
  const { lastIndex } = raft.log
  assert(peer.match < peer.next, 'match is below next (PROGRESS-1)')
  assert(peer.next <= lastIndex + 1, 'next is not beyond the log (PROGRESS-1)')
  assert(
    peer.inflights.count <= raft.config.inflightMessagesMax,
    'the window is bounded (INFLIGHT-1)',
  )
  if (peer.state !== 'replicate') assert(peer.inflights.count === 0, 'only replicate has a window')
  assert(peer.readContext <= raft.reads.ownContext, 'only given contexts come back (READINDEX-1)')
}
