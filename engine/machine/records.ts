// The stored records of a shard: tasks, reservations, sessions and the meta row (for schedules see
// schedule-records.ts). They make up a snapshot; everything else in this folder is derived. In the
// lists of names, a name's position is its stored number: only append.

import type { Family } from './family-records.ts'
import type { AttemptOutcome, OutcomeIn, TaskState } from './states.ts'

export const deliveryGuarantees = ['AT_LEAST_ONCE', 'AT_MOST_ONCE'] as const
export type DeliveryGuarantee = (typeof deliveryGuarantees)[number]

/** Whether and when a failed attempt is retried. Integers only. */
export interface RetryPolicy {
  /** Attempts in all, the first included; 0: no bound but `maxAgeMs`. */
  readonly maxAttempts: number
  readonly minBackoffMs: number
  readonly maxBackoffMs: number
  /** Growth per attempt in hundredths: 200 doubles. */
  readonly multiplierPercent: number
  /** Backoff varies by up to this share, in hundredths. */
  readonly jitterPercent: number
  /** No attempt starts later than this after the due time; 0: no bound. */
  readonly maxAgeMs: number
  /** The wait before each retry, instead of the growing backoff; the last one repeats. */
  readonly waitsMs?: readonly number[] | undefined
}

/** What the client asked for. Immutable: an update replaces the whole. */
export interface TaskDefinition {
  readonly fireAtMs: number
  readonly queue: string
  /** 0–9, 9 is the most urgent. */
  readonly priority: number
  readonly retry: RetryPolicy
  readonly attemptTimeoutMs: number
  /** The first attempt has to start this long after `fireAtMs` at the latest; 0: no bound. */
  readonly startDeadlineMs: number
  readonly guarantee: DeliveryGuarantee
  /** How long the finished task stays readable. */
  readonly retentionMs: number
  /** Target, payload, labels, metadata: opaque here, read by executors and queries only. */
  readonly spec: Uint8Array
  /** Rarely used options. Absent: `plainDefinition`. */
  readonly extra?: DefinitionExtra | undefined
}

export interface DefinitionExtra {
  /** Drawn by the proposer from the jitter window: the task is due this long after `fireAtMs`. */
  readonly jitterMs: number
  /** At most `callbacksMax`; checked at the edge. */
  readonly callbacks: readonly Callback[]
  /** `spec` without payload and metadata, for callbacks that omit them. */
  readonly basicSpec: Uint8Array
  /** Tasks of the queue with the same key share a concurrency limit. */
  readonly concurrencyKey?: string | undefined
  /** Overrides of `retentionMs` by terminal state. */
  readonly retentions?: readonly StateRetention[] | undefined
  /** Workers with this handler pull the task; '': any worker. Absent: a node pushes it. */
  readonly handler?: string | undefined
  /** The task's flow in the fair queue. Absent: its concurrency key, with weight 1. */
  readonly fairness?: Fairness | undefined
  /** Tasks of the queue with the same key run one after the other. Absent: no order. */
  readonly orderingKey?: string | undefined
}

