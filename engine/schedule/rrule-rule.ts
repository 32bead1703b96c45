// Evaluates a recurrence rule (RRULE) in a time zone: times of day, BYSETPOS, COUNT and UNTIL.
//   RRULE-1. Periods are counted from the anchor (RFC 5545's DTSTART), so the next time never
//       depends on the previous one. Parts that a rule omits come from the anchor's wall time.
//   RRULE-2. DST changes are handled as for a cron expression with fixed hours (DST-3).

import { findInstantsOfWallTime } from './calendar-days.ts'
import { everyDay } from './day-table.ts'
import { createProduct, type TimesOfDay } from './day-times.ts'
import { daySeconds, timeMaxSeconds } from './months.ts'
import { RruleDays } from './rrule-days.ts'
import { type Rrule, RruleError, rruleTimesMax } from './rrule-syntax.ts'
import { type Budget, Exclusions, type WallSource, WallTimes } from './wall-times.ts'
import { ZonedRule, type ZonePolicies } from './zoned-rule.ts'

interface RruleOptions extends ZonePolicies {
  readonly rule: Rrule
  readonly anchorMs: number
}

/** A recurrence rule in a time zone. Its methods take and return times in seconds. */
export class RruleRule {
  private readonly options: RruleOptions
  private readonly anchor: number
  private readonly zoned: ZonedRule
  /** The last second that COUNT or UNTIL allows, or undefined until COUNT has been evaluated. */
  private last: number | undefined

  constructor(options: RruleOptions) {
    this.options = options
    this.anchor = Math.ceil(options.anchorMs / 1000)
    this.zoned = this.createZonedRule(options.exclusions)
    this.last = options.rule.count > 0 ? undefined : this.until()
  }

  /** The first firing in [from, until), or undefined. */
  next(from: number, until: number, budget: Budget): number | undefined {
    return this.zoned.next(Math.max(from, this.anchor), this.end(until), budget)
  }

  /**
   * Lists the firings in [from, until) that the policy SKIP drops in DST gaps, at their shifted
   * times.
   */
  skippedInGaps(from: number, until: number, budget: Budget): number[] {
    return this.zoned.skippedInGaps(Math.max(from, this.anchor), this.end(until), budget)
  }

  isShifted(second: number): boolean {
    return second >= this.anchor && second < this.end(Infinity) && this.zoned.isShifted(second)
  }

  private createZonedRule(exclusions: Exclusions): ZonedRule {
    const { rule, zone, anchorMs, gap, overlap } = this.options
    const second = Math.floor(anchorMs / 1000)
    const walls = new RruleWalls(rule, second + zone.at(second).offset, exclusions)
    return new ZonedRule({ walls, isFixed: true, zone, gap, overlap, exclusions })
  }

  private end(until: number): number {
    this.last ??= this.findLastCountedTime()
    return Math.min(until, this.last + 1)
  }

  private until(): number {
    const { until } = this.options.rule
    if (until === undefined) return timeMaxSeconds
    const wall = until.ms / 1000
    const ms = until.isUtc
      ? until.ms
      : (findInstantsOfWallTime(this.options.zone, wall).at(-1) as number)
    return Math.floor(ms / 1000)
  }

  /**
   * Finds the last time that COUNT allows by counting from the anchor. Excluded times count too.
   */
  private findLastCountedTime(): number {
    const all = this.createZonedRule(new Exclusions([]))
    // No budget is needed. Each search ends by the last supported year, and COUNT limits their
    // number.
    const budget: Budget = { left: Infinity }
    let last = this.anchor - 1
    for (let left = this.options.rule.count; left > 0; left -= 1) {
      const found = all.next(last + 1, timeMaxSeconds, budget)
      if (found === undefined) break
      last = found
    }
    return last
  }
}

/** The wall times of a rule that no exclusion covers, from the anchor's day on. */
class RruleWalls implements WallSource {
  private readonly rule: Rrule
  private readonly days: RruleDays
  private readonly exclusions: Exclusions
  private readonly seconds: readonly number[]
  /** `seconds` less the exclusions, on any day. */
  private readonly open: WallTimes

  constructor(rule: Rrule, anchorWall: number, exclusions: Exclusions) {
    const anchorDay = Math.floor(anchorWall / daySeconds)
    const times = timesOfDay(rule, anchorWall - anchorDay * daySeconds)
    this.rule = rule
    this.days = new RruleDays(rule, anchorDay)
    this.exclusions = exclusions
    this.seconds = listSecondsOfDay(times)
    this.open = new WallTimes({ days: everyDay, times: createProduct(times) }, exclusions)
  }

  next(from: number, until: number, budget: Budget): number | undefined {
    const { days, rule } = this
    const isChosen = rule.positions.length > 0
    let period = days.periodFrom(Math.floor(from / daySeconds))
    for (; budget.left > 0; period += rule.interval) {
      const firstDay = days.firstDayOf(period)
      if (firstDay === undefined || firstDay * daySeconds >= until) return undefined
      budget.left -= days.periodCost
      const found = isChosen
        ? this.findBySetPosition(period, from)
        : this.findInPeriod(period, from, budget)
      if (found !== undefined) return found < until ? found : undefined
    }
    return undefined
  }

  private findInPeriod(period: number, from: number, budget: Budget): number | undefined {
    for (const day of this.days.daysOf(period)) {
      const wall = day * daySeconds
      if (wall + daySeconds <= from) continue
      const found = this.open.next(Math.max(wall, from), wall + daySeconds, budget)
      if (found !== undefined || budget.left <= 0) return found
    }
    return undefined
  }

  /**
   * Finds the period's first time from `from` on that BYSETPOS selects, without listing all its
   * times.
   */
  private findBySetPosition(period: number, from: number): number | undefined {
    const { seconds } = this
    const days = this.days.daysOf(period)
    const count = days.length * seconds.length
    let first: number | undefined
    for (const position of this.rule.positions) {
      const at = position > 0 ? position - 1 : count + position
      if (at < 0 || at >= count) continue
      const day = days[Math.floor(at / seconds.length)] as number
      const wall = day * daySeconds + (seconds[at % seconds.length] as number)
      if (wall < from || wall >= (first ?? Infinity) || this.exclusions.covers(wall)) continue
      first = wall
    }
    return first
  }
}

function timesOfDay(rule: Rrule, anchorSecond: number): TimesOfDay {
  const orElse = (given: readonly number[], otherwise: number): readonly number[] =>
    given.length > 0 ? given : [otherwise]
  const hours = orElse(rule.hours, Math.floor(anchorSecond / 3600))
  const minutes = orElse(rule.minutes, Math.floor(anchorSecond / 60) % 60)
  const seconds = orElse(rule.seconds, anchorSecond % 60)
  if (hours.length * minutes.length * seconds.length > rruleTimesMax) {
    throw new RruleError(
      `BYHOUR: has more than ${rruleTimesMax} times a day; use the field intervals, or cron`,
    )
  }
  return { hours, minutes, seconds }
}

function listSecondsOfDay({ hours, minutes, seconds }: TimesOfDay): number[] {
  return hours.flatMap((hour) =>
    minutes.flatMap((minute) => seconds.map((second) => hour * 3600 + minute * 60 + second)),
  )
}
