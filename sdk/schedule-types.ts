// The options and results of the calls on schedules. Times are Dates, durations are milliseconds.

import type { ChangeOptions, NamespaceOptions, RedriveOptions } from './client-types.ts'
import type { SchedulerError } from './errors.ts'
import type {
  OverlapPolicy,
  ScheduleCallbackInput,
  ScheduleFields,
  ScheduleFilterOptions,
  ScheduleInput,
  SkipReason,
  Task,
  Webhook,
} from './generated/types.ts'
import type { TimeInput } from './wire-values.ts'

export interface Schedule extends ScheduleFields {
  /** As in `task`. */
  readonly webhook: Task['webhook']
  readonly message: Task['message']
  /** As in `stats`. */
  readonly runCount: number
}

/** The definition of a schedule's tasks: a task with a target but no time. */
export type TaskTemplate = ScheduleInput['task']

/** Notifies a webhook about a schedule's runs. The notification is a task of its own. */
export interface ScheduleCallback extends ScheduleCallbackInput {
  readonly webhook: Webhook | string
}

/** Overrides of the task template for a manual or backfilled run. */
export type RunOverrides = Pick<
  RedriveOptions,
  'payload' | 'contentType' | 'labels' | 'metadata' | 'queue' | 'priority' | 'webhook' | 'message'
>

/** One occurrence: a task that was made, or one that did not run. */
export interface Occurrence {
  readonly taskId: string
  readonly nominalTime: Date
  readonly state: Task['state']
  /** SKIPPED: why. */
  readonly skipReason: SkipReason | undefined
  readonly triggerSource: string
  /** Missed occurrences that it stands for. */
  readonly missedCount: number
  readonly endTime: Date | undefined
}

export interface SchedulePage {
  readonly schedules: readonly Schedule[]
  /** Empty: there are no more. */
  readonly nextPageToken: string
}

export interface PauseOptions extends ChangeOptions {
  readonly reason?: string
  /** Resumes automatically at this time. Default: never. */
  readonly until?: TimeInput
}

export interface ResumeOptions extends ChangeOptions {
  /** Treats the occurrences during the pause as missed, so that the catch-up policy applies. */
  readonly catchUp?: boolean
  /** A dry run: only counts the occurrences that would be released. */
  readonly validateOnly?: boolean
}

export interface Resumed {
  readonly schedule: Schedule
  /** Occurrences that run as a result of resuming. */
  readonly releasedCount: number
}

export interface TriggerOptions extends NamespaceOptions, RunOverrides {
  /** Default: the schedule's. */
  readonly overlap?: OverlapPolicy
  /** Default: now. */
  readonly nominalTime?: TimeInput
}

export interface BackfillOptions extends NamespaceOptions, RunOverrides {
  /** First nominal time, included. */
  readonly from: TimeInput
  /** Last nominal time, excluded; not in the future. */
  readonly until: TimeInput
  /** Default: the schedule's. */
  readonly overlap?: OverlapPolicy
  /** Tasks made per second. Default 10. */
  readonly perSecond?: number
  /** Only counts. */
  readonly dryRun?: boolean
  /** If more occurrences match, none is created. Default 10,000. */
  readonly maxAffected?: number
  readonly newestFirst?: boolean
}

export interface BulkScheduleOptions extends NamespaceOptions {
  /** Only counts; the returned operation has the count. */
  readonly dryRun?: boolean
  /** If more match, nothing is changed. Default: unlimited. */
  readonly maxAffected?: number
  /** Changes per second. Default: unlimited. */
  readonly perSecond?: number
  /** A human-readable reason, stored with each changed resource. */
  readonly reason?: string
}

export interface ScheduleCount {
  readonly count: number
  readonly activeCount: number
  readonly pausedCount: number
}

export interface UpdateScheduleOptions extends ChangeOptions {
  /** Creates the schedule if it does not exist; the changes must then include `task`. */
  readonly allowMissing?: boolean
  /** Also applies the new template to the schedule's pending tasks. */
  readonly updatePendingTasks?: boolean
}

export interface OccurrenceOptions extends NamespaceOptions {
  readonly states?: readonly Task['state'][]
  /** Nominal times from this one on. */
  readonly from?: TimeInput
  /** Nominal times before this one. */
  readonly until?: TimeInput
  readonly pageSize?: number
}

export interface ListSchedulesOptions extends NamespaceOptions, ScheduleFilterOptions {
  /** `schedule_id`, `create_time`, `update_time` or `next_run_time`; append ` desc` to reverse. */
  readonly orderBy?: string
  readonly pageSize?: number
  readonly pageToken?: string
}

/** The result for one schedule of a batch. It was created unless `error` is set. */
export interface ScheduleBatchResult {
  readonly scheduleId: string
  /** It was there before: by the same request id, or equal under `allowExisting`. */
  readonly existing: boolean
  readonly error: SchedulerError | undefined
}
