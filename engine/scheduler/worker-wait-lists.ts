// Wait lists of tasks for workers, one per queue, handler and priority, and their serving order.

import {
  joinKey,
  siblingKey,
  type TaskRecord,
  waitListKey,
  type WorkerWaitList,
  workerWaitListsIn,
} from '#machine'
import type { Interest } from './work-calls.ts'

type Keyed = WorkerWaitList & { readonly key: string }

export function workerWaitListOf({ key, definition }: TaskRecord): string {
  const { queue, priority, extra } = definition
  const handler = extra?.handler ?? ''
  return waitListKey({ type: 'work', queue: siblingKey(key, queue), handler, priority })
}

/** The worker wait lists among a machine's wait lists, indexed by queue. */
export class WorkerWaitLists {
  private readonly byQueue: ReadonlyMap<string, Keyed[]>

  constructor(keys: readonly string[]) {
    this.byQueue = Map.groupBy(workerWaitListsIn(keys), ({ queue }) => queue)
  }

  /** The wait lists that any of the interests covers. */
  of(interests: readonly Interest[]): string[] {
    return this.matching(interests).map(({ key }) => key)
  }

  /**
   * The same, most urgent first. As in the ready lanes, a priority rises by the levels that its
   * longest-waiting task has gained, and the lower one wins a tie. Wait lists of one priority take
   * turns by `rotation`.
   */
  inOrder(
    interests: readonly Interest[],
    rotation: number,
    gainedAt: (waitList: string) => number,
  ): string[] {
    const found = this.matching(interests)
    const levels = [...Map.groupBy(found, ({ priority }) => priority)]
    const ranked = levels.map(([priority, waitLists]) => {
      const names = waitLists.map(({ key }) => key)
      const gained = levels.length === 1 ? 0 : Math.max(...names.map(gainedAt))
      const first = rotation % names.length
      const rotated = [...names.slice(first), ...names.slice(0, first)]
      return { priority, urgency: priority + gained, rotated }
    })
    ranked.sort((a, b) => b.urgency - a.urgency || a.priority - b.priority)
    return ranked.flatMap(({ rotated }) => rotated)
  }

  private matching(interests: readonly Interest[]): Keyed[] {
    return interests.flatMap(({ namespace, queue, handlers }) =>
      (this.byQueue.get(joinKey(namespace, queue)) ?? []).filter(
        ({ handler }) => handler === '' || handlers.length === 0 || handlers.includes(handler),
      ),
    )
  }
}
