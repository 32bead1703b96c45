// A lab is the setup in which a benchmark scenario measures schedd: a new cluster of real
// processes, a webhook receiver (the sink) and a client. This file starts and stops them.

import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { SchedulerClient, type SchedulerClientOptions, type TaskInput } from '#sdk'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { type ClusterNode, ProcessCluster } from '#cli/local-cluster'
import { configure } from '../test-cluster/operations/backup/operator.ts'
import { minioBucket, buildS3Config, startMinio } from '../test-cluster/rig/servers/minio.ts'
import type { ServerProcess } from '../test-cluster/rig/servers/server-process.ts'
import { CostMeter } from './cost-meter.ts'
import type { Exactness } from './id-bitmap.ts'
import { MemoryWatch } from './memory-watch.ts'
import { hasAppliedCommits, type NodeMetrics, readMetrics, sumMetric } from './node-metrics.ts'
import { ownBytes, peakBytes, totalMs, readUsage } from './process-usage.ts'
import { type Customers, scatterId } from './realistic/customers.ts'
import {
  buildTemplate,
  createResources,
  initCluster,
  type Login,
} from './realistic/installation.ts'
import { payload } from './registration.ts'
import { Sink } from './sink.ts'
import { storedExactness } from './stored-tasks.ts'
import { dailyAt, type DueTask, type Refusal, type Subject } from './subject.ts'

export interface LabOptions {
  readonly nodes: number
  /** The setting `node.memory` of every node. */
  readonly nodeMemory?: string | undefined
  /** The directory in which a new folder for the cluster's data is created. */
  readonly directory: string
  /** Nodes write CPU profiles into this folder when they end. */
  readonly profileDirectory?: string | undefined
  /** Extra Node.js command-line arguments for the nodes. */
  readonly nodeArguments?: readonly string[]
  /** Whether the nodes back up continuously to a local S3 server, which the lab starts. */
  readonly archive?: boolean
  /** The folder of the schedd version that the nodes run. Defaults to this source tree. */
  readonly program?: string
  /** A smoke run waits neither for balanced leaders nor for flushes. */
  readonly smoke?: boolean
  /** This is set for the realistic load. */
  readonly customers?: Customers | undefined
}

/** The deadline is long, so that a slow call under overload is measured instead of failing. */
const deadlineMs = 60_000
const attemptTimeoutMs = 30_000
/** The time to wait after the nodes are ready, because leaders are still being rebalanced. */
const settleMs = 3_000
/** Polling is infrequent, because serving metrics adds to the nodes' measured CPU time. */
const pollMs = 250
const startsMax = 3

export class Lab implements Subject {
  readonly cluster: ProcessCluster
  readonly sink: Sink
  readonly client: SchedulerClient
  readonly memory: MemoryWatch = new MemoryWatch(() => this.pids)
  /** This is set if the cluster requires TLS and a key. */
  readonly login: Login | undefined
  /** How long the nodes took to become ready when they first started. */
  startMs = 0
  private isProfiled = false
  /** Whether V8's CPU profiler samples the nodes. */
  isSampled = false
  private isSmokeRun = false
  /** Maps the scenario's name for each task from `add` to the id that the client generated. */
  private readonly ownIds = new Map<string, string>()
  private readonly clients: SchedulerClient[] = []
  private readonly meters: CostMeter[] = []
  private s3: ServerProcess | undefined

  private constructor(cluster: ProcessCluster, sink: Sink, login: Login | undefined) {
    this.cluster = cluster
    this.sink = sink
    this.login = login
    this.client = this.newClient({})
  }

  /**
   * Starts a lab. It retries on EADDRINUSE, because another process may take a port between the
   * search for free ports and the start of a node.
   */
  static async open(options: LabOptions): Promise<Lab> {
    for (let left = startsMax - 1; ; left -= 1) {
      try {
        return await Lab.openOnce(options)
      } catch (error) {
        if (left === 0 || !String(error).includes('EADDRINUSE')) throw error
      }
    }
  }

