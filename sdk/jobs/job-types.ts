// The types of the options for declaring and enqueueing jobs, and of the arguments of their
// handlers.

import type { DedupeStore } from '../receiver/store.ts'
import type { WorkerContext, WorkerTask } from '../worker/worker-types.ts'
import type { AwaitedJobs } from './awaited.ts'
import type { Duration } from './durations.ts'
import type { CallOnlyOptions, ScheduleOptions, TaskOptions } from './generated-options.ts'
import type { GroupMember, MemberPlace, Members } from './group.ts'
import type { JobFailed } from './job-failed.ts'
import type { Steps } from './step-types.ts'

export type { JobCatchup, JobRetry } from './generated-options.ts'

/** How a job is retried, timed and prioritized. The queue supplies whatever is not set. */
export type JobPolicy = Pick<TaskOptions, 'retry' | 'timeout' | 'priority' | 'startDeadline'>

export interface Monthly {
  /** The day of the month, from 1 to 31. */
  readonly day: number
  /** The time of day, such as `09:00`. Defaults to midnight. */
  readonly at?: string | undefined
  /**
   * Whether to run on the last day of a month that does not have `day`, or to skip that month. It
   * is required if `day` is 29 or later.
   */
  readonly shortMonths?: 'last-day' | 'skip' | undefined
}

/** When a schedule runs. It needs exactly one of `cron`, `every`, `monthly` and `rrule`. */
export interface When extends ScheduleOptions {
  /** Runs the job on one day of each month. */
  readonly monthly?: Monthly | undefined
}

export interface JobScheduleOptions extends When {
  /**
   * Starts an extra run at once if the schedule is new. Replacing a schedule starts none, so every
   * process may make the same call when it starts. Defaults to false.
   */
  readonly immediately?: boolean | undefined
  /** Labels for the schedule and for each of its runs. */
  readonly labels?: Readonly<Record<string, string>> | undefined
}

/** What `updateSchedule` changes. Everything else stays, including a pause. */
export interface JobScheduleChanges<Given> extends Pick<When, 'timeZone' | 'startTime'> {
  /**
   * The input of later runs, and of the next attempts of unfinished ones. An attempt in flight
   * keeps the old input, and so does a run that has stored a step.
   */
  readonly input?: Given | undefined
}

export interface JobPauseOptions {
  /** A human-readable reason, which the schedule's history shows. */
  readonly reason?: string | undefined
  /** The time at which the pause ends by itself. By default it lasts until you resume. */
  readonly until?: When['startTime']
}

export interface JobResumeOptions {
  /** Applies the catch-up policy to the runs of the pause, which are otherwise skipped. */
  readonly catchUp?: boolean | undefined
}

export interface JobBatch {
  /**
   * The maximum number of jobs in one call of `runBatch`. The worker's `concurrency` must be at
   * least this.
   */
  readonly size: number
  /**
   * How long the first job of a batch waits for more jobs. This time counts towards its timeout.
   */
  readonly wait: Duration
}

/**
 * Makes a job a digest: the server collects the enqueued inputs (events) and delivers them as one
 * job.
 */
export interface JobDigest<Input, Wait = Duration> {
  /**
   * Returns an event's key. Events with the same key are collected together. By default, all events
   * of the job share one key.
   */
  readonly key?: (event: Input) => string
  /** How long to collect events, counted from the first one. */
  readonly wait: Wait
  /** The number of events, up to 1,000, at which the digest runs without waiting any longer. */
  readonly max?: number
}

/**
 * The errors that are retried. A list holds classes, and strings that match an error's `name` or
 * `code`. An error also matches through its `cause`.
 */
export type RetryOn =
  readonly (string | (abstract new (...args: never) => unknown))[] | ((error: unknown) => boolean)

/** The options that an application can set for all its jobs. */
export interface JobDefaults extends Omit<TaskOptions, 'concurrencyKey'> {
  /**
   * Retries only these errors, as in `[TimeoutError, 'ECONNRESET']`. Any other error makes the job
   * a dead letter at once. `RetryAfter`, timeouts and lost workers are always retried. By default
   * all errors are.
   */
  readonly retryOn?: RetryOn | undefined
  /**
   * Refuses what the job otherwise warns of once, such as an input that would arrive changed.
   * The default is false, unless the environment variable SCHEDD_STRICT is 1.
   */
  readonly strict?: boolean | undefined
}

