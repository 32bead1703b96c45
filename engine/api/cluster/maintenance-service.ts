// The part of ClusterService that looks after what a shard has on disk.
// Owns: the checks, which nodes are asked.  Does not: touch a replica (cluster/node-calls.ts).

import type { NodeId } from '#base/brand'
import { drawHex } from '#base/prng'
import { metadataGroupId } from '#engine/cluster/metadata/topology'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { SchedNode } from '#engine/node/node'
import type { MessageOutputs } from '#proto'
import type { OperationService } from '../operations/operation-service.ts'
import type { CallContext, Handler } from '../request/status.ts'
import { checkRequestId } from '../request/validate.ts'
import { lookAt } from './cluster-view.ts'
import type { ScrubDetails } from './scrub-step.ts'

type Place = Pick<MessageOutputs['CompactShardRequest'], 'shardId' | 'nodeId' | 'requestId'>

export function upkeepHandlers(
  node: SchedNode,
  operations: OperationService,
): Readonly<Record<string, Handler>> {
  return {
    'ClusterService/CompactShard': (request) => compact(node, request),
    'ClusterService/ScrubShard': (request, call) => scrub({ node, operations }, request, call),
  }
}

/** To do it twice does no harm: there is nothing to remember a request by. */
async function compact(node: SchedNode, request: Place): Promise<object> {
  const nodes = await nodesOf(node, request)
  const ends = await Promise.allSettled(
    nodes.map((id) => node.cluster.compact(id as NodeId, request.shardId)),
  )
  const failed = nodes.flatMap((id, i) => {
    const end = ends[i]
    if (end?.status !== 'rejected') return []
    return [`node ${id}: ${end.reason instanceof Error ? end.reason.message : String(end.reason)}`]
  })
  if (failed.length > 0) {
    const rest = failed.length < nodes.length ? '; the others have done it' : ''
    throw new SchedulerError('OUTCOME_UNKNOWN', `${failed.join('; ')}${rest}`)
  }
  const indexes = ends.map((end) => (end.status === 'fulfilled' ? end.value.index : 0))
  return { compactedIndex: String(Math.min(...indexes)) }
}

/** The files of a node are those of all its shards: they are read as a whole. */
async function scrub(
  { node, operations }: { readonly node: SchedNode; readonly operations: OperationService },
  request: Place,
  call: CallContext,
): Promise<object> {
  const { shardId, requestId } = request
  const known = operations.begun(requestId, call)
  if (known !== undefined) return { operation: known }
  const nodes = await nodesOf(node, request)
  const details: ScrubDetails = { nodes, job: drawHex(node.doors.random, 9) }
  const what = `reads what shard ${shardId} has on disk, on node ${nodes.join(', ')}`
  return await operations.start(
    { kind: 'OPERATION_KIND_SCRUB', namespace: '', details: { ...details }, what },
    { reason: '', dryRun: false, maxAffected: '0', maxPerSecond: 0, requestId },
    call,
  )
}

/** The node that the request names, or all that have a replica. */
async function nodesOf(node: SchedNode, request: Place): Promise<readonly number[]> {
  const { shardId, nodeId } = request
  const { shards: count } = node.topology
  const v = new Violations()
  checkRequestId(v, request.requestId)
  if (shardId < 0 || shardId > count) {
    v.add('shard_id', `must be 0 (the directory) to ${count}`)
  }
  if (nodeId < 0) v.add('node_id', 'must be the id of a node, or 0 for each that has a replica')
  v.check()
  const { shards, directory } = await lookAt(node)
  const shard = shardId === metadataGroupId ? directory : shards[shardId - 1]
  const nodes = (shard?.replicas ?? []).map((replica) => replica.nodeId)
  if (nodeId === 0 && nodes.length > 0) return nodes
  if (nodes.includes(nodeId)) return [nodeId]
  const where = nodeId === 0 ? 'no node that answers has a' : `node ${nodeId} has no`
  throw new SchedulerError('REPLICA_UNFIT', `${where} replica of shard ${shardId}`)
}
