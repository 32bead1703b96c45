// Converts wire messages to results.
// Generated from proto/sched/v1 by `npm run generate`; do not edit.

import type { MessageOutputs } from '../../proto/index.ts'
import { agesOf, skipCountsOf, statusRangeOf } from '../base/field-codecs.ts'
import {
  dateOf,
  datesOf,
  durationsOf,
  msOf,
  optionalName,
  shortName,
  unset,
  withoutUnset,
} from '../base/wire-values.ts'
import { limitOf } from '../base/zero-limits.ts'
import type {
  Acknowledgement,
  Alert,
  AlertDelivery,
  AlertSubject,
  Attempt,
  AttemptError,
  AwaitedTask,
  BrokerConnection,
  Calendar,
  CalendarOfSchedule,
  Callback,
  CallbackEvent,
  CallbackOfSchedule,
  CatchupPolicy,
  ChannelFields,
  CompletionPolicy,
  ConnectionLimit,
  CredentialFields,
  DayOfCalendar,
  DeadLettersCondition,
  DeadLetterSettings,
  Dedupe,
  EmailChannel,
  Explanation,
  FailingBackupsCondition,
  FailingReceiversCondition,
  Fairness,
  ForecastFields,
  ForecastLane,
  ForecastLimit,
  ForecastPeak,
  ForecastSource,
  GroupProgress,
  History,
  HistoryCounts,
  HistoryStep,
  HistoryTotal,
  HostDelay,
  InFlightAttempt,
  IntervalSpec,
  JitterInput,
  JobStep,
  KafkaDestination,
  LatePeriod,
  LateTasksCondition,
  Limit,
  LogLine,
  LowDisksCondition,
  MatchingTime,
  MessageOfTask,
  MissedRunsCondition,
  Namespace,
  NamespaceQuotas,
  NamespaceUsage,
  NatsDestination,
  OperationFailure,
  OperationNote,
  PagerDutyChannel,
  ParentLink,
  PausedSchedulesCondition,
  PausePolicy,
  Problem,
  ProblemsCondition,
  Queue,
  QueueKey,
  QueueStats,
  RabbitmqDestination,
  ReadWarning,
  ReceiverHealth,
  RedisStreamDestination,
  RepairHazard,
  Retention,
  RetryPolicyOfTask,
  RetryRule,
  ReturnedBegunOperation,
  ReturnedDeadLetter,
  ReturnedNotificationRule,
  RunOutcome,
  ScheduleCallbackEvent,
  ScheduleExplanation,
  ScheduleFields,
  ScheduleJitter,
  SchedulePause,
  ScheduleRetention,
  ScheduleSpec,
  ScheduleStats,
  SqsDestination,
  StepSummary,
  Target,
  Task,
  TaskCopy,
  TaskResult,
  TemplateOfSchedule,
  TraceContext,
  TransferProgress,
  WebhookChannel,
  WebhookOfTask,
  WebhookSecret,
  WorkerTarget,
} from './types.ts'

export function webhookTargetOf(wire: MessageOutputs['WebhookTarget']): WebhookOfTask {
  return {
    url: wire.url,
    method: optionalName('HTTP_METHOD_', wire.method) ?? 'POST',
    headers: wire.headers,
    signingSecret: wire.signingSecret,
    credential: wire.credential,
    templatePayload: wire.templatePayload,
    responseBytesMax: wire.responseBytesMax,
    unsigned: wire.unsigned,
  }
}

export function rabbitmqDestinationOf(
  wire: MessageOutputs['RabbitmqDestination'],
): RabbitmqDestination {
  return {
    exchange: wire.exchange,
    routingKey: wire.routingKey,
    transient: wire.transient,
  }
}

export function natsDestinationOf(wire: MessageOutputs['NatsDestination']): NatsDestination {
  return {
    subject: wire.subject,
  }
}

export function redisStreamDestinationOf(
  wire: MessageOutputs['RedisStreamDestination'],
): RedisStreamDestination {
  return {
    key: wire.key,
    maxLength: Number(wire.maxLength),
  }
}

export function kafkaDestinationOf(wire: MessageOutputs['KafkaDestination']): KafkaDestination {
  return {
    topic: wire.topic,
    key: wire.key,
  }
}

export function sqsDestinationOf(wire: MessageOutputs['SqsDestination']): SqsDestination {
  return {
    queueUrl: wire.queueUrl,
    messageGroupId: wire.messageGroupId,
  }
}

export function queueTargetOf(wire: MessageOutputs['QueueTarget']): MessageOfTask {
  return withoutUnset<MessageOfTask>({
    connection: wire.connection,
    rabbitmq: wire.rabbitmq ? rabbitmqDestinationOf(wire.rabbitmq) : undefined,
    nats: wire.nats ? natsDestinationOf(wire.nats) : undefined,
    redisStream: wire.redisStream ? redisStreamDestinationOf(wire.redisStream) : undefined,
    kafka: wire.kafka ? kafkaDestinationOf(wire.kafka) : undefined,
    sqs: wire.sqs ? sqsDestinationOf(wire.sqs) : undefined,
    headers: wire.headers,
  })
}

export function workerTargetOf(wire: MessageOutputs['WorkerTarget']): WorkerTarget {
  return {
    handler: wire.handler,
  }
}

export function targetOf(wire: MessageOutputs['Target']): Target {
  return {
    webhook: wire.webhook ? webhookTargetOf(wire.webhook) : undefined,
    message: wire.queue ? queueTargetOf(wire.queue) : undefined,
    worker: wire.worker ? workerTargetOf(wire.worker) : undefined,
  }
}

export function retryRuleOf(wire: MessageOutputs['RetryRule']): RetryRule {
  return withoutUnset<RetryRule>({
    statuses: wire.httpStatuses.map(statusRangeOf),
    kinds: wire.kinds.map((one) => shortName('FAILURE_KIND_', one)),
    errorTypes: wire.errorTypes,
    action: optionalName('RETRY_ACTION_', wire.action) ?? 'RETRY',
    backoffMs: msOf(wire.backoff),
  })
}

