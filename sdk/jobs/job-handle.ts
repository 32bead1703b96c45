// The handle of an enqueued job: its result, its cancellation and its progress.

import { monotonicMs } from '../base/clock.ts'
import type { SchedulerClient } from '../client.ts'
import { SchedulerError } from '../errors.ts'
import type { GroupProgress, LogLine, Task, TaskState } from '../generated/types.ts'
import { persistently } from '../call-retry-state.ts'
import { elsewhere, shape } from '../shape.ts'
import { type Duration, optionalMs } from './durations.ts'
import { JobFailed } from './job-failed.ts'
import { readResult } from './json-values.ts'
import type { StandardSchema } from './standard-schema.ts'

export interface ResultOptions {
  /** After this the wait ends with DEADLINE_EXCEEDED, and the job goes on. Default: none. */
  readonly timeout?: Duration | undefined
  readonly signal?: AbortSignal
}

export interface JobUpdate {
  readonly state: TaskState
  /** Of the attempt in flight, if it has reported any. */
  readonly progress:
    | { readonly done: number; readonly total: number; readonly message: string }
    | undefined
  /** Those that are new. */
  readonly lines: readonly LogLine[]
}

export interface HandleOwner {
  readonly name: string
  readonly output: StandardSchema | undefined
  readonly client: () => SchedulerClient
}

const checkResultOptions = shape<ResultOptions>({ timeout: elsewhere, signal: elsewhere })
/** A cluster that is down delays the end of a wait by no more than this. */
const answerMsMax = 2_000
const callMsMax = 10_000
const endStates: readonly TaskState[] = ['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED']

/** Holds nothing but the id: keep that, and `job.handle(id)` gives the handle again. */
export class JobHandle<Result = unknown> {
  readonly id: string
  readonly #owner: HandleOwner

  constructor(owner: HandleOwner, id: string) {
    this.#owner = owner
    this.id = id
  }

  /** Waits for the end, also through outages. Throws {@link JobFailed} unless the job completed. */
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
    const task = await persistently(wait, bounds)
    if (task.state !== 'COMPLETED') throw new JobFailed(name, task)
    const result = await persistently(() => client.getTaskResult(this.id, call), bounds)
    return (await readResult(result, output, (why) => this.#unusable(why))) as Result
  }

  /** The counts of the jobs that it has started, or else of those that it runs after, if any. */
  async progress(): Promise<GroupProgress | undefined> {
    const { started, awaited } = await this.#owner.client().getTask(this.id)
    return started ?? awaited
  }

  /** The members of its group and the jobs that it has started. `parent.name` tells which. */
  children(options: { readonly states?: readonly TaskState[] } = {}): AsyncGenerator<Task, void> {
    return this.#owner.client().tasks({ ...options, parentId: this.id })
  }

  /** Prevents further attempts, and aborts one in flight. False if it had ended or is gone. */
  async cancel(): Promise<boolean> {
    const client = this.#owner.client()
    try {
      // The server answers a repeated cancellation like the first.
      if (endStates.includes((await client.getTask(this.id)).state)) return false
      return (await client.cancelTask(this.id)).task.state === 'CANCELLED'
    } catch (error) {
      if ((error as SchedulerError).code === 'TASK_NOT_FOUND') return false
      throw error
    }
  }

  /** Yields the log so far, and then each change of state, progress or log until the end. */
  async *watch(options: { readonly signal?: AbortSignal } = {}): AsyncGenerator<JobUpdate, void> {
    for await (const { task, lines } of this.#owner.client().followTaskLog(this.id, options)) {
      const { done = 0, total = 0, progress: message = '' } = task.inFlightAttempt ?? {}
      const progress = done || total || message ? { done, total, message } : undefined
      yield { state: task.state, progress, lines }
    }
  }

  #unusable(why: string): SchedulerError {
    const message = `the job ${this.#owner.name} (${this.id}) has completed, but its result ${why}`
    return new SchedulerError('INVALID_RESULT', message, { tryAgain: 'no' })
  }
}
