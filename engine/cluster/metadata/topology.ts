// The cluster's topology as an immutable value, with queries on it. It is replicated by the
// metadata group and changed by topology-commands.ts. The property names are a stored format.
//
// An "incarnation" is the random id of a node's data directory. A replica's Raft member id is its
// node's id plus a "member number", which increases whenever the replica is rebuilt. In this file,
// `group` is the id of a Raft group: 0 for the metadata group, and from 1 for shards.
//   TOPOLOGY-20. With three machines or more, each has at most one voter of the metadata group.

import { type RaftGroupId, memberId, type NodeId } from '#base/brand'
import type { ClusterVersion } from '#engine/catalog/cluster-version'

export const metadataGroupId = 0 as RaftGroupId

/** The maximum number of voters in the metadata group. Further nodes are learners. */
const metadataVotersMax = 5
/** The fewest machines with which a Raft group can survive the loss of any one of them. */
export const safeMachinesMin = 3

export interface PlacedNode {
  readonly id: number
  readonly zone: string
  /** The machine that the node runs on. If it is absent, the node has a machine of its own. */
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

/** Marks a node that must not lead any Raft group until an operator ends the drain. */
export interface NodeDrain {
  readonly node: number
  readonly reason: string
  readonly sinceMs: number
  /** True if the node is leaving the cluster, so its replicas are moved away as well. */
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
  /** True if the replica is no longer a member, but its node has not discarded it yet. */
  readonly hasLeft?: true
}

/** A node's member number in a Raft group. Without such an entry the number is 0. */
export interface MemberNumber extends ReplicaId {
  readonly number: number
}

/** The initial members of a Raft group, which all have the member number 0. */
export interface Founders {
  readonly group: number
  readonly nodes: readonly number[]
}

export interface Topology {
  /** The cluster's name, or '' until the cluster is bootstrapped. */
  readonly clusterName: string
  readonly shards: number
  readonly replicationFactor: number
  readonly nodes: readonly ClusterNode[]
  /** The nodes of each shard, with its preferred leader first. Shard 1 is at index 0. */
  readonly placement: readonly (readonly number[])[]
  readonly createdMs: number
  /** The build that created or restored the cluster; absent if that was 0.1.0. */
  readonly foundedBy?: ClusterVersion
  /**
   * Identifies the backup and time that the cluster was restored from. It must be the same on all
   * nodes (BACKUP-18).
   */
  readonly restoredPoint?: string
  // The lists below are absent until first used. All but `leaving` and `dismissed` are sorted.
  readonly admissions?: readonly NodeAdmission[]
  readonly members?: readonly MemberNumber[]
  readonly drains?: readonly NodeDrain[]
  /** Replicas being removed (TOPOLOGY-9). */
  readonly leaving?: readonly LeavingReplica[]
  readonly invitations?: readonly Invitation[]
  /** Nodes that have left all Raft groups and can be removed. */
  readonly dismissed?: readonly number[]
  /** Removed ids, which are never reused (TOPOLOGY-11). */
  readonly formerNodes?: readonly number[]
  /** The initial members of the shards whose placement has since changed (TOPOLOGY-14). */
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
   * The result. Everything except `welcome` is a refusal:
   * - `replaced`: another incarnation has permanently replaced this one.
   * - `unknown`: there is no such node, or no cluster yet.
   * - `succeeds`: the request named the wrong predecessor, and should be retried with `current`.
   * - `uninvited`: the join token is wrong or has expired.
   * - `irreplaceable`: no other node has this node's data.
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
  /** The node's member number in each Raft group that it has a replica of. */
  readonly numbers: readonly { readonly group: number; readonly number: number }[]
  /** All peer addresses: a joining node knows only some, perhaps not the leader's. */
  readonly nodes?: readonly { readonly node: number; readonly address: string }[]
}

export interface TopologyChange {
  /** The new topology. It is the same object if nothing changed. */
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

export function nodesOfShard(state: Topology, raftGroup: number): readonly ClusterNode[] {
  return state.nodes.filter(({ id }) => state.placement[raftGroup - 1]?.includes(id))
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

/** Returns whether the replica is being removed, but may be needed for a majority (TOPOLOGY-9). */
export function isLeaving(state: Topology, replica: ReplicaId): boolean {
  return state.leaving?.some((each) => each.hasLeft !== true && isSame(each, replica)) === true
}

/** Returns whether a removed replica may still be running, or still be on its node's disk. */
export function isRemovalPending(state: Topology, replica: ReplicaId): boolean {
  return state.leaving?.some((each) => isSame(each, replica)) === true
}

export const isSame = (a: ReplicaId, b: ReplicaId): boolean =>
  a.group === b.group && a.node === b.node

/**
 * Returns a shard's initial members. One of them that starts late must bootstrap with this list,
 * even if replicas have moved since (TOPOLOGY-14).
 */
export function foundersOf(state: Topology, raftGroup: number): readonly number[] {
  const found = state.founders?.find((each) => each.group === raftGroup)
  return found?.nodes ?? state.placement[raftGroup - 1] ?? []
}

export function getMemberNumber(state: Topology, raftGroup: number, node: number): number {
  const found = state.members?.find((m) => m.group === raftGroup && m.node === node)
  return found?.number ?? 0
}

export interface WantedMembers {
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
}

/** Returns the members that a Raft group should have, sorted by node. */
export function getWantedMembers(state: Topology, raftGroup: RaftGroupId): WantedMembers {
  const { voters, learners } =
    raftGroup === metadataGroupId
      ? chooseMetadataMembers(state.nodes.filter(({ id }) => isInMetadataGroup(state, id)))
      : { voters: (state.placement[raftGroup - 1] ?? []) as NodeId[], learners: [] }
  const asMember = (node: NodeId): NodeId => memberId(node, getMemberNumber(state, raftGroup, node))
  return { voters: ascending(voters).map(asMember), learners: ascending(learners).map(asMember) }
}

/** Returns whether the node has joined the metadata group and is not leaving it. */
export function isInMetadataGroup(state: Topology, node: number): boolean {
  const hasLeft = isLeaving(state, { group: 0, node }) || state.dismissed?.includes(node) === true
  return invitationOf(state, node) === undefined && !hasLeft
}

/** Chooses an odd number of metadata voters, spread over zones. All other nodes are learners. */
export function chooseMetadataMembers(nodes: readonly PlacedNode[]): WantedMembers {
  const all = nodes.toSorted((a, b) => a.id - b.id)
  const firsts = all.filter((node) => node === all.find((each) => hostOf(each) === hostOf(node)))
  // Allow one voter per machine (TOPOLOGY-20). With too few machines, allow several, so that the
  // metadata group at least survives the restart of a process.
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
