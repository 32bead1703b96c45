// Metrics of replication: this node's replicas by shard, its log, its state store and its peers.

import type { NodeId } from '#base/brand'
import {
  clockLagMs,
  type RaftGroupReport,
  raftGroupReport,
} from '#engine/cluster/metadata/node-status'
import { metadataGroupId } from '#engine/cluster/metadata/topology'
import { rowBudgetOf } from '#engine/shard/row-budget'
import { lagEntriesMax } from '#proto/findings'
import type { MetricsPage, Sample } from './metrics-page.ts'
import { hasLeader } from '../health/outage-watch.ts'
import type { NodeParts } from '../replicas/shard-set.ts'

export function addRaftMetrics(page: MetricsPage, node: NodeParts): void {
  addShards(page, node)
  addHost(page, node)
  addStorage(page, node)
  addPeers(page, node)
}

function addShards(page: MetricsPage, node: NodeParts): void {
  const { self, shards } = node
  const raftGroups = [raftGroupReport(self, node.metadata.handle)]
  for (const shard of shards.locals.values())
    raftGroups.push(raftGroupReport(self, shard.handle, shard))
  const led = raftGroups.filter(({ leads }) => leads)
  const by = (
    some: readonly RaftGroupReport[],
    read: (raftGroup: RaftGroupReport) => number,
  ): Sample[] => some.map((raftGroup) => [{ shard: raftGroup.group }, read(raftGroup)])
  const nowMs = node.quorumBoundedClock.wallMs()
  page.gauge(
    'schedd_shard_is_leader',
    '1 if this node leads the shard; shard 0 is the metadata group',
    by(raftGroups, ({ leads }) => Number(leads)),
  )
  const isAlive = (peer: NodeId): boolean => node.peers.isAlive(peer)
  page.gauge(
    'schedd_shard_has_leader',
    '1 if the replica here has a leader that answers',
    [node.metadata.handle, ...shards.handles()].map(
      (handle): Sample => [{ shard: handle.id }, Number(hasLeader(handle, self, isAlive))],
    ),
  )
  page.gauge(
    'schedd_shard_replicas_missing',
    'Voters that are absent, unreachable or far behind, as the leader sees it',
    by(led, (raftGroup) => countMissingReplicas(node, raftGroup)),
  )
  page.gauge(
    'schedd_shard_clock_lag_seconds',
    "How long something has been due that the shard's clock has not reached",
    by(led, ({ tasks }) => (tasks === undefined ? 0 : clockLagMs(tasks, nowMs) / 1_000)),
  )
  page.gauge(
    'schedd_raft_term',
    "The replica's term, which grows with each election",
    by(raftGroups, ({ term }) => term),
  )
  page.gauge(
    'schedd_raft_commit_index',
    'The last log entry that the replica knows to be committed',
    by(raftGroups, ({ commit }) => commit),
  )
  page.gauge(
    'schedd_raft_applied_index',
    'The last log entry that the replica has applied',
    by(raftGroups, ({ applied }) => applied),
  )
}

function countMissingReplicas(node: NodeParts, { group, members, last }: RaftGroupReport): number {
  const voters = members.filter(({ votes }) => votes)
  const healthy = voters.filter(
    (voter) =>
      node.peers.isAlive(voter.node as NodeId) &&
      (voter.heard || voter.match === last) &&
      !voter.takesSnapshot &&
      last - voter.match <= lagEntriesMax,
  )
  const { replicationFactor, nodes } = node.topology
  const wanted =
    group === metadataGroupId ? voters.length : Math.min(replicationFactor, nodes.length)
  return Math.max(0, wanted - healthy.length)
}

