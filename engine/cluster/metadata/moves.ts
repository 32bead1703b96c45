// Nodes that come and go, and replicas that move: the changes of the directory that re-shape a
// running cluster.
// Owns: their rules.  Does not: choose where a replica goes (rebalance.ts), or move anything: the
// leaders of the groups follow what is written here
// (engine/cluster/membership/membership-driver.ts).
//   TOPOLOGY-9. A replica that is not wanted any more is kept by its node until the leader of its
//       group has said that it is no member: until then it may be needed for a majority.
//   TOPOLOGY-10. Who comes to a group that is there comes under a number that it never had there
//       (TOPOLOGY-3), and that is not 0: that stands for those that the group began with.
//   TOPOLOGY-11. The id of a node that was removed is never given to another one.
//   TOPOLOGY-14. Who begins a group late begins it with the members that the others began with,
//       whatever has moved since: with fewer it could take itself for a majority.

import type { ClusterNode, Founders, MemberNumber, Topology, TopologyChange } from './topology.ts'

/** A node that was added and has not come yet. */
export interface Invitation {
  readonly node: number
  /** SHA-256 of what it has to show, hexadecimal. */
  readonly secretHash: string
  readonly untilMs: number
}

/** A replica that is to go. */
export interface LeavingReplica {
  readonly group: number
  readonly node: number
  /** It is no member any more; its node has not thrown it away yet. */
  readonly hasLeft?: true
}

export type MoveCommand =
  /** Said twice before the node has come: the newer invitation counts. */
  | { readonly type: 'AddNode'; readonly node: ClusterNode; readonly invitation: Invitation }
  /** It holds no shard any more, and leaves the directory as well. */
  | { readonly type: 'DismissNode'; readonly node: number }
  /** It has left every group: from now on it is unknown. */
  | { readonly type: 'RemoveNode'; readonly node: number }
  | {
      readonly type: 'PlaceShard'
      readonly group: number
      /** As its proposer has seen it; another one has moved something meanwhile if it is not so. */
      readonly before: readonly number[]
      /** The first is the preferred leader. */
      readonly nodes: readonly number[]
    }
  /** TOPOLOGY-9. Told by the leader of the group. */
  | { readonly type: 'ReplicaLeft'; readonly group: number; readonly node: number }
  /** Told by its node: nothing of it runs there any more, and another one may come. */
  | { readonly type: 'ReplicaGone'; readonly group: number; readonly node: number }
  /** How many replicas each shard should have: a rebalancing brings it there. */
  | { readonly type: 'SetReplicationFactor'; readonly factor: number }

export function applyMove(state: Topology, command: MoveCommand): TopologyChange {
  switch (command.type) {
    case 'AddNode':
      return addNode(state, command.node, command.invitation)
    case 'DismissNode':
      return dismissNode(state, command.node)
    case 'RemoveNode':
      return removeNode(state, command.node)
    case 'PlaceShard':
      return placeShard(state, command)
    case 'ReplicaLeft':
      return replicaLeft(state, command)
    case 'ReplicaGone': {
      const isIt = (each: LeavingReplica): boolean => each.hasLeft === true && isSame(each, command)
      const leaving = (state.leaving ?? []).filter((each) => !isIt(each))
      return { state: { ...state, leaving }, outcome: 'done' }
    }
    case 'SetReplicationFactor':
      return { state: { ...state, replicationFactor: command.factor }, outcome: 'done' }
  }
}

function replicaLeft(state: Topology, place: Place): TopologyChange {
  // Told twice, or by a leader whose directory is old.
  if (!isLeaving(state, place)) return { state, outcome: 'done' }
  const others = (state.leaving ?? []).filter((each) => !isSame(each, place))
  const { group, node } = place
  if (group !== 0) {
    const leaving = [...others, { group, node, hasLeft: true } as const]
    return { state: { ...state, leaving }, outcome: 'done' }
  }
  const dismissed = [...(state.dismissed ?? []), node]
  return { state: { ...state, leaving: others, dismissed }, outcome: 'done' }
}

const refused = (state: Topology): TopologyChange => ({ state, outcome: 'refused' })

function addNode(state: Topology, node: ClusterNode, invitation: Invitation): TopologyChange {
  const isInvited = invitationOf(state, node.id) !== undefined
  const others = state.nodes.filter(({ id }) => id !== node.id || !isInvited)
  const isTaken = others.some((other) => other.id === node.id || sharesAddress(other, node))
  if (isTaken || state.formerNodes?.includes(node.id) === true) return refused(state)
  const nodes = [...others, node].sort((a, b) => a.id - b.id)
  const waiting = (state.invitations ?? []).filter((each) => each.node !== node.id)
  const invitations = [...waiting, invitation].sort((a, b) => a.node - b.node)
  return { state: { ...state, nodes, invitations }, outcome: 'done' }
}

