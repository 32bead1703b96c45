// The types of inputs and results. Times are Dates, durations milliseconds.
// Generated from proto/sched/v1 by `npm run generate`; do not edit.

import type { HttpStatuses, Payload, TargetKind } from '../field-codecs.ts'
import type { TimeInput } from '../wire-values.ts'

/**
 * An HTTP request with the task's payload as body, signed as Standard Webhooks 1.0.0 says.
 * Success is a 2xx status, unless the retry rules say otherwise, or the response is 202 with
 * `task-report-within: <seconds>`: then the receiver reports later (see AttemptReport). Redirects
 * are not followed.
 */
export interface Webhook {
  /**
   * http or https, at most 2048 characters, no user info; a fragment is not sent. Private, loopback
   * and link-local addresses are refused unless the operator allows them; the connected address is
   * what counts.
   */
  readonly url: string
  /** Default POST. */
  readonly method?: HttpMethod
  /**
   * Sent as they are. At most 64; names at most 128 characters, values at most 4096. Names are not
   * case sensitive. Refused: hop-by-hop headers, `host`, `content-length`, and those schedd sets
   * itself (`webhook-*`, `schedule-id`, `scheduled-time`, `task-*`, `trigger-source`,
   * `idempotency-key`, `user-agent`, and `content-type`, which is the task's `contentType`).
   */
  readonly headers?: Readonly<Record<string, string>>
  /**
   * Name of the webhook secret of the namespace that signs the request. Empty: the namespace's
   * secret `default`, if there is one; otherwise the request is not signed.
   */
  readonly signingSecret?: string
  /**
   * Name of a credential of the namespace: bearer token, basic, OAuth client or TLS client
   * certificate. Empty: none.
   */
  readonly credential?: string
  /**
   * Replaces `{{task_id}}`, `{{attempt}}`, `{{schedule_id}}`, `{{scheduled_time}}` in the payload,
   * which then has to be valid UTF-8. Default false.
   */
  readonly templatePayload?: boolean
  /**
   * How much of the response body is kept, in bytes. 0: the namespace's default (4 KiB). At most 64
   * KiB; what is longer is truncated, not an error. -1: nothing is kept.
   */
  readonly responseBytesMax?: number
  /** The sender does not sign, whatever secrets there are. Default false. */
  readonly unsigned?: boolean
}

/** Where a message goes in RabbitMQ. A message that no queue takes is a failed attempt. */
export interface RabbitmqDestinationInput {
  /** Empty: the default exchange, and the routing key names a queue. */
  readonly exchange?: string
  /** At most 255 bytes. */
  readonly routingKey?: string
  /** The broker need not write the message to disk. Default false. */
  readonly transient?: boolean
}

/** Where a message goes in NATS JetStream. A subject without a stream is a failed attempt. */
export interface NatsDestinationInput {
  /** Without wildcards. */
  readonly subject: string
}

/** Where a message goes in Redis. */
export interface RedisStreamDestinationInput {
  /** The stream. */
  readonly key: string
  /** The stream is trimmed to about this many entries. 0: never. */
  readonly maxLength?: number
}

/** Where a message goes in Kafka. */
export interface KafkaDestinationInput {
  /** The topic. */
  readonly topic: string
  /**
   * The record's key. Empty: the ordering key of the task if it has one, otherwise the task id.
   */
  readonly key?: string
}

/** Where a message goes in SQS. */
export interface SqsDestinationInput {
  /** The queue's address. */
  readonly queueUrl: string
  /**
   * For FIFO queues. Empty: the ordering key of the task if it has one, otherwise the task id.
   */
  readonly messageGroupId?: string
}

/**
 * A message published to a broker, confirmed by it. The broker's deduplication id is the task id.
 */
export interface MessageInput {
  /** Name of a connection of the namespace, see ConnectionService. */
  readonly connection: string
  /** RabbitMQ. */
  readonly rabbitmq?: RabbitmqDestinationInput
  /** NATS JetStream. */
  readonly nats?: NatsDestinationInput
  /** A Redis stream. */
  readonly redisStream?: RedisStreamDestinationInput
  /** Kafka. */
  readonly kafka?: KafkaDestinationInput
  /** Amazon SQS or what speaks its protocol. */
  readonly sqs?: SqsDestinationInput
  /**
   * Message headers or attributes. At most 64; names at most 128 characters, values at most 4096.
   * Refused are those that a WebhookTarget refuses.
   */
  readonly headers?: Readonly<Record<string, string>>
}

/** A worker that leases tasks of the task's queue through WorkerService. */
export interface WorkerInput {
  /**
   * Which function of the worker runs the task; workers may ask for some only. 1 to 128 characters
   * of `[A-Za-z0-9_.:~-]`. Empty: the worker's only one.
   */
  readonly handler?: string
}

/** Where the attempts of a task go. Exactly one kind is set. */
export interface TargetInput {
  /** An HTTP request. */
  readonly webhook?: Webhook | string
  /** A message to a broker. */
  readonly message?: MessageInput
  /** A worker that asks for work. */
  readonly worker?: WorkerInput
}

/** What to do about one kind of outcome. */
export interface RetryRule {
  /** Any of these statuses, both ends included. */
  readonly statuses?: readonly HttpStatuses[]
  /** Any of these kinds of failure. */
  readonly kinds?: readonly FailureKind[]
  /** Any of these error types, as the worker names them. At most 16 of at most 128 characters. */
  readonly errorTypes?: readonly string[]
  /** What to do when one of the above matches. */
  readonly action: RetryAction
  /** Wait for this long instead of the computed backoff. Unset: the computed one. */
  readonly backoffMs?: number
}

/**
 * What a failed attempt leads to. The first limit that is reached ends the task: `maxAttempts` OR
 * `maxAge`.
 */
export interface RetryInput {
  /**
   * Total attempts, INCLUDING THE FIRST. 0: inherited, by default no limit but `maxAgeMs`. 1: no
   * retry. At most 1000. -1: no limit; `maxAgeMs` then has to be set.
   */
  readonly maxAttempts?: number
  /**
   * No retry is planned for later than this after the due time; or after the first attempt, if that
   * was held back for more than a tenth of it; or after the time that a worker or a receiver
   * postponed the task to. Unset: inherited; by default no limit where `maxAttempts` is set,
   * otherwise 3 days, or for a run of a schedule that holds up later ones until the next one is
   * due, but at least 10 minutes. 1 second to 366 days.
   */
  readonly maxAgeMs?: number
  /**
   * Wait before the second attempt. Unset: inherited, by default 1 second. 100 ms to 24 hours.
   */
  readonly minBackoffMs?: number
  /**
   * Upper bound of the wait. Unset: inherited, by default 10 minutes, or 1 hour where `maxAttempts`
   * is set. `minBackoffMs` to 7 days.
   */
  readonly maxBackoffMs?: number
  /**
   * Each wait is the one before times this. 0: inherited, by default 2. 1.0 to 10.0; 1.0 is a
   * constant wait. Kept in hundredths.
   */
  readonly backoffMultiplier?: number
  /**
   * Part of the wait that is random: 0.2 means 80 % to 100 % of it. Unset: inherited, by default
   * 0.2. 0 to 1, kept in hundredths.
   */
  readonly jitter?: number
  /** Ignores `Retry-After` and `task-snooze-until` in the response. Default false. */
  readonly ignoreRetryAfter?: boolean
  /**
   * Upper bound of a wait that the response asks for. Unset: inherited, by default 1 hour. At most
   * 7 days. Where it is set it also bounds for how long a response may postpone the task
   * (`task-snooze-until`). Like the option before, it guards against receivers, which may be
   * somebody else's: a worker's own `retryAfter` is always obeyed.
   */
  readonly maxRetryAfterMs?: number
  /**
   * Looked at in order, before the default rules; the first that matches decides. At most 32.
   * Default rules: 2xx success; 410 DISABLE_TARGET; 400, 406, 411 to 417, 422, 426, 428, 431 and
   * 451 FAIL, since the same request would be refused again; all else RETRY, of these 429, 502, 503
   * and 504 also THROTTLE.
   */
  readonly rules?: readonly RetryRule[]
  /**
   * The wait before each retry, instead of a backoff that grows: at most 32, each 100 ms to 366
   * days. Unless they are set beside it, `maxAttempts` is one more than the waits, and there is no
   * `maxAgeMs` and no `jitter`. With more attempts the last wait repeats. Not with `minBackoffMs`,
   * `maxBackoffMs` or `backoffMultiplier`. An update that sets the waits unsets those of these six
   * that it does not name; one that sets a backoff removes the waits. Empty: inherited, unless a
   * backoff is set.
   */
  readonly waitsMs?: readonly number[]
}

/** Keeps a second task with the same key from being created. */
export interface DedupeInput {
  /**
   * 1 to 200 bytes of UTF-8. The key is known per namespace and queue; with an ordering key, per
   * ordering key. With a dedupe key `taskId` has to be empty: the server's id then routes to the
   * key's shard.
   */
  readonly key: string
  /**
   * How long the key is held, from the creation on. Unset: until the task is terminal. 1 second to
   * 30 days.
   */
  readonly windowMs?: number
  /** What happens to the second one. */
  readonly onConflict?: DedupeConflict
  /**
   * With DEBOUNCE: the longest that updates can postpone the task, from its creation. Unset:
   * unlimited. 1 second to 30 days.
   */
  readonly maxWaitMs?: number
  /**
   * With COLLECT: with this many events the digest is due at once. 1 to 1000. 0: it waits for its
   * time.
   */
  readonly maxCount?: number
}

/**
 * How an occurrence or a task is moved within a window, to spread what is due at round times.
 */
export interface JitterInput {
  /** Length of the window. The time moves later only, by less than this. At most 24 hours. */
  readonly maxMs: number
  /** How the offset in the window is chosen. */
  readonly mode?: JitterMode
}

/** A message about the outcome of a task or a schedule, delivered as a task of its own. */
export interface CallbackInput extends TargetInput {
  /** The events that trigger it. At least one. */
  readonly events: readonly CallbackEvent[]
  /** The event contains the task's payload and result. Default false. */
  readonly includePayload?: boolean
}

/** Fair queuing: how keys share the capacity of a queue. */
export interface FairnessInput {
  /**
   * Keys get turns in proportion to their weights, however many tasks each has. At most 128 bytes.
   */
  readonly key: string
  /** Share of this key, the newest task's counts. 0: 1. 1 to 100. */
  readonly weight?: number
}

/**
 * W3C trace context, kept with the task and sent with every attempt. A node that records traces
 * sends the context of the attempt's span instead, also in the task of a WorkerAssignment.
 */
export interface TraceContextInput {
  /** As the header of this name. At most 128 characters. */
  readonly traceparent: string
  /** As the header of this name. At most 512 characters. */
  readonly tracestate?: string
}

/** The fields of {@link TaskInput} that an update can change. */
export interface TaskChanges extends TargetInput {
  /**
   * The queue, whose limits and order hold. 1 to 100 characters of `[A-Za-z0-9_.-]`. Empty:
   * `default`. A queue that does not exist is an error, unless the namespace creates queues on use.
   */
  readonly queue?: string
  /**
   * What is delivered. At most 256 KiB unless the operator allows more by `tasks.payloadBytesMax`,
   * and never above 1 MiB. Not in BASIC.
   */
  readonly payload?: Payload
  /** Default: by the form of `payload`. */
  readonly contentType?: string
  /**
   * When it is due. Neither this nor `delayMs`: now. In the past: now. At most 10 years ahead. Kept
   * in milliseconds; a finer part is rounded up, so that the task is never early.
   */
  readonly at?: TimeInput
  /** Instead of `at`: this long after the server has taken the request. 0 to 10 years. */
  readonly delayMs?: number
  /**
   * 0 to 9; 9 IS THE MOST URGENT. Default 0. Among READY tasks of a queue; waiting raises it
   * slowly, so that nothing starves.
   */
  readonly priority?: number
  /**
   * To find tasks by. At most 64; keys 1 to 63 characters of `[A-Za-z0-9_./-]`, values at most 255.
   */
  readonly labels?: Readonly<Record<string, string>>
  /**
   * Kept with the task, given to workers, not searchable. At most 64; keys at most 63 characters,
   * values at most 4096, 16 KiB in all. Not in BASIC.
   */
  readonly metadata?: Readonly<Record<string, string>>
  /** In answers of the FULL view: the policy in force, with what was inherited filled in. */
  readonly retry?: RetryInput
  /**
   * Not started this long after it was due: EXPIRED. Unset: the queue's, by default never. 1 second
   * to 366 days.
   */
  readonly startDeadlineMs?: number
  /**
   * How long one attempt may take. Unset: the queue's, by default 30 seconds. 1 second to 30
   * minutes for webhooks and queues, to 24 hours for workers.
   */
  readonly attemptTimeoutMs?: number
  /** Default AT_LEAST_ONCE. */
  readonly deliveryGuarantee?: DeliveryGuarantee
  /**
   * Unset: the queue's. The offset in the window is chosen on create; `nextAttemptTime` shows it.
   */
  readonly jitter?: JitterInput
  /**
   * How long the record stays after its end. Unset: the queue's. 1 minute to 366 days: a request
   * that is repeated after a lost response has to find the record of the first.
   */
  readonly retentionMs?: number
  /** At most 8. */
  readonly callbacks?: readonly CallbackInput[]
  /**
   * Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
   * bytes. Empty: only the queue's limits.
   */
  readonly concurrencyKey?: string
  /** Unset: the concurrency key is also the fairness key, with weight 1. */
  readonly fairness?: FairnessInput
}

/** A task. Lists and writes leave its payload, metadata, headers and result data empty. */
export interface TaskInput extends TaskChanges {
  /** Default: the client's. */
  readonly namespace?: string
  /**
   * Unique in the namespace as long as the record is kept. 1 to 200 characters of
   * `[A-Za-z0-9_.:~-]`. Empty on create: the server creates one, from `requestId` if there is one,
   * so that a repeated request gets the same. Ids with `@` are the server's:
   * `schedule_id@20271224T180000.000Z` for an occurrence.
   */
  readonly taskId?: string
  /**
   * Unset: `taskId` alone makes the task unique. The key stays that of the queue the task was
   * created in.
   */
  readonly dedupe?: DedupeInput
  /**
   * Tasks with the same ordering key in a queue run one after the other, in the order of `at`, then
   * of creation; one that retries holds up the rest, one that has ended does not. At most 128
   * bytes. Empty: no order. With an ordering key `taskId` has to be empty (the server's id then
   * routes to the key's shard), there is no jitter, and the queue can not be changed.
   */
  readonly orderingKey?: string
  /** What its attempts continue. Default: OpenTelemetry's active span. */
  readonly traceContext?: TraceContextInput
  /** What a creation does if a task with this `taskId` exists. Default FAIL. */
  readonly ifExists?: IfExists
}

/**
 * Every so often. Whole days keep their hour on the wall clock of `timeZone`, from the first time
 * on; everything else counts by the second, and so do days in schedules that version 0.1.0
 * defined.
 */
export interface Interval {
  /** 1 second to 366 days. */
  readonly everyMs: number
  /** What is counted from. */
  readonly anchor?: IntervalAnchor
  /** Added to every time. Less than `everyMs`. */
  readonly phaseMs?: number
}

/** How a calendar is used. */
export interface CalendarUse {
  /** The calendar's id. */
  readonly calendarId: string
  /** What its days do. */
  readonly mode?: CalendarMode
}

/**
 * The times of a schedule: the union of everything listed, minus what is excluded, from
 * `startTime` to `endTime`. A time listed twice is one occurrence. At most one occurrence per
 * second.
 */
