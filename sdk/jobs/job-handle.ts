// The handle of an enqueued job: its result, its progress, and the changes to this one job.

import { monotonicMs } from '../base/clock.ts'
import type { SchedulerClient, SignalOutcome } from '../client.ts'
import { SchedulerError } from '../base/errors.ts'
import type { GroupProgress, LogLine, Task, TaskState, JobStep } from '../generated/types.ts'
import { retryThroughOutages } from '../calls/call-retry-state.ts'
import { elsewhere, shape } from '../base/shape.ts'
import { type Duration, optionalMs } from './durations.ts'
import { JobFailed } from './job-failed.ts'
import { type JobStyle, toUpperCaseChoice } from './job-style.ts'
import { serializeResult, violationsText } from './json-values.ts'
import { readResult } from './payloads.ts'
import type { ForceOption } from '../calls/client-types.ts'
import { runAgain } from './run-again.ts'
import type { StandardSchema } from './standard-schema.ts'
import { checkOptions, toggle } from '../base/option-names.ts'

export interface ResultOptions {
  /**
   * How long to wait before rejecting with DEADLINE_EXCEEDED. The job itself continues. By default
   * there is no limit.
   */
  readonly timeout?: Duration | undefined
  readonly signal?: AbortSignal
}

export interface SignalOptions<Value = unknown> {
  /** The schema of the job's wait. A stored value is never replaced, so check it before sending. */
  readonly schema?: StandardSchema<Value, unknown> | undefined
}

export interface JobUpdate {
  readonly state: TaskState
  /** The progress of the running attempt, if it has reported any. */
  readonly progress:
    | { readonly done: number; readonly total: number; readonly message: string }
    | undefined
  /** The log lines that were added since the previous update. */
  readonly lines: readonly LogLine[]
}

function readReportedProgress({ inFlightAttempt }: Task): JobUpdate['progress'] {
  const { done = 0, total = 0, progress: message = '' } = inFlightAttempt ?? {}
  return done || total || message ? { done, total, message } : undefined
}

export interface HandleOwner {
  readonly name: string
  readonly output: StandardSchema | undefined
  readonly client: () => SchedulerClient
}

const checkResultOptions = shape<ResultOptions>({ timeout: elsewhere, signal: elsewhere })
const checkSignalOptions = shape<SignalOptions>({ schema: elsewhere })
/** If the cluster does not respond, a wait overruns its timeout by at most this long. */
const answerMsMax = 2_000
const callMsMax = 10_000
const endStates: readonly TaskState[] = ['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED']

/** Describes what a task is, unless it is a task of the job `name`. */
export function findOtherJob({ worker }: Task, name: string): string | undefined {
  if (worker?.handler === name) return undefined
  return worker?.handler ? `the job ${worker.handler}` : 'no job'
}

/**
 * Refers to an enqueued job. Its only state is the id, so you can store the id and recreate the
 * handle with `job.handle(id)`.
 */
export class JobHandle<Result = unknown> {
  readonly id: string
  readonly #owner: HandleOwner

  constructor(owner: HandleOwner, id: string) {
    this.#owner = owner
    this.id = id
  }

