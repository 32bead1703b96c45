// A job is a named kind of task with a typed input, a typed result and default options. This file
// is the producer's side, which turns jobs into ordinary tasks and schedules. The worker's side is
// job-handlers.ts.

import { type MessageInputs, namePatterns, quoteInput } from '../../proto/index.ts'
import type { SchedulerClient } from '../client.ts'
import { type FieldViolation, invalidArgument, SchedulerError } from '../base/errors.ts'
import { taskTemplateToWire } from '../generated/to-wire.ts'
import type { CallbackInput, ScheduleInput, TaskInput } from '../generated/types.ts'
import { refuseOpaqueObject } from '../base/shape.ts'
import { withoutUnset } from '../base/wire-values.ts'
import type { PauseOptions, ResumeOptions, Schedule } from '../resources/schedule-types.ts'
import type { BatchOutcomes } from '../worker/worker-batch.ts'
import { takesNoInput } from './chain-input.ts'
import { Step } from './chain.ts'
import { type Duration, parseDurationOption } from './durations.ts'
import { Member, type Planned } from './group.ts'
import { formOf, markStep, markUndeclaredFields } from './input-form.ts'
import { findOtherJob, type HandleOwner, JobHandle } from './job-handle.ts'
import {
  applyDefaults,
  checkDeclaration,
  checkPauseOptions,
  checkResumeOptions,
  checkScheduleChanges,
  checkScheduleOptions,
  type Declaration,
  hasSchedule,
  buildTaskTemplate,
  toScheduleSettings,
  convertEnqueueOptions,
} from './job-options.ts'
import {
  applySchedule,
  checkUninherited,
  deleteSchedule,
  listSchedules,
  readOwnSchedule,
  type ScheduledJob,
  updateSchedule,
} from './job-schedules.ts'
import { createJobTasks, type JobTasks } from './job-tasks.ts'
import type {
  EnqueueOptions,
  FailureHandler,
  JobBatch,
  JobContext,
  JobDefaults,
  JobDigest,
  JobPauseOptions,
  JobResumeOptions,
  JobScheduleChanges,
  StepOptions,
} from './job-types.ts'
import type { JobItem, JobScheduleOptions, JobSettings, MemberOptions } from './job-types.ts'
import { serializeInput, violationsText } from './json-values.ts'
import { listJobQueues, type OwnQueues, type QueueOwner } from './own-queues.ts'
import type { AfterJson, InputOf, KeptByJson, OutputOf, StandardSchema } from './standard-schema.ts'
import { toJsonSchema } from './standard-schema.ts'
import { Strictness } from './strictness.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions, toggle } from '../base/option-names.ts'

/** The part of an application that its jobs use. */
export type JobOwner = QueueOwner

export const toFailureHandlerName = (job: string): string => `${job}:failure`

/**
 * A declared job. Producers pass a `Given` and get back a `Result`, while handlers receive the
 * validated `Input`. `Missing` is the type of the handlers that must still be passed to `app.work({
 * handlers })`, or `unknown` if there are none.
 */
export class Job<
  Name extends string = string,
  Given = never,
  Result = unknown,
  Missing = unknown,
  Input = unknown,
