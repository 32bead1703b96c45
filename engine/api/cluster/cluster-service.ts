// The methods of ClusterService that report the status of nodes and shards, transfer leaderships
// and drain nodes.

import { type NodeId, type RaftGroupId, nodeOf } from '#base/brand'
import { clusterPauseInForce } from '#engine/catalog/cluster-pause'
import {
  drainOf,
  getWantedMembers,
  hostOf,
  invitationOf,
  metadataGroupId,
} from '#engine/cluster/metadata/topology'
import { versionInForce } from '#engine/cluster/metadata/version-in-force'
import { SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import { apiLimits } from '#proto'
import {
  type Finding,
  type FindingKind,
  isReplicating,
  isVoter,
  raftGroupName,
} from '#proto/findings'
import { findActiveOperation, findOperationByRequestId } from '../operations/operation-service.ts'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkPaging } from '../request/paging.ts'
import { checkText } from '../request/policy-input.ts'
import { paginate } from '../request/resource-calls.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import { startAdminOperation } from '../service/admin-operation.ts'
import { runValidation } from '../service/checks.ts'
import { readClusterActivity, readNamespaceActivity } from './activity-view.ts'
import {
  type ApiNode,
  changeTopology,
  type ClusterContext,
  findNode,
  replicaUnfitError,
} from './api-node.ts'
import { sameDiskSubject } from './backup-health.ts'
import { listFindings } from './cluster-findings.ts'
import { type ShardView, viewCluster, viewNode, viewShard } from './cluster-view.ts'
import { compareStateHashes } from './compare-state-hashes.ts'
import { assessFaultTolerance } from './fault-tolerance.ts'
import type { UnversionedMap } from './shard-maps.ts'

/** Ids are padded to this length, so that page tokens sort numerically. */
const idDigits = 10

