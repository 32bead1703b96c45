// The interface by which a replica measures and bounds the memory of its state machine.

import type { Order } from '../ordering/ordering-keys.ts'
import type { DueRow } from '../records/rows.ts'
import type { MemoryAccount } from './memory-accounts.ts'
import type { TaskAccounts } from '../timers/task-accounts.ts'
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
    readonly accounts: TaskAccounts
    evict(counts: Map<MemoryAccount, number>): void
    beginBacklog(queues: readonly string[]): void
    createLookup(): (row: DueRow, queue: string) => boolean
    loadOld(row: DueRow, queueId?: string): void
    endBacklog(): void
    findFirstMaintenanceMs(): number
  }
  readonly order: Pick<Order, 'survey' | 'unread'>
  /** Adds an old backlog's next timer, if it has an ordering key that is still unread (ORDER-9). */
  addOrdered(row: DueRow): void
  /** Counts the decoded tasks that are cached. */
  countCached(): number
}
