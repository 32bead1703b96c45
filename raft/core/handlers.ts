// The dispatch table: one handler per role and message type. A missing cell does not compile.
// terms.ts runs first, so a message here has this replica's term or is a pre-vote (thesis 9.6).

import { AssertionFailure } from '#base/assert'
import * as candidate from './candidate.ts'
import * as follower from './follower.ts'
import * as leader from './leader.ts'
import type { Message } from './messages.ts'
import type { RaftState } from './raft-state.ts'
import * as reading from './reading.ts'
import type { Role } from './types.ts'
import { grantOrDeny } from './voting.ts'

export type Handler<M> = (raft: RaftState, message: M) => void
type Handlers = {
  readonly [T in Message['type']]: Handler<Extract<Message, { readonly type: T }>>
}

/** Drops a message that is irrelevant to this role, such as a late reply. */
const ignore = (): void => {}

/**
 * Stops the process when a leader meets a second leader of its own term. Votes must have been lost
 * or forged (RAFT-2), and continuing could fork the log.
 */
const impossible = (raft: RaftState, message: Message): void => {
  throw new AssertionFailure(`leader ${raft.self} got ${message.type} of its own term ${raft.term}`)
}

// biome-ignore format: a table is read by column.
const handlers: Readonly<Record<Role, Handlers>> = {
  follower: {
    RequestVote: grantOrDeny,                 RequestVoteReply: ignore,
    AppendEntries: follower.append,           AppendEntriesReply: ignore,
    Heartbeat: follower.heartbeat,            HeartbeatReply: ignore,
    InstallSnapshot: follower.install,        TimeoutNow: follower.timeoutNow,
    ReadIndex: ignore,                        ReadIndexReply: reading.readIndexReply,
    Tick: follower.tick,                      Campaign: follower.campaign,
    Unreachable: ignore,                      TransferLeadership: ignore,
    SnapshotStarted: ignore,                  SnapshotEnded: ignore,
    ForgetLeader: follower.forgetLeader,
  },
  preCandidate: {
    RequestVote: grantOrDeny,                 RequestVoteReply: candidate.preVoteReply,
    AppendEntries: candidate.yieldToAppend,   AppendEntriesReply: ignore,
    Heartbeat: candidate.yieldToHeartbeat,    HeartbeatReply: ignore,
    InstallSnapshot: candidate.yieldToInstall, TimeoutNow: ignore,
    ReadIndex: ignore,                        ReadIndexReply: ignore,
    Tick: follower.tick,                      Campaign: follower.campaign,
    Unreachable: ignore,                      TransferLeadership: ignore,
    SnapshotStarted: ignore,                  SnapshotEnded: ignore,
    ForgetLeader: ignore,
  },
  candidate: {
    RequestVote: grantOrDeny,                 RequestVoteReply: candidate.voteReply,
    AppendEntries: candidate.yieldToAppend,   AppendEntriesReply: ignore,
    Heartbeat: candidate.yieldToHeartbeat,    HeartbeatReply: ignore,
    InstallSnapshot: candidate.yieldToInstall, TimeoutNow: ignore,
    ReadIndex: ignore,                        ReadIndexReply: ignore,
    Tick: follower.tick,                      Campaign: follower.campaign,
    Unreachable: ignore,                      TransferLeadership: ignore,
    SnapshotStarted: ignore,                  SnapshotEnded: ignore,
    ForgetLeader: ignore,
  },
  leader: {
    RequestVote: grantOrDeny,                 RequestVoteReply: ignore,
    AppendEntries: impossible,                AppendEntriesReply: leader.appendReply,
    Heartbeat: impossible,                    HeartbeatReply: leader.heartbeatReply,
    // The host creates InstallSnapshot when a stream ends. By then this replica may be the leader.
    InstallSnapshot: ignore,                  TimeoutNow: ignore,
    ReadIndex: reading.handleForwardedRead,   ReadIndexReply: ignore,
    Tick: leader.tick,                        Campaign: ignore,
    Unreachable: leader.unreachable,          TransferLeadership: leader.transfer,
    SnapshotStarted: leader.snapshotStarted,  SnapshotEnded: leader.snapshotEnded,
    ForgetLeader: ignore,
  },
}

export function dispatch(raft: RaftState, message: Message): void {
  // The table's type pairs each name with its handler; an indexed access cannot express that.
  const handle = handlers[raft.role][message.type] as Handler<Message>
  handle(raft, message)
}
