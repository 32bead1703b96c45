// Runs random programs of steps on a virtual cluster under random faults. It then heals everything,
// redrives the dead letters, and requires every job to end with the result of an undisturbed run.

import { createPrng, type Prng } from '#base/prng'
import type { Scene } from '#test-cluster/sim/scene'
import { LateAnswers } from './late-answers.ts'
import { StepLedger } from './ledger.ts'
import { ModelWorker } from './model-worker.ts'
import { ignoreRefusal, Operator, type Pace } from './operator.ts'
import { endlessMs } from './programs.ts'

const rootCount = 3
const faultCount = 10
/** These undo what a sender has been told. All other faults race with signals. */
const faultsThatTakeBack = ['undo', 'redrive', 'restore']
const pace: Pace = {
  workMsMax: 2_000,
  sleepsMs: [0, 300, 4_000, 15_000],
  // The timeout is shorter than most programs, so it has to apply to each step (STEP-2).
  timeoutSeconds: 6,
  lookEverySeconds: 5,
  healSecondsMax: 1_200,
}

export class ModelRun {
  readonly #scene: Scene
  readonly #prng: Prng
  readonly #ledger: StepLedger
  readonly #operator: Operator
  readonly #workers: ModelWorker[] = []
  readonly #sleepStarts = new Map<string, number>()
  #version = 1

  constructor(scene: Scene, seed: number, seen: Set<string>) {
    const { cluster } = scene
    this.#scene = scene
    this.#prng = createPrng(seed)
    this.#ledger = new StepLedger(
      (what) => cluster.violations.push(`${cluster.now} s: ${what}`),
      seen,
    )
    this.#operator = new Operator(scene, this.#prng, this.#ledger, pace)
  }

  async play(): Promise<void> {
    await this.#scene.pass(3)
    await this.#operator.enqueueRoots(rootCount)
    await this.#operator.debounce()
    const stalling = {
      type: 'run',
      name: 'long',
      failureCount: 0,
      workMs: 0,
      stalls: true,
    } as const
    await this.#operator.enqueue({ taskId: 'stalling' }, [stalling])
    await this.#operator.sendSignals()
    this.#startWorker()
    const faults = Object.entries(this.#faults)
    for (let count = 0; count < faultCount; count += 1) {
      await this.#scene.pass(this.#prng.range(0, 4_000) / 1_000)
      const [name, inject] = this.#prng.pick(faults)
      this.#ledger.note(name)
      const sending = this.#operator.sendSignals()
      if (faultsThatTakeBack.includes(name)) await sending
      await Promise.all([sending, inject()])
    }
    this.#startWorker()
    await this.#operator.heal()
    // A worker of an older release would postpone the job, which cannot be told from a fault.
    for (const worker of this.#workers) if (worker.version <= 0 || worker.lacksWaits) worker.stop()
    await this.#operator.outwaitBackoff()
    await this.#deployBetweenSteps()
    await this.#rollBackPastWait()
    const table = {
      stage: this.#scene,
      prng: this.#prng,
      operator: this.#operator,
      ledger: this.#ledger,
    }
    await new LateAnswers(table).play(this.#faults.failover)
  }

  /** Random deploys can all miss this moment, since most jobs are waiting at any time. */
  async #deployBetweenSteps(): Promise<void> {
    const run = (name: string) => ({ type: 'run', name, failureCount: 0, workMs: 3_000 }) as const
    await this.#operator.enqueue({ taskId: 'deployed' }, [run('0'), run('1')])
    await this.#scene.waitUntil(() => this.#ledger.countWork('deployed', '0') > 0)
    this.#faults.deploy()
    await this.#operator.heal()
  }

  /** Random rollbacks can all miss a job that wakes from a wait, and has a step to take next. */
  async #rollBackPastWait(): Promise<void> {
    const [scene, taskId] = [this.#scene, 'rolled-back']
    await this.#operator.enqueue({ taskId }, [
      { type: 'signal', name: '0', ms: endlessMs },
      { type: 'run', name: '1', failureCount: 0, workMs: 0 },
    ])
    const readTask = async () => (await scene.call('GetTask', { taskId })).task
    await scene.waitUntil(async () => (await readTask())?.steps?.signalCount === 1)
    for (const worker of this.#workers) worker.stop()
    this.#startWorker().lacksWaits = true
    await scene.pass(5)
    await scene.call('RunTask', { taskId })
    await scene.pass(5)
    for (const worker of this.#workers) worker.stop()
    this.#startWorker()
    await this.#operator.heal()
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
      this.#startWorker(this.#prng.pick([0, -1]))
      this.#startWorker().lacksWaits = true
      await this.#scene.pass(4)
      this.#startWorker()
    },
    failover: async (): Promise<void> => {
      this.#scene.kill(this.#prng.range(1, 4))
      await this.#scene.pass(2)
      await this.#scene.start()
    },
    debounce: (): Promise<void> => this.#operator.debounce(),
    cancel: async (): Promise<void> => {
      const taskId = this.#pickRoot()
      this.#operator.cancelled.add(taskId)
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
        async () => !(await this.#operator.listTasks()).some((one) => one.inFlightAttempt),
      )
      await scene.awaitOperation(
        await scene.call('UncancelTasks', { cancelledBy: operationId, rerun: true }),
      )
    },
    redrive: (): Promise<void> => this.#operator.redriveQueue(),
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
      await this.#operator.sendSignals()
      await scene.pass(8)
      for (const worker of this.#workers) worker.isDead = true
      // The calls of dead workers must have ended, because the rewound log uses their tokens again.
      await scene.pass(6)
      scene.kill(1, 2, 3)
      for (const rewind of rewinds) rewind()
      this.#ledger.rewind(confirmed)
      await scene.start()
      this.#startWorker()
    },
  }

  #pickRoot(): string {
    return `root-${this.#prng.range(0, rootCount)}`
  }

  #startWorker(version = this.#version): ModelWorker {
    const worker = new ModelWorker(this.#scene, this.#ledger, version, this.#sleepStarts)
    this.#workers.push(worker)
    return worker
  }
}
