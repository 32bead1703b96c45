// The interface of a shard's replicated state machine, which is pure and synchronous.
//
// `apply` works in memory, and reads other records synchronously through `RecordReader`. The
// changes since the last flush form the overlay. The replica that hosts the machine takes them
// (`takeChanges`), writes them in one atomic batch with `meta`, and confirms (`changesWritten`).
// Distant timers are stored in the due index on disk. `beginLoad`, `addLoaded` and `endLoad` move a
// time window of that index into the timing wheel. Due tasks are queued in the ready lanes, one per
// priority, or on a wait list while a pause, a limit or a missing worker holds them back.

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
import type { ScheduleRecord } from './records/schedule-records.ts'
import type { VisibleTaskState } from './records/states.ts'
import type { TaskTransition } from './effects/transitions.ts'
import type { DueRow, StoredTaskPart } from './records/rows.ts'
import type { Paging } from './store/paging-types.ts'

export * from './records/rows.ts'
export type * from './store/paging-types.ts'
import type { WaitListType } from './dispatch/wait-list.ts'

/** Reads records from disk, ignoring the overlay. A missing record is returned as undefined. */
export interface RecordReader {
  readTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
  readReservation(key: string): ReservationRecord | undefined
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
  | Readonly<Change<ScheduleRecord, undefined, 'schedule'>>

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
  /** Returns the measurements that the last entry produced for metrics. */
  measurements(): readonly Measurement[]

  readTask(key: string): TaskRecord | undefined
  /** Reads a task without caching it, for scans that reject most of what they read. */
  peekTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
  readReservation(key: string): ReservationRecord | undefined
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
  /** The number of leases in each `namespace/`, `namespace/queue` and `namespace/queue/key`. */
  leasesByScope(): ReadonlyMap<string, number>
  /** Counts the leases in one of those scopes. */
  leasesAt(scope: string): number
  /** Counts each lease in one more scope, until the next call. Reads every leased task. */
  setLeaseScope(scopeOf: (task: TaskRecord) => string | undefined): void
  /** Sets the function that is told of each scope whose number of leases changes. */
  setLeaseListener(listener: ((scope: string) => void) | undefined): void
  /** Adds a function that is told the key of each task whose lease ends or is replaced. */
  addLeaseEndListener(listener: (key: string) => void): void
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
  /** The due tasks by queue. A `DueCounter` must bring them up to date before they are read. */
  readonly dueCounts: DueCounts

  /** Reports the task's changes through `takeTouched`, on this node only. */
  watch(key: string): void
  unwatch(key: string): void
  /** Watched tasks that changed since the last call. */
  takeTouched(): readonly string[]