export interface ScheduleTimes {
  /**
   * Cron expressions: 5 fields, 6 with seconds first, or 7 with the year last; `@hourly` and the
   * other aliases; names, ranges, steps, lists, `L`, `#`, `H` (a hash of the schedule's id). Day of
   * month and day of week together mean OR, as in Vixie cron, unless one begins with `*`. At most
   * 16 of at most 256 characters.
   */
  readonly cron?: string | readonly string[]
  /** Fixed intervals. At most 16. */
  readonly intervals?: readonly Interval[]
  /** RFC 5545 recurrence rules, without `DTSTART`. At most 16 of at most 512 characters. */
  readonly rrules?: string | readonly string[]
  /** Single times. At most 1000. */
  readonly times?: readonly TimeInput[]
  /** Cron expressions of times that do not count. At most 16. */
  readonly excludeCron?: string | readonly string[]
  /** Single times that do not count. At most 1000. */
  readonly excludeTimes?: readonly TimeInput[]
  /** Names of calendars of the namespace. At most 16. */
  readonly calendars?: readonly CalendarUse[]
  /** First possible time. Unset: the creation. */
  readonly startTime?: TimeInput
  /** Last possible time, included. Unset: no end. */
  readonly endTime?: TimeInput
  /**
   * IANA name for cron, rules, calendars and intervals of whole days. Empty: `UTC`. What is not
   * known is refused.
   */
  readonly timeZone?: string
  /** For local times that do not exist. Default SHIFT_FORWARD. */
  readonly dstGapPolicy?: DstGapPolicy
  /** For local times that exist twice. Default FIRST. */
  readonly dstOverlapPolicy?: DstOverlapPolicy
  /**
   * For a day of the month in `cron` or `rrules` that some months lack, such as the 31st. Unset:
   * SKIP, with a warning.
   */
  readonly shortMonths?: ShortMonths
}

/** What the tasks of a schedule are like. Fields as in Task. */
export interface TemplateInput extends TargetInput {
  /**
   * The queue, whose limits and order hold. 1 to 100 characters of `[A-Za-z0-9_.-]`. Empty:
   * `default`. A queue that does not exist is an error, unless the namespace creates queues on use.
   */
  readonly queue?: string
  /**
   * What is delivered. At most 256 KiB unless the operator allows more by `tasks.payloadBytesMax`,
   * and never above 1 MiB. Not in BASIC.
   */
  readonly payload?: Payload
  /** Default: by the form of `payload`. */
  readonly contentType?: string
  /**
   * 0 to 9; 9 IS THE MOST URGENT. Default 0. Among READY tasks of a queue; waiting raises it
   * slowly, so that nothing starves.
   */
  readonly priority?: number
  /** In addition to the schedule's; these win. */
  readonly labels?: Readonly<Record<string, string>>
  /**
   * Kept with the task, given to workers, not searchable. At most 64; keys at most 63 characters,
   * values at most 4096, 16 KiB in all. Not in BASIC.
   */
  readonly metadata?: Readonly<Record<string, string>>
  /** In answers of the FULL view: the policy in force, with what was inherited filled in. */
  readonly retry?: RetryInput
  /**
   * As in Task, from the nominal time plus jitter on: also for a run that is caught up with or
   * buffered.
   */
  readonly startDeadlineMs?: number
  /**
   * How long one attempt may take. Unset: the queue's, by default 30 seconds. 1 second to 30
   * minutes for webhooks and queues, to 24 hours for workers.
   */
  readonly attemptTimeoutMs?: number
  /** Default AT_LEAST_ONCE. */
  readonly deliveryGuarantee?: DeliveryGuarantee
  /** At most 8. */
  readonly callbacks?: readonly CallbackInput[]
  /**
   * Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
   * bytes. Empty: only the queue's limits.
   */
  readonly concurrencyKey?: string
  /** Unset: the concurrency key is also the fairness key, with weight 1. */
  readonly fairness?: FairnessInput
}

/** What happens to occurrences that were missed. */
export interface Catchup {
  /** Which of them run. Default ONCE. */
  readonly mode?: CatchupMode
  /**
   * Missed longer ago than this: SKIPPED. Unset: 1 day, or until the next time where that is
   * longer, so that a monthly run survives an outage of two days; 1 day itself means the same. 10
   * seconds to 366 days.
   */
  readonly windowMs?: number
  /** With ALL: at most this many, the newest. 0: 100. At most 10,000. */
  readonly maxRuns?: number
  /** Later than this is missed; up to it is only late. Unset: 60 seconds. 1 second to 1 hour. */
  readonly graceMs?: number
}

/**
 * How an occurrence or a task is moved within a window, to spread what is due at round times.
 */
export interface ScheduleJitterInput {
  /** Length of the window. The time moves later only, by less than this. At most 24 hours. */
  readonly jitterMs?: number
  /** How the offset in the window is chosen. */
  readonly jitterMode?: JitterMode
}

/** When a schedule pauses by itself. */
export interface PausePolicyInput {
  /** After this many runs in a row that ended FAILED. 0: never. At most 1000. */
  readonly pauseAfterFailures?: number
  /** Tries again after this long; the next failure pauses again. Unset: stays paused. */
  readonly resumeAfterMs?: number
}

/** What happens to a schedule that has ended. */
export interface CompletionPolicyInput {
  /** Deleted with this delay after its last run is over. Unset: kept for ever. */
  readonly deleteAfterMs?: number
}

/**
 * How long finished tasks are retained. When any bound is reached, the oldest are deleted first.
 */
export interface ScheduleRetentionInput {
  /** Unset: inherited, by default 7 days. 0 seconds to 366 days. */
  readonly retentionMs?: number
  /** Of one schedule or one queue. 0: no bound. At most 10,000,000. */
  readonly retentionMaxCount?: number
  /** Other ages for some states. At most one per state. */
  readonly retentionMsByState?: Readonly<Partial<Record<TaskState, number>>>
}

/** A message about the outcome of a task or a schedule, delivered as a task of its own. */
export interface ScheduleCallbackInput extends TargetInput {
  /** The events that trigger it. At least one. */
  readonly events: readonly ScheduleCallbackEvent[]
  /** For CONSECUTIVE_FAILURES: after how many. 2 to 1000. */
  readonly consecutiveFailures: number
  /** The event contains the task's payload and result. Default false. */
  readonly includePayload?: boolean
}

/** The fields of {@link ScheduleInput} that an update can change. */
export interface ScheduleSettings
  extends ScheduleTimes,
    ScheduleJitterInput,
    PausePolicyInput,
    CompletionPolicyInput,
    ScheduleRetentionInput {
  /** Human-readable. At most 1024 characters. */
  readonly description?: string
  /** To find schedules by; its tasks get them too. Limits as in Task. */
  readonly labels?: Readonly<Record<string, string>>
  /** Kept with the schedule, not searchable. Limits as in Task. */
  readonly metadata?: Readonly<Record<string, string>>
  /** What. */
  readonly task?: TemplateInput & Pick<TaskChanges, 'jitter'>
  /** What happens at an occurrence while runs are not over. Default SKIP. */
  readonly overlap?: OverlapPolicy
  /** Runs at the same time; the overlap policy holds from this many on. 0: 1. At most 1000. */
  readonly maxConcurrentRuns?: number
  /** Occurrences that BUFFER_ALL keeps waiting. 0: 1000. At most 10,000. */
  readonly bufferLimit?: number
  /**
   * How occurrences are handled that were missed through downtime or overload (not through a
   * pause).
   */
  readonly catchup?: Catchup
  /**
   * Ends the schedule after this many runs; skipped, manual and backfilled ones do not count. 0: no
   * bound.
   */
  readonly maxRuns?: number
  /** For events of the schedule itself. At most 8. Its tasks' are in the template. */
  readonly callbacks?: readonly ScheduleCallbackInput[]
}

/**
 * A recurring definition. Each of its times is an occurrence: one task, named for the schedule
 * and its nominal time in UTC (`report@20271224T180000.000Z`), made once, whatever fails over
 * meanwhile.
 */
export interface ScheduleInput extends ScheduleSettings {
  /** Default: the client's. */
  readonly namespace?: string
  /**
   * Unique in the namespace. 1 to 160 characters of `[A-Za-z0-9_.:~-]`. Empty on create: the server
   * creates one.
   */
  readonly scheduleId?: string
  /** What. */
  readonly task: TemplateInput & Pick<TaskChanges, 'jitter'>
  /** Creates it PAUSED, with this reason. */
  readonly pausedFor?: string
}

/** How fast the tasks of a queue or of a key may start, in the whole cluster. */
export interface Limit {
  /**
   * Token bucket: tokens per second. 0: no limit. Up to 1,000,000; fractions are meaningful (0.5 is
   * one every two seconds). Kept in thousandths.
   */
  readonly perSecond?: number
  /**
   * Size of the bucket. 0: the tokens of one second, at least 1. It always holds those of a tenth
   * of a second.
   */
  readonly burst?: number
  /** Attempts in flight at the same time. 0: no limit. */
  readonly concurrency?: number
}

/**
 * How long finished tasks are retained. When any bound is reached, the oldest are deleted first.
 */
export interface Retention {
  /** Unset: inherited, by default 7 days. 0 seconds to 366 days. */
  readonly maxAgeMs?: number
  /** Of one schedule or one queue. 0: no bound. At most 10,000,000. */
  readonly maxCount?: number
  /** Other ages for some states. At most one per state. */
  readonly maxAgeMsByState?: Readonly<Partial<Record<TaskState, number>>>
}

/** How a queue keeps its FAILED tasks. */
export interface DeadLetterSettings {
  /** Unset: as the retention of the queue says. 0 seconds to 366 days. */
  readonly retentionMs?: number
  /** 0: 100,000. At most 10,000,000. */
  readonly maxCount?: number
  /** What happens when there are `maxCount`. */
  readonly onFull?: DeadLetterOverflow
  /** FAILED tasks are not kept, only counted. Default false. */
  readonly disabled?: boolean
}

/** The fields of {@link QueueInput} that an update can change. */
export interface QueueSettings {
  /** Human-readable. At most 1024 characters. */
  readonly description?: string
  /** To find queues by. Limits as in Task. */
  readonly labels?: Readonly<Record<string, string>>
  /** Of the queue as a whole. */
  readonly limit?: Limit
  /** Of each concurrency key that has no limit of its own (SetKeyLimit). */
  readonly keyLimit?: Limit
  /** Defaults for the tasks of the queue. */
  readonly retry?: RetryInput
  /** Defaults for the tasks of the queue. */
  readonly attemptTimeoutMs?: number
  /** Defaults for the tasks of the queue. */
  readonly startDeadlineMs?: number
  /** Defaults for the tasks of the queue. */
  readonly jitter?: JitterInput
  /** Of its finished tasks. */
  readonly retention?: Retention
  /** Of its FAILED tasks. */
  readonly deadLetters?: DeadLetterSettings
  /**
   * Fills the rate slowly after a pause or idle time: from a tenth to all of it over this time.
   * Unset: 10 seconds. 0 to 1 hour.
   */
  readonly slowStartMs?: number
  /**
   * Tasks that may be PENDING, READY or RETRYING; more are refused with RESOURCE_EXHAUSTED. 0: the
   * namespace's bound.
   */
  readonly maxTasks?: number
  /**
   * How long a READY task waits until its priority counts one higher. Unset: 60 seconds. 1 second
   * to 24 hours.
   */
  readonly priorityAgingMs?: number
  /**
   * A task that has been due for longer, for any reason, raises TASK_OVERDUE, once until no task is
   * overdue. Unset: never. 1 second to 366 days.
   */
  readonly overdueAfterMs?: number
}

/** A queue. Its limits hold for the whole cluster. */
export interface QueueInput extends QueueSettings {
  /** Default: the client's. */
  readonly namespace?: string
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly queueId: string
}

/** A range of time, half open. */
export interface TimeRange {
  /** From this time on, included. Unset: no bound. */
  readonly from?: TimeInput
  /** Up to this time, excluded. Unset: no bound. */
  readonly until?: TimeInput
}

/**
 * Which tasks are meant. Fields are joined by AND, the values of a repeated field by OR. Empty:
 * all.
 */
export interface TaskFilterOptions {
  /** Any of these states. */
  readonly states?: readonly TaskState[]
  /** Any of these queues. At most 100. */
  readonly queues?: readonly string[]
  /**
   * `key=value`, `key!=value`, `key in (a,b)`, `key notin (a,b)`, `key`, `!key`, joined by commas.
   * At most 4096 characters.
   */
  readonly labelSelector?: string
  /** The occurrences of this schedule. */
  readonly scheduleId?: string
  /** `taskId` begins with this. */
  readonly taskIdPrefix?: string
  /** Any of these sources. */
  readonly triggerSources?: readonly TriggerSource[]
  /** `scheduleTime` in the range. */
  readonly scheduleTime?: TimeRange
  /** `createTime` in the range. */
  readonly createTime?: TimeRange
  /** `endTime` in the range. */
  readonly endTime?: TimeRange
  /** `nominalTime` in the range. */
  readonly nominalTime?: TimeRange
  /** `nextAttemptTime` in the range. */
  readonly nextAttemptTime?: TimeRange
  /**
   * The webhook's host, or the connection of a queue target, or a worker's handler. A name with a
   * dot or a port is a handler's only if no task has it as its host, or `targetKinds` has `worker`.
   */
  readonly target?: string
  /**
   * Part of the last error's message or type, case ignored; for callers who may read results, also
   * of the response or the stack. At most 256 characters.
   */
  readonly errorContains?: string
  /** The kind of the last failure is any of these. */
  readonly failureKinds?: readonly FailureKind[]
  /** The last HTTP status is any of these. */
  readonly httpStatuses?: readonly HttpStatuses[]
  /** Any of these dead letter reasons. */
  readonly deadLetterReasons?: readonly DeadLetterReason[]
  /** Any of these reasons to be skipped. */
  readonly skipReasons?: readonly SkipReason[]
  /** The concurrency key. */
  readonly concurrencyKey?: string
  /** The ordering key. */
  readonly orderingKey?: string
  /** The kinds of target: `webhook`, `queue`, `worker`. */
  readonly targetKinds?: readonly TargetKind[]
  /** At least this many attempts. */
  readonly attemptCountMin?: number
  /** Due for longer than this and not terminal. */
  readonly overdueByMs?: number
  /** The `causeId` of a FailureGroup. */
  readonly causeId?: string
  /** The children of this task. */
  readonly parentId?: string
  /** With `parentId`: their children too, at every depth. Not for events. Default false. */
  readonly includeDescendants?: boolean
}

/**
 * Which schedules are meant. Fields are joined by AND, the values of a repeated field by OR.
 * Empty: all.
 */
export interface ScheduleFilterOptions {
  /** Any of these states. */
  readonly states?: readonly ScheduleState[]
  /** As in TaskFilter. */
  readonly labelSelector?: string
  /** `scheduleId` begins with this. */
  readonly scheduleIdPrefix?: string
  /** The queue of the template. */
  readonly queues?: readonly string[]
  /** As in TaskFilter. */
  readonly target?: string
  /** `nextRunTime` in the range given by these two. Unset: no bound. */
  readonly nextRunFrom?: TimeInput
  /** The end of the range, excluded. */
  readonly nextRunUntil?: TimeInput
  /** At least this many failures in a row. */
  readonly minConsecutiveFailures?: number
  /** The next run should have been longer ago than this. */
  readonly overdueByMs?: number
  /** Any part of `scheduleId`, case ignored. */
  readonly scheduleIdContains?: string
}

/** What a namespace may use, in the whole cluster. 0: the operator's default. */
export interface Quotas {
  /** Tasks that are not terminal. */
  readonly maxLiveTasks?: number
  /** Schedules. */
  readonly maxSchedules?: number
  /** Queues. */
  readonly maxQueues?: number
  /**
   * Tasks created, changed, cancelled or deleted by calls, per second; schedules and bulk
   * operations are exempt. Each node enforces an equal share, with a burst of one second.
   */
  readonly maxWritesPerSecond?: number
  /** Attempts per second. */
  readonly maxDispatchesPerSecond?: number
  /** Attempts in flight. */
  readonly maxConcurrentDispatches?: number
  /**
   * Bytes of stored payloads, including finished tasks. Writes of the last few seconds may exceed
   * it.
   */
  readonly maxPayloadBytes?: number
}

/** The fields of {@link NamespaceInput} that an update can change. */
export interface NamespaceSettings {
  /** Human-readable. At most 1024 characters. */
  readonly description?: string
  /** To find namespaces by. Limits as in Task. */
  readonly labels?: Readonly<Record<string, string>>
  /** What it may use. */
  readonly quotas?: Quotas
  /** The default for queues without a retention of their own. */
  readonly retention?: Retention
  /** A task for a queue that does not exist makes it. Default false. */
  readonly createQueuesOnUse?: boolean
  /**
   * Hosts that webhooks may go to; `*.example.com` is allowed. Empty: any that the operator allows.
   */
  readonly allowedHosts?: readonly string[]
  /** No task of it starts; tasks are accepted and wait. Default false. */
  readonly paused?: boolean
}

/** A tenant. */
export interface NamespaceInput extends NamespaceSettings {
  /** Unique. 1 to 63 characters of `[a-z0-9-]`. */
  readonly namespace: string
}

