// The picture of the cluster: what each node says of itself, put together by the one that is asked.
// Owns: whose word counts: a leader's about its group, a node's about itself, hearsay for the rest.
// Does not: change anything.

import { type GroupId, memberId, type NodeId } from '#base/brand'
import { isStillChanging } from '#engine/cluster/group-status'
import { invitationOf } from '#engine/cluster/metadata/moves'
import {
  type ClusterNode,
  drainOf,
  metadataGroupId,
  numberIn,
  type Topology,
  wantedIn,
} from '#engine/cluster/metadata/topology'
import {
  clockLagMs,
  type GroupReport,
  type MemberFacts,
  type NodeReport,
} from '#engine/cluster/node-status'
import { version } from '#engine/kernel/version'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { SchedNode } from '#engine/node/node'
import { accessWarnings } from './access-warnings.ts'

/** A clock that is off by more than this is worth a warning: leases and due times still hold. */
const clockWarningMs = 200

/** What the asked node needs to know of itself and others. */
export type ViewNode = Pick<
  SchedNode,
  'self' | 'config' | 'clock' | 'clocks' | 'peers' | 'topology' | 'cluster' | 'isAlive'
>

export interface ClusterView {
  readonly nodes: readonly object[]
  /** Shards 1 to N. */
  readonly shards: readonly ShardView[]
  readonly directory: ShardView
  readonly health: 'CLUSTER_HEALTH_OK' | 'CLUSTER_HEALTH_DEGRADED' | 'CLUSTER_HEALTH_UNAVAILABLE'
  readonly warnings: readonly string[]
  /** Of them, those about who may do what. */
  readonly accessWarnings: readonly string[]
}

export interface ShardView {
  readonly shardId: number
  readonly leaderNodeId: number
  readonly available: boolean
  readonly wellPlaced: boolean
  readonly membershipChanging: boolean
  readonly replicas: readonly ReplicaView[]
  readonly [field: string]: unknown
}

export interface ReplicaView {
  readonly nodeId: number
  readonly role: string
  readonly alive: boolean
  readonly [field: string]: unknown
}

export async function lookAt(node: ViewNode): Promise<ClusterView> {
  const state = node.topology
  const facts = await factsOf(node)
  const groups = [metadataGroupId, ...state.placement.map((_, i) => (i + 1) as GroupId)]
  const [directory, ...shards] = groups.map((group) => shardView(node, facts, group))
  if (directory === undefined) throw new Error('the directory is the first of all groups')
  const nodes = state.nodes.map((one) => nodeView(node, one, { facts, shards, directory }))
  const ofAccess = accessWarnings(
    state.nodes.map(({ id, client, admin }) => {
      return { id, addresses: [client, admin], rootKeyId: facts.get(id)?.rootKeyId }
    }),
  )
  const groupsSeen = [directory, ...shards]
  const warnings = [...warningsOf(node, facts, groupsSeen), ...ofAccess]
  const health = healthOf(node, groupsSeen)
  return { nodes, shards, directory, health, warnings, accessWarnings: ofAccess }
}

export type AllFacts = ReadonlyMap<number, NodeReport>

/** Of all that answer in time; the others are known by hearsay. */
export async function factsOf(node: ViewNode): Promise<AllFacts> {
  const living = node.topology.nodes.filter(({ id }) => node.isAlive(id as NodeId))
  const answers = await Promise.all(
    living.map(async ({ id }) => [id, await node.cluster.facts(id as NodeId)] as const),
  )
  const facts = new Map<number, NodeReport>()
  for (const [id, answer] of answers) if (answer !== undefined) facts.set(id, answer)
  return facts
}

// ----------------------------------------------------------------------------------------- nodes

function nodeView(
  node: ViewNode,
  { id, zone, name, host, labels, client, peer: peerAddress, admin }: ClusterNode,
  known: { facts: AllFacts; shards: readonly ShardView[]; directory: ShardView },
): object {
  const { self, clock, clocks, peers, topology: state } = node
  const own = id === self
  const peer = peers.get(id as NodeId)
  const facts = known.facts.get(id)
  const sample = clocks.peers().find((each) => each.node === id)
  const wallMs = clock.wallMs()
  const heardMs = own ? wallMs : peer && wallMs - (clock.monotonicMs() - peer.lastSeenMs)
  const leaderCount = known.shards.filter(({ leaderNodeId }) => leaderNodeId === id).length
  const leads = leaderCount > 0 || known.directory.leaderNodeId === id
  return {
    nodeId: id,
    name: name ?? '',
    zone,
    host: host ?? '',
    labels: labels ?? {},
    clientAddress: client,
    peerAddress,
    adminAddress: admin,
    version: own ? version : (peer?.version ?? ''),
    alive: node.isAlive(id as NodeId),
    state: nodeState(state, id, leads),
    clockOffset: sample === undefined ? null : signedDuration(sample.offsetMs),
    clockError: sample === undefined ? null : toDuration(Math.ceil(sample.errorMs)),
    lastSeenTime: heardMs === undefined ? null : toTimestamp(Math.round(heardMs)),
    startTime: facts === undefined ? null : toTimestamp(facts.startedMs),
    replicaCount: state.placement.filter((nodes) => nodes.includes(id)).length,
    leaderCount,
    diskUsedBytes: String(facts?.diskUsedBytes ?? 0),
    diskFreeBytes: String(facts?.diskFreeBytes ?? 0),
    memoryBytes: String(facts?.memoryBytes ?? 0),
    fsyncP99: fineDuration(facts?.writeP99Ms),
    roundTrip: fineDuration(sample?.roundTripMs),
    tzdataVersion: facts?.tzdataVersion ?? '',
    warnings: facts?.warnings ?? [],
    attemptCount: facts?.attempts?.running ?? 0,
    attemptsForOthers: facts?.attempts?.forOthers ?? 0,
    attemptSlots: facts?.attempts?.slots ?? 0,
  }
}

