// A gateway's copy of what one shard has announced: its offers for each interest, and the worker
// sessions that hold its leases. Announcements arrive with polls and with leases, in any order.

import type { Announcement, Offer, WorkMark } from '#engine/dispatch/workers/work-calls'

export interface KnownOffer extends Offer {
  readonly shard: number
  /** The name of the interest. */
  readonly interest: string
  /** The number of its tasks that this gateway has not ordered yet. */
  count: number
  /**
   * How many of them the next round may order. All gateways hear of a burst at once, and the one
   * nearest to the leader would take it whole while the others' workers idle. So each begins with
   * an equal part, and may order the rest from its next round on.
   */
  share: number
}

interface Entry {
  readonly mark: WorkMark
  readonly offers: readonly KnownOffer[]
}

/** Names the tasks of an offer, as workers of one version see them. */
export function nameOffer(
  version: string,
  { interest, priority, key, turnMs }: KnownOffer,
): string {
  return [version, interest, priority, turnMs === undefined ? key : ''].join('\n')
}

const beforeAll: WorkMark = { term: 0, arrivals: 0 }

export class ShardOffers {
  readonly #shard: number
  readonly #byInterest = new Map<string, Entry>()
  #sessions = new Set<number>()
  #sessionsMark = beforeAll

  constructor(shard: number) {
    this.#shard = shard
  }

  list(interest: string): readonly KnownOffer[] {
    return this.#byInterest.get(interest)?.offers ?? []
  }

  mayHoldLeases(sessionIds: readonly number[]): boolean {
    const known = this.#sessions
    return known.size > 0 && sessionIds.some((id) => known.has(id))
  }

  addSession(sessionId: number): void {
    this.#sessions.add(sessionId)
  }

  forgetSession(sessionId: number): void {
    this.#sessions.delete(sessionId)
  }

  /** `names` are the interests of the request, and `gatewayCount` those who were told at once. */
  update({ mark, offers }: Announcement, names: readonly string[], gatewayCount = 1): void {
    const shard = this.#shard
    for (const [at, some] of offers) {
      const interest = names[at] ?? ''
      if (isBefore(mark, this.#byInterest.get(interest)?.mark ?? beforeAll)) continue
      const known = some.map((offer) => {
        return { ...offer, shard, interest, share: Math.ceil(offer.count / gatewayCount) }
      })
      this.#byInterest.set(interest, { mark, offers: known })
    }
  }

  /** Adds announced sessions. A complete list replaces the known ones, unless it is outdated. */
  updateSessions(mark: WorkMark, sessions: readonly number[], isComplete: boolean): void {
    if (isComplete && !isBefore(mark, this.#sessionsMark)) this.#sessions = new Set()
    if (!isBefore(mark, this.#sessionsMark)) this.#sessionsMark = mark
    for (const id of sessions) this.#sessions.add(id)
  }

  keepOnly(isKept: (interest: string) => boolean): void {
    for (const name of this.#byInterest.keys()) if (!isKept(name)) this.#byInterest.delete(name)
  }
}

function isBefore(a: WorkMark, b: WorkMark): boolean {
  return (a.term - b.term || a.arrivals - b.arrivals) < 0
}