> {
  static {
    ignoreArrayIndexes(this)
  }

  readonly name: Name
  /** This exists only at compile time, to carry a type for {@link Implementation}. */
  declare readonly '~missing'?: Missing
  /** This exists only at compile time, to carry the types for `context.awaited`. */
  declare readonly '~types': { readonly input: Input; readonly result: Result }
  /** This exists only at compile time, to carry the types for `chain`. */
  declare readonly '~step': (input: Given) => Result
  /** The options that were passed to `job()`. */
  private readonly ownOptions: Declaration
  /** @internal The job's options, including the defaults of its application. */
  declaration: Declaration
  private template: TaskInput
  /** The callback that runs the job's failure handler, if the job has one. */
  private readonly failureCallback: CallbackInput | undefined
  private readonly handles: HandleOwner
  private readonly strictness: Strictness
  /** @internal The application that the job has joined. */
  owner: JobOwner | undefined
  private ownQueues: OwnQueues | undefined

  constructor(name: Name, declaration: Declaration) {
    checkJob(name, declaration)
    const { onFailure, hasFailureHandler, output } = declaration
    this.name = name
    this.ownOptions = declaration
    this.declaration = declaration
    const callback: CallbackInput = {
      events: ['DEAD_LETTER', 'MISSED'],
      worker: { handler: toFailureHandlerName(name) },
      includePayload: true,
    }
    this.failureCallback = onFailure || hasFailureHandler ? callback : undefined
    this.template = buildTemplate(name, declaration)
    this.handles = { name, output, client: () => this.client() }
    this.strictness = new Strictness(name)
  }

  get queue(): string {
    return this.declaration.queue || 'default'
  }

  /**
   * The job's stored tasks in its application's present and former queues, to count, list and
   * change them. Another application may have a job of the same name in other queues.
   */
  get tasks(): JobTasks<Result, Input> {
    const owner = this.getOwner()
    return createJobTasks({
      client: this.handles.client,
      listQueues: () => listJobQueues(owner, this.name),
      job: this.name,
      schemas: this.declaration,
      handle: (_, id) => this.handle(id),
    })
  }

  /** Checks the input, and resolves once the job is stored. */
  async enqueue(input: Given, options?: EnqueueOptions): Promise<JobHandle<Result>> {
    const client = this.client()
    const task = await this.buildTask(input, options, 'input')
    const queues = this.getOwnQueues()
    if (task.ifExists !== 'KEEP')
      return this.handle((await queues.send(() => client.submitTask(task))).taskId)
    // The server refuses another job's id only if it knows this job, so check what it has kept.
    const stored = await queues.send(() => client.createTask(task))
    const other = findOtherJob(stored, this.name)
    if (other === undefined) return this.handle(stored.taskId)
    const message = `the id ${stored.taskId} belongs to ${other}: give ${this.name} ids of its own`
    const metadata = { job: stored.worker?.handler ?? '' }
    throw new SchedulerError('TASK_EXISTS', message, { tryAgain: 'no', metadata })
  }

  /**
   * Enqueues one job for each input, after validating all the inputs. If the server rejects some
   * jobs, the others are still stored, and the error's `violations` list the rejected inputs.
   */
  async enqueueMany(
    inputs: readonly Given[],
    options?:
      | Omit<EnqueueOptions, 'id'>
      | ((input: Given, index: number) => Awaitable<EnqueueOptions>),
  ): Promise<JobHandle<Result>[]> {
    if (!Array.isArray(inputs as unknown)) throw invalidArgument('inputs', 'must be a list')
    if (typeof options === 'object' && 'id' in options) {
      throw invalidArgument('id', 'names one job: give a function that returns the options of each')
    }
    const tasks = inputs.map(async (input, at) => {
      const own = typeof options === 'function' ? await options(input, at) : options
      return await this.buildTask(input, own, `inputs[${at}]`)
    })
    const all = await Promise.all(tasks)
    const results = await this.getOwnQueues().sendBatch(all)
    const violations = results.flatMap(({ error }, at) =>
      error ? { field: `inputs[${at}]`, description: error.message } : [],
    )
    const cause = results.find(({ error }) => error)?.error
    if (cause === undefined) return results.map(({ taskId }) => this.handle(taskId))
    const count = `${violations.length} of ${inputs.length} jobs were not confirmed`
    const message = `${count}: ${violationsText(violations)}`
    throw new SchedulerError(cause.code, message, { tryAgain: 'no', violations, cause })
  }

  /** Pairs this job with an input, to pass to `all`, `next`, `context.start` or a step. */
  with(input: Given, options: MemberOptions = {}): Member<Result> {
    return new Member(this.planMember(options, (own) => this.buildTask(input, own, 'input')))
  }

  /** Gives the job options for its place in a `chain`. Without options, pass the job itself. */
  step(options: StepOptions = {}): Step<Given, Result> {
    if (typeof this.declaration.concurrencyKey === 'function' && !options.concurrencyKey) {
      const why = 'computes its concurrency key from an input that a chain does not have yet'
      throw invalidArgument(this.name, `${why}: give ${this.name}.step({ concurrencyKey })`)
    }
    const form = formOf(takesNoInput(this.declaration) ? undefined : this.declaration.input)
    const build = (own: EnqueueOptions): Promise<TaskInput> =>
      Promise.resolve(markStep(this.addOptions({}, convertEnqueueOptions(own)), form))
    return new Step(this.planMember(options, build))
  }

  private planMember(
    options: MemberOptions,
    build: (own: EnqueueOptions) => Promise<TaskInput>,
  ): Planned<Result> {
    this.refuseDigest('be in a group')
    refuseOpaqueObject(options, 'options')
    const { name, after, runIfFailed, ...own } = options
    if ('id' in own)
      throw invalidArgument(
        'id',
        "cannot be set on a member: give a name, or pass the id to the group's enqueue",
      )
    if (own.ifExists && name === undefined) {
      throw invalidArgument(
        'ifExists',
        'needs a name: on a retry, the same position may hold a different member',
      )
    }
    return {
      task: build(own),
      place: { name, after, runIfFailed },
      output: this.declaration.output,
      queues: () => this.getOwnQueues(),
      handle: (id) => this.handle(id),
    }
  }

  /**
   * Builds the task that `enqueue` would create, for example to pass it to the outbox's
   * `enqueueTasks`.
   */
  toTask(input: Given, options?: EnqueueOptions): Promise<TaskInput> {
    return this.buildTask(input, options, 'input')
  }

  handle(id: string): JobHandle<Result> {
    return new JobHandle(this.handles, id)
  }

  /**
   * Creates or replaces a schedule that runs this job, for example for one customer. Unlike a
   * schedule in the job's declaration, it is never removed by a deploy. If another declared job has
   * a schedule with this id, the call fails with SCHEDULE_EXISTS.
   */
  async schedule(id: string, when: JobScheduleOptions, input: Given): Promise<void> {
    checkScheduleOptions(when, '')
    const schedule = await this.buildSchedule(id, when, input, 'input')
    const scheduled = this.toScheduledJob()
    await checkUninherited(scheduled, id, when)
    const immediately = when.immediately === true
    await this.getOwnQueues().send(() => applySchedule(scheduled, schedule, immediately))
  }

  /** Gives one of this job's schedules another input, zone or start time, and keeps the rest. */
  async updateSchedule(id: string, changes: JobScheduleChanges<Given>): Promise<void> {
    checkScheduleChanges(changes)
    const { input } = changes
    const task = input === undefined ? undefined : await this.buildTask(input, undefined, 'input')
    await updateSchedule(this.toScheduledJob(), id, changes, task)
  }

  /** Skips the runs of one of this job's schedules. A run that has begun still gets its retries. */
  async pauseSchedule(id: string, options: JobPauseOptions = {}): Promise<void> {
    checkPauseOptions(options, '')
    await readOwnSchedule(this.toScheduledJob(), id)
    await this.client().schedules.pause(id, withoutUnset<PauseOptions>(options))
  }

  /** Ends the pause of one of this job's schedules, if it is paused. */
  async resumeSchedule(id: string, options: JobResumeOptions = {}): Promise<void> {
    checkResumeOptions(options, '')
    await readOwnSchedule(this.toScheduledJob(), id)
    await this.client().schedules.resume(id, withoutUnset<ResumeOptions>(options))
  }

  /**
   * Deletes a schedule if it exists. With `cancelRuns`, its unfinished and failed runs are cancelled too. If
   * it belongs to another declared job, the call fails with SCHEDULE_EXISTS.
   *
   * Resolves with the ids of up to 1,000 runs that are under way, and may still do their work: all
   * unfinished ones, or with `cancelRuns` those whose handlers were running.
   */
  async unschedule(id: string, options: { readonly cancelRuns?: boolean } = {}): Promise<string[]> {
    checkOptions(options, { cancelRuns: toggle })
    return await deleteSchedule(this.toScheduledJob(), id, options.cancelRuns ?? false)
  }

  /**
   * Iterates over this job's schedules, also in its former queues, without their inputs. It
   * leaves out the schedule in the job's declaration, which deploys create and remove.
   */
  schedules(): AsyncGenerator<Schedule, void, undefined> {
    return listSchedules(this.toScheduledJob())
  }

  private toScheduledJob(): ScheduledJob {
    const { name, queue, declaration, strictness } = this
    return { name, queue, declaration, strictness, owner: this.getOwner() }
  }

  /** @internal Makes the job part of an application, whose defaults apply from now on. */
  join(owner: JobOwner, defaults: JobDefaults, ownQueues: OwnQueues): void {
    const declaration = applyDefaults(defaults, this.ownOptions)
    checkJob(this.name, declaration)
    this.declaration = declaration
    this.template = buildTemplate(this.name, declaration)
    this.owner = owner
    this.ownQueues = ownQueues
  }

  /** @internal Describes the job to the server, which applies its policy to all its tasks. */
  describe(): MessageInputs['JobDeclaration'] {
    return {
      jobId: this.name,
      taskTemplate: taskTemplateToWire(this.template),
      hasFailureHandler: this.failureCallback !== undefined,
      inputSchema: toJsonSchema(this.declaration.input),
    }
  }

  /** @internal `field` names the input in an error. */
  async buildSchedule(
    scheduleId: string,
    when: JobScheduleOptions,
    input: unknown,
    field: string,
  ): Promise<ScheduleInput & { readonly scheduleId: string }> {
    this.refuseDigest('have a schedule')
    const labels = { ...this.template.labels, ...when.labels }
    const task = await this.buildTask(input, { labels }, field)
    return { ...toScheduleSettings(when), scheduleId, labels, task }
  }

  private async buildTask(
    input: unknown,
    options: EnqueueOptions | undefined,
    root: string,
  ): Promise<TaskInput> {
    const own = options && convertEnqueueOptions(options)
    const checked = await serializeInput(input, this.declaration.input)
    const addRoot = ({ field, description }: FieldViolation): FieldViolation => ({
      field: `${root}${/^[^[]/.test(field) ? '.' : ''}${field}`,
      description,
    })
    if (!checked.ok) {
      const violations = checked.violations.map(addRoot)
      const message = `the input does not fit the job ${this.name}: ${violationsText(violations)}`
      throw new SchedulerError('INVALID_ARGUMENT', message, { tryAgain: 'no', violations })
    }
    const { concurrencyKey: key, strict } = this.declaration
    if (checked.change) {
      this.strictness.warnOrRefuse('INPUT_CHANGES', addRoot(checked.change), strict)
    }
    const content = {
      payload: checked.json,
      contentType: checked.json === '' ? '' : formOf(this.declaration.input).contentType,
      concurrencyKey: typeof key === 'function' ? key(checked.value) : (key ?? ''),
      ...this.buildDigestFields(checked, options),
    }
    const form = formOf(this.declaration.input)
    return markUndeclaredFields(this.addOptions(content, own), form, checked.json)
  }

  /** Combines a task's content with the job's options, and with the options of one call. */
  private addOptions(content: TaskInput, own: TaskInput | undefined): TaskInput {
    const task = { ...this.template, ...content, ...own }
    if (own?.labels) task.labels = { ...this.template.labels, ...own.labels }
    if (this.failureCallback) task.callbacks = [...(task.callbacks ?? []), this.failureCallback]
    return task
  }

  private buildDigestFields(
    { value, json }: { readonly value: unknown; readonly json: string },
    options: EnqueueOptions = {},
  ): TaskInput | undefined {
    const { digest } = this.declaration
    if (digest === undefined) return undefined
    for (const option of ['id', 'in', 'at', 'dedupe'] as const) {
      if (options[option] !== undefined) this.refuseDigest(`take the option ${option}`)
    }
    const key = digest.key ? digest.key(value) : this.name
    if (typeof key !== 'string' || key === '') {
      throw invalidArgument('digest.key', `of the job ${this.name} must return a non-empty string`)
    }
    return {
      payload: json || 'null',
      contentType: formOf(this.declaration.input).contentType,
      delayMs: parseDurationOption(digest.wait, 'digest.wait'),
      dedupe: { key, onConflict: 'COLLECT', maxCount: digest.max ?? 0 },
    }
  }

  private refuseDigest(what: string): void {
    if (this.declaration.digest === undefined) return
    throw invalidArgument(this.name, `is a digest, whose events share a task: it cannot ${what}`)
  }

  private client(): SchedulerClient {
    return this.getOwner().client
  }

  private getOwner(): JobOwner {
    return this.owner ?? this.refuseWithoutOwner()
  }

  private getOwnQueues(): OwnQueues {
    return this.ownQueues ?? this.refuseWithoutOwner()
  }

  private refuseWithoutOwner(): never {
    const advice = 'list it in application({ name, jobs }), and import that module first'
    throw invalidArgument('job', `${this.name} belongs to no application: ${advice}`)
  }
}

