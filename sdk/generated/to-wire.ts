// Converts inputs to wire messages, and names their paths in update masks.
// Generated from proto/sched/v1 by `npm run generate`; do not edit.

import type { MessageInputs } from '../../proto/index.ts'
import {
  payloadOf,
  requireOneDestination,
  requireOneTarget,
  wireAges,
  wireStatusRange,
} from '../base/field-codecs.ts'
import {
  noTexts,
  type Paths,
  wireDuration,
  wireDurations,
  wireEnum,
  wireEnums,
  wireTime,
  wireTimes,
} from '../base/wire-values.ts'
import { wireLimit } from '../base/zero-limits.ts'
import type {
  AwsCredentialInput,
  BasicCredentialInput,
  BearerCredentialInput,
  CalendarDay,
  CalendarInput,
  CalendarSettings,
  CalendarUse,
  CallbackInput,
  Catchup,
  ChannelInput,
  ChannelSettings,
  CompletionPolicyInput,
  ConnectionInput,
  ConnectionSettings,
  CredentialInput,
  CredentialSettings,
  DeadLettersConditionInput,
  DeadLetterSettings,
  DedupeInput,
  EmailSettings,
  FailingBackupsConditionInput,
  FailingReceiversConditionInput,
  FairnessInput,
  ForecastQuery,
  HeaderCredentialInput,
  HistoryQuery,
  Interval,
  JitterInput,
  KafkaDestinationInput,
  LateTasksConditionInput,
  Limit,
  LowDisksConditionInput,
  MessageInput,
  MissedRunsConditionInput,
  NamespaceInput,
  NamespaceSettings,
  NatsCredentialInput,
  NatsDestinationInput,
  OauthCredentialInput,
  PagerDutyChannelInput,
  PausedSchedulesConditionInput,
  PausePolicyInput,
  PayloadFilter,
  ProblemsConditionInput,
  QueueInput,
  QueueSettings,
  Quotas,
  RabbitmqDestinationInput,
  RedisStreamDestinationInput,
  Retention,
  RetryInput,
  RetryRule,
  RuleInput,
  RuleSettings,
  ScheduleCallbackInput,
  ScheduleFilterOptions,
  ScheduleInput,
  ScheduleJitterInput,
  ScheduleRetentionInput,
  ScheduleSettings,
  ScheduleTimes,
  SecretRotation,
  SlackChannelInput,
  SqsDestinationInput,
  TargetInput,
  TaskChanges,
  TaskFilterOptions,
  TaskInput,
  TemplateInput,
  TimeRange,
  TlsCredentialInput,
  TraceContextInput,
  Webhook,
  WebhookChannelInput,
  WebhookSecretInput,
  WhatIf,
  WorkerInput,
} from './types.ts'

export function webhookTargetToWire(given: Webhook | string): MessageInputs['WebhookTarget'] {
  const input: Webhook = typeof given === 'string' ? { url: given } : given
  return {
    url: input.url ?? '',
    method: wireEnum('HTTP_METHOD_', input.method),
    headers: input.headers ?? noTexts,
    signingSecret: input.signingSecret ?? '',
    credential: input.credential ?? '',
    templatePayload: input.templatePayload ?? false,
    responseBytesMax: input.responseBytesMax ?? 0,
    unsigned: input.unsigned ?? false,
  }
}

export const webhookTargetPaths: Paths<Webhook> = {
  url: 'url',
  method: 'method',
  headers: 'headers',
  responseBytesMax: 'response_bytes_max',
  signingSecret: 'signing_secret',
  unsigned: 'unsigned',
  credential: 'credential',
  templatePayload: 'template_payload',
}

export function rabbitmqDestinationToWire(
  input: RabbitmqDestinationInput,
): MessageInputs['RabbitmqDestination'] {
  return {
    exchange: input.exchange ?? '',
    routingKey: input.routingKey ?? '',
    transient: input.transient ?? false,
  }
}

export function natsDestinationToWire(
  input: NatsDestinationInput,
): MessageInputs['NatsDestination'] {
  return {
    subject: input.subject ?? '',
  }
}

export function redisStreamDestinationToWire(
  input: RedisStreamDestinationInput,
): MessageInputs['RedisStreamDestination'] {
  return {
    key: input.key ?? '',
    maxLength: input.maxLength ?? 0,
  }
}

export function kafkaDestinationToWire(
  input: KafkaDestinationInput,
): MessageInputs['KafkaDestination'] {
  return {
    topic: input.topic ?? '',
    key: input.key ?? '',
  }
}

export function sqsDestinationToWire(input: SqsDestinationInput): MessageInputs['SqsDestination'] {
  return {
    queueUrl: input.queueUrl ?? '',
    messageGroupId: input.messageGroupId ?? '',
  }
}

export function queueTargetToWire(input: MessageInput): MessageInputs['QueueTarget'] {
  requireOneDestination(input, ['rabbitmq', 'nats', 'redisStream', 'kafka', 'sqs'])
  return {
    connection: input.connection ?? '',
    ...(input.rabbitmq !== undefined && { rabbitmq: rabbitmqDestinationToWire(input.rabbitmq) }),
    ...(input.nats !== undefined && { nats: natsDestinationToWire(input.nats) }),
    ...(input.redisStream !== undefined && {
      redisStream: redisStreamDestinationToWire(input.redisStream),
    }),
    ...(input.kafka !== undefined && { kafka: kafkaDestinationToWire(input.kafka) }),
    ...(input.sqs !== undefined && { sqs: sqsDestinationToWire(input.sqs) }),
    headers: input.headers ?? noTexts,
  }
}

