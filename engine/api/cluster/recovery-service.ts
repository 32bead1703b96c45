// ClusterService/RecoverCluster: goes on without a majority that is lost for good.
// Owns: the checks, what people are told beforehand, and giving the orders.  Does not: choose who
// goes on (recovery-plan.ts), or do it (force-recovery.ts, when the nodes start again).

import type { GroupId, NodeId } from '#base/brand'
import { invitationOf } from '#engine/cluster/metadata/moves'
import type { GivenUp } from '#engine/cluster/metadata/recovery'
import { admissionOf, metadataGroupId } from '#engine/cluster/metadata/topology'
import type { NodeReport } from '#engine/cluster/node-status'
import type { RecoveryOrder } from '#engine/cluster/recovery/recovery-order'
import { type PlannedRecovery, planRecovery } from '#engine/cluster/recovery/recovery-plan'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { SchedNode } from '#engine/node/node'
import type { MessageOutputs } from '#proto'
import type { Handler } from '../request/status.ts'
import { checkRequestId } from '../request/validate.ts'

export function recoveryHandlers(node: SchedNode): Readonly<Record<string, Handler>> {
  return { 'ClusterService/RecoverCluster': (request) => recover(node, request) }
}

async function recover(
  node: SchedNode,
  request: MessageOutputs['RecoverClusterRequest'],
): Promise<object> {
  const { lostNodeIds, dryRun, acceptLoss } = request
  const v = new Violations()
  checkRequestId(v, request.requestId)
  const { nodes } = node.topology
  const strangers = lostNodeIds.filter((id) => !nodes.some((each) => each.id === id))
  if (lostNodeIds.length === 0) v.add('lost_node_ids', 'name the nodes that never come back')
  if (strangers.length > 0) v.add('lost_node_ids', `there is no node ${strangers.join(', ')}`)
  if (!dryRun && !acceptLoss) {
    v.add('accept_loss', 'must be true: what only the lost nodes knew is gone; see it by dry_run')
  }
  v.check()
  const facts = await factsOfTheLeft(node, lostNodeIds)
  const planned = planRecovery({ state: node.topology, lost: lostNodeIds, facts })
  if (planned.length === 0) {
    throw unfit(
      'every shard has a majority without these nodes, and loses nothing: take them out by ' +
        '"schedctl node remove --force"',
    )
  }
  if (!dryRun) await order(node, planned, { lost: lostNodeIds, facts })
  return { groups: planned.map((one) => toWire(one, lostNodeIds)) }
}

/** Throws if somebody lives who is said to be lost, or is silent who is not. */
async function factsOfTheLeft(
  node: SchedNode,
  lost: readonly number[],
): Promise<ReadonlyMap<number, NodeReport>> {
  const alive = lost.filter((id) => node.isAlive(id as NodeId))
  if (alive.length > 0) {
    throw unfit(`node ${alive.join(', ')} answers, and is not lost: stop it, or leave it out`)
  }
  const facts = new Map<number, NodeReport>()
  const state = node.topology
  const meant = state.nodes.filter(({ id }) => {
    return !lost.includes(id) && invitationOf(state, id) === undefined
  })
  await Promise.all(
    meant.map(async ({ id }) => {
      const told = await node.cluster.facts(id as NodeId)
      if (told !== undefined) facts.set(id, told)
    }),
  )
  const silent = meant.filter(({ id }) => !facts.has(id)).map(({ id }) => id)
  if (silent.length === 0) return facts
  throw unfit(
    `node ${silent.join(', ')} does not answer, and may know more than the others: start it, or ` +
      'name it among the lost ones if it never comes back',
  )
}

async function order(
  node: SchedNode,
  planned: readonly PlannedRecovery[],
  known: { readonly lost: readonly number[]; readonly facts: ReadonlyMap<number, NodeReport> },
): Promise<void> {
  const lost = known.lost.map((id): GivenUp => {
    return { node: id, incarnation: admissionOf(node.topology, id)?.incarnation ?? 0 }
  })
  const lasts = [...known.facts.values()].flatMap(({ groups }) => groups.map(({ last }) => last))
  const emptyAfter = Math.max(0, ...lasts)
  const orders = new Map<NodeId, RecoveryOrder>()
  for (const id of known.facts.keys()) {
    const keep = planned
      .filter((one) => one.node === id)
      .map(({ group, number, isEmpty }) => {
        return { group: group as GroupId, number, ...(isEmpty ? { emptyAfter } : {}) }
      })
    const leave = planned.filter(({ others }) => others.includes(id)).map(({ group }) => group)
    if (keep.length + leave.length === 0) continue
    orders.set(id as NodeId, { keep, leave: leave as GroupId[], lost })
  }
  // All of them know what to do before the first one begins: nobody gives up what it has while
  // somebody who is to go on could not be told.
  try {
    for (const [id, one] of orders) await node.cluster.orderRecovery(id, one)
  } catch (error) {
    for (const id of orders.keys()) await node.cluster.orderRecovery(id, undefined).catch(() => {})
    throw error
  }
  for (const id of orders.keys()) await node.cluster.restart(id)
}

function toWire(planned: PlannedRecovery, lost: readonly number[]): object {
  const { group, node, isEmpty, last, clockMs, others } = planned
  return {
    shardId: group,
    nodeId: node,
    empty: isEmpty,
    lastIndex: String(last),
    lastTime: clockMs === 0 ? null : toTimestamp(clockMs),
    rebuiltNodeIds: others,
    loss: lossOf(planned, lost),
  }
}

/** For people. */
function lossOf({ group, isEmpty, last }: PlannedRecovery, lost: readonly number[]): string {
  const nodes = `node ${lost.join(', ')}`
  if (isEmpty) return 'everything: no replica is left, and it begins empty'
  const what =
    group === metadataGroupId
      ? 'changes of queues, namespaces, secrets and the like'
      : 'tasks, changes and results'
  return `${what} that ${nodes} acknowledged after entry ${last}, if any`
}

const unfit = (why: string): SchedulerError => new SchedulerError('REPLICA_UNFIT', why)