  // ---- The leader's view. These are hints, which are checked again when a command is applied.
  /**
   * Returns the next time at which the leader has to advance the clock, or undefined if no timer is
   * loaded. Tasks that are already due are ignored, since they only need `collectDue`.
   */
  nextDueMs(withRemovals?: boolean): number | undefined
  /** Returns when the next task's retention ends, or Infinity if no such timer is loaded. */
  nextRemovalMs(): number
  /** Moves up to `limit` due timers from the wheel into the ready lanes; returns how many. */
  collectDue(limit: number, asOfMs?: number): number
  /**
   * Moves up to `limit` tasks and schedules that have waited for the present (PRESENT-2) into the
   * ready lanes. Returns when the next is due, or undefined if none waits.
   */
  collectPutAside(limit: number, asOfMs: number): number | undefined
  readonly readyCount: number
  /** Counts the timers that are due but have not been collected yet, including stale ones. */
  uncollectedCount(): number
  /** Counts the ready tasks that `takeWork` has yet to take. */
  countUnreadJobs(): number
  /** Lists the priorities on a wait list, highest first. '' stands for what `takeReady` takes. */
  lanesInUse(waitList: string): number[]
  laneSize(lane: number, waitList: string): number
  /** Returns the task that would leave the lane next. */
  peekLane(lane: number, waitList: string): TaskRecord | undefined
  /**
   * Takes up to `limit` ready tasks out of the lanes, by priority and then by due time. Return
   * those that could not be granted with `putBackReady`.
   */
  takeReady(limit: number, asOfMs?: number, onlyLane?: number): TaskRecord[]
  /** Takes ready tasks that workers pull. `takeReady` never returns those. */
  takeWork(limit: number, asOfMs?: number): TaskRecord[]
  /**
   * Returns a taken task to the front of its lane. If it is not due at `asOfMs`, which defaults to
   * the clock, it goes back to the timing wheel and loses its place.
   */
  putBackReady(key: string, asOfMs?: number): void
  /** Lets a ready task pass its lane's backlog. Tasks with a fairness key take turns anyway. */
  promoteReady(key: string, lane: number): void
  /**
   * Puts a ready task first among those of its priority and fairness key, if the first of them has
   * the same due time. Returns whether it did.
   */
  moveReadyToFront(key: string): boolean
  /** Sets the function that is told of each task that `collectDue` finds. */
  setCollectListener(listener: ((key: string, dueMs: number) => void) | undefined): void
  /**
   * Moves a taken task to a wait list, until it is released from there. By default it goes last.
   * With `byAge`, it goes first if it is older than the task that is first now. With `apart`, it
   * joins a second group, which takes turns with all other tasks of its queue.
   */
  holdReady(key: string, waitList: string, place?: 'byAge' | 'apart'): void
  /** Takes a held or ready task. Returns undefined if it is neither, or may not start after all. */
  takeTask(key: string, asOfMs: number): TaskRecord | undefined
  /** Moves a task from its wait list back to the ready lanes. */
  releaseHeldTask(key: string): void
  /** Sets the function that is told of each task that leaves a wait list, for whatever reason. */
  setUnholdListener(listener: (id: number) => void): void
  /** The wait list that holds a task, if any. */
  heldAt(key: string): string | undefined
  /** The key of the task with the same ordering key that blocks this one. */
  findOrderBlocker(task: TaskRecord): string | undefined
  /**
   * Lets one task of this priority that was released from the wait list go next. The task that
   * gives up its turn was released from the wait list `from`, which is '' if it has not waited.
   */
  prioritizePermitHolder(waitList: string, priority: number, from: string): void
  waitLists(type?: WaitListType): string[]
  /** Counts the tasks on a wait list, optionally only those of one `namespace/queue`. */
  parkedCount(waitList: string, queue?: string): number
  /** Counts the tasks that were released from the wait list and are still in the ready lanes. */
  releasedCount(waitList: string): number
  /** Whether a taken task had been released from a wait list. */
  wasReleased(key: string): boolean
  /** Returns that wait list, or ''. */
  releasedFrom(key: string): string
  /** Gives each held task a small id, which it keeps until it leaves its wait list. */
  readonly heldIds: { find(key: string): number; keyOf(id: number): string }
  /**
   * Sets the function that returns the operator's override of the weight of a fairness key in a
   * `namespace/queue`, or 0 if there is no override.
   */
  setWeightOverrides(weightOf: (queue: string, key: string) => number): void
  /** Moves up to `limit` tasks from a wait list back to the ready lanes; returns how many. */
  releaseHeld(waitList: string, limit: number, onlyLane?: number): number
  /** Takes up to `limit` schedules whose next occurrence is due by `clockMs`. */
  takeDueSchedules(limit: number, asOfMs?: number): ScheduleRecord[]
  putBackSchedule(key: string): void
  auditDue(isFull: boolean): void
  rebuildDue(): void
  countWaitLists(type: WaitListType): number
  listParked(waitList: string): string[]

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
  /** Compares the derived indexes with the records, and throws if they differ. Tests call this. */
  checkInvariants(): void
}

/** Watches a replay of the log, to keep the records that it removes. It must change nothing. */
export interface MachineObserver {
  beforeCommand(command: Command): void
  beforeTaskRemoval(task: TaskRecord): void
  beforeScheduleRemoval(schedule: ScheduleRecord): void
}
