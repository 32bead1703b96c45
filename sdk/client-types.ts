// Options and results of the client's calls.

import type { SchedulerError } from './errors.ts'
import type { Payload } from './field-codecs.ts'
import type {
  Attempt,
  InFlightAttempt,
  MessageInput,
  Task,
  TaskFilterOptions,
  TaskState,
  Webhook,
} from './generated/types.ts'
import type { CallOptions } from './options.ts'
import type { TimeInput } from './wire-values.ts'

/** The result for one task of a batch. It was created unless `error` is set. */
export type BatchResult =
  | {
      readonly taskId: string
      readonly error: undefined
      /** An earlier attempt with the same request id had already created the task. */
      readonly existing: boolean
      /** Only with `returnTasks`. */
      readonly task: Task | undefined
    }
  | {
      readonly taskId: string
      readonly error: SchedulerError
      readonly existing: false
      readonly task: undefined
    }

export interface BatchCreateOptions extends CallOptions {
  /** Returns whole tasks instead of ids, at twice the cost. Default false. */
  readonly returnTasks?: boolean
  /** One for each task, instead of `requestId`: a task may then be repeated in any other batch. */
  readonly requestIds?: readonly string[]
  /** With false, tasks that exceed a quota fail at once. Default: retried until the deadline. */
  readonly waitForQuota?: boolean
}

export interface SubmittedTask {
  readonly taskId: string
  /** An earlier attempt with the same request id had already created the task. */
  readonly existing: boolean
}

export interface NamespaceOptions extends CallOptions {
  /** Default: the client's. */
  readonly namespace?: string
}

export interface ReadOptions extends NamespaceOptions {
  /** Allows a possibly outdated response from any replica. Default false: linearizable. */
  readonly stale?: boolean
}

export interface PageOptions extends ReadOptions {
  /** 1 to 1,000. Default 100. */
  readonly pageSize?: number
  /** The `nextPageToken` of the previous page. */
  readonly pageToken?: string
}

export interface ListTasksOptions extends PageOptions, TaskFilterOptions {
  /** With payload, metadata, headers and result data. Default false. */
  readonly full?: boolean
  /** The newest first, or waiting tasks by their next attempt. Default: no order. */
  readonly orderBy?: 'create_time desc' | 'next_attempt_time'
}

export interface TaskPage {
  readonly tasks: readonly Task[]
  /** Empty: there are no more. A page may be short, even empty, and still have a next one. */
  readonly nextPageToken: string
}

export interface ChangeOptions extends NamespaceOptions {
  /** Applies the change only if the resource still has this etag. */
  readonly etag?: string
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
  /** Succeeds even if the schedule does not exist. Default false. */
  readonly allowMissing?: boolean
}

export interface PreviewOptions extends NamespaceOptions {
  /** 1 to 1,000. Default 10. */
  readonly count?: number
  /** Default: now. */
  readonly from?: TimeInput
  /** Excluded. Default: none. */
  readonly until?: TimeInput
}

export interface RetryOptions extends ChangeOptions {
  /** Default: now. */
  readonly at?: TimeInput
}

/** Changes to apply before a dead letter runs again. */
export interface RedriveOptions extends RetryOptions {
  readonly payload?: Payload
  /** Default: the task's if it fits the new payload, or else that of the payload. */
  readonly contentType?: string
  /** Merged into the task's labels, overwriting equal keys. */
  readonly labels?: Readonly<Record<string, string>>
  /** Merged into the task's metadata, overwriting equal keys. */
  readonly metadata?: Readonly<Record<string, string>>
  readonly queue?: string
  readonly priority?: number
  readonly webhook?: Webhook | string
  readonly message?: MessageInput
}

export interface DeleteTaskOptions extends ChangeOptions {
  /** Cancels the task first if it has not ended. Default false. */
  readonly force?: boolean
  /** Succeeds even if the task does not exist. Default false. */
  readonly allowMissing?: boolean
}

export interface WaitOptions extends NamespaceOptions {
  /** Default: any terminal state. */
  readonly states?: readonly TaskState[]
  /** Default 30,000. */
  readonly timeoutMs?: number
}

export interface DeadLetterOptions extends PageOptions, Omit<TaskFilterOptions, 'states'> {
  /** Default: all queues. */
  readonly queue?: string
}

export interface TaskCount {
  readonly count: number
  readonly byState: Readonly<Partial<Record<TaskState, number>>>
  /** Counting stopped at a limit, so the real count may be higher. */
  readonly lowerBound: boolean
}

export interface WatchOptions {
  /** `-`: all. Default: the client's. */
  readonly namespace?: string
  /** Only these, such as `TASK_FAILED`. Default: all. */
  readonly types?: readonly string[]
  /** Only events of tasks with these labels, such as `tenant=a`. */
  readonly labelSelector?: string
  /** Only events of tasks in these queues. */
  readonly queues?: readonly string[]
  /** Attaches the task, in its state when the event is sent. Default false. */
  readonly includeTask?: boolean
  /** Resumes after the batch that carried this token. Default: starts now. */
  readonly resumeToken?: string
  readonly signal?: AbortSignal
}

/** One message of a watch. A batch without events is a heartbeat. */
export interface EventBatch {
  readonly events: readonly SchedulerEvent[]
  /** Store it together with the effects of the events, to resume the watch after them. */
  readonly resumeToken: string
}

/** Something that happened to a task, a schedule, a queue or the cluster. */
export interface SchedulerEvent {
  /** Unique per event; a redelivery has the same id. */
  readonly eventId: string
  /** `TASK_COMPLETED`, `SCHEDULE_PAUSED`, … */
  readonly type: string
  readonly at: Date | undefined
  readonly namespace: string
  /** Human-readable detail; may be empty. */
  readonly message: string
  /** Empty unless the event concerns a task. */
  readonly taskId: string
  /** The schedule, or the one that made the task. */
  readonly scheduleId: string
  readonly queueId: string
  readonly shard: number
  /** The task's state after the event. */
  readonly taskState: TaskState | undefined
  /** The attempt concerned, while it is retained. */
  readonly attempt: Attempt | undefined
  /** The task as it is now; only with `includeTask`. */
  readonly task: Task | undefined
}
