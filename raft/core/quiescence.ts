// Decides whether a replica is quiet: it has no work that ticks or heartbeats would advance. A
// leader is quiet only when all members, learners included, hold its whole log.
// raft/host/quiescence.ts checks liveness and puts quiet Raft groups to sleep.

import { isJoint } from './membership.ts'
import type { Progress } from './progress.ts'
import type { RaftState } from './raft-state.ts'

/** Call only when the replica has no output. */
export function isQuiet(raft: RaftState): boolean {
  if (!isSettled(raft) || raft.reads.count > 0) return false
  if (raft.role === 'leader') return isLeaderQuiet(raft)
  return raft.role === 'follower' && raft.leader !== 0 && !raft.mayTakeOver
}

/** All of the log is committed, applied and on this disk, and so are term and vote. */
function isSettled({ log, term, vote }: RaftState): boolean {
  const { tail, lastIndex } = log
  if (log.committed !== lastIndex || log.applied !== lastIndex) return false
  if (!log.snapshotIsDurable || tail.writesInFlight > 0) return false
  return tail.durableTerm === term && tail.durableVote === vote
}

function isLeaderQuiet(raft: RaftState): boolean {
  const { membership, log } = raft
  const leadership = raft.leading()
  if (isJoint(membership) || membership.learnersNext.length > 0) return false
  if (leadership.transferTarget !== 0 || !raft.hasCommittedOwnTerm()) return false
  if (leadership.pendingMembershipIndex > log.applied) return false
  return leadership.peers.every((peer) => peer.node === raft.self || hasWholeLog(raft, peer))
}

function hasWholeLog({ log }: RaftState, peer: Progress): boolean {
  const isMet = peer.state === 'replicate' && peer.match === log.lastIndex
  return isMet && peer.inflights.count === 0
}
