// The face of the replicated scheduler of one shard, pure and synchronous.
//
// How it sits in its shell: `apply` runs on memory. Facts that are not in memory are read through
// `RecordReader` (synchronously, from the state store). What changed since the last flush is the
// overlay; the shell takes it (`takeChanges`), writes it in one atomic batch together with `meta`,
// and reports back (`changesWritten`). Coarse timers live in the due index on disk;
// `beginLoad/addLoaded/endLoad` move a window of it into the wheel, ahead of the clock.

import type { Command, CommandBatch, Outcome } from './command.ts'
import type { MachineEvent } from './events.ts'
import type { Turn } from './order.ts'
import type { DueSample } from './ready.ts'
import type {
  QueueCounts,
  ReservationRecord,
  SessionRecord,
  ShardMeta,
  TaskDefinition,
  TaskRecord,
  TaskState,
  VisibleTaskState,
} from './records.ts'
import type { ScheduleRecord } from './schedule-records.ts'

/** The durable facts, without what the overlay holds. Absent: never existed or was removed. */
export interface RecordReader {
  readTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
  readReservation(key: string): ReservationRecord | undefined
}

/** What a timer is for. FIRE and SCHEDULE are hints to the leader; the others act in apply. */
export type TimerKind = 'FIRE' | 'LEASE' | 'RETENTION' | 'SCHEDULE' | 'CLAIM'

/** One row of the due index. A record has exactly one while it has a timer at all. */
export interface DueRow {
  readonly dueMs: number
  readonly number: number
  readonly kind: TimerKind
  /** Only meaningful for FIRE. */
  readonly priority: number
  readonly key: string
  /** Of FIRE, what few tasks say. Absent also where an older build wrote the row. */
  readonly extra?: DueExtra | undefined
}

/** What has to be known of a task before its record is read: where it waits when it is due. */
export interface DueExtra {
  readonly queue: string
  /** Who shares the queue's capacity; '' : nobody is named. */
  readonly fairnessKey: string
  readonly weight: number
  /** Of a task with an ordering key. */
  readonly turn?: Turn | undefined
}

/** What a task was when it was last stored, as far as the shell's indexes need it. */
export interface StoredTaskPart {
  readonly number: number
  readonly state: TaskState
  readonly endedAtMs: number
  readonly definition: TaskDefinition
}

/** One row of the index of dead letters: a FAILED task has exactly one. */
export interface DeadRow {
  readonly namespace: string
  readonly queue: string
  readonly endedAtMs: number
  readonly number: number
}

export type RecordChange =
  | {
      readonly type: 'task'
      readonly key: string
      /** Undefined: remove. */
      readonly record: TaskRecord | undefined
      /** What is on disk now; undefined: nothing is. */
      readonly stored: StoredTaskPart | undefined
      /** The row that is on disk now and has to go; undefined: none, or it stays as it is. */
      readonly removeDue: DueRow | undefined
      readonly putDue: DueRow | undefined
    }
  | {
      readonly type: 'claim'
      readonly key: string
      readonly record: ReservationRecord | undefined
      readonly removeDue: DueRow | undefined
      readonly putDue: DueRow | undefined
    }
  | {
      readonly type: 'schedule'
      readonly key: string
      readonly record: ScheduleRecord | undefined
      readonly removeDue: DueRow | undefined
      readonly putDue: DueRow | undefined
    }

/** A consistent cut: everything up to `meta.appliedIndex`, nothing after it. */
export interface ChangeSet {
  readonly meta: ShardMeta
  /** Ascending by key. They stay as they are now until the set is written (OVERLAY-5). */
  readonly changes: readonly RecordChange[]
}

export interface LeasedTask {
  readonly key: string
  readonly number: number
  readonly sessionId: number
  readonly token: number
  readonly attempt: number
}

/** A lease that was taken from its executor because its task was cancelled. */
export interface RevokedLease {
  readonly task: number
  readonly sessionId: number
  readonly token: number
  /** The lease stands: its executor is asked to end the attempt, and to tell how it ended. */
  readonly isAsked?: true
}

export interface Machine {
  readonly appliedIndex: number
  readonly clockMs: number
  readonly taskCount: number
  /** Of every transition so far: equal on all replicas at equal `appliedIndex`. It goes on. */
  readonly digest: { readonly high: number; readonly low: number }
  readonly sessions: ReadonlyMap<number, SessionRecord>
  /** Leases in force. */
  readonly leaseCount: number
  /** Of those the ones whose session has to be kept alive (LEASE-6). */
  readonly sessionLeaseCount: number
  /** Records and bytes that wait to be flushed. */
  readonly dirtyCount: number
  readonly dirtyBytes: number

  /**
   * Time up to which the due index has to be loaded before `batch` can be applied; undefined: it
   * can be applied now.
   */
  loadNeeded(batch: CommandBatch): number | undefined
  /**
   * Applies one entry. Entries are applied once, in order; `empty` entries come with no commands.
   */
  apply(entry: { index: number; term: number }, batch: CommandBatch): Outcome[]

