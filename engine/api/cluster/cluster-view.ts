// Assembles the cluster's nodes and shards from the status reports of all nodes. Facts about a
// Raft group come from its leader, and facts about a node come from that node. Heartbeats supply
// the rest.

import { type RaftGroupId, memberId, type NodeId } from '#base/brand'
import { isStillChanging } from '#engine/cluster/metadata/raft-group-status'
import {
  clockLagMs,
  type RaftGroupReport,
  type MemberReport,
} from '#engine/cluster/metadata/node-status'
import {
  type ClusterNode,
  drainOf,
  invitationOf,
  machineCount,
  metadataGroupId,
  nodesOfShard,
  getMemberNumber,
  type Topology,
  getWantedMembers,
} from '#engine/cluster/metadata/topology'
import { version } from '#engine/kernel/version'
import { invalid } from '#engine/kernel/violations'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import type { Duration__Output } from '#proto'
import { isVoter } from '#proto/findings'
import { computeWantedFreeBytes } from '#storage'
import type { ApiNode } from './api-node.ts'
import { type ClockOffsets, compareClocks } from './clock-offsets.ts'
import { collectAllReports, type NodeReports } from './node-reports.ts'
import { toTransferMessage } from '../operations/transfer-view.ts'

export type NodeView = Output<'Node'>
export type ShardView = Output<'Shard'>
export type ReplicaView = Output<'Replica'>

export interface ClusterView {
  readonly nodes: readonly NodeView[]
  /** The Raft groups, indexed by id. The metadata group comes first, followed by the shards. */
  readonly groups: readonly ShardView[]
  readonly reports: NodeReports
}

export async function viewCluster(node: ApiNode): Promise<ClusterView> {
  const state = node.topology
  const seen = await observe(node)
  const ids = [metadataGroupId, ...state.placement.map((_, i) => (i + 1) as RaftGroupId)]
  const raftGroups = ids.map((raftGroup) => buildShardView(node, seen, raftGroup))
  const nodes = state.nodes.map((one) => buildNodeView(node, one, seen, raftGroups))
  return { nodes, groups: raftGroups, reports: seen.reports }
}

export async function viewNode(node: ApiNode, id: number): Promise<NodeView | null> {
  return (await viewCluster(node)).nodes.find(({ nodeId }) => nodeId === id) ?? null
}

export async function viewShard(node: ApiNode, id: number): Promise<ShardView> {
  const { shards } = node.topology
  if (id >= 0 && id <= shards) return buildShardView(node, await observe(node), id as RaftGroupId)
  throw invalid('shard_id', `must be 0 (the metadata group) to ${shards}`)
}

/** What the answering node has found out for one view. */
interface Observations {
  readonly reports: NodeReports
  readonly clocks: ClockOffsets
  /** Returns whether a node answers this one, directly or through a peer. */
  readonly isAlive: (id: number) => boolean
}

async function observe(node: ApiNode): Promise<Observations> {
  // Most reports describe this moment, even if waiting for a late one takes seconds.
  const living = new Set<number>(node.nodeIds().filter((id) => node.isAlive(id)))
  const reports = await collectAllReports(node)
  const peers = node.clocks.peers().filter((peer) => node.nodeIds().includes(peer.node))
  const hasWrongClock = (id: number): boolean =>
    reports.get(id)?.findings?.some(({ subject }) => subject === 'clock') === true
  return {
    reports,
    clocks: compareClocks(node.self, peers, hasWrongClock),
    isAlive: (id) => reports.has(id) || living.has(id),
  }
}

// ----------------------------------------------------------------------------------------- nodes