export const queueTargetPaths: Paths<MessageInput> = {
  connection: 'connection',
  headers: 'headers',
  rabbitmq: 'rabbitmq',
  nats: 'nats',
  redisStream: 'redis_stream',
  kafka: 'kafka',
  sqs: 'sqs',
}

export function workerTargetToWire(input: WorkerInput): MessageInputs['WorkerTarget'] {
  return {
    handler: input.handler ?? '',
  }
}

export function targetToWire(input: TargetInput): MessageInputs['Target'] {
  requireOneTarget(input)
  if (input.webhook !== undefined) return { webhook: webhookTargetToWire(input.webhook) }
  if (input.message !== undefined) return { queue: queueTargetToWire(input.message) }
  if (input.worker !== undefined) return { worker: workerTargetToWire(input.worker) }
  return {}
}

export function retryRuleToWire(input: RetryRule, at: string): MessageInputs['RetryRule'] {
  return {
    httpStatuses: input.statuses?.map(wireStatusRange) ?? [],
    kinds: wireEnums('FAILURE_KIND_', input.kinds),
    errorTypes: [...(input.errorTypes ?? [])],
    action: wireEnum('RETRY_ACTION_', input.action),
    backoff: wireDuration(input.backoffMs, `${at}.backoffMs`),
  }
}

export function retryPolicyToWire(input: RetryInput, at: string): MessageInputs['RetryPolicy'] {
  return {
    maxAttempts: input.maxAttempts ?? 0,
    maxAge: wireDuration(input.maxAgeMs, `${at}.maxAgeMs`),
    minBackoff: wireDuration(input.minBackoffMs, `${at}.minBackoffMs`),
    maxBackoff: wireDuration(input.maxBackoffMs, `${at}.maxBackoffMs`),
    backoffMultiplier: input.backoffMultiplier ?? 0,
    ...(input.jitter !== undefined && { jitter: input.jitter }),
    ignoreRetryAfter: input.ignoreRetryAfter ?? false,
    maxRetryAfter: wireDuration(input.maxRetryAfterMs, `${at}.maxRetryAfterMs`),
    rules: input.rules?.map((rule) => retryRuleToWire(rule, `${at}.rules`)) ?? [],
    waits: wireDurations(input.waitsMs, `${at}.waitsMs`),
  }
}

export const retryPolicyPaths: Paths<RetryInput> = {
  maxAttempts: 'max_attempts',
  maxAgeMs: 'max_age',
  minBackoffMs: 'min_backoff',
  maxBackoffMs: 'max_backoff',
  backoffMultiplier: 'backoff_multiplier',
  jitter: 'jitter',
  maxRetryAfterMs: 'max_retry_after',
  ignoreRetryAfter: 'ignore_retry_after',
  rules: 'rules',
  waitsMs: 'waits',
}

export function dedupeToWire(input: DedupeInput, at: string): MessageInputs['Dedupe'] {
  return {
    key: input.key ?? '',
    window: wireDuration(input.windowMs, `${at}.windowMs`),
    onConflict: wireEnum('DEDUPE_CONFLICT_', input.onConflict ?? 'REJECT'),
    maxWait: wireDuration(input.maxWaitMs, `${at}.maxWaitMs`),
    maxCount: input.maxCount ?? 0,
  }
}

export function jitterToWire(input: JitterInput, at: string): MessageInputs['Jitter'] {
  return {
    max: wireDuration(input.maxMs, `${at}.maxMs`),
    mode: wireEnum('JITTER_MODE_', input.mode ?? 'STABLE'),
  }
}

export const jitterPaths: Paths<JitterInput> = {
  maxMs: 'max',
  mode: 'mode',
}

export function callbackToWire(input: CallbackInput): MessageInputs['Callback'] {
  return {
    events: wireEnums('CALLBACK_EVENT_', input.events),
    target: targetToWire(input),
    includePayload: input.includePayload ?? false,
    queue: input.queue ?? '',
  }
}

export function fairnessToWire(input: FairnessInput): MessageInputs['Fairness'] {
  return {
    key: input.key ?? '',
    weight: input.weight ?? 0,
  }
}

export const fairnessPaths: Paths<FairnessInput> = {
  key: 'key',
  weight: 'weight',
}

export function traceContextToWire(input: TraceContextInput): MessageInputs['TraceContext'] {
  return {
    traceparent: input.traceparent ?? '',
    tracestate: input.tracestate ?? '',
  }
}

export function taskToWire(input: Partial<TaskInput>): MessageInputs['Task'] {
  const { payload, contentType } = payloadOf(input)
  return {
    namespace: input.namespace ?? '',
    taskId: input.taskId ?? '',
    queue: input.queue ?? '',
    target: targetToWire(input),
    payload,
    contentType,
    scheduleTime: wireTime(input.at, 'at'),
    delay: wireDuration(input.delayMs, 'delayMs'),
    priority: input.priority ?? 0,
    labels: input.labels ?? noTexts,
    metadata: input.metadata ?? noTexts,
    retryPolicy: input.retry ? retryPolicyToWire(input.retry, 'retry') : null,
    startDeadline: wireDuration(input.startDeadlineMs, 'startDeadlineMs'),
    attemptTimeout: wireDuration(input.attemptTimeoutMs, 'attemptTimeoutMs'),
    deliveryGuarantee: wireEnum('DELIVERY_GUARANTEE_', input.deliveryGuarantee),
    dedupe: input.dedupe ? dedupeToWire(input.dedupe, 'dedupe') : null,
    jitter: input.jitter ? jitterToWire(input.jitter, 'jitter') : null,
    retention: wireDuration(input.retentionMs, 'retentionMs'),
    callbacks: input.callbacks?.map(callbackToWire) ?? [],
    orderingKey: input.orderingKey ?? '',
    concurrencyKey: input.concurrencyKey ?? '',
    fairness: input.fairness ? fairnessToWire(input.fairness) : null,
    traceContext: input.traceContext ? traceContextToWire(input.traceContext) : null,
    ifExists: wireEnum('IF_EXISTS_', input.ifExists),
  }
}

