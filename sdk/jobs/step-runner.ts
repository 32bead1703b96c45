// Implements `context.step` for one attempt. step-flow.ts decides when that attempt ends.
//   CLIENT-41. A step answers its handler only after its outcome is committed, and with what a
//       later attempt would read from the stored step.

import { createHash } from 'node:crypto'
import type { MessageInputs } from '../../proto/index.ts'
import { monotonicMs } from '../base/clock.ts'
import { SchedulerError } from '../base/errors.ts'
import { describeThrown, readProperty, toTestable } from '../base/thrown-values.ts'
import { wireDuration, wireTime } from '../base/wire-values.ts'
import { retryThroughOutages } from '../calls/call-retry-state.ts'
import type { SchedulerClient } from '../client.ts'
import { taskToWire } from '../generated/to-wire.ts'
import { tracedCreate, withTrace } from '../tasks/task-tracing.ts'
import { reportWhileRunning } from '../worker/running-steps.ts'
import { type Assigned, isCausedBy } from '../worker/worker-attempt.ts'
import { NonRetryableError, Snooze } from '../worker/worker-outcomes.ts'
import { runningStepLog, type StepLog } from '../worker/worker-output.ts'
import { findWatch } from '../worker/worker-signal.ts'
import { type Duration, parseDurationOption } from './durations.ts'
import { Member, type Planned } from './group.ts'
import type { JobHandle } from './job-handle.ts'
import { convertEnqueueOptions, type Declaration } from './job-options.ts'
import type { JobContext } from './job-types.ts'
import { serializeResult, violationsText } from './json-values.ts'
import { applyRetryOn } from './middleware.ts'
import { readResult } from './payloads.ts'
import type { AfterJson } from './standard-schema.ts'
import { StepFlow, type unsettled } from './step-flow.ts'
import { StepJournal, type StepKind, type StoredStep } from './step-journal.ts'
import {
  InvalidStep,
  type RunningStep,
  type StepEnqueueOptions,
  StepFailed,
  type Steps,
} from './step-types.ts'

type Saved = MessageInputs['SaveStepRequest'] & { readonly name: string }

/** The server stores no more than this. */
const resultBytesMax = 256 * 1024
const errorCharsMax = 512
const errorTypeCharsMax = 128
/** Limits the search through an error's causes, which may be circular. */
const causesMax = 5

export class StepRunner implements Steps {
  readonly #job: { readonly client: SchedulerClient; readonly declaration: Declaration }
  readonly #context: JobContext
  readonly #assigned: Assigned | undefined
  readonly #flow = new StepFlow()
  #journal: StepJournal | undefined

  constructor(
    job: { readonly client: SchedulerClient; readonly declaration: Declaration },
    context: JobContext,
    assigned: Assigned | undefined,
  ) {
    this.#job = job
    this.#context = context
    this.#assigned = assigned
  }

  /** Whether a step has ended the attempt, and so has decided whether it is retried. */
  get hasStopped(): boolean {
    return this.#flow.stop !== undefined
  }

