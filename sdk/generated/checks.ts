// Checks of the names and types of fields, for callers without a compiler.
// Generated from proto/sched/v1 by `npm run generate`; do not edit.

import {
  type Check,
  elsewhere,
  flag,
  listOf,
  number,
  oneOf,
  shape,
  text,
  textOr,
  texts,
  whole,
} from '../base/shape.ts'
import {
  catchupRuns,
  concurrencyLimit,
  concurrentRuns,
  rateLimit,
  runLimit,
  withAttempts,
  withLimits,
} from '../base/zero-limits.ts'
import type {
  CalendarUse,
  CallbackInput,
  Catchup,
  DeadLetterSettings,
  DedupeInput,
  FairnessInput,
  Interval,
  JitterInput,
  KafkaDestinationInput,
  Limit,
  MessageInput,
  NatsDestinationInput,
  QueueSettings,
  RabbitmqDestinationInput,
  RedisStreamDestinationInput,
  Retention,
  RetryInput,
  RetryRule,
  ScheduleCallbackInput,
  ScheduleInput,
  ScheduleSettings,
  ScheduleTimes,
  SqsDestinationInput,
  TaskInput,
  TraceContextInput,
  Webhook,
  WorkerInput,
} from './types.ts'

export const checkWebhook: Check = textOr(
  shape<Webhook>({
    url: text,
    method: oneOf('POST', 'PUT', 'PATCH', 'GET', 'DELETE', 'HEAD'),
    headers: texts,
    responseBytesMax: whole,
    signingSecret: text,
    unsigned: flag,
    credential: text,
    templatePayload: flag,
  }),
)

export const checkRabbitmqDestinationInput: Check = shape<RabbitmqDestinationInput>({
  exchange: text,
  routingKey: text,
  transient: flag,
})

export const checkNatsDestinationInput: Check = shape<NatsDestinationInput>({
  subject: text,
})

export const checkRedisStreamDestinationInput: Check = shape<RedisStreamDestinationInput>({
  key: text,
  maxLength: whole,
})

export const checkKafkaDestinationInput: Check = shape<KafkaDestinationInput>({
  topic: text,
  key: text,
})

export const checkSqsDestinationInput: Check = shape<SqsDestinationInput>({
  queueUrl: text,
  messageGroupId: text,
})

export const checkMessageInput: Check = shape<MessageInput>({
  connection: text,
  headers: texts,
  rabbitmq: checkRabbitmqDestinationInput,
  nats: checkNatsDestinationInput,
  redisStream: checkRedisStreamDestinationInput,
  kafka: checkKafkaDestinationInput,
  sqs: checkSqsDestinationInput,
})

export const checkWorkerInput: Check = shape<WorkerInput>({
  handler: text,
})

export const checkRetryRule: Check = shape<RetryRule>({
  statuses: elsewhere,
  kinds: listOf(text),
  errorTypes: listOf(text),
  action: oneOf('RETRY', 'FAIL', 'THROTTLE', 'DISABLE_TARGET', 'SUCCEED'),
  backoffMs: elsewhere,
})

export const checkRetryInput: Check = withAttempts(
  shape<RetryInput>({
    maxAttempts: whole,
    maxAgeMs: elsewhere,
    minBackoffMs: elsewhere,
    maxBackoffMs: elsewhere,
    backoffMultiplier: number,
    jitter: number,
    maxRetryAfterMs: elsewhere,
    ignoreRetryAfter: flag,
    rules: listOf(checkRetryRule),
    waitsMs: listOf(elsewhere),
  }),
)

export const checkDedupeInput: Check = shape<DedupeInput>({
  key: text,
  windowMs: elsewhere,
  onConflict: oneOf('REJECT', 'RETURN_EXISTING', 'REPLACE', 'DEBOUNCE', 'COLLECT'),
  maxWaitMs: elsewhere,
  maxCount: whole,
})

export const checkJitterInput: Check = shape<JitterInput>({
  maxMs: elsewhere,
  mode: oneOf('STABLE', 'RANDOM'),
})

