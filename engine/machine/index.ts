// The replicated state machine of one shard: everything that other folders may import.

export { hasLostWorker, restartedWorkerError } from './attempts/interruptions.ts'
export {
  ancestorsOf,
  findRemovalBlocker,
  hasCancelledAncestor,
  mayStillRun,
  parentOf,
  readChild,
} from './groups/ancestors.ts'
export {
  compareAge,
  findSuperseder,
  linksChildrenToCopy,
  listStarters,
  type Superseder,
} from './tasks/copies.ts'
export { listLineage } from './tasks/lineage.ts'
export { hasFailedWaiting } from './groups/barriers.ts'
export {
  isBufferedRun,
  previewBufferedRun,
  readTaskOrBufferedRun,
} from './schedules/buffered-runs.ts'
export { describeOutcome, wasPassedOver } from './schedules/describe-outcome.ts'
export { needsOutcomesToCatchUp } from './schedules/early-runs.ts'
export { outcomeListKeys } from './schedules/remembered-outcomes.ts'
export * from './records/outcome-records.ts'
export { lastFailure, lastFailureKind } from './attempts/last-failure.ts'
export * from './records/family-records.ts'
export { cutText, logBytes, keepNewestLines } from './attempts/attempt-output.ts'
export { type DigestRoom, measureRoom, placeEvent } from './tasks/digest-commands.ts'
export type * from './command.ts'
export { createMachine, type OwnedMachine } from './create-machine.ts'
export type { StateView } from './state.ts'
export { isKnownStale } from './timers/clock.ts'
export { UnreadOrder } from './ordering/unread-order.ts'
export { findTaskAhead, isBlockedByOrder } from './ordering/ordering-rules.ts'
export { TaskCounts } from './records/counts.ts'
export { DueCounts, type DueOfQueue } from './records/due-counts.ts'
export { mix } from './state-hash.ts'
export {
  findAttemptDueMs,
  findAttemptTimeoutMs,
  hasEarlierContent,
} from './attempts/attempt-facts.ts'
export {
  findDecidingAttempt,
  findUncountedSuccess,
  hasSucceeded,
  isKnownDone,
  maySucceedLate,
} from './attempts/late-success.ts'
export { type LeaseListener, noSession, timeoutAtMs } from './attempts/leases.ts'
export { formatIdempotencyKey, isContentInDoubt, mayKeyBeUsed } from './tasks/revisions.ts'
export { hasSameContent } from './tasks/spec-content.ts'
export {
  abandonedErrorType,
  computeOverrunMsMax,
  countOverrunPeriods,
  findNextOverrunPeriod,
  neverOverlaps,
} from './attempts/overruns.ts'
export { latestLevel } from './level.ts'
export { limits } from './limits.ts'
export { TallyRecount } from './groups/recount.ts'
export { backoffMs, hasTimeForRetry } from './attempts/retry.ts'
export { buildJobDedupeKey, chooseDedupeKey } from './tasks/job-keys.ts'
export { findCreationHash } from './tasks/creating-request.ts'
export { buildRequestKey, exclusiveKeyOf, requestSpan } from './tasks/idempotency.ts'
export * from './machine.ts'
export { TimingWheel } from './timers/timing-wheel.ts'
export type { MachineEvent, MachineEventType } from './effects/events.ts'
export { type Measurement, type RepeatCause, repeatCauses } from './effects/measurements.ts'
export type { TaskTransition } from './effects/transitions.ts'
export * from './records/records.ts'
export * from './records/log-lines.ts'
export * from './records/step-records.ts'
export { findStepFault, mayStoreSteps } from './steps/save-step.ts'
export {
  findObstacleToRepair,
  hasLostProcess,
  isSeenTimeout,
  mayHideStep,
} from './steps/late-signals.ts'
export { isSafeToRepeat } from './steps/redrive-steps.ts'
export { listStepsToRedrive, wasCaught } from './steps/step-failures.ts'
export { listGrantedSteps } from './steps/step-order.ts'
export { measureEarlyValues } from './records/early-signals.ts'
export { findStep, hasReceivedSignals, listWaitingSteps } from './steps/step-list.ts'
export * from './records/schedule-records.ts'
export { occurrenceKey, parseOccurrenceKey } from './schedules/occurrence-name.ts'
export { findReasonAt, splitPause } from './schedules/past-pauses.ts'
export { computeMoveDaysMax } from './schedules/moved-runs.ts'
export { hasRoomForBackfill, isBeingBackfilled } from './schedules/backfill-room.ts'
export { areRepairsInTheWay } from './schedules/run-slots.ts'
export {
  collectedBytes,
  contentBytes,
  countedAttempts,
  buildDeadLetterRow,
  ageBeginsMs,
  dueAtMs,
  buildDueExtra,
  isReady,
  isSnoozed,
  isSuspended,
  hasEnded,
  isWaiting,
  holdsLeaseOrOrderingKey,
  isTooOld,
  laneOf,
  plainDefinition,
  plainTask,
  hasDefaultRetention,
  neverMs,
  retainedUntilMs,
  withRetention,
  retentionMsOf,
  stateAt,
  waitDeadlineMs,
  scheduleDueMs,
  timerOfReservation,
  qualifyOrderingKey,
  timerOfSchedule,
  isParked,
  timerOfTask,
  buildInitialTask,
  workLane,
} from './tasks/task-rules.ts'
export * from './qualified-name.ts'
export * from './records/states.ts'
export { keepsPause, type PauseTerms } from './pause-rule.ts'
export { listDependents } from './undo/cancel-marks.ts'
export { isInFuture } from './timers/present.ts'
export {
  computeEarliestStartMs,
  hasDoubtfulDelay,
  listDoubtfulSleeps,
} from './tasks/wrong-times.ts'
export { computeLatestStartMs, isTooLateToStart } from './attempts/start-limits.ts'
export {
  chooseSkipReasonAtResume,
  findJitterEndMs,
  listWaitingForJitter,
} from './schedules/jittered-runs.ts'
export { buildBucketKey } from './records/stored-buckets.ts'
export * from './timers/positions.ts'
export { TaskAccounts } from './timers/task-accounts.ts'
export { type MemoryAccount, MemoryAccounts, type MemoryPool } from './store/memory-accounts.ts'
