// The interface by which a replica measures and bounds the memory of its state machine.

import type { MeasuredTexts } from '#base/compact/columns'
import type { DueRow } from '../records/rows.ts'
import type { UnreadRemovals } from '../timers/unread-removals.ts'

/** The kinds of timers that remove their records. */
export type RemovalKind = 'RETENTION' | 'RESERVATION'

export interface Paging {
  readonly removals: Readonly<Record<RemovalKind, UnreadRemovals>>
  readonly removalWheels: Readonly<Record<RemovalKind, { readonly size: number }>>
  /** Adds a removal of an unread span. No flush may have ended since it was read. */
  addUnread(row: DueRow): void
  /** Loads an old backlog while entries are being applied (WHEEL-9). */
  readonly timers: {
    readonly isLoadingBacklog: boolean
    readonly boundMs: number
    readonly unlistedQueues: Set<string>
    beginBacklog(queues: readonly string[]): void
    loadOld(row: DueRow, queueId?: string): void
    endBacklog(): void
    findFirstMaintenanceMs(): number
  }
  /** Lists the earliest due times of tasks with ordering keys. */
  listOrderedTimes(untilMs: number, limit: number): number[]
  /** The number of fairness keys in all lanes, and the limit for each queue (BACKLOG-2). */
  readonly lanes: { readonly keyCount: number; keysPerQueueMax: number }
  /** Counts the tasks that are ready or on a wait list. */
  countDue(): number
  /** Counts the tasks that are due or soon due. One with an ordering key counts twice. */
  countListed(): number
  /** Returns the columns that hold the keys of those tasks. */
  listKeyColumns(): MeasuredTexts[]
  /** Returns whether a task has left the timing wheel for a lane. */
  isQueued(key: string): boolean
  /** Removes the key of a task that no longer waits from its lane. */
  dequeue(key: string): void
  /** Counts the decoded tasks that are cached. */
  countCached(): number
}
