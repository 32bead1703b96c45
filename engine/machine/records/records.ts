// The stored records of a shard: tasks, reservations, sessions and the meta row. Schedules are in
// schedule-records.ts. These records make up a snapshot, and all other state is derived from them.
// In the lists of names, a name's position is its stored number, so only append to them.
//
// An executor is a node or a worker that runs attempts. To redrive a FAILED task is to start it
// again.

import type { Family } from './family-records.ts'
import type { AttemptOutcome, OutcomeIn, TaskState } from './states.ts'
import type { LogLine } from './log-lines.ts'
import type { Signal, Steps } from './step-records.ts'

export const deliveryGuarantees = ['AT_LEAST_ONCE', 'AT_MOST_ONCE'] as const
export type DeliveryGuarantee = (typeof deliveryGuarantees)[number]

/** Decides whether and when a failed attempt is retried. All values are integers. */
export interface RetryPolicy {
  /** The total number of attempts, including the first. With 0, only `maxAgeMs` limits them. */
  readonly maxAttempts: number
  readonly minBackoffMs: number
  readonly maxBackoffMs: number
  /** The factor by which the backoff grows with each attempt, in percent. 200 doubles it. */
  readonly multiplierPercent: number
  /** The backoff varies randomly by up to this percentage. */
  readonly jitterPercent: number
  /** No retry starts more than this long after the due time. 0 means no limit. */
  readonly maxAgeMs: number
  /** The wait before each retry, instead of the growing backoff; the last one repeats. */
  readonly waitsMs?: readonly number[] | undefined
}

/**
 * The task as the client specified it. It is immutable, and an update replaces the whole object.
 */
export interface TaskDefinition {
  readonly fireAtMs: number
  readonly queue: string
  /** The priority from 0 to 9, where 9 is the most urgent. */
  readonly priority: number
  readonly retry: RetryPolicy
  readonly attemptTimeoutMs: number
  /** The first attempt must start within this time after `fireAtMs`. 0 means no limit. */
  readonly startDeadlineMs: number
  readonly guarantee: DeliveryGuarantee
  /** How long the finished task stays readable. */
  readonly retentionMs: number
  /** The encoded target, payload, labels and metadata. Only executors and queries decode them. */
  readonly spec: Uint8Array
  /** Rarely used options. If absent, the defaults in `plainDefinition` apply. */
  readonly extra?: DefinitionExtra | undefined
}

export interface DefinitionExtra {
  /** The task is due this long after `fireAtMs`. The proposer draws it from the jitter window. */
  readonly jitterMs: number
  /** The API limits the number of callbacks to `callbacksMax`. */
  readonly callbacks: readonly Callback[]
  /** `spec` without payload and metadata, for callbacks that omit them. */
  readonly basicSpec: Uint8Array
  /** Tasks of the queue with the same key share a concurrency limit. */
  readonly concurrencyKey?: string | undefined
  /** Overrides of `retentionMs` by terminal state. */
  readonly retentions?: readonly StateRetention[] | undefined
  /**
   * Workers with this handler pull the task, and '' matches any worker. If absent, a node delivers
   * the task itself.
   */
  readonly handler?: string | undefined
  /**
   * The key and weight for fair queueing. They default to the concurrency key and a weight of 1.
   */
  readonly fairness?: Fairness | undefined
  /** Tasks of the queue with the same key run one after the other. */
  readonly orderingKey?: string | undefined
  /** True if a user has set a `retentionMs` that happens to equal the default (DEAD-1). */
  readonly isRetentionSet?: boolean | undefined
}

export interface Fairness {
  readonly key: string
  /** The key's relative share of the queue's capacity, from 1 to 100. */
  readonly weight: number
}

export interface StateRetention {
  /** A terminal state; each occurs at most once. */
  readonly state: TaskState
  readonly ms: number
}

/** The last two are events of a schedule, reported with the run that caused them. */
export const callbackEvents = [
  'SUCCESS',
  'ATTEMPT_FAILURE',
  'DEAD_LETTER',
  'CANCELLED',
  'MISSED',
  'CONSECUTIVE_FAILURES',
  'RECOVERY',
] as const
export type CallbackEvent = (typeof callbackEvents)[number]