export const checkCallbackInput: Check = shape<CallbackInput>({
  events: listOf(oneOf('SUCCESS', 'ATTEMPT_FAILURE', 'DEAD_LETTER', 'CANCELLED', 'MISSED')),
  webhook: checkWebhook,
  message: checkMessageInput,
  worker: checkWorkerInput,
  includePayload: flag,
  queue: text,
})

export const checkFairnessInput: Check = shape<FairnessInput>({
  key: text,
  weight: whole,
})

export const checkTraceContextInput: Check = shape<TraceContextInput>({
  traceparent: text,
  tracestate: text,
})

export const checkTaskInput: Check = shape<TaskInput>({
  taskId: text,
  namespace: text,
  at: elsewhere,
  delayMs: elsewhere,
  webhook: checkWebhook,
  message: checkMessageInput,
  worker: checkWorkerInput,
  payload: elsewhere,
  contentType: text,
  queue: text,
  concurrencyKey: text,
  orderingKey: text,
  fairness: checkFairnessInput,
  priority: whole,
  labels: texts,
  metadata: texts,
  retry: checkRetryInput,
  startDeadlineMs: elsewhere,
  attemptTimeoutMs: elsewhere,
  deliveryGuarantee: oneOf('AT_LEAST_ONCE', 'AT_MOST_ONCE'),
  retentionMs: elsewhere,
  jitter: checkJitterInput,
  callbacks: listOf(checkCallbackInput),
  dedupe: checkDedupeInput,
  traceContext: checkTraceContextInput,
  ifExists: oneOf('FAIL', 'KEEP', 'REPLACE'),
})

export const checkInterval: Check = shape<Interval>({
  everyMs: elsewhere,
  anchor: oneOf('EPOCH', 'START', 'COMPLETION'),
  phaseMs: elsewhere,
})

export const checkCalendarUse: Check = shape<CalendarUse>({
  calendarId: text,
  mode: oneOf('EXCLUDE', 'ONLY', 'NEXT_DAY', 'PREVIOUS_DAY'),
})

export const checkScheduleTimes: Check = shape<ScheduleTimes>({
  cron: textOr(listOf(text)),
  intervals: listOf(checkInterval),
  rrules: textOr(listOf(text)),
  calendars: listOf(checkCalendarUse),
  times: listOf(elsewhere),
  excludeCron: textOr(listOf(text)),
  excludeTimes: listOf(elsewhere),
  startTime: elsewhere,
  endTime: elsewhere,
  timeZone: text,
  dstGapPolicy: oneOf('SHIFT_FORWARD', 'SKIP'),
  dstOverlapPolicy: oneOf('FIRST', 'LAST', 'BOTH'),
  shortMonths: oneOf('SKIP', 'LAST_DAY'),
  endDate: text,
  excludeDates: listOf(text),
})

export const checkCatchup: Check = shape<Catchup>({
  mode: oneOf('SKIP', 'ONCE', 'ALL'),
  windowMs: elsewhere,
  maxRuns: catchupRuns,
  graceMs: elsewhere,
})

export const checkScheduleCallbackInput: Check = shape<ScheduleCallbackInput>({
  events: listOf(oneOf('CONSECUTIVE_FAILURES', 'RECOVERY')),
  consecutiveFailures: whole,
  webhook: checkWebhook,
  includePayload: flag,
  message: checkMessageInput,
  worker: checkWorkerInput,
  queue: text,
})

