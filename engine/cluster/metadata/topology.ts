// The cluster topology as a value: nodes, incarnations, replica placement and member numbers.
// The property names are a stored format. topology-commands.ts changes it.
//   TOPOLOGY-20. With three machines or more, each has at most one voter of the metadata group.

import { type GroupId, memberId, type NodeId } from '#base/brand'
import type { ClusterVersion } from '#engine/catalog/cluster-version'

export const metadataGroupId = 0 as GroupId

/** Voters of the metadata group; further nodes are learners. */
const metadataVotersMax = 5
/** With fewer machines, no choice of voters outlives the loss of each. */
export const safeMachinesMin = 3

export interface PlacedNode {
  readonly id: number
  readonly zone: string
  /** The machine it is on; absent: one of its own. */
  readonly host?: string | undefined
}

export interface ClusterNode extends PlacedNode {
  readonly name?: string | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly client: string
  readonly peer: string
  readonly admin: string
}

/** The data directory (incarnation) admitted for a node. */
export interface NodeAdmission {
  readonly node: number
  readonly incarnation: number
  /** Earlier incarnations, newest first. */
  readonly retired: readonly number[]
}

/** A node that leads nothing until an operator lets it. */
export interface NodeDrain {
  readonly node: number
  readonly reason: string
  readonly sinceMs: number
  /** It is to leave the cluster: its replicas go as well. */
  readonly leaves?: true
}

/** A node that was added but has not joined yet. */
export interface Invitation {
  readonly node: number
  /** SHA-256 of the join token, hexadecimal. */
  readonly secretHash: string
  readonly untilMs: number
}

export interface ReplicaId {
  readonly group: number
  readonly node: number
}

export interface LeavingReplica extends ReplicaId {
  /** It is no longer a member, but its node has not discarded it yet. */
  readonly hasLeft?: true
}

/** A node's member number in a group; 0 without an entry. */
export interface MemberNumber extends ReplicaId {
  readonly number: number
}

/** The first members of a group: all of them under number 0. */
export interface Founders {
  readonly group: number
  readonly nodes: readonly number[]
}

export interface Topology {
  /** '' until the cluster is bootstrapped. */
  readonly clusterName: string
  readonly shards: number
  readonly replicationFactor: number
  readonly nodes: readonly ClusterNode[]
  /** Shard 1 is at 0; the first node of each is its preferred leader. */
  readonly placement: readonly (readonly number[])[]
  readonly createdMs: number
  /** The build that created or restored the cluster; absent if that was 0.1.0. */
  readonly foundedBy?: ClusterVersion
  /** Names what the cluster was restored from; equal on all its nodes (BACKUP-18). */
  readonly restoredPoint?: string
  // The lists below are absent until first used. All but `leaving` and `dismissed` are sorted.
  readonly admissions?: readonly NodeAdmission[]
  readonly members?: readonly MemberNumber[]
  readonly drains?: readonly NodeDrain[]
  /** Replicas being removed (TOPOLOGY-9). */
  readonly leaving?: readonly LeavingReplica[]
  readonly invitations?: readonly Invitation[]
  /** Nodes that are in no group any more. */
  readonly dismissed?: readonly number[]
  /** Removed ids, which are never reused (TOPOLOGY-11). */
  readonly formerNodes?: readonly number[]
  /** Recorded for groups whose placement has changed (TOPOLOGY-14). */
  readonly founders?: readonly Founders[]
}

export const emptyTopology: Topology = {
  clusterName: '',
  shards: 0,
  replicationFactor: 0,
  nodes: [],
  placement: [],
  createdMs: 0,
}

export interface AdmissionOutcome {
  /**
   * `replaced`: another incarnation has superseded this one for good. `unknown`: no such node, or
   * no cluster yet. `succeeds`: `replaces` was wrong; retry with `current`. `uninvited`: the join
   * token is wrong or expired. `irreplaceable`: no other node has this node's data.
   */
  readonly admission:
    | 'welcome'
    | 'replaced'
    | 'unknown'
    | 'succeeds'
    | 'uninvited'
    | 'irreplaceable'
  readonly current?: number
  /** The command's index in the metadata log. */
  readonly index: number
  /** The node's member number in each group that it has a replica of. */
  readonly numbers: readonly { readonly group: number; readonly number: number }[]
  /** All peer addresses: a joining node knows only some, perhaps not the leader's. */
  readonly nodes?: readonly { readonly node: number; readonly address: string }[]
}

export interface TopologyChange {
  /** The same object when nothing changed. */
  readonly state: Topology
  readonly outcome: 'done' | 'refused' | AdmissionOutcome
}
export const done = (state: Topology): TopologyChange => ({ state, outcome: 'done' })
export const refused = (state: Topology): TopologyChange => ({ state, outcome: 'refused' })