export const taskPaths: Paths<TaskChanges> = {
  at: 'schedule_time',
  delayMs: 'delay',
  webhook: 'target.webhook',
  message: 'target.queue',
  worker: 'target.worker',
  payload: 'payload',
  contentType: 'content_type',
  queue: 'queue',
  concurrencyKey: 'concurrency_key',
  fairness: 'fairness',
  priority: 'priority',
  labels: 'labels',
  metadata: 'metadata',
  retry: 'retry_policy',
  startDeadlineMs: 'start_deadline',
  attemptTimeoutMs: 'attempt_timeout',
  deliveryGuarantee: 'delivery_guarantee',
  retentionMs: 'retention',
  jitter: 'jitter',
  callbacks: 'callbacks',
}

export function intervalSpecToWire(input: Interval, at: string): MessageInputs['IntervalSpec'] {
  return {
    every: wireDuration(input.everyMs, `${at}.everyMs`),
    anchor: wireEnum('INTERVAL_ANCHOR_', input.anchor ?? 'EPOCH'),
    phase: wireDuration(input.phaseMs, `${at}.phaseMs`),
  }
}

export function calendarUseToWire(input: CalendarUse): MessageInputs['CalendarUse'] {
  return {
    calendarId: input.calendarId ?? '',
    mode: wireEnum('CALENDAR_MODE_', input.mode ?? 'EXCLUDE'),
  }
}

export function scheduleSpecToWire(input: ScheduleTimes): MessageInputs['ScheduleSpec'] {
  return {
    cron: [input.cron ?? []].flat(),
    intervals: input.intervals?.map((one, i) => intervalSpecToWire(one, `intervals[${i}]`)) ?? [],
    rrules: [input.rrules ?? []].flat(),
    times: wireTimes(input.times, 'times'),
    excludeCron: [input.excludeCron ?? []].flat(),
    excludeTimes: wireTimes(input.excludeTimes, 'excludeTimes'),
    calendars: input.calendars?.map(calendarUseToWire) ?? [],
    startTime: wireTime(input.startTime, 'startTime'),
    endTime: wireTime(input.endTime, 'endTime'),
    timeZone: input.timeZone ?? '',
    dstGapPolicy: wireEnum('DST_GAP_POLICY_', input.dstGapPolicy),
    dstOverlapPolicy: wireEnum('DST_OVERLAP_POLICY_', input.dstOverlapPolicy),
    shortMonths: wireEnum('SHORT_MONTHS_', input.shortMonths),
    endDate: input.endDate ?? '',
    excludeDates: [...(input.excludeDates ?? [])],
  }
}

export function taskTemplateToWire(input: TemplateInput): MessageInputs['TaskTemplate'] {
  const { payload, contentType } = payloadOf(input)
  return {
    queue: input.queue ?? '',
    target: targetToWire(input),
    payload,
    contentType,
    priority: input.priority ?? 0,
    labels: input.labels ?? noTexts,
    metadata: input.metadata ?? noTexts,
    retryPolicy: input.retry ? retryPolicyToWire(input.retry, 'retry') : null,
    startDeadline: wireDuration(input.startDeadlineMs, 'startDeadlineMs'),
    attemptTimeout: wireDuration(input.attemptTimeoutMs, 'attemptTimeoutMs'),
    deliveryGuarantee: wireEnum('DELIVERY_GUARANTEE_', input.deliveryGuarantee),
    callbacks: input.callbacks?.map(callbackToWire) ?? [],
    concurrencyKey: input.concurrencyKey ?? '',
    fairness: input.fairness ? fairnessToWire(input.fairness) : null,
  }
}

export const taskTemplatePaths: Paths<TemplateInput> = {
  queue: 'queue',
  webhook: 'target.webhook',
  message: 'target.queue',
  worker: 'target.worker',
  payload: 'payload',
  contentType: 'content_type',
  priority: 'priority',
  labels: 'labels',
  metadata: 'metadata',
  retry: 'retry_policy',
  startDeadlineMs: 'start_deadline',
  attemptTimeoutMs: 'attempt_timeout',
  deliveryGuarantee: 'delivery_guarantee',
  callbacks: 'callbacks',
  concurrencyKey: 'concurrency_key',
  fairness: 'fairness',
}

export function catchupPolicyToWire(input: Catchup, at: string): MessageInputs['CatchupPolicy'] {
  return {
    mode: wireEnum('CATCHUP_MODE_', input.mode),
    window: wireDuration(input.windowMs, `${at}.windowMs`),
    maxCatchupRuns: input.maxRuns ?? 0,
    misfireGrace: wireDuration(input.graceMs, `${at}.graceMs`),
  }
}