/** One day. */
export interface CalendarDay {
  /** `YYYY-MM-DD`. */
  readonly date: string
  /** Human-readable. At most 128 characters. */
  readonly name?: string
  /** The day was imported from `icsUrl`, and is removed with it. */
  readonly fromIcsUrl?: boolean
}

/** The fields of {@link CalendarInput} that an update can change. */
export interface CalendarSettings {
  /** Human-readable. At most 1024 characters. */
  readonly description?: string
  /** Single days. At most 3660. */
  readonly days?: readonly (CalendarDay | string)[]
  /** Days of every year, `MM-DD`. At most 366. */
  readonly annualDays?: readonly string[]
  /** Days of every week: 1 is Monday, 7 is Sunday. */
  readonly weekdays?: readonly number[]
  /**
   * An iCalendar text whose all-day events are added to the days that are given beside it. An
   * update with it replaces days and annual days. At most 1 MiB; answers do not have it.
   */
  readonly ics?: string
  /**
   * Where an iCalendar file is, by `http:`, `https:` or `webcal:`. The cluster reads it after every
   * change of the calendar, and every day: its all-day events are days of the calendar, beside
   * those that are given. Empty: nowhere.
   */
  readonly icsUrl?: string
  /**
   * Takes only the events of `ics` and `icsUrl` whose name, description or categories contain one
   * of these texts, case ignored. Empty: all. At most 16. Kept for as long as there is an `icsUrl`.
   */
  readonly icsOnly?: readonly string[]
  /** Leaves out the events that contain one of these texts. Otherwise as `icsOnly`. */
  readonly icsExcept?: readonly string[]
}

/** A named set of days, in the time zone of the schedule that uses it. */
export interface CalendarInput extends CalendarSettings {
  /** Default: the client's. */
  readonly namespace?: string
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly calendarId: string
}

/** The fields of {@link ConnectionInput} that an update can change. */
export interface ConnectionSettings {
  /** Human-readable. At most 1024 characters. */
  readonly description?: string
  /** `host:port`, or addresses with a scheme. At most 16. */
  readonly addresses?: readonly string[]
  /** Name of a credential. Empty: none. */
  readonly credential?: string
  /** TLS is used. Default false. */
  readonly tls?: boolean
  /** What the driver allows besides, such as `vhost` or `acks`. At most 64. */
  readonly options?: Readonly<Record<string, string>>
}

/** A broker. */
export interface ConnectionInput extends ConnectionSettings {
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly connectionId: string
  /** Which protocol. */
  readonly kind: BrokerKind
  /** `host:port`, or addresses with a scheme. At most 16. */
  readonly addresses: readonly string[]
}

/** Posts each message as JSON, signed like the webhook of a task. */
export interface WebhookChannelInput {
  /** http or https. It is treated as a secret, since such URLs often hold a token. */
  readonly url: string
  /** Name of a webhook secret. Empty: `default`, if there is one. */
  readonly signingSecret?: string
  /** Name of a bearer, basic or header credential. Empty: none. */
  readonly credential?: string
}

/** Posts each message in the format of Slack's incoming webhooks. */
export interface SlackChannelInput {
  /** http or https. */
  readonly url: string
}

/** Sends each message as a plain-text mail. */
export interface EmailSettings {
  /** The SMTP relay, as `host:port`. An update that changes it has to give the password again. */
  readonly relay: string
  /** Default STARTTLS. */
  readonly security?: SmtpSecurity
  /** The sender's address, without a display name. */
  readonly from: string
  /** The recipients' addresses. 1 to 20. */
  readonly to: readonly string[]
  /** Empty: no authentication. */
  readonly username?: string
  /** Required with a user name. */
  readonly password?: string
  /**
   * The CAs to trust, PEM. Empty: the system's. An update that changes it has to give the password
   * again.
   */
  readonly caPem?: string
}

/** Triggers and resolves PagerDuty alerts. */
export interface PagerDutyChannelInput {
  /** The integration key of a service. */
  readonly routingKey: string
  /**
   * Empty: `https://events.pagerduty.com/v2/enqueue`. An update that changes it has to give the key
   * again.
   */
  readonly url?: string
}

/** The fields of {@link ChannelInput} that an update can change. */
export interface ChannelSettings {
  /** Human-readable. At most 1024 characters. */
  readonly description?: string
  /** JSON to a URL of yours. */
  readonly webhook?: WebhookChannelInput
  /** An incoming webhook of Slack. */
  readonly slack?: SlackChannelInput
  /** Mail through an SMTP relay. */
  readonly email?: EmailSettings
  /** The Events API v2 of PagerDuty. */
  readonly pagerduty?: PagerDutyChannelInput
}

/** A destination for notifications. Its secrets are stored encrypted and never returned. */
export interface ChannelInput extends ChannelSettings {
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly channelId: string
}

/** A queue holds dead letters. */
export interface DeadLettersConditionInput {
  /** At least this many in one queue. 0: 1. */
  readonly minCount?: number
}

/** The attempts of a queue fail, or its tasks wait for a host whose circuit breaker is open. */
export interface FailingReceiversConditionInput {
  /** At least this many attempts failed in the last minute. 0: 5. */
  readonly minFailures?: number
  /**
   * They are at least this percentage of the queue's attempts in that minute. 0: 50. At most 100.
   */
  readonly minPercent?: number
}

/** A task is due and has not started, for any reason. */
export interface LateTasksConditionInput {
  /** For longer than this. Unset: 5 minutes. 1 second to 30 days. */
  readonly lateAfterMs?: number | undefined
}

/** A schedule has paused itself after failed runs. */
export interface PausedSchedulesConditionInput {
  /** Schedules that a user paused count too. Default false. */
  readonly includeManual?: boolean
}

/**
 * Within the last hour a task or run expired, or a run was skipped for overlap, after downtime or
 * for a quota.
 */
export interface MissedRunsConditionInput {
  /** Runs that were skipped because earlier ones had not finished do not count. Default false. */
  readonly ignoreOverlap?: boolean
}

/** The fields of {@link RuleInput} that an update can change. */
export interface RuleSettings {
  /** Part of every message, for example a link to a runbook. At most 1024 characters. */
  readonly description?: string
  /** To export and prune rules by. Limits as in Task. */
  readonly labels?: Readonly<Record<string, string>>
  /** Empty: every queue of the namespace. */
  readonly queue?: string
  /** Names of channels of the namespace. 1 to 5. */
  readonly channels?: readonly string[]
  /** Unset: not watched. At least one of the five conditions is required. */
  readonly deadLetters?: DeadLettersConditionInput | null
  /** Unset: not watched. */
  readonly failingReceivers?: FailingReceiversConditionInput | null
  /** Unset: not watched. */
  readonly lateTasks?: LateTasksConditionInput | null
  /** Unset: not watched. */
  readonly pausedSchedules?: PausedSchedulesConditionInput | null
  /** An alert fires when its condition has held this long. Unset: 1 minute. 0 to 24 hours. */
  readonly fireAfterMs?: number | undefined
  /**
   * An alert is resolved when its condition has been absent this long. Unset: 5 minutes. 0 to 24
   * hours.
   */
  readonly resolveAfterMs?: number | undefined
  /**
   * The least time between two messages about an alert that grows. Unset: 5 minutes. 0 to 24 hours.
   */
  readonly groupIntervalMs?: number | undefined
  /**
   * A reminder is sent this long after the last message of an open alert. Unset or 0: never. 1
   * minute to 30 days.
   */
  readonly repeatIntervalMs?: number | undefined
  /** Default ERROR. */
  readonly severity?: AlertSeverity
  /** Nothing is watched, and open alerts are closed. Default false. */
  readonly disabled?: boolean
  /** Unset: not watched. */
  readonly missedRuns?: MissedRunsConditionInput | null
}

/**
 * Watches one queue or a whole namespace. Each condition that is set has one alert, which groups
 * all queues or schedules that meet it.
 */
export interface RuleInput extends RuleSettings {
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly ruleId: string
  /** Names of channels of the namespace. 1 to 5. */
  readonly channels: readonly string[]
}

/** See ClusterService.GetHistory. */
export interface HistoryQuery {
  /** Rounded down to a step, and at most 8 days back. Unset: 24 hours before the end. */
  readonly startTime?: TimeInput
  /** Rounded up to a step, and at most now. Unset: now. */
  readonly endTime?: TimeInput
  /**
   * Unset: 1 minute for a start in the last 2 hours, 10 minutes in the last 36, or else 1 hour. Or
   * a multiple of that.
   */
  readonly stepMs?: number
  /** The steps count only this queue. Empty: all. */
  readonly queue?: string
  /**
   * The steps count only the attempts to this receiver, such as `https://example.com` or
   * `connection orders`. Not together with `queue`.
   */
  readonly receiver?: string
}

/**
 * A change to try. It applies to the schedules that match all of its filters; empty ones match
 * all.
 */
export interface WhatIf {
  /** Any of these schedules. At most 1000. */
  readonly scheduleIds?: readonly string[]
  /** Schedules with these times, as ForecastSource gives them. */
  readonly times?: string
  /** Schedules of this queue. */
  readonly queue?: string
  /** Replaces their jitter. Unset: it stays. */
  readonly jitterMs?: number
  /** Replaces their cron expressions; schedules without one are left out. Empty: they stay. */
  readonly cron?: string
  /** Schedules in this time zone, as ForecastSource gives it. */
  readonly timeZone?: string
  /** Schedules whose jitter window is this long now; 0: those without one. */
  readonly currentJitterMs?: number
}

/** See ScheduleService.GetForecast. */
export interface ForecastQuery {
  /** Only this queue. Empty: all. */
  readonly queue?: string
  /** How far ahead. Unset: 24 hours. 1 minute to 7 days. */
  readonly horizonMs?: number
  /** The length of a step, in whole minutes. Unset: 1 minute. At most 24 hours. */
  readonly stepMs?: number
  /**
   * A longer delay is late. Unset: the queue's `overdueAfter`, or 1 minute. 10 seconds to 7 days.
   */
  readonly lateAfterMs?: number
  /** `peak` describes the step that contains this time. Unset: see Forecast. */
  readonly peakAt?: TimeInput
  /** Forecasts as if schedules had been changed. Nothing is changed. */
  readonly whatIf?: WhatIf
  /** With `peakAt`: `peak` describes this much time, in whole steps. Unset: one step. */
  readonly peakLengthMs?: number
  /** How many queues `lanes` has at most. 0 to 12. */
  readonly maxLanes?: number
}

/**
 * An HTTP request with the task's payload as body, signed as Standard Webhooks 1.0.0 says.
 * Success is a 2xx status, unless the retry rules say otherwise, or the response is 202 with
 * `task-report-within: <seconds>`: then the receiver reports later (see AttemptReport). Redirects
 * are not followed.
 */
export interface WebhookOfTask {
  /**
   * http or https, at most 2048 characters, no user info; a fragment is not sent. Private, loopback
   * and link-local addresses are refused unless the operator allows them; the connected address is
   * what counts.
   */
  readonly url: string
  /** Default POST. */
  readonly method: HttpMethod
  /**
   * Sent as they are. At most 64; names at most 128 characters, values at most 4096. Names are not
   * case sensitive. Refused: hop-by-hop headers, `host`, `content-length`, and those schedd sets
   * itself (`webhook-*`, `schedule-id`, `scheduled-time`, `task-*`, `trigger-source`,
   * `idempotency-key`, `user-agent`, and `content-type`, which is the task's `contentType`).
   */
  readonly headers: Readonly<Record<string, string>>
  /**
   * Name of the webhook secret of the namespace that signs the request. Empty: the namespace's
   * secret `default`, if there is one; otherwise the request is not signed.
   */
  readonly signingSecret: string
  /**
   * Name of a credential of the namespace: bearer token, basic, OAuth client or TLS client
   * certificate. Empty: none.
   */
  readonly credential: string
  /**
   * Replaces `{{task_id}}`, `{{attempt}}`, `{{schedule_id}}`, `{{scheduled_time}}` in the payload,
   * which then has to be valid UTF-8. Default false.
   */
  readonly templatePayload: boolean
  /**
   * How much of the response body is kept, in bytes. 0: the namespace's default (4 KiB). At most 64
   * KiB; what is longer is truncated, not an error. -1: nothing is kept.
   */
  readonly responseBytesMax: number
  /** The sender does not sign, whatever secrets there are. Default false. */
  readonly unsigned: boolean
}

/** Where a message goes in RabbitMQ. A message that no queue takes is a failed attempt. */
export interface RabbitmqDestination {
  /** Empty: the default exchange, and the routing key names a queue. */
  readonly exchange: string
  /** At most 255 bytes. */
  readonly routingKey: string
  /** The broker need not write the message to disk. Default false. */
  readonly transient: boolean
}

/** Where a message goes in NATS JetStream. A subject without a stream is a failed attempt. */
export interface NatsDestination {
  /** Without wildcards. */
  readonly subject: string
}

/** Where a message goes in Redis. */
export interface RedisStreamDestination {
  /** The stream. */
  readonly key: string
  /** The stream is trimmed to about this many entries. 0: never. */
  readonly maxLength: number
}

/** Where a message goes in Kafka. */
export interface KafkaDestination {
  /** The topic. */
  readonly topic: string
  /**
   * The record's key. Empty: the ordering key of the task if it has one, otherwise the task id.
   */
  readonly key: string
}

/** Where a message goes in SQS. */
export interface SqsDestination {
  /** The queue's address. */
  readonly queueUrl: string
  /**
   * For FIFO queues. Empty: the ordering key of the task if it has one, otherwise the task id.
   */
  readonly messageGroupId: string
}

/**
 * A message published to a broker, confirmed by it. The broker's deduplication id is the task id.
 */
export interface MessageOfTask {
  /** Name of a connection of the namespace, see ConnectionService. */
  readonly connection: string
  /** RabbitMQ. */
  readonly rabbitmq?: RabbitmqDestination
  /** NATS JetStream. */
  readonly nats?: NatsDestination
  /** A Redis stream. */
  readonly redisStream?: RedisStreamDestination
  /** Kafka. */
  readonly kafka?: KafkaDestination
  /** Amazon SQS or what speaks its protocol. */
  readonly sqs?: SqsDestination
  /**
   * Message headers or attributes. At most 64; names at most 128 characters, values at most 4096.
   * Refused are those that a WebhookTarget refuses.
   */
  readonly headers: Readonly<Record<string, string>>
}

/** A worker that leases tasks of the task's queue through WorkerService. */
export interface WorkerTarget {
  /**
   * Which function of the worker runs the task; workers may ask for some only. 1 to 128 characters
   * of `[A-Za-z0-9_.:~-]`. Empty: the worker's only one.
   */
  readonly handler: string
}

/** Where the attempts of a task go. Exactly one kind is set. */
export interface Target {
  /** An HTTP request. */
  readonly webhook: WebhookOfTask | undefined
  /** A message to a broker. */
  readonly message: MessageOfTask | undefined
  /** A worker that asks for work. */
  readonly worker: WorkerTarget | undefined
}

/**
 * What a failed attempt leads to. The first limit that is reached ends the task: `maxAttempts` OR
 * `maxAge`.
 */
