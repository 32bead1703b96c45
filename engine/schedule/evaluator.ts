// Computes a schedule's next occurrence: the union of its rules, less exclusions, without jitter. A
// time is "listed" if a rule produces it and no exclusion covers it. Calendars may then drop a
// listed time, or move it from a closed day to an open one. Each search has a work budget.
//   EVALUATOR-1. next(a) is the first time after a, regardless of earlier calls: for any b in [a,
//       next(a)), next(b) is next(a). So a new leader continues where the old one was.
//   EVALUATOR-2. next(a) > a, and its work is bounded: a search that gives up reports that, and the
//       next search continues from there.
//   EVALUATOR-3. At most one occurrence per second: the earliest wins.

import {
  type CalendarUse,
  closedDaysMax,
  DayRules,
  findInstantsOfWallTime,
} from './calendar-days.ts'
import { EarlierDays, type ListedTimes, type PinnedDays } from './earlier-days.ts'
import { daySeconds, timeMaxSeconds } from './months.ts'
import { MovedTimes } from './moved-times.ts'
import { RruleError } from './rrule-syntax.ts'
import { type Rule, buildRules, type RuleClock, ruleClocks, type WallRule } from './spec-rules.ts'
import { checkSpec, type PlainSpec, SpecError } from './spec.ts'
import { type Budget, createExclusionPattern, Exclusions, searchBudget } from './wall-times.ts'
import type { Zone } from './zone.ts'

/** Budget units for checking one day against the calendars. */
const dayCost = 5

/** The most times that one call returns. */
export const previewMax = 10_000

/**
 * A search covers one year first, which is usually enough, and then doubles the window. A rule that
 * never fires must not use up the budget before a rule that fires tomorrow is consulted.
 */
const firstWindowMs = 366 * 86_400_000
/** If a rule runs out of budget, the window shrinks by this factor. */
const windowShrink = 8
const windowMinMs = 1_000
/** Each rule's work budget for one window. */
const ruleBudget = 10_000

/** A time that a rule names but that does not run. */
export interface SkippedTime {
  readonly timeMs: number
  readonly reason: 'CALENDAR' | 'DST_GAP'
}

/** The result of a bounded search. */
export interface Search {
  readonly timeMs: number | undefined
  /** False if the budget ran out, so that an occurrence may still exist (WALLTIME-2). */
  readonly isComplete: boolean
  /** No occurrence lies between the start of the search and this time. */
  readonly searchedMs: number
}

interface Answer {
  readonly askedMs: number
  readonly search: Search
}

/** A search window. Each rule has its own budget, so that it cannot starve the others. */
interface SearchWindow {
  readonly untilMs: number
  readonly days: Budget
  readonly ofRules: readonly Budget[]
}

/** How many excluded times an interval that counts from the end of a run may step over. */
const completionTriesMax = 1_000

/** What an evaluator is compiled from. */
interface Source {
  readonly spec: PlainSpec
  readonly seed: string
  readonly pins?: PinnedDays | undefined
  /** If set, the evaluator has only the rules that follow this clock. */
  readonly clock?: RuleClock
}

const noTimes: ReadonlySet<number> = new Set()

export class Evaluator {
  /** True if the schedule's times depend on the spec's `anchorMs`. */
  readonly isAnchored: boolean
  /**
   * True if other schedules with the same spec may use this evaluator. That requires that it has no
   * `H`, which depends on the schedule's id, and that none of its searches has given up. Such a
   * search continues from `empty`, which the searches of another schedule would reset.
   */
  isShareable: boolean
  /** True if all times are at fixed local hours, such as 09:00, and no rule means "every hour". */
  readonly hasFixedHours: boolean
  /** The latest possible time, or Infinity. */
  readonly endMs: number
  /** The clocks that the rules follow. Stored offsets are in the order of `localClocks`. */
  readonly clocks: readonly RuleClock[]
  readonly localClocks: readonly RuleClock[]
  private readonly anchorOffsetMs: number
  private readonly prefersFirstPass: boolean
  private readonly rules: readonly Rule[]
  private readonly wallRules: readonly WallRule[]
  private readonly completions: PlainSpec['intervals']
  private readonly excludedMs: ReadonlySet<number>
  private readonly exclusions: Exclusions
  private readonly days: DayRules
  /** This is set only if a calendar moves times to earlier days. */
  private readonly earlier: EarlierDays | undefined
  /** To save memory, this is kept only if `withPins` or `restrictTo` may need it. */
  private readonly source: Source | undefined
  private parts: Partial<Record<RuleClock, Evaluator>> | undefined
  private readonly skipsGaps: boolean
  private readonly startMs: number
  private readonly untilMs: number
  private readonly anchorMs: number
  /** A range known to be empty, so that a search that gave up can continue after it. */
  private empty = { fromMs: Infinity, untilMs: Infinity }
  /**
   * A cache of the last two answers. When many schedules share this evaluator and fire together,
   * each asks for the same due time and the same next time.
   */
  private newer: Answer | undefined
  private older: Answer | undefined

