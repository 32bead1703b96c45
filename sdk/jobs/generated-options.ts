// The options of jobs, and the field of a task or a schedule that each one sets.
// Generated from proto/job-options.ts by `npm run generate`; do not edit.

import {
  checkCalendarUse,
  checkCallbackInput,
  checkDedupeInput,
  checkFairnessInput,
  checkJitterInput,
  checkRetryRule,
  checkTraceContextInput,
} from '../generated/checks.ts'
import type { Catchup, RetryInput, ScheduleSettings, TaskInput } from '../generated/types.ts'
import { elsewhere, flag, listOf, number, text, textOr, texts, whole } from '../base/shape.ts'
import { attemptCount, catchupRuns, concurrentRuns } from '../base/zero-limits.ts'
import type { Duration } from './durations.ts'
import type { JobStyle } from './job-style.ts'
import * as codecs from './option-codecs.ts'

/** How a job is retried: after the waits listed in `after`, or with a growing backoff. */
export interface JobRetry {
  /**
   * The total number of attempts, including the first, so 1 means no retry. At most 1000. By
   * default only `maxAge` limits the attempts. -1 means no limit, and requires `maxAge`.
   */
  readonly attempts?: number | undefined
  /**
   * How long the task is retried, from 1 second to 366 days. The period normally starts at the due
   * time. If the first attempt is late by more than a tenth of `maxAge`, the period starts at that
   * attempt. If a worker or receiver postpones the task, the period restarts at the new time. If
   * unset, the value comes from the queue or namespace. The default is no limit if `attempts` is
   * set, and otherwise 3 days. A schedule's run has another default if the overlap policy makes
   * later runs wait for it or skips them: the run is retried until the next run is due, but for at
   * least 10 minutes.
   */
  readonly maxAge?: Duration | undefined
  /**
   * The wait before the second attempt. If unset, it is inherited, and is by default 1 second. The
   * range is 100 ms to 24 hours.
   */
  readonly minBackoff?: Duration | undefined
  /**
   * The longest wait between attempts, from `minBackoff` to 7 days. If unset, it is inherited, and
   * is by default 10 minutes, or 1 hour if `attempts` is set.
   */
  readonly maxBackoff?: Duration | undefined
  /**
   * The factor by which each wait grows, from 1.0 (a constant wait) to 10.0. It is stored with two
   * decimal places. If 0, it is inherited, and is by default 2.
   */
  readonly backoffMultiplier?: RetryInput['backoffMultiplier'] | undefined
  /**
   * How far each wait varies at random, from 0 to 1. With 0.2, the task waits 80 % to 120 % of the
   * computed time. It is stored with two decimal places. If unset, it is inherited, and is by
   * default 0.2.
   */
  readonly jitter?: RetryInput['jitter'] | undefined
  /** If true, ignores `Retry-After` and `task-snooze-until` in the response. */
  readonly ignoreRetryAfter?: RetryInput['ignoreRetryAfter'] | undefined
  /**
   * The longest wait that a response may ask for, at most 7 days. If unset, it is inherited, and is
   * by default 1 hour. If set, it also limits how long a response may postpone the task with
   * `task-snooze-until`. Like `ignoreRetryAfter`, it protects against receivers that you do not
   * control. A worker's own `retryAfter` is always obeyed.
   */
  readonly maxRetryAfter?: Duration | undefined
  /**
   * Up to 32 rules that are tried in order before the default rules. The first match decides. By
   * default, 2xx succeeds and 410 is DISABLE_TARGET. 400, 406, 411 to 417, 422, 426, 428, 431 and
   * 451 are FAIL, since the same request would be refused again. 429, 502, 503 and 504 are
   * THROTTLE, and everything else is RETRY.
   */
  readonly rules?: JobStyle<RetryInput['rules']> | undefined
  /**
   * An explicit wait before each retry, instead of a growing backoff: at most 32 waits, each 100 ms
   * to 366 days. Unless the same policy sets them, `attempts` is the number of waits plus one, and
   * there is no `maxAge` and no `jitter`. If there are more attempts, the last wait repeats. It
   * cannot be combined with `minBackoff`, `maxBackoff` or `backoffMultiplier`. An update that sets
   * the waits clears each of these six fields that it does not name, and an update that sets a
   * backoff removes the waits. If empty, the waits are inherited, unless a backoff is set.
   */
  readonly after?: readonly Duration[] | undefined
}