export function sharesAddress(one: ClusterNode, other: ClusterNode): boolean {
  const taken = [one.client, one.peer, one.admin]
  return [other.client, other.peer, other.admin].some((address) => taken.includes(address))
}

function dismissNode(state: Topology, node: number): TopologyChange {
  const place = { group: 0, node }
  if (!state.nodes.some(({ id }) => id === node)) return refused(state)
  if (isLeaving(state, place)) return { state, outcome: 'done' }
  const remaining = state.nodes.filter(({ id }) => id !== node)
  const areOthers = remaining.some(({ id }) => !isLeaving(state, { group: 0, node: id }))
  if (holdsShard(state, node) || !areOthers) return refused(state)
  return { state: { ...state, leaving: [...(state.leaving ?? []), place] }, outcome: 'done' }
}

function holdsShard(state: Topology, node: number): boolean {
  const isThere = (each: LeavingReplica): boolean =>
    each.node === node && each.group !== 0 && each.hasLeft !== true
  return (
    state.placement.some((nodes) => nodes.includes(node)) || state.leaving?.some(isThere) === true
  )
}

function removeNode(state: Topology, node: number): TopologyChange {
  if (!state.nodes.some(({ id }) => id === node)) return { state, outcome: 'done' }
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
  return { state: next, outcome: 'done' }
}

function placeShard(
  state: Topology,
  command: MoveCommand & { readonly type: 'PlaceShard' },
): TopologyChange {
  const { group, before, nodes } = command
  const current = state.placement[group - 1]
  if (current === undefined || !isEqual(current, before)) return refused(state)
  const isKnown = (node: number): boolean =>
    state.nodes.some(({ id }) => id === node) &&
    invitationOf(state, node) === undefined &&
    !hasLeftMetadataGroup(state, node)
  if (nodes.length === 0 || new Set(nodes).size < nodes.length || !nodes.every(isKnown)) {
    return refused(state)
  }
  const added = nodes.filter((node) => !current.includes(node))
  const left = current.filter((node) => !nodes.includes(node))
  // Whoever is still leaving has to be gone before it can come again (TOPOLOGY-10).
  if (added.some((node) => hasTraceOf(state, { group, node }))) return refused(state)
  const placement = state.placement.map((each, at) => (at === group - 1 ? nodes : each))
  const leaving = [...(state.leaving ?? []), ...left.map((node) => ({ group, node }))]
  const members = numbered(state.members ?? [], { group, added, left })
  const founders = withFounders(state.founders ?? [], { group, nodes: current })
  return { state: { ...state, placement, leaving, members, founders }, outcome: 'done' }
}

/** TOPOLOGY-14. The first change of a group finds the members that it began with. */
function withFounders(known: readonly Founders[], first: Founders): readonly Founders[] {
  if (known.some(({ group }) => group === first.group)) return known
  return [...known, first].sort((a, b) => a.group - b.group)
}

/** TOPOLOGY-10. Who leaves is remembered with its number, who comes gets the next one. */
function numbered(
  members: readonly MemberNumber[],
  change: { readonly group: number; readonly added: number[]; readonly left: number[] },
): MemberNumber[] {
  const { group, added, left } = change
  const known = (node: number): MemberNumber | undefined =>
    members.find((each) => isSame(each, { group, node }))
  const next = members.map((each) =>
    each.group === group && added.includes(each.node) ? { ...each, number: each.number + 1 } : each,
  )
  for (const node of left) if (known(node) === undefined) next.push({ group, node, number: 0 })
  for (const node of added) if (known(node) === undefined) next.push({ group, node, number: 1 })
  return next.sort((a, b) => a.group - b.group || a.node - b.node)
}

export function invitationOf(state: Topology, node: number): Invitation | undefined {
  return state.invitations?.find((each) => each.node === node)
}

/** It is no member of the directory any more, or soon will be none. */
export function hasLeftMetadataGroup(state: Topology, node: number): boolean {
  return isLeaving(state, { group: 0, node }) || state.dismissed?.includes(node) === true
}

interface Place {
  readonly group: number
  readonly node: number
}

/** It is to go, and may still be needed for a majority (TOPOLOGY-9). */
export function isLeaving(state: Topology, place: Place): boolean {
  return state.leaving?.some((each) => each.hasLeft !== true && isSame(each, place)) === true
}

/** Its node may still run it, or have it on its disk. */
export function hasTraceOf(state: Topology, place: Place): boolean {
  return state.leaving?.some((each) => isSame(each, place)) === true
}

const isSame = (one: Place, other: Place): boolean =>
  one.group === other.group && one.node === other.node

const isEqual = (one: readonly number[], other: readonly number[]): boolean =>
  one.length === other.length && one.every((node, at) => node === other[at])
