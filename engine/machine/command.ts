// The commands of a shard's log and their outcomes. Whatever could differ between nodes (wall time,
// jitter, the next cron date) is decided once, by the proposing leader, and carried in the command.
// Stored logs are replayed, so never change what a command does. Add a new command instead.
//
// An executor is a node or a worker that runs attempts. It keeps its leases alive through a
// session. Names such as LEASE-4 refer to invariants that are stated at the heads of other files.

import type { WaitPolicy } from './records/family-records.ts'
import type {
  AttemptOutput,
  Reservation,
  ResultDetails,
  RunSource,
  SkipReason,
  TaskDefinition,
  TaskRecord,
} from './records/records.ts'
import type {
  Backlog,
  LastOccurrence,
  OverlapPolicy,
  PinnedDays,
  SchedulePolicy,
  ZoneOffsets,
} from './records/schedule-records.ts'
import type { OutcomeIn, TaskState } from './records/states.ts'
import type { SignalSender, StepReport } from './records/step-records.ts'

/** One log entry's content. */
export interface CommandBatch {
  /** The proposer's wall clock. It stamps the times that users see, and advances no clock. */
  readonly atMs: number
  readonly commands: readonly Command[]
}

/** A client's idempotent, conditional change of one task or schedule. */
export interface ConditionalWrite {
  readonly key: string
  /** The version that the record must have, or 0 for any version. */
  readonly expectedVersion: number
  /** The hash by which a repeated request is recognised, or 0 if the client gave no request id. */
  readonly requestHash: number
}

/**
 * A write that removes a record. Repeated requests are normally recognised from the record, so here
 * they have to be remembered separately for a while.
 */
interface Removal extends ConditionalWrite {
  /** How long a repetition of this request is recognised. */
  readonly memoryMs: number
  /** For this long after the creation, a late retry of the create request is ignored (TASK-4). */
  readonly creationMemoryMs?: number | undefined
  /** The id of the bulk operation, by which an undo finds the removal in the archive. */
  readonly operation?: string | undefined
}

/**
 * The leader proposes this to move the clock forward and expire sessions, leases and old records.
 */
export interface AdvanceClock {
  readonly type: 'AdvanceClock'
  readonly clockMs: number
  /**
   * If true, sessions keep their remaining time. The leader sets this after an election, a stall or
   * a clock jump, during which nobody could renew them. An executor still stops trusting its
   * session before the shard expires it (LEADER-3).
   */
  readonly sparesSessions: boolean
  /**
   * The maximum number of tasks to remove because their retention has passed. Removals beyond this
   * limit do not delay other timers.
   */
  readonly removalsMax?: number
  /**
   * The leases that must not expire yet. The leader sets this for a while after an election or a
   * stall, so that delayed results can still arrive (LEADER-11).
   */
  readonly sparedLeases?: SparedLeases | undefined
}

/** Leases with tokens up to `token` do not reach their deadline before the shard time `untilMs`. */
export interface SparedLeases {
  readonly token: number
  readonly untilMs: number
}

export interface CreateTask {
  readonly type: 'CreateTask'
  readonly key: string
  readonly definition: TaskDefinition
  /** The hash by which a repeated request is recognised, or 0 if the client gave no request id. */
  readonly requestHash: number
  /** The dedupe key to reserve. If absent, the task is unique only by its own key. */
  readonly reservation?: Reservation | undefined
  /**
   * How long a repetition of this request is recognised. It is used only if another task holds the
   * dedupe key, or with `replaces` or `source`.
   */
  readonly memoryMs?: number | undefined
  /** If true, an existing task with this key is replaced. Otherwise the command is refused. */
  readonly replaces?: boolean | undefined
  /**
   * If true, the task belongs to a declared job. It then neither replaces a task with another
   * handler nor counts as its duplicate (DEDUPE-2).
   */
  readonly isJob?: boolean | undefined
  /** If set, the task is a copy that runs this finished task again. */
  readonly source?: CopySource | undefined
  /** If set, the task is a deleted copy that comes back, and this is its original's key. */
  readonly rejoins?: string | undefined
}

export interface CopySource {
  readonly key: string
  /** The number and the version that the task had when its definition was copied. */
  readonly number: number
  readonly version: number
  /** If true, a filter has selected the task, so it is not copied if it is superseded (RERUN-3). */
  readonly isBulk: boolean
  /** The keys of its original and its copies from before feature level 14, which are linked now. */
  readonly unlinkedKeys: readonly string[]
}

