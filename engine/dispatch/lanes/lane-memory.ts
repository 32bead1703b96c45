// Charges the tasks in a shard's lanes to their memory accounts, and chooses the tasks to evict
// when an account must shrink.

import { defined } from '#base/assert'
import { noId, setElement } from '#base/compact/columns'
import type { MemoryAccount, TaskAccounts } from '#machine'
import type { LaneStorage, Share } from './fair-queue.ts'
import { queueOfOrigin } from './origin.ts'

export class LaneMemory {
  readonly #accounts: TaskAccounts
  readonly #byId: (MemoryAccount | undefined)[] = []

  constructor(accounts: TaskAccounts) {
    this.#accounts = accounts
  }

  /** Charges a task that enters the lanes, and returns its account. */
  charge(lane: number, share: Share): MemoryAccount {
    const { exempt, budgeted } = this.#accounts
    const queue = queueOfOrigin(share.origin)
    // A reload could not find a task whose queue is unknown.
    const isExempt = share.isOrdered || queue === ''
    const account = (isExempt ? exempt : budgeted).find(queue, lane, share.key)
    account.count += 1
    return account
  }

  refund(account: MemoryAccount): void {
    account.count -= 1
  }

  /** Notes the account of a task that has got an id, which lets `evict` find the task. */
  attach(id: number, account: MemoryAccount): void {
    setElement(this.#byId, id, account)
  }

  /** Returns the account of a task that gives up its id. The task stays charged. */
  detach(id: number): MemoryAccount {
    const account = defined(this.#byId[id], 'a task in a lane has an account')
    this.#byId[id] = undefined
    return account
  }

  /**
   * Returns the account of a queued task for which a further timer was found. If the task has
   * changed its queue or got an ordering key, it may have been charged by its stale timer. A reload
   * of that account would not find it, so it must never be evicted (BACKLOG-4).
   */
  reconcile(account: MemoryAccount, { origin, isOrdered }: Share): MemoryAccount {
    const queue = queueOfOrigin(origin)
    if (account.queue === queue && !isOrdered) return account
    const exempt = this.#accounts.exempt.find(queue, account.lane, undefined)
    account.count -= 1
    exempt.count += 1
    return exempt
  }

  /** Calls `remove` for up to the given number of each account's tasks, the last of a key first. */
  evict(
    counts: Map<MemoryAccount, number>,
    lanes: LaneStorage,
    remove: (id: number) => void,
  ): void {
    const countLeft = (account?: MemoryAccount): number => (account && counts.get(account)) ?? 0
    for (let found = this.#byId.length - 1; found > noId; found -= 1) {
      const account = this.#byId[found]
      if (account === undefined || countLeft(account) === 0) continue
      for (let id = lanes.places[found]?.lastId ?? noId; id !== noId && countLeft(account) > 0;) {
        const previous = lanes.previous.get(id)
        if (this.#byId[id] === account) {
          counts.set(account, countLeft(account) - 1)
          remove(id)
        }
        id = previous
      }
    }
  }
}
