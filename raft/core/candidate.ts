// Message handlers of a candidate and a pre-candidate (paper 5.2, thesis 9.6).

import * as follower from './follower.ts'
import type { AppendEntries, Heartbeat, InstallSnapshot, RequestVoteReply } from './messages.ts'
import type { RaftState } from './raft-state.ts'
import { countVote } from './voting.ts'

export function preVoteReply(raft: RaftState, message: RequestVoteReply): void {
  if (!message.preVote) return
  // A grant for any other term answers an earlier campaign.
  if (message.granted && message.term !== raft.term + 1) return
  countVote(raft, message.from, message.granted)
}

export function voteReply(raft: RaftState, message: RequestVoteReply): void {
  if (message.preVote) return
  countVote(raft, message.from, message.granted)
}

// In the three handlers below, another replica has won this term, so the candidate becomes its
// follower (paper 5.2, fourth paragraph).

export function yieldToAppend(raft: RaftState, message: AppendEntries): void {
  raft.becomeFollower(raft.term, message.from)
  follower.append(raft, message)
}

export function yieldToHeartbeat(raft: RaftState, message: Heartbeat): void {
  raft.becomeFollower(raft.term, message.from)
  follower.heartbeat(raft, message)
}

export function yieldToInstall(raft: RaftState, message: InstallSnapshot): void {
  raft.becomeFollower(raft.term, message.from)
  follower.install(raft, message)
}
