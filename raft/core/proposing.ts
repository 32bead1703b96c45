// Proposals on the leader, and the switch to a new membership when its entry is applied.
//   PROPOSAL-1. A membership change is proposed only after the previous one has been applied.
//   PROPOSAL-2. No membership change is proposed before an entry of the leader's own term is
//       committed (Ongaro 2015).
//   PROPOSAL-3. Uncommitted bytes are bounded. One oversized command is accepted when nothing else
//       is uncommitted.

import { assert } from '#base/assert'
import { logIndex } from '#base/brand'
import { advanceCommit } from './leader.ts'
import { entryBytes } from './log-slice.ts'
import { decodeMembershipEntry, encodeMembershipEntry } from './membership-codec.ts'
import { assertMembership, isJoint, isVoter, leaveJoint, planChange } from './membership.ts'
import type { MembershipChange } from './messages.ts'
import type { ProposeRefusal, ProposeResult } from './node.ts'
import type { Progress } from './progress.ts'
import type { RaftState } from './raft-state.ts'
import { releaseReads } from './reading.ts'
import type { Entry, EntryKind } from './types.ts'

export function proposeCommand(raft: RaftState, payload: Uint8Array): ProposeResult {
  const refusal = checkMayPropose(raft)
  if (refusal !== undefined) return refuse(raft, refusal)
  return appendWithinLimit(raft, 'command', payload)
}

export function proposeMembership(raft: RaftState, change: MembershipChange): ProposeResult {
  const refusal = checkMayPropose(raft)
  if (refusal !== undefined) return refuse(raft, refusal)
  const isLeave = change.changes.length === 0
  if (isJoint(raft.membership) && !isLeave) return refuse(raft, 'membershipPending')
  const plan = planChange(raft.membership, change)
  if (!plan.ok) return refuse(raft, 'membershipInvalid')
  if (!mayChangeMembership(raft)) return refuse(raft, 'membershipPending')
  const payload = encodeMembershipEntry({ change, next: plan.next })
  const result = appendWithinLimit(raft, 'membership', payload)
  if (result.ok) raft.leading().pendingMembershipIndex = result.index
  return result
}

function checkMayPropose(raft: RaftState): ProposeRefusal | undefined {
  if (raft.leadership === undefined) return 'notLeader'
  return raft.leadership.transferTarget === 0 ? undefined : 'transferring'
}

function refuse(raft: RaftState, reason: ProposeRefusal): ProposeResult {
  return { ok: false, reason, leader: raft.leader }
}

function mayChangeMembership(raft: RaftState): boolean {
  const isDone = raft.leading().pendingMembershipIndex <= raft.log.applied
  return isDone && raft.hasCommittedOwnTerm()
}

function appendWithinLimit(raft: RaftState, kind: EntryKind, payload: Uint8Array): ProposeResult {
  const entry = newEntry(raft, kind, payload)
  const pending = raft.leading().uncommittedBytes
  const fits = pending === 0 || pending + entryBytes(entry) <= raft.config.uncommittedBytesMax
  if (!fits) return refuse(raft, 'uncommittedLimit')
  append(raft, entry)
  return { ok: true, index: entry.index, term: entry.term }
}

/**
 * Appends the empty entry with which a leader begins its term. Committing it also commits the
 * entries of earlier terms (paper 8).
 */
export function appendEmpty(raft: RaftState): void {
  append(raft, newEntry(raft, 'empty', new Uint8Array(0)))
}

function newEntry(raft: RaftState, kind: EntryKind, payload: Uint8Array): Entry {
  return { index: logIndex(raft.log.lastIndex + 1), term: raft.term, kind, payload }
}

function append(raft: RaftState, entry: Entry): void {
  const leadership = raft.leading()
  raft.log.append(entry)
  leadership.uncommittedBytes += entryBytes(entry)
  leadership.appendsDue = true
}

// ----------------------------------------------------------------------------- applied membership

export function switchMembership(raft: RaftState, entry: Entry): void {
  // A candidate has applied every membership entry it knows to be committed (voting.ts).
  const isCampaigning = raft.role === 'candidate' || raft.role === 'preCandidate'
  assert(!isCampaigning, 'no membership comes into force during a campaign')
  const { next } = decodeMembershipEntry(entry.payload)
  assertMembership(next)
  raft.membership = next
  raft.history.add(entry.index, next)
  if (raft.leadership === undefined) return
  if (isVoter(next, raft.self)) leadNewMembers(raft)
  else stepDown(raft)
}

/**
 * A leader that is no longer a voter steps down (PITFALL-12), and hands over to a voter that is up
 * to date.
 */
function stepDown(raft: RaftState): void {
  const { peers } = raft.leading()
  const isCaughtUp = ({ node, match }: Progress): boolean =>
    match === raft.log.lastIndex && raft.membership.voters.includes(node)
  const target = peers.find(isCaughtUp)?.node
  raft.becomeFollower(raft.term, 0)
  if (target === undefined) return
  raft.send({ type: 'TimeoutNow', from: raft.self, to: target, term: raft.term })
}

function leadNewMembers(raft: RaftState): void {
  const leadership = raft.leading()
  leadership.adopt(raft.membership, logIndex(raft.log.lastIndex + 1))
  leadership.appendsDue = true
  const { transferTarget } = leadership
  if (transferTarget !== 0 && !isVoter(raft.membership, transferTarget)) {
    leadership.transferTarget = 0
  }
  // A smaller quorum may be satisfied already.
  advanceCommit(raft)
  releaseReads(raft)
}

/**
 * Appends the entry that leaves a joint state, if that is automatic and now allowed. The entry
 * becomes the pending membership change, so it is appended only once (PITFALL-10).
 */
export function leaveJointIfDue(raft: RaftState): void {
  if (raft.leadership === undefined || !raft.membership.autoLeave) return
  if (!mayChangeMembership(raft)) return
  const plan = planChange(raft.membership, leaveJoint)
  assert(plan.ok, 'a joint state can be left')
  const payload = encodeMembershipEntry({ change: leaveJoint, next: plan.next })
  const entry = newEntry(raft, 'membership', payload)
  append(raft, entry)
  raft.leadership.pendingMembershipIndex = entry.index
}