function buildTemplate(name: string, declaration: Declaration): TaskInput {
  return withoutUnset<TaskInput>({ ...buildTaskTemplate(declaration), worker: { handler: name } })
}

const ownScheduleAdvice =
  '; for a schedule that you create at run time, pass options such as overlap to job.schedule'

function checkJob(name: string, declaration: Declaration): void {
  const isName = (text: string): boolean => namePatterns.handler.test(text)
  if (typeof name !== 'string' || !isName(name) || !isName(toFailureHandlerName(name))) {
    throw invalidArgument('name', `${quoteInput(name)} must be 1 to 120 of [A-Za-z0-9_.:~-]`)
  }
  if (name.endsWith(toFailureHandlerName(''))) {
    throw invalidArgument(
      'name',
      `${quoteInput(name)} ends in ":failure", which is reserved for failure handlers`,
    )
  }
  checkDeclaration(declaration, name)
  if (hasSchedule(declaration)) toScheduleSettings(declaration, ownScheduleAdvice)
  const { batch, digest, once, timeout } = declaration
  if (digest !== undefined) checkDigest(`${name}.digest`, digest)
  if (digest && (batch || hasSchedule(declaration))) {
    throw invalidArgument(`${name}.digest`, 'cannot be combined with a batch or a schedule')
  }
  if (batch === undefined) return
  if (once)
    throw invalidArgument(
      `${name}.once`,
      'cannot be combined with batch, because its transaction covers one job',
    )
  const waitMs = parseDurationOption(batch.wait, `${name}.batch.wait`)
  if (timeout !== undefined && waitMs >= parseDurationOption(timeout, 'timeout')) {
    const why = 'counts towards the timeout, and leaves no time to run: give a longer timeout'
    throw invalidArgument(`${name}.batch.wait`, why)
  }
}

