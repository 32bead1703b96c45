// The interface of a shard's replicated state machine, which is pure and synchronous.
//
// `apply` runs on memory, and reads other records synchronously through `RecordReader`. Changes
// since the last flush form the overlay: the shell takes them (`takeChanges`), writes them in one
// atomic batch with `meta`, and confirms (`changesWritten`). Distant timers live in the due index
// on disk; `beginLoad`, `addLoaded` and `endLoad` move a window of it into the timing wheel.

import type { CommandBatch, Outcome } from './command.ts'
import type { MachineEvent } from './events.ts'
import type { Measurement } from './measurements.ts'
import type { DueSample, LongestWaiting } from './ready.ts'
import type {
  QueueCounts,
  ReservationRecord,
  SessionRecord,
  ShardMeta,
  TaskRecord,
} from './records.ts'
import type { ScheduleRecord } from './schedule-records.ts'
import type { VisibleTaskState } from './states.ts'
import type { TaskTransition } from './transitions.ts'

/** Reads stored records, without the overlay. Undefined: never existed or was removed. */
export interface RecordReader {
  readTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
  readReservation(key: string): ReservationRecord | undefined
}

/** In stored order. FIRE and SCHEDULE are hints to the leader; the others act in `apply`. */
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

/** One row of the due index. A record has exactly one while it has a timer at all. */
export interface DueRow {
  readonly dueMs: number
  readonly number: number
  readonly kind: TimerKind
  /** Only meaningful for FIRE. */
  readonly priority: number
  readonly key: string
  /** Only for FIRE with a fairness or ordering key, and not in rows written by older builds. */
  readonly extra?: DueExtra | undefined
}

/** Enough of a task to queue it without reading its record. */
export interface DueExtra {
  readonly queue: string
  /** '': none. */
  readonly fairnessKey: string
  readonly weight: number
  /** Of a task with an ordering key. */
  readonly turn?: Turn | undefined
}

/** A task's position among the tasks with the same ordering key. */
export interface Turn {
  /** Namespace, queue and ordering key. */
  readonly among: string
  /** The sort key: the task's `fireAtMs`, which retries do not change. */
  readonly atMs: number
  /** The task is between two attempts: it blocks later tasks even while it is not due. */
  readonly isBetween: boolean
}

/** The fields of a stored task that the shell's secondary indexes depend on. */
export type StoredTaskPart = Readonly<
  Pick<TaskRecord, 'number' | 'state' | 'endedAtMs' | 'definition' | 'extra'>
>

/** One row of the index of dead letters: a FAILED task has exactly one. */
export interface DeadRow {
  readonly namespace: string
  readonly queue: string
  readonly endedAtMs: number
  readonly number: number
}

/** The writes that a flush owes for one key. */
export interface Change<R, P, T extends string> {
  readonly type: T
  readonly key: string
  /** Undefined: remove. Replaced by a copy if the live record changes meanwhile (OVERLAY-5). */
  record: R | undefined
  /** The indexed part of the record now on disk; undefined: there is none. */
  readonly stored: P | undefined
  /** The due row to delete; undefined: there is none, or it is unchanged. */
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
  /** One for each record. They stay as they are now until the set is written (OVERLAY-5). */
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
  /** The lease stays valid: its executor is asked to stop the attempt and report the result. */
  readonly isAsked?: true
}

/** Holds records in memory before they are due. It changes no outcome (AHEAD-1). */
export interface ReadAhead {
  /** The loaded FIRE and SCHEDULE timers in [fromMs, untilMs), in no order. Some may be stale. */
  timers(fromMs: number, untilMs: number): Generator<DueRow, void>
  /** Returns the schedule, if the timer is its next occurrence. Rounds count from 1. */
  pin(timer: DueRow, round: number): ScheduleRecord | undefined
  unpinBefore(round: number): void
  /** An estimate of the heap that pinned records take. */
  pinnedBytes(): number
}

export interface Machine {
  readonly appliedIndex: number
  readonly clockMs: number
  /** The feature level whose rules it follows (APPLY-2). */
  readonly level: number
  readonly taskCount: number
  /** The shard was restored, and the next move of its clock ends the lost period. */
  readonly isLostPeriodOpen: boolean
  /** A live view of the rolling digest: equal on all replicas at equal `appliedIndex`. */
  readonly digest: { readonly high: number; readonly low: number }
  readonly sessions: ReadonlyMap<number, SessionRecord>
  /** Leases in force. */
  readonly leaseCount: number
  /** Leases that depend on a live session (LEASE-6). */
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

  /** The events of the last entry, in order. Applying the next entry discards them. */
  takeEvents(): readonly MachineEvent[]
  /** What metrics count of the last entry. */
  measurements(): readonly Measurement[]

