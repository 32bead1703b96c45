// Defines the calls to a shard. local-shard.ts and shard-queries.ts implement them.

import type { CommandFields } from '#engine/shard/codec/command-codec'
import type { DeadCursor, DeadLetterQuery } from '#engine/shard/query/dead-letters'
import type { FailureGroups, FailureQuery } from '#engine/shard/query/failure-groups'
import type { CountedJobs, JobCountQuery } from '#engine/shard/query/job-counts'
import type { NewestQuery, NewestTasks } from '#engine/shard/query/newest-tasks'
import type { FoundSchedules, ScheduleSearch } from '#engine/shard/query/schedule-index'
import type { CountedTasks, TaskCountQuery } from '#engine/shard/query/task-counts'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import type { Usage, UsageQuery } from '#engine/shard/query/usage'
import type { EventsRequest, FoundEvents } from '#engine/shard/read-events'
import type { TaskWait } from '#engine/shard/task-waits'
import type { Outcome, RememberedOutcomes, ScheduleRecord, TaskRecord } from '#machine'
import type { ForecastQuery, ShardForecast } from './forecast/shard-forecast.ts'
import type { LimitCalls } from '#engine/dispatch/limits/shard-limits'
import type { ReceiverStats } from '#engine/dispatch/admissions/receiver-stats'
import type { QueueKeys, QueueKeysQuery } from '#engine/shard/stats/queue-keys'
import type { QueueStatsQuery, ShardQueueStats } from './reports/queue-stats.ts'
import type { RerunChildrenPage, RerunChildrenRequest } from '#engine/shard/stats/rerun-children'
import type { RetainedRequest, RetainedTasks } from '#engine/shard/stats/retained-tasks'
import type { ConditionsQuery, ShardConditions } from './reports/shard-conditions.ts'
import type { WaitReason } from './reports/wait-reason.ts'
import type { StealAnswer, StealRequest } from '#engine/dispatch/executors/steal-calls'
import type {
  AwaitWorkAnswer,
  AwaitWorkRequest,
  LeaseWorkAnswer,
  LeaseWorkRequest,
  TouchWorkAnswer,
  TouchWorkRequest,
} from '#engine/dispatch/workers/work-calls'

export interface Call<Request, Answer> {
  readonly request: Request
  readonly answer: Answer
}

/** Every call to a shard's leader. The property names of requests and answers are a wire format. */
export interface ShardCalls extends LimitCalls {
  write: Call<WriteRequest, WriteAnswer>
  read: Call<ReadRequest, WriteAnswer>
  list: Call<ListRequest, ListAnswer>
  count: Call<TaskCountQuery & Consistency, CountedTasks>
  deadLetters: Call<DeadLetterQuery & Consistency, DeadLetterAnswer>
  newest: Call<NewestQuery & Consistency, NewestTasks & { readonly clockMs: number }>
  failures: Call<FailureQuery & Consistency, FailureGroups>
  jobs: Call<JobCountQuery & Consistency, CountedJobs>
  schedules: Call<ScheduleSearch & Consistency, FoundSchedules & { readonly clockMs: number }>
  receivers: Call<{ readonly namespace: string }, { readonly receivers: readonly ReceiverStats[] }>
  queueStats: Call<QueueStatsQuery & Consistency, ShardQueueStats>
  queueKeys: Call<QueueKeysQuery & Consistency, QueueKeys>
  usage: Call<UsageQuery & Consistency, Usage>
  /** Collects the data for the list of problems and for notification rules. */
  conditions: Call<ConditionsQuery, ShardConditions>
  /** Finds finished tasks for the background job that limits their number. */
  retained: Call<RetainedRequest, RetainedTasks>
  /** Finds the dead letters whose work a rerun of their parent may have done. */
  rerunChildren: Call<RerunChildrenRequest, RerunChildrenPage>
  forecast: Call<ForecastQuery, ShardForecast>
  events: Call<EventsRequest, EventsAnswer>
  awaitWork: Call<AwaitWorkRequest, AwaitWorkAnswer>
  leaseWork: Call<LeaseWorkRequest, LeaseWorkAnswer>
  touchWork: Call<TouchWorkRequest, TouchWorkAnswer>
  steal: Call<StealRequest, StealAnswer>
}