export interface RetryPolicyOfTask {
  /**
   * Total attempts, INCLUDING THE FIRST. 0: inherited, by default no limit but `maxAgeMs`. 1: no
   * retry. At most 1000. -1: no limit; `maxAgeMs` then has to be set.
   */
  readonly maxAttempts: number
  /**
   * No retry is planned for later than this after the due time; or after the first attempt, if that
   * was held back for more than a tenth of it; or after the time that a worker or a receiver
   * postponed the task to. Unset: inherited; by default no limit where `maxAttempts` is set,
   * otherwise 3 days, or for a run of a schedule that holds up later ones until the next one is
   * due, but at least 10 minutes. 1 second to 366 days.
   */
  readonly maxAgeMs: number | undefined
  /**
   * Wait before the second attempt. Unset: inherited, by default 1 second. 100 ms to 24 hours.
   */
  readonly minBackoffMs: number | undefined
  /**
   * Upper bound of the wait. Unset: inherited, by default 10 minutes, or 1 hour where `maxAttempts`
   * is set. `minBackoffMs` to 7 days.
   */
  readonly maxBackoffMs: number | undefined
  /**
   * Each wait is the one before times this. 0: inherited, by default 2. 1.0 to 10.0; 1.0 is a
   * constant wait. Kept in hundredths.
   */
  readonly backoffMultiplier: number
  /**
   * Part of the wait that is random: 0.2 means 80 % to 100 % of it. Unset: inherited, by default
   * 0.2. 0 to 1, kept in hundredths.
   */
  readonly jitter: number | undefined
  /** Ignores `Retry-After` and `task-snooze-until` in the response. Default false. */
  readonly ignoreRetryAfter: boolean
  /**
   * Upper bound of a wait that the response asks for. Unset: inherited, by default 1 hour. At most
   * 7 days. Where it is set it also bounds for how long a response may postpone the task
   * (`task-snooze-until`). Like the option before, it guards against receivers, which may be
   * somebody else's: a worker's own `retryAfter` is always obeyed.
   */
  readonly maxRetryAfterMs: number | undefined
  /**
   * Looked at in order, before the default rules; the first that matches decides. At most 32.
   * Default rules: 2xx success; 410 DISABLE_TARGET; 400, 406, 411 to 417, 422, 426, 428, 431 and
   * 451 FAIL, since the same request would be refused again; all else RETRY, of these 429, 502, 503
   * and 504 also THROTTLE.
   */
  readonly rules: readonly RetryRule[]
  /**
   * The wait before each retry, instead of a backoff that grows: at most 32, each 100 ms to 366
   * days. Unless they are set beside it, `maxAttempts` is one more than the waits, and there is no
   * `maxAgeMs` and no `jitter`. With more attempts the last wait repeats. Not with `minBackoffMs`,
   * `maxBackoffMs` or `backoffMultiplier`. An update that sets the waits unsets those of these six
   * that it does not name; one that sets a backoff removes the waits. Empty: inherited, unless a
   * backoff is set.
   */
  readonly waitsMs: readonly number[]
}

/** Keeps a second task with the same key from being created. */
export interface Dedupe {
  /**
   * 1 to 200 bytes of UTF-8. The key is known per namespace and queue; with an ordering key, per
   * ordering key. With a dedupe key `taskId` has to be empty: the server's id then routes to the
   * key's shard.
   */
  readonly key: string
  /**
   * How long the key is held, from the creation on. Unset: until the task is terminal. 1 second to
   * 30 days.
   */
  readonly windowMs: number | undefined
  /** What happens to the second one. */
  readonly onConflict: DedupeConflict
  /**
   * With DEBOUNCE: the longest that updates can postpone the task, from its creation. Unset:
   * unlimited. 1 second to 30 days.
   */
  readonly maxWaitMs: number | undefined
  /**
   * With COLLECT: with this many events the digest is due at once. 1 to 1000. 0: it waits for its
   * time.
   */
  readonly maxCount: number
}

/** A message about the outcome of a task or a schedule, delivered as a task of its own. */
export interface Callback extends Target {
  /** The events that trigger it. At least one. */
  readonly events: readonly CallbackEvent[]
  /** The event contains the task's payload and result. Default false. */
  readonly includePayload: boolean
}

/** Fair queuing: how keys share the capacity of a queue. */
export interface Fairness {
  /**
   * Keys get turns in proportion to their weights, however many tasks each has. At most 128 bytes.
   */
  readonly key: string
  /** Share of this key, the newest task's counts. 0: 1. 1 to 100. */
  readonly weight: number
}

/**
 * W3C trace context, kept with the task and sent with every attempt. A node that records traces
 * sends the context of the attempt's span instead, also in the task of a WorkerAssignment.
 */
export interface TraceContext {
  /** As the header of this name. At most 128 characters. */
  readonly traceparent: string
  /** As the header of this name. At most 512 characters. */
  readonly tracestate: string
}

/** The attempt that an executor holds a lease for. */
export interface InFlightAttempt {
  /** 1 for the first. */
  readonly attemptNumber: number
  /** `node/<node id>` for webhooks and queues, `worker/<worker id>` for workers. */
  readonly executor: string
  /** The executor's session with the shard. */
  readonly sessionId: string
  /** Fencing token: grows with every grant of the task. A result with a lower one is refused. */
  readonly leaseToken: string
  /** When it was granted. */
  readonly grantTime: Date | undefined
  /** When it began; unset while CLAIMED. */
  readonly startTime: Date | undefined
  /**
   * When the attempt times out. If its handler is still running after that, when the task stops
   * waiting for it.
   */
  readonly deadlineTime: Date | undefined
  /** When the lease runs out, unless the executor's session renews it. */
  readonly leaseExpireTime: Date | undefined
  /**
   * The task was cancelled or changed. A cancelled task shows its attempt until the worker has
   * stopped.
   */
  readonly cancelRequested: boolean
  /** The worker's latest progress report. At most 1 KiB. */
  readonly progress: string
  /** How much of its work it has done, in the worker's own unit. */
  readonly done: number
  /** How much there is in all. 0: not known. */
  readonly total: number
}

/** Why an attempt failed. */
export interface AttemptError {
  /** What kind of failure it was. */
  readonly kind: string
  /** Human-readable. At most 4096 characters; truncated, not refused. */
  readonly message: string
  /** The HTTP status, if there was a response. */
  readonly httpStatus: number
  /** The type of the error, as the worker names it. At most 128 characters. */
  readonly errorType: string
  /** Which attempt. */
  readonly attemptNumber: number
  /** When. */
  readonly time: Date | undefined
  /** The worker's stack trace. At most 8 KiB. Only for listed attempts, in FULL. */
  readonly stack: string
}

/** What a successful attempt returned. */
export interface TaskResult {
  /** The body of the response, or what the worker returned. At most 64 KiB. */
  readonly data: Uint8Array
  /** Media type of the data. */
  readonly contentType: string
  /** The HTTP status; 0 for queues and workers. */
  readonly httpStatus: number
  /** The data was longer and is cut. */
  readonly truncated: boolean
  /** Not reported: always empty. A broker's receipt is in `data`, as JSON. */
  readonly receipt: string
  /** The attempt that gave it. */
  readonly attemptNumber: number
  /** When. */
  readonly time: Date | undefined
}

/** A child's place in its group. */
export interface ParentLink {
  /** The parent. */
  readonly taskId: string
  /** The child's name among its siblings. */
  readonly name: string
  /** The siblings that it runs after. */
  readonly after: readonly string[]
  /**
   * An attempt of the parent started it: it counts in the parent's `started`, not in `awaited`.
   */
  readonly startedByParent: boolean
}

/** How far the tasks are that another one waits for. The counts change without a new `etag`. */
export interface GroupProgress {
  /** All of them. */
  readonly totalCount: number
  /** Those that are not terminal. */
  readonly unfinishedCount: number
  /** Those that are COMPLETED. */
  readonly completedCount: number
  /** Those that are FAILED. */
  readonly failedCount: number
  /** Those that are CANCELLED or EXPIRED. */
  readonly cancelledCount: number
  /** No more can be added. */
  readonly sealed: boolean
  /** As in GroupPolicy. */
  readonly toleratedFailures: number
  /**
   * When the wait ends with WAIT_TIMEOUT. Set only while the task waits for these; it is PENDING
   * then.
   */
  readonly deadlineTime: Date | undefined
}

/** A task. Lists and writes leave its payload, metadata, headers and result data empty. */
export interface Task extends Target {
  /** The tenant. 1 to 63 characters of `[a-z0-9-]`. Empty: `default`; in a batch, the batch's. */
  readonly namespace: string
  /**
   * Unique in the namespace as long as the record is kept. 1 to 200 characters of
   * `[A-Za-z0-9_.:~-]`. Empty on create: the server creates one, from `requestId` if there is one,
   * so that a repeated request gets the same. Ids with `@` are the server's:
   * `schedule_id@20271224T180000.000Z` for an occurrence.
   */
  readonly taskId: string
  /**
   * The queue, whose limits and order hold. 1 to 100 characters of `[A-Za-z0-9_.-]`. Empty:
   * `default`. A queue that does not exist is an error, unless the namespace creates queues on use.
   */
  readonly queue: string
  /**
   * What is delivered. At most 256 KiB unless the operator allows more by `tasks.payloadBytesMax`,
   * and never above 1 MiB. Not in BASIC.
   */
  readonly payload: Uint8Array
  /**
   * Media type of the payload. Empty: `application/json` if the payload is JSON. At most 255
   * characters.
   */
  readonly contentType: string
  /**
   * When it is due. Neither this nor `delay`: now. In the past: now. At most 10 years ahead. Kept
   * in milliseconds; a finer part is rounded up, so that the task is never early.
   */
  readonly scheduleTime: Date | undefined
  /**
   * 0 to 9; 9 IS THE MOST URGENT. Default 0. Among READY tasks of a queue; waiting raises it
   * slowly, so that nothing starves.
   */
  readonly priority: number
  /**
   * To find tasks by. At most 64; keys 1 to 63 characters of `[A-Za-z0-9_./-]`, values at most 255.
   */
  readonly labels: Readonly<Record<string, string>>
  /**
   * Kept with the task, given to workers, not searchable. At most 64; keys at most 63 characters,
   * values at most 4096, 16 KiB in all. Not in BASIC.
   */
  readonly metadata: Readonly<Record<string, string>>
  /** In answers of the FULL view: the policy in force, with what was inherited filled in. */
  readonly retry: RetryPolicyOfTask | undefined
  /**
   * Not started this long after it was due: EXPIRED. Unset: the queue's, by default never. 1 second
   * to 366 days.
   */
  readonly startDeadlineMs: number | undefined
  /**
   * How long one attempt may take. Unset: the queue's, by default 30 seconds. 1 second to 30
   * minutes for webhooks and queues, to 24 hours for workers.
   */
  readonly attemptTimeoutMs: number | undefined
  /** Default AT_LEAST_ONCE. */
  readonly deliveryGuarantee: DeliveryGuarantee
  /**
   * Unset: `taskId` alone makes the task unique. The key stays that of the queue the task was
   * created in.
   */
  readonly dedupe: Dedupe | undefined
  /**
   * Unset: the queue's. The offset in the window is chosen on create; `nextAttemptTime` shows it.
   */
  readonly jitter: JitterInput | undefined
  /**
   * How long the record stays after its end. Unset: the queue's. 1 minute to 366 days: a request
   * that is repeated after a lost response has to find the record of the first.
   */
  readonly retentionMs: number | undefined
  /** At most 8. */
  readonly callbacks: readonly Callback[]
  /**
   * Tasks with the same ordering key in a queue run one after the other, in the order of
   * `scheduleTime`, then of creation; one that retries holds up the rest, one that has ended does
   * not. At most 128 bytes. Empty: no order. With an ordering key `taskId` has to be empty (the
   * server's id then routes to the key's shard), there is no jitter, and the queue can not be
   * changed.
   */
  readonly orderingKey: string
  /**
   * Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
   * bytes. Empty: only the queue's limits.
   */
  readonly concurrencyKey: string
  /** Unset: the concurrency key is also the fairness key, with weight 1. */
  readonly fairness: Fairness | undefined
  /** Kept and sent with every attempt. */
  readonly traceContext: TraceContext | undefined
  /** The lifecycle state of the task. */
  readonly state: TaskState
  /**
   * Changes with every change of the task. To be sent back to change it only if it is still the
   * same.
   */
  readonly etag: string
  /** Grows with every change of the task; starts at 1. */
  readonly version: number
  /** When the creation was committed. */
  readonly createTime: Date | undefined
  /** When it last changed. */
  readonly updateTime: Date | undefined
  /**
   * PENDING, RETRYING: when the next attempt is due, jitter included. READY: since when it has been
   * due. Unset while it waits for other tasks.
   */
  readonly nextAttemptTime: Date | undefined
  /**
   * Attempts that were started, the one in flight included; snoozed and released ones are not
   * counted.
   */
  readonly attemptCount: number
  /** CLAIMED, RUNNING: the attempt in flight. */
  readonly inFlightAttempt: InFlightAttempt | undefined
  /**
   * The error of the last failed attempt, or the wait for its host if the task ended during that
   * wait.
   */
  readonly lastError: AttemptError | undefined
  /** When the first attempt was sent. */
  readonly startTime: Date | undefined
  /** When it became terminal. */
  readonly endTime: Date | undefined
  /** Why it became terminal. */
  readonly endReason: string | undefined
  /** The schedule it is an occurrence of. */
  readonly scheduleId: string | undefined
  /** The scheduled time that it stands for, regardless of jitter and dispatch delay. */
  readonly nominalTime: Date | undefined
  /** The origin of the task. */
  readonly triggerSource: string
  /** SKIPPED: why. */
  readonly skipReason: string | undefined
  /** FAILED: why. */
  readonly deadLetterReason: string | undefined
  /** Occurrences missed before this one that it stands for (catch-up policy ONCE). */
  readonly missedCount: number
  /** The first of them. */
  readonly firstMissedTime: Date | undefined
  /** READY: the reason it is waiting. Set for single reads, not in lists. */
  readonly blockedBy: readonly BlockReason[]
  /** COMPLETED: what the last attempt returned. Only in FULL. */
  readonly result: TaskResult | undefined
  /** When the record will be deleted. */
  readonly expireTime: Date | undefined
  /** The shard that keeps it. */
  readonly shard: number
  /** How often a worker postponed it. */
  readonly snoozeCount: number
  /** How often it was redriven from the dead letters. */
  readonly redriveCount: number
  /**
   * When the last attempt that has ended was sent. Unset if that is the first: see `startTime`.
   */
  readonly lastStartTime: Date | undefined
  /** Of a child: its place in its group. */
  readonly parent: ParentLink | undefined
  /**
   * The tasks that come before its run: its predecessors if it has any, otherwise its children.
   */
  readonly awaited: GroupProgress | undefined
  /** The children that its own attempts have started, and that come before its end. */
  readonly started: GroupProgress | undefined
  /** Of a digest: how many events its payload lists. */
  readonly eventCount: number
}

/** One try to deliver, as it is kept. */
export interface Attempt {
  /** The tenant. */
  readonly namespace: string
  /** The task. */
  readonly taskId: string
  /** 1 for the first. */
  readonly attemptNumber: number
  /** As in InFlightAttempt. */
  readonly executor: string
  /** Its fencing token. */
  readonly leaseToken: string
  /** When it was due. */
  readonly dueTime: Date | undefined
  /** When it was granted. */
  readonly grantTime: Date | undefined
  /** When it was sent. */
  readonly startTime: Date | undefined
  /** When it ended; unset while in flight. */
  readonly endTime: Date | undefined
  /** How it ended; unspecified while in flight. */
  readonly outcome: string | undefined
  /** Why it failed. */
  readonly error: AttemptError | undefined
  /** What came back, success or not. Only in FULL. */
  readonly result: TaskResult | undefined
  /** The wait that the target asked for. */
  readonly retryAfterMs: number | undefined
  /** When the next attempt was due. */
  readonly nextAttemptTime: Date | undefined
  /** The worker's last progress report, as in InFlightAttempt. */
  readonly progress: string
  /** As in InFlightAttempt. */
  readonly done: number
  /** As in InFlightAttempt. */
  readonly total: number
  /**
   * When its success was reported, if the attempt had been given up by then. `outcome` is SUCCEEDED
   * only if that could still complete the task.
   */
  readonly lateSuccessTime: Date | undefined
}

/**
 * A line that a handler has logged. An attempt keeps its last 200 lines and 16,384 characters;
 * once another attempt has ended, 2,048 characters. A snoozed attempt leaves no record, and so no
 * log.
 */
export interface LogLine {
  /**
   * Counts the lines of an attempt from 1. The worker sets it, so that a line that is sent twice is
   * kept once; a gap shows where lines were dropped. 0: the next number.
   */
  readonly lineNumber: number
  /** When it was written, by the worker's clock. Unset: when it arrived. */
  readonly time: Date | undefined
  /** Default INFO. */
  readonly level: LogLevel
  /** At most 2,048 characters; truncated, not refused. */
  readonly message: string
  /** The attempt that wrote it. */
  readonly attemptNumber: number
}

/** A FAILED task of a queue, with the details of its failure. */
export interface DeadLetter {
  /** The task, in the view asked for. */
  readonly task: Task
  /** Why it is here. */
  readonly reason: string
  /** Since when. */
  readonly since: Date | undefined
  /** The last attempts, at most 10, the newest first. Only in FULL. */
  readonly attempts: readonly Attempt[]
  /** When it will be deleted. */
  readonly expireTime: Date | undefined
}