/**
 * Adds an event to a digest, a task that collects the events with one dedupe key. If no digest can
 * take the event, a new one is created under `key`.
 */
export interface CollectEvent {
  readonly type: 'CollectEvent'
  readonly key: string
  /** The definition for a new digest. It has no payload, since the events become the payload. */
  readonly definition: TaskDefinition
  readonly requestHash: number
  readonly reservation: Reservation
  /** How long repetitions are recognised. */
  readonly memoryMs: number
  readonly event: Uint8Array
  readonly countMax: number
}

export interface NewChild {
  /** The key is derived from the parent's key and the name, so it is the same after a restore. */
  readonly key: string
  readonly name: string
  readonly definition: TaskDefinition
  readonly contentHash: number
  /** If true, an existing child with this name is kept even if its content differs. */
  readonly keepsExisting: boolean
  /** The keys of the siblings that must finish before this child runs, without duplicates. */
  readonly after: readonly string[]
  readonly runsIfFailed: boolean
  /** If set, a child without predecessors is itself a group, to which children can be added. */
  readonly group: WaitPolicy | undefined
  /** If true, `keepsExisting` applies only to an existing child with the same handler. */
  readonly isJob?: boolean | undefined
}

/** Creates a task that waits for its children, together with the first batch of children. */
export interface CreateGroup {
  readonly type: 'CreateGroup'
  readonly key: string
  readonly definition: TaskDefinition
  readonly requestHash: number
  readonly policy: WaitPolicy
  readonly children: readonly NewChild[]
  readonly seals: boolean
}

export interface AddChildren {
  readonly type: 'AddChildren'
  readonly key: string
  /**
   * The lease token of the attempt that starts the children, or 0 to add them to the task's group
   * before the task runs.
   */
  readonly token: number
  /** The new wait policy, or undefined to keep the current one. It is used only with a token. */
  readonly policy: WaitPolicy | undefined
  readonly children: readonly NewChild[]
  readonly seals: boolean
}

/** Replaces the definition of a task that has not ended. */
export interface UpdateTask extends ConditionalWrite {
  readonly type: 'UpdateTask'
  readonly definition: TaskDefinition
  /** If true, the task gets a new idempotency key. */
  readonly renewsKey?: boolean | undefined
}

export interface CancelTask extends ConditionalWrite {
  readonly type: 'CancelTask'
  /** A free-text explanation, which is stored with the task. */
  readonly reason?: string | undefined
  /** The id of the bulk operation. The task is marked with it, so that it can be undone. */
  readonly operation?: string | undefined
  /**
   * If true, a dead letter is cancelled too. Otherwise it stays, so that a task which fails just
   * after a filter has selected it as unfinished is not lost.
   */
  readonly endsDeadLetter?: boolean | undefined
  /**
   * If true, a task that has a lease is refused with VERSION_MISMATCH. A filter has selected it as
   * waiting, and it has started since. Its receiver may have it by now, so CANCELLED would be false.
   * `expectedVersion` cannot do this, because a waiting parent's version changes with each child.
   */
  readonly sparesStarted?: boolean | undefined
}

/** Records that a copy of its parent has done a dead letter's work, unless it has changed since. */
export interface SettleTask {
  readonly type: 'SettleTask'
  readonly key: string
  readonly number: number
  readonly version: number
  /** The key of the task that has done the work. */
  readonly settledBy: string
}

/** Makes a task wait again if this bulk operation has cancelled it. */
export interface UncancelTask {
  readonly type: 'UncancelTask'
  readonly key: string
  readonly operation: string
}

/** Declares that the tasks for which an uncancelled task waits are back too (UNDO-2). */
export interface FinishUncancel extends Omit<UncancelTask, 'type'> {
  readonly type: 'FinishUncancel'
}

/** Stores the record of an ended task again, as it was when this shard removed it. */
export interface UndeleteTask {
  readonly type: 'UndeleteTask'
  readonly task: TaskRecord
  /** Identifies the removal, so that it is undone only once. */
  readonly requestHash: number
  /** How long repetitions are recognised. */
  readonly memoryMs: number
}

