// Handles daylight saving time (DST) for cron, recurrence rules and whole-day intervals. It maps a
// rule's local wall times to instants across gaps (skipped times) and overlaps (repeated times). A
// segment is a span in which the zone's UTC offset is constant.
//   DST-1. Whether a second fires is a property of that second: of its segment, the clock changes
//       at the segment's ends and the policies. So the next firing never depends on the firing
//       before.
//   DST-2. A rule whose hour is `*` or a step fires at every real wall time that matches: in both
//       passes of an overlap, and not in a gap.
//   DST-3. For a rule with fixed hours, the policies decide. A time in an overlap fires in the
//       first pass, the last or both. A time in a gap is delayed by the length of the gap, or does
//       not fire.

import { type Budget, type Exclusions, segmentCost, type WallSource } from './wall-times.ts'
import { offsetMaxSeconds, type Segment, type Zone } from './zone.ts'

export type GapPolicy = 'SHIFT_FORWARD' | 'SKIP'
export type OverlapPolicy = 'FIRST' | 'LAST' | 'BOTH'

export interface ZonePolicies {
  readonly zone: Zone
  readonly gap: GapPolicy
  readonly overlap: OverlapPolicy
  readonly exclusions: Exclusions
}

/** Seconds in [from, until). */
interface Span {
  readonly from: number
  readonly until: number
}

export class ZonedRule {
  private readonly zone: Zone
  private readonly walls: WallSource
  private readonly exclusions: Exclusions
  private readonly shiftsGaps: boolean
  private readonly skipsGaps: boolean
  private readonly dropsFirst: boolean
  private readonly dropsLast: boolean

  /** `isFixed` says that the rule has fixed hours, so that DST-3 applies instead of DST-2. */
  constructor(options: ZonePolicies & { readonly walls: WallSource; readonly isFixed: boolean }) {
    const { isFixed } = options
    this.zone = options.zone
    this.exclusions = options.exclusions
    this.walls = options.walls
    this.shiftsGaps = isFixed && options.gap === 'SHIFT_FORWARD'
    this.skipsGaps = isFixed && options.gap === 'SKIP'
    this.dropsFirst = isFixed && options.overlap === 'LAST'
    this.dropsLast = isFixed && options.overlap === 'FIRST'
  }

  /** The first firing in [from, until), in seconds, or undefined. */
  next(from: number, until: number, budget: Budget): number | undefined {
    let time = from
    while (time < until) {
      const segment = this.zone.at(time)
      const found = this.nextInSegment(segment, { from: time, until }, budget)
      if (found !== undefined) return found
      if (segment.until >= until || budget.left <= 0) return undefined
      budget.left -= segmentCost
      // Skip ahead to just before the next matching wall time. A firing is never further from its
      // wall time than the largest UTC offset, so this misses none.
      const wall = this.walls.next(
        segment.until - offsetMaxSeconds,
        until + offsetMaxSeconds,
        budget,
      )
      if (wall === undefined) return undefined
      time = Math.max(segment.until, wall - offsetMaxSeconds)
    }
    return undefined
  }

  /**
   * Lists the firings in [from, until) that the policy SKIP drops in gaps, at their shifted times.
   */
  skippedInGaps(from: number, until: number, budget: Budget): number[] {
    const skipped: number[] = []
    let time = from
    while (this.skipsGaps && time < until && budget.left > 0) {
      const segment = this.zone.at(time)
      const end = Math.min(segment.until, until)
      for (;;) {
        const found = this.nextShifted(segment, { from: time, until: end }, budget)
        if (found === undefined) break
        skipped.push(found)
        time = found + 1
      }
      time = end
      budget.left -= segmentCost
    }
    return skipped
  }

  /**
   * Returns whether the rule fires at this second only because a gap has shifted a wall time there.
   */
  isShifted(second: number): boolean {
    const { before, offset } = this.zone.at(second)
    if (!this.shiftsGaps || before >= offset) return false
    const span = { from: second, until: second + 1 }
    const budget: Budget = { left: segmentCost }
    if (this.nextShifted(this.zone.at(second), span, budget) === undefined) return false
    return this.walls.next(second + offset, second + offset + 1, budget) === undefined
  }

  private nextInSegment(segment: Segment, span: Span, budget: Budget): number | undefined {
    const { offset } = segment
    const end = Math.min(segment.until, span.until)
    let from = span.from
    let until = end
    if (this.dropsLast && segment.before > offset) {
      from = Math.max(from, segment.beganAt + segment.before - offset)
    }
    if (this.dropsFirst && segment.after < offset) {
      until = Math.min(until, segment.endsAt - (offset - segment.after))
    }
    const wall = from < until ? this.walls.next(from + offset, until + offset, budget) : undefined
    const regular = wall === undefined ? undefined : wall - offset
    if (!this.shiftsGaps || segment.before >= offset) return regular
    return this.nextShifted(segment, { from: span.from, until: regular ?? end }, budget) ?? regular
  }

  /**
   * Finds the first firing in the span that a gap at the start of the segment has shifted there.
   */
  private nextShifted(segment: Segment, span: Span, budget: Budget): number | undefined {
    const { before, offset } = segment
    const until = Math.min(span.until, segment.beganAt + offset - before)
    let from = span.from
    while (from < until) {
      const wall = this.walls.next(from + before, until + before, budget)
      if (wall === undefined) return undefined
      const time = wall - before
      // `walls` applied the exclusions to the intended time; the shifted time is checked here.
      if (!this.exclusions.covers(time + offset)) return time
      from = time + 1
    }
    return undefined
  }
}
