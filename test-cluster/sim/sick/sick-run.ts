// Makes one part of a simulated cluster sick, leaves it so, and checks the rest.
//   SICK-1. While a majority is healthy, a task that some node or worker could run starts within
//       30 s, without an operator. It pays only for attempts that began, and the problem list names
//       the sick part. Pauses and limits still hold.

import assert from 'node:assert/strict'
import { createPrng, type Prng } from '#base/prng'
import { SchedulerError } from '#engine/kernel/errors'
import {
  countMostOpen,
  playScene,
  type Scene,
  type SceneAnswer,
  type SceneTask,
  webhookTo,
} from '../scene.ts'
import type { VirtualMachine } from '../virtual-machine.ts'
import { VirtualStream } from '../virtual-stream.ts'
import { StreamingWorker } from '../workload/streaming-worker.ts'
import { checkAgreement } from './agreement.ts'

const lateMsMax = 30_000
export const shards = 5
const timing = { tickMs: 100, electionTicks: 8, heartbeatTicks: 2 }

/** A row of the table in sick-parts.ts. It breaks something, and says what must follow. */
export type SickPart = (run: SickRun) => Expectation | Promise<Expectation>

interface Expectation {
  /** Every node that clients can use lists a problem that matches this. */
  readonly problem?: RegExp
  /** These nodes end up leading nothing. If the list is empty, no leadership may move at all. */
  readonly aside?: readonly VirtualMachine[]
  /** Exactly these nodes tell a load balancer to avoid them. */
  readonly notServing?: readonly VirtualMachine[]
  /** Returns whether a task of the standard load has a healthy path. By default all have one. */
  readonly hasHealthyPath?: (taskId: string) => boolean
  /** Makes further checks at the end, while the part is still sick. */
  readonly check?: () => void | Promise<void>
}

export class SickRun {
  readonly scene: Scene
  readonly prng: Prng
  /** A random node, to which the worker connects first. */
  readonly victim: VirtualMachine
  /** Another random node. */
  readonly neighbour: VirtualMachine
  /** Overrides what a node gets from a receiver. The standard load calls `app.example`. */
  answer: (url: string, node: number) => SceneAnswer | undefined = () => undefined
  /** The worker's latest stream. */
  stream: VirtualStream | undefined
  onJob: (taskId: string) => void = () => {}
  readonly #dueMs = new Map<string, number>()
  readonly #jobStartMs = new Map<string, number>()

  constructor(scene: Scene, prng: Prng) {
    const { machines } = scene.cluster
    this.scene = scene
    this.prng = prng
    // The scene's calls go to node 1, so it stays healthy.
    this.victim = prng.pick(machines.slice(1))
    this.neighbour = prng.pick(machines.filter((one) => one !== this.victim))
  }

  /** Calls `set` with true and false in turn, a few seconds apart, until the run ends. */
  flap(set: (isSick: boolean) => void, isSick = true): void {
    set(isSick)
    const forMs = isSick ? this.prng.range(5_000, 8_000) : this.prng.range(1_000, 3_000)
    this.scene.cluster.queue.after(forMs, () => this.flap(set, !isSick))
  }

  /** Creates tasks that must start in time. They are due evenly over the next `spanMs`. */
  async expectTasks(name: string, count: number, spanMs: number, task: SceneTask): Promise<void> {
    await this.scene.createTasks(name, count, (at) => {
      const dueMs = this.scene.nowMs + Math.floor((at * spanMs) / count)
      this.#dueMs.set(`${name}-${at}`, dueMs)
      const scheduleTime = {
        seconds: String(Math.floor(dueMs / 1_000)),
        nanos: (dueMs % 1_000) * 1e6,
      }
      return { ...task, scheduleTime }
    })
  }

  async play(part: SickPart): Promise<void> {
    const { scene, prng } = this
    await this.startLoad()
    await scene.pass(prng.range(500, 2_500) / 1_000)
    const termsBefore = this.#listTerms()
    const { problem, aside, notServing, hasHealthyPath = () => true, check } = await part(this)
    await scene.pass(20)
    await scene.call('PauseQueue', { queueId: 'paused' })
    await scene.pass(10)
    if (problem !== undefined) await this.#checkProblems(problem)
    await checkAgreement(scene)
    for (const machine of aside ?? []) assert.equal(countLed(machine), 0, `${machine.name} leads`)
    for (const machine of notServing ? scene.cluster.machines : []) {
      const why = machine.process?.node?.health.whyNotServing()
      assert.equal(
        why !== undefined,
        notServing?.includes(machine),
        `${machine.name}: ${why ?? 'it serves'}`,
      )
    }
    if (aside?.length === 1) await this.#checkStatistics()
    await this.#checkTasks(hasHealthyPath)
    if (aside?.length === 0) assert.deepEqual(this.#listTerms(), termsBefore, 'a leadership moved')
    await check?.()
  }

  async startLoad(): Promise<void> {
    const { scene, prng } = this
    await scene.call('CreateQueue', { queue: { queueId: 'paused' } })
    await scene.call('CreateQueue', {
      queue: { queueId: 'limited', rateLimit: { maxConcurrentDispatches: 2 } },
    })
    this.#startWorker()
    await scene.pass(3)
    await this.expectTasks('hook', 30, 30_000, {})
    await this.expectTasks('job', 20, 30_000, { target: { worker: { handler: 'job' } } })
    await this.expectTasks('limited', 30, 18_000, { queue: 'limited', ...webhookTo('app', 'slow') })
    await this.expectTasks('backlog', prng.pick([0, 100]), 3_000, webhookTo('app', 'slow'))
    await this.expectTasks('running', prng.pick([0, 8]), 0, webhookTo('app', 'long'))
    await scene.createTasks('paused', 15, { queue: 'paused', delay: { seconds: '30' } })
  }

  #startWorker(): void {
    const { scene, prng } = this
    const { machines, queue } = scene.cluster
    let turn = machines.indexOf(this.victim)
    const pause = (ms: number): Promise<void> => scene.pass(ms / 1_000)
    void new StreamingWorker({
      api: {
        prng,
        sim: { pause },
        get nowMs() {
          return scene.nowMs
        },
      },
      workerId: 'worker',
      queues: ['default'],
      capacity: 8,
      openStream: (listener) =>
        (this.stream = new VirtualStream(
          queue,
          prng,
          machines[turn++ % machines.length]?.process,
          listener,
        )),
      handler: async ({ taskId }) => {
        if (!this.#jobStartMs.has(taskId)) this.#jobStartMs.set(taskId, scene.nowMs)
        this.onJob(taskId)
        await pause(100)
      },
    }).run()
  }

  #listTerms(): unknown[] {
    return this.scene.cluster.machines.map(({ process }) =>
      process?.node?.shards.handles().map((handle) => handle.status().term),
    )
  }