function buildNodeView(
  node: ApiNode,
  { id, zone, name, host, labels, client, peer: peerAddress, admin }: ClusterNode,
  seen: Observations,
  raftGroups: readonly ShardView[],
): NodeView {
  const { self, clock, clocks, peers, topology: state } = node
  const own = id === self
  const report = seen.reports.get(id)
  const offset = seen.clocks.byNode.get(id)
  const peer = peers.get(id as NodeId)
  const sample = clocks.peers().find((each) => each.node === id)
  const wallMs = clock.wallMs()
  const heardMs = own ? wallMs : peer && wallMs - (clock.monotonicMs() - peer.lastSeenMs)
  const led = raftGroups.filter(({ leaderNodeId }) => leaderNodeId === id)
  return {
    nodeId: id,
    name: name ?? '',
    zone,
    host: host ?? '',
    labels: labels ?? {},
    clientAddress: client,
    peerAddress,
    adminAddress: admin,
    version: own ? version : (peers.failureOf(id as NodeId)?.version ?? peer?.version ?? ''),
    alive: seen.isAlive(id),
    state: nodeState(state, id, led.length > 0),
    clockOffset: offset === undefined ? null : toSignedDuration(offset.offsetMs),
    clockError: offset === undefined ? null : toDuration(Math.ceil(offset.errorMs)),
    lastSeenTime: heardMs === undefined ? null : toTimestamp(Math.round(heardMs)),
    startTime: toTimestamp(report?.startedMs ?? 0),
    replicaCount: state.placement.filter((nodes) => nodes.includes(id)).length,
    leaderCount: led.filter(({ shardId }) => shardId !== metadataGroupId).length,
    diskUsedBytes: String(report?.diskUsedBytes ?? 0),
    diskFreeBytes: String(report?.diskFreeBytes ?? 0),
    diskWantedFreeBytes: String(computeWantedFreeBytes(report?.diskUsedBytes ?? 0)),
    diskFull: report?.isDiskFull === true,
    withdrawn: report?.isWithdrawn === true,
    memoryBytes: String(report?.memoryBytes ?? 0),
    fsyncP99: toPreciseDuration(report?.writeP99Ms),
    roundTrip: toPreciseDuration(sample?.roundTripMs),
    tzdataVersion: report?.tzdataVersion ?? '',
    warnings: report?.warnings ?? [],
    attemptCount: report?.attempts?.running ?? 0,
    attemptsForOthers: report?.attempts?.forOthers ?? 0,
    attemptSlots: report?.attempts?.slots ?? 0,
    threadUtilization: report?.load?.utilization ?? 0,
    inPeak: report?.load?.isPeak === true,
    postponedWork: report?.load?.debt ?? 0,
  }
}

function nodeState(state: Topology, node: number, leads: boolean): NodeView['state'] {
  if (invitationOf(state, node) !== undefined) return 'NODE_STATE_JOINING'
  const drain = drainOf(state, node)
  if (drain === undefined) return 'NODE_STATE_ACTIVE'
  if (drain.leaves === true) return 'NODE_STATE_LEAVING'
  return leads ? 'NODE_STATE_DRAINING' : 'NODE_STATE_DRAINED'
}

// ---------------------------------------------------------------------------------------- shards

/**
 * Describes a Raft group from its leader's report. If there is no leader, the replica with the
 * highest term is used.
 */
function buildShardView(node: ApiNode, seen: Observations, raftGroup: RaftGroupId): ShardView {
  const { reports, clocks } = seen
  const state = node.topology
  const ofRaftGroup = [...reports].flatMap(([id, { groups }]) =>
    groups.filter((each) => each.group === raftGroup).map((each) => ({ ...each, id })),
  )
  ofRaftGroup.sort((a, b) => b.term - a.term || Number(b.leads) - Number(a.leads))
  const best = ofRaftGroup.find(({ leads }) => leads) ?? ofRaftGroup[0]
  // A late report is no outage. The followers know whether that node still leads them.
  const isLate = (id: number): boolean => seen.isAlive(id) && !reports.has(id)
  const leader = best?.leads ? best.id : best && isLate(best.leader) ? best.leader : 0
  const replicas = buildReplicaViews(node, reports, raftGroup, best)
  const voting = replicas.filter(isVoter)
  const living = voting.filter(({ alive, nodeId }) => alive || isLate(nodeId))
  const isUnknown = replicas.length > 0 && replicas.every(({ nodeId }) => isLate(nodeId))
  const tasks = best?.tasks
  const medianWallMs = node.clock.wallMs() + clocks.correctionMs
  return {
    shardId: raftGroup,
    leaderNodeId: leader,
    term: String(best?.term ?? 0),
    commitIndex: String(best?.commit ?? 0),
    appliedIndex: String(best?.applied ?? 0),
    stateBytes: String(best?.stateBytes ?? 0),
    available: isUnknown || (leader !== 0 && 2 * living.length > voting.length),
    wellPlaced: isWellPlaced(state, raftGroup),
    membershipChanging: isStillChanging(
      best,
      ofRaftGroup.map((each) => ({ id: each.id, report: each })),
    ),
    replicas,
    clockTime: toTimestamp(tasks?.clockMs ?? 0),
    liveTaskCount: String(tasks?.live ?? 0),
    scheduleCount: '0',
    readyCount: String(tasks?.ready ?? 0),
    leaseCount: String(tasks?.leases ?? 0),
    awaitedCount: String(tasks?.awaited ?? 0),
    clockLag: tasks === undefined ? null : toDuration(clockLagMs(tasks, medianWallMs)),
  }
}