export const catchupPolicyPaths: Paths<Catchup> = {
  mode: 'mode',
  windowMs: 'window',
  maxRuns: 'max_catchup_runs',
  graceMs: 'misfire_grace',
}

export function scheduleJitterToWire(input: ScheduleJitterInput): MessageInputs['Jitter'] {
  return {
    max: wireDuration(input.jitterMs, 'jitterMs'),
    mode: wireEnum('JITTER_MODE_', input.jitterMode ?? 'STABLE'),
  }
}

export function pausePolicyToWire(input: PausePolicyInput): MessageInputs['PausePolicy'] {
  return {
    afterConsecutiveFailures: input.pauseAfterFailures ?? 0,
    resumeAfter: wireDuration(input.resumeAfterMs, 'resumeAfterMs'),
  }
}

export function completionPolicyToWire(
  input: CompletionPolicyInput,
): MessageInputs['CompletionPolicy'] {
  return {
    deleteAfter: wireDuration(input.deleteAfterMs, 'deleteAfterMs'),
  }
}

export function scheduleRetentionToWire(
  input: ScheduleRetentionInput,
): MessageInputs['RetentionPolicy'] {
  return {
    maxAge: wireDuration(input.retentionMs, 'retentionMs'),
    maxCount: input.retentionMaxCount ?? 0,
    byState: wireAges(input.retentionMsByState, 'retentionMsByState'),
  }
}

export function scheduleCallbackToWire(input: ScheduleCallbackInput): MessageInputs['Callback'] {
  return {
    events: wireEnums('CALLBACK_EVENT_', input.events),
    target: targetToWire(input),
    consecutiveFailures: input.consecutiveFailures ?? 0,
    includePayload: input.includePayload ?? false,
    queue: input.queue ?? '',
  }
}

export function scheduleFieldsToWire(input: Partial<ScheduleInput>): MessageInputs['Schedule'] {
  return {
    namespace: input.namespace ?? '',
    scheduleId: input.scheduleId ?? '',
    description: input.description ?? '',
    labels: input.labels ?? noTexts,
    metadata: input.metadata ?? noTexts,
    spec: scheduleSpecToWire(input),
    taskTemplate: input.task ? taskTemplateToWire(input.task) : null,
    overlapPolicy: wireEnum('OVERLAP_POLICY_', input.overlap),
    maxConcurrentRuns: input.maxConcurrentRuns ?? 0,
    bufferLimit: input.bufferLimit ?? 0,
    catchup: catchupPolicyToWire(input.catchup ?? {}, 'catchup'),
    jitter: scheduleJitterToWire(input),
    maxRuns: wireLimit(input.maxRuns),
    pausePolicy: pausePolicyToWire(input),
    completion: input.deleteAfterMs === undefined ? null : completionPolicyToWire(input),
    retention:
      (input.retentionMs ?? input.retentionMaxCount ?? input.retentionMsByState) === undefined
        ? null
        : scheduleRetentionToWire(input),
    initialPauseReason: input.pausedFor ?? '',
    callbacks: input.callbacks?.map(scheduleCallbackToWire) ?? [],
  }
}

export const scheduleFieldsPaths: Paths<ScheduleSettings> = {
  cron: 'spec.cron',
  intervals: 'spec.intervals',
  rrules: 'spec.rrules',
  calendars: 'spec.calendars',
  times: 'spec.times',
  excludeCron: 'spec.exclude_cron',
  excludeTimes: 'spec.exclude_times',
  startTime: 'spec.start_time',
  endTime: 'spec.end_time',
  timeZone: 'spec.time_zone',
  dstGapPolicy: 'spec.dst_gap_policy',
  dstOverlapPolicy: 'spec.dst_overlap_policy',
  description: 'description',
  labels: 'labels',
  metadata: 'metadata',
  task: 'task_template',
  overlap: 'overlap_policy',
  maxConcurrentRuns: 'max_concurrent_runs',
  bufferLimit: 'buffer_limit',
  catchup: 'catchup',
  jitterMs: 'jitter.max',
  jitterMode: 'jitter.mode',
  maxRuns: 'max_runs',
  pauseAfterFailures: 'pause_policy.after_consecutive_failures',
  resumeAfterMs: 'pause_policy.resume_after',
  deleteAfterMs: 'completion',
  retentionMs: 'retention.max_age',
  callbacks: 'callbacks',
  shortMonths: 'spec.short_months',
  endDate: 'spec.end_date',
  excludeDates: 'spec.exclude_dates',
  retentionMaxCount: 'retention.max_count',
  retentionMsByState: 'retention.by_state',
}

export function rateLimitToWire(input: Limit): MessageInputs['RateLimit'] {
  return {
    maxDispatchesPerSecond: wireLimit(input.perSecond),
    maxBurstSize: input.burst ?? 0,
    maxConcurrentDispatches: wireLimit(input.concurrency),
  }
}

export const rateLimitPaths: Paths<Limit> = {
  perSecond: 'max_dispatches_per_second',
  burst: 'max_burst_size',
  concurrency: 'max_concurrent_dispatches',
}

export function retentionPolicyToWire(
  input: Retention,
  at: string,
): MessageInputs['RetentionPolicy'] {
  return {
    maxAge: wireDuration(input.maxAgeMs, `${at}.maxAgeMs`),
    maxCount: input.maxCount ?? 0,
    byState: wireAges(input.maxAgeMsByState, `${at}.maxAgeMsByState`),
  }
}