/** Makes a waiting task due at `atMs` unless it is due earlier. */
export interface RunTask extends ConditionalWrite {
  readonly type: 'RunTask'
  /** The current time by the proposer's clock. */
  readonly atMs: number
  /** True if a client has named the task. That also ends the sleep of a suspended job. */
  readonly endsSleep?: boolean | undefined
}

/** Moves a task that has not ended to another time, even between attempts. */
export interface RescheduleTask extends ConditionalWrite {
  readonly type: 'RescheduleTask'
  readonly fireAtMs: number
}

/** Redrives (restarts) a FAILED task, optionally with a new definition. */
export interface RetryTask extends ConditionalWrite {
  readonly type: 'RetryTask'
  readonly fireAtMs: number
  /** The new definition, whose own `fireAtMs` is ignored. If absent, the old one is kept. */
  readonly definition?: TaskDefinition | undefined
  /** True if the client chose `fireAtMs`. Otherwise `fireAtMs` is the time of the request. */
  readonly isTimeChosen?: boolean | undefined
  /** If true, the task gets a new idempotency key. */
  readonly renewsKey?: boolean | undefined
  /** If true, a filter has selected the task, so it stays if it is superseded (RERUN-3). */
  readonly isBulk?: boolean | undefined
}

/** Removes the record of a task before its retention has passed. */
export interface DeleteTask extends Removal {
  readonly type: 'DeleteTask'
  /** Cancels the task first if it has not ended. */
  readonly force: boolean
}

/** An executor registers with the shard, or comes back under the same id. */
export interface OpenSession {
  readonly type: 'OpenSession'
  readonly sessionId: number
  readonly nodeId: number
  readonly ttlMs: number
}

export interface RenewSession {
  readonly type: 'RenewSession'
  readonly sessionId: number
}

/** Ends an executor's session, and releases its remaining leases at once. */
export interface CloseSession {
  readonly type: 'CloseSession'
  readonly sessionId: number
}

/**
 * The leader proposes this to lease due tasks to a session. Each task is checked again when the
 * command is applied.
 */
export interface GrantLeases {
  readonly type: 'GrantLeases'
  readonly sessionId: number
  /** True for push executors (webhooks, publishers), which start at once: the task is RUNNING. */
  readonly start: boolean
  readonly keys: readonly string[]
  /** The name of the session's worker. It is absent if the session belongs to a node. */
  readonly worker?: string | undefined
  /**
   * True if the worker reports the end of a handler even after its timeout. The lease may then
   * outlast the timeout, which is called an overrun (LEASE-10).
   */
  readonly mayOverrun?: boolean | undefined
  /** True if the worker runs other tasks too (ATTEMPT-8). */
  readonly isShared?: boolean | undefined
}

export interface TouchedLease {
  /** The task's number. */
  readonly task: number
  readonly token: number
  /** Moves a CLAIMED task to RUNNING. */
  readonly started: boolean
  /** The progress text to store with the lease. If absent, the old text is kept. */
  readonly progress?: string | undefined
  /** Log lines to append, and progress counters. The counters apply only if `progress` is set. */
  readonly output?: AttemptOutput | undefined
  /** The leader sets this at the attempt's timeout, to begin the lease's overrun (LEASE-10). */
  readonly hasTimedOut?: boolean | undefined
  /** The leader sets this to add the period with this number to the overrun (LEASE-11). */
  readonly overrunPeriod?: number | undefined
  /** True if the worker has begun to shut down (ATTEMPT-4). */
  readonly isStopping?: boolean | undefined
  /** True if the worker runs other tasks too (ATTEMPT-8). */
  readonly isShared?: boolean | undefined
}

/** Reports the progress of running attempts. Reports under a stale lease are ignored (LEASE-4). */
export interface TouchLeases {
  readonly type: 'TouchLeases'
  readonly sessionId: number
  readonly items: readonly TouchedLease[]
}

/** Stores a step of a job under the lease of its running attempt. */
export interface SaveStep {
  readonly type: 'SaveStep'
  readonly key: string
  readonly token: number
  readonly step: StepReport
  /** The child that a CALL step creates. */
  readonly child: NewChild | undefined
}

/** Names the failed step with whose error the running attempt is about to end. */
export interface BlameStep {
  readonly type: 'BlameStep'
  readonly key: string
  readonly token: number
  readonly name: string
}

/** Supplies the result of the step `name`, for which the job waits now or later. */
export interface SignalTask {
  readonly type: 'SignalTask'
  readonly key: string
  readonly name: string
  readonly result: Uint8Array
  readonly sender: SignalSender
}

