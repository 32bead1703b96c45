// Lists the proto messages for which the TypeScript SDK has generated types, and the exceptions
// where its released names and shapes differ from the default rules in model.ts and values.ts.
// view.ts explains each property. A new field or nested message needs no entry here.

import { configurationViews } from './configuration-exceptions.ts'
import { secretViews } from './secret-exceptions.ts'
import { statisticsViews } from './statistics-exceptions.ts'
import type { Rule, View } from './view.ts'

const required: Rule = { required: true }
const always: Rule = { always: true }
const optional: Rule = { optional: true }
const returned: Rule = { returned: true }
const flat: Rule = { flat: true, required: true }
const sendsDefault: Rule = { sendsDefault: true }
const text: Rule = { type: 'string' }
const token: Rule = { type: 'string', code: 'VALUE' }
const namespace: Rule = { input: { doc: "Default: the client's." } }
const someTexts: Rule = {
  input: {
    type: 'string | readonly string[]',
    check: 'textOr(listOf(text))',
    code: '[VALUE ?? []].flat()',
  },
}
const statuses: Rule = {
  type: 'readonly HttpStatuses[]',
  check: 'elsewhere',
  input: { code: 'VALUE?.map(wireStatusRange) ?? []' },
  output: { code: 'VALUE.map(statusRangeOf)' },
}
const byState: Rule = {
  type: 'Readonly<Partial<Record<TaskState, number>>>',
  check: 'elsewhere',
  output: { code: 'agesOf(VALUE)' },
}
/** A limit whose 0 is refused, unless it comes from a result (sdk/base/zero-limits.ts). */
const limit = (name: string, check: string, doc: string): Rule => ({
  name,
  check,
  doc: `${doc} For no limit, give \`Infinity\`. It reads back as a zero, and any other 0 is refused.`,
  input: { code: 'wireLimit(VALUE)' },
  output: { code: 'limitOf(VALUE)' },
})
const payloadPrelude = 'const { payload, contentType } = payloadOf(input)'
/** The rules for the fields that tasks and task templates share. */
const definition: Readonly<Record<string, Rule | string>> = {
  target: flat,
  payload: { input: { type: 'Payload', code: 'payload' } },
  contentType: { input: { code: 'contentType', doc: 'Default: by the form of `payload`.' } },
  retryPolicy: 'retry',
}

const isOfSchedule = (event: string): boolean =>
  ['CONSECUTIVE_FAILURES', 'RECOVERY'].includes(event)

/** SDK types that contain only some values of a proto enum, each with the filter for its values. */
export const enumParts: Readonly<Record<string, (value: string) => boolean>> = {
  CallbackEvent: (event) => !isOfSchedule(event),
  ScheduleCallbackEvent: isOfSchedule,
}

const tasks: Readonly<Record<string, View>> = {
  Task: {
    input: 'TaskInput',
    changes: 'TaskChanges',
    isChecked: true,
    output: 'Task',
    doc: 'A task. Lists and writes leave its payload, metadata, headers and result data empty.',
    isArgument: true,
    prelude: payloadPrelude,
    order: `taskId namespace at delayMs webhook message worker payload contentType queue
      concurrencyKey orderingKey fairness priority labels metadata retry startDeadlineMs
      attemptTimeoutMs deliveryGuarantee retentionMs jitter callbacks dedupe traceContext`,
    fields: {
      ...definition,
      namespace,
      scheduleTime: { input: { name: 'at' } },
      ifExists: { fixed: true },
      traceContext: {
        input: { doc: "What its attempts continue. Default: OpenTelemetry's active span." },
      },
      state: always,
      endReason: text,
      scheduleId: { or: 'undefined' },
      triggerSource: { ...text, always: true },
      skipReason: text,
      deadLetterReason: text,
      renewedIdempotencyKey: optional,
      contentInDoubt: optional,
    },
  },
  Target: { isArgument: true, prelude: 'requireOneTarget(input)', fields: { queue: 'message' } },
  WebhookTarget: {
    input: 'Webhook',
    output: 'WebhookOfTask',
    shorthand: 'url',
    hasPaths: true,
    order: 'url method headers responseBytesMax signingSecret unsigned',
  },
  QueueTarget: {
    input: 'MessageInput',
    output: 'MessageOfTask',
    isSparse: true,
    hasPaths: true,
    prelude: 'requireOneDestination(input, ONEOF)',
    order: 'connection headers',
  },
  WorkerTarget: { input: 'WorkerInput' },
  RetryPolicy: {
    input: 'RetryInput',
    output: 'RetryPolicyOfTask',
    checkedBy: 'withAttempts',
    hasPaths: true,
    order:
      'maxAttempts maxAgeMs minBackoffMs maxBackoffMs backoffMultiplier jitter maxRetryAfterMs',
    fields: {
      maxAttempts: {
        input: {
          doc: `The total number of attempts, including the first, so 1 means no retry. At most 1000.
            If unset, it is inherited, and by default only \`max_age\` limits the attempts. -1 means
            no limit, and requires \`max_age\`. 0 is refused, except in a policy that was read.`,
        },
      },
      rules: {
        input: { code: 'VALUE?.map((rule) => retryRuleToWire(rule, `${at}.rules`)) ?? []' },
      },
    },
  },
  RetryRule: {
    input: 'RetryRule',
    output: 'RetryRule',
    fields: {
      httpStatuses: { ...statuses, name: 'statuses' },
      kinds: { check: 'listOf(text)' },
      action: required,
    },
  },
  Dedupe: { fields: { key: required, onConflict: sendsDefault } },
  Jitter: {
    input: 'JitterInput',
    output: 'JitterInput',
    hasPaths: true,
    fields: { max: { required: true, always: true }, mode: sendsDefault },
  },
  Fairness: { hasPaths: true, fields: { key: required, weight: { or: '1' } } },
  TraceContext: { fields: { traceparent: required } },
  Callback: {
    fields: {
      events: { required: true, as: 'CallbackEvent' },
      target: flat,
      consecutiveFailures: { omit: true },
      queue: { output: { optional: true } },
    },
  },
  InFlightAttempt: {
    output: 'InFlightAttempt',
    fields: { leaseToken: token, earlierTarget: optional, payloadReplaceTime: optional },
  },
  AttemptError: { output: 'AttemptError', fields: { kind: { ...text, always: true } } },
  Attempt: {
    output: 'Attempt',
    fields: {
      leaseToken: token,
      outcome: text,
      target: optional,
      idempotencyKey: optional,
      payloadReplaceTime: optional,
    },
  },
  JobStep: { output: 'JobStep', fields: { kind: always, state: always } },
  LogLine: { output: 'LogLine', fields: { level: always } },
  DeadLetter: {
    output: 'DeadLetter',
    fields: {
      task: always,
      reason: { ...text, always: true },
      deadLetterTime: 'since',
      copies: returned,
      supersededBy: returned,
      settled: returned,
    },
  },
  AwaitedTask: { output: 'AwaitedTask', fields: { state: always, endReason: text } },
  Explanation: { output: 'Explanation' },
}

