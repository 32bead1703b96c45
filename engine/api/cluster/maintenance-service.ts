// The storage maintenance methods of ClusterService: log compaction and scrubbing.

import { drawHex } from '#base/prng'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { findOperationByRequestId } from '../operations/operation-service.ts'
import type { Methods, RequestOf } from '../request/methods.ts'
import { checkRequestId } from '../request/validate.ts'
import { startAdminOperation } from '../service/admin-operation.ts'
import { messageOf } from '../service/errors.ts'
import { type ApiNode, type ClusterContext, replicaUnfitError } from './api-node.ts'
import { viewShard } from './cluster-view.ts'
import type { ScrubDetails } from '../operations/operation-details.ts'

export const maintenanceMethods: Methods<'ClusterService', ClusterContext> = {
  /** Compaction is idempotent, so the request id is not recorded. */
  async CompactShard({ node }, request) {
    const nodes = await resolveTargetNodes(node, request)
    const compact = (id: number) => node.cluster.call(id, 'compact', { group: request.shardId })
    const ends = await Promise.allSettled(nodes.map(compact))
    const failed = ends.flatMap((end, i) =>
      end.status === 'rejected' ? [`node ${nodes[i]}: ${messageOf(end.reason)}`] : [],
    )
    if (failed.length > 0) {
      const rest = failed.length < nodes.length ? '; the others have done it' : ''
      throw new SchedulerError('OUTCOME_UNKNOWN', `${failed.join('; ')}${rest}`)
    }
    const indexes = ends.map((end) => (end.status === 'fulfilled' ? end.value.index : 0))
    return { compactedIndex: String(Math.min(...indexes)) }
  },

  /** The shards of a node share their files, so each node is scrubbed as a whole. */
  async ScrubShard(context, request, call) {
    const known = findOperationByRequestId(context, request.requestId, call)
    if (known !== undefined) return { operation: known }
    const nodes = await resolveTargetNodes(context.node, request)
    const details = { nodes, job: drawHex(context.random, 9) } satisfies ScrubDetails
    const what = `reads what shard ${request.shardId} has on disk, on node ${nodes.join(', ')}`
    const kind = 'OPERATION_KIND_SCRUB'
    return await startAdminOperation(context, { kind, details, what }, request, call)
  },
}

/**
 * Validates the request and returns the node that it names, or else all nodes with a replica of the
 * shard.
 */
async function resolveTargetNodes(
  node: ApiNode,
  request: RequestOf<'CompactShard'>,
): Promise<number[]> {
  const { shardId, nodeId } = request
  const v = new Violations()
  checkRequestId(v, request.requestId)
  if (nodeId < 0) v.add('node_id', 'must be the id of a node, or 0 for each that has a replica')
  v.check()
  const nodes = (await viewShard(node, shardId)).replicas.map((replica) => replica.nodeId)
  if (nodeId === 0 && nodes.length > 0) return nodes
  if (nodes.includes(nodeId)) return [nodeId]
  const where = nodeId === 0 ? 'no node that answers has a' : `node ${nodeId} has no`
  throw replicaUnfitError(`${where} replica of shard ${shardId}`)
}
