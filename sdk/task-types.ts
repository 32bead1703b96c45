// The SDK's types for tasks. Times are Dates, durations are milliseconds.

import type { MessageInput, MessageOfTask } from './message-target.ts'
import type { TimeInput } from './wire-values.ts'

export type TaskState =
  | 'PENDING'
  | 'READY'
  | 'CLAIMED'
  | 'RUNNING'
  | 'RETRYING'
  | 'COMPLETED'
  | 'FAILED'
  | 'CANCELLED'
  | 'EXPIRED'
  | 'SKIPPED'

/** Why an occurrence of a schedule did not run. */
export type SkipReason =
  | 'OVERLAP'
  | 'PAUSED'
  | 'CATCHUP_WINDOW'
  | 'CATCHUP_LIMIT'
  | 'CATCHUP_POLICY'
  | 'BUFFER_FULL'
  | 'CALENDAR'
  | 'DST_GAP'
  | 'QUOTA'
  | 'SCHEDULE_ENDED'

export type DeliveryGuarantee = 'AT_LEAST_ONCE' | 'AT_MOST_ONCE'
export type HttpMethod = 'POST' | 'PUT' | 'PATCH' | 'GET' | 'DELETE' | 'HEAD'

export interface Webhook {
  readonly url: string
  /** Default POST. */
  readonly method?: HttpMethod
  readonly headers?: Readonly<Record<string, string>>
  /** Response bytes to store, up to 64 KiB. Default 4 KiB; -1 stores none. */
  readonly responseBytesMax?: number
  /** Name of the secret that signs it. Default: `default`, if the namespace has one. */
  readonly signingSecret?: string
  /** Sends the request unsigned, even if the namespace has a secret. */
  readonly unsigned?: boolean
  /** Name of the credential that authenticates the request. */
  readonly credential?: string
  /** Fills in `{{task_id}}`, `{{attempt}}`, `{{schedule_id}}` and `{{scheduled_time}}`. */
  readonly templatePayload?: boolean
}

/** A webhook as the server keeps it. */
export type WebhookOfTask = Required<Pick<Webhook, 'url' | 'method' | 'headers'>>

/** Bytes are sent unchanged, strings as UTF-8 (by default `text/plain`), anything else as JSON. */
export type Payload = Uint8Array | string | number | boolean | object | null

/** Omitted fields take the queue's or the server's defaults; see docs/guides/tasks.md. */
export interface RetryInput {
  /** Includes the first attempt. With -1 only `maxAgeMs` limits the attempts. */
  readonly maxAttempts?: number
  /** No attempt begins later than this after the first. */
  readonly maxAgeMs?: number
  readonly minBackoffMs?: number
  readonly maxBackoffMs?: number
  readonly backoffMultiplier?: number
  /** 0 to 1: the part of each wait that is random. */
  readonly jitter?: number
  /** The longest wait that the receiver may ask for (`Retry-After`). Default 1 hour. */
  readonly maxRetryAfterMs?: number
  /** Ignores the receiver's `Retry-After`. */
  readonly ignoreRetryAfter?: boolean
  /** Evaluated in order, before the default rules; the first match wins. */
  readonly rules?: readonly RetryRule[]
}

export type FailureKind =
  | 'HTTP_STATUS'
  | 'TIMEOUT'
  | 'CONNECT'
  | 'DNS'
  | 'TLS'
  | 'BLOCKED'
  | 'BROKER'
  | 'WORKER'
  | 'LEASE_LOST'
  | 'CONFIGURATION'
  | 'TARGET_DISABLED'

/** The action for an outcome that matches any of the statuses, kinds or error types. */
export interface RetryRule {
  /** A status, or both ends of a range. */
  readonly statuses?: readonly (number | readonly [first: number, last: number])[]
  readonly kinds?: readonly FailureKind[]
  readonly errorTypes?: readonly string[]
  readonly action: 'RETRY' | 'FAIL' | 'THROTTLE' | 'DISABLE_TARGET' | 'SUCCEED'
  /** Replaces the computed backoff. */
  readonly backoffMs?: number
}

