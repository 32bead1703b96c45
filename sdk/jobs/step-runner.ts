// Implements `context.step` for one attempt. step-journal.ts names the steps, step-order.ts lets
// them answer in turn, step-guard.ts holds back those that would pass a wait, step-store.ts sends them,
// and step-flow.ts decides when the attempt ends.
//   CLIENT-41. A step answers its handler only after its outcome is committed, and with what a
//       later attempt would read from the stored step.

import { createHash } from 'node:crypto'
import { parseExactJson, type TemporalTime } from '../../proto/index.ts'
import { monotonicMs, type StartTimer, startTimer } from '../base/clock.ts'
import type { SchedulerError } from '../base/errors.ts'
import { generatorText, isGeneratorFunction } from '../base/generator-functions.ts'
import { describeThrown, readProperty, toTestable } from '../base/thrown-values.ts'
import { isTimeObject, wireDuration, wireTime } from '../base/wire-values.ts'
import type { SchedulerClient } from '../client.ts'
import { reportWhileRunning } from '../worker/running-steps.ts'
import { type Assigned, isCausedBy } from '../worker/worker-attempt.ts'
import { NonRetryableError, Snooze } from '../worker/worker-outcomes.ts'
import { runningStepLog, type StepLog } from '../worker/worker-output.ts'
import { findWatch } from '../worker/worker-signal.ts'
import { type Duration, parseDurationOption } from './durations.ts'
import { Member, type Planned } from './group.ts'
import type { JobHandle } from './job-handle.ts'
import type { Declaration } from './job-options.ts'
import type { JobContext } from './job-types.ts'
import { parseAndValidate, serializeResult, violationsText } from './json-values.ts'
import { applyRetryOn } from './middleware.ts'
import { readResult } from './payloads.ts'
import type { AfterJson } from './standard-schema.ts'
import { convertRefusal, rebuildStepError, rememberErrorClass } from './step-errors.ts'
import { StepFlow, unsettled } from './step-flow.ts'
import { StepGuard } from './step-guard.ts'
import { hasEnded, StepJournal, type StepKind, type StoredStep } from './step-journal.ts'
import { explainUnknownOptions, findUnknownOptions, type StepMethod } from './step-options.ts'
import { StepOrder, type Ticket } from './step-order.ts'
import { type SavedStep, StepStore } from './step-store.ts'
import {
  InvalidStep,
  type RunningStep,
  type StepEnqueueOptions,
  StepFailed,
  type Steps,
  type WaitForOptions,
} from './step-types.ts'

interface JobWithSteps {
  readonly name: string
  readonly client: SchedulerClient
  readonly declaration: Declaration
  readonly warnOnce: (subject: string, message: string) => void
  readonly startTimer?: StartTimer
}

/** A stored step renews the attempts, so it changes the context that the handler holds. */
type RenewableContext = JobContext & { lastAttempt: boolean }

/** The part that differs between the kinds of steps. It gets the step's unique name. */
type Act<T> = (name: string, stored: StoredStep | undefined) => Promise<T | typeof unsettled>

/** A longer grace would hold a worker's slot longer in each pass of a job with parallel steps. */
const graceMsMax = 1_000
/** This is the shortest snooze. It is for a pass that has not got its slot back (CLIENT-61). */
const noSlotSnoozeMs = 1_000
/** The server stores no more than this. */
const resultBytesMax = 256 * 1024
const errorCharsMax = 512
const errorTypeCharsMax = 128
/** Limits the search through an error's causes, which may be circular. */
const causesMax = 5

export class StepRunner implements Steps {
  readonly #job: JobWithSteps
  readonly #context: RenewableContext
  readonly #assigned: Assigned | undefined
  readonly #journal: StepJournal
  readonly #guard: StepGuard
  readonly #order: StepOrder
  readonly #flow: StepFlow
  readonly #store: StepStore

