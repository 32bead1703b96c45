// The options of jobs, and the field of a task or a schedule that each one sets.
// Generated from proto/job-options.ts by `npm run generate`; do not edit.

import {
  checkCallbackInput,
  checkDedupeInput,
  checkFairnessInput,
  checkJitterInput,
  checkRetryRule,
  checkTraceContextInput,
} from '../generated/checks.ts'
import type { Catchup, RetryInput, ScheduleSettings, TaskInput } from '../generated/types.ts'
import { elsewhere, flag, listOf, number, text, textOr, texts, whole } from '../shape.ts'
import type { Duration } from './durations.ts'
import * as codecs from './option-codecs.ts'

/** How a job is retried: after the waits listed in `after`, or with a growing backoff. */
export interface JobRetry {
  /**
   * Total attempts, INCLUDING THE FIRST. 0: inherited, by default no limit but `maxAge`. 1: no
   * retry. At most 1000. -1: no limit; `maxAge` then has to be set.
   */
  readonly attempts?: RetryInput['maxAttempts'] | undefined
  /**
   * No retry is planned for later than this after the due time; or after the first attempt, if that
   * was held back for more than a tenth of it; or after the time that a worker or a receiver
   * postponed the task to. Unset: inherited; by default no limit where `attempts` is set, otherwise
   * 3 days, or for a run of a schedule that holds up later ones until the next one is due, but at
   * least 10 minutes. 1 second to 366 days.
   */
  readonly maxAge?: Duration | undefined
  /**
   * Wait before the second attempt. Unset: inherited, by default 1 second. 100 ms to 24 hours.
   */
  readonly minBackoff?: Duration | undefined
  /**
   * Upper bound of the wait. Unset: inherited, by default 10 minutes, or 1 hour where `attempts` is
   * set. `minBackoff` to 7 days.
   */
  readonly maxBackoff?: Duration | undefined
  /**
   * Each wait is the one before times this. 0: inherited, by default 2. 1.0 to 10.0; 1.0 is a
   * constant wait. Kept in hundredths.
   */
  readonly backoffMultiplier?: RetryInput['backoffMultiplier'] | undefined
  /**
   * Part of the wait that is random: 0.2 means 80 % to 100 % of it. Unset: inherited, by default
   * 0.2. 0 to 1, kept in hundredths.
   */
  readonly jitter?: RetryInput['jitter'] | undefined
  /** Ignores `Retry-After` and `task-snooze-until` in the response. Default false. */
  readonly ignoreRetryAfter?: RetryInput['ignoreRetryAfter'] | undefined
  /**
   * Upper bound of a wait that the response asks for. Unset: inherited, by default 1 hour. At most
   * 7 days. Where it is set it also bounds for how long a response may postpone the task
   * (`task-snooze-until`). Like the option before, it guards against receivers, which may be
   * somebody else's: a worker's own `retryAfter` is always obeyed.
   */
  readonly maxRetryAfter?: Duration | undefined
  /**
   * Looked at in order, before the default rules; the first that matches decides. At most 32.
   * Default rules: 2xx success; 410 DISABLE_TARGET; 400, 406, 411 to 417, 422, 426, 428, 431 and
   * 451 FAIL, since the same request would be refused again; all else RETRY, of these 429, 502, 503
   * and 504 also THROTTLE.
   */
  readonly rules?: RetryInput['rules'] | undefined
  /**
   * The wait before each retry, instead of a backoff that grows: at most 32, each 100 ms to 366
   * days. Unless they are set beside it, `attempts` is one more than the waits, and there is no
   * `maxAge` and no `jitter`. With more attempts the last wait repeats. Not with `minBackoff`,
   * `maxBackoff` or `backoffMultiplier`. An update that sets the waits unsets those of these six
   * that it does not name; one that sets a backoff removes the waits. Empty: inherited, unless a
   * backoff is set.
   */
  readonly after?: readonly Duration[] | undefined
}

export const retryOptions: codecs.OptionTable<JobRetry, RetryInput> = {
  attempts: { field: 'maxAttempts', codec: codecs.unchanged(whole) },
  maxAge: { field: 'maxAgeMs', codec: codecs.duration },
  minBackoff: { field: 'minBackoffMs', codec: codecs.duration },
  maxBackoff: { field: 'maxBackoffMs', codec: codecs.duration },
  backoffMultiplier: { field: 'backoffMultiplier', codec: codecs.unchanged(number) },
  jitter: { field: 'jitter', codec: codecs.unchanged(number) },
  ignoreRetryAfter: { field: 'ignoreRetryAfter', codec: codecs.unchanged(flag) },
  maxRetryAfter: { field: 'maxRetryAfterMs', codec: codecs.duration },
  rules: { field: 'rules', codec: codecs.unchanged(listOf(checkRetryRule)) },
  after: { field: 'waitsMs', codec: codecs.durations },
}