export function retryPolicyOf(wire: MessageOutputs['RetryPolicy']): RetryPolicyOfTask {
  return {
    maxAttempts: wire.maxAttempts,
    maxAgeMs: msOf(wire.maxAge),
    minBackoffMs: msOf(wire.minBackoff),
    maxBackoffMs: msOf(wire.maxBackoff),
    backoffMultiplier: wire.backoffMultiplier,
    jitter: wire.jitter,
    ignoreRetryAfter: wire.ignoreRetryAfter,
    maxRetryAfterMs: msOf(wire.maxRetryAfter),
    rules: wire.rules.map(retryRuleOf),
    waitsMs: durationsOf(wire.waits),
  }
}

export function dedupeOf(wire: MessageOutputs['Dedupe']): Dedupe {
  return {
    key: wire.key,
    windowMs: msOf(wire.window),
    onConflict: optionalName('DEDUPE_CONFLICT_', wire.onConflict) ?? 'REJECT',
    maxWaitMs: msOf(wire.maxWait),
    maxCount: wire.maxCount,
  }
}

export function jitterOf(wire: MessageOutputs['Jitter']): JitterInput {
  return {
    maxMs: msOf(wire.max) ?? 0,
    mode: optionalName('JITTER_MODE_', wire.mode) ?? 'STABLE',
  }
}

export function callbackOf(wire: MessageOutputs['Callback']): Callback {
  const target = targetOf(wire.target ?? unset('Target'))
  return {
    events: wire.events.map((one) => shortName('CALLBACK_EVENT_', one) as CallbackEvent),
    webhook: target.webhook,
    message: target.message,
    worker: target.worker,
    includePayload: wire.includePayload,
    queue: wire.queue,
  }
}

export function fairnessOf(wire: MessageOutputs['Fairness']): Fairness {
  return {
    key: wire.key,
    weight: wire.weight || 1,
  }
}

export function traceContextOf(wire: MessageOutputs['TraceContext']): TraceContext {
  return {
    traceparent: wire.traceparent,
    tracestate: wire.tracestate,
  }
}

export function inFlightAttemptOf(wire: MessageOutputs['InFlightAttempt']): InFlightAttempt {
  return {
    attemptNumber: wire.attemptNumber,
    executor: wire.executor,
    sessionId: wire.sessionId,
    leaseToken: wire.leaseToken,
    grantTime: dateOf(wire.grantTime),
    startTime: dateOf(wire.startTime),
    deadlineTime: dateOf(wire.deadlineTime),
    leaseExpireTime: dateOf(wire.leaseExpireTime),
    cancelRequested: wire.cancelRequested,
    progress: wire.progress,
    done: wire.done,
    total: wire.total,
    earlierTarget: wire.earlierTarget ? targetOf(wire.earlierTarget) : undefined,
    payloadReplaceTime: dateOf(wire.payloadReplaceTime),
  }
}

export function attemptErrorOf(wire: MessageOutputs['AttemptError']): AttemptError {
  return {
    kind: shortName('FAILURE_KIND_', wire.kind),
    message: wire.message,
    httpStatus: wire.httpStatus,
    errorType: wire.errorType,
    attemptNumber: wire.attemptNumber,
    time: dateOf(wire.time),
    stack: wire.stack,
  }
}

export function taskResultOf(wire: MessageOutputs['TaskResult']): TaskResult {
  return {
    data: new Uint8Array(wire.data),
    contentType: wire.contentType,
    httpStatus: wire.httpStatus,
    truncated: wire.truncated,
    receipt: wire.receipt,
    attemptNumber: wire.attemptNumber,
    time: dateOf(wire.time),
  }
}

export function parentLinkOf(wire: MessageOutputs['ParentLink']): ParentLink {
  return {
    taskId: wire.taskId,
    name: wire.name,
    after: wire.after,
    startedByParent: wire.startedByParent,
  }
}

export function groupProgressOf(wire: MessageOutputs['GroupProgress']): GroupProgress {
  return {
    totalCount: wire.totalCount,
    unfinishedCount: wire.unfinishedCount,
    completedCount: wire.completedCount,
    failedCount: wire.failedCount,
    cancelledCount: wire.cancelledCount,
    sealed: wire.sealed,
    toleratedFailures: wire.toleratedFailures,
    deadlineTime: dateOf(wire.deadlineTime),
  }
}

export function stepSummaryOf(wire: MessageOutputs['StepSummary']): StepSummary {
  return {
    totalCount: wire.totalCount,
    sleepingCount: wire.sleepingCount,
    callingCount: wire.callingCount,
    lastName: wire.lastName,
    sleepEndTime: dateOf(wire.sleepEndTime),
    signalCount: wire.signalCount,
    awaitedSignal: wire.awaitedSignal,
    signalTimeoutTime: dateOf(wire.signalTimeoutTime),
  }
}

export function taskOf(wire: MessageOutputs['Task']): Task {
  const target = targetOf(wire.target ?? unset('Target'))
  return {
    namespace: wire.namespace,
    taskId: wire.taskId,
    queue: wire.queue,
    webhook: target.webhook,
    message: target.message,
    worker: target.worker,
    payload: new Uint8Array(wire.payload),
    contentType: wire.contentType,
    scheduleTime: dateOf(wire.scheduleTime),
    priority: wire.priority,
    labels: wire.labels,
    metadata: wire.metadata,
    retry: wire.retryPolicy ? retryPolicyOf(wire.retryPolicy) : undefined,
    startDeadlineMs: msOf(wire.startDeadline),
    attemptTimeoutMs: msOf(wire.attemptTimeout),
    deliveryGuarantee:
      optionalName('DELIVERY_GUARANTEE_', wire.deliveryGuarantee) ?? 'AT_LEAST_ONCE',
    dedupe: wire.dedupe ? dedupeOf(wire.dedupe) : undefined,
    jitter: wire.jitter ? jitterOf(wire.jitter) : undefined,
    retentionMs: msOf(wire.retention),
    callbacks: wire.callbacks.map(callbackOf),
    orderingKey: wire.orderingKey,
    concurrencyKey: wire.concurrencyKey,
    fairness: wire.fairness ? fairnessOf(wire.fairness) : undefined,
    traceContext: wire.traceContext ? traceContextOf(wire.traceContext) : undefined,
    state: shortName('TASK_STATE_', wire.state),
    etag: wire.etag,
    version: Number(wire.version),
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
    nextAttemptTime: dateOf(wire.nextAttemptTime),
    attemptCount: wire.attemptCount,
    inFlightAttempt: wire.inFlightAttempt ? inFlightAttemptOf(wire.inFlightAttempt) : undefined,
    lastError: wire.lastError ? attemptErrorOf(wire.lastError) : undefined,
    startTime: dateOf(wire.startTime),
    endTime: dateOf(wire.endTime),
    endReason: optionalName('END_REASON_', wire.endReason),
    scheduleId: wire.scheduleId || undefined,
    nominalTime: dateOf(wire.nominalTime),
    triggerSource: shortName('TRIGGER_SOURCE_', wire.triggerSource),
    skipReason: optionalName('SKIP_REASON_', wire.skipReason),
    deadLetterReason: optionalName('DEAD_LETTER_REASON_', wire.deadLetterReason),
    missedCount: wire.missedCount,
    firstMissedTime: dateOf(wire.firstMissedTime),
    blockedBy: wire.blockedBy.map((one) => shortName('BLOCK_REASON_', one)),
    result: wire.result ? taskResultOf(wire.result) : undefined,
    expireTime: dateOf(wire.expireTime),
    shard: wire.shard,
    snoozeCount: wire.snoozeCount,
    redriveCount: wire.redriveCount,
    lastStartTime: dateOf(wire.lastStartTime),
    parent: wire.parent ? parentLinkOf(wire.parent) : undefined,
    awaited: wire.awaited ? groupProgressOf(wire.awaited) : undefined,
    started: wire.started ? groupProgressOf(wire.started) : undefined,
    eventCount: wire.eventCount,
    renewedIdempotencyKey: wire.renewedIdempotencyKey,
    contentInDoubt: wire.contentInDoubt,
    snoozed: wire.snoozed,
    steps: wire.steps ? stepSummaryOf(wire.steps) : undefined,
    remembered: wire.remembered,
    pauseReason: wire.pauseReason,
  }
}