export const retryOptions: codecs.OptionTable<JobRetry, RetryInput> = {
  attempts: { field: 'maxAttempts', codec: codecs.unchanged(attemptCount) },
  maxAge: { field: 'maxAgeMs', codec: codecs.duration },
  minBackoff: { field: 'minBackoffMs', codec: codecs.duration },
  maxBackoff: { field: 'maxBackoffMs', codec: codecs.duration },
  backoffMultiplier: { field: 'backoffMultiplier', codec: codecs.unchanged(number) },
  jitter: { field: 'jitter', codec: codecs.unchanged(number) },
  ignoreRetryAfter: { field: 'ignoreRetryAfter', codec: codecs.unchanged(flag) },
  maxRetryAfter: { field: 'maxRetryAfterMs', codec: codecs.duration },
  rules: { field: 'rules', codec: codecs.nested(listOf(checkRetryRule)) },
  after: { field: 'waitsMs', codec: codecs.durations },
}

/** Which missed runs of a schedule are made up for. */
export interface JobCatchup {
  /** Which of the missed occurrences run. The default is ONCE. */
  readonly mode?: 'skip' | 'once' | 'all' | undefined
  /**
   * Occurrences that were missed longer ago than this are SKIPPED. It can be 10 seconds to 366
   * days. With the mode ALL, the default is an hour less, and a window at least that long ends at
   * the runs' start deadline plus jitter. Otherwise the default is 1 day. A window of exactly 1 day
   * extends to the next occurrence if that is later, so a monthly run survives an outage of two
   * days.
   */
  readonly window?: Duration | undefined
  /**
   * With the mode ALL, the maximum number of missed occurrences that run. The newest are chosen.
   * The default is 10,000, which is also the limit.
   */
  readonly maxRuns?: Catchup['maxRuns'] | undefined
  /**
   * An occurrence that is later than this counts as missed. Otherwise it simply runs late. The
   * default is 60 seconds. The range is 1 second to 1 hour.
   */
  readonly grace?: Duration | undefined
}

export const catchupOptions: codecs.OptionTable<JobCatchup, Catchup> = {
  mode: { field: 'mode', codec: codecs.choice('skip', 'once', 'all') },
  window: { field: 'windowMs', codec: codecs.duration },
  maxRuns: { field: 'maxRuns', codec: codecs.unchanged(catchupRuns) },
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
   * The priority among the READY tasks of a queue, from 0 (the default) to 9, which is the most
   * urgent. It rises slowly while the task waits, so that no task starves.
   */
  readonly priority?: TaskInput['priority'] | undefined
  /** Labels for filtering. The labels of a call are added to the job's. */
  readonly labels?: TaskInput['labels'] | undefined
  /**
   * Data that is stored with the task and given to workers, but is not searchable. At most 64; keys
   * at most 63 characters, values at most 4096, 16 KiB in all. The BASIC view omits this.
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
  /** Up to 8 messages to send about the task's outcome. */
  readonly callbacks?: JobStyle<TaskInput['callbacks']> | undefined
  /** Jobs with the same key share the key limit of their queue. */
  readonly concurrencyKey?: TaskInput['concurrencyKey'] | undefined
  /**
   * The key and weight by which the task shares its queue's capacity with others. Unset means the
   * concurrency key is also the fairness key, with weight 1.
   */
  readonly fairness?: JobStyle<TaskInput['fairness']> | undefined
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
  callbacks: { field: 'callbacks', codec: codecs.nested(listOf(checkCallbackInput)) },
  concurrencyKey: { field: 'concurrencyKey', codec: codecs.unchanged(text) },
  fairness: { field: 'fairness', codec: codecs.nested(checkFairnessInput) },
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
   * Prevents a second task with the same key. If unset, only `taskId` makes the task unique. The
   * key stays in the queue in which the task was created, even if the task moves.
   */
  readonly dedupe?: JobStyle<TaskInput['dedupe']> | undefined
  /**
   * Delays the task by an offset within a window. The default is the queue's jitter. The offset is
   * chosen on creation, and `nextAttemptTime` includes it.
   */
  readonly jitter?: Duration | JobStyle<TaskInput['jitter']> | undefined
  /**
   * How long the task is kept after it has finished, from 1 minute to 366 days. The default is the
   * queue's retention. If nobody has set one, it is unset: a FAILED task then stays, and any other
   * is kept for 7 days. The minimum ensures that a request which is retried after a lost response
   * still finds the task.
   */
  readonly retention?: Duration | undefined
  /**
   * An optional key of at most 128 bytes. Tasks with the same ordering key in a queue run one at a
   * time, in the order of `at` and then of creation. A task that is being retried holds up the
   * later ones until it has ended. With an ordering key there is no jitter, and the queue cannot be
   * changed. `taskId` must be empty, because the server chooses an id that belongs to the key's
   * shard.
   */
  readonly orderingKey?: TaskInput['orderingKey'] | undefined
  /** What its attempts continue. Default: OpenTelemetry's active span. */
  readonly traceContext?: JobStyle<TaskInput['traceContext']> | undefined
  /** What happens if the id is taken. By default the call fails. */
  readonly ifExists?: 'fail' | 'keep' | 'replace' | undefined
}

