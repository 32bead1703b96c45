// Plays a setup on a simulated cluster, and records what its users see. At the end it lifts all
// limits and adds a worker for every handler, so that a task which never starts is a lost one.

import { unlimitedBudget } from '#engine/shard/backlog-budget'
import { defined } from '#base/assert'
import { createPrng, type Prng } from '#base/prng'
import { SchedulerError } from '#engine/kernel/errors'
import { toTimestamp } from '#engine/kernel/wire-time'
import { playScene, type Scene, webhookTo } from '#test-cluster/sim/scene'
import { isUnavailable } from '#test-cluster/sim/virtual-cluster'
import type { VirtualMachine } from '#test-cluster/sim/virtual-machine'
import { VirtualStream } from '#test-cluster/sim/virtual-stream'
import { type HeldLease, StreamingWorker } from '#test-cluster/sim/workload/streaming-worker'
import { duration } from '#test-cluster/sim/workload/wire'
import { graceMs, type History, type Task } from './naive-queue.ts'
import type { Report } from './rules.ts'
import {
  batchPrefix,
  type Incident,
  type Limit,
  listTasks,
  noLimit,
  type Setup,
  type WorkerSetup,
} from './setup.ts'
import { TenantPlayer } from './tenant-play.ts'
import type { PauseSpan } from './tenant-rules.ts'
import type { TenantSetup } from './tenant-setup.ts'

/** Heartbeats carry the clocks, so the scene's usual slow ticks would make tasks late. */
const timing = { tickMs: 100, electionTicks: 6, heartbeatTicks: 1 }
/** The model knows nothing of connections, so a host must never run out of them. */
const webhook = { connectionsPerOrigin: 1_000 }
/** Attempts and polled leases outlast every run, so an expiry cannot hide a lost lease. */
const tenMinutes = duration(600_000)
/** In every other seed, hardly any record is cached. */
const tinyBudget = { ...unlimitedBudget, cachedTasksMax: 4 }

/** The tenants of a setup are judged as they play, and `report` gets their violations. */
export async function play(setup: TenantSetup, report: Report): Promise<History> {
  const tasks = listTasks(setup).map((task) => ({ ...task, createdMs: Infinity }))
  const history: History = { tasks, starts: [], pauses: [], outages: [], electionsMs: [] }
  const { nodes, shards, crowd } = setup
  let tenants: TenantPlayer | undefined
  const answer = (url: string) => tenants?.answer(url) ?? { delayMs: Number(url.split('/').at(-1)) }
  const backlog = crowd?.budget ?? (setup.seed % 2 === 0 ? tinyBudget : undefined)
  const cpu = crowd?.cpuSlowdown === undefined ? {} : { cpuSlowdown: crowd.cpuSlowdown }
  await playScene({ nodes, shards, timing, webhook, answer, backlog, ...cpu }, (scene) => {
    const player = new Player(scene, setup, history)
    tenants = crowd && new TenantPlayer(scene, player, crowd, report)
    return player.run(tenants)
  })
  history.starts.sort((a, b) => a.fromMs - b.fromMs)
  return history
}

