// Paces new TLS connections. A handshake takes about 3 ms of CPU, so 2,000 that start together
// would all end six seconds later, and use up the timeouts of their attempts.
//
// A timer starts a few at a time. It cannot fire before the thread has handled its sockets, so the
// pace follows the CPU. A limit on unfinished handshakes would let silent hosts block the others.
// Larger steps would slow the open connections, which are served only between two of them.

import type { Origin } from './origin.ts'

export const handshakeLimits = {
  burst: 64,
  perTick: 4,
  tickMs: 3,
  earlyPerTick: 2,
  earlyTickMs: 10,
} as const

/** Opens a connection, or returns false if none is needed any more. */
type Handshake = () => boolean

export class HandshakeQueue {
  /**
   * An origin stands here once, however many connections it needs, so origins take turns. Otherwise
   * a few hosts that close every connection would keep all others from opening one.
   */
  readonly #waiting = new Map<Origin, Handshake>()
  readonly #early = new Set<Handshake>()
  /** The timer runs whenever tokens are missing. */
  #tokens: number = handshakeLimits.burst

  /** Returns whether a handshake may start now, and counts it if so. */
  tryStart(): boolean {
    if (this.#tokens === 0 || this.#waiting.size > 0) return false
    const { burst, tickMs } = handshakeLimits
    if (this.#tokens === burst) setTimeout(this.#tick, tickMs).unref()
    this.#tokens -= 1
    return true
  }

  /** Queues a handshake that `tryStart` has refused. */
  add(origin: Origin, handshake: Handshake): void {
    this.#waiting.set(origin, handshake)
  }

  /** Warm hosts are never held back, so they could keep cold ones out for ever if they counted. */
  get coldCount(): number {
    let count = 0
    for (const { keptCount } of this.#waiting.keys()) if (keptCount === 0) count += 1
    return count
  }

  /** Queues a handshake that no attempt needs yet. It starts only while no other one waits. */
  addEarly(handshake: Handshake): void {
    if (this.#early.size === 0) setTimeout(this.#startEarly, handshakeLimits.earlyTickMs).unref()
    this.#early.add(handshake)
  }

  get earlyCount(): number {
    return this.#early.size
  }

  readonly #startEarly = (): void => {
    let room = this.#waiting.size === 0 ? handshakeLimits.earlyPerTick : 0
    for (const handshake of this.#early) {
      if (room === 0) break
      this.#early.delete(handshake)
      if (handshake()) room -= 1
    }
    if (this.#early.size > 0) setTimeout(this.#startEarly, handshakeLimits.earlyTickMs).unref()
  }

  readonly #tick = (): void => {
    const { burst, perTick, tickMs } = handshakeLimits
    this.#tokens = Math.min(this.#tokens + perTick, burst)
    for (const [origin, handshake] of this.#waiting) {
      if (this.#tokens === 0) break
      this.#waiting.delete(origin)
      // The token is taken first, because the origin may go on to ask for another.
      this.#tokens -= 1
      if (!handshake()) this.#tokens += 1
    }
    if (this.#tokens < burst) setTimeout(this.#tick, tickMs).unref()
  }
}