  async #checkProblems(expected: RegExp): Promise<void> {
    const { cluster } = this.scene
    const ask = async (machine: VirtualMachine): Promise<void> => {
      const reply = await cluster.tryCall(
        'NotificationService/ListProblems',
        { namespace: '-' },
        undefined,
        [machine],
      )
      const titles =
        reply instanceof SchedulerError ? [reply.message] : reply.problems.map(({ title }) => title)
      assert.match(
        `${machine.id} says: ${titles
          .filter((title) => !title.includes('docs/operate'))
          .join('; ')
          .replaceAll(' (default)', '')}`,
        expected,
      )
    }
    await Promise.all(cluster.machines.map(ask))
  }

  /** Statistics include the workers of all nodes, but must not keep waiting for the sick one. */
  async #checkStatistics(): Promise<void> {
    const { scene } = this
    await scene.call('GetQueueStats', { queueId: 'default' })
    const askedMs = scene.nowMs
    for (let count = 0; count < 5; count += 1) {
      const { stats } = await scene.call('GetQueueStats', { queueId: 'default' })
      assert.equal(stats?.workerCount, 1)
    }
    assert.ok(scene.nowMs - askedMs < 500, `statistics took ${scene.nowMs - askedMs} ms`)
    const { shardMap } = await scene.call('GetShardMap', {})
    const shunned = shardMap?.nodes.filter(({ alive, standsAside }) => standsAside || !alive)
    assert.deepEqual(
      shunned?.map(({ nodeId }) => nodeId),
      [this.victim.id],
    )
  }

  async #checkTasks(hasHealthyPath: (taskId: string) => boolean): Promise<void> {
    const { scene } = this
    const listSent = (prefix: string) =>
      scene.requests(prefix).filter(({ manner }) => manner !== 'unreachable')
    for (const [taskId, dueMs] of this.#dueMs) {
      if (!hasHealthyPath(taskId)) continue
      const findRequest = () => listSent(taskId).find((one) => one.taskId === taskId)
      const findStartMs = () => this.#jobStartMs.get(taskId) ?? findRequest()?.fromMs
      await scene.waitUntil(() => findStartMs() !== undefined || scene.nowMs > dueMs + lateMsMax)
      const lateMs = (findStartMs() ?? Infinity) - dueMs
      assert.ok(lateMs >= 0 && lateMs <= lateMsMax, `${taskId} started ${lateMs} ms late`)
      assert.equal(findRequest()?.attempt ?? 1, 1, `${taskId} paid for an unsent request`)
    }
    assert.deepEqual(listSent('paused'), [], 'a paused queue ran')
    assert.ok(countMostOpen(listSent('limited')) <= 2, 'a limit was exceeded')
  }
}

/** Counts the shards that a node leads. */
export function countLed({ process }: VirtualMachine): number {
  return process?.node?.shards.handles().filter(({ isLeader }) => isLeader).length ?? 0
}

export function playSickRun(part: SickPart, seed: number): Promise<void> {
  return withSickRun(seed, (run) => run.play(part))
}

/** The seed chooses the size of the cluster, the victim, the load and the moment. */
export async function withSickRun(
  seed: number,
  script: (run: SickRun) => Promise<void>,
): Promise<void> {
  const prng = createPrng(seed)
  const nodes = seed % 2 === 0 ? 5 : 3
  let run: SickRun | undefined
  const answer = (url: string, node: number): SceneAnswer =>
    run?.answer(url, node) ?? { delayMs: answerMs[url.split('/')[3] ?? ''] ?? 10 }
  const replicationFactor = prng.pick([3, nodes])
  await playScene({ nodes, shards, replicationFactor, timing, answer }, (scene) => {
    run = new SickRun(scene, prng)
    return script(run)
  })
}

/** The time that a healthy receiver takes, by the URL's path. */
const answerMs: Readonly<Record<string, number>> = { slow: 1_500, long: 20_000 }
