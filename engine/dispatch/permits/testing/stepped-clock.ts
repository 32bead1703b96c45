// A clock for tests, whose time moves only in `pass`.

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock, Timer } from '#base/clock'

export class SteppedClock implements Clock {
  #nowMs = 100_000
  readonly #timers = new Set<{ readonly atMs: number; readonly act: () => void }>()

  get timerCount(): number {
    return this.#timers.size
  }

  monotonicMs(): number {
    return this.#nowMs
  }

  wallMs(): number {
    return this.#nowMs
  }

  after(delayMs: number, act: () => void): Timer {
    const timer = { atMs: this.#nowMs + delayMs, act }
    this.#timers.add(timer)
    return { cancel: () => void this.#timers.delete(timer) }
  }

  soon(act: () => void): void {
    this.after(0, act)
  }

  /** Moves the time without firing a timer, as a blocked event loop does. */
  stall(ms: number): void {
    this.#nowMs += ms
  }

  /** Fires the timers of the next `ms` in their order, and lets promises settle after each. */
  async pass(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms
    for (let count = 0; count < 10_000; count += 1) {
      await nextTurn()
      const [next] = [...this.#timers].sort((a, b) => a.atMs - b.atMs)
      this.#nowMs = Math.max(this.#nowMs, Math.min(untilMs, next?.atMs ?? untilMs))
      if (next === undefined || next.atMs > untilMs) return
      this.#timers.delete(next)
      next.act()
    }
    throw new Error('the timers never come to rest')
  }
}