export const retentionPolicyPaths: Paths<Retention> = {
  maxAgeMs: 'max_age',
  maxCount: 'max_count',
  maxAgeMsByState: 'by_state',
}

export function deadLetterPolicyToWire(
  input: DeadLetterSettings,
  at: string,
): MessageInputs['DeadLetterPolicy'] {
  return {
    retention: wireDuration(input.retentionMs, `${at}.retentionMs`),
    maxCount: input.maxCount ?? 0,
    onFull: wireEnum('DEAD_LETTER_OVERFLOW_', input.onFull),
    disabled: input.disabled ?? false,
  }
}

export const deadLetterPolicyPaths: Paths<DeadLetterSettings> = {
  retentionMs: 'retention',
  maxCount: 'max_count',
  onFull: 'on_full',
  disabled: 'disabled',
}

export function queueToWire(input: Partial<QueueInput>): MessageInputs['Queue'] {
  return {
    namespace: input.namespace ?? '',
    queueId: input.queueId ?? '',
    description: input.description ?? '',
    labels: input.labels ?? noTexts,
    rateLimit: input.limit ? rateLimitToWire(input.limit) : null,
    defaultKeyLimit: input.keyLimit ? rateLimitToWire(input.keyLimit) : null,
    retryPolicy: input.retry ? retryPolicyToWire(input.retry, 'retry') : null,
    attemptTimeout: wireDuration(input.attemptTimeoutMs, 'attemptTimeoutMs'),
    startDeadline: wireDuration(input.startDeadlineMs, 'startDeadlineMs'),
    jitter: input.jitter ? jitterToWire(input.jitter, 'jitter') : null,
    retention: input.retention ? retentionPolicyToWire(input.retention, 'retention') : null,
    deadLetterPolicy: input.deadLetters
      ? deadLetterPolicyToWire(input.deadLetters, 'deadLetters')
      : null,
    slowStart: wireDuration(input.slowStartMs, 'slowStartMs'),
    maxTasks: input.maxTasks ?? 0,
    priorityAging: wireDuration(input.priorityAgingMs, 'priorityAgingMs'),
    overdueAfter: wireDuration(input.overdueAfterMs, 'overdueAfterMs'),
  }
}

export const queuePaths: Paths<QueueSettings> = {
  description: 'description',
  labels: 'labels',
  limit: 'rate_limit',
  keyLimit: 'default_key_limit',
  retry: 'retry_policy',
  attemptTimeoutMs: 'attempt_timeout',
  startDeadlineMs: 'start_deadline',
  jitter: 'jitter',
  retention: 'retention',
  deadLetters: 'dead_letter_policy',
  slowStartMs: 'slow_start',
  maxTasks: 'max_tasks',
  priorityAgingMs: 'priority_aging',
  overdueAfterMs: 'overdue_after',
}

export function timeRangeToWire(input: TimeRange, at: string): MessageInputs['TimeRange'] {
  return {
    from: wireTime(input.from, `${at}.from`),
    until: wireTime(input.until, `${at}.until`),
  }
}

export function payloadFilterToWire(input: PayloadFilter): MessageInputs['PayloadFilter'] {
  return {
    contains: input.contains ?? '',
    fields: [...(input.fields ?? [])],
  }
}

export function taskFilterToWire(input: TaskFilterOptions): MessageInputs['TaskFilter'] {
  return {
    states: wireEnums('TASK_STATE_', input.states),
    queues: [...(input.queues ?? [])],
    labelSelector: input.labelSelector ?? '',
    scheduleId: input.scheduleId ?? '',
    taskIdPrefix: input.taskIdPrefix ?? '',
    triggerSources: wireEnums('TRIGGER_SOURCE_', input.triggerSources),
    scheduleTime: input.scheduleTime ? timeRangeToWire(input.scheduleTime, 'scheduleTime') : null,
    createTime: input.createTime ? timeRangeToWire(input.createTime, 'createTime') : null,
    endTime: input.endTime ? timeRangeToWire(input.endTime, 'endTime') : null,
    nominalTime: input.nominalTime ? timeRangeToWire(input.nominalTime, 'nominalTime') : null,
    nextAttemptTime: input.nextAttemptTime
      ? timeRangeToWire(input.nextAttemptTime, 'nextAttemptTime')
      : null,
    target: input.target ?? '',
    errorContains: input.errorContains ?? '',
    failureKinds: wireEnums('FAILURE_KIND_', input.failureKinds),
    httpStatuses: input.httpStatuses?.map(wireStatusRange) ?? [],
    deadLetterReasons: wireEnums('DEAD_LETTER_REASON_', input.deadLetterReasons),
    skipReasons: wireEnums('SKIP_REASON_', input.skipReasons),
    concurrencyKey: input.concurrencyKey ?? '',
    orderingKey: input.orderingKey ?? '',
    targetKinds: [...(input.targetKinds ?? [])],
    minAttemptCount: input.attemptCountMin ?? 0,
    overdueBy: wireDuration(input.overdueByMs, 'overdueByMs'),
    causeId: input.causeId ?? '',
    parentId: input.parentId ?? '',
    includeDescendants: input.includeDescendants ?? false,
    payload: input.payload ? payloadFilterToWire(input.payload) : null,
    retryingKinds: wireEnums('RETRYING_KIND_', input.retryingKinds),
    awaitedSignal: input.awaitedSignal ?? '',
  }
}