/** Prevents a second task with the same key in the same namespace and queue. */
export interface DedupeInput {
  readonly key: string
  /** The key is reserved this long after the creation. Default: until the task has ended. */
  readonly windowMs?: number
  /**
   * REJECT (the default) fails with ALREADY_EXISTS. RETURN_EXISTING returns the first task. REPLACE
   * updates it if no attempt has started. DEBOUNCE also restarts the window, and creates a new task
   * once a run has started, so that the last definition is always delivered.
   */
  readonly onConflict?: 'REJECT' | 'RETURN_EXISTING' | 'REPLACE' | 'DEBOUNCE'
  /** With DEBOUNCE: the longest delay after the first call. Default: unlimited. */
  readonly maxWaitMs?: number
}

/** Delays a task by less than `maxMs`, to spread out tasks that are due together. */
export interface JitterInput {
  readonly maxMs: number
  /** The delay is a hash of the id (STABLE, the default) or random. */
  readonly mode?: 'STABLE' | 'RANDOM'
}

export type CallbackEvent = 'SUCCESS' | 'ATTEMPT_FAILURE' | 'DEAD_LETTER' | 'CANCELLED' | 'MISSED'

/** Reports the task's outcome as a JSON Event, delivered as a task of its own. */
export interface CallbackInput {
  readonly events: readonly CallbackEvent[]
  /** Either this or `message`. */
  readonly webhook?: Webhook | string
  readonly message?: MessageInput
  /** With the task's payload and result. Default false. */
  readonly includePayload?: boolean
}

/** The fields that can be updated until a task ends. */
export interface TaskChanges {
  /** The due time. Without this or `delayMs`, the task is due at once. */
  readonly at?: TimeInput
  /** The due time, relative to when the server accepts the task. */
  readonly delayMs?: number
  /** A URL or a full request. Give one of `webhook`, `message` and `worker`. */
  readonly webhook?: Webhook | string
  /** Publishes the payload to a broker. */
  readonly message?: MessageInput
  /** Runs the task on a worker that pulls from its queue. */
  readonly worker?: WorkerInput
  readonly payload?: Payload
  readonly contentType?: string
  /** Default `default`. */
  readonly queue?: string
  /** Tasks of a queue with the same key are limited and paused together. At most 128 bytes. */
  readonly concurrencyKey?: string
  /**
   * Fair queuing: keys share the queue in proportion to their weights, however many tasks each has.
   * Default: the concurrency key, with weight 1.
   */
  readonly fairness?: { readonly key: string /** 1 to 100; default 1. */; readonly weight?: number }
  /** 0 to 9; 9 is the most urgent. */
  readonly priority?: number
  /** Searchable. */
  readonly labels?: Readonly<Record<string, string>>
  /** Kept with the task, not searchable. */
  readonly metadata?: Readonly<Record<string, string>>
  readonly retry?: RetryInput
  /** If no attempt has begun this long after it was due, it ends EXPIRED. */
  readonly startDeadlineMs?: number
  readonly attemptTimeoutMs?: number
  readonly deliveryGuarantee?: DeliveryGuarantee
  /** How long the task is retained after it ends. */
  readonly retentionMs?: number
  readonly jitter?: JitterInput
  /** At most 8. */
  readonly callbacks?: readonly CallbackInput[]
}

/** Selects among the workers of a queue. */
export interface WorkerInput {
  /** The handler's name: 1 to 128 of `[A-Za-z0-9_.:~-]`. Default: the worker's only handler. */
  readonly handler?: string
}

/** Has a target: `webhook`, `message` or `worker`. */
export interface TaskInput extends TaskChanges {
  /** 1 to 200 of `[A-Za-z0-9_.:~-]`. Default: a new one, ordered by time. */
  readonly taskId?: string
  /** Default: the client's. */
  readonly namespace?: string
  /** If set, the server chooses `taskId`. */
  readonly dedupe?: DedupeInput
  /**
   * Tasks of a queue with the same key run one at a time, ordered by due time, then by creation. A
   * retrying task blocks the rest. If set, the server chooses `taskId`.
   */
  readonly orderingKey?: string
  /** The W3C trace context that its attempts continue. Default: OpenTelemetry's active span. */
  readonly traceContext?: { readonly traceparent: string; readonly tracestate?: string }
}

export interface RetryPolicyOfTask {
  readonly maxAttempts: number
  readonly maxAgeMs: number | undefined
  readonly minBackoffMs: number | undefined
  readonly maxBackoffMs: number | undefined
  readonly backoffMultiplier: number
  readonly jitter: number | undefined
}

