// The periods and days of a recurrence rule: FREQ, INTERVAL, and the BY parts that select days.

import {
  daySeconds,
  firstDayOf,
  monthCount,
  monthIndexOf,
  monthLengthOf,
  monthOf,
  timeMaxSeconds,
  weekdayOf,
} from './months.ts'
import type { Rrule } from './rrule-syntax.ts'

const dayMax = timeMaxSeconds / daySeconds

/** Budget units for listing the days of one period. */
const costs = { DAILY: 1, WEEKLY: 10, MONTHLY: 50, YEARLY: 500 } as const

/** A day number counts days since 1970-01-01; a period is a day, week, month or year. */
export class RruleDays {
  readonly periodCost: number
  private readonly rule: Rrule
  private readonly anchorDay: number
  private readonly anchorPeriod: number
  private latest: { readonly period: number; readonly days: readonly number[] } | undefined

  constructor(rule: Rrule, anchorDay: number) {
    this.rule = rule
    this.periodCost = costs[rule.frequency]
    this.anchorDay = anchorDay
    this.anchorPeriod = this.periodOf(anchorDay)
  }

  /** The first period of the rule that ends on this day or later. */
  periodFrom(day: number): number {
    const period = this.periodOf(Math.max(day, this.anchorDay))
    const { interval } = this.rule
    const lag = (period - this.anchorPeriod) % interval
    return lag === 0 ? period : period + interval - lag
  }

  /**
   * Returns the period's first day, or undefined if that is beyond the supported range of years.
   */
  firstDayOf(period: number): number | undefined {
    const { frequency, weekStart } = this.rule
    switch (frequency) {
      case 'DAILY':
        return period > dayMax ? undefined : period
      case 'WEEKLY': {
        const day = period * 7 - ((11 - weekStart) % 7)
        return day > dayMax ? undefined : day
      }
      default: {
        const month = frequency === 'YEARLY' ? period * 12 : period
        return month >= monthCount ? undefined : firstDayOf(month)
      }
    }
  }

  /** Returns the period's matching days in ascending order. */
  daysOf(period: number): readonly number[] {
    if (this.latest?.period === period) return this.latest.days
    const days = this.findDays(period)
    this.latest = { period, days }
    return days
  }

  private periodOf(day: number): number {
    const { frequency, weekStart } = this.rule
    switch (frequency) {
      case 'DAILY':
        return day
      case 'WEEKLY':
        // Day 0 was a Thursday.
        return Math.floor((day + ((11 - weekStart) % 7)) / 7)
      case 'MONTHLY':
        return monthIndexOf(day)
      case 'YEARLY':
        return Math.floor(monthIndexOf(day) / 12)
    }
  }

  private findDays(period: number): number[] {
    const first = this.firstDayOf(period)
    if (first === undefined) return []
    switch (this.rule.frequency) {
      case 'DAILY':
        return this.matchesDay(first) ? [first] : []
      case 'WEEKLY': {
        const days = this.rule.days.map(({ weekday }) => weekday)
        const wanted = days.length > 0 ? days : [weekdayOf(this.anchorDay)]
        const week = listRange(first, 7)
        return week.filter((day) => wanted.includes(weekdayOf(day)) && this.matchesMonth(day))
      }
      case 'MONTHLY':
        return this.daysOfMonth(period)
      case 'YEARLY':
        return this.daysOfYear(period)
    }
  }

  private matchesMonth(day: number): boolean {
    const { months } = this.rule
    return months.length === 0 || months.includes(monthOf(monthIndexOf(day)))
  }

  private matchesDay(day: number): boolean {
    const { days } = this.rule
    const isOf = days.length === 0 || days.some(({ weekday }) => weekday === weekdayOf(day))
    return isOf && this.matchesMonth(day) && this.matchesMonthDay(day)
  }

  private matchesMonthDay(day: number): boolean {
    const { monthDays, usesLastDay } = this.rule
    if (monthDays.length === 0) return true
    const month = monthIndexOf(day)
    const date = day - firstDayOf(month) + 1
    const isLast = usesLastDay === true && date === monthLengthOf(month)
    if (isLast && monthDays.some((named) => named > date)) return true
    return monthDays.includes(date) || monthDays.includes(date - monthLengthOf(month) - 1)
  }

  private daysOfMonth(month: number): number[] {
    const { months, days, monthDays } = this.rule
    if (months.length > 0 && !months.includes(monthOf(month))) return []
    const first = firstDayOf(month)
    const span = listRange(first, monthLengthOf(month))
    if (days.length === 0 && monthDays.length === 0) {
      const date = this.anchorDay - firstDayOf(monthIndexOf(this.anchorDay))
      if (date < span.length) return [first + date]
      return this.rule.usesLastDay === true ? span.slice(-1) : []
    }
    const byDay = days.length === 0 ? span : selectByWeekday(span, days)
    return byDay.filter((day) => this.matchesMonthDay(day))
  }

  private daysOfYear(year: number): number[] {
    const { months, days, monthDays } = this.rule
    if (months.length === 0 && days.length > 0) {
      // Without BYMONTH, an nth weekday is counted within the year. BYMONTHDAY then filters the
      // result.
      const first = firstDayOf(year * 12)
      const span = listRange(first, firstDayOf(year * 12 + 12) - first)
      return selectByWeekday(span, days).filter((day) => this.matchesMonthDay(day))
    }
    const anchorMonth = monthOf(monthIndexOf(this.anchorDay))
    const otherwise = monthDays.length > 0 ? listRange(1, 12) : [anchorMonth]
    const wanted = months.length > 0 ? months : otherwise
    return wanted.flatMap((month) => this.daysOfMonth(year * 12 + month - 1))
  }
}

function listRange(first: number, length: number): number[] {
  return Array.from({ length }, (_, at) => first + at)
}

/** Selects the days of a month or year that match BYDAY, including entries for an nth weekday. */
function selectByWeekday(span: readonly number[], days: Rrule['days']): number[] {
  const found = new Set<number>()
  for (const { weekday, nth } of days) {
    const same = span.filter((day) => weekdayOf(day) === weekday)
    if (nth === 0) for (const day of same) found.add(day)
    const one = nth === 0 ? undefined : same.at(nth > 0 ? nth - 1 : nth)
    if (one !== undefined) found.add(one)
  }
  return [...found].sort((a, b) => a - b)
}