const timesOrder = `cron intervals rrules calendars times excludeCron excludeTimes startTime endTime
  timeZone dstGapPolicy dstOverlapPolicy`

const schedules: Readonly<Record<string, View>> = {
  ScheduleFields: {
    message: 'Schedule',
    input: 'ScheduleInput',
    changes: 'ScheduleSettings',
    isChecked: true,
    output: 'ScheduleFields',
    isArgument: true,
    order: `${timesOrder} description labels metadata task overlap
      maxConcurrentRuns bufferLimit catchup jitterMs jitterMode maxRuns pauseAfterFailures
      resumeAfterMs deleteAfterMs retentionMs callbacks scheduleId namespace pausedFor`,
    fields: {
      namespace,
      spec: flat,
      taskTemplate: {
        name: 'task',
        as: 'TaskTemplate',
        always: true,
        check: 'checkTaskInput',
        input: { type: 'TemplateInput' },
      },
      overlapPolicy: 'overlap',
      maxConcurrentRuns: { check: 'concurrentRuns' },
      maxRuns: limit(
        'maxRuns',
        'runLimit',
        'Ends the schedule after this many runs; skipped, manual and backfilled ones do not count.',
      ),
      catchup: { always: true, input: { code: "catchupPolicyToWire(VALUE ?? {}, 'catchup')" } },
      jitter: { ...flat, as: 'ScheduleJitter' },
      pausePolicy: flat,
      completion: { flat: true },
      retention: { flat: true, as: 'ScheduleRetention' },
      initialPauseReason: {
        name: 'pausedFor',
        fixed: true,
        doc: 'Creates it PAUSED, with this reason.',
      },
      callbacks: { as: 'ScheduleCallback' },
      state: always,
      lastTaskId: { or: 'undefined' },
      stats: always,
    },
  },
  ScheduleSpec: {
    input: 'ScheduleTimes',
    isArgument: true,
    order: timesOrder,
    fields: {
      cron: someTexts,
      rrules: someTexts,
      excludeCron: someTexts,
      timeZone: { or: "'UTC'" },
      endDate: { or: 'undefined' },
      excludeDates: { output: { type: 'readonly string[] | undefined' } },
    },
  },
  IntervalSpec: {
    input: 'Interval',
    fields: { every: always, anchor: sendsDefault, phase: always },
  },
  CalendarUse: {
    input: 'CalendarUse',
    output: 'CalendarOfSchedule',
    fields: { mode: sendsDefault },
  },
  TaskTemplate: {
    input: 'TemplateInput',
    output: 'TemplateOfSchedule',
    isArgument: true,
    hasPaths: true,
    prelude: payloadPrelude,
    fields: definition,
  },
  CatchupPolicy: {
    input: 'Catchup',
    hasPaths: true,
    fields: {
      window: always,
      maxCatchupRuns: { name: 'maxRuns', check: 'catchupRuns' },
      misfireGrace: { name: 'graceMs', always: true },
    },
  },
  ScheduleJitter: {
    message: 'Jitter',
    isArgument: true,
    fields: {
      max: { name: 'jitterMs', always: true },
      mode: { name: 'jitterMode', sendsDefault: true },
    },
  },
  PausePolicy: { isArgument: true, fields: { afterConsecutiveFailures: 'pauseAfterFailures' } },
  CompletionPolicy: { isArgument: true, fields: { deleteAfter: { mask: 'completion' } } },
  ScheduleRetention: {
    message: 'RetentionPolicy',
    isArgument: true,
    fields: {
      maxAge: 'retentionMs',
      maxCount: 'retentionMaxCount',
      byState: {
        ...byState,
        name: 'retentionMsByState',
        input: { code: "wireAges(VALUE, 'retentionMsByState')" },
      },
    },
  },
  ScheduleCallback: {
    message: 'Callback',
    output: 'CallbackOfSchedule',
    order: 'events consecutiveFailures webhook includePayload',
    fields: {
      events: { required: true, as: 'ScheduleCallbackEvent' },
      target: flat,
      consecutiveFailures: required,
      queue: { output: { optional: true } },
    },
  },
  PauseInfo: { output: 'SchedulePause', fields: { pausedBy: 'by', pauseTime: 'since' } },
  ScheduleStats: {
    fields: {
      skipped: {
        type: 'Readonly<Partial<Record<SkipReason, number>>>',
        code: 'skipCountsOf(VALUE)',
      },
      lastSuccess: optional,
      lastFailure: optional,
      recoveredCount: optional,
    },
  },
  ScheduleExplanation: {
    message: 'ExplainScheduleResponse',
    output: 'ScheduleExplanation',
    doc: 'A description of a schedule in sentences.',
    fields: { periodTimeZone: { omit: true } },
  },
  MatchingTime: { output: 'MatchingTime', fields: { nominalTime: always } },
}

