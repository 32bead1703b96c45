// The replicated state machine of one shard: everything that other folders may import.

export { ancestorsOf, keeperOf } from './ancestors.ts'
export { hasFailedWaiting } from './barriers.ts'
export { isBufferedRun, previewBufferedRun, readTaskOrBufferedRun } from './buffered-runs.ts'
export * from './family-records.ts'
export { cutText, logBytes, newestLines } from './attempt-output.ts'
export { type DigestRoom, measureRoom, placeEvent } from './collect.ts'
export type * from './command.ts'
export { createMachine } from './create-machine.ts'
export { TaskCounts } from './counts.ts'
export { mix } from './digest.ts'
export { findUncountedSuccess, isKnownDone } from './late-success.ts'
export { noSession, timeoutAtMs } from './leases.ts'
export { latestLevel } from './level.ts'
export { limits } from './limits.ts'
export { TallyRecount } from './recount.ts'
export { backoffMs } from './retry.ts'
export { requestName, requestSpan } from './idempotency.ts'
export * from './machine.ts'
export { TimingWheel } from './timing-wheel.ts'
export type { MachineEvent, MachineEventType } from './events.ts'
export { type Measurement, type RepeatCause, repeatCauses } from './measurements.ts'
export type { TaskTransition } from './transitions.ts'
export * from './records.ts'
export * from './schedule-records.ts'
export { occurrenceKey } from './occurrence-name.ts'
export {
  collectedBytes,
  contentBytes,
  countedAttempts,
  deadRowOf,
  ageBeginsMs,
  dueAtMs,
  dueExtraOf,
  isSnoozed,
  hasEnded,
  isWaiting,
  isHolder,
  isTooOld,
  levelsGained,
  missedStart,
  plainDefinition,
  plainTask,
  retainedUntilMs,
  retentionMsOf,
  stateAt,
  waitDeadlineMs,
  scheduleDueMs,
  initialTask,
} from './tasks.ts'
export * from './qualified-name.ts'
export * from './states.ts'
export * from './wait-list.ts'
