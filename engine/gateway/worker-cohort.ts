// The workers at one gateway that take the same tasks. A cohort remembers whose turn it is, and
// chooses the offer that its next free slot goes to (dispatch/lanes/turns.ts).
//
// A free slot normally goes to the best offer at once. It is held back if a more urgent task is
// likely to need it in a moment, which three deadlines control. None of them is a timer of its own:
// the dispatcher asks again every `headStartMs` while a slot is held back.
//
//   #defersUntilMs       The end of a head start for tasks of a higher priority (`#defers`).
//   #awaitsDiskUntilMs   The end of a wait for a leader of 0.9.0 to read a task (`#awaitsDisk`).
//   #ignoresDiskUntilMs  The end of the rest that follows such a wait, if it was in vain.
//
// Each kind of wait is followed by a longer time without it, so neither can starve the cohort. The
// two kinds are independent, except that the wait for a disk is checked only outside a head start.

import type { Interest } from '#engine/dispatch/workers/work-calls'
import { Turns } from '#engine/dispatch/lanes/turns'
import { type ShardLink, toInterestKey } from './shard-link.ts'
import { type KnownOffer, nameOffer } from './shard-offers.ts'

/** How long a lower priority waits in `#defers`. A lease call usually returns within this time. */
export const headStartMs = 20
/** A slot waits this long for a shard's disk. After a wait in vain, none does for a while. */
const diskWait = { msMax: 1_000, restMs: 10_000 } as const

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
  #awaitsDiskUntilMs: number | undefined
  #ignoresDiskUntilMs = -Infinity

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
    if (this.#awaitsDisk(open, offers, nowMs)) return undefined
    const undo = this.#turns.charge(offer, open)
    offer.count -= 1
    offer.share -= 1
    return { offer, undo }
  }

  /**
   * Returns whether the slot waits for a task that a leader of version 0.9.0 is still reading. Such
   * a leader keeps only the front of a backlog in memory. If workers empty that front before it is
   * refilled, lower priorities would pass the rest. The wait ends when the task is offered. If that
   * takes a second, the disk is probably stuck, and no slot waits for it for ten seconds.
   */
  #awaitsDisk(open: readonly KnownOffer[], offers: readonly KnownOffer[], nowMs: number): boolean {
    const mayWait = nowMs >= this.#ignoresDiskUntilMs && offers.some(isUnread)
    const next = mayWait ? this.#turns.choose([...open, ...offers.filter(isUnread)]) : undefined
    if (next?.isUnread === true && !open.some((one) => isInFrontOf(one, next))) {
      this.#awaitsDiskUntilMs ??= nowMs + diskWait.msMax
      if (nowMs < this.#awaitsDiskUntilMs) return true
      this.#ignoresDiskUntilMs = this.#awaitsDiskUntilMs + diskWait.restMs
    }
    this.#awaitsDiskUntilMs = undefined
    return false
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

function isUnread(offer: KnownOffer): boolean {
  return offer.isUnread === true
}

/** Whether the offer may hold the tasks that have to start before the unread ones are read. */
function isInFrontOf(offer: KnownOffer, unread: KnownOffer): boolean {
  const { shard, queue, priority, key, turnMs } = offer
  if (shard !== unread.shard || queue !== unread.queue || priority !== unread.priority) return false
  return key === unread.key || turnMs !== undefined || unread.turnMs !== undefined
}
