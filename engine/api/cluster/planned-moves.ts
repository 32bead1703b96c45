// Previews a rebalance: simulates the moves that cluster/metadata/rebalance.ts would choose.

import {
  type IsFit,
  placementAfterMove,
  nextCorrection,
  nextMove,
  findLeaderChange,
} from '#engine/cluster/metadata/rebalance'
import type { Topology } from '#engine/cluster/metadata/topology'
import type { Output } from '#engine/kernel/wire-types'

/** Returns the planned moves of replicas, followed by the planned moves of leaderships. */
export function previewMoves(
  start: Topology,
  options: { readonly moves: 'all' | 'count' | 'leaders'; readonly isFit: IsFit },
): Output<'PlannedMove'>[] {
  const { moves: which, isFit } = options
  const found: Output<'PlannedMove'>[] = []
  let state = start
  const placed = (raftGroup: number, nodes: readonly number[]): Topology => ({
    ...state,
    placement: state.placement.map((each, at) => (at === raftGroup - 1 ? nodes : each)),
  })
  const next = which === 'count' ? nextCorrection : nextMove
  for (let move = which === 'leaders' ? undefined : next(state, isFit); move !== undefined;) {
    const { group, from, to, reason } = move
    found.push({ shardId: group, fromNodeId: from, toNodeId: to, leadership: false, reason })
    state = placed(group, placementAfterMove(state, move))
    move = next(state, isFit)
  }
  for (let better = findLeaderChange(state, isFit); better !== undefined;) {
    const { group, node } = better
    const nodes = state.placement[group - 1] ?? []
    const reason = `node ${nodes[0]} leads more shards than node ${node}`
    const from = nodes[0] ?? 0
    found.push({ shardId: group, fromNodeId: from, toNodeId: node, leadership: true, reason })
    state = placed(group, [node, ...nodes.filter((other) => other !== node)])
    better = findLeaderChange(state, isFit)
  }
  return found
}
