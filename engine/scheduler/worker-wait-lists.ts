// Wait lists of tasks for workers, one per queue, handler and priority, and their serving order.

import { siblingKey, type TaskRecord, workerWaitList } from '#machine'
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
      const [, namespace, queue, handler = '', priority] = name.split('/')
      const at = `${namespace}/${queue}`
      const waitList = { name, handler, priority: Number(priority) }
      const known = this.byQueue.get(at)
      if (known === undefined) this.byQueue.set(at, [waitList])
      else known.push(waitList)
    }
  }

  /** The highest priority first; `rotation` breaks ties round robin. */
  of(interests: readonly Interest[], rotation = 0): string[] {
    const found: WaitList[] = []
    for (const { namespace, queue, handlers } of interests) {
      for (const waitList of this.byQueue.get(`${namespace}/${queue}`) ?? []) {
        const { handler } = waitList
        if (handler === '' || handlers.length === 0 || handlers.includes(handler))
          found.push(waitList)
      }
    }
    const first = found.length === 0 ? 0 : rotation % found.length
    const rotated = [...found.slice(first), ...found.slice(0, first)]
    return rotated.sort((a, b) => b.priority - a.priority).map(({ name }) => name)
  }
}
