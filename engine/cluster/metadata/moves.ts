// Applies the metadata commands that add and remove nodes and move replicas. They change only the
// desired placement: rebalance.ts chooses the moves, and each Raft group's leader carries them out
// (membership/membership-driver.ts). A replica's Raft member id is its node's id plus a member
// number. The "founders" of a Raft group are its initial members.
//   TOPOLOGY-9. A node keeps a replica that is being removed until the Raft group's leader reports
//       that the new membership is committed. Until then it may be needed for a majority.
//   TOPOLOGY-10. A node joins an existing Raft group under a member number that it never had there
//       (TOPOLOGY-3), and never under 0, which marks the founders.
//   TOPOLOGY-11. The id of a removed node is never reused.
//   TOPOLOGY-14. A founder that starts late bootstraps with the original members, whatever has
//       moved since: with fewer it could consider itself a majority.

import {
  type ClusterNode,
  done,
  type Founders,
  isRemovalPending,
  type Invitation,
  invitationOf,
  isInMetadataGroup,
  isLeaving,
  isSame,
  type LeavingReplica,
  getMemberNumber,
  refused,
  type ReplicaId,
  type Topology,
  type TopologyChange,
  withNumber,
} from './topology.ts'

export { isLeaving }

export type MoveCommand =
  /**
   * Adds a node with an invitation. If it is repeated before the node joins, the newer one wins.
   */
  | {
      readonly type: 'AddNode'
      readonly node: ClusterNode
      readonly invitation: Invitation
      /**
       * True if the proposer picked an unused id, so the command must not replace an invitation.
       */
      readonly isNewId?: true
    }
  /** Starts removing a node that holds no more shards from the metadata group. */
  | { readonly type: 'DismissNode'; readonly node: number }
  /** Deletes a node that has left every Raft group from the topology. */
  | { readonly type: 'RemoveNode'; readonly node: number }
  | {
      readonly type: 'PlaceShard'
      readonly group: number
      /** The placement that the proposer saw. The command is refused if it has changed since. */
      readonly before: readonly number[]
      /** The shard's new nodes. The first is the preferred leader. */
      readonly nodes: readonly number[]
    }
  /** The Raft group's leader reports that the replica is no longer a member (TOPOLOGY-9). */
  | { readonly type: 'ReplicaLeft'; readonly group: number; readonly node: number }
  /** The node reports that it has discarded the replica. It may then get a new one. */
  | { readonly type: 'ReplicaGone'; readonly group: number; readonly node: number }
  /** Sets the desired number of replicas. A later rebalance adds or removes them. */
  | { readonly type: 'SetReplicationFactor'; readonly factor: number }

export function applyReplicaGone(state: Topology, replica: ReplicaId): TopologyChange {
  const leaving = (state.leaving ?? []).filter((each) => !(each.hasLeft && isSame(each, replica)))
  return done({ ...state, leaving })
}

export function applyReplicaLeft(state: Topology, replica: ReplicaId): TopologyChange {
  // Ignore a duplicate report, or one from a leader with a stale topology.
  if (!isLeaving(state, replica)) return done(state)
  const others = (state.leaving ?? []).filter((each) => !isSame(each, replica))
  const { group, node } = replica
  if (group !== 0) {
    const leaving = [...others, { group, node, hasLeft: true } as const]
    return done({ ...state, leaving })
  }
  const dismissed = [...(state.dismissed ?? []), node]
  return done({ ...state, leaving: others, dismissed })
}

export function addNode(
  state: Topology,
  { node, invitation, isNewId }: MoveCommand & { readonly type: 'AddNode' },
): TopologyChange {
  const isInvited = isNewId !== true && invitationOf(state, node.id) !== undefined
  const others = state.nodes.filter(({ id }) => id !== node.id || !isInvited)
  const isTaken = others.some((other) => other.id === node.id || sharesAddress(other, node))
  if (isTaken || state.formerNodes?.includes(node.id) === true) return refused(state)
  const nodes = [...others, node].sort((a, b) => a.id - b.id)
  const waiting = (state.invitations ?? []).filter((each) => each.node !== node.id)
  const invitations = [...waiting, invitation].sort((a, b) => a.node - b.node)
  return done({ ...state, nodes, invitations })
}