export const checkScheduleInput: Check = shape<ScheduleInput>({
  cron: textOr(listOf(text)),
  intervals: listOf(checkInterval),
  rrules: textOr(listOf(text)),
  calendars: listOf(checkCalendarUse),
  times: listOf(elsewhere),
  excludeCron: textOr(listOf(text)),
  excludeTimes: listOf(elsewhere),
  startTime: elsewhere,
  endTime: elsewhere,
  timeZone: text,
  dstGapPolicy: oneOf('SHIFT_FORWARD', 'SKIP'),
  dstOverlapPolicy: oneOf('FIRST', 'LAST', 'BOTH'),
  description: text,
  labels: texts,
  metadata: texts,
  task: checkTaskInput,
  overlap: oneOf(
    'SKIP',
    'BUFFER_ONE',
    'BUFFER_ALL',
    'CANCEL_OTHER',
    'TERMINATE_OTHER',
    'ALLOW_ALL',
  ),
  maxConcurrentRuns: concurrentRuns,
  bufferLimit: whole,
  catchup: checkCatchup,
  jitterMs: elsewhere,
  jitterMode: oneOf('STABLE', 'RANDOM'),
  maxRuns: runLimit,
  pauseAfterFailures: whole,
  resumeAfterMs: elsewhere,
  deleteAfterMs: elsewhere,
  retentionMs: elsewhere,
  callbacks: listOf(checkScheduleCallbackInput),
  scheduleId: text,
  namespace: text,
  pausedFor: text,
  shortMonths: oneOf('SKIP', 'LAST_DAY'),
  endDate: text,
  excludeDates: listOf(text),
  retentionMaxCount: whole,
  retentionMsByState: elsewhere,
})

export const checkScheduleSettings: Check = shape<ScheduleSettings>({
  cron: textOr(listOf(text)),
  intervals: listOf(checkInterval),
  rrules: textOr(listOf(text)),
  calendars: listOf(checkCalendarUse),
  times: listOf(elsewhere),
  excludeCron: textOr(listOf(text)),
  excludeTimes: listOf(elsewhere),
  startTime: elsewhere,
  endTime: elsewhere,
  timeZone: text,
  dstGapPolicy: oneOf('SHIFT_FORWARD', 'SKIP'),
  dstOverlapPolicy: oneOf('FIRST', 'LAST', 'BOTH'),
  description: text,
  labels: texts,
  metadata: texts,
  task: checkTaskInput,
  overlap: oneOf(
    'SKIP',
    'BUFFER_ONE',
    'BUFFER_ALL',
    'CANCEL_OTHER',
    'TERMINATE_OTHER',
    'ALLOW_ALL',
  ),
  maxConcurrentRuns: concurrentRuns,
  bufferLimit: whole,
  catchup: checkCatchup,
  jitterMs: elsewhere,
  jitterMode: oneOf('STABLE', 'RANDOM'),
  maxRuns: runLimit,
  pauseAfterFailures: whole,
  resumeAfterMs: elsewhere,
  deleteAfterMs: elsewhere,
  retentionMs: elsewhere,
  callbacks: listOf(checkScheduleCallbackInput),
  shortMonths: oneOf('SKIP', 'LAST_DAY'),
  endDate: text,
  excludeDates: listOf(text),
  retentionMaxCount: whole,
  retentionMsByState: elsewhere,
})

export const checkLimit: Check = withLimits(
  shape<Limit>({
    perSecond: rateLimit,
    burst: whole,
    concurrency: concurrencyLimit,
  }),
)

export const checkRetention: Check = shape<Retention>({
  maxAgeMs: elsewhere,
  maxCount: whole,
  maxAgeMsByState: elsewhere,
})

export const checkDeadLetterSettings: Check = shape<DeadLetterSettings>({
  retentionMs: elsewhere,
  maxCount: whole,
  onFull: oneOf('DROP_OLDEST', 'STOP_DISPATCH'),
  disabled: flag,
})

export const checkQueueSettings: Check = shape<QueueSettings>({
  description: text,
  labels: texts,
  limit: checkLimit,
  keyLimit: checkLimit,
  retry: checkRetryInput,
  attemptTimeoutMs: elsewhere,
  startDeadlineMs: elsewhere,
  jitter: checkJitterInput,
  retention: checkRetention,
  deadLetters: checkDeadLetterSettings,
  slowStartMs: elsewhere,
  maxTasks: whole,
  priorityAgingMs: elsewhere,
  overdueAfterMs: elsewhere,
})