/** Lists the desired and the actual members of a Raft group, with one entry per node. */
function buildReplicaViews(
  node: ApiNode,
  reports: NodeReports,
  raftGroup: RaftGroupId,
  best: (RaftGroupReport & { readonly id: number }) | undefined,
): ReplicaView[] {
  const leader = best?.leads ? best.id : 0
  const heard = new Map(reports.get(leader)?.heard)
  const state = node.topology
  const wanted = getWantedMembers(state, raftGroup)
  const members = new Map<number, MemberReport>()
  for (const member of best?.members ?? []) {
    const isCurrent = member.number === getMemberNumber(state, raftGroup, member.node)
    if (isCurrent || !members.has(member.node)) members.set(member.node, member)
  }
  const isWanted = (id: number): boolean => {
    const member = memberId(id as NodeId, getMemberNumber(state, raftGroup, id))
    return wanted.voters.includes(member) || wanted.learners.includes(member)
  }
  const ids = state.nodes.map(({ id }) => id).filter((id) => members.has(id) || isWanted(id))
  return ids.map((id) => {
    const member = members.get(id)
    const own = reports.get(id)?.groups.find((each) => each.group === raftGroup)
    const stateHash = own?.tasks?.digest
    const installing = own?.members.find((each) => each.transfer?.installing === true)
    const transfer = (installing ?? member)?.transfer
    // Only a leader knows what the other members have stored.
    const match = (leader === 0 ? own?.last : member?.match) ?? 0
    const lag = Math.max(0, (best?.last ?? 0) - match)
    const isWithdrawn = raftGroup !== metadataGroupId && reports.get(id)?.isWithdrawn === true
    // A new leader needs a few seconds to call a follower stalled. Until the follower has
    // acknowledged something, an election must not make it look healthy.
    const isUnproven = member?.heard === false || member?.match === 0
    return {
      nodeId: id,
      role: roleOf(id === leader, member),
      matchIndex: String(match),
      lagEntries: String(lag),
      stalled: isWithdrawn || (leader !== 0 && isUnproven && lag > 0),
      lastContactTime: toTimestamp(heard.get(id) ?? 0),
      installingSnapshot: member?.takesSnapshot === true || installing !== undefined,
      ...(transfer && { transfer: toTransferMessage(transfer) }),
      alive: own !== undefined,
      digest: stateHash === undefined ? '' : formatStateHash(stateHash),
      digestIndex: String(stateHash?.index ?? 0),
    }
  })
}

/** A desired member that does not vote yet is shown as a learner. */
function roleOf(leads: boolean, member: MemberReport | undefined): ReplicaView['role'] {
  if (leads) return 'REPLICA_ROLE_LEADER'
  return member?.votes === true ? 'REPLICA_ROLE_FOLLOWER' : 'REPLICA_ROLE_LEARNER'
}

export function formatStateHash({
  high,
  low,
}: {
  readonly high: number
  readonly low: number
}): string {
  return [high, low].map((half) => half.toString(16).padStart(8, '0')).join('')
}

/** Whether the replicas are on different machines, and in as many zones as possible. */
function isWellPlaced(state: Topology, raftGroup: RaftGroupId): boolean {
  const nodes = nodesOfShard(state, raftGroup)
  if (machineCount(nodes) < nodes.length) return false
  const zoneOf = new Map(state.nodes.map(({ id, zone }) => [id, zone]))
  const placed = state.placement[raftGroup - 1] ?? state.nodes.map(({ id }) => id)
  const zones = new Set(placed.map((id) => zoneOf.get(id)))
  return zones.size === Math.min(new Set(zoneOf.values()).size, placed.length)
}

/**
 * Converts to a duration with microsecond precision, because fast disks and networks take less than
 * a millisecond.
 */
function toPreciseDuration(ms: number | undefined): Duration__Output | null {
  return ms === undefined ? null : toDuration(Math.ceil(ms * 1_000) / 1_000)
}

/**
 * Converts to a duration that may be negative. Protobuf requires the seconds and the nanos to have
 * the same sign.
 */
function toSignedDuration(ms: number): Duration__Output {
  const whole = Math.round(ms)
  const seconds = Math.trunc(whole / 1_000)
  return { seconds: String(seconds), nanos: (whole - seconds * 1_000) * 1_000_000 }
}
