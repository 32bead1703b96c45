// The send deadline of a session's leases, in memory that all threads share. Nothing is sent under
// a lease that the shard may have reassigned (LEADER-3): once the deadline has passed, a renewal
// covers only the attempts started after it.

/** Written by the session's own thread; times are by its monotonic clock. */
export class SessionDeadline {
  /** The deadline in microseconds, and the number of renewals that came after an expiry. */
  readonly shared: SharedArrayBuffer
  readonly #cells: BigInt64Array

  /** Pass `shared` to read another thread's deadline. */
  constructor(shared: SharedArrayBuffer = new SharedArrayBuffer(16)) {
    this.shared = shared
    this.#cells = new BigInt64Array(shared)
  }

  isHeld(nowMs: number): boolean {
    return nowMs * 1_000 < Number(Atomics.load(this.#cells, 0))
  }

  /** Never to an earlier time. */
  extend(nowMs: number, untilMs: number): void {
    // Readers load in the opposite order, so none applies the new deadline to expired leases.
    if (!this.isHeld(nowMs)) Atomics.add(this.#cells, 1, 1n)
    const until = BigInt(Math.floor(untilMs * 1_000))
    if (until > Atomics.load(this.#cells, 0)) Atomics.store(this.#cells, 0, until)
  }

  /** The deadline for an attempt that starts now. */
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

/** Check just before the first byte is sent: connecting or a stall may have taken long. */
export function mayBeSent(
  { trust }: { readonly trust?: LeaseDeadline | undefined },
  monotonicMs: number,
): boolean {
  return trust === undefined || trust.session.holds(trust.run, monotonicMs)
}