export interface Fairness {
  readonly key: string
  /** 1 to 100. */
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

/** How an attempt failed; NONE: it did not, or its outcome says it all. */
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

export interface AttemptRecord {
  /** 1 for the first try. */
  readonly attempt: number
  readonly token: number
  readonly sessionId: number
  readonly nodeId: number
  readonly startedAtMs: number
  readonly endedAtMs: number
  readonly outcome: AttemptOutcome
  /** HTTP status, or 0 when there was none. */
  readonly status: number
  /** Why it failed, in words; empty on success. Bounded by limits.ts. */
  readonly error: string
  /** First bytes of the response. Bounded by limits.ts. */
  readonly response: Uint8Array
  /** Absent for most successes, and in old records. */
  readonly details?: AttemptDetails | undefined
  /** The name of the worker that ran it. Absent: a node did. */
  readonly worker?: string | undefined
  /** The last progress text of its lease. */
  readonly progress?: string | undefined
  readonly output?: AttemptOutput | undefined
  /**
   * When its success became known, if that was after the attempt had been given up (LEASE-9). The
   * outcome is SUCCEEDED only if the success could still complete the task.
   */
  readonly lateSuccessAtMs?: number | undefined
}

/** What a handler has told of its work beside the progress text (attempt-output.ts). */
export interface AttemptOutput {
  /** In the worker's own unit; only stored, so they may have fractions. */
  readonly done: number
  readonly total: number
  /** Oldest first. */
  readonly log: readonly LogLine[]
}

export const logLevels = ['DEBUG', 'INFO', 'WARNING', 'ERROR'] as const

export interface LogLine {
  /** Ascending within an attempt, from 1. In a command 0 stands for the next. */
  readonly number: number
  readonly atMs: number
  readonly level: (typeof logLevels)[number]
  readonly message: string
}

/** Reported by the executor along with the outcome. */
export interface ResultDetails {
  readonly kind: FailureKind
  /** As a worker names it; '' otherwise. */
  readonly errorType: string
  /** Media type of the response. */
  readonly contentType: string
  /** The response was longer than what is kept. */
  readonly truncated: boolean
}

export interface AttemptDetails extends ResultDetails {
  readonly grantedAtMs: number
  /** The wait that the target asked for; 0: none. */
  readonly retryAfterMs: number
  /** When the next attempt was due; 0: there was none. */
  readonly nextAttemptAtMs: number
}

/** The right to run one attempt (LEASE-1–LEASE-3). */
export interface Lease {
  readonly sessionId: number
  readonly nodeId: number
  /** Fencing token: the log index of the grant (LEASE-2). */
  readonly token: number
  readonly attempt: number
  readonly grantedAtMs: number
  /** Shard time at which the lease ends even though its session lives. */
  readonly deadlineMs: number
  /** The name of the worker that holds it. Absent: a node does. */
  readonly worker?: string | undefined
  /** When the executor reported the start, if that was after the grant. */
  readonly startedAtMs?: number | undefined
  /** The executor's last progress text. */
  readonly progress?: string | undefined
  readonly output?: AttemptOutput | undefined
  /** When the session ends unless it is renewed. Only in responses; never stored. */
  readonly expiresAtMs?: number | undefined
  /** Whether the lease may outlast the attempt's timeout, or does so already (LEASE-10). */
  readonly overrun?: (typeof overrunStages)[number] | undefined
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
  // By a later occurrence, or a later edit of a debounced task.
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
  /** 53-bit hash of kind and `request_id`. */
  readonly hash: number
  /** The task's version after it. */
  readonly version: number
  /** The attempt that was in flight then, under the previous definition; 0: none. */
  readonly attempt: number
}

export interface TaskOrigin {
  readonly scheduleKey: string
  /** The occurrence: the time the schedule named, not the time it ran. */
  readonly nominalMs: number
  /** Absent: an older build fired it, and its schedule does not count it. */
  readonly run?: RunOrigin | undefined
}

export const runSources = ['SCHEDULE', 'MANUAL', 'BACKFILL', 'CATCHUP'] as const
export type RunSource = (typeof runSources)[number]

export interface RunOrigin {
  /** Identifies the schedule that counts this run: its key may have been reused since. */
  readonly scheduleNumber: number
  readonly source: RunSource
  /** Earlier, missed occurrences that this run covers. */
  readonly missedCount: number
  /** The first of them; 0: there are none. */
  readonly firstMissedMs: number
  readonly skipReason: SkipReason
  /** For a SKIPPED range: the schedule's spec at that time, to list the occurrences from. */
  readonly times?: Uint8Array | undefined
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
/** Why an occurrence did not run. NONE, stored as 0 ahead of the list: it did run. */
export type SkipReason = 'NONE' | (typeof skipReasons)[number]

export interface TaskRecord {
  /** `namespace/task_id`. */
  readonly key: string
  /** Unique in the shard, ascending in order of creation. */
  readonly number: number
  state: TaskState
  /** The etag: grows by one with every change of the record. */
  version: number
  definition: TaskDefinition
  readonly createdAtMs: number
  updatedAtMs: number
  /** PENDING: the due time. RETRYING: the next attempt. 0 otherwise, and at a barrier. */
  nextAttemptAtMs: number
  /** Attempts begun. */
  attemptCount: number
  lease: Lease | undefined
  /** Newest last, the last `attemptsKeptMax` only. */
  attempts: readonly AttemptRecord[]
  /** 0 until the task ended. */
  endedAtMs: number
  endReason: EndReason
  requests: readonly IdempotencyRecord[]
  readonly origin: TaskOrigin | undefined
  /** Rarely used fields. Absent: `plainTask`. */
  extra?: TaskExtra | undefined
}

export const slotStates = ['AWAITED', 'TAKEN'] as const

export interface TaskExtra {
  /** The client's reason for cancelling, or what the task was waiting for when it expired. */
  readonly endNote: string
  readonly snoozeCount: number
  readonly redriveCount: number
  /** Attempts that the retry policy does not count: interrupted, or before a redrive. */
  readonly attemptsBefore: number
  /** The dedupe key reservation that the task was created with. */
  readonly reservation: Reservation | undefined
  /** The event that this callback reports; undefined: the task is no callback. */
  readonly cause: CallbackCause | undefined
  /** A later task replaces this one: the attempt in flight is its last. */
  readonly isReplaced?: boolean | undefined
  /** The last attempt that a worker snoozed or released, to recognise a repeated report. */
  readonly released?: ReleasedAttempt | undefined
  /** Restarts the maximum age: set by a snooze, a debounced edit and a late first attempt. */
  readonly agesFromMs?: number | undefined
  readonly family?: Family | undefined
  /** The task is a digest. */
  readonly collected?: Collected | undefined
  /** Whether a redriven run has got a slot of its schedule, or waits for one (SCHEDULE-13). */
  readonly slot?: (typeof slotStates)[number] | undefined
}

export interface Collected {
  /** JSON texts, oldest first. */
  readonly events: readonly Uint8Array[]
  /** With this many the task is due at once; 0: it waits for its time. */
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
  /** Namespace, queue and dedupe key. */
  readonly key: string
  /** Held this long after the creation; 0: until the task has ended. */
  readonly windowMs: number
  readonly onConflict: DedupeConflict
  /**
   * DEBOUNCE: edits postpone the task to at most this long after its creation; 0: no bound. Absent
   * in downgraded commands and those of 0.1.0: then an edit is refused once an attempt has begun.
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
  /** Key of the task. */
  readonly task: string
  /** Shard time at which it is free again; 0: when its task has ended. */
  readonly untilMs: number
  /** For a delete request: the attempt that was in flight then. */
  readonly attempt?: number | undefined
  /** For a request that deleted a schedule: how many tasks it cancelled. */
  readonly cancelled?: number | undefined
}

/** An executor's liveness with this shard (one per executor and shard). */
export interface SessionRecord {
  readonly id: number
  readonly nodeId: number
  readonly ttlMs: number
  /** Shard time; renewed by `RenewSession`. */
  expiresAtMs: number
}

/** A shard's meta row, written in the same batch as its records. */
export interface ShardMeta {
  readonly appliedIndex: number
  readonly appliedTerm: number
  readonly clockMs: number
  readonly nextNumber: number
  /** Rolling digest of every transition so far: equal on all replicas at equal `appliedIndex`. */
  readonly digestHigh: number
  readonly digestLow: number
  readonly taskCount: number
  readonly sessions: readonly SessionRecord[]
  /** Absent in rows written before tasks were counted. */
  readonly counts?: readonly QueueCounts[] | undefined
  /** Shard time until which create requests of removed records may be remembered. Absent: 0. */
  readonly creationsUntilMs?: number | undefined
  /** The feature level whose rules the machine follows (APPLY-2). Absent: 0. */
  readonly level?: number | undefined
  /** Absent: the shard was never restored. */
  readonly lostPeriod?: LostPeriod | undefined
}

/** The time between a restored point and the end of the cluster that it came from. */
export interface LostPeriod {
  /** Tasks and schedules with lower numbers were restored. */
  readonly belowNumber: number
  /** 0: not known yet. */
  readonly untilMs: number
}

/** Tasks of one queue by stored state, in the order of `countedStates`. */
export interface QueueCounts {
  readonly namespace: string
  readonly queue: string
  readonly counts: readonly number[]
}

export const emptyShardMeta: ShardMeta = {
  appliedIndex: 0,
  appliedTerm: 0,
  clockMs: 0,
  nextNumber: 1,
  digestHigh: 0,
  digestLow: 0,
  taskCount: 0,
  sessions: [],
  counts: [],
}
