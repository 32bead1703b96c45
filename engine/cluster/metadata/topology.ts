// Which nodes there are, on which disks, and where the replicas live: this half of the directory as
// a value, and the commands that change it.
// Owns: the numbers of members, and who is wanted in each group.  Does not: act on them
// (engine/node/), or keep them (metadata-machine.ts).
//   TOPOLOGY-3. A member's number only grows. Who lost what it promised is raised once for each
//       loss, however often it asks: the command names the number that was lost.
//   TOPOLOGY-4. A node has one incarnation at a time. One that was replaced is never taken back.
//   TOPOLOGY-8. An empty disk takes the place only of the one that it was told of: what a disk
//       asked for before it was emptied again comes late, and must not end the life of the one
//       after it.

import { type GroupId, memberId, type NodeId } from '#base/brand'
import {
  applyMove,
  hasLeftMetadataGroup,
  type Invitation,
  invitationOf,
  type LeavingReplica,
  type MoveCommand,
} from './moves.ts'
import { recoverGroup, type RecoverGroup } from './recovery.ts'

export const metadataGroupId = 0 as GroupId

/** Voters of the directory; further nodes follow it as learners. */
const directoryVotersMax = 5
/**
 * Former data directories of a node that are remembered, so that none of them comes back
 * (TOPOLOGY-4).
 */
const retiredMax = 16

export interface ClusterNode {
  readonly id: number
  /** For people. */
  readonly name?: string | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  readonly zone: string
  /** The machine it is on; absent: one of its own. */
  readonly host?: string | undefined
  readonly client: string
  readonly peer: string
  readonly admin: string
}

/** Which data directory stands for a node. */
export interface NodeAdmission {
  readonly node: number
  readonly incarnation: number
  /** Its directories before, the youngest first. */
  readonly retired: readonly number[]
}

/** A node that leads nothing until an operator lets it. */
export interface NodeDrain {
  readonly node: number
  /** For people. */
  readonly reason: string
  readonly sinceMs: number
  /** It is to leave the cluster: its replicas go as well. */
  readonly leaves?: true
}

