// The placement methods of ClusterService: add, move and remove replicas, rebalance, and change the
// replication factor. move-steps.ts runs the operations that they start.

import { pause } from '#base/clock'
import { placementAfterMove } from '#engine/cluster/metadata/rebalance'
import { isLeaving, machineCount } from '#engine/cluster/metadata/topology'
import { SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { findOperationByRequestId } from '../operations/operation-service.ts'
import type { CallContext } from '../request/context.ts'
import type { Methods, RequestOf } from '../request/methods.ts'
import { checkRequestId } from '../request/validate.ts'
import { startAdminOperation } from '../service/admin-operation.ts'
import { runValidation } from '../service/checks.ts'
import {
  type ApiNode,
  changeTopology,
  type ClusterContext,
  findNode,
  buildFitnessCheck,
  replicaUnfitError,
} from './api-node.ts'
import { isVoter } from '#proto/findings'
import { viewCluster, viewShard } from './cluster-view.ts'
import { assertMayHold } from './machine-rule.ts'
import { previewMoves } from './planned-moves.ts'

/** The maximum number of shards whose replicas change at the same time. */
const parallelMax = 16
/** The interval at which RemoveReplica checks whether the replica is gone. */
const pollMs = 100
/** The part of a call's time reserved for its response, which queries every node again. */
const responseReserveMs = 2_500
const factors: readonly number[] = [1, 3, 5]
const kind = 'OPERATION_KIND_MOVE_REPLICAS'

export const replicaMethods: Methods<'ClusterService', ClusterContext> = {
  async AddReplica(context, { nodeId: toNodeId, learner, ...request }, call) {
    if (!learner) return await placeReplica(context, { ...request, toNodeId }, undefined, call)
    throw invalid('learner', 'is not offered yet: leave it out, and the replica will vote')
  },

  MoveReplica: (context, request, call) => placeReplica(context, request, request.fromNodeId, call),

  /**
   * Responds when the replica has left its Raft group or the call's time is nearly up. The returned
   * shard shows whether the replica is still there.
   */
  async RemoveReplica({ node }, { shardId: raftGroup, nodeId: from, requestId }, call) {
    const untilMs = node.clock.monotonicMs() + call.timeoutMs - responseReserveMs
    checkShardRequest(node, raftGroup, requestId)
    await node.resources.refresh(call.timeoutMs)
    const before = node.topology.placement[raftGroup - 1] ?? []
    findNode(node, from)
    const isPending = (): boolean => isLeaving(node.topology, { group: raftGroup, node: from })
    if (before.includes(from)) {
      await assertCanLoseReplica(node, raftGroup, from)
      const nodes = placementAfterMove(node.topology, { group: raftGroup, from, to: 0, reason: '' })
      const outcome = await changeTopology(
        node,
        { type: 'PlaceShard', group: raftGroup, before, nodes },
        call,
      )
      if (outcome === 'refused') {
        const why =
          `another request is moving replicas of shard ${raftGroup}; ` + 'check it and try again'
        throw new SchedulerError('RESOURCE_BUSY', why)
      }
    } else if (!isPending())
      throw replicaUnfitError(`node ${from} has no replica of shard ${raftGroup}`)
    while (isPending() && node.clock.monotonicMs() < untilMs) await pause(node.clock, pollMs)
    return { shard: await viewShard(node, raftGroup) }
  },

  async RebalanceCluster(context, request, call) {
    const { node } = context
    const { leadersOnly, dryRun, maxParallel, requestId } = request
    runValidation((v) => checkBulkMove(v, requestId, maxParallel))
    const known = findOperationByRequestId(context, requestId, call)
    await node.resources.refresh(call.timeoutMs)
    const isFit = buildFitnessCheck(node)
    const moves = previewMoves(node.topology, { moves: leadersOnly ? 'leaders' : 'all', isFit })
    // A repeated call gets the moves that are left.
    if (dryRun || known !== undefined) return { operation: known ?? null, moves }
    const details = { leadersOnly, maxParallel }
    const what = `spreads ${leadersOnly ? 'leaders' : 'replicas and leaders'} over the nodes`
    const started = await startAdminOperation(context, { kind, details, what }, request, call)
    return { ...started, moves }
  },

  async ChangeReplicationFactor(context, request, call) {
    const { node } = context
    const { replicationFactor: factor, dryRun, maxParallel, requestId } = request
    const v = new Violations()
    if (!factors.includes(factor)) v.add('replication_factor', 'must be 1, 3 or 5')
    checkBulkMove(v, requestId, maxParallel)
    v.check()
    const known = findOperationByRequestId(context, requestId, call)
    await node.resources.refresh(call.timeoutMs)
    if (known === undefined) await assertFactorIsPossible(node, factor)
    const wanted = { ...node.topology, replicationFactor: factor }
    const moves = previewMoves(wanted, { moves: 'count', isFit: buildFitnessCheck(node) })
    if (dryRun || known !== undefined) return { operation: known ?? null, moves }
    await node.resources.propose({ type: 'SetReplicationFactor', factor }, call.timeoutMs)
    const details = { onlyCount: true, maxParallel }
    const what = `gives each shard ${factor} ${factor === 1 ? 'replica' : 'replicas'}`
    const started = await startAdminOperation(context, { kind, details, what }, request, call)
    return { ...started, moves }
  },
}

/** Moves the replica of node `from`, or adds a replica if that is undefined. */
async function placeReplica(
  context: ClusterContext,
  { shardId: raftGroup, toNodeId: to, requestId }: Omit<RequestOf<'MoveReplica'>, 'fromNodeId'>,
  from: number | undefined,
  call: CallContext,
): Promise<Output<'MoveReplicaResponse'>> {
  const { node } = context
  checkShardRequest(node, raftGroup, requestId)
  const known = findOperationByRequestId(context, requestId, call)
  if (known !== undefined) return { operation: known }
  await node.resources.refresh(call.timeoutMs)
  if (from !== undefined) findNode(node, from)
  findNode(node, to)
  const replica = `replica of shard ${raftGroup}`
  if (!buildFitnessCheck(node)(to)) {
    throw replicaUnfitError(
      `node ${to} can not take a ${replica}: it does not answer, is drained or new`,
    )
  }
  const placed = node.topology.placement[raftGroup - 1] ?? []
  if (from !== undefined && !placed.includes(from))
    throw replicaUnfitError(`node ${from} has no ${replica}`)
  if (placed.includes(to)) throw replicaUnfitError(`node ${to} has a ${replica} already`)
  const details = { group: raftGroup, from: from ?? 0, to }
  assertMayHold(node.topology, details)
  const what = from
    ? `moves the ${replica} from node ${from} to node ${to}`
    : `adds a ${replica} on node ${to}`
  return await startAdminOperation(context, { kind, details, what }, { requestId }, call)
}

/**
 * Refuses a removal that would leave the shard without a live majority. The shard's leader would
 * postpone such a removal forever (TOPOLOGY-5).
 */
async function assertCanLoseReplica(node: ApiNode, raftGroup: number, from: number): Promise<void> {
  const { replicas, available } = await viewShard(node, raftGroup)
  const others = replicas.filter(isVoter).filter(({ nodeId }) => nodeId !== from)
  const living = others.filter(({ alive }) => alive)
  if (available && 2 * living.length > others.length) return
  const count = `${living.length} of ${others.length} other replicas`
  throw replicaUnfitError(
    others.length === 0
      ? `shard ${raftGroup} has no other replica: add one first, or move this one`
      : `without node ${from} shard ${raftGroup} has no majority (${count} answer): ` +
          'bring some back',
  )
}

async function assertFactorIsPossible(node: ApiNode, factor: number): Promise<void> {
  const fit = node.topology.nodes.filter(({ id }) => buildFitnessCheck(node)(id))
  if (fit.length < factor) {
    throw replicaUnfitError(
      `${factor} replicas need as many nodes, and ${fit.length} can take some: add nodes with ` +
        '"schedctl node add", or bring back or undrain those that are there',
    )
  }
  const machines = machineCount(fit)
  if (machines < factor) {
    throw replicaUnfitError(
      `${factor} replicas need as many machines, and the nodes are on ${machines}`,
    )
  }
  const [, ...shards] = (await viewCluster(node)).groups
  const lost = shards.filter(({ available }) => !available).map(({ shardId }) => shardId)
  if (lost.length === 0) return
  throw replicaUnfitError(
    `shard ${lost.join(', ')} has no majority now: bring its nodes back first`,
  )
}

function checkShardRequest({ topology }: ApiNode, raftGroup: number, requestId: string): void {
  runValidation((v) => checkRequestId(v, requestId))
  if (raftGroup >= 1 && raftGroup <= topology.shards) return
  throw invalid('shard_id', `must be 1 to ${topology.shards}; the metadata group is on every node`)
}

function checkBulkMove(v: Violations, requestId: string, maxParallel: number): void {
  checkRequestId(v, requestId)
  if (maxParallel >= 0 && maxParallel <= parallelMax) return
  v.add('max_parallel', `must be 1 to ${parallelMax}, or 0 for one at a time`)
}
