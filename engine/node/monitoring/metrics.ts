// Collects a node's Prometheus metrics. This file adds those about the process, dispatch and
// health, and the metrics-*.ts files add the rest. docs/operate/monitoring.md lists them all, and
// the tests in test-cluster/operations/monitoring keep that list complete.

import { X509Certificate } from 'node:crypto'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { ShardSet } from '../replicas/shard-set.ts'
import type { Refusals } from '#engine/api/access/refusals'
import { clusterPauseInForce } from '#engine/catalog/cluster-pause'
import type { TlsMaterial } from '#engine/cluster/tls/node-certificate'
import type { PortSecurity } from '#engine/cluster/tls/secure-port'
import { version } from '#engine/kernel/version'
import { addBackupMetrics } from './backup-metrics.ts'
import type { HealthMonitor } from './health-monitor.ts'
import type { NodeLog } from '../process/log.ts'
import { DiskMetrics } from './metrics-disk.ts'
import { addForecastMetrics } from './metrics-forecast.ts'
import { addNetworkMetrics } from './metrics-network.ts'
import { MetricsPage, type Sample } from './metrics-page.ts'
import { addQueueMetrics } from './metrics-queues.ts'
import { createProblemMetrics } from './metrics-problems.ts'
import { addRaftMetrics } from './metrics-raft.ts'
import type { SchedNode } from '../node.ts'

export interface MetricsSources {
  readonly log: NodeLog
  readonly health: HealthMonitor
  /** The counts of refused calls, or undefined if access control is off. */
  readonly refusals: Pick<Refusals, 'counts'> | undefined
  /** The TLS configuration, or undefined if TLS is off. */
  readonly security: PortSecurity | undefined
  readonly gatewayAuditor: { readonly repairCount: number }
}

/** Returns the function that answers a scrape. */
export function createMetricsCollector(
  node: SchedNode,
  { log, health, refusals, security, gatewayAuditor }: MetricsSources,
): () => Promise<string> {
  const disk = new DiskMetrics(node)
  const addProblemMetrics = createProblemMetrics(node)
  return async () => {
    const page = new MetricsPage()
    await disk.refresh()
    await addProblemMetrics(page)
    await addQueueMetrics(page, node)
    addDispatch(page, node)
    page.counter(
      'schedd_gateway_repairs_total',
      'Times that the worker gateway found a wrong account and corrected it, which is a bug',
      gatewayAuditor.repairCount,
    )
    addNetworkMetrics(page)
    addLoad(page, node)
    addRaftMetrics(page, node)
    disk.addTo(page)
    addProcess(page, node)
    addHealth(page, node, health)
    addBackupMetrics(page, node)
    addForecastMetrics(page, node)
    const counts = Object.entries(refusals?.counts ?? {})
    const refused = counts.map(([reason, count]): Sample => [{ reason }, count])
    page.counter(
      'schedd_log_lines_dropped_total',
      'Lines of the JSON log that its reader did not take',
      log.droppedLines,
    )
    page.counter(
      'schedd_calls_refused_total',
      'Calls without a valid key (unknown) or role (forbidden)',
      refused,
    )
    page.gauge(
      'schedd_certificate_expiry_timestamp_seconds',
      'When the certificate of the node, or of its authority, expires',
      security === undefined ? [] : readCertificateExpiries(security.certificate.material),
    )
    return await page.text()
  }
}

function addLoad(page: MetricsPage, { background: { load }, shards }: SchedNode): void {
  page.gauge('schedd_thread_utilization_ratio', 'How busy the main thread is', load.utilization)
  page.gauge(
    'schedd_peak',
    '1 while the main thread is busy and many tasks start late',
    Number(load.isPeak),
  )
  page.gauge(
    'schedd_postponed_work_ratio',
    'Postponed flushes and entries, and the time in a peak, as shares of their limits',
    Object.entries(load.debts).map(([kind, share]) => [{ kind }, share]),
  )
  page.gauge(
    'schedd_dispatch_window_tasks',
    'Attempts that may be starting at once',
    shards.dispatch.leaseWindow.size,
  )
}

function addDispatch(page: MetricsPage, node: SchedNode): void {
  const { shards } = node
  const led = [...shards.locals.values()].filter(({ handle }) => handle.isLeader)
  const sum = (read: (due: DueTasks) => number): number =>
    led.reduce((total, { replica }) => total + read(replica.due), 0)
  const tasks = sum(({ machine }) => machine.taskCount)
  const ready = sum((due) => due.runnableCount)
  const leases = sum(({ machine }) => machine.leaseCount)
  const own = sum(({ machine }) => machine.leasesOf(node.sessionId).length)
  const { running, forOthers, slots } = shards.executing.status()
  const pause = clusterPauseInForce(node.resources.table, node.quorumBoundedClock.wallMs())
  page.counter(
    'schedd_attempts_moved_total',
    'Attempts that peers took because this node could not send them, or had timed out',
    shards.egress.movedCount,
  )
  page.counter(
    'schedd_dispatch_rebuilds_total',
    'Times that a leader found a mismatch in its accounts and rebuilt them, which is a bug',
    shards.dispatch.rebuildCount,
  )
  page.gauge('schedd_cluster_paused', '1 while the cluster is paused', Number(pause !== null))
  page.gauge(
    'schedd_cluster_shards',
    'Shards of the cluster, without the metadata group',
    node.topology.shards,
  )
  page.gauge('schedd_shards_led', 'Shards that this node leads', led.length)
  page.gauge('schedd_tasks', 'Stored tasks in the shards led here, finished ones included', tasks)
  page.gauge(
    'schedd_tasks_ready',
    'Due tasks that wait for an executor, in the shards led here',
    ready,
  )
  addBacklog(page, shards)
  page.gauge('schedd_leases', 'Attempts under way, in the shards led here', leases)
  page.gauge(
    'schedd_leases_elsewhere',
    'Attempts of the shards led here that other nodes and workers run',
    leases - own,
  )
  page.gauge(
    'schedd_producer_throttle_seconds',
    'How long this node asks producers to wait for each task of a batch, because of overload',
    shards.dispatch.producerWait.msPerTask / 1_000,
  )
  page.gauge('schedd_executor_slots', 'Attempts that this node can run at the same time', slots)
  page.gauge('schedd_executor_in_flight', 'Attempts that this node runs', running)
  page.gauge(
    'schedd_executor_in_flight_for_others',
    'Attempts that this node runs for shards led elsewhere',
    forOthers,
  )
  page.counter(
    'schedd_attempts_taken_total',
    'Attempts taken over from busy leaders',
    shards.stealer.takenCount,
  )
  page.gauge(
    'schedd_circuit_breakers_open',
    'Receiver hosts whose circuit breaker is open',
    shards.limits.countOpenBreakers(),
  )
}