  constructor(job: JobWithSteps, context: RenewableContext, assigned: Assigned | undefined) {
    const ms = Math.min(graceMsMax, (context.task.attemptTimeoutMs || Infinity) / 4)
    const grace = { ms, startTimer: job.startTimer ?? startTimer }
    this.#job = job
    this.#context = context
    this.#assigned = assigned
    this.#journal = new StepJournal(assigned?.steps ?? [])
    const { exemptWaits = [] } = job.declaration
    this.#guard = new StepGuard(assigned?.requiredWaits ?? [], exemptWaits, grace)
    this.#order = new StepOrder(this.#journal, this.#guard, grace)
    this.#flow = new StepFlow(this.#order, grace, assigned?.slot)
    this.#store = new StepStore(job.client, context, () => this.#renewAttempts())
  }

  /** Whether a step ends the attempt, and so has decided whether it is retried. */
  get hasFailed(): boolean {
    return this.#flow.failure !== undefined
  }

  /** Calls the handler. It rejects with a `Snooze` if the job has to wait. */
  async drive(handler: () => unknown): Promise<unknown> {
    try {
      return await this.#flow.drive(handler)
    } catch (error) {
      const name = findFailedStep(error)
      if (name !== undefined && this.#journal.hasClaimed(name))
        await this.#store.save({ name, uncaught: true })
      throw error
    }
  }

  run<T>(
    given: string,
    work: (step: RunningStep) => T,
    stray?: unknown,
  ): Promise<AfterJson<Awaited<T>>> {
    return this.#take(given, 'RUN', async (name, stored) => {
      this.#checkOptions('run', name, stray, stored)
      const isDone = stored?.state === 'STEP_STATE_COMPLETED'
      const attemptNumber = (stored?.attemptCount ?? 0) + 1
      const json = isDone ? stored.result : await this.#runAndSave(name, attemptNumber, work)
      if (json === unsettled) return unsettled
      return (json === '' ? undefined : parseExactJson(json)) as AfterJson<Awaited<T>>
    })
  }

  sleep(given: string, until: Duration | Date | TemporalTime, stray?: unknown): Promise<void> {
    return this.#take<void>(given, 'SLEEP', async (name, stored) => {
      this.#checkOptions('sleep', name, stray, stored)
      if (stored !== undefined) return undefined
      const time = isTimeObject(until)
        ? { sleepUntil: wireTime(until, 'until') }
        : { sleep: wireDuration(Math.max(0, parseDurationOption(until, 'until')), 'until') }
      await this.#store.save({ name, ...time })
      return unsettled
    })
  }

  waitFor<Value>(given: string, options: WaitForOptions<Value>): Promise<Value | undefined> {
    return this.#take<Value | undefined>(given, 'SIGNAL', async (name, stored) => {
      this.#checkOptions('waitFor', name, options, stored)
      if (options?.timeout === undefined)
        throw new InvalidStep(name, "it needs a timeout, as in { timeout: '3d' }")
      if (stored !== undefined) return await readSignal(stored, options)
      const { timeout } = options
      const time = isTimeObject(timeout)
        ? { signalUntil: wireTime(timeout, 'timeout') }
        : {
            signalTimeout: wireDuration(
              Math.max(0, parseDurationOption(timeout, 'timeout')),
              'timeout',
            ),
          }
      await this.#store.save({ name, ...time })
      return unsettled
    })
  }

  call<Result>(given: string, job: Member<Result>, stray?: unknown): Promise<Result> {
    return this.#take<Result>(given, 'CALL', async (name, stored) => {
      this.#checkOptions('call', name, stray, stored)
      const planned = readPlan(name, job)
      if (stored === undefined) {
        await this.#store.createTask(name, planned, undefined)
        return unsettled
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
      this.#checkOptions('enqueue', name, options, stored)
      const planned = readPlan(name, job)
      const taskId = stored?.taskId ?? (await this.#store.createTask(name, planned, options))
      return planned.handle(taskId)
    })
  }

  #checkOptions(method: StepMethod, name: string, options: unknown, stored?: StoredStep): void {
    const unknown = findUnknownOptions(method, options)
    if (unknown.length === 0) return
    const why = explainUnknownOptions(method, unknown)
    if (stored === undefined) throw new InvalidStep(name, why)
    const what = `the stored step ${name} of the job ${this.#job.name} goes on, but new ones fail`
    this.#job.warnOnce(`step.${method} ${unknown.toSorted().join()}`, `${what}: ${why}`)
  }

  #take<T>(given: string, kind: StepKind, act: Act<T>): Promise<T> {
    if (runningStepLog.getStore()?.owner === this.#context.task) {
      const error = new InvalidStep(given, 'it is inside another step; move it out of that one')
      this.#flow.stop(error)
      throw error
    }
    const isWait = kind === 'SLEEP' || kind === 'CALL' || kind === 'SIGNAL'
    const answer = this.#flow.take(isWait, (ticket) => this.#replayOrAct(given, kind, ticket, act))
    // A handler may await this step after another one. Its failure must not end the process first.
    answer.catch(() => {})
    return answer
  }

  /**
   * Calls `act` unless the step waits or has failed. Only the step's own `StepFailed` reaches the
   * handler. Other errors end the attempt.
   */
  async #replayOrAct<T>(
    given: string,
    kind: StepKind,
    ticket: Ticket,
    act: Act<T>,
  ): Promise<T | typeof unsettled> {
    let name = given
    try {
      this.#checkJob(given)
      const moment = { turn: ticket.turn, passedTurn: this.#order.passedTurn }
      const claimed = this.#journal.claim(given, kind, moment)
      const { stored } = claimed
      name = claimed.name
      this.#order.noteClaim(name)
      if (stored?.state === 'STEP_STATE_WAITING') return unsettled
      if (hasEnded(stored))
        await this.#guard.whileReplaying(this.#order.awaitTurn(ticket, stored.position))
      else {
        if (!this.#guard.isOpen && !(await this.#awaitRequiredWaits(name))) return unsettled
        // Without a wait, the function begins in the turn in which the handler has asked for it.
        const isBack = kind !== 'RUN' || this.#flow.takeSlotBack()
        const hasSlot = isBack === true || (await isBack)
        findWatch(this.#context).signal.throwIfAborted()
        this.#context.stopping.throwIfAborted()
        if (!hasSlot) throw new Snooze(noSlotSnoozeMs)
      }
      if (stored?.state === 'STEP_STATE_FAILED') throw rebuildStepError(stored)
      return await act(name, stored)
    } catch (thrown) {
      const error = convertRefusal(name, thrown)
      if (error instanceof StepFailed) throw error
      return this.#flow.stop(error)
    }
  }

  /** Returns false if the pass has ended first. Throws UnknownWait after the grace (CLIENT-63). */
  async #awaitRequiredWaits(name: string): Promise<boolean> {
    const end = await this.#guard.hold()
    if (end !== 'unknown') return end === 'claimed'
    const error = this.#guard.buildError(name)
    const what = `the job ${this.#job.name} (${this.#context.task.taskId}) goes back to other workers`
    this.#job.warnOnce('wait', `${what}: ${error.message}`)
    throw error
  }

  #checkJob(name: string): void {
    if (this.#job.declaration.once !== undefined) {
      throw new InvalidStep(name, 'a job with once has no steps; call such a job from a step')
    }
    if (this.#context.task.deliveryGuarantee === 'AT_MOST_ONCE') {
      throw new InvalidStep(name, 'an at-most-once job has no steps; call such a job from a step')
    }
    // Below this feature level, a cluster would silently drop the order of the steps' outcomes.
    if (!this.#assigned?.acceptsStepSequence) {
      throw new Error('steps need a cluster of 0.12.0 or later, after "schedctl cluster finalize"')
    }
  }

  /** Runs a step's function, and returns its result as JSON once that is stored. */
  async #runAndSave(
    name: string,
    attemptNumber: number,
    work: (step: RunningStep) => unknown,
  ): Promise<string | typeof unsettled> {
    // A generator would be stored as an unusable result, and a redrive would then skip the step.
    if (isGeneratorFunction(work)) throw new InvalidStep(name, `its function ${generatorText}`)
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
    if (ran.status === 'rejected') return await this.#saveFailure(facts, toTestable(ran.reason))
    // A function that has read the signal may have returned early (CLIENT-25).
    const watch = findWatch(this.#context)
    if (watch.wasRead) watch.signal.throwIfAborted()
    const checked = await serializeResult(ran.value, undefined)
    if (checked.ok && (await this.#saveIfRoom(facts, checked.json))) return checked.json
    const why = checked.ok
      ? "the results of a job's steps hold 256 KiB together"
      : violationsText(checked.violations)
    const advice = 'a redrive goes on without the result, and runs the step only under another name'
    const message = `it has run, but its result cannot be stored: ${why}; ${advice}`
    const failure = { message, errorType: 'InvalidStep', permanent: true }
    await this.#store.save({ ...facts, failure })
    throw new InvalidStep(name, message)
  }

  async #saveIfRoom(facts: SavedStep, result: string): Promise<boolean> {
    if (Buffer.byteLength(result) > resultBytesMax) return false
    try {
      await this.#store.save({ ...facts, result })
      return true
    } catch (error) {
      if ((error as SchedulerError).metadata?.['rule'] === 'RESULTS_TOO_LARGE') return false
      throw error
    }
  }

  /** Stores the failure of a step's function. Throws StepFailed if the step is not retried. */
  async #saveFailure(facts: SavedStep, thrown: unknown): Promise<typeof unsettled> {
    const context = this.#context
    const wasStopped =
      findWatch(context).signal.aborted || isCausedBy(thrown, context.stopping.reason)
    if (wasStopped || thrown instanceof InvalidStep) return this.#flow.stop(thrown)
    if (thrown instanceof Snooze) return this.#flow.failBranch(thrown)
    const { retryOn } = this.#job.declaration
    const permanent = applyRetryOn(retryOn, thrown, context) instanceof NonRetryableError
    if (!permanent) this.#flow.failBranch(thrown)
    const described = describeThrown(thrown)
    const message = described.message.slice(0, errorCharsMax).toWellFormed()
    const errorType = described.name.slice(0, errorTypeCharsMax)
    rememberErrorClass(thrown, errorType)
    await this.#store.save({ ...facts, failure: { message, errorType, permanent } })
    if (permanent) throw new StepFailed(facts.name, message, errorType, { cause: thrown })
    return unsettled
  }

  /** After a stored step, this attempt counts as the first, unless a step has failed (STEP-2). */
  #renewAttempts(): void {
    const { lastAttempt, task } = this.#context
    if (!lastAttempt || this.hasFailed || task.retry?.maxAttempts === 1) return
    this.#context.lastAttempt = false
    this.#assigned?.renewAttempts()
  }
}

