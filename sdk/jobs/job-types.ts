// What a job is declared and enqueued with, and what its handlers get.

import type { DedupeStore } from '../receiver/store.ts'
import type { WorkerContext, WorkerTask } from '../worker-types.ts'
import type { AwaitedJobs } from './awaited.ts'
import type { Duration } from './durations.ts'
import type { CallOnlyOptions, ScheduleOptions, TaskOptions } from './generated-options.ts'
import type { GroupMember, MemberPlace, Members } from './group.ts'
import type { JobFailed } from './job-failed.ts'

export type { JobCatchup, JobRetry } from './generated-options.ts'

/** How a job is retried, timed and prioritized. The queue supplies whatever is not set. */
export type JobPolicy = Pick<TaskOptions, 'retry' | 'timeout' | 'priority' | 'startDeadline'>

export interface Monthly {
  /** 1 to 31. */
  readonly day: number
  /** As `09:00`. Default: midnight. */
  readonly at?: string | undefined
  /** For months without that day. Required from day 29 on. */
  readonly shortMonths?: 'last-day' | 'skip' | undefined
}

/** When a schedule runs. It needs exactly one of `cron`, `every`, `monthly` and `rrule`. */
export interface When extends ScheduleOptions {
  /** Runs the job on one day of each month. */
  readonly monthly?: Monthly | undefined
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
export interface JobSettings<Given, Input, Transaction>
  extends Omit<TaskOptions, 'concurrencyKey'>,
    When {
  /** Jobs with one key share the `keyLimit` of their queue. */
  readonly concurrencyKey?: string | ((input: Input) => string)
  /** The input of the runs that the job's own schedule creates. */
  readonly scheduleInput?: Given
  /** With `postgresStore`, what `run` writes through `context.transaction` is committed once. */
  readonly once?: DedupeStore<Transaction>
}

/** The options of one call. They override the job's, except that labels are merged. */
export interface EnqueueOptions extends TaskOptions, CallOnlyOptions {}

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
