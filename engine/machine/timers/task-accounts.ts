// Counts the tasks that a replica lists in memory, whether they are in a timing wheel or in a lane,
// and decides which further ones stay on disk.
//   BACKLOG-4. A due task that is not listed belongs to a queue with a capped or reloading account.
//       Once that account has room, the queue's timers are read from the due index again.

import { type MemoryAccount, MemoryAccounts } from '../store/memory-accounts.ts'

/**
 * An account is reloaded once it holds less than this part of its share. A higher value scans the
 * due index more often. With a lower one, fewer blocked tasks suffice to strand the others.
 */
const reloadBelow = 0.8

export class TaskAccounts {
  readonly budgeted: MemoryAccounts = new MemoryAccounts()
  /** These tasks are always listed, above all those with ordering keys (ORDER-8). */
  readonly exempt: MemoryAccounts = new MemoryAccounts()
  /** The accounts that are capped or reloading. */
  readonly incomplete: Set<MemoryAccount> = new Set()

  /** Returns the account of a new timer, or undefined if the timer must stay on disk. */
  admit(queue: string, lane: number, key: string): MemoryAccount | undefined {
    const account = this.budgeted.choose(queue, lane, key)
    if (account.count >= account.share) this.cap(account)
    // A capped account may have room again, but its new tasks must not pass those on disk.
    return account.state === 'capped' ? undefined : account
  }

  cap(account: MemoryAccount): void {
    account.state = 'capped'
    this.incomplete.add(account)
  }

  /** Lets the capped accounts that have room take timers again, and returns them. */
  beginReload(): MemoryAccount[] {
    const accounts = [...this.incomplete].filter(({ count, share }) => count < reloadBelow * share)
    for (const account of accounts) account.state = 'reloading'
    return accounts
  }

  endReload(): void {
    for (const account of this.incomplete) {
      if (account.state !== 'reloading') continue
      account.state = 'complete'
      this.incomplete.delete(account)
    }
  }

  isIncomplete(queue: string): boolean {
    return [...this.incomplete].some((account) => account.queue === queue)
  }
}
