// Asks the system's resolver for names that our own search could not settle. It can do more than
// Node's DNS client, such as EDNS, and its answer is the right one. But most of these names are
// dead, and a call cannot be cancelled, so each blocks a thread for ten seconds or more.
//   NAME-6. At most `callsMax` fallbacks run at a time. One of those is kept for promising names,
//       and a name that the system has failed to resolve starts only if no other is running.

import type { LookupAddress } from 'node:dns'
import { type CacheSize, computeCacheCapacity, setBounded } from '#engine/kernel/caches'
import { LookupQueue, type Rank } from './lookup-queue.ts'

export type AskSystem = (name: string) => Promise<LookupAddress[]>

export interface Fallback {
  readonly rank: Rank
  /** Never settles if the fallback is abandoned before it has started. */
  readonly result: Promise<LookupAddress[] | NodeJS.ErrnoException>
  hasStarted(): boolean
  /** Says that nobody waits for the result any longer. */
  readonly abandon: () => void
}

/** The ranks of the names that were looked up last. */
export const rankCacheSize: CacheSize = { usualCount: 32_768, entryBytes: 150, miss: 'costly' }

export class SystemFallback {
  readonly #askSystem: AskSystem
  readonly #queue: LookupQueue
  readonly #ranks = new Map<string, Rank>()
  readonly #pending = new Map<string, Fallback>()

  constructor(askSystem: AskSystem, callsMax: number) {
    this.#askSystem = askSystem
    this.#queue = new LookupQueue({ PROMISING: callsMax, UNKNOWN: callsMax - 1, FAILING: 1 })
  }

  /** Starts or queues a call, or joins the one that an earlier lookup has left running. */
  ask(name: string, rankIfNew: Rank): Fallback {
    const running = this.#pending.get(name)
    if (running !== undefined) return running
    const rank = this.#ranks.get(name) ?? rankIfNew
    const place = this.#queue.enter(rank)
    let isAbandoned = false
    const end = (): void => {
      if (this.#pending.get(name) === fallback) this.#pending.delete(name)
      place.leave()
    }
    const result = place.started.then(async () => {
      const answer = await this.#askSystem(name).catch((error: NodeJS.ErrnoException) => error)
      const hasHelped = Array.isArray(answer) && !isAbandoned
      const rank = hasHelped ? 'PROMISING' : 'FAILING'
      setBounded(this.#ranks, name, rank, computeCacheCapacity(rankCacheSize))
      end()
      return answer
    })
    const abandon = (): void => {
      isAbandoned = true
      if (!place.hasStarted) end()
    }
    const fallback = { rank, result, abandon, hasStarted: () => place.hasStarted }
    this.#pending.set(name, fallback)
    return fallback
  }
}
