// Continues a schedule from its stored position, even if the time zone's rules have changed since
// that was planned, as after an upgrade or under a leader of another version.
//
// A position consists of two instants: everything up to the "settled" one has been decided, and the
// "planned" one is next. Each is stored with its UTC offset, which gives the local time that it
// stood for. If today's rules give other offsets, they have "shifted" those local times:
//
// - Later: a local time that has had its run comes again, and is passed over.
// - Earlier: a local time that has had no run may lie in the past, or on the instant of the last
//   run. It is "delayed" to its instant under the old rules. So is each following time that would
//   otherwise overtake it, which keeps the runs in order and at their usual distances.
//
//   SCHEDULE-26. Whatever rules its leaders have, each local time of a schedule is decided once, in
//       order, and not before the deciding leader's rules say that it has come.
//
// Intervals of hours and single times are instants, which no rules move. A schedule can mix them
// with local times, so a shifted timeline evaluates the rules of each clock as a separate "strand".

import type { Evaluator, Search } from './evaluator.ts'
import type { RuleClock } from './spec-rules.ts'

export interface ZoneOffsets {
  readonly settledOffsetMs: number
  readonly nextOffsetMs: number
}

export interface Position {
  readonly settledMs: number
  /** It is 0 if no time is planned. */
  readonly plannedMs: number
  /** One entry for each of the evaluator's `localClocks`, if the planning leader stored them. */
  readonly zoneOffsets: readonly ZoneOffsets[] | undefined
}

/** The instants that the local times of a position have under today's rules. */
interface Shift {
  readonly clock: RuleClock
  readonly settledMs: number
  readonly plannedMs: number
}

/** A stored position, seen at a moment up to which no run can start on time any more. */
interface Viewpoint extends Position {
  readonly passedMs: number
}

/**
 * A timeline delays at most this many times in a row, which bounds its work. Each step of a
 * schedule starts a new timeline, so only a catch-up over more times than this meets the limit.
 */
const delayedTimesMax = 1_000
/** How many of a new definition's times are compared with those of the old one. */
const comparedTimesMax = 100

export class Timeline {
  readonly evaluator: Evaluator
  readonly #from: Viewpoint
  readonly #shifts: readonly Shift[]
  /** This is empty unless the rules have shifted the position. */
  readonly #strands: readonly Strand[]

  /** Use `begin` or `resume`. */
  constructor(evaluator: Evaluator, from: Viewpoint, shifts: readonly Shift[]) {
    this.evaluator = evaluator
    this.#from = from
    this.#shifts = shifts
    this.#strands = shifts.length === 0 ? noStrands : createStrands(evaluator, from, shifts)
  }

  /** Returns the times of a definition that has no past. */
  static begin(evaluator: Evaluator): Timeline {
    return Timeline.resume(evaluator, { settledMs: 0, plannedMs: 0, zoneOffsets: undefined }, 0)
  }

  static resume(evaluator: Evaluator, position: Position, nowMs: number): Timeline {
    const { settledMs, plannedMs, zoneOffsets } = position
    // A leader looks at a schedule only at its planned time, so later times have not passed unseen.
    const passedMs = Math.max(settledMs, Math.min(nowMs, plannedMs - 1))
    const from = { settledMs, plannedMs, zoneOffsets, passedMs }
    return new Timeline(evaluator, from, zoneOffsets ? findShifts(evaluator, from) : noShifts)
  }

  /** Whether the position came with offsets. Otherwise a shift can only be inferred. */
  get hasOffsets(): boolean {
    return this.#from.zoneOffsets !== undefined
  }

  get isShifted(): boolean {
    return this.#strands.length > 0
  }