  /** Use {@link compileSpec}. */
  constructor(source: Source) {
    const { spec, seed, pins, clock } = source
    const checked = checkSpec(spec, seed)
    const { zone } = checked
    const exclusions = new Exclusions(checked.excludeCron.map(createExclusionPattern))
    this.startMs = spec.startMs ?? 0
    this.anchorMs = spec.anchorMs ?? this.startMs
    const { isAnchored, originMs, ...all } = buildRules(spec, checked, exclusions)
    const walls = all.walls.filter((rule) => clock === undefined || rule.clock === clock)
    const others = clock === undefined || clock === 'ELAPSED' ? all.others : []
    this.clocks = ruleClocks.filter(
      (one) => walls.some((rule) => rule.clock === one) || (one === 'ELAPSED' && others.length > 0),
    )
    this.localClocks = this.clocks.filter((one) => one !== 'ELAPSED')
    this.prefersFirstPass = spec.overlap === 'FIRST'
    this.isAnchored = isAnchored
    this.isShareable = ![...checked.cron, ...checked.excludeCron].some(({ isHashed }) => isHashed)
    this.hasFixedHours =
      spec.intervals.length + spec.times.length === 0 && !checked.cron.some((one) => one.hourIsWild)
    this.wallRules = walls
    this.rules = [...walls, ...others]
    this.endMs = checked.endMs
    this.untilMs = Math.min(this.endMs + 1, timeMaxSeconds * 1000)
    this.completions = spec.intervals.filter(({ anchor }) => anchor === 'COMPLETION')
    this.excludedMs = spec.excludeTimes.length === 0 ? noTimes : new Set(spec.excludeTimes)
    this.exclusions = exclusions
    this.days = new DayRules(zone, listCalendarUses(spec))
    if (spec.calendars?.some(({ mode }) => mode === 'PREVIOUS_DAY')) {
      this.earlier = new EarlierDays(this.days, pins)
    }
    this.source = this.earlier || this.clocks.length > 1 ? source : undefined
    this.anchorOffsetMs = this.clocks.includes('ANCHORED') ? this.toLocal(originMs) - originMs : 0
    this.skipsGaps = spec.gap === 'SKIP' && walls.length > 0
  }

  get zone(): Zone {
    return this.days.zone
  }

  /** Whether some of the times are counted from the end of a run. */
  get followsRuns(): boolean {
    return this.completions.length > 0
  }

  /** Whether a DST gap or a calendar can cause times to be skipped. */
  get skips(): boolean {
    return this.skipsGaps || this.days.leavesOut
  }

  /** Whether a calendar moves the times of closed days to later days. */
  get movesLater(): boolean {
    return this.days.moves && !this.movesEarlier
  }

  get movesEarlier(): boolean {
    return this.earlier !== undefined
  }

  get movesRuns(): boolean {
    return this.days.moves
  }

  /** Relates runs to the listed times that they stand for. */
  get movedTimes(): MovedTimes {
    const { days, earlier } = this
    return new MovedTimes(days, {
      direction: earlier ? 1 : -1,
      listClosedDays: (day) => earlier?.listClosedAfter(day) ?? days.closedBefore(day),
      isListed: (timeMs) => this.isListed(timeMs),
    })
  }

  /**
   * Returns the first time after `afterMs`, or undefined if none is found before the year 2200 and
   * within the budget.
   */
  next(afterMs: number): number | undefined {
    return this.search(afterMs).timeMs
  }

