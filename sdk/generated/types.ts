// The types of inputs and results. Times are Dates, durations milliseconds.
// Generated from proto/sched/v1 by `npm run generate`; do not edit.

import type { HttpStatuses, Payload, TargetKind } from '../base/field-codecs.ts'
import type { TimeInput } from '../base/wire-values.ts'

/**
 * An HTTP request with the task's payload as body, signed as Standard Webhooks 1.0.0 says.
 * Success is a 2xx status, unless the retry rules say otherwise, or the response is 202 with
 * `task-report-within: <seconds>`: then the receiver reports later (see AttemptReport). Redirects
 * are not followed.
 */
export interface Webhook {
  /**
   * The http or https URL: at most 2048 characters, no user info. A fragment is not sent. Private,
   * loopback and link-local addresses are refused unless the operator allows them. That check
   * applies to the address that is actually connected to.
   */
  readonly url: string
  /** The HTTP method. The default is POST. */
  readonly method?: HttpMethod
  /**
   * Request headers, which are sent unchanged. At most 64; names at most 128 characters, values at
   * most 4096. Names are not case sensitive. Refused: hop-by-hop headers, `host`, `content-length`,
   * and those schedd sets itself (`webhook-*`, `schedule-id`, `scheduled-time`, `task-*`,
   * `trigger-source`, `idempotency-key`, and `content-type`, which is the task's `contentType`). A
   * `user-agent` replaces that of schedd.
   */
  readonly headers?: Readonly<Record<string, string>>
  /**
   * The name of the webhook secret of the namespace that signs the request. Empty means the
   * namespace's secret `default`, if there is one; otherwise the request is not signed.
   */
  readonly signingSecret?: string
  /**
   * The name of a credential of the namespace: bearer token, basic, OAuth client or TLS client
   * certificate. Empty means none.
   */
  readonly credential?: string
  /**
   * If true, replaces `{{task_id}}`, `{{attempt}}`, `{{schedule_id}}`, `{{scheduled_time}}` in the
   * payload, which then must be valid UTF-8.
   */
  readonly templatePayload?: boolean
  /**
   * How much of the response body is kept, in bytes. 0 means the namespace's default (4 KiB). At
   * most 64 KiB; what is longer is truncated, not an error. -1 means that nothing is kept.
   */
  readonly responseBytesMax?: number
  /** If true, the request is not signed, even if the namespace has a secret. */
  readonly unsigned?: boolean
}

/** Where a message goes in RabbitMQ. A message that no queue takes is a failed attempt. */
export interface RabbitmqDestinationInput {
  /** The exchange. If empty, the default exchange is used, and the routing key names a queue. */
  readonly exchange?: string
  /** The routing key. At most 255 bytes. */
  readonly routingKey?: string
  /** If true, the broker need not write the message to disk. */
  readonly transient?: boolean
}

/** Where a message goes in NATS JetStream. A subject without a stream is a failed attempt. */
export interface NatsDestinationInput {
  /** The subject, which must not contain wildcards. */
  readonly subject: string
}

/** Where a message goes in Redis. */
export interface RedisStreamDestinationInput {
  /** The key of the stream. */
  readonly key: string
  /** The stream is trimmed to about this many entries. 0 means never. */
  readonly maxLength?: number
}

/** Where a message goes in Kafka. */
export interface KafkaDestinationInput {
  /** The topic. */
  readonly topic: string
  /**
   * The record's key. Empty means the ordering key of the task if it has one, otherwise the task
   * id.
   */
  readonly key?: string
}

/** Where a message goes in SQS. */
export interface SqsDestinationInput {
  /** The queue's address. */
  readonly queueUrl: string
  /**
   * The message group id, for FIFO queues. Empty means the ordering key of the task if it has one,
   * otherwise the task id.
   */
  readonly messageGroupId?: string
}

/**
 * A message published to a broker, confirmed by it. The broker's deduplication id is the task id.
 */
export interface MessageInput {
  /** The name of a connection of the namespace, see ConnectionService. */
  readonly connection: string
  /** RabbitMQ. */
  readonly rabbitmq?: RabbitmqDestinationInput
  /** NATS JetStream. */
  readonly nats?: NatsDestinationInput
  /** A Redis stream. */
  readonly redisStream?: RedisStreamDestinationInput
  /** Kafka. */
  readonly kafka?: KafkaDestinationInput
  /** Amazon SQS, or a compatible service. */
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
   * The name of the worker's function that runs the task. A worker can ask for only certain
   * handlers. 1 to 128 characters of `[A-Za-z0-9_.:~-]`. It may be empty if the worker has only
   * one.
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
  /** Matches an HTTP status in any of these ranges. */
  readonly statuses?: readonly HttpStatuses[]
  /** Matches any of these kinds of failure. */
  readonly kinds?: readonly FailureKind[]
  /**
   * Matches any of these error types, as the worker names them. At most 16 of at most 128
   * characters.
   */
  readonly errorTypes?: readonly string[]
  /** What to do when a status, a kind of failure or an error type matches. */
  readonly action: RetryAction
  /** If set, the task waits this long instead of the computed backoff. */
  readonly backoffMs?: number
}

/**
 * When and how often a failed attempt is retried. The task fails as soon as it reaches either
 * `maxAttempts` or `maxAge`.
 */
export interface RetryInput {
  /**
   * The total number of attempts, including the first, so 1 means no retry. At most 1000. If unset,
   * it is inherited, and by default only `maxAgeMs` limits the attempts. -1 means no limit, and
   * requires `maxAgeMs`. 0 is refused, except in a policy that was read.
   */
  readonly maxAttempts?: number
  /**
   * How long the task is retried, from 1 second to 366 days. The period normally starts at the due
   * time. If the first attempt is late by more than a tenth of `maxAgeMs`, the period starts at
   * that attempt. If a worker or receiver postpones the task, the period restarts at the new time.
   * If unset, the value comes from the queue or namespace. The default is no limit if `maxAttempts`
   * is set, and otherwise 3 days. A schedule's run has another default if the overlap policy makes
   * later runs wait for it or skips them: the run is retried until the next run is due, but for at
   * least 10 minutes.
   */
  readonly maxAgeMs?: number
  /**
   * The wait before the second attempt. If unset, it is inherited, and is by default 1 second. The
   * range is 100 ms to 24 hours.
   */
  readonly minBackoffMs?: number
  /**
   * The longest wait between attempts, from `minBackoffMs` to 7 days. If unset, it is inherited,
   * and is by default 10 minutes, or 1 hour if `maxAttempts` is set.
   */
  readonly maxBackoffMs?: number
  /**
   * The factor by which each wait grows, from 1.0 (a constant wait) to 10.0. It is stored with two
   * decimal places. If 0, it is inherited, and is by default 2.
   */
  readonly backoffMultiplier?: number
  /**
   * How far each wait varies at random, from 0 to 1. With 0.2, the task waits 80 % to 120 % of the
   * computed time. It is stored with two decimal places. If unset, it is inherited, and is by
   * default 0.2.
   */
  readonly jitter?: number
  /** If true, ignores `Retry-After` and `task-snooze-until` in the response. */
  readonly ignoreRetryAfter?: boolean
  /**
   * The longest wait that a response may ask for, at most 7 days. If unset, it is inherited, and is
   * by default 1 hour. If set, it also limits how long a response may postpone the task with
   * `task-snooze-until`. Like `ignoreRetryAfter`, it protects against receivers that you do not
   * control. A worker's own `retryAfter` is always obeyed.
   */
  readonly maxRetryAfterMs?: number
  /**
   * Up to 32 rules that are tried in order before the default rules. The first match decides. By
   * default, 2xx succeeds and 410 is DISABLE_TARGET. 400, 406, 411 to 417, 422, 426, 428, 431 and
   * 451 are FAIL, since the same request would be refused again. 429, 502, 503 and 504 are
   * THROTTLE, and everything else is RETRY.
   */
  readonly rules?: readonly RetryRule[]
  /**
   * An explicit wait before each retry, instead of a growing backoff: at most 32 waits, each 100 ms
   * to 366 days. Unless the same policy sets them, `maxAttempts` is the number of waits plus one,
   * and there is no `maxAgeMs` and no `jitter`. If there are more attempts, the last wait repeats.
   * It cannot be combined with `minBackoffMs`, `maxBackoffMs` or `backoffMultiplier`. An update
   * that sets the waits clears each of these six fields that it does not name, and an update that
   * sets a backoff removes the waits. If empty, the waits are inherited, unless a backoff is set.
   */
  readonly waitsMs?: readonly number[]
}

/** Keeps a second task with the same key from being created. */
export interface DedupeInput {
  /**
   * The key: 1 to 200 bytes of UTF-8. It is unique within a namespace and queue or, if the task has
   * an ordering key, within that ordering key. `taskId` must be empty, because the server chooses
   * an id that belongs to the key's shard.
   */
  readonly key: string
  /**
   * How long the key is held, from the creation on. Unset means until the task is terminal. The
   * range is 1 second to 30 days.
   */
  readonly windowMs?: number
  /** What happens when another task is created with the same key. */
  readonly onConflict?: DedupeConflict
  /**
   * With DEBOUNCE: the longest that updates can postpone the task, from its creation. Unset means
   * unlimited. The range is 1 second to 30 days.
   */
  readonly maxWaitMs?: number
  /**
   * With COLLECT, the number of events at which the digest becomes due immediately, from 1 to 1000.
   * With 0 it waits for its due time.
   */
  readonly maxCount?: number
}

/**
 * A delay within a window, which spreads out tasks that would otherwise be due at the same
 * moment.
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
  /** If true, the event contains the task's payload and result. */
  readonly includePayload?: boolean
  /**
   * The queue in which the callback waits, and whose limits and pauses apply to it. The default is
   * the task's queue. Name another so that an alarm does not wait behind the backlog that it
   * reports.
   */
  readonly queue?: string
}

/** Fair queuing: how keys share the capacity of a queue. */
export interface FairnessInput {
  /**
   * Keys get turns in proportion to their weights, however many tasks each has. At most 128 bytes.
   */
  readonly key: string
  /**
   * This key's relative share, from 1 to 100. The weight of the key's newest task applies. The
   * default is 1.
   */
  readonly weight?: number
}

/**
 * The W3C trace context that is stored with a task. If tracing is off on the node, every attempt
 * passes this context to the target unchanged. If tracing is on, the target gets the context of
 * the attempt's own span, which is in the same trace. A worker finds the context in
 * `WorkerAssignment.task.trace_context`.
 */
export interface TraceContextInput {
  /** The value of the `traceparent` header. At most 128 characters. */
  readonly traceparent: string
  /** The value of the `tracestate` header. At most 512 characters. */
  readonly tracestate?: string
}

/** The fields of {@link TaskInput} that an update can change. */
export interface TaskChanges extends TargetInput {
  /**
   * The queue whose limits and order apply to the task. 1 to 100 characters of `[A-Za-z0-9_.-]`.
   * The default is `default`. A queue that does not exist is an error, unless the namespace creates
   * queues on use.
   */
  readonly queue?: string
  /**
   * The data that is delivered. At most 256 KiB unless the operator allows more by
   * `tasks.payloadBytesMax`, and never above 1 MiB. The BASIC view omits this.
   */
  readonly payload?: Payload
  /** Default: by the form of `payload`. */
  readonly contentType?: string
  /**
   * When the task is due, from the year 2000 to 10 years ahead. It is due now if this is in the
   * past, or if neither this nor `delayMs` is set. The time is rounded up to a millisecond, so that
   * the task is never early.
   */
  readonly at?: TimeInput
  /**
   * Makes the task due this long after the server receives the request, instead of at `at`. 0 to 10
   * years.
   */
  readonly delayMs?: number
  /**
   * The priority among the READY tasks of a queue, from 0 (the default) to 9, which is the most
   * urgent. It rises slowly while the task waits, so that no task starves.
   */
  readonly priority?: number
  /**
   * Labels by which tasks can be found. At most 64; keys 1 to 63 characters of `[A-Za-z0-9_./-]`,
   * values at most 255.
   */
  readonly labels?: Readonly<Record<string, string>>
  /**
   * Data that is stored with the task and given to workers, but is not searchable. At most 64; keys
   * at most 63 characters, values at most 4096, 16 KiB in all. The BASIC view omits this.
   */
  readonly metadata?: Readonly<Record<string, string>>
  /**
   * How failed attempts are retried. The FULL view shows the effective policy, with inherited
   * values filled in.
   */
  readonly retry?: RetryInput
  /**
   * The task is EXPIRED if it has not started this long after it was due. If unset, it is the
   * queue's, which is by default never. The range is 1 second to 366 days.
   */
  readonly startDeadlineMs?: number
  /**
   * How long one attempt may take. If unset, it is the queue's, which is by default 30 seconds. It
   * can be 1 second to 30 minutes for webhooks and brokers, and up to 24 hours for workers.
   */
  readonly attemptTimeoutMs?: number
  /** Whether an attempt may be repeated. The default is AT_LEAST_ONCE. */
  readonly deliveryGuarantee?: DeliveryGuarantee
  /**
   * Delays the task by an offset within a window. The default is the queue's jitter. The offset is
   * chosen on creation, and `nextAttemptTime` includes it.
   */
  readonly jitter?: JitterInput
  /**
   * How long the task is kept after it has finished, from 1 minute to 366 days. The default is the
   * queue's retention. If nobody has set one, it is unset: a FAILED task then stays, and any other
   * is kept for 7 days. The minimum ensures that a request which is retried after a lost response
   * still finds the task.
   */
  readonly retentionMs?: number
  /** Up to 8 messages to send about the task's outcome. */
  readonly callbacks?: readonly CallbackInput[]
  /**
   * Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
   * bytes. Empty means only the queue's limits.
   */
  readonly concurrencyKey?: string
  /**
   * The key and weight by which the task shares its queue's capacity with others. Unset means the
   * concurrency key is also the fairness key, with weight 1.
   */
  readonly fairness?: FairnessInput
}

/** A task. Lists and writes leave its payload, metadata, headers and result data empty. */
export interface TaskInput extends TaskChanges {
  /** Default: the client's. */
  readonly namespace?: string
  /**
   * The task's id, which is unique in the namespace as long as the task is stored. 1 to 200
   * characters of `[A-Za-z0-9_.:~-]`. If it is empty on creation, the server generates one. It
   * derives that from `requestId`, if given, so that a retry gets the same id. Ids that the server
   * makes may have an `@`, such as `schedule_id@20271224T180000.000Z` for an occurrence. With a
   * prefix or a suffix, such an id is a valid id for a new task, up to 230 characters in all. A
   * deleted task with a dedupe or ordering key may be created again with the id that it had.
   */
  readonly taskId?: string
  /**
   * Prevents a second task with the same key. If unset, only `taskId` makes the task unique. The
   * key stays in the queue in which the task was created, even if the task moves.
   */
  readonly dedupe?: DedupeInput
  /**
   * An optional key of at most 128 bytes. Tasks with the same ordering key in a queue run one at a
   * time, in the order of `at` and then of creation. A task that is being retried holds up the
   * later ones until it has ended. With an ordering key there is no jitter, and the queue cannot be
   * changed. `taskId` must be empty, because the server chooses an id that belongs to the key's
   * shard.
   */
  readonly orderingKey?: string
  /** What its attempts continue. Default: OpenTelemetry's active span. */
  readonly traceContext?: TraceContextInput
  /** What a creation does if a task with this `taskId` exists. The default is FAIL. */
  readonly ifExists?: IfExists
}

/**
 * A fixed interval. An interval of whole days keeps the local time of its first run in
 * `timeZone`. Any other counts elapsed seconds, and so do days in schedules that version 0.1.0
 * defined.
 */
export interface Interval {
  /** The length of the interval. The range is 1 second to 366 days. */
  readonly everyMs: number
  /** The time from which the intervals are counted. */
  readonly anchor?: IntervalAnchor
  /** An offset that is added to every time. It must be less than `everyMs`. */
  readonly phaseMs?: number
}

/** How a calendar is used. */
export interface CalendarUse {
  /** The calendar's id. */
  readonly calendarId: string
  /** How the calendar's days affect the schedule. */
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
  /**
   * Cron expressions for times to exclude. One without seconds covers whole minutes. At most 16.
   */
  readonly excludeCron?: string | readonly string[]
  /** Single times to exclude. At most 1000. */
  readonly excludeTimes?: readonly TimeInput[]
  /** Calendars of the namespace that exclude, select or move days. At most 16. */
  readonly calendars?: readonly CalendarUse[]
  /** The earliest possible time. The default is the time of creation. */
  readonly startTime?: TimeInput
  /** Last possible time, included. Without it and `endDate`, there is no end. */
  readonly endTime?: TimeInput
  /**
   * The IANA time zone for cron expressions, rules, calendars and intervals of whole days. The
   * default is `UTC`. An unknown name is refused.
   */
  readonly timeZone?: string
  /**
   * What happens to a local time that does not exist because the clocks go forward. The default is
   * SHIFT_FORWARD.
   */
  readonly dstGapPolicy?: DstGapPolicy
  /**
   * What happens to a local time that occurs twice because the clocks go back. The default is
   * FIRST.
   */
  readonly dstOverlapPolicy?: DstOverlapPolicy
  /**
   * What happens to a day in `cron` or `rrules` that some months lack, such as the 31st. The
   * default is SKIP, with a warning.
   */
  readonly shortMonths?: ShortMonths
  /**
   * The last day, written as `YYYY-MM-DD`, instead of `endTime`. That whole day in `timeZone` is
   * included. The two fields are one setting, so an update of either replaces the other.
   */
  readonly endDate?: string
  /**
   * Whole days in `timeZone` to exclude, written as `YYYY-MM-DD`. They act like the days of an
   * excluding calendar. At most 1000.
   */
  readonly excludeDates?: readonly string[]
}

