// Runs random programs of steps on a virtual cluster under random faults. It then heals everything,
// redrives the dead letters, and requires every job to end with the result of an undisturbed run.

import assert from 'node:assert/strict'
import { createPrng, type Prng } from '#base/prng'
import { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import type { EnqueueOptions } from '#sdk'
import { taskToWire } from '../../sdk/generated/to-wire.ts'
import type { Scene } from '../sim/scene.ts'
import { StepLedger } from './ledger.ts'
import { ModelWorker } from './model-worker.ts'
import { programJob } from './program-job.ts'
import { computeResult, drawProgram, listEnqueues, type ProgramInput } from './programs.ts'

type Task = MessageOutputs['Task']

const rootCount = 4
const faultCount = 10
const healSecondsMax = 1_200
const debounced: EnqueueOptions = { dedupe: { key: 'one', onConflict: 'debounce' } }

const readJson = (bytes: Uint8Array = new Uint8Array(0)): unknown =>
  JSON.parse(Buffer.from(bytes).toString())
const readInput = (task: Task): ProgramInput => readJson(task.payload) as ProgramInput

export class ModelRun {
  readonly #scene: Scene
  readonly #prng: Prng
  readonly #ledger: StepLedger
  readonly #workers: ModelWorker[] = []
  #version = 1
  /** The roots that were cancelled for good, and the input of the last debounced edit. */
  #wishes = { cancelled: new Set<string>(), lastEdit: 0 }

  constructor(scene: Scene, seed: number, seen: Set<string>) {
    this.#scene = scene
    this.#prng = createPrng(seed)
    this.#ledger = new StepLedger(scene, seen)
  }

  async play(): Promise<void> {
    await this.#scene.pass(3)
    for (let at = 0; at < rootCount; at += 1) await this.#enqueue({ id: `root-${at}` })
    await this.#faults.debounce()
    this.#startWorker()
    const faults = Object.entries(this.#faults)
    for (let count = 0; count < faultCount; count += 1) {
      await this.#scene.pass(this.#prng.range(0, 4_000) / 1_000)
      const [name, inject] = this.#prng.pick(faults)
      this.#ledger.note(name)
      await inject()
    }
    this.#startWorker()
    this.#checkEnds(await this.#heal())
  }

  readonly #faults = {
    kill: (): void => {
      for (const worker of this.#workers) worker.isDead = true
      this.#startWorker()
    },
    stall: (): void => {
      for (const worker of this.#workers) worker.stalledUntilMs = this.#scene.nowMs + 10_000
      this.#startWorker()
    },
    deploy: (): void => {
      for (const worker of this.#workers) worker.stop()
      this.#version += 1
      this.#startWorker()
    },
    rollback: async (): Promise<void> => {
      for (const worker of this.#workers) worker.stop()
      // The older worker stays beside the newer one, until the next kill or deploy.
      this.#startWorker(0)
      await this.#scene.pass(4)
      this.#startWorker()
    },
    failover: async (): Promise<void> => {
      this.#scene.kill(this.#prng.range(1, 4))
      await this.#scene.pass(2)
      await this.#scene.start()
    },
    debounce: async (): Promise<void> => {
      this.#wishes.lastEdit = await this.#enqueue(debounced)
    },
    cancel: async (): Promise<void> => {
      const taskId = this.#pickRoot()
      this.#wishes.cancelled.add(taskId)
      await this.#scene.call('CancelTask', { taskId }).catch(ignoreRefusal)
    },
    undo: async (): Promise<void> => {
      const scene = this.#scene
      this.#ledger.mayReplaceChildren = true
      const filter = { queues: ['default'] }
      const { operationId } = await scene.awaitOperation(
        await scene.call('BulkCancelTasks', { filter }),
      )
      // A task comes back only after its handler has stopped.
      await scene.waitUntil(
        async () => !(await this.#listTasks()).some((one) => one.inFlightAttempt),
      )
      await scene.awaitOperation(
        await scene.call('UncancelTasks', { cancelledBy: operationId, rerun: true }),
      )
    },
    redrive: async (): Promise<void> => {
      const begun = await this.#scene.call('RedriveDeadLetters', { queueId: 'default' })
      await this.#scene.awaitOperation(begun)
    },
    rerun: async (): Promise<void> => {
      await this.#scene.call('RerunTask', { taskId: this.#pickRoot() }).catch(ignoreRefusal)
    },
    hurry: async (): Promise<void> => {
      const begun = await this.#scene.call('BulkRunTasks', { filter: { queues: ['default'] } })
      await this.#scene.awaitOperation(begun)
    },
    /** This takes all disks back in time. restore.cluster.ts tests a real backup. */
    restore: async (): Promise<void> => {
      const scene = this.#scene
      scene.kill(1, 2, 3)
      const confirmed = structuredClone(this.#ledger.confirmed)
      const rewinds = scene.cluster.machines.map(({ disk }) => disk.takeImage())
      await scene.start()
      await scene.pass(8)
      for (const worker of this.#workers) worker.isDead = true
      // The calls of dead workers must have ended, because the rewound log uses their tokens again.
      await scene.pass(6)
      scene.kill(1, 2, 3)
      for (const rewind of rewinds) rewind()
      this.#ledger.confirmed = confirmed
      await scene.start()
      this.#startWorker()
    },
  }

  #pickRoot(): string {
    return `root-${this.#prng.range(0, rootCount)}`
  }

  #startWorker(version = this.#version): void {
    this.#workers.push(new ModelWorker(this.#scene, this.#ledger, version))
  }

  async #enqueue(options: EnqueueOptions): Promise<number> {
    const input = { program: drawProgram(this.#prng), value: this.#prng.next() }
    await this.#scene.call('CreateTask', {
      task: taskToWire(await programJob.toTask(input, options)),
    })
    return input.value
  }

  async #listTasks(): Promise<Task[]> {
    const tasks: Task[] = []
    let pageToken = ''
    do {
      const page = await this.#scene.call('ListTasks', {
        view: 'VIEW_FULL',
        pageSize: 1_000,
        pageToken,
      })
      tasks.push(...page.tasks)
      pageToken = page.nextPageToken
    } while (pageToken !== '')
    return tasks
  }

  /** Redrives only jobs without a caller, which must in turn redrive the calls that failed. */
  async #heal(): Promise<Task[]> {
    const { cluster } = this.#scene
    let quietCount = 0
    for (const last = cluster.now + healSecondsMax; ; await this.#scene.pass(5)) {
      const tasks = await this.#listTasks()
      const dead = tasks.filter(({ state, parent }) => state === 'TASK_STATE_FAILED' && !parent)
      const open = [...dead, ...tasks.filter(({ endTime }) => endTime === null)]
      // A list reads one shard after another, and may miss a task that has just been enqueued.
      quietCount = open.length === 0 ? quietCount + 1 : 0
      if (quietCount === 2) return tasks
      assert.ok(
        cluster.now < last,
        `STEP-5: these never end:\n${open.map(describeTask).join('\n')}`,
      )
      for (const { taskId } of dead) {
        if (this.#wishes.cancelled.has(taskId)) this.#ledger.mayReplaceChildren = true
        await this.#scene.call('RetryTask', { taskId }).catch(ignoreRefusal)
      }
    }
  }

  #checkEnds(tasks: readonly Task[]): void {
    const { cancelled, lastEdit } = this.#wishes
    const byPath = Map.groupBy(tasks, (task) => readInput(task).path)
    for (const task of tasks) {
      const { program, value, path = task.taskId } = readInput(task)
      if (task.state !== 'TASK_STATE_COMPLETED') {
        const isReplaced = task.taskId.startsWith('d-') && value !== lastEdit
        assert.ok(task.parent || isReplaced || cancelled.has(task.taskId), describeTask(task))
        continue
      }
      assert.equal(readJson(task.result?.data), computeResult(program, value), describeTask(task))
      const countMax = byPath.get(path)?.length ?? 1
      for (const name of listEnqueues(program)) {
        const count = byPath.get(`${path}/${name}`)?.length ?? 0
        assert.ok(count >= 1 && count <= countMax, `${path}/${name} was enqueued ${count} times`)
      }
    }
    assert.ok(
      tasks.some((task) => readInput(task).value === lastEdit),
      'the last edit is lost',
    )
  }
}

function ignoreRefusal(error: unknown): void {
  const codes = [
    'TASK_ENDED',
    'TASK_NOT_ENDED',
    'TASK_NOT_FAILED',
    'DEDUPE_KEY_HELD',
    'GROUP_REFUSED',
  ]
  if (!(error instanceof SchedulerError && codes.includes(error.code))) throw error
}

function describeTask(task: Task): string {
  const { taskId, state, endReason, steps, lastError } = task
  return JSON.stringify([taskId, readInput(task).path, state, endReason, steps, lastError?.message])
}