  /**
   * Waits for the job to finish, even through cluster outages, and returns its result. Throws
   * {@link JobFailed} if the job did not complete.
   */
  async result(options: ResultOptions = {}): Promise<Result> {
    checkResultOptions(options, 'options')
    const { name, output } = this.#owner
    const client = this.#owner.client()
    const { timeout, ...call } = options
    const endsMs = monotonicMs() + (optionalMs(timeout, 'timeout') ?? Infinity)
    const bounds = { signal: call.signal, endsMs }
    const wait = (): Promise<Task> => {
      const timeoutMs = Math.max(0, endsMs - monotonicMs())
      const deadlineMs = Math.min(timeoutMs + answerMsMax, callMsMax)
      return client.waitTask(this.id, { ...call, timeoutMs, deadlineMs })
    }
    const task = this.#checkJob(await retryThroughOutages(wait, bounds))
    if (task.state !== 'COMPLETED') throw new JobFailed(name, task)
    // The node hides the result from a caller who may not read it. Asking for it gives that caller
    // the proper error.
    const result =
      task.result ?? (await retryThroughOutages(() => client.getTaskResult(this.id, call), bounds))
    return (await readResult(result, output, (why) => this.#unusable(why))) as Result
  }

  /**
   * Returns the counts of the jobs that this job started or, if it started none, of the jobs that
   * it waits for. Returns undefined if there are neither. For the handler's own report, see
   * {@link reportedProgress}.
   */
  async progress(): Promise<GroupProgress | undefined> {
    const { started, awaited } = this.#checkJob(await this.#owner.client().getTask(this.id))
    return started ?? awaited
  }

  /** Returns the progress of the running attempt, if it has reported any. */
  async reportedProgress(): Promise<JobUpdate['progress']> {
    return readReportedProgress(this.#checkJob(await this.#owner.client().getTask(this.id)))
  }

  /** Returns the steps that the job has stored, in the order in which they began. */
  steps(): Promise<JobStep[]> {
    return this.#owner.client().getTaskSteps(this.id)
  }

  /**
   * Iterates over the members of this job's group and the jobs that it started. Each task has its
   * member name in `parent.name`.
   */
  children(options: { readonly states?: JobStyle<TaskState[]> } = {}): AsyncGenerator<Task, void> {
    const states = (options.states?.map(toUpperCaseChoice) ?? []) as TaskState[]
    return this.#owner.client().tasks({ ...options, states, parentId: this.id })
  }

  /**
   * Prevents further attempts, and aborts a running attempt. A failed job is cancelled too, so that
   * no redrive runs it. Returns false if the job had ended in another way or no longer exists.
   */
  async cancel(): Promise<boolean> {
    const client = this.#owner.client()
    try {
      // Check the state first, because the server's response to a repeated cancellation looks the
      // same as to the first.
      const { state } = this.#checkJob(await client.getTask(this.id))
      if (state !== 'FAILED' && endStates.includes(state)) return false
      return (await client.cancelTask(this.id)).task.state === 'CANCELLED'
    } catch (error) {
      if ((error as SchedulerError).code === 'TASK_NOT_FOUND') return false
      throw error
    }
  }

  /**
   * Gives a value to the job's `step.waitFor(name)`, even if the job has yet to reach that. The
   * default value is `true`. The first signal of a name stays, so it is safe to send one again.
   */
  async signal<Value = unknown>(
    name: string,
    ...given: [value?: NoInfer<Value>, options?: SignalOptions<Value>]
  ): Promise<SignalOutcome> {
    // A value that is undefined by mistake, such as a form's missing field, must not approve.
    const [value, options = {}] = given.length === 0 ? [true] : given
    checkSignalOptions(options, 'options')
    const checked = await serializeResult(value, options.schema)
    if (!checked.ok) {
      const { violations } = checked
      const message = `the signal ${name} does not fit: ${violationsText(violations)}`
      throw new SchedulerError('INVALID_ARGUMENT', message, { tryAgain: 'no', violations })
    }
    const client = this.#owner.client()
    this.#checkJob(await client.getTask(this.id))
    return await client.signalTask(this.id, name, checked.json)
  }

  /** Makes the job due now, if it is delayed, sleeps or is waiting for a retry. */
  async runNow(): Promise<void> {
    const client = this.#owner.client()
    this.#checkJob(await client.getTask(this.id))
    await client.runTask(this.id)
  }

  /** Restarts a failed job under the same id, with a fresh set of retries. */
  async retry(options: ForceOption = {}): Promise<void> {
    checkOptions(options, { force: toggle })
    const { force = false } = options
    const client = this.#owner.client()
    if (this.#checkJob(await client.getTask(this.id)).state === 'COMPLETED') {
      const message = `the job ${this.id} has completed: call runAgain() to repeat it as a new job`
      throw new SchedulerError('TASK_NOT_FAILED', message, { tryAgain: 'no' })
    }
    await client.retryTask(this.id, { force })
  }

  /**
   * Runs a finished job again, with the same input, options and scheduled time, and returns the
   * handle of the new task. The finished task keeps its state and its result.
   *
   * A failed member of a group or chain is restarted under its own id instead, so that the others
   * go on. If a job failed because of its members, only the failed ones are restarted.
   */
  async runAgain(options: ForceOption = {}): Promise<JobHandle<Result>> {
    checkOptions(options, { force: toggle })
    const { force = false } = options
    const client = this.#owner.client()
    const task = this.#checkJob(await client.getTask(this.id))
    const { state } = task
    if (!endStates.includes(state)) {
      const message = `the job ${this.id} is still ${state}: only a finished job can run again`
      throw new SchedulerError('TASK_NOT_ENDED', message, { tryAgain: 'no' })
    }
    return new JobHandle(this.#owner, await runAgain(client, task, force))
  }

  /**
   * Deletes the job, which frees its id. An unfinished job is cancelled first. Returns false if the
   * job no longer exists.
   */
  async delete(): Promise<boolean> {
    const client = this.#owner.client()
    try {
      this.#checkJob(await client.getTask(this.id))
    } catch (error) {
      if ((error as SchedulerError).code === 'TASK_NOT_FOUND') return false
      throw error
    }
    await client.deleteTask(this.id, { force: true, allowMissing: true })
    return true
  }

  /** Yields the log so far, and then each change of state, progress or log until the end. */
  async *watch(options: { readonly signal?: AbortSignal } = {}): AsyncGenerator<JobUpdate, void> {
    for await (const { task, lines } of this.#owner.client().followTaskLog(this.id, options)) {
      this.#checkJob(task)
      yield { state: task.state, progress: readReportedProgress(task), lines }
    }
  }

  /** All jobs share one space of ids, so a handle may have been given another job's. */
  #checkJob(task: Task): Task {
    const { name } = this.#owner
    const other = findOtherJob(task, name)
    if (other === undefined) return task
    const message = `the task ${this.id} belongs to ${other}, not to ${name}`
    throw new SchedulerError('FAILED_PRECONDITION', message, { tryAgain: 'no' })
  }

  #unusable(why: string): SchedulerError {
    const message = `the job ${this.#owner.name} (${this.id}) has completed, but its result ${why}`
    return new SchedulerError('INVALID_RESULT', message, { tryAgain: 'no' })
  }
}
