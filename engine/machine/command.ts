// The commands of a shard's log and their outcomes. Whatever could differ between nodes (wall time,
// jitter, the next cron date) is decided once, by the proposing leader, and carried in the command.
// What a command does is a stored format: never change one, add a new one.

import type { WaitPolicy } from './family-records.ts'
import type {
  AttemptOutput,
  Reservation,
  ResultDetails,
  RunSource,
  SkipReason,
  TaskDefinition,
} from './records.ts'
import type { Backlog, LastOccurrence, OverlapPolicy, SchedulePolicy } from './schedule-records.ts'
import type { OutcomeIn, TaskState } from './states.ts'

/** One log entry's content. */
export interface CommandBatch {
  /** The proposer's wall clock: only for the times that users see. */
  readonly atMs: number
  readonly commands: readonly Command[]
}

/** A client's idempotent, conditional change of one task or schedule. */
export interface ConditionalWrite {
  readonly key: string
  /** 0: any version. */
  readonly expectedVersion: number
  /** 0: the client gave no request id. */
  readonly requestHash: number
}

/** A write that removes a record, so that reservations must recognise repeated requests. */
interface Removal extends ConditionalWrite {
  /** How long a repetition of this request is recognised. */
  readonly memoryMs: number
  /** For this long after the creation, a late retry of the create request is ignored (TASK-4). */
  readonly creationMemoryMs?: number | undefined
}

/** From the leader: moves the clock forward; expires sessions, leases and old records. */
export interface AdvanceClock {
  readonly type: 'AdvanceClock'
  readonly clockMs: number
  /**
   * Set after an election, a stall or a jump of the clock. Sessions keep their remaining time,
   * since nobody could renew them. Their executors still stop trusting them earlier (LEADER-3).
   */
  readonly sparesSessions: boolean
  /** Tasks past their retention that it removes at most. Other timers do not wait for the rest. */
  readonly removalsMax?: number
  /** Set for a while after an election or a stall, while results catch up (LEADER-11). */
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
  /** 0: the client gave no request id. */
  readonly requestHash: number
  /** The dedupe key to reserve. Absent: only its own key makes the task unique. */
  readonly reservation?: Reservation | undefined
  /** If it meets a dedupe key's holder, or `replaces`: how long repetitions are recognised. */
  readonly memoryMs?: number | undefined
  /** A task with this key gives way to the new one. Absent: the command is refused. */
  readonly replaces?: boolean | undefined
}

/** Adds an event to the digest that holds its dedupe key, or begins one under `key`. */
export interface CollectEvent {
  readonly type: 'CollectEvent'
  readonly key: string
  /** Without a payload. */
  readonly definition: TaskDefinition
  readonly requestHash: number
  readonly reservation: Reservation
  /** How long repetitions are recognised. */
  readonly memoryMs: number
  readonly event: Uint8Array
  readonly countMax: number
}

export interface NewChild {
  /** It follows from the parent's key and the name, so it is the same after a restore. */
  readonly key: string
  readonly name: string
  readonly definition: TaskDefinition
  readonly contentHash: number
  /** A child of this name counts as this one, whatever its content. */
  readonly keepsExisting: boolean
  /** The keys of its predecessors, each once. */
  readonly after: readonly string[]
  readonly runsIfFailed: boolean
  /** Makes a child without predecessors an open group. */
  readonly group: WaitPolicy | undefined
}

/** Creates a task that waits for its children, with the first of them. */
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
  /** Of the attempt that starts them; 0: they join the task's open group. */
  readonly token: number
  /** With a token. Undefined: unchanged. */
  readonly policy: WaitPolicy | undefined
  readonly children: readonly NewChild[]
  readonly seals: boolean
}

/** Replaces the definition of a task that has not ended. */
export interface UpdateTask extends ConditionalWrite {
  readonly type: 'UpdateTask'
  readonly definition: TaskDefinition
}

export interface CancelTask extends ConditionalWrite {
  readonly type: 'CancelTask'
  /** Free text for people. */
  readonly reason?: string | undefined
}

/** Makes a waiting task due at `atMs` unless it is due earlier. */
export interface RunTask extends ConditionalWrite {
  readonly type: 'RunTask'
  /** Now, by the proposer's clock. */
  readonly atMs: number
}

/** Moves a task that has not ended to another time, even between attempts. */
export interface RescheduleTask extends ConditionalWrite {
  readonly type: 'RescheduleTask'
  readonly fireAtMs: number
}

