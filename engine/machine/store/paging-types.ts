// The interface by which a replica measures and bounds the memory of its state machine.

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
  /** Counts the decoded tasks that are cached. */
  countCached(): number
}