  /** Calls the handler. It rejects with a `Snooze` if the job has to wait. */
  async drive(handler: () => unknown): Promise<unknown> {
    try {
      return await this.#flow.drive(handler)
    } catch (error) {
      const name = findFailedStep(error)
      if (name !== undefined && this.#journal?.hasClaimed(name))
        await this.#save({ name, uncaught: true })
      throw error
    }
  }

  run<T>(given: string, work: (step: RunningStep) => T): Promise<AfterJson<Awaited<T>>> {
    return this.#take(given, 'RUN', async (name, stored) => {
      const isDone = stored?.state === 'STEP_STATE_COMPLETED'
      const attemptNumber = (stored?.attemptCount ?? 0) + 1
      const json = isDone ? stored.result : await this.#runAndSave(name, attemptNumber, work)
      return (json === '' ? undefined : JSON.parse(json)) as AfterJson<Awaited<T>>
    })
  }

  sleep(given: string, until: Duration | Date): Promise<void> {
    return this.#take<void>(given, 'SLEEP', async (name, stored) => {
      if (stored !== undefined) return undefined
      const time =
        until instanceof Date
          ? { sleepUntil: wireTime(until, 'until') }
          : { sleep: wireDuration(Math.max(0, parseDurationOption(until, 'until')), 'until') }
      await this.#save({ name, ...time })
      return this.#flow.wait()
    })
  }

  call<Result>(given: string, job: Member<Result>): Promise<Result> {
    return this.#take<Result>(given, 'CALL', async (name, stored) => {
      const planned = readPlan(name, job)
      if (stored === undefined) {
        await this.#createTask(name, planned, undefined)
        return this.#flow.wait()
      }
      const result = { data: Buffer.from(stored.result), truncated: false }
      const unusable = (why: string): Error => new InvalidStep(name, `its result ${why}`)
      return (await readResult(result, planned.output, unusable)) as Result
    })
  }

  enqueue<Result>(
    given: string,
    job: Member<Result>,
    options: StepEnqueueOptions = {},
  ): Promise<JobHandle<Result>> {
    return this.#take(given, 'ENQUEUE', async (name, stored) => {
      const planned = readPlan(name, job)
      return planned.handle(stored?.taskId ?? (await this.#createTask(name, planned, options)))
    })
  }

  /**
   * Does what all kinds of steps have in common, and calls `act` unless the step waits or has
   * failed. Only the step's own `StepFailed` reaches the handler. Other errors end the attempt.
   */
  #take<T>(
    given: string,
    kind: StepKind,
    act: (name: string, stored: StoredStep | undefined) => Promise<T | typeof unsettled>,
  ): Promise<T> {
    const flow = this.#flow
    if (runningStepLog.getStore()?.owner === this.#context.task) {
      const error = new InvalidStep(given, 'it is inside another step; move it out of that one')
      flow.fail(error)
      throw error
    }
    const answer = flow.take<T>(async () => {
      try {
        this.#journal ??= this.#openJournal(given)
        const { name, stored } = this.#journal.claim(given, kind, flow.openCount === 1)
        if (stored?.state === 'STEP_STATE_WAITING') return flow.wait()
        if (stored === undefined || stored.state === 'STEP_STATE_RETRYING') {
          findWatch(this.#context).signal.throwIfAborted()
          this.#context.stopping.throwIfAborted()
        } else await flow.awaitTurn(stored.position)
        if (stored?.state === 'STEP_STATE_FAILED') throw toStepError(stored)
        return await act(name, stored)
      } catch (error) {
        if (error instanceof StepFailed) throw error
        return flow.fail(isNeverValid(error) ? new InvalidStep(given, error.message) : error)
      }
    })
    // A handler may await this step after another one. Its failure must not end the process first.
    answer.catch(() => {})
    return answer
  }

  #openJournal(name: string): StepJournal {
    if (this.#job.declaration.once !== undefined) {
      throw new InvalidStep(name, 'a job with once has no steps; call such a job from a step')
    }
    if (this.#context.task.deliveryGuarantee === 'AT_MOST_ONCE') {
      throw new InvalidStep(name, 'an at-most-once job has no steps; call such a job from a step')
    }
    if (!this.#assigned?.stepScope) {
      throw new Error('steps need a cluster of 0.10.0 or later, after "schedctl cluster finalize"')
    }
    return new StepJournal(this.#assigned.steps)
  }

  /** Runs a step's function, and returns its result as JSON once that is stored. */
  async #runAndSave(
    name: string,
    attemptNumber: number,
    work: (step: RunningStep) => unknown,
  ): Promise<string> {
    const hash = createHash('sha256').update(`${this.#assigned?.stepScope}\n${name}`)
    const { lastAttempt } = this.#context
    const step = { idempotencyKey: hash.digest('hex').slice(0, 32), attemptNumber, lastAttempt }
    const log: StepLog = { owner: this.#context.task, lines: [] }
    const fromMs = monotonicMs()
    const [ran] = await Promise.allSettled([
      runningStepLog.run(log, () => reportWhileRunning(this.#context, name, () => work(step))),
    ])
    log.owner = undefined
    const runTime = wireDuration(Math.round(monotonicMs() - fromMs), 'runTime')
    const facts = { name, runTime, log: log.lines }
    if (ran.status === 'rejected') throw await this.#saveFailure(facts, toTestable(ran.reason))
    // A function that has read the signal may have returned early (CLIENT-25).
    const watch = findWatch(this.#context)
    if (watch.wasRead) watch.signal.throwIfAborted()
    const checked = await serializeResult(ran.value, undefined)
    if (checked.ok && (await this.#saveIfRoom(facts, checked.json))) return checked.json
    const why = checked.ok
      ? "the results of a job's steps hold 256 KiB together"
      : violationsText(checked.violations)
    const message = `it has run, but its result cannot be stored: ${why}`
    await this.#save({ ...facts, failure: { message, errorType: 'InvalidStep', permanent: true } })
    throw new InvalidStep(name, message)
  }

  async #saveIfRoom(facts: Saved, result: string): Promise<boolean> {
    if (Buffer.byteLength(result) > resultBytesMax) return false
    try {
      await this.#save({ ...facts, result })
      return true
    } catch (error) {
      if ((error as SchedulerError).metadata?.['rule'] === 'RESULTS_TOO_LARGE') return false
      throw error
    }
  }

  /** Stores the failure of a step's function, and returns the error with which the step ends. */
  async #saveFailure(facts: Saved, thrown: unknown): Promise<unknown> {
    const context = this.#context
    const wasStopped =
      findWatch(context).signal.aborted || isCausedBy(thrown, context.stopping.reason)
    if (wasStopped || thrown instanceof Snooze || thrown instanceof InvalidStep) {
      this.#flow.fail(thrown)
      return thrown
    }
    const { retryOn } = this.#job.declaration
    const permanent = applyRetryOn(retryOn, thrown, context) instanceof NonRetryableError
    if (!permanent) this.#flow.fail(thrown)
    const described = describeThrown(thrown)
    const message = described.message.slice(0, errorCharsMax).toWellFormed()
    const errorType = described.name.slice(0, errorTypeCharsMax)
    await this.#save({ ...facts, failure: { message, errorType, permanent } })
    return permanent ? new StepFailed(facts.name, message, errorType) : thrown
  }

  /** Creates the task of an `enqueue`, which has `options`, or of a `call`. Returns its id. */
  async #createTask(
    name: string,
    planned: Planned<unknown>,
    options: StepEnqueueOptions | undefined,
  ): Promise<string> {
    const input = { ...(await planned.task), ...(options && convertEnqueueOptions(options)) }
    const { client } = this.#job
    const created = await tracedCreate(input, (trace) => {
      const task = withTrace(taskToWire(input), trace)
      const request = { ...this.#identify(), name, task, awaitsResult: options === undefined }
      return this.#persist(() => planned.queues().send(() => client.call('EnqueueStep', request)))
    })
    this.#renewAttempts()
    return created.taskId
  }

  async #save(step: Saved): Promise<void> {
    await this.#persist(() => this.#job.client.call('SaveStep', { ...this.#identify(), ...step }))
    if (!step.uncaught) this.#renewAttempts()
  }

  /** After a stored step, this attempt counts as the first, unless a step has failed (STEP-2). */
  #renewAttempts(): void {
    const { lastAttempt, task } = this.#context
    if (!lastAttempt || this.hasStopped || task.retry?.maxAttempts === 1) return
    Object.assign(this.#context, { lastAttempt: false })
    // The worker reads the assignment for `onHandlerError`.
    Object.assign(this.#assigned ?? {}, { lastAttempt: false })
  }

  #identify() {
    const { task, fencingToken } = this.#context
    return { namespace: task.namespace, taskId: task.taskId, leaseToken: String(fencingToken) }
  }

  /** Giving up would repeat the step's work, so a call is repeated while the attempt lasts. */
  #persist<T>(call: () => Promise<T>): Promise<T> {
    return retryThroughOutages(call, { signal: findWatch(this.#context).signal })
  }
}

function readPlan<Result>(name: string, job: Member<Result>): Planned<Result> {
  if (!(job instanceof Member)) throw new InvalidStep(name, 'it takes one job.with(input)')
  const [stray] = Object.entries(job['planned'].place).find(([, set]) => set !== undefined) ?? []
  if (stray) throw new InvalidStep(name, `the option ${stray} applies only to members of a group`)
  return job['planned']
}

function toStepError({ name, error, errorType }: StoredStep): Error {
  return errorType === 'InvalidStep'
    ? new InvalidStep(name, error)
    : new StepFailed(name, error, errorType)
}

function findFailedStep(thrown: unknown, causesLeft: number = causesMax): string | undefined {
  if (thrown instanceof StepFailed || thrown instanceof InvalidStep) return thrown.step
  if (!(thrown instanceof Error) || causesLeft === 0) return undefined
  return findFailedStep(readProperty(thrown, 'cause'), causesLeft - 1)
}

/** An operator can fix these fields, for example by creating a queue, so they are retried. */
const fixableField = /^task\.(queue|target|callbacks|payload)\b/

function isNeverValid(error: unknown): error is SchedulerError {
  if (!(error instanceof SchedulerError)) return false
  const { rule } = error.metadata
  if (rule !== undefined) return rule !== 'OUTDATED_PAYLOAD' && rule !== 'CANCELLED_ABOVE'
  return error.violations.some(({ field }) => !fixableField.test(field))
}
