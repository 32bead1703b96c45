// Message handlers of a follower. Every acknowledgement goes through `raft.send`, which holds it
// back until the write is durable.

import { logIndex, term, type Term } from '#base/brand'
import { isValidSlice } from './log-slice.ts'
import { isMember } from './membership.ts'
import type {
  AppendEntries,
  Campaign,
  ForgetLeader,
  Heartbeat,
  InstallSnapshot,
  Tick,
  TimeoutNow,
} from './messages.ts'
import type { RaftState } from './raft-state.ts'
import { mayCampaign, startCampaign } from './voting.ts'

const noTerm: Term = term(0)

export function tick(raft: RaftState, { slept }: Tick): void {
  // An idle Raft group sleeps and gets no ticks. When it wakes, `slept` is the time since the
  // leader's last sleep notice, which counts like a heartbeat.
  raft.electionElapsed = slept ?? raft.electionElapsed + 1
  if (raft.electionElapsed < raft.electionTimeout || !mayCampaign(raft)) return
  startCampaign(raft, raft.config.preVote ? 'preVote' : 'election')
}

export function campaign(raft: RaftState, _message: Campaign): void {
  if (mayCampaign(raft)) startCampaign(raft, raft.config.preVote ? 'preVote' : 'election')
}

export function forgetLeader(raft: RaftState, _message: ForgetLeader): void {
  raft.leader = 0
}

/**
 * Accepts a leadership transfer (thesis 3.10). The leader vouches that this log is complete, so no
 * pre-vote is needed.
 */
export function timeoutNow(raft: RaftState, _message: TimeoutNow): void {
  raft.mayTakeOver = true
  takeOverIfReady(raft)
}

/**
 * Starts the election that TimeoutNow asked for, if this replica may campaign. It is tried again
 * after each apply, because a removed leader may send TimeoutNow before this replica has applied
 * that membership change.
 */
export function takeOverIfReady(raft: RaftState): void {
  if (raft.mayTakeOver && mayCampaign(raft)) startCampaign(raft, 'transfer')
}

/** Appends the leader's entries if the log matches at `prevIndex` (paper 5.3). */
export function append(raft: RaftState, message: AppendEntries): void {
  if (!isValidSlice(message, message.term)) return
  raft.follow(message.from)
  const { log } = raft
  if (message.prevIndex < log.committed) {
    // The message is late or duplicated. The committed prefix is the same on the leader, so it can
    // be acknowledged (RAFT-4).
    accept(raft, message, log.committed)
    return
  }
  if (!log.matches(message.prevIndex, message.prevTerm)) {
    reject(raft, message)
    return
  }
  log.appendMatching(message.entries)
  const lastNew = message.prevIndex + message.entries.length
  log.commitTo(logIndex(Math.min(message.commit, lastNew)))
  accept(raft, message, lastNew)
}

function accept(raft: RaftState, message: AppendEntries | InstallSnapshot, index: number): void {
  raft.send({
    type: 'AppendEntriesReply',
    from: raft.self,
    to: message.from,
    term: raft.term,
    accepted: true,
    index: logIndex(index),
    hintIndex: logIndex(0),
    hintTerm: noTerm,
  })
}

/**
 * Rejects an append, with a hint of where to retry. The logs cannot match above the last local
 * entry whose term is at most `prevTerm`: later entries have terms that the leader's log does not
 * have at or before `prevIndex`.
 */
function reject(raft: RaftState, message: AppendEntries): void {
  const { log } = raft
  const hintIndex = log.lastIndexUpToTerm(message.prevIndex, message.prevTerm)
  raft.send({
    type: 'AppendEntriesReply',
    from: raft.self,
    to: message.from,
    term: raft.term,
    accepted: false,
    index: message.prevIndex,
    hintIndex,
    hintTerm: log.termAt(hintIndex) ?? log.snapshotTerm,
  })
}

/** Resets the election timer, adopts the leader's commit index and replies (paper 5.2). */
export function heartbeat(raft: RaftState, message: Heartbeat): void {
  raft.follow(message.from)
  // The leader sends only a commit index that this replica acknowledged. One beyond the log would
  // mean that acknowledged entries were lost, and accepting it would not restore them.
  if (message.commit <= raft.log.lastIndex) raft.log.commitTo(message.commit)
  raft.send({
    type: 'HeartbeatReply',
    from: raft.self,
    to: message.from,
    term: raft.term,
    readContext: message.readContext,
  })
}

/**
 * Decides whether to install a snapshot (paper 7). The host has already received its data and
 * staged it beside the live state.
 */
export function install(raft: RaftState, message: InstallSnapshot): void {
  raft.follow(message.from)
  const { log } = raft
  const { snapshot } = message
  if (snapshot.index > log.committed) {
    if (log.matches(snapshot.index, snapshot.term)) {
      // Only the commit index was missing. Keep the entries after the snapshot (PITFALL-16).
      log.commitTo(snapshot.index)
    } else if (isMember(snapshot.membership, raft.self)) {
      raft.restore(snapshot)
    }
  }
  accept(raft, message, log.committed)
}