export interface Callback {
  readonly events: readonly CallbackEvent[]
  /** The callback's own task; `fireAtMs` is replaced by the time of the event. */
  readonly definition: TaskDefinition
  readonly includesPayload: boolean
}

/**
 * The ways in which an attempt can fail. NONE means that it did not fail, or that its outcome needs
 * no further detail.
 */
export const failureKinds = [
  'NONE',
  'HTTP_STATUS',
  'TIMEOUT',
  'CONNECT',
  'DNS',
  'TLS',
  'BLOCKED',
  'BROKER',
  'WORKER',
  'LEASE_LOST',
  'CONFIGURATION',
  'TARGET_DISABLED',
  'DEPENDENCY',
] as const
export type FailureKind = (typeof failureKinds)[number]

/** These failures happen before anything reaches the receiver. */
export const unsentKinds: readonly FailureKind[] = [
  'CONNECT',
  'DNS',
  'TLS',
  'BLOCKED',
  'CONFIGURATION',
]

/** What an attempt was given, where the task's present definition does not tell (ATTEMPT-5). */
export interface AttemptFacts {
  readonly dueMs?: number | undefined
  /** The encoded target without its headers, if the task has had another one since. */
  readonly earlierTarget?: Uint8Array | undefined
  /** When the payload that the attempt carried was replaced. */
  readonly payloadReplacedAtMs?: number | undefined
  /** The `Revision.keyIndex` of its idempotency key, if the key has been renewed since. */
  readonly earlierKeyIndex?: number | undefined
}

export interface AttemptRecord extends AttemptFacts {
  /** The attempt's number, starting at 1. */
  readonly attempt: number
  readonly token: number
  readonly sessionId: number
  readonly nodeId: number
  readonly startedAtMs: number
  readonly endedAtMs: number
  readonly outcome: AttemptOutcome
  /** HTTP status, or 0 when there was none. */
  readonly status: number
  /** The error message, which is empty on success. limits.ts bounds its length. */
  readonly error: string
  /** The first bytes of the response. limits.ts bounds their number. */
  readonly response: Uint8Array
  /** Most successes and all old records have no details. */
  readonly details?: AttemptDetails | undefined
  /** The name of the worker that ran the attempt. It is absent if a node ran it. */
  readonly worker?: string | undefined
  /** The last progress text that the attempt reported. */
  readonly progress?: string | undefined
  readonly output?: AttemptOutput | undefined
  /**
   * When its success became known, if that was after the attempt had been given up (LEASE-9). The
   * outcome is SUCCEEDED only if the success could still complete the task.
   */
  readonly lateSuccessAtMs?: number | undefined
}

/** The progress counters and log lines that a handler has reported (attempt-output.ts). */
export interface AttemptOutput {
  /**
   * The amount of work done, in the worker's own unit. The state machine does not compute with
   * `done` and `total`, so they may be fractional.
   */
  readonly done: number
  readonly total: number
  /** The log lines, oldest first. */
  readonly log: readonly LogLine[]
  /** The job's steps whose functions were running at the last report. Some may have ended since. */
  readonly steps?: readonly { readonly name: string; readonly startedAtMs: number }[] | undefined
}

/** Details that the executor reports along with the outcome. */
export interface ResultDetails {
  readonly kind: FailureKind
  /** The type of the error as a worker names it, or '' if there is none. */
  readonly errorType: string
  /** Media type of the response. */
  readonly contentType: string
  /** True if the response was longer than the part that is kept. */
  readonly truncated: boolean
}

export interface AttemptDetails extends ResultDetails {
  readonly grantedAtMs: number
  /** The retry delay that the target asked for, or 0 if it asked for none. */
  readonly retryAfterMs: number
  /** When the next attempt was due, or 0 if there was none. */
  readonly nextAttemptAtMs: number
}

