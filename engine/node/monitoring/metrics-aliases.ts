// Keeps exporting the metric names of version 0.1.0 that break Prometheus' naming conventions. They
// have their old type and value, so that existing queries keep working.

import type { MetricsPage, Samples } from './metrics-page.ts'
import type { NodeParts } from '../replicas/shard-set.ts'

export function addAliases(
  page: MetricsPage,
  node: NodeParts,
  { droppedLines, refused }: { readonly droppedLines: number; readonly refused: Samples },
): void {
  const alias = (name: string, samples: Samples, successor = `schedd_${name}_total`): void => {
    page.gauge(`schedd_${name}`, `Deprecated: use ${successor}`, samples)
  }
  const host = node.host.stats()
  const sent = node.transport.traffic()
  const open = node.shards.limits.countOpenBreakers()
  alias('attempts_taken', node.shards.stealer.takenCount)
  alias('calls_refused', refused)
  // Version 0.1.0 called a host "shut" while its circuit breaker was open.
  alias('hosts_shut', open, 'schedd_circuit_breakers_open') // released name
  alias('log_lines_dropped', droppedLines)
  alias('log_writes', host.writes)
  alias('memory_rss_bytes', process.memoryUsage.rss(), 'process_resident_memory_bytes')
  alias('raft_bytes_sent', sent.bytes, 'schedd_raft_sent_bytes_total')
  alias('raft_frames_dropped', sent.dropped)
  alias('raft_frames_sent', sent.frames)
  alias('raft_messages_dropped', host.droppedMessages)
  alias('raft_messages_sent', sent.messages)
  alias('raft_rounds', host.rounds)
  alias('raft_snapshots_received', host.snapshotsReceived)
  alias('raft_snapshots_resumed', host.snapshotsResumed)
  alias('raft_snapshots_sent', host.snapshotsSent)
  alias('tick_delay_ms', host.tickDelayMs, 'schedd_raft_tick_delay_seconds')
  for (const { node: peer, offsetMs } of node.clocks.peers()) {
    alias(`clock_offset_ms_node_${peer}`, offsetMs, 'schedd_clock_offset_seconds')
  }
}
