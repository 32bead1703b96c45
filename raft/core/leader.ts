// Message handlers of the leader: acknowledgements, quorum check, snapshots, leadership transfer.
// Reads are in reading.ts.

import { logIndex } from '#base/brand'
import { isVoter } from './membership.ts'
import type {
  AppendEntriesReply,
  HeartbeatReply,
  SnapshotEnded,
  SnapshotStarted,
  Tick,
  TransferLeadership,
  Unreachable,
} from './messages.ts'
import type { Progress } from './progress.ts'
import { quorumIndex, voteResult } from './quorum.ts'
import type { RaftState } from './raft-state.ts'
import { recordEchoedContext } from './reading.ts'
import { sendHeartbeats } from './replication.ts'

// ------------------------------------------------------------------------------------------- time

export function tick(raft: RaftState, { isBeat, slept }: Tick): void {
  const leadership = raft.leading()
  // The Raft group was asleep (quiescent), and wakes before any peer has been silent for longer
  // than an election timeout. So all peers count as active. If the quorum check is due now it
  // passes, and the next check finds the peers that are gone.
  if (slept !== undefined) for (const peer of leadership.peers) peer.recordReply()
  raft.electionElapsed = Math.max(raft.electionElapsed + 1, slept ?? 0)
  leadership.heartbeatElapsed++
  leadership.transferElapsed++
  // A transfer that took an election timeout has failed; take proposals again (thesis 3.10).
  if (leadership.transferElapsed >= raft.config.electionTicks) leadership.transferTarget = 0
  if (raft.electionElapsed >= raft.config.electionTicks) {
    raft.electionElapsed = 0
    if (raft.config.checkQuorum && !hasActiveQuorum(raft)) {
      raft.becomeFollower(raft.term, 0)
      return
    }
  }
  const isDue = isBeat ?? leadership.heartbeatElapsed >= raft.config.heartbeatTicks
  // A leader that wakes sends heartbeats at once, to wake its followers.
  if (!isDue && slept === undefined) return
  leadership.heartbeatElapsed = 0
  sendHeartbeats(raft, leadership)
}

/**
 * Returns whether a quorum has replied since the last check, and starts a new check period. A
 * leader that is cut off must step down so that it does not keep clients waiting (thesis 6.2).
 */
function hasActiveQuorum(raft: RaftState): boolean {
  const leadership = raft.leading()
  const self = leadership.peer(raft.self)
  if (self !== undefined) self.recentActive = true
  const result = voteResult(raft.membership, leadership.isActive)
  for (const peer of leadership.peers) peer.startCheckPeriod(leadership.matchOf(raft.self))
  return result === 'won'
}

// ------------------------------------------------------------------------------------ replication

export function appendReply(raft: RaftState, message: AppendEntriesReply): void {
  const leadership = raft.leading()
  const peer = leadership.peer(message.from)
  // Ignore removed nodes, and acknowledgements of entries this leader does not have (PITFALL-23).
  if (peer === undefined || message.index > raft.log.lastIndex) return
  peer.recordReply()
  leadership.appendsDue = true
  if (message.accepted) handleAcceptedAppend(raft, peer, message)
  else handleRejectedAppend(raft, peer, message)
}

function handleAcceptedAppend(raft: RaftState, peer: Progress, message: AppendEntriesReply): void {
  const hasAdvanced = peer.recordAccepted(message.index)
  const hasMet = hasAdvanced || message.index === peer.match
  switch (peer.state) {
    case 'probe':
      if (hasMet) peer.becomeReplicate()
      break
    case 'replicate':
      peer.inflights.freeUpTo(message.index)
      break
    case 'snapshot':
      // Whichever snapshot the follower installed, this log can continue from it.
      if (hasAdvanced && peer.match >= raft.log.snapshotIndex) peer.becomeReplicate()
      break
  }
  if (!hasAdvanced) return
  advanceCommit(raft)
  handOverIfReady(raft, peer)
}

function handleRejectedAppend(raft: RaftState, peer: Progress, message: AppendEntriesReply): void {
  // The follower's hint skips its entries with higher terms than ours. Likewise, skip our entries
  // with higher terms than the hint's (paper 5.3, last paragraphs).
  const hint = raft.log.lastIndexUpToTerm(message.hintIndex, message.hintTerm)
  peer.recordRejected(message.index, hint)
}

/**
 * Commits the highest entry of this term that a quorum has on disk, and all before it. An older
 * term's entry on a majority can still be overwritten (paper 5.4.2, figure 8; PITFALL-1).
 */
export function advanceCommit(raft: RaftState): void {
  const { log } = raft
  const leadership = raft.leading()
  const index = quorumIndex(raft.membership, leadership.matchOf)
  if (index <= log.committed || !log.matches(index, raft.term)) return
  raft.commitAsLeader(logIndex(index))
}

export function heartbeatReply(raft: RaftState, message: HeartbeatReply): void {
  const leadership = raft.leading()
  const peer = leadership.peer(message.from)
  if (peer === undefined) return
  peer.recordReply()
  // Appends or their replies may have been lost. One more append, possibly empty, detects that.
  peer.probeSent = false
  if (peer.state === 'replicate' && peer.match < raft.log.lastIndex) peer.checkDue = true
  leadership.appendsDue = true
  recordEchoedContext(raft, message.from, message.readContext)
}

export function unreachable(raft: RaftState, message: Unreachable): void {
  const peer = raft.leading().peer(message.peer)
  if (peer?.state !== 'replicate') return
  peer.becomeProbe()
  raft.leading().appendsDue = true
}

// -------------------------------------------------------------------------------------- snapshots

export function snapshotStarted(raft: RaftState, message: SnapshotStarted): void {
  const peer = raft.leading().peer(message.peer)
  if (peer?.state !== 'snapshot' || message.index > raft.log.lastIndex) return
  peer.snapshotIndex = message.index
}

export function snapshotEnded(raft: RaftState, message: SnapshotEnded): void {
  const peer = raft.leading().peer(message.peer)
  if (peer?.state !== 'snapshot') return
  if (!message.delivered) peer.snapshotIndex = logIndex(0)
  peer.becomeProbe()
  // Do not probe yet: the follower is still installing, or cannot take another snapshot. Its
  // acknowledgement or its next heartbeat reply resumes replication.
  peer.probeSent = true
}

// --------------------------------------------------------------------------------------- transfer

/**
 * Starts a leadership transfer (thesis 3.10). The leader stops taking proposals, brings the target
 * up to date, and then asks it to campaign at once.
 */
export function transfer(raft: RaftState, message: TransferLeadership): void {
  const leadership = raft.leading()
  const { target } = message
  if (target === raft.self) {
    leadership.transferTarget = 0
    return
  }
  const peer = leadership.peer(target)
  if (peer === undefined || !isVoter(raft.membership, target)) return
  if (leadership.transferTarget === target) return
  leadership.transferTarget = target
  leadership.transferElapsed = 0
  leadership.appendsDue = true
  handOverIfReady(raft, peer)
}

function handOverIfReady(raft: RaftState, peer: Progress): void {
  if (raft.leading().transferTarget !== peer.node) return
  if (peer.match !== raft.log.lastIndex) return
  raft.send({ type: 'TimeoutNow', from: raft.self, to: peer.node, term: raft.term })
}
