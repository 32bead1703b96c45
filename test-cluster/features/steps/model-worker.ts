// A worker of the model. It runs the TypeScript client's own code for attempts, jobs and steps, but
// polls the virtual cluster. It never notices that it has lost a lease, so the server has to.

import { SchedulerError as Refusal } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import {
  application,
  AttemptAborted,
  type RunContext,
  type SchedulerClient,
  SchedulerError,
} from '#sdk'
import type { MethodName, RequestOf, ResponseOf } from '../../../sdk/calls/methods.ts'
import { buildJobHandlers } from '../../../sdk/jobs/job-handlers.ts'
import { type Handlers, WorkerAttempt } from '../../../sdk/worker/worker-attempt.ts'
import type { Scene } from '#test-cluster/sim/scene'
import type { PassEvent, StepLedger } from './ledger.ts'
import { programJob, ProgramRun, type WorkerProcess } from './program-job.ts'
import { type ProgramInput, removeSignalWaits } from './programs.ts'

const slotCount = 3
const ignore = (): void => {}
const reporting = { started: ignore, progress: () => true, overdue: ignore, failed: ignore }
const poll = { queues: ['default'], wait: { seconds: 3 }, leaseTtl: { seconds: 5 } }

application({ name: 'model', jobs: [programJob] })

type Assignment = MessageOutputs['WorkerAssignment']

interface PassState {
  /** While this is set, the attempt sends no heartbeats. */
  isBlocked: boolean
  /** True once the cluster has refused a step, as after a cancel or a lost lease. */
  isDisturbed: boolean
}

export class ModelWorker {
  readonly ledger: StepLedger
  readonly version: number
  isDead = false
  /** If true, its code is from before the programs had waits for signals. */
  lacksWaits = false
  stalledUntilMs = 0
  readonly #scene: Scene
  readonly #stopping = new AbortController()
  readonly #sleepStarts: Map<string, number>

  /** Version 0 stands for a release that knows no signals, and -1 for one without any steps. */
  constructor(scene: Scene, ledger: StepLedger, version: number, sleepStarts: Map<string, number>) {
    this.#scene = scene
    this.ledger = ledger
    this.version = version
    this.#sleepStarts = sleepStarts
    const workerId = `w-${version}-${scene.cluster.queue.count}`
    for (let slot = 0; slot < slotCount; slot += 1) void this.#serve(workerId)
  }

  stop(): void {
    this.#stopping.abort(new AttemptAborted('WORKER_STOPPED'))
  }

  readonly work = async (ms: number): Promise<void> => {
    await this.#scene.pass((ms + 1) / 1_000)
    while (this.#scene.nowMs < this.stalledUntilMs) await this.#scene.pass(0.5)
    if (this.isDead) await new Promise(ignore)
  }

  async #serve(workerId: string): Promise<void> {
    const labels = this.version < 0 ? {} : { 'schedd/steps': this.version === 0 ? '1' : '2' }
    while (!this.#stopping.signal.aborted) {
      const leased = await this.#call('LeaseTasks', { ...poll, workerId, labels }).catch(ignore)
      for (const assignment of leased?.assignments ?? [])
        await this.#attempt(assignment).catch(ignore)
    }
  }

