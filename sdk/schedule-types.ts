// The SDK's types for schedules. Times are Dates, durations are milliseconds.

import type { ChangeOptions, NamespaceOptions, RedriveOptions } from './client-types.ts'
import type { Explanation, SkipReason, Task, TaskChanges, Webhook } from './task-types.ts'
import type { ResourceFields, TimeInput } from './wire-values.ts'

/** A fixed period. */
export interface Interval {
  readonly everyMs: number
  /** Counts from 1970 (`EPOCH`, the default), the schedule's start, or the previous run's end. */
  readonly anchor?: 'EPOCH' | 'START' | 'COMPLETION'
  /** Added to every time; less than `everyMs`. */
  readonly phaseMs?: number
}

/** How the days of a calendar of the namespace are used. */
export interface CalendarUse {
  readonly calendarId: string
  /**
   * `EXCLUDE` (the default) skips the calendar's days, `ONLY` skips all others, and `NEXT_DAY`
   * moves a run to the same time on the next day outside the calendar.
   */
  readonly mode?: 'EXCLUDE' | 'ONLY' | 'NEXT_DAY'
}

/** When a schedule runs: the union of all listed times, minus the exclusions. */
export interface ScheduleTimes {
  /** 5 fields, 6 with seconds first, 7 with the year last, or an alias such as `@hourly`. */
  readonly cron?: string | readonly string[]
  readonly intervals?: readonly Interval[]
  /** RFC 5545 rules of days and larger, such as `FREQ=MONTHLY;BYDAY=-1FR;BYHOUR=9;BYMINUTE=0`. */
  readonly rrules?: string | readonly string[]
  readonly calendars?: readonly CalendarUse[]
  readonly times?: readonly TimeInput[]
  readonly excludeCron?: string | readonly string[]
  readonly excludeTimes?: readonly TimeInput[]
  /** First possible time. Default: the creation. */
  readonly startTime?: TimeInput
  /** Last possible time, included. Default: none. */
  readonly endTime?: TimeInput
  /** IANA name. Default `UTC`. */
  readonly timeZone?: string
  /** For local times that do not exist. Default `SHIFT_FORWARD`. */
  readonly dstGapPolicy?: 'SHIFT_FORWARD' | 'SKIP'
  /** For local times that exist twice. Default `FIRST`. */
  readonly dstOverlapPolicy?: 'FIRST' | 'LAST' | 'BOTH'
}

/** The definition of a schedule's tasks: a task with a target but no time. */
export type TaskTemplate = Omit<TaskChanges, 'at' | 'delayMs' | 'retentionMs'>

/** How an occurrence is handled while earlier runs are unfinished. */
export type OverlapPolicy =
  /** The occurrence is SKIPPED. */
  | 'SKIP'
  /** The newest one waits, others are SKIPPED. */
  | 'BUFFER_ONE'
  /** All wait, up to `bufferLimit`. */
  | 'BUFFER_ALL'
  /** The oldest run gets no further attempt; the occurrence starts when that run ends. */
  | 'CANCEL_OTHER'
  /** The oldest run is ended at once. */
  | 'TERMINATE_OTHER'
  /** The occurrence runs concurrently. */
  | 'ALLOW_ALL'

/** How occurrences are handled that were missed through downtime or overload. */
export interface Catchup {
  /** Runs none of them, only the newest, or all. Default `ONCE`. */
  readonly mode?: 'SKIP' | 'ONCE' | 'ALL'
  /** Missed longer ago than this: SKIPPED. Default one day. */
  readonly windowMs?: number
  /** With `ALL`, at most this many of the newest run. Default 100. */
  readonly maxRuns?: number
  /** A delay up to this does not count as a miss. Default one minute. */
  readonly graceMs?: number
}

/** Notifies a webhook about a schedule's runs. The notification is a task of its own. */
export interface ScheduleCallback {
  /** Fires after `consecutiveFailures` FAILED runs in a row, or on the next success. */
  readonly events: readonly ('CONSECUTIVE_FAILURES' | 'RECOVERY')[]
  /** 2 to 1,000. */
  readonly consecutiveFailures: number
  readonly webhook: Webhook | string
  /** With the run's payload and result. Default false. */
  readonly includePayload?: boolean
}

/** The settings of a schedule; all can be updated. */
export interface ScheduleSettings extends ScheduleTimes {
  readonly description?: string
  /** Inherited by the schedule's tasks. */
  readonly labels?: Readonly<Record<string, string>>
  readonly metadata?: Readonly<Record<string, string>>
  readonly task?: TaskTemplate
  /** Default `SKIP`. */
  readonly overlap?: OverlapPolicy
  /** The overlap policy applies once this many runs are active. Default 1. */
  readonly maxConcurrentRuns?: number
  /** Occurrences that `BUFFER_ALL` keeps waiting. Default 1000. */
  readonly bufferLimit?: number
  readonly catchup?: Catchup
  /** Moves each run later within a window of this length; the nominal time stays. */
  readonly jitterMs?: number
  /** `STABLE`, the default, uses the same offset every time. */
  readonly jitterMode?: 'STABLE' | 'RANDOM'
  /** The schedule ends after this many runs; manual runs do not count. */
  readonly maxRuns?: number
  /** Pauses after this many consecutive failures, and tries again `resumeAfterMs` later. */
  readonly pauseAfterFailures?: number
  readonly resumeAfterMs?: number
  /** Deletes the schedule this long after it and its last run have ended. */
  readonly deleteAfterMs?: number
  /** How long its finished tasks are retained. */
  readonly retentionMs?: number
  /** At most 8. Callbacks for individual runs belong in `task.callbacks`. */
  readonly callbacks?: readonly ScheduleCallback[]
}

