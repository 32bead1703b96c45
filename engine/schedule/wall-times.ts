// Searches the wall times that match a rule and no exclusion, by month, day and second. A wall time
// is a reading of the local clock, in seconds since 1970. Here it is only a number, and
// zoned-rule.ts decides whether it exists in a zone.
//   WALLTIME-1. An exclusion is a pattern of wall times, without policies for clock changes: "never
//       between one and two" holds for both passes of that hour.
//   WALLTIME-2. Work is bounded: exclusions are subtracted from a whole day at once, and a search
//       that has used up its budget finds nothing.

import type { CronFields } from './cron.ts'
import { createDayTable, type DayTable } from './day-table.ts'
import { createProduct, type DayTimes, type SecondSet } from './day-times.ts'
import { daySeconds, firstDayOf, monthIndexOf } from './months.ts'

/**
 * The work that a search may still do, at about 0.1 microseconds a unit. Once it is used up, the
 * result is meaningless: there may be an earlier time.
 */
export interface Budget {
  left: number
}

/** A set of wall times that can be searched in order. */
export interface WallSource {
  /** Returns the first wall time in [from, until) that no exclusion covers, or undefined. */
  next(from: number, until: number, budget: Budget): number | undefined
}

export const searchBudget = 200_000
/**
 * The cost of moving to a zone's next span of constant UTC offset, which may be probed day by day.
 */
export const segmentCost = 500
const dayCost = 1
/** The cost of subtracting one exclusion from a day's bit set, which has 2,700 words. */
const setCost = 40
/** The number of bit sets that each rule caches. Each takes 11 kB. */
const setsMax = 8
const emptySetsMax = 4_096

/** A pattern of wall times: a cron expression without policies. */
export interface WallPattern {
  readonly days: DayTable
  readonly times: DayTimes
}

const created = new WeakMap<CronFields, WallPattern>()

/** Returns the pattern for these fields. Patterns are immutable, so they are cached and shared. */
export function createWallPattern(fields: CronFields): WallPattern {
  const pattern = created.get(fields) ?? {
    days: createDayTable(fields),
    times: createProduct(fields),
  }
  created.set(fields, pattern)
  return pattern
}

const allSeconds = Array.from({ length: 60 }, (_, second) => second)

/**
 * An exclusion without a field for seconds covers whole minutes. Otherwise "not on weekends" would
 * not hold for an interval that began at 22:00:17.
 */
export function createExclusionPattern(fields: CronFields): WallPattern {
  const pattern = createWallPattern(fields)
  if (fields.hasSeconds) return pattern
  return { days: pattern.days, times: createProduct({ ...fields, seconds: allSeconds }) }
}

/**
 * All exclusions of a schedule. There may be at most 31, so that a bit mask can select among them.
 */
export class Exclusions {
  readonly count: number
  private readonly patterns: readonly WallPattern[]
  private readonly sets: (SecondSet | undefined)[] = []

  constructor(patterns: readonly WallPattern[]) {
    this.patterns = patterns
    this.count = patterns.length
  }

  /** Returns a mask in which bit i is set if exclusion i applies on the given day. */
  findActiveOnDay(monthIndex: number, dayBit: number): number {
    let active = 0
    for (let at = 0; at < this.patterns.length; at += 1) {
      if (((this.patterns[at] as WallPattern).days.maskOf(monthIndex) & dayBit) !== 0) {
        active |= 1 << at
      }
    }
    return active
  }

  covers(wall: number): boolean {
    if (this.count === 0) return false
    const day = Math.floor(wall / daySeconds)
    const monthIndex = monthIndexOf(day)
    const dayBit = 1 << (day - firstDayOf(monthIndex))
    const time = wall - day * daySeconds
    return this.patterns.some(
      ({ days, times }) => (days.maskOf(monthIndex) & dayBit) !== 0 && times.has(time),
    )
  }

  /** `times` less the exclusions in the mask `active`. */
  subtract(times: SecondSet, active: number): SecondSet {
    const others: SecondSet[] = []
    for (let at = 0; at < this.patterns.length; at += 1) {
      if ((active & (1 << at)) !== 0) others.push(this.setOf(at))
    }
    return times.without(others)
  }

  private setOf(at: number): SecondSet {
    return (this.sets[at] ??= (this.patterns[at] as WallPattern).times.toSet())
  }
}

/** The wall times of a pattern that no exclusion covers. */
export class WallTimes implements WallSource {
  private readonly pattern: WallPattern
  private readonly exclusions: Exclusions
  /** These caches are created on first use, because most schedules have no exclusions. */
  private allTimes: SecondSet | undefined
  private sets: Map<number, SecondSet> | undefined
  private emptySets: Set<number> | undefined

  constructor(pattern: WallPattern, exclusions: Exclusions) {
    this.pattern = pattern
    this.exclusions = exclusions
  }

  /** Returns the first wall time in [from, until), or undefined. */
  next(from: number, until: number, budget: Budget): number | undefined {
    const { days } = this.pattern
    let monthIndex = monthIndexOf(Math.floor(from / daySeconds))
    if (monthIndex < days.monthFrom) monthIndex = days.monthFrom
    for (; monthIndex < days.monthUntil; monthIndex += 1) {
      const firstWall = firstDayOf(monthIndex) * daySeconds
      if (firstWall >= until) return undefined
      const mask = days.maskOf(monthIndex)
      const found = mask === 0 ? undefined : this.nextInMonth(monthIndex, mask, from, budget)
      if (found !== undefined) return found < until ? found : undefined
      if (budget.left <= 0) return undefined
    }
    return undefined
  }

  private nextInMonth(
    monthIndex: number,
    mask: number,
    from: number,
    budget: Budget,
  ): number | undefined {
    const firstDay = firstDayOf(monthIndex)
    const fromDay = Math.floor(from / daySeconds)
    // A month has at most 31 days, so the shift stays below 32.
    let rest = fromDay > firstDay ? mask & (-1 << (fromDay - firstDay)) : mask
    while (rest !== 0 && budget.left > 0) {
      const dayBit = rest & -rest
      const day = firstDay + 31 - Math.clz32(dayBit)
      const times = this.timesOn(monthIndex, dayBit, budget)
      const found = times?.next(day === fromDay ? from - day * daySeconds : 0) ?? -1
      if (found !== -1) return day * daySeconds + found
      rest &= ~dayBit
    }
    return undefined
  }

  /** A day's times less the exclusions; undefined if none remain. */
  private timesOn(monthIndex: number, dayBit: number, budget: Budget): DayTimes | undefined {
    if (this.exclusions.count === 0) return this.pattern.times
    budget.left -= dayCost
    const active = this.exclusions.findActiveOnDay(monthIndex, dayBit)
    if (active === 0) return this.pattern.times
    this.sets ??= new Map()
    this.emptySets ??= new Set()
    if (this.emptySets.has(active)) return undefined
    const known = this.sets.get(active)
    if (known !== undefined) return known
    budget.left -= setCost * (1 + this.exclusions.count)
    this.allTimes ??= this.pattern.times.toSet()
    const set = this.exclusions.subtract(this.allTimes, active)
    if (set.next(0) === -1) {
      if (this.emptySets.size >= emptySetsMax) this.emptySets.clear()
      this.emptySets.add(active)
      return undefined
    }
    if (this.sets.size >= setsMax) this.sets.clear()
    this.sets.set(active, set)
    return set
  }
}