  private static async openOnce(options: LabOptions): Promise<Lab> {
    const directory = mkdtempSync(join(options.directory, 'schedd-bench-'))
    const { profileDirectory, nodeArguments = [], nodeMemory, program, customers } = options
    const profiling =
      profileDirectory === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profileDirectory}`]
    const cluster = await ProcessCluster.create({
      nodes: options.nodes,
      directory,
      name: 'bench',
      webhook: { allowNetworks: ['127.0.0.1/32'] },
      env: nodeMemory === undefined ? {} : { SCHEDD_MEMORY: nodeMemory },
      execArguments: [...nodeArguments, ...profiling],
      of: () => (program === undefined ? {} : { program: () => program }),
    })
    const login = customers && (await initCluster(cluster, program))
    const lab = new Lab(cluster, await Sink.start(customers), login)
    try {
      if (options.archive) lab.s3 = await archiveToS3(cluster)
      lab.isSampled = profiling.length > 0
      lab.isProfiled = lab.isSampled || nodeArguments.length > 0
      lab.isSmokeRun = options.smoke === true
      const beganMs = performance.now()
      await cluster.start()
      lab.startMs = performance.now() - beganMs
      // Wait for the first backup, so that it and its encryption threads are not measured.
      if (options.archive || (customers && !lab.isSmokeRun))
        await Promise.any(cluster.processes.map((one) => one.event('backupCompleted')))
      if (!lab.isSmokeRun) await pause(settleMs)
      await lab.client.connect()
      if (customers) await createResources(lab.client, customers)
    } catch (error) {
      await lab.close()
      throw error
    }
    return lab
  }

  newClient(options: Partial<SchedulerClientOptions> = {}): SchedulerClient {
    const { endpoints } = this.cluster
    const client = new SchedulerClient({
      endpoints,
      deadlineMs,
      attemptTimeoutMs,
      ...this.login,
      ...options,
    })
    this.clients.push(client)
    return client
  }

  get scheme(): string {
    return this.login === undefined ? 'http' : 'https'
  }

  get hookUrl(): string {
    return `${this.sink.url}hook`
  }

  /** Creates tasks in one batch. `moreOf` returns extra fields for the task at an index. */
  async addMany(
    tasks: readonly DueTask[],
    moreOf?: (place: number) => Partial<TaskInput>,
  ): Promise<readonly Refusal[]> {
    const inputs = tasks.map((task, i) => this.buildTaskInput(task, moreOf?.(i)))
    const results = await this.client.batchCreateTasks(inputs)
    return results.flatMap(({ error }, i) =>
      error === undefined ? [] : [{ taskId: tasks[i]?.taskId ?? '', why: error.message }],
    )
  }

  /** Creates one task and lets the client generate its id, as most applications do. */
  async add({ taskId, at }: DueTask): Promise<void> {
    const task = await this.client.createTask({ at, payload, webhook: this.hookUrl })
    this.ownIds.set(taskId, task.taskId)
  }

  async cancel(taskId: string): Promise<void> {
    await this.client.cancelTask(this.ownIds.get(taskId) ?? taskId)
  }

  async addDaily(schedules: readonly DueTask[]): Promise<void> {
    const inputs = schedules.map((schedule) => ({
      scheduleId: schedule.taskId,
      cron: dailyAt(schedule.at),
      task: this.buildWebhook(schedule),
    }))
    for (const { error } of await this.client.schedules.batchCreate(inputs)) {
      if (error !== undefined) throw error
    }
  }

  async restart(): Promise<void> {
    await this.quiet()
    await this.cluster.killAll()
    await this.cluster.start()
  }

  async storedExactness(prefix: string, count: number): Promise<Exactness> {
    const names = new Map([...this.ownIds].map(([name, id]) => [id, name]))
    return await storedExactness(this.client, { prefix, count, names })
  }

  private buildTaskInput(task: DueTask, more: Partial<TaskInput> = {}): TaskInput {
    const taskId = task.customer === undefined ? task.taskId : scatterId(task.taskId)
    const isWebhook = (more.worker ?? more.message) === undefined
    return { taskId, at: task.at, ...(isWebhook ? this.buildWebhook(task) : { payload }), ...more }
  }

  private buildWebhook(task: DueTask) {
    const { customers } = this.sink
    return customers
      ? buildTemplate(task, customers)
      : { webhook: task.url ?? this.hookUrl, payload }
  }

  async startMeter(): Promise<CostMeter> {
    const meter = await CostMeter.start({
      nodes: this.pids,
      generator: process.pid,
      sink: this.sink.pid,
      adminUrls: this.cluster.nodes.map((node) => `${this.scheme}://${node.admin}`),
    })
    this.meters.push(meter)
    return meter
  }

  get runningNodes(): ClusterNode[] {
    return this.cluster.nodes.filter(({ id }) => this.cluster.process(id).running)
  }

  metrics(): Promise<NodeMetrics[]> {
    return Promise.all(
      this.runningNodes.map((node) => readMetrics(`${this.scheme}://${node.admin}`)),
    )
  }

  /** A metric, summed over the nodes. */
  async metric(name: string): Promise<number> {
    return sumMetric(await this.metrics(), name)
  }

  /** Counts the tasks that have not finished, in these queues or else in all. */
  async countOpenTasks(...queues: string[]): Promise<number> {
    const states = ['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'] as const
    return (await this.client.countTasks({ states, queues })).count
  }

  /** Waits until nothing runs, and every replica has applied and flushed all changes. */
  async quiet(timeoutMs = 60_000): Promise<void> {
    await this.settle(timeoutMs, this.isSmokeRun ? [] : ['records_unflushed'])
  }

  /** Waits until no task is due or running, and until `gauges` are zero too. */
  async settle(timeoutMs: number, gauges: readonly string[] = []): Promise<void> {
    const untilMs = performance.now() + timeoutMs
    let before: NodeMetrics[] | undefined
    while (performance.now() < untilMs) {
      const now = await this.metrics()
      const names = ['leases', 'tasks_ready', ...gauges]
      const hasWork = names.some((name) => sumMetric(now, name) > 0)
      if (!hasWork && hasAppliedCommits(now, before ?? now)) return
      before = now
      await pause(pollMs)
    }
    throw new Error(`the nodes did not come to rest within ${timeoutMs} ms`)
  }

  /** The CPU time that each node has used so far, in all its threads. */
  cpuMs(): number[] {
    return this.pids.map((pid) => totalMs(readUsage(pid)))
  }

  /** Returns the highest current memory use among the nodes, excluding memory-mapped files. */
  ownMemoryBytes(): number {
    return Math.max(...this.pids.map(ownBytes))
  }

  /** Returns the highest peak memory use among the nodes. */
  peakMemoryBytes(): number {
    return Math.max(...this.pids.map(peakBytes))
  }

  /** Returns the Raft term of each shard. A higher term shows that there was an election. */
  async terms(): Promise<number[]> {
    const { shardMap } = await this.client.call('GetShardMap', {})
    return (shardMap?.routes ?? []).map(({ term }) => Number(term))
  }

  get pids(): number[] {
    return this.cluster.processes.map((process) => process.pid ?? 0)
  }

  async close(): Promise<void> {
    this.memory.stop()
    for (const meter of this.meters) meter.stop()
    for (const client of this.clients) client.close()
    // The data is thrown away, so only nodes that may write a profile need an orderly end.
    if (!this.isProfiled) await this.cluster.killAll()
    await this.cluster.close(20_000)
    await this.s3?.stop()
    await this.sink.stop()
    rmSync(this.cluster.directory, { recursive: true, force: true })
  }
}

async function archiveToS3(cluster: ProcessCluster): Promise<ServerProcess> {
  const server = await startMinio()
  const encryptTo = [await identityToRecipient(await generateX25519Identity())]
  const store = { location: `s3://${minioBucket}`, s3: buildS3Config(server) }
  configure(cluster, { ...store, every: '360d', continuous: true, encryptTo })
  return server
}

export async function pause(ms: number): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, ms))
}
