// What the directory writes down when a group went on without its majority
// (engine/cluster/recovery/).
// Owns: that command.  Does not: decide it, or carry it out.
//   TOPOLOGY-16. Who went on alone goes on as another member; so does every node that was given up,
//       and
//        with other data: what the old majority still says or holds is of members that are no more.

import type { MemberNumber, NodeAdmission, Topology, TopologyChange } from './topology.ts'

/** A node that was given up, and the data directory that stood for it; 0: none was known. */
export interface GivenUp {
  readonly node: number
  readonly incarnation: number
}

/** Said by the node that went on, until it was heard. */
export interface RecoverGroup {
  readonly type: 'RecoverGroup'
  readonly group: number
  readonly node: number
  /** Under which it went on. */
  readonly number: number
  readonly lost: readonly GivenUp[]
}

export function recoverGroup(state: Topology, command: RecoverGroup): TopologyChange {
  const { group, node, number, lost } = command
  const numberOf = (id: number): number =>
    state.members?.find((each) => each.group === group && each.node === id)?.number ?? 0
  if (numberOf(node) >= number) return { state, outcome: 'done' }
  // Who has come back with an empty disk meanwhile is another member already.
  const away = lost.filter(({ node: id, incarnation }) => {
    const stands = state.admissions?.find((each) => each.node === id)?.incarnation ?? 0
    return stands === 0 || stands === incarnation
  })
  const raised: MemberNumber[] = away.map((one) => {
    return { group, node: one.node, number: numberOf(one.node) + 1 }
  })
  raised.push({ group, node, number })
  const isOther = (each: MemberNumber): boolean =>
    each.group !== group || !raised.some((one) => one.node === each.node)
  const members = [...(state.members ?? []).filter(isOther), ...raised]
  members.sort((a, b) => a.group - b.group || a.node - b.node)
  const placement = state.placement.map((nodes, position) =>
    position === group - 1 ? withFirst(nodes, node, lost) : nodes,
  )
  const leaving = (state.leaving ?? []).filter((each) => each.group !== group || each.node !== node)
  const admissions = away.reduce(withoutData, state.admissions ?? [])
  return { state: { ...state, members, placement, leaving, admissions }, outcome: 'done' }
}

/** The node first; if it had no replica, it takes the place of one that was given up. */
function withFirst(
  nodes: readonly number[],
  node: number,
  lost: readonly GivenUp[],
): readonly number[] {
  if (nodes.includes(node)) return [node, ...nodes.filter((other) => other !== node)]
  const place = nodes.findIndex((other) => lost.some((one) => one.node === other))
  return [node, ...nodes.filter((_, position) => position !== place)]
}

/** Nobody stands for the node until it comes with an empty disk (TOPOLOGY-4). */
function withoutData(known: readonly NodeAdmission[], { node, incarnation }: GivenUp) {
  const before = known.find((each) => each.node === node)
  if (before?.incarnation === 0) return known
  const retired = [incarnation, ...(before?.retired ?? [])].filter((each) => each !== 0)
  const others = known.filter((each) => each.node !== node)
  return [...others, { node, incarnation: 0, retired }].sort((a, b) => a.node - b.node)
}
