// Implements RecoverCluster, the forced recovery after a majority has been lost for good. It
// previews the data loss and sends each surviving node an order that says which replicas to keep
// and which to discard. The nodes carry out their orders when they restart (cluster/recovery).

import type { RaftGroupId, NodeId } from '#base/brand'
import type { AbandonedNode } from '#engine/cluster/metadata/recovery'
import { admissionOf, invitationOf, metadataGroupId } from '#engine/cluster/metadata/topology'
import type { RecoveryOrder } from '#engine/cluster/recovery/recovery-order'
import { type PlannedRecovery, planRecovery } from '#engine/cluster/recovery/recovery-plan'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import type { Methods } from '../request/methods.ts'
import { checkRequestId } from '../request/validate.ts'
import { type ApiNode, type ClusterContext, replicaUnfitError } from './api-node.ts'
import { collectReports, type NodeReports } from './node-reports.ts'

export const recoveryMethods: Methods<'ClusterService', ClusterContext> = {
  async RecoverCluster({ node }, request) {
    const { lostNodeIds, dryRun, acceptLoss } = request
    const v = new Violations()
    checkRequestId(v, request.requestId)
    const { nodes } = node.topology
    const strangers = lostNodeIds.filter((id) => !nodes.some((each) => each.id === id))
    if (lostNodeIds.length === 0) v.add('lost_node_ids', 'must name the permanently lost nodes')
    if (strangers.length > 0) v.add('lost_node_ids', `there is no node ${strangers.join(', ')}`)
    if (!dryRun && !acceptLoss) {
      v.add(
        'accept_loss',
        'must be true: data that only the lost nodes had is gone; preview it with dry_run',
      )
    }
    v.check()
    const reports = await collectSurvivorReports(node, lostNodeIds)
    const planned = planRecovery({ state: node.topology, lost: lostNodeIds, reports })
    if (planned.length === 0) {
      throw replicaUnfitError(
        'every shard has a majority without these nodes, and loses nothing: take them out by ' +
          '"schedctl node remove --force"',
      )
    }
    if (!dryRun) await sendRecoveryOrders(node, planned, lostNodeIds, reports)
    return { groups: planned.map((one) => toWire(one, lostNodeIds)) }
  },
}

/**
 * Collects the status reports of the surviving nodes. Throws if a node that is named as lost
 * answers, or if any other node does not.
 */
async function collectSurvivorReports(
  node: ApiNode,
  lost: readonly number[],
): Promise<NodeReports> {
  const alive = lost.filter((id) => node.isAlive(id))
  if (alive.length > 0) {
    throw replicaUnfitError(
      `node ${alive.join(', ')} answers, and is not lost: stop it, or leave it out`,
    )
  }
  const ids = node.topology.nodes.map(({ id }) => id)
  const survivors = ids.filter((id) => !lost.includes(id) && !invitationOf(node.topology, id))
  const reports = await collectReports(node, survivors)
  const silent = survivors.filter((id) => !reports.has(id))
  if (silent.length === 0) return reports
  throw replicaUnfitError(
    `node ${silent.join(', ')} does not answer, and may have the newest data: start it, or ` +
      'name it among the lost ones if it never comes back',
  )
}

async function sendRecoveryOrders(
  node: ApiNode,
  planned: readonly PlannedRecovery[],
  lostIds: readonly number[],
  reports: NodeReports,
): Promise<void> {
  const lost = lostIds.map((id): AbandonedNode => {
    return { node: id, incarnation: admissionOf(node.topology, id)?.incarnation ?? 0 }
  })
  const lasts = [...reports.values()].flatMap(({ groups }) => groups.map(({ last }) => last))
  const emptyAfter = Math.max(0, ...lasts)
  const orders = new Map<NodeId, RecoveryOrder>()
  for (const id of reports.keys()) {
    const keep = planned
      .filter((one) => one.node === id)
      .map(({ group, number, isEmpty }) => {
        return { group: group as RaftGroupId, number, ...(isEmpty ? { emptyAfter } : {}) }
      })
    const leave = planned.filter(({ others }) => others.includes(id)).map(({ group }) => group)
    if (keep.length + leave.length === 0) continue
    orders.set(id as NodeId, { keep, leave: leave as RaftGroupId[], lost })
  }
  // Every node stores its order before any node restarts. Otherwise one node could discard its
  // replica although the node with the replica to keep never received its order.
  try {
    for (const [id, one] of orders) await node.cluster.call(id, 'recover', { order: one })
  } catch (error) {
    for (const id of orders.keys()) await node.cluster.tryCall(id, 'recover', {})
    throw error
  }
  for (const id of orders.keys()) await node.cluster.call(id, 'restart', {})
}

function toWire(planned: PlannedRecovery, lost: readonly number[]): Output<'RecoveredShard'> {
  const { group, node, isEmpty, last, clockMs, others } = planned
  return {
    shardId: group,
    nodeId: node,
    empty: isEmpty,
    lastIndex: String(last),
    lastTime: toTimestamp(clockMs),
    rebuiltNodeIds: others,
    loss: describeLoss(planned, lost),
  }
}

function describeLoss({ group, isEmpty, last }: PlannedRecovery, lost: readonly number[]): string {
  const nodes = `node ${lost.join(', ')}`
  if (isEmpty) return 'everything: no replica is left, and it begins empty'
  const what =
    group === metadataGroupId
      ? 'changes of queues, namespaces, secrets and the like'
      : 'tasks, changes and results'
  return `${what} that ${nodes} acknowledged after entry ${last}, if any`
}