/** The right to run one attempt (LEASE-1–LEASE-3). */
export interface Lease extends AttemptFacts {
  readonly sessionId: number
  readonly nodeId: number
  /** Fencing token: the log index of the grant (LEASE-2). */
  readonly token: number
  readonly attempt: number
  readonly grantedAtMs: number
  /** The shard time at which the lease ends even if its session is still alive. */
  readonly deadlineMs: number
  /** The name of the worker that holds the lease. It is absent if a node holds it. */
  readonly worker?: string | undefined
  /** When the executor reported the start, if that was after the grant. */
  readonly startedAtMs?: number | undefined
  /** The executor's last progress text. */
  readonly progress?: string | undefined
  readonly output?: AttemptOutput | undefined
  /**
   * When the session ends unless it is renewed. This is set only in responses, and never stored.
   */
  readonly expiresAtMs?: number | undefined
  /** Whether the lease may outlast the attempt's timeout, or does so already (LEASE-10). */
  readonly overrun?: (typeof overrunStages)[number] | undefined
  /** The number of the overrun's current period, from the second on (LEASE-11). */
  readonly overrunPeriod?: number | undefined
  /** A late success, which completes the task if this attempt does not succeed (LEASE-9). */
  readonly earlierSuccess?: AttemptRecord | undefined
  /** True once the worker has said that it is stopping, and so may be killed (ATTEMPT-4). */
  readonly isStopping?: boolean | undefined
  /** True once another task has run beside this attempt on its worker (ATTEMPT-8). */
  readonly isShared?: boolean | undefined
  /** The attempt's timeout, if the task has got another one since (ATTEMPT-5). */
  readonly earlierTimeoutMs?: number | undefined
}

export const overrunStages = ['ALLOWED', 'BEGUN'] as const

export const endReasons = [
  'NONE',
  'SUCCEEDED',
  'MAX_ATTEMPTS',
  'MAX_AGE',
  'PERMANENT_ERROR',
  'OUTCOME_UNKNOWN',
  'CANCELLED_BY_CLIENT',
  'START_DEADLINE',
  'TARGET_DISABLED',
  // The task was replaced, for example by a later occurrence or a later edit of a debounced task.
  'REPLACED',
  'SCHEDULE_DELETED',
  'SKIPPED',
  'DEPENDENCY_FAILED',
  'WAIT_TIMEOUT',
  'PARENT_CANCELLED',
] as const
export type EndReason = (typeof endReasons)[number]

/** Remembers an applied write, so that a repetition gets the same response. */
export interface IdempotencyRecord {
  /** A 53-bit hash that identifies the request id and the request's content. */
  readonly hash: number
  /** The record's version after the write. */
  readonly version: number
  /** The attempt that was in flight at the write, under the previous definition, or 0 for none. */
  readonly attempt: number
}

export interface TaskOrigin {
  readonly scheduleKey: string
  /** The occurrence: the time the schedule named, not the time it ran. */
  readonly nominalMs: number
  /**
   * This is absent if the task is a run's copy, or an older build fired it. The schedule does not
   * count such a task.
   */
  readonly run?: RunOrigin | undefined
  /** The missed occurrences that a run's copy covers, as its original did. */
  readonly missed?: Pick<RunOrigin, 'missedCount' | 'firstMissedMs'> | undefined
  /** In a run's copy, this is the original's `run.scheduleNumber`. */
  readonly scheduleNumber?: number | undefined
}

export const runSources = ['SCHEDULE', 'MANUAL', 'BACKFILL', 'CATCHUP'] as const
export type RunSource = (typeof runSources)[number]

export interface RunOrigin {
  /** Identifies the schedule that counts this run: its key may have been reused since. */
  readonly scheduleNumber: number
  readonly source: RunSource
  /** The number of earlier, missed occurrences that this run covers. */
  readonly missedCount: number
  /** The time of the first missed occurrence, or 0 if there are none. */
  readonly firstMissedMs: number
  readonly skipReason: SkipReason
  /**
   * The schedule's spec at the time when a range of occurrences was skipped. The individual
   * occurrences can be listed from it.
   */
  readonly times?: Uint8Array | undefined
  /**
   * The times that the run stands for, before calendars have moved them (moved-runs.ts). A run has
   * them if a calendar could have moved it, even if none did.
   */
  readonly listedTimes?: readonly number[] | undefined
  /** The beginning of the reason that was given for the pause which skipped the occurrence. */
  readonly pauseReason?: string | undefined
}

