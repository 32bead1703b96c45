// Applies the metadata group's commands that change the cluster's topology, and holds the rules for
// admitting and draining nodes. An "incarnation" is the random id of a node's data directory. A
// replica that loses its data rejoins its Raft group as a new member, under a higher "member
// number".
//   TOPOLOGY-3. A member number only increases, and only once per loss, however often the loss is
//       reported. To ensure that, the command names the number that was lost.
//   TOPOLOGY-4. A node has one incarnation at a time. A replaced one is never readmitted.
//   TOPOLOGY-8. An empty disk replaces only the incarnation that it names: a delayed request from a
//       disk that was wiped again must not retire its successor.

import * as moves from './moves.ts'
import { recoverRaftGroup, type RecoverGroup } from './recovery.ts'
import {
  admissionOf,
  type ClusterNode,
  done,
  drainOf,
  invitationOf,
  metadataGroupId,
  type NodeDrain,
  getMemberNumber,
  refused,
  type Topology,
  type TopologyChange,
  withEntry,
  withNumber,
} from './topology.ts'

/** The number of replaced incarnations remembered per node, so that none returns (TOPOLOGY-4). */
const retiredMax = 16

export type TopologyCommand =
  /** Sets the initial topology. The first leader proposes it, and any later one is refused. */
  | { readonly type: 'Bootstrap'; readonly state: Topology }
  /** Updates a node's addresses. */
  | { readonly type: 'PutNode'; readonly node: ClusterNode }
  /** Drains a node, so that it gives up its leaderships. An undefined `drain` ends the drain. */
  | { readonly type: 'SetDrain'; readonly node: number; readonly drain: NodeDrain | undefined }
  /** Sets the node that leads a shard whenever it is healthy. */
  | { readonly type: 'PreferLeader'; readonly group: number; readonly node: number }
  | AdmissionCommand
  | moves.MoveCommand
  | RecoverGroup

/** The commands by which a node asks to take part. All are idempotent. */
export type AdmissionCommand =
  /** A node with intact data reports its incarnation. */
  | { readonly type: 'RecordNode'; readonly node: number; readonly incarnation: number }
  /** A node with an empty disk gets new member numbers in all its Raft groups. */
  | {
      readonly type: 'ReadmitNode'
      readonly node: number
      readonly incarnation: number
      /** The incarnation that is being replaced, or 0 if the node has none. */
      readonly replaces?: number
      /** The hash of the join token, and the time against which its expiry is checked. */
      readonly invited?: { readonly secretHash: string; readonly atMs: number }
    }
  /** A node that lost its replica of one Raft group gets a new member number there. */
  | {
      readonly type: 'RenewMember'
      readonly node: number
      readonly incarnation: number
      readonly group: number
      readonly lostNumber: number
    }

