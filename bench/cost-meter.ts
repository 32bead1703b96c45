// Measures the resources that a phase of a benchmark uses, as the difference between two readings:
// CPU by process and thread, disk writes and syncs, and the load from unrelated processes. The
// generator is the process that creates the load, and the sink is the webhook receiver.

import { loadavg } from 'node:os'
import { machineTimes, type MachineTimes } from './machine-load.ts'
import { type NodeMetrics, readMetrics, sumMetric } from './node-metrics.ts'
import {
  addUsage,
  nothingUsed,
  type ProcessUsage,
  usageSince,
  totalMs,
  readUsage,
  readTreeUsage,
} from './process-usage.ts'

export interface MeteredProcesses {
  /** The process ids of the system under test. Their child processes are included. */
  readonly nodes: readonly number[]
  readonly generator: number
  readonly sink: number
  /** The URLs at which schedd's nodes serve metrics. It is empty for other schedulers. */
  readonly adminUrls: readonly string[]
}

export interface Costs {
  /** The start of the phase on the machine's monotonic clock, which CPU profiles also use. */
  readonly fromUs: number
  readonly untilUs: number
  readonly nodes: ProcessUsage
  readonly perNode: readonly ProcessUsage[]
  readonly generatorMs: number
  readonly sinkMs: number
  /**
   * The bytes that the whole machine wrote. For a single process, the kernel counts only dirtied
   * pages.
   */
  readonly diskBytes: number
  /** The disk flushes of the whole machine. */
  readonly diskFlushes: number
  readonly logWrites: number
  readonly raftRounds: number
  readonly raftFrames: number
  readonly raftMessages: number
  readonly raftBytes: number
  /** The longest delay of a Raft tick on any node, among periodic samples. */
  readonly tickDelayMs: number
  /**
   * The share of all CPU time, from 0 to 1, that was in use. `foreignShare` was used by unrelated
   * processes, and `stealShare` was taken by the hypervisor.
   */
  readonly busyShare: number
  readonly foreignShare: number
  readonly stealShare: number
  readonly load: number
}

interface Reading {
  readonly atUs: number
  readonly nodes: readonly ProcessUsage[]
  readonly generator: ProcessUsage
  readonly sink: ProcessUsage
  readonly machine: MachineTimes
  readonly metrics: readonly NodeMetrics[]
}

/**
 * Metrics are read about as often as a monitoring system would, because each read makes a node
 * count its due tasks.
 */
const sampleIntervalMs = 10_000

export class CostMeter {
  private readonly processes: MeteredProcesses
  private readonly before: Reading
  private readonly sampler: NodeJS.Timeout
  private tickDelayMs = 0

  private constructor(processes: MeteredProcesses, before: Reading) {
    this.processes = processes
    this.before = before
    this.sampler = setInterval(() => void this.sample().catch(() => {}), sampleIntervalMs)
    this.sampler.unref()
  }

  static async start(processes: MeteredProcesses): Promise<CostMeter> {
    return new CostMeter(processes, await takeReading(processes))
  }

  /** Returns the costs since the start. The meter keeps running. */
  async lap(): Promise<Costs> {
    const { before } = this
    const now = await takeReading(this.processes)
    const perNode = now.nodes.map((usage, i) => usageSince(before.nodes[i] ?? nothingUsed, usage))
    const nodes = perNode.reduce(addUsage, nothingUsed)
    const generatorMs = totalMs(usageSince(before.generator, now.generator))
    const sinkMs = totalMs(usageSince(before.sink, now.sink))
    const allMs = Math.max(1, now.machine.allMs - before.machine.allMs)
    const busyMs = now.machine.busyMs - before.machine.busyMs
    const ownMs = totalMs(nodes) + generatorMs + sinkMs
    const grown = (name: string): number =>
      sumMetric(now.metrics, name) - sumMetric(before.metrics, name)
    return {
      fromUs: before.atUs,
      untilUs: now.atUs,
      nodes,
      perNode,
      generatorMs,
      sinkMs,
      diskBytes: now.machine.diskBytes - before.machine.diskBytes,
      diskFlushes: now.machine.diskFlushes - before.machine.diskFlushes,
      logWrites: grown('log_writes_total'),
      raftRounds: grown('raft_rounds_total'),
      raftFrames: grown('raft_frames_sent_total'),
      raftMessages: grown('raft_messages_sent_total'),
      raftBytes: grown('raft_sent_bytes_total'),
      tickDelayMs: Math.max(this.tickDelayMs, findMaxTickDelay(now.metrics)),
      busyShare: busyMs / allMs,
      foreignShare: Math.max(0, busyMs - ownMs) / allMs,
      stealShare: (now.machine.stealMs - before.machine.stealMs) / allMs,
      load: loadavg()[0] ?? 0,
    }
  }

  stop(): void {
    clearInterval(this.sampler)
  }

  private async sample(): Promise<void> {
    const metrics = await Promise.all(this.processes.adminUrls.map(readMetrics))
    this.tickDelayMs = Math.max(this.tickDelayMs, findMaxTickDelay(metrics))
  }
}

function findMaxTickDelay(metrics: readonly NodeMetrics[]): number {
  return 1_000 * Math.max(0, ...metrics.map((m) => m.get('raft_tick_delay_seconds') ?? 0))
}

async function takeReading(processes: MeteredProcesses): Promise<Reading> {
  const metrics = await Promise.all(processes.adminUrls.map(readMetrics))
  return {
    metrics,
    atUs: Number(process.hrtime.bigint() / 1_000n),
    nodes: processes.nodes.map(readTreeUsage),
    generator: readUsage(processes.generator),
    sink: readTreeUsage(processes.sink),
    machine: machineTimes(),
  }
}