export function attemptOf(wire: MessageOutputs['Attempt']): Attempt {
  return {
    namespace: wire.namespace,
    taskId: wire.taskId,
    attemptNumber: wire.attemptNumber,
    executor: wire.executor,
    leaseToken: wire.leaseToken,
    dueTime: dateOf(wire.dueTime),
    grantTime: dateOf(wire.grantTime),
    startTime: dateOf(wire.startTime),
    endTime: dateOf(wire.endTime),
    outcome: optionalName('ATTEMPT_OUTCOME_', wire.outcome),
    error: wire.error ? attemptErrorOf(wire.error) : undefined,
    result: wire.result ? taskResultOf(wire.result) : undefined,
    retryAfterMs: msOf(wire.retryAfter),
    nextAttemptTime: dateOf(wire.nextAttemptTime),
    progress: wire.progress,
    done: wire.done,
    total: wire.total,
    lateSuccessTime: dateOf(wire.lateSuccessTime),
    target: wire.target ? targetOf(wire.target) : undefined,
    payloadReplaceTime: dateOf(wire.payloadReplaceTime),
    idempotencyKey: wire.idempotencyKey,
  }
}

export function logLineOf(wire: MessageOutputs['LogLine']): LogLine {
  return {
    lineNumber: wire.lineNumber,
    time: dateOf(wire.time),
    level: shortName('LOG_LEVEL_', wire.level),
    message: wire.message,
    attemptNumber: wire.attemptNumber,
  }
}

export function jobStepOf(wire: MessageOutputs['JobStep']): JobStep {
  return {
    name: wire.name,
    kind: shortName('STEP_KIND_', wire.kind),
    state: shortName('STEP_STATE_', wire.state),
    result: wire.result,
    error: wire.error,
    errorType: wire.errorType,
    attemptCount: wire.attemptCount,
    startTime: dateOf(wire.startTime),
    endTime: dateOf(wire.endTime),
    taskId: wire.taskId,
    log: wire.log.map(logLineOf),
    sender: wire.sender,
  }
}

export function taskCopyOf(wire: MessageOutputs['TaskCopy']): TaskCopy {
  return {
    taskId: wire.taskId,
    state: optionalName('TASK_STATE_', wire.state),
  }
}

export function repairHazardOf(wire: MessageOutputs['RepairHazard']): RepairHazard {
  return {
    code: wire.code,
    message: wire.message,
    allowsNewKey: wire.allowsNewKey,
  }
}

export function deadLetterOf(wire: MessageOutputs['DeadLetter']): ReturnedDeadLetter {
  return {
    task: taskOf(wire.task ?? unset('Task')),
    reason: shortName('DEAD_LETTER_REASON_', wire.reason),
    since: dateOf(wire.deadLetterTime),
    attempts: wire.attempts.map(attemptOf),
    expireTime: dateOf(wire.expireTime),
    lateSuccessTime: dateOf(wire.lateSuccessTime),
    copies: wire.copies.map(taskCopyOf),
    supersededBy: wire.supersededBy,
    settled: wire.settled,
    callerMovedOn: wire.callerMovedOn,
    mayHaveCompensated: wire.mayHaveCompensated,
    hazard: wire.hazard ? repairHazardOf(wire.hazard) : undefined,
  }
}

export function awaitedTaskOf(wire: MessageOutputs['AwaitedTask']): AwaitedTask {
  return {
    name: wire.name,
    taskId: wire.taskId,
    state: shortName('TASK_STATE_', wire.state),
    endReason: optionalName('END_REASON_', wire.endReason),
    result: wire.result ? taskResultOf(wire.result) : undefined,
    lastError: wire.lastError ? attemptErrorOf(wire.lastError) : undefined,
    handler: wire.handler,
    payload: new Uint8Array(wire.payload),
    contentType: wire.contentType,
  }
}

export function explanationOf(wire: MessageOutputs['Explanation']): Explanation {
  return {
    code: wire.code,
    message: wire.message,
    time: dateOf(wire.time),
  }
}

export function intervalSpecOf(wire: MessageOutputs['IntervalSpec']): IntervalSpec {
  return {
    everyMs: msOf(wire.every) ?? 0,
    anchor: optionalName('INTERVAL_ANCHOR_', wire.anchor) ?? 'EPOCH',
    phaseMs: msOf(wire.phase) ?? 0,
  }
}

export function calendarUseOf(wire: MessageOutputs['CalendarUse']): CalendarOfSchedule {
  return {
    calendarId: wire.calendarId,
    mode: optionalName('CALENDAR_MODE_', wire.mode) ?? 'EXCLUDE',
  }
}

