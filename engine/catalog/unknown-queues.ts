// Holds back the tasks of a queue that is missing from this node's copy of the catalog.
//   LIMIT-19. A node that does not know a queue yet starts none of its tasks, and issues no
//       permit for it. Otherwise it would ignore the queue's limits and its pause.
//
// That happens when a shard works while the node's metadata is behind, for example after a restart
// at a time when the metadata group has no leader. The queue may also have been deleted, so its
// tasks are released if it is still missing once the metadata has caught up.

import { defaultQueue } from '#engine/kernel/default-names'
import { qualifyQueue } from '#machine'
import type { ResourceReader } from './resource-store.ts'

/** Brings this node's catalog up to date, or rejects. */
export type Refresh = (timeoutMs: number) => Promise<void>

const refreshTimeoutMs = 1_000

export class UnknownQueues {
  private readonly table: () => ResourceReader
  private readonly refresh: Refresh
  /** The queues that were still missing after a refresh, with the table's generation then. */
  private readonly deleted = new Map<string, number>()
  private readonly held = new Set<string>()
  private isRefreshing = false

  constructor(table: () => ResourceReader, refresh: Refresh) {
    this.table = table
    this.refresh = refresh
  }

  /** Returns the task's `namespace/queue` if the task has to wait for the metadata. */
  holdIfUnknown(taskKey: string, queue: string): string | undefined {
    // The default queue exists without a record.
    if (queue === defaultQueue) return undefined
    const key = qualifyQueue(taskKey, queue)
    if (this.isKnown(key)) return undefined
    this.held.add(key)
    void this.refreshHeld()
    return key
  }

  /** The scheduler keeps asking while tasks wait, which also retries a failed refresh. */
  isHeld(key: string): boolean {
    if (!this.held.has(key) || this.isKnown(key)) return false
    void this.refreshHeld()
    return true
  }

  private isKnown(key: string): boolean {
    const table = this.table()
    return table.get('queue', key) !== undefined || this.deleted.get(key) === table.generation
  }

  private async refreshHeld(): Promise<void> {
    if (this.isRefreshing) return
    this.isRefreshing = true
    // A queue that turns up during the refresh may be newer than the state that it fetches.
    const keys = [...this.held]
    const isFresh = await this.refresh(refreshTimeoutMs).then(
      () => true,
      () => false,
    )
    this.isRefreshing = false
    if (!isFresh) return
    const { generation } = this.table()
    for (const [key, seenAt] of this.deleted) if (seenAt !== generation) this.deleted.delete(key)
    for (const key of keys) {
      this.held.delete(key)
      if (!this.isKnown(key)) this.deleted.set(key, generation)
    }
  }
}
