// Options and results of the client's calls.

import type { SchedulerError } from '../base/errors.ts'
import type { Payload } from '../base/field-codecs.ts'
import type {
  Attempt,
  InFlightAttempt,
  MessageInput,
  RetryInput,
  Task,
  TaskFilterOptions,
  TaskState,
  Webhook,
} from '../generated/types.ts'
import type { CallOptions } from './options.ts'
import type { TimeInput } from '../base/wire-values.ts'

/** The result for one task of a batch. It was created unless `error` is set. */
export type BatchResult =
  | {
      readonly taskId: string
      readonly error: undefined
      /** Whether an earlier call with the same request id had already created the task. */
      readonly existing: boolean
      /** The created task. It is set only if the call had `returnTasks`. */
      readonly task: Task | undefined
    }
  | {
      readonly taskId: string
      readonly error: SchedulerError
      readonly existing: false
      readonly task: undefined
    }

export interface BatchCreateOptions extends CallOptions {
  /**
   * Whether to return the created tasks rather than only their ids, which doubles the cost of the
   * call. Defaults to false.
   */
  readonly returnTasks?: boolean
  /**
   * A request id for each task, to use instead of one `requestId` for the call. A task can then be
   * retried safely as part of a different batch.
   */
  readonly requestIds?: readonly string[]
  /**
   * Whether tasks that exceed a quota are retried until the call's deadline. If it is false, they
   * fail immediately. Defaults to true.
   */
  readonly waitForQuota?: boolean
  /**
   * Whether the call waits for up to five seconds before it resolves, if an overloaded cluster asks
   * for that. Turn it off while you hold a lock or a transaction. Defaults to true.
   */
  readonly waitForThrottle?: boolean
}

export interface SubmittedTask {
  readonly taskId: string
  /** Whether an earlier call with the same request id had already created the task. */
  readonly existing: boolean
}

export interface NamespaceOptions extends CallOptions {
  /** The namespace to use for this call. Defaults to the client's namespace. */
  readonly namespace?: string
}

export interface ReadOptions extends NamespaceOptions {
  /**
   * Allows any replica to answer, so the response may be outdated. Defaults to false, which makes
   * the read linearizable.
   */
  readonly stale?: boolean
}

export interface PageOptions extends ReadOptions {
  /** The maximum number of items in a page, from 1 to 1,000. Defaults to 100. */
  readonly pageSize?: number
  /** The `nextPageToken` of the previous page. Omit it to get the first page. */
  readonly pageToken?: string
}

export interface ListTasksOptions extends PageOptions, TaskFilterOptions {
  /**
   * Whether to include each task's payload, metadata, headers and result data. Defaults to false.
   */
  readonly full?: boolean
  /**
   * The sort order. `create_time desc` lists the newest tasks first, and `next_attempt_time` lists
   * waiting tasks by when they are due. By default the order is unspecified.
   */
  readonly orderBy?: 'create_time desc' | 'next_attempt_time'
}

export interface TaskPage {
  readonly tasks: readonly Task[]
  /**
   * The token for the next page, or '' if this is the last page. A page can be short or even empty
   * and still have a next page.
   */
  readonly nextPageToken: string
}

export interface ChangeOptions extends NamespaceOptions {
  /** Applies the change only if the resource still has this etag. */
  readonly etag?: string
}

export interface UpdateTaskOptions extends ChangeOptions {
  /**
   * Gives the task a new idempotency key, so that a receiver processes it even if it has processed
   * an earlier attempt. Defaults to false.
   */
  readonly newIdempotencyKey?: boolean
}

export interface CancelOptions extends ChangeOptions {
  readonly reason?: string
}

/** A changed task, and the attempt that was in flight at the time, if any. */
export interface ChangedTask {
  readonly task: Task
  readonly inFlightAttempt: InFlightAttempt | undefined
}

export interface DeleteScheduleOptions extends NamespaceOptions {
  /** Makes the call succeed even if the schedule does not exist. Defaults to false. */
  readonly allowMissing?: boolean
}

export interface PreviewOptions extends NamespaceOptions {
  /** The maximum number of times to return, from 1 to 1,000. Defaults to 10. */
  readonly count?: number
  /** The start of the previewed period. Defaults to now. */
  readonly from?: TimeInput
  /** The end of the previewed period, exclusive. By default there is no end. */
  readonly until?: TimeInput
}

export interface ForceOption {
  /**
   * Runs the task again even if that is known to be harmful, which is otherwise refused with
   * REPAIR_REFUSED. Its work may be done already, or its job may have compensated. Defaults to false.
   */
  readonly force?: boolean
}

