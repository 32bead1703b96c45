// The part of ClusterService that changes where replicas live, and how many there are.
// Owns: the checks, and what a call begins.  Does not: carry it out (api/cluster/move-steps.ts), or
// choose places (cluster/metadata/rebalance.ts).

import type { NodeId } from '#base/brand'
import { pause } from '#base/clock'
import { isLeaving } from '#engine/cluster/metadata/moves'
import { moved } from '#engine/cluster/metadata/rebalance'
import { isFitIn } from '#engine/cluster/metadata/replacer'
import type { Topology } from '#engine/cluster/metadata/topology'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { SchedNode } from '#engine/node/node'
import type { MessageOutputs } from '#proto'
import type { OperationService } from '../operations/operation-service.ts'
import { notFound } from '../request/resource-calls.ts'
import type { CallContext, Handler } from '../request/status.ts'
import { checkRequestId } from '../request/validate.ts'
import { lookAt, type ShardView } from './cluster-view.ts'
import { plannedMoves } from './planned-moves.ts'

/** Shards whose replicas change at the same time, at most. */
const parallelMax = 16
/** Between two looks at a replica that is to go. */
const lookMs = 100
/** Left of a call's time for its answer, for which every node is asked once more. */
const lookAgainMs = 2_500
const factors: readonly number[] = [1, 3, 5]

export function replicaHandlers(
  node: SchedNode,
  operations: OperationService,
): Readonly<Record<string, Handler>> {
  const service = new ReplicaService(node, operations)
  return {
    'ClusterService/AddReplica': (request, call) => service.add(request, call),
    'ClusterService/RemoveReplica': (request, call) => service.remove(request, call),
    'ClusterService/MoveReplica': (request, call) => service.move(request, call),
    'ClusterService/RebalanceCluster': (request, call) => service.rebalance(request, call),
    'ClusterService/ChangeReplicationFactor': (request, call) =>
      service.changeFactor(request, call),
  }
}

class ReplicaService {
  private readonly node: SchedNode
  private readonly operations: OperationService

  constructor(node: SchedNode, operations: OperationService) {
    this.node = node
    this.operations = operations
  }

  private get state(): Topology {
    return this.node.topology
  }

  private readonly isFit = (id: number): boolean =>
    isFitIn(this.state, (each) => this.node.isAlive(each))(id)

  // --------------------------------------------------------------------------------- one replica

  async add(request: MessageOutputs['AddReplicaRequest'], call: CallContext): Promise<object> {
    const { shardId: group, nodeId: to, learner } = request
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    this.checkGroup(v, group)
    if (learner) v.add('learner', 'is not offered yet: leave it out, and the replica will vote')
    v.check()
    const known = this.operations.begun(requestId, call)
    if (known !== undefined) return { operation: known }
    const placed = await this.placed(group, call)
    this.assertCanTake(group, to)
    if (placed.includes(to)) throw unfit(`node ${to} has a replica of shard ${group} already`)
    const what = `adds a replica of shard ${group} on node ${to}`
    return await this.start({ group, from: 0, to }, { what, requestId }, call)
  }

  async move(request: MessageOutputs['MoveReplicaRequest'], call: CallContext): Promise<object> {
    const { shardId: group, fromNodeId: from, toNodeId: to } = request
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    this.checkGroup(v, group)
    v.check()
    const known = this.operations.begun(requestId, call)
    if (known !== undefined) return { operation: known }
    const placed = await this.placed(group, call)
    this.assertNode(from)
    this.assertCanTake(group, to)
    if (!placed.includes(from)) throw unfit(`node ${from} has no replica of shard ${group}`)
    if (placed.includes(to)) throw unfit(`node ${to} has a replica of shard ${group} already`)
    const what = `moves the replica of shard ${group} from node ${from} to node ${to}`
    return await this.start({ group, from, to }, { what, requestId }, call)
  }

  /** Answers when it is no member any more, or when the time is up: the shard says which. */
  async remove(
    request: MessageOutputs['RemoveReplicaRequest'],
    call: CallContext,
  ): Promise<object> {
    const { node } = this
    const untilMs = node.clock.monotonicMs() + call.timeoutMs - lookAgainMs
    const { shardId: group, nodeId: from } = request
    const v = new Violations()
    checkRequestId(v, request.requestId)
    this.checkGroup(v, group)
    v.check()
    const before = await this.placed(group, call)
    this.assertNode(from)
    const place = { group, node: from }
    if (before.includes(from)) {
      await this.assertCanLose(group, from)
      const nodes = moved(this.state, { group, from, to: 0, reason: '' })
      const command = { type: 'PlaceShard', group, before, nodes } as const
      const outcome = await node.resources.propose(command, call.timeoutMs)
      await node.resources.refresh(call.timeoutMs)
      if (outcome === 'refused') {
        const why = `somebody else moves replicas of shard ${group}; look, and ask again`
        throw new SchedulerError('RESOURCE_BUSY', why)
      }
    } else if (!isLeaving(this.state, place)) {
      throw unfit(`node ${from} has no replica of shard ${group}`)
    }
    while (isLeaving(this.state, place) && node.clock.monotonicMs() < untilMs) {
      await pause(node.clock, lookMs)
    }
    const { shards } = await lookAt(node)
    return { shard: shards[group - 1] }
  }