export function scheduleSpecOf(wire: MessageOutputs['ScheduleSpec']): ScheduleSpec {
  return {
    cron: wire.cron,
    intervals: wire.intervals.map(intervalSpecOf),
    rrules: wire.rrules,
    times: datesOf(wire.times),
    excludeCron: wire.excludeCron,
    excludeTimes: datesOf(wire.excludeTimes),
    calendars: wire.calendars.map(calendarUseOf),
    startTime: dateOf(wire.startTime),
    endTime: dateOf(wire.endTime),
    timeZone: wire.timeZone || 'UTC',
    dstGapPolicy: optionalName('DST_GAP_POLICY_', wire.dstGapPolicy) ?? 'SHIFT_FORWARD',
    dstOverlapPolicy: optionalName('DST_OVERLAP_POLICY_', wire.dstOverlapPolicy) ?? 'FIRST',
    shortMonths: optionalName('SHORT_MONTHS_', wire.shortMonths),
    endDate: wire.endDate || undefined,
    excludeDates: wire.excludeDates,
  }
}

export function taskTemplateOf(wire: MessageOutputs['TaskTemplate']): TemplateOfSchedule {
  const target = targetOf(wire.target ?? unset('Target'))
  return {
    queue: wire.queue,
    webhook: target.webhook,
    message: target.message,
    worker: target.worker,
    payload: new Uint8Array(wire.payload),
    contentType: wire.contentType,
    priority: wire.priority,
    labels: wire.labels,
    metadata: wire.metadata,
    retry: wire.retryPolicy ? retryPolicyOf(wire.retryPolicy) : undefined,
    startDeadlineMs: msOf(wire.startDeadline),
    attemptTimeoutMs: msOf(wire.attemptTimeout),
    deliveryGuarantee:
      optionalName('DELIVERY_GUARANTEE_', wire.deliveryGuarantee) ?? 'AT_LEAST_ONCE',
    callbacks: wire.callbacks.map(callbackOf),
    concurrencyKey: wire.concurrencyKey,
    fairness: wire.fairness ? fairnessOf(wire.fairness) : undefined,
  }
}

export function catchupPolicyOf(wire: MessageOutputs['CatchupPolicy']): CatchupPolicy {
  return {
    mode: optionalName('CATCHUP_MODE_', wire.mode) ?? 'ONCE',
    windowMs: msOf(wire.window) ?? 0,
    maxRuns: wire.maxCatchupRuns,
    graceMs: msOf(wire.misfireGrace) ?? 0,
  }
}

export function scheduleJitterOf(wire: MessageOutputs['Jitter']): ScheduleJitter {
  return {
    jitterMs: msOf(wire.max) ?? 0,
    jitterMode: optionalName('JITTER_MODE_', wire.mode) ?? 'STABLE',
  }
}

export function pausePolicyOf(wire: MessageOutputs['PausePolicy']): PausePolicy {
  return {
    pauseAfterFailures: wire.afterConsecutiveFailures,
    resumeAfterMs: msOf(wire.resumeAfter),
  }
}

export function completionPolicyOf(wire: MessageOutputs['CompletionPolicy']): CompletionPolicy {
  return {
    deleteAfterMs: msOf(wire.deleteAfter),
  }
}

export function scheduleRetentionOf(wire: MessageOutputs['RetentionPolicy']): ScheduleRetention {
  return {
    retentionMs: msOf(wire.maxAge),
    retentionMaxCount: Number(wire.maxCount),
    retentionMsByState: agesOf(wire.byState),
  }
}

export function scheduleCallbackOf(wire: MessageOutputs['Callback']): CallbackOfSchedule {
  const target = targetOf(wire.target ?? unset('Target'))
  return {
    events: wire.events.map((one) => shortName('CALLBACK_EVENT_', one) as ScheduleCallbackEvent),
    webhook: target.webhook,
    message: target.message,
    worker: target.worker,
    consecutiveFailures: wire.consecutiveFailures,
    includePayload: wire.includePayload,
    queue: wire.queue,
  }
}

export function pauseInfoOf(wire: MessageOutputs['PauseInfo']): SchedulePause {
  return {
    reason: wire.reason,
    by: wire.pausedBy,
    since: dateOf(wire.pauseTime),
    until: dateOf(wire.until),
  }
}

export function runOutcomeOf(wire: MessageOutputs['RunOutcome']): RunOutcome {
  return {
    taskId: wire.taskId,
    nominalTime: dateOf(wire.nominalTime),
    endTime: dateOf(wire.endTime),
    errorMessage: wire.errorMessage,
  }
}

export function scheduleStatsOf(wire: MessageOutputs['ScheduleStats']): ScheduleStats {
  return {
    runCount: Number(wire.runCount),
    completedCount: Number(wire.completedCount),
    failedCount: Number(wire.failedCount),
    cancelledCount: Number(wire.cancelledCount),
    skipped: skipCountsOf(wire.skipped),
    missedCount: Number(wire.missedCount),
    consecutiveFailures: wire.consecutiveFailures,
    bufferedCount: wire.bufferedCount,
    runningCount: wire.runningCount,
    lastSuccess: wire.lastSuccess ? runOutcomeOf(wire.lastSuccess) : undefined,
    lastFailure: wire.lastFailure ? runOutcomeOf(wire.lastFailure) : undefined,
    recoveredCount: Number(wire.recoveredCount),
    expiredCount: Number(wire.expiredCount),
  }
}