export const skipReasons = [
  'OVERLAP',
  'PAUSED',
  'CATCHUP_WINDOW',
  'CATCHUP_LIMIT',
  'CATCHUP_POLICY',
  'BUFFER_FULL',
  'CALENDAR',
  'DST_GAP',
  'QUOTA',
  'SCHEDULE_ENDED',
] as const
/**
 * The reason why an occurrence did not run, or NONE if it ran. NONE is stored as 0, and the other
 * reasons are numbered from 1.
 */
export type SkipReason = 'NONE' | (typeof skipReasons)[number]

export interface TaskRecord {
  /** The task's key, `namespace/task_id`. */
  readonly key: string
  /** A number that is unique in the shard and ascends in order of creation. */
  readonly number: number
  state: TaskState
  /** The etag, which grows by one with every change of the task. */
  version: number
  definition: TaskDefinition
  /** It changes only if a rewind moves a digest that a wrong clock has created. */
  createdAtMs: number
  updatedAtMs: number
  /**
   * When the next attempt of a PENDING or RETRYING task is due. It is 0 in the other states, and
   * while a PENDING task waits for other tasks.
   */
  nextAttemptAtMs: number
  /** The number of attempts that have begun. */
  attemptCount: number
  lease: Lease | undefined
  /** The first and the last `attemptsKeptMax` finished attempts, oldest first. */
  attempts: readonly AttemptRecord[]
  /** When the task ended, or 0 if it has not. */
  endedAtMs: number
  endReason: EndReason
  requests: readonly IdempotencyRecord[]
  readonly origin: TaskOrigin | undefined
  /** Rarely used fields. If absent, the defaults in `plainTask` apply. */
  extra?: TaskExtra | undefined
}

export const slotStates = ['AWAITED', 'TAKEN'] as const

/** A task has either asked for a delay, or is suspended until its steps can continue. */
export const snoozeKinds = ['DELAY', 'STEPS'] as const

export interface TaskExtra {
  /** The client's reason for cancelling, or what the task was waiting for when it expired. */
  readonly endNote: string
  readonly snoozeCount: number
  readonly redriveCount: number
  /**
   * The number of attempts that the retry policy ignores, for example because they were interrupted
   * or came before a redrive.
   */
  readonly attemptsBefore: number
  /** The dedupe key reservation that the task was created with. */
  readonly reservation: Reservation | undefined
  /** The event that the task reports, if it is a callback. */
  readonly cause: CallbackCause | undefined
  /** True if a later task is replacing this one, so it is not retried (but see STEP-10). */
  readonly isReplaced?: boolean | undefined
  /** The last attempt that a worker snoozed or released, to recognise a repeated report. */
  readonly released?: ReleasedAttempt | undefined
  /**
   * The time from which the maximum age counts instead of the due time. A snooze, a debounced edit
   * or a late first attempt can set it.
   */
  readonly agesFromMs?: number | undefined
  readonly family?: Family | undefined
  /** The collected events, if the task is a digest. */
  readonly collected?: Collected | undefined
  /**
   * Shows whether a redriven run occupies one of its schedule's concurrency slots, or is waiting
   * for one (SCHEDULE-13).
   */
  readonly slot?: (typeof slotStates)[number] | undefined
  readonly cancelMark?: CancelMark | undefined
  readonly snoozed?: SnoozedAttempt | undefined
  readonly revision?: Revision | undefined
  readonly unread?: UnreadSnoozes | undefined
  /** When the task first ran, if it snoozed then. A snooze leaves no attempt record. */
  readonly firstStartMs?: number | undefined
  readonly lineage?: Lineage | undefined
  /** In a child's copy, this names the task that started the original, which may be gone. */
  readonly starter?: Pick<TaskRecord, 'key' | 'number'> | undefined
  /** This tells a snooze from a retry's backoff. It lasts until the next grant or redrive. */
  readonly snoozeKind?: (typeof snoozeKinds)[number] | undefined
  readonly steps?: Steps | undefined
  /** From this time on, edits do not cancel the debounced job while it waits (STEP-10). */
  readonly sparedFromMs?: number | undefined
  /** True if the task's last failure has no time limit. It matters only while FAILED (DEAD-1). */
  readonly isKept?: boolean | undefined
  /** The hash of the creating request, where `requests` cannot tell it (creating-request.ts). */
  readonly creationHash?: number | undefined
  /** The signals for which the job has not begun to wait. The list is never empty. */
  readonly earlySignals?: readonly Signal[] | undefined
}

