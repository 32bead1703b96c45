// What the leader decides about a schedule's times: which occurrences run, which do not and why,
// and which one is next.
// Owns: catch-up, pauses that are over, ranges, the bound of one step.  Does not: know what an
// overlap policy makes of an occurrence (the machine does), compute times (schedule/).
//   SCHEDULE-6. What is decided depends on the record, the clock and the time zone data alone: a
//       new leader goes on where the record says. A backlog is bounded once, when it is met, and
//       the record keeps the bounds (`Backlog`).
//   SCHEDULE-7. Work is bounded: a step looks at so many times, and the next step goes on.
//   SCHEDULE-9. A changed calendar moves what is to come; what has passed was decided by the
//       calendars of then, and does not run for it.

import {
  type Backlog,
  lifeOf,
  type ScheduleLife,
  type ScheduleRecord,
  type ScheduleStep,
  type SkipReason,
  type StepItem,
} from '#machine'
import { apiLimits } from '#proto/limits'
import { newestTimes } from './newest-times.ts'
import type { ScheduleTimes } from './schedule-times.ts'

export const stepLimits = {
  /** Times that one step looks at. */
  looksMax: 10_000,
  /** Occurrences skipped in a row for one reason that have a record each; more share one. */
  singlesMax: 32,
  /** A search that found nothing within its bounds goes on so much later: it costs an entry. */
  searchAgainMs: 60_000,
  /** Or so much later, when it has not come further than that. */
  searchAgainMinMs: 1_000,
} as const

export interface StepBounds {
  readonly nowMs: number
  readonly runsMax: number
  readonly looksMax: number
}

export interface PlannedStep {
  readonly step: ScheduleStep
  /** Times that were looked at: what it cost. */
  readonly looks: number
}

/** Everything that is due by `nowMs`, as far as the bounds go. */
export function planStep(
  schedule: ScheduleRecord,
  times: ScheduleTimes,
  bounds: StepBounds,
): PlannedStep {
  return new StepPlanner(schedule, times, bounds).plan()
}

/**
 * The next time of a schedule that is not due, as its calendars have it now. Undefined: it stays,
 * also where a calendar moves runs: the planned one may stand for a day that has passed. A step
 * that has not settled all until `nowMs` is to be followed by another one.
 */
export function planAgain(
  schedule: ScheduleRecord,
  times: ScheduleTimes,
  bounds: Omit<StepBounds, 'runsMax'>,
): PlannedStep | undefined {
  return new StepPlanner(schedule, times, { ...bounds, runsMax: 0 }).planAgain()
}

/** Skipped in a row, for the same reason. */
interface SkipRow {
  readonly reason: SkipReason
  readonly isMissed: boolean
  /** All of them, while they are few. */
  readonly first: number[]
  lastMs: number
  count: number
}

class StepPlanner {
  private readonly schedule: ScheduleRecord
  private readonly life: ScheduleLife
  private readonly times: ScheduleTimes
  private readonly bounds: StepBounds
  private readonly items: StepItem[] = []
  private row: SkipRow | undefined
  private runs = 0
  private looks = 0
  private settledMs: number
  private backlog: Backlog | undefined
  private awaitsEnd = false
  private lookAtMs = 0

  constructor(schedule: ScheduleRecord, times: ScheduleTimes, bounds: StepBounds) {
    this.schedule = schedule
    this.life = lifeOf(schedule)
    this.times = times
    this.bounds = bounds
    this.settledMs = this.life.settledMs
    this.backlog = this.life.backlog
  }

  plan(): PlannedStep {
    const { nowMs, runsMax, looksMax } = this.bounds
    let timeMs = this.schedule.nextNominalMs
    const isDue = timeMs !== 0 && timeMs <= nowMs
    timeMs = isDue ? this.asOfToday(timeMs) : this.nextAfter(this.settledMs)
    while (isDue && timeMs !== 0 && timeMs <= nowMs) {
      if (this.runs >= runsMax || this.looks >= looksMax) break
      if (!this.leaveOut(timeMs)) break
      this.decide(timeMs)
      this.settledMs = Math.max(this.settledMs, timeMs)
      timeMs = this.nextAfter(timeMs)
    }
    return this.stepTo(timeMs)
  }

  /** SCHEDULE-9. */
  planAgain(): PlannedStep | undefined {
    const { nowMs } = this.bounds
    const { nextNominalMs: plannedMs } = this.schedule
    const { lookAtMs, isExhausted } = this.life
    const isDue = [plannedMs, lookAtMs].some((ms) => ms !== 0 && ms <= nowMs)
    if (isDue || isExhausted || this.times.evaluator.moves) return undefined
    const timeMs = this.nextAfter(Math.max(this.settledMs, nowMs))
    if (timeMs === plannedMs || this.mayHaveRun(timeMs)) return undefined
    // Made by an older build, and never run: nothing is settled.
    if (this.settledMs === 0) this.settledMs = this.schedule.createdAtMs
    if (!this.leaveOut(nowMs + 1)) {
      this.lookAtMs = lookAtMs
      return this.stepTo(plannedMs)
    }
    this.settledMs = Math.max(this.settledMs, nowMs)
    // The day may be taken out again: until then it is not over.
    if (timeMs === 0 && !this.awaitsEnd && this.lookAtMs === 0) this.lookAtMs = plannedMs
    return this.stepTo(timeMs)
  }