/** Redrives a FAILED task, optionally with a new definition. */
export interface RetryTask extends ConditionalWrite {
  readonly type: 'RetryTask'
  readonly fireAtMs: number
  /** Absent: unchanged. Its `fireAtMs` is ignored. */
  readonly definition?: TaskDefinition | undefined
  /** The client has named `fireAtMs`. Otherwise that is the time of the request. */
  readonly isTimeChosen?: boolean | undefined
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

/** The executor is done: its remaining leases are released at once. */
export interface CloseSession {
  readonly type: 'CloseSession'
  readonly sessionId: number
}

/** From the leader: leases due tasks to a session. Each is checked again when applied. */
export interface GrantLeases {
  readonly type: 'GrantLeases'
  readonly sessionId: number
  /** True for push executors (webhooks, publishers), which start at once: the task is RUNNING. */
  readonly start: boolean
  readonly keys: readonly string[]
  /** The name of the session's worker. Absent: the session belongs to a node. */
  readonly worker?: string | undefined
  /** The worker reports when a handler has ended, even after its timeout (LEASE-10). */
  readonly mayOverrun?: boolean | undefined
}

export interface TouchedLease {
  /** The task's number. */
  readonly task: number
  readonly token: number
  /** Moves a CLAIMED task to RUNNING. */
  readonly started: boolean
  /** Stored with the lease. Absent: unchanged. */
  readonly progress?: string | undefined
  /** Its log is appended. Its counts go with `progress`: without that they stay unchanged. */
  readonly output?: AttemptOutput | undefined
  /** The leader sets this at the attempt's timeout, to begin the lease's overrun (LEASE-10). */
  readonly hasTimedOut?: boolean | undefined
}

/** Progress reports of running attempts. Those under a stale lease are ignored (LEASE-4). */
export interface TouchLeases {
  readonly type: 'TouchLeases'
  readonly sessionId: number
  readonly items: readonly TouchedLease[]
}

/** From the leader: ends tasks whose start deadline passed while they waited. */
export interface ExpireTasks {
  readonly type: 'ExpireTasks'
  readonly keys: readonly string[]
}

/** From the leader: ends those held-back tasks that are past their start deadline or max age. */
export interface EndWaits {
  readonly type: 'EndWaits'
  readonly keys: readonly string[]
  /** What each task waited for; stored as its `endNote`. */
  readonly notes: readonly string[]
}

/** From the leader: the machine follows the rules of this feature level from here on. */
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
  /** The receiver asked for this wait (`Retry-After`); 0: it did not. */
  readonly retryAfterMs: number
  /** Drawn by the proposer in [0, 65536): spreads the backoff. */
  readonly jitter: number
  readonly details?: ResultDetails | undefined
  /** The wait set by a retry rule; absent: computed. SNOOZED, ACCEPTED: for how long. */
  readonly backoffMs?: number | undefined
  /** SNOOZED: the retry policy counts attempts from 1 again. */
  readonly resetsAttempts?: boolean | undefined
  /** SNOOZED: the maximum age counts from the end of the snooze instead of the due time. */
  readonly agesAnew?: boolean | undefined
  /** TIMED_OUT, BROKEN_OFF, with `backoffMs`: its executor stopped. It does not count. */
  readonly isInterrupted?: boolean | undefined
  /**
   * The task's key, for a success that is to count even if its lease has ended (LEASE-9). Only a
   * leased task can be found by its number. Other results leave the key out to keep entries small.
   */
  readonly key?: string | undefined
}

/** Results of attempts. Those under a stale lease are refused (LEASE-4). */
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
      /** Nominal time plus jitter. */
      readonly fireAtMs: number
      readonly source: RunSource
      /** It waits for its turn, whatever the overlap policy says (SCHEDULE-12). */
      readonly isOwed?: boolean | undefined
    }
  | {
      readonly type: 'skip'
      readonly firstMs: number
      readonly lastMs: number
      readonly count: number
      readonly reason: SkipReason
      /** They were missed, and are counted as such. */
      readonly isMissed: boolean
    }

/** What the leader has decided about the times of a schedule up to `settledMs`. */
export interface ScheduleStep {
  readonly expectedVersion: number
  /** Preconditions: the schedule's next occurrence, and the end of its last run. */
  readonly expectedNextMs: number
  readonly expectedEndMs: number
  /** Ascending. */
  readonly items: readonly StepItem[]
  readonly settledMs: number
  /** 0: no further occurrence is known. */
  readonly nextNominalMs: number
  readonly awaitsEnd: boolean
  /** When to look again if there is no next occurrence yet; 0: never. */
  readonly lookAtMs: number
  readonly backlog: Backlog | undefined
  /** The catch-up mode is ALL, and a paused cluster or queue holds the runs back (SCHEDULE-16). */
  readonly isHeld?: boolean | undefined
}

