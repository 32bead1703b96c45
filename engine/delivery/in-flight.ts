// The attempts that one executor has under way, of whatever kind.
// Owns: the limit, the deadlines of all of them, telling their reports, stopping.  Does not: send
// anything, say what came of it (each attempt does).
//   DELIVERY-1. Exactly one report for each attempt, never within `start`.
//   DELIVERY-6. Never more than `max` attempts under way.

import type { Clock } from '#base/clock'

/** An attempt on its way to its report. */
export interface Underway {
  /** In the list of those under way; not its own. */
  position: number
  /** By the monotonic clock. */
  readonly deadlineMs: number
  /** The deadline passed. */
  expire(): void
  /** For reasons of this node it is not sent: the attempt does not count. */
  release(why: string): void
  /** The node stops, and waits no longer. */
  stop(): void
  /** Calls the one that waits for the report. */
  tell(): void
}

/** How late a deadline may be noticed. */
const sweepMs = 50

export class AttemptsUnderWay<One extends Underway> {
  private readonly max: number
  private readonly limit: string
  private readonly clock: Clock
  /** Dense; each knows its position. */
  private readonly running: One[] = []
  private finished: One[] = []
  private timer: NodeJS.Timeout | undefined
  private isStopped = false
  private drained: (() => void) | undefined

  /** `limit`: the name of what sets `max`, for those who meet it. */
  constructor(options: { readonly max: number; readonly limit: string; readonly clock: Clock }) {
    this.max = options.max
    this.limit = options.limit
    this.clock = options.clock
  }

  get count(): number {
    return this.running.length
  }

  get room(): number {
    return this.isStopped ? 0 : this.max - this.running.length
  }

  /** False: it is not to be sent, and has its report. */
  enter(one: One): boolean {
    const isFull = this.room <= 0
    one.position = this.running.push(one) - 1
    if (!isFull) {
      this.timer ??= setTimeout(this.sweep, sweepMs)
      return true
    }
    const why = `too many attempts under way (${this.limit}, ${this.max})`
    one.release(this.isStopped ? 'the node stops' : why)
    return false
  }

  /** Once, by each that has its report. */
  reported(one: One): void {
    const last = this.running.pop()
    if (last !== undefined && last !== one) {
      this.running[one.position] = last
      last.position = one.position
    }
    // Not here: this may be within the call of a client that catches what is thrown (DELIVERY-1).
    if (this.finished.push(one) === 1) queueMicrotask(this.tell)
  }

  private readonly tell = (): void => {
    const { finished } = this
    this.finished = []
    for (const one of finished) one.tell()
    if (this.running.length === 0) this.drained?.()
  }

  // One timer for all. Measured: a timer for each costs 1 µs of the 18 an attempt takes.
  private readonly sweep = (): void => {
    this.timer = undefined
    const nowMs = this.clock.monotonicMs()
    // Backwards: a report moves the last one to the place of the one that left.
    for (let i = this.running.length - 1; i >= 0; i--) {
      const one = this.running[i]
      if (one !== undefined && one.deadlineMs <= nowMs) one.expire()
    }
    if (this.running.length > 0) this.timer = setTimeout(this.sweep, sweepMs)
  }

  /** Waits up to `graceMs`, then cuts off what is left. Afterwards each has been told. */
  async stop(graceMs: number): Promise<void> {
    this.isStopped = true
    if (this.running.length > 0) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = setTimeout(resolve, graceMs)
      this.drained = resolve
      await promise
      clearTimeout(timer)
    }
    while (this.running.length > 0) this.running.at(-1)?.stop()
    // Told before this returns: microtasks run in order.
    await Promise.resolve()
    clearTimeout(this.timer)
    this.timer = undefined
  }
}
