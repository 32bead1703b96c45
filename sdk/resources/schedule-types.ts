// The options and results of the calls on schedules. Times are Dates, durations are milliseconds.

import type { ChangeOptions, NamespaceOptions, RedriveOptions } from '../calls/client-types.ts'
import type { SchedulerError } from '../base/errors.ts'
import type {
  AttemptError,
  OverlapPolicy,
  ScheduleCallbackInput,
  ScheduleFields,
  ScheduleFilterOptions,
  ScheduleInput,
  SkipReason,
  Task,
  Webhook,
} from '../generated/types.ts'
import type { TimeInput } from '../base/wire-values.ts'

export interface Schedule extends ScheduleFields {
  /** A shorthand for `task.webhook`. */
  readonly webhook: Task['webhook']
  readonly message: Task['message']
  /** A shorthand for `stats.runCount`. */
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

/** One of the times at which a schedule was due. It either became a task or was skipped. */
export interface Occurrence {
  readonly taskId: string
  readonly nominalTime: Date
  readonly state: Task['state']
  /** The reason why the occurrence did not run, if its state is SKIPPED. */
  readonly skipReason: SkipReason | undefined
  readonly triggerSource: string
  /** The number of missed occurrences that this record also represents. */
  readonly missedCount: number
  /** The first of those missed occurrences. */
  readonly firstMissedTime?: Date | undefined
  readonly endTime: Date | undefined
  readonly attemptCount?: number
  /** The error of the last attempt, if that failed. A `remembered` run's error has no message. */
  readonly lastError?: AttemptError | undefined
  /** The reason of the pause that skipped the occurrence, if one was given. */
  readonly pauseReason?: string | undefined
  /** True if this is only the outcome, because the task's record is gone or a rerun has completed. */
  readonly remembered?: boolean
}

export interface SchedulePage {
  readonly schedules: readonly Schedule[]
  /** The token for the next page, or '' if this is the last page. */
  readonly nextPageToken: string
}

export interface PauseOptions extends ChangeOptions {
  readonly reason?: string
  /** The time at which the pause ends automatically. By default it lasts until you resume. */
  readonly until?: TimeInput
}

export interface ResumeOptions extends ChangeOptions {
  /**
   * Treats the occurrences during the pause as missed, so that the catch-up policy applies to them.
   * Defaults to false.
   */
  readonly catchUp?: boolean
  /** Only counts the occurrences that would run, without resuming. Defaults to false. */
  readonly validateOnly?: boolean
}

export interface Resumed {
  readonly schedule: Schedule
  /** The number of occurrences that run as a result of resuming. */
  readonly releasedCount: number
}

export interface TriggerOptions extends NamespaceOptions, RunOverrides {
  /** The overlap policy for this run. Defaults to the schedule's policy. */
  readonly overlap?: OverlapPolicy
  /** The scheduled time that the run is recorded for. Defaults to now. */
  readonly nominalTime?: TimeInput
}

export interface BackfillOptions extends NamespaceOptions, RunOverrides {
  /** The start of the period to backfill, inclusive. */
  readonly from: TimeInput
  /** The end of the period to backfill, exclusive. It must not be in the future. */
  readonly until: TimeInput
  /**
   * The overlap policy for the backfilled runs. The default skips none of them: it is `BUFFER_ALL`,
   * unless the schedule has `ALLOW_ALL`.
   */
  readonly overlap?: OverlapPolicy
  /** The maximum number of tasks to create per second. Defaults to 10. */
  readonly perSecond?: number
  /** Only counts the occurrences that would run. Defaults to false. */
  readonly dryRun?: boolean
  /**
   * A safety limit. If more occurrences than this would run, none does. Defaults to
   * 10,000.
   */
  readonly maxAffected?: number
  readonly newestFirst?: boolean
  /**
   * Also runs the times that have no record, although they may have run before. Those that are
   * known to have run are still left out. Defaults to false.
   */
  readonly force?: boolean
}

export interface BulkScheduleOptions extends NamespaceOptions {
  /**
   * Only counts the matches, without changing them. The returned operation has the count. Defaults
   * to false.
   */
  readonly dryRun?: boolean
  /**
   * A safety limit. If more items than this match, nothing is changed. By default there is no
   * limit.
   */
  readonly maxAffected?: number
  /**
   * The maximum number of changes per second. By default there is no limit, except for redrives,
   * which default to 10.
   */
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
  /**
   * Creates the schedule if it does not exist. The changes must then include `task`. Defaults to
   * false.
   */
  readonly allowMissing?: boolean
  /** Also applies the new template to the schedule's pending tasks. Defaults to false. */
  readonly updatePendingTasks?: boolean
}

export interface OccurrenceOptions extends NamespaceOptions {
  readonly states?: readonly Task['state'][]
  /** Lists only the occurrences that were scheduled at or after this time. */
  readonly from?: TimeInput
  /** Lists only the occurrences that were scheduled before this time. */
  readonly until?: TimeInput
  readonly pageSize?: number
}

export interface ExplainScheduleOptions extends NamespaceOptions {
  /**
   * Asks why the schedule did or did not run at a time, on a day such as `'2027-03-03'`, or in a
   * month such as `'2027-03'`.
   */
  readonly at?: TimeInput
  /** The time zone of that day or month. Defaults to the schedule's. */
  readonly timeZone?: string
  /** How far ahead to look for special days to report. Defaults to 366 days. */
  readonly horizonMs?: number
}

export interface ListSchedulesOptions extends NamespaceOptions, ScheduleFilterOptions {
  /**
   * The field to sort by: `schedule_id`, `create_time`, `update_time` or `next_run_time`. Append `
   * desc` to reverse the order.
   */
  readonly orderBy?: string
  readonly pageSize?: number
  readonly pageToken?: string
}

/** The result for one schedule of a batch. It was created unless `error` is set. */
export interface ScheduleBatchResult {
  readonly scheduleId: string
  /**
   * Whether the schedule already existed, either from a call with the same request id, or as an
   * identical schedule with `allowExisting`.
   */
  readonly existing: boolean
  readonly error: SchedulerError | undefined
}
