// Plays the tenants of a setup through the API, and has tenant-rules.ts judge what they
// see. It also checks that the nodes keep within their budget, and report a shortage while it
// lasts. At the end it lifts every obstacle, so a task that still waits then is stranded.

import { defined } from '#base/assert'
import { createPrng, type Prng } from '#base/prng'
import { toTimestamp } from '#engine/kernel/wire-time'
import { namespaceOf } from '#machine'
import {
  connectionRefused,
  type Scene,
  type SceneAnswer,
  type SceneTask,
  webhookTo,
} from '#test-cluster/sim/scene'
import { VirtualStream } from '#test-cluster/sim/virtual-stream'
import { StreamingWorker } from '#test-cluster/sim/workload/streaming-worker'
import { duration } from '#test-cluster/sim/workload/wire'
import type { Report } from './rules.ts'
import { backoffMs, type PauseSpan, promptMs, TenantRules, timeoutMs } from './tenant-rules.ts'
import {
  type Crowd,
  listTenantTasks,
  type Pause,
  type Tenant,
  type TenantTask,
} from './tenant-setup.ts'

/** What the tenants need from the player of the model's own namespace. */
interface Stage {
  readonly nowMs: number
  /** When the last election or outage has settled, or will. */
  readonly calmFromMs: number
  readonly prng: Prng
  readonly sim: { pause(ms: number): Promise<void> }
  noteClusterPause(span: PauseSpan): void
  spawn(afterMs: number, act: () => Promise<void>): void
}

const hourly = { maxDispatchesPerSecond: 1 / 3_600, maxBurstSize: 1 }
const roundMs = 500
/** The budget, and its reserve of a tenth, which is rounded up. */
const usageMax = 1.11
/** An open circuit breaker can take a minute to notice that its host has recovered. */
const drainMsMax = 180_000
/** Nodes report their shortages only every few seconds. */
const reportedWithinMs = 15_000

export class TenantPlayer {
  readonly #scene: Scene
  readonly #stage: Stage
  readonly #crowd: Crowd
  readonly #report: Report
  readonly #rules: TenantRules
  readonly #tasks: Map<string, TenantTask>
  /** The server chooses the id of a task with an ordering key. */
  readonly #taskIds = new Map<TenantTask, string>()
  readonly #prng = createPrng(1)
  /** Ends each job that keeps its slot until its tenant's obstacle is lifted. */
  readonly #endings: { tenant: Tenant; end: () => void }[] = []
  /** When each tenant's blocked backlog was first and last found to wait for memory. */
  readonly #shortages = new Map<Tenant, { fromMs: number; untilMs: number }>()
  #withinBudgetMs = 0
  /** When each tenant was last charged for no more tasks than it had. */
  readonly #chargedFairlyMs = new Map<Tenant, number>()

  constructor(scene: Scene, stage: Stage, crowd: Crowd, report: Report) {
    this.#scene = scene
    this.#stage = stage
    this.#crowd = crowd
    this.#report = report
    this.#rules = new TenantRules(report)
    this.#tasks = new Map(crowd.tenants.flatMap(listTenantTasks).map((task) => [task.id, task]))
  }

  async prepare(): Promise<void> {
    for (const tenant of this.#crowd.tenants) {
      const { namespace, obstacle, hasJobs, resumeMs } = tenant
      const queue = { namespace, queueId: 'main', slowStart: duration(0) }
      await this.#scene.call('CreateNamespace', { namespace: { namespace } })
      await this.#scene.call('CreateQueue', { queue })
      await this.#setLimits(tenant)
      if (obstacle === 'pause' || resumeMs !== undefined)
        await this.#scene.call('PauseQueue', { namespace, queueId: 'main' })
      if (hasJobs) this.#stage.spawn(0, () => this.#work(tenant, 'served'))
    }
  }