export interface InFlightAttempt {
  readonly attemptNumber: number
  /** The node or worker that runs the attempt. */
  readonly executor: string
  /** The fencing token; a string because it could exceed 2^53. */
  readonly leaseToken: string
  readonly startTime: Date | undefined
  readonly deadlineTime: Date | undefined
  readonly cancelRequested: boolean
  /** What the worker or receiver has last reported; empty if nothing. */
  readonly progress: string
}

export interface AttemptError {
  /** `HTTP_STATUS`, `TIMEOUT`, `CONNECT`, …: FailureKind without its prefix. */
  readonly kind: string
  readonly message: string
  /** 0: no response. */
  readonly httpStatus: number
  /** As the worker names it, such as `RangeError`; retry rules match it. */
  readonly errorType: string
  /** Of a worker's error. Only the attempts of `listAttempts` and `getDeadLetter` have it. */
  readonly stack: string
  readonly attemptNumber: number
  readonly time: Date | undefined
}

export interface TaskResult {
  readonly data: Uint8Array
  readonly contentType: string
  readonly httpStatus: number
  /** The response was longer and is cut. */
  readonly truncated: boolean
  readonly attemptNumber: number
  readonly time: Date | undefined
}

/** A stored task. Lists and writes leave payload, metadata, headers and result data empty. */
export interface Task {
  readonly namespace: string
  readonly taskId: string
  readonly queue: string
  /** Empty if unset. */
  readonly concurrencyKey: string
  readonly fairness: { readonly key: string; readonly weight: number } | undefined
  /** Empty if unset. */
  readonly orderingKey: string
  readonly webhook: WebhookOfTask | undefined
  readonly message: MessageOfTask | undefined
  readonly worker: { readonly handler: string } | undefined
  readonly payload: Uint8Array
  readonly contentType: string
  readonly scheduleTime: Date | undefined
  readonly priority: number
  readonly labels: Readonly<Record<string, string>>
  readonly metadata: Readonly<Record<string, string>>
  readonly retry: RetryPolicyOfTask | undefined
  readonly startDeadlineMs: number | undefined
  readonly attemptTimeoutMs: number | undefined
  readonly deliveryGuarantee: DeliveryGuarantee
  readonly retentionMs: number | undefined

  readonly state: TaskState
  /** For conditional updates; changes whenever the definition or the state does. */
  readonly etag: string
  readonly version: number
  readonly createTime: Date | undefined
  readonly updateTime: Date | undefined
  readonly nextAttemptTime: Date | undefined
  readonly attemptCount: number
  readonly inFlightAttempt: InFlightAttempt | undefined
  readonly lastError: AttemptError | undefined
  readonly startTime: Date | undefined
  readonly endTime: Date | undefined
  /** `SUCCEEDED`, `MAX_ATTEMPTS`, …; undefined until the task ends. */
  readonly endReason: string | undefined
  /** Set, with `nominalTime`, if a schedule created the task. */
  readonly scheduleId: string | undefined
  readonly nominalTime: Date | undefined
  readonly skipReason: string | undefined
  readonly deadLetterReason: string | undefined
  readonly result: TaskResult | undefined
  /** When the record will be deleted. */
  readonly expireTime: Date | undefined
  /** How often the task was redriven after failing. */
  readonly redriveCount: number
  /** The task's origin: `API`, `SCHEDULE`, `REDRIVE`, `CALLBACK`, … */
  readonly triggerSource: string
  readonly shard: number
}

/** A FAILED task with the details of its failure. */
export interface DeadLetter {
  readonly task: Task
  /** `MAX_ATTEMPTS`, `PERMANENT_ERROR`, … */
  readonly reason: string
  readonly since: Date | undefined
  /** The last attempts, newest first. Only `getDeadLetter` fills them in. */
  readonly attempts: readonly Attempt[]
  readonly expireTime: Date | undefined
}

/** One sentence of why a task has or has not run. */
export interface Explanation {
  /** UPPER_SNAKE, for programs. */
  readonly code: string
  readonly message: string
  readonly time: Date | undefined
}

/** One delivery attempt. */
export interface Attempt {
  readonly taskId: string
  readonly attemptNumber: number
  readonly executor: string
  readonly leaseToken: string
  readonly dueTime: Date | undefined
  readonly startTime: Date | undefined
  readonly endTime: Date | undefined
  /** `SUCCEEDED`, `FAILED_RETRYABLE`, …; undefined while in flight. */
  readonly outcome: string | undefined
  readonly error: AttemptError | undefined
  readonly result: TaskResult | undefined
}
