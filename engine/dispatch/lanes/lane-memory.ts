// Charges the tasks in a shard's lanes to their memory accounts, and chooses the tasks to evict
// when an account must shrink.

import { noId, setElement } from '#base/compact/columns'
import type { MemoryAccount, TaskAccounts } from '#machine'
import type { LaneStorage, Share } from './fair-queue.ts'
import { queueOfOrigin } from './origin.ts'

export class LaneMemory {
  readonly #accounts: TaskAccounts
  readonly #byId: (MemoryAccount | undefined)[] = []
  /**
   * A taken task keeps its account, although its record may name another lane. Older versions
   * stored jobs' timers without their priority, and a reload would find that account empty forever.
   */
  readonly #byMovingKey = new Map<string, MemoryAccount>()

  constructor(accounts: TaskAccounts) {
    this.#accounts = accounts
  }

  get movingCount(): number {
    return this.#byMovingKey.size
  }

  /** Charges a task that enters a lane, unless it has only moved. */
  charge(id: number, key: string, lane: number, share: Share): void {
    let account = this.#byMovingKey.size === 0 ? undefined : this.#byMovingKey.get(key)
    if (account === undefined) {
      const { exempt, budgeted } = this.#accounts
      const queue = queueOfOrigin(share.origin)
      // A reload could not find a task whose queue is unknown.
      const isExempt = share.isOrdered || queue === ''
      account = (isExempt ? exempt : budgeted).find(queue, lane, share.key)
      account.count += 1
    } else this.#byMovingKey.delete(key)
    setElement(this.#byId, id, account)
  }

  /** Keeps the account of a task that gives up its id, until `charge` or `refundMoving`. */
  beginMove(id: number, key: string): void {
    const account = this.#byId[id]
    if (account !== undefined) this.#byMovingKey.set(key, account)
    this.#byId[id] = undefined
  }

  refund(id: number): void {
    const account = this.#byId[id]
    if (account !== undefined) account.count -= 1
    this.#byId[id] = undefined
  }

  refundMoving(key: string): void {
    const account = this.#byMovingKey.get(key)
    if (account !== undefined) account.count -= 1
    this.#byMovingKey.delete(key)
  }

  /**
   * Handles a further timer of a queued task. If the task has changed its queue or got an ordering
   * key, it may have been charged by its stale timer. A reload of that account would not find it,
   * so it must never be evicted (BACKLOG-4).
   */
  reconcile(id: number, key: string, { origin, isOrdered }: Share): void {
    const queue = queueOfOrigin(origin)
    const account = this.#byId[id] ?? this.#byMovingKey.get(key)
    if (account === undefined || (account.queue === queue && !isOrdered)) return
    const exempt = this.#accounts.exempt.find(queue, account.lane, undefined)
    account.count -= 1
    exempt.count += 1
    if (id === noId) this.#byMovingKey.set(key, exempt)
    else this.#byId[id] = exempt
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