/** Which missed runs of a schedule are made up for. */
export interface JobCatchup {
  /** Which of them run. Default ONCE. */
  readonly mode?: 'skip' | 'once' | 'all' | undefined
  /**
   * Missed longer ago than this: SKIPPED. Unset: 1 day, or until the next time where that is
   * longer, so that a monthly run survives an outage of two days; 1 day itself means the same. 10
   * seconds to 366 days.
   */
  readonly window?: Duration | undefined
  /** With ALL: at most this many, the newest. 0: 100. At most 10,000. */
  readonly maxRuns?: Catchup['maxRuns'] | undefined
  /** Later than this is missed; up to it is only late. Unset: 60 seconds. 1 second to 1 hour. */
  readonly grace?: Duration | undefined
}

export const catchupOptions: codecs.OptionTable<JobCatchup, Catchup> = {
  mode: { field: 'mode', codec: codecs.choice('skip', 'once', 'all') },
  window: { field: 'windowMs', codec: codecs.duration },
  maxRuns: { field: 'maxRuns', codec: codecs.unchanged(whole) },
  grace: { field: 'graceMs', codec: codecs.duration },
}

/** The options that a job sets for all its tasks, and that one call can override. */
export interface TaskOptions {
  /**
   * The queue of the task, by default "default". If only a call names a queue, add it to the
   * application's queues, so that its workers poll it.
   */
  readonly queue?: TaskInput['queue'] | undefined
  /**
   * 0 to 9; 9 IS THE MOST URGENT. Default 0. Among READY tasks of a queue; waiting raises it
   * slowly, so that nothing starves.
   */
  readonly priority?: TaskInput['priority'] | undefined
  /** Labels for filtering. The labels of a call are added to the job's. */
  readonly labels?: TaskInput['labels'] | undefined
  /**
   * Kept with the task, given to workers, not searchable. At most 64; keys at most 63 characters,
   * values at most 4096, 16 KiB in all. Not in BASIC.
   */
  readonly metadata?: TaskInput['metadata'] | undefined
  /** How failed attempts are retried. The queue's policy supplies whatever is not set. */
  readonly retry?: JobRetry | undefined
  /** A job expires if it has not started this long after it was due. */
  readonly startDeadline?: Duration | undefined
  /** The time limit of each attempt. The default is the queue's, or else 30 seconds. */
  readonly timeout?: Duration | undefined
  /** If true, an attempt whose outcome is unknown, as after a crash, is not repeated. */
  readonly atMostOnce?: boolean | undefined
  /** At most 8. */
  readonly callbacks?: TaskInput['callbacks'] | undefined
  /** Jobs with the same key share the key limit of their queue. */
  readonly concurrencyKey?: TaskInput['concurrencyKey'] | undefined
  /** Unset: the concurrency key is also the fairness key, with weight 1. */
  readonly fairness?: TaskInput['fairness'] | undefined
}

export const taskOptions: codecs.OptionTable<TaskOptions, TaskInput> = {
  queue: { field: 'queue', codec: codecs.unchanged(text) },
  priority: { field: 'priority', codec: codecs.unchanged(whole) },
  labels: { field: 'labels', codec: codecs.unchanged(texts) },
  metadata: { field: 'metadata', codec: codecs.unchanged(texts) },
  retry: { field: 'retry', codec: codecs.retry(retryOptions) },
  startDeadline: { field: 'startDeadlineMs', codec: codecs.duration },
  timeout: { field: 'attemptTimeoutMs', codec: codecs.duration },
  atMostOnce: { field: 'deliveryGuarantee', codec: codecs.atMostOnce },
  callbacks: { field: 'callbacks', codec: codecs.unchanged(listOf(checkCallbackInput)) },
  concurrencyKey: { field: 'concurrencyKey', codec: codecs.unchanged(text) },
  fairness: { field: 'fairness', codec: codecs.unchanged(checkFairnessInput) },
}

/** The options that only a call can set. */
export interface CallOnlyOptions {
  /** An id of your own, such as "trial-42". By default a new id is generated. */
  readonly id?: TaskInput['taskId'] | undefined
  /** The time at which the job is due. The default is now. */
  readonly at?: TaskInput['at'] | undefined
  /** How long from now the job is due. Give either a delay or a time. */
  readonly in?: Duration | undefined
  /**
   * Unset: `taskId` alone makes the task unique. The key stays that of the queue the task was
   * created in.
   */
  readonly dedupe?: TaskInput['dedupe'] | undefined
  /**
   * Unset: the queue's. The offset in the window is chosen on create; `nextAttemptTime` shows it.
   */
  readonly jitter?: TaskInput['jitter'] | undefined
  /**
   * How long the record stays after its end. Unset: the queue's. 1 minute to 366 days: a request
   * that is repeated after a lost response has to find the record of the first.
   */
  readonly retention?: Duration | undefined
  /**
   * Tasks with the same ordering key in a queue run one after the other, in the order of `at`, then
   * of creation; one that retries holds up the rest, one that has ended does not. At most 128
   * bytes. Empty: no order. With an ordering key `taskId` has to be empty (the server's id then
   * routes to the key's shard), there is no jitter, and the queue can not be changed.
   */
  readonly orderingKey?: TaskInput['orderingKey'] | undefined
  /** What its attempts continue. Default: OpenTelemetry's active span. */
  readonly traceContext?: TaskInput['traceContext'] | undefined
  /** What happens if the id is taken. By default the call fails. */
  readonly ifExists?: 'fail' | 'keep' | 'replace' | undefined
}