function checkDigest(field: string, { wait, max = 1 }: JobDigest<unknown>): void {
  if (parseDurationOption(wait, `${field}.wait`) <= 0)
    throw invalidArgument(`${field}.wait`, 'must be positive')
  if (max < 1 || max > 1_000) throw invalidArgument(`${field}.max`, 'must be 1 to 1000')
}

// The types below infer a job's type parameters from its declaration.

type Schema = StandardSchema | undefined
type Awaitable<T> = T | Promise<T>

/** A placeholder for the return type of a handler that was omitted. */
interface NotGiven {
  readonly '~notGiven': true
}

type IsGiven<Returned> = 0 extends 1 & Returned
  ? true
  : [Returned, NotGiven] extends [NotGiven, Returned]
    ? false
    : true

type GivenFor<In, Plain> = In extends StandardSchema ? InputOf<In> : KeptByJson<Plain>
type ScheduleInputFor<In> = In extends StandardSchema ? InputOf<In> : unknown

type Run<Input, Out, Returned, Transaction> = (
  input: Input,
  context: JobContext<Transaction>,
) => Out extends StandardSchema ? Awaitable<InputOf<Out>> : Returned

type RunBatch<Input, Out, Returned> = (
  items: readonly JobItem<Input>[],
) => Out extends StandardSchema ? Awaitable<BatchOutcomes<InputOf<Out>>> : Returned