/** The definition of the tasks that a schedule creates. Its fields mean the same as in Task. */
export interface TemplateInput extends TargetInput {
  /**
   * The queue whose limits and order apply to the task. 1 to 100 characters of `[A-Za-z0-9_.-]`.
   * The default is `default`. A queue that does not exist is an error, unless the namespace creates
   * queues on use.
   */
  readonly queue?: string
  /**
   * The data that is delivered. At most 256 KiB unless the operator allows more by
   * `tasks.payloadBytesMax`, and never above 1 MiB. The BASIC view omits this.
   */
  readonly payload?: Payload
  /** Default: by the form of `payload`. */
  readonly contentType?: string
  /**
   * The priority among the READY tasks of a queue, from 0 (the default) to 9, which is the most
   * urgent. It rises slowly while the task waits, so that no task starves.
   */
  readonly priority?: number
  /**
   * Labels that the tasks get in addition to the schedule's. They override those with the same key.
   */
  readonly labels?: Readonly<Record<string, string>>
  /**
   * Data that is stored with the task and given to workers, but is not searchable. At most 64; keys
   * at most 63 characters, values at most 4096, 16 KiB in all. The BASIC view omits this.
   */
  readonly metadata?: Readonly<Record<string, string>>
  /**
   * How failed attempts are retried. The FULL view shows the effective policy, with inherited
   * values filled in.
   */
  readonly retry?: RetryInput
  /**
   * The start deadline, as in Task. It counts from the nominal time plus jitter, even for a run
   * that is caught up or buffered.
   */
  readonly startDeadlineMs?: number
  /**
   * How long one attempt may take. If unset, it is the queue's, which is by default 30 seconds. It
   * can be 1 second to 30 minutes for webhooks and brokers, and up to 24 hours for workers.
   */
  readonly attemptTimeoutMs?: number
  /** Whether an attempt may be repeated. The default is AT_LEAST_ONCE. */
  readonly deliveryGuarantee?: DeliveryGuarantee
  /** Up to 8 messages to send about the task's outcome. */
  readonly callbacks?: readonly CallbackInput[]
  /**
   * Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
   * bytes. Empty means only the queue's limits.
   */
  readonly concurrencyKey?: string
  /**
   * The key and weight by which the task shares its queue's capacity with others. Unset means the
   * concurrency key is also the fairness key, with weight 1.
   */
  readonly fairness?: FairnessInput
}

/** What happens to occurrences that were missed. */
export interface Catchup {
  /** Which of the missed occurrences run. The default is ONCE. */
  readonly mode?: CatchupMode
  /**
   * Occurrences that were missed longer ago than this are SKIPPED. It can be 10 seconds to 366
   * days. With the mode ALL, the default is an hour less, and a window at least that long ends at
   * the runs' start deadline plus jitter. Otherwise the default is 1 day. A window of exactly 1 day
   * extends to the next occurrence if that is later, so a monthly run survives an outage of two
   * days.
   */
  readonly windowMs?: number
  /**
   * With the mode ALL, the maximum number of missed occurrences that run. The newest are chosen.
   * The default is 10,000, which is also the limit.
   */
  readonly maxRuns?: number
  /**
   * An occurrence that is later than this counts as missed. Otherwise it simply runs late. The
   * default is 60 seconds. The range is 1 second to 1 hour.
   */
  readonly graceMs?: number
}

/**
 * A delay within a window, which spreads out tasks that would otherwise be due at the same
 * moment.
 */
export interface ScheduleJitterInput {
  /** Length of the window. The time moves later only, by less than this. At most 24 hours. */
  readonly jitterMs?: number
  /** How the offset in the window is chosen. */
  readonly jitterMode?: JitterMode
}

/** When a schedule pauses by itself. */
export interface PausePolicyInput {
  /** The schedule pauses after this many FAILED runs in a row. 0 means never. At most 1000. */
  readonly pauseAfterFailures?: number
  /**
   * The schedule resumes after this time, and pauses again at the next failure. If unset, it stays
   * paused.
   */
  readonly resumeAfterMs?: number
}

/** What happens to a schedule that has ended. */
export interface CompletionPolicyInput {
  /**
   * The schedule is deleted this long after its last run has finished. If unset, it is kept for
   * ever.
   */
  readonly deleteAfterMs?: number
}

/**
 * How long finished tasks are retained. When any bound is reached, the oldest are deleted first.
 */
export interface ScheduleRetentionInput {
  /**
   * How long a task is kept after it has finished. If unset, it is inherited. If nobody has set
   * one, a FAILED task stays, and any other is kept for 7 days. The range is 0 seconds to 366 days.
   */
  readonly retentionMs?: number
  /**
   * The maximum number of finished tasks that one schedule or queue keeps. 0 means no bound. At
   * most 10,000,000. FAILED tasks are counted apart, against the same number, unless the queue's
   * `deadLetterPolicy` limits them.
   */
  readonly retentionMaxCount?: number
  /** Overrides `retentionMs` for tasks in particular states. At most one per state. */
  readonly retentionMsByState?: Readonly<Partial<Record<TaskState, number>>>
}

/** A message about the outcome of a task or a schedule, delivered as a task of its own. */
export interface ScheduleCallbackInput extends TargetInput {
  /** The events that trigger it. At least one. */
  readonly events: readonly ScheduleCallbackEvent[]
  /**
   * For CONSECUTIVE_FAILURES, the number of failed runs in a row that triggers the callback, from 2
   * to 1000.
   */
  readonly consecutiveFailures: number
  /** If true, the event contains the task's payload and result. */
  readonly includePayload?: boolean
  /**
   * The queue in which the callback waits, and whose limits and pauses apply to it. The default is
   * the task's queue. Name another so that an alarm does not wait behind the backlog that it
   * reports.
   */
  readonly queue?: string
}

/** The fields of {@link ScheduleInput} that an update can change. */
export interface ScheduleSettings
  extends ScheduleTimes,
    ScheduleJitterInput,
    PausePolicyInput,
    CompletionPolicyInput,
    ScheduleRetentionInput {
  /** A human-readable description. At most 1024 characters. */
  readonly description?: string
  /**
   * Labels by which schedules can be found. The schedule's tasks get them too. The limits are the
   * same as in Task.
   */
  readonly labels?: Readonly<Record<string, string>>
  /**
   * Data that is stored with the schedule, but is not searchable. The limits are the same as in
   * Task.
   */
  readonly metadata?: Readonly<Record<string, string>>
  /** The task that each run creates. */
  readonly task?: TemplateInput
  /** What happens to an occurrence while earlier runs are unfinished. The default is SKIP. */
  readonly overlap?: OverlapPolicy
  /**
   * How many runs may be unfinished at the same time before the overlap policy applies. The default
   * is 1. At most 1000.
   */
  readonly maxConcurrentRuns?: number
  /**
   * The maximum number of occurrences that BUFFER_ALL keeps waiting. The default is 1000. At most
   * 10,000.
   */
  readonly bufferLimit?: number
  /**
   * How occurrences are handled that were missed through downtime or overload (not through a
   * pause).
   */
  readonly catchup?: Catchup
  /**
   * Ends the schedule after this many runs; skipped, manual and backfilled ones do not count. For
   * no limit, give `Infinity`. It reads back as a zero, and any other 0 is refused.
   */
  readonly maxRuns?: number
  /**
   * Up to 8 callbacks for events of the schedule itself. Callbacks for its tasks belong in the
   * template.
   */
  readonly callbacks?: readonly ScheduleCallbackInput[]
}

/**
 * A recurring definition that creates tasks. Each of its times is an occurrence, and becomes
 * exactly one task, even across failovers. The task's id consists of the schedule's id and the
 * nominal time in UTC, which is the time before jitter (`report@20271224T180000.000Z`).
 */
export interface ScheduleInput extends ScheduleSettings {
  /** Default: the client's. */
  readonly namespace?: string
  /**
   * The id, which is unique in the namespace. 1 to 160 characters of `[A-Za-z0-9_.:~-]`. If it is
   * empty on creation, the server generates one.
   */
  readonly scheduleId?: string
  /** The task that each run creates. */
  readonly task: TemplateInput
  /** Creates it PAUSED, with this reason. */
  readonly pausedFor?: string
}

/** How fast the tasks of a queue or of a key may start, in the whole cluster. */
export interface Limit {
  /**
   * How many attempts may start per second, up to 1,000,000. Fractions are stored with three
   * decimal places, so 0.5 starts one attempt every two seconds. For no limit, give `Infinity`. It
   * reads back as a zero, and any other 0 is refused.
   */
  readonly perSecond?: number
  /**
   * How many attempts may start at once after an idle time: the size of the token bucket. 0 means
   * one second's worth, but at least 1. It is never less than a tenth of a second's worth.
   */
  readonly burst?: number
  /**
   * The maximum number of attempts in flight at the same time. For no limit, give `Infinity`. It
   * reads back as a zero, and any other 0 is refused.
   */
  readonly concurrency?: number
}

/**
 * How long finished tasks are retained. When any bound is reached, the oldest are deleted first.
 */
export interface Retention {
  /**
   * How long a task is kept after it has finished. If unset, it is inherited. If nobody has set
   * one, a FAILED task stays, and any other is kept for 7 days. The range is 0 seconds to 366 days.
   */
  readonly maxAgeMs?: number
  /**
   * The maximum number of finished tasks that one schedule or queue keeps. 0 means no bound. At
   * most 10,000,000. FAILED tasks are counted apart, against the same number, unless the queue's
   * `deadLetterPolicy` limits them.
   */
  readonly maxCount?: number
  /** Overrides `maxAgeMs` for tasks in particular states. At most one per state. */
  readonly maxAgeMsByState?: Readonly<Partial<Record<TaskState, number>>>
}

/** How a queue keeps its FAILED tasks. */
export interface DeadLetterSettings {
  /**
   * How long dead letters are kept. If unset, the retention that a user has set for other finished
   * tasks applies. Without one, they stay. The range is 0 seconds to 366 days.
   */
  readonly retentionMs?: number
  /**
   * The maximum number of dead letters. With STOP_DISPATCH the default is 100,000. At most
   * 10,000,000.
   */
  readonly maxCount?: number
  /** What happens when the queue has `maxCount` dead letters. */
  readonly onFull?: DeadLetterOverflow
  /** If true, FAILED tasks are not kept, only counted. */
  readonly disabled?: boolean
}

/** The fields of {@link QueueInput} that an update can change. */
export interface QueueSettings {
  /** A human-readable description. At most 1024 characters. */
  readonly description?: string
  /** Labels by which queues can be found. The limits are the same as in Task. */
  readonly labels?: Readonly<Record<string, string>>
  /** The rate and concurrency limits of the queue as a whole. */
  readonly limit?: Limit
  /** The limits of each concurrency key that has none of its own (see SetKeyLimit). */
  readonly keyLimit?: Limit
  /** The default retry policy of the queue's tasks. */
  readonly retry?: RetryInput
  /** The default attempt timeout of the queue's tasks. */
  readonly attemptTimeoutMs?: number
  /** The default start deadline of the queue's tasks. */
  readonly startDeadlineMs?: number
  /** The default jitter of the queue's tasks. */
  readonly jitter?: JitterInput
  /** How long the queue keeps its finished tasks. */
  readonly retention?: Retention
  /** How the queue keeps its FAILED tasks, the dead letters. */
  readonly deadLetters?: DeadLetterSettings
  /**
   * After a pause or an idle time, the rate rises from a tenth of the limit to the full limit over
   * this time. The default is 10 seconds. The range is 0 to 1 hour.
   */
  readonly slowStartMs?: number
  /**
   * The maximum number of PENDING, READY and RETRYING tasks. Further tasks are refused with
   * RESOURCE_EXHAUSTED. 0 means the namespace's bound.
   */
  readonly maxTasks?: number
  /**
   * How long a READY task waits until its priority counts one higher. The default is 60 seconds.
   * The range is 1 second to 24 hours.
   */
  readonly priorityAgingMs?: number
  /**
   * A task that has been due for longer than this, for any reason, raises the event TASK_OVERDUE.
   * The event is not repeated until the queue has had no overdue task in between. Unset means
   * never. The range is 1 second to 366 days.
   */
  readonly overdueAfterMs?: number
}

/** A queue. Its limits hold for the whole cluster. */
export interface QueueInput extends QueueSettings {
  /** Default: the client's. */
  readonly namespace?: string
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly queueId: string
}

/** A range of time, half open. */
export interface TimeRange {
  /** From this time on, included. Unset means no bound. */
  readonly from?: TimeInput
  /** Up to this time, excluded. Unset means no bound. */
  readonly until?: TimeInput
}

/** Conditions on a task's payload. At least one is required, and all must hold. */
export interface PayloadFilter {
  /**
   * The payload contains this text, ignoring case and JSON's escapes. At most 1024 characters.
   */
  readonly contains?: string
  /**
   * Conditions on a JSON payload, each written `path=value`, as in `customer.id=42`. The value must
   * equal a string, or a number, `true`, `false` or `null` as the payload spells it. An array on
   * the path matches if any of its elements does, and a number selects one of them, as in
   * `items.0.sku=a`. At most 16 conditions of 1024 characters.
   */
  readonly fields?: readonly string[]
}

/**
 * A filter that selects tasks. Fields are joined by AND, the values of a repeated field by OR. An
 * empty filter matches all.
 */
export interface TaskFilterOptions {
  /** Matches any of these states. */
  readonly states?: readonly TaskState[]
  /** Matches any of these queues. At most 100. */
  readonly queues?: readonly string[]
  /**
   * A selector on labels: a comma-separated list of `key=value`, `key!=value`, `key in (a,b)`, `key
   * notin (a,b)`, `key` or `!key`. At most 4096 characters.
   */
  readonly labelSelector?: string
  /** The occurrences of this schedule. */
  readonly scheduleId?: string
  /** Matches if `taskId` begins with this text. */
  readonly taskIdPrefix?: string
  /** Matches any of these sources. */
  readonly triggerSources?: readonly TriggerSource[]
  /** Matches if `scheduleTime` is in this range. */
  readonly scheduleTime?: TimeRange
  /** Matches if `createTime` is in this range. */
  readonly createTime?: TimeRange
  /** Matches if `endTime` is in this range. */
  readonly endTime?: TimeRange
  /** Matches if `nominalTime` is in this range. */
  readonly nominalTime?: TimeRange
  /** Matches if `nextAttemptTime` is in this range. */
  readonly nextAttemptTime?: TimeRange
  /**
   * Matches a webhook's host, a broker connection or a worker's handler. A name with a dot or a
   * port matches a handler only if no task has it as its host, or if `targetKinds` includes
   * `worker`.
   */
  readonly target?: string
  /**
   * Matches tasks whose last error contains this text in its message or type, ignoring case. For
   * callers who may read results, the response and the stack trace are searched too. At most 256
   * characters.
   */
  readonly errorContains?: string
  /** The kind of the last failure is any of these. */
  readonly failureKinds?: readonly FailureKind[]
  /** The last HTTP status is any of these. */
  readonly httpStatuses?: readonly HttpStatuses[]
  /** Matches any of these dead letter reasons. */
  readonly deadLetterReasons?: readonly DeadLetterReason[]
  /** Matches any of these reasons to be skipped. */
  readonly skipReasons?: readonly SkipReason[]
  /** The concurrency key. */
  readonly concurrencyKey?: string
  /** The ordering key. */
  readonly orderingKey?: string
  /** The kinds of target: `webhook`, `queue`, `worker`. */
  readonly targetKinds?: readonly TargetKind[]
  /** At least this many attempts. */
  readonly attemptCountMin?: number
  /**
   * Matches unfinished tasks that have been due for longer than this. A snooze, a sleep or a wait
   * for a call makes a task due anew at its end.
   */
  readonly overdueByMs?: number
  /** The `causeId` of a FailureGroup. */
  readonly causeId?: string
  /** The children of this task. */
  readonly parentId?: string
  /** If true, `parentId` matches descendants at every depth. It is not supported for events. */
  readonly includeDescendants?: boolean
  /**
   * Matches tasks by their payload, and needs the editor role. No index helps, so every task that
   * the other fields select is read. It is not supported for events.
   */
  readonly payload?: PayloadFilter
  /**
   * Of the RETRYING tasks, matches only those of these kinds. `states` must include RETRYING, and
   * its other states are not affected. It is not supported for events.
   */
  readonly retryingKinds?: readonly RetryingKind[]
  /**
   * Matches unfinished jobs with a step that waits for the signal of this name. It is not supported
   * for events.
   */
  readonly awaitedSignal?: string
}

/**
 * A filter that selects schedules. Fields are joined by AND, the values of a repeated field by
 * OR. An empty filter matches all.
 */
export interface ScheduleFilterOptions {
  /** Matches any of these states. */
  readonly states?: readonly ScheduleState[]
  /** A selector on labels, such as `key=value`. TaskFilter describes the syntax. */
  readonly labelSelector?: string
  /** Matches if `scheduleId` begins with this text. */
  readonly scheduleIdPrefix?: string
  /** Matches schedules whose template has any of these queues. */
  readonly queues?: readonly string[]
  /**
   * Matches the webhook's host, the broker connection or the worker's handler, as in TaskFilter.
   */
  readonly target?: string
  /** If set, matches schedules whose `nextRunTime` is at or after this time. */
  readonly nextRunFrom?: TimeInput
  /** If set, matches schedules whose `nextRunTime` is before this time. */
  readonly nextRunUntil?: TimeInput
  /** At least this many failures in a row. */
  readonly minConsecutiveFailures?: number
  /** Matches schedules whose next run is overdue by more than this. */
  readonly overdueByMs?: number
  /** Matches schedules whose `scheduleId` contains this text, ignoring case. */
  readonly scheduleIdContains?: string
}

/**
 * The limits of a namespace across the whole cluster. A limit of 0 means the operator's default.
 */
export interface Quotas {
  /** The maximum number of unfinished tasks. */
  readonly maxLiveTasks?: number
  /** The maximum number of schedules. */
  readonly maxSchedules?: number
  /** The maximum number of queues. */
  readonly maxQueues?: number
  /**
   * The maximum number of tasks that calls may create, change, cancel or delete per second.
   * Schedules and bulk operations are exempt. Each node enforces an equal share, with a burst of
   * one second.
   */
  readonly maxWritesPerSecond?: number
  /** The maximum number of attempts started per second. */
  readonly maxDispatchesPerSecond?: number
  /** The maximum number of attempts in flight. */
  readonly maxConcurrentDispatches?: number
  /**
   * The maximum size of all stored payloads in bytes, including those of finished tasks. Writes of
   * the last few seconds may exceed it.
   */
  readonly maxPayloadBytes?: number
}

/** The fields of {@link NamespaceInput} that an update can change. */
export interface NamespaceSettings {
  /** A human-readable description. At most 1024 characters. */
  readonly description?: string
  /** Labels by which namespaces can be found. The limits are the same as in Task. */
  readonly labels?: Readonly<Record<string, string>>
  /** The limits on what the namespace may use. */
  readonly quotas?: Quotas
  /** The retention of finished tasks in queues that do not set their own. */
  readonly retention?: Retention
  /** If true, creating a task in a queue that does not exist creates the queue. */
  readonly createQueuesOnUse?: boolean
  /**
   * Hosts that webhooks may go to; `*.example.com` is allowed. Empty means any that the operator
   * allows.
   */
  readonly allowedHosts?: readonly string[]
  /** If true, no task of the namespace starts. New tasks are accepted and wait. */
  readonly paused?: boolean
}

/** A tenant. */
export interface NamespaceInput extends NamespaceSettings {
  /** The unique name of the namespace. 1 to 63 characters of `[a-z0-9-]`. */
  readonly namespace: string
}