function addHost(page: MetricsPage, node: NodeParts): void {
  const host = node.host.stats()
  const sent = node.transport.traffic()
  const { electionsWon } = node.shards.counters
  page.counter(
    'schedd_raft_elections_won_total',
    'Times that this node became the leader of a shard',
    electionsWon,
  )
  page.counter('schedd_raft_rounds_total', 'Iterations of the Raft processing loop', host.rounds)
  page.gauge('schedd_raft_groups_asleep', 'Idle Raft groups (no heartbeats)', host.groupsAsleep)
  page.gauge(
    'schedd_raft_tick_delay_seconds',
    'How late the last tick came: the lag of the event loop',
    host.tickDelayMs / 1_000,
  )
  page.counter('schedd_raft_snapshots_sent_total', 'Snapshots sent', host.snapshotsSent)
  page.counter('schedd_raft_snapshots_received_total', 'Snapshots received', host.snapshotsReceived)
  page.counter(
    'schedd_raft_snapshots_resumed_total',
    'Snapshot transfers resumed',
    host.snapshotsResumed,
  )
  page.counter('schedd_raft_messages_sent_total', 'Raft messages sent to peers', sent.messages)
  page.counter(
    'schedd_raft_messages_dropped_total',
    'Messages dropped by full mailboxes',
    host.droppedMessages,
  )
  page.counter('schedd_raft_frames_sent_total', 'Frames of messages sent to peers', sent.frames)
  page.counter(
    'schedd_raft_frames_dropped_total',
    'Frames dropped by a broken or full link',
    sent.dropped,
  )
  page.counter('schedd_raft_sent_bytes_total', 'Bytes of the frames sent', sent.bytes)
}

function addReads(page: MetricsPage, { store }: NodeParts): void {
  const { fastCount = 0, slowCount = 0, totalMs = 0 } = store.blockingReads ?? {}
  page.counter(
    'schedd_state_blocking_reads_total',
    'Rows that the main thread read itself, by whether it waited for the disk',
    [
      [{ waited: 'false' }, fastCount],
      [{ waited: 'true' }, slowCount],
    ],
  )
  page.counter(
    'schedd_state_blocked_seconds_total',
    'Time that the main thread waited for the disk to read rows',
    totalMs / 1_000,
  )
  page.gauge(
    'schedd_state_cold',
    '1 while rows come from the disk, so that the node reads them on other threads',
    Number(store.isCold),
  )
  page.gauge(
    'schedd_read_ahead_row_bytes',
    'Memory of the rows that were read on other threads',
    rowBudgetOf(store).bytes,
  )
}

function addStorage(page: MetricsPage, node: NodeParts): void {
  const { health, shards } = node
  const replicas = [...shards.locals.values()].map(({ replica }) => replica)
  page.counter('schedd_log_writes_total', 'Synced writes of the Raft log', node.host.stats().writes)
  page.histogram('schedd_log_write_duration_seconds', 'Duration of synced Raft log writes', [
    [{}, health.disk.times.sinceStart],
  ])
  page.counter(
    'schedd_state_flushes_total',
    'Batches written to the state store',
    replicas.map(({ group, flusher }) => [{ shard: group }, flusher.flushCount]),
  )
  page.gauge(
    'schedd_records_unflushed',
    'Records that wait to be written to the state store',
    replicas.reduce((sum, { machine }) => sum + machine.dirtyCount, 0),
  )
  addReads(page, node)
  page.gauge(
    'schedd_read_ahead_bytes',
    'Estimated heap of the records that were read ahead of their due time',
    shards.prefetcher.pinnedBytes,
  )
  page.gauge(
    'schedd_disk_slow',
    '1 while the node finds its disk slow',
    Number(health.aside.has('disk')),
  )
  page.gauge(
    'schedd_standing_aside',
    '1 while the node gives up its leaderships because its peers do better',
    Number(health.aside.isAside),
  )
}

function addPeers(page: MetricsPage, node: NodeParts): void {
  const peers = node.nodeIds().filter((id) => id !== node.self)
  page.gauge(
    'schedd_peer_up',
    "1 if the peer answers this node's pings",
    peers.map((peer) => [{ peer }, Number(node.peers.isAlive(peer))]),
  )
  const clocks = node.clocks.peers()
  page.gauge(
    'schedd_peer_round_trip_seconds',
    'The fastest recent ping of the peer',
    clocks.map(({ node: peer, roundTripMs }) => [{ peer }, roundTripMs / 1_000]),
  )
  page.gauge(
    'schedd_clock_offset_seconds',
    "The peer's clock minus this node's",
    clocks.map(({ node: peer, offsetMs }) => [{ peer }, offsetMs / 1_000]),
  )
}
