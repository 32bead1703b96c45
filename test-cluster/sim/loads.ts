// Puts loads on a simulated cluster whose nodes pay for their CPU time (virtual-cpu.ts), and
// measures what clients and receivers see. Tests and bench/simulated.ts use it.

import assert from 'node:assert/strict'
import { SchedulerError } from '#engine/kernel/errors'
import { durationMs } from '#engine/kernel/wire-time'
import { epochMs } from './machine-clock.ts'
import { playScene, type Scene, type SceneOptions, type SceneTask, webhookTo } from './scene.ts'
import type { VirtualCluster } from './virtual-cluster.ts'
import { duration, timestamp } from './workload/wire.ts'

/** `midnight` is a mix of webhooks and 15 % schedules, as in the real benchmark. */
export const loadKinds = ['midnight', 'webhooks', 'jobs', 'schedules'] as const
export type LoadKind = (typeof loadKinds)[number]

export interface LoadOptions extends SceneOptions {
  readonly kind: LoadKind
  readonly syncMs: number
  /** The number of receivers, each of which answers after 100 ms. The default is 32. */
  readonly hosts?: number
  /** The tasks belong to this many customers, each of which has a concurrency key. */
  readonly keys?: number
  /** The concurrency limit of each key. By default there is none. */
  readonly keyLimit?: number
}

export interface LoadResult {
  readonly startsPerSecond: number
  readonly creationsPerSecond: number
  readonly delayP99Ms: number
  /** This covers the single creations and cancels that are made beside the load. */
  readonly callP99Ms: number
  /** The utilization of the busiest main thread. */
  readonly utilization: number
}

export interface Production {
  readonly perSecond: number
  readonly seconds: number
  /** Whether producers await each batch, and then wait for as long as the cluster asks. */
  readonly awaits: boolean
  /** Whether each task has its own due time, a second later. Otherwise a batch is due at once. */
  readonly isSpread?: boolean
}

const dayMs = 86_400_000
const tasksPerBatch = 100
const producersPerNode = 4
const workersPerNode = 8

export async function playLoad<T>(
  options: LoadOptions,
  script: (load: Load) => Promise<T>,
): Promise<T> {
  const defaults: SceneOptions = {
    timing: {},
    cpuSlowdown: 1,
    replicationFactor: Math.min(3, options.nodes ?? 3),
    disk: { writeMs: 0, syncMs: options.syncMs },
    answer: () => ({ delayMs: 100 }),
  }
  let result: T | undefined
  await playScene({ ...defaults, ...options }, async (scene) => {
    // The leaderships move to their preferred nodes meanwhile.
    await scene.pass(5)
    const defaultKeyLimit = { maxConcurrentDispatches: options.keyLimit ?? 0 }
    if (options.keys !== undefined)
      await scene.call('CreateQueue', { queue: { queueId: 'customers', defaultKeyLimit } })
    result = await script(new Load(scene, options))
  })
  return result as T
}

export class Load {
  readonly scene: Scene
  /** The sum of the waits that the cluster has asked of producers. */
  throttledMs = 0
  readonly #options: LoadOptions
  readonly #jobStarts: { readonly scheduledMs: number; readonly fromMs: number }[] = []
  #callCount = 0
  #idCount = 0
  #createdCount = 0

  constructor(scene: Scene, options: LoadOptions) {
    this.scene = scene
    this.#options = options
    const workerCount = options.kind === 'jobs' ? workersPerNode * scene.cluster.machines.length : 0
    for (let worker = 0; worker < workerCount; worker += 1) void this.#work(worker)
  }

