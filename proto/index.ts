// The wire protocol: the public API sched.v1, the node-to-node messages, and their codecs.

export { type OutputHeading, withCommandOutput, withoutCommandOutput } from './command-output.ts'
export { type ApiFiles, readApiComments, readApiFiles } from './descriptions.ts'
export type { Codec } from './fast-codec.ts'
export { camelCase, findValueKind, listValueKinds, snakeCase, withField } from './field-path.ts'
export { behaviorOf, fieldsExcept, isFieldSet, listSetFields, mutableFields } from './field-set.ts'
export type * from './gen/types.ts'
export { type JobOption, listJobOptions } from './job-options.ts'
export { type JsonProblem, JsonProblems, type JsonValue, formatJsonProblem } from './json-input.ts'
export { fromJson, toJson } from './json.ts'
export {
  apiLimits,
  dueTimeMsMin,
  findDueTimeProblem,
  findTaskIdProblem,
  namePatterns,
} from './limits.ts'
export { fromQuery, putAt, valueAt } from './query-json.ts'
export * from './read/index.ts'
export { checkJsonBounds, checkWireBounds } from './request-bounds.ts'
export { type ResourceName, type ResourceNames, resources } from './resources.ts'
export * from './sched-v1.ts'
export { findEndOfDay, separateDates } from './schedule-dates.ts'
export {
  estimatePresent,
  mayReplaceTiming,
  planTimingChange,
  type TimingUpdate,
} from './schedule-timing.ts'
export {
  apiCodec,
  internalCodec,
  messageType,
  type MessageName,
  wholeMessage,
} from './schema.ts'
export { schemaRoot as internalRoot } from './schema-types.ts'
export { idOnShard, shardOf } from './shard-of.ts'
export * from './status-details.ts'
