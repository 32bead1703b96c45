// Plans a forced recovery: for each Raft group that has lost its majority, it chooses the surviving
// replica from which the group continues.
//   RECOVERY-1. A Raft group that has a majority without the lost nodes is left alone and loses
//       nothing.
//   RECOVERY-2. The survivor that would win an election continues: highest last term, then longest
//       log. No other survivor has more acknowledged entries.

import { hasMajority } from '../metadata/raft-group-status.ts'
import type { RaftGroupReport, NodeReport } from '../metadata/node-status.ts'
import { metadataGroupId, getMemberNumber, type Topology } from '../metadata/topology.ts'

export interface PlannedRecovery {
  readonly group: number
  /** The node whose replica continues as the only member. */
  readonly node: number
  /** The new Raft member number of that replica. */
  readonly number: number
  /** True if no replica survived, so the Raft group starts empty. */
  readonly isEmpty: boolean
  /** The index of the last surviving log entry. */
  readonly last: number
  /** The shard's clock on the surviving replica, or 0 if it is not known. */
  readonly clockMs: number
  /** Nodes whose replicas are rebuilt from `node`. */
  readonly others: readonly number[]
}

interface Survivor extends RaftGroupReport {
  readonly node: number
}

/** Plans the recovery. `reports` must have the status report of every surviving node. */
export function planRecovery(known: {
  readonly state: Topology
  readonly lost: readonly number[]
  readonly reports: ReadonlyMap<number, NodeReport>
}): readonly PlannedRecovery[] {
  const raftGroups = [metadataGroupId, ...known.state.placement.map((_, position) => position + 1)]
  const planned: PlannedRecovery[] = []
  for (const raftGroup of raftGroups) {
    const survivors = [...known.reports].flatMap(([node, report]): Survivor[] =>
      report.groups.filter((each) => each.group === raftGroup).map((each) => ({ ...each, node })),
    )
    const [best, ...others] = survivors.sort(compareLogs)
    if (best === undefined)
      planned.push(planEmptyRestart(known.state, [...known.reports.keys()], raftGroup, planned))
    else if (hasLostMajority(survivors, known.lost))
      planned.push(planContinuation(known.state, best, others))
  }
  return planned
}

/** Sorts the survivor with the most up-to-date log first (RECOVERY-2). */
function compareLogs(a: Survivor, b: Survivor): number {
  return (b.lastTerm ?? 0) - (a.lastTerm ?? 0) || b.last - a.last || a.node - b.node
}

/**
 * Returns whether a Raft group needs recovery (RECOVERY-1). `survivors` must be sorted, so that the
 * first has the newest known membership.
 */
function hasLostMajority(survivors: readonly Survivor[], lost: readonly number[]): boolean {
  if (survivors.some((each) => each.leads && hasMajority(each))) return false
  const voting = survivors[0]?.members.filter(({ votes }) => votes) ?? []
  const left = voting.filter(({ node }) => !lost.includes(node))
  return 2 * left.length <= voting.length
}

function planContinuation(
  state: Topology,
  best: Survivor,
  others: readonly Survivor[],
): PlannedRecovery {
  const { group, node, last, members, tasks } = best
  // The new number must be above every number that the node can have used in this Raft group.
  const used = members.filter((each) => each.node === node).map(({ number }) => number)
  const number = Math.max(getMemberNumber(state, group, node), ...used) + 1
  const clockMs = tasks?.clockMs ?? 0
  return { group, node, number, isEmpty: false, last, clockMs, others: others.map((o) => o.node) }
}

/** Plans an empty restart on the node with the fewest replicas, counting planned ones. */
function planEmptyRestart(
  state: Topology,
  nodes: readonly number[],
  raftGroup: number,
  planned: readonly PlannedRecovery[],
): PlannedRecovery {
  const countReplicas = (node: number): number =>
    state.placement.filter((nodes) => nodes.includes(node)).length +
    planned.filter((each) => each.isEmpty && each.node === node).length
  const [node = 0] = nodes.toSorted((a, b) => countReplicas(a) - countReplicas(b) || a - b)
  const number = getMemberNumber(state, raftGroup, node) + 1
  return { group: raftGroup, node, number, isEmpty: true, last: 0, clockMs: 0, others: [] }
}