  /** What the last entry made happen, in order; to be asked for before the next one is applied. */
  takeEvents(): readonly MachineEvent[]

  readTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
  readReservation(key: string): ReservationRecord | undefined
  stateOf(task: TaskRecord): VisibleTaskState
  leasesOf(sessionId: number): LeasedTask[]
  /** The token of the lease that a task has, by its number; undefined: it has none. */
  leaseTokenOf(task: number): number | undefined
  /** Its lease is its receiver's own (LEASE-6). */
  isTakenOver(task: number): boolean
  /** Leases of tasks of `namespace/queue`, or of a key of it, `namespace/queue/key`. */
  leasesAt(place: string): number
  /**
   * Leases count at one more place each, as a leader says: until it is said again. It looks at the
   * tasks of all leases.
   */
  placeLeases(placeOf: (task: TaskRecord) => string | undefined): void
  /** What the last entry took from executors: they are to be told. */
  revoked(): readonly RevokedLease[]
  /** Tasks by namespace, queue and stored state, exact. */
  counts(): readonly QueueCounts[]
  /** Of one queue, in the order of `countedStates`; undefined: it holds nothing. */
  countsOf(namespace: string, queue: string): readonly number[] | undefined
  /**
   * Keys of tasks that are due by the clock, at most `limit`. Hints: some may not be due any more.
   */
  dueSample(limit: number): DueSample

  /** Tells of each change of the task, until it is unwatched. */
  watch(key: string): void
  unwatch(key: string): void
  /** Watched tasks that changed since the last call. */
  takeTouched(): readonly string[]

  // ---- leader's view: hints, never facts; checked again when applied
  /**
   * Due time of the next thing that the clock has to reach, or of what an entry is to act on;
   * undefined: nothing loaded. What fires and was reached already waits for `collectDue`.
   */
  nextDueMs(): number | undefined
  /**
   * Moves what is due by `clockMs` from the wheel into the ready lanes, at most `limit`; returns
   * how many.
   */
  collectDue(limit: number, asOfMs?: number): number
  readonly readyCount: number
  /** Timers that are known to be due and were not collected yet; stale ones are among them. */
  uncollectedCount(): number
  /**
   * Takes up to `limit` ready tasks, most urgent first, then oldest due, that are still ready. They
   * leave the lanes; `putBackReady` returns those that could not be granted. `agingMsOf`: how long
   * a task waits until its priority counts one higher; absent: it never does.
   */
  takeReady(limit: number, asOfMs?: number, agingMsOf?: (task: TaskRecord) => number): TaskRecord[]
  /** The same for tasks that workers pull: `takeReady` gives none of them. */
  takeWork(limit: number, asOfMs?: number): TaskRecord[]
  putBackReady(key: string): void
  /** A task that was taken stays out of the lanes until its place is released. */
  holdReady(key: string, place: string): void
  /** The place where a task is held; undefined: it is not. */
  heldAt(key: string): string | undefined
  /** The key of the task that comes before it, of those with the same ordering key. */
  aheadOf(task: TaskRecord): string | undefined
  waitLists(): string[]
  /** `queue`: of those of `namespace/queue` only. */
  heldCount(place: string, queue?: string): number
  /** Of the tasks that were released from a place, those that still wait in the lanes. */
  releasedCount(place: string): number
  /** Of a task that was taken: it was released from a place. */
  cameBack(key: string): boolean
  /** An operator's word on the weight of a fairness key in `namespace/queue`; 0: none. */
  weighBy(weightOf: (queue: string, key: string) => number): void
  /** Takes up to `limit` tasks that are held at a place and still ready, as `takeReady` does. */
  takeHeld(place: string, limit: number, asOfMs?: number): TaskRecord[]
  /** Puts up to `limit` tasks of a place back into the lanes; returns how many. */
  releaseHeld(place: string, limit: number, agingMsOf?: (task: TaskRecord) => number): number
  /** Takes up to `limit` schedules whose next occurrence is due by `clockMs`. */
  takeDueSchedules(limit: number, asOfMs?: number): ScheduleRecord[]
  putBackSchedule(key: string): void

  // ---- write-behind
  takeChanges(): ChangeSet
  /** The last taken set is durable (flushes do not overlap). */
  changesWritten(): void
  /** Tasks in the overlay whose key is at or after `from` in the namespace, for listing. */
  dirtyTasks(): ReadonlyMap<string, TaskRecord | undefined>

  // ---- window of the due index
  /** Rows due before this are in the wheel. */
  readonly loadedUntilMs: number
  /** Starts to load [loadedUntilMs, untilMs); take the read view of the store in the same turn. */
  beginLoad(untilMs: number): void
  addLoaded(rows: readonly DueRow[]): void
  endLoad(): void
  /**
   * After a restart: tasks that hold something, a lease (its session comes with the meta) or,
   * between two attempts, the turn of their ordering key.
   */
  restoreHolder(task: TaskRecord): void

  meta(): ShardMeta
  /** For tests: rebuilds what is derived from the facts and compares; throws on a difference. */
  checkInvariants(): void
}

export type { Command, CommandBatch, Outcome }