function addHealth(page: MetricsPage, node: SchedNode, health: HealthMonitor): void {
  page.gauge(
    'schedd_serving',
    '1 while it is ready and reaches the leaders of most shards',
    Number(health.whyNotServing() === undefined),
  )
  page.counter(
    'schedd_replicas_lost_total',
    'Replicas that it found damaged or outdated, and gave up for a rebuild',
    node.replicas.lostCount,
  )
}

function addProcess(page: MetricsPage, node: SchedNode): void {
  const { rss, heapUsed } = process.memoryUsage()
  const { user, system } = process.cpuUsage()
  // The labels are not named `cluster` and `node`, because many Prometheus setups attach target
  // labels with those names.
  const identity = { cluster_name: node.config.cluster.name, node_id: node.self, version }
  page.gauge('schedd_node_info', 'Always 1; the labels identify the node', [[identity, 1]])
  page.gauge(
    'schedd_ready',
    '1 from when all its shards first answered a call until it stops',
    Number(node.isReady),
  )
  page.gauge(
    'process_start_time_seconds',
    'When the process started',
    performance.timeOrigin / 1_000,
  )
  page.counter('process_cpu_seconds_total', 'User and system CPU time', (user + system) / 1e6)
  page.gauge('process_resident_memory_bytes', 'Resident memory', rss)
  page.gauge('schedd_memory_heap_bytes', 'JavaScript heap in use', heapUsed)
  const { memory } = node.health
  page.gauge(
    'schedd_memory_used_bytes',
    'Memory in use in the heap, container or machine, without garbage and page cache',
    memory.latest.map(({ kind, usedBytes }) => [{ kind }, usedBytes]),
  )
  page.gauge(
    'schedd_memory_limit_bytes',
    'Size of the heap, container or machine',
    memory.latest.map(({ kind, limitBytes }) => [{ kind }, limitBytes]),
  )
  page.gauge(
    'schedd_memory_short',
    '1 while a shortage of memory is listed as a problem',
    Number(memory.listShortages().length > 0),
  )
}

/**
 * Returns the expiry times of the node's certificate and of its CA. During a rotation the file
 * holds several CAs, and the one that issued the node's certificate is reported.
 */
function readCertificateExpiries({ certificate, authority, endsMs }: TlsMaterial): Sample[] {
  const own = new X509Certificate(certificate)
  const blocks = String(authority).match(
    /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g,
  )
  const all = (blocks ?? []).flatMap(tryCertificate)
  const issuers = all.filter(({ publicKey }) => own.verify(publicKey))
  // If an intermediate certificate issued the node's, no CA in the file is the direct issuer, so
  // all are considered.
  const ends = (issuers.length > 0 ? issuers : all).map(({ validTo }) => Date.parse(validTo))
  const samples: Sample[] = [[{ certificate: 'node' }, endsMs / 1_000]]
  if (ends.length > 0) samples.push([{ certificate: 'authority' }, Math.max(...ends) / 1_000])
  return samples
}

/**
 * Parses a certificate, and skips it if it is invalid. A node can start with a CA file in which
 * only the first certificate is valid.
 */
function tryCertificate(pem: string): X509Certificate[] {
  try {
    return [new X509Certificate(pem)]
  } catch {
    return []
  }
}

function addBacklog(page: MetricsPage, { locals, backlog }: ShardSet): void {
  const replicas = Array.from(locals.values(), ({ replica }) => replica)
  const countOnDisk = (due: DueTasks): number =>
    Math.max(0, due.countDue() - due.machine.paging.countCached() - due.machine.dirtyCount)
  page.gauge(
    'schedd_backlog_disk_tasks',
    'Due tasks whose records wait on disk, in all replicas on this node',
    replicas.reduce((total, { due }) => total + countOnDisk(due), 0),
  )
  page.gauge(
    'schedd_backlog_sorting_shards',
    'Replicas on this node that are loading due tasks, or sorting a large backlog of jobs',
    replicas.filter(({ isSorting }) => isSorting).length,
  )
  page.gauge(
    'schedd_backlog_usage_ratio',
    "Fraction in use of each limit on this node's memory for backlogs",
    Object.entries(backlog.usage).map(([kind, share]) => [{ kind }, share]),
  )
}
