// The rows of the indexes that are derived from a shard's records: timers and dead letters.

import type { TaskRecord } from './records.ts'
import type { ScheduleRecord } from './schedule-records.ts'

/**
 * FIRE and SCHEDULE timers show the leader what is due, and `apply` acts on the others. The
 * positions in this list are stored, so do not reorder it.
 */
export const timerKinds = [
  'FIRE',
  'LEASE',
  'RETENTION',
  'SCHEDULE',
  'RESERVATION',
  'WAIT',
  'SWEEP',
] as const
export type TimerKind = (typeof timerKinds)[number]

/** A timer, which is one row of the due index. A record has at most one. */
export interface DueRow {
  readonly dueMs: number
  readonly number: number
  readonly kind: TimerKind
  /** The task's ready lane. It is meaningful only in a FIRE timer. */
  readonly priority: number
  readonly key: string
  /**
   * This is present only in the FIRE timer of a task with a fairness or ordering key. Rows written
   * by older builds lack it.
   */
  readonly extra?: DueExtra | undefined
}

/** The fields that are needed to queue a task without reading its record. */
export interface DueExtra {
  readonly queue: string
  /** The task's fairness key, or '' if it has none. */
  readonly fairnessKey: string
  readonly weight: number
  /** This is present only if the task has an ordering key. */
  readonly turn?: Turn | undefined
}

/** A task's position among the tasks with the same ordering key. */
export interface Turn {
  /** The ordering key, qualified by its namespace and queue. */
  readonly orderingKey: string
  /** The sort key: the task's `fireAtMs`, which retries do not change. */
  readonly atMs: number
  /**
   * True if the task is between two attempts. It then blocks later tasks even while it is not due.
   */
  readonly isBetween: boolean
}

/** The fields of a stored task that the secondary indexes on disk depend on. */
export type StoredTaskPart = Readonly<
  Pick<TaskRecord, 'number' | 'state' | 'endedAtMs' | 'definition' | 'extra'>
>

/** The fields of a stored schedule by which its job's next run is found. */
export type StoredSchedulePart = Readonly<
  Pick<ScheduleRecord, 'template' | 'paused' | 'nextNominalMs'>
>

/** One row of the index of dead letters: a FAILED task has exactly one. */
export interface DeadRow {
  readonly namespace: string
  readonly queue: string
  readonly endedAtMs: number
  readonly number: number
}