export const clusterMethods: Methods<'ClusterService', ClusterContext> = {
  async GetClusterStatus({ node }, { omitShards }) {
    const state = node.topology
    const view = await viewCluster(node)
    const { nodes, groups } = view
    const findings = listFindings(node, view)
    const select = (...kinds: FindingKind[]) => findings.filter(({ kind }) => kinds.includes(kind))
    const listMessages = (kind: FindingKind) => select(kind).map(({ message }) => message)
    const lacks = groups.flatMap((group) => describeMissingVoters(node, group))
    const isDegraded = lacks.length > 0 || select('NODE_DOWN', 'REPLICAS_UNPLACED').length > 0
    // A stopping node is not ready either, but it still knows the cluster's health.
    const isServed = (node.isReady || node.isShuttingDown) && select('NO_MAJORITY').length === 0
    // A node whose link or clock fails replicates well, but only while all others are there.
    const ailments = select('NODE_SICK', 'NODE_STOPPING', 'MEMORY_SHORT')
    const sick = new Set(ailments.flatMap((one) => (one.blocksRestart ? one.nodeId : [])))
    const living = new Set(nodes.flatMap(({ nodeId, alive }) => (alive ? nodeId : [])))
    const pause = clusterPauseInForce(node.resources.table, node.quorumBoundedClock.wallMs())
    return {
      clusterId: state.clusterName,
      clusterVersion: versionInForce(state, node.resources.table).version,
      answeringNodeId: node.self,
      answerTime: toTimestamp(node.clock.wallMs()),
      health: `CLUSTER_HEALTH_${isServed ? (isDegraded ? 'DEGRADED' : 'OK') : 'UNAVAILABLE'}`,
      findings: findings.map(findingToWire),
      warnings: [...findings.flatMap(({ warnings }) => warnings), ...lacks],
      accessWarnings: listMessages('ACCESS'),
      // Monitors expect this list to be empty while backups succeed.
      backupWarnings: select('BACKUPS').flatMap((one) =>
        one.subject === sameDiskSubject ? [] : one.message,
      ),
      placementWarnings: listMessages('PLACEMENT'),
      faultTolerance: assessFaultTolerance({
        members: state.nodes
          .filter(({ id }) => invitationOf(state, id) === undefined)
          .map((one) => ({ ...one, machine: hostOf(one), isAlive: living.has(one.id) })),
        voters: groups.map(({ replicas }) =>
          replicas
            .filter(isVoter)
            .map((one) => ({ ...one, counts: isReplicating(one) && !sick.has(one.nodeId) })),
        ),
        replicationFactor: state.replicationFactor,
      }),
      paused: pause !== null,
      pause,
      shardCount: state.shards,
      replicationFactor: state.replicationFactor,
      nodes,
      shards: omitShards ? [] : groups.slice(1),
      directory: groups[metadataGroupId] ?? null,
    }
  },

  GetActivity: ({ node }, { since }) => readClusterActivity(node, timestampMs(since) ?? 0),

  GetNamespaceActivity({ node, view }, request) {
    const namespace = runValidation((v) => checkNamespace(v, 'namespace', request.namespace))
    // Hide activity from before the namespace was created. It belongs to a deleted namespace with
    // the same name, and so to another tenant.
    const createdAtMs = view.namespace(namespace)?.record?.createdMs ?? 0
    const sinceMs = Math.max(createdAtMs, timestampMs(request.since) ?? 0)
    return readNamespaceActivity(node, namespace, sinceMs)
  },

  async ListNodes({ node }, request) {
    const paging = runValidation((v) => checkPaging(v, request))
    const page = paginate((await viewCluster(node)).nodes, paging, ({ nodeId }) =>
      toSortKey(nodeId),
    )
    return { nodes: page.items, nextPageToken: page.nextPageToken }
  },

  async GetNode({ node }, { nodeId }) {
    checkNodeId(node, nodeId)
    const { nodes, groups } = await viewCluster(node)
    const shards = groups
      .map((shard) => ({ ...shard, replicas: shard.replicas.filter((r) => r.nodeId === nodeId) }))
      .filter(({ replicas }) => replicas.length > 0)
    return { node: nodes.find((one) => one.nodeId === nodeId) ?? null, shards }
  },

  async ListShards({ node }, request) {
    const paging = runValidation((v) => checkPaging(v, request))
    const { nodeId, onlyUnhealthy } = request
    if (nodeId !== 0) checkNodeId(node, nodeId)
    const found = (await viewCluster(node)).groups
      .filter(({ replicas }) => nodeId === 0 || replicas.some((one) => one.nodeId === nodeId))
      .filter((shard) => !onlyUnhealthy || isUnhealthy(shard))
    const page = paginate(found, paging, ({ shardId }) => toSortKey(shardId))
    return { shards: page.items, nextPageToken: page.nextPageToken }
  },

  GetShard: async ({ node }, { shardId }) => ({ shard: await viewShard(node, shardId) }),

  async CompareShardDigests({ node }, { shardId }) {
    if (shardId === metadataGroupId) {
      throw invalid('shard_id', 'must be 1 or higher: the metadata group has no state hash')
    }
    return await compareStateHashes(node, shardId, (await viewShard(node, shardId)).replicas)
  },

  async TransferLeader({ node }, { shardId, targetNodeId, requestId }, call) {
    runValidation((v) => checkRequestId(v, requestId))
    const shard = await viewShard(node, shardId)
    if (targetNodeId !== 0) checkNodeId(node, targetNodeId)
    const target = targetNodeId || chooseTransferTarget(node, shard)
    if (target !== shard.leaderNodeId) await transferLeadership(node, shard, target, call)
    return { shard: await viewShard(node, shardId) }
  },

  async DrainNode(context, { nodeId, reason, requestId }, call) {
    const { node } = context
    const v = new Violations()
    checkRequestId(v, requestId)
    checkText({ v, field: 'reason' }, reason, apiLimits.reasonCharsMax)
    v.check()
    checkNodeId(node, nodeId)
    if (node.topology.nodes.length === 1) {
      throw replicaUnfitError(
        `node ${nodeId} is the only one, so none can take its leaderships: just stop it`,
      )
    }
    const known = findOperationByRequestId(context, requestId, call)
    if (known !== undefined) return { operation: known }
    const drain = { node: nodeId, reason, sinceMs: node.clock.wallMs() }
    await changeTopology(node, { type: 'SetDrain', node: nodeId, drain }, call)
    const kind = 'OPERATION_KIND_DRAIN_NODE'
    const active = findActiveOperation(context, kind, ({ details }) => details['node'] === nodeId)
    if (active !== undefined) return { operation: active }
    const details = { node: nodeId }
    const what = `moves the leaderships of node ${nodeId} to others`
    return await startAdminOperation(context, { kind, details, what }, { requestId, reason }, call)
  },

  async UndrainNode({ node }, { nodeId, requestId }, call) {
    runValidation((v) => checkRequestId(v, requestId))
    checkNodeId(node, nodeId)
    await changeTopology(node, { type: 'SetDrain', node: nodeId, drain: undefined }, call)
    return { node: await viewNode(node, nodeId) }
  },
}