export function scheduleFieldsOf(wire: MessageOutputs['Schedule']): ScheduleFields {
  const spec = scheduleSpecOf(wire.spec ?? unset('ScheduleSpec'))
  const jitter = scheduleJitterOf(wire.jitter ?? unset('Jitter'))
  const pausePolicy = pausePolicyOf(wire.pausePolicy ?? unset('PausePolicy'))
  const completion = completionPolicyOf(wire.completion ?? unset('CompletionPolicy'))
  const retention = scheduleRetentionOf(wire.retention ?? unset('RetentionPolicy'))
  return {
    namespace: wire.namespace,
    scheduleId: wire.scheduleId,
    description: wire.description,
    labels: wire.labels,
    metadata: wire.metadata,
    cron: spec.cron,
    intervals: spec.intervals,
    rrules: spec.rrules,
    calendars: spec.calendars,
    times: spec.times,
    excludeCron: spec.excludeCron,
    excludeTimes: spec.excludeTimes,
    startTime: spec.startTime,
    endTime: spec.endTime,
    timeZone: spec.timeZone,
    dstGapPolicy: spec.dstGapPolicy,
    dstOverlapPolicy: spec.dstOverlapPolicy,
    shortMonths: spec.shortMonths,
    endDate: spec.endDate,
    excludeDates: spec.excludeDates,
    task: taskTemplateOf(wire.taskTemplate ?? unset('TaskTemplate')),
    overlap: optionalName('OVERLAP_POLICY_', wire.overlapPolicy) ?? 'SKIP',
    maxConcurrentRuns: wire.maxConcurrentRuns,
    bufferLimit: wire.bufferLimit,
    catchup: catchupPolicyOf(wire.catchup ?? unset('CatchupPolicy')),
    jitterMs: jitter.jitterMs,
    jitterMode: jitter.jitterMode,
    maxRuns: limitOf(wire.maxRuns),
    pauseAfterFailures: pausePolicy.pauseAfterFailures,
    resumeAfterMs: pausePolicy.resumeAfterMs,
    deleteAfterMs: completion.deleteAfterMs,
    retentionMs: retention.retentionMs,
    retentionMaxCount: retention.retentionMaxCount,
    retentionMsByState: retention.retentionMsByState,
    callbacks: wire.callbacks.map(scheduleCallbackOf),
    state: shortName('SCHEDULE_STATE_', wire.state),
    etag: wire.etag,
    version: Number(wire.version),
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
    pause: wire.pause ? pauseInfoOf(wire.pause) : undefined,
    nextTimes: datesOf(wire.nextTimes),
    nextRunTime: dateOf(wire.nextRunTime),
    lastNominalTime: dateOf(wire.lastNominalTime),
    lastTaskId: wire.lastTaskId || undefined,
    lastTaskState: optionalName('TASK_STATE_', wire.lastTaskState),
    remainingRuns: Number(wire.remainingRuns),
    runningTaskIds: wire.runningTaskIds,
    stats: scheduleStatsOf(wire.stats ?? unset('ScheduleStats')),
    tzdataVersion: wire.tzdataVersion,
    shard: wire.shard,
    expireTime: dateOf(wire.expireTime),
    specSummary: wire.specSummary,
  }
}

export function matchingTimeOf(wire: MessageOutputs['MatchingTime']): MatchingTime {
  return {
    nominalTime: dateOf(wire.nominalTime) ?? new Date(0),
    localTime: wire.localTime,
    runTime: dateOf(wire.runTime),
    skipReason: optionalName('SKIP_REASON_', wire.skipReason),
    note: wire.note,
  }
}

export function scheduleExplanationOf(
  wire: MessageOutputs['ExplainScheduleResponse'],
): ScheduleExplanation {
  return {
    summary: wire.summary,
    explanations: wire.explanations.map(explanationOf),
    nextTimes: wire.nextTimes.map(matchingTimeOf),
  }
}

export function rateLimitOf(wire: MessageOutputs['RateLimit']): Limit {
  return {
    perSecond: limitOf(wire.maxDispatchesPerSecond),
    burst: limitOf(wire.maxBurstSize),
    concurrency: limitOf(wire.maxConcurrentDispatches),
  }
}

export function retentionPolicyOf(wire: MessageOutputs['RetentionPolicy']): Retention {
  return withoutUnset<Retention>({
    maxAgeMs: msOf(wire.maxAge),
    maxCount: Number(wire.maxCount),
    maxAgeMsByState: agesOf(wire.byState),
  })
}

export function deadLetterPolicyOf(wire: MessageOutputs['DeadLetterPolicy']): DeadLetterSettings {
  return withoutUnset<DeadLetterSettings>({
    retentionMs: msOf(wire.retention),
    maxCount: Number(wire.maxCount),
    onFull: optionalName('DEAD_LETTER_OVERFLOW_', wire.onFull) ?? 'DROP_OLDEST',
    disabled: wire.disabled,
  })
}

export function queueOf(wire: MessageOutputs['Queue']): Queue {
  return {
    namespace: wire.namespace,
    queueId: wire.queueId,
    description: wire.description,
    labels: wire.labels,
    limit: wire.rateLimit ? rateLimitOf(wire.rateLimit) : undefined,
    keyLimit: wire.defaultKeyLimit ? rateLimitOf(wire.defaultKeyLimit) : undefined,
    retry: wire.retryPolicy ? retryPolicyOf(wire.retryPolicy) : undefined,
    attemptTimeoutMs: msOf(wire.attemptTimeout),
    startDeadlineMs: msOf(wire.startDeadline),
    jitter: wire.jitter ? jitterOf(wire.jitter) : undefined,
    retention: wire.retention ? retentionPolicyOf(wire.retention) : undefined,
    deadLetters: wire.deadLetterPolicy ? deadLetterPolicyOf(wire.deadLetterPolicy) : undefined,
    slowStartMs: msOf(wire.slowStart),
    maxTasks: Number(wire.maxTasks),
    priorityAgingMs: msOf(wire.priorityAging),
    overdueAfterMs: msOf(wire.overdueAfter),
    state: shortName('QUEUE_STATE_', wire.state),
    etag: wire.etag,
    version: Number(wire.version),
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
    pause: wire.pause ? pauseInfoOf(wire.pause) : undefined,
    drain: wire.drain ? pauseInfoOf(wire.drain) : undefined,
  }
}

export function hostDelayOf(wire: MessageOutputs['HostDelay']): HostDelay {
  return {
    host: wire.host,
    reason: optionalName('BLOCK_REASON_', wire.reason),
    nextTryTime: dateOf(wire.nextTryTime),
    readyCount: Number(wire.readyCount),
    sinceTime: dateOf(wire.sinceTime),
  }
}

export function queueStatsOf(wire: MessageOutputs['QueueStats']): QueueStats {
  return {
    pendingCount: Number(wire.pendingCount),
    readyCount: Number(wire.readyCount),
    inFlightCount: Number(wire.inFlightCount),
    retryingCount: Number(wire.retryingCount),
    deadLetterCount: Number(wire.deadLetterCount),
    oldestReadyTime: dateOf(wire.oldestReadyTime),
    dispatchRate: wire.dispatchRate,
    failureRate: wire.failureRate,
    latencyMsP50: msOf(wire.latencyP50),
    latencyMsP99: msOf(wire.latencyP99),
    blockedBy: wire.blockedBy.map((one) => shortName('BLOCK_REASON_', one)),
    workerCount: wire.workerCount,
    workerCredits: wire.workerCredits,
    currentRateLimit: wire.currentRateLimit,
    hostDelays: wire.hostDelays.map(hostDelayOf),
    snoozedCount: Number(wire.snoozedCount),
    settledCount: Number(wire.settledCount),
  }
}

