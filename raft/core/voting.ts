// Leader election: requesting, granting and counting votes (paper 5.2, 5.4.1; thesis 9.6).

import { defined } from '#base/assert'
import { type LogIndex, type NodeId, term, type Term } from '#base/brand'
import { allVoters, isVoter } from './membership.ts'
import type { RequestVote, RequestVoteReply } from './messages.ts'
import { voteResult } from './quorum.ts'
import type { RaftState } from './raft-state.ts'

/** `transfer`: the leader sent TimeoutNow, so voters disregard that it is live (thesis 3.10). */
export type CampaignKind = 'preVote' | 'election' | 'transfer'

/**
 * Only voters campaign, and only with the membership they know to be committed: two memberships
 * that are more than one change apart need not share a quorum (PITFALL-9, MEMBERSHIP-2).
 */
export function mayCampaign(raft: RaftState): boolean {
  if (!isVoter(raft.membership, raft.self)) return false
  if (!raft.log.snapshotIsDurable) return false
  return !raft.log.hasUnappliedMembership()
}

export function startCampaign(raft: RaftState, kind: CampaignKind): void {
  if (kind === 'preVote') raft.becomePreCandidate()
  else raft.becomeCandidate()
  const { log } = raft
  const lastIndex = log.lastIndex
  const lastTerm = log.lastTerm
  for (const voter of allVoters(raft.membership)) {
    if (voter === raft.self) continue
    raft.send({
      type: 'RequestVote',
      from: raft.self,
      to: voter,
      term: kind === 'preVote' ? termAfter(raft.term) : raft.term,
      preVote: kind === 'preVote',
      lastIndex,
      lastTerm,
      transfer: kind === 'transfer',
    })
  }
  // A pre-vote counts at once; the real self-vote counts only when it is on disk (RAFT-7).
  if (kind === 'preVote') countVote(raft, raft.self, true)
}

export function termAfter(current: Term): Term {
  return term(current + 1)
}

/**
 * Answers a request for a vote (paper 5.4.1). It runs in any role, after terms.ts has decided
 * whether to adopt the candidate's term.
 */
export function grantOrDeny(raft: RaftState, message: RequestVote): void {
  // Learners vote too: they may not have applied their promotion yet (PITFALL-11).
  const isFree =
    raft.vote === message.from ||
    (raft.vote === 0 && raft.leader === 0) ||
    (message.preVote && message.term > raft.term)
  const isComplete = raft.log.isUpToDate(message.lastIndex, message.lastTerm)
  const granted = isFree && isComplete
  if (granted && !message.preVote) raft.voteFor(message.from)
  raft.send({
    type: 'RequestVoteReply',
    from: raft.self,
    to: message.from,
    // A granted pre-vote carries the requested term; every other reply carries the current one.
    term: granted ? message.term : raft.term,
    preVote: message.preVote,
    granted,
    ...getCommitPoint(raft),
  })
}

/** A commit is permanent, so it can be learned from any peer's reply, however stale. */
export function learnCommit(raft: RaftState, message: RequestVoteReply): void {
  if (raft.role === 'leader' || !raft.log.matches(message.commitIndex, message.commitTerm)) return
  if (!raft.log.commitTo(message.commitIndex)) return
  // The membership that this campaign counts on has been superseded.
  if (raft.role !== 'follower' && !mayCampaign(raft)) raft.becomeFollower(raft.term, 0)
}

export function getCommitPoint({ log }: RaftState): { commitIndex: LogIndex; commitTerm: Term } {
  const commitTerm = defined(log.termAt(log.committed), 'the commit index is in the log')
  return { commitIndex: log.committed, commitTerm }
}

/** Counts the first reply from each node. Votes of non-voters have no effect (PITFALL-11). */
export function countVote(raft: RaftState, from: NodeId, granted: boolean): void {
  if (!raft.votes.has(from)) raft.votes.set(from, granted)
  const result = voteResult(raft.membership, raft.votesOf)
  if (result === 'pending') return
  if (result === 'lost') raft.becomeFollower(raft.term, 0)
  else if (raft.role === 'preCandidate') startCampaign(raft, 'election')
  else raft.becomeLeader()
}
