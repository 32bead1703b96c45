// Wait lists of tasks for workers, one per queue, handler and priority, and their serving order.

import { joinKey, siblingKey, type TaskRecord, workerWaitList } from '#machine'
import type { Interest } from './work-calls.ts'

interface WaitList {
  readonly name: string
  readonly handler: string
  readonly priority: number
}

/** No part of the name can contain a slash. */
export function workerWaitListOf({ key, definition }: TaskRecord): string {
  const handler = definition.extra?.handler ?? ''
  return `${workerWaitList}${siblingKey(key, definition.queue)}/${handler}/${definition.priority}`
}

/** The worker wait lists among a machine's wait lists, indexed by queue. */
export class WorkerWaitLists {
  private readonly byQueue = new Map<string, WaitList[]>()

  constructor(names: Iterable<string>) {
    for (const name of names) {
      if (!name.startsWith(workerWaitList)) continue
      const [, namespace = '', queue = '', handler = '', priority] = name.split('/')
      const at = joinKey(namespace, queue)
      const waitList = { name, handler, priority: Number(priority) }
      const known = this.byQueue.get(at)
      if (known === undefined) this.byQueue.set(at, [waitList])
      else known.push(waitList)
    }
  }

  /** The wait lists that any of the interests covers. */
  of(interests: readonly Interest[]): string[] {
    return this.matching(interests).map(({ name }) => name)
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
      const names = waitLists.map(({ name }) => name)
      const gained = levels.length === 1 ? 0 : Math.max(...names.map(gainedAt))
      const first = rotation % names.length
      const rotated = [...names.slice(first), ...names.slice(0, first)]
      return { priority, urgency: priority + gained, rotated }
    })
    ranked.sort((a, b) => b.urgency - a.urgency || a.priority - b.priority)
    return ranked.flatMap(({ rotated }) => rotated)
  }

  private matching(interests: readonly Interest[]): WaitList[] {
    return interests.flatMap(({ namespace, queue, handlers }) =>
      (this.byQueue.get(joinKey(namespace, queue)) ?? []).filter(
        ({ handler }) => handler === '' || handlers.length === 0 || handlers.includes(handler),
      ),
    )
  }
}
