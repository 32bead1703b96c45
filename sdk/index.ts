// The public exports of `@schedd/client`; exports.test.ts pins their names.

export { SchedulerClient } from './client.ts'
export type * from './client-types.ts'
export type {
  ClusterStatus,
  NodeStatus,
  ReplicaStatus,
  ShardMap,
  ShardStatus,
} from './cluster-status.ts'
export {
  type FieldViolation,
  SchedulerError,
  type SchedulerErrorDetails,
  type TryAgain,
} from './errors.ts'
export type { MethodName, RequestOf, ResponseOf } from './methods.ts'
export {
  type BatchLimits,
  type CallOptions,
  defaultBatchLimits,
  type SchedulerClientOptions,
} from './options.ts'
export type { Warning } from './warnings.ts'
export type { SecurityOptions, TlsOptions } from './security.ts'
export { defaultRetryPolicy, type RetryPolicy } from './call-retry-policy.ts'
export { ConnectionClient, type ConnectionTest } from './connection-client.ts'
export {
  ChannelClient,
  type ChannelTest,
  type NotificationChannel,
  RuleClient,
} from './notification-client.ts'
export type { Forecast, ForecastOptions, ForecastStep } from './forecast.ts'
export type { HttpStatuses, Payload, TargetKind } from './field-codecs.ts'
export { enqueueTasks, outboxSchema } from './outbox.ts'
export * from './outbox-relay.ts'
export { CalendarClient } from './calendar-client.ts'
export {
  type ApplyOptions,
  ConfigClient,
  type Declared,
  type ResourceChange,
  type ResourceKind,
} from './config-client.ts'
export type * from './failure-client.ts'
export type {
  ChildInput,
  GroupClient,
  GroupInput,
  GroupPolicy,
  HeldAttempt,
} from './group-client.ts'
export { joinKeySlices } from './key-slices.ts'
export { type ApplyRequest, applyResources, type Change } from './resource-apply.ts'
export type { Resource } from './resource-parts.ts'
export { NamespaceClient } from './namespace-client.ts'
export type * from './problem-client.ts'
export { QueueClient } from './queue-client.ts'
export type * from './queue-types.ts'
export { OperationClient } from './operation-client.ts'
export { ReportClient, type ReportedFailure } from './report-client.ts'
export { ScheduleClient } from './schedule-client.ts'
export { wireScheduleChangesOf, wireScheduleOf, wireTimesOf } from './schedule-codec.ts'
export type * from './schedule-types.ts'
export * from './secret-client.ts'
export { wireChangesOf, wireTaskOf } from './task-codec.ts'
export { taskFilterToWire as filterOf } from './generated/to-wire.ts'
export { dedupe, type DedupeOptions } from './worker-dedupe.ts'
export { newTaskId } from './task-id.ts'
export type * from './generated/types.ts'
export { Worker } from './worker.ts'
export {
  type AbortCause,
  AttemptAborted,
  NonRetryableError,
  RetryAfter,
  Snooze,
  type SnoozeOptions,
} from './worker-outcomes.ts'
export type * from './worker-types.ts'
export {
  batched,
  type BatchHandler,
  type BatchItem,
  type BatchOptions,
  type BatchOutcomes,
} from './worker-batch.ts'
export type { TaskLog, TaskLogOptions } from './task-log.ts'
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
export type { HealthOptions } from './jobs/health.ts'
export type { JobStyle } from './jobs/job-style.ts'
export type { Duration } from './jobs/durations.ts'
export { all, type AllOptions, type GroupEnqueueOptions } from './jobs/group.ts'
export type { Group, GroupMember, Member, Members } from './jobs/group.ts'
export { type Implementation, type Job, job } from './jobs/job.ts'
export { JobFailed } from './jobs/job-failed.ts'
export type { JobHandle, JobUpdate, ResultOptions } from './jobs/job-handle.ts'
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
  JobScheduleOptions,
  JobSettings,
  MemberOptions,
  Middleware,
  Monthly,
  RetryOn,
  StepOptions,
  When,
} from './jobs/job-types.ts'
export { type StandardSchema, unchecked } from './jobs/standard-schema.ts'