  search(afterMs: number): Search {
    const askedMs = Math.max(Math.floor(afterMs) + 1, this.startMs)
    if (this.newer?.askedMs === askedMs) return this.newer.search
    if (this.older?.askedMs === askedMs) return this.older.search
    const search = this.searchFrom(askedMs)
    if (search.isComplete) {
      this.older = this.newer
      this.newer = { askedMs, search }
    } else this.isShareable = false
    return search
  }

  /** Moves to the next window only after every rule has searched the current one completely. */
  private searchFrom(askedMs: number): Search {
    const beganMs = this.skipKnownEmptyRange(askedMs)
    let fromMs = beganMs
    let windowMs = firstWindowMs
    let left = searchBudget
    while (fromMs < this.untilMs) {
      const look = this.createWindow(Math.min(fromMs + windowMs, this.untilMs), ruleBudget)
      const timeMs = this.findNextRunnable(fromMs - 1, look)
      left -= sumSpentBudget(look)
      if (hasBudgetLeft(look)) {
        if (timeMs !== undefined && timeMs < look.untilMs) {
          return { timeMs, isComplete: true, searchedMs: timeMs }
        }
        fromMs = this.skipKnownEmptyRange(look.untilMs)
        windowMs *= 2
      } else windowMs = Math.max(Math.floor(windowMs / windowShrink), windowMinMs)
      const isStuck = windowMs === windowMinMs
      if (left <= 0 && (fromMs > beganMs || isStuck)) break
    }
    const goesOn = askedMs >= this.empty.fromMs && askedMs <= this.empty.untilMs
    this.empty = { fromMs: goesOn ? this.empty.fromMs : askedMs, untilMs: fromMs }
    return { timeMs: undefined, isComplete: fromMs >= this.untilMs, searchedMs: fromMs }
  }

  private skipKnownEmptyRange(fromMs: number): number {
    const { empty } = this
    return fromMs >= empty.fromMs && fromMs < empty.untilMs ? empty.untilMs : fromMs
  }

  private createWindow(untilMs: number, budget: number): SearchWindow {
    const ofRules = this.rules.map(() => ({ left: budget }))
    return { untilMs, days: { left: budget }, ofRules }
  }

  /**
   * Returns the first time after `afterMs` among the intervals that count from the end of a run.
   * `endMs` is that end. If no run has ended it is 0, and they count from the anchor.
   */
  nextAfterEnd(endMs: number, afterMs: number): number | undefined {
    let earliestMs: number | undefined
    for (const { everyMs, phaseMs } of this.completions) {
      const firstMs = (endMs === 0 ? this.anchorMs : endMs) + everyMs + phaseMs
      const steps = Math.max(0, Math.ceil((afterMs + 1 - firstMs) / everyMs))
      let timeMs = Math.max(firstMs + steps * everyMs, this.startMs)
      for (let tries = 0; tries < completionTriesMax && this.isLeftOut(timeMs); tries += 1) {
        timeMs += everyMs
      }
      if (timeMs >= this.untilMs || this.isLeftOut(timeMs)) continue
      if (earliestMs === undefined || timeMs < earliestMs) earliestMs = timeMs
    }
    return earliestMs
  }

  /** Returns up to `count` times at or after `fromMs`. */
  preview(fromMs: number, count: number): number[] {
    const times: number[] = []
    let timeMs = this.next(fromMs - 1)
    while (timeMs !== undefined && times.length < Math.min(count, previewMax)) {
      times.push(timeMs)
      timeMs = this.next(timeMs)
    }
    return times
  }

  /**
   * Occurrences in [fromMs, untilMs) that the gap policy SKIP has dropped, at the times they would
   * have been shifted to: each needs a record with the reason DST_GAP. Times that are excluded, or
   * at which another rule fires, do not count. Looks ahead about fifty years at most.
   */
  skippedInGaps(fromMs: number, untilMs: number): number[] {
    const from = Math.max(fromMs, this.startMs)
    const until = Math.min(untilMs, this.untilMs)
    const skipped = this.wallRules.flatMap((rule) =>
      rule.skippedInGaps(from, until, { left: searchBudget }),
    )
    return [...new Set(skipped)]
      .filter((timeMs) => !this.excludedMs.has(timeMs) && this.next(timeMs - 1) !== timeMs)
      .sort((a, b) => a - b)
  }

