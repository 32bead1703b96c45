// Holds back the tasks for whose lines the node has no memory. Without that, a few million
// concurrency keys would exhaust the heap of one leader after another.
//   BACKLOG-2. An account that has its share of lines gets an "overflow" wait list. Its further
//       tasks leave that list as lines empty, in the turns of their fairness keys.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import { buildDueExtra, type MemoryAccount, type MemoryPool, type TaskRecord } from '#machine'
import type { WaitingTasks } from '../lines/waiting-tasks.ts'
import type { StartCondition } from '../pass/start-conditions.ts'

/** A released task is sure of a line, so this bounds how far a list can overshoot a new share. */
const releasedMax = 64

export class Overflow implements StartCondition, MemoryPool {
  readonly types = ['overflow'] as const
  readonly #due: () => DueTasks
  readonly #waiting: WaitingTasks
  readonly #wake: () => void
  /** The capped accounts, by their wait lists. */
  readonly #capped = new Map<string, MemoryAccount>()

  constructor(due: () => DueTasks, waiting: WaitingTasks, wake: () => void) {
    this.#due = due
    this.#waiting = waiting
    this.#wake = wake
  }

  /** A task that can start at once needs no line, so it never waits here. */
  waitListFor(): undefined {}

  /** Returns whether earlier tasks of a taken task's line may be on an overflow list. */
  holdsBack(task: TaskRecord): boolean {
    if (this.#capped.size === 0) return false
    if (this.#capped.has(this.#due().lanes.releasedFrom(task.key))) return false
    return this.#countOverflow(this.#waiting.findAccount(task)) > 0
  }

  /** Returns the list on which a taken task must wait instead of joining its line, if any. */
  divert(task: TaskRecord): string | undefined {
    if (this.#capped.size > 0 && this.#capped.has(this.#due().lanes.releasedFrom(task.key))) {
      // `roomAt` has set a line aside for this task.
      this.#waiting.nodeRoom.count += 1
      return undefined
    }
    const account = this.#waiting.findAccount(task)
    // A task must not pass the earlier ones of its line, which may be on the list.
    const fits =
      this.#countOverflow(account) === 0 &&
      (this.#countRoom(account) >= 1 || this.#waiting.hasLineFor(task))
    if (fits) return undefined
    return this.#cap(account.key === undefined ? this.#separateIfFrequent(task, account) : account)
  }

  /**
   * Returns the account at which a task waits if its fairness key has none yet. Keys usually earn
   * accounts by opening lines, but a large backlog may arrive just when the node has no room for
   * any. It would then fill the shared account, and all small keys would wait behind it. So waiting
   * tasks count too, and a key takes them along to its new account.
   */
  #separateIfFrequent(task: TaskRecord, shared: MemoryAccount): MemoryAccount {
    const { lanes } = this.#due()
    const key = buildDueExtra(task)?.fairnessKey ?? ''
    const { priority } = task.definition
    const from = nameWaitList(shared)
    // The key's later tasks could pass any earlier ones that cannot be moved.
    if (lanes.releasedCount(from) > 0 || !lanes.canMoveFairnessKey(key, from, priority))
      return shared
    const account = this.#waiting.accounts.chooseForWaiting(shared, key)
    if (account !== shared) lanes.moveFairnessKey(key, from, nameWaitList(account), priority)
    return account
  }

  /** The caller releases this many tasks, so their lines are set aside at once. */
  roomAt(waitList: string): number {
    const count = this.#countReleasable(waitList)
    this.#waiting.nodeRoom.count -= count
    return count
  }

  /** Call this after the node has changed the shares or the room. */
  wakeIfReleasable(): void {
    if ([...this.#capped.keys()].some((waitList) => this.#countReleasable(waitList) > 0))
      this.#wake()
  }

  listAccounts(): MemoryAccount[] {
    for (const [waitList, account] of this.#capped) {
      if (this.#countOverflow(account) > 0) continue
      account.state = 'complete'
      this.#capped.delete(waitList)
    }
    return this.#waiting.accounts.list()
  }

  /** Only their records could tell how many of the overflowing tasks would share a line. */
  countWanted(account: MemoryAccount): number {
    return account.count + this.#countOverflow(account)
  }

  /** Dissolves the shortest lines, which are the cheapest to move, and among those the newest. */
  evict(counts: Map<MemoryAccount, number>): void {
    const waiting = this.#waiting
    const lines = [...waiting.listLines()]
      .filter(
        ({ account, tasks, memberCount }) => counts.has(account) && tasks.size === memberCount,
      )
      .sort((a, b) => a.memberCount - b.memberCount || b.dueMs - a.dueMs)
    for (const line of lines) {
      const count = counts.get(line.account) ?? 0
      if (count === 0) continue
      // The line's key may have got its own account since, where its later tasks will look.
      const { queue, lane, handler } = line.account
      const waitList = this.#cap(waiting.accounts.find(queue, lane, line.key, handler))
      counts.set(line.account, count - 1)
      waiting.dissolve(line, waitList)
    }
  }

  #cap(account: MemoryAccount): string {
    const waitList = nameWaitList(account)
    account.state = 'capped'
    this.#capped.set(waitList, account)
    return waitList
  }

  #countRoom({ share, count }: MemoryAccount): number {
    return Math.min(share - count, this.#waiting.nodeRoom.count)
  }

  #countReleasable(waitList: string): number {
    const account = this.#capped.get(waitList)
    const room = Math.min(releasedMax, account === undefined ? Infinity : this.#countRoom(account))
    if (room <= 0) return 0
    const { lanes } = this.#due()
    const count = Math.min(room - lanes.releasedCount(waitList), lanes.parkedCount(waitList))
    return Math.max(0, count)
  }

  #countOverflow(account: MemoryAccount): number {
    if (account.state === 'complete') return 0
    const waitList = nameWaitList(account)
    return this.#due().lanes.parkedCount(waitList) + this.#due().lanes.releasedCount(waitList)
  }
}

function nameWaitList({ queue, handler, lane, key }: MemoryAccount): string {
  const scope = `${queue}/${JSON.stringify([handler, lane, key])}`
  return waitListKey({ type: 'overflow', scope })
}
