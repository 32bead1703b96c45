// Until when what runs under a session may still be sent, readable from every thread.
// Owns: that time.  Does not: renew (scheduler/executor-session.ts).
//   LEADER-3. Nothing is sent under a lease that the shard may have given away: trust that has
//       ended once comes back for what is started afterwards only.

import type { ExecutorReport } from './attempt.ts'

/** Written by the session's own thread; times are by its monotonic clock. */
export class SessionDeadline {
  /** Microseconds until which it lasts, and how often it began anew. */
  readonly shared: SharedArrayBuffer
  readonly #cells: BigInt64Array

  /** `shared`: of the same trust, in another thread. */
  constructor(shared: SharedArrayBuffer = new SharedArrayBuffer(16)) {
    this.shared = shared
    this.#cells = new BigInt64Array(shared)
  }

  isHeld(nowMs: number): boolean {
    return nowMs * 1_000 < Number(Atomics.load(this.#cells, 0))
  }

  /** Never to an earlier time. */
  extend(nowMs: number, untilMs: number): void {
    // In this order, and read in the other: no reader takes the new time for the old leases.
    if (!this.isHeld(nowMs)) Atomics.add(this.#cells, 1, 1n)
    const until = BigInt(Math.floor(untilMs * 1_000))
    if (until > Atomics.load(this.#cells, 0)) Atomics.store(this.#cells, 0, until)
  }

  /** What is started now can be sent as long as this holds. */
  lease(): LeaseDeadline {
    return { session: this, run: this.#run() }
  }

  holds(run: number, nowMs: number): boolean {
    return this.isHeld(nowMs) && this.#run() === run
  }

  #run(): number {
    return Number(Atomics.load(this.#cells, 1))
  }
}

export interface LeaseDeadline {
  readonly session: SessionDeadline
  readonly run: number
}

/**
 * To be asked right before the first byte leaves: it may have waited for a connection, or the
 * process stood still.
 */
export function mayBeSent({ trust }: Pick<ExecutorReport, 'trust'>, monotonicMs: number): boolean {
  return trust === undefined || trust.session.holds(trust.run, monotonicMs)
}