export function keyOf(wire: MessageOutputs['Key']): QueueKey {
  return {
    namespace: wire.namespace,
    queueId: wire.queueId,
    key: wire.key,
    limit: wire.limit ? rateLimitOf(wire.limit) : undefined,
    weight: wire.weight,
    pause: wire.pause ? pauseInfoOf(wire.pause) : undefined,
    readyCount: Number(wire.readyCount),
    inFlightCount: Number(wire.inFlightCount),
    pendingCount: Number(wire.pendingCount),
    throttledUntil: dateOf(wire.throttledUntil),
  }
}

export function namespaceQuotasOf(wire: MessageOutputs['NamespaceQuotas']): NamespaceQuotas {
  return {
    maxLiveTasks: Number(wire.maxLiveTasks),
    maxSchedules: Number(wire.maxSchedules),
    maxQueues: wire.maxQueues,
    maxWritesPerSecond: wire.maxWritesPerSecond,
    maxDispatchesPerSecond: wire.maxDispatchesPerSecond,
    maxConcurrentDispatches: wire.maxConcurrentDispatches,
    maxPayloadBytes: Number(wire.maxPayloadBytes),
  }
}

export function namespaceOf(wire: MessageOutputs['Namespace']): Namespace {
  return {
    namespace: wire.namespace,
    description: wire.description,
    labels: wire.labels,
    quotas: namespaceQuotasOf(wire.quotas ?? unset('NamespaceQuotas')),
    retention: wire.retention ? retentionPolicyOf(wire.retention) : undefined,
    createQueuesOnUse: wire.createQueuesOnUse,
    allowedHosts: wire.allowedHosts,
    paused: wire.paused,
    etag: wire.etag,
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
  }
}

export function namespaceUsageOf(wire: MessageOutputs['NamespaceUsage']): NamespaceUsage {
  return {
    liveTasks: Number(wire.liveTasks),
    schedules: Number(wire.schedules),
    queues: wire.queues,
    writesPerSecond: wire.writesPerSecond,
    dispatchesPerSecond: wire.dispatchesPerSecond,
    concurrentDispatches: wire.concurrentDispatches,
    payloadBytes: Number(wire.payloadBytes),
  }
}

export function calendarDayOf(wire: MessageOutputs['CalendarDay']): DayOfCalendar {
  return withoutUnset<DayOfCalendar>({
    date: wire.date,
    name: wire.name,
    fromIcsUrl: wire.fromIcsUrl || undefined,
  })
}

export function warningOf(wire: MessageOutputs['Warning']): ReadWarning {
  return {
    code: wire.code,
    field: wire.field,
    message: wire.message,
  }
}

export function calendarOf(wire: MessageOutputs['Calendar']): Calendar {
  return {
    namespace: wire.namespace,
    calendarId: wire.calendarId,
    description: wire.description,
    days: wire.days.map(calendarDayOf),
    annualDays: wire.annualDays,
    weekdays: wire.weekdays,
    etag: wire.etag,
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
    scheduleCount: wire.scheduleCount,
    icsUrl: wire.icsUrl,
    lastReadTime: dateOf(wire.lastReadTime),
    lastError: wire.lastError,
    readPending: wire.readPending,
    icsOnly: wire.icsOnly,
    icsExcept: wire.icsExcept,
    readWarnings: wire.readWarnings.map(warningOf),
  }
}

export function connectionOf(wire: MessageOutputs['Connection']): BrokerConnection {
  return {
    namespace: wire.namespace,
    connectionId: wire.connectionId,
    description: wire.description,
    kind: shortName('CONNECTION_KIND_', wire.kind),
    addresses: wire.addresses,
    credential: wire.credential,
    tls: wire.tls,
    options: wire.options,
    etag: wire.etag,
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
  }
}

export function webhookChannelOf(wire: MessageOutputs['WebhookChannel']): WebhookChannel {
  return {
    signingSecret: wire.signingSecret,
    credential: wire.credential,
  }
}

export function emailChannelOf(wire: MessageOutputs['EmailChannel']): EmailChannel {
  return {
    relay: wire.relay,
    security: optionalName('SMTP_SECURITY_', wire.security) ?? 'STARTTLS',
    from: wire.from,
    to: wire.to,
    username: wire.username,
    caPem: wire.caPem,
  }
}

export function pagerDutyChannelOf(wire: MessageOutputs['PagerDutyChannel']): PagerDutyChannel {
  return {
    url: wire.url,
  }
}

export function notificationChannelOf(wire: MessageOutputs['NotificationChannel']): ChannelFields {
  return withoutUnset<ChannelFields>({
    namespace: wire.namespace,
    channelId: wire.channelId,
    description: wire.description,
    webhook: wire.webhook ? webhookChannelOf(wire.webhook) : undefined,
    email: wire.email ? emailChannelOf(wire.email) : undefined,
    pagerduty: wire.pagerduty ? pagerDutyChannelOf(wire.pagerduty) : undefined,
    destination: wire.destination,
    etag: wire.etag,
    createTime: dateOf(wire.createTime) ?? new Date(0),
    updateTime: dateOf(wire.updateTime) ?? new Date(0),
  })
}

export function deadLettersConditionOf(
  wire: MessageOutputs['DeadLettersCondition'],
): DeadLettersCondition {
  return {
    minCount: wire.minCount,
  }
}

export function failingReceiversConditionOf(
  wire: MessageOutputs['FailingReceiversCondition'],
): FailingReceiversCondition {
  return {
    minFailures: wire.minFailures,
    minPercent: wire.minPercent,
  }
}

export function lateTasksConditionOf(
  wire: MessageOutputs['LateTasksCondition'],
): LateTasksCondition {
  return {
    lateAfterMs: msOf(wire.lateAfter),
  }
}

export function pausedSchedulesConditionOf(
  wire: MessageOutputs['PausedSchedulesCondition'],
): PausedSchedulesCondition {
  return {
    includeManual: wire.includeManual,
  }
}

export function missedRunsConditionOf(
  wire: MessageOutputs['MissedRunsCondition'],
): MissedRunsCondition {
  return {
    ignoreOverlap: wire.ignoreOverlap,
  }
}