  /** Where the zone has other rules than when the last one ran, an earlier time may be that one. */
  private mayHaveRun(timeMs: number): boolean {
    const { evaluator } = this.times
    const { nextNominalMs, lastNominalMs } = this.schedule
    const isEarlier = timeMs !== 0 && (nextNominalMs === 0 || timeMs < nextNominalMs)
    const isLastDecided = lastNominalMs !== 0 && this.settledMs === lastNominalMs
    if (!isEarlier || !isLastDecided || evaluator.followsRuns) return false
    return !evaluator.isListed(lastNominalMs)
  }

  private stepTo(timeMs: number): PlannedStep {
    this.closeRow()
    const isPast = this.backlog !== undefined && (timeMs === 0 || timeMs > this.backlog.untilMs)
    const { version, nextNominalMs } = this.schedule
    const step: ScheduleStep = {
      expectedVersion: version,
      expectedNextMs: nextNominalMs,
      expectedEndMs: this.life.lastEndMs,
      items: this.items,
      settledMs: this.settledMs,
      nextNominalMs: timeMs,
      awaitsEnd: this.awaitsEnd,
      lookAtMs: this.lookAtMs,
      backlog: isPast ? undefined : this.backlog,
    }
    return { step, looks: this.looks }
  }

  /**
   * A time that is due, as the rules have it now: the zone's or a calendar may have changed since
   * it was written down. The one that was meant lies nearer to it than to what was decided before:
   * that ran by the old rules, and does not run again where the new ones would have it.
   */
  private asOfToday(timeMs: number): number {
    const { evaluator } = this.times
    if (evaluator.followsRuns) return timeMs
    // Made by an older build, and never run: nothing is settled.
    const beforeMs = this.settledMs === 0 ? this.schedule.createdAtMs : this.settledMs
    const middleMs = beforeMs + Math.floor((timeMs - beforeMs) / 2)
    const { timeMs: currentMs, isComplete } = evaluator.search(Math.min(middleMs, timeMs - 1))
    return isComplete ? (currentMs ?? 0) : timeMs
  }

  /** One occurrence that is due. */
  private decide(timeMs: number): void {
    this.looks += 1
    if (this.isPaused(timeMs)) {
      this.skip(timeMs, 'PAUSED', false)
      return
    }
    const backlog = this.backlogAt(timeMs)
    if (backlog !== undefined && timeMs < backlog.runFromMs) {
      this.skip(timeMs, this.reasonFor(timeMs, backlog), true)
      return
    }
    this.closeRow()
    this.runs += 1
    const isMissed = backlog !== undefined && timeMs < backlog.missedUntilMs
    this.items.push({
      type: 'run',
      nominalMs: timeMs,
      fireAtMs: timeMs + this.times.jitterMs(timeMs),
      source: isMissed ? 'CATCHUP' : 'SCHEDULE',
    })
  }

  /** Of a pause that is over; or of the one that is, where an update settles what it passed. */
  private isPaused(timeMs: number): boolean {
    const { pause, pauses } = this.life
    if (pause !== undefined && timeMs >= pause.atMs) return true
    return pauses.some(({ fromMs, untilMs }) => timeMs >= fromMs && timeMs < untilMs)
  }

  private reasonFor(timeMs: number, { untilMs }: Backlog): SkipReason {
    const { catchup, catchupWindowMs } = this.life.policy
    if (timeMs < untilMs - catchupWindowMs) return 'CATCHUP_WINDOW'
    return catchup === 'ALL' ? 'CATCHUP_LIMIT' : 'CATCHUP_POLICY'
  }

  // ----------------------------------------------------------------------------------- catch-up

  /** The backlog that a time belongs to; undefined: it is in time. */
  private backlogAt(timeMs: number): Backlog | undefined {
    if (this.backlog !== undefined && timeMs <= this.backlog.untilMs) return this.backlog
    const { nowMs } = this.bounds
    const missedUntilMs = nowMs - this.life.policy.graceMs
    this.backlog =
      timeMs < missedUntilMs
        ? { untilMs: nowMs, missedUntilMs, runFromMs: this.runFrom(timeMs, missedUntilMs) }
        : undefined
    return this.backlog
  }

