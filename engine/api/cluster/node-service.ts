// The membership methods of ClusterService: add, update and remove nodes.

import { drawHex } from '#base/prng'
import { hashJoinToken } from '#engine/cluster/membership/admission-handler'
import { isKnown } from '#engine/cluster/metadata/feature-levels'
import { sharesAddress } from '#engine/cluster/metadata/moves'
import { chooseReplacement } from '#engine/cluster/metadata/rebalance'
import { type ClusterNode, invitationOf, type Topology } from '#engine/cluster/metadata/topology'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { findActiveOperation, findOperationByRequestId } from '../operations/operation-service.ts'
import type { Methods } from '../request/methods.ts'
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
import { isVoter, raftGroupName } from '#proto/findings'
import { viewCluster, viewNode } from './cluster-view.ts'
import { checkNode, mergeNodeUpdate } from './node-input.ts'

/** A node that was added with AddNode has to start and join within this time. */
export const invitationMs = 3_600_000
const tokenBytes = 24

export const nodeMethods: Methods<'ClusterService', ClusterContext> = {
  async AddNode({ node, clock, random }, request, call) {
    const v = new Violations()
    checkRequestId(v, request.requestId)
    await node.resources.refresh(call.timeoutMs)
    const joinToken = `join-${drawHex(random, tokenBytes)}`
    const untilMs = clock.wallMs() + invitationMs
    const wanted = request.node?.nodeId ?? 0
    const isNewId = wanted === 0 && isKnown(node.metadata.levels, 'newNodeId')
    // Concurrent requests choose the same free id. Those that lose the race retry with the next
    // one.
    for (;;) {
      const added = checkNode(v, request.node, wanted || nextId(node.topology))
      v.check()
      const invitation = { node: added.id, secretHash: hashJoinToken(joinToken), untilMs }
      const command = { type: 'AddNode', node: added, invitation } as const
      const outcome = await changeTopology(node, isNewId ? { ...command, isNewId } : command, call)
      if (outcome !== 'refused') return { node: await viewNode(node, added.id), joinToken }
      assertUniqueAddresses(node.topology, added)
      // If a node with this id and these addresses exists, an earlier try of this request added it.
      const isRepeated = node.topology.nodes.some((other) => sharesAddress(other, added))
      if (wanted === 0 && !isRepeated && nextId(node.topology) > added.id) continue
      const remedy = 'leave node_id out for the next free one'
      const why = `the id ${added.id} is taken, or was before; ${remedy}`
      throw new SchedulerError('RESOURCE_EXISTS', why)
    }
  },

  async UpdateNode({ node }, request, call) {
    const v = new Violations()
    checkRequestId(v, request.requestId)
    await node.resources.refresh(call.timeoutMs)
    const current = findNode(node, request.node?.nodeId ?? 0)
    const updated = checkNode(v, mergeNodeUpdate(v, current, request), current.id)
    v.check()
    assertUniqueAddresses(node.topology, updated)
    await changeTopology(node, { type: 'PutNode', node: updated }, call)
    return { node: await viewNode(node, current.id) }
  },

  async RemoveNode(context, { nodeId, force, requestId }, call) {
    const { node, clock } = context
    runValidation((v) => checkRequestId(v, requestId))
    const known = findOperationByRequestId(context, requestId, call)
    if (known !== undefined) return { operation: known }
    await node.resources.refresh(call.timeoutMs)
    const { id } = findNode(node, nodeId)
    const kind = 'OPERATION_KIND_REMOVE_NODE'
    const active = findActiveOperation(context, kind, ({ details }) => details['node'] === id)
    if (active !== undefined) return { operation: active }
    await assertRemovable(node, id, force)
    if (invitationOf(node.topology, id) === undefined) {
      const reason = 'it is being removed'
      const drain = { node: id, reason, sinceMs: clock.wallMs(), leaves: true } as const
      await node.resources.propose({ type: 'SetDrain', node: id, drain }, call.timeoutMs)
    }
    const details = { node: id, force }
    const what = `moves the replicas of node ${id} to others and takes it out`
    return await startAdminOperation(context, { kind, details, what }, { requestId }, call)
  },
}

/** Refuses a removal that could not finish, before any replica moves. */
async function assertRemovable(node: ApiNode, id: number, force: boolean): Promise<void> {
  const state = node.topology
  const others = state.nodes.filter((other) => other.id !== id && buildFitnessCheck(node)(other.id))
  const isEmpty = !state.placement.some((nodes) => nodes.includes(id))
  if (isEmpty && others.length > 0) return
  if (!force && others.length < state.replicationFactor) {
    throw replicaUnfitError(
      `without node ${id} there are ${others.length} nodes that can take replicas, and each ` +
        `shard needs ${state.replicationFactor}: add a node first, or undrain one`,
    )
  }
  if (!force) assertHasSuccessors(node, id)
  for (const { shardId, replicas } of (await viewCluster(node)).groups) {
    const voting = replicas.filter(isVoter)
    const living = voting.filter(({ nodeId, alive }) => alive && nodeId !== id)
    if (!voting.some(({ nodeId }) => nodeId === id) || 2 * living.length > voting.length) continue
    // A live node still counts towards the quorum that hands over its replica.
    if (!force && voting.some(({ nodeId, alive }) => nodeId === id && alive)) continue
    const remedy = 'bring others of its nodes back first'
    throw replicaUnfitError(
      `${raftGroupName(shardId)} has no majority without node ${id}: ${remedy}`,
    )
  }
}

/**
 * Throws unless every replica of the node can move to another node. Counting nodes is not enough,
 * because a machine may hold only one replica of a shard (TOPOLOGY-19).
 */
function assertHasSuccessors(node: ApiNode, from: number): void {
  // Ignore the replicas that are being removed, since their nodes will become available.
  const state = { ...node.topology, leaving: [] }
  for (const [position, nodes] of state.placement.entries()) {
    const raftGroup = position + 1
    if (!nodes.includes(from) || nodes.length > state.replicationFactor) continue
    if (chooseReplacement(state, { group: raftGroup, from }, buildFitnessCheck(node)) !== undefined)
      continue
    throw replicaUnfitError(
      `every other machine has a replica of shard ${raftGroup} already: ` +
        `add a node on a new machine or on that of node ${from} first`,
    )
  }
}

/** Node ids are never reused. */
function nextId({ nodes, formerNodes = [] }: Topology): number {
  return Math.max(0, ...nodes.map(({ id }) => id), ...formerNodes) + 1
}

function assertUniqueAddresses(state: Topology, node: ClusterNode): void {
  const other = state.nodes.find((each) => each.id !== node.id && sharesAddress(each, node))
  if (other === undefined) return
  const why = `an address of node ${other.id} is used twice; each node needs its own`
  throw new SchedulerError('RESOURCE_EXISTS', why)
}