export function scheduleFilterToWire(
  input: ScheduleFilterOptions,
): MessageInputs['ScheduleFilter'] {
  return {
    states: wireEnums('SCHEDULE_STATE_', input.states),
    labelSelector: input.labelSelector ?? '',
    scheduleIdPrefix: input.scheduleIdPrefix ?? '',
    queues: [...(input.queues ?? [])],
    target: input.target ?? '',
    nextRunFrom: wireTime(input.nextRunFrom, 'nextRunFrom'),
    nextRunUntil: wireTime(input.nextRunUntil, 'nextRunUntil'),
    minConsecutiveFailures: input.minConsecutiveFailures ?? 0,
    overdueBy: wireDuration(input.overdueByMs, 'overdueByMs'),
    scheduleIdContains: input.scheduleIdContains ?? '',
  }
}

export function namespaceQuotasToWire(input: Quotas): MessageInputs['NamespaceQuotas'] {
  return {
    maxLiveTasks: input.maxLiveTasks ?? 0,
    maxSchedules: input.maxSchedules ?? 0,
    maxQueues: input.maxQueues ?? 0,
    maxWritesPerSecond: input.maxWritesPerSecond ?? 0,
    maxDispatchesPerSecond: input.maxDispatchesPerSecond ?? 0,
    maxConcurrentDispatches: input.maxConcurrentDispatches ?? 0,
    maxPayloadBytes: input.maxPayloadBytes ?? 0,
  }
}

export const namespaceQuotasPaths: Paths<Quotas> = {
  maxLiveTasks: 'max_live_tasks',
  maxSchedules: 'max_schedules',
  maxQueues: 'max_queues',
  maxWritesPerSecond: 'max_writes_per_second',
  maxDispatchesPerSecond: 'max_dispatches_per_second',
  maxConcurrentDispatches: 'max_concurrent_dispatches',
  maxPayloadBytes: 'max_payload_bytes',
}

export function namespaceToWire(input: Partial<NamespaceInput>): MessageInputs['Namespace'] {
  return {
    namespace: input.namespace ?? '',
    description: input.description ?? '',
    labels: input.labels ?? noTexts,
    quotas: input.quotas ? namespaceQuotasToWire(input.quotas) : null,
    retention: input.retention ? retentionPolicyToWire(input.retention, 'retention') : null,
    createQueuesOnUse: input.createQueuesOnUse ?? false,
    allowedHosts: [...(input.allowedHosts ?? [])],
    paused: input.paused ?? false,
  }
}

export const namespacePaths: Paths<NamespaceSettings> = {
  description: 'description',
  labels: 'labels',
  quotas: 'quotas',
  retention: 'retention',
  createQueuesOnUse: 'create_queues_on_use',
  allowedHosts: 'allowed_hosts',
  paused: 'paused',
}

export function calendarDayToWire(given: CalendarDay | string): MessageInputs['CalendarDay'] {
  const input: CalendarDay = typeof given === 'string' ? { date: given } : given
  return {
    date: input.date ?? '',
    name: input.name ?? '',
    fromIcsUrl: input.fromIcsUrl ?? false,
  }
}

export function calendarToWire(input: Partial<CalendarInput>): MessageInputs['Calendar'] {
  return {
    namespace: input.namespace ?? '',
    calendarId: input.calendarId ?? '',
    description: input.description ?? '',
    days: input.days?.map(calendarDayToWire) ?? [],
    annualDays: [...(input.annualDays ?? [])],
    weekdays: [...(input.weekdays ?? [])],
    ics: input.ics ?? '',
    icsUrl: input.icsUrl ?? '',
    icsOnly: [...(input.icsOnly ?? [])],
    icsExcept: [...(input.icsExcept ?? [])],
  }
}

export const calendarPaths: Paths<CalendarSettings> = {
  description: 'description',
  days: 'days',
  annualDays: 'annual_days',
  weekdays: 'weekdays',
  ics: 'ics',
  icsOnly: 'ics_only',
  icsExcept: 'ics_except',
  icsUrl: 'ics_url',
}

export function connectionToWire(input: Partial<ConnectionInput>): MessageInputs['Connection'] {
  return {
    connectionId: input.connectionId ?? '',
    description: input.description ?? '',
    kind: wireEnum('CONNECTION_KIND_', input.kind),
    addresses: [...(input.addresses ?? [])],
    credential: input.credential ?? '',
    tls: input.tls ?? false,
    options: input.options ?? noTexts,
  }
}

export const connectionPaths: Paths<ConnectionSettings> = {
  description: 'description',
  addresses: 'addresses',
  credential: 'credential',
  tls: 'tls',
  options: 'options',
}

export function webhookChannelToWire(input: WebhookChannelInput): MessageInputs['WebhookChannel'] {
  return {
    url: input.url ?? '',
    signingSecret: input.signingSecret ?? '',
    credential: input.credential ?? '',
  }
}

export function slackChannelToWire(input: SlackChannelInput): MessageInputs['SlackChannel'] {
  return {
    url: input.url ?? '',
  }
}

export function emailChannelToWire(input: EmailSettings): MessageInputs['EmailChannel'] {
  return {
    relay: input.relay ?? '',
    security: wireEnum('SMTP_SECURITY_', input.security),
    from: input.from ?? '',
    to: [input.to ?? []].flat(),
    username: input.username ?? '',
    password: input.password ?? '',
    caPem: input.caPem ?? '',
  }
}

