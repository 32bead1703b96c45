// The worker's own conservative deadline for its leases, on the monotonic clock.
//   CLIENT-10. The deadline counts from when a renewal was SENT, and passes before the lease can be
//       granted to another worker.

/** The share of the lease time that is reserved for a handler to stop. */
const marginShare = 0.1
const marginMsMin = 500

export class LeaseDeadline {
  private endsMs = Number.NEGATIVE_INFINITY

  /** Extends the deadline after the server has confirmed the renewal that was sent at `sentMs`. */
  renewed(sentMs: number, ttlMs: number): void {
    const marginMs = Math.max(marginMsMin, ttlMs * marginShare)
    this.endsMs = Math.max(this.endsMs, sentMs + ttlMs - marginMs)
  }

  /** Returns a deadline that begins as this one, and is renewed separately. */
  copy(): LeaseDeadline {
    const copy = new LeaseDeadline()
    copy.endsMs = this.endsMs
    return copy
  }

  leftMs(nowMs: number): number {
    return this.endsMs - nowMs
  }
}
