// The public exports of `@schedd/client`; exports.test.ts pins their names.

export { SchedulerClient, type SignalOutcome } from './client.ts'
export type * from './calls/client-types.ts'
export type {
  ClusterStatus,
  NodeStatus,
  ReplicaStatus,
  ShardMap,
  ShardStatus,
} from './monitoring/cluster-status.ts'
export {
  type FieldViolation,
  SchedulerError,
  type SchedulerErrorDetails,
  type TryAgain,
} from './base/errors.ts'
export type { MethodName, RequestOf, ResponseOf } from './calls/methods.ts'
export {
  type BatchLimits,
  type CallOptions,
  defaultBatchLimits,
  type SchedulerClientOptions,
} from './calls/options.ts'
export type { Warning } from './base/warnings.ts'
export type { SecurityOptions } from './calls/security.ts'
export type { TlsOptions } from './calls/tls-context.ts'
export { defaultRetryPolicy, type RetryPolicy } from './calls/call-retry-policy.ts'
export { ConnectionClient, type ConnectionTest } from './resources/connection-client.ts'
export {
  ChannelClient,
  type ChannelTest,
  type NotificationChannel,
  RuleClient,
} from './resources/notification-client.ts'
export type { Forecast, ForecastOptions, ForecastStep } from './resources/forecast.ts'
export type { HttpStatuses, Payload, TargetKind } from './base/field-codecs.ts'
export { enqueueTasks, outboxSchema } from './outbox/outbox.ts'
export * from './outbox/outbox-relay.ts'
export { CalendarClient } from './resources/calendar-client.ts'
export {
  type ApplyOptions,
  ConfigClient,
  type Declared,
  type ResourceChange,
  type ResourceKind,
} from './config/config-client.ts'
export type * from './monitoring/failure-client.ts'
export type {
  ChildInput,
  GroupClient,
  GroupInput,
  GroupPolicy,
  HeldAttempt,
} from './tasks/group-client.ts'
export { joinKeySlices } from './config/key-slices.ts'
export { type ApplyRequest, applyResources, type Change } from './config/resource-apply.ts'
export type { Resource } from './config/resource-parts.ts'
export { NamespaceClient } from './resources/namespace-client.ts'
export type * from './monitoring/problem-client.ts'
export { QueueClient } from './resources/queue-client.ts'
export type * from './resources/queue-types.ts'
export { OperationClient } from './resources/operation-client.ts'
export { ReportClient, type ReportedFailure } from './tasks/report-client.ts'
export { ScheduleClient } from './resources/schedule-client.ts'
export { wireScheduleChangesOf, wireScheduleOf, wireTimesOf } from './resources/schedule-codec.ts'
export type * from './resources/schedule-types.ts'
export * from './resources/secret-client.ts'
export { wireChangesOf, wireTaskOf } from './tasks/task-codec.ts'
export { taskFilterToWire as filterOf } from './generated/to-wire.ts'
export { dedupe, type DedupeOptions } from './worker/worker-dedupe.ts'
export { newTaskId } from './base/task-id.ts'
export type * from './generated/types.ts'
export { Worker } from './worker/worker.ts'
export {
  type AbortCause,
  AttemptAborted,
  NonRetryableError,
  RetryAfter,
  Snooze,
  type SnoozeOptions,
} from './worker/worker-outcomes.ts'
export type * from './worker/worker-types.ts'
export {
  batched,
  type BatchHandler,
  type BatchItem,
  type BatchOptions,
  type BatchOutcomes,
} from './worker/worker-batch.ts'
export type { TaskLog, TaskLogOptions } from './tasks/task-log.ts'
export {
  type Application,
  application,
  type ApplicationOptions,
  type MissingHandlers,
  type RunningApplication,
  type WorkArguments,
  type WorkSettings,
} from './jobs/application.ts'
export type { ApplicationLog, DeclareResult } from './jobs/declarer.ts'
export type { AwaitedJobs, MemberFailure, MemberResult } from './jobs/awaited.ts'
export { chain, type Step } from './jobs/chain.ts'
export { isJobProcess } from './processes/job-process.ts'
export type { HealthOptions } from './jobs/health.ts'
export type { JobStyle } from './jobs/job-style.ts'
export type { Duration } from './jobs/durations.ts'
export { all, type AllOptions, type GroupEnqueueOptions } from './jobs/group.ts'
export type { Group, GroupMember, Member, Members } from './jobs/group.ts'
export { type Implementation, type Job, job } from './jobs/job.ts'
export { JobFailed } from './jobs/job-failed.ts'
export type { JobHandle, JobUpdate, ResultOptions, SignalOptions } from './jobs/job-handle.ts'
export type {
  JobBulkOptions,
  JobCounts,
  JobFilter,
  JobQueue,
  JobState,
  JobTasks,
  StoredJob,
} from './jobs/job-tasks.ts'
export type {
  EnqueueOptions,
  FailureHandler,
  JobBatch,
  JobCall,
  JobCatchup,
  JobContext,
  JobDefaults,
  JobDigest,
  JobItem,
  JobPolicy,
  JobRetry,
  JobPauseOptions,
  JobResumeOptions,
  JobScheduleChanges,
  JobScheduleOptions,
  JobSettings,
  MemberOptions,
  Middleware,
  Monthly,
  RetryOn,
  StepOptions,
  When,
  RunContext,
} from './jobs/job-types.ts'
export { type StandardSchema, unchecked } from './jobs/standard-schema.ts'
export {
  type RunningStep,
  type StepEnqueueOptions,
  StepFailed,
  type Steps,
  type WaitForOptions,
} from './jobs/step-types.ts'
export type {
  JobStep,
  ReturnedBegunOperation,
  ReturnedDeadLetter,
  ReturnedNotificationRule,
} from './generated/types.ts'
