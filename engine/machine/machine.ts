// The interface of a shard's replicated state machine, which is pure and synchronous.
//
// `apply` works in memory, and reads other records synchronously through `RecordReader`. The
// changes since the last flush form the overlay. The replica that hosts the machine takes them
// (`takeChanges`), writes them in one atomic batch with `meta`, and confirms (`changesWritten`).
// Distant timers are stored in the due index on disk. `beginLoad`, `addLoaded` and `endLoad` move a
// time window of that index into the timing wheel. The queues of due tasks are not replicated, and
// lie outside the machine (engine/dispatch/lanes/).

import type { Command, CommandBatch, Outcome } from './command.ts'
import type { MachineEvent } from './effects/events.ts'
import type { Measurement } from './effects/measurements.ts'
import type { DueCounts } from './records/due-counts.ts'
import type {
  QueueCounts,
  ReservationRecord,
  SessionRecord,
  ShardMeta,
  TaskRecord,
} from './records/records.ts'
import type { OutcomeList, RememberedOutcomes } from './records/outcome-records.ts'
import type { ScheduleRecord } from './records/schedule-records.ts'
import type { VisibleTaskState } from './records/states.ts'
import type { TaskTransition } from './effects/transitions.ts'
import type { DueRow, StoredSchedulePart, StoredTaskPart } from './records/rows.ts'
import type { Paging } from './store/paging-types.ts'

export * from './records/rows.ts'
export type * from './store/paging-types.ts'

/** Reads records from disk, ignoring the overlay. A missing record is returned as undefined. */
export interface RecordReader {
  readTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
  readReservation(key: string): ReservationRecord | undefined
  readOutcomeList(key: string): OutcomeList | undefined
}

export type RecordType = RecordChange['type']

/** Lets the leader leave due work in its lane until the records have come from the disk. */
export interface RecordLoader {
  /** Whether reads are slow at present. If they are not, `wouldBlock` is always false. */
  readonly isCold: boolean
  wouldBlock(type: RecordType, key: string): boolean
  /** Starts to load a record and those that follow it. The leader is woken when it has arrived. */
  request(type: RecordType, first: string, listNext: () => readonly string[]): void
}

/** The writes that a flush has to make for one key. */
export interface Change<R, P, T extends string> {
  readonly type: T
  readonly key: string
  /**
   * The record to write, or undefined to delete it. If the live record changes during the flush,
   * this becomes a copy of its earlier state (OVERLAY-5).
   */
  record: R | undefined
  /** The indexed fields of the record that is now on disk, if there is one. */
  readonly stored: P | undefined
  /** The due index row to delete. It is undefined if there is none, or if the row is unchanged. */
  removeDue: DueRow | undefined
  putDue: DueRow | undefined
}

export type RecordChange =
  | Readonly<Change<TaskRecord, StoredTaskPart, 'task'>>
  | Readonly<Change<ReservationRecord, undefined, 'reservation'>>
  | Readonly<Change<OutcomeList, undefined, 'outcomes'>>
  | Readonly<Change<ScheduleRecord, StoredSchedulePart, 'schedule'>>

export interface EntryPosition {
  readonly index: number
  readonly term: number
}

/** A consistent cut: everything up to `meta.appliedIndex`, nothing after it. */
export interface ChangeSet {
  readonly meta: ShardMeta
  /** One change per record. Later entries do not alter them while they are written (OVERLAY-5). */
  readonly changes: readonly RecordChange[]
}

export interface LeasedTask {
  readonly key: string
  readonly number: number
  readonly sessionId: number
  readonly token: number
  readonly attempt: number
  readonly deadlineMs: number
  /** Whether the attempt has timed out, and the task waits for its handler (LEASE-10). */
  readonly isOverrunning: boolean
}

/** A lease that was taken from its executor because its task was cancelled. */
export interface RevokedLease {
  readonly task: number
  readonly sessionId: number
  readonly token: number
  /** If set, the lease stays valid, and its holder is only asked to stop and report the result. */
  readonly isAsked?: true
}

/**
 * Loads and pins records in memory before they are due. This never affects an outcome (AHEAD-1).
 */
export interface ReadAhead {
  /** The loaded FIRE and SCHEDULE timers in [fromMs, untilMs), in no order. Some may be stale. */
  timers(fromMs: number, untilMs: number): Generator<DueRow, void>
  /**
   * Pins the timer's record until `unpinBefore` is called with a later round. Rounds count from 1.
   * If the timer is a schedule's next occurrence, the schedule is returned.
   */
  pin(timer: DueRow, round: number): ScheduleRecord | undefined
  unpinBefore(round: number): void
  /** An estimate of the heap that pinned records take. */
  pinnedBytes(): number
  /** Whether the machine knows the record, or its absence, without asking its `RecordReader`. */
  isInMemory(type: RecordType, key: string): boolean
  /** Returns whether reading the task would block. If so, it is loaded, and the leader is woken. */
  requestIfOnDisk(key: string): boolean
  /** Reads from `records` what applying these batches is likely to read. */
  visitNeeds(batches: readonly CommandBatch[], records: RecordReader): void
}