/** The leader proposes this to end tasks whose start deadline passed while they waited. */
export interface ExpireTasks {
  readonly type: 'ExpireTasks'
  readonly keys: readonly string[]
  /** The positions of the schedules' runs that a pause holds back (CALLBACK-4). */
  readonly pausedRuns?: readonly number[] | undefined
}

/**
 * The leader proposes this to end tasks that it has held back, for example because of a pause,
 * beyond their start deadline or maximum age.
 */
export interface EndWaits {
  readonly type: 'EndWaits'
  readonly keys: readonly string[]
  /** For each key, a description of what the task waited for. It is stored as the `endNote`. */
  readonly notes: readonly string[]
  /** See `ExpireTasks.pausedRuns`. */
  readonly pausedRuns?: readonly number[] | undefined
}

/** The leader proposes this to switch the state machine to the rules of a higher feature level. */
export interface RaiseLevel {
  readonly type: 'RaiseLevel'
  readonly level: number
}

export interface AttemptResult {
  /** The task's number. */
  readonly task: number
  readonly token: number
  readonly outcome: OutcomeIn<'command'>
  readonly status: number
  readonly error: string
  readonly response: Uint8Array
  readonly startedAtMs: number
  readonly endedAtMs: number
  /** The delay that the receiver asked for with `Retry-After`, or 0 if it asked for none. */
  readonly retryAfterMs: number
  /** A random number in [0, 65536) that the proposer draws to spread the backoff. */
  readonly jitter: number
  readonly details?: ResultDetails | undefined
  /**
   * The backoff that a retry rule has set. If absent, it is computed from the retry policy. For
   * SNOOZED this is the length of the snooze, and for ACCEPTED the time that the receiver has to
   * report the result.
   */
  readonly backoffMs?: number | undefined
  /** If true, a SNOOZED result makes the retry policy count attempts from 1 again. */
  readonly resetsAttempts?: boolean | undefined
  /**
   * If true, a SNOOZED result makes the maximum age count from the end of the snooze instead of the
   * due time.
   */
  readonly agesAnew?: boolean | undefined
  /**
   * True if the attempt was cut short because its executor shut down. It then does not count
   * against the retry policy. This is set only for TIMED_OUT and BROKEN_OFF, along with
   * `backoffMs`.
   */
  readonly isInterrupted?: boolean | undefined
  /** True if the attempt was aborted because its lease could not be renewed (ATTEMPT-4). */
  readonly isLeaseLost?: boolean | undefined
  /** True for a snooze whose worker could not read the input, and so ran no handler (JOB-4). */
  readonly isUnread?: boolean | undefined
  /** If true, a SNOOZED result lasts until the task's steps can continue. */
  readonly awaitsSteps?: boolean | undefined
  /**
   * The task's key, for a success that is to count even if its lease has ended (LEASE-9). Only a
   * leased task can be found by its number. Other results leave the key out to keep entries small.
   */
  readonly key?: string | undefined
}

/** Reports the results of attempts. Results under a stale lease are refused (LEASE-4). */
export interface CompleteAttempts {
  readonly type: 'CompleteAttempts'
  readonly sessionId: number
  readonly results: readonly AttemptResult[]
}

/** One occurrence that is due, or several in a row that do not run for the same reason. */
export type StepItem =
  | {
      readonly type: 'run'
      readonly nominalMs: number
      /** The nominal (scheduled) time plus jitter. */
      readonly fireAtMs: number
      readonly source: RunSource
      /**
       * True if catch-up mode ALL requires this run. It then waits for earlier runs, whatever the
       * overlap policy says (SCHEDULE-12).
       */
      readonly isOwed?: boolean | undefined
      /** See `RunOrigin.listedTimes`. */
      readonly listedTimes?: readonly number[] | undefined
    }
  | {
      readonly type: 'skip'
      readonly firstMs: number
      readonly lastMs: number
      readonly count: number
      readonly reason: SkipReason
      /** True if the occurrences add to the schedule's count of missed occurrences. */
      readonly isMissed: boolean
      /**
       * For a range, this is the schedule's spec reduced to what determines its times. The whole spec
       * has headers and metadata, which the range's outcome must not keep for a year.
       */
      readonly times?: Uint8Array | undefined
    }

