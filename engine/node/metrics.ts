// Prometheus metrics, collected at scrape time so that the hot path counts nothing twice.

import { Gauge, Registry } from 'prom-client'
import type { Refusals } from '#engine/api/access/refusals'
import { splitKey } from '#machine'
import type { NodeLog } from './log.ts'
import type { SchedNode } from './node.ts'

export async function collectMetrics(
  node: SchedNode,
  log: NodeLog,
  refusals?: Pick<Refusals, 'counts'>,
): Promise<string> {
  const registry = new Registry()
  const gauge = (name: string, help: string, value: number): void => {
    addGauge(registry, name, help, []).set(value)
  }
  let led = 0
  let leases = 0
  let elsewhere = 0
  let ready = 0
  let tasks = 0
  let unflushed = 0
  for (const { local } of node.shards.shards.values()) {
    const { machine } = local.replica
    unflushed += machine.dirtyCount
    if (!local.handle.isLeader) continue
    led += 1
    leases += machine.leaseCount
    elsewhere += machine.leaseCount - machine.leasesOf(node.sessionId).length
    ready += machine.readyCount
    tasks += machine.taskCount
  }
  const host = node.host.stats()
  const memory = process.memoryUsage()
  gauge('ready', '1 when every shard of this node has a leader', node.isReady ? 1 : 0)
  gauge('shards_led', 'Shards that this node leads', led)
  gauge('tasks', 'Task records in the shards that this node leads, ended ones included', tasks)
  gauge('tasks_ready', 'Due tasks that wait for an executor, in the shards led here', ready)
  gauge('leases', 'Attempts under way, in the shards led here', leases)
  gauge('leases_elsewhere', 'Of them, those of other nodes and of workers', elsewhere)
  const { running, forOthers, slots } = node.shards.executing.status()
  gauge('executor_in_flight', 'Attempts that this node runs', running)
  gauge('executor_in_flight_for_others', 'Of them, those of shards led elsewhere', forOthers)
  gauge('executor_slots', 'Attempts that this node can run at the same time', slots)
  const { takenCount } = node.shards.stealer
  gauge('attempts_taken', 'Attempts taken from busy leaders since the start', takenCount)
  const open = node.shards.hostBreakers.openHosts().length
  gauge('hosts_shut', 'Hosts whose circuit breaker is open', open) // released name
  gauge('records_unflushed', 'Records that wait to be written to the state store', unflushed)
  gauge('raft_rounds', 'Rounds of the Raft host since the start', host.rounds)
  gauge('raft_groups_asleep', 'Groups of this node that have nothing to do', host.groupsAsleep)
  gauge('log_writes', 'Synced writes of the log since the start', host.writes)
  gauge('raft_snapshots_sent', 'Snapshots sent since the start', host.snapshotsSent)
  gauge('raft_snapshots_received', 'Snapshots received since the start', host.snapshotsReceived)
  gauge('raft_snapshots_resumed', 'Snapshot transfers resumed', host.snapshotsResumed)
  gauge('raft_messages_dropped', 'Messages dropped by full mailboxes', host.droppedMessages)
  const { frames, messages, bytes, dropped } = node.transport.traffic()
  gauge('raft_frames_sent', 'Frames sent to peers since the start', frames)
  gauge('raft_messages_sent', 'Raft messages in these frames', messages)
  gauge('raft_bytes_sent', 'Bytes of these frames', bytes)
  gauge('raft_frames_dropped', 'Frames that a broken or full link kept back', dropped)
  gauge('tick_delay_ms', 'How late the last tick came', host.tickDelayMs)
  gauge('log_lines_dropped', 'Log lines dropped since the start', log.droppedLines)
  gauge('memory_rss_bytes', 'Resident memory', memory.rss)
  gauge('memory_heap_bytes', 'JavaScript heap in use', memory.heapUsed)
  for (const { node: peer, offsetMs } of node.clocks.peers()) {
    gauge(`clock_offset_ms_node_${peer}`, `Clock of node ${peer} minus ours`, offsetMs)
  }
  if (refusals !== undefined) {
    const help = 'Unauthenticated or unauthorized calls since the start'
    const refused = addGauge(registry, 'calls_refused', help, ['reason'])
    for (const [reason, count] of Object.entries(refusals.counts)) refused.set({ reason }, count)
  }
  await addDue(registry, node)
  return await registry.metrics()
}

function addGauge(registry: Registry, name: string, help: string, labelNames: string[]): Gauge {
  return new Gauge({ name: `schedd_${name}`, help, labelNames, registers: [registry] })
}

/** Queues per scrape: those with the most due tasks. */
const queuesMax = 500

/** Due tasks in the shards led here: their number, age and wait reasons. */
async function addDue(registry: Registry, node: SchedNode): Promise<void> {
  const gauge = addGauge.bind(undefined, registry)
  const held = gauge('tasks_held', 'Due tasks that wait for something but executors', ['reason'])
  const queue = ['namespace', 'queue'] as const
  const ready = gauge('queue_ready', 'Due tasks', [...queue])
  const oldest = gauge('queue_oldest_ready_seconds', 'How long the oldest is due', [...queue])
  const byQueue = new Map<string, { count: number; sinceMs: number }>()
  for (const { local } of node.shards.shards.values()) {
    if (!local.handle.isLeader) continue
    const due = await local.dueNow()
    for (const [reason, count] of due.held) held.inc({ reason }, count)
    for (const [name, { pending, retrying, oldestMs }] of due.queues) {
      const { count, sinceMs } = byQueue.get(name) ?? { count: 0, sinceMs: Infinity }
      const sum = { count: count + pending + retrying, sinceMs: Math.min(sinceMs, oldestMs) }
      byQueue.set(name, sum)
    }
  }
  const most = [...byQueue].sort(([, a], [, b]) => b.count - a.count).slice(0, queuesMax)
  for (const [name, { count, sinceMs }] of most) {
    const { namespace, id } = splitKey(name)
    ready.set({ namespace, queue: id }, count)
    oldest.set({ namespace, queue: id }, Math.max(0, node.clock.wallMs() - sinceMs) / 1_000)
  }
}
