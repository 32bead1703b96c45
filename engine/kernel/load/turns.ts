// Lets a limited number of calls work at once. The others wait in the order of their arrival.

import type { Clock } from '#base/clock'

export class Turns {
  readonly #clock: Clock
  readonly #waiting = new Set<() => void>()
  #freeCount: number

  constructor(clock: Clock, count: number) {
    this.#clock = clock.forCallers ?? clock
    this.#freeCount = count
  }

  /** Takes a turn if one is free. The caller must `release` it. */
  tryTake(): boolean {
    if (this.#freeCount === 0) return false
    this.#freeCount -= 1
    return true
  }

  /** Waits for a turn, and resolves with false if none came in time. */
  take(timeoutMs: number): Promise<boolean> {
    if (this.tryTake()) return Promise.resolve(true)
    return new Promise((resolve) => {
      const start = (): void => {
        timer.cancel()
        resolve(true)
      }
      const timer = this.#clock.after(timeoutMs, () => {
        this.#waiting.delete(start)
        resolve(false)
      })
      this.#waiting.add(start)
    })
  }

  release(): void {
    const [next] = this.#waiting
    if (next === undefined) {
      this.#freeCount += 1
      return
    }
    this.#waiting.delete(next)
    next()
  }
}
