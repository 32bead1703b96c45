// One row for each field that a caller can set in a task, a schedule or one of resources.ts. A row
// holds only what the schema cannot say (field-row.ts), and a field without one is a compiler
// error. The options of schedctl and the forms of the dashboard follow the order of the rows.

import type { FieldTable } from './field-row.ts'
import { notificationRows } from './notification-fields.ts'
import { secretRows } from './secret-fields.ts'
import { settingsRows } from './settings-fields.ts'
import { description, etag, id, labels, namespace } from './standard-fields.ts'
import { targetRows } from './target-fields.ts'

const inRule = { byHand: '--retry-rule' }
const inCallback = { byHand: '--on-success and its like' }
const rare = { notOffered: 'few need it' }
const ofQueue = 'as in the queue'
const metadata = {
  flag: '--metadata <key=value>',
  help: 'metadata to store',
  label: 'Metadata',
  hint: 'order=4711',
} as const
const attemptTimeout = {
  flag: '--attempt-timeout <duration>',
  help: 'fail an attempt that takes longer than this',
  label: 'Timeout of an attempt',
  section: 'retries',
} as const
const startDeadline = {
  flag: '--start-deadline <duration>',
  help: 'expire the task if it has not started this long after it is due',
  label: 'Expire if not started within',
  section: 'retries',
} as const