/** One day. */
export interface CalendarDay {
  /** The date, written as `YYYY-MM-DD`. */
  readonly date: string
  /** A human-readable name. At most 128 characters. */
  readonly name?: string
  /** The day was imported from `icsUrl`, and is removed with it. */
  readonly fromIcsUrl?: boolean
}

/** The fields of {@link CalendarInput} that an update can change. */
export interface CalendarSettings {
  /** A human-readable description. At most 1024 characters. */
  readonly description?: string
  /** Single days. At most 3660. */
  readonly days?: readonly (CalendarDay | string)[]
  /** Days that recur every year, written as `MM-DD`. At most 366. */
  readonly annualDays?: readonly string[]
  /** Days of every week: 1 is Monday, 7 is Sunday. */
  readonly weekdays?: readonly number[]
  /**
   * The text of an iCalendar file, at most 1 MiB. Its all-day events are added to the other days of
   * the request. An update that sets it replaces the stored days and annual days. Responses do not
   * include it.
   */
  readonly ics?: string
  /**
   * The optional `http:`, `https:` or `webcal:` URL of an iCalendar file. The cluster reads the
   * file every day, and after every change of the calendar. Its all-day events count as days of the
   * calendar, in addition to those given directly.
   */
  readonly icsUrl?: string
  /**
   * Takes only the events of `ics` and `icsUrl` whose name, description or categories contain one
   * of these texts, case ignored. Empty means all. At most 16. Kept for as long as there is an
   * `icsUrl`.
   */
  readonly icsOnly?: readonly string[]
  /**
   * Leaves out the events that contain one of these texts. Matching and limits are the same as for
   * `icsOnly`.
   */
  readonly icsExcept?: readonly string[]
}

/** A named set of days, in the time zone of the schedule that uses it. */
export interface CalendarInput extends CalendarSettings {
  /** Default: the client's. */
  readonly namespace?: string
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly calendarId: string
}

/** The fields of {@link ConnectionInput} that an update can change. */
export interface ConnectionSettings {
  /** A human-readable description. At most 1024 characters. */
  readonly description?: string
  /** The broker's addresses, as `host:port` or with a scheme. At most 16. */
  readonly addresses?: readonly string[]
  /** The name of a credential. Empty means none. */
  readonly credential?: string
  /** If true, the connection uses TLS. */
  readonly tls?: boolean
  /** Further options for this kind of broker, such as `vhost` or `acks`. At most 64. */
  readonly options?: Readonly<Record<string, string>>
}

/** A connection to a message broker. */
export interface ConnectionInput extends ConnectionSettings {
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly connectionId: string
  /** The broker's protocol. */
  readonly kind: BrokerKind
  /** The broker's addresses, as `host:port` or with a scheme. At most 16. */
  readonly addresses: readonly string[]
}

/** Posts each message as JSON, signed like the webhook of a task. */
export interface WebhookChannelInput {
  /**
   * The http or https URL to post to. It is treated as a secret, since such URLs often hold a
   * token.
   */
  readonly url: string
  /** The name of a webhook secret. The default is `default`, if there is one. */
  readonly signingSecret?: string
  /** The name of a bearer, basic or header credential. Empty means none. */
  readonly credential?: string
}

/** Posts each message in the format of Slack's incoming webhooks. */
export interface SlackChannelInput {
  /** The http or https URL of the incoming webhook. */
  readonly url: string
}

/** Sends each message as a plain-text mail. */
export interface EmailSettings {
  /** The SMTP relay, as `host:port`. An update that changes it has to give the password again. */
  readonly relay: string
  /** How the connection is encrypted. The default is STARTTLS. */
  readonly security?: SmtpSecurity
  /** The sender's address, without a display name. */
  readonly from: string
  /** The recipients' addresses. 1 to 20. */
  readonly to: readonly string[]
  /** The user name for the relay. Empty means no authentication. */
  readonly username?: string
  /** The password for the relay. It is required with a user name. */
  readonly password?: string
  /**
   * The CAs to trust, PEM. The default is the system's. An update that changes it has to give the
   * password again.
   */
  readonly caPem?: string
}

/** Triggers and resolves PagerDuty alerts. */
export interface PagerDutyChannelInput {
  /** The integration key of a service. */
  readonly routingKey: string
  /**
   * The URL of the Events API. The default is `https://events.pagerduty.com/v2/enqueue`. An update
   * that changes it has to give the key again.
   */
  readonly url?: string
}

/** The fields of {@link ChannelInput} that an update can change. */
export interface ChannelSettings {
  /** A human-readable description. At most 1024 characters. */
  readonly description?: string
  /** Posts JSON to your own URL. */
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
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly channelId: string
}

/** A queue holds dead letters. */
export interface DeadLettersConditionInput {
  /** The number of dead letters in one queue from which the condition holds. The default is 1. */
  readonly minCount?: number
}

/** The attempts of a queue fail, or its tasks wait for a host whose circuit breaker is open. */
export interface FailingReceiversConditionInput {
  /** The minimum number of failed attempts in the last minute. The default is 5. */
  readonly minFailures?: number
  /**
   * The minimum percentage of the queue's attempts in the last minute that failed. The default is
   * 50. At most 100.
   */
  readonly minPercent?: number
}

/** A task is due and has not started, for any reason. */
export interface LateTasksConditionInput {
  /**
   * How long a task must have been due. The default is 5 minutes. The range is 1 second to 30 days.
   */
  readonly lateAfterMs?: number | undefined
}

/** A schedule has paused itself after failed runs. */
export interface PausedSchedulesConditionInput {
  /** If true, schedules that a user paused count too. */
  readonly includeManual?: boolean
}

/**
 * Within the last hour a task or run expired, or a run was skipped for overlap, after downtime or
 * for a quota.
 */
export interface MissedRunsConditionInput {
  /** If true, runs that were skipped because earlier ones had not finished do not count. */
  readonly ignoreOverlap?: boolean
}

/** A node of the cluster has less free disk space than its `diskWantedFreeBytes`. */
export interface LowDisksConditionInput {
  /** If true, a disk counts only when it is so full that new work is refused. */
  readonly onlyFull?: boolean
}

/** The cluster's scheduled backups fail, are broken or are behind. */
export interface FailingBackupsConditionInput {
  /**
   * The number of backups that must fail in a row. The default is 1. A broken or lagging backup
   * always counts.
   */
  readonly minFailures?: number
}

/** The list of problems has an entry that nobody has acknowledged. */
export interface ProblemsConditionInput {
  /** Milder problems do not count. By default all do. */
  readonly minSeverity?: AlertSeverity
  /** Whose problems count. Every scope but NAMESPACE needs the role viewer in all namespaces. */
  readonly scope?: ProblemScope
}

/** The fields of {@link RuleInput} that an update can change. */
export interface RuleSettings {
  /** Part of every message, for example a link to a runbook. At most 1024 characters. */
  readonly description?: string
  /** Labels by which rules can be exported and pruned. The limits are the same as in Task. */
  readonly labels?: Readonly<Record<string, string>>
  /** The queue to watch. Empty means every queue of the namespace. */
  readonly queue?: string
  /** The names of 1 to 5 channels of the namespace, to which the messages go. */
  readonly channels?: readonly string[]
  /** If set, the rule alerts on dead letters. At least one of the conditions is required. */
  readonly deadLetters?: DeadLettersConditionInput | null
  /** If set, the rule alerts on receivers that fail. */
  readonly failingReceivers?: FailingReceiversConditionInput | null
  /** If set, the rule alerts on tasks that start late. */
  readonly lateTasks?: LateTasksConditionInput | null
  /** If set, the rule alerts on schedules that are paused. */
  readonly pausedSchedules?: PausedSchedulesConditionInput | null
  /**
   * An alert fires when its condition has held this long. The default is 1 minute. The range is 0
   * to 24 hours.
   */
  readonly fireAfterMs?: number | undefined
  /**
   * An alert is resolved when its condition has been absent this long. The default is 5 minutes.
   * The range is 0 to 24 hours.
   */
  readonly resolveAfterMs?: number | undefined
  /**
   * The minimum time between two messages about an alert that gets worse. The default is 5 minutes.
   * The range is 0 to 24 hours.
   */
  readonly groupIntervalMs?: number | undefined
  /**
   * A reminder is sent this long after the last message of an open alert. Unset or 0 means never.
   * The range is 1 minute to 30 days.
   */
  readonly repeatIntervalMs?: number | undefined
  /** The severity of the rule's alerts. The default is ERROR. */
  readonly severity?: AlertSeverity
  /** If true, nothing is watched, and open alerts are closed. */
  readonly disabled?: boolean
  /** If set, the rule alerts on tasks and runs that expired or were skipped. */
  readonly missedRuns?: MissedRunsConditionInput | null
  /**
   * If set, the rule alerts on nodes that are short of disk space. Setting it needs the role viewer
   * in all namespaces.
   */
  readonly lowDisks?: LowDisksConditionInput | null
  /**
   * If set, the rule alerts on scheduled backups that fail. Setting it needs the role viewer in all
   * namespaces.
   */
  readonly failingBackups?: FailingBackupsConditionInput | null
  /** If set, the rule alerts on every listed problem of a given severity, such as a dead node. */
  readonly problems?: ProblemsConditionInput | null
}

/**
 * Watches one queue or a whole namespace. Each condition that is set has one alert, which groups
 * all queues or schedules that meet it.
 */
export interface RuleInput extends RuleSettings {
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly ruleId: string
  /** The names of 1 to 5 channels of the namespace, to which the messages go. */
  readonly channels: readonly string[]
}

/** A new secret. The one named `default` signs all webhooks that name no other. */
export interface WebhookSecretInput {
  /**
   * The name of the secret. 1 to 100 characters of `[A-Za-z0-9_.-]`. The default is `default`.
   */
  readonly secretId?: string
  /** The signature algorithm. The default is HMAC_SHA256. */
  readonly algorithm?: SigningAlgorithm
  /** The secret, `whsec_…` or `whsk_…`. Empty means that the server creates one. */
  readonly secret?: string
}

/** How a secret is replaced. An overlap of 0 ends the old secret at once. */
export interface SecretRotation {
  /**
   * The new secret, `whsec_…` or `whsk_…`. Empty means that the server creates one of the same
   * algorithm.
   */
  readonly secret?: string
  /**
   * How long the old one continues signing. The default is 24 hours. The range is 0 to 90 days.
   */
  readonly overlapMs?: number
}

/** A token that is sent as it is. */
export interface BearerCredentialInput {
  /** The token. At most 8 KiB. */
  readonly token: string
}

/** User and password. */
export interface BasicCredentialInput {
  /** The user name, which must not contain a colon. */
  readonly username: string
  /** The password. */
  readonly password: string
}

/** The client credentials grant of OAuth 2. */
export interface OauthCredentialInput {
  /** The https URL of the token endpoint. */
  readonly tokenUrl: string
  /** The OAuth client id. */
  readonly clientId: string
  /** The OAuth client secret. */
  readonly clientSecret: string
  /** The requested scopes. */
  readonly scopes?: string[]
  /** Sent as `audience` if it is not empty. */
  readonly audience?: string
}

/** A TLS client certificate. */
export interface TlsCredentialInput {
  /** The certificate chain in PEM format. */
  readonly certificatePem: string
  /** The private key in PEM format. */
  readonly privateKeyPem: string
  /** The CAs to trust, PEM. The default is the system's. */
  readonly caPem?: string
}

/** An access key or a role of AWS. It needs either a key or `nodeRole`. */
export interface AwsCredentialInput {
  /** The key's id. */
  readonly accessKeyId?: string
  /** The secret access key. */
  readonly secretAccessKey?: string
  /** The region. */
  readonly region: string
  /** The session token of a temporary key. schedd cannot renew it. */
  readonly sessionToken?: string
  /**
   * If true, the node's own role is used instead of a key. The node's setting `aws.allowNodeRole`
   * must allow that.
   */
  readonly nodeRole?: boolean
  /** A role to assume with the key or with the node's role. Empty means none. */
  readonly roleArn?: string
  /** The external id that the assumed role demands. */
  readonly externalId?: string
}

/** A header whose value is secret. */
export interface HeaderCredentialInput {
  /** The name of the header. */
  readonly name: string
  /** Its value. */
  readonly value: string
}

/** A credentials file of NATS. */
export interface NatsCredentialInput {
  /** The text of a `.creds` file, or only a user's NKey seed. At most 64 KiB. */
  readonly credentials: string
}

/** The fields of {@link CredentialInput} that an update can change. */
export interface CredentialSettings {
  /** A human-readable description. At most 1024 characters. */
  readonly description?: string
  /** `Authorization: Bearer`. */
  readonly bearer?: BearerCredentialInput
  /** `Authorization: Basic`, or user and password of a broker. */
  readonly basic?: BasicCredentialInput
  /** A token that is fetched from an OAuth 2 server, and cached while it is valid. */
  readonly oauth?: OauthCredentialInput
  /** A TLS client certificate. */
  readonly tls?: TlsCredentialInput
  /** An access key or a role of AWS, for SQS and MSK. */
  readonly aws?: AwsCredentialInput
  /** A header of any name. */
  readonly header?: HeaderCredentialInput
  /** A credentials file of NATS. */
  readonly nats?: NatsCredentialInput
  /**
   * Hosts it may be sent to; `*.example.com` is allowed. At most 64. Empty means any, which is
   * refused except for `tls`, `aws`, and a stored credential that has no hosts.
   */
  readonly allowedHosts?: string[]
}

/** Authenticates outbound requests. The secret material is write-only. */
export interface CredentialInput extends CredentialSettings {
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly credentialId: string
}

/** See ClusterService.GetHistory. */
export interface HistoryQuery {
  /**
   * The start of the period, at most 8 days back. It is rounded down to a step. The default is 24
   * hours before the end.
   */
  readonly startTime?: TimeInput
  /** The end of the period, at most now. It is rounded up to a step. The default is now. */
  readonly endTime?: TimeInput
  /**
   * The length of a step. The default is 1 minute if the period starts in the last 2 hours, 10
   * minutes in the last 36 hours, and otherwise 1 hour. Any multiple of that default is allowed.
   */
  readonly stepMs?: number
  /** The steps count only this queue. Empty means all. */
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
  /** Matches any of these schedules. At most 1000. */
  readonly scheduleIds?: readonly string[]
  /** Selects the schedules whose `times` in ForecastSource equals this text. */
  readonly times?: string
  /** Selects the schedules of this queue. */
  readonly queue?: string
  /** If set, replaces the jitter of the selected schedules. */
  readonly jitterMs?: number
  /**
   * If set, replaces the cron expressions of the selected schedules. Schedules without one are left
   * out.
   */
  readonly cron?: string
  /** Schedules in this time zone, as ForecastSource gives it. */
  readonly timeZone?: string
  /**
   * Selects the schedules whose jitter window has this length now. 0 selects those without jitter.
   */
  readonly currentJitterMs?: number
}

/** See ScheduleService.GetForecast. */
export interface ForecastQuery {
  /** If set, only this queue is forecast. */
  readonly queue?: string
  /** How far ahead to forecast. The default is 24 hours. The range is 1 minute to 7 days. */
  readonly horizonMs?: number
  /** The length of a step, in whole minutes. The default is 1 minute. At most 24 hours. */
  readonly stepMs?: number
  /**
   * The delay above which a task counts as late. Unset means the queue's `overdueAfter`, or 1
   * minute. The range is 10 seconds to 7 days.
   */
  readonly lateAfterMs?: number
  /**
   * If set, the forecast's `peak` describes the step that contains this time, instead of the
   * busiest minute.
   */
  readonly peakAt?: TimeInput
  /** Forecasts as if schedules had been changed. Nothing is changed. */
  readonly whatIf?: WhatIf
  /** With `peakAt`: `peak` describes this much time, in whole steps. Unset means one step. */
  readonly peakLengthMs?: number
  /** The maximum number of queues that get a forecast of their own in `lanes`, from 0 to 12. */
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
   * The http or https URL: at most 2048 characters, no user info. A fragment is not sent. Private,
   * loopback and link-local addresses are refused unless the operator allows them. That check
   * applies to the address that is actually connected to.
   */
  readonly url: string
  /** The HTTP method. The default is POST. */
  readonly method: HttpMethod
  /**
   * Request headers, which are sent unchanged. At most 64; names at most 128 characters, values at
   * most 4096. Names are not case sensitive. Refused: hop-by-hop headers, `host`, `content-length`,
   * and those schedd sets itself (`webhook-*`, `schedule-id`, `scheduled-time`, `task-*`,
   * `trigger-source`, `idempotency-key`, and `content-type`, which is the task's `contentType`). A
   * `user-agent` replaces that of schedd.
   */
  readonly headers: Readonly<Record<string, string>>
  /**
   * The name of the webhook secret of the namespace that signs the request. Empty means the
   * namespace's secret `default`, if there is one; otherwise the request is not signed.
   */
  readonly signingSecret: string
  /**
   * The name of a credential of the namespace: bearer token, basic, OAuth client or TLS client
   * certificate. Empty means none.
   */
  readonly credential: string
  /**
   * If true, replaces `{{task_id}}`, `{{attempt}}`, `{{schedule_id}}`, `{{scheduled_time}}` in the
   * payload, which then must be valid UTF-8.
   */
  readonly templatePayload: boolean
  /**
   * How much of the response body is kept, in bytes. 0 means the namespace's default (4 KiB). At
   * most 64 KiB; what is longer is truncated, not an error. -1 means that nothing is kept.
   */
  readonly responseBytesMax: number
  /** If true, the request is not signed, even if the namespace has a secret. */
  readonly unsigned: boolean
}

/** Where a message goes in RabbitMQ. A message that no queue takes is a failed attempt. */
export interface RabbitmqDestination {
  /** The exchange. If empty, the default exchange is used, and the routing key names a queue. */
  readonly exchange: string
  /** The routing key. At most 255 bytes. */
  readonly routingKey: string
  /** If true, the broker need not write the message to disk. */
  readonly transient: boolean
}

/** Where a message goes in NATS JetStream. A subject without a stream is a failed attempt. */
export interface NatsDestination {
  /** The subject, which must not contain wildcards. */
  readonly subject: string
}

/** Where a message goes in Redis. */
export interface RedisStreamDestination {
  /** The key of the stream. */
  readonly key: string
  /** The stream is trimmed to about this many entries. 0 means never. */
  readonly maxLength: number
}

/** Where a message goes in Kafka. */
export interface KafkaDestination {
  /** The topic. */
  readonly topic: string
  /**
   * The record's key. Empty means the ordering key of the task if it has one, otherwise the task
   * id.
   */
  readonly key: string
}

/** Where a message goes in SQS. */
export interface SqsDestination {
  /** The queue's address. */
  readonly queueUrl: string
  /**
   * The message group id, for FIFO queues. Empty means the ordering key of the task if it has one,
   * otherwise the task id.
   */
  readonly messageGroupId: string
}