/** A child or a predecessor, as the task that waited for it sees it. */
export interface AwaitedTask {
  /** Its name among its siblings. */
  readonly name: string
  /** Its id. */
  readonly taskId: string
  /** Terminal, unless the wait was ended by RunTask, or it was redriven since. */
  readonly state: TaskState
  /** Why it is terminal. */
  readonly endReason: string | undefined
  /** COMPLETED: what it returned. */
  readonly result: TaskResult | undefined
  /**
   * The error of the last failed attempt, or the wait for its host if the task ended during that
   * wait.
   */
  readonly lastError: AttemptError | undefined
  /** Its worker's handler; empty for other targets. */
  readonly handler: string
  /** Its payload. Not for callers with a `reportToken`. */
  readonly payload: Uint8Array
  /** Media type of the payload. */
  readonly contentType: string
}

/** One sentence of an explanation. */
export interface Explanation {
  /** UPPER_SNAKE, for programs, such as `QUEUE_RATE` or `RETRY_BACKOFF`. */
  readonly code: string
  /** Human-readable. */
  readonly message: string
  /** When it happened or will happen; unset if that is not known. */
  readonly time: Date | undefined
}

/**
 * Every so often. Whole days keep their hour on the wall clock of `timeZone`, from the first time
 * on; everything else counts by the second, and so do days in schedules that version 0.1.0
 * defined.
 */
export interface IntervalSpec {
  /** 1 second to 366 days. */
  readonly everyMs: number
  /** What is counted from. */
  readonly anchor: IntervalAnchor
  /** Added to every time. Less than `everyMs`. */
  readonly phaseMs: number
}

/** How a calendar is used. */
export interface CalendarOfSchedule {
  /** The calendar's id. */
  readonly calendarId: string
  /** What its days do. */
  readonly mode: CalendarMode
}

/**
 * The times of a schedule: the union of everything listed, minus what is excluded, from
 * `startTime` to `endTime`. A time listed twice is one occurrence. At most one occurrence per
 * second.
 */
export interface ScheduleSpec {
  /**
   * Cron expressions: 5 fields, 6 with seconds first, or 7 with the year last; `@hourly` and the
   * other aliases; names, ranges, steps, lists, `L`, `#`, `H` (a hash of the schedule's id). Day of
   * month and day of week together mean OR, as in Vixie cron, unless one begins with `*`. At most
   * 16 of at most 256 characters.
   */
  readonly cron: readonly string[]
  /** Fixed intervals. At most 16. */
  readonly intervals: readonly IntervalSpec[]
  /** RFC 5545 recurrence rules, without `DTSTART`. At most 16 of at most 512 characters. */
  readonly rrules: readonly string[]
  /** Single times. At most 1000. */
  readonly times: readonly Date[]
  /** Cron expressions of times that do not count. At most 16. */
  readonly excludeCron: readonly string[]
  /** Single times that do not count. At most 1000. */
  readonly excludeTimes: readonly Date[]
  /** Names of calendars of the namespace. At most 16. */
  readonly calendars: readonly CalendarOfSchedule[]
  /** First possible time. Unset: the creation. */
  readonly startTime: Date | undefined
  /** Last possible time, included. Unset: no end. */
  readonly endTime: Date | undefined
  /**
   * IANA name for cron, rules, calendars and intervals of whole days. Empty: `UTC`. What is not
   * known is refused.
   */
  readonly timeZone: string
  /** For local times that do not exist. Default SHIFT_FORWARD. */
  readonly dstGapPolicy: DstGapPolicy
  /** For local times that exist twice. Default FIRST. */
  readonly dstOverlapPolicy: DstOverlapPolicy
  /**
   * For a day of the month in `cron` or `rrules` that some months lack, such as the 31st. Unset:
   * SKIP, with a warning.
   */
  readonly shortMonths: ShortMonths | undefined
}

/** What the tasks of a schedule are like. Fields as in Task. */
export interface TemplateOfSchedule extends Target {
  /**
   * The queue, whose limits and order hold. 1 to 100 characters of `[A-Za-z0-9_.-]`. Empty:
   * `default`. A queue that does not exist is an error, unless the namespace creates queues on use.
   */
  readonly queue: string
  /**
   * What is delivered. At most 256 KiB unless the operator allows more by `tasks.payloadBytesMax`,
   * and never above 1 MiB. Not in BASIC.
   */
  readonly payload: Uint8Array
  /**
   * Media type of the payload. Empty: `application/json` if the payload is JSON. At most 255
   * characters.
   */
  readonly contentType: string
  /**
   * 0 to 9; 9 IS THE MOST URGENT. Default 0. Among READY tasks of a queue; waiting raises it
   * slowly, so that nothing starves.
   */
  readonly priority: number
  /** In addition to the schedule's; these win. */
  readonly labels: Readonly<Record<string, string>>
  /**
   * Kept with the task, given to workers, not searchable. At most 64; keys at most 63 characters,
   * values at most 4096, 16 KiB in all. Not in BASIC.
   */
  readonly metadata: Readonly<Record<string, string>>
  /** In answers of the FULL view: the policy in force, with what was inherited filled in. */
  readonly retry: RetryPolicyOfTask | undefined
  /**
   * As in Task, from the nominal time plus jitter on: also for a run that is caught up with or
   * buffered.
   */
  readonly startDeadlineMs: number | undefined
  /**
   * How long one attempt may take. Unset: the queue's, by default 30 seconds. 1 second to 30
   * minutes for webhooks and queues, to 24 hours for workers.
   */
  readonly attemptTimeoutMs: number | undefined
  /** Default AT_LEAST_ONCE. */
  readonly deliveryGuarantee: DeliveryGuarantee
  /** At most 8. */
  readonly callbacks: readonly Callback[]
  /**
   * Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
   * bytes. Empty: only the queue's limits.
   */
  readonly concurrencyKey: string
  /** Unset: the concurrency key is also the fairness key, with weight 1. */
  readonly fairness: Fairness | undefined
}

/** What happens to occurrences that were missed. */
export interface CatchupPolicy {
  /** Which of them run. Default ONCE. */
  readonly mode: CatchupMode
  /**
   * Missed longer ago than this: SKIPPED. Unset: 1 day, or until the next time where that is
   * longer, so that a monthly run survives an outage of two days; 1 day itself means the same. 10
   * seconds to 366 days.
   */
  readonly windowMs: number
  /** With ALL: at most this many, the newest. 0: 100. At most 10,000. */
  readonly maxRuns: number
  /** Later than this is missed; up to it is only late. Unset: 60 seconds. 1 second to 1 hour. */
  readonly graceMs: number
}

/**
 * How an occurrence or a task is moved within a window, to spread what is due at round times.
 */
export interface ScheduleJitter {
  /** Length of the window. The time moves later only, by less than this. At most 24 hours. */
  readonly jitterMs: number
  /** How the offset in the window is chosen. */
  readonly jitterMode: JitterMode
}

/** When a schedule pauses by itself. */
export interface PausePolicy {
  /** After this many runs in a row that ended FAILED. 0: never. At most 1000. */
  readonly pauseAfterFailures: number
  /** Tries again after this long; the next failure pauses again. Unset: stays paused. */
  readonly resumeAfterMs: number | undefined
}

/** What happens to a schedule that has ended. */
export interface CompletionPolicy {
  /** Deleted with this delay after its last run is over. Unset: kept for ever. */
  readonly deleteAfterMs: number | undefined
}

/**
 * How long finished tasks are retained. When any bound is reached, the oldest are deleted first.
 */
export interface ScheduleRetention {
  /** Unset: inherited, by default 7 days. 0 seconds to 366 days. */
  readonly retentionMs: number | undefined
  /** Of one schedule or one queue. 0: no bound. At most 10,000,000. */
  readonly retentionMaxCount: number
  /** Other ages for some states. At most one per state. */
  readonly retentionMsByState: Readonly<Partial<Record<TaskState, number>>>
}

/** A message about the outcome of a task or a schedule, delivered as a task of its own. */
export interface CallbackOfSchedule extends Target {
  /** The events that trigger it. At least one. */
  readonly events: readonly ScheduleCallbackEvent[]
  /** For CONSECUTIVE_FAILURES: after how many. 2 to 1000. */
  readonly consecutiveFailures: number
  /** The event contains the task's payload and result. Default false. */
  readonly includePayload: boolean
}

/** Why and how something is paused. */
export interface SchedulePause {
  /** As given, or made for an automatic pause. */
  readonly reason: string
  /** The caller: `key/<key id>`, `user/<subject>`, or `auto`. */
  readonly by: string
  /** Since when. */
  readonly since: Date | undefined
  /** Resumes automatically at this time. Unset: never. */
  readonly until: Date | undefined
}

/** Counters of a schedule since its creation. */
export interface ScheduleStats {
  /** Runs started, of any source. */
  readonly runCount: number
  /** Runs COMPLETED. */
  readonly completedCount: number
  /** Runs FAILED. */
  readonly failedCount: number
  /** Runs CANCELLED or EXPIRED. */
  readonly cancelledCount: number
  /** Occurrences SKIPPED, by reason. */
  readonly skipped: Readonly<Partial<Record<SkipReason, number>>>
  /** Occurrences that were missed, whether caught up with or not. */
  readonly missedCount: number
  /** Runs FAILED in a row up to now. */
  readonly consecutiveFailures: number
  /** Occurrences that wait, by the overlap policy. */
  readonly bufferedCount: number
  /** Runs not over. */
  readonly runningCount: number
}

/**
 * A recurring definition. Each of its times is an occurrence: one task, named for the schedule
 * and its nominal time in UTC (`report@20271224T180000.000Z`), made once, whatever fails over
 * meanwhile.
 */
export interface ScheduleFields
  extends ScheduleSpec,
    ScheduleJitter,
    PausePolicy,
    CompletionPolicy,
    ScheduleRetention {
  /** The tenant. Empty: `default`. */
  readonly namespace: string
  /**
   * Unique in the namespace. 1 to 160 characters of `[A-Za-z0-9_.:~-]`. Empty on create: the server
   * creates one.
   */
  readonly scheduleId: string
  /** Human-readable. At most 1024 characters. */
  readonly description: string
  /** To find schedules by; its tasks get them too. Limits as in Task. */
  readonly labels: Readonly<Record<string, string>>
  /** Kept with the schedule, not searchable. Limits as in Task. */
  readonly metadata: Readonly<Record<string, string>>
  /** What. */
  readonly task: TemplateOfSchedule
  /** What happens at an occurrence while runs are not over. Default SKIP. */
  readonly overlap: OverlapPolicy
  /** Runs at the same time; the overlap policy holds from this many on. 0: 1. At most 1000. */
  readonly maxConcurrentRuns: number
  /** Occurrences that BUFFER_ALL keeps waiting. 0: 1000. At most 10,000. */
  readonly bufferLimit: number
  /**
   * How occurrences are handled that were missed through downtime or overload (not through a
   * pause).
   */
  readonly catchup: CatchupPolicy
  /**
   * Ends the schedule after this many runs; skipped, manual and backfilled ones do not count. 0: no
   * bound.
   */
  readonly maxRuns: number
  /** For events of the schedule itself. At most 8. Its tasks' are in the template. */
  readonly callbacks: readonly CallbackOfSchedule[]
  /** Its lifecycle state. */
  readonly state: ScheduleState
  /** Changes with every change of the definition or the pause, not with every run. */
  readonly etag: string
  /** Grows with the etag; starts at 1. */
  readonly version: number
  /** When the creation was committed. */
  readonly createTime: Date | undefined
  /** When the definition or the pause last changed. */
  readonly updateTime: Date | undefined
  /** PAUSED: why, by whom, until when. */
  readonly pause: SchedulePause | undefined
  /** The next nominal times, at most 10; one in BASIC. Jitter not included. */
  readonly nextTimes: readonly Date[]
  /** When the next run is due, jitter included. */
  readonly nextRunTime: Date | undefined
  /** The nominal time of the newest occurrence. */
  readonly lastNominalTime: Date | undefined
  /** The newest occurrence's task. */
  readonly lastTaskId: string | undefined
  /** The state of that task. */
  readonly lastTaskState: TaskState | undefined
  /** Runs left until `maxRuns`; 0 without a bound. */
  readonly remainingRuns: number
  /** Tasks not terminal yet, at most 100. Only in FULL. */
  readonly runningTaskIds: readonly string[]
  /** Counters since creation. */
  readonly stats: ScheduleStats
  /** The version of the time zone data the next times were computed with. */
  readonly tzdataVersion: string
  /** The shard that keeps it. */
  readonly shard: number
  /** When the record will be deleted, after its end. */
  readonly expireTime: Date | undefined
  /** Its times in words, as ExplainSchedule gives them. */
  readonly specSummary: string
}

/** One time of a schedule. */
export interface MatchingTime {
  /** The time. */
  readonly nominalTime: Date
  /** The same in the schedule's zone, such as `2027-03-28T03:00:00+02:00[Europe/Berlin]`. */
  readonly localTime: string
  /** With jitter; unset without. */
  readonly runTime: Date | undefined
  /** It does not run for this reason (calendar, DST gap); unspecified: it does. */
  readonly skipReason: SkipReason | undefined
  /** Something to know, such as `moved out of the DST gap`. */
  readonly note: string
}

/** A description of a schedule in sentences. */
export interface ScheduleExplanation {
  /** One line for people, such as `every day at 02:00, Europe/Berlin`. */
  readonly summary: string
  /** The details. */
  readonly explanations: readonly Explanation[]
  /** The next times. */
  readonly nextTimes: readonly MatchingTime[]
}

/** A queue. Its limits hold for the whole cluster. */
export interface Queue {
  /** The tenant. Empty: `default`. */
  readonly namespace: string
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly queueId: string
  /** Human-readable. At most 1024 characters. */
  readonly description: string
  /** To find queues by. Limits as in Task. */
  readonly labels: Readonly<Record<string, string>>
  /** Of the queue as a whole. */
  readonly limit: Limit | undefined
  /** Of each concurrency key that has no limit of its own (SetKeyLimit). */
  readonly keyLimit: Limit | undefined
  /** Defaults for the tasks of the queue. */
  readonly retry: RetryPolicyOfTask | undefined
  /** Defaults for the tasks of the queue. */
  readonly attemptTimeoutMs: number | undefined
  /** Defaults for the tasks of the queue. */
  readonly startDeadlineMs: number | undefined
  /** Defaults for the tasks of the queue. */
  readonly jitter: JitterInput | undefined
  /** Of its finished tasks. */
  readonly retention: Retention | undefined
  /** Of its FAILED tasks. */
  readonly deadLetters: DeadLetterSettings | undefined
  /**
   * Fills the rate slowly after a pause or idle time: from a tenth to all of it over this time.
   * Unset: 10 seconds. 0 to 1 hour.
   */
  readonly slowStartMs: number | undefined
  /**
   * Tasks that may be PENDING, READY or RETRYING; more are refused with RESOURCE_EXHAUSTED. 0: the
   * namespace's bound.
   */
  readonly maxTasks: number
  /**
   * How long a READY task waits until its priority counts one higher. Unset: 60 seconds. 1 second
   * to 24 hours.
   */
  readonly priorityAgingMs: number | undefined
  /**
   * A task that has been due for longer, for any reason, raises TASK_OVERDUE, once until no task is
   * overdue. Unset: never. 1 second to 366 days.
   */
  readonly overdueAfterMs: number | undefined
  /** Where it is. */
  readonly state: QueueState
  /** Changes with every change of the definition or the pause. */
  readonly etag: string
  /** Grows with the etag; starts at 1. */
  readonly version: number
  /** When the creation was committed. */
  readonly createTime: Date | undefined
  /** When the definition or the pause last changed. */
  readonly updateTime: Date | undefined
  /** PAUSED: why, by whom, until when. */
  readonly pause: SchedulePause | undefined
  /**
   * It takes no new tasks (DrainQueue): why and since when. Also set while it is PAUSED as well.
   */
  readonly drain: SchedulePause | undefined
}

/** A host that has no room for tasks that are due, at the nodes that lead them. */
export interface HostDelay {
  /** Scheme, name and port, or `connection` and the name of one. */
  readonly host: string
  /** CIRCUIT_OPEN, HOST_THROTTLED or HOST_BUSY. */
  readonly reason: BlockReason | undefined
  /** When the next probe is sent; unset: as soon as another attempt there ends. */
  readonly nextTryTime: Date | undefined
  /** Tasks that wait for it. */
  readonly readyCount: number
  /** CIRCUIT_OPEN, HOST_THROTTLED: since when it has answered nothing, or signalled overload. */
  readonly sinceTime: Date | undefined
}

