// Bounds the name lookups that run at a time. Each rank of names has its own threshold, so names
// that will probably hang can never take all places from those that will probably be answered.
// Within a rank, domains share the places evenly, because the names of one domain fail together.

/** What the earlier lookups of a name suggest about the next one, best first. */
const ranks = ['PROMISING', 'UNKNOWN', 'FAILING'] as const
export type Rank = (typeof ranks)[number]

export interface Place {
  readonly hasStarted: boolean
  readonly started: Promise<void>
  /** Frees the place, or gives up waiting for it. Further calls do nothing. */
  readonly leave: () => void
}

interface Waiter {
  readonly domain: string
  readonly start: () => void
}

export class LookupQueue {
  readonly #runningMax: Readonly<Record<Rank, number>>
  readonly #runningMin: number
  readonly #runningByRank: Record<Rank, number> = { PROMISING: 0, UNKNOWN: 0, FAILING: 0 }
  readonly #waiting: Record<Rank, Waiter[]> = { PROMISING: [], UNKNOWN: [], FAILING: [] }
  readonly #runningByDomain = new Map<string, number>()
  #runningCount = 0
  #takesNewest = false

  /**
   * A place is free for a rank while fewer than its `runningMax` lookups run, of any rank.
   * A rank that runs fewer than `runningMin` goes first, and may take any free place except those
   * that are kept for promising names.
   */
  constructor(runningMax: Readonly<Record<Rank, number>>, runningMin: number = 0) {
    this.#runningMax = runningMax
    this.#runningMin = runningMin
  }

  enter(rank: Rank, domain: string = ''): Place {
    const waiting = this.#waiting[rank]
    const { promise, resolve } = Promise.withResolvers<void>()
    let hasLeft = false
    const start = (): void => {
      this.#addRunning(rank, domain, 1)
      place.hasStarted = true
      resolve()
    }
    const leave = (): void => {
      if (hasLeft) return
      hasLeft = true
      if (place.hasStarted) this.#addRunning(rank, domain, -1)
      else waiting.splice(waiting.indexOf(waiter), 1)
      this.#startWaiting()
    }
    const place = { hasStarted: false, started: promise, leave }
    const waiter = { domain, start }
    waiting.push(waiter)
    this.#startWaiting()
    return place
  }

  #startWaiting(): void {
    for (let rank = this.#chooseRank(); rank !== undefined; rank = this.#chooseRank()) {
      const waiting = this.#waiting[rank]
      const [next] = waiting.splice(this.#chooseNext(waiting), 1)
      next?.start()
    }
  }

  /** Returns the rank that gets the next place, if one is free. */
  #chooseRank(): Rank | undefined {
    const contenders = ranks.filter((rank) => this.#waiting[rank].length > 0)
    const [best] = contenders
    if (best === undefined || this.#runningCount >= this.#runningMax.PROMISING) return undefined
    const starved = contenders.find((rank) => this.#runningByRank[rank] < this.#runningMin)
    const doubtfulCount = this.#runningCount - this.#runningByRank.PROMISING
    if (starved !== undefined && doubtfulCount < this.#runningMax.UNKNOWN) return starved
    return this.#runningCount < this.#runningMax[best] ? best : undefined
  }

  /** Returns the index of a waiter whose domain has the fewest lookups running. */
  #chooseNext(waiting: readonly Waiter[]): number {
    const counts = waiting.map(({ domain }) => this.#runningByDomain.get(domain) ?? 0)
    const fewest = counts.reduce((a, b) => Math.min(a, b))
    // The oldest and the newest alternate. In the order of arrival, a name would wait for all of
    // the thousand dead domains that another customer has just asked for.
    this.#takesNewest = !this.#takesNewest
    return this.#takesNewest ? counts.lastIndexOf(fewest) : counts.indexOf(fewest)
  }

  #addRunning(rank: Rank, domain: string, change: number): void {
    const count = (this.#runningByDomain.get(domain) ?? 0) + change
    if (count > 0) this.#runningByDomain.set(domain, count)
    else this.#runningByDomain.delete(domain)
    this.#runningByRank[rank] += change
    this.#runningCount += change
  }
}