export function lowDisksConditionOf(wire: MessageOutputs['LowDisksCondition']): LowDisksCondition {
  return {
    onlyFull: wire.onlyFull,
  }
}

export function failingBackupsConditionOf(
  wire: MessageOutputs['FailingBackupsCondition'],
): FailingBackupsCondition {
  return {
    minFailures: wire.minFailures,
  }
}

export function problemsConditionOf(wire: MessageOutputs['ProblemsCondition']): ProblemsCondition {
  return {
    minSeverity: optionalName('ALERT_SEVERITY_', wire.minSeverity) ?? 'ERROR',
    scope: optionalName('PROBLEM_SCOPE_', wire.scope) ?? 'CLUSTER',
  }
}

export function alertSubjectOf(wire: MessageOutputs['AlertSubject']): AlertSubject {
  return {
    id: wire.id,
    detail: wire.detail,
    kind: wire.kind,
  }
}

export function alertDeliveryOf(wire: MessageOutputs['AlertDelivery']): AlertDelivery {
  return {
    channel: wire.channel,
    delivered: wire.delivered,
    lastError: wire.lastError || undefined,
    failingSince: dateOf(wire.failingSinceTime),
  }
}

export function alertOf(wire: MessageOutputs['Alert']): Alert {
  return {
    condition: shortName('ALERT_CONDITION_', wire.condition),
    startTime: dateOf(wire.startTime),
    endTime: dateOf(wire.endTime),
    subjectCount: wire.subjectCount,
    subjects: wire.subjects.map(alertSubjectOf),
    deliveries: wire.deliveries.map(alertDeliveryOf),
  }
}

export function notificationRuleOf(
  wire: MessageOutputs['NotificationRule'],
): ReturnedNotificationRule {
  return {
    namespace: wire.namespace,
    ruleId: wire.ruleId,
    description: wire.description,
    labels: wire.labels,
    queue: wire.queue,
    channels: wire.channels,
    deadLetters: wire.deadLetters && deadLettersConditionOf(wire.deadLetters),
    failingReceivers: wire.failingReceivers && failingReceiversConditionOf(wire.failingReceivers),
    lateTasks: wire.lateTasks && lateTasksConditionOf(wire.lateTasks),
    pausedSchedules: wire.pausedSchedules && pausedSchedulesConditionOf(wire.pausedSchedules),
    fireAfterMs: msOf(wire.fireAfter),
    resolveAfterMs: msOf(wire.resolveAfter),
    groupIntervalMs: msOf(wire.groupInterval),
    repeatIntervalMs: msOf(wire.repeatInterval),
    severity: optionalName('ALERT_SEVERITY_', wire.severity) ?? 'ERROR',
    disabled: wire.disabled,
    missedRuns: wire.missedRuns && missedRunsConditionOf(wire.missedRuns),
    lowDisks: wire.lowDisks && lowDisksConditionOf(wire.lowDisks),
    failingBackups: wire.failingBackups && failingBackupsConditionOf(wire.failingBackups),
    problems: wire.problems && problemsConditionOf(wire.problems),
    etag: wire.etag,
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
    alerts: wire.alerts.map(alertOf),
    warnings: wire.warnings,
  }
}

export function webhookSecretOf(wire: MessageOutputs['WebhookSecret']): WebhookSecret {
  return {
    namespace: wire.namespace,
    secretId: wire.secretId,
    algorithm: optionalName('SIGNING_ALGORITHM_', wire.algorithm) ?? 'HMAC_SHA256',
    createTime: dateOf(wire.createTime),
    fingerprint: wire.fingerprint,
    publicKey: wire.publicKey || undefined,
    previousFingerprint: wire.previousFingerprint || undefined,
    previousExpireTime: dateOf(wire.previousExpireTime),
  }
}

export function credentialOf(wire: MessageOutputs['Credential']): CredentialFields {
  return {
    namespace: wire.namespace,
    credentialId: wire.credentialId,
    description: wire.description,
    allowedHosts: wire.allowedHosts,
    etag: wire.etag,
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
    expireTime: dateOf(wire.expireTime),
  }
}

export function operationFailureOf(wire: MessageOutputs['OperationFailure']): OperationFailure {
  return {
    resourceId: wire.resourceId,
    error: wire.error?.message,
  }
}

export function transferProgressOf(wire: MessageOutputs['TransferProgress']): TransferProgress {
  return {
    doneBytes: Number(wire.doneBytes),
    totalBytes: Number(wire.totalBytes),
    timeLeftMs: msOf(wire.timeLeft),
    installing: wire.installing,
  }
}

export function operationNoteOf(wire: MessageOutputs['OperationNote']): OperationNote {
  return {
    code: wire.code,
    count: Number(wire.count),
    message: wire.message,
    exampleId: wire.exampleId,
    taskIds: wire.taskIds,
  }
}

export function operationOf(wire: MessageOutputs['Operation']): ReturnedBegunOperation {
  return {
    namespace: wire.namespace,
    operationId: wire.operationId,
    kind: shortName('OPERATION_KIND_', wire.kind),
    state: shortName('OPERATION_STATE_', wire.state),
    totalCount: Number(wire.totalCount),
    succeededCount: Number(wire.succeededCount),
    failedCount: Number(wire.failedCount),
    unchangedCount: Number(wire.unchangedCount),
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
    endTime: dateOf(wire.endTime),
    error: wire.error?.message,
    dryRun: wire.dryRun,
    createdBy: wire.createdBy,
    detail: wire.detail,
    failures: wire.failures.map(operationFailureOf),
    expireTime: dateOf(wire.expireTime),
    stopping: wire.stopping,
    selection: wire.selection,
    scannedCount: wire.scannedCount === undefined ? undefined : Number(wire.scannedCount),
    transfer: wire.transfer ? transferProgressOf(wire.transfer) : undefined,
    notes: wire.notes.map(operationNoteOf),
  }
}

export function connectionLimitOf(wire: MessageOutputs['ConnectionLimit']): ConnectionLimit {
  return {
    maxPerNode: wire.maxPerNode,
    adaptive: wire.adaptive,
  }
}