  /** The latest instant that the settled time has on any clock, under today's rules. */
  get settledMs(): number {
    if (!this.isShifted) return this.#from.settledMs
    return Math.max(...this.#strands.map(({ shift }) => shift.settledMs))
  }

  /** The earliest instant that the planned time has on any clock, or Infinity without a shift. */
  get shiftedFromMs(): number {
    if (!this.isShifted) return Infinity
    return Math.min(...this.#strands.map(({ shift }) => shift.plannedMs))
  }

  /** The instant that the planned occurrence has under today's rules. */
  get plannedMs(): number {
    return this.isShifted ? this.#findOccurrence('plannedMs') : this.#from.plannedMs
  }

  /** The same for the occurrence at the settled time, if there was one. */
  get lastMs(): number {
    return this.#findOccurrence('settledMs')
  }

  /** A position does not say whose rule named a time, so this asks the rules of each clock. */
  #findOccurrence(time: 'settledMs' | 'plannedMs'): number {
    const own = this.#strands.find(({ evaluator, shift }) => evaluator.occursAt(shift[time]))
    return (own?.shift ?? this.#shifts[0] ?? this.#from)[time]
  }

  /** Whether a rule names a time after the settled one and up to `lastMs`, ignoring calendars. */
  listsUpTo(lastMs: number): boolean {
    if (!this.isShifted) return this.evaluator.listsBetween(this.#from.settledMs, lastMs)
    return this.#strands.some((one) => one.evaluator.listsBetween(one.shift.settledMs, lastMs))
  }

  /** Finds the first undecided time after `afterMs`, at the instant at which it is to run. */
  search(afterMs: number): Search {
    return this.isShifted ? searchStrands(this.#strands, afterMs) : this.evaluator.search(afterMs)
  }

  next(afterMs: number): number | undefined {
    return this.search(afterMs).timeMs
  }

  /** Returns the time of the evaluator that a run at `timeMs` stands for. */
  undelay(timeMs: number): number {
    return this.isShifted ? timeMs - findDelayMs(this.#strands, timeMs) : timeMs
  }

  /** Returns when the first run is to take place, if the evaluator has it at `timeMs`. */
  delayIfPassed(timeMs: number): number {
    const { plannedMs } = this
    const isPassed = timeMs >= plannedMs && timeMs <= this.#from.passedMs
    return isPassed ? timeMs + this.#from.plannedMs - plannedMs : timeMs
  }

  /** Continues with an evaluator that has the same rules, and perhaps other pinned days. */
  withEvaluator(evaluator: Evaluator): Timeline {
    return evaluator === this.evaluator ? this : new Timeline(evaluator, this.#from, this.#shifts)
  }

  /**
   * Continues with a new definition. The shift carries over only if it affects a time that both
   * definitions have. Otherwise a time that the update adds could be passed over as if it had run,
   * or be run although it has passed.
   */
  withDefinition(after: Evaluator): Timeline {
    const { passedMs } = this.#from
    const isShared = (fromMs: number, lastMs: number): boolean =>
      after
        .preview(fromMs, comparedTimesMax)
        .some((timeMs) => timeMs <= lastMs && this.evaluator.occursAt(timeMs))
    const matters = (shift: Shift): boolean =>
      isShared(passedMs + 1, shift.settledMs) ||
      (shift.plannedMs !== 0 && isShared(shift.plannedMs, passedMs))
    const carriesOver = after.zone === this.evaluator.zone && this.#shifts.some(matters)
    return carriesOver ? new Timeline(after, this.#from, this.#shifts) : Timeline.begin(after)
  }

  /** Returns the offsets to store with a position whose next time this timeline has found. */
  findOffsets(settledMs: number, nextMs: number): ZoneOffsets[] | undefined {
    if (this.evaluator.localClocks.length === 0) return undefined
    return this.#buildOffsets(settledMs, nextMs, (strand) => strand.toOwnTime(nextMs))
  }

  /** Returns the offsets to store with a position that keeps the planned time as it is stored. */
  keepOffsets(settledMs: number): ZoneOffsets[] | undefined {
    if (!this.hasOffsets) return undefined
    return this.#buildOffsets(settledMs, this.#from.plannedMs, ({ shift }) => shift.plannedMs)
  }

  #buildOffsets(
    settledMs: number,
    nextMs: number,
    findOwnNext: (strand: Strand) => number,
  ): ZoneOffsets[] | undefined {
    const { evaluator } = this
    if (evaluator.localClocks.length === 0) return undefined
    return evaluator.localClocks.map((clock) => {
      const strand = this.#strands.find(({ shift }) => shift.clock === clock)
      const ownSettledMs = strand
        ? Math.max(strand.shift.settledMs, strand.toOwnTime(settledMs))
        : settledMs
      const ownNextMs = strand ? findOwnNext(strand) : nextMs
      return {
        settledOffsetMs: evaluator.readClock(clock, ownSettledMs) - settledMs,
        nextOffsetMs: nextMs === 0 ? 0 : evaluator.readClock(clock, ownNextMs) - nextMs,
      }
    })
  }
}

const noShifts: readonly Shift[] = []
const noStrands: readonly Strand[] = []

function createStrands(evaluator: Evaluator, from: Viewpoint, shifts: readonly Shift[]): Strand[] {
  return evaluator.clocks.map((clock) => {
    // An update may rewrite a local time as another kind of rule, which then inherits its shift.
    const shift = shifts.find((one) => one.clock === clock) ?? (shifts[0] as Shift)
    const { settledMs, plannedMs } = clock === 'ELAPSED' ? from : shift
    return new Strand(evaluator.restrictTo(clock), from, { clock, settledMs, plannedMs })
  })
}

function searchStrands(strands: readonly Strand[], afterMs: number): Search {
  // A search that gave up wins if it did not get as far as the time that another has found.
  const reach = ({ timeMs, isComplete, searchedMs }: Search): number =>
    timeMs ?? (isComplete ? Infinity : searchedMs)
  return strands
    .map((strand) => strand.search(afterMs))
    .reduce((first, other) => (reach(other) < reach(first) ? other : first))
}

const findDelayMs = (strands: readonly Strand[], timeMs: number): number =>
  strands.find((one) => one.findDelayed(timeMs - 1) === timeMs)?.delayMs ?? 0

/** Returns the shift of each local clock, or none if today's rules agree with all the offsets. */
function findShifts(evaluator: Evaluator, position: Position): readonly Shift[] {
  const { settledMs, plannedMs, zoneOffsets } = position
  if (zoneOffsets?.length !== evaluator.localClocks.length) return noShifts
  const shifts = evaluator.localClocks.map((clock, at): Shift => {
    const { settledOffsetMs, nextOffsetMs } = zoneOffsets[at] as ZoneOffsets
    const move = (timeMs: number, offsetMs: number): number =>
      timeMs === 0 || evaluator.readClock(clock, timeMs) === timeMs + offsetMs
        ? timeMs
        : evaluator.findReading(clock, timeMs + offsetMs)
    return {
      clock,
      settledMs: move(settledMs, settledOffsetMs),
      plannedMs: move(plannedMs, nextOffsetMs),
    }
  })
  const isShifted = shifts.some((one) => one.settledMs !== settledMs || one.plannedMs !== plannedMs)
  return isShifted ? shifts : noShifts
}

/** The times of the rules that follow one clock. */
class Strand {
  readonly evaluator: Evaluator
  readonly shift: Shift
  /** How much later than by today's rules a delayed time runs. */
  readonly delayMs: number
  readonly #passedMs: number
  /** The instants of the delayed times that have been found so far, in ascending order. */
  readonly #delayed: number[] = []
  #hasCaughtUp: boolean

  constructor(evaluator: Evaluator, from: Viewpoint, shift: Shift) {
    this.evaluator = evaluator
    this.shift = shift
    this.delayMs = Math.max(0, from.plannedMs - shift.plannedMs)
    this.#passedMs = from.passedMs
    this.#hasCaughtUp = this.delayMs === 0
  }

  search(afterMs: number): Search {
    const timeMs = this.findDelayed(afterMs)
    if (timeMs !== undefined) return { timeMs, isComplete: true, searchedMs: timeMs }
    return this.evaluator.search(Math.max(afterMs, this.shift.settledMs))
  }

  /** Returns how far the strand has got at `timeMs`. It lags until its last delayed time. */
  toOwnTime(timeMs: number): number {
    return this.findDelayed(timeMs - 1) === undefined ? timeMs : timeMs - this.delayMs
  }

  findDelayed(afterMs: number): number | undefined {
    const delayed = this.#delayed
    const { settledMs, plannedMs } = this.shift
    while (!this.#hasCaughtUp && (delayed.at(-1) ?? afterMs) <= afterMs) {
      const lastMs = delayed.at(-1)
      const fromMs =
        lastMs === undefined ? Math.max(settledMs, plannedMs - 1) : lastMs - this.delayMs
      const timeMs = this.evaluator.next(fromMs) ?? Infinity
      this.#hasCaughtUp = timeMs > (lastMs ?? this.#passedMs) || delayed.length >= delayedTimesMax
      if (!this.#hasCaughtUp) delayed.push(timeMs + this.delayMs)
    }
    return delayed.find((timeMs) => timeMs > afterMs)
  }
}
