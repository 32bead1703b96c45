// What can be done for groups that have lost their majority for good, and what it costs.
// Owns: who goes on with which group.  Does not: do it (force-recovery.ts).
//   RECOVERY-1. A group that can have a majority without those that are lost is left alone: it
//       loses
//        nothing, whatever becomes of the others.
//   RECOVERY-2. Of the replicas that are left the one goes on that would have won an election: the
//       latest
//        last term, then the longest log. Nobody who is left knows more that was acknowledged.

import { hasMajority } from '../group-status.ts'
import { metadataGroupId, type Topology } from '../metadata/topology.ts'
import type { GroupReport, NodeReport } from '../node-status.ts'

export interface PlannedRecovery {
  readonly group: number
  /** Goes on alone, with what it has. */
  readonly node: number
  /** As another member than it was. */
  readonly number: number
  /** Nobody has anything of the group: it begins empty. */
  readonly isEmpty: boolean
  /** The last entry that is left. */
  readonly last: number
  /** The shard's clock there; 0: not known. */
  readonly clockMs: number
  /** Those whose replicas are made anew from the one that goes on. */
  readonly others: readonly number[]
}

interface Told {
  readonly node: number
  readonly facts: GroupReport
}

/** `facts`: of every node that is left. */
export function planRecovery(known: {
  readonly state: Topology
  readonly lost: readonly number[]
  readonly facts: ReadonlyMap<number, NodeReport>
}): readonly PlannedRecovery[] {
  const groups = [metadataGroupId, ...known.state.placement.map((_, position) => position + 1)]
  const planned: PlannedRecovery[] = []
  for (const group of groups) {
    const told = [...known.facts].flatMap(([node, { groups: all }]): Told[] =>
      all.filter((each) => each.group === group).map((facts) => ({ node, facts })),
    )
    const [best] = told.sort(byLog)
    if (best === undefined) planned.push(emptyAt(known, group, planned))
    else if (hasLostMajority(told, known.lost)) planned.push(goingOn(known.state, group, told))
  }
  return planned
}

/** RECOVERY-2: the best first. */
function byLog(a: Told, b: Told): number {
  const terms = (b.facts.lastTerm ?? 0) - (a.facts.lastTerm ?? 0)
  return terms || b.facts.last - a.facts.last || a.node - b.node
}

/** RECOVERY-1. `told`: the best first; its members are the newest that anybody left knows. */
function hasLostMajority(told: readonly Told[], lost: readonly number[]): boolean {
  if (told.some(({ facts }) => facts.leads && hasMajority(facts))) return false
  const voting = told[0]?.facts.members.filter(({ votes }) => votes) ?? []
  const left = voting.filter(({ node }) => !lost.includes(node))
  return 2 * left.length <= voting.length
}

function goingOn(state: Topology, group: number, told: readonly Told[]): PlannedRecovery {
  const [best, ...others] = told as [Told, ...Told[]]
  const { node, facts } = best
  return {
    group,
    node,
    number: nextNumber(state, group, { node, facts }),
    isEmpty: false,
    last: facts.last,
    clockMs: facts.tasks?.clockMs ?? 0,
    others: others.map((one) => one.node),
  }
}

/** Above every number that the node can have lived under there. */
function nextNumber(
  state: Topology,
  group: number,
  { node, facts }: { readonly node: number; readonly facts: GroupReport | undefined },
): number {
  const numbers = [...(state.members ?? []).filter((each) => each.group === group)]
    .filter((each) => each.node === node)
    .map(({ number }) => number)
  const own = (facts?.members ?? []).filter((each) => each.node === node)
  return Math.max(0, ...numbers, ...own.map(({ number }) => number)) + 1
}

/** On the node with the fewest replicas, with those that are planned. */
function emptyAt(
  { state, facts }: { readonly state: Topology; readonly facts: ReadonlyMap<number, unknown> },
  group: number,
  planned: readonly PlannedRecovery[],
): PlannedRecovery {
  const held = (node: number): number =>
    state.placement.filter((nodes) => nodes.includes(node)).length +
    planned.filter((each) => each.isEmpty && each.node === node).length
  const [node = 0] = [...facts.keys()].sort((a, b) => held(a) - held(b) || a - b)
  const number = nextNumber(state, group, { node, facts: undefined })
  return { group, node, number, isEmpty: true, last: 0, clockMs: 0, others: [] }
}