export interface RetryOptions extends ChangeOptions, ForceOption {
  /** The time at which the task runs again. Defaults to now. */
  readonly at?: TimeInput
}

/** A new timeout or retry policy for existing tasks. */
export interface PolicyChange {
  /** Replaces the timeout of an attempt. */
  readonly attemptTimeoutMs?: number
  /** The given fields replace those of each task's retry policy, and the others stay. */
  readonly retry?: RetryInput
}

/** Changes to apply before a dead letter runs again. */
export interface RedriveOptions extends RetryOptions, UpdateTaskOptions, PolicyChange {
  readonly payload?: Payload
  /**
   * The media type of the new payload. By default the task keeps its content type if that suits the
   * new payload, and otherwise the type is derived from the payload.
   */
  readonly contentType?: string
  /** Labels to add to the task. They overwrite existing labels with the same keys. */
  readonly labels?: Readonly<Record<string, string>>
  /** Metadata to add to the task. It overwrites existing entries with the same keys. */
  readonly metadata?: Readonly<Record<string, string>>
  readonly queue?: string
  readonly priority?: number
  readonly webhook?: Webhook | string
  readonly message?: MessageInput
}

export interface DeleteTaskOptions extends ChangeOptions {
  /** Cancels the task first if it has not finished. Defaults to false. */
  readonly force?: boolean
  /** Makes the call succeed even if the task does not exist. Defaults to false. */
  readonly allowMissing?: boolean
}

export interface WaitOptions extends NamespaceOptions {
  /** The states to wait for. By default the call waits for any final state. */
  readonly states?: readonly TaskState[]
  /** How long to wait before rejecting with DEADLINE_EXCEEDED. Defaults to 30,000. */
  readonly timeoutMs?: number
}

export interface DeadLetterOptions extends PageOptions, Omit<TaskFilterOptions, 'states'> {
  /** The queue whose dead letters to list. Defaults to all queues. */
  readonly queue?: string
}

export interface TaskCount {
  readonly count: number
  readonly byState: Readonly<Partial<Record<TaskState, number>>>
  /** Whether counting stopped at a limit, so that the real count may be higher. */
  readonly lowerBound: boolean
}

export interface WatchOptions {
  /** The namespace to watch, or `-` for all namespaces. Defaults to the client's namespace. */
  readonly namespace?: string
  /** The event types to receive, such as `TASK_FAILED`. Defaults to all types. */
  readonly types?: readonly string[]
  /** Restricts the events to tasks that match this label selector, such as `tenant=a`. */
  readonly labelSelector?: string
  /** Restricts the events to tasks in these queues. Defaults to all queues. */
  readonly queues?: readonly string[]
  /** Attaches the task to each event, in its state at the time of sending. Defaults to false. */
  readonly includeTask?: boolean
  /** Resumes the watch after the batch that carried this token. By default the watch starts now. */
  readonly resumeToken?: string
  readonly signal?: AbortSignal
}

/** One message of a watch. A batch without events is a heartbeat. */
export interface EventBatch {
  readonly events: readonly SchedulerEvent[]
  /**
   * The token that resumes the watch after this batch. Store it together with the effects of the
   * events.
   */
  readonly resumeToken: string
}

/** Something that happened to a task, a schedule, a queue or the cluster. */
export interface SchedulerEvent {
  /** The event's unique id. An event that is delivered again has the same id. */
  readonly eventId: string
  /** The type of event, such as `TASK_COMPLETED` or `SCHEDULE_PAUSED`. */
  readonly type: string
  readonly at: Date | undefined
  readonly namespace: string
  /** Human-readable detail; may be empty. */
  readonly message: string
  /** The id of the task that the event is about, or '' for other events. */
  readonly taskId: string
  /** The id of the schedule that the event is about, or that created the task. */
  readonly scheduleId: string
  readonly queueId: string
  readonly shard: number
  /** The task's state after the event. */
  readonly taskState: TaskState | undefined
  /** The attempt that the event is about, if the server still has its record. */
  readonly attempt: Attempt | undefined
  /** The task's current state. It is set only if the watch has `includeTask`. */
  readonly task: Task | undefined
}

/** The options of a bulk redrive or rerun, which leaves out the tasks that it would harm. */
export interface RepairOptions {
  /**
   * Includes the jobs that may have compensated, and the tasks whose unknown outcome receivers have
   * forgotten. A task whose work is done can be forced only by its id. Defaults to false.
   */
  readonly force?: boolean
  /** Keeps `force` from including the jobs that may have compensated. Defaults to false. */
  readonly skipCompensated?: boolean
}