/** The leader's decisions to run or skip each of a schedule's occurrences up to `settledMs`. */
export interface ScheduleStep {
  readonly expectedVersion: number
  /**
   * The step applies only if the schedule's next occurrence and the end of its last run still have
   * these two values.
   */
  readonly expectedNextMs: number
  readonly expectedEndMs: number
  /** The occurrences in ascending order of time. */
  readonly items: readonly StepItem[]
  readonly settledMs: number
  /** The time of the next occurrence, or 0 if none is known. */
  readonly nextNominalMs: number
  readonly awaitsEnd: boolean
  /** When the leader searches again if there is no next occurrence yet, or 0 for never. */
  readonly lookAtMs: number
  readonly backlog: Backlog | undefined
  /**
   * True if the catch-up mode is ALL and a paused cluster or queue holds the runs back
   * (SCHEDULE-16).
   */
  readonly isHeld?: boolean | undefined
  /** True if somebody has paused the runs' queue or a wider scope, in any mode (CALLBACK-4). */
  readonly areRunsPaused?: boolean | undefined
  /** True if the leader's zone rules differ from those that planned the schedule (SCHEDULE-26). */
  readonly hasNewZoneRules?: boolean | undefined
  /** True if a user has chosen the template's retention, although it does not say so (DEAD-1). */
  readonly isRetentionSet?: boolean | undefined
  /** If set, these replace the schedule's pinned days. */
  readonly pinnedDays?: PinnedDays | undefined
  /** The offsets of `settledMs` and `nextNominalMs`. If absent, the schedule forgets its own. */
  readonly zoneOffsets?: readonly ZoneOffsets[] | undefined
}

/** The leader proposes this to run or skip a schedule's due occurrences and set the next one. */
export interface StepSchedule {
  readonly type: 'StepSchedule'
  readonly key: string
  readonly step: ScheduleStep
}

/** Replaces a schedule's definition, or creates a new schedule if `expectedVersion` is 0. */
export interface DefineSchedule extends ConditionalWrite {
  readonly type: 'DefineSchedule'
  readonly spec: Uint8Array
  readonly template: TaskDefinition
  readonly skippedSpec: Uint8Array
  readonly policy: SchedulePolicy
  /** The definition applies only to times after this. */
  readonly settledMs: number
  readonly nextNominalMs: number
  readonly awaitsEnd: boolean
  /** Creates the schedule paused. */
  readonly pause?: { readonly reason: string; readonly by: string } | undefined
  /**
   * The occurrences that are due under the old definition. They are applied first, in the same
   * command (SCHEDULE-5).
   */
  readonly step?: ScheduleStep | undefined
  /** If true, the schedule's unfinished runs also get the new template. */
  readonly updatesRuns: boolean
  /** If true, the new schedule's earlier times may have run under a predecessor (OUTCOME-9). */
  readonly hasRunBefore?: boolean | undefined
  /**
   * The schedule's newest occurrence, present only if the update changes the times. The command
   * then applies only if no newer occurrence has been handled since, and may move the schedule's
   * `settledMs` backwards (SCHEDULE-17).
   */
  readonly lastOccurrence?: LastOccurrence | undefined
  /** See `ScheduleStep.zoneOffsets`. */
  readonly zoneOffsets?: readonly ZoneOffsets[] | undefined
  /**
   * The number that the schedule must have. Its version is not enough, because a schedule that is
   * deleted and created again starts at version 1.
   */
  readonly expectedNumber?: number | undefined
}

export interface PauseSchedule extends ConditionalWrite {
  readonly type: 'PauseSchedule'
  readonly reason: string
  readonly by: string
  /** When the pause ends, or 0 if it lasts until the schedule is resumed. */
  readonly untilMs: number
}

export interface ResumeSchedule extends ConditionalWrite {
  readonly type: 'ResumeSchedule'
  /** When the pause ended. */
  readonly atMs: number
  /** Treats the occurrences during the pause as missed. */
  readonly catchUp: boolean
  /**
   * True if a client resumed the schedule, and not a timer. Earlier failures then no longer count
   * towards an automatic pause.
   */
  readonly isManual: boolean
}

