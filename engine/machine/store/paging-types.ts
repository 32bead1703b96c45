// The interfaces between the state machine and the code that keeps its backlog on disk
// (engine/shard/backlog/, whose backlog.ts explains the terms).

import type { CommandBatch } from '../command.ts'
import type { DueCounts } from '../records/due-counts.ts'
import type { TaskRecord } from '../records/records.ts'
import type { DueRow } from '../records/rows.ts'
import type { DuePosition, UnreadSpan } from '../timers/positions.ts'
import type { UnreadRemovals } from '../timers/unread-removals.ts'

/** Some tasks that wait on disk, for the same reason as the task `proxy`, which is in memory. */
export interface HiddenTasks {
  readonly proxy: string
  readonly count: number
}

/** What the tasks of one section have in common. */
export interface SectionKind {
  /** The tasks' `namespace/queue`. */
  readonly queue: string
  readonly priority: number
  /** This is undefined if nodes deliver the tasks. */
  readonly handler: string | undefined
}

/** Stands for jobs that are on their way from the disk, so that others do not take their turn. */
export interface UnreadJobs extends SectionKind {
  /** This is undefined if the jobs may have any key. */
  readonly fairnessKey: string | undefined
  readonly dueMs: number
  /** The key of the task that was read last before them, or ''. */
  readonly lastKey: string
}

/** What the machine needs to know about the tasks that a leader has left on disk. */
export interface BacklogGate {
  /** The time that the clock must reach for one of them to expire, or Infinity. */
  readonly nextDeadlineMs: number
  /** Returns true if the task would overtake some of them. The gate then admits it later. */
  holdsBack(task: TaskRecord): boolean
  /** Called when a task is no longer queued. */
  noteLeft(key: string): void
  /** Returns when the task's line came back from the disk for another turn, or 0. */
  turnMsOf(key: string): number
  /** Returns since when a task from the disk has waited there for its host, or Infinity. */
  findHostWaitStartMs(task: TaskRecord): number
  /** Counts the tasks that will follow from the disk in the line of this queued task. */
  countComing(key: string): number
  /** Counts the tasks that wait on disk for earlier ones with their ordering keys. */
  countBehindHeads(): number
  listHidden(): HiddenTasks[]
  listUnreadJobs(queue: string): UnreadJobs[]
  /**
   * Returns the highest priority of the webhooks and messages that are on their way from the disk
   * to this wait list, or to the ready lanes if it is ''. The result is at least `lowest`.
   */
  findUnreadPriority(waitList: string, lowest: number): number
  /** Returns the key of a task in memory that waits for the same reason. It may be its own. */
  findProxy(task: TaskRecord): string
}

/** The kinds of timers that remove their records. */
export type RemovalKind = 'RETENTION' | 'RESERVATION'

interface WheelView {
  readonly size: number
  nextDueMs(): number | undefined
}

export interface Paging extends Omit<BacklogGate, 'nextDeadlineMs' | 'holdsBack' | 'noteLeft'> {
  readonly unreadTasks: UnreadSpan[]
  readonly removals: Readonly<Record<RemovalKind, UnreadRemovals>>
  readonly fireWheel: WheelView
  readonly removalWheels: Readonly<Record<RemovalKind, WheelView>>
  /** Estimates the heap that the tasks in the wheel will take once they are due. */
  estimateWheelBytes(): number
  /** Estimates the heap that the queued tasks take, or would take if this replica led. */
  estimateQueuedBytes(): number
  /** Adds a timer of an unread span. No flush may have ended since it was read. */
  addUnread(row: DueRow): void
  /** Counts the tasks of each wait list, with those that wait behind them on disk. */
  countWaiting(): Map<string, number>
  /** Takes the frontier, and the counts of the tasks before it, as of the latest flush. */
  setFrontier(frontier: DuePosition, counts: DueCounts): void
  setGate(gate: BacklogGate | undefined): void
  /** Notes that a due task with an ordering key is not loaded. Call it in order of time. */
  noteUnreadOrder(row: DueRow): void
  /** Whether the entry must wait until such tasks are sorted (ORDER-8). */
  lacksOrderFor(batch: CommandBatch): boolean
  /** Takes the function that finds an ordering key's first task in the backlog index. */
  setStoredOrder(findFirst: ((among: string) => DueRow | undefined) | undefined): void
  /** Forgets a task that this function now sees. The head of a list stays queued. */
  leaveOrderToDisk(row: DueRow, isHead: boolean): void
  /** Whether a record in memory shows that this timer is no longer its own. */
  isStale(row: DueRow): boolean
  /** Whether the task is ready, taken, or held by anything but the gate. */
  isQueued(key: string): boolean
  /** Returns the weight that an operator gave to a key of `namespace/queue`, or 0. */
  weightOf(queue: string, key: string): number
  /** Queues a due task, unless it is queued already. */
  admit(task: TaskRecord): void
  /** Dequeues a task, unless the leader has just taken it. */
  evict(key: string): void
}
