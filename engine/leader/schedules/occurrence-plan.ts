// Plans one step of a schedule on the leader: which due occurrences run, which are skipped (because
// of the catch-up policy, a pause or a calendar), and what the next time is. engine/schedule
// computes the times, and the state machine applies the overlap policy afterwards.
//
// Occurrences up to `settledMs` have been decided. A "backlog" is a range of occurrences that were
// missed or have piled up. A "look" is the evaluation of one time, and measures the work done.
//   SCHEDULE-6. Decisions depend only on the record, the clock and the time zone data, so a new
//       leader continues from the record. The bounds of a backlog are fixed when it is first seen,
//       and stored in the record (`Backlog`).
//   SCHEDULE-7. A step evaluates a bounded number of times; the next step continues from there.
//   SCHEDULE-11. A calendar change affects only future times. Past times were decided under the old
//       calendar and do not run because of the change.

import { type Evaluator, mustKeepPlannedTime, type Timeline } from '#engine/schedule/index'
import {
  type Backlog,
  computeMoveDaysMax,
  findReasonAt,
  lifeOf,
  needsOutcomesToCatchUp,
  type PinnedDays,
  type ScheduleLife,
  type ScheduleRecord,
  type ScheduleStep,
  type SkipReason,
  type StepItem,
} from '#machine'
import { apiLimits } from '#proto/limits'
import { computeCatchUpWindowMs } from './catchup-window.ts'
import { findNewestTimes } from './newest-times.ts'
import { resumeTimeline, type ScheduleTimes } from './schedule-times.ts'

export const stepLimits = {
  /** The maximum number of times that one step evaluates. */
  looksMax: 10_000,
  /** Up to this many consecutive skips for one reason get a record each. More share one record. */
  singlesMax: 32,
  /**
   * A search for the next time that hit its work limit continues after this delay, because each
   * continuation costs a log entry.
   */
  searchAgainMs: 60_000,
  /** The shortest such delay, for a search that has not got far ahead of the clock. */
  searchAgainMinMs: 1_000,
} as const

export interface StepBounds {
  readonly nowMs: number
  readonly runsMax: number
  readonly looksMax: number
  /**
   * Whether piled-up runs wait for each other instead of being subject to the overlap policy
   * (SCHEDULE-12). It is false only for plans that make no late runs.
   */
  readonly allowsOwedRuns: boolean
  /** True while the feature level keeps no outcomes, which can narrow a catch-up (OUTCOME-8). */
  readonly lacksOutcomes?: boolean
}

export interface PlannedStep {
  readonly step: ScheduleStep
  /** The cost: how many times were evaluated. */
  readonly looks: number
}

/** Decides the occurrences due by `nowMs`, within the bounds. */
export function planStep(
  schedule: ScheduleRecord,
  times: ScheduleTimes,
  bounds: StepBounds,
): PlannedStep {
  return new StepPlanner(schedule, times, bounds).plan()
}

/**
 * Recomputes the next time of a schedule that is not due, after a calendar change. Returns
 * undefined if the time should stay. It always stays if a calendar moves runs to later days, since
 * the planned run may have been moved from a day that has passed. If the returned step's
 * `settledMs` is before `nowMs`, the caller must plan another step.
 */
export function planAgain(
  schedule: ScheduleRecord,
  times: ScheduleTimes,
  bounds: Pick<StepBounds, 'nowMs' | 'looksMax'>,
): PlannedStep | undefined {
  const withoutRuns = { ...bounds, runsMax: 0, allowsOwedRuns: false }
  return new StepPlanner(schedule, times, withoutRuns).planAgain()
}

/**
 * Extends `step` by the excluded times up to `nowMs`, or plans a step for them alone. The leader
 * records them only with the next occurrence, and after an update it no longer knows the old times.
 * Returns undefined if there are none. If `looks` reaches `looksMax`, more may be left.
 */
export function planExcludedTimes(
  schedule: ScheduleRecord,
  times: ScheduleTimes,
  step: ScheduleStep | undefined,
  bounds: Pick<StepBounds, 'nowMs' | 'looksMax'>,
): PlannedStep | undefined {
  const withoutRuns = { ...bounds, runsMax: 0, allowsOwedRuns: false }
  return new StepPlanner(schedule, times, withoutRuns).planExcludedTimes(step)
}