  /** From where on what was missed runs. */
  private runFrom(timeMs: number, missedUntilMs: number): number {
    const { catchup, catchupRunsMax } = this.life.policy
    if (catchup === 'SKIP') return missedUntilMs
    if (catchup === 'ONCE') {
      // The newest stands for all: also for those before it that are only late.
      const inTimeMs = this.newest(missedUntilMs, this.bounds.nowMs + 1, 1)
      if (inTimeMs !== undefined) return inTimeMs
    }
    const windowFromMs = this.windowFrom(timeMs, missedUntilMs)
    if (windowFromMs >= missedUntilMs) return missedUntilMs
    if (catchup === 'ONCE') return this.newest(windowFromMs, missedUntilMs, 1) ?? missedUntilMs
    if (catchupRunsMax >= Number.MAX_SAFE_INTEGER) return windowFromMs
    return this.newest(windowFromMs, missedUntilMs, catchupRunsMax) ?? missedUntilMs
  }

  /**
   * The window's beginning. The default one is at least as long as it is to the next time: who said
   * nothing does not mean that a month goes without its run because an outage took two days.
   */
  private windowFrom(timeMs: number, missedUntilMs: number): number {
    const { catchupWindowMs } = this.life.policy
    const fromMs = Math.max(timeMs, this.bounds.nowMs - catchupWindowMs)
    const isDefault = catchupWindowMs === apiLimits.catchupWindowMsDefault
    if (!isDefault || fromMs === timeMs) return fromMs
    return Math.min(fromMs, this.newest(timeMs, missedUntilMs, 1) ?? fromMs)
  }

  /** The first of the newest `count` occurrences in a range that are not of a pause. */
  private newest(fromMs: number, untilMs: number, count: number): number | undefined {
    const { evaluator } = this.times
    const isWanted = (timeMs: number): boolean => !this.isPaused(timeMs)
    const found = newestTimes(evaluator, { fromMs, untilMs, count, isWanted })
    this.looks += found.looks
    // One that is counted from the end of a run is not among the listed times.
    const due = this.schedule.nextNominalMs
    const isOwn = evaluator.followsRuns && due >= fromMs && due < untilMs && isWanted(due)
    const first = found.times[0]
    if (!isOwn) return first
    return found.times.length < count && (first === undefined || due < first) ? due : (first ?? due)
  }

  // -------------------------------------------------------------------------------------- skips

  private skip(timeMs: number, reason: SkipReason, isMissed: boolean): void {
    const { row } = this
    if (row?.reason === reason && row.isMissed === isMissed) {
      row.count += 1
      row.lastMs = timeMs
      if (row.first.length < stepLimits.singlesMax) row.first.push(timeMs)
      return
    }
    this.closeRow()
    this.row = { reason, isMissed, first: [timeMs], lastMs: timeMs, count: 1 }
  }

  private closeRow(): void {
    const { row } = this
    this.row = undefined
    if (row === undefined) return
    const { reason, isMissed, first, lastMs, count } = row
    if (count > first.length) {
      const firstMs = first[0] as number
      this.items.push({ type: 'skip', firstMs, lastMs, count, reason, isMissed })
      return
    }
    for (const timeMs of first) {
      const span = { firstMs: timeMs, lastMs: timeMs, count: 1 }
      this.items.push({ type: 'skip', ...span, reason, isMissed })
    }
  }

  /** Listed times that do not run, before the one that does. False: there are more than fit. */
  private leaveOut(untilMs: number): boolean {
    const { evaluator } = this.times
    if (!evaluator.skips) return true
    const limit = this.bounds.looksMax - this.looks
    const left = evaluator.skippedBetween(this.settledMs + 1, untilMs, limit)
    for (const { timeMs, reason } of left) {
      this.looks += 1
      this.skip(timeMs, reason, false)
      this.settledMs = timeMs
    }
    return left.length < limit
  }

  // ----------------------------------------------------------------------------------- next time

  /** 0: none, or none that is known yet. */
  private nextAfter(afterMs: number): number {
    const { evaluator } = this.times
    const { timeMs: listedMs, isComplete, searchedMs } = evaluator.search(afterMs)
    this.looks += 1
    this.lookAtMs = isComplete ? 0 : this.searchAgainAt(searchedMs)
    if (!evaluator.followsRuns) return listedMs ?? 0
    const { runningCount, buffer, lastEndMs } = this.life
    const isRunning = runningCount + buffer.length + this.runs > 0
    this.awaitsEnd = isRunning
    const countedMs = isRunning ? undefined : evaluator.nextAfterEnd(lastEndMs, afterMs)
    return Math.min(listedMs ?? Infinity, countedMs ?? Infinity) === Infinity
      ? 0
      : Math.min(listedMs ?? Infinity, countedMs ?? Infinity)
  }

  /** Before the time that it has come to, or what it finds behind that would be late. */
  private searchAgainAt(searchedMs: number): number {
    const { nowMs } = this.bounds
    const { searchAgainMs, searchAgainMinMs } = stepLimits
    return Math.max(nowMs + searchAgainMinMs, Math.min(nowMs + searchAgainMs, searchedMs))
  }
}