/** What a queue is doing. Counts may be some seconds behind. */
export interface QueueStats {
  /** Tasks not due. */
  readonly pendingCount: number
  /** Tasks due and waiting. */
  readonly readyCount: number
  /** Tasks with an attempt in flight. */
  readonly inFlightCount: number
  /** Tasks between attempts. */
  readonly retryingCount: number
  /** Dead letters. */
  readonly deadLetterCount: number
  /** When the oldest READY task was due; unset if there is none. */
  readonly oldestReadyTime: Date | undefined
  /** Attempts started per second, over the last minute. */
  readonly dispatchRate: number
  /** Attempts that failed per second, over the last minute. */
  readonly failureRate: number
  /** From due to sent, the median over the last minute. */
  readonly latencyMsP50: number | undefined
  /** From due to sent, the 99th percentile over the last minute. */
  readonly latencyMsP99: number | undefined
  /** What READY tasks wait for. */
  readonly blockedBy: readonly string[]
  /** Workers that take tasks of the queue. */
  readonly workerCount: number
  /** Credits of these workers not used. */
  readonly workerCredits: number
  /** The rate now: the limit, or less in slow start or by throttling. 0: no limit. */
  readonly currentRateLimit: number
  /** Hosts that READY tasks wait for, those with the most tasks first. At most 20. */
  readonly hostDelays: readonly HostDelay[]
}

/** A concurrency key of a queue. */
export interface QueueKey {
  /** The tenant. */
  readonly namespace: string
  /** The queue. */
  readonly queueId: string
  /** The key. */
  readonly key: string
  /** Its own limit; unset: the queue's default. */
  readonly limit: Limit | undefined
  /** Its share in fairness. 0: the tasks' own. */
  readonly weight: number
  /** Set while it is paused. */
  readonly pause: SchedulePause | undefined
  /** Tasks due and waiting. */
  readonly readyCount: number
  /** Tasks with an attempt in flight. */
  readonly inFlightCount: number
  /** Tasks not due or between attempts. */
  readonly pendingCount: number
  /**
   * Its targets signalled overload again and again: nothing starts until then. Unset: something
   * may, though its share may be lowered.
   */
  readonly throttledUntil: Date | undefined
}

/** What a namespace may use, in the whole cluster. 0: the operator's default. */
export interface NamespaceQuotas {
  /** Tasks that are not terminal. */
  readonly maxLiveTasks: number
  /** Schedules. */
  readonly maxSchedules: number
  /** Queues. */
  readonly maxQueues: number
  /**
   * Tasks created, changed, cancelled or deleted by calls, per second; schedules and bulk
   * operations are exempt. Each node enforces an equal share, with a burst of one second.
   */
  readonly maxWritesPerSecond: number
  /** Attempts per second. */
  readonly maxDispatchesPerSecond: number
  /** Attempts in flight. */
  readonly maxConcurrentDispatches: number
  /**
   * Bytes of stored payloads, including finished tasks. Writes of the last few seconds may exceed
   * it.
   */
  readonly maxPayloadBytes: number
}

/** A tenant. */
export interface Namespace {
  /** Unique. 1 to 63 characters of `[a-z0-9-]`. */
  readonly namespace: string
  /** Human-readable. At most 1024 characters. */
  readonly description: string
  /** To find namespaces by. Limits as in Task. */
  readonly labels: Readonly<Record<string, string>>
  /** What it may use. */
  readonly quotas: NamespaceQuotas
  /** The default for queues without a retention of their own. */
  readonly retention: Retention | undefined
  /** A task for a queue that does not exist makes it. Default false. */
  readonly createQueuesOnUse: boolean
  /**
   * Hosts that webhooks may go to; `*.example.com` is allowed. Empty: any that the operator allows.
   */
  readonly allowedHosts: readonly string[]
  /** No task of it starts; tasks are accepted and wait. Default false. */
  readonly paused: boolean
  /** Changes with every change. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date | undefined
  /** When it last changed. */
  readonly updateTime: Date | undefined
}

/** What a namespace uses. May be some seconds behind. */
export interface NamespaceUsage {
  /** Tasks that are not terminal. */
  readonly liveTasks: number
  /** Schedules. */
  readonly schedules: number
  /** Queues. */
  readonly queues: number
  /** Writes per second, over the last minute. */
  readonly writesPerSecond: number
  /** Attempts per second, over the last minute. */
  readonly dispatchesPerSecond: number
  /** Attempts in flight. */
  readonly concurrentDispatches: number
  /** Bytes of payloads kept. */
  readonly payloadBytes: number
}

/** One day. */
export interface DayOfCalendar {
  /** `YYYY-MM-DD`. */
  readonly date: string
  /** Human-readable. At most 128 characters. */
  readonly name: string
  /** The day was imported from `icsUrl`, and is removed with it. */
  readonly fromIcsUrl?: boolean
}

/**
 * Something that a call left out or reinterpreted, or that is unlikely to be meant. The call
 * succeeded all the same. A response carries them in a field `warnings`, which clients show
 * without knowing the method.
 */
export interface ReadWarning {
  /** UPPER_SNAKE, for programs, such as `SHORT_MONTHS`. */
  readonly code: string
  /** The path of the field that it is about, as in a field violation. */
  readonly field: string
  /**
   * Human-readable: what happens, and how to change it. It reads as the continuation of `field`.
   */
  readonly message: string
}

/** A named set of days, in the time zone of the schedule that uses it. */
export interface Calendar {
  /** The tenant. Empty: `default`. */
  readonly namespace: string
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly calendarId: string
  /** Human-readable. At most 1024 characters. */
  readonly description: string
  /** Single days. At most 3660. */
  readonly days: readonly DayOfCalendar[]
  /** Days of every year, `MM-DD`. At most 366. */
  readonly annualDays: readonly string[]
  /** Days of every week: 1 is Monday, 7 is Sunday. */
  readonly weekdays: readonly number[]
  /** Changes with every change. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date | undefined
  /** When it last changed. */
  readonly updateTime: Date | undefined
  /** How many schedules use it. In lists 0. */
  readonly scheduleCount: number
  /**
   * Where an iCalendar file is, by `http:`, `https:` or `webcal:`. The cluster reads it after every
   * change of the calendar, and every day: its all-day events are days of the calendar, beside
   * those that are given. Empty: nowhere.
   */
  readonly icsUrl: string
  /** When the file was read last. */
  readonly lastReadTime: Date | undefined
  /**
   * Why the latest read failed; empty if it succeeded. The imported days stay, and the read is
   * retried.
   */
  readonly lastError: string
  /** The calendar was changed, and its file is about to be read. */
  readonly readPending: boolean
  /**
   * Takes only the events of `ics` and `icsUrl` whose name, description or categories contain one
   * of these texts, case ignored. Empty: all. At most 16. Kept for as long as there is an `icsUrl`.
   */
  readonly icsOnly: readonly string[]
  /** Leaves out the events that contain one of these texts. Otherwise as `icsOnly`. */
  readonly icsExcept: readonly string[]
  /** What the last successful read of `icsUrl` left out or reinterpreted. */
  readonly readWarnings: readonly ReadWarning[]
}

/** A broker. */
export interface BrokerConnection {
  /** The tenant. Empty: `default`. */
  readonly namespace: string
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly connectionId: string
  /** Human-readable. At most 1024 characters. */
  readonly description: string
  /** Which protocol. */
  readonly kind: BrokerKind
  /** `host:port`, or addresses with a scheme. At most 16. */
  readonly addresses: readonly string[]
  /** Name of a credential. Empty: none. */
  readonly credential: string
  /** TLS is used. Default false. */
  readonly tls: boolean
  /** What the driver allows besides, such as `vhost` or `acks`. At most 64. */
  readonly options: Readonly<Record<string, string>>
  /** Changes with every change. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date | undefined
  /** When it last changed. */
  readonly updateTime: Date | undefined
}

/** Posts each message as JSON, signed like the webhook of a task. */
export interface WebhookChannel {
  /** Name of a webhook secret. Empty: `default`, if there is one. */
  readonly signingSecret: string
  /** Name of a bearer, basic or header credential. Empty: none. */
  readonly credential: string
}

/** Sends each message as a plain-text mail. */
export interface EmailChannel {
  /** The SMTP relay, as `host:port`. An update that changes it has to give the password again. */
  readonly relay: string
  /** Default STARTTLS. */
  readonly security: SmtpSecurity
  /** The sender's address, without a display name. */
  readonly from: string
  /** The recipients' addresses. 1 to 20. */
  readonly to: readonly string[]
  /** Empty: no authentication. */
  readonly username: string
  /**
   * The CAs to trust, PEM. Empty: the system's. An update that changes it has to give the password
   * again.
   */
  readonly caPem: string
}

/** Triggers and resolves PagerDuty alerts. */
export interface PagerDutyChannel {
  /**
   * Empty: `https://events.pagerduty.com/v2/enqueue`. An update that changes it has to give the key
   * again.
   */
  readonly url: string
}

/** A destination for notifications. Its secrets are stored encrypted and never returned. */
export interface ChannelFields {
  /** The tenant. Empty: `default`. */
  readonly namespace: string
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly channelId: string
  /** Human-readable. At most 1024 characters. */
  readonly description: string
  /** JSON to a URL of yours. */
  readonly webhook?: WebhookChannel
  /** Mail through an SMTP relay. */
  readonly email?: EmailChannel
  /** The Events API v2 of PagerDuty. */
  readonly pagerduty?: PagerDutyChannel
  /** The host and port that messages go to. */
  readonly destination: string
  /** Changes with every change. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date
  /** When it last changed. */
  readonly updateTime: Date
}

/** A queue holds dead letters. */
export interface DeadLettersCondition {
  /** At least this many in one queue. 0: 1. */
  readonly minCount: number
}

/** The attempts of a queue fail, or its tasks wait for a host whose circuit breaker is open. */
export interface FailingReceiversCondition {
  /** At least this many attempts failed in the last minute. 0: 5. */
  readonly minFailures: number
  /**
   * They are at least this percentage of the queue's attempts in that minute. 0: 50. At most 100.
   */
  readonly minPercent: number
}

/** A task is due and has not started, for any reason. */
export interface LateTasksCondition {
  /** For longer than this. Unset: 5 minutes. 1 second to 30 days. */
  readonly lateAfterMs: number | undefined
}

/** A schedule has paused itself after failed runs. */
export interface PausedSchedulesCondition {
  /** Schedules that a user paused count too. Default false. */
  readonly includeManual: boolean
}

/**
 * Within the last hour a task or run expired, or a run was skipped for overlap, after downtime or
 * for a quota.
 */
export interface MissedRunsCondition {
  /** Runs that were skipped because earlier ones had not finished do not count. Default false. */
  readonly ignoreOverlap: boolean
}

/** A queue or schedule that meets a condition. */
export interface AlertSubject {
  /** Its id. */
  readonly id: string
  /** Human-readable, such as `12 dead letters`. */
  readonly detail: string
  /**
   * `queue` or `schedule`, for missed runs. Empty for the other conditions, which have one kind
   * each.
   */
  readonly kind: string
}

/** The latest message of an alert on its way to one channel. */
export interface AlertDelivery {
  /** The channel. */
  readonly channel: string
  /** The destination has accepted it. */
  readonly delivered: boolean
  /** Why the last try failed; empty: it did not. Tries continue until one succeeds. */
  readonly lastError: string | undefined
  /** When tries began to fail. */
  readonly failingSince: Date | undefined
}

/** One condition of a rule that fires or has just ended, as of its latest message. */
export interface Alert {
  /** Which one. */
  readonly condition: AlertCondition
  /** When it fired. */
  readonly startTime: Date | undefined
  /** When it ended; unset: it is open. */
  readonly endTime: Date | undefined
  /** Queues or schedules that meet the condition. */
  readonly subjectCount: number
  /** The worst of them. At most 10. */
  readonly subjects: readonly AlertSubject[]
  /** One per channel. */
  readonly deliveries: readonly AlertDelivery[]
}

/**
 * Watches one queue or a whole namespace. Each condition that is set has one alert, which groups
 * all queues or schedules that meet it.
 */
export interface NotificationRule {
  /** The tenant. Empty: `default`. */
  readonly namespace: string
  /** Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly ruleId: string
  /** Part of every message, for example a link to a runbook. At most 1024 characters. */
  readonly description: string
  /** To export and prune rules by. Limits as in Task. */
  readonly labels: Readonly<Record<string, string>>
  /** Empty: every queue of the namespace. */
  readonly queue: string
  /** Names of channels of the namespace. 1 to 5. */
  readonly channels: readonly string[]
  /** Unset: not watched. At least one of the five conditions is required. */
  readonly deadLetters: DeadLettersCondition | null
  /** Unset: not watched. */
  readonly failingReceivers: FailingReceiversCondition | null
  /** Unset: not watched. */
  readonly lateTasks: LateTasksCondition | null
  /** Unset: not watched. */
  readonly pausedSchedules: PausedSchedulesCondition | null
  /** An alert fires when its condition has held this long. Unset: 1 minute. 0 to 24 hours. */
  readonly fireAfterMs: number | undefined
  /**
   * An alert is resolved when its condition has been absent this long. Unset: 5 minutes. 0 to 24
   * hours.
   */
  readonly resolveAfterMs: number | undefined
  /**
   * The least time between two messages about an alert that grows. Unset: 5 minutes. 0 to 24 hours.
   */
  readonly groupIntervalMs: number | undefined
  /**
   * A reminder is sent this long after the last message of an open alert. Unset or 0: never. 1
   * minute to 30 days.
   */
  readonly repeatIntervalMs: number | undefined
  /** Default ERROR. */
  readonly severity: AlertSeverity
  /** Nothing is watched, and open alerts are closed. Default false. */
  readonly disabled: boolean
  /** Unset: not watched. */
  readonly missedRuns: MissedRunsCondition | null
  /** Changes with every change of the definition. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date | undefined
  /** When the definition last changed. */
  readonly updateTime: Date | undefined
  /** Alerts that are open, and ended ones whose last message has not reached every channel. */
  readonly alerts: readonly Alert[]
  /**
   * What keeps the rule from working, such as a shard that cannot be read or a channel that does
   * not exist.
   */
  readonly warnings: readonly string[]
}

/** One resource that an operation could not change. */
export interface OperationFailure {
  /** Its id. */
  readonly resourceId: string
  /** Why. */
  readonly error: string | undefined
}

/** A long-running operation. It survives failovers and continues from where it was. */
export interface BegunOperation {
  /** The tenant; empty for operations of the cluster. */
  readonly namespace: string
  /** Created by the server. */
  readonly operationId: string
  /** What it does. */
  readonly kind: OperationKind
  /** Where it is. */
  readonly state: OperationState
  /** How many resources it is about, as far as is known. */
  readonly totalCount: number
  /**
   * How many were changed (with dry run: would be). A redrive counts the tasks that it queued
   * again, whatever becomes of them. If the node that ran a backfill died, the runs of its last
   * half second may count as unchanged.
   */
  readonly succeededCount: number
  /** How many could not be. */
  readonly failedCount: number
  /** How many needed no change. */
  readonly unchangedCount: number
  /** When it was accepted. */
  readonly createTime: Date | undefined
  /** When it last made progress. */
  readonly updateTime: Date | undefined
  /** When it ended. */
  readonly endTime: Date | undefined
  /** FAILED: why. */
  readonly error: string | undefined
  /** It only counts. */
  readonly dryRun: boolean
  /** The caller that started it: `key/<key id>` or `user/<subject>`. */
  readonly createdBy: string
  /** A human-readable description. */
  readonly detail: string
  /** Up to 10 of the failures. */
  readonly failures: readonly OperationFailure[]
  /** When the record will be deleted: 7 days after its end. */
  readonly expireTime: Date | undefined
  /** RUNNING: it was cancelled, and ends when the page under way is counted. */
  readonly stopping: boolean
  /**
   * Its filter in words, such as `queues mail; target example.com`. Empty if it has none, or means
   * all.
   */
  readonly selection: string
}

/**
 * How many webhooks each node sends to a host at the same time, each on a connection of its own.
 */
export interface ConnectionLimit {
  /** 1 to 1000. With `adaptive` it is the ceiling, and 0 means 1000. */
  readonly maxPerNode: number
  /**
   * Each node starts at its default, adds connections while responses stay fast, and takes some
   * away when latency rises or the host throttles, as with 429 and 503.
   */
  readonly adaptive: boolean
}