/** Requests manual or backfill runs, independently of the schedule's own times. */
export interface TriggerSchedule extends ConditionalWrite {
  readonly type: 'TriggerSchedule'
  readonly source: 'MANUAL' | 'BACKFILL'
  readonly runs: readonly {
    readonly nominalMs: number
    readonly fireAtMs: number
    /** See `RunOrigin.listedTimes`. */
    readonly listedTimes?: readonly number[] | undefined
  }[]
  /** If false, a run whose nominal time is already taken uses the next free millisecond. */
  readonly isExact: boolean
  /** Overrides the schedule's overlap policy for these runs. */
  readonly overlap?: OverlapPolicy | undefined
  /** Overrides the schedule's task template for these runs. */
  readonly definition?: TaskDefinition | undefined
  /** If set, a later schedule with the same key, which has another number, counts as missing. */
  readonly scheduleNumber?: number | undefined
}

export interface RemoveSchedule extends Removal {
  readonly type: 'RemoveSchedule'
  readonly cancelsRuns: boolean
  /** See `DefineSchedule.expectedNumber`. */
  readonly expectedNumber?: number | undefined
}

/** The coordinator of a namespace's limits stores its slow token buckets (LIMIT-22). */
export interface StoreBuckets {
  readonly type: 'StoreBuckets'
  readonly buckets: readonly { readonly scope: string; readonly fullAtMs: number }[]
}

/** An operator sets a shard clock that has run ahead back to the entry's time. */
export interface RewindClock {
  readonly type: 'RewindClock'
}

/** Repairs the times that a wrong clock has written into a task. It follows `RewindClock`. */
export interface CorrectTaskTimes {
  readonly type: 'CorrectTaskTimes'
  readonly key: string
  /** The shard clock before it was rewound. */
  readonly rewoundFromMs: number
  /** If true, delays and sleeps that began under the wrong clock count from the present. */
  readonly movesDelays: boolean
}

/** Makes a schedule that a wrong clock has taken ahead continue from the present. */
export interface CorrectScheduleTimes {
  readonly type: 'CorrectScheduleTimes'
  readonly key: string
}

export type Command =
  | AdvanceClock
  | RewindClock
  | CorrectTaskTimes
  | CorrectScheduleTimes
  | CreateTask
  | CollectEvent
  | CreateGroup
  | AddChildren
  | UpdateTask
  | CancelTask
  | RunTask
  | RescheduleTask
  | RetryTask
  | DeleteTask
  | SettleTask
  | UncancelTask
  | FinishUncancel
  | UndeleteTask
  | OpenSession
  | RenewSession
  | CloseSession
  | GrantLeases
  | TouchLeases
  | SaveStep
  | BlameStep
  | SignalTask
  | ExpireTasks
  | EndWaits
  | RaiseLevel
  | StoreBuckets
  | CompleteAttempts
  | StepSchedule
  | DefineSchedule
  | PauseSchedule
  | ResumeSchedule
  | TriggerSchedule
  | RemoveSchedule

/**
 * The result of one requested run. After NO_ROOM, which only a backfill gets, the command's later
 * runs are not considered and have no answer (SCHEDULE-23).
 */
export type RunAnswer = 'STARTED' | 'BUFFERED' | 'SKIPPED' | 'EXISTS' | 'NO_ROOM'

export type RefusalCode =
  | 'TASK_EXISTS'
  /** The id belongs to a task that only the server creates (ID-1). */
  | 'ID_RESERVED'
  | 'TASK_NOT_FOUND'
  | 'TASK_ENDED'
  /** The task has not ended, so deleting it requires `force`. */
  | 'TASK_NOT_ENDED'
  /** Only a FAILED task can be redriven. */
  | 'TASK_NOT_FAILED'
  /** An attempt is in flight, so the task cannot be made due or replaced. */
  | 'TASK_IN_FLIGHT'
  /** The receiver may have seen the task's id, and would discard a replacement as a duplicate. */
  | 'TASK_DELIVERED'
  /** Another task holds the dedupe key. */
  | 'DEDUPE_KEY_HELD'
  | 'VERSION_MISMATCH'
  /** The request id was used before with different content. */
  | 'REQUEST_REUSED'
  | 'SESSION_NOT_FOUND'
  | 'SCHEDULE_EXISTS'
  | 'SCHEDULE_NOT_FOUND'
  | 'STALE_OCCURRENCE'
  | 'STALE_LEASE'
  | 'GROUP_REFUSED'
  | 'STEP_REFUSED'
  /** Too many redriven runs of the task's schedule are already waiting for other runs to end. */
  | 'RESOURCE_BUSY'