/** A wait that has timed out is stored without a result. */
async function readSignal<Value>(
  { name, result }: StoredStep,
  { schema }: WaitForOptions<Value>,
): Promise<Value | undefined> {
  if (result === '') return undefined
  const checked = await parseAndValidate(result, schema)
  if (checked.ok) return checked.value as Value
  const fix = 'a signal cannot be replaced, so let the schema read it, and redrive the job'
  throw new InvalidStep(
    name,
    `its result does not fit: ${violationsText(checked.violations)}; ${fix}`,
  )
}

function readPlan<Result>(name: string, job: Member<Result>): Planned<Result> {
  if (!(job instanceof Member)) throw new InvalidStep(name, 'it takes one job.with(input)')
  const planned = Member.planOf(job)
  const [stray] = Object.entries(planned.place).find(([, set]) => set !== undefined) ?? []
  if (stray) throw new InvalidStep(name, `the option ${stray} applies only to members of a group`)
  return planned
}

function findFailedStep(thrown: unknown, causesLeft: number = causesMax): string | undefined {
  if (thrown instanceof StepFailed || thrown instanceof InvalidStep) return thrown.step
  if (!(thrown instanceof Error) || causesLeft === 0) return undefined
  return findFailedStep(readProperty(thrown, 'cause'), causesLeft - 1)
}