function nodeState(state: Topology, node: number, leads: boolean): string {
  if (invitationOf(state, node) !== undefined) return 'NODE_STATE_JOINING'
  const drain = drainOf(state, node)
  if (drain === undefined) return 'NODE_STATE_ACTIVE'
  if (drain.leaves === true) return 'NODE_STATE_LEAVING'
  return leads ? 'NODE_STATE_DRAINING' : 'NODE_STATE_DRAINED'
}

// ---------------------------------------------------------------------------------------- shards

/** As its leader sees it; without one as whoever has the newest term does. */
function shardView(node: ViewNode, facts: AllFacts, group: GroupId): ShardView {
  const state = node.topology
  const told = [...facts].flatMap(([id, { groups }]) =>
    groups.filter((each) => each.group === group).map((each) => ({ id, facts: each })),
  )
  told.sort((a, b) => b.facts.term - a.facts.term || Number(b.facts.leads) - Number(a.facts.leads))
  const leading = told.find(({ facts: { leads } }) => leads)
  const best = (leading ?? told[0])?.facts
  const leader = leading?.id ?? 0
  const heard = new Map(facts.get(leader)?.heard)
  const replicas = replicaViews(node, { group, told, best, leader, heard })
  const voting = replicas.filter(({ role }) => role !== 'REPLICA_ROLE_LEARNER')
  const living = voting.filter(({ alive }) => alive)
  return {
    shardId: group,
    leaderNodeId: leader,
    term: String(best?.term ?? 0),
    commitIndex: String(best?.commit ?? 0),
    appliedIndex: String(best?.applied ?? 0),
    stateBytes: String(best?.stateBytes ?? 0),
    available: leader !== 0 && 2 * living.length > voting.length,
    wellPlaced: isWellPlaced(state, group),
    membershipChanging: isStillChanging(best, told),
    replicas,
    ...tasksOf(node, best),
  }
}

function tasksOf(node: ViewNode, best: GroupReport | undefined): object {
  const tasks = best?.tasks
  if (tasks === undefined) return {}
  return {
    clockTime: toTimestamp(tasks.clockMs),
    liveTaskCount: String(tasks.live),
    readyCount: String(tasks.ready),
    leaseCount: String(tasks.leases),
    clockLag: toDuration(clockLagMs(tasks, node.clock.wallMs())),
  }
}

/** Who is wanted, and who still is a member; each node once. */
function replicaViews(
  node: ViewNode,
  group: {
    readonly group: GroupId
    readonly told: readonly { readonly id: number; readonly facts: GroupReport }[]
    readonly best: GroupReport | undefined
    readonly leader: number
    /** When the leader last heard the others. */
    readonly heard: ReadonlyMap<number, number>
  },
): ReplicaView[] {
  const { best, leader, told, heard } = group
  const state = node.topology
  const wanted = wantedIn(state, group.group)
  const members = new Map<number, MemberFacts>()
  for (const member of best?.members ?? []) {
    const isCurrent = member.number === numberIn(state, group.group, member.node)
    if (isCurrent || !members.has(member.node)) members.set(member.node, member)
  }
  const isWanted = (id: number): boolean => {
    const member = memberId(id as NodeId, numberIn(state, group.group, id))
    return wanted.voters.includes(member) || wanted.learners.includes(member)
  }
  const ids = state.nodes.map(({ id }) => id).filter((id) => members.has(id) || isWanted(id))
  return ids.map((id) => {
    const member = members.get(id)
    const own = told.find((each) => each.id === id)?.facts
    const digest = own?.tasks?.digest
    const heardMs = heard.get(id)
    return {
      nodeId: id,
      role: roleOf(id === leader, member),
      matchIndex: String(member?.match ?? 0),
      lagEntries: String(Math.max(0, (best?.last ?? 0) - (member?.match ?? 0))),
      lastContactTime: heardMs === undefined ? null : toTimestamp(heardMs),
      installingSnapshot: member?.takesSnapshot ?? false,
      alive: node.isAlive(id as NodeId) && own !== undefined,
      digest: digest === undefined ? '' : digestText(digest),
      digestIndex: String(digest?.index ?? 0),
    }
  })
}