export function pagerDutyChannelToWire(
  input: PagerDutyChannelInput,
): MessageInputs['PagerDutyChannel'] {
  return {
    routingKey: input.routingKey ?? '',
    url: input.url ?? '',
  }
}

export function notificationChannelToWire(
  input: Partial<ChannelInput>,
): MessageInputs['NotificationChannel'] {
  return {
    channelId: input.channelId ?? '',
    description: input.description ?? '',
    ...(input.webhook !== undefined && { webhook: webhookChannelToWire(input.webhook) }),
    ...(input.slack !== undefined && { slack: slackChannelToWire(input.slack) }),
    ...(input.email !== undefined && { email: emailChannelToWire(input.email) }),
    ...(input.pagerduty !== undefined && { pagerduty: pagerDutyChannelToWire(input.pagerduty) }),
  }
}

export const notificationChannelPaths: Paths<ChannelSettings> = {
  description: 'description',
  webhook: 'webhook',
  slack: 'slack',
  email: 'email',
  pagerduty: 'pagerduty',
}

export function deadLettersConditionToWire(
  input: DeadLettersConditionInput,
): MessageInputs['DeadLettersCondition'] {
  return {
    minCount: input.minCount ?? 0,
  }
}

export function failingReceiversConditionToWire(
  input: FailingReceiversConditionInput,
): MessageInputs['FailingReceiversCondition'] {
  return {
    minFailures: input.minFailures ?? 0,
    minPercent: input.minPercent ?? 0,
  }
}

export const failingReceiversConditionPaths: Paths<FailingReceiversConditionInput> = {
  minFailures: 'min_failures',
  minPercent: 'min_percent',
}

export function lateTasksConditionToWire(
  input: LateTasksConditionInput,
  at: string,
): MessageInputs['LateTasksCondition'] {
  return {
    lateAfter: wireDuration(input.lateAfterMs, `${at}.lateAfterMs`),
  }
}

export function pausedSchedulesConditionToWire(
  input: PausedSchedulesConditionInput,
): MessageInputs['PausedSchedulesCondition'] {
  return {
    includeManual: input.includeManual ?? false,
  }
}

export function missedRunsConditionToWire(
  input: MissedRunsConditionInput,
): MessageInputs['MissedRunsCondition'] {
  return {
    ignoreOverlap: input.ignoreOverlap ?? false,
  }
}

export function lowDisksConditionToWire(
  input: LowDisksConditionInput,
): MessageInputs['LowDisksCondition'] {
  return {
    onlyFull: input.onlyFull ?? false,
  }
}

export function failingBackupsConditionToWire(
  input: FailingBackupsConditionInput,
): MessageInputs['FailingBackupsCondition'] {
  return {
    minFailures: input.minFailures ?? 0,
  }
}

export function problemsConditionToWire(
  input: ProblemsConditionInput,
): MessageInputs['ProblemsCondition'] {
  return {
    minSeverity: wireEnum('ALERT_SEVERITY_', input.minSeverity),
    scope: wireEnum('PROBLEM_SCOPE_', input.scope),
  }
}

export const problemsConditionPaths: Paths<ProblemsConditionInput> = {
  minSeverity: 'min_severity',
  scope: 'scope',
}

export function notificationRuleToWire(
  input: Partial<RuleInput>,
): MessageInputs['NotificationRule'] {
  return {
    ruleId: input.ruleId ?? '',
    description: input.description ?? '',
    labels: input.labels ?? noTexts,
    queue: input.queue ?? '',
    channels: [input.channels ?? []].flat(),
    deadLetters: input.deadLetters ? deadLettersConditionToWire(input.deadLetters) : null,
    failingReceivers: input.failingReceivers
      ? failingReceiversConditionToWire(input.failingReceivers)
      : null,
    lateTasks: input.lateTasks ? lateTasksConditionToWire(input.lateTasks, 'lateTasks') : null,
    pausedSchedules: input.pausedSchedules
      ? pausedSchedulesConditionToWire(input.pausedSchedules)
      : null,
    fireAfter: wireDuration(input.fireAfterMs, 'fireAfterMs'),
    resolveAfter: wireDuration(input.resolveAfterMs, 'resolveAfterMs'),
    groupInterval: wireDuration(input.groupIntervalMs, 'groupIntervalMs'),
    repeatInterval: wireDuration(input.repeatIntervalMs, 'repeatIntervalMs'),
    severity: wireEnum('ALERT_SEVERITY_', input.severity),
    disabled: input.disabled ?? false,
    missedRuns: input.missedRuns ? missedRunsConditionToWire(input.missedRuns) : null,
    lowDisks: input.lowDisks ? lowDisksConditionToWire(input.lowDisks) : null,
    failingBackups: input.failingBackups
      ? failingBackupsConditionToWire(input.failingBackups)
      : null,
    problems: input.problems ? problemsConditionToWire(input.problems) : null,
  }
}

export const notificationRulePaths: Paths<RuleSettings> = {
  description: 'description',
  labels: 'labels',
  queue: 'queue',
  channels: 'channels',
  severity: 'severity',
  disabled: 'disabled',
  deadLetters: 'dead_letters',
  failingReceivers: 'failing_receivers',
  lateTasks: 'late_tasks',
  pausedSchedules: 'paused_schedules',
  missedRuns: 'missed_runs',
  lowDisks: 'low_disks',
  failingBackups: 'failing_backups',
  problems: 'problems',
  fireAfterMs: 'fire_after',
  resolveAfterMs: 'resolve_after',
  groupIntervalMs: 'group_interval',
  repeatIntervalMs: 'repeat_interval',
}

