// What a job is declared and enqueued with, and what its handlers get.

import type { Catchup, RetryInput, TaskInput } from '../generated/types.ts'
import type { DedupeStore } from '../receiver/store.ts'
import type { TimeInput } from '../wire-values.ts'
import type { WorkerContext, WorkerTask } from '../worker-types.ts'
import type { AwaitedJobs } from './awaited.ts'
import type { Duration } from './durations.ts'
import type { GroupMember, MemberPlace, Members } from './group.ts'
import type { JobFailed } from './job-failed.ts'

/** Either `after`, or a backoff that grows. What is not given is the queue's. */
export interface JobRetry extends Pick<RetryInput, 'backoffMultiplier' | 'jitter'> {
  /** The wait before each retry. After the last the job has failed. */
  readonly after?: readonly Duration[] | undefined
  /** With the first. */
  readonly attempts?: number | undefined
  readonly minBackoff?: Duration | undefined
  readonly maxBackoff?: Duration | undefined
  /** No retry starts later than this after the first attempt. */
  readonly maxAge?: Duration | undefined
}

/** What is not given is the queue's. */
export interface JobPolicy {
  readonly retry?: JobRetry | undefined
  /** Of one attempt. */
  readonly timeout?: Duration | undefined
  readonly priority?: number | undefined
  /** A job that has not started this long after it was due expires. */
  readonly startDeadline?: Duration | undefined
}

export interface Monthly {
  /** 1 to 31. */
  readonly day: number
  /** As `09:00`. Default: midnight. */
  readonly at?: string | undefined
  /** For months without that day. Required from day 29 on. */
  readonly shortMonths?: 'last-day' | 'skip' | undefined
}

/** One of `cron`, `every` and `monthly`, and how to keep it. */
export interface When {
  readonly cron?: string | undefined
  readonly every?: Duration | undefined
  readonly monthly?: Monthly | undefined
  /** As `Europe/Berlin`. Default UTC. */
  readonly timeZone?: string | undefined
  readonly startTime?: TimeInput | undefined
  readonly endTime?: TimeInput | undefined
  /** If the run before has not ended. Default `skip`. */
  readonly overlap?:
    | 'skip'
    | 'buffer-one'
    | 'buffer-all'
    | 'cancel-other'
    | 'terminate-other'
    | 'allow-all'
    | undefined
  /** For runs that were missed while the cluster was down. */
  readonly catchup?: Lowercase<NonNullable<Catchup['mode']>> | undefined
}

export interface JobScheduleOptions extends When {
  /** Of the schedule and of its runs. */
  readonly labels?: Readonly<Record<string, string>> | undefined
}

export interface JobBatch {
  /** The most jobs in one call. The worker's `concurrency` has to be at least this. */
  readonly size: number
  /** How long the first waits for more. It counts towards the timeout. */
  readonly wait: Duration
}

/** The server collects the inputs, and they arrive as one job. */
export interface JobDigest<Input, Wait = Duration> {
  /** Events with one key are collected together. Default: all of the job. */
  readonly key?: (event: Input) => string
  /** How long the first event waits for more. */
  readonly wait: Wait
  /** With this many events, up to 1,000, the digest runs at once. */
  readonly max?: number
}

/** All of a declaration but its schemas and handlers. `Given` is what producers give. */
export interface JobSettings<Given, Input, Transaction> extends JobPolicy, When {
  /** Default: `default`. */
  readonly queue?: string
  /** Never repeats an attempt whose outcome is unknown, as after a crash. */
  readonly atMostOnce?: boolean
  /** Jobs with one key share the `keyLimit` of their queue. */
  readonly concurrencyKey?: string | ((input: Input) => string)
  /** The input of the runs that `cron`, `every` or `monthly` makes. */
  readonly scheduleInput?: Given
  /** With `postgresStore`, what `run` writes through `context.transaction` is committed once. */
  readonly once?: DedupeStore<Transaction>
}

type OptionsOfTask = Pick<
  TaskInput,
  'metadata' | 'dedupe' | 'orderingKey' | 'concurrencyKey' | 'fairness' | 'jitter' | 'callbacks'
>

/** A policy that is given here replaces the job's. */
export interface EnqueueOptions extends JobPolicy, OptionsOfTask {
  /** A natural id, such as `trial-42`. Default: a new one. */
  readonly id?: string | undefined
  /** If the id is taken. Default: the error `TASK_EXISTS`. */
  readonly ifExists?: 'keep' | 'replace' | undefined
  readonly in?: Duration | undefined
  readonly at?: TimeInput | undefined
  readonly labels?: Readonly<Record<string, string>> | undefined
  /** How long the task and its result are kept after the end. */
  readonly retention?: Duration | undefined
}

export interface MemberOptions
  extends MemberPlace,
    Omit<EnqueueOptions, 'id' | 'ifExists' | 'dedupe' | 'orderingKey'> {
  /** If an earlier try has added its `name` with another input. Default: an error. */
  readonly ifExists?: 'keep' | undefined
}

export interface JobContext<Transaction = undefined> extends WorkerContext {
  /** With its id, labels and, for a run of a schedule, `nominalTime`. */
  readonly task: WorkerTask
  /** Of the store in `once`. */
  readonly transaction: Transaction
  /** Starts other jobs now. After its handler has returned, this one lasts until they are over. */
  readonly start: (what: Members | GroupMember) => Promise<void>
  /** The members of its group, or those that it runs `after`. */
  readonly awaited: AwaitedJobs
}

export interface JobItem<Input> {
  readonly input: Input
  readonly context: JobContext
}

/** Runs as a task of its own, which is retried like any other if it throws. */
export type FailureHandler<Input> = (
  input: Input,
  failure: JobFailed,
  context: JobContext,
) => unknown

/** A declaration at run time, when its types are gone. */
export interface Handlers {
  readonly run?: (input: unknown, context: JobContext<unknown>) => unknown
  readonly runBatch?: (items: readonly JobItem<unknown>[]) => unknown
  readonly runDigest?: (events: unknown, context: JobContext<unknown>) => unknown
  readonly onFailure?: FailureHandler<unknown>
}
