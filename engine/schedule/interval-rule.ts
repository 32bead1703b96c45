// Implements three kinds of schedule rules. Fixed intervals and lists of single times count in
// absolute time, and use the local wall clock only to check exclusions. Intervals of whole days
// follow the wall clock.

import { everyDay } from './day-table.ts'
import { createResidue } from './day-times.ts'
import { daySeconds } from './months.ts'
import {
  type Budget,
  type Exclusions,
  segmentCost,
  type WallSource,
  WallTimes,
} from './wall-times.ts'
import { offsetMaxSeconds, type Zone } from './zone.ts'

/** Budget units for checking one time against the exclusions. */
const dayCost = 5

/**
 * The rules that take these options work in milliseconds, since their times may fall between
 * seconds.
 */
interface RuleOptions {
  readonly zone: Zone
  readonly exclusions: Exclusions
}

export class IntervalRule {
  private readonly everyMs: number
  private readonly originMs: number
  private readonly zone: Zone
  private readonly exclusions: Exclusions
  /** Between two DST changes, all wall times of this rule are equal modulo this many seconds. */
  private readonly stepSeconds: number
  /**
   * For each remainder modulo `stepSeconds`, the wall times that are not excluded. There are few
   * remainders, because a zone has few offsets.
   */
  private readonly openTimes = new Map<number, WallTimes>()
  /** All wall times less the exclusions. */
  private readonly openAlways: WallTimes

  constructor(
    interval: { readonly everyMs: number; readonly originMs: number },
    options: RuleOptions,
  ) {
    this.everyMs = interval.everyMs
    this.originMs = interval.originMs
    this.zone = options.zone
    this.exclusions = options.exclusions
    this.openAlways = createOpenTimes(1, 0, this.exclusions)
    const wholeSeconds = interval.everyMs % 1000 === 0
    this.stepSeconds = wholeSeconds ? greatestCommonDivisor(interval.everyMs / 1000, daySeconds) : 1
  }

  /** The first time in [fromMs, untilMs), or undefined. */
  next(fromMs: number, untilMs: number, budget: Budget): number | undefined {
    let timeMs = this.atOrAfter(fromMs)
    if (this.exclusions.count === 0) return timeMs < untilMs ? timeMs : undefined
    while (timeMs < untilMs && budget.left > 0) {
      budget.left -= 1
      const second = Math.floor(timeMs / 1000)
      const open = this.nextOpenSecond(second, budget, Math.ceil(untilMs / 1000))
      if (open === second) return timeMs
      timeMs = this.atOrAfter(open * 1000)
    }
    return undefined
  }

  /**
   * Returns a lower bound for the rule's next second that is not excluded, or Infinity if there is
   * none.
   */
  private nextOpenSecond(second: number, budget: Budget, end: number): number {
    const { offset, until } = this.zone.at(second)
    const step = this.stepSeconds
    const remainder = (((Math.floor(this.originMs / 1000) + offset) % step) + step) % step
    let open = this.openTimes.get(remainder)
    if (open === undefined) {
      open = createOpenTimes(step, remainder, this.exclusions)
      this.openTimes.set(remainder, open)
    }
    const wall = open.next(second + offset, Math.min(until, end) + offset, budget)
    if (wall !== undefined) return wall - offset
    if (until >= end) return Infinity
    budget.left -= segmentCost
    const later = this.openAlways.next(until - offsetMaxSeconds, Infinity, budget)
    return later === undefined ? Infinity : Math.max(until, later - offsetMaxSeconds)
  }

  private atOrAfter(timeMs: number): number {
    return this.originMs + Math.ceil((timeMs - this.originMs) / this.everyMs) * this.everyMs
  }
}

/** The wall times `origin + n * every`, in seconds, where `every` is a whole number of days. */
export function createWholeDaySource(
  { every, origin }: { readonly every: number; readonly origin: number },
  exclusions: Exclusions,
): WallSource {
  return {
    next(from, until, budget) {
      let wall = origin + Math.ceil((from - origin) / every) * every
      for (; wall < until && budget.left > 0; wall += every) {
        if (!exclusions.covers(wall)) return wall
        budget.left -= dayCost
      }
      return undefined
    },
  }
}

export class ListRule {
  private readonly timesMs: readonly number[]

  constructor(timesMs: readonly number[], options: RuleOptions) {
    this.timesMs = [...new Set(timesMs)]
      .sort((a, b) => a - b)
      .filter((timeMs) => {
        const second = Math.floor(timeMs / 1000)
        return !options.exclusions.covers(second + options.zone.at(second).offset)
      })
  }

  /** The first time in [fromMs, untilMs), or undefined. */
  next(fromMs: number, untilMs: number): number | undefined {
    let low = 0
    let high = this.timesMs.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.timesMs[middle] as number) < fromMs) low = middle + 1
      else high = middle
    }
    const timeMs = this.timesMs[low]
    return timeMs !== undefined && timeMs < untilMs ? timeMs : undefined
  }
}

function createOpenTimes(step: number, remainder: number, exclusions: Exclusions): WallTimes {
  return new WallTimes({ days: everyDay, times: createResidue(step, remainder) }, exclusions)
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b)
}