/** A host or a broker connection, and how attempts to it fare. */
export interface ReceiverHealth {
  /** The tenant. */
  readonly namespace: string
  /** As in HostLimit. */
  readonly host: string
  /** Its name for `target` of a TaskFilter. */
  readonly target: string
  /** The gravest state that applies. */
  readonly state: ReceiverState
  /** Attempts that ended within the window. */
  readonly attemptCount: number
  /** Those of them that failed. */
  readonly failureCount: number
  /** Due tasks that wait until it answers again or has room. */
  readonly waitingCount: number
  /** When an attempt last succeeded. */
  readonly lastSuccessTime: Date | undefined
  /** When an attempt last failed. */
  readonly lastFailureTime: Date | undefined
  /** Why it failed. */
  readonly lastError: string
  /** Since when its circuit breaker is open; unset while it is closed. */
  readonly openTime: Date | undefined
  /** When the open circuit breaker admits the next probe. */
  readonly nextProbeTime: Date | undefined
  /** How many of its URLs are disabled. */
  readonly disabledCount: number
  /** As in HostLimit; unset: none. */
  readonly limit: Limit | undefined
  /** As in HostLimit; unset: the default of each node. */
  readonly connections: ConnectionLimit | undefined
  /**
   * The connections that a node allows it now, the highest among the nodes. 0: no recent webhooks.
   */
  readonly allowedConnections: number
}

/**
 * Somebody knows of a problem. It ends at its time, when the problem gets worse, and when the
 * problem ends.
 */
export interface Acknowledgement {
  /** Who, as in the audit log. */
  readonly actor: string
  /** Why, or what is being done. */
  readonly note: string
  /** When it was given. */
  readonly createTime: Date | undefined
  /** When it ends at the latest. */
  readonly until: Date | undefined
  /** It ends when the problem's count reaches this. 0: no count ends it. */
  readonly endCount: number
}

/**
 * Something that has failed, expired, was skipped, is stuck or will be late. What follows from
 * another problem, such as the late tasks of a paused queue, is not listed again.
 */
export interface Problem {
  /** Empty: it concerns the whole cluster, and cannot be acknowledged. */
  readonly namespace: string
  /**
   * Made of kind and subject, such as `dead-letters/billing`. Unique in the namespace, and the same
   * in every answer.
   */
  readonly problemId: string
  /** What is wrong. */
  readonly kind: ProblemKind
  /**
   * CRITICAL: nothing starts, or nobody can tell. ERROR: work is lost or has stopped. WARNING: the
   * rest.
   */
  readonly severity: AlertSeverity
  /** `queue`, `schedule`, `receiver`, `worker`, `rule`, `namespace` or `cluster`. */
  readonly subjectKind: string
  /** Its id; of a receiver, the host and port or the connection. Empty for the cluster. */
  readonly subject: string
  /** The queue that is affected. Empty: none in particular. */
  readonly queue: string
  /** How many tasks, runs, schedules, handlers or nodes; see ProblemKind. */
  readonly count: number
  /** A clause for people, such as `12 dead letters in queue billing`. */
  readonly title: string
  /** Further sentences. May be empty. */
  readonly detail: string
  /**
   * The latest error as it was recorded; for editors, with the start of the response. At most 300
   * characters.
   */
  readonly error: string
  /**
   * The earliest time at which it is known to have held; of a forecast, when it will begin. Unset:
   * unknown.
   */
  readonly sinceTime: Date | undefined
  /** What to do, as a sentence. */
  readonly remedy: string
  /** The schedctl command that does it, or tells more. */
  readonly command: string
  /** Unset: it is not acknowledged. */
  readonly acknowledgement: Acknowledgement | undefined
}

/**
 * Counts of what happened. A receiver has only `succeededCount`, `failedAttemptCount` and
 * `meanDuration`.
 */
export interface HistoryCounts {
  /** Tasks that were created, runs of schedules included. */
  readonly createdCount: number
  /** Attempts that started. */
  readonly startedCount: number
  /** Attempts that succeeded. */
  readonly succeededCount: number
  /** Attempts that failed, retried or not. */
  readonly failedAttemptCount: number
  /** Tasks that failed for good. */
  readonly deadLetterCount: number
  /** Tasks that expired. */
  readonly expiredCount: number
  /** Runs of schedules that were skipped. */
  readonly skippedCount: number
  /** From being due to starting; unset if nothing started. */
  readonly meanDelayMs: number | undefined
  /** The longest such delay. */
  readonly maxDelayMs: number | undefined
  /** Of the attempts that ended; unset if none did. */
  readonly meanDurationMs: number | undefined
}

/** What happened within a step. */
export interface HistoryStep {
  /** When it began. */
  readonly startTime: Date
  /** What was counted. */
  readonly counts: HistoryCounts
  /**
   * Some or all of the step was not counted, or its nodes did not answer. More may have happened: 0
   * is not "nothing".
   */
  readonly incomplete: boolean
}

/** What happened in one queue, or at one receiver. */
export interface HistoryTotal {
  /** Empty: all that are not listed. */
  readonly name: string
  /** Over the whole period. */
  readonly counts: HistoryCounts
}

/** See ClusterService.GetHistory. */
export interface History {
  /** In time order, one after the other. A step that contains the present is still growing. */
  readonly steps: readonly HistoryStep[]
  /** The length of each. */
  readonly stepMs: number
  /** The sum of the steps. */
  readonly total: HistoryCounts
  /**
   * All queues in this period, whatever `queue` and `receiver` say; the most failures first. At
   * most 100, and the rest.
   */
  readonly queues: readonly HistoryTotal[]
  /** The same for receivers. */
  readonly receivers: readonly HistoryTotal[]
}

/** A backlog in which tasks start late. */
export interface LatePeriod {
  /** The tenant; empty if the cluster is the limit. */
  readonly namespace: string
  /** Empty if the namespace or the cluster is the limit. */
  readonly queue: string
  /** What holds the tasks back. */
  readonly cause: ForecastBasis
  /** When the backlog begins. */
  readonly startTime: Date
  /** When its last task starts; unset in a pause without an end. */
  readonly endTime: Date | undefined
  /** The longest delay; unset in a pause without an end. */
  readonly maxDelayMs: number | undefined
  /** Tasks and runs in the backlog. */
  readonly taskCount: number
  /** The minute in which most of them fall due. */
  readonly peakTime: Date
  /** Starts per second; 0: unknown. */
  readonly rate: number
  /** As in ForecastLimit. */
  readonly host: string
}

/** How fast the tasks of a queue, a namespace or the cluster can start. */
export interface ForecastLimit {
  /** The tenant; empty for the cluster. */
  readonly namespace: string
  /** Empty for a namespace or the cluster. */
  readonly queue: string
  /** Starts per second; 0: unknown, and taken as unlimited. */
  readonly rate: number
  /** Where the rate comes from. */
  readonly basis: ForecastBasis
  /** MEASURED: when. */
  readonly measureTime: Date | undefined
  /**
   * CONCURRENCY_LIMIT: the host whose connections are the limit; empty if it is the queue's or
   * namespace's own.
   */
  readonly host: string
}

/**
 * The schedules of a queue that have the same times and jitter, or the stored tasks of a queue.
 */
export interface ForecastSource {
  /** The tenant. */
  readonly namespace: string
  /** The queue. */
  readonly queue: string
  /** Such as `0 3 * * *` or `every 900s`; empty for stored tasks. */
  readonly times: string
  /** Of the times. */
  readonly timeZone: string
  /** The jitter window; unset: none. */
  readonly jitterMs: number
  /** Runs, or stored tasks. */
  readonly count: number
  /** Schedules that make these runs; 0 for stored tasks. */
  readonly scheduleCount: number
  /** Some of them. At most 10. */
  readonly scheduleIds: readonly string[]
  /** When the first is due, to 10 seconds. */
  readonly firstTime: Date
  /** `times` for people, such as `every day at 03:00`. An expression with `H` stays as it is. */
  readonly timesSummary: string
}

/** What falls due in one minute or step. */
export interface ForecastPeak {
  /** Its start. */
  readonly startTime: Date
  /** Its end, excluded. */
  readonly endTime: Date
  /** Tasks and runs. */
  readonly count: number
  /** What they come from, the largest first. At most 100. */
  readonly sources: readonly ForecastSource[]
  /** It was chosen for the worst delay, and another minute may be busier. */
  readonly worstDelay: boolean
}

/**
 * The forecast of one queue, as if the request had named it. The lists are those of Forecast.
 */
export interface ForecastLane {
  /** The queue, and how fast its tasks can start. */
  readonly limit: ForecastLimit | undefined
  /** Stored tasks that fall due. */
  readonly taskCounts: readonly number[]
  /** Runs of schedules that fall due. */
  readonly runCounts: readonly number[]
  /** Due tasks that still wait at the end of the step. */
  readonly waitingCounts: readonly number[]
  /** The longest delay of what falls due in the step, in seconds. */
  readonly delaySeconds: readonly number[]
}

/** The five lists of numbers have one entry per step. */
export interface ForecastFields {
  /** The start of the first step, which contains the present. */
  readonly startTime: Date
  /** The length of a step. */
  readonly stepMs: number
  /** Tasks that are due already. They start first, and are not in `taskCounts`. */
  readonly overdueCount: number
  /** Where it will be late, the longest delay first. At most 100. */
  readonly latePeriods: readonly LatePeriod[]
  /** The rates that the forecast is based on: that of the cluster first. At most 100. */
  readonly limits: readonly ForecastLimit[]
  /** The busiest minute of the worst late period, or else of all; unset if nothing is due. */
  readonly peak: ForecastPeak | undefined
  /** What runs in the whole period, the largest first. At most 100. */
  readonly sources: readonly ForecastSource[]
  /** What is approximate or left out, in sentences. */
  readonly notes: readonly string[]
  /** Counting is still under way, or has reached a limit, so the true counts may be higher. */
  readonly lowerBound: boolean
  /** The schedules that `whatIf` applies to. At most 1000. */
  readonly changedScheduleIds: readonly string[]
  /** How many there are. */
  readonly changedScheduleCount: number
  /** Single queues, if `maxLanes` asks for them: the late ones first, then the busiest. */
  readonly lanes: readonly ForecastLane[]
  /** Queues in which something is due. */
  readonly queueCount: number
}

/** The method of a webhook request. */
export type HttpMethod =
  /** POST, with the payload as body. */
  | 'POST'
  /** PUT, with the payload as body. */
  | 'PUT'
  /** PATCH, with the payload as body. */
  | 'PATCH'
  /** GET; the payload has to be empty. */
  | 'GET'
  /** DELETE; the payload has to be empty. */
  | 'DELETE'
  /** HEAD; the payload has to be empty. */
  | 'HEAD'

/** How an attempt went wrong. */
export type FailureKind =
  /** An HTTP status that is not a success. */
  | 'HTTP_STATUS'
  /** No outcome within the attempt timeout. */
  | 'TIMEOUT'
  /** No connection: refused, reset, unreachable. */
  | 'CONNECT'
  /** The name could not be resolved. */
  | 'DNS'
  /** The TLS handshake failed. */
  | 'TLS'
  /** The address is not allowed here. */
  | 'BLOCKED'
  /** The broker refused the message or did not confirm it. */
  | 'BROKER'
  /** The worker reported an error. */
  | 'WORKER'
  /** The executor's lease ran out: the outcome is unknown. */
  | 'LEASE_LOST'
  /** A secret, credential or connection that the target names is missing or unusable. */
  | 'CONFIGURATION'
  /** The target was disabled by an earlier response. */
  | 'TARGET_DISABLED'
  /** Tasks that it waited for failed, or were not over in time. No attempt fails in this way. */
  | 'DEPENDENCY'

/** What follows an attempt. */
export type RetryAction =
  /** Try again after the backoff, if the limits allow. */
  | 'RETRY'
  /** The task is FAILED at once. */
  | 'FAIL'
  /**
   * As RETRY, and the target's host and the task's concurrency key get fewer attempts for a while.
   */
  | 'THROTTLE'
  /**
   * The task is FAILED, and so is every task for the same URL and credential until the target is
   * enabled, see TargetService. Other URLs of the host are not concerned: many receivers share one.
   */
  | 'DISABLE_TARGET'
  /** The attempt was a success. */
  | 'SUCCEED'

/** What happens when the dedupe key is held already. */
export type DedupeConflict =
  /** ALREADY_EXISTS, with the task's id in the details. */
  | 'REJECT'
  /** The existing task is the response, unchanged. */
  | 'RETURN_EXISTING'
  /**
   * The existing task takes the new definition, time included, if no attempt has started; otherwise
   * ALREADY_EXISTS.
   */
  | 'REPLACE'
  /**
   * The existing task takes the new definition, time included, and the window restarts. If its run
   * has begun, the new definition becomes a task of its own, and no retry of the old one follows:
   * the last one is always delivered.
   */
  | 'DEBOUNCE'
  /**
   * A digest: the payload, which has to be JSON, is appended to the existing task with the same
   * target, whose payload is a JSON array. The first event sets the time and all other options. If
   * the run has begun, or the task has 1000 events or 256 KiB, the event begins the next digest.
   * Needs `delay` or `scheduleTime`, and no `window`.
   */
  | 'COLLECT'

/** How the offset in a jitter window is chosen. */
export type JitterMode =
  /** A hash of the schedule's id, or the task's: the same offset every time. */
  | 'STABLE'
  /** A new offset every time. */
  | 'RANDOM'

/** What a callback is for. */
export type CallbackEvent =
  /** The task is COMPLETED. */
  | 'SUCCESS'
  /** An attempt failed. */
  | 'ATTEMPT_FAILURE'
  /** The task is FAILED, that is, among the dead letters. */
  | 'DEAD_LETTER'
  /** The task is CANCELLED. */
  | 'CANCELLED'
  /** The task is EXPIRED or the occurrence SKIPPED. */
  | 'MISSED'

/** How often one task may be attempted. */
export type DeliveryGuarantee =
  /**
   * An attempt whose outcome was lost with its executor is repeated, with the same idempotency key,
   * a higher attempt number and a higher fencing token. No other duplicate is ever made.
   */
  | 'AT_LEAST_ONCE'
  /**
   * Only an attempt that never left its executor is retried. An unknown outcome ends the task
   * FAILED as OUTCOME_UNKNOWN. Any other failure is final too, because an error response does not
   * prove that the receiver did nothing.
   */
  | 'AT_MOST_ONCE'

/**
 * What a creation does if its `taskId` is taken. An id is taken until its task's retention has
 * passed.
 */
export type IfExists =
  /** The error TASK_EXISTS, which names the state of that task. */
  | 'FAIL'
  /** That task stays as it is, also if it has ended, and is the response. */
  | 'KEEP'
  /**
   * A task that waits for its first attempt takes the new definition. Any other makes room for a
   * new one, and is cancelled first if it waits for a retry. Refused with TASK_IN_FLIGHT during an
   * attempt, and with TASK_DELIVERED if the new target is a webhook or a broker and an attempt
   * succeeded or has an unknown outcome: the id is their idempotency key, so they would take the
   * task for a repeat.
   */
  | 'REPLACE'

/** What an interval is counted from. */
export type IntervalAnchor =
  /** 1970-01-01T00:00:00Z. */
  | 'EPOCH'
  /** The schedule's `startTime`, or its creation. */
  | 'START'
  /** The end of the run before. */
  | 'COMPLETION'

/** What the days of a calendar do to a schedule. */
export type CalendarMode =
  /** Times on its days do not count. */
  | 'EXCLUDE'
  /** Only times on its days count. */
  | 'ONLY'
  /** Times on its days move to the same time on the next day that is not in it. */
  | 'NEXT_DAY'

/**
 * What a local time that does not exist (the clock went forward) means. Not for expressions whose
 * hour is a wildcard or a step, and not for intervals: they continue by the second.
 */
export type DstGapPolicy =
  /** It is moved by the length of the gap. */
  | 'SHIFT_FORWARD'
  /** The occurrence is SKIPPED with the reason DST_GAP. */
  | 'SKIP'

/**
 * Which one of a local time that exists twice (the clock went back) is meant. Exceptions as for
 * gaps.
 */
export type DstOverlapPolicy =
  /** The earlier one. */
  | 'FIRST'
  /** The later one. */
  | 'LAST'
  /** Both: two occurrences. */
  | 'BOTH'

/** What the 29th, 30th or 31st means in a month that is shorter. */
export type ShortMonths =
  /** That month has no such run, as in cron. */
  | 'SKIP'
  /** The last day of that month. Days that fall together give one run. */
  | 'LAST_DAY'

/** Which of the missed occurrences run. */
export type CatchupMode =
  /** None. */
  | 'SKIP'
  /** The newest, with `missedCount` and `firstMissedTime` of the others. */
  | 'ONCE'
  /**
   * All, in order, within the window and the maximum. They wait for each other unless the overlap
   * policy is ALLOW_ALL.
   */
  | 'ALL'

