// Plays a workload of the budget check on a simulated cluster, and records when each task first
// starts and which tasks expire. The cluster then rests, so that any polling shows in its counts.

import { defined } from '#base/assert'
import { createPrng } from '#base/prng'
import { toTimestamp } from '#engine/kernel/wire-time'
import { shardOf } from '#proto'
import {
  connectionRefused,
  playScene,
  type Scene,
  type SceneTask,
  webhookTo,
} from '#test-cluster/sim/scene'
import type { Settings } from '#test-cluster/sim/virtual-cluster'
import { VirtualStream } from '#test-cluster/sim/virtual-stream'
import { StreamingWorker } from '#test-cluster/sim/workload/streaming-worker'
import { duration } from '#test-cluster/sim/workload/wire'
import { countDueInMemory, countWork, type Work } from './probes.ts'
import type { Batch, Keys, QueuePlan, Workload } from './workload.ts'

export interface Outcome {
  readonly name: string
  readonly queue: string
  /** A sequence has an exact order. Its tasks share an ordering key, or all but their times. */
  readonly sequence: string
  /** This is Infinity if the task never started. An attempt at a dead host does not count. */
  readonly startMs: number
  readonly hasExpired: boolean
}

export interface Run {
  readonly outcomes: readonly Outcome[]
  readonly work: Work
  readonly workAtRest: Work
  /** The largest number of records that any node caches at the end. */
  readonly dueInMemory: number
}

export const restMs = 10_000
/** With these ticks, the luck of an election moves a start by well under two seconds. */
const fastTiming = { tickMs: 100, electionTicks: 4, heartbeatTicks: 1 }
const tasksPerCall = 250

export async function play(workload: Workload, settings: Settings): Promise<Run> {
  const { nodes, shards, cpuSlowdown } = workload
  const options = {
    ...settings,
    ...(nodes > 1 && { timing: fastTiming }),
    ...(cpuSlowdown !== undefined && { cpuSlowdown }),
    nodes,
    shards,
    answer: (url: string) => (url.includes('dead') ? connectionRefused : {}),
  }
  let run: Run | undefined
  await playScene(options, async (scene) => {
    run = await new Player(scene, workload).run()
  })
  return defined(run, 'a finished run')
}

class Player {
  readonly prng = createPrng(0)
  readonly sim = { pause: (ms: number) => this.#scene.pass(Math.max(0, ms) / 1_000) }
  readonly #scene: Scene
  readonly #workload: Workload
  /** The tasks by their ids. The cluster chooses some of those, so they differ between runs. */
  readonly #tasks = new Map<string, Pick<Outcome, 'name' | 'queue' | 'sequence'>>()
  readonly #startsMs = new Map<string, number>()
  #zeroMs = 0

  constructor(scene: Scene, workload: Workload) {
    this.#scene = scene
    this.#workload = workload
  }

  get nowMs(): number {
    return this.#scene.nowMs - this.#zeroMs
  }

  async run(): Promise<Run> {
    const { queues, lengthMs } = this.#workload
    const { machines, violations } = this.#scene.cluster
    for (const queue of queues) await this.#createQueue(queue)
    await this.sim.pause(2_000)
    this.#zeroMs = this.#scene.nowMs
    for (const queue of queues) {
      this.#work(queue).catch((error: unknown) => violations.push(String(error)))
    }
    const producers = queues.flatMap(({ id, batches }) =>
      batches.map((one) => this.#produce(id, one)),
    )
    await Promise.all([...producers, this.#failOver(), this.#waitUntil(lengthMs)])
    const before = countWork(machines)
    await this.sim.pause(restMs)
    const work = countWork(machines)
    return {
      work,
      workAtRest: { rows: work.rows - before.rows, lines: work.lines - before.lines },
      dueInMemory: Math.max(...machines.map(countDueInMemory)),
      outcomes: await this.#listOutcomes(),
    }
  }

  #waitUntil(atMs: number): Promise<void> {
    return this.sim.pause(atMs - this.nowMs)
  }

  async #createQueue({ id, rate = 0, keyRate = 0 }: QueuePlan): Promise<void> {
    const queue = {
      queueId: id,
      slowStart: duration(0),
      rateLimit: { maxDispatchesPerSecond: rate, maxBurstSize: Math.ceil(rate / 10) },
      defaultKeyLimit: { maxDispatchesPerSecond: keyRate },
    }
    await this.#scene.call('CreateQueue', { queue })
  }

  async #failOver(): Promise<void> {
    const { killMs, nodes } = this.#workload
    if (killMs === undefined) return
    await this.#waitUntil(killMs)
    this.#scene.kill(nodes)
    await this.sim.pause(3_000)
    await this.#scene.start()
  }

  async #work({ id, worker }: QueuePlan): Promise<void> {
    if (worker === undefined) return
    const { queue, machines } = this.#scene.cluster
    await this.#waitUntil(worker.fromMs)
    await new StreamingWorker({
      api: this,
      workerId: id,
      queues: [id],
      capacity: worker.slots,
      handler: ({ taskId }) => {
        this.#noteStart(taskId, this.nowMs)
        return this.sim.pause(worker.runMs)
      },
      openStream: (listener) => new VirtualStream(queue, this.prng, machines[0]?.process, listener),
    }).run()
  }