const queues: Readonly<Record<string, View>> = {
  Queue: {
    input: 'QueueInput',
    changes: 'QueueSettings',
    isChecked: true,
    output: 'Queue',
    isArgument: true,
    fields: {
      namespace,
      queueId: required,
      rateLimit: 'limit',
      defaultKeyLimit: 'keyLimit',
      retryPolicy: 'retry',
      deadLetterPolicy: 'deadLetters',
      // Statistics are left to `queues.stats`, so that two reads of an unchanged queue are equal.
      stats: { omit: true },
      state: always,
    },
  },
  RateLimit: {
    input: 'Limit',
    output: 'Limit',
    checkedBy: 'withLimits',
    hasPaths: true,
    fields: {
      maxDispatchesPerSecond: limit(
        'perSecond',
        'rateLimit',
        `How many attempts may start per second, up to 1,000,000. Fractions are stored with three
        decimal places, so 0.5 starts one attempt every two seconds.`,
      ),
      maxBurstSize: { name: 'burst', output: { code: 'limitOf(VALUE)' } },
      maxConcurrentDispatches: limit(
        'concurrency',
        'concurrencyLimit',
        'The maximum number of attempts in flight at the same time.',
      ),
    },
  },
  RetentionPolicy: {
    input: 'Retention',
    hasNames: true,
    output: 'Retention',
    hasPaths: true,
    fields: {
      byState: {
        ...byState,
        name: 'maxAgeMsByState',
        input: { code: 'wireAges(VALUE, `${at}.maxAgeMsByState`)' },
      },
    },
  },
  DeadLetterPolicy: { input: 'DeadLetterSettings', output: 'DeadLetterSettings', hasPaths: true },
  QueueStats: {
    output: 'QueueStats',
    fields: {
      latencyP50: 'latencyMsP50',
      latencyP99: 'latencyMsP99',
      blockedBy: { type: 'readonly string[]' },
    },
  },
  Key: { output: 'QueueKey' },
}

const filters: Readonly<Record<string, View>> = {
  TaskFilter: {
    hasNames: true,
    input: 'TaskFilterOptions',
    isArgument: true,
    fields: {
      httpStatuses: statuses,
      targetKinds: { type: 'readonly TargetKind[]' },
      minAttemptCount: 'attemptCountMin',
    },
  },
  ScheduleFilter: {
    hasNames: true,
    input: 'ScheduleFilterOptions',
    isArgument: true,
  },
  TimeRange: { input: 'TimeRange' },
  PayloadFilter: { input: 'PayloadFilter' },
}

const error: Rule = { type: 'string', code: 'VALUE?.message' }

const reports: Readonly<Record<string, View>> = {
  Operation: {
    output: 'BegunOperation',
    fields: {
      kind: always,
      state: always,
      error,
      scannedCount: optional,
      transfer: optional,
      notes: returned,
    },
  },
  OperationFailure: { fields: { error } },
  Receiver: { output: 'ReceiverHealth', fields: { state: always } },
  Problem: { output: 'Problem', fields: { kind: always } },
}

export const views: Readonly<Record<string, View>> = {
  ...tasks,
  ...schedules,
  ...queues,
  ...filters,
  ...configurationViews,
  ...secretViews,
  ...reports,
  ...statisticsViews,
}
