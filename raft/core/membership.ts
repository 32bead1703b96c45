// Computes membership changes, by joint consensus when more than one voter changes (thesis 4.3). A
// joint membership has two "halves": the incoming and the outgoing voters. proposing.ts decides
// when a change may be proposed. It takes effect when it is applied.
//   MEMBERSHIP-1. There is always at least one voter, and in a joint state one in each half.
//   MEMBERSHIP-2. Two consecutive memberships share a quorum: one voter differs, or the state
//       between is joint.
//   MEMBERSHIP-3. No node is both voter and learner in the same half.
//   MEMBERSHIP-4. All lists are sorted, so equal memberships have equal bytes on every replica.

import { assert } from '#base/assert'
import type { NodeId } from '#base/brand'
import type { MembershipChange } from './messages.ts'
import type { Membership } from './types.ts'

export type MembershipPlan =
  | { readonly ok: true; readonly next: Membership }
  | {
      readonly ok: false
      readonly reason: 'joint' | 'notJoint' | 'noVoter' | 'twice' | 'nothing' | 'badNode'
    }

/** Computes the membership after `change`, or the reason for refusing it. */
export function planChange(current: Membership, change: MembershipChange): MembershipPlan {
  if (change.changes.length === 0) return planLeavingJoint(current)
  if (isJoint(current)) return { ok: false, reason: 'joint' }
  return planMemberChanges(current, change)
}

function planLeavingJoint(current: Membership): MembershipPlan {
  if (!isJoint(current)) return { ok: false, reason: 'notJoint' }
  const next: Membership = {
    voters: current.voters,
    votersOutgoing: [],
    learners: sortUnique([...current.learners, ...current.learnersNext]),
    learnersNext: [],
    autoLeave: false,
  }
  return { ok: true, next }
}

function planMemberChanges(current: Membership, change: MembershipChange): MembershipPlan {
  const touched = new Set<NodeId>()
  const voters = new Set(current.voters)
  const learners = new Set(current.learners)
  for (const { node, action } of change.changes) {
    if (!Number.isSafeInteger(node) || node < 1) return { ok: false, reason: 'badNode' }
    if (touched.has(node)) return { ok: false, reason: 'twice' }
    touched.add(node)
    voters.delete(node)
    learners.delete(node)
    if (action === 'addVoter') voters.add(node)
    if (action === 'addLearner') learners.add(node)
  }
  if (voters.size === 0) return { ok: false, reason: 'noVoter' }
  const left = current.voters.filter((node) => !voters.has(node)).length
  const joined = voters.size - (current.voters.length - left)
  const sameLearners =
    learners.size === current.learners.length &&
    current.learners.every((node) => learners.has(node))
  if (left + joined === 0 && sameLearners) return { ok: false, reason: 'nothing' }
  const joint = change.transition !== 'auto' || left + joined > 1
  const demoted = joint ? current.voters.filter((node) => learners.has(node)) : []
  const next: Membership = {
    voters: sortUnique([...voters]),
    votersOutgoing: joint ? sortUnique(current.voters) : [],
    // A demoted voter becomes a learner only when the joint state is left (MEMBERSHIP-3).
    learners: sortUnique([...learners].filter((node) => !demoted.includes(node))),
    learnersNext: sortUnique(demoted),
    autoLeave: joint && change.transition !== 'jointExplicit',
  }
  return { ok: true, next }
}

/** The change that leaves a joint state. */
export const leaveJoint: MembershipChange = { changes: [], transition: 'auto' }

export function isJoint(membership: Membership): boolean {
  return membership.votersOutgoing.length > 0
}

/** Returns whether `node` is an incoming or an outgoing voter. */
export function isVoter(membership: Membership, node: NodeId): boolean {
  return membership.voters.includes(node) || membership.votersOutgoing.includes(node)
}

export function isMember(membership: Membership, node: NodeId): boolean {
  return isVoter(membership, node) || membership.learners.includes(node)
}

/** Voters and learners, sorted. */
export function members(membership: Membership): readonly NodeId[] {
  return sortUnique([...membership.voters, ...membership.votersOutgoing, ...membership.learners])
}

/** The voters of both halves, sorted. */
export function allVoters(membership: Membership): readonly NodeId[] {
  return sortUnique([...membership.voters, ...membership.votersOutgoing])
}

function sortUnique(nodes: readonly NodeId[]): readonly NodeId[] {
  return [...new Set(nodes)].sort((a, b) => a - b)
}

export function assertMembership(membership: Membership): void {
  const { voters, votersOutgoing, learners, learnersNext } = membership
  for (const list of [voters, votersOutgoing, learners, learnersNext]) {
    for (let i = 1; i < list.length; i++) {
      assert((list[i - 1] ?? 0) < (list[i] ?? 0), 'membership lists are ascending (MEMBERSHIP-4)')
    }
  }
  for (const node of learners)
    assert(!isVoter(membership, node), 'a learner has no vote (MEMBERSHIP-3)')
  for (const node of learnersNext) {
    assert(votersOutgoing.includes(node), 'a future learner is an outgoing voter')
    assert(!voters.includes(node), 'a future learner is no incoming voter (MEMBERSHIP-3)')
  }
  assert(!membership.autoLeave || isJoint(membership), 'only a joint state is left')
}
