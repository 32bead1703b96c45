// Emits an event for each transition of a task or schedule. The code around the state machine
// stores and publishes the events, and no replicated state depends on them. They are derived from
// the log alone, so all replicas emit the same events, identified by the entry's index and their
// position in it.

import type { TaskRecord } from '../records/records.ts'
import type { ScheduleRecord } from '../records/schedule-records.ts'
import type { TaskState } from '../records/states.ts'

export type MachineEventType =
  | 'TASK_CREATED'
  | 'TASK_UPDATED'
  | 'TASK_CLAIMED'
  | 'TASK_STARTED'
  | 'TASK_RETRYING'
  | 'TASK_COMPLETED'
  | 'TASK_FAILED'
  | 'TASK_CANCELLED'
  | 'TASK_EXPIRED'
  | 'TASK_SKIPPED'
  | 'TASK_REDRIVEN'
  | 'LEASE_LOST'
  | 'SCHEDULE_CREATED'
  | 'SCHEDULE_UPDATED'
  | 'SCHEDULE_DELETED'
  | 'SCHEDULE_PAUSED'
  | 'SCHEDULE_RESUMED'
  | 'SCHEDULE_COMPLETED'
  | 'TARGET_DISABLED'

export interface MachineEvent {
  readonly type: MachineEventType
  /** The proposer's wall clock. */
  readonly atMs: number
  /** The key of the task or schedule, `namespace/id`. */
  readonly key: string
  /** The task's queue. It is empty for a schedule. */
  readonly queue: string
  /** The state after the event; undefined for schedules. */
  readonly state: TaskState | undefined
  /** The number of attempts that have begun. */
  readonly attempt: number
}

const byState: Readonly<Record<TaskState, MachineEventType>> = {
  PENDING: 'TASK_UPDATED',
  CLAIMED: 'TASK_CLAIMED',
  RUNNING: 'TASK_STARTED',
  RETRYING: 'TASK_RETRYING',
  COMPLETED: 'TASK_COMPLETED',
  FAILED: 'TASK_FAILED',
  CANCELLED: 'TASK_CANCELLED',
  EXPIRED: 'TASK_EXPIRED',
  SKIPPED: 'TASK_SKIPPED',
}

export interface EventSink {
  readonly atMs: number
  readonly events: MachineEvent[]
}

export function emitCreated(sink: EventSink, task: TaskRecord): void {
  emit(sink, task, task.state === 'SKIPPED' ? 'TASK_SKIPPED' : 'TASK_CREATED')
}

/**
 * Emits the events for a change of a task. `was` holds its state and attempts before the change.
 */
export function emitChanged(
  sink: EventSink,
  task: TaskRecord,
  was: { readonly state: TaskState; readonly attempts: TaskRecord['attempts'] },
): void {
  const { state } = task
  // A late success or an update can change the record of an attempt that has had its events.
  const newest = task.attempts.at(-1)
  const last = newest?.token === was.attempts.at(-1)?.token ? undefined : newest
  if (last?.outcome === 'LEASE_EXPIRED') emit(sink, task, 'LEASE_LOST')
  // The undo of a dead letter's cancel is not another failure.
  const isRestored = was.state === 'CANCELLED' && state === 'FAILED'
  if (was.state === state || isRestored) emit(sink, task, 'TASK_UPDATED')
  else if (state === 'CANCELLED') emit(sink, task, 'TASK_CANCELLED')
  else if (was.state === 'FAILED' || was.state === 'CANCELLED') emit(sink, task, 'TASK_REDRIVEN')
  else emit(sink, task, byState[state])
  if (disablesTarget(last)) emit(sink, task, 'TARGET_DISABLED')
}

/** True if this attempt's response disabled the target; false if it was disabled before. */
function disablesTarget(last: TaskRecord['attempts'][number] | undefined): boolean {
  return last?.outcome === 'TARGET_DISABLED' && last.details?.kind !== 'TARGET_DISABLED'
}

function emit(sink: EventSink, task: TaskRecord, type: MachineEventType): void {
  const { key, state, attemptCount } = task
  const { queue } = task.definition
  sink.events.push({ type, atMs: sink.atMs, key, queue, state, attempt: attemptCount })
}

export function emitSchedule(
  sink: EventSink,
  schedule: ScheduleRecord,
  type: Extract<MachineEventType, `SCHEDULE_${string}`>,
): void {
  const { key } = schedule
  sink.events.push({ type, atMs: sink.atMs, key, queue: '', state: undefined, attempt: 0 })
}

/** Changes caused by runs emit nothing here: the runs have their own task events. */
export function emitScheduleChanged(
  sink: EventSink,
  schedule: ScheduleRecord,
  was: { readonly version: number; readonly paused: boolean; readonly isExhausted: boolean },
): void {
  const { version, paused } = schedule
  const isExhausted = schedule.life?.isExhausted === true
  if (isExhausted && !was.isExhausted) emitSchedule(sink, schedule, 'SCHEDULE_COMPLETED')
  if (paused !== was.paused) {
    emitSchedule(sink, schedule, paused ? 'SCHEDULE_PAUSED' : 'SCHEDULE_RESUMED')
  } else if (version !== was.version) emitSchedule(sink, schedule, 'SCHEDULE_UPDATED')
}
