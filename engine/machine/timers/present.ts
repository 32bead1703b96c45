// Tells the present time apart from the shard clock. They differ after most clocks were fast and
// have been put right, since the shard clock then stands still until the present has caught up.
//   PRESENT-1. While the shard clock is ahead, the time at which a task or a schedule is next due
//       counts from the present, and so do start deadlines and maximum ages.
// The timers that `AdvanceClock` acts on keep counting from the shard clock, which would otherwise
// end them at once. These are the ends of leases, sessions, waits, dedupe windows and retention.

import { rulesSince } from '#base/feature-levels'
import { limits } from '../limits.ts'

/** The part of a shard's state that this file needs. */
interface Clocks {
  readonly level: number
  readonly clockMs: number
  /** The entry's time. It is far behind the shard clock only if most voters' clocks are. */
  readonly atMs: number
}

export function isClockAhead({ level, clockMs, atMs }: Clocks): boolean {
  return isInFuture(clockMs, atMs) && level >= rulesSince.waitsCountFromPresent
}

/** Returns the shard clock or, if that has run ahead, the present. */
export function presentClockMs(clocks: Clocks): number {
  return isClockAhead(clocks) ? clocks.atMs : clocks.clockMs
}

/**
 * Returns the time at which something is due that is due at once. It includes the proposer's clock,
 * because the shard clock lags while nothing is due.
 */
export function presentMs(clocks: Clocks): number {
  return Math.max(presentClockMs(clocks), clocks.atMs)
}

/** Returns whether a clock reading lies further ahead than working clocks ever differ. */
export function isInFuture(readingMs: number, nowMs: number): boolean {
  return readingMs > nowMs + limits.clockDifferenceMsMax
}