/** Consecutive occurrences skipped for the same reason. */
interface SkipSeries {
  readonly reason: SkipReason
  readonly isMissed: boolean
  /** A range is stored with one reason of a pause, so another reason starts a new series. */
  readonly pauseReason: string
  /** The times of the first `singlesMax` occurrences. */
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
  private series: SkipSeries | undefined
  private timeline: Timeline
  private pinnedDays: PinnedDays | undefined
  /** A due time that stays although the evaluator no longer lists it (SCHEDULE-11, SCHEDULE-30). */
  private keptMs: number | undefined
  private hasDecided = false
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
    const evaluator = times.evaluator.withPins(this.life.pinnedDays)
    this.timeline = resumeTimeline(evaluator, schedule, bounds.nowMs)
    this.bounds = bounds
    this.settledMs = this.life.settledMs
    this.backlog = this.life.backlog
  }

  private get evaluator(): Evaluator {
    return this.timeline.evaluator
  }

  plan(): PlannedStep {
    const { nowMs, runsMax, looksMax } = this.bounds
    let timeMs = this.schedule.nextNominalMs
    const isDue = timeMs !== 0 && timeMs <= nowMs
    if (!isDue) return this.buildStep(this.findNextTime(this.settledMs))
    timeMs = this.reevaluateDueTime(timeMs)
    while (timeMs !== 0 && timeMs <= nowMs) {
      if (this.runs >= runsMax || this.looks >= looksMax) break
      if (!this.skipExcluded(timeMs)) break
      this.decide(timeMs)
      this.pinnedDays = this.evaluator.pinOccurrence(this.timeline.undelay(timeMs))
      this.settledMs = Math.max(this.settledMs, timeMs)
      timeMs = this.findNextTime(timeMs)
    }
    return this.buildStep(timeMs)
  }

  /** Plans the step after a calendar change. It starts no run for a past time (SCHEDULE-11). */
  planAgain(): PlannedStep | undefined {
    const { nowMs } = this.bounds
    const { nextNominalMs: plannedMs } = this.schedule
    const { lookAtMs, isExhausted } = this.life
    const isDue = [plannedMs, lookAtMs].some((ms) => ms !== 0 && ms <= nowMs)
    if (isDue || isExhausted || this.evaluator.movesLater) return undefined
    this.keepStrandedRun()
    const timeMs = this.findNextTime(Math.max(this.settledMs, nowMs))
    if ((timeMs === plannedMs && !this.pinnedDays) || this.mayHaveRun(timeMs)) return undefined
    if (this.isMisledByNewRules(timeMs || undefined)) return undefined
    // An older version stored no settled time for a schedule that has never run.
    if (this.settledMs === 0) this.settledMs = this.schedule.createdAtMs
    if (!this.skipExcluded(nowMs + 1)) {
      this.lookAtMs = lookAtMs
      return this.buildStep(plannedMs, { keepsNextTime: true })
    }
    this.settledMs = Math.max(this.settledMs, nowMs)
    // The calendar excludes all remaining times. That change may be reverted, so check again at the
    // planned time instead of ending the schedule now.
    if (timeMs === 0 && !this.awaitsEnd && this.lookAtMs === 0) this.lookAtMs = plannedMs
    return this.buildStep(timeMs)
  }

  planExcludedTimes(earlier: ScheduleStep | undefined): PlannedStep | undefined {
    if (this.life.isExhausted) return undefined
    const { settledMs, awaitsEnd, lookAtMs } = earlier ?? this.life
    const { nextNominalMs } = earlier ?? this.schedule
    this.timeline = resumeTimeline(this.evaluator, this.schedule, this.bounds.nowMs, earlier)
    this.items.push(...(earlier?.items ?? []))
    this.settledMs = settledMs || this.schedule.createdAtMs
    this.pinnedDays = earlier?.pinnedDays
    this.awaitsEnd = awaitsEnd
    this.lookAtMs = lookAtMs
    this.skipExcluded(Math.min(this.bounds.nowMs + 1, nextNominalMs || Infinity))
    return this.looks === 0 ? undefined : this.buildStep(nextNominalMs, { keepsNextTime: true })
  }

  /**
   * Returns whether `timeMs` may be the last run again. If the time zone's rules have changed since
   * that run, the same occurrence can reappear before the planned time, unless offsets are stored.
   */
  private mayHaveRun(timeMs: number): boolean {
    if (this.timeline.hasOffsets) return false
    const { evaluator } = this
    const { nextNominalMs, lastNominalMs } = this.schedule
    const isEarlier = timeMs !== 0 && (nextNominalMs === 0 || timeMs < nextNominalMs)
    const isLastDecided = lastNominalMs !== 0 && this.settledMs === lastNominalMs
    if (!isEarlier || !isLastDecided || evaluator.followsRuns) return false
    // A run that was moved is never listed, but it could only reappear on its own day.
    if (evaluator.movesEarlier && evaluator.findStartOfDay(timeMs) > lastNominalMs) return false
    return !evaluator.isListed(lastNominalMs)
  }

  /** Returns whether going on at `foundMs` would drop or repeat a run (SCHEDULE-30). */
  private isMisledByNewRules(foundMs: number | undefined): boolean {
    if (this.timeline.hasOffsets) return false
    const { lastNominalMs: lastMs, nextNominalMs: plannedMs } = this.schedule
    return mustKeepPlannedTime(this.evaluator, { lastMs, plannedMs, foundMs })
  }

  /** Keeps a run on a newly closed day, if the working day before it has passed (CALENDAR-2). */
  private keepStrandedRun(): void {
    const { evaluator, plannedMs, settledMs, shiftedFromMs } = this.timeline
    // New zone rules can put a pending time before the planned one. It still runs, so it is not stranded.
    const passedMs = Math.min(this.bounds.nowMs, shiftedFromMs - 1)
    this.pinnedDays = evaluator.pinStrandedRun(plannedMs, settledMs, passedMs)
    this.timeline = this.timeline.withEvaluator(evaluator.withPins(this.pinnedDays))
  }

  private buildStep(timeMs: number, { keepsNextTime = false } = {}): PlannedStep {
    this.closeSeries()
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
    const { pinnedDays, looks } = this
    const pinned = pinnedDays ? { ...step, pinnedDays } : step
    const zoneOffsets = this.findOffsets(timeMs, keepsNextTime)
    const shift = this.timeline.isShifted && { hasNewZoneRules: true }
    return { step: zoneOffsets ? { ...pinned, zoneOffsets, ...shift } : pinned, looks }
  }

  private findOffsets(nextMs: number, keepsNextTime: boolean): ScheduleStep['zoneOffsets'] {
    const { timeline, settledMs } = this
    if (keepsNextTime) return timeline.keepOffsets(settledMs)
    // A schedule without offsets gets them with its next occurrence. Until then its settled time may
    // stem from other rules, and today's offset would deny that.
    const isKnown = timeline.hasOffsets || this.hasDecided
    return isKnown ? timeline.findOffsets(settledMs, nextMs) : undefined
  }

  /**
   * Re-evaluates a due time, since time zone rules or calendars may have changed after it was
   * stored. The search starts halfway between the previous occurrence and this one. Otherwise, in a
   * schedule without offsets, the previous occurrence could run again at its new time. If this
   * occurrence has moved to a time before that search, it keeps its stored time (SCHEDULE-30).
   */
  private reevaluateDueTime(timeMs: number): number {
    this.keepStrandedRun()
    const { evaluator, timeline } = this
    if (evaluator.followsRuns)
      return timeline.isShifted ? this.findNextTime(this.settledMs) : timeMs
    // An older version stored no settled time for a schedule that has never run.
    const beforeMs = this.settledMs === 0 ? this.schedule.createdAtMs : this.settledMs
    const middleMs = beforeMs + Math.floor((timeMs - beforeMs) / 2)
    // With PREVIOUS_DAY, the times of all days before the planned one are covered already.
    const dayBeforeMs = evaluator.movesEarlier
      ? evaluator.findStartOfDay(timeline.plannedMs) - 1
      : 0
    const afterMs = dayBeforeMs > beforeMs ? dayBeforeMs : Math.min(middleMs, timeMs - 1)
    const { timeMs: currentMs, isComplete } = timeline.search(afterMs)
    if (!isComplete || currentMs === timeMs) return timeMs
    if (this.isMisledByNewRules(currentMs)) {
      // An earlier time is the last occurrence again.
      if (currentMs !== undefined && currentMs < timeMs) return evaluator.next(currentMs) ?? 0
      this.keptMs = timeMs
      return timeMs
    }
    return (evaluator.movesLater ? this.keepMovedRun(currentMs) : currentMs) ?? 0
  }

  /**
   * Corrects the next time after a change to a calendar that moves runs off excluded days, so that
   * no run is repeated or lost (SCHEDULE-11).
   */
  private keepMovedRun(currentMs: number | undefined): number | undefined {
    const { evaluator, timeline } = this
    const { plannedMs } = timeline
    const foundMs = currentMs === undefined ? Infinity : timeline.undelay(currentMs)
    let timeMs = foundMs
    // If a day was excluded after its run took place, that run reappears on a later day. Skip it.
    while (timeMs < plannedMs && !timeline.listsUpTo(timeMs)) {
      timeMs = evaluator.next(timeMs) ?? Infinity
    }
    // If a day was allowed again after its run had been moved off it, that run now seems to lie in
    // the past. Keep it at its moved time.
    if (timeMs > plannedMs) timeMs = Math.min(timeMs, evaluator.placeMovedRun(plannedMs) ?? timeMs)
    if (timeMs === foundMs) return currentMs
    if (timeMs === Infinity) return undefined
    const runMs = timeline.delayIfPassed(timeMs)
    if (!evaluator.occursAt(timeMs)) this.keptMs = runMs
    return runMs
  }

  /** Decides whether one due occurrence runs or is skipped. */
  private decide(timeMs: number): void {
    this.looks += 1
    this.hasDecided = true
    if (this.isPaused(timeMs)) {
      this.skip(timeMs, 'PAUSED', false)
      return
    }
    const backlog = this.backlogAt(timeMs)
    if (backlog !== undefined && timeMs < backlog.runFromMs) {
      this.skip(timeMs, this.chooseSkipReason(timeMs, backlog), true)
      return
    }
    this.closeSeries()
    this.runs += 1
    const isMissed = backlog !== undefined && timeMs < backlog.missedUntilMs
    // The listed times of a delayed run can be the instants that a buffered run had under the old
    // rules, and the state machine would then drop it as a repetition (SCHEDULE-21).
    const namesTimes = this.evaluator.movesRuns && this.timeline.undelay(timeMs) === timeMs
    this.items.push({
      type: 'run',
      nominalMs: timeMs,
      fireAtMs: timeMs + this.times.jitterMs(timeMs),
      source: isMissed ? 'CATCHUP' : 'SCHEDULE',
      ...(backlog !== undefined && this.owesRuns ? { isOwed: true } : {}),
      ...(namesTimes && { listedTimes: this.findListedTimes(timeMs) }),
    })
  }

  /** Finds the times that a run stands for, which a backfill must not repeat (SCHEDULE-22). */
  private findListedTimes(timeMs: number): number[] {
    // A time that counts from the end of a run is never listed, although no calendar has moved it.
    const daysMax = this.evaluator.followsRuns ? 0 : computeMoveDaysMax(this.life)
    return this.evaluator.movedTimes.findTimesOfNextRun(timeMs, this.decidedMs, daysMax)
  }

  /** The evaluator's times up to this one are decided, some of them under other time zone rules. */
  private get decidedMs(): number {
    const { timeline, settledMs } = this
    return timeline.isShifted ? Math.max(settledMs, timeline.settledMs) : settledMs
  }

  private get owesRuns(): boolean {
    const { catchup, overlap } = this.life.policy
    return this.bounds.allowsOwedRuns && catchup === 'ALL' && overlap !== 'ALLOW_ALL'
  }

  /**
   * Returns whether the time falls in a past pause or in the current one. The latter happens when
   * an update of a paused schedule settles its past occurrences.
   */
  private isPaused(timeMs: number): boolean {
    const { pause, pauses } = this.life
    if (pause !== undefined && timeMs >= pause.atMs) return true
    return pauses.some(({ fromMs, untilMs }) => timeMs >= fromMs && timeMs < untilMs)
  }

  private chooseSkipReason(timeMs: number, { untilMs }: Backlog): SkipReason {
    if (timeMs < untilMs - this.catchUpWindowMs) return 'CATCHUP_WINDOW'
    return this.life.policy.catchup === 'ALL' ? 'CATCHUP_LIMIT' : 'CATCHUP_POLICY'
  }

  // ----------------------------------------------------------------------------------- catch-up

  private get catchUpWindowMs(): number {
    return this.isWindowNarrowed ? apiLimits.catchupWindowMsDefault : this.fullWindowMs
  }

  /** Whether older times may have been backfilled without leaving a trace (OUTCOME-8). */
  private get isWindowNarrowed(): boolean {
    if (this.bounds.lacksOutcomes !== true || !needsOutcomesToCatchUp(this.life)) return false
    return this.fullWindowMs > apiLimits.catchupWindowMsDefault
  }

  private get fullWindowMs(): number {
    const { startDeadlineMs } = this.schedule.template
    return computeCatchUpWindowMs(this.life.policy, startDeadlineMs, this.times.stored.jitter.maxMs)
  }

  /** Returns the occurrence's backlog, which it starts if needed, or undefined if it is on time. */
  private backlogAt(timeMs: number): Backlog | undefined {
    if (this.backlog !== undefined && timeMs <= this.backlog.untilMs) return this.backlog
    const { nowMs } = this.bounds
    const missedUntilMs = nowMs - this.life.policy.graceMs
    const isMissed = timeMs < missedUntilMs
    // An outage shorter than the grace period misses no occurrence, but several may be due at once.
    const pilesUp = this.owesRuns && (this.timeline.next(timeMs) ?? Infinity) <= nowMs
    const runFromMs = isMissed ? this.findFirstTimeToRun(timeMs, missedUntilMs) : timeMs
    this.backlog = isMissed || pilesUp ? { untilMs: nowMs, missedUntilMs, runFromMs } : undefined
    return this.backlog
  }

  /** Returns the time from which the catch-up policy lets occurrences run. */
  private findFirstTimeToRun(timeMs: number, missedUntilMs: number): number {
    const { catchup, catchupRunsMax } = this.life.policy
    if (catchup === 'SKIP') return missedUntilMs
    if (catchup === 'ONCE') {
      // If an occurrence is still within the grace period, the newest one runs in place of all
      // earlier ones, even those that are only late and not missed.
      const inTimeMs = this.findStartOfNewest(missedUntilMs, this.bounds.nowMs + 1, 1)
      if (inTimeMs !== undefined) return inTimeMs
    }
    const windowFromMs = this.findCatchUpWindowStart(timeMs, missedUntilMs)
    if (windowFromMs >= missedUntilMs) return missedUntilMs
    const count = catchup === 'ONCE' ? 1 : catchupRunsMax
    if (count >= Number.MAX_SAFE_INTEGER) return windowFromMs
    // Times that count from the end of a run cannot be listed, so the first in the window runs.
    const otherwiseMs = this.evaluator.followsRuns ? windowFromMs : missedUntilMs
    return this.findStartOfNewest(windowFromMs, missedUntilMs, count) ?? otherwiseMs
  }

  /**
   * Returns the start of the catch-up window. The default window always includes the newest missed
   * time: a monthly schedule should not lose its run because an outage took two days.
   */
  private findCatchUpWindowStart(timeMs: number, missedUntilMs: number): number {
    const { catchupWindowMs } = this.life.policy
    const fromMs = Math.max(timeMs, this.bounds.nowMs - this.catchUpWindowMs)
    const isDefault = catchupWindowMs === apiLimits.catchupWindowMsDefault || this.isWindowNarrowed
    if (!isDefault || fromMs === timeMs) return fromMs
    return Math.min(fromMs, this.findStartOfNewest(timeMs, missedUntilMs, 1) ?? fromMs)
  }

  /** Returns the earliest of the newest `count` unpaused occurrences in a range. */
  private findStartOfNewest(fromMs: number, untilMs: number, count: number): number | undefined {
    const { evaluator } = this
    const isWanted = (timeMs: number): boolean => !this.isPaused(timeMs)
    const found = findNewestTimes(this.timeline, { fromMs, untilMs, count, isWanted })
    this.looks += found.looks
    // The evaluator cannot list a time that counts from the end of a run, or one that stays moved.
    const due = evaluator.followsRuns ? this.schedule.nextNominalMs : this.keptMs
    const isOwn = due !== undefined && due >= fromMs && due < untilMs && isWanted(due)
    const first = found.times[0]
    if (!isOwn) return first
    return found.times.length < count && (first === undefined || due < first) ? due : (first ?? due)
  }

  // -------------------------------------------------------------------------------------- skips

  private skip(timeMs: number, reason: SkipReason, isMissed: boolean): void {
    const { series } = this
    const pauseReason = reason === 'PAUSED' ? findReasonAt(this.life, timeMs) : ''
    if (
      series?.reason === reason &&
      series.isMissed === isMissed &&
      series.pauseReason === pauseReason
    ) {
      series.count += 1
      series.lastMs = timeMs
      if (series.first.length < stepLimits.singlesMax) series.first.push(timeMs)
      return
    }
    this.closeSeries()
    this.series = { reason, isMissed, pauseReason, first: [timeMs], lastMs: timeMs, count: 1 }
  }

  private closeSeries(): void {
    const { series } = this
    this.series = undefined
    if (series === undefined) return
    const { reason, isMissed, first, lastMs, count } = series
    if (count > first.length) {
      const firstMs = first[0] as number
      const times = this.times.encodeTimes()
      this.items.push({ type: 'skip', firstMs, lastMs, count, reason, isMissed, times })
      return
    }
    for (const timeMs of first) {
      const span = { firstMs: timeMs, lastMs: timeMs, count: 1 }
      this.items.push({ type: 'skip', ...span, reason, isMissed })
    }
  }

  /**
   * Records skips for the excluded times before `untilMs`. Returns false if there are more than fit
   * into this step.
   */
  private skipExcluded(untilMs: number): boolean {
    const { evaluator } = this
    if (!evaluator.skips) return true
    const limit = this.bounds.looksMax - this.looks
    const left = evaluator.skippedBetween(this.decidedMs + 1, untilMs, limit)
    for (const { timeMs, reason } of left) {
      this.looks += 1
      this.skip(timeMs, reason, false)
      this.settledMs = timeMs
    }
    return left.length < limit
  }

  // ----------------------------------------------------------------------------------- next time

  /** Returns the next time after `afterMs`, or 0 if there is none or it is not known yet. */
  private findNextTime(afterMs: number): number {
    const { evaluator } = this
    const { timeMs: listedMs, isComplete, searchedMs } = this.timeline.search(afterMs)
    this.looks += 1
    this.lookAtMs = isComplete ? 0 : this.searchAgainAt(searchedMs)
    if (!evaluator.followsRuns) return listedMs ?? 0
    const { runningCount, buffer, lastEndMs } = this.life
    const isRunning = runningCount + buffer.length + this.runs > 0
    this.awaitsEnd = isRunning
    const countedMs = isRunning ? undefined : evaluator.nextAfterEnd(lastEndMs, afterMs)
    const nextMs = Math.min(listedMs ?? Infinity, countedMs ?? Infinity)
    return nextMs === Infinity ? 0 : nextMs
  }

  /**
   * Returns when to continue an unfinished search that has got as far as `searchedMs`. If the clock
   * passed that time first, an occurrence could be found too late.
   */
  private searchAgainAt(searchedMs: number): number {
    const { nowMs } = this.bounds
    const { searchAgainMs, searchAgainMinMs } = stepLimits
    return Math.max(nowMs + searchAgainMinMs, Math.min(nowMs + searchAgainMs, searchedMs))
  }
}