type ResultFor<Out, Returned, Batch> = Out extends StandardSchema
  ? OutputOf<Out>
  : IsGiven<Returned> extends false
    ? unknown
    : AfterJson<Batch extends JobBatch ? ItemOf<Awaited<Returned>> : Awaited<Returned>>

type ItemOf<Outcomes> = Outcomes extends readonly (infer Item)[]
  ? Item extends PromiseFulfilledResult<infer Value>
    ? Value
    : Exclude<Item, Error | PromiseRejectedResult>
  : void

type MissingRun<Input, Out, Batch, Transaction, DigestWait> = Batch extends JobBatch
  ? { readonly runBatch: RunBatch<Input, Out, Awaitable<BatchOutcomes<unknown>>> }
  : [DigestWait] extends [never]
    ? { readonly run: Run<Input, Out, unknown, Transaction> }
    : { readonly runDigest: Run<readonly Input[], Out, unknown, Transaction> }

/**
 * The type of the handlers that a job's declaration omits, as in `Implementation<typeof charge>`.
 */
export type Implementation<J extends Job> = Required<J>['~missing']

/**
 * Declares a job. Give its handlers here, or to `app.work({ handlers })` if producers should not
 * import them. It can be enqueued once an `application` lists it.
 */
export function job<
  Name extends string,
  In extends Schema = undefined,
  Out extends Schema = undefined,
  // The type that handlers get is inferred from the schema or, without one, from `run`. It is not
  // computed from `In`, so that a generic function can pass on its own schema and handler.
  Input = void,
  Returned = NotGiven,
  Transaction = undefined,
  Batch extends JobBatch | undefined = undefined,
  HasFailureHandler extends boolean = false,
  DigestWait extends Duration = never,