export function applyTopology(
  state: Topology,
  command: TopologyCommand,
  index: number,
): TopologyChange {
  switch (command.type) {
    case 'Bootstrap':
      return state.clusterName === '' ? done(command.state) : refused(state)
    case 'PutNode': {
      const others = state.nodes.filter((node) => node.id !== command.node.id)
      const nodes = [...others, command.node].sort((a, b) => a.id - b.id)
      return done({ ...state, nodes })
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
      return moves.addNode(state, command)
    case 'DismissNode':
      return moves.dismissNode(state, command.node)
    case 'RemoveNode':
      return moves.removeNode(state, command.node)
    case 'PlaceShard':
      return moves.placeShard(state, command)
    case 'ReplicaLeft':
      return moves.applyReplicaLeft(state, command)
    case 'ReplicaGone':
      return moves.applyReplicaGone(state, command)
    case 'SetReplicationFactor':
      return done({ ...state, replicationFactor: command.factor })
    case 'RecoverGroup':
      return recoverRaftGroup(state, command)
    default:
      throw unknownCommand(command, index)
  }
}

/** Creates the fatal error for an unknown command. Skipping it would make this replica diverge. */
function unknownCommand(command: never, index: number): Error {
  const { type } = command as { readonly type: string }
  return new Error(
    `entry ${index} of the metadata, ${type}, needs a newer version of schedd: upgrade this node`,
  )
}

function setDrain(state: Topology, node: number, drain: NodeDrain | undefined): TopologyChange {
  if (!state.nodes.some(({ id }) => id === node)) return refused(state)
  // A repeated drain keeps its original time.
  const before = drainOf(state, node)
  const isNew = before === undefined || (drain?.leaves === true && before.leaves !== true)
  if (drain !== undefined && !isNew) return done(state)
  const others = (state.drains ?? []).filter((each) => each.node !== node)
  const drains = drain === undefined ? others : [...others, drain].sort((a, b) => a.node - b.node)
  return done({ ...state, drains })
}

function preferLeader(state: Topology, raftGroup: number, node: number): TopologyChange {
  const nodes = state.placement[raftGroup - 1]
  if (nodes?.includes(node) !== true) return refused(state)
  const reordered = [node, ...nodes.filter((other) => other !== node)]
  const placement = state.placement.map((each, at) => (at === raftGroup - 1 ? reordered : each))
  return done({ ...state, placement })
}

// ------------------------------------------------------------------------------------- admission

function admit(state: Topology, command: AdmissionCommand, index: number): TopologyChange {
  const { node, incarnation } = command
  const deny = (admission: 'replaced' | 'unknown' | 'uninvited'): TopologyChange => ({
    state,
    outcome: { admission, index, numbers: [] },
  })
  if (!state.nodes.some(({ id }) => id === node)) return deny('unknown')
  const invitation = invitationOf(state, node)
  if (invitation !== undefined) {
    const token = command.type === 'ReadmitNode' ? command.invited : undefined
    const isInvited = token?.secretHash === invitation.secretHash && token.atMs < invitation.untilMs
    return isInvited
      ? buildWelcome(admitInvitedNode(state, node, incarnation), node, index)
      : deny('uninvited')
  }
  const known = admissionOf(state, node)
  if (known?.retired.includes(incarnation) === true) return deny('replaced')
  if (command.type === 'ReadmitNode') {
    if (known?.incarnation === incarnation) return buildWelcome(state, node, index)
    const current = known?.incarnation ?? 0
    if ((command.replaces ?? current) !== current) {
      return { state, outcome: { admission: 'succeeds', index, numbers: [], current } }
    }
    return buildWelcome(
      raiseAllMemberNumbers(recordIncarnation(state, node, incarnation), node),
      node,
      index,
    )
  }
  if (known !== undefined && known.incarnation !== incarnation) return deny('replaced')
  const sure = known === undefined ? recordIncarnation(state, node, incarnation) : state
  if (command.type === 'RecordNode') return buildWelcome(sure, node, index)
  const { group, lostNumber } = command
  const isWanted = raftGroupsOf(sure, node).includes(group)
  const isNew = isWanted && getMemberNumber(sure, group, node) === lostNumber
  return buildWelcome(isNew ? raiseMemberNumber(sure, group, node) : sure, node, index)
}

/**
 * Admits an invited node. It gets member numbers above 0, since 0 is for initial members
 * (TOPOLOGY-10).
 */
function admitInvitedNode(state: Topology, node: number, incarnation: number): Topology {
  const invitations = (state.invitations ?? []).filter((each) => each.node !== node)
  return raiseAllMemberNumbers(
    recordIncarnation({ ...state, invitations }, node, incarnation),
    node,
  )
}

function buildWelcome(state: Topology, node: number, index: number): TopologyChange {
  const numbers = raftGroupsOf(state, node).map((raftGroup) => ({
    group: raftGroup,
    number: getMemberNumber(state, raftGroup, node),
  }))
  const nodes = state.nodes.map(({ id, peer }) => ({ node: id, address: peer }))
  return { state, outcome: { admission: 'welcome', index, numbers, nodes } }
}

function recordIncarnation(state: Topology, node: number, incarnation: number): Topology {
  const before = admissionOf(state, node)
  const former = before === undefined ? [] : [before.incarnation, ...before.retired]
  const admission = { node, incarnation, retired: former.slice(0, retiredMax) }
  return { ...state, admissions: withEntry(state.admissions, admission) }
}

function raiseAllMemberNumbers(state: Topology, node: number): Topology {
  return raftGroupsOf(state, node).reduce(
    (after, raftGroup) => raiseMemberNumber(after, raftGroup, node),
    state,
  )
}

function raiseMemberNumber(state: Topology, raftGroup: number, node: number): Topology {
  const number = getMemberNumber(state, raftGroup, node) + 1
  return { ...state, members: withNumber(state.members, { group: raftGroup, node, number }) }
}

/** Returns the ids of the metadata group and of the shards placed on the node, ascending. */
function raftGroupsOf(state: Topology, node: number): number[] {
  const raftGroups: number[] = [metadataGroupId]
  for (const [position, nodes] of state.placement.entries()) {
    if (nodes.includes(node)) raftGroups.push(position + 1)
  }
  return raftGroups
}
