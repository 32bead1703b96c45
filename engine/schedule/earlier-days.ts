// Moves the times of closed days to the working day before, for PREVIOUS_DAY calendars. A working
// day is one that no calendar closes or leaves out. Days are local, and numbered from 1970-01-01.
//
// Such a run takes place before the time that it stands for, and the calendar can change in
// between. If Monday's payout ran on Friday and Monday is then opened, the calendar alone would pay
// again. If Monday is closed only on Saturday, it would never pay. So a schedule "pins" the days
// that it has acted on, and later changes of its calendars do not open or close them.
//   CALENDAR-2. However its PREVIOUS_DAY calendars change, each time of a schedule is covered by
//       exactly one run, which is not later than that time.

import { closedDaysMax, type DayRules } from './calendar-days.ts'
import { daySeconds } from './months.ts'

export interface PinnedDays {
  /** The day of the last occurrence, which stays open. */
  readonly runDay: number
  /** The days after `runDay`, up to and including this one, stay closed. */
  readonly lastClosedDay: number
  /** A later day that stays open, because it is too late to move its times. */
  readonly keptDay: number
}

/** The schedule's times before calendars apply, under the budget of one search. */
export interface ListedTimes {
  /** Returns the first time in [fromMs, untilMs), or undefined if there is none or no budget. */
  find(fromMs: number, untilMs: number): number | undefined
  /** Returns whether a DST gap has shifted this time. */
  isShifted(timeMs: number): boolean
}

const noPins: PinnedDays = { runDay: 0, lastClosedDay: 0, keptDay: 0 }

export class EarlierDays {
  readonly #days: DayRules
  readonly #pins: PinnedDays

  constructor(days: DayRules, pins: PinnedDays = noPins) {
    this.#days = days
    this.#pins = pins
  }

