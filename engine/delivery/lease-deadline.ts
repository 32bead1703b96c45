// The deadline for sending attempts, kept in memory that all threads share. A node keeps its leases
// on a shard alive by renewing one session. If the session is not renewed in time, the shard may
// reassign the leases, so nothing may be sent under them (LEADER-3). A renewal that comes after the
// deadline covers only the attempts that start after it.

/**
 * The deadline of one session. Only the thread that owns the session writes it, and times are on
 * that thread's monotonic clock.
 */
export class SessionDeadline {
  /**
   * Holds two 64-bit integers: the deadline in microseconds, and the "run", which counts the
   * renewals that came after an expiry.
   */
  readonly shared: SharedArrayBuffer
  readonly #cells: BigInt64Array
  /** The attempts of one run share this object. */
  #lease: LeaseDeadline = { session: this, run: 0 }

  /** Pass `shared` to read another thread's deadline. */
  constructor(shared: SharedArrayBuffer = new SharedArrayBuffer(16)) {
    this.shared = shared
    this.#cells = new BigInt64Array(shared)
  }

  isHeld(nowMs: number): boolean {
    return nowMs * 1_000 < Number(Atomics.load(this.#cells, 0))
  }

  /** Extends the deadline. It never moves to an earlier time. */
  extend(nowMs: number, untilMs: number): void {
    // Increment the run before storing the deadline. Readers load the two in the opposite order, so
    // no reader applies the new deadline to leases that have expired.
    if (!this.isHeld(nowMs)) Atomics.add(this.#cells, 1, 1n)
    const until = BigInt(Math.floor(untilMs * 1_000))
    if (until > Atomics.load(this.#cells, 0)) Atomics.store(this.#cells, 0, until)
  }

  /** Returns the deadline for an attempt of this run, or else for one that starts now. */
  lease(run: number = this.#run()): LeaseDeadline {
    if (this.#lease.run !== run) this.#lease = { session: this, run }
    return this.#lease
  }

  holds(run: number, nowMs: number): boolean {
    return this.isHeld(nowMs) && this.#run() === run
  }

  /** Returns how much longer the leases of this run are certain to be valid. */
  computeLeftMs(run: number, nowMs: number): number {
    return this.holds(run, nowMs) ? Number(Atomics.load(this.#cells, 0)) / 1_000 - nowMs : 0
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
 * Returns whether the attempt's lease is certain to be valid still. Call it just before the first
 * byte is sent, because connecting or a stall of the process may have taken a long time.
 */
export function mayBeSent(
  { trust }: { readonly trust?: LeaseDeadline | undefined },
  monotonicMs: number,
): boolean {
  return trust === undefined || trust.session.holds(trust.run, monotonicMs)
}