  /** Returns the times in [fromMs, untilMs) that are skipped, at most `limit` for each reason. */
  skippedBetween(fromMs: number, untilMs: number, limit: number): SkippedTime[] {
    if (!this.skips || fromMs >= untilMs) return []
    const inGaps = this.skipsGaps ? this.skippedInGaps(fromMs, untilMs) : []
    const skipped = inGaps.slice(0, limit).map((timeMs): SkippedTime => {
      return { timeMs, reason: 'DST_GAP' }
    })
    const look = this.createWindow(untilMs, searchBudget)
    let timeMs = this.days.leavesOut ? this.findNextListed(fromMs - 1, look) : undefined
    for (let left = limit; timeMs !== undefined && timeMs < untilMs && left > 0;) {
      if (this.days.isLeftOut(this.days.toLocalDay(timeMs))) {
        skipped.push({ timeMs, reason: 'CALENDAR' })
        left -= 1
      }
      timeMs = this.findNextListed(timeMs, look)
    }
    return skipped.sort((a, b) => a.timeMs - b.timeMs)
  }

  /** Explains why an occurrence was moved; empty if it was not. */
  explainMove(timeMs: number): string {
    if (this.wallRules.some((rule) => rule.isShifted(timeMs))) return 'moved out of the DST gap'
    if (!this.days.moves || this.isListed(timeMs)) return ''
    return `moved by a calendar from ${this.movesEarlier ? 'a later day' : 'a day before'}`
  }

  occursAt(timeMs: number): boolean {
    return this.next(timeMs - 1) === timeMs
  }

  /**
   * Converts an instant to the wall-clock time of the schedule's zone, encoded as if it were UTC.
   */
  toLocal(timeMs: number): number {
    return Math.round(this.days.toWallTime(timeMs) * 1000)
  }

  fromLocal(localMs: number): number {
    return this.days.toInstant(localMs / 1000)
  }

  /** Returns what a local clock shows at an instant. ANCHORED shows UTC at the anchor. */
  readClock(clock: RuleClock, timeMs: number): number {
    return this.toLocal(timeMs) - (clock === 'ANCHORED' ? this.anchorOffsetMs : 0)
  }

  /** Finds when a local clock shows a reading. If it does so twice, the DST policy chooses. */
  findReading(clock: RuleClock, readingMs: number): number {
    const localMs = readingMs + (clock === 'ANCHORED' ? this.anchorOffsetMs : 0)
    const instants = findInstantsOfWallTime(this.zone, localMs / 1000)
    return instants.at(this.prefersFirstPass ? 0 : -1) as number
  }

  /** Returns an evaluator for the rules that follow one of `clocks`. */
  restrictTo(clock: RuleClock): Evaluator {
    const { source, clocks } = this
    if (source === undefined || clocks.length === 1) return this
    // The parts are kept, so that a search which has given up can continue (EVALUATOR-2).
    this.parts ??= {}
    return (this.parts[clock] ??= new Evaluator({ ...source, clock }))
  }

  /** Whether a rule names a time after `afterMs` and up to `lastMs`, ignoring calendars. */
  listsBetween(afterMs: number, lastMs: number): boolean {
    return this.findNextListed(afterMs, this.createWindow(lastMs + 1, ruleBudget)) !== undefined
  }

  /**
   * If a calendar once moved a run to `plannedMs` from an earlier day, returns when that run takes
   * place now: at that time, or on the next open day. The earlier day may have been opened since.
   */
  placeMovedRun(plannedMs: number): number | undefined {
    const { days } = this
    const day = days.toLocalDay(plannedMs)
    const open = days.findOpenDay(day)
    if (this.isListed(plannedMs) || open === undefined || days.isLeftOut(open)) return undefined
    const wall = days.toWallTime(plannedMs)
    const timeOn = (other: number): number => days.toInstant(wall + (other - day) * daySeconds)
    if (timeOn(open) >= this.untilMs) return undefined
    for (let source = day - 1; source >= day - closedDaysMax; source -= 1) {
      if (this.isListed(timeOn(source))) return timeOn(open)
    }
    return undefined
  }