/**
 * A message published to a broker, confirmed by it. The broker's deduplication id is the task id.
 */
export interface MessageOfTask {
  /** The name of a connection of the namespace, see ConnectionService. */
  readonly connection: string
  /** RabbitMQ. */
  readonly rabbitmq?: RabbitmqDestination
  /** NATS JetStream. */
  readonly nats?: NatsDestination
  /** A Redis stream. */
  readonly redisStream?: RedisStreamDestination
  /** Kafka. */
  readonly kafka?: KafkaDestination
  /** Amazon SQS, or a compatible service. */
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
   * The name of the worker's function that runs the task. A worker can ask for only certain
   * handlers. 1 to 128 characters of `[A-Za-z0-9_.:~-]`. It may be empty if the worker has only
   * one.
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
 * When and how often a failed attempt is retried. The task fails as soon as it reaches either
 * `maxAttempts` or `maxAge`.
 */
export interface RetryPolicyOfTask {
  /**
   * The total number of attempts, including the first, so 1 means no retry. At most 1000. If unset,
   * it is inherited, and by default only `maxAgeMs` limits the attempts. -1 means no limit, and
   * requires `maxAgeMs`.
   */
  readonly maxAttempts: number
  /**
   * How long the task is retried, from 1 second to 366 days. The period normally starts at the due
   * time. If the first attempt is late by more than a tenth of `maxAgeMs`, the period starts at
   * that attempt. If a worker or receiver postpones the task, the period restarts at the new time.
   * If unset, the value comes from the queue or namespace. The default is no limit if `maxAttempts`
   * is set, and otherwise 3 days. A schedule's run has another default if the overlap policy makes
   * later runs wait for it or skips them: the run is retried until the next run is due, but for at
   * least 10 minutes.
   */
  readonly maxAgeMs: number | undefined
  /**
   * The wait before the second attempt. If unset, it is inherited, and is by default 1 second. The
   * range is 100 ms to 24 hours.
   */
  readonly minBackoffMs: number | undefined
  /**
   * The longest wait between attempts, from `minBackoffMs` to 7 days. If unset, it is inherited,
   * and is by default 10 minutes, or 1 hour if `maxAttempts` is set.
   */
  readonly maxBackoffMs: number | undefined
  /**
   * The factor by which each wait grows, from 1.0 (a constant wait) to 10.0. It is stored with two
   * decimal places. If 0, it is inherited, and is by default 2.
   */
  readonly backoffMultiplier: number
  /**
   * How far each wait varies at random, from 0 to 1. With 0.2, the task waits 80 % to 120 % of the
   * computed time. It is stored with two decimal places. If unset, it is inherited, and is by
   * default 0.2.
   */
  readonly jitter: number | undefined
  /** If true, ignores `Retry-After` and `task-snooze-until` in the response. */
  readonly ignoreRetryAfter: boolean
  /**
   * The longest wait that a response may ask for, at most 7 days. If unset, it is inherited, and is
   * by default 1 hour. If set, it also limits how long a response may postpone the task with
   * `task-snooze-until`. Like `ignoreRetryAfter`, it protects against receivers that you do not
   * control. A worker's own `retryAfter` is always obeyed.
   */
  readonly maxRetryAfterMs: number | undefined
  /**
   * Up to 32 rules that are tried in order before the default rules. The first match decides. By
   * default, 2xx succeeds and 410 is DISABLE_TARGET. 400, 406, 411 to 417, 422, 426, 428, 431 and
   * 451 are FAIL, since the same request would be refused again. 429, 502, 503 and 504 are
   * THROTTLE, and everything else is RETRY.
   */
  readonly rules: readonly RetryRule[]
  /**
   * An explicit wait before each retry, instead of a growing backoff: at most 32 waits, each 100 ms
   * to 366 days. Unless the same policy sets them, `maxAttempts` is the number of waits plus one,
   * and there is no `maxAgeMs` and no `jitter`. If there are more attempts, the last wait repeats.
   * It cannot be combined with `minBackoffMs`, `maxBackoffMs` or `backoffMultiplier`. An update
   * that sets the waits clears each of these six fields that it does not name, and an update that
   * sets a backoff removes the waits. If empty, the waits are inherited, unless a backoff is set.
   */
  readonly waitsMs: readonly number[]
}

/** Keeps a second task with the same key from being created. */
export interface Dedupe {
  /**
   * The key: 1 to 200 bytes of UTF-8. It is unique within a namespace and queue or, if the task has
   * an ordering key, within that ordering key. `taskId` must be empty, because the server chooses
   * an id that belongs to the key's shard.
   */
  readonly key: string
  /**
   * How long the key is held, from the creation on. Unset means until the task is terminal. The
   * range is 1 second to 30 days.
   */
  readonly windowMs: number | undefined
  /** What happens when another task is created with the same key. */
  readonly onConflict: DedupeConflict
  /**
   * With DEBOUNCE: the longest that updates can postpone the task, from its creation. Unset means
   * unlimited. The range is 1 second to 30 days.
   */
  readonly maxWaitMs: number | undefined
  /**
   * With COLLECT, the number of events at which the digest becomes due immediately, from 1 to 1000.
   * With 0 it waits for its due time.
   */
  readonly maxCount: number
}

/** A message about the outcome of a task or a schedule, delivered as a task of its own. */
export interface Callback extends Target {
  /** The events that trigger it. At least one. */
  readonly events: readonly CallbackEvent[]
  /** If true, the event contains the task's payload and result. */
  readonly includePayload: boolean
  /**
   * The queue in which the callback waits, and whose limits and pauses apply to it. The default is
   * the task's queue. Name another so that an alarm does not wait behind the backlog that it
   * reports.
   */
  readonly queue?: string
}

/** Fair queuing: how keys share the capacity of a queue. */
export interface Fairness {
  /**
   * Keys get turns in proportion to their weights, however many tasks each has. At most 128 bytes.
   */
  readonly key: string
  /**
   * This key's relative share, from 1 to 100. The weight of the key's newest task applies. The
   * default is 1.
   */
  readonly weight: number
}

/**
 * The W3C trace context that is stored with a task. If tracing is off on the node, every attempt
 * passes this context to the target unchanged. If tracing is on, the target gets the context of
 * the attempt's own span, which is in the same trace. A worker finds the context in
 * `WorkerAssignment.task.trace_context`.
 */
export interface TraceContext {
  /** The value of the `traceparent` header. At most 128 characters. */
  readonly traceparent: string
  /** The value of the `tracestate` header. At most 512 characters. */
  readonly tracestate: string
}

/** The attempt that an executor holds a lease for. */
export interface InFlightAttempt {
  /** The number of the attempt, counted from 1. */
  readonly attemptNumber: number
  /**
   * The executor of the attempt: `node/<node id>` for webhooks and brokers, or `worker/<worker id>`
   * for workers.
   */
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
  /** How much of the work is done, in a unit that the worker chooses. */
  readonly done: number
  /** How much work there is in total, or 0 if that is not known. */
  readonly total: number
  /**
   * Where it was sent, without the headers. It is set only if the task's target has changed since.
   */
  readonly earlierTarget?: Target | undefined
  /**
   * When the payload that it carried was replaced. It is unset if the attempt carried the task's
   * present payload.
   */
  readonly payloadReplaceTime?: Date | undefined
}

/** Why an attempt failed. */
export interface AttemptError {
  /** What kind of failure it was. */
  readonly kind: string
  /** A human-readable message. At most 4096 characters; anything longer is truncated. */
  readonly message: string
  /** The HTTP status, if there was a response. */
  readonly httpStatus: number
  /** The type of the error, as the worker names it. At most 128 characters. */
  readonly errorType: string
  /** The number of the attempt that failed. */
  readonly attemptNumber: number
  /** When the attempt failed. */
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
  /** True if the data was longer and has been truncated. */
  readonly truncated: boolean
  /** Not reported: always empty. A broker's receipt is in `data`, as JSON. */
  readonly receipt: string
  /** The number of the attempt that returned this result. */
  readonly attemptNumber: number
  /** When the result was returned. */
  readonly time: Date | undefined
}

/** A child's place in its group. */
export interface ParentLink {
  /** The id of the parent. */
  readonly taskId: string
  /** The child's name among its siblings. */
  readonly name: string
  /** The siblings that it runs after. */
  readonly after: readonly string[]
  /**
   * True if an attempt of the parent started this child. It then counts in the parent's `started`,
   * and not in `awaited`.
   */
  readonly startedByParent: boolean
}

/**
 * The progress of the tasks that another task waits for. The counts change without a new `etag`.
 */
export interface GroupProgress {
  /** The total number of tasks. */
  readonly totalCount: number
  /** The number of unfinished tasks. */
  readonly unfinishedCount: number
  /** The number of COMPLETED tasks. */
  readonly completedCount: number
  /** The number of FAILED tasks. */
  readonly failedCount: number
  /** The number of CANCELLED or EXPIRED tasks. */
  readonly cancelledCount: number
  /** True if no more tasks can be added. */
  readonly sealed: boolean
  /** How many of the tasks may fail, expire or be cancelled. -1 means any number. */
  readonly toleratedFailures: number
  /**
   * When the wait ends with WAIT_TIMEOUT. Set only while the task waits for these; it is PENDING
   * then.
   */
  readonly deadlineTime: Date | undefined
}

/** How far a job with steps has come. GetTaskSteps has the details. */
export interface StepSummary {
  /** The number of stored steps. */
  readonly totalCount: number
  /** How many of them are sleeps that have not ended. */
  readonly sleepingCount: number
  /** How many of them are calls that have not ended. */
  readonly callingCount: number
  /**
   * The name of the newest step that waits or, if none does, of the last one that has changed.
   */
  readonly lastName: string
  /**
   * When that step ends, if it is a sleep. The handler may run before then, for example when a
   * sleep that has lost a race ends, and that is the task's `nextAttemptTime`.
   */
  readonly sleepEndTime?: Date | undefined
  /** How many of the steps wait for a signal. */
  readonly signalCount?: number
  /**
   * The name of the newest of those. If several began in the same pass, it is the one that times
   * out first.
   */
  readonly awaitedSignal?: string
  /** When that wait times out. */
  readonly signalTimeoutTime?: Date | undefined
}

/** A task. Lists and writes leave its payload, metadata, headers and result data empty. */
export interface Task extends Target {
  /**
   * The namespace. 1 to 63 characters of `[a-z0-9-]`. The default is `default` or, in a batch, the
   * batch's namespace.
   */
  readonly namespace: string
  /**
   * The task's id, which is unique in the namespace as long as the task is stored. 1 to 200
   * characters of `[A-Za-z0-9_.:~-]`. If it is empty on creation, the server generates one. It
   * derives that from `requestId`, if given, so that a retry gets the same id. Ids that the server
   * makes may have an `@`, such as `schedule_id@20271224T180000.000Z` for an occurrence. With a
   * prefix or a suffix, such an id is a valid id for a new task, up to 230 characters in all. A
   * deleted task with a dedupe or ordering key may be created again with the id that it had.
   */
  readonly taskId: string
  /**
   * The queue whose limits and order apply to the task. 1 to 100 characters of `[A-Za-z0-9_.-]`.
   * The default is `default`. A queue that does not exist is an error, unless the namespace creates
   * queues on use.
   */
  readonly queue: string
  /**
   * The data that is delivered. At most 256 KiB unless the operator allows more by
   * `tasks.payloadBytesMax`, and never above 1 MiB. The BASIC view omits this.
   */
  readonly payload: Uint8Array
  /**
   * Media type of the payload. The default is `application/json` if the payload is JSON. At most
   * 255 characters.
   */
  readonly contentType: string
  /**
   * When the task is due, from the year 2000 to 10 years ahead. It is due now if this is in the
   * past, or if neither this nor `delay` is set. The time is rounded up to a millisecond, so that
   * the task is never early.
   */
  readonly scheduleTime: Date | undefined
  /**
   * The priority among the READY tasks of a queue, from 0 (the default) to 9, which is the most
   * urgent. It rises slowly while the task waits, so that no task starves.
   */
  readonly priority: number
  /**
   * Labels by which tasks can be found. At most 64; keys 1 to 63 characters of `[A-Za-z0-9_./-]`,
   * values at most 255.
   */
  readonly labels: Readonly<Record<string, string>>
  /**
   * Data that is stored with the task and given to workers, but is not searchable. At most 64; keys
   * at most 63 characters, values at most 4096, 16 KiB in all. The BASIC view omits this.
   */
  readonly metadata: Readonly<Record<string, string>>
  /**
   * How failed attempts are retried. The FULL view shows the effective policy, with inherited
   * values filled in.
   */
  readonly retry: RetryPolicyOfTask | undefined
  /**
   * The task is EXPIRED if it has not started this long after it was due. If unset, it is the
   * queue's, which is by default never. The range is 1 second to 366 days.
   */
  readonly startDeadlineMs: number | undefined
  /**
   * How long one attempt may take. If unset, it is the queue's, which is by default 30 seconds. It
   * can be 1 second to 30 minutes for webhooks and brokers, and up to 24 hours for workers.
   */
  readonly attemptTimeoutMs: number | undefined
  /** Whether an attempt may be repeated. The default is AT_LEAST_ONCE. */
  readonly deliveryGuarantee: DeliveryGuarantee
  /**
   * Prevents a second task with the same key. If unset, only `taskId` makes the task unique. The
   * key stays in the queue in which the task was created, even if the task moves.
   */
  readonly dedupe: Dedupe | undefined
  /**
   * Delays the task by an offset within a window. The default is the queue's jitter. The offset is
   * chosen on creation, and `nextAttemptTime` includes it.
   */
  readonly jitter: JitterInput | undefined
  /**
   * How long the task is kept after it has finished, from 1 minute to 366 days. The default is the
   * queue's retention. If nobody has set one, it is unset: a FAILED task then stays, and any other
   * is kept for 7 days. The minimum ensures that a request which is retried after a lost response
   * still finds the task.
   */
  readonly retentionMs: number | undefined
  /** Up to 8 messages to send about the task's outcome. */
  readonly callbacks: readonly Callback[]
  /**
   * An optional key of at most 128 bytes. Tasks with the same ordering key in a queue run one at a
   * time, in the order of `scheduleTime` and then of creation. A task that is being retried holds
   * up the later ones until it has ended. With an ordering key there is no jitter, and the queue
   * cannot be changed. `taskId` must be empty, because the server chooses an id that belongs to the
   * key's shard.
   */
  readonly orderingKey: string
  /**
   * Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
   * bytes. Empty means only the queue's limits.
   */
  readonly concurrencyKey: string
  /**
   * The key and weight by which the task shares its queue's capacity with others. Unset means the
   * concurrency key is also the fairness key, with weight 1.
   */
  readonly fairness: Fairness | undefined
  /** The caller's trace context, which is sent with every attempt. */
  readonly traceContext: TraceContext | undefined
  /** The lifecycle state of the task. */
  readonly state: TaskState
  /**
   * A token that changes with every change of the task. Send it with a write to make that fail if
   * the task has changed since.
   */
  readonly etag: string
  /** A number that starts at 1, and grows with every change of the task. */
  readonly version: number
  /** When the creation was committed. */
  readonly createTime: Date | undefined
  /** When it last changed. */
  readonly updateTime: Date | undefined
  /**
   * When the next attempt of a PENDING or RETRYING task is due, including jitter, or when a READY
   * task became due. It is unset while the task waits for other tasks.
   */
  readonly nextAttemptTime: Date | undefined
  /**
   * Attempts that were started, the one in flight included; snoozed and released ones are not
   * counted.
   */
  readonly attemptCount: number
  /** The attempt in flight, if the task is CLAIMED or RUNNING. */
  readonly inFlightAttempt: InFlightAttempt | undefined
  /**
   * The error of the last failed attempt. If the task ended while it was waiting for its host, this
   * describes that wait.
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
  /** The scheduled time that this run represents, without jitter and dispatch delay. */
  readonly nominalTime: Date | undefined
  /** The origin of the task. */
  readonly triggerSource: string
  /** The reason why the task is SKIPPED. */
  readonly skipReason: string | undefined
  /** The reason why the task is FAILED. */
  readonly deadLetterReason: string | undefined
  /**
   * The number of earlier missed occurrences that this run replaces, under the catch-up mode ONCE.
   */
  readonly missedCount: number
  /** The time of the first of the missed occurrences that this run replaces. */
  readonly firstMissedTime: Date | undefined
  /**
   * The reasons why a READY task is waiting. They are set when one task is read, but not in lists.
   */
  readonly blockedBy: readonly BlockReason[]
  /** What the last attempt of a COMPLETED task returned. Only the FULL view includes this. */
  readonly result: TaskResult | undefined
  /**
   * When the record will be deleted. It is unset for a dead letter that stays, and for the tasks
   * that it keeps.
   */
  readonly expireTime: Date | undefined
  /** The shard that keeps it. */
  readonly shard: number
  /** How often a worker postponed it. */
  readonly snoozeCount: number
  /** How often it was redriven from the dead letters. */
  readonly redriveCount: number
  /**
   * When the latest finished attempt was sent. It is unset if that was the first attempt, whose
   * time is `startTime`.
   */
  readonly lastStartTime: Date | undefined
  /** The task's place in its group, if it is a child. */
  readonly parent: ParentLink | undefined
  /**
   * The progress of the tasks that must finish before this one runs: its predecessors if it has
   * any, and otherwise its children.
   */
  readonly awaited: GroupProgress | undefined
  /**
   * The progress of the children that this task's own attempts have started, which must finish
   * before the task ends.
   */
  readonly started: GroupProgress | undefined
  /** The number of events in the payload, if the task is a digest. */
  readonly eventCount: number
  /**
   * The idempotency key, if `newIdempotencyKey` has renewed it: the task's id, a plus sign and a
   * number. It is empty while the key is the task's id.
   */
  readonly renewedIdempotencyKey?: string
  /**
   * True if the payload or target changed after an attempt that may have been processed under the
   * same idempotency key. A success then does not prove that the present payload was processed.
   */
  readonly contentInDoubt?: boolean
  /**
   * True if the task is between attempts because it has snoozed, sleeps or waits for a call, and
   * not because it failed.
   */
  readonly snoozed?: boolean
  /** A summary of the job's steps. It is unset if the task has stored none. */
  readonly steps?: StepSummary | undefined
  /**
   * True if this is only the outcome that a schedule remembers of a run whose record is gone, or
   * whose rerun has completed. It says when and how the run ended, and has no target, payload,
   * result or error message. Only ListOccurrences and ExplainTask return these.
   */
  readonly remembered?: boolean
  /**
   * The reason of the pause that skipped this occurrence, if one was given. It may be cut at 64
   * characters.
   */
  readonly pauseReason?: string
}

/** The record of one try to run a task. */
export interface Attempt {
  /** The namespace. */
  readonly namespace: string
  /** The id of the task. */
  readonly taskId: string
  /** The number of the attempt, counted from 1. */
  readonly attemptNumber: number
  /**
   * The executor of the attempt: `node/<node id>` for webhooks and brokers, or `worker/<worker id>`
   * for workers.
   */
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
  /**
   * The response or result, whether or not the attempt succeeded. Only the FULL view includes this.
   */
  readonly result: TaskResult | undefined
  /** The wait that the target asked for. */
  readonly retryAfterMs: number | undefined
  /** When the next attempt was due. */
  readonly nextAttemptTime: Date | undefined
  /** The worker's last progress report, as in InFlightAttempt. */
  readonly progress: string
  /** How much of the work is done, in a unit that the worker chooses. */
  readonly done: number
  /** How much work there is in total, or 0 if that is not known. */
  readonly total: number
  /**
   * When the attempt's success was reported, if that happened after its lease had ended. `outcome`
   * is SUCCEEDED only if the late success could still complete the task.
   */
  readonly lateSuccessTime: Date | undefined
  /** Where it was sent, without the headers. A callback's event leaves this out. */
  readonly target?: Target | undefined
  /**
   * When the payload that it carried was replaced. It is unset if the attempt carried the task's
   * present payload.
   */
  readonly payloadReplaceTime?: Date | undefined
  /** The idempotency key that it carried. A callback's event leaves this out. */
  readonly idempotencyKey?: string
}

/**
 * A line that a handler has logged. An attempt keeps its last 200 lines and 16,384 characters;
 * once another attempt has ended, 2,048 characters. A snoozed attempt leaves no record, and so no
 * log.
 */
export interface LogLine {
  /**
   * Counts the lines of an attempt from 1. The worker sets it, so that a line that is sent twice is
   * kept once; a gap shows where lines were dropped. 0 means the next number.
   */
  readonly lineNumber: number
  /** When it was written, by the worker's clock. Unset means when it arrived. */
  readonly time: Date | undefined
  /** The severity of the line. The default is INFO. */
  readonly level: LogLevel
  /** The text of the line. At most 2,048 characters; anything longer is truncated. */
  readonly message: string
  /** The attempt that wrote it. */
  readonly attemptNumber: number
}

/** A step of a job. */
export interface JobStep {
  /** The step's name, which is unique within its task. */
  readonly name: string
  /** What the step does. */
  readonly kind: StepKind
  /** How far the step has come. */
  readonly state: StepState
  /** The result as JSON, or empty if there is none. Only the FULL view has it. */
  readonly result: string
  /** The message of the step's last failure. It stays if a later attempt succeeds. */
  readonly error: string
  /**
   * The type of that error. `InvalidStep` means that the step did its work, but that its result
   * could not be stored. A redrive then completes a RUN step without a result.
   */
  readonly errorType: string
  /**
   * How many outcomes of a RUN step's function have been stored. Attempts that timed out or lost
   * their worker store none.
   */
  readonly attemptCount: number
  /** When the step began. */
  readonly startTime: Date | undefined
  /**
   * When the step ended or last failed. For a sleep, it is when the sleep ends. For a SIGNAL step,
   * it is the timeout until the signal arrives, and then the time of that arrival, which can
   * precede `startTime`.
   */
  readonly endTime: Date | undefined
  /** The id of the task that an ENQUEUE or CALL step has created. */
  readonly taskId: string
  /** The last lines that a RUN step has logged. Only the FULL view has them. */
  readonly log: readonly LogLine[]
  /**
   * Who has sent the signal of a SIGNAL step, by the name in the audit log. It is empty if none has
   * arrived.
   */
  readonly sender?: string
}

/** A copy that runs a finished task again. */
export interface TaskCopy {
  /** The id of the copy. */
  readonly taskId: string
  /** The state of the copy. */
  readonly state: TaskState | undefined
}

/** The harm that running a task again is known to do. */
export interface RepairHazard {
  /**
   * One of `SUCCEEDED_LATE`, `SETTLED`, `COPY_UNFINISHED`, `COPY_PARTLY_DONE`,
   * `CALLER_COMPENSATED`, `CALL_CANCELLED`, `COMPENSATED` and `OUTCOME_FORGOTTEN`.
   */
  readonly code: string
  /** The message of the refusal, which gives the cause and what to do. */
  readonly message: string
  /**
   * True if a redrive of this task by its id needs no `force` when it has a new idempotency key.
   */
  readonly allowsNewKey: boolean
}

/** A FAILED task of a queue, with the details of its failure. */
export interface DeadLetter {
  /** The task, in the view asked for. */
  readonly task: Task
  /** Why the task became a dead letter. */
  readonly reason: string
  /** When the task became a dead letter. */
  readonly since: Date | undefined
  /** The last attempts, at most 10, the newest first. Only the FULL view includes this. */
  readonly attempts: readonly Attempt[]
  /** When it will be deleted. It is unset if the dead letter stays. */
  readonly expireTime: Date | undefined
  /**
   * When an attempt reported a success that came too late to complete the task. If this is set, a
   * redrive would repeat work that is done, so a bulk redrive leaves the task out.
   */
  readonly lateSuccessTime: Date | undefined
  /**
   * The copies that reruns have made since this task was created, oldest first, as far as they are
   * still kept.
   */
  readonly copies?: readonly TaskCopy[]
  /**
   * The id of the task that has taken over the work since a rerun: it is unfinished, has succeeded,
   * or is a newer copy that has failed. If this is set, bulk reruns and redrives leave the dead
   * letter out.
   */
  readonly supersededBy?: string
  /** True if the task in `supersededBy` has succeeded, so that the work is done. */
  readonly settled?: boolean
  /**
   * True if a step has called this job, and its caller will not get the result any more, for
   * example because it has caught the failure. Bulk reruns and redrives leave the dead letter out.
   */
  readonly callerMovedOn?: boolean
  /**
   * True if the job, or a failed job that it has called, took steps after a failure. A redrive
   * keeps the finished steps, although those may have undone them. A new idempotency key starts the
   * job afresh.
   */
  readonly mayHaveCompensated?: boolean
  /** Why a redrive is refused without `force`. It is unset if no harm is known. */
  readonly hazard?: RepairHazard | undefined
}

/** A {@link DeadLetter} as the client returns it, with these fields set. */
export interface ReturnedDeadLetter extends DeadLetter {
  readonly copies: readonly TaskCopy[]
  readonly supersededBy: string
  readonly settled: boolean
}

/** A child or a predecessor, as the task that waited for it sees it. */
export interface AwaitedTask {
  /** Its name among its siblings. */
  readonly name: string
  /** Its id. */
  readonly taskId: string
  /**
   * The task's state. It is terminal, unless RunTask ended the wait early or the task has been
   * redriven since.
   */
  readonly state: TaskState
  /** Why it is terminal. */
  readonly endReason: string | undefined
  /** The task's result, if it is COMPLETED. */
  readonly result: TaskResult | undefined
  /** The error of the task's last failed attempt. */
  readonly lastError: AttemptError | undefined
  /** Its worker's handler; empty for other targets. */
  readonly handler: string
  /** The task's payload. It is omitted for callers that use a `reportToken`. */
  readonly payload: Uint8Array
  /** Media type of the payload. */
  readonly contentType: string
}

/** One sentence of an explanation. */
export interface Explanation {
  /** A machine-readable code, such as `QUEUE_RATE` or `RETRY_BACKOFF`. */
  readonly code: string
  /** A human-readable message. */
  readonly message: string
  /** When it happened or will happen; unset if that is not known. */
  readonly time: Date | undefined
}

/**
 * A fixed interval. An interval of whole days keeps the local time of its first run in
 * `timeZone`. Any other counts elapsed seconds, and so do days in schedules that version 0.1.0
 * defined.
 */
export interface IntervalSpec {
  /** The length of the interval. The range is 1 second to 366 days. */
  readonly everyMs: number
  /** The time from which the intervals are counted. */
  readonly anchor: IntervalAnchor
  /** An offset that is added to every time. It must be less than `everyMs`. */
  readonly phaseMs: number
}

/** How a calendar is used. */
export interface CalendarOfSchedule {
  /** The calendar's id. */
  readonly calendarId: string
  /** How the calendar's days affect the schedule. */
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
  /**
   * Cron expressions for times to exclude. One without seconds covers whole minutes. At most 16.
   */
  readonly excludeCron: readonly string[]
  /** Single times to exclude. At most 1000. */
  readonly excludeTimes: readonly Date[]
  /** Calendars of the namespace that exclude, select or move days. At most 16. */
  readonly calendars: readonly CalendarOfSchedule[]
  /** The earliest possible time. The default is the time of creation. */
  readonly startTime: Date | undefined
  /** Last possible time, included. Without it and `endDate`, there is no end. */
  readonly endTime: Date | undefined
  /**
   * The IANA time zone for cron expressions, rules, calendars and intervals of whole days. The
   * default is `UTC`. An unknown name is refused.
   */
  readonly timeZone: string
  /**
   * What happens to a local time that does not exist because the clocks go forward. The default is
   * SHIFT_FORWARD.
   */
  readonly dstGapPolicy: DstGapPolicy
  /**
   * What happens to a local time that occurs twice because the clocks go back. The default is
   * FIRST.
   */
  readonly dstOverlapPolicy: DstOverlapPolicy
  /**
   * What happens to a day in `cron` or `rrules` that some months lack, such as the 31st. The
   * default is SKIP, with a warning.
   */
  readonly shortMonths: ShortMonths | undefined
  /**
   * The last day, written as `YYYY-MM-DD`, instead of `endTime`. That whole day in `timeZone` is
   * included. The two fields are one setting, so an update of either replaces the other.
   */
  readonly endDate?: string | undefined
  /**
   * Whole days in `timeZone` to exclude, written as `YYYY-MM-DD`. They act like the days of an
   * excluding calendar. At most 1000.
   */
  readonly excludeDates?: readonly string[] | undefined
}

/** The definition of the tasks that a schedule creates. Its fields mean the same as in Task. */
export interface TemplateOfSchedule extends Target {
  /**
   * The queue whose limits and order apply to the task. 1 to 100 characters of `[A-Za-z0-9_.-]`.
   * The default is `default`. A queue that does not exist is an error, unless the namespace creates
   * queues on use.
   */
  readonly queue: string
  /**
   * The data that is delivered. At most 256 KiB unless the operator allows more by
   * `tasks.payloadBytesMax`, and never above 1 MiB. The BASIC view omits this.
   */
  readonly payload: Uint8Array
  /**
   * Media type of the payload. The default is `application/json` if the payload is JSON. At most
   * 255 characters.
   */
  readonly contentType: string
  /**
   * The priority among the READY tasks of a queue, from 0 (the default) to 9, which is the most
   * urgent. It rises slowly while the task waits, so that no task starves.
   */
  readonly priority: number
  /**
   * Labels that the tasks get in addition to the schedule's. They override those with the same key.
   */
  readonly labels: Readonly<Record<string, string>>
  /**
   * Data that is stored with the task and given to workers, but is not searchable. At most 64; keys
   * at most 63 characters, values at most 4096, 16 KiB in all. The BASIC view omits this.
   */
  readonly metadata: Readonly<Record<string, string>>
  /**
   * How failed attempts are retried. The FULL view shows the effective policy, with inherited
   * values filled in.
   */
  readonly retry: RetryPolicyOfTask | undefined
  /**
   * The start deadline, as in Task. It counts from the nominal time plus jitter, even for a run
   * that is caught up or buffered.
   */
  readonly startDeadlineMs: number | undefined
  /**
   * How long one attempt may take. If unset, it is the queue's, which is by default 30 seconds. It
   * can be 1 second to 30 minutes for webhooks and brokers, and up to 24 hours for workers.
   */
  readonly attemptTimeoutMs: number | undefined
  /** Whether an attempt may be repeated. The default is AT_LEAST_ONCE. */
  readonly deliveryGuarantee: DeliveryGuarantee
  /** Up to 8 messages to send about the task's outcome. */
  readonly callbacks: readonly Callback[]
  /**
   * Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
   * bytes. Empty means only the queue's limits.
   */
  readonly concurrencyKey: string
  /**
   * The key and weight by which the task shares its queue's capacity with others. Unset means the
   * concurrency key is also the fairness key, with weight 1.
   */
  readonly fairness: Fairness | undefined
}

/** What happens to occurrences that were missed. */
export interface CatchupPolicy {
  /** Which of the missed occurrences run. The default is ONCE. */
  readonly mode: CatchupMode
  /**
   * Occurrences that were missed longer ago than this are SKIPPED. It can be 10 seconds to 366
   * days. With the mode ALL, the default is an hour less, and a window at least that long ends at
   * the runs' start deadline plus jitter. Otherwise the default is 1 day. A window of exactly 1 day
   * extends to the next occurrence if that is later, so a monthly run survives an outage of two
   * days.
   */
  readonly windowMs: number
  /**
   * With the mode ALL, the maximum number of missed occurrences that run. The newest are chosen.
   * The default is 10,000, which is also the limit.
   */
  readonly maxRuns: number
  /**
   * An occurrence that is later than this counts as missed. Otherwise it simply runs late. The
   * default is 60 seconds. The range is 1 second to 1 hour.
   */
  readonly graceMs: number
}

/**
 * A delay within a window, which spreads out tasks that would otherwise be due at the same
 * moment.
 */
export interface ScheduleJitter {
  /** Length of the window. The time moves later only, by less than this. At most 24 hours. */
  readonly jitterMs: number
  /** How the offset in the window is chosen. */
  readonly jitterMode: JitterMode
}

/** When a schedule pauses by itself. */
export interface PausePolicy {
  /** The schedule pauses after this many FAILED runs in a row. 0 means never. At most 1000. */
  readonly pauseAfterFailures: number
  /**
   * The schedule resumes after this time, and pauses again at the next failure. If unset, it stays
   * paused.
   */
  readonly resumeAfterMs: number | undefined
}

/** What happens to a schedule that has ended. */
export interface CompletionPolicy {
  /**
   * The schedule is deleted this long after its last run has finished. If unset, it is kept for
   * ever.
   */
  readonly deleteAfterMs: number | undefined
}

/**
 * How long finished tasks are retained. When any bound is reached, the oldest are deleted first.
 */
export interface ScheduleRetention {
  /**
   * How long a task is kept after it has finished. If unset, it is inherited. If nobody has set
   * one, a FAILED task stays, and any other is kept for 7 days. The range is 0 seconds to 366 days.
   */
  readonly retentionMs: number | undefined
  /**
   * The maximum number of finished tasks that one schedule or queue keeps. 0 means no bound. At
   * most 10,000,000. FAILED tasks are counted apart, against the same number, unless the queue's
   * `deadLetterPolicy` limits them.
   */
  readonly retentionMaxCount: number
  /** Overrides `retentionMs` for tasks in particular states. At most one per state. */
  readonly retentionMsByState: Readonly<Partial<Record<TaskState, number>>>
}

/** A message about the outcome of a task or a schedule, delivered as a task of its own. */
export interface CallbackOfSchedule extends Target {
  /** The events that trigger it. At least one. */
  readonly events: readonly ScheduleCallbackEvent[]
  /**
   * For CONSECUTIVE_FAILURES, the number of failed runs in a row that triggers the callback, from 2
   * to 1000.
   */
  readonly consecutiveFailures: number
  /** If true, the event contains the task's payload and result. */
  readonly includePayload: boolean
  /**
   * The queue in which the callback waits, and whose limits and pauses apply to it. The default is
   * the task's queue. Name another so that an alarm does not wait behind the backlog that it
   * reports.
   */
  readonly queue?: string
}

/** Why and how something is paused. */
export interface SchedulePause {
  /** The reason that the caller gave, or a generated one for an automatic pause. */
  readonly reason: string
  /** The caller: `key/<key id>`, `user/<subject>`, or `auto`. */
  readonly by: string
  /** When the pause began. */
  readonly since: Date | undefined
  /** If set, the pause ends automatically at this time. */
  readonly until: Date | undefined
}

/** The end of a run, which its schedule remembers beyond the task's retention. */
export interface RunOutcome {
  /** The id of the run's task. */
  readonly taskId: string
  /** The time for which the run was scheduled. */
  readonly nominalTime: Date | undefined
  /** When the run ended. */
  readonly endTime: Date | undefined
  /** Why the run failed. It is empty for a success. */
  readonly errorMessage: string
}

/** Counters of a schedule since its creation. */
export interface ScheduleStats {
  /** Runs that started, whatever triggered them. */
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
  /** Occurrences that the overlap policy keeps waiting. */
  readonly bufferedCount: number
  /** Runs that have not finished. */
  readonly runningCount: number
  /** The run that was the last to complete, even if its task is no longer stored. */
  readonly lastSuccess?: RunOutcome | undefined
  /**
   * The run that was the last to fail or expire, even if its task is no longer stored or has been
   * redriven since.
   */
  readonly lastFailure?: RunOutcome | undefined
  /**
   * Runs that completed after a redrive. The other counts include only the first end of each run.
   */
  readonly recoveredCount?: number
  /** Runs EXPIRED, which `cancelledCount` includes. They are counted from feature level 14 on. */
  readonly expiredCount?: number
}

/**
 * A recurring definition that creates tasks. Each of its times is an occurrence, and becomes
 * exactly one task, even across failovers. The task's id consists of the schedule's id and the
 * nominal time in UTC, which is the time before jitter (`report@20271224T180000.000Z`).
 */
export interface ScheduleFields
  extends ScheduleSpec,
    ScheduleJitter,
    PausePolicy,
    CompletionPolicy,
    ScheduleRetention {
  /** The namespace. The default is `default`. */
  readonly namespace: string
  /**
   * The id, which is unique in the namespace. 1 to 160 characters of `[A-Za-z0-9_.:~-]`. If it is
   * empty on creation, the server generates one.
   */
  readonly scheduleId: string
  /** A human-readable description. At most 1024 characters. */
  readonly description: string
  /**
   * Labels by which schedules can be found. The schedule's tasks get them too. The limits are the
   * same as in Task.
   */
  readonly labels: Readonly<Record<string, string>>
  /**
   * Data that is stored with the schedule, but is not searchable. The limits are the same as in
   * Task.
   */
  readonly metadata: Readonly<Record<string, string>>
  /** The task that each run creates. */
  readonly task: TemplateOfSchedule
  /** What happens to an occurrence while earlier runs are unfinished. The default is SKIP. */
  readonly overlap: OverlapPolicy
  /**
   * How many runs may be unfinished at the same time before the overlap policy applies. The default
   * is 1. At most 1000.
   */
  readonly maxConcurrentRuns: number
  /**
   * The maximum number of occurrences that BUFFER_ALL keeps waiting. The default is 1000. At most
   * 10,000.
   */
  readonly bufferLimit: number
  /**
   * How occurrences are handled that were missed through downtime or overload (not through a
   * pause).
   */
  readonly catchup: CatchupPolicy
  /**
   * Ends the schedule after this many runs; skipped, manual and backfilled ones do not count. For
   * no limit, give `Infinity`. It reads back as a zero, and any other 0 is refused.
   */
  readonly maxRuns: number
  /**
   * Up to 8 callbacks for events of the schedule itself. Callbacks for its tasks belong in the
   * template.
   */
  readonly callbacks: readonly CallbackOfSchedule[]
  /** Its lifecycle state. */
  readonly state: ScheduleState
  /**
   * A token for optimistic locking that changes with every change of the definition or the pause,
   * not with every run.
   */
  readonly etag: string
  /** A number that starts at 1, and grows whenever the etag changes. */
  readonly version: number
  /** When the creation was committed. */
  readonly createTime: Date | undefined
  /** When the definition or the pause last changed. */
  readonly updateTime: Date | undefined
  /** If the state is PAUSED: why, by whom and until when. */
  readonly pause: SchedulePause | undefined
  /** The next nominal times, without jitter: at most 10, or one in the BASIC view. */
  readonly nextTimes: readonly Date[]
  /** When the next run is due, jitter included. */
  readonly nextRunTime: Date | undefined
  /** The nominal time of the newest occurrence. */
  readonly lastNominalTime: Date | undefined
  /** The newest occurrence's task. */
  readonly lastTaskId: string | undefined
  /** The state of the newest occurrence's task. */
  readonly lastTaskState: TaskState | undefined
  /** Runs left until `maxRuns`; 0 without a bound. */
  readonly remainingRuns: number
  /** Tasks not terminal yet, at most 100. Only the FULL view includes this. */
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
  /** The scheduled time, before jitter. */
  readonly nominalTime: Date
  /**
   * The nominal time in the schedule's zone, such as `2027-03-28T03:00:00+02:00[Europe/Berlin]`.
   */
  readonly localTime: string
  /** The time after jitter is applied. It is unset if there is no jitter. */
  readonly runTime: Date | undefined
  /**
   * Why this time is skipped, such as a calendar or a DST gap. It is unspecified if the time runs.
   */
  readonly skipReason: SkipReason | undefined
  /** A human-readable remark, such as `moved out of the DST gap`. */
  readonly note: string
}

/** A description of a schedule in sentences. */
export interface ScheduleExplanation {
  /** A human-readable summary, such as `every day at 02:00, Europe/Berlin`. */
  readonly summary: string
  /** The details. */
  readonly explanations: readonly Explanation[]
  /** The next times. */
  readonly nextTimes: readonly MatchingTime[]
}

/** A queue. Its limits hold for the whole cluster. */
export interface Queue {
  /** The namespace. The default is `default`. */
  readonly namespace: string
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly queueId: string
  /** A human-readable description. At most 1024 characters. */
  readonly description: string
  /** Labels by which queues can be found. The limits are the same as in Task. */
  readonly labels: Readonly<Record<string, string>>
  /** The rate and concurrency limits of the queue as a whole. */
  readonly limit: Limit | undefined
  /** The limits of each concurrency key that has none of its own (see SetKeyLimit). */
  readonly keyLimit: Limit | undefined
  /** The default retry policy of the queue's tasks. */
  readonly retry: RetryPolicyOfTask | undefined
  /** The default attempt timeout of the queue's tasks. */
  readonly attemptTimeoutMs: number | undefined
  /** The default start deadline of the queue's tasks. */
  readonly startDeadlineMs: number | undefined
  /** The default jitter of the queue's tasks. */
  readonly jitter: JitterInput | undefined
  /** How long the queue keeps its finished tasks. */
  readonly retention: Retention | undefined
  /** How the queue keeps its FAILED tasks, the dead letters. */
  readonly deadLetters: DeadLetterSettings | undefined
  /**
   * After a pause or an idle time, the rate rises from a tenth of the limit to the full limit over
   * this time. The default is 10 seconds. The range is 0 to 1 hour.
   */
  readonly slowStartMs: number | undefined
  /**
   * The maximum number of PENDING, READY and RETRYING tasks. Further tasks are refused with
   * RESOURCE_EXHAUSTED. 0 means the namespace's bound.
   */
  readonly maxTasks: number
  /**
   * How long a READY task waits until its priority counts one higher. The default is 60 seconds.
   * The range is 1 second to 24 hours.
   */
  readonly priorityAgingMs: number | undefined
  /**
   * A task that has been due for longer than this, for any reason, raises the event TASK_OVERDUE.
   * The event is not repeated until the queue has had no overdue task in between. Unset means
   * never. The range is 1 second to 366 days.
   */
  readonly overdueAfterMs: number | undefined
  /** Whether the queue is running, paused or draining. */
  readonly state: QueueState
  /**
   * A token for optimistic locking that changes with every change of the definition or the pause.
   */
  readonly etag: string
  /** A number that starts at 1, and grows whenever the etag changes. */
  readonly version: number
  /** When the creation was committed. */
  readonly createTime: Date | undefined
  /** When the definition or the pause last changed. */
  readonly updateTime: Date | undefined
  /** If the state is PAUSED: why, by whom and until when. */
  readonly pause: SchedulePause | undefined
  /**
   * Why and since when the queue refuses new tasks (see DrainQueue). It stays set if the queue is
   * also PAUSED.
   */
  readonly drain: SchedulePause | undefined
}

/** A host for which due tasks are held back, as seen by the leaders of their shards. */
export interface HostDelay {
  /**
   * The host's scheme, name and port, or the word `connection` and the name of a broker connection.
   */
  readonly host: string
  /** Why the tasks wait: CIRCUIT_OPEN, HOST_THROTTLED or HOST_BUSY. */
  readonly reason: BlockReason | undefined
  /** When the next probe is sent; unset means as soon as another attempt there ends. */
  readonly nextTryTime: Date | undefined
  /** Tasks that wait for it. */
  readonly readyCount: number
  /**
   * Since when the host has not answered (CIRCUIT_OPEN), or has signalled overload
   * (HOST_THROTTLED).
   */
  readonly sinceTime: Date | undefined
}

/** What a queue is doing. Counts may be some seconds behind. */
export interface QueueStats {
  /** Tasks that are not due yet. */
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
  /**
   * The median delay from an attempt's due time until it was sent, over the last minute. This and
   * the next field are estimated from a histogram.
   */
  readonly latencyMsP50: number | undefined
  /**
   * The 99th percentile of the delay from an attempt's due time until it was sent, over the last
   * minute.
   */
  readonly latencyMsP99: number | undefined
  /** What READY tasks wait for. */
  readonly blockedBy: readonly string[]
  /** Workers that take tasks of the queue. */
  readonly workerCount: number
  /** How many more tasks the queue's workers are ready to accept. */
  readonly workerCredits: number
  /**
   * The rate limit in effect, which is below the configured one during slow start or throttling. 0
   * means no limit.
   */
  readonly currentRateLimit: number
  /** Hosts that READY tasks wait for, those with the most tasks first. At most 20. */
  readonly hostDelays: readonly HostDelay[]
  /**
   * How many of `retryingCount` have not failed, but are `snoozed`. It may be too low while retries
   * are READY.
   */
  readonly snoozedCount?: number
  /**
   * How many of `deadLetterCount` are `settled`, because a rerun has done their work. It may be too
   * low in a queue with more than 100 other dead letters.
   */
  readonly settledCount?: number
}

/** A concurrency key of a queue. */
export interface QueueKey {
  /** The namespace. */
  readonly namespace: string
  /** The id of the queue. */
  readonly queueId: string
  /** The key. */
  readonly key: string
  /** Its own limit; unset means the queue's default. */
  readonly limit: Limit | undefined
  /** The key's weight in fair queuing. With 0, the weight that its tasks give applies. */
  readonly weight: number
  /** The details of the pause, if the key is paused. */
  readonly pause: SchedulePause | undefined
  /** Tasks due and waiting. */
  readonly readyCount: number
  /** Tasks with an attempt in flight. */
  readonly inFlightCount: number
  /** Tasks not due or between attempts. */
  readonly pendingCount: number
  /**
   * If set, no task with this key starts before this time, because its targets repeatedly signalled
   * overload. If unset, tasks may start, though the key's share may be reduced.
   */
  readonly throttledUntil: Date | undefined
}

/**
 * The limits of a namespace across the whole cluster. A limit of 0 means the operator's default.
 */
export interface NamespaceQuotas {
  /** The maximum number of unfinished tasks. */
  readonly maxLiveTasks: number
  /** The maximum number of schedules. */
  readonly maxSchedules: number
  /** The maximum number of queues. */
  readonly maxQueues: number
  /**
   * The maximum number of tasks that calls may create, change, cancel or delete per second.
   * Schedules and bulk operations are exempt. Each node enforces an equal share, with a burst of
   * one second.
   */
  readonly maxWritesPerSecond: number
  /** The maximum number of attempts started per second. */
  readonly maxDispatchesPerSecond: number
  /** The maximum number of attempts in flight. */
  readonly maxConcurrentDispatches: number
  /**
   * The maximum size of all stored payloads in bytes, including those of finished tasks. Writes of
   * the last few seconds may exceed it.
   */
  readonly maxPayloadBytes: number
}

/** A tenant. */
export interface Namespace {
  /** The unique name of the namespace. 1 to 63 characters of `[a-z0-9-]`. */
  readonly namespace: string
  /** A human-readable description. At most 1024 characters. */
  readonly description: string
  /** Labels by which namespaces can be found. The limits are the same as in Task. */
  readonly labels: Readonly<Record<string, string>>
  /** The limits on what the namespace may use. */
  readonly quotas: NamespaceQuotas
  /** The retention of finished tasks in queues that do not set their own. */
  readonly retention: Retention | undefined
  /** If true, creating a task in a queue that does not exist creates the queue. */
  readonly createQueuesOnUse: boolean
  /**
   * Hosts that webhooks may go to; `*.example.com` is allowed. Empty means any that the operator
   * allows.
   */
  readonly allowedHosts: readonly string[]
  /** If true, no task of the namespace starts. New tasks are accepted and wait. */
  readonly paused: boolean
  /** A token that changes with every update, for optimistic locking. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date | undefined
  /** When it last changed. */
  readonly updateTime: Date | undefined
}

/** The current usage of a namespace. It may be a few seconds out of date. */
export interface NamespaceUsage {
  /** The number of unfinished tasks. */
  readonly liveTasks: number
  /** The number of schedules. */
  readonly schedules: number
  /** The number of queues. */
  readonly queues: number
  /** Writes per second, over the last minute. */
  readonly writesPerSecond: number
  /** Attempts per second, over the last minute. */
  readonly dispatchesPerSecond: number
  /** Attempts in flight. */
  readonly concurrentDispatches: number
  /** The size of all stored payloads in bytes. */
  readonly payloadBytes: number
}

/** One day. */
export interface DayOfCalendar {
  /** The date, written as `YYYY-MM-DD`. */
  readonly date: string
  /** A human-readable name. At most 128 characters. */
  readonly name: string
  /** The day was imported from `icsUrl`, and is removed with it. */
  readonly fromIcsUrl?: boolean
}

/**
 * Something that a successful call ignored or reinterpreted, or that is probably unintended. A
 * response carries them in a field `warnings`, which clients show without knowing the method.
 */
export interface ReadWarning {
  /** A machine-readable code, such as `SHORT_MONTHS`. */
  readonly code: string
  /** The path of the field that it is about, as in a field violation. */
  readonly field: string
  /**
   * A human-readable description of what happens and how to change it. It is worded to follow the
   * name in `field`.
   */
  readonly message: string
}

/** A named set of days, in the time zone of the schedule that uses it. */
export interface Calendar {
  /** The namespace. The default is `default`. */
  readonly namespace: string
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly calendarId: string
  /** A human-readable description. At most 1024 characters. */
  readonly description: string
  /** Single days. At most 3660. */
  readonly days: readonly DayOfCalendar[]
  /** Days that recur every year, written as `MM-DD`. At most 366. */
  readonly annualDays: readonly string[]
  /** Days of every week: 1 is Monday, 7 is Sunday. */
  readonly weekdays: readonly number[]
  /** A token that changes with every update, for optimistic locking. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date | undefined
  /** When it last changed. */
  readonly updateTime: Date | undefined
  /** How many schedules use the calendar. It is always 0 in lists. */
  readonly scheduleCount: number
  /**
   * The optional `http:`, `https:` or `webcal:` URL of an iCalendar file. The cluster reads the
   * file every day, and after every change of the calendar. Its all-day events count as days of the
   * calendar, in addition to those given directly.
   */
  readonly icsUrl: string
  /** When `icsUrl` was last read. */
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
   * of these texts, case ignored. Empty means all. At most 16. Kept for as long as there is an
   * `icsUrl`.
   */
  readonly icsOnly: readonly string[]
  /**
   * Leaves out the events that contain one of these texts. Matching and limits are the same as for
   * `icsOnly`.
   */
  readonly icsExcept: readonly string[]
  /** What the last successful read of `icsUrl` left out or reinterpreted. */
  readonly readWarnings: readonly ReadWarning[]
}

/** A connection to a message broker. */
export interface BrokerConnection {
  /** The namespace. The default is `default`. */
  readonly namespace: string
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly connectionId: string
  /** A human-readable description. At most 1024 characters. */
  readonly description: string
  /** The broker's protocol. */
  readonly kind: BrokerKind
  /** The broker's addresses, as `host:port` or with a scheme. At most 16. */
  readonly addresses: readonly string[]
  /** The name of a credential. Empty means none. */
  readonly credential: string
  /** If true, the connection uses TLS. */
  readonly tls: boolean
  /** Further options for this kind of broker, such as `vhost` or `acks`. At most 64. */
  readonly options: Readonly<Record<string, string>>
  /** A token that changes with every update, for optimistic locking. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date | undefined
  /** When it last changed. */
  readonly updateTime: Date | undefined
}

/** Posts each message as JSON, signed like the webhook of a task. */
export interface WebhookChannel {
  /** The name of a webhook secret. The default is `default`, if there is one. */
  readonly signingSecret: string
  /** The name of a bearer, basic or header credential. Empty means none. */
  readonly credential: string
}

/** Sends each message as a plain-text mail. */
export interface EmailChannel {
  /** The SMTP relay, as `host:port`. An update that changes it has to give the password again. */
  readonly relay: string
  /** How the connection is encrypted. The default is STARTTLS. */
  readonly security: SmtpSecurity
  /** The sender's address, without a display name. */
  readonly from: string
  /** The recipients' addresses. 1 to 20. */
  readonly to: readonly string[]
  /** The user name for the relay. Empty means no authentication. */
  readonly username: string
  /**
   * The CAs to trust, PEM. The default is the system's. An update that changes it has to give the
   * password again.
   */
  readonly caPem: string
}

/** Triggers and resolves PagerDuty alerts. */
export interface PagerDutyChannel {
  /**
   * The URL of the Events API. The default is `https://events.pagerduty.com/v2/enqueue`. An update
   * that changes it has to give the key again.
   */
  readonly url: string
}

/** A destination for notifications. Its secrets are stored encrypted and never returned. */
export interface ChannelFields {
  /** The namespace. The default is `default`. */
  readonly namespace: string
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly channelId: string
  /** A human-readable description. At most 1024 characters. */
  readonly description: string
  /** Posts JSON to your own URL. */
  readonly webhook?: WebhookChannel
  /** Mail through an SMTP relay. */
  readonly email?: EmailChannel
  /** The Events API v2 of PagerDuty. */
  readonly pagerduty?: PagerDutyChannel
  /** The host and port that messages go to. */
  readonly destination: string
  /** A token that changes with every update, for optimistic locking. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date
  /** When it last changed. */
  readonly updateTime: Date
}

/** A queue holds dead letters. */
export interface DeadLettersCondition {
  /** The number of dead letters in one queue from which the condition holds. The default is 1. */
  readonly minCount: number
}

/** The attempts of a queue fail, or its tasks wait for a host whose circuit breaker is open. */
export interface FailingReceiversCondition {
  /** The minimum number of failed attempts in the last minute. The default is 5. */
  readonly minFailures: number
  /**
   * The minimum percentage of the queue's attempts in the last minute that failed. The default is
   * 50. At most 100.
   */
  readonly minPercent: number
}

/** A task is due and has not started, for any reason. */
export interface LateTasksCondition {
  /**
   * How long a task must have been due. The default is 5 minutes. The range is 1 second to 30 days.
   */
  readonly lateAfterMs: number | undefined
}

/** A schedule has paused itself after failed runs. */
export interface PausedSchedulesCondition {
  /** If true, schedules that a user paused count too. */
  readonly includeManual: boolean
}

/**
 * Within the last hour a task or run expired, or a run was skipped for overlap, after downtime or
 * for a quota.
 */
export interface MissedRunsCondition {
  /** If true, runs that were skipped because earlier ones had not finished do not count. */
  readonly ignoreOverlap: boolean
}

/** A node of the cluster has less free disk space than its `diskWantedFreeBytes`. */
export interface LowDisksCondition {
  /** If true, a disk counts only when it is so full that new work is refused. */
  readonly onlyFull: boolean
}

/** The cluster's scheduled backups fail, are broken or are behind. */
export interface FailingBackupsCondition {
  /**
   * The number of backups that must fail in a row. The default is 1. A broken or lagging backup
   * always counts.
   */
  readonly minFailures: number
}

/** The list of problems has an entry that nobody has acknowledged. */
export interface ProblemsCondition {
  /** Milder problems do not count. By default all do. */
  readonly minSeverity: AlertSeverity
  /** Whose problems count. Every scope but NAMESPACE needs the role viewer in all namespaces. */
  readonly scope: ProblemScope
}

/** A queue, schedule, node, backup check or problem that meets a condition. */
export interface AlertSubject {
  /** Its id. */
  readonly id: string
  /** A human-readable summary, such as `12 dead letters`. */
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
  /** Why the last try failed; empty means that it did not. Tries continue until one succeeds. */
  readonly lastError: string | undefined
  /** When tries began to fail. */
  readonly failingSince: Date | undefined
}

/** One condition of a rule that fires or has just ended, as of its latest message. */
export interface Alert {
  /** The condition that the alert is about. */
  readonly condition: AlertCondition
  /** When it fired. */
  readonly startTime: Date | undefined
  /** When it ended; unset means that it is open. */
  readonly endTime: Date | undefined
  /** The number of queues or schedules that meet the condition. */
  readonly subjectCount: number
  /** The most affected queues or schedules, at most 10. */
  readonly subjects: readonly AlertSubject[]
  /** The delivery status for each channel. */
  readonly deliveries: readonly AlertDelivery[]
}

/**
 * Watches one queue or a whole namespace. Each condition that is set has one alert, which groups
 * all queues or schedules that meet it.
 */
export interface NotificationRule {
  /** The namespace. The default is `default`. */
  readonly namespace: string
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly ruleId: string
  /** Part of every message, for example a link to a runbook. At most 1024 characters. */
  readonly description: string
  /** Labels by which rules can be exported and pruned. The limits are the same as in Task. */
  readonly labels: Readonly<Record<string, string>>
  /** The queue to watch. Empty means every queue of the namespace. */
  readonly queue: string
  /** The names of 1 to 5 channels of the namespace, to which the messages go. */
  readonly channels: readonly string[]
  /** If set, the rule alerts on dead letters. At least one of the conditions is required. */
  readonly deadLetters: DeadLettersCondition | null
  /** If set, the rule alerts on receivers that fail. */
  readonly failingReceivers: FailingReceiversCondition | null
  /** If set, the rule alerts on tasks that start late. */
  readonly lateTasks: LateTasksCondition | null
  /** If set, the rule alerts on schedules that are paused. */
  readonly pausedSchedules: PausedSchedulesCondition | null
  /**
   * An alert fires when its condition has held this long. The default is 1 minute. The range is 0
   * to 24 hours.
   */
  readonly fireAfterMs: number | undefined
  /**
   * An alert is resolved when its condition has been absent this long. The default is 5 minutes.
   * The range is 0 to 24 hours.
   */
  readonly resolveAfterMs: number | undefined
  /**
   * The minimum time between two messages about an alert that gets worse. The default is 5 minutes.
   * The range is 0 to 24 hours.
   */
  readonly groupIntervalMs: number | undefined
  /**
   * A reminder is sent this long after the last message of an open alert. Unset or 0 means never.
   * The range is 1 minute to 30 days.
   */
  readonly repeatIntervalMs: number | undefined
  /** The severity of the rule's alerts. The default is ERROR. */
  readonly severity: AlertSeverity
  /** If true, nothing is watched, and open alerts are closed. */
  readonly disabled: boolean
  /** If set, the rule alerts on tasks and runs that expired or were skipped. */
  readonly missedRuns: MissedRunsCondition | null
  /**
   * If set, the rule alerts on nodes that are short of disk space. Setting it needs the role viewer
   * in all namespaces.
   */
  readonly lowDisks: LowDisksCondition | null
  /**
   * If set, the rule alerts on scheduled backups that fail. Setting it needs the role viewer in all
   * namespaces.
   */
  readonly failingBackups: FailingBackupsCondition | null
  /** If set, the rule alerts on every listed problem of a given severity, such as a dead node. */
  readonly problems?: ProblemsCondition | null
  /** A token for optimistic locking that changes with every change of the definition. */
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

/** A {@link NotificationRule} as the client returns it, with these fields set. */
export interface ReturnedNotificationRule extends NotificationRule {
  readonly problems: ProblemsCondition | null
}

/** The metadata of a secret, without the secret itself. */
export interface WebhookSecret {
  /** The namespace. */
  readonly namespace: string
  /** The id, which is unique in the namespace. */
  readonly secretId: string
  /** The signature algorithm. */
  readonly algorithm: SigningAlgorithm
  /** When the current key was created. */
  readonly createTime: Date | undefined
  /**
   * Identifies the current key. It is the first 8 hexadecimal digits of the SHA-256 of the decoded
   * secret or public key that the receiver holds.
   */
  readonly fingerprint: string
  /** The public key, `whpk_…`, for ED25519. It is empty for HMAC_SHA256. */
  readonly publicKey: string | undefined
  /** The fingerprint of the previous key, while that still signs after a rotation. */
  readonly previousFingerprint: string | undefined
  /** When the previous key stops signing. It is unset if there is none. */
  readonly previousExpireTime: Date | undefined
}

/** Authenticates outbound requests. The secret material is write-only. */
export interface CredentialFields {
  /** The namespace. The default is `default`. */
  readonly namespace: string
  /** The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`. */
  readonly credentialId: string
  /** A human-readable description. At most 1024 characters. */
  readonly description: string
  /**
   * Hosts it may be sent to; `*.example.com` is allowed. At most 64. Empty means any, which is
   * refused except for `tls`, `aws`, and a stored credential that has no hosts.
   */
  readonly allowedHosts: readonly string[]
  /** A token that changes with every update, for optimistic locking. */
  readonly etag: string
  /** When it was created. */
  readonly createTime: Date | undefined
  /** When it last changed. */
  readonly updateTime: Date | undefined
  /** When the certificate of a TLS credential expires. */
  readonly expireTime: Date | undefined
}

/** One resource that an operation could not change. */
export interface OperationFailure {
  /** Its id. */
  readonly resourceId: string
  /** Why the resource could not be changed. */
  readonly error: string | undefined
}

/**
 * The progress of a backup, or of a snapshot for a replica. A snapshot is first sent and then
 * installed, and each of the two phases counts from zero.
 */
export interface TransferProgress {
  /** The bytes that have been written, sent or installed. */
  readonly doneBytes: number
  /** An estimate of all bytes, or 0 if there is none yet. */
  readonly totalBytes: number
  /**
   * The time that the rest takes at the average rate so far. It is unset if there is no estimate
   * yet.
   */
  readonly timeLeftMs: number | undefined
  /** True if the snapshot has arrived and is being installed. */
  readonly installing: boolean
}

/** A remark about some of the resources that an operation has selected. */
export interface OperationNote {
  /** A machine-readable code, such as `SETTLED`. */
  readonly code: string
  /** How many resources it concerns. */
  readonly count: number
  /** A human-readable description. It is worded to follow `count`. */
  readonly message: string
  /** The id of one of the resources. */
  readonly exampleId: string
  /** The first 20 ids, if these are tasks that a repair has left out because it would do harm. */
  readonly taskIds?: readonly string[]
}

/** A long-running operation. It survives failovers and continues from where it was. */
export interface BegunOperation {
  /** The namespace; empty for operations of the cluster. */
  readonly namespace: string
  /** The id, which the server generates. */
  readonly operationId: string
  /** What the operation does. */
  readonly kind: OperationKind
  /** The state of the operation. */
  readonly state: OperationState
  /** How many resources the operation covers, as far as is known. */
  readonly totalCount: number
  /**
   * How many resources were changed or, in a dry run, would be. A redrive counts the tasks that it
   * queued again, whether or not they then succeed.
   */
  readonly succeededCount: number
  /** How many resources could not be changed. */
  readonly failedCount: number
  /** How many resources needed no change. */
  readonly unchangedCount: number
  /** When it was accepted. */
  readonly createTime: Date | undefined
  /** When it last made progress. */
  readonly updateTime: Date | undefined
  /** When it ended. */
  readonly endTime: Date | undefined
  /** The reason why the operation is FAILED. */
  readonly error: string | undefined
  /** True if the operation only counts, and changes nothing. */
  readonly dryRun: boolean
  /** The caller that started it: `key/<key id>` or `user/<subject>`. */
  readonly createdBy: string
  /** A human-readable description. */
  readonly detail: string
  /** Up to 10 of the failures. */
  readonly failures: readonly OperationFailure[]
  /** When the record will be deleted: 7 days after its end. */
  readonly expireTime: Date | undefined
  /**
   * True if a RUNNING operation was cancelled. It ends when its current batch of resources is
   * finished and counted.
   */
  readonly stopping: boolean
  /**
   * The operation's filter in words, such as `queues mail; target example.com`. It is empty if
   * there is no filter, or if the filter matches everything.
   */
  readonly selection: string
  /**
   * How many tasks have been searched, if the filter has `payload`. It starts again after an
   * operation has counted.
   */
  readonly scannedCount?: number | undefined
  /**
   * How far a running backup has come. For an operation that moves replicas, it describes the
   * snapshot that is under way, or the slowest of several.
   */
  readonly transfer?: TransferProgress | undefined
  /**
   * Which of the matching resources were left out or treated specially, and why. A dry run has them
   * too.
   */
  readonly notes?: readonly OperationNote[]
}

/** A {@link BegunOperation} as the client returns it, with these fields set. */
export interface ReturnedBegunOperation extends BegunOperation {
  readonly notes: readonly OperationNote[]
}

/**
 * How many webhooks each node sends to a host at the same time, each on a connection of its own.
 */
export interface ConnectionLimit {
  /**
   * The number of connections per node, from 1 to 1000. With `adaptive` it is the ceiling, and 0
   * means 1000.
   */
  readonly maxPerNode: number
  /**
   * Each node starts at its default, adds connections while responses stay fast, and takes some
   * away when latency rises or the host throttles, as with 429 and 503.
   */
  readonly adaptive: boolean
}

/** A host or a broker connection, with the results of recent attempts to it. */
export interface ReceiverHealth {
  /** The namespace. */
  readonly namespace: string
  /**
   * The scheme, name and port, such as `https://api.example.com`, or the word `connection` and the
   * name of a broker connection.
   */
  readonly host: string
  /** The value for `target` in a TaskFilter that selects this receiver's tasks. */
  readonly target: string
  /** The most severe state that applies. */
  readonly state: ReceiverState
  /** Attempts that ended within the window. */
  readonly attemptCount: number
  /** Attempts that failed within the window. */
  readonly failureCount: number
  /** Due tasks that wait until it answers again or has room. */
  readonly waitingCount: number
  /** When an attempt last succeeded. */
  readonly lastSuccessTime: Date | undefined
  /** When an attempt last failed. */
  readonly lastFailureTime: Date | undefined
  /** The error of the last failed attempt. */
  readonly lastError: string
  /** Since when its circuit breaker is open; unset while it is closed. */
  readonly openTime: Date | undefined
  /** When the open circuit breaker admits the next probe. */
  readonly nextProbeTime: Date | undefined
  /** How many of its URLs are disabled. */
  readonly disabledCount: number
  /** The host's rate and concurrency limits, if it has any. */
  readonly limit: Limit | undefined
  /** The host's connection limit. If unset, each node's default applies. */
  readonly connections: ConnectionLimit | undefined
  /**
   * The connections that a node allows it now, the highest among the nodes. 0 means no recent
   * webhooks.
   */
  readonly allowedConnections: number
}

/**
 * A record that someone knows about a problem. It ends at `until`, or earlier if the problem gets
 * worse or disappears.
 */
export interface Acknowledgement {
  /** The caller that acknowledged the problem, named as in the audit log. */
  readonly actor: string
  /** A note on why the problem is acknowledged, or what is being done. */
  readonly note: string
  /** When it was given. */
  readonly createTime: Date | undefined
  /** When it ends at the latest. */
  readonly until: Date | undefined
  /** It ends when the problem's count reaches this. 0 means no count ends it. */
  readonly endCount: number
}

/**
 * Something that has failed, expired, was skipped, is stuck or will be late. What follows from
 * another problem, such as the late tasks of a paused queue, is not listed again.
 */
export interface Problem {
  /**
   * The namespace. It is empty for a problem of the whole cluster, which cannot be acknowledged.
   */
  readonly namespace: string
  /**
   * The problem's id, which consists of its kind and subject, such as `dead-letters/billing`. It is
   * unique in the namespace, and the same in every response.
   */
  readonly problemId: string
  /** What is wrong. */
  readonly kind: ProblemKind
  /**
   * CRITICAL means that no task starts, or that the state is unknown. ERROR means that work is lost
   * or has stopped. Everything else is a WARNING.
   */
  readonly severity: AlertSeverity
  /**
   * What the problem is about: a `queue`, `schedule`, `calendar`, `receiver`, `worker`,
   * `application`, `rule`, `namespace` or `cluster`.
   */
  readonly subjectKind: string
  /**
   * The id of what the problem is about. For a receiver it is the host and port, or the connection.
   * It is empty for the cluster.
   */
  readonly subject: string
  /** The queue that is affected. Empty means none in particular. */
  readonly queue: string
  /** How many tasks, runs, schedules, handlers or nodes; see ProblemKind. */
  readonly count: number
  /** A short human-readable summary, such as `12 dead letters in queue billing`. */
  readonly title: string
  /** A longer explanation, which may be empty. */
  readonly detail: string
  /**
   * The latest error as it was recorded; for editors, with the start of the response. At most 300
   * characters.
   */
  readonly error: string
  /**
   * The earliest time at which the problem is known to have existed or, for a forecast, when it
   * will begin. It is unset if that is unknown.
   */
  readonly sinceTime: Date | undefined
  /** What to do, as a sentence. */
  readonly remedy: string
  /** The schedctl command that applies the remedy or shows more details. */
  readonly command: string
  /** The acknowledgement, if someone has acknowledged the problem. */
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
  /** Tasks that failed permanently. */
  readonly deadLetterCount: number
  /** Tasks that expired. */
  readonly expiredCount: number
  /** Runs of schedules that were skipped. */
  readonly skippedCount: number
  /** The mean delay from an attempt's due time to its start. It is unset if nothing started. */
  readonly meanDelayMs: number | undefined
  /** The longest delay from an attempt's due time to its start. */
  readonly maxDelayMs: number | undefined
  /** The mean duration of the attempts that ended. It is unset if none did. */
  readonly meanDurationMs: number | undefined
  /** Tasks that completed. */
  readonly completedCount?: number
}

/** What happened within a step. */
export interface HistoryStep {
  /** When it began. */
  readonly startTime: Date
  /** What was counted. */
  readonly counts: HistoryCounts
  /**
   * True if some or all of the step was not counted, or its nodes did not answer. The real counts
   * may be higher, even where they show 0.
   */
  readonly incomplete: boolean
}

/** What happened in one queue, or at one receiver. */
export interface HistoryTotal {
  /**
   * The name of the queue or receiver. It is empty in the entry that sums up all those that are not
   * listed.
   */
  readonly name: string
  /** The counts over the whole period. */
  readonly counts: HistoryCounts
}

/** See ClusterService.GetHistory. */
export interface History {
  /** The steps, in time order. A step that contains the present is still growing. */
  readonly steps: readonly HistoryStep[]
  /** The length of each step. */
  readonly stepMs: number
  /** The sum of the steps. */
  readonly total: HistoryCounts
  /**
   * The totals of each queue in this period, regardless of `queue` and `receiver`, with the most
   * failures first. After 100 queues, one more entry sums up the rest.
   */
  readonly queues: readonly HistoryTotal[]
  /** The totals of each receiver, in the same form as `queues`. */
  readonly receivers: readonly HistoryTotal[]
}

/** A backlog in which tasks start late. */
export interface LatePeriod {
  /** The namespace; empty if the cluster is the limit. */
  readonly namespace: string
  /** The queue. It is empty if the limit is that of the namespace or the cluster. */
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
  /** Starts per second; 0 means unknown. */
  readonly rate: number
  /**
   * For CONCURRENCY_LIMIT, the host whose connections are the limit. It is empty if the limit is
   * the queue's or the namespace's own.
   */
  readonly host: string
}

/** How fast the tasks of a queue, a namespace or the cluster can start. */
export interface ForecastLimit {
  /** The namespace; empty for the cluster. */
  readonly namespace: string
  /** The queue. It is empty for the limit of a namespace or the cluster. */
  readonly queue: string
  /** Starts per second; 0 means unknown, and taken as unlimited. */
  readonly rate: number
  /** Where the rate comes from. */
  readonly basis: ForecastBasis
  /** When the rate was measured, if the basis is MEASURED. */
  readonly measureTime: Date | undefined
  /**
   * For CONCURRENCY_LIMIT, the host whose connections are the limit. It is empty if the limit is
   * the queue's or the namespace's own.
   */
  readonly host: string
}

/**
 * The schedules of a queue that have the same times and jitter, or the stored tasks of a queue.
 */
export interface ForecastSource {
  /** The namespace. */
  readonly namespace: string
  /** The queue. */
  readonly queue: string
  /**
   * The times of the schedules, such as `0 3 * * *` or `every 900s`. It is empty for stored tasks.
   */
  readonly times: string
  /** The time zone of `times`. */
  readonly timeZone: string
  /** The jitter window; unset means none. */
  readonly jitterMs: number
  /** The number of schedule runs or stored tasks. */
  readonly count: number
  /** The number of schedules that create these runs. It is 0 for stored tasks. */
  readonly scheduleCount: number
  /** The ids of up to 10 of these schedules. */
  readonly scheduleIds: readonly string[]
  /** When the first run or task is due, with a precision of 10 seconds. */
  readonly firstTime: Date
  /**
   * A human-readable form of `times`, such as `every day at 03:00`. An expression with `H` stays as
   * it is.
   */
  readonly timesSummary: string
}

/** What falls due in one minute or step. */
export interface ForecastPeak {
  /** Its start. */
  readonly startTime: Date
  /** Its end, excluded. */
  readonly endTime: Date
  /** The number of tasks and schedule runs that fall due. */
  readonly count: number
  /** The sources of those tasks and runs, the largest first. At most 100. */
  readonly sources: readonly ForecastSource[]
  /**
   * True if this period was chosen because it has the worst delay. Another minute may be busier.
   */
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

/**
 * The expected load and delays, in steps of equal length. The five lists of numbers have one
 * entry per step.
 */
export interface ForecastFields {
  /** The start of the first step, which contains the present. */
  readonly startTime: Date
  /** The length of a step. */
  readonly stepMs: number
  /** Tasks that are due already. They start first, and are not in `taskCounts`. */
  readonly overdueCount: number
  /** The periods in which tasks will start late, the longest delay first. At most 100. */
  readonly latePeriods: readonly LatePeriod[]
  /** The rates that the forecast is based on: that of the cluster first. At most 100. */
  readonly limits: readonly ForecastLimit[]
  /**
   * The busiest minute of the worst late period or, if nothing is late, of the whole forecast. It
   * is unset if nothing is due.
   */
  readonly peak: ForecastPeak | undefined
  /** The sources of the load over the whole forecast, the largest first. At most 100. */
  readonly sources: readonly ForecastSource[]
  /** Human-readable notes on what is approximate or left out. */
  readonly notes: readonly string[]
  /** Counting is still under way, or has reached a limit, so the true counts may be higher. */
  readonly lowerBound: boolean
  /** The schedules that `whatIf` applies to. At most 1000. */
  readonly changedScheduleIds: readonly string[]
  /** The total number of schedules that `whatIf` applies to. */
  readonly changedScheduleCount: number
  /**
   * The forecasts of single queues, if `maxLanes` asks for them. Late queues come first, then the
   * busiest.
   */
  readonly lanes: readonly ForecastLane[]
  /** The number of queues in which something is due. */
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
  /** GET; the payload must be empty. */
  | 'GET'
  /** DELETE; the payload must be empty. */
  | 'DELETE'
  /** HEAD; the payload must be empty. */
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
  /** The cluster's configuration does not allow connections to the address. */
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
  /**
   * Tasks that this task waited for failed, or did not finish in time. This is a failure of the
   * task, and never of an attempt.
   */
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
   * enabled again (see TargetService). Other URLs of the host are not affected, since many
   * receivers can share a host.
   */
  | 'DISABLE_TARGET'
  /** The attempt was a success. */
  | 'SUCCEED'

/** What happens when the dedupe key is held already. */
export type DedupeConflict =
  /** The call fails with ALREADY_EXISTS, and the details have the id of the existing task. */
  | 'REJECT'
  /** The call returns the existing task, unchanged. */
  | 'RETURN_EXISTING'
  /**
   * The existing task takes the new definition, time included, if no attempt has started; otherwise
   * ALREADY_EXISTS.
   */
  | 'REPLACE'
  /**
   * The existing task takes the new definition, including its time, and the window restarts. If the
   * task has already started, the new definition becomes a separate task, and the old one is not
   * retried. The latest definition is thus always delivered.
   */
  | 'DEBOUNCE'
  /**
   * A digest: the payload, which must be JSON, is appended to the existing task with the same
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
  /**
   * The task is EXPIRED or the occurrence SKIPPED. A schedule's run is not reported if a pause was
   * the cause.
   */
  | 'MISSED'

/** How often one task may be attempted. */
export type DeliveryGuarantee =
  /**
   * If the node or worker that runs an attempt is lost before it reports the outcome, the attempt
   * is repeated, with the same idempotency key, a higher attempt number and a higher fencing token.
   * Work that succeeded is repeated only if its outcome is unknown.
   */
  | 'AT_LEAST_ONCE'
  /**
   * A failed attempt is retried only if it certainly never reached the target, for example because
   * no connection could be opened. If the outcome is unknown, the task becomes FAILED with the
   * reason OUTCOME_UNKNOWN. Any other failure is final too, because an error response does not
   * prove that the receiver did nothing.
   */
  | 'AT_MOST_ONCE'

/**
 * What a creation does if its `taskId` is taken. An id is taken until its task's retention has
 * passed.
 */
export type IfExists =
  /** The call fails with TASK_EXISTS, and names the state of the existing task. */
  | 'FAIL'
  /** The call returns the existing task unchanged, even if it has ended. */
  | 'KEEP'
  /**
   * An existing task that waits for its first attempt takes the new definition. Any other is
   * replaced by a new task, and is cancelled first if it waits for a retry. During an attempt the
   * call fails with TASK_IN_FLIGHT. It fails with TASK_DELIVERED if the new target is a webhook or
   * a broker and an attempt succeeded or has an unknown outcome. The id is the idempotency key, so
   * the receiver would discard the new task as a duplicate.
   */
  | 'REPLACE'

/** What an interval is counted from. */
export type IntervalAnchor =
  /** 1970-01-01T00:00:00Z. */
  | 'EPOCH'
  /** The schedule's `startTime`, or its creation. */
  | 'START'
  /** The end of the previous run. */
  | 'COMPLETION'

/** What the days of a calendar do to a schedule. */
export type CalendarMode =
  /** Times on the calendar's days are excluded. */
  | 'EXCLUDE'
  /** Only times on the calendar's days are used. */
  | 'ONLY'
  /**
   * Times on the calendar's days move to the same time on the next day that is not in the calendar.
   */
  | 'NEXT_DAY'
  /**
   * Times on the calendar's days move to the same time on the nearest earlier day that all of the
   * schedule's calendars allow. It cannot be combined with NEXT_DAY, or with an interval from the
   * end of a run.
   */
  | 'PREVIOUS_DAY'

/**
 * What happens to a local time that does not exist because the clocks went forward. It does not
 * apply to intervals, or to expressions whose hour is a wildcard or a step: these continue in
 * elapsed time.
 */
export type DstGapPolicy =
  /** It is moved by the length of the gap. */
  | 'SHIFT_FORWARD'
  /** The occurrence is SKIPPED with the reason DST_GAP. */
  | 'SKIP'

/**
 * Which instant is used for a local time that occurs twice because the clocks went back. The
 * exceptions of DstGapPolicy apply here too.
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
  /** The run moves to the last day of that month. Several days that move there give one run. */
  | 'LAST_DAY'

/** Which of the missed occurrences run. */
export type CatchupMode =
  /** No missed occurrence runs. */
  | 'SKIP'
  /** Only the newest runs. Its `missedCount` and `firstMissedTime` describe the others. */
  | 'ONCE'
  /**
   * All missed occurrences run in order, within the window and the maximum. They wait for each
   * other unless the overlap policy is ALLOW_ALL.
   */
  | 'ALL'

/** What a callback is for. */
export type ScheduleCallbackEvent =
  /** The schedule's runs failed several times in a row. */
  | 'CONSECUTIVE_FAILURES'
  /** The schedule's run succeeded after CONSECUTIVE_FAILURES was sent. */
  | 'RECOVERY'

/** What happens at an occurrence while `maxConcurrentRuns` runs have not finished. */
export type OverlapPolicy =
  /**
   * The occurrence is SKIPPED. If only redriven or backfilled runs are in its way, the newest one
   * waits for them.
   */
  | 'SKIP'
  /** One occurrence waits, the newest; others are SKIPPED. */
  | 'BUFFER_ONE'
  /** All wait, up to `bufferLimit`; others are SKIPPED with the reason BUFFER_FULL. */
  | 'BUFFER_ALL'
  /**
   * The oldest run is asked to end, and gets no further attempt: a webhook's connection is closed,
   * and a worker is notified. The occurrence starts when that run has finished.
   */
  | 'CANCEL_OTHER'
  /** The oldest run is ended at once, its lease revoked, and the occurrence starts. */
  | 'TERMINATE_OTHER'
  /** The occurrence starts alongside the unfinished runs. */
  | 'ALLOW_ALL'

/** What happens when the dead letters are full. */
export type DeadLetterOverflow =
  /** The oldest is dropped, counted, and reported as an event. */
  | 'DROP_OLDEST'
  /** The queue is paused, with a reason that explains why. */
  | 'STOP_DISPATCH'

/**
 * The lifecycle state of a task: PENDING ──clock──▶ READY ──grant──▶ CLAIMED ──start──▶ RUNNING
 * ──▶ COMPLETED ▲ ▲ │ │ │ └──lease lost──────┴──────────────────┤ └───────────── RETRYING (has
 * next_attempt_time) ◀───────┤ └─▶ FAILED COMPLETED, FAILED, CANCELLED, EXPIRED and SKIPPED are
 * terminal. They never change, except that a FAILED task can be redriven.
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
  /**
   * An attempt has failed or snoozed, and the next one is scheduled. RetryingKind tells the cases
   * apart.
   */
  | 'RETRYING'
  /** Terminal: an attempt succeeded. */
  | 'COMPLETED'
  /**
   * Terminal: no further attempt is left or allowed. It is among its queue's dead letters and can
   * be redriven.
   */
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
  /** A regular occurrence of a schedule. */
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
  /**
   * The outcome was lost and the task may run at most once, or its handler outlasted the default
   * timeout by a day.
   */
  | 'OUTCOME_UNKNOWN'
  /** Too many of the tasks that it waited for did not succeed. */
  | 'DEPENDENCY_FAILED'
  /** The tasks that it waited for had not finished by its deadline. */
  | 'WAIT_TIMEOUT'

/** Why an occurrence did not run. */
export type SkipReason =
  /**
   * The previous run had not finished, and the overlap policy is SKIP. Or a task that is older than
   * the schedule has the run's id.
   */
  | 'OVERLAP'
  /** The schedule, its queue or its namespace was paused. */
  | 'PAUSED'
  /** Missed longer ago than the catch-up window. */
  | 'CATCHUP_WINDOW'
  /** Missed, and `maxCatchupRuns` newer ones had been missed too. */
  | 'CATCHUP_LIMIT'
  /**
   * It was missed, and the catch-up mode is SKIP, or is ONCE and a newer occurrence ran instead.
   */
  | 'CATCHUP_POLICY'
  /** The buffer of the overlap policy was full. */
  | 'BUFFER_FULL'
  /** The time is excluded by the schedule or by a calendar. */
  | 'CALENDAR'
  /** The local time did not exist that day. */
  | 'DST_GAP'
  /** A quota of the namespace was exhausted. */
  | 'QUOTA'
  /** The schedule had ended: end time, runs used up, or deleted. */
  | 'SCHEDULE_ENDED'

/** What a RETRYING task waits for. */
export type RetryingKind =
  /** It waits for a retry after a failure. All other kinds are `snoozed`. */
  | 'BACKOFF'
  /** Its handler or receiver has postponed it. */
  | 'SNOOZED'
  /** It is a job that sleeps in a step, and waits for no call or signal. */
  | 'SLEEPING'
  /** It is a job that waits in a step for a signal, or for a job that it has called. */
  | 'WAITING'

/** The lifecycle state of a schedule. */
export type ScheduleState =
  /** Creates tasks. */
  | 'ACTIVE'
  /**
   * Creates no tasks until it is resumed. Each occurrence meanwhile is SKIPPED with the reason
   * PAUSED.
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

/** Whose problems a rule watches. */
export type ProblemScope =
  /** Those that a viewer of the rule's namespace sees. */
  | 'NAMESPACE'
  /** Also those of the cluster's nodes and backups. */
  | 'CLUSTER'
  /** Also those of all other namespaces. */
  | 'ALL'

/** How a webhook is signed. */
export type SigningAlgorithm =
  /** `v1`: HMAC-SHA256 with a shared secret of 24 to 64 bytes. */
  | 'HMAC_SHA256'
  /** `v1a`: Ed25519; the receiver needs only the public key. */
  | 'ED25519'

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
  /**
   * The outcome was lost with the executor and the task may run at most once, or a handler was
   * still running a day after the default timeout (FAILED).
   */
  | 'OUTCOME_UNKNOWN'
  /** A caller cancelled it (CANCELLED). */
  | 'CANCELLED_BY_REQUEST'
  /**
   * A later occurrence took its place, by the overlap policy, or it was to run the failure handler
   * of a job that has since been redriven or has succeeded (CANCELLED).
   */
  | 'REPLACED'
  /** The start deadline passed (EXPIRED). */
  | 'START_DEADLINE'
  /** The occurrence was skipped (SKIPPED). */
  | 'SKIPPED'
  /** The lease was lost too often (FAILED). */
  | 'LEASE_LOST'
  /** Its schedule was deleted with its tasks (CANCELLED). */
  | 'SCHEDULE_DELETED'
  /** Too many of the tasks that it waited for did not succeed (FAILED). */
  | 'DEPENDENCY_FAILED'
  /** The tasks that it waited for had not finished by its deadline (FAILED). */
  | 'WAIT_TIMEOUT'
  /** Its parent or another ancestor was cancelled (CANCELLED). */
  | 'PARENT_CANCELLED'

/** What a READY task waits for. */
export type BlockReason =
  /** The queue is paused. */
  | 'QUEUE_PAUSED'
  /** The task's concurrency key is paused. */
  | 'KEY_PAUSED'
  /** The queue's rate limit. */
  | 'QUEUE_RATE'
  /** The queue's concurrency limit. */
  | 'QUEUE_CONCURRENCY'
  /** The rate limit of the task's concurrency key. */
  | 'KEY_RATE'
  /** The concurrency limit of the task's concurrency key. */
  | 'KEY_CONCURRENCY'
  /** An earlier task with the same ordering key. */
  | 'ORDERING'
  /** No worker that accepts this task has a free slot. */
  | 'NO_WORKER'
  /** The circuit breaker of the target's host is open; only probes are sent. */
  | 'CIRCUIT_OPEN'
  /** The executors have no free slots. */
  | 'CAPACITY'
  /** The overlap policy buffers it. */
  | 'OVERLAP'
  /** The namespace is paused, or a quota of its attempts is used up. */
  | 'NAMESPACE'
  /** The target's host signalled overload. */
  | 'HOST_THROTTLED'
  /** The target's host already has as many attempts in flight as it can handle. */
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
   * The task is AT_MOST_ONCE and was just changed. It waits up to 10 seconds for the continuous
   * backup to record that change.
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
  /**
   * The attempt could not be sent, because there was no connection or the address is not allowed.
   */
  | 'UNDELIVERABLE'
  /** Cancelled while it ran. */
  | 'CANCELLED'
  /** The worker postponed it; this does not count as an attempt. */
  | 'SNOOZED'
  /** The executor gave it back before it started; this does not count as an attempt. */
  | 'RELEASED'

/** The severity of a log line. */
export type LogLevel =
  /** Details for debugging. */
  | 'DEBUG'
  /** Normal operation. */
  | 'INFO'
  /** Something unexpected happened, but the work continues. */
  | 'WARNING'
  /** Something failed. */
  | 'ERROR'

/** What a step does. */
export type StepKind =
  /** The worker runs a function. */
  | 'RUN'
  /** The job waits for a time. */
  | 'SLEEP'
  /** The job creates an independent task. */
  | 'ENQUEUE'
  /** The job creates a child, and waits for its result. */
  | 'CALL'
  /**
   * The job waits for a value from SignalTask. In an assignment, a wait that has timed out is
   * COMPLETED without a result.
   */
  | 'SIGNAL'

/** How far a step has come. */
export type StepState =
  /** The sleep, the call or the wait for a signal has not ended. */
  | 'WAITING'
  /** The function has failed, and the task's next attempt runs it again. */
  | 'RETRYING'
  /** The step has succeeded, and never runs again. */
  | 'COMPLETED'
  /** The step has failed for good. The handler gets its error, and may catch it. */
  | 'FAILED'
  /**
   * The function is running, as its worker reports within a few seconds. Only GetTaskSteps has this
   * state and the later ones.
   */
  | 'RUNNING'
  /**
   * The function was running when the last attempt timed out, or no signal has arrived in time.
   */
  | 'TIMED_OUT'
  /**
   * The function was running when the last attempt lost its worker, or was stopped for another
   * reason.
   */
  | 'INTERRUPTED'
  /** The signal has arrived, and the job has not begun to wait for it. */
  | 'EARLY'

/** The state of a queue. */
export type QueueState =
  /** Tasks start. */
  | 'RUNNING'
  /** No task starts; tasks are accepted and wait. Attempts in flight continue. */
  | 'PAUSED'
  /**
   * New tasks are refused, and existing ones run. A queue that is being deleted is also in this
   * state.
   */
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
  /** See LowDisksCondition. */
  | 'LOW_DISKS'
  /** See FailingBackupsCondition. */
  | 'FAILING_BACKUPS'
  /** See ProblemsCondition. */
  | 'PROBLEMS'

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
  /** UncancelTasks. */
  | 'UNCANCEL_TASKS'
  /** BulkRerunTasks. */
  | 'RERUN_TASKS'
  /** BulkUpdateTaskPolicy. */
  | 'UPDATE_TASK_POLICY'
  /** RewindClocks. */
  | 'REWIND_CLOCKS'

/** The state of an operation. */
export type OperationState =
  /** Not begun. */
  | 'PENDING'
  /** In progress. */
  | 'RUNNING'
  /** The operation has finished. Individual resources may have failed. */
  | 'SUCCEEDED'
  /** The operation was abandoned, and `error` says why. Its changes so far are not undone. */
  | 'FAILED'
  /** The operation was cancelled. Its changes so far are not undone. */
  | 'CANCELLED'

/** The state of a receiver, in order of increasing severity. */
export type ReceiverState =
  /** No attempt within the window. */
  | 'IDLE'
  /** None of the other states applies. */
  | 'OK'
  /** At least half of the attempts failed, including the last one. */
  | 'FAILING'
  /** At least one of its URLs is disabled. */
  | 'DISABLED'
  /** It signalled overload, and gets fewer attempts. */
  | 'THROTTLED'
  /** It does not answer, and gets only probes. */
  | 'CIRCUIT_OPEN'

/** The kinds of problems. Each says what its count is. */
export type ProblemKind =
  /**
   * Part of the cluster could not be read, so there may be problems that are not listed. It counts
   * the shards.
   */
  | 'UNCHECKED'
  /**
   * A node is down, or the cluster's status has another warning. Only viewers of the whole cluster
   * see this. It counts the nodes.
   */
  | 'CLUSTER_DEGRADED'
  /** The cluster is paused. It has no count. */
  | 'CLUSTER_PAUSED'
  /** The namespace is paused. It counts the due tasks. */
  | 'NAMESPACE_PAUSED'
  /** A paused queue has due tasks, or will have within 24 hours. It counts these tasks. */
  | 'QUEUE_PAUSED'
  /** A queue holds dead letters. It counts the dead letters. */
  | 'DEAD_LETTERS'
  /**
   * Tasks of a queue, or runs of a schedule, missed their start deadline in the last 24 hours. It
   * counts these tasks or runs.
   */
  | 'EXPIRED'
  /**
   * Runs were skipped in the last 24 hours because of overlap, downtime or a quota. It counts the
   * skipped runs.
   */
  | 'SKIPPED'
  /**
   * The last run of a schedule failed. It counts the failed runs in a row or, if it covers several
   * schedules, the schedules.
   */
  | 'SCHEDULE_FAILING'
  /** A schedule has paused itself after failed runs. It counts the schedules. */
  | 'SCHEDULE_PAUSED'
  /**
   * A host or broker does not answer, fails most attempts or asks for fewer. It counts the tasks
   * that wait for the receiver.
   */
  | 'RECEIVER_DOWN'
  /** URLs of a host are disabled. It counts the URLs. */
  | 'TARGET_DISABLED'
  /**
   * Most attempts of a queue fail. It counts the tasks that wait for a retry, or the failed
   * attempts of the last minute.
   */
  | 'ATTEMPTS_FAILING'
  /** Due tasks of a queue need a handler that no connected worker has. It counts these tasks. */
  | 'NO_WORKER'
  /**
   * Handlers of a worker keep running after their attempts have ended, and occupy its slots. It
   * counts these handlers.
   */
  | 'WORKER_STUCK'
  /**
   * A task has been due for longer than its queue's `overdueAfter`, or else a minute. It counts the
   * due tasks.
   */
  | 'LATE'
  /** The forecast shows that tasks will start late within 24 hours. It counts these tasks. */
  | 'FORECAST_LATE'
  /** A notification rule cannot send its messages. It has no count. */
  | 'RULE_BROKEN'
  /**
   * An application's declaration has waited for 15 minutes, or its workers have run that long
   * without one. It counts the waiting changes, or those workers.
   */
  | 'DEPLOY_WAITING'
  /**
   * The workers of a queue give tasks back, because they cannot read their input whole. It counts
   * these tasks.
   */
  | 'UNREADABLE'
  /** The dates of a calendar in use end within six weeks, or have ended. It has no count. */
  | 'CALENDAR_ENDING'
  /**
   * Handlers of a queue keep running after their timeout, or one has succeeded after it in the last
   * 24 hours. It counts the handlers that are still running, and at least 1.
   */
  | 'OVERRUN'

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