class Player {
  readonly prng: Prng
  readonly sim = { pause: (ms: number) => this.#scene.pass(Math.max(0, ms) / 1_000) }
  readonly #scene: Scene
  readonly #setup: Setup
  readonly #history: History
  #zeroMs = 0

  constructor(scene: Scene, setup: Setup, history: History) {
    this.prng = createPrng(setup.seed)
    this.#scene = scene
    this.#setup = setup
    this.#history = history
  }

  get nowMs(): number {
    return this.#scene.nowMs - this.#zeroMs
  }

  get calmFromMs(): number {
    const { electionsMs, outages } = this.#history
    if (this.#scene.deaths.length > outages.length) return Infinity
    const afterOutageMs = (outages.at(-1)?.untilMs ?? -Infinity) + graceMs.outage
    return Math.max(0, afterOutageMs, (electionsMs.at(-1) ?? -Infinity) + graceMs.election)
  }

  async run(tenants: TenantPlayer | undefined): Promise<void> {
    const { queues, workers, incidents, lengthMs } = this.#setup
    const { tasks, starts } = this.#history
    for (const { id, agingMs } of queues) {
      const queue = { queueId: id, priorityAging: duration(agingMs), slowStart: duration(0) }
      await this.#scene.call('CreateQueue', { queue: { ...queue, attemptTimeout: tenMinutes } })
    }
    await this.#setLimits((limit) => limit)
    await tenants?.prepare()
    await this.sim.pause(2_000)
    this.#zeroMs = this.#scene.nowMs
    this.spawn(0, () => this.#watchElections())
    for (const worker of workers) this.spawn(worker.fromMs, () => this.#work(worker))
    for (const atMs of new Set(tasks.map(({ createMs }) => createMs))) {
      this.spawn(atMs, () => this.#create(tasks.filter(({ createMs }) => createMs === atMs)))
    }
    const tenantsDone = Promise.withResolvers<void>()
    if (tenants) this.spawn(0, () => tenants.run(lengthMs).then(tenantsDone.resolve))
    for (const incident of incidents) {
      await this.sim.pause(incident.atMs - this.nowMs)
      await this.#cause(incident)
    }
    await this.sim.pause(lengthMs - this.nowMs)
    await this.#setLimits(() => noLimit)
    const last = {
      ...defined(workers[0], 'a worker'),
      id: 'last',
      polls: false,
      slots: 500,
      handlers: [],
    }
    this.spawn(0, () => this.#work(last))
    while (this.nowMs < lengthMs + 30_000 && this.#listUnstarted().length > 0)
      await this.sim.pause(250)
    if (tenants) await tenantsDone.promise
    for (const { taskId, node, fromMs, untilMs } of this.#scene.requests(batchPrefix)) {
      const death = this.#scene.deaths.find((one) => one.node === node && one.atMs >= fromMs)
      const endMs = Math.min(untilMs, death?.atMs ?? Infinity)
      starts.push({
        task: this.#findTask(taskId),
        fromMs: fromMs - this.#zeroMs,
        untilMs: endMs - this.#zeroMs,
      })
    }
  }

  spawn(afterMs: number, act: () => Promise<void>): void {
    const { violations } = this.#scene.cluster
    this.sim
      .pause(afterMs)
      .then(act)
      .catch((error: unknown) => violations.push(String(error)))
  }

  noteClusterPause(span: PauseSpan): void {
    for (const { id } of this.#setup.queues) this.#history.pauses.push({ ...span, queue: id })
  }

  #findTask(taskId: string): Task {
    return defined(
      this.#history.tasks.find(({ id }) => id === taskId),
      taskId,
    )
  }

  #listUnstarted(): Task[] {
    const started = new Set(this.#scene.requests().map(({ taskId }) => taskId))
    for (const { task } of this.#history.starts) started.add(task.id)
    return this.#history.tasks.filter(
      ({ id, change }) => !started.has(id) && change?.type !== 'cancel',
    )
  }

  async #setLimits(choose: (drawn: Limit) => Limit): Promise<void> {
    const toWire = (drawn: Limit) => ({
      maxDispatchesPerSecond: choose(drawn).rate,
      maxBurstSize: choose(drawn).burst,
      maxConcurrentDispatches: choose(drawn).concurrency,
    })
    const { queues, limits } = this.#setup
    for (const { id, limit, keyLimit } of queues) {
      await this.#scene.call('UpdateQueue', {
        queue: { queueId: id, rateLimit: toWire(limit), defaultKeyLimit: toWire(keyLimit) },
        updateMask: { paths: ['rate_limit', 'default_key_limit'] },
      })
    }
    await this.#scene.call('SetHostLimit', {
      host: 'https://bank.example',
      limit: toWire(limits.bank),
    })
    const { maxBurstSize: _, ...quotas } = toWire(limits.namespace)
    const namespace = { namespace: 'default', quotas }
    await this.#scene.call('UpdateNamespace', { namespace, updateMask: { paths: ['quotas'] } })
  }

  async #create(batch: readonly Task[]): Promise<void> {
    if (batch.length > 1_000) {
      await this.#create(batch.slice(0, 1_000))
      return await this.#create(batch.slice(1_000))
    }
    const tasks = batch.map(({ id, queue, priority, key, weight, target, ...task }) => ({
      taskId: id,
      queue,
      priority,
      scheduleTime: toTimestamp(this.#zeroMs + task.dueMs),
      ...(key === '' ? {} : { concurrencyKey: key, fairness: { key, weight } }),
      target: task.isWebhook
        ? webhookTo(target, `${task.runMs}`).target
        : { worker: { handler: target } },
    }))
    const request = { tasks, requestId: `create-${batch[0]?.id}` }
    await this.#scene.waitUntil(async () => {
      const { results } = await this.#scene.call('BatchCreateTasks', request)
      return results.every(({ error }) => !error)
    })
    for (const task of batch) task.createdMs = this.nowMs
  }