  /** Whether a rule names this time, ignoring calendars. */
  isListed(timeMs: number): boolean {
    return this.findNextListed(timeMs - 1, this.createWindow(timeMs + 1, ruleBudget)) === timeMs
  }

  // ------------------------------------------------------------ moves to earlier days (CALENDAR-2)

  /** Returns an evaluator that respects the days which one schedule has pinned. */
  withPins(pins: PinnedDays | undefined): Evaluator {
    const { earlier, source } = this
    if (pins === undefined || source === undefined || earlier === undefined) return this
    return earlier.agreesWith(pins) ? this : new Evaluator({ ...source, pins })
  }

  pinOccurrence(timeMs: number): PinnedDays | undefined {
    return this.earlier?.pinOccurrence(timeMs)
  }

  /** Returns the pins that save a run whose day was closed too late to move it. */
  pinStrandedRun(plannedMs: number, settledMs: number, nowMs: number): PinnedDays | undefined {
    const { earlier } = this
    if (earlier === undefined) return undefined
    const earliestMs = Math.max(nowMs + 1, this.startMs)
    const passed = {
      fromMs: Math.max(settledMs + 1, this.startMs),
      untilMs: Math.min(plannedMs, earliestMs),
    }
    const listed = this.createListedTimes()
    return (
      earlier.pinStrandedRun(plannedMs, earliestMs, listed) ??
      earlier.pinStrandedSuccessor(plannedMs, passed, listed)
    )
  }

  /** Finds a future time that would move into the past, or to before the start. */
  findStrandedTime(nowMs: number): number | undefined {
    const fromMs = Math.max(nowMs + 1, this.startMs)
    return this.earlier?.findStrandedTime(fromMs, fromMs, this.createListedTimes())
  }

  findStartOfDay(timeMs: number): number {
    return this.days.toInstant(this.days.toLocalDay(timeMs) * daySeconds)
  }

  private createListedTimes(look: SearchWindow = this.createWindow(0, searchBudget)): ListedTimes {
    return {
      find: (fromMs, untilMs) => {
        look.days.left -= 1
        return hasBudgetLeft(look)
          ? this.findNextListed(fromMs - 1, { ...look, untilMs })
          : undefined
      },
      isShifted: (timeMs) => this.wallRules.some((rule) => rule.isShifted(timeMs)),
    }
  }

  // ------------------------------------------------------------------------------ with calendars

  /** Finds the first time after `afterMs` that runs once all calendars are applied. */
  private findNextRunnable(afterMs: number, look: SearchWindow): number | undefined {
    const { days, earlier } = this
    if (earlier) return earlier.findRun(afterMs + 1, look.untilMs, this.createListedTimes(look))
    let timeMs = this.findNextAfterMoves(afterMs, look)
    while (timeMs !== undefined && days.leavesOut) {
      const day = days.toLocalDay(timeMs)
      if (!days.isLeftOut(day)) return timeMs
      look.days.left -= dayCost
      if (look.days.left <= 0) return undefined
      // Skip the rest of the day; if a clock change distorts its end, step time by time.
      const endMs = days.toInstant((day + 1) * daySeconds)
      const isPlain = days.toLocalDay(endMs) === day + 1 && endMs > timeMs
      timeMs = this.findNextAfterMoves(isPlain ? endMs - 1 : timeMs, look)
    }
    return timeMs
  }

  /**
   * Finds the first listed time after `afterMs`, with the times of closed days moved to open days.
   */
  private findNextAfterMoves(afterMs: number, look: SearchWindow): number | undefined {
    if (!this.days.moves) return this.findNextListed(afterMs, look)
    const { days } = this
    const today = days.toLocalDay(afterMs + 1)
    let day = days.findOpenDay(today)
    while (day !== undefined && look.days.left > 0) {
      const found = this.findFirstOnDay(day, { afterMs, isToday: day === today, look })
      if (found !== undefined) return found < this.untilMs ? found : undefined
      look.days.left -= dayCost
      const laterMs = this.findNextListed(days.toInstant((day + 1) * daySeconds) - 1, look)
      if (laterMs === undefined) return undefined
      const later = Math.max(days.toLocalDay(laterMs), day + 1)
      day = days.findOpenDay(later)
    }
    return undefined
  }

