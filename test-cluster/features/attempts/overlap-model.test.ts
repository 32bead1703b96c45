// Runs slow handlers under failovers and an impatient operator. A failure means that a task for
// which nobody has set a timeout starts beside its own handler, or never ends (LEASE-12).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import { listSeeds } from '#seeds'
import { playScene, type Scene, type SceneTask } from '#test-cluster/sim/scene'

const backoff = { minBackoff: { seconds: 1 }, maxBackoff: { seconds: 1 } }
/** `control` has a timeout of its own, and shows that the model can see an overlap. */
const tasks: Readonly<Record<string, SceneTask>> = {
  plain: { retryPolicy: backoff },
  'last-attempt': { retryPolicy: { maxAttempts: 1 } },
  'at-most-once': { deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE' },
  updated: { retryPolicy: backoff },
  control: { retryPolicy: backoff, attemptTimeout: { seconds: 20 } },
}
const poll = {
  workerId: 'worker',
  queues: ['default'],
  maxTasks: 10,
  wait: { seconds: 10 },
  leaseTtl: { seconds: 120 },
  reportsTimeouts: true,
}
const beatSeconds = 20

for (const seed of listSeeds(1)) {
  test(`a slow task never runs beside itself, seed ${seed}`, () =>
    playScene({ shards: 1 }, (scene) => new OverlapRun(scene, createPrng(seed)).play()))
}

class OverlapRun {
  readonly #scene: Scene
  readonly #prng: Prng
  readonly #begun = new Set<string>()
  /** The tasks whose first handler is running. Later handlers return at once. */
  readonly #running = new Set<string>()
  readonly #overlapped = new Set<string>()
  #isOver = false

  constructor(scene: Scene, prng: Prng) {
    this.#scene = scene
    this.#prng = prng
  }

  async play(): Promise<void> {
    const scene = this.#scene
    for (const [taskId, task] of Object.entries(tasks))
      await scene.call('CreateTask', { task: { taskId, target: { worker: {} }, ...task } })
    const serving = this.#serve()
    await scene.waitUntil(() => this.#begun.size === Object.keys(tasks).length)
    while (this.#running.size > 0) {
      await scene.pass(this.#prng.range(10, 60))
      await this.#prng.pick(Object.values(this.#faults))().catch(ignoreRefusal)
      await this.#redrive()
    }
    await scene.waitUntil(async () => {
      await this.#redrive()
      const listed = await scene.call('ListTasks', {})
      return listed.tasks.every(({ state }) => state === 'TASK_STATE_COMPLETED')
    })
    this.#isOver = true
    await serving
    assert.deepEqual([...this.#overlapped], ['control'], 'LEASE-12: these ran beside themselves')
  }

  readonly #faults = {
    failover: async (): Promise<unknown> => {
      this.#scene.kill(this.#prng.range(1, 4))
      await this.#scene.pass(5)
      return await this.#scene.start()
    },
    hurry: (): Promise<unknown> =>
      this.#scene.call('RunTask', { taskId: this.#prng.pick(Object.keys(tasks)) }),
    /** A new timeout applies only to later attempts. */
    update: (): Promise<unknown> =>
      this.#scene.call('UpdateTask', {
        task: { taskId: 'updated', attemptTimeout: { seconds: this.#prng.pick([10, 3_600]) } },
        updateMask: { paths: ['attempt_timeout'] },
      }),
  }

  async #redrive(): Promise<void> {
    const request = { queueId: 'default', force: true }
    await this.#scene.awaitOperation(await this.#scene.call('RedriveDeadLetters', request))
  }

  async #serve(): Promise<void> {
    while (!this.#isOver) {
      const leased = await this.#scene.call('LeaseTasks', poll).catch(ignoreRefusal)
      for (const assignment of leased?.assignments ?? []) void this.#handle(assignment)
    }
  }

  /** A first handler outlasts the five minutes for which an ordinary timeout is awaited. */
  async #handle({ task, attempt }: MessageOutputs['WorkerAssignment']): Promise<void> {
    const scene = this.#scene
    const taskId = task?.taskId ?? ''
    const report = { taskId, leaseToken: attempt?.leaseToken ?? '' }
    const isFirst = !this.#begun.has(taskId)
    if (this.#running.has(taskId)) this.#overlapped.add(taskId)
    if (isFirst) {
      this.#begun.add(taskId)
      this.#running.add(taskId)
      for (let left = this.#prng.range(420, 720); left > 0; left -= beatSeconds) {
        await scene.pass(beatSeconds)
        await scene.call('HeartbeatTask', { report }).catch(ignoreRefusal)
      }
      this.#running.delete(taskId)
    }
    const ending = isFirst
      ? scene.call('FailTask', { report, failed: { message: 'it gave up' } })
      : scene.call('CompleteTask', { report, completed: {} })
    await ending.catch(ignoreRefusal)
  }
}

function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof SchedulerError) || error.code === 'INVALID_ARGUMENT') throw error
  return undefined
}
