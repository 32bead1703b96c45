// Leader read leases: linearizable reads without a round trip (thesis 6.4.1). Off unless `leaseMs`
// is set, because a paused virtual machine may stop its clock and so extend a lease for ever.
// Monotonic time arrives with ticks and reads.
//   READLEASE-1. After a leader's message or a restart, a voter neither votes nor campaigns for
//       `leaseMs`, whatever terms it sees. The only exception is a leadership transfer (thesis
//       3.10).
//   READLEASE-2. A lease starts before its heartbeat was sent, and ends `leaseDriftMs` before the
//       promises of the quorum that replied.
//   READLEASE-3. A leader that sent TimeoutNow has no lease for the rest of its term, because the
//       message may arrive at any time.

import { assert } from '#base/assert'

/** A voter's promise not to depose the current leader (READLEASE-1). */
export class LeasePromise {
  readonly #leaseMs: number
  /**
   * A leader's message arrived since the last tick. Its exact time is unknown, so the promise
   * starts with the next tick. Initially true: a promise may date from before the restart.
   */
  #heard = true
  #nowMs = Number.NEGATIVE_INFINITY
  #untilMs = Number.NEGATIVE_INFINITY

  constructor(leaseMs: number) {
    this.#leaseMs = leaseMs
  }

  heard(): void {
    this.#heard = true
  }

  tick(nowMs: number): void {
    assert(nowMs >= this.#nowMs, 'monotonic time does not go back')
    this.#nowMs = nowMs
    if (!this.#heard) return
    this.#heard = false
    this.#untilMs = nowMs + this.#leaseMs
  }

  /** A lower bound of the current time. */
  get lastTickMs(): number {
    return this.#nowMs
  }

  get isBound(): boolean {
    if (this.#leaseMs === 0) return false
    return this.#heard || this.#nowMs < this.#untilMs
  }
}

interface Sent {
  readonly context: number
  readonly atMs: number
}

/** Until when this leader may answer reads by itself (READLEASE-2). */
export class LeaderLease {
  readonly #lengthMs: number
  /** Heartbeats whose answers still could prolong the lease: one per tick, none older than it. */
  #sent: Sent[] = []
  #untilMs = Number.NEGATIVE_INFINITY
  #isOver = false

  constructor(options: { readonly leaseMs: number; readonly leaseDriftMs: number }) {
    this.#lengthMs = options.leaseMs - options.leaseDriftMs
  }

  /** Records heartbeats sent with `context`; `atMs` is a lower bound of the current time. */
  sent(context: number, atMs: number): void {
    this.#sent = this.#sent.filter((sent) => sent.atMs + this.#lengthMs > atMs)
    if (this.#sent.at(-1)?.atMs !== atMs) this.#sent.push({ context, atMs })
  }

  /** A quorum has answered `context`, this replica among it or not. */
  confirmed(context: number): void {
    const newest = this.#sent.findLast((sent) => sent.context <= context)
    if (newest !== undefined) this.#untilMs = Math.max(this.#untilMs, newest.atMs + this.#lengthMs)
  }

  /** READLEASE-3. */
  giveUp(): void {
    this.#isOver = true
  }

  /** `nowMs` was read from the clock after the read had come in. */
  covers(nowMs: number): boolean {
    return !this.#isOver && nowMs < this.#untilMs
  }
}