/**
 * The settings of a job, apart from its schemas and handlers. `Given` is the input type that
 * producers pass, and `Input` is its type after validation.
 */
export interface JobSettings<Given, Input, Transaction> extends JobDefaults, When {
  /**
   * The job's concurrency key, or a function that computes it from the input. Jobs with the same
   * key share their queue's `keyLimit`. By default a job has no key.
   */
  readonly concurrencyKey?: string | ((input: Input) => string)
  /** The input of the runs that the job's own schedule creates. */
  readonly scheduleInput?: Given
  /**
   * A store that prevents repeated work. With `postgresStore`, the writes that `run` makes through
   * `context.transaction` are committed only once, even if the job is delivered again.
   */
  readonly once?: DedupeStore<Transaction>
  /**
   * The waits for signals that this code has removed, or before which it has inserted a step. A job
   * that has stored any other wait begins no step until its handler has asked for that wait, since
   * the code may be too old to know it. A name that ends in `*` stands for all with that beginning.
   */
  readonly exemptWaits?: readonly string[] | undefined
}

/** The options of one call. They override the job's, except that labels are merged. */
export interface EnqueueOptions extends TaskOptions, CallOnlyOptions {}

export interface MemberOptions
  extends MemberPlace,
    Omit<EnqueueOptions, 'id' | 'ifExists' | 'dedupe' | 'orderingKey'> {
  /**
   * Set this to `'keep'` to keep an existing member that an earlier try added with the same `name`
   * but a different input. By default that is an error.
   */
  readonly ifExists?: 'keep' | undefined
}

/** The options of a step in a chain. Only the last step can have a `name`, for the whole chain. */
export type StepOptions = Omit<MemberOptions, 'after' | 'runIfFailed'>

export interface JobContext<Transaction = undefined> extends WorkerContext {
  /**
   * The underlying task, with its id, its labels and, for a run of a schedule, its `nominalTime`.
   */
  readonly task: WorkerTask
  /** The transaction of the job's `once` store, or undefined if the job has none. */
  readonly transaction: Transaction
  /**
   * Starts other jobs as children of this job. After the handler has returned, this job stays
   * unfinished until they have finished.
   */
  readonly start: (what: Members | GroupMember) => Promise<void>
  /**
   * The jobs that this job waited for: the members of its group, or the siblings named in `after`.
   */
  readonly awaited: AwaitedJobs
  /** Takes the steps of `run` and `runDigest`. In `runBatch` and `onFailure`, a step fails. */
  readonly step: Steps
}

/** The context of a job's `run` and `runDigest`. It is another name for {@link JobContext}. */
export type RunContext<Transaction = undefined> = JobContext<Transaction>

export interface JobItem<Input> {
  readonly input: Input
  readonly context: JobContext
}

/**
 * Handles a job's final failure. It runs as a separate task, which is retried if it throws. A run
 * that a schedule has skipped has no input, so check `failure.state` before you read the input.
 */
export type FailureHandler<Input> = (
  input: Input,
  failure: JobFailed,
  context: JobContext,
) => unknown

/** Describes one call of a job's handler to a middleware. */
export interface JobCall {
  readonly job: string
  /** Whether the handler is `run`, `runBatch`, `runDigest` or `onFailure`. */
  readonly kind: 'run' | 'batch' | 'digest' | 'failure'
  /** The validated input. For a batch or a digest, it is the list of inputs. */
  readonly input: unknown
  /** The handler's context. For a batch, it is that of the first item. */
  readonly context: JobContext<unknown>
}

/**
 * Runs around every call of a handler, and must call `next` once. It cannot change the result or
 * suppress the handler's error, but an error that it throws replaces either.
 */
export type Middleware = (call: JobCall, next: () => Promise<unknown>) => unknown

/** A job's handlers as they are seen at run time, without their generic types. */
export interface Handlers {
  readonly run?: (input: unknown, context: JobContext<unknown>) => unknown
  readonly runBatch?: (items: readonly JobItem<unknown>[]) => unknown
  readonly runDigest?: (events: unknown, context: JobContext<unknown>) => unknown
  readonly onFailure?: FailureHandler<unknown>
}
