// A due task for pull workers waits in a list for its queue, handler and priority. This file names
// those lists, and orders the ones that match a worker's "interests" (its queues and handlers).

import {
  joinKey,
  siblingKey,
  type TaskRecord,
  waitListKey,
  type WorkerWaitList,
  parseWorkerWaitLists,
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
    this.byQueue = Map.groupBy(parseWorkerWaitLists(keys), ({ queue }) => queue)
  }

  /** Returns the wait lists that match any of the interests. */
  findKeys(interests: readonly Interest[]): string[] {
    return this.findMatching(interests).map(({ key }) => key)
  }

  /**
   * Returns the matching wait lists, most urgent first. As for webhook tasks, a priority rises by
   * the levels that its oldest task has gained by waiting (`gainedAt`), and the lower priority wins
   * a tie. Wait lists of one priority take turns as `rotation` increases.
   */
  sortByUrgency(
    interests: readonly Interest[],
    rotation: number,
    gainedAt: (waitList: string) => number,
  ): string[] {
    const found = this.findMatching(interests)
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

  private findMatching(interests: readonly Interest[]): Keyed[] {
    return interests.flatMap(({ namespace, queue, handlers }) =>
      (this.byQueue.get(joinKey(namespace, queue)) ?? []).filter(
        ({ handler }) => handler === '' || handlers.length === 0 || handlers.includes(handler),
      ),
    )
  }
}