export const callOnlyOptions: codecs.OptionTable<CallOnlyOptions, TaskInput> = {
  id: { field: 'taskId', codec: codecs.unchanged(text) },
  at: { field: 'at', codec: codecs.unchanged(elsewhere) },
  in: { field: 'delayMs', codec: codecs.duration },
  dedupe: { field: 'dedupe', codec: codecs.nested(checkDedupeInput) },
  jitter: { field: 'jitter', codec: codecs.jitter(checkJitterInput) },
  retention: { field: 'retentionMs', codec: codecs.duration },
  orderingKey: { field: 'orderingKey', codec: codecs.unchanged(text) },
  traceContext: { field: 'traceContext', codec: codecs.nested(checkTraceContextInput) },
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
  /** Calendars of the namespace that exclude, select or move days. At most 16. */
  readonly calendars?: JobStyle<ScheduleSettings['calendars']> | undefined
  /** The earliest possible time. The default is the time of creation. */
  readonly startTime?: ScheduleSettings['startTime'] | undefined
  /** The last possible time, included. By default there is no end. */
  readonly endTime?: ScheduleSettings['endTime'] | undefined
  /**
   * The IANA time zone for cron expressions, rules, calendars and intervals of whole days. The
   * default is `UTC`. An unknown name is refused.
   */
  readonly timeZone?: ScheduleSettings['timeZone'] | undefined
  /**
   * What happens to a local time that does not exist because the clocks go forward. The default is
   * SHIFT_FORWARD.
   */
  readonly dstGapPolicy?: 'shift-forward' | 'skip' | undefined
  /**
   * What happens to a local time that occurs twice because the clocks go back. The default is
   * FIRST.
   */
  readonly dstOverlapPolicy?: 'first' | 'last' | 'both' | undefined
  /**
   * What happens to a day in `cron` or `rrules` that some months lack, such as the 31st. The
   * default is SKIP, with a warning.
   */
  readonly shortMonths?: 'skip' | 'last-day' | undefined
  /** What happens if the previous run has not ended. By default the new run is skipped. */
  readonly overlap?:
    | 'skip'
    | 'buffer-one'
    | 'buffer-all'
    | 'cancel-other'
    | 'terminate-other'
    | 'allow-all'
    | undefined
  /**
   * How many runs may be unfinished at the same time before the overlap policy applies. The default
   * is 1. At most 1000.
   */
  readonly maxConcurrentRuns?: ScheduleSettings['maxConcurrentRuns'] | undefined
  /**
   * The maximum number of occurrences that BUFFER_ALL keeps waiting. The default is 1000. At most
   * 10,000.
   */
  readonly bufferLimit?: ScheduleSettings['bufferLimit'] | undefined
  /** What happens to runs that were missed while the cluster was down. */
  readonly catchup?: JobCatchup['mode'] | JobCatchup | undefined
}

export const scheduleOptions: codecs.OptionTable<ScheduleOptions, ScheduleSettings> = {
  cron: { field: 'cron', codec: codecs.unchanged(textOr(listOf(text))) },
  every: { field: 'intervals', codec: codecs.interval },
  rrule: { field: 'rrules', codec: codecs.unchanged(text) },
  calendars: { field: 'calendars', codec: codecs.nested(listOf(checkCalendarUse)) },
  startTime: { field: 'startTime', codec: codecs.unchanged(elsewhere) },
  endTime: { field: 'endTime', codec: codecs.unchanged(elsewhere) },
  timeZone: { field: 'timeZone', codec: codecs.unchanged(text) },
  dstGapPolicy: { field: 'dstGapPolicy', codec: codecs.choice('shift-forward', 'skip') },
  dstOverlapPolicy: { field: 'dstOverlapPolicy', codec: codecs.choice('first', 'last', 'both') },
  shortMonths: { field: 'shortMonths', codec: codecs.choice('skip', 'last-day') },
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
  maxConcurrentRuns: { field: 'maxConcurrentRuns', codec: codecs.unchanged(concurrentRuns) },
  bufferLimit: { field: 'bufferLimit', codec: codecs.unchanged(whole) },
  catchup: { field: 'catchup', codec: codecs.catchup(catchupOptions) },
}