>(
  name: Name,
  options?: JobSettings<NoInfer<ScheduleInputFor<In>>, NoInfer<Input>, Transaction> & {
    /**
     * A Standard Schema, such as a zod schema, for the job's input. The input is validated by
     * `enqueue`, and again before the handler runs.
     */
    readonly input?: In & (StandardSchema<unknown, Input> | undefined)
    /**
     * A Standard Schema for the job's result. If a result does not fit, the job completes without
     * it, and `result()` throws. Without a schema, the result's type is the handler's return type
     * after conversion to JSON.
     */
    readonly output?: Out
    /** The handler, which a worker calls with the validated input. It returns the result. */
    readonly run?: Run<Input, Out, Returned, Transaction>
    /** Makes the worker collect several jobs and pass them to `runBatch` together. */
    readonly batch?: Batch
    /**
     * The handler of a job with `batch`, in place of `run`. It returns one result or error for each
     * item, in order, or the entries of `Promise.allSettled`, or nothing if all have succeeded.
     */
    readonly runBatch?: RunBatch<Input, Out, Returned>
    /** Makes the server collect several inputs into one job for `runDigest`. */
    readonly digest?: JobDigest<NoInfer<Input>, DigestWait>
    /**
     * The handler of a job with `digest`, in place of `run`. It receives the collected inputs,
     * oldest first.
     */
    readonly runDigest?: Run<readonly Input[], Out, Returned, Transaction>
    /**
     * Runs when the job has failed permanently, has expired, or was skipped by its schedule. It does
     * not run for a scheduled run that a pause has prevented.
     */
    readonly onFailure?: FailureHandler<NoInfer<Input>>
    /**
     * Set this to true if `onFailure` is supplied by the worker rather than here, so that producers
     * still attach the callback that runs it. Defaults to false.
     */
    readonly hasFailureHandler?: HasFailureHandler
  },
): NoInfer<
  Job<
    Name,
    GivenFor<In, Input>,
    ResultFor<Out, Returned, Batch>,
    (IsGiven<Returned> extends true
      ? unknown
      : MissingRun<Input, Out, Batch, Transaction, DigestWait>) &
      (HasFailureHandler extends true ? { readonly onFailure: FailureHandler<Input> } : unknown),
    Input
  >
> {
  return new Job(name, (options ?? {}) as Declaration)
}