  async #cause({ type, node, queue, forMs }: Incident): Promise<void> {
    const [scene, fromMs] = [this.#scene, this.nowMs]
    if (type === 'kill') {
      scene.kill(node)
      await this.sim.pause(forMs)
      await scene.start()
      this.#history.outages.push({ fromMs, untilMs: this.nowMs })
    } else if (type === 'handover') {
      // A refused handover does no harm, because the model goes by the elections that took place.
      const transfer = (_: unknown, shardId: number) =>
        scene.cluster.tryCall('ClusterService/TransferLeader', { shardId, targetNodeId: node })
      await Promise.all(Array.from({ length: this.#setup.shards + 1 }, transfer))
    } else if (type === 'pause') {
      await scene.call('PauseQueue', { queueId: queue })
      const certain = { fromMs: this.nowMs, untilMs: this.nowMs + forMs }
      await this.sim.pause(forMs)
      await scene.call('ResumeQueue', { queueId: queue })
      this.#history.pauses.push({ queue, certain, fromMs, untilMs: this.nowMs })
    } else {
      const waiting = this.#listUnstarted().filter((one) => one.createdMs < fromMs && !one.change)
      await Promise.all(
        waiting.filter((_, at) => at % 7 === 0).map((one) => this.#change(one, type)),
      )
    }
  }

  /** The cluster may refuse the change, because the task may start in the meantime. */
  async #change(task: Task, type: 'update' | 'cancel'): Promise<void> {
    const [fromMs, priority, taskId] = [this.nowMs, this.prng.pick([0, 5, 9]), task.id]
    const update = { task: { taskId, priority }, updateMask: { paths: ['priority'] } }
    const reply = await this.#scene.cluster.callWithRetries(
      type === 'cancel' ? 'TaskService/CancelTask' : 'TaskService/UpdateTask',
      { requestId: `${type}-${taskId}`, ...(type === 'cancel' ? { taskId } : update) },
    )
    if (!(reply instanceof SchedulerError))
      task.change = { type, priority, fromMs, untilMs: this.nowMs }
  }

  /** The cluster also moves leaders by itself, to balance them after a restart or a handover. */
  async #watchElections(): Promise<void> {
    const readTerms = (): string =>
      this.#scene.cluster.machines
        .flatMap(({ process }) => [...(process?.node?.shards.shards.values() ?? [])])
        .map(({ local }) => local.handle.status().term)
        .join()
    for (let known = readTerms(); ; await this.sim.pause(100)) {
      const terms = readTerms()
      if (terms !== known) this.#history.electionsMs.push(this.nowMs)
      known = terms
    }
  }

  /** Lists the nodes that are ready, beginning with the worker's own. */
  #listNodes({ node }: WorkerSetup): VirtualMachine[] {
    const { machines } = this.#scene.cluster
    return [...machines.slice(node - 1), ...machines].filter((one) => one.process?.node?.isReady)
  }

  #work(worker: WorkerSetup): Promise<void> {
    const handler = ({ taskId }: HeldLease): Promise<void> => {
      const [task, fromMs] = [this.#findTask(taskId), this.nowMs]
      this.#history.starts.push({ task, worker, fromMs, untilMs: fromMs + task.runMs })
      return this.sim.pause(task.runMs)
    }
    if (worker.polls) return this.#poll(worker, handler)
    const { queue } = this.#scene.cluster
    return new StreamingWorker({
      ...worker,
      api: this,
      workerId: worker.id,
      capacity: worker.slots,
      handler,
      openStream: (listener) =>
        new VirtualStream(queue, this.prng, this.#listNodes(worker)[0]?.process, listener),
    }).run()
  }

  /** Like Python's worker, this has one poll open, and repeats it with the same request id. */
  async #poll(worker: WorkerSetup, handler: (lease: HeldLease) => Promise<void>): Promise<void> {
    const { id: workerId, queues, handlers, slots } = worker
    let callCount = 0
    const call = async <M extends 'LeaseTasks' | 'CompleteTask'>(method: M, fields: object) => {
      const request = { ...fields, requestId: `${workerId}-${(callCount += 1)}` }
      for (await this.sim.pause(1); ; await this.sim.pause(200)) {
        const nodes = this.#listNodes(worker)
        const reply = await this.#scene.cluster.tryCall<M>(
          `WorkerService/${method}`,
          request,
          undefined,
          nodes,
        )
        if (!isUnavailable(reply)) return reply
      }
    }
    const poll = { workerId, queues, handlers, wait: duration(1_500), leaseTtl: tenMinutes }
    const running = new Set<Promise<unknown>>()
    for (;;) {
      while (running.size >= slots) await Promise.race(running)
      const reply = await call('LeaseTasks', {
        ...poll,
        maxTasks: slots - running.size,
        reportsTimeouts: true,
      })
      if (reply instanceof SchedulerError) throw reply
      for (const { task, attempt } of reply.assignments) {
        const report = { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' }
        const work: Promise<unknown> = handler(report)
          .then(() => call('CompleteTask', { report }))
          .then(() => running.delete(work))
        running.add(work)
      }
    }
  }
}