/** Inserts or replaces a node's entry in a list sorted by node. */
export function withEntry<T extends { node: number }>(
  list: readonly T[] | undefined,
  entry: T,
): T[] {
  const others = (list ?? []).filter(({ node }) => node !== entry.node)
  return [...others, entry].sort((a, b) => a.node - b.node)
}

export function withNumber(list: Topology['members'], ...set: MemberNumber[]): MemberNumber[] {
  const others = (list ?? []).filter((each) => !set.some((one) => isSame(one, each)))
  return [...others, ...set].sort((a, b) => a.group - b.group || a.node - b.node)
}

// --------------------------------------------------------------------------------------- queries

export const hostOf = ({ id, host }: PlacedNode): string => host ?? `#${id}`

export const machineCount = (nodes: readonly PlacedNode[]): number =>
  new Set(nodes.map(hostOf)).size

export function shareMachine(state: Topology, one: number, other: number): boolean {
  return machineCount(state.nodes.filter(({ id }) => id === one || id === other)) === 1
}

export function nodesOfShard(state: Topology, group: number): readonly ClusterNode[] {
  return state.nodes.filter(({ id }) => state.placement[group - 1]?.includes(id))
}

export function admissionOf(state: Topology, node: number): NodeAdmission | undefined {
  return state.admissions?.find((admission) => admission.node === node)
}

export function drainOf(state: Topology, node: number): NodeDrain | undefined {
  return state.drains?.find((drain) => drain.node === node)
}

export function invitationOf(state: Topology, node: number): Invitation | undefined {
  return state.invitations?.find((each) => each.node === node)
}

/** The replica is being removed but may still be needed for a majority (TOPOLOGY-9). */
export function isLeaving(state: Topology, replica: ReplicaId): boolean {
  return state.leaving?.some((each) => each.hasLeft !== true && isSame(each, replica)) === true
}

/** The removed replica may still be running, or on its node's disk. */
export function hasTraceOf(state: Topology, replica: ReplicaId): boolean {
  return state.leaving?.some((each) => isSame(each, replica)) === true
}

export const isSame = (a: ReplicaId, b: ReplicaId): boolean =>
  a.group === b.group && a.node === b.node

/** The initial members, which a founder that starts late must also use (TOPOLOGY-14). */
export function foundersOf(state: Topology, group: number): readonly number[] {
  const found = state.founders?.find((each) => each.group === group)
  return found?.nodes ?? state.placement[group - 1] ?? []
}

export function numberIn(state: Topology, group: number, node: number): number {
  const found = state.members?.find((m) => m.group === group && m.node === node)
  return found?.number ?? 0
}

export interface WantedMembers {
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
}

/** The members that a group should have, ascending by node. */
export function wantedIn(state: Topology, group: GroupId): WantedMembers {
  const { voters, learners } =
    group === metadataGroupId
      ? metadataMembers(state.nodes.filter(({ id }) => isInMetadataGroup(state, id)))
      : { voters: (state.placement[group - 1] ?? []) as NodeId[], learners: [] }
  const asMember = (node: NodeId): NodeId => memberId(node, numberIn(state, group, node))
  return { voters: ascending(voters).map(asMember), learners: ascending(learners).map(asMember) }
}

/** The node has joined the metadata group and is not leaving it. */
export function isInMetadataGroup(state: Topology, node: number): boolean {
  const hasLeft = isLeaving(state, { group: 0, node }) || state.dismissed?.includes(node) === true
  return invitationOf(state, node) === undefined && !hasLeft
}

/** Every node replicates the metadata; an odd number of them, spread over zones, vote. */
export function metadataMembers(nodes: readonly PlacedNode[]): WantedMembers {
  const all = nodes.toSorted((a, b) => a.id - b.id)
  const firsts = all.filter((node) => node === all.find((each) => hostOf(each) === hostOf(node)))
  // TOPOLOGY-20. On fewer machines, several voters at least outlive the restart of a process.
  const candidates = firsts.length >= safeMachinesMin ? firsts : all
  const inZone = new Map<string, number>()
  const ranked = candidates.map(({ id, zone }) => {
    const rank = inZone.get(zone) ?? 0
    inZone.set(zone, rank + 1)
    return { id: id as NodeId, rank }
  })
  ranked.sort((a, b) => a.rank - b.rank || a.id - b.id)
  const ids = ranked.map(({ id }) => id)
  const most = Math.min(ids.length, metadataVotersMax)
  const count = most % 2 === 0 ? most - 1 : most
  const voters = ascending(ids.slice(0, count))
  const learners = all.map(({ id }) => id as NodeId).filter((id) => !voters.includes(id))
  return { voters, learners }
}

function ascending(nodes: readonly NodeId[]): NodeId[] {
  return [...nodes].sort((a, b) => a - b)
}