/** From the leader: runs or skips the due occurrences and sets the next one. */
export interface StepSchedule {
  readonly type: 'StepSchedule'
  readonly key: string
  readonly step: ScheduleStep
}

/** Replaces a schedule's definition; or, with `expectedVersion` 0, creates one that is new. */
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
  /** Occurrences due under the old definition; applied first, atomically (SCHEDULE-5). */
  readonly step?: ScheduleStep | undefined
  /** Waiting runs take the new template. */
  readonly updatesRuns: boolean
  /**
   * It is present if the times change. The command then applies only if this is still the newest
   * occurrence, and `settledMs` may lie before what was settled under the old times (SCHEDULE-17).
   */
  readonly lastOccurrence?: LastOccurrence | undefined
}

export interface PauseSchedule extends ConditionalWrite {
  readonly type: 'PauseSchedule'
  readonly reason: string
  readonly by: string
  /** 0: until it is resumed. */
  readonly untilMs: number
}

export interface ResumeSchedule extends ConditionalWrite {
  readonly type: 'ResumeSchedule'
  /** When the pause ended. */
  readonly atMs: number
  /** Treats the occurrences during the pause as missed. */
  readonly catchUp: boolean
  /** Resumed by a client, not by a timer: earlier failures do not pause the schedule again. */
  readonly isManual: boolean
}

/** Manual or backfill runs, independent of the schedule's own times. */
export interface TriggerSchedule extends ConditionalWrite {
  readonly type: 'TriggerSchedule'
  readonly source: 'MANUAL' | 'BACKFILL'
  readonly runs: readonly { readonly nominalMs: number; readonly fireAtMs: number }[]
  /** False: if the nominal time is taken, the next free millisecond is used. */
  readonly isExact: boolean
  /** Absent: the schedule's. */
  readonly overlap?: OverlapPolicy | undefined
  /** Absent: the template's. */
  readonly definition?: TaskDefinition | undefined
}

export interface RemoveSchedule extends Removal {
  readonly type: 'RemoveSchedule'
  readonly cancelsRuns: boolean
}

export type Command =
  | AdvanceClock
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
  | OpenSession
  | RenewSession
  | CloseSession
  | GrantLeases
  | TouchLeases
  | ExpireTasks
  | EndWaits
  | RaiseLevel
  | CompleteAttempts
  | StepSchedule
  | DefineSchedule
  | PauseSchedule
  | ResumeSchedule
  | TriggerSchedule
  | RemoveSchedule

/** The result of one requested run. */
export type RunAnswer = 'STARTED' | 'BUFFERED' | 'SKIPPED' | 'EXISTS'

export type RefusalCode =
  | 'TASK_EXISTS'
  | 'TASK_NOT_FOUND'
  | 'TASK_ENDED'
  /** It has not ended; deleting it takes `force`. */
  | 'TASK_NOT_ENDED'
  /** Only a FAILED task can be redriven. */
  | 'TASK_NOT_FAILED'
  /** An attempt is under way: there is nothing to make due, or to replace. */
  | 'TASK_IN_FLIGHT'
  /** Its receiver knows the id, and would take a replacement for a repeat. */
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
  /** Too many redriven runs wait for the task's schedule. */
  | 'RESOURCE_BUSY'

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
  | 'LEFTOVER'
  | 'NO_PREDECESSOR'
  | 'AFTER_DEADLINE'
  | 'STILL_FAILING'
  | 'STILL_NEEDED'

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
      /** Update, cancel: an attempt was under way already; it may still reach its target. */
      readonly inFlightAttempt?: number
      /** TriggerSchedule: the runs, in request order. */
      readonly runs?: readonly { readonly nominalMs: number; readonly answer: RunAnswer }[]
      /** RemoveSchedule, DefineSchedule: tasks cancelled or changed. For groups: those added. */
      readonly changedCount?: number
      /** The task of `inFlightAttempt`, if the command names none. */
      readonly inFlightTask?: string
      /** CreateTask: the holder of the dedupe key, returned instead of a new task. */
      readonly existingTask?: string
    }
  | {
      readonly ok: false
      readonly code: RefusalCode
      readonly version: number
      /** DEDUPE_KEY_HELD, STILL_NEEDED, LEFTOVER: by this task. */
      readonly heldBy?: string
      /** GROUP_REFUSED: why, and for which of the command's children. */
      readonly fault?: GroupFault
      readonly position?: number
      /** TASK_EXISTS: the state of that task. */
      readonly state?: TaskState
    }