  #noteStart(taskId: string, atMs: number): void {
    if (!this.#startsMs.has(taskId)) this.#startsMs.set(taskId, atMs)
  }

  async #produce(queue: string, batch: Batch): Promise<void> {
    await this.#waitUntil(batch.createMs)
    const tasks = Array.from({ length: batch.count }, (_, at) => this.#buildTask(queue, batch, at))
    const ids: string[] = []
    while (ids.length < tasks.length) {
      const part = tasks.slice(ids.length, ids.length + tasksPerCall)
      const created =
        batch.together === 'group'
          ? this.#addChildren(batch, part, ids.length)
          : this.#createTasks(batch, part, ids.length)
      ids.push(...(await created))
    }
    for (const [at, id] of ids.entries()) {
      const { orderingKey, concurrencyKey, target } = defined(tasks[at], 'a task')
      const shard = shardOf('default', id, this.#workload.shards)
      const name = `${batch.name}-${at}`
      // Tasks that are due in the same millisecond have no order.
      const peers = batch.dueMs === undefined ? batch.name : name
      const sequence = orderingKey ?? [peers, shard, concurrencyKey, target?.worker?.handler].join()
      this.#tasks.set(id, { name, queue, sequence })
    }
    if (batch.cancelMs === undefined) return
    await this.#waitUntil(batch.cancelMs)
    const cancelled = ids.filter((_, at) => at % 7 === 0)
    await Promise.all(cancelled.map((taskId) => this.#scene.call('CancelTask', { taskId })))
  }

  #buildTask(queue: string, batch: Batch, at: number): SceneTask {
    const { host, fairness, concurrencyKeys, orderingKeys, deadlineMs, handlerCount = 1 } = batch
    const pickKey = ([prefix, count]: Keys): string => `${prefix}-${at % count}`
    return {
      queue,
      priority: batch.priority ?? 0,
      scheduleTime: toTimestamp(this.#zeroMs + (batch.dueMs ?? batch.createMs - batch.count + at)),
      target: host ? webhookTo(host).target : { worker: { handler: `job${at % handlerCount}` } },
      ...(fairness && { fairness }),
      ...(concurrencyKeys && { concurrencyKey: pickKey(concurrencyKeys) }),
      ...(orderingKeys && { orderingKey: pickKey(orderingKeys) }),
      ...(deadlineMs !== undefined && { startDeadline: duration(deadlineMs) }),
    }
  }

  #chooseId({ name, together }: Batch, at: number): string {
    for (let salt = 0; ; salt += 1) {
      const id = `${name}-${at}-${salt}`
      if (together === undefined || shardOf('default', id, this.#workload.shards) === 1) return id
    }
  }

  async #createTasks(batch: Batch, part: SceneTask[], from: number): Promise<string[]> {
    const tasks = part.map((task, at) =>
      batch.orderingKeys ? task : { ...task, taskId: this.#chooseId(batch, from + at) },
    )
    const request = { tasks, requestId: `${batch.name}-${from}` }
    let ids: string[] = []
    await this.#scene.waitUntil(async () => {
      const { results } = await this.#scene.call('BatchCreateTasks', request)
      ids = results.map(({ taskId }) => taskId)
      return results.every(({ error }) => !error)
    })
    return ids
  }

  async #addChildren(batch: Batch, part: SceneTask[], from: number): Promise<string[]> {
    const taskId = this.#chooseId(batch, 0)
    if (from === 0) {
      await this.#scene.call('CreateGroup', {
        task: { taskId, ...webhookTo('app') },
        leaveOpen: true,
      })
      this.#tasks.set(taskId, { name: batch.name, queue: 'default', sequence: batch.name })
    }
    const children = part.map((task, at) => ({ name: `${from + at}`, task }))
    const seal = from + part.length === batch.count
    return [...(await this.#scene.call('AddChildren', { taskId, children, seal })).childIds]
  }

  async #listOutcomes(): Promise<Outcome[]> {
    for (const { taskId, fromMs, manner } of this.#scene.requests()) {
      if (manner === 'answers') this.#noteStart(taskId, fromMs - this.#zeroMs)
    }
    const expired = new Set<string>()
    let pageToken = ''
    do {
      const page = await this.#scene.call('ListTasks', {
        filter: { states: ['TASK_STATE_EXPIRED'] },
        pageToken,
      })
      for (const { taskId } of page.tasks) expired.add(taskId)
      pageToken = page.nextPageToken
    } while (pageToken !== '')
    return Array.from(this.#tasks, ([id, task]) => ({
      ...task,
      startMs: this.#startsMs.get(id) ?? Infinity,
      hasExpired: expired.has(id),
    }))
  }
}