  /** B5 would hold it back for ever: it is said before anything changes. */
  private async assertCanLose(group: number, from: number): Promise<void> {
    const { shards } = await lookAt(this.node)
    const { replicas, available } = shards[group - 1] as ShardView
    const voting = replicas.filter(({ role }) => role !== 'REPLICA_ROLE_LEARNER')
    const others = voting.filter(({ nodeId }) => nodeId !== from)
    const living = others.filter(({ alive }) => alive)
    if (available && 2 * living.length > others.length) return
    const count = `${living.length} of ${others.length} other replicas`
    throw unfit(
      others.length === 0
        ? `shard ${group} has no other replica: add one first, or move this one`
        : `without node ${from} shard ${group} has no majority (${count} answer): bring some back`,
    )
  }

  // --------------------------------------------------------------------------------- the cluster

  async rebalance(
    request: MessageOutputs['RebalanceClusterRequest'],
    call: CallContext,
  ): Promise<object> {
    const { node, operations, isFit } = this
    const { leadersOnly, dryRun, maxParallel } = request
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    checkParallel(v, maxParallel)
    v.check()
    const known = operations.begun(requestId, call)
    if (known !== undefined) return { operation: known, moves: [] }
    await node.resources.refresh(call.timeoutMs)
    const moves = plannedMoves(this.state, { moves: leadersOnly ? 'leaders' : 'all', isFit })
    if (dryRun) return { operation: null, moves }
    if (!leadersOnly) node.part.assertKnown('PlaceShard')
    const details = { leadersOnly, maxParallel }
    const what = `spreads ${leadersOnly ? 'leaders' : 'replicas and leaders'} over the nodes`
    return { ...(await this.start(details, { what, requestId }, call)), moves }
  }

  async changeFactor(
    request: MessageOutputs['ChangeReplicationFactorRequest'],
    call: CallContext,
  ): Promise<object> {
    const { node, operations, isFit } = this
    const { replicationFactor: factor, dryRun, maxParallel } = request
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    if (!factors.includes(factor)) v.add('replication_factor', 'must be 1, 3 or 5')
    checkParallel(v, maxParallel)
    v.check()
    const known = operations.begun(requestId, call)
    if (known !== undefined) return { operation: known, moves: [] }
    await node.resources.refresh(call.timeoutMs)
    await this.assertCanHave(factor)
    const wanted = { ...this.state, replicationFactor: factor }
    const moves = plannedMoves(wanted, { moves: 'count', isFit })
    if (dryRun) return { operation: null, moves }
    await node.resources.propose({ type: 'SetReplicationFactor', factor }, call.timeoutMs)
    const details = { onlyCount: true, maxParallel }
    const what = `gives each shard ${factor} ${factor === 1 ? 'replica' : 'replicas'}`
    return { ...(await this.start(details, { what, requestId }, call)), moves }
  }

  private async assertCanHave(factor: number): Promise<void> {
    const fit = this.state.nodes.filter(({ id }) => this.isFit(id)).length
    if (fit < factor) {
      throw unfit(
        `${factor} replicas need as many nodes, and ${fit} can take some: add nodes with ` +
          '"schedctl node add", or bring back or undrain those that are there',
      )
    }
    const { shards } = await lookAt(this.node)
    const lost = shards.filter(({ available }) => !available).map(({ shardId }) => shardId)
    if (lost.length === 0) return
    throw unfit(`shard ${lost.join(', ')} has no majority now: bring its nodes back first`)
  }

  // --------------------------------------------------------------------------------------- parts

  private checkGroup(v: Violations, group: number): void {
    if (group >= 1 && group <= this.state.shards) return
    v.add('shard_id', `must be 1 to ${this.state.shards}; the directory is on every node`)
  }

  private async placed(group: number, call: CallContext): Promise<readonly number[]> {
    await this.node.resources.refresh(call.timeoutMs)
    this.node.part.assertKnown('PlaceShard')
    return this.state.placement[group - 1] ?? []
  }

  private assertNode(id: number): void {
    if (!this.state.nodes.some((node) => node.id === id)) throw notFound('node', String(id))
  }

  private assertCanTake(group: number, id: number): void {
    this.assertNode(id)
    if (this.isFit(id as NodeId)) return
    throw unfit(
      `node ${id} can not take a replica of shard ${group}: it does not answer, is drained or new`,
    )
  }

  private async start(
    details: Readonly<Record<string, unknown>>,
    { what, requestId }: { readonly what: string; readonly requestId: string },
    call: CallContext,
  ): Promise<object> {
    return await this.operations.start(
      { kind: 'OPERATION_KIND_MOVE_REPLICAS', namespace: '', details, what },
      { reason: '', dryRun: false, maxAffected: '0', maxPerSecond: 0, requestId },
      call,
    )
  }
}

function checkParallel(v: Violations, count: number): void {
  if (count >= 0 && count <= parallelMax) return
  v.add('max_parallel', `must be 1 to ${parallelMax}, or 0 for one at a time`)
}

function unfit(why: string): SchedulerError {
  return new SchedulerError('REPLICA_UNFIT', why)
}