export type ShardCallName = keyof ShardCalls
export type RequestOf<N extends ShardCallName> = ShardCalls[N]['request']
export type AnswerOf<N extends ShardCallName> = ShardCalls[N]['answer']
export type ShardHandlers = {
  readonly [N in ShardCallName]: (request: RequestOf<N>, timeoutMs: number) => Promise<AnswerOf<N>>
}

export interface Consistency {
  /** If true, the replica answers from its current state. Otherwise the read is linearizable. */
  readonly stale: boolean
}

export interface WriteRequest {
  readonly commands: readonly CommandFields[]
  /** The estimated size of the encoded commands. */
  readonly bytes: number
  /** Keys of tasks to return as they are after the write. */
  readonly returnTasks: readonly string[]
  readonly returnSchedules: readonly string[]
}

export interface WriteAnswer {
  readonly outcomes: readonly Outcome[]
  readonly tasks: readonly (TaskRecord | undefined)[]
  readonly schedules: readonly (ScheduleRecord | undefined)[]
  /** The shard's replicated clock at the response. It decides which of the tasks are READY. */
  readonly clockMs: number
  /** An overloaded leader asks producers to wait this long for each created task (PEAK-6). */
  readonly throttleMsPerTask?: number
  /** The router sets this if an earlier try of the write may have been applied. */
  readonly isResent?: boolean
  /** Whether each of a read's `dedupeKeys` is still reserved, even if its task is gone. */
  readonly areReserved?: readonly boolean[]
  /** The reason why each task waits. It is set only for a read on the leader. */
  readonly holds?: readonly (WaitReason | undefined)[]
  /** Whether each task waits for memory. */
  readonly lackMemory?: readonly boolean[]
  /** Whether each task waits for other hosts' handshakes. */
  readonly awaitHandshakes?: readonly boolean[]
  /** Answers a read's `outcomesOf`. It is absent below feature level 17, or without the schedule. */
  readonly remembered?: RememberedOutcomes
}

export interface ReadRequest extends Consistency {
  readonly tasks: readonly string[]
  readonly schedules: readonly string[]
  /** Delays the response until a task reaches one of the given states, is gone, or time is up. */
  readonly wait?: TaskWait
  /** If true, `holds` includes details that cost further reads. */
  readonly explains?: boolean
  /** Also returns the tasks that hold these dedupe keys, after the other tasks. */
  readonly dedupeKeys?: readonly string[]
  /** Also returns the outcomes that the schedule with this key remembers. */
  readonly outcomesOf?: string
}

export interface DeadLetterAnswer {
  readonly tasks: readonly TaskRecord[]
  readonly next: DeadCursor | undefined
  readonly clockMs: number
}

export interface ListRequest extends Consistency {
  /** What to list. `occurrence` lists those of the filter's schedule, the newest first. */
  readonly kind: 'task' | 'schedule' | 'occurrence'
  /** For schedules, '' means all namespaces; `afterId` then includes the namespace. */
  readonly namespace: string
  /**
   * The page starts after this id, or at the beginning if it is ''. For occurrences it is a nominal
   * time, and the page has earlier ones.
   */
  readonly afterId: string
  /** The maximum number of records to examine, matching or not. It limits the work of one call. */
  readonly scanMax: number
  readonly limit: number
  /**
   * The approximate size limit for the tasks; the last one may exceed it. The default fills one
   * message.
   */
  readonly bytesMax?: number
  /** The conditions that listed tasks must meet. Schedules are not filtered. */
  readonly filter: TaskFilter
  /** If true, a page of occurrences comes with all outcomes that their schedule remembers. */
  readonly withOutcomes?: boolean
}

export interface ListAnswer {
  readonly tasks: readonly TaskRecord[]
  readonly schedules: readonly ScheduleRecord[]
  /** Where the next page starts, or undefined if this is the last page. */
  readonly nextAfterId: string | undefined
  /** The number of tasks read, matching or not. */
  readonly scanned?: number
  /** Answers `withOutcomes`. It is absent below feature level 17, or without the schedule. */
  readonly remembered?: RememberedOutcomes
  readonly clockMs: number
}

export interface EventsAnswer extends FoundEvents {
  /** The current record of each event's task, in order; undefined if there is none. */
  readonly tasks: readonly (TaskRecord | undefined)[]
  readonly clockMs: number
}