  /** Makes `count` tasks due at the same moment, and measures until all have started. */
  async burst(count: number, inSeconds?: number): Promise<LoadResult> {
    const { scene } = this
    const nodeCount = scene.cluster.machines.length
    const setupMs = (count * (this.#options.cpuSlowdown ?? 1)) / Math.max(3, nodeCount)
    const dueMs = Math.ceil(scene.nowMs / 1_000 + (inSeconds ?? 8 + setupMs / 1_000)) * 1_000
    const total = this.#listStarts().length + count
    let left = count
    const register = async (): Promise<void> => {
      while (left > 0) {
        const size = Math.min(left, 5 * tasksPerBatch)
        left -= size
        await this.#create(size, dueMs)
      }
    }
    await Promise.all(Array.from({ length: nodeCount + 1 }, register))
    assert.ok(scene.nowMs < dueMs, 'the burst is stored before it is due')
    await scene.pass((dueMs - scene.nowMs) / 1_000)
    const result = await this.#measure(scene.waitUntil(() => this.#listStarts().length >= total))
    const tookMs = (this.#listStarts().at(-1)?.fromMs ?? Infinity) - dueMs
    return { ...result, startsPerSecond: (count * 1_000) / tookMs }
  }

  /** Measures until the nodes have done the work that they postponed in a peak. */
  async recover(): Promise<LoadResult & { readonly tookMs: number }> {
    const { scene } = this
    const fromMs = scene.nowMs
    const isRepaid = (): boolean =>
      scene.cluster.machines
        .flatMap(({ process }) => [...(process?.node?.shards.locals.values() ?? [])])
        .every(({ handle, replica }) => !handle.hasBacklog && replica.machine.dirtyCount < 500)
    return { ...(await this.#measure(scene.waitUntil(isRepaid))), tookMs: scene.nowMs - fromMs }
  }

  /** Keeps creating tasks, and measures the second half of the time. */
  async produce({ perSecond, seconds, awaits, isSpread }: Production): Promise<LoadResult> {
    const { scene } = this
    const untilMs = scene.nowMs + seconds * 1_000
    const producerCount = producersPerNode * scene.cluster.machines.length
    const everyMs = (1_000 * tasksPerBatch * producerCount) / perSecond
    const run = async (position: number): Promise<void> => {
      await scene.pass((everyMs * position) / producerCount / 1_000)
      while (scene.nowMs < untilMs) {
        const interval = scene.pass(everyMs / 1_000)
        const creating = isSpread
          ? this.#create(tasksPerBatch, scene.nowMs + 1_000, 1_000 / perSecond)
          : this.#create(tasksPerBatch, scene.nowMs)
        if (awaits) await scene.pass((await creating) / 1_000)
        await interval
      }
    }
    for (let position = 0; position < producerCount; position += 1) void run(position)
    await scene.pass(seconds / 2)
    return await this.#measure(scene.pass(seconds / 2))
  }

  #listStarts(): readonly { readonly scheduledMs: number; readonly fromMs: number }[] {
    return this.#options.kind === 'jobs' ? this.#jobStarts : this.scene.requests()
  }

  async #measure(period: Promise<void>): Promise<LoadResult> {
    const { scene } = this
    const [fromMs, createdBefore] = [scene.nowMs, this.#createdCount]
    const gauges = scene.cluster.machines.map(({ cpu }) => cpu?.watchUtilization())
    const probes: Promise<number[]>[] = []
    const ended = period.then(() => true)
    do probes.push(this.#probe())
    while ((await Promise.race([ended, scene.pass(0.04)])) !== true)
    const starts = this.#listStarts().filter((start) => start.fromMs >= fromMs)
    const seconds = (scene.nowMs - fromMs) / 1_000
    return {
      startsPerSecond: starts.length / seconds,
      creationsPerSecond: (this.#createdCount - createdBefore) / seconds,
      delayP99Ms: computeP99(starts.map((start) => start.fromMs - start.scheduledMs)),
      utilization: Math.max(...gauges.map((read) => read?.() ?? 0)),
      callP99Ms: computeP99((await Promise.all(probes)).flat()),
    }
  }

  /** Creates a task and cancels it, and returns the milliseconds that each call took. */
  async #probe(): Promise<number[]> {
    const { scene } = this
    const [taskId, fromMs] = [this.#nextId(), scene.nowMs]
    const task = { taskId, ...webhookTo('probe'), scheduleTime: timestamp(dayMs) }
    await this.#call('TaskService/CreateTask', { task })
    const createdMs = scene.nowMs
    await this.#call('TaskService/CancelTask', { taskId })
    return [createdMs - fromMs, scene.nowMs - createdMs]
  }

  /** Returns the milliseconds that the cluster asks the producer to wait. */
  async #create(count: number, dueMs: number, gapMs = 0): Promise<number> {
    const { kind } = this.#options
    const templates = Array.from({ length: count }, (_, at) => this.#buildTask(this.#idCount + at))
    const scheduleShare = { midnight: 0.15, schedules: 1, webhooks: 0, jobs: 0 }[kind]
    await this.#createSchedules(templates.splice(0, count * scheduleShare), dueMs)
    if (templates.length === 0) return 0
    const tasks = templates.map((task, at) => {
      const scheduleTime = timestamp(dueMs + Math.floor(at * gapMs) - epochMs)
      return { ...task, taskId: this.#nextId(), scheduleTime }
    })
    const reply = await this.#call('TaskService/BatchCreateTasks', { tasks })
    if (reply instanceof SchedulerError) return 0
    const waitMs = durationMs(reply.throttleTime) ?? 0
    this.#createdCount += reply.succeededCount
    this.throttledMs += waitMs
    return waitMs
  }

  #buildTask(number: number): SceneTask {
    const { kind, hosts = 32, keys } = this.#options
    const customer = number % (keys ?? hosts)
    const target = { worker: { handler: 'work' } }
    return {
      ...(kind === 'jobs' ? { target } : webhookTo(`host-${customer % hosts}`)),
      ...(keys !== undefined && { queue: 'customers', concurrencyKey: `c${customer}` }),
      retention: duration(60_000),
    }
  }

  /** Each schedule runs once a day. Its first run must still be ahead when it is stored. */
  async #createSchedules(templates: readonly SceneTask[], dueMs: number): Promise<void> {
    if (templates.length === 0) return
    const at = new Date(Math.max(dueMs, this.scene.nowMs + 2_000))
    const spec = { cron: [`${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *`] }
    const schedules = templates.map((taskTemplate) => {
      return { scheduleId: this.#nextId(), spec, taskTemplate }
    })
    const reply = await this.#call('ScheduleService/BatchCreateSchedules', { schedules })
    if (!(reply instanceof SchedulerError)) this.#createdCount += reply.succeededCount
  }

  async #work(worker: number): Promise<void> {
    const { cluster } = this.scene
    const machines = cluster.machines.slice(worker % cluster.machines.length)
    const call: VirtualCluster['tryCall'] = (method, request) =>
      cluster.tryCall(method, request, undefined, machines)
    const workerId = `worker-${worker}`
    const queue = this.#options.keys === undefined ? 'default' : 'customers'
    const poll = { workerId, queues: [queue], maxTasks: 32, wait: duration(3_000) }
    for (;;) {
      const reply = await call('WorkerService/LeaseTasks', poll)
      const assignments = reply instanceof SchedulerError ? [] : reply.assignments
      const reports = assignments.map(({ task, attempt }) => {
        const scheduledMs = durationMs(task?.scheduleTime) ?? 0
        this.#jobStarts.push({ scheduledMs, fromMs: this.scene.nowMs })
        return { taskId: task?.taskId, leaseToken: attempt?.leaseToken }
      })
      await this.scene.pass(0.001)
      await Promise.all(reports.map((report) => call('WorkerService/CompleteTask', { report })))
    }
  }

  /** Calls the nodes in turn. */
  readonly #call: VirtualCluster['tryCall'] = (method, request) => {
    const { cluster } = this.scene
    this.#callCount += 1
    const machines = cluster.machines.slice(this.#callCount % cluster.machines.length)
    return cluster.tryCall(method, request, undefined, machines)
  }

  #nextId(): string {
    this.#idCount += 1
    return `load-${this.#idCount}`
  }
}

function computeP99(values: readonly number[]): number {
  return Float64Array.from(values).sort()[Math.ceil(0.99 * values.length) - 1] ?? Number.NaN
}