export function receiverOf(wire: MessageOutputs['Receiver']): ReceiverHealth {
  return {
    namespace: wire.namespace,
    host: wire.host,
    target: wire.target,
    state: shortName('RECEIVER_STATE_', wire.state),
    attemptCount: Number(wire.attemptCount),
    failureCount: Number(wire.failureCount),
    waitingCount: Number(wire.waitingCount),
    lastSuccessTime: dateOf(wire.lastSuccessTime),
    lastFailureTime: dateOf(wire.lastFailureTime),
    lastError: wire.lastError,
    openTime: dateOf(wire.openTime),
    nextProbeTime: dateOf(wire.nextProbeTime),
    disabledCount: wire.disabledCount,
    limit: wire.limit ? rateLimitOf(wire.limit) : undefined,
    connections: wire.connections ? connectionLimitOf(wire.connections) : undefined,
    allowedConnections: wire.allowedConnections,
  }
}

export function acknowledgementOf(wire: MessageOutputs['Acknowledgement']): Acknowledgement {
  return {
    actor: wire.actor,
    note: wire.note,
    createTime: dateOf(wire.createTime),
    until: dateOf(wire.until),
    endCount: Number(wire.endCount),
  }
}

export function problemOf(wire: MessageOutputs['Problem']): Problem {
  return {
    namespace: wire.namespace,
    problemId: wire.problemId,
    kind: shortName('PROBLEM_KIND_', wire.kind),
    severity: optionalName('ALERT_SEVERITY_', wire.severity) ?? 'ERROR',
    subjectKind: wire.subjectKind,
    subject: wire.subject,
    queue: wire.queue,
    count: Number(wire.count),
    title: wire.title,
    detail: wire.detail,
    error: wire.error,
    sinceTime: dateOf(wire.sinceTime),
    remedy: wire.remedy,
    command: wire.command,
    acknowledgement: wire.acknowledgement ? acknowledgementOf(wire.acknowledgement) : undefined,
  }
}

export function historyCountsOf(wire: MessageOutputs['HistoryCounts']): HistoryCounts {
  return {
    createdCount: Number(wire.createdCount),
    startedCount: Number(wire.startedCount),
    succeededCount: Number(wire.succeededCount),
    failedAttemptCount: Number(wire.failedAttemptCount),
    deadLetterCount: Number(wire.deadLetterCount),
    expiredCount: Number(wire.expiredCount),
    skippedCount: Number(wire.skippedCount),
    meanDelayMs: msOf(wire.meanDelay),
    maxDelayMs: msOf(wire.maxDelay),
    meanDurationMs: msOf(wire.meanDuration),
    completedCount: Number(wire.completedCount),
  }
}

export function historyStepOf(wire: MessageOutputs['HistoryStep']): HistoryStep {
  return {
    startTime: dateOf(wire.startTime) ?? new Date(0),
    counts: historyCountsOf(wire.counts ?? unset('HistoryCounts')),
    incomplete: wire.incomplete,
  }
}

export function historyTotalOf(wire: MessageOutputs['HistoryTotal']): HistoryTotal {
  return {
    name: wire.name,
    counts: historyCountsOf(wire.counts ?? unset('HistoryCounts')),
  }
}

export function historyOf(wire: MessageOutputs['GetHistoryResponse']): History {
  return {
    steps: wire.steps.map(historyStepOf),
    stepMs: msOf(wire.step) ?? 0,
    total: historyCountsOf(wire.total ?? unset('HistoryCounts')),
    queues: wire.queues.map(historyTotalOf),
    receivers: wire.receivers.map(historyTotalOf),
  }
}

export function latePeriodOf(wire: MessageOutputs['LatePeriod']): LatePeriod {
  return {
    namespace: wire.namespace,
    queue: wire.queue,
    cause: shortName('FORECAST_BASIS_', wire.cause),
    startTime: dateOf(wire.startTime) ?? new Date(0),
    endTime: dateOf(wire.endTime),
    maxDelayMs: msOf(wire.maxDelay),
    taskCount: Number(wire.taskCount),
    peakTime: dateOf(wire.peakTime) ?? new Date(0),
    rate: wire.rate,
    host: wire.host,
  }
}

export function forecastLimitOf(wire: MessageOutputs['ForecastLimit']): ForecastLimit {
  return {
    namespace: wire.namespace,
    queue: wire.queue,
    rate: wire.rate,
    basis: shortName('FORECAST_BASIS_', wire.basis),
    measureTime: dateOf(wire.measureTime),
    host: wire.host,
  }
}

export function forecastSourceOf(wire: MessageOutputs['ForecastSource']): ForecastSource {
  return {
    namespace: wire.namespace,
    queue: wire.queue,
    times: wire.times,
    timeZone: wire.timeZone,
    jitterMs: msOf(wire.jitter) ?? 0,
    count: Number(wire.count),
    scheduleCount: Number(wire.scheduleCount),
    scheduleIds: wire.scheduleIds,
    firstTime: dateOf(wire.firstTime) ?? new Date(0),
    timesSummary: wire.timesSummary,
  }
}

export function forecastPeakOf(wire: MessageOutputs['ForecastPeak']): ForecastPeak {
  return {
    startTime: dateOf(wire.startTime) ?? new Date(0),
    endTime: dateOf(wire.endTime) ?? new Date(0),
    count: Number(wire.count),
    sources: wire.sources.map(forecastSourceOf),
    worstDelay: wire.worstDelay,
  }
}

export function forecastLaneOf(wire: MessageOutputs['ForecastLane']): ForecastLane {
  return {
    limit: wire.limit ? forecastLimitOf(wire.limit) : undefined,
    taskCounts: wire.taskCounts,
    runCounts: wire.runCounts,
    waitingCounts: wire.waitingCounts,
    delaySeconds: wire.delaySeconds,
  }
}

export function forecastFieldsOf(wire: MessageOutputs['Forecast']): ForecastFields {
  return {
    startTime: dateOf(wire.startTime) ?? new Date(0),
    stepMs: msOf(wire.step) ?? 0,
    overdueCount: Number(wire.overdueCount),
    latePeriods: wire.latePeriods.map(latePeriodOf),
    limits: wire.limits.map(forecastLimitOf),
    peak: wire.peak ? forecastPeakOf(wire.peak) : undefined,
    sources: wire.sources.map(forecastSourceOf),
    notes: wire.notes,
    lowerBound: wire.lowerBound,
    changedScheduleIds: wire.changedScheduleIds,
    changedScheduleCount: Number(wire.changedScheduleCount),
    lanes: wire.lanes.map(forecastLaneOf),
    queueCount: wire.queueCount,
  }
}