export interface Machine {
  readonly appliedIndex: number
  readonly clockMs: number
  /**
   * The feature level, which selects the version of the rules that the machine follows (APPLY-2).
   */
  readonly level: number
  readonly stampedFrom: ShardMeta['stampedFrom']
  /** When the shard first ran after its last restore, or undefined if it was never restored. */
  readonly restoredAtMs: number | undefined
  readonly taskCount: number
  /**
   * True if the shard was restored from a backup and its clock has not advanced since. The next
   * advance ends the period in which the old cluster may have run tasks.
   */
  readonly isLostPeriodOpen: boolean
  /** A live view of the state hash, which is equal on all replicas at the same `appliedIndex`. */
  readonly stateHash: { readonly high: number; readonly low: number }
  readonly sessions: ReadonlyMap<number, SessionRecord>
  readonly leaseCount: number
  /** The number of leases that depend on a session, and not on a receiver's report (LEASE-6). */
  readonly sessionLeaseCount: number
  /** Records and bytes that wait to be flushed. */
  readonly dirtyCount: number
  readonly dirtyBytes: number

  /** The time up to which the due index must be loaded before `batch` is applied, if any. */
  loadNeeded(batch: CommandBatch): number | undefined
  /**
   * Applies one entry (APPLY-1). Raft's empty entries come with no commands. Each change of a task
   * is appended to `transitions`.
   */
  apply(entry: EntryPosition, batch: CommandBatch, transitions?: TaskTransition[]): Outcome[]
  /** Reports the commands and removals of all later entries to the observer. */
  observe(observer: MachineObserver): void

  /** The events of the last entry, in order. Applying the next entry discards them. */
  takeEvents(): readonly MachineEvent[]
  /** Returns and forgets the measurements that the last entry produced for metrics. */
  takeMeasurements(): readonly Measurement[]

  readTask(key: string): TaskRecord | undefined
  /** Reads a task without caching it, for scans that reject most of what they read. */
  peekTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
  readReservation(key: string): ReservationRecord | undefined
  /** Reads one stored list without caching it. */
  readOutcomeList(key: string): OutcomeList | undefined
  /** Returns undefined if there is no such schedule, or the shard's level keeps no outcomes. */
  readRememberedOutcomes(scheduleKey: string): RememberedOutcomes | undefined
  stateOf(task: TaskRecord): VisibleTaskState
  leasesOf(sessionId: number): LeasedTask[]
  /** The ids of the sessions that hold at least one lease, in no fixed order. */
  sessionsWithLeases(): number[]
  /** All leases in force, in no fixed order. */
  leases(): Iterable<LeasedTask>
  /** Returns the lease token of the task with this number, or undefined if it has no lease. */
  leaseTokenOf(task: number): number | undefined
  /** Returns whether a webhook's receiver has taken the lease over, to report later (LEASE-6). */
  isTakenOver(task: number): boolean
  /** Leases that the last entry revoked; their executors must be notified. */
  revoked(): readonly RevokedLease[]
  /** Returns the exact number of tasks by namespace, queue and stored state. */
  counts(): readonly QueueCounts[]
  /**
   * Returns one queue's counts in the order of `countedStates`, or undefined for an empty queue.
   */
  countsOf(namespace: string, queue: string): readonly number[] | undefined
  /** Returns how many of a queue's RETRYING tasks have snoozed instead of failed. */
  countSnoozed(namespace: string, queue: string): number
  /** Returns how many of a queue's ended tasks, other than FAILED ones, are parked (GROUP-11). */
  countParked(namespace: string, queue: string): number
  /** The due tasks by queue. A `DueCounter` must bring them up to date before they are read. */
  readonly dueCounts: DueCounts

  /** Reports the task's changes through `takeTouched`, on this node only. */
  watch(key: string): void
  unwatch(key: string): void
  /** Watched tasks that changed since the last call. */
  takeTouched(): readonly string[]

  // ---- Flushing changes to disk.
  takeChanges(): ChangeSet
  /** Confirms that the set from the last `takeChanges` is durable. Flushes must not overlap. */
  changesWritten(): void
  /** Tasks that are newer than the store, for listing; undefined marks a removed one. */
  dirtyTasks(): ReadonlyMap<string, TaskRecord | undefined>
  /** Returns the same as a list, which costs far less. Later entries may replace its records. */
  listDirtyTasks(): readonly { readonly key: string; readonly record: TaskRecord | undefined }[]

  // ---- Loading timers from the due index.
  /** Rows due before this are in the wheel. */
  readonly loadedUntilMs: number
  /**
   * Starts to load [loadedUntilMs, untilMs). The caller must open its read view of the store in the
   * same turn of the event loop.
   */
  beginLoad(untilMs: number): void
  /** `queueIds` has the queues of the tasks whose timers do not name them, by number. */
  addLoaded(rows: readonly DueRow[], queueIds?: ReadonlyMap<number, string>): void
  endLoad(): void
  readonly ahead: ReadAhead
  readonly paging: Paging
  /**
   * Registers, after a restart, a task that holds a lease or that blocks its ordering key between
   * two attempts.
   */
  restoreHolder(task: TaskRecord): void

  meta(): ShardMeta
}

/** Watches a replay of the log, to keep the records that it removes. It must change nothing. */
export interface MachineObserver {
  beforeCommand(command: Command): void
  beforeTaskRemoval(task: TaskRecord): void
  beforeScheduleRemoval(schedule: ScheduleRecord): void
}

/** Hears of the changes that concern the queues of due tasks. It cannot affect an outcome. */
export interface QueueListener {
  /** The two timers are the same object if the change has kept the task's timer. */
  taskChanged(task: TaskRecord, timer: DueRow, wasTimer: DueRow, wasQueue: string): void
  taskRemoved(key: string): void
  /** A command that was meant to lease or end the task may have left it as it was. */
  taskConsidered(key: string): void
  /** A task with this ordering key has changed, so the next one may be free to start. */
  orderChanged(orderingKey: string | undefined): void
  /** The schedule has a new timer, or none. */
  scheduleMoved(key: string): void
  scheduleConsidered(key: string): void
  clockRewound(): void
}