  async #attempt(assignment: Assignment): Promise<void> {
    const attempt = new WorkerAttempt(assignment, this.#stopping.signal)
    const { taskId, leaseToken } = attempt
    const report = { taskId, leaseToken }
    if (this.version <= 0) {
      const isKnown = assignment.steps.every(
        ({ kind }) => this.version === 0 && kind !== 'STEP_KIND_SIGNAL',
      )
      this.ledger.check(isKnown, `STEP-6: an older worker has got ${taskId}`)
      await this.#call('SnoozeTask', { report, snoozed: { delay: { seconds: 1 } } })
      return
    }
    const waits = assignment.steps.filter(({ kind }) => kind === 'STEP_KIND_SIGNAL')
    const areRequired = assignment.requiredWaits.length === waits.length
    const isRedriven = Number(assignment.task?.redriveCount) > 0
    this.ledger.check(areRequired || isRedriven, `CLIENT-63: ${taskId} may pass its waits`)
    if (this.lacksWaits) return await this.#attemptWithoutWaits(attempt, assignment)
    const token = Number(leaseToken)
    if (!this.ledger.isOvertaken(taskId, token))
      this.ledger.confirmed.newestTokens.set(taskId, token)
    const pass: PassState = { isBlocked: false, isDisturbed: false }
    const renew = async (): Promise<void> => {
      for (await this.work(1_500); attempt.outcome === undefined; await this.work(1_500)) {
        if (!pass.isBlocked) await this.#call('HeartbeatTask', { report })
      }
    }
    renew().catch(ignore)
    attempt.outcome = await attempt.run(this.#buildHandlers(pass, assignment), reporting)
    const { completed, failed, snoozed } = attempt.outcome
    this.ledger.check(!failed?.unreadable, `CLIENT-63: a false alarm: ${failed?.message}`)
    if (failed?.interrupted) this.ledger.note('a stop between steps')
    if (completed) await this.#call('CompleteTask', { report, completed })
    if (failed) await this.#call('FailTask', { report, failed })
    if (snoozed) await this.#call('SnoozeTask', { report, snoozed })
    const isStopped = this.#stopping.signal.aborted || pass.isDisturbed
    if (!isStopped) this.ledger.checkUndisturbed(taskId, token)
  }

  /**
   * Runs old code, which must begin no step. It would rightly skip a wait that is not stored yet,
   * and may end without a new step. The model has no result for those cases, so it postpones them.
   */
  async #attemptWithoutWaits(attempt: WorkerAttempt, assignment: Assignment): Promise<void> {
    const { taskId, leaseToken } = attempt
    const report = { taskId, leaseToken }
    const pass: PassState = { isBlocked: false, isDisturbed: false }
    const { failed } =
      assignment.requiredWaits.length === 0
        ? {}
        : await attempt.run(this.#buildHandlers(pass, assignment), reporting)
    if (failed?.unreadable) {
      this.ledger.note('an unknown wait')
      await this.#call('FailTask', { report, failed })
    } else await this.#call('SnoozeTask', { report, snoozed: { delay: { seconds: 1 } } })
  }

  #buildHandlers(pass: PassState, { steps }: Assignment): Handlers {
    const scene = this.#scene
    const added = Array.from({ length: this.version - 1 }, (_, at) => `version-${at + 2}`)
    const firstSteps = this.version === 1 ? ['version-1'] : added
    const isDone = (name: string): boolean =>
      steps.some((step) => step.name === name && step.state === 'STEP_STATE_COMPLETED')
    // Only a job that meets an inserted step is exempted, so that all others can raise false alarms.
    const exemptWaits = this.lacksWaits || firstSteps.every(isDone) ? [] : ['*']
    const process: WorkerProcess = {
      firstSteps,
      report: (event: PassEvent) => {
        if (this.lacksWaits)
          this.ledger.check(event.type !== 'work', `CLIENT-63: old code runs ${event.name}`)
        else if (!this.isDead) this.ledger.record(event)
      },
      work: async (ms, stalls) => {
        pass.isBlocked = stalls
        await this.work(stalls ? 9_000 : ms)
      },
      pause: (ms) => scene.pass(ms / 1_000),
      watchSleep: async (step, ms, sleep) => {
        const fromMs = this.#sleepStarts.get(step) ?? scene.nowMs
        this.#sleepStarts.set(step, fromMs)
        await sleep()
        this.ledger.check(scene.nowMs >= fromMs + ms, `STEP-4: the sleep ${step} has ended early`)
      },
    }
    const run = (given: unknown, context: unknown): Promise<string> => {
      const input = given as ProgramInput
      const program = this.lacksWaits ? removeSignalWaits(input.program) : input.program
      return new ProgramRun(process, { ...input, program }, context as RunContext).finish()
    }
    const call = (method: 'SaveStep', request: RequestOf<'SaveStep'>): Promise<object> =>
      this.#sendStep(method, request).catch((error: unknown) => {
        const isFinal = error instanceof Refusal && error.tryAgain === 'no'
        pass.isDisturbed ||= !isFinal || error.metadata['stepError'] === undefined
        if (!isFinal) throw error
        const { code, message, tryAgain, metadata, violations } = error
        throw new SchedulerError(code, message, { tryAgain, metadata, violations })
      })
    return buildJobHandlers({
      name: 'program',
      declaration: { run, exemptWaits },
      client: { call } as unknown as SchedulerClient,
      middleware: [],
      batchWaitMsMax: 0,
      warnOnce: ignore,
      startTimer: (ms, act) => scene.cluster.queue.after(ms, act),
    })
  }

  async #sendStep(method: 'SaveStep', request: RequestOf<'SaveStep'>): Promise<object> {
    const { ledger } = this
    // The real time that a step has taken would keep a seed from being replayed.
    const { runTime: _, ...timeless } = request
    const { taskId = '', name } = request
    const isAllowed = !this.lacksWaits || request.uncaught === true
    ledger.check(isAllowed, `CLIENT-63: old code stores ${taskId} ${name}`)
    const token = Number(request.leaseToken)
    const isStale = ledger.isOvertaken(taskId, token)
    if (isStale) ledger.note('a stale step')
    const answer = await this.#call(method, timeless)
    ledger.check(!isStale, `STEP-1: a stale worker goes on from ${taskId} ${name}`)
    return answer
  }

  #call<M extends MethodName>(method: M, request: RequestOf<M>): Promise<ResponseOf<M>> {
    return this.#whileAlive<ResponseOf<M>>(() => this.#scene.call(method, request))
  }

  /** The worker may stall or die before it sends a call, and before it reads the answer. */
  async #whileAlive<T>(call: () => Promise<T>): Promise<T> {
    await this.work(0)
    try {
      return await call()
    } finally {
      await this.work(0)
    }
  }
}