/** What a callback is for. */
export type ScheduleCallbackEvent =
  /** The schedule's runs failed several times in a row. */
  | 'CONSECUTIVE_FAILURES'
  /** The schedule's run succeeded after CONSECUTIVE_FAILURES was sent. */
  | 'RECOVERY'

/** What happens at an occurrence while `maxConcurrentRuns` runs are not over. */
export type OverlapPolicy =
  /** The occurrence is SKIPPED. */
  | 'SKIP'
  /** One occurrence waits, the newest; others are SKIPPED. */
  | 'BUFFER_ONE'
  /** All wait, up to `bufferLimit`; others are SKIPPED with the reason BUFFER_FULL. */
  | 'BUFFER_ALL'
  /**
   * The oldest run is asked to end, and gets no further attempt: the connection of a webhook is
   * cut, a worker is notified. The occurrence starts when it is over.
   */
  | 'CANCEL_OTHER'
  /** The oldest run is ended at once, its lease revoked, and the occurrence starts. */
  | 'TERMINATE_OTHER'
  /** It starts beside them. */
  | 'ALLOW_ALL'

/** What happens when the dead letters are full. */
export type DeadLetterOverflow =
  /** The oldest is dropped, counted, and reported as an event. */
  | 'DROP_OLDEST'
  /** The queue is paused with the reason. */
  | 'STOP_DISPATCH'

/**
 * The lifecycle state of a task: PENDING ──clock──▶ READY ──grant──▶ CLAIMED ──start──▶ RUNNING
 * ──▶ COMPLETED ▲ ▲ │ │ │ └──lease lost──────┴──────────────────┤ └───────────── RETRYING (has
 * next_attempt_time) ◀───────┤ └─▶ FAILED COMPLETED, FAILED, CANCELLED, EXPIRED and SKIPPED are
 * terminal: nothing changes them, but that a FAILED task can be redriven.
 */
export type TaskState =
  /** Its time has not come, or it waits for other tasks. */
  | 'PENDING'
  /** Due; waits for capacity, its turn, or a worker. See `blockedBy`. */
  | 'READY'
  /** Granted to an executor that has not reported the start. */
  | 'CLAIMED'
  /** An executor is running it. */
  | 'RUNNING'
  /** An attempt failed; the next one has its time. */
  | 'RETRYING'
  /** Terminal: an attempt succeeded. */
  | 'COMPLETED'
  /** Terminal: given up. It is among its queue's dead letters and can be redriven. */
  | 'FAILED'
  /** Terminal: cancelled by a caller or by an overlap policy. */
  | 'CANCELLED'
  /** Terminal: it could not start before its start deadline. */
  | 'EXPIRED'
  /** Terminal: an occurrence that did not run; `skipReason` says why. */
  | 'SKIPPED'

/** The origin of the task. */
export type TriggerSource =
  /** CreateTask or BatchCreateTasks. */
  | 'API'
  /** An occurrence in its time. */
  | 'SCHEDULE'
  /** TriggerSchedule. */
  | 'MANUAL'
  /** BackfillSchedule. */
  | 'BACKFILL'
  /** An occurrence that was missed and caught up with. */
  | 'CATCHUP'
  /** A redriven dead letter. */
  | 'REDRIVE'
  /** A callback of another task or a schedule. */
  | 'CALLBACK'

/** Why a FAILED task is among the dead letters. */
export type DeadLetterReason =
  /** `maxAttempts` was reached. */
  | 'MAX_ATTEMPTS'
  /** `maxAge` was reached. */
  | 'MAX_AGE'
  /** A failure that the retry rules do not retry. */
  | 'PERMANENT_ERROR'
  /** The target was disabled. */
  | 'TARGET_DISABLED'
  /** The lease was lost in every attempt. */
  | 'LEASE_LOST'
  /** The outcome was lost and the task may run at most once. */
  | 'OUTCOME_UNKNOWN'
  /** More of the tasks that it waited for did not succeed than it tolerates. */
  | 'DEPENDENCY_FAILED'
  /** The tasks that it waited for were not over by its deadline. */
  | 'WAIT_TIMEOUT'

/** Why an occurrence did not run. */
export type SkipReason =
  /** The run before was not over and the policy is SKIP. */
  | 'OVERLAP'
  /** The schedule, its queue or its namespace was paused. */
  | 'PAUSED'
  /** Missed longer ago than the catch-up window. */
  | 'CATCHUP_WINDOW'
  /** Missed, and `maxCatchupRuns` newer ones had been missed too. */
  | 'CATCHUP_LIMIT'
  /** Missed, and the catch-up policy is SKIP, or ONCE and a newer one stands for it. */
  | 'CATCHUP_POLICY'
  /** The buffer of the overlap policy was full. */
  | 'BUFFER_FULL'
  /** An exclusion or a calendar. */
  | 'CALENDAR'
  /** The local time did not exist that day. */
  | 'DST_GAP'
  /** A quota of the namespace. */
  | 'QUOTA'
  /** The schedule had ended: end time, runs used up, or deleted. */
  | 'SCHEDULE_ENDED'

/** The lifecycle state of a schedule. */
export type ScheduleState =
  /** Creates tasks. */
  | 'ACTIVE'
  /**
   * Creates none until it is resumed; each occurrence meanwhile is SKIPPED with the reason PAUSED.
   */
  | 'PAUSED'
  /** Its end time has passed or its runs are used up. */
  | 'COMPLETED'

/** The protocol of a broker. */
export type BrokerKind =
  /** RabbitMQ, AMQP 0-9-1. */
  | 'RABBITMQ'
  /** NATS JetStream. */
  | 'NATS'
  /** Redis Streams. */
  | 'REDIS'
  /** Kafka. */
  | 'KAFKA'
  /** SQS. */
  | 'SQS'

/** How the connection to an SMTP relay is encrypted. */
export type SmtpSecurity =
  /** The connection is upgraded to TLS; nothing is sent if that fails. Usual on port 587. */
  | 'STARTTLS'
  /** TLS from the first byte. Usual on port 465. */
  | 'TLS'
  /** No encryption, and therefore no password. */
  | 'NONE'

/** How urgent an alert is. The values are those of PagerDuty. */
export type AlertSeverity =
  /** For information. */
  | 'INFO'
  /** Needs attention some time. */
  | 'WARNING'
  /** Needs attention. */
  | 'ERROR'
  /** Needs attention now. */
  | 'CRITICAL'

/** Why a task is in its terminal state. */
export type EndReason =
  /** An attempt succeeded (COMPLETED). */
  | 'SUCCEEDED'
  /** `maxAttempts` was reached (FAILED). */
  | 'MAX_ATTEMPTS'
  /** `maxAge` was reached (FAILED). */
  | 'MAX_AGE'
  /** A failure that the retry rules do not retry (FAILED). */
  | 'PERMANENT_ERROR'
  /** The target was disabled (FAILED). */
  | 'TARGET_DISABLED'
  /** The outcome was lost with the executor and the task may run at most once (FAILED). */
  | 'OUTCOME_UNKNOWN'
  /** A caller cancelled it (CANCELLED). */
  | 'CANCELLED_BY_REQUEST'
  /** A later occurrence took its place, by the overlap policy (CANCELLED). */
  | 'REPLACED'
  /** The start deadline passed (EXPIRED). */
  | 'START_DEADLINE'
  /** The occurrence was skipped (SKIPPED). */
  | 'SKIPPED'
  /** The lease was lost too often (FAILED). */
  | 'LEASE_LOST'
  /** Its schedule was deleted with its tasks (CANCELLED). */
  | 'SCHEDULE_DELETED'
  /** More of the tasks that it waited for did not succeed than it tolerates (FAILED). */
  | 'DEPENDENCY_FAILED'
  /** The tasks that it waited for were not over by its deadline (FAILED). */
  | 'WAIT_TIMEOUT'
  /** Its parent, or a task above that, was cancelled (CANCELLED). */
  | 'PARENT_CANCELLED'

/** What a READY task waits for. */
export type BlockReason =
  /** The queue is paused. */
  | 'QUEUE_PAUSED'
  /** The key is paused. */
  | 'KEY_PAUSED'
  /** The queue's rate. */
  | 'QUEUE_RATE'
  /** The queue's concurrency. */
  | 'QUEUE_CONCURRENCY'
  /** The key's rate. */
  | 'KEY_RATE'
  /** The key's concurrency. */
  | 'KEY_CONCURRENCY'
  /** An earlier task with the same ordering key. */
  | 'ORDERING'
  /** No worker that takes it has room. */
  | 'NO_WORKER'
  /** The circuit breaker of the target's host is open; only probes are sent. */
  | 'CIRCUIT_OPEN'
  /** The executors have no room. */
  | 'CAPACITY'
  /** The overlap policy buffers it. */
  | 'OVERLAP'
  /** The namespace is paused, or a quota of its attempts is used up. */
  | 'NAMESPACE'
  /** The target's host signalled overload. */
  | 'HOST_THROTTLED'
  /** As many attempts as the target's host keeps up with are in flight. */
  | 'HOST_BUSY'
  /** Targets of tasks with the same concurrency key signalled overload. */
  | 'KEY_THROTTLED'
  /** The rate limit of the target's host. */
  | 'HOST_RATE'
  /** The concurrency limit of the target's host. */
  | 'HOST_CONCURRENCY'
  /** The cluster is paused. */
  | 'CLUSTER_PAUSED'
  /**
   * It is AT_MOST_ONCE and was just changed: it waits until the continuous backup has that, 10
   * seconds at most.
   */
  | 'ARCHIVE'

/** How an attempt ended. */
export type AttemptOutcome =
  /** Success. */
  | 'SUCCEEDED'
  /** Failure; another attempt follows if the limits allow. */
  | 'FAILED_RETRYABLE'
  /** Permanent failure. */
  | 'FAILED_PERMANENT'
  /** No outcome within the attempt timeout. */
  | 'TIMED_OUT'
  /** The target signalled overload. */
  | 'THROTTLED'
  /** The executor's lease ran out: the outcome is unknown. */
  | 'LEASE_EXPIRED'
  /** It could not be handed over: no connection, address not allowed. */
  | 'UNDELIVERABLE'
  /** Cancelled while it ran. */
  | 'CANCELLED'
  /** The worker postponed it; this does not count as an attempt. */
  | 'SNOOZED'
  /** The executor gave it back before it started; this does not count as an attempt. */
  | 'RELEASED'

/** How much a line of a log matters. */
export type LogLevel =
  /** Detail for those who look for a fault. */
  | 'DEBUG'
  /** The normal course. */
  | 'INFO'
  /** Something is odd, and the work goes on. */
  | 'WARNING'
  /** Something failed. */
  | 'ERROR'

/** The state of a queue. */
export type QueueState =
  /** Tasks start. */
  | 'RUNNING'
  /** No task starts; tasks are accepted and wait. Attempts in flight continue. */
  | 'PAUSED'
  /** New tasks are refused; existing ones run. Also while it is being deleted. */
  | 'DRAINING'

/** The conditions of a rule. */
export type AlertCondition =
  /** See DeadLettersCondition. */
  | 'DEAD_LETTERS'
  /** See FailingReceiversCondition. */
  | 'FAILING_RECEIVERS'
  /** See LateTasksCondition. */
  | 'LATE_TASKS'
  /** See PausedSchedulesCondition. */
  | 'PAUSED_SCHEDULES'
  /** See MissedRunsCondition. */
  | 'MISSED_RUNS'

/** What an operation does. */
export type OperationKind =
  /** BulkCancelTasks. */
  | 'CANCEL_TASKS'
  /** BulkDeleteTasks. */
  | 'DELETE_TASKS'
  /** BulkRunTasks. */
  | 'RUN_TASKS'
  /** BulkUpdateTaskLabels. */
  | 'UPDATE_TASK_LABELS'
  /** BulkPauseSchedules. */
  | 'PAUSE_SCHEDULES'
  /** BulkResumeSchedules. */
  | 'RESUME_SCHEDULES'
  /** BulkDeleteSchedules. */
  | 'DELETE_SCHEDULES'
  /** BackfillSchedule. */
  | 'BACKFILL'
  /** RedriveDeadLetters. */
  | 'REDRIVE'
  /** PurgeDeadLetters. */
  | 'PURGE_DEAD_LETTERS'
  /** PurgeQueue. */
  | 'PURGE_QUEUE'
  /** DeleteQueue with its tasks. */
  | 'DELETE_QUEUE'
  /** DeleteNamespace. */
  | 'DELETE_NAMESPACE'
  /** CreateBackup. */
  | 'BACKUP'
  /** RestoreBackup. */
  | 'RESTORE'
  /** DrainNode. */
  | 'DRAIN_NODE'
  /** AddReplica, MoveReplica, ChangeReplicationFactor or RebalanceCluster. */
  | 'MOVE_REPLICAS'
  /** ScrubShard. */
  | 'SCRUB'
  /** RemoveNode. */
  | 'REMOVE_NODE'

/** The state of an operation. */
export type OperationState =
  /** Not begun. */
  | 'PENDING'
  /** In progress. */
  | 'RUNNING'
  /** Done; single resources may have failed. */
  | 'SUCCEEDED'
  /** Given up, see `error`. What was done stays done. */
  | 'FAILED'
  /** Cancelled. What was done stays done. */
  | 'CANCELLED'

/** The state of a receiver, from harmless to grave. */
export type ReceiverState =
  /** No attempt within the window. */
  | 'IDLE'
  /** None of the other states applies. */
  | 'OK'
  /** At least half of the attempts failed, the last one among them. */
  | 'FAILING'
  /** At least one of its URLs is disabled. */
  | 'DISABLED'
  /** It signalled overload, and gets fewer attempts. */
  | 'THROTTLED'
  /** It does not answer, and gets only probes. */
  | 'CIRCUIT_OPEN'

/** The kinds of problems. Each says what its count is. */
export type ProblemKind =
  /** A part could not be read, so there may be problems that are not listed. Shards. */
  | 'UNCHECKED'
  /**
   * A node is down, or another warning of the cluster's status; only for viewers of the whole
   * cluster. Nodes.
   */
  | 'CLUSTER_DEGRADED'
  /** The cluster is paused. No count. */
  | 'CLUSTER_PAUSED'
  /** The namespace is paused. Due tasks. */
  | 'NAMESPACE_PAUSED'
  /** A paused queue has due tasks, or will have within 24 hours. Those tasks. */
  | 'QUEUE_PAUSED'
  /** A queue holds dead letters. Those. */
  | 'DEAD_LETTERS'
  /**
   * Tasks of a queue, or runs of a schedule, missed their start deadline in the last 24 hours.
   * Those.
   */
  | 'EXPIRED'
  /**
   * Runs were skipped in the last 24 hours: for overlap, after downtime or for a quota. Those.
   */
  | 'SKIPPED'
  /** The last run of a schedule failed. Failed runs in a row, or schedules. */
  | 'SCHEDULE_FAILING'
  /** A schedule has paused itself after failed runs. Schedules. */
  | 'SCHEDULE_PAUSED'
  /**
   * A host or broker does not answer, fails most attempts or asks for fewer. Tasks that wait for
   * it.
   */
  | 'RECEIVER_DOWN'
  /** URLs of a host are disabled. Those. */
  | 'TARGET_DISABLED'
  /**
   * Most attempts of a queue fail. Tasks that wait for a retry, or failed attempts of the last
   * minute.
   */
  | 'ATTEMPTS_FAILING'
  /** Due tasks of a queue need a handler that no connected worker has. Those. */
  | 'NO_WORKER'
  /** Handlers of a worker go on after their attempts have ended, and keep their slots. Those. */
  | 'WORKER_STUCK'
  /** A task has been due for longer than its queue's `overdueAfter`, or a minute. Due tasks. */
  | 'LATE'
  /** By the forecast, tasks will start late within 24 hours. Those. */
  | 'FORECAST_LATE'
  /** A notification rule cannot notify. No count. */
  | 'RULE_BROKEN'

/** Where a rate comes from. */
export type ForecastBasis =
  /** Nothing has been measured yet. */
  | 'NOT_MEASURED'
  /** The configured rate limit. */
  | 'RATE_LIMIT'
  /** The configured concurrency limit, divided by the measured duration of an attempt. */
  | 'CONCURRENCY_LIMIT'
  /** The rate at which an earlier backlog drained. */
  | 'MEASURED'
  /** Nothing starts during a pause. */
  | 'PAUSED'