  readTask(key: string): TaskRecord | undefined
  /** The same without caching, for a scan that rejects most of what it reads. */
  peekTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
  readReservation(key: string): ReservationRecord | undefined
  stateOf(task: TaskRecord): VisibleTaskState
  leasesOf(sessionId: number): LeasedTask[]
  /** All leases in force, in no fixed order. */
  leases(): Iterable<LeasedTask>
  /** The token of the lease that a task has, by its number; undefined: it has none. */
  leaseTokenOf(task: number): number | undefined
  /** Whether the receiver has taken over the task's lease (LEASE-6). */
  isTakenOver(task: number): boolean
  /** Leases in a limit scope: `namespace/`, `namespace/queue` or `namespace/queue/key`. */
  leasesAt(scope: string): number
  /** Counts each lease in one more scope, until the next call. Reads every leased task. */
  setLeaseScope(scopeOf: (task: TaskRecord) => string | undefined): void
  /** Leases that the last entry revoked; their executors must be notified. */
  revoked(): readonly RevokedLease[]
  /** Tasks by namespace, queue and stored state, exact. */
  counts(): readonly QueueCounts[]
  /** One queue's counts, in the order of `countedStates`; undefined: the queue is empty. */
  countsOf(namespace: string, queue: string): readonly number[] | undefined
  /** Up to `limit` keys of due tasks. They are hints: some may no longer be due. */
  dueSample(limit: number): DueSample
  /** Like `dueSample`, but the oldest few of each wanted `namespace/queue`. */
  longestWaiting(isWanted: (queue: string) => boolean, limit: number): LongestWaiting

  /** Reports the task's changes through `takeTouched`, on this node only. */
  watch(key: string): void
  unwatch(key: string): void
  /** Watched tasks that changed since the last call. */
  takeTouched(): readonly string[]

  // ---- the leader's view: hints that are checked again when applied
  /**
   * The next time that the clock must reach, or that an entry must act on; undefined: nothing is
   * loaded. Tasks that are already due do not count: they wait for `collectDue`.
   */
  nextDueMs(withRemovals?: boolean): number | undefined
  /** When the next retention ends; Infinity: none that is loaded. */
  nextRemovalMs(): number
  /** Moves up to `limit` due timers from the wheel into the ready lanes; returns how many. */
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
  /** Moves a taken task to a wait list, until it is released from there. */
  holdReady(key: string, waitList: string): void
  /** The wait list that holds a task, if any. */
  heldAt(key: string): string | undefined
  /** The key of the task with the same ordering key that blocks this one. */
  aheadOf(task: TaskRecord): string | undefined
  waitLists(): string[]
  /** With `queue` (`namespace/queue`), counts only that queue's tasks. */
  heldCount(waitList: string, queue?: string): number
  /** Tasks released from the wait list that are still in the ready lanes. */
  releasedCount(waitList: string): number
  /** Whether a taken task had been released from a wait list. */
  wasReleased(key: string): boolean
  /** Sets the operator's weight overrides for fairness keys in `namespace/queue`; 0: none. */
  weighBy(weightOf: (queue: string, key: string) => number): void
  /** The task that `takeHeld` would look at first. */
  firstHeld(waitList: string): TaskRecord | undefined
  /** Like `takeReady`, from a wait list. */
  takeHeld(waitList: string, limit: number, asOfMs?: number): TaskRecord[]
  /** Moves up to `limit` tasks from a wait list back to the ready lanes; returns how many. */
  releaseHeld(waitList: string, limit: number, agingMsOf?: (task: TaskRecord) => number): number
  /** Takes up to `limit` schedules whose next occurrence is due by `clockMs`. */
  takeDueSchedules(limit: number, asOfMs?: number): ScheduleRecord[]
  putBackSchedule(key: string): void

  // ---- write-behind
  takeChanges(): ChangeSet
  /** The last taken set is durable (flushes do not overlap). */
  changesWritten(): void
  /** Tasks that are newer than the store, for listing; undefined marks a removed one. */
  dirtyTasks(): ReadonlyMap<string, TaskRecord | undefined>

  // ---- window of the due index
  /** Rows due before this are in the wheel. */
  readonly loadedUntilMs: number
  /** Starts to load [loadedUntilMs, untilMs); take the read view of the store in the same turn. */
  beginLoad(untilMs: number): void
  addLoaded(rows: readonly DueRow[]): void
  endLoad(): void
  readonly ahead: ReadAhead
  /** After a restart: registers a task that holds a lease, or its ordering key between attempts. */
  restoreHolder(task: TaskRecord): void

  meta(): ShardMeta
  /** For tests: compares the derived indexes with the records; throws on a difference. */
  checkInvariants(): void
}