export function secretCreationToWire(
  input: WebhookSecretInput,
): MessageInputs['CreateWebhookSecretRequest'] {
  return {
    secretId: input.secretId ?? '',
    algorithm: wireEnum('SIGNING_ALGORITHM_', input.algorithm),
    secret: input.secret ?? '',
  }
}

export function secretRotationToWire(
  input: SecretRotation,
): MessageInputs['RotateWebhookSecretRequest'] {
  return {
    secret: input.secret ?? '',
    overlap: wireDuration(input.overlapMs, 'overlapMs'),
  }
}

export function bearerCredentialToWire(
  input: BearerCredentialInput,
): MessageInputs['BearerCredential'] {
  return {
    token: input.token ?? '',
  }
}

export function basicCredentialToWire(
  input: BasicCredentialInput,
): MessageInputs['BasicCredential'] {
  return {
    username: input.username ?? '',
    password: input.password ?? '',
  }
}

export function oauthCredentialToWire(
  input: OauthCredentialInput,
): MessageInputs['OauthCredential'] {
  return {
    tokenUrl: input.tokenUrl ?? '',
    clientId: input.clientId ?? '',
    clientSecret: input.clientSecret ?? '',
    scopes: [...(input.scopes ?? [])],
    audience: input.audience ?? '',
  }
}

export function tlsCredentialToWire(input: TlsCredentialInput): MessageInputs['TlsCredential'] {
  return {
    certificatePem: input.certificatePem ?? '',
    privateKeyPem: input.privateKeyPem ?? '',
    caPem: input.caPem ?? '',
  }
}

export function awsCredentialToWire(input: AwsCredentialInput): MessageInputs['AwsCredential'] {
  return {
    accessKeyId: input.accessKeyId ?? '',
    secretAccessKey: input.secretAccessKey ?? '',
    region: input.region ?? '',
    sessionToken: input.sessionToken ?? '',
    nodeRole: input.nodeRole ?? false,
    roleArn: input.roleArn ?? '',
    externalId: input.externalId ?? '',
  }
}

export function headerCredentialToWire(
  input: HeaderCredentialInput,
): MessageInputs['HeaderCredential'] {
  return {
    name: input.name ?? '',
    value: input.value ?? '',
  }
}

export function natsCredentialToWire(input: NatsCredentialInput): MessageInputs['NatsCredential'] {
  return {
    credentials: input.credentials ?? '',
  }
}

export function credentialToWire(input: Partial<CredentialInput>): MessageInputs['Credential'] {
  return {
    credentialId: input.credentialId ?? '',
    description: input.description ?? '',
    ...(input.bearer !== undefined && { bearer: bearerCredentialToWire(input.bearer) }),
    ...(input.basic !== undefined && { basic: basicCredentialToWire(input.basic) }),
    ...(input.oauth !== undefined && { oauth: oauthCredentialToWire(input.oauth) }),
    ...(input.tls !== undefined && { tls: tlsCredentialToWire(input.tls) }),
    ...(input.aws !== undefined && { aws: awsCredentialToWire(input.aws) }),
    ...(input.header !== undefined && { header: headerCredentialToWire(input.header) }),
    ...(input.nats !== undefined && { nats: natsCredentialToWire(input.nats) }),
    allowedHosts: [...(input.allowedHosts ?? [])],
  }
}

export const credentialPaths: Paths<CredentialSettings> = {
  description: 'description',
  bearer: 'bearer',
  basic: 'basic',
  oauth: 'oauth',
  tls: 'tls',
  aws: 'aws',
  header: 'header',
  nats: 'nats',
  allowedHosts: 'allowed_hosts',
}

export function historyQueryToWire(input: HistoryQuery): MessageInputs['GetHistoryRequest'] {
  return {
    startTime: wireTime(input.startTime, 'startTime'),
    endTime: wireTime(input.endTime, 'endTime'),
    step: wireDuration(input.stepMs, 'stepMs'),
    queue: input.queue ?? '',
    receiver: input.receiver ?? '',
  }
}

export function whatIfToWire(input: WhatIf, at: string): MessageInputs['WhatIf'] {
  return {
    scheduleIds: [...(input.scheduleIds ?? [])],
    times: input.times ?? '',
    queue: input.queue ?? '',
    jitter:
      input.jitterMs === undefined ? null : { max: wireDuration(input.jitterMs, `${at}.jitterMs`) },
    cron: input.cron ?? '',
    timeZone: input.timeZone ?? '',
    currentJitter: wireDuration(input.currentJitterMs, `${at}.currentJitterMs`),
  }
}

export function forecastQueryToWire(input: ForecastQuery): MessageInputs['GetForecastRequest'] {
  return {
    queue: input.queue ?? '',
    horizon: wireDuration(input.horizonMs, 'horizonMs'),
    step: wireDuration(input.stepMs, 'stepMs'),
    lateAfter: wireDuration(input.lateAfterMs, 'lateAfterMs'),
    peakTime: wireTime(input.peakAt, 'peakAt'),
    whatIf: input.whatIf ? whatIfToWire(input.whatIf, 'whatIf') : null,
    peakLength: wireDuration(input.peakLengthMs, 'peakLengthMs'),
    maxLanes: input.maxLanes ?? 0,
  }
}
