// Implements `cluster.autoRebalance` as a background job of the metadata group's leader. It starts
// a rebalance when a shard lacks a replica that some node could take, or when a node without
// replicas could be given some.

import type { NodeId } from '#base/brand'
import { type IsFit, nextMove, chooseReplacement } from '#engine/cluster/metadata/rebalance'
import { createFitnessCheck } from '#engine/cluster/metadata/replacer'
import type { Topology } from '#engine/cluster/metadata/topology'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { findActiveOperation, startOperation } from '#engine/api/operations/operation-service'
import type { ResourceContext } from '#engine/api/request/context'
import { createLeaderJob, type LeaderJobContext } from '#engine/api/service/leader-job'

const roundIntervalMs = 1_000
const writeTimeoutMs = 5_000
/**
 * The number of shards that move at once. It is the same as when the replicas of a dead node are
 * replaced.
 */
const maxParallel = 4
const kind = 'OPERATION_KIND_MOVE_REPLICAS'

interface Context extends ResourceContext, LeaderJobContext {
  readonly isOn: () => boolean
  readonly topology: () => Topology
  readonly isAlive: (node: NodeId) => boolean
}

export function createRebalanceJob(context: Context): BackgroundJob {
  return createLeaderJob(context, {
    name: 'rebalance replicas',
    everyMs: roundIntervalMs,
    failure: 'a rebalance could not be started',
    isEnabled: context.isOn,
    run: () => rebalanceIfNeeded(context),
  })
}

async function rebalanceIfNeeded(context: Context): Promise<void> {
  const state = context.topology()
  if (!hasRoomToGrow(state, createFitnessCheck(state, context.isAlive))) return
  if (findActiveOperation(context, kind, () => true) !== undefined) return
  const what = 'gives replicas to nodes that have joined'
  const started = { kind, namespace: '', details: { maxParallel }, what } as const
  await startOperation(context, started, null, { timeoutMs: writeTimeoutMs })
}

/**
 * Returns whether a missing replica could be added, or an empty node could take a replica. An
 * uneven placement alone does not count, because an operator may have chosen it.
 */
export function hasRoomToGrow(state: Topology, isFit: IsFit): boolean {
  const canFill = state.placement.some(
    ({ length }, position) =>
      length < state.replicationFactor &&
      chooseReplacement(state, { group: position + 1, from: 0 }, isFit) !== undefined,
  )
  const used = new Set(state.placement.flat())
  const isEmpty: IsFit = (node) => isFit(node) && !used.has(node)
  if (canFill || !state.nodes.some(({ id }) => isEmpty(id))) return canFill
  return (nextMove(state, isEmpty)?.to ?? 0) !== 0
}