export interface ScheduleInput extends ScheduleSettings {
  /** 1 to 160 of `[A-Za-z0-9_.:~-]`. Default: a new one. */
  readonly scheduleId?: string
  /** Default: the client's. */
  readonly namespace?: string
  readonly task: TaskTemplate
  /** Creates the schedule PAUSED, with this reason. */
  readonly pausedFor?: string
}

export type ScheduleState = 'ACTIVE' | 'PAUSED' | 'COMPLETED'

/** What a schedule gives its tasks. Lists leave payload, metadata and headers empty. */
export type TemplateOfSchedule = Pick<
  Task,
  | 'queue'
  | 'webhook'
  | 'message'
  | 'worker'
  | 'payload'
  | 'contentType'
  | 'priority'
  | 'labels'
  | 'metadata'
  | 'retry'
  | 'startDeadlineMs'
  | 'attemptTimeoutMs'
  | 'deliveryGuarantee'
  | 'concurrencyKey'
  | 'fairness'
>

export interface Schedule extends ResourceFields {
  readonly scheduleId: string
  readonly labels: Readonly<Record<string, string>>
  readonly metadata: Readonly<Record<string, string>>
  readonly cron: readonly string[]
  readonly intervals: readonly Required<Interval>[]
  readonly times: readonly Date[]
  readonly timeZone: string
  readonly startTime: Date | undefined
  readonly endTime: Date | undefined
  readonly rrules: readonly string[]
  readonly calendars: readonly Required<CalendarUse>[]
  readonly task: TemplateOfSchedule
  readonly webhook: Task['webhook']
  readonly message: Task['message']
  readonly jitterMs: number
  readonly overlap: OverlapPolicy
  readonly maxConcurrentRuns: number
  readonly bufferLimit: number
  readonly catchup: Required<Catchup>
  /** 0: no bound. */
  readonly maxRuns: number
  readonly state: ScheduleState
  /** PAUSED: why, by whom, since when and until when. */
  readonly pause: SchedulePause | undefined
  readonly version: number
  /** The next nominal times, jitter not included. */
  readonly nextTimes: readonly Date[]
  readonly nextRunTime: Date | undefined
  readonly lastNominalTime: Date | undefined
  /** The newest occurrence's task. */
  readonly lastTaskId: string | undefined
  readonly lastTaskState: Task['state'] | undefined
  /** Unfinished tasks, at most 100. */
  readonly runningTaskIds: readonly string[]
  /** Runs since the creation, of any source. */
  readonly runCount: number
  readonly stats: ScheduleStats
  readonly shard: number
}

export interface SchedulePause {
  readonly reason: string
  /** The caller that paused it, or `auto`. */
  readonly by: string
  readonly since: Date | undefined
  /** Undefined: it does not resume by itself. */
  readonly until: Date | undefined
}

/** Counters since the creation. */
export interface ScheduleStats {
  readonly completedCount: number
  readonly failedCount: number
  /** Cancelled or expired. */
  readonly cancelledCount: number
  readonly skipped: Readonly<Partial<Record<SkipReason, number>>>
  readonly missedCount: number
  readonly consecutiveFailures: number
  readonly bufferedCount: number
  readonly runningCount: number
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

export interface MatchingTime {
  readonly nominalTime: Date
  /** In the schedule's time zone, as people read it. */
  readonly localTime: string
  /** Jitter included. */
  readonly runTime: Date | undefined
  /** It does not run, for this reason. */
  readonly skipReason: SkipReason | undefined
  readonly note: string
}

/** A description of a schedule in sentences. */
export interface ScheduleExplanation {
  readonly summary: string
  readonly explanations: readonly Explanation[]
  readonly nextTimes: readonly MatchingTime[]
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

/** Selects schedules. An empty filter selects all in the namespace. */
export interface ScheduleFilterOptions {
  readonly states?: readonly ScheduleState[]
  readonly labelSelector?: string
  readonly scheduleIdPrefix?: string
  /** Any part of the id, case ignored. */
  readonly scheduleIdContains?: string
  readonly queues?: readonly string[]
  /** The URL of the webhook. */
  readonly target?: string
  readonly minConsecutiveFailures?: number
  /** The next run is at this time or later. */
  readonly nextRunFrom?: TimeInput
  /** The next run is before this time. */
  readonly nextRunUntil?: TimeInput
  /** The next run is overdue by more than this. */
  readonly overdueByMs?: number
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

/** A long-running operation, which continues after its call has returned. */
export interface BegunOperation {
  readonly operationId: string
  readonly state: 'PENDING' | 'RUNNING' | 'SUCCEEDED' | 'FAILED' | 'CANCELLED'
  /** A human-readable description. */
  readonly detail: string
  /** Counted, or changed. */
  readonly succeededCount: number
  /** Known only with `dryRun` or `maxAffected`, which count first. */
  readonly totalCount: number
  readonly unchangedCount: number
  readonly failedCount: number
  /** FAILED: why. */
  readonly error: string | undefined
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
