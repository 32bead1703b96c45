// The workers at one gateway that take the same tasks. A cohort remembers whose turn it is, and
// chooses the offer that its next free slot goes to (dispatch/lanes/turns.ts).
//
// A free slot normally goes to the best offer at once. It is held back if a more urgent task is
// likely to need it in a moment (`#defers`). That wait has no timer of its own: the dispatcher asks
// again every `headStartMs` while a slot is held back.

import type { Interest } from '#engine/dispatch/workers/work-calls'
import { Turns } from '#engine/dispatch/lanes/turns'
import { type ShardLink, toInterestKey } from './shard-link.ts'
import { type KnownOffer, nameOffer } from './shard-offers.ts'

/** How long a lower priority waits in `#defers`. A lease call usually returns within this time. */
export const headStartMs = 20

export interface Choice {
  readonly offer: KnownOffer
  /** Call this if the order gets no task. */
  readonly undo: (() => void) | undefined
}

export class WorkerCohort {
  readonly interests: readonly Interest[]
  readonly names: readonly string[]
  readonly version: string
  /** The number of its streams and polls that are open. */
  openCount = 0
  /** The monotonic time at which one of them last began or ended. */
  usedAtMs = 0
  /** Resolves when the shards have been asked for offers. It is undefined while they are not. */
  watching: Promise<void> | undefined
  isReady = false
  readonly #turns = new Turns()
  #defersUntilMs: number | undefined

  constructor(interests: readonly Interest[], version: string) {
    this.interests = interests
    this.names = interests.map(toInterestKey)
    this.version = version
  }

  /** Returns the offers of the shards that answer, including those that are all ordered. */
  listOffers(links: Iterable<ShardLink>): KnownOffer[] {
    const found: KnownOffer[] = []
    for (const link of links) {
      for (const name of this.names) {
        const offers = link.offers.list(name)
        if (offers.length === 0 || link.isOverdue) continue
        const kept = link.keptOffers
        found.push(
          ...offers.filter((one) => kept.size === 0 || !kept.has(nameOffer(this.version, one))),
        )
      }
    }
    return found
  }

  /**
   * Orders the task that goes next. If its shard cannot be asked yet, the slot waits for it, and
   * does not go to a less urgent task.
   */
  take(
    offers: readonly KnownOffer[],
    canAsk: (offer: KnownOffer) => boolean,
    nowMs: number,
  ): Choice | undefined {
    const open = offers.filter(({ share }) => share > 0)
    const offer = this.#turns.choose(open)
    if (offer === undefined || !canAsk(offer) || this.#defers(offer, offers, nowMs))
      return undefined
    const undo = this.#turns.charge(offer, open)
    offer.count -= 1
    offer.share -= 1
    return { offer, undo }
  }

  /**
   * Returns whether the slot waits for a higher priority of which this gateway may order no more.
   * Two scenarios need that:
   *
   * - The urgent tasks are ordered, but have yet to ask for their permits. If a queue may run only
   *   one task, an order to a quicker shard would take that permit for a less urgent one.
   * - The gateway has ordered its share of them, and left the rest to other gateways. If their
   *   workers are all busy, this slot should take one of the rest in the next round.
   *
   * The wait ends when the shard's answer replaces its offer, or else after `headStartMs`.
   */
  #defers({ priority }: KnownOffer, offers: readonly KnownOffer[], nowMs: number): boolean {
    const isAhead = (other: KnownOffer): boolean =>
      other.priority > priority && other.share === 0 && (other.isLimited || other.count > 0)
    if (!offers.some(isAhead)) return false
    // A steady flow of urgent orders must not starve the lower priorities. So each wait is followed
    // by twice as long without one.
    if (this.#defersUntilMs === undefined || nowMs > this.#defersUntilMs + 2 * headStartMs)
      this.#defersUntilMs = nowMs + headStartMs
    return nowMs < this.#defersUntilMs
  }
}
