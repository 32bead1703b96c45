// Until when a worker may trust what it holds.
// Owns: that time, on the clock that never jumps.  Does not: renew (worker-stream.ts).
//   CLIENT-10. Trust counts from when a renewal was SENT, and ends before the lease can be
//       another's.

/** Of the lease time: what a handler has to stop in. */
const marginShare = 0.1
const marginMsMin = 500

export class LeaseDeadline {
  private endsMs = Number.NEGATIVE_INFINITY

  /** The server has answered what was sent at `sentMs`. */
  renewed(sentMs: number, ttlMs: number): void {
    const marginMs = Math.max(marginMsMin, ttlMs * marginShare)
    this.endsMs = Math.max(this.endsMs, sentMs + ttlMs - marginMs)
  }

  leftMs(nowMs: number): number {
    return this.endsMs - nowMs
  }
}
