// Finds the listed times that a run stands for. A time is "listed" if the schedule's rules produce
// it. A calendar moves it off a closed day, and keeps its local time of day. Several times can
// thus share one run, and a change of the calendar can give the same time another run.

import { type DayRules, findInstantsOfWallTime } from './calendar-days.ts'
import { daySeconds } from './months.ts'

/** A run remembers at most this many times, which bounds the size of its record. */
const listedTimesMax = 32

export interface Moves {
  /** It is 1 if runs stand for later days (PREVIOUS_DAY), and -1 if for earlier ones. */
  readonly direction: 1 | -1
  /** Lists the closed days whose times move to `day` if that is open, the nearest first. */
  listClosedDays(day: number): number[]
  isListed(timeMs: number): boolean
}

export class MovedTimes {
  readonly #days: DayRules
  readonly #moves: Moves

  constructor(days: DayRules, moves: Moves) {
    this.#days = days
    this.#moves = moves
  }

  /**
   * Lists the times that a run at `runMs` stands for. If today's calendars move no time there, the
   * run was placed before they changed. It then stands for the nearest time within `daysMax` days.
   */
  findListedTimes(runMs: number, daysMax: number): number[] {
    const times = this.#listMergedTimes(runMs)
    if (times.length > 0) return times
    const [nearestMs] = this.#findAtDistances(runMs, this.#listDistances(daysMax))
    return nearestMs === undefined ? [runMs] : this.#listMergedTimes(nearestMs)
  }

  /**
   * Does the same for the schedule's next run. With NEXT_DAY, that stays moved if its days are
   * opened after their time (SCHEDULE-11), so it stands for all its times since `settledMs`.
   */
  findTimesOfNextRun(runMs: number, settledMs: number, daysMax: number): number[] {
    const times = this.findListedTimes(runMs, daysMax)
    if (this.#moves.direction === 1 || times.includes(runMs)) return times
    const passed = this.#findAtDistances(runMs, this.#listDistances(daysMax))
    const all = new Set([...times, ...passed.filter((timeMs) => timeMs > settledMs)])
    return [...all].slice(0, listedTimesMax)
  }

  /** Lists the instants up to `daysMax` days away to which a calendar could have moved a time. */
  listPossibleRuns(listedMs: number, daysMax: number): number[] {
    const distances = Array.from({ length: 2 * daysMax + 1 }, (_, at) => at - daysMax)
    return this.#shiftByDays(listedMs, distances)
  }

  #listMergedTimes(runMs: number): number[] {
    const day = this.#days.toLocalDay(runMs)
    const distances = this.#moves.listClosedDays(day).map((closed) => closed - day)
    const own = this.#moves.isListed(runMs) ? [runMs] : []
    return [...own, ...this.#findAtDistances(runMs, distances)].slice(0, listedTimesMax)
  }

  #listDistances(length: number): number[] {
    return Array.from({ length }, (_, at) => (at + 1) * this.#moves.direction)
  }

  #findAtDistances(timeMs: number, distances: readonly number[]): number[] {
    return this.#shiftByDays(timeMs, distances).filter((one) => this.#moves.isListed(one))
  }

  /** Lists the instants with the same local time of day, at the given distances in days. */
  #shiftByDays(timeMs: number, distances: readonly number[]): number[] {
    const days = this.#days
    const walls = new Set([days.toWallTime(timeMs)])
    // A DST gap makes 02:30 into 03:30, so such an instant may stand for either.
    const second = timeMs / 1000
    const unshifted = second + days.zone.at(Math.floor(second) - daySeconds).offset
    if (days.toInstant(unshifted) === timeMs) walls.add(unshifted)
    return distances.flatMap((distance) =>
      [...walls].flatMap((wall) => findInstantsOfWallTime(days.zone, wall + distance * daySeconds)),
    )
  }
}