/** Links a task with its original and its copies, which stand for the same work (copies.ts). */
export interface Lineage {
  /**
   * The key of the first copy. Unlike the original's key, it is never used again. A child that was
   * settled before it had a copy has its own number here.
   */
  readonly id: string
  /** The keys of the newest `lineageTasksMax` tasks, oldest first. */
  readonly keys: readonly string[]
  /**
   * The key of another task of the lineage that has completed since this one was created, or of the
   * task that has done its work under a copy of its parent.
   */
  readonly settledBy?: string | undefined
  /** The key of another one that has started children, and has then ended without success. */
  readonly partlyDoneBy?: string | undefined
}

/**
 * The last change of a task's target, payload or idempotency key that followed an attempt
 * (revisions.ts). Log indexes name the changes, because a restored cluster never repeats them.
 */
export interface Revision {
  /** The log index of the change. */
  readonly index: number
  /** The log index at which the idempotency key was last renewed, or 0 if it never was. */
  readonly keyIndex: number
  /** The token of the last attempt that had ended before the change, or 0 if none had. */
  readonly outdatedToken: number
  /** True if the key may have been used before a restore, or by a task that this one replaced. */
  readonly hasLostAttempts: boolean
}

/**
 * The last attempt that logged something and then snoozed. A snooze leaves no attempt record, but
 * its log often says what the task is waiting for.
 */
export interface SnoozedAttempt {
  readonly attempt: number
  readonly token: number
  readonly output: AttemptOutput
}

/** The snoozes in which a worker gave the task back because it could not read the input (JOB-4). */
export interface UnreadSnoozes {
  /** They are also counted in `snoozeCount`. */
  readonly count: number
  /** The fencing token of the last one. */
  readonly token: number
  readonly error: string
}

/** What an undo needs to know about a task that a bulk operation has cancelled (UNDO-1). */
export interface CancelMark {
  /** The id of the operation. */
  readonly operation: string
  /** The task's state just before the cancel. */
  readonly state: TaskState
  readonly nextAttemptAtMs: number
  /** How many records of its descendants and predecessors have been removed since the cancel. */
  readonly removedCount: number
  /** How the task had ended, if it was a dead letter. */
  readonly failure?: Failure | undefined
}

export interface Failure {
  readonly endedAtMs: number
  readonly endReason: EndReason
  readonly endNote: string
}

export interface Collected {
  /** The JSON text of each event, oldest first. */
  readonly events: readonly Uint8Array[]
  /**
   * The number of events at which the task becomes due at once. With 0 it waits for its due time.
   */
  readonly countMax: number
}

export interface ReleasedAttempt {
  readonly token: number
  readonly outcome: OutcomeIn<'released'>
}

export const dedupeConflicts = [
  'REJECT',
  'RETURN_EXISTING',
  'REPLACE',
  'DEBOUNCE',
  'COLLECT',
] as const
export type DedupeConflict = (typeof dedupeConflicts)[number]

/** A task's request to reserve a dedupe key. */
export interface Reservation {
  /** The dedupe key, qualified by its namespace and queue. */
  readonly key: string
  /** How long after the task's creation the key is held. With 0 it is held until the task ends. */
  readonly windowMs: number
  readonly onConflict: DedupeConflict
  /**
   * With DEBOUNCE, edits postpone the task to at most this long after its creation, and 0 means no
   * limit. The field is absent in commands of version 0.1.0 and in commands that were downgraded
   * for older nodes. An edit is then refused once an attempt has begun.
   */
  readonly maxWaitMs?: number | undefined
}