  /** Finds the first run in [fromMs, untilMs). It may also return a later one. */
  findRun(fromMs: number, untilMs: number, listed: ListedTimes): number | undefined {
    const days = this.#days
    // Times beyond the range can move into it.
    const listedUntilMs = this.#startOf(this.#findWorkingDayAfter(days.toLocalDay(untilMs)))
    for (let day = days.toLocalDay(fromMs); ;) {
      const sources = this.#isWorking(day) ? [day, ...this.#listSourcesAfter(day, listed)] : []
      const runMs = Math.min(...sources.map((source) => this.#place(source, day, fromMs, listed)))
      if (runMs !== Infinity) return runMs
      const next = this.#findWorkingDayAfter(day)
      const laterMs = listed.find(this.#startOf(next), listedUntilMs)
      if (laterMs === undefined) return undefined
      day = Math.max(next, this.#findWorkingDayUpTo(days.toLocalDay(laterMs)))
    }
  }

  /** Returns the pins that hold once the occurrence at `timeMs` has been run or skipped. */
  pinOccurrence(timeMs: number): PinnedDays {
    const runDay = this.#days.toLocalDay(timeMs)
    const lastClosedDay = this.listClosedAfter(runDay).at(-1) ?? runDay
    return { runDay, lastClosedDay, keptDay: this.#findWorkingDayAfter(runDay) }
  }

  /** Returns the pins that save a planned run, if its day was closed too late to move it. */
  pinStrandedRun(
    plannedMs: number,
    earliestMs: number,
    listed: ListedTimes,
  ): PinnedDays | undefined {
    const day = this.#days.toLocalDay(plannedMs)
    if (this.#isWorking(day) || !this.findStrandedTime(plannedMs, earliestMs, listed))
      return undefined
    return { ...this.#pins, keptDay: this.listClosedAfter(day - 1)[0] ?? day }
  }

  /**
   * Returns the pins that save a time after the planned run, if it would now move into `passed`.
   * Say that Friday 17:00 is planned, and Monday is closed on Friday at noon. Monday's 09:00 can no
   * longer move, although nothing has happened to the planned run itself.
   */
  pinStrandedSuccessor(
    plannedMs: number,
    passed: { readonly fromMs: number; readonly untilMs: number },
    listed: ListedTimes,
  ): PinnedDays | undefined {
    const day = this.#days.toLocalDay(plannedMs)
    if (!this.#isWorking(day) || day <= this.#pins.lastClosedDay) return undefined
    const keptDay = this.#listSourcesAfter(day, listed).find(
      (source) => this.#place(source, day, passed.fromMs, listed) < passed.untilMs,
    )
    // The planned day may itself be open only by a pin, and must stay so.
    return keptDay === undefined ? undefined : { runDay: day, lastClosedDay: day, keptDay }
  }

  /** Finds a time from `fromMs` on that has had no run, and would move to before `earliestMs`. */
  findStrandedTime(fromMs: number, earliestMs: number, listed: ListedTimes): number | undefined {
    const day = this.#days.toLocalDay(fromMs)
    if (day <= this.#pins.lastClosedDay) return undefined
    const working = this.#findWorkingDayUpTo(day)
    for (const source of this.#listSourcesAfter(Math.max(working, day - 1), listed)) {
      const timeMs = listed.find(Math.max(fromMs, this.#startOf(source)), this.#startOf(source + 1))
      if (timeMs === undefined) continue
      if (this.#move(timeMs, source - working, listed) < earliestMs) return timeMs
    }
    return undefined
  }

  /** Returns whether these pins would change nothing, which holds unless a calendar has changed. */
  agreesWith({ runDay, lastClosedDay, keptDay }: PinnedDays): boolean {
    for (let day = runDay + 1; day <= lastClosedDay; day += 1)
      if (this.#isWorking(day)) return false
    return !this.#isClosed(runDay) && !this.#isClosed(keptDay)
  }

  #isClosed(day: number): boolean {
    const { runDay, lastClosedDay, keptDay } = this.#pins
    if (day >= runDay && day <= lastClosedDay) return day !== runDay
    return day !== keptDay && this.#days.isClosed(day)
  }

  #isWorking(day: number): boolean {
    return !this.#isClosed(day) && !this.#days.isLeftOut(day)
  }

  /** Both searches give up after `closedDaysMax` days, and return the day that they reached. */
  #findWorkingDayAfter(from: number): number {
    let day = from + 1
    while (day <= from + closedDaysMax && !this.#isWorking(day)) day += 1
    return day
  }

  #findWorkingDayUpTo(from: number): number {
    let day = from
    while (day > from - closedDaysMax && !this.#isWorking(day)) day -= 1
    return day
  }

  /** Lists the days whose times move to `day`. Times on days that are left out are skipped. */
  listClosedAfter(day: number): number[] {
    const length = this.#findWorkingDayAfter(day) - day - 1
    return Array.from({ length }, (_, at) => day + 1 + at).filter(
      (one) => !this.#days.isLeftOut(one),
    )
  }

  /**
   * Lists only those that have times. Asking a yearly rule about each day of a long closure would
   * use up the search's budget.
   */
  #listSourcesAfter(day: number, listed: ListedTimes): number[] {
    const untilMs = this.#startOf(this.#findWorkingDayAfter(day))
    let listedDay = day
    return this.listClosedAfter(day).filter((closed) => {
      if (listedDay < closed) {
        listedDay = this.#days.toLocalDay(listed.find(this.#startOf(closed), untilMs) ?? untilMs)
      }
      return listedDay === closed
    })
  }

  /** Returns the first run from `fromMs` on that `source` contributes to `day`, or Infinity. */
  #place(source: number, day: number, fromMs: number, listed: ListedTimes): number {
    const startMs = Math.max(fromMs, this.#startOf(day))
    const untilMs = this.#startOf(source + 1)
    if (source === day) return listed.find(startMs, untilMs) ?? Infinity
    const wall = this.#toUnshiftedWall(startMs) + (source - day) * daySeconds
    let timeMs = listed.find(this.#toEarliestInstant(wall), untilMs)
    while (timeMs !== undefined) {
      const runMs = this.#move(timeMs, source - day, listed)
      if (runMs >= fromMs) return runMs
      timeMs = listed.find(timeMs + 1, untilMs)
    }
    return Infinity
  }

  /** Sunday's 02:30 runs on Friday at 02:30, even if a DST gap has made it 03:30 on that Sunday. */
  #move(timeMs: number, dayCount: number, listed: ListedTimes): number {
    const wall = listed.isShifted(timeMs)
      ? this.#toUnshiftedWall(timeMs)
      : this.#days.toWallTime(timeMs)
    return this.#days.toInstant(wall - dayCount * daySeconds)
  }

  /** Just after a DST gap, this returns the missing wall time that is shifted to the instant. */
  #toUnshiftedWall(timeMs: number): number {
    const second = timeMs / 1000
    const { offset, before, beganAt } = this.#days.zone.at(Math.floor(second))
    return second + (second < beganAt + offset - before ? before : offset)
  }

  /** Returns the first instant at which the clock shows this wall time or a later one. */
  #toEarliestInstant(wall: number): number {
    const timeMs = this.#days.toInstant(wall)
    const isInGap = this.#days.toWallTime(timeMs) > wall + 1
    return isInGap ? this.#days.zone.at(Math.floor(timeMs / 1000)).beganAt * 1000 : timeMs
  }

  #startOf(day: number): number {
    return this.#days.toInstant(day * daySeconds)
  }
}
