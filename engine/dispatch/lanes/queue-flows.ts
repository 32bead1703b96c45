// Sorts the groups of a ready lane by the user's queue that their tasks belong to. A queue has one
// group of its own, and another for each wait list that has released some of its tasks.

import { parseQueueOfGroup } from './wait-list.ts'

export class QueueGroups {
  readonly #byQueue = new Map<string, Set<string>>()

  constructor(groups: Iterable<string>) {
    for (const group of groups) this.add(group)
  }

  add(group: string): void {
    const queue = parseQueueOfGroup(group)
    if (queue !== '') this.#byQueue.set(queue, (this.#byQueue.get(queue) ?? new Set()).add(group))
  }

  delete(group: string): void {
    const queue = parseQueueOfGroup(group)
    const groups = this.#byQueue.get(queue)
    groups?.delete(group)
    if (groups?.size === 0) this.#byQueue.delete(queue)
  }

  /** Chooses a group of another queue than `own`. The queues take turns, as do their groups. */
  chooseOther(own: string): string | undefined {
    for (const [queue, groups] of this.#byQueue) {
      const [group] = groups
      if (queue === own || group === undefined) continue
      groups.delete(group)
      this.#byQueue.delete(queue)
      this.#byQueue.set(queue, groups.add(group))
      return group
    }
    return undefined
  }
}
