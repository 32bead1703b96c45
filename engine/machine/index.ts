// The replicated scheduler of one shard: all that other folders may import.

export type * from './command.ts'
export { createMachine, type MachineOptions } from './create-machine.ts'
export { countedStates, countTasks, TaskCounts } from './counts.ts'
export { mix } from './digest.ts'
export { noSession } from './leases.ts'
export { limits } from './limits.ts'
export { orderWaitList } from './order-view.ts'
export { workerWaitList } from './ready.ts'
export { requestSpan } from './state.ts'
export type {
  ChangeSet,
  DeadRow,
  DueRow,
  RecordReader,
  LeasedTask,
  Machine,
  RecordChange,
  RevokedLease,
  StoredTaskPart,
  TimerKind,
} from './machine.ts'
export { TimingWheel } from './timing-wheel.ts'
export type { MachineEvent, MachineEventType } from './events.ts'
export * from './records.ts'
export * from './schedule-records.ts'
export { occurrenceKey } from './occurrence-name.ts'
export {
  countedAttempts,
  deadRowOf,
  ageBeginsMs,
  dueAtMs,
  dueExtraOf,
  isPutOff,
  hasEnded,
  isHolder,
  isTooOld,
  missedStart,
  plainDefinition,
  plainTask,
  retentionMsOf,
  scheduleDueMs,
  taskAsMade,
} from './tasks.ts'
export * from './qualified-name.ts'
export { attemptOutcomes, liveStates, namesByCode, taskStates, terminalStates } from './states.ts'
