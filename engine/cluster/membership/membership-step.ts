// Chooses the next membership change that brings a Raft group closer to the members that the
// cluster's topology assigns to it. A member id combines a node's id with a number, which increases
// when the node's replica is rebuilt. So one node can briefly have two members.
//   TOPOLOGY-5. A step requires a quorum of live voters before, during and after it.
//   TOPOLOGY-6. A new member starts as a learner and votes only after it has caught up.
//   TOPOLOGY-7. At most one member per node votes: one joint change swaps the old for the new. A
//       member is never swapped for a lower number, which would mean that the topology is stale.
//   TOPOLOGY-21. A new voter replaces the unwanted one on its own machine first, so no step between
//       two placements gives a machine a second vote.

import { type NodeId, nodeOf } from '#base/brand'
import type { Membership, MembershipChange } from '#raft/core'
import type { WantedMembers } from '../metadata/topology.ts'

/** A learner may be promoted to voter when it is at most this many entries behind. */
export const promotionLagMax = 200

export interface RaftGroupView {
  /** The leader's member id. */
  readonly self: NodeId
  readonly membership: Membership
  readonly lastIndex: number
  /** The other members. */
  readonly peers: readonly {
    readonly node: NodeId
    readonly match: number
    /** True if the member has responded recently (raft/core/node.ts). */
    readonly recentActive: boolean
  }[]
}

export type MembershipStep =
  | { readonly type: 'change'; readonly change: MembershipChange }
  /**
   * No change is needed or possible, for one of these reasons:
   * - `settled`: the membership is as wanted.
   * - `joint`: a change is in progress.
   * - `staleTopology`: a member has a higher number than this node's topology knows.
   * - `catchingUp`: a learner is behind or does not respond.
   * - `quorum`: too few voters are alive.
   */
  | { readonly type: 'wait'; readonly reason: WaitReason }

export type WaitReason = 'settled' | 'joint' | 'staleTopology' | 'catchingUp' | 'quorum'

export type ShareMachine = (one: NodeId, other: NodeId) => boolean

export function nextStep(
  view: RaftGroupView,
  wanted: WantedMembers,
  shareMachine: ShareMachine = () => false,
): MembershipStep {
  const { membership } = view
  if (membership.votersOutgoing.length > 0) return wait('joint')
  if (isNewerThan(membership, wanted)) return wait('staleTopology')
  const all = [...wanted.voters, ...wanted.learners]
  const stranger = membership.learners.find((node) => !all.includes(node))
  if (stranger !== undefined) return change([{ node: stranger, action: 'remove' }])
  const promotion = promote(view, wanted, shareMachine)
  if (promotion?.type === 'change') return promotion
  const present = [...membership.voters, ...membership.learners]
  const missing = all.find((node) => !present.includes(node))
  if (missing !== undefined) return change([{ node: missing, action: 'addLearner' }])
  if (promotion !== undefined) return promotion
  return removeExtraVoter(view, wanted)
}

/** Plans to promote a learner that has caught up, in place of a voter that is no longer wanted. */
function promote(
  view: RaftGroupView,
  wanted: WantedMembers,
  shareMachine: ShareMachine,
): MembershipStep | undefined {
  const { membership, lastIndex, peers } = view
  const learners = membership.learners.filter((node) => wanted.voters.includes(node))
  if (learners.length === 0) return undefined
  const ready = learners.find((node) => {
    const peer = peers.find((each) => each.node === node)
    // A short log can stand for a large state. With a vote, a learner that still waits for its
    // snapshot could hold up every commit until it has arrived.
    if (peer?.match === 0) return false
    return peer?.recentActive === true && peer.match + promotionLagMax >= lastIndex
  })
  if (ready === undefined) return wait('catchingUp')
  const former = chooseReplacedVoter(ready, extraVoters(view, wanted), shareMachine)
  const left = former === undefined ? [] : [demoteOrRemove(former, wanted)]
  return changeIfQuorumIsLive(view, [{ node: ready, action: 'addVoter' }, ...left])
}

/**
 * Chooses the voter that `member` replaces. It prefers one on the same node (TOPOLOGY-7), and then
 * one on the same machine (TOPOLOGY-21).
 */
function chooseReplacedVoter(
  member: NodeId,
  extra: readonly NodeId[],
  shareMachine: ShareMachine,
): NodeId | undefined {
  return (
    extra.find((node) => nodeOf(node) === nodeOf(member)) ??
    extra.find((node) => shareMachine(nodeOf(node), nodeOf(member))) ??
    extra[0]
  )
}

function extraVoters({ membership }: RaftGroupView, wanted: WantedMembers): readonly NodeId[] {
  return membership.voters.filter((node) => !wanted.voters.includes(node))
}

/**
 * When three nodes lose one for good, the metadata group keeps a single voter. Demoting the other
 * live node first would leave no quorum, so every extra voter is tried.
 */
function removeExtraVoter(view: RaftGroupView, wanted: WantedMembers): MembershipStep {
  const steps = extraVoters(view, wanted).map((extra) =>
    changeIfQuorumIsLive(view, [demoteOrRemove(extra, wanted)]),
  )
  return steps.find(({ type }) => type === 'change') ?? steps[0] ?? wait('settled')
}

type Change = MembershipChange['changes'][number]

function demoteOrRemove(node: NodeId, wanted: WantedMembers): Change {
  return { node, action: wanted.learners.includes(node) ? 'addLearner' : 'remove' }
}

/**
 * Returns the change if both the old and new voters have a live quorum, else a wait (TOPOLOGY-5).
 */
function changeIfQuorumIsLive(view: RaftGroupView, changes: readonly Change[]): MembershipStep {
  const before = view.membership.voters
  const touched = changes.map(({ node }) => node)
  const added = changes.filter(({ action }) => action === 'addVoter').map(({ node }) => node)
  const after = [...before.filter((node) => !touched.includes(node)), ...added]
  if (!hasLiveQuorum(view, before) || !hasLiveQuorum(view, after)) return wait('quorum')
  return change(changes)
}

function hasLiveQuorum({ self, peers }: RaftGroupView, voters: readonly NodeId[]): boolean {
  const isLive = (node: NodeId): boolean =>
    node === self || peers.some((peer) => peer.node === node && peer.recentActive)
  return voters.length > 0 && voters.filter(isLive).length * 2 > voters.length
}

/** Returns whether a member has a higher number than wanted, so this node's topology is stale. */
function isNewerThan(membership: Membership, wanted: WantedMembers): boolean {
  const all = [...wanted.voters, ...wanted.learners]
  return [...membership.voters, ...membership.learners].some((present) =>
    all.some((node) => nodeOf(node) === nodeOf(present) && node < present),
  )
}

function change(changes: readonly Change[]): MembershipStep {
  return { type: 'change', change: { changes, transition: 'auto' } }
}

function wait(reason: WaitReason): MembershipStep {
  return { type: 'wait', reason }
}
