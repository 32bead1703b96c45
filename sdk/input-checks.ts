// Run-time checks of task, schedule and queue inputs. The compiler matches them to their types.

import type { MessageInput } from './message-target.ts'
import type { DeadLetterSettings, Limit, QueueSettings, Retention } from './queue-types.ts'
import type {
  CalendarUse,
  Catchup,
  Interval,
  ScheduleCallback,
  ScheduleInput,
  ScheduleSettings,
  ScheduleTimes,
} from './schedule-types.ts'
import {
  type Check,
  elsewhere,
  type Fields,
  flag,
  listOf,
  number,
  oneOf,
  shape,
  text,
  textOr,
  texts,
  whole,
} from './shape.ts'
import type {
  CallbackInput,
  DedupeInput,
  JitterInput,
  RetryInput,
  RetryRule,
  TaskInput,
  Webhook,
  WorkerInput,
} from './task-types.ts'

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

const checkMessage = shape<MessageInput>({
  connection: text,
  headers: texts,
  rabbitmq: shape<NonNullable<MessageInput['rabbitmq']>>({
    exchange: text,
    routingKey: text,
    transient: flag,
  }),
  nats: shape<NonNullable<MessageInput['nats']>>({ subject: text }),
  redisStream: shape<NonNullable<MessageInput['redisStream']>>({ key: text, maxLength: whole }),
  kafka: shape<NonNullable<MessageInput['kafka']>>({ topic: text, key: text }),
  sqs: shape<NonNullable<MessageInput['sqs']>>({ queueUrl: text, messageGroupId: text }),
})

export const checkJitter = shape<JitterInput>({ maxMs: elsewhere, mode: oneOf('STABLE', 'RANDOM') })

const checkRule = shape<RetryRule>({
  statuses: elsewhere,
  kinds: listOf(text),
  errorTypes: listOf(text),
  action: oneOf('RETRY', 'FAIL', 'THROTTLE', 'DISABLE_TARGET', 'SUCCEED'),
  backoffMs: elsewhere,
})

export const checkRetry = shape<RetryInput>({
  maxAttempts: whole,
  maxAgeMs: elsewhere,
  minBackoffMs: elsewhere,
  maxBackoffMs: elsewhere,
  backoffMultiplier: number,
  jitter: number,
  maxRetryAfterMs: elsewhere,
  ignoreRetryAfter: flag,
  rules: listOf(checkRule),
})

const checkCallback = shape<CallbackInput>({
  events: listOf(oneOf('SUCCESS', 'ATTEMPT_FAILURE', 'DEAD_LETTER', 'CANCELLED', 'MISSED')),
  webhook: checkWebhook,
  message: checkMessage,
  includePayload: flag,
})

export const checkTask: Check = shape<TaskInput>({
  taskId: text,
  namespace: text,
  at: elsewhere,
  delayMs: elsewhere,
  webhook: checkWebhook,
  message: checkMessage,
  worker: shape<WorkerInput>({ handler: text }),
  payload: elsewhere,
  contentType: text,
  queue: text,
  concurrencyKey: text,
  orderingKey: text,
  fairness: shape<NonNullable<TaskInput['fairness']>>({ key: text, weight: whole }),
  priority: whole,
  labels: texts,
  metadata: texts,
  retry: checkRetry,
  startDeadlineMs: elsewhere,
  attemptTimeoutMs: elsewhere,
  deliveryGuarantee: oneOf('AT_LEAST_ONCE', 'AT_MOST_ONCE'),
  retentionMs: elsewhere,
  jitter: checkJitter,
  callbacks: listOf(checkCallback),
  dedupe: shape<DedupeInput>({
    key: text,
    windowMs: elsewhere,
    onConflict: oneOf('REJECT', 'RETURN_EXISTING', 'REPLACE', 'DEBOUNCE'),
    maxWaitMs: elsewhere,
  }),
  traceContext: shape<NonNullable<TaskInput['traceContext']>>({
    traceparent: text,
    tracestate: text,
  }),
})

const someTexts = textOr(listOf(text))

const times: Fields<ScheduleTimes> = {
  cron: someTexts,
  intervals: listOf(
    shape<Interval>({
      everyMs: elsewhere,
      anchor: oneOf('EPOCH', 'START', 'COMPLETION'),
      phaseMs: elsewhere,
    }),
  ),
  rrules: someTexts,
  calendars: listOf(
    shape<CalendarUse>({ calendarId: text, mode: oneOf('EXCLUDE', 'ONLY', 'NEXT_DAY') }),
  ),
  times: listOf(elsewhere),
  excludeCron: someTexts,
  excludeTimes: listOf(elsewhere),
  startTime: elsewhere,
  endTime: elsewhere,
  timeZone: text,
  dstGapPolicy: oneOf('SHIFT_FORWARD', 'SKIP'),
  dstOverlapPolicy: oneOf('FIRST', 'LAST', 'BOTH'),
}

const settings: Fields<ScheduleSettings> = {
  ...times,
  description: text,
  labels: texts,
  metadata: texts,
  task: checkTask,
  overlap: oneOf(
    'SKIP',
    'BUFFER_ONE',
    'BUFFER_ALL',
    'CANCEL_OTHER',
    'TERMINATE_OTHER',
    'ALLOW_ALL',
  ),
  maxConcurrentRuns: whole,
  bufferLimit: whole,
  catchup: shape<Catchup>({
    mode: oneOf('SKIP', 'ONCE', 'ALL'),
    windowMs: elsewhere,
    maxRuns: whole,
    graceMs: elsewhere,
  }),
  jitterMs: elsewhere,
  jitterMode: oneOf('STABLE', 'RANDOM'),
  maxRuns: whole,
  pauseAfterFailures: whole,
  resumeAfterMs: elsewhere,
  deleteAfterMs: elsewhere,
  retentionMs: elsewhere,
  callbacks: listOf(
    shape<ScheduleCallback>({
      events: listOf(oneOf('CONSECUTIVE_FAILURES', 'RECOVERY')),
      consecutiveFailures: whole,
      webhook: checkWebhook,
      includePayload: flag,
    }),
  ),
}

export const checkTimes = shape<ScheduleTimes>(times)
export const checkScheduleSettings = shape<ScheduleSettings>(settings)
export const checkSchedule = shape<ScheduleInput>({
  ...settings,
  scheduleId: text,
  namespace: text,
  pausedFor: text,
})

const checkLimit = shape<Limit>({ perSecond: number, burst: whole, concurrency: whole })

export const checkQueueSettings = shape<QueueSettings>({
  description: text,
  labels: texts,
  limit: checkLimit,
  keyLimit: checkLimit,
  retry: checkRetry,
  attemptTimeoutMs: elsewhere,
  startDeadlineMs: elsewhere,
  jitter: checkJitter,
  retention: shape<Retention>({
    maxAgeMs: elsewhere,
    maxCount: whole,
    maxAgeMsByState: elsewhere,
  }),
  deadLetters: shape<DeadLetterSettings>({
    retentionMs: elsewhere,
    maxCount: whole,
    onFull: oneOf('DROP_OLDEST', 'STOP_DISPATCH'),
    disabled: flag,
  }),
  slowStartMs: elsewhere,
  maxTasks: whole,
  priorityAgingMs: elsewhere,
  overdueAfterMs: elsewhere,
})