export interface CallbackCause {
  readonly event: CallbackEvent
  readonly includesPayload: boolean
  readonly atMs: number
  /** A snapshot of the task, without the parts that the callback must omit. */
  readonly task: TaskRecord
}

/** A reserved dedupe key, or a request that is remembered beyond its record (idempotency.ts). */
export interface ReservationRecord {
  readonly key: string
  readonly number: number
  /** The key of the task that holds the dedupe key, or that the request changed. */
  readonly task: string
  /** The shard time at which the reservation expires, or 0 if it lasts until its task ends. */
  readonly untilMs: number
  /** The attempt that was in flight when a remembered delete request was applied. */
  readonly attempt?: number | undefined
  /** The number of tasks that were cancelled by a remembered request to delete a schedule. */
  readonly cancelled?: number | undefined
}

/** A session shows that an executor is alive. Each executor has one per shard. */
export interface SessionRecord {
  readonly id: number
  readonly nodeId: number
  readonly ttlMs: number
  /** The shard time at which the session expires. `RenewSession` moves it forward. */
  expiresAtMs: number
}

/** A shard's meta row, written in the same batch as its records. */
export interface ShardMeta {
  readonly appliedIndex: number
  readonly appliedTerm: number
  readonly clockMs: number
  readonly nextNumber: number
  /**
   * The two halves of the state hash, a rolling hash of every change so far. It is equal on all
   * replicas at the same `appliedIndex`.
   */
  readonly stateHashHigh: number
  readonly stateHashLow: number
  readonly taskCount: number
  readonly sessions: readonly SessionRecord[]
  /** Rows that were written by builds which did not count tasks have no counts. */
  readonly counts?: readonly QueueCounts[] | undefined
  /**
   * The shard time until which the create request of some removed record may still be remembered.
   * It defaults to 0.
   */
  readonly creationsUntilMs?: number | undefined
  /** The feature level whose rules the machine follows (APPLY-2). It defaults to 0. */
  readonly level?: number | undefined
  /** This is present only if the shard was restored from a backup. */
  readonly lostPeriod?: LostPeriod | undefined
  /**
   * Tasks from this number on have a creation stamp in the id by which brokers drop duplicates. An
   * earlier task keeps its plain id, because an older version may have sent its first attempt. The
   * field is absent until the shard reaches feature level 12.
   */
  readonly stampedFrom?: number | undefined
  /**
   * When the shard reached feature level 17 and began to keep outcomes. Schedules with a lower
   * number may have lost runs of earlier times without a trace (OUTCOME-1).
   */
  readonly outcomesSince?: { readonly number: number; readonly atMs: number } | undefined
}

/** The time between the point to which a backup was restored and the end of the old cluster. */
export interface LostPeriod {
  /** Tasks and schedules with lower numbers were restored. */
  readonly belowNumber: number
  /** The end of the period, or 0 while it is not known yet. */
  readonly untilMs: number
  /** True if RESTORED-3 applies, which it does unless a version before 0.10.0 made the restore. */
  readonly capsJitter?: boolean | undefined
}

/** The number of tasks of one queue in each stored state, in the order of `countedStates`. */
export interface QueueCounts {
  readonly namespace: string
  readonly queue: string
  readonly counts: readonly number[]
  /** How many of the RETRYING tasks have a `snoozeKind`. It is absent if none has. */
  readonly snoozedCount?: number | undefined
  /** How many of the ended tasks, other than FAILED ones, are parked. It is absent if none is. */
  readonly parkedCount?: number | undefined
}

export const emptyShardMeta: ShardMeta = {
  appliedIndex: 0,
  appliedTerm: 0,
  clockMs: 0,
  nextNumber: 1,
  stateHashHigh: 0,
  stateHashLow: 0,
  taskCount: 0,
  sessions: [],
  counts: [],
}