export function sharesAddress(one: ClusterNode, other: ClusterNode): boolean {
  const taken = [one.client, one.peer, one.admin]
  return [other.client, other.peer, other.admin].some((address) => taken.includes(address))
}

export function dismissNode(state: Topology, node: number): TopologyChange {
  const replica = { group: 0, node }
  if (!state.nodes.some(({ id }) => id === node)) return refused(state)
  if (isLeaving(state, replica)) return done(state)
  const remaining = state.nodes.filter(({ id }) => id !== node)
  const areOthers = remaining.some(({ id }) => !isLeaving(state, { group: 0, node: id }))
  if (holdsShard(state, node) || !areOthers) return refused(state)
  return done({ ...state, leaving: [...(state.leaving ?? []), replica] })
}

function holdsShard(state: Topology, node: number): boolean {
  const isThere = (each: LeavingReplica): boolean =>
    each.node === node && each.group !== 0 && each.hasLeft !== true
  return (
    state.placement.some((nodes) => nodes.includes(node)) || state.leaving?.some(isThere) === true
  )
}

export function removeNode(state: Topology, node: number): TopologyChange {
  if (!state.nodes.some(({ id }) => id === node)) return done(state)
  const hasLeft =
    state.dismissed?.includes(node) === true || invitationOf(state, node) !== undefined
  if (!hasLeft || holdsShard(state, node)) return refused(state)
  const isOther = (each: { readonly node: number }): boolean => each.node !== node
  const next: Topology = {
    ...state,
    nodes: state.nodes.filter(({ id }) => id !== node),
    formerNodes: [...(state.formerNodes ?? []), node].sort((a, b) => a - b),
    admissions: (state.admissions ?? []).filter(isOther),
    drains: (state.drains ?? []).filter(isOther),
    invitations: (state.invitations ?? []).filter(isOther),
    leaving: (state.leaving ?? []).filter(isOther),
    members: (state.members ?? []).filter(isOther),
    dismissed: (state.dismissed ?? []).filter((id) => id !== node),
  }
  return done(next)
}

export function placeShard(
  state: Topology,
  command: MoveCommand & { readonly type: 'PlaceShard' },
): TopologyChange {
  const { group, before, nodes } = command
  const current = state.placement[group - 1]
  if (current === undefined || !isEqual(current, before)) return refused(state)
  const isKnown = (node: number): boolean =>
    state.nodes.some(({ id }) => id === node) && isInMetadataGroup(state, node)
  if (nodes.length === 0 || new Set(nodes).size < nodes.length || !nodes.every(isKnown)) {
    return refused(state)
  }
  const added = nodes.filter((node) => !current.includes(node))
  const left = current.filter((node) => !nodes.includes(node))
  // A leaving replica must be gone before its node gets a new one (TOPOLOGY-10).
  if (added.some((node) => isRemovalPending(state, { group, node }))) return refused(state)
  const placement = state.placement.map((each, at) => (at === group - 1 ? nodes : each))
  const leaving = [...(state.leaving ?? []), ...left.map((node) => ({ group, node }))]
  // A leaving node's number is remembered; a joining node gets the next one (TOPOLOGY-10).
  let members = state.members ?? []
  for (const node of [...left, ...added]) {
    const number = getMemberNumber(state, group, node) + (added.includes(node) ? 1 : 0)
    members = withNumber(members, { group, node, number })
  }
  const founders = withFounders(state.founders ?? [], { group, nodes: current })
  return done({ ...state, placement, leaving, members, founders })
}

/** Records a Raft group's founders at its first placement change (TOPOLOGY-14). */
function withFounders(known: readonly Founders[], first: Founders): readonly Founders[] {
  if (known.some(({ group }) => group === first.group)) return known
  return [...known, first].sort((a, b) => a.group - b.group)
}

const isEqual = (one: readonly number[], other: readonly number[]): boolean =>
  one.length === other.length && one.every((node, at) => node === other[at])
