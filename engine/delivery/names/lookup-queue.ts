// Bounds the name lookups that run at a time. Each rank of names has its own threshold, so names
// that will probably hang can never take the places of those that will probably be answered.

/** What the earlier lookups of a name suggest about the next one, best first. */
const ranks = ['PROMISING', 'UNKNOWN', 'FAILING'] as const
export type Rank = (typeof ranks)[number]

export interface Place {
  readonly hasStarted: boolean
  readonly started: Promise<void>
  /** Frees the place, or gives up waiting for it. Further calls do nothing. */
  readonly leave: () => void
}

export class LookupQueue {
  readonly #runningMax: Readonly<Record<Rank, number>>
  readonly #waiting: Record<Rank, (() => void)[]> = { PROMISING: [], UNKNOWN: [], FAILING: [] }
  #runningCount = 0
  #takesNewest = false

  /** A lookup starts while fewer than its rank's number are running, whatever their ranks. */
  constructor(runningMax: Readonly<Record<Rank, number>>) {
    this.#runningMax = runningMax
  }

  enter(rank: Rank): Place {
    const waiting = this.#waiting[rank]
    const { promise, resolve } = Promise.withResolvers<void>()
    let hasLeft = false
    const start = (): void => {
      this.#runningCount += 1
      place.hasStarted = true
      resolve()
    }
    const leave = (): void => {
      if (hasLeft) return
      hasLeft = true
      if (place.hasStarted) this.#runningCount -= 1
      else waiting.splice(waiting.indexOf(start), 1)
      this.#startWaiting()
    }
    const place = { hasStarted: false, started: promise, leave }
    waiting.push(start)
    this.#startWaiting()
    return place
  }

  #startWaiting(): void {
    for (const rank of ranks) {
      const waiting = this.#waiting[rank]
      while (waiting.length > 0 && this.#runningCount < this.#runningMax[rank]) {
        // The oldest and the newest alternate. In the order of arrival, a name would wait for all
        // of the thousand dead ones that another customer has just asked for.
        this.#takesNewest = !this.#takesNewest
        const start = this.#takesNewest ? waiting.pop() : waiting.shift()
        start?.()
      }
    }
  }
}