export const callOnlyOptions: codecs.OptionTable<CallOnlyOptions, TaskInput> = {
  id: { field: 'taskId', codec: codecs.unchanged(text) },
  at: { field: 'at', codec: codecs.unchanged(elsewhere) },
  in: { field: 'delayMs', codec: codecs.duration },
  dedupe: { field: 'dedupe', codec: codecs.unchanged(checkDedupeInput) },
  jitter: { field: 'jitter', codec: codecs.unchanged(checkJitterInput) },
  retention: { field: 'retentionMs', codec: codecs.duration },
  orderingKey: { field: 'orderingKey', codec: codecs.unchanged(text) },
  traceContext: { field: 'traceContext', codec: codecs.unchanged(checkTraceContextInput) },
  ifExists: { field: 'ifExists', codec: codecs.choice('fail', 'keep', 'replace') },
}

/** The options of a job's schedule. */
export interface ScheduleOptions {
  /** One or more cron expressions, such as "0 3 * * *". */
  readonly cron?: ScheduleSettings['cron'] | undefined
  /** The fixed interval between runs. */
  readonly every?: Duration | undefined
  /** An RFC 5545 recurrence rule, such as "FREQ=MONTHLY;BYDAY=-1FR". */
  readonly rrule?: string | undefined
  /** First possible time. Unset: the creation. */
  readonly startTime?: ScheduleSettings['startTime'] | undefined
  /** Last possible time, included. Unset: no end. */
  readonly endTime?: ScheduleSettings['endTime'] | undefined
  /**
   * IANA name for cron, rules, calendars and intervals of whole days. Empty: `UTC`. What is not
   * known is refused.
   */
  readonly timeZone?: ScheduleSettings['timeZone'] | undefined
  /** For local times that do not exist. Default SHIFT_FORWARD. */
  readonly dstGapPolicy?: 'shift-forward' | 'skip' | undefined
  /** For local times that exist twice. Default FIRST. */
  readonly dstOverlapPolicy?: 'first' | 'last' | 'both' | undefined
  /** What happens if the previous run has not ended. By default the new run is skipped. */
  readonly overlap?:
    | 'skip'
    | 'buffer-one'
    | 'buffer-all'
    | 'cancel-other'
    | 'terminate-other'
    | 'allow-all'
    | undefined
  /** Runs at the same time; the overlap policy holds from this many on. 0: 1. At most 1000. */
  readonly maxConcurrentRuns?: ScheduleSettings['maxConcurrentRuns'] | undefined
  /** Occurrences that BUFFER_ALL keeps waiting. 0: 1000. At most 10,000. */
  readonly bufferLimit?: ScheduleSettings['bufferLimit'] | undefined
  /** What happens to runs that were missed while the cluster was down. */
  readonly catchup?: JobCatchup['mode'] | JobCatchup | undefined
}

export const scheduleOptions: codecs.OptionTable<ScheduleOptions, ScheduleSettings> = {
  cron: { field: 'cron', codec: codecs.unchanged(textOr(listOf(text))) },
  every: { field: 'intervals', codec: codecs.interval },
  rrule: { field: 'rrules', codec: codecs.unchanged(text) },
  startTime: { field: 'startTime', codec: codecs.unchanged(elsewhere) },
  endTime: { field: 'endTime', codec: codecs.unchanged(elsewhere) },
  timeZone: { field: 'timeZone', codec: codecs.unchanged(text) },
  dstGapPolicy: { field: 'dstGapPolicy', codec: codecs.choice('shift-forward', 'skip') },
  dstOverlapPolicy: { field: 'dstOverlapPolicy', codec: codecs.choice('first', 'last', 'both') },
  overlap: {
    field: 'overlap',
    codec: codecs.choice(
      'skip',
      'buffer-one',
      'buffer-all',
      'cancel-other',
      'terminate-other',
      'allow-all',
    ),
  },
  maxConcurrentRuns: { field: 'maxConcurrentRuns', codec: codecs.unchanged(whole) },
  bufferLimit: { field: 'bufferLimit', codec: codecs.unchanged(whole) },
  catchup: { field: 'catchup', codec: codecs.catchup(catchupOptions) },
}