  async run(lengthMs: number): Promise<void> {
    const stage = this.#stage
    const nameBatch = (task: TenantTask): string => `${task.tenant.namespace} ${task.createMs}`
    for (const batch of Map.groupBy(this.#tasks.values(), nameBatch).values()) {
      const { createMs, tenant } = defined(batch[0], 'a task')
      stage.spawn(createMs, () => this.#create(tenant, batch))
    }
    for (const tenant of this.#crowd.tenants) {
      if (tenant.resumeMs !== undefined) stage.spawn(tenant.resumeMs, () => this.#resume(tenant))
    }
    for (const pause of this.#crowd.pauses) stage.spawn(pause.atMs, () => this.#pause(pause))
    while (stage.nowMs < lengthMs) {
      await stage.sim.pause(roundMs)
      this.#checkMemory()
      this.#checkCharges()
      await this.#checkWaits()
    }
    await this.#scene.waitUntil(() =>
      [...this.#tasks.values()].every((one) => this.#taskIds.has(one)),
    )
    await this.#checkProblems()
    // A slow node would need minutes for its flood.
    if (this.#crowd.cpuSlowdown === undefined) await this.#drain()
  }

  /** Answers a request, or returns undefined if it is not a tenant's. */
  answer(url: string): SceneAnswer | undefined {
    const task = this.#tasks.get(url.split('?')[1] ?? '')
    if (task === undefined) return undefined
    const failure = this.#rules.lifted.has(task.tenant) ? undefined : this.#chooseFailure(task)
    this.#rules.noteStart(task, this.#stage.nowMs, failure === undefined)
    return failure ?? {}
  }

  #chooseFailure(task: TenantTask): SceneAnswer | undefined {
    if (task.obstacle === 'refusingHost') return connectionRefused
    if (task.obstacle === 'hangingHost') return { manner: 'hangs' }
    const fails = task.obstacle === 'retries' && !this.#rules.hasStarted(task)
    return fails ? { manner: 'asksForRetry', status: 500 } : undefined
  }

  async #setLimits(tenant: Tenant): Promise<void> {
    const { namespace, obstacle } = tenant
    const isLifted = this.#rules.lifted.has(tenant)
    const rate = isLifted ? {} : hourly
    if (obstacle === 'hostRate') {
      const host = 'https://troubled.example'
      await this.#scene.call('SetHostLimit', { namespace, host, limit: rate })
    }
    const queue = {
      namespace,
      queueId: 'main',
      rateLimit: obstacle === 'queueRate' ? rate : {},
      defaultKeyLimit: {
        ...(obstacle === 'keyRate' && rate),
        maxConcurrentDispatches: obstacle === 'keyConcurrency' && !isLifted ? 1 : 0,
      },
    }
    const updateMask = { paths: ['rate_limit', 'default_key_limit'] }
    await this.#scene.call('UpdateQueue', { queue, updateMask })
  }

  async #resume({ namespace }: Tenant): Promise<void> {
    await this.#scene.call('ResumeQueue', { namespace, queueId: 'main' })
  }

  async #pause({ namespace, forMs, slowMs }: Pause): Promise<void> {
    const [scene, stage] = [this.#scene, this.#stage]
    const updateMask = { paths: ['paused'] }
    const setPaused = (paused: boolean): Promise<unknown> =>
      namespace === undefined
        ? scene.call(paused ? 'PauseCluster' : 'ResumeCluster', {})
        : scene.call('UpdateNamespace', { namespace: { namespace, paused }, updateMask })
    const certain = { fromMs: Infinity, untilMs: Infinity }
    const span = { namespace, certain, fromMs: stage.nowMs, untilMs: Infinity }
    this.#rules.pauses.push(span)
    await setPaused(true)
    certain.fromMs = stage.nowMs
    certain.untilMs = stage.nowMs + forMs
    await stage.sim.pause(forMs)
    await setPaused(false)
    span.untilMs = stage.nowMs + slowMs
    if (namespace === undefined) stage.noteClusterPause(span)
  }

  /** A backlog arrives in forty calls, so that the nodes see it grow. */
  async #create({ namespace }: Tenant, all: TenantTask[]): Promise<void> {
    const callSize = Math.max(20, Math.ceil(all.length / 40))
    for (; all.length > 0; await this.#stage.sim.pause(100)) {
      const some = all.splice(0, callSize)
      const tasks = some.map((task) => toWire(task, this.#scene.nowMs - this.#stage.nowMs))
      const request = { namespace, tasks, requestId: `create-${some[0]?.id}` }
      await this.#scene.waitUntil(async () => {
        const { results } = await this.#scene.call('BatchCreateTasks', request)
        for (const [at, task] of some.entries()) {
          const taskId = results[at]?.taskId
          if (taskId) this.#taskIds.set(task, taskId)
          if (taskId) this.#tasks.set(taskId, task)
        }
        return results.every(({ error }) => !error)
      })
      for (const task of some) this.#rules.noteCreated(task, this.#stage.nowMs)
    }
  }

  #work({ namespace }: Tenant, handler: string): Promise<void> {
    const { queue, machines } = this.#scene.cluster
    return new StreamingWorker({
      api: this.#stage,
      namespace,
      workerId: `${namespace}-${handler}`,
      queues: ['main', 'default'],
      handlers: [handler],
      capacity: 4_000,
      handler: async ({ taskId }) => {
        await this.#scene.waitUntil(() => this.#tasks.has(taskId))
        const task = defined(this.#tasks.get(taskId), taskId)
        this.#rules.noteStart(task, this.#stage.nowMs, true)
        const keepsSlot = task.obstacle === 'keyConcurrency' || task.obstacle === 'orderingKey'
        if (!keepsSlot || this.#rules.lifted.has(task.tenant)) await this.#stage.sim.pause(10)
        else await new Promise<void>((end) => this.#endings.push({ tenant: task.tenant, end }))
      },
      openStream: (listener) => {
        const { process } = this.#prng.pick(machines)
        const ready = process?.node?.isReady === true ? process : undefined
        return new VirtualStream(queue, this.#prng, ready, listener)
      },
    }).run()
  }

  /** Asks about one overdue task of each kind. A probe is thus never hidden by a backlog. */
  async #checkWaits(): Promise<void> {
    const [rules, stage] = [this.#rules, this.#stage]
    rules.calmFromMs = stage.calmFromMs
    const askedMs = stage.nowMs
    const kinds = Map.groupBy(
      [...rules.waiting.keys()].filter((task) => rules.isOverdue(task, askedMs)),
      (task) => `${task.tenant.namespace} ${task.isProbe} ${rules.isHeldBack(task)}`,
    )
    const check = async (task: TenantTask): Promise<void> => {
      const { tenant } = task
      const mayWait = rules.isHeldBack(task) || (tenant.isLarge && !task.isProbe)
      let code = await this.#explain(task)
      // A task may be on its way from one wait to the next, as when it has just got memory.
      if (mayWait && ['CAPACITY', 'NO_WORKER', 'IN_FLIGHT'].includes(code)) {
        await stage.sim.pause(roundMs)
        code = await this.#explain(task)
      }
      if (stage.calmFromMs > askedMs || (mayWait && !rules.isOverdue(task, askedMs))) return
      rules.judgeWait(task, code, askedMs)
      if (code !== 'MEMORY' || !rules.isHeldBack(task)) return
      const fromMs = this.#shortages.get(tenant)?.fromMs ?? askedMs
      this.#shortages.set(tenant, { fromMs, untilMs: askedMs })
    }
    await Promise.all(Array.from(kinds.values(), (tasks) => check(this.#prng.pick(tasks))))
  }

  async #explain(task: TenantTask): Promise<string> {
    const [{ namespace }, taskId] = [task.tenant, this.#taskIds.get(task) ?? '']
    const { explanations } = await this.#scene.call('ExplainTask', { namespace, taskId })
    return explanations.find(({ code }) => !/^(CREATED|ATTEMPT_)/.test(code))?.code ?? ''
  }

  /** A node compares its usage with the budget at each tick, so it may exceed it for a moment. */
  #checkMemory(): void {
    const { nowMs } = this.#stage
    const usage = Math.max(
      ...this.#scene.cluster.machines.flatMap(({ process }) =>
        Object.values(process?.node?.shards.backlog.usage ?? {}),
      ),
    )
    // Tasks with ordering keys are outside the budget, and take twice the memory.
    const ordered = [...this.#rules.waiting.keys()].filter((one) => one.obstacle === 'orderingKey')
    if (usage <= usageMax + (2 * ordered.length) / this.#crowd.budget.tasksMax)
      this.#withinBudgetMs = nowMs
    else if (nowMs > this.#withinBudgetMs + promptMs)
      this.#report('memory', nowMs, `a node uses ${usage.toFixed(2)} times its budget`)
  }

  /** A task that is listed twice uses up its tenant's share long before the node's budget. */
  #checkCharges(): void {
    const { nowMs, calmFromMs } = this.#stage
    const accounts = this.#scene.cluster.machines
      .flatMap(({ process }) => [...(process?.node?.shards.locals.values() ?? [])])
      // A follower may keep a task that ended while its timer was being loaded.
      .filter(({ handle }) => handle.status().role === 'leader')
      .flatMap(({ replica }) => replica.machine.paging.timers.accounts.budgeted.list())
    const byNamespace = Map.groupBy(accounts, ({ queue }) => namespaceOf(queue))
    const unfinished = [...new Set(this.#tasks.values())].filter(
      (one) =>
        one.createMs <= nowMs && (this.#rules.waiting.has(one) || !this.#rules.hasStarted(one)),
    )
    const waiting = Map.groupBy(unfinished, ({ tenant }) => tenant)
    for (const tenant of this.#crowd.tenants) {
      const count = (byNamespace.get(tenant.namespace) ?? []).reduce(
        (sum, one) => sum + one.count,
        0,
      )
      const excess = count - (waiting.get(tenant)?.length ?? 0)
      const sinceMs = Math.max(calmFromMs, this.#chargedFairlyMs.get(tenant) ?? 0)
      if (excess <= 0) this.#chargedFairlyMs.set(tenant, nowMs)
      else if (nowMs > sinceMs + 2 * promptMs)
        this.#report('memory', nowMs, `${tenant.namespace} is charged for ${excess} tasks too many`)
    }
  }

  async #describeShortages(): Promise<string> {
    const { problems } = await this.#scene.call('ListProblems', { namespace: '-' })
    const shortages = problems.filter(({ problemId }) => problemId.endsWith('/backlog'))
    return shortages.map(({ detail }) => detail).join('\n')
  }

  async #checkProblems(): Promise<void> {
    const { nowMs, calmFromMs } = this.#stage
    const text = await this.#describeShortages()
    if (/Further tasks of .*modest/.test(text))
      this.#report('problem', nowMs, `the wrong one is blamed: ${text}`)
    for (const [{ namespace }, { fromMs, untilMs }] of this.#shortages) {
      const isLasting = Math.max(fromMs, calmFromMs) + reportedWithinMs < untilMs
      if (isLasting && untilMs + promptMs > nowMs && !text.includes(`${namespace}/main`))
        this.#report('problem', nowMs, `no problem names ${namespace}, which lacks memory`)
    }
  }

  async #lift(tenant: Tenant): Promise<void> {
    this.#rules.lifted.add(tenant)
    await this.#setLimits(tenant)
    if (tenant.obstacle === 'pause') await this.#resume(tenant)
    if (tenant.obstacle === 'absentWorker') this.#stage.spawn(0, () => this.#work(tenant, 'absent'))
    for (const ending of this.#endings) if (ending.tenant === tenant) ending.end()
  }

  /** The latest tenants go first, so they must finish while the others keep the memory full. */
  async #drain(): Promise<void> {
    const stage = this.#stage
    const { tenants } = this.#crowd
    const modest = tenants.filter((one) => !one.isLarge).sort((a, b) => b.createMs - a.createMs)
    await this.#awaitStarts(({ tenant }) => tenant.obstacle === 'none')
    for (const wave of [
      modest.slice(0, 4),
      modest.slice(4),
      tenants.filter((one) => one.isLarge),
    ]) {
      for (const tenant of wave) await this.#lift(tenant)
      await this.#awaitStarts(({ tenant }) => wave.includes(tenant))
    }
    for (const lastMs = stage.nowMs + drainMsMax; await this.#describeShortages();) {
      if (stage.nowMs > lastMs) return this.#report('problem', lastMs, 'a shortage never ends')
      await stage.sim.pause(promptMs)
    }
  }

  async #awaitStarts(isAwaited: (task: TenantTask) => boolean): Promise<void> {
    const stage = this.#stage
    for (const lastMs = stage.nowMs + drainMsMax; ; await stage.sim.pause(roundMs)) {
      const task = [...this.#rules.waiting.keys()].find(isAwaited)
      if (task === undefined) return
      this.#checkMemory()
      this.#checkCharges()
      if (stage.nowMs < lastMs) continue
      const code = await this.#explain(task)
      return this.#report('stranded', lastMs, `${task.id} never started, and waits for ${code}`)
    }
  }
}

function toWire(task: TenantTask, zeroMs: number): SceneTask {
  const { id, tenant, obstacle, queue, priority, userKey, fairnessKey } = task
  const isTroubled = ['hostRate', 'refusingHost', 'hangingHost'].includes(obstacle)
  const backoff = duration(backoffMs)
  return {
    taskId: obstacle === 'orderingKey' ? '' : id,
    queue,
    priority,
    target: tenant.hasJobs
      ? { worker: { handler: obstacle === 'absentWorker' ? 'absent' : 'served' } }
      : webhookTo(isTroubled ? 'troubled' : tenant.namespace, `hook?${id}`).target,
    ...(task.dueMs > task.createMs && { scheduleTime: toTimestamp(zeroMs + task.dueMs) }),
    attemptTimeout: duration(tenant.hasJobs ? 600_000 : timeoutMs),
    retryPolicy: { minBackoff: backoff, maxBackoff: backoff, maxAttempts: 100 },
    ...(userKey && { [obstacle === 'orderingKey' ? 'orderingKey' : 'concurrencyKey']: userKey }),
    ...(fairnessKey && { fairness: { key: fairnessKey } }),
  }
}