/** Under which number a node is a member of a group; without an entry it is 0. */
export interface MemberNumber {
  readonly group: number
  readonly node: number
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
  /** Absent in what older versions wrote; ascending by node. */
  readonly admissions?: readonly NodeAdmission[]
  /** Absent in what older versions wrote; ascending by group and node. */
  readonly members?: readonly MemberNumber[]
  /** Absent in what older versions wrote; ascending by node. */
  readonly drains?: readonly NodeDrain[]
  /** Replicas that are to go (TOPOLOGY-9). */
  readonly leaving?: readonly LeavingReplica[]
  /** Nodes that were added and have not come yet; ascending by node. */
  readonly invitations?: readonly Invitation[]
  /** Nodes that are in no group any more. */
  readonly dismissed?: readonly number[]
  /** Ids that were removed, and are not given again (TOPOLOGY-11); ascending. */
  readonly formerNodes?: readonly number[]
  /** Of groups whose placement was changed: with whom each began (TOPOLOGY-14). */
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

export type TopologyCommand =
  /** The first leader of group 0 proposes it; any later one is refused. */
  | { readonly type: 'Bootstrap'; readonly state: Topology }
  /** A node's addresses changed. */
  | { readonly type: 'PutNode'; readonly node: ClusterNode }
  /** A node gives its leaderships away and takes none; undefined: it may lead again. */
  | { readonly type: 'SetDrain'; readonly node: number; readonly drain: NodeDrain | undefined }
  /** A shard is to be led by one of its nodes, whenever that is well. */
  | { readonly type: 'PreferLeader'; readonly group: number; readonly node: number }
  | AdmissionCommand
  | MoveCommand
  | RecoverGroup

/** Each may be repeated: what was done once is answered and not done again. */
export type AdmissionCommand =
  /** A node that still has its data says which it is. */
  | { readonly type: 'RecordNode'; readonly node: number; readonly incarnation: number }
  /** A node begins with an empty disk: as other members in all groups, which never voted. */
  | {
      readonly type: 'ReadmitNode'
      readonly node: number
      readonly incarnation: number
      /** The one that stands for the node so far, 0 for none; absent in what older versions ask. */
      readonly replaces?: number
      /** What an invited node has to show, and by which time that is judged. */
      readonly invited?: { readonly secretHash: string; readonly atMs: number }
    }
  /** A node lost its replica of one group. */
  | {
      readonly type: 'RenewMember'
      readonly node: number
      readonly incarnation: number
      readonly group: number
      readonly lostNumber: number
    }

export interface AdmissionOutcome {
  /**
   * `replaced`: another data directory stands for this node, for good. `unknown`: there is no such
   * node, or no cluster yet. `succeeds`: another one stands for it than was said; `current` does.
   * `uninvited`: it was added, and does not show what it was given then, or comes too late.
   * `irreplaceable`: nobody else has what it had.
   */
  readonly admission:
    | 'welcome'
    | 'replaced'
    | 'unknown'
    | 'succeeds'
    | 'uninvited'
    | 'irreplaceable'
  readonly current?: number
  /** The place of the answer in the directory's log. */
  readonly index: number
  /** Under which numbers the node is wanted; groups that it has no replica of are not named. */
  readonly numbers: readonly { readonly group: number; readonly number: number }[]
  /**
   * Where all nodes are: one that joins knows some of them, and the leader may be another. Absent
   * in what older versions answer.
   */
  readonly nodes?: readonly { readonly node: number; readonly address: string }[]
}

export interface TopologyChange {
  /** The same object when nothing changed. */
  readonly state: Topology
  readonly outcome: 'done' | 'refused' | AdmissionOutcome
}

export function applyTopology(
  state: Topology,
  command: TopologyCommand,
  index: number,
): TopologyChange {
  switch (command.type) {
    case 'Bootstrap': {
      if (state.clusterName !== '') return { state, outcome: 'refused' }
      return { state: command.state, outcome: 'done' }
    }
    case 'PutNode': {
      const others = state.nodes.filter((node) => node.id !== command.node.id)
      const nodes = [...others, command.node].sort((a, b) => a.id - b.id)
      return { state: { ...state, nodes }, outcome: 'done' }
    }
    case 'SetDrain':
      return setDrain(state, command.node, command.drain)
    case 'PreferLeader':
      return preferLeader(state, command.group, command.node)
    case 'RecordNode':
    case 'ReadmitNode':
    case 'RenewMember':
      return admit(state, command, index)
    case 'AddNode':
    case 'DismissNode':
    case 'RemoveNode':
    case 'PlaceShard':
    case 'ReplicaLeft':
    case 'ReplicaGone':
    case 'SetReplicationFactor':
      return applyMove(state, command)
    case 'RecoverGroup':
      return recoverGroup(state, command)
    default:
      throw unknownCommand(command, index)
  }
}

/** Whoever skipped it would have another directory than the others from here on. */
function unknownCommand(command: never, index: number): Error {
  const { type } = command as { readonly type: string }
  return new Error(
    `entry ${index} of the directory, ${type}, is of a newer version of schedd: start that here`,
  )
}

function setDrain(state: Topology, node: number, drain: NodeDrain | undefined): TopologyChange {
  if (!state.nodes.some(({ id }) => id === node)) return { state, outcome: 'refused' }
  // Asked for twice: since the first time.
  const before = drainOf(state, node)
  const isNews = before === undefined || (drain?.leaves === true && before.leaves !== true)
  if (drain !== undefined && !isNews) return { state, outcome: 'done' }
  const others = (state.drains ?? []).filter((each) => each.node !== node)
  const drains = drain === undefined ? others : [...others, drain].sort((a, b) => a.node - b.node)
  return { state: { ...state, drains }, outcome: 'done' }
}

function preferLeader(state: Topology, group: number, node: number): TopologyChange {
  const nodes = state.placement[group - 1]
  if (nodes?.includes(node) !== true) return { state, outcome: 'refused' }
  const reordered = [node, ...nodes.filter((other) => other !== node)]
  const placement = state.placement.map((each, at) => (at === group - 1 ? reordered : each))
  return { state: { ...state, placement }, outcome: 'done' }
}

// ------------------------------------------------------------------------------------- admission

function admit(state: Topology, command: AdmissionCommand, index: number): TopologyChange {
  const { node, incarnation } = command
  const refused = (admission: 'replaced' | 'unknown' | 'uninvited'): TopologyChange => ({
    state,
    outcome: { admission, index, numbers: [] },
  })
  if (!state.nodes.some(({ id }) => id === node)) return refused('unknown')
  if (invitationOf(state, node) !== undefined) {
    return isInvited(state, command)
      ? welcome(joined(state, node, incarnation), node, index)
      : refused('uninvited')
  }
  const known = admissionOf(state, node)
  if (known?.retired.includes(incarnation) === true) return refused('replaced')
  if (command.type === 'ReadmitNode') {
    if (known?.incarnation === incarnation) return welcome(state, node, index)
    const current = known?.incarnation ?? 0
    if ((command.replaces ?? current) !== current) {
      return { state, outcome: { admission: 'succeeds', index, numbers: [], current } }
    }
    return welcome(raiseAll(recorded(state, node, incarnation), node), node, index)
  }
  if (known !== undefined && known.incarnation !== incarnation) return refused('replaced')
  const sure = known === undefined ? recorded(state, node, incarnation) : state
  if (command.type === 'RecordNode') return welcome(sure, node, index)
  const { group, lostNumber } = command
  const isWanted = groupsOf(sure, node).includes(group)
  const isNews = isWanted && numberIn(sure, group, node) === lostNumber
  return welcome(isNews ? raised(sure, group, node) : sure, node, index)
}

function isInvited(state: Topology, command: AdmissionCommand): boolean {
  if (command.type !== 'ReadmitNode') return false
  const { node, invited } = command
  const invitation = invitationOf(state, node)
  if (invitation === undefined || invited === undefined) return false
  return invited.secretHash === invitation.secretHash && invited.atMs < invitation.untilMs
}

/** As other members than the first ones of a cluster: what they begin with is not told here. */
function joined(state: Topology, node: number, incarnation: number): Topology {
  const invitations = (state.invitations ?? []).filter((each) => each.node !== node)
  return raiseAll(recorded({ ...state, invitations }, node, incarnation), node)
}

function welcome(state: Topology, node: number, index: number): TopologyChange {
  const numbers = groupsOf(state, node).map((group) => ({
    group,
    number: numberIn(state, group, node),
  }))
  const nodes = state.nodes.map(({ id, peer }) => ({ node: id, address: peer }))
  return { state, outcome: { admission: 'welcome', index, numbers, nodes } }
}

function recorded(state: Topology, node: number, incarnation: number): Topology {
  const before = admissionOf(state, node)
  const former = before === undefined ? [] : [before.incarnation, ...before.retired]
  const admission = { node, incarnation, retired: former.slice(0, retiredMax) }
  const others = (state.admissions ?? []).filter((each) => each.node !== node)
  const admissions = [...others, admission].sort((a, b) => a.node - b.node)
  return { ...state, admissions }
}

function raiseAll(state: Topology, node: number): Topology {
  return groupsOf(state, node).reduce((after, group) => raised(after, group, node), state)
}

function raised(state: Topology, group: number, node: number): Topology {
  const number = numberIn(state, group, node) + 1
  const others = (state.members ?? []).filter((m) => m.group !== group || m.node !== node)
  const members = [...others, { group, node, number }]
  members.sort((a, b) => a.group - b.group || a.node - b.node)
  return { ...state, members }
}

/** The directory itself, and the shards that are placed on the node; ascending. */
function groupsOf(state: Topology, node: number): number[] {
  const groups: number[] = [metadataGroupId]
  for (const [position, nodes] of state.placement.entries()) {
    if (nodes.includes(node)) groups.push(position + 1)
  }
  return groups
}

// --------------------------------------------------------------------------------------- queries

export function admissionOf(state: Topology, node: number): NodeAdmission | undefined {
  return state.admissions?.find((admission) => admission.node === node)
}

export function drainOf(state: Topology, node: number): NodeDrain | undefined {
  return state.drains?.find((drain) => drain.node === node)
}

/** With whom a group began: a member that starts late has to begin with the same (TOPOLOGY-14). */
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

/** Who has to be a member of a group; ascending by node. */
export function wantedIn(state: Topology, group: GroupId): WantedMembers {
  const { voters, learners } =
    group === metadataGroupId
      ? metadataMembers(state.nodes.filter(({ id }) => isInDirectory(state, id)))
      : { voters: (state.placement[group - 1] ?? []) as NodeId[], learners: [] }
  const asMember = (node: NodeId): NodeId => memberId(node, numberIn(state, group, node))
  return { voters: ascending(voters).map(asMember), learners: ascending(learners).map(asMember) }
}

function isInDirectory(state: Topology, node: number): boolean {
  return invitationOf(state, node) === undefined && !hasLeftMetadataGroup(state, node)
}

/**
 * The directory is on every node; a few decide: an odd number, over as many zones as there are.
 */
export function metadataMembers(
  nodes: readonly { readonly id: number; readonly zone: string }[],
): WantedMembers {
  const inZone = new Map<string, number>()
  const ranked = [...nodes]
    .sort((a, b) => a.id - b.id)
    .map(({ id, zone }) => {
      const rank = inZone.get(zone) ?? 0
      inZone.set(zone, rank + 1)
      return { id: id as NodeId, rank }
    })
  ranked.sort((a, b) => a.rank - b.rank || a.id - b.id)
  const ids = ranked.map(({ id }) => id)
  const most = Math.min(ids.length, directoryVotersMax)
  const count = most % 2 === 0 ? most - 1 : most
  return { voters: ascending(ids.slice(0, count)), learners: ascending(ids.slice(count)) }
}

function ascending(nodes: readonly NodeId[]): NodeId[] {
  return [...nodes].sort((a, b) => a - b)
}
