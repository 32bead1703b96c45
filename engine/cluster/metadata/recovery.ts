// Applies the metadata command that records a forced recovery, in which a Raft group that has lost
// its majority continues from one surviving replica (cluster/recovery/). The lost nodes are
// abandoned.
//   TOPOLOGY-16. The survivor and every abandoned node get new Raft member numbers, and an
//       abandoned node can return only with an empty disk. So the old majority's messages and data
//       belong to members that no longer exist.

import {
  admissionOf,
  done,
  type NodeAdmission,
  getMemberNumber,
  type Topology,
  type TopologyChange,
  withEntry,
  withNumber,
} from './topology.ts'

/** An abandoned node and the id of its data directory, which is 0 if unknown. */
export interface AbandonedNode {
  readonly node: number
  readonly incarnation: number
}

/** Records the recovery of one Raft group. The survivor proposes it until it is committed. */
export interface RecoverGroup {
  readonly type: 'RecoverGroup'
  readonly group: number
  readonly node: number
  /** The survivor's new member number. */
  readonly number: number
  readonly lost: readonly AbandonedNode[]
}

export function recoverRaftGroup(state: Topology, command: RecoverGroup): TopologyChange {
  const { group, node, number, lost } = command
  if (getMemberNumber(state, group, node) >= number) return done(state)
  // A node that has returned with an empty disk is already a new member.
  const away = lost.filter(({ node: id, incarnation }) => {
    const admitted = admissionOf(state, id)?.incarnation ?? 0
    return admitted === 0 || admitted === incarnation
  })
  const raised = away.map(({ node: id }) => {
    return { group, node: id, number: getMemberNumber(state, group, id) + 1 }
  })
  const members = withNumber(state.members, ...raised, { group, node, number })
  const placement = state.placement.map((nodes, position) =>
    position === group - 1 ? placeSurvivorFirst(nodes, node, lost) : nodes,
  )
  const leaving = (state.leaving ?? []).filter((each) => each.group !== group || each.node !== node)
  const admissions = away.reduce(retireIncarnation, state.admissions ?? [])
  return done({ ...state, members, placement, leaving, admissions })
}

/**
 * Puts `node` first, as the preferred leader. If it had no replica, it replaces an abandoned node.
 */
function placeSurvivorFirst(
  nodes: readonly number[],
  node: number,
  lost: readonly AbandonedNode[],
): readonly number[] {
  if (nodes.includes(node)) return [node, ...nodes.filter((other) => other !== node)]
  const replaced = nodes.findIndex((other) => lost.some((one) => one.node === other))
  return [node, ...nodes.filter((_, position) => position !== replaced)]
}

/** Whether a recovery has given up the node's data, and the node has not returned since. */
export function isAbandoned(state: Topology, node: number): boolean {
  return admissionOf(state, node)?.incarnation === 0
}

/** Retires an abandoned node's data directory, so that it is never admitted again (TOPOLOGY-4). */
function retireIncarnation(known: readonly NodeAdmission[], { node, incarnation }: AbandonedNode) {
  const before = known.find((each) => each.node === node)
  if (before?.incarnation === 0) return known
  const retired = [incarnation, ...(before?.retired ?? [])].filter((each) => each !== 0)
  return withEntry(known, { node, incarnation: 0, retired })
}
