// Keeps a jump of the shard's replicated clock from expiring healthy executor sessions (LEADER-5).
//
// A session's TTL counts on the shard clock, so the session loses time whenever that clock advances
// faster than the leader's monotonic clock. The leader can "spare" the sessions: they are then
// extended by as much as the clock advances. This file decides when that is needed.
//
// The "lead" is the shard clock minus the monotonic clock, minus all time refunded by sparing. A
// session has lost as much as the lead has grown since its renewal. Every live session was renewed
// within one TTL, so it is enough to know the minimum lead over that window. Older values are
// dropped, because slowly drifting clocks would otherwise extend sessions for ever.

export interface ClockJumpTracker {
  /** Total time refunded to sessions. */
  readonly sparedMs: number
  /** The minimum lead since `sinceMs`, and in the window before it. */
  readonly leastMs: number
  readonly leastBeforeMs: number
  readonly sinceMs: number
}

export interface Reading {
  /** The shard clock. */
  readonly clockMs: number
  /** The leader's monotonic clock. */
  readonly atMs: number
}

export interface Advance {
  readonly from: number
  readonly to: Reading
  /** The longest session TTL. */
  readonly ttlMs: number
  /** How much of its TTL a session may lose. */
  readonly lossMaxMs: number
  /**
   * True if the advance spans a stall of the leader. No session could be renewed during the stall,
   * so it must not count against them (LEADER-11).
   */
  readonly coversStall?: boolean
}

/** Decides whether a clock advance must spare the sessions, and returns the updated tracker. */
export function trackAdvance(
  jumps: ClockJumpTracker | undefined,
  { from, to, ttlMs, lossMaxMs, coversStall = false }: Advance,
): { readonly spares: boolean; readonly jumps: ClockJumpTracker } {
  if (jumps === undefined) return { spares: true, jumps: createTracker(to) }
  const lostMs = computeLeadMs(jumps, to) - Math.min(jumps.leastMs, jumps.leastBeforeMs)
  const spares = lostMs > lossMaxMs || coversStall
  const refunded = spares ? { ...jumps, sparedMs: jumps.sparedMs + (to.clockMs - from) } : jumps
  return { spares, jumps: withReading(refunded, to, ttlMs) }
}

/**
 * Returns the tracker with a reading added. A session that is renewed now counts its TTL from this
 * reading.
 */
export function withReading(
  jumps: ClockJumpTracker,
  reading: Reading,
  ttlMs: number,
): ClockJumpTracker {
  const leadMs = computeLeadMs(jumps, reading)
  const { sparedMs, leastMs, leastBeforeMs, sinceMs } = jumps
  if (reading.atMs - sinceMs < ttlMs)
    return { sparedMs, leastMs: Math.min(leastMs, leadMs), leastBeforeMs, sinceMs }
  return { sparedMs, leastMs: leadMs, leastBeforeMs: leastMs, sinceMs: reading.atMs }
}

function createTracker({ clockMs, atMs }: Reading): ClockJumpTracker {
  const leadMs = clockMs - atMs
  return { sparedMs: 0, leastMs: leadMs, leastBeforeMs: leadMs, sinceMs: atMs }
}

function computeLeadMs({ sparedMs }: ClockJumpTracker, { clockMs, atMs }: Reading): number {
  return clockMs - atMs - sparedMs
}