// biome-ignore format: a row has a line for its option and one for its form
export const fieldRows: FieldTable = {
  Task: {
    namespace,
    taskId: { byHand: '--id' },
    ifExists: {
      isDetail: true, flag: '--if-exists <what>',
      help: 'if it exists already: fail (default), keep, replace',
      noForm: 'the form says that the id is taken, and its user decides',
    },
    target: {},
    payload: {
      flag: '--data <text>', help: 'payload: text, @file, or - for stdin', empty: 'always',
      label: 'Payload',
    },
    contentType: {
      flag: '--content-type <type>', help: 'content type of the payload', empty: 'in update',
      label: 'Content type', hint: 'detected', section: 'request',
    },
    scheduleTime: { byHand: '--at' },
    delay: { byHand: '--in' },
    queue: { flag: '--queue <queue>', help: 'queue of the task', label: 'Queue', hint: 'default' },
    concurrencyKey: {
      flag: '--concurrency-key <key>', empty: 'in update',
      help: 'tasks with one key share limits and pauses ("queue key")',
      label: 'Concurrency key', section: 'keys',
    },
    fairness: { whole: { example: 'tenant-1' }, section: 'keys' },
    priority: {
      flag: '--priority <0-9>', help: '9 is the most urgent', range: { min: 0, max: 9 },
      label: 'Priority', hint: '0 to 9; 9 is first', section: 'keys',
    },
    labels: { ...labels, section: 'keys' },
    metadata: { ...metadata, section: 'keys' },
    retryPolicy: { hint: ofQueue, section: 'retries' },
    attemptTimeout: { ...attemptTimeout, hint: ofQueue },
    startDeadline: { ...startDeadline, hint: ofQueue },
    deliveryGuarantee: {
      flag: '--at-most-once', sets: 'AT_MOST_ONCE',
      help: 'never retry an attempt that may have been delivered',
      label: 'Never repeat an attempt that may have arrived', section: 'retries',
    },
    jitter: { whole: { example: '30s' }, hint: ofQueue, section: 'retries' },
    retention: {
      flag: '--retention <duration>', help: 'how long to retain the task after it ends',
      label: 'Deleted after', hint: ofQueue, section: 'retention',
    },
    callbacks: inCallback,
    dedupe: { whole: { example: 'order-1' }, section: 'keys' },
    orderingKey: {
      flag: '--ordering-key <key>', help: 'tasks with the same key run one at a time, in order',
      label: 'Ordering key', section: 'keys',
    },
    traceContext: { notOffered: 'it continues the trace of a program, and clients set it' },
    etag,
  },
  Schedule: {
    namespace,
    scheduleId: { byHand: '--id' },
    spec: {},
    taskTemplate: {
      parts: {
        labels: {
          flag: '--task-label <key=value>',
          help: 'label for the tasks only; --label applies to both',
          label: 'Labels of its tasks only', section: 'about',
        },
        metadata: {
          flag: '--task-metadata <key=value>',
          help: "metadata for the tasks; --metadata is the schedule's",
          label: 'Metadata of its tasks', section: 'about',
        },
        callbacks: { notOffered: 'schedules have options only for their own callbacks' },
      },
    },
    description: { ...description, section: 'about' },
    labels: { ...labels, section: 'about' },
    metadata: { ...metadata, section: 'about' },
    overlapPolicy: {
      flag: '--overlap <policy>',
      help: 'if the previous run is unfinished: ' +
        'skip, buffer-one, buffer-all, cancel-other, terminate-other, allow-all',
      label: 'If the last run is not over', section: 'timing',
      choices: {
        SKIP: 'Skip the new run', BUFFER_ONE: 'Let the newest wait', BUFFER_ALL: 'Let all wait',
        CANCEL_OTHER: 'Ask the old run to end', TERMINATE_OTHER: 'End the old run at once',
        ALLOW_ALL: 'Run both',
      },
    },
    maxConcurrentRuns: {
      flag: '--max-concurrent <count>', help: 'concurrent runs allowed before --overlap applies',
      isLimit: true, label: 'Concurrent runs allowed', hint: '1', section: 'timing',
    },
    bufferLimit: {
      flag: '--buffer <count>', help: 'maximum occurrences that buffer-all keeps waiting',
      label: 'Runs that may wait', hint: '1000', section: 'timing',
    },
    catchup: { section: 'timing' },
    jitter: {
      section: 'timing',
      parts: {
        max: { help: 'delay each run by up to this duration', hint: '5m' },
        mode: {
          help: 'stable (default; the same delay every time) or random',
          choices: { STABLE: 'The same every time', RANDOM: 'New every time' },
        },
      },
    },
    maxRuns: {
      flag: '--max-runs <count>', help: 'end after this many runs, not counting manual ones',
      isLimit: true, label: 'End after this many runs', hint: 'never', section: 'about',
    },
    pausePolicy: { section: 'retries' },
    completion: { whole: { example: '7d' }, section: 'about' },
    retention: {
      hint: ofQueue, section: 'about',
      parts: {
        maxAge: { help: 'how long to retain its finished tasks', label: 'Runs are deleted after' },
      },
    },
    callbacks: inCallback,
    initialPauseReason: { byHand: '--paused' },
    etag,
  },
  Queue: {
    namespace,
    queueId: id,
    description,
    labels: { ...labels, section: 'about' },
    rateLimit: { hint: 'no limit', parts: { maxBurstSize: { hint: 'one second of starts' } } },
    defaultKeyLimit: {
      hint: 'no limit',
      parts: {
        maxDispatchesPerSecond: {
          flag: '--key-rate <per second>', help: 'default --rate of each concurrency key',
          label: 'Starts per second per key',
        },
        maxBurstSize: {
          flag: '--key-burst <count>', help: 'default --burst of each concurrency key',
          label: 'Burst per key', hint: 'one second of starts',
        },
        maxConcurrentDispatches: {
          flag: '--key-concurrency <count>', help: 'default --concurrency of each concurrency key',
          label: 'Tasks at a time per key',
        },
      },
    },
    maxTasks: {
      flag: '--max-tasks <count>', help: 'refuse new tasks while this many are waiting',
      label: 'Most waiting tasks', hint: "namespace's quota",
    },
    retryPolicy: { section: 'retries' },
    attemptTimeout,
    startDeadline: { ...startDeadline, hint: 'never' },
    jitter: { section: 'retries' },
    retention: { section: 'retention' },
    deadLetterPolicy: { section: 'retention' },
    overdueAfter: {
      flag: '--overdue-after <duration>', help: 'emit an event when a task is this late',
      label: 'Alert when late by', hint: 'never',
    },
    slowStart: {
      flag: '--slow-start <duration>', help: 'time to reach --rate after a pause (default: 10s)',
      label: 'Reach the rate within', hint: '10s', section: 'about',
    },
    priorityAging: {
      flag: '--priority-aging <duration>', help: 'wait that raises a priority by one (default: 1m)',
      label: 'Priority rises every', hint: '1m', section: 'about',
    },
    etag,
  },
  ...targetRows,
  ...settingsRows,
  ...notificationRows,
  ...secretRows,
  RetryPolicy: {
    maxAttempts: {
      flag: '--max-attempts <count>', range: { min: -1 }, isLimit: true,
      help: 'maximum attempts, including the first; -1: limited by --max-age only',
      label: 'Attempts at most', hint: 'no limit',
    },
    maxAge: {
      flag: '--max-age <duration>',
      help: 'stop retrying this long after the due time, or after a late first attempt',
      label: 'Give up after', hint: '3d',
    },
    minBackoff: {
      flag: '--min-backoff <duration>', help: 'delay after the first failed attempt',
      label: 'First backoff', hint: '1s',
    },
    maxBackoff: {
      flag: '--max-backoff <duration>', help: 'longest delay between attempts',
      label: 'Longest backoff', hint: '10m',
    },
    waits: {
      isDetail: true, flag: '--retry-waits <durations>',
      help: 'the wait before each retry, instead of a backoff: 1d,3d,14d',
      label: 'Wait before each retry', hint: '1d, 3d, 14d',
    },
    backoffMultiplier: {
      flag: '--backoff-multiplier <factor>', help: 'growth factor of the delay between attempts',
      label: 'Backoff factor', hint: '2',
    },
    jitter: {
      flag: '--retry-jitter <0-1>',
      help: 'random part of the delay between attempts (default: 0.2)',
      label: 'Random part of a backoff', hint: '0.2',
    },
    maxRetryAfter: {
      flag: '--max-retry-after <duration>',
      help: 'longest delay that a response may ask for (default: 1h)',
      label: 'Longest Retry-After', hint: '1h',
    },
    ignoreRetryAfter: {
      flag: '--ignore-retry-after', help: 'ignore the delay that a response asks for',
      label: 'Ignore Retry-After',
    },
    rules: {
      flag: '--retry-rule <when=action>',
      help: 'what follows a failure: 404,5xx,timeout,type:Name=fail, or 429=retry:30s',
      noForm: 'a list of rules needs an editor of its own',
    },
  },
  RetryRule: {
    httpStatuses: inRule, kinds: inRule, errorTypes: inRule, action: inRule, backoff: inRule,
  },
  HttpStatusRange: { first: inRule, last: inRule },
  Jitter: {
    max: {
      flag: '--jitter <duration>', help: 'delay the task by up to this duration',
      label: 'Jitter', hint: 'none',
    },
    mode: {
      flag: '--jitter-mode <mode>', help: 'stable (default; derived from the id) or random',
      label: 'Delay within the jitter',
      choices: { STABLE: 'Derived from the id', RANDOM: 'Random' },
    },
  },
  Fairness: {
    key: {
      flag: '--fairness-key <key>',
      help: "keys share the queue's capacity, regardless of their backlog",
      label: 'Fairness key',
    },
    weight: {
      flag: '--fairness-weight <1-100>', help: 'share of the fairness key (default: 1)',
      label: 'Fairness weight', hint: '1 to 100',
    },
  },
  Dedupe: {
    key: {
      flag: '--dedupe-key <key>', help: 'allow only one task with this key in the queue',
      label: 'Dedupe key',
    },
    window: {
      flag: '--dedupe-window <duration>',
      help: 'how long the key is reserved (default: until the task ends)',
      label: 'Reserve the key for', hint: 'until the task ends',
    },
    onConflict: {
      flag: '--on-duplicate <what>',
      help: 'reject (default), return-existing, replace (if not started), debounce, collect',
      label: 'If the key is taken',
      choices: {
        REJECT: 'Refuse the new task', RETURN_EXISTING: 'Keep the existing task',
        REPLACE: 'Replace it, if not started', DEBOUNCE: 'Replace and postpone it',
        COLLECT: 'Add the payload to it (a digest)',
      },
    },
    maxCount: {
      isDetail: true, flag: '--dedupe-max-count <count>', range: { min: 1, max: 1_000 },
      help: 'with collect: the digest is due as soon as it has this many events',
      label: 'Events that make a digest due',
    },
    maxWait: {
      flag: '--dedupe-max-wait <duration>',
      help: 'with debounce: longest delay after the first request',
      label: 'Postpone at most',
    },
  },
  Callback: {
    events: inCallback, target: inCallback, consecutiveFailures: inCallback, includePayload: rare,
    queue: { byHand: '--callback-queue' },
  },
  TraceContext: { traceparent: rare, tracestate: rare },
  RateLimit: {
    maxDispatchesPerSecond: {
      flag: '--rate <per second>', isLimit: true,
      help: 'maximum attempts started per second, across the cluster',
      label: 'Starts per second',
    },
    maxBurstSize: {
      flag: '--burst <count>', help: 'maximum attempts started in one burst',
      label: 'Largest burst',
    },
    maxConcurrentDispatches: {
      flag: '--concurrency <count>', help: 'maximum attempts in flight', isLimit: true,
      label: 'Tasks at a time',
    },
  },
  RetentionPolicy: {
    maxAge: {
      flag: '--retention <duration>', help: 'how long to retain finished tasks',
      label: 'Delete finished tasks after', hint: '7d',
    },
    maxCount: {
      flag: '--keep <count>', help: 'maximum finished tasks to retain',
      label: 'Finished tasks to keep', hint: 'no limit',
    },
    byState: rare,
  },
  StateRetention: { state: rare, maxAge: rare },
  DeadLetterPolicy: {
    retention: {
      flag: '--dlq-retention <duration>', help: 'dead letter retention',
      label: 'Delete dead letters after',
    },
    maxCount: {
      flag: '--dlq-keep <count>', help: 'newest dead letters to retain',
      label: 'Dead letters to keep', hint: 'no limit',
    },
    onFull: {
      flag: '--dlq-on-full <what>', help: 'at --dlq-keep: drop-oldest (default) or stop-dispatch',
      label: 'When that limit is reached',
      choices: { DROP_OLDEST: 'Drop the oldest', STOP_DISPATCH: 'Pause the queue' },
    },
    disabled: {
      flag: '--dlq-disabled', help: 'only count FAILED tasks, and keep none',
      label: 'Keep no dead letters',
    },
  },

  ScheduleSpec: {
    cron: {
      flag: '--cron <expression>', help: '5 fields, 6 with seconds first, or @hourly …',
      noForm: 'it shares the field "When"',
    },
    intervals: {
      flag: '--every <duration>', help: 'interval: 5m, or 1h,anchor=start,phase=10s',
      noForm: 'it shares the field "When"',
    },
    rrules: {
      flag: '--rrule <rule>', help: 'RFC 5545 rule, such as FREQ=MONTHLY;BYDAY=-1FR',
      label: 'Recurrence rules', hint: 'FREQ=MONTHLY;BYDAY=-1FR', section: 'times',
    },
    times: {
      flag: '--time <time>', help: 'a single time', addedBy: 'add-time',
      label: 'Single times', section: 'times',
    },
    excludeCron: {
      flag: '--exclude-cron <expression>', help: 'times to exclude',
      label: 'Except by cron', hint: '* * 25 12 *', section: 'times',
    },
    excludeTimes: {
      flag: '--exclude-time <time>', syntax: 'timesOrDates', addedBy: 'add-exclude-time',
      help: 'a single time to exclude, or a date for that whole day',
      label: 'Except at', section: 'times',
    },
    excludeDates: { since: 17, byHand: '--exclude-time' },
    calendars: {
      flag: '--calendar <id[=mode]>',
      help: 'apply a calendar: exclude (default), only, next-day, previous-day',
      label: 'Calendars', hint: 'holidays=exclude', section: 'times',
    },
    timeZone: {
      flag: '--tz, --time-zone <name>',
      help: 'zone for cron, rules, calendars and times: Europe/Berlin, UTC',
      label: 'Time zone', hint: 'UTC',
    },
    startTime: {
      flag: '--start <time>', help: 'earliest time',
      label: 'Not before', section: 'times',
    },
    endTime: {
      flag: '--end <time>', syntax: 'timeOrDate',
      help: 'latest time, inclusive; a date includes that whole day',
      label: 'Not after', section: 'times',
    },
    endDate: { since: 17, byHand: '--end' },
    shortMonths: {
      isDetail: true, flag: '--short-months <policy>',
      help: 'for a day that a month lacks, such as the 31st: skip, last-day',
      label: 'If the month lacks the day', section: 'times',
      choices: { SKIP: 'No run in that month', LAST_DAY: 'Run on its last day' },
    },
    dstGapPolicy: {
      flag: '--dst-gap <policy>',
      help: 'for local times that do not exist: shift-forward (default), skip',
      label: 'If the clocks skip the time', section: 'times',
      choices: { SHIFT_FORWARD: 'Run after the gap', SKIP: 'Skip the run' },
    },
    dstOverlapPolicy: {
      flag: '--dst-overlap <policy>',
      help: 'for local times that occur twice: first (default), last, both',
      label: 'If the clocks repeat the time', section: 'times',
      choices: { FIRST: 'Run the first time', LAST: 'Run the second time', BOTH: 'Run twice' },
    },
  },
  IntervalSpec: {
    every: { byHand: '--every' }, anchor: { byHand: '--every' }, phase: { byHand: '--every' },
  },
  CalendarUse: { calendarId: { byHand: '--calendar' }, mode: { byHand: '--calendar' } },
  CatchupPolicy: {
    mode: {
      flag: '--catchup <mode>',
      help: 'missed occurrences to run: skip (none), once (the newest), all',
      label: 'Missed runs', choices: { ONCE: 'Run the newest', ALL: 'Run all', SKIP: 'Run none' },
    },
    window: {
      flag: '--catchup-window <duration>', help: 'skip occurrences missed longer ago than this',
      label: 'Catch up as far back as', hint: '1d, or a year for all',
    },
    maxCatchupRuns: {
      flag: '--catchup-max <count>', help: 'with --catchup all: run only this many, the newest',
      isLimit: true, label: 'Catch up at most', hint: '10000',
    },
    misfireGrace: {
      flag: '--catchup-grace <duration>', help: 'delay after which an occurrence counts as missed',
      label: 'Missed after', hint: '1m',
    },
  },
  PausePolicy: {
    afterConsecutiveFailures: {
      flag: '--pause-after-failures <count>', help: 'pause after this many consecutive failures',
      label: 'Pause after failures in a row', hint: 'never',
    },
    resumeAfter: {
      flag: '--resume-after <duration>', help: 'resume this long after an automatic pause',
      label: 'Then resume after', hint: 'by hand',
    },
  },
  CompletionPolicy: {
    deleteAfter: {
      flag: '--delete-after <duration>', help: 'delete the schedule this long after it ends',
      label: 'Once ended, delete after', hint: 'never',
    },
  },
}