/** Why a signal is too late. All causes but the first concern a wait that has timed out. */
export type LateSignalCause =
  'JOB_ENDED' | 'STEP_BEGAN' | 'NOT_DEAD' | 'OTHER_FAILURE' | 'NOT_FINALIZED'

/** Which rule of steps a command would break. */
export type StepFault =
  | 'AT_MOST_ONCE'
  | 'ORDERED'
  | 'OTHER_KIND'
  | 'TOO_MANY_STEPS'
  | 'RESULTS_TOO_LARGE'
  | 'OUTDATED_PAYLOAD'
  | 'NEEDS_NEW_KEY'
  | 'STORED_LATE'
  | 'SUCCEEDED_LATE'
  | 'NOT_A_SIGNAL'
  | 'CANNOT_WAIT'
  | 'BUFFER_FULL'

/** Which rule of groups a command would break. */
export type GroupFault =
  | 'NO_GROUP'
  | 'SEALED'
  | 'ORDERED'
  | 'CANCELLED_ABOVE'
  | 'TOO_DEEP'
  | 'TOO_MANY_CHILDREN'
  | 'TOO_MANY_EDGES'
  | 'NAME_TAKEN'
  | 'OTHER_JOB'
  | 'LEFTOVER'
  | 'NO_PREDECESSOR'
  | 'AFTER_DEADLINE'
  | 'STILL_FAILING'
  | 'STILL_NEEDED'
  | 'INCOMPLETE'
  | 'CHILDREN_REMOVED'

/**
 * The result of one command. `version` is the record's version after it (0 if there is no record);
 * `repeated` means that the request was applied before and changed nothing now.
 */
export type Outcome =
  | {
      readonly ok: true
      readonly version: number
      readonly repeated: boolean
      /** Indexes of the command's `keys`, `results` or `items` that took effect. */
      readonly granted?: readonly number[]
      /** CompleteAttempts, TouchLeases: indexes of those that were refused as stale (LEASE-4). */
      readonly stale?: readonly number[]
      /**
       * After an update or a cancel, the number of the attempt that was already in flight. That
       * attempt may still reach its target.
       */
      readonly inFlightAttempt?: number
      /** The results of the runs of a TriggerSchedule, in request order. */
      readonly runs?: readonly { readonly nominalMs: number; readonly answer: RunAnswer }[]
      /**
       * The number of tasks that RemoveSchedule cancelled, that DefineSchedule changed, or that
       * were added to a group.
       */
      readonly changedCount?: number
      /** The key of the task that `inFlightAttempt` belongs to, if the command names no task. */
      readonly inFlightTask?: string
      /** The keys of the runs that RemoveSchedule left unfinished, or cancelled during an attempt. */
      readonly runningTasks?: readonly string[]
      /** The key of a run whose content DefineSchedule has left in doubt (CONTENT-1). */
      readonly doubtfulTask?: string
      /** The key of a run to which DefineSchedule could not give the new payload. */
      readonly outdatedTask?: string
      /** The key of the task that holds the dedupe key, if it is returned instead of a new task. */
      readonly existingTask?: string
      readonly signal?: 'DELIVERED' | 'REPEATED' | 'TOO_LATE'
      /** Why the signal is too late, or what else its sender has to know. */
      readonly signalNote?: LateSignalCause | 'NEEDS_REDRIVE' | 'EARLY_FOR_PARENT'
      /** The key of a replaced job whose signals do not pass to its successor. */
      readonly signalledTask?: string
      /** The keys of the future runs that a rewind has taken back, and whose signals are lost. */
      readonly signalledRuns?: readonly string[]
    }
  | {
      readonly ok: false
      readonly code: RefusalCode
      readonly version: number
      /** The key of the task that caused DEDUPE_KEY_HELD, STILL_NEEDED or LEFTOVER. */
      readonly heldBy?: string
      /** The reason for GROUP_REFUSED. `position` is the index of the child at fault. */
      readonly fault?: GroupFault
      readonly position?: number
      /** The reason for STEP_REFUSED, or STORED_LATE with STALE_LEASE. */
      readonly stepFault?: StepFault
      /** The state of the existing task, given with TASK_EXISTS. */
      readonly state?: TaskState
      /** The existing task's handler, or '' for none, if the command asked for a different one. */
      readonly otherHandler?: string
    }
