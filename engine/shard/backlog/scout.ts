// Looks past the front of a line that is stuck on a failing route. A line can span several routes,
// such as the partitions of a Kafka topic or URLs with different ids. The scout queues each later
// task once, and evicts it again if its route is blocked too. The front still reads every task in
// its own time, so a scout can be dropped at any moment.

import { type Machine, parseWaitList } from '#machine'
import type { ListedTask } from './backlog-index.ts'
import type { Front, FrontRead, FrontReader } from './front.ts'

const scoutedMax = 256

export function waitsForRoute(machine: Machine, key: string): boolean {
  const waitList = machine.heldAt(key)
  return waitList !== undefined && 'route' in parseWaitList(waitList)
}

/** Whether the task waits for its very URL, and not for a wider route. */
export function waitsForUrl(machine: Machine, key: string): boolean {
  // The name of such a route ends with the URL's checksum (task-routes.ts).
  return waitsForRoute(machine, key) && /\t\d+$/.test(machine.heldAt(key) ?? '')
}

export class Scout {
  readonly front: Front
  readonly #length: number

  constructor(stuck: Front) {
    this.front = stuck.fork()
    this.#length = Math.min(stuck.keys.size, scoutedMax)
  }

  get isDone(): boolean {
    return this.front.unreadFrom === undefined && this.front.keys.size === 0
  }

  /** Evicts the blocked tasks, and starts a read if there is room. */
  step(
    reader: FrontReader & { readonly machine: Machine },
    admit: (task: ListedTask) => boolean,
  ): Promise<FrontRead | undefined> | undefined {
    const { machine } = reader
    const { keys, unreadFrom } = this.front
    for (const key of keys) if (waitsForRoute(machine, key)) machine.paging.evict(key)
    if (unreadFrom === undefined || 2 * keys.size > this.#length) return undefined
    return this.front.read(reader, { count: this.#length - keys.size }, admit)
  }
}