function findingToWire({ kind, severity, ...finding }: Finding) {
  const { nodeId, shardIds, subject, message, blocksRestart, check } = finding
  const rest = { nodeId, shardIds, subject, message, blocksRestart, check }
  return { kind: `FINDING_KIND_${kind}`, severity: `ALERT_SEVERITY_${severity}`, ...rest } as const
}

function describeMissingVoters({ topology }: ApiNode, shard: ShardView): string[] {
  const wanted = getWantedMembers(topology, shard.shardId as RaftGroupId).voters.length
  const missing = wanted - shard.replicas.filter((one) => isVoter(one) && isReplicating(one)).length
  if (!shard.available || missing <= 0) return []
  return [`${raftGroupName(shard.shardId)} lacks ${missing} of its voting replicas`]
}

async function transferLeadership(
  node: ApiNode,
  shard: ShardView,
  target: number,
  call: CallContext,
) {
  const { shardId, leaderNodeId: leader, replicas } = shard
  const name = raftGroupName(shardId)
  if (leader === 0) throw new SchedulerError('NO_LEADER', `${name} has no leader at the moment`)
  const replica = replicas.find(({ nodeId }) => nodeId === target)
  const refusal = (why: string) => replicaUnfitError(`node ${target} can not lead ${name}: ${why}`)
  if (replica === undefined) throw refusal('it has no replica of it')
  if (replica.role !== 'REPLICA_ROLE_FOLLOWER') throw refusal('its replica does not vote yet')
  if (!replica.alive) throw refusal('it does not answer')
  if (drainOf(node.topology, target) !== undefined) throw refusal('it is drained')
  // Make the target the shard's preferred leader first. Otherwise the leadership would soon return
  // to the previously preferred node.
  const preference = { type: 'PreferLeader', group: shardId, node: target } as const
  if (shardId !== metadataGroupId) await node.resources.propose(preference, call.timeoutMs)
  const answer = await node.cluster.call(leader, 'transfer', { group: shardId, target })
  if (answer.leader === target) return
  const now = answer.leader === 0 ? 'it has no leader at the moment' : `node ${answer.leader} leads`
  throw new SchedulerError(
    'RESOURCE_BUSY',
    `the leadership of ${name} did not reach node ${target} in time: ${now}. It is preferred ` +
      'there now and goes there when its replica has caught up',
  )
}

/**
 * Returns the shard's preferred leader if it can lead, and otherwise the most up-to-date follower.
 */
function chooseTransferTarget(
  node: ApiNode,
  { shardId, leaderNodeId, replicas }: ShardView,
): number {
  const isFit = (id: number) => node.isAlive(id) && drainOf(node.topology, id) === undefined
  const preferred = node.topology.placement[shardId - 1]?.[0]
  if (preferred !== undefined && isFit(preferred)) return preferred
  const [best] = replicas
    .filter(({ nodeId, role, alive }) => alive && role === 'REPLICA_ROLE_FOLLOWER' && isFit(nodeId))
    .sort((a, b) => Number(b.matchIndex) - Number(a.matchIndex))
  return best?.nodeId ?? leaderNodeId
}

function checkNodeId(node: ApiNode, id: number): void {
  if (id <= 0) throw invalid('node_id', 'is required; `schedctl node list` shows the nodes')
  findNode(node, id)
}

const toSortKey = (id: number): string => String(id).padStart(idDigits, '0')

function isUnhealthy({ available, wellPlaced, replicas }: ShardView): boolean {
  return !available || !wellPlaced || !replicas.every(isReplicating)
}

/** Builds the map of shards to their leaders and replicas, as far as this node knows them. */
export function shardMap(node: ApiNode): UnversionedMap {
  const state = node.topology
  const routes = state.placement.map((nodes, position) => {
    const status = node.shards.shards.get((position + 1) as RaftGroupId)?.local.handle.status()
    return {
      shardId: position + 1,
      leaderNodeId: nodeOf(status?.leader ?? 0),
      term: String(status?.term ?? 0),
      replicaNodeIds: nodes,
    }
  })
  const nodes = state.nodes.map(({ id, client, zone }) => {
    const standsAside =
      id === node.self ? node.health.aside.isAside : node.peers.isAside(id as NodeId)
    return { nodeId: id, clientAddress: client, zone, alive: node.isAlive(id), standsAside }
  })
  return { shardCount: state.shards, routes, nodes, clusterId: state.clusterName }
}