/** Who is wanted and does not vote yet is being brought in. */
function roleOf(leads: boolean, member: MemberFacts | undefined): string {
  if (leads) return 'REPLICA_ROLE_LEADER'
  return member?.votes === true ? 'REPLICA_ROLE_FOLLOWER' : 'REPLICA_ROLE_LEARNER'
}

export function digestText({ high, low }: { readonly high: number; readonly low: number }): string {
  return [high, low].map((half) => half.toString(16).padStart(8, '0')).join('')
}

/** In as many zones as there are, or as it has replicas. */
function isWellPlaced(state: Topology, group: GroupId): boolean {
  const zoneOf = new Map(state.nodes.map(({ id, zone }) => [id, zone]))
  const placed = state.placement[group - 1] ?? state.nodes.map(({ id }) => id)
  const zones = new Set(placed.map((id) => zoneOf.get(id)))
  return zones.size === Math.min(new Set(zoneOf.values()).size, placed.length)
}

// ---------------------------------------------------------------------------------------- health

function healthOf(node: ViewNode, shards: readonly ShardView[]): ClusterView['health'] {
  if (shards.some(({ available }) => !available)) return 'CLUSTER_HEALTH_UNAVAILABLE'
  const areAlive = node.topology.nodes.every(({ id }) => node.isAlive(id as NodeId))
  const isWhole = shards.every(
    (shard) => missingVoters(node, shard) === 0 && missingPlaces(node, shard) === 0,
  )
  return areAlive && isWhole ? 'CLUSTER_HEALTH_OK' : 'CLUSTER_HEALTH_DEGRADED'
}

/** Replicas that should vote and do not, or do not answer. */
function missingVoters(node: ViewNode, { shardId, replicas }: ShardView): number {
  const wanted = wantedIn(node.topology, shardId as GroupId).voters.length
  const voting = replicas.filter(({ role, alive }) => role !== 'REPLICA_ROLE_LEARNER' && alive)
  return Math.max(0, wanted - voting.length)
}

/** Replicas that no node is named for. One node alone is as it is meant. */
function missingPlaces({ topology: state }: ViewNode, { shardId }: ShardView): number {
  const placed = state.placement[shardId - 1]
  if (placed === undefined || state.nodes.length === 1) return 0
  return Math.max(0, state.replicationFactor - placed.length)
}

function warningsOf(node: ViewNode, facts: AllFacts, shards: readonly ShardView[]): string[] {
  const warnings: string[] = []
  for (const { id, zone } of node.topology.nodes) {
    const where = zone === '' ? `node ${id}` : `node ${id} (${zone})`
    if (!node.isAlive(id as NodeId)) warnings.push(`${where} does not answer${fateOf(node, id)}`)
    else if (!facts.has(id)) warnings.push(`${where} is alive, but did not say how it is in time`)
    for (const warning of facts.get(id)?.warnings ?? []) warnings.push(`${where}: ${warning}`)
    const offsetMs = node.clocks.peers().find((each) => each.node === id)?.offsetMs ?? 0
    if (Math.abs(offsetMs) > clockWarningMs) {
      warnings.push(
        `${where}: its clock is off by ${Math.round(offsetMs)} ms; check its time service`,
      )
    }
  }
  for (const shard of shards) {
    const name = shard.shardId === metadataGroupId ? 'the directory' : `shard ${shard.shardId}`
    if (!shard.available) warnings.push(`${name} has no leader with a majority`)
    else {
      const missing = missingVoters(node, shard)
      if (missing > 0) warnings.push(`${name} lacks ${missing} of its voting replicas`)
      const places = missingPlaces(node, shard)
      if (places > 0) {
        warnings.push(
          `${name} has ${places} replica(s) less than it should: with enough nodes "schedctl ` +
            'cluster rebalance" adds them',
        )
      }
    }
  }
  return warnings
}

/** What becomes of the replicas of a node that is away (cluster/metadata/replacer.ts). */
function fateOf({ config, topology: state }: ViewNode, node: number): string {
  const { replaceAfterMs } = config.cluster
  const isHeld = state.placement.some((nodes) => nodes.includes(node))
  if (!isHeld || replaceAfterMs === 0 || drainOf(state, node) !== undefined) return ''
  const span = `${Math.round(replaceAfterMs / 1_000)} s`
  return `; after ${span} its replicas go to nodes that can take them (cluster.replaceAfterMs)`
}

/** To a microsecond: fast disks and networks take less than a thousand. */
function fineDuration(ms: number | undefined): object | null {
  return ms === undefined ? null : toDuration(Math.ceil(ms * 1_000) / 1_000)
}

/** A protobuf duration below zero has both parts below zero. */
function signedDuration(ms: number): object {
  const whole = Math.round(ms)
  const seconds = Math.trunc(whole / 1_000)
  return { seconds: String(seconds), nanos: (whole - seconds * 1_000) * 1_000_000 }
}
