// The term rules that run before every handler (paper 5.1, thesis 6.2 and 9.6).
// An admitted message has this replica's term, or is a pre-vote request or reply.

import { logIndex, type Term, term as toTerm } from '#base/brand'
import type { PeerMessage } from './messages.ts'
import type { RaftState } from './raft-state.ts'
import { getCommitPoint, learnCommit } from './voting.ts'

const noTerm: Term = toTerm(0)

/** Applies the term rules. Returns false if the message is stale, misaddressed or to be ignored. */
export function admit(raft: RaftState, message: PeerMessage): boolean {
  if (message.to !== raft.self || message.from === raft.self) return false
  if (message.type === 'RequestVoteReply') learnCommit(raft, message)
  if (message.term === raft.term) return true
  return message.term > raft.term ? admitNewer(raft, message) : admitOlder(raft, message)
}

function admitNewer(raft: RaftState, message: PeerMessage): boolean {
  if (message.type === 'RequestVote') {
    // Thesis 6.2: a voter with a live leader ignores candidates, except in a leadership transfer.
    if (!message.transfer && hasRecentLeader(raft)) return false
    if (message.preVote) return true
  }
  if (message.type === 'RequestVoteReply' && message.preVote && message.granted) return true
  raft.becomeFollower(message.term, isFromLeader(message) ? message.from : 0)
  return true
}

/** Replies with the current term where the sender would otherwise never learn it. */
function admitOlder(raft: RaftState, message: PeerMessage): boolean {
  const { self, term } = raft
  if (message.type === 'RequestVote') {
    const { from, preVote } = message
    raft.send({
      type: 'RequestVoteReply',
      from: self,
      to: from,
      term,
      preVote,
      granted: false,
      ...getCommitPoint(raft),
    })
  } else if (isFromLeader(message)) {
    // With pre-vote or quorum checks nothing else frees a replica whose term ran ahead: the leader
    // must learn that term, step down and be elected above it.
    raft.send({
      type: 'AppendEntriesReply',
      from: self,
      to: message.from,
      term,
      accepted: false,
      index: logIndex(0),
      hintIndex: logIndex(0),
      hintTerm: noTerm,
    })
  }
  return false
}

/** Returns whether this type of message is sent only by leaders. */
function isFromLeader({ type }: PeerMessage): boolean {
  return type === 'AppendEntries' || type === 'Heartbeat' || type === 'InstallSnapshot'
}

function hasRecentLeader(raft: RaftState): boolean {
  if (!raft.config.checkQuorum || raft.leader === 0) return false
  return raft.electionElapsed < raft.config.electionTicks
}