  /**
   * Finds the first time on an open day, including times moved there from the closed days before
   * it.
   */
  private findFirstOnDay(
    day: number,
    of: { readonly afterMs: number; readonly isToday: boolean; readonly look: SearchWindow },
  ): number | undefined {
    const { days } = this
    const { afterMs, isToday, look } = of
    let earliestMs: number | undefined
    const fromWall = isToday ? days.toWallTime(afterMs + 1) - day * daySeconds : 0
    for (const source of [day, ...days.closedBefore(day)]) {
      look.days.left -= dayCost
      let timeMs = this.findNextListed(days.toInstant(source * daySeconds + fromWall) - 1, look)
      while (timeMs !== undefined && days.toLocalDay(timeMs) === source && look.days.left > 0) {
        const wall = days.toWallTime(timeMs) + (day - source) * daySeconds
        const placedMs = source === day ? timeMs : days.toInstant(wall)
        if (placedMs > afterMs) {
          earliestMs = Math.min(earliestMs ?? placedMs, placedMs)
          break
        }
        look.days.left -= 1
        timeMs = this.findNextListed(timeMs, look)
      }
    }
    return earliestMs
  }

  // ---------------------------------------------------------------------------- without calendars

  /** The first listed time after `afterMs` that is not excluded. */
  private findNextListed(afterMs: number, look: SearchWindow): number | undefined {
    let fromMs = Math.max(Math.floor(afterMs) + 1, this.startMs)
    // Each iteration passes one excluded time, so their number bounds the loop.
    for (;;) {
      const foundMs = this.nextOfRules(fromMs, look)
      if (foundMs === undefined) return undefined
      if (!this.excludedMs.has(foundMs) && this.isFirstOfSecond(foundMs, look)) return foundMs
      fromMs = foundMs + 1
    }
  }

  /** Returns whether no earlier occurrence falls in the same second (EVALUATOR-3). */
  private isFirstOfSecond(timeMs: number, look: SearchWindow): boolean {
    const secondMs = timeMs - (timeMs % 1000)
    if (secondMs === timeMs) return true
    let fromMs = Math.max(secondMs, this.startMs)
    for (;;) {
      const foundMs = this.nextOfRules(fromMs, look) ?? timeMs
      if (foundMs >= timeMs) return true
      if (!this.excludedMs.has(foundMs)) return false
      fromMs = foundMs + 1
    }
  }

  private nextOfRules(fromMs: number, look: SearchWindow): number | undefined {
    let untilMs = Math.min(this.untilMs, look.untilMs)
    let earliestMs: number | undefined
    for (const [at, rule] of this.rules.entries()) {
      const foundMs = rule.next(fromMs, untilMs, look.ofRules[at] as Budget)
      if (foundMs === undefined) continue
      earliestMs = foundMs
      untilMs = foundMs
    }
    return earliestMs
  }

  private isLeftOut(timeMs: number): boolean {
    const wall = Math.floor(this.days.toWallTime(timeMs))
    if (this.excludedMs.has(timeMs) || this.exclusions.covers(wall)) return true
    const day = this.days.toLocalDay(timeMs)
    return this.days.isLeftOut(day) || this.days.isClosed(day)
  }
}

/** Throws {@link SpecError}. `seed`, the schedule's id, determines the values of `H`. */
export function compileSpec(spec: PlainSpec, seed: string): Evaluator {
  try {
    return new Evaluator({ spec, seed })
  } catch (error) {
    if (!(error instanceof RruleError)) throw error
    throw new SpecError([{ field: 'rrules', description: error.message }])
  }
}

/** Excluded dates act as one more calendar, so they also stop a run that was moved onto them. */
function listCalendarUses({
  calendars = [],
  excludeDates = [],
}: PlainSpec): readonly CalendarUse[] {
  if (excludeDates.length === 0) return calendars
  const calendar = { days: excludeDates, annualDays: [], weekdays: [] }
  return [...calendars, { mode: 'EXCLUDE', calendar }]
}

function hasBudgetLeft({ days, ofRules }: SearchWindow): boolean {
  return days.left > 0 && ofRules.every(({ left }) => left > 0)
}

function sumSpentBudget({ days, ofRules }: SearchWindow): number {
  return [days, ...ofRules].reduce((spent, { left }) => spent + ruleBudget - left, 0)
}
