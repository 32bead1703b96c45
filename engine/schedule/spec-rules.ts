// Turns a schedule's cron expressions, recurrence rules, intervals and single times into rules with
// a common interface in milliseconds. The evaluator merges their times.

import { IntervalRule, ListRule, createWholeDaySource } from './interval-rule.ts'
import { daySeconds } from './months.ts'
import { RruleRule } from './rrule-rule.ts'
import type { CheckedSpec, PlainInterval, PlainSpec } from './spec.ts'
import { type Budget, createWallPattern, type Exclusions, WallTimes } from './wall-times.ts'
import { ZonedRule } from './zoned-rule.ts'

/**
 * The clock that a rule follows, which decides how new time zone rules move its times:
 *
 * - LOCAL: The rule names local times, as `0 9 * * *` does.
 * - ANCHORED: It repeats the local time of its anchor, as an interval of days does. The anchor is an
 *   instant, so the times move only as far as their offset changes more than the anchor's.
 * - ELAPSED: Its times are instants. A cron expression for every hour counts as such too, since it
 *   must not stop for an hour (DST-2), and so does every rule in UTC.
 */
export const ruleClocks = ['LOCAL', 'ANCHORED', 'ELAPSED'] as const
export type RuleClock = (typeof ruleClocks)[number]

export interface Rule {
  /**
   * Returns the first time in [fromMs, untilMs), if any. The result is invalid if the budget runs
   * out.
   */
  next(fromMs: number, untilMs: number, budget: Budget): number | undefined
}

/** A rule that DST changes affect. */
export interface WallRule extends Rule {
  readonly clock: RuleClock
  skippedInGaps(fromMs: number, untilMs: number, budget: Budget): number[]
  /**
   * Returns whether the rule fires at this time only because a DST gap has shifted a wall time
   * there.
   */
  isShifted(timeMs: number): boolean
}

interface Rules {
  readonly walls: readonly WallRule[]
  readonly others: readonly Rule[]
  /** Some times of the spec depend on its `anchorMs`. */
  readonly isAnchored: boolean
  /** The instant whose local time the ANCHORED rules repeat. */
  readonly originMs: number
}

const dayMs = daySeconds * 1000

export function buildRules(
  spec: PlainSpec,
  { cron, rrules, zone }: CheckedSpec,
  exclusions: Exclusions,
): Rules {
  const { gap, overlap } = spec
  const anchorMs = spec.anchorMs ?? spec.startMs ?? 0
  const policies = { zone, gap, overlap, exclusions }
  const inZone = (clock: RuleClock): RuleClock => (zone.name === 'UTC' ? 'ELAPSED' : clock)
  const zoned = cron.map((fields) => {
    const walls = new WallTimes(createWallPattern(fields), exclusions)
    const rule = new ZonedRule({ ...policies, walls, isFixed: !fields.hourIsWild })
    return inMilliseconds(rule, inZone(fields.hours.length === 24 ? 'ELAPSED' : 'LOCAL'))
  })
  const recurring = rrules.map((rule) => {
    const clock = inZone(rule.hours.length > 0 ? 'LOCAL' : 'ANCHORED')
    const countFrom = (fromMs: number): WallRule =>
      inMilliseconds(new RruleRule({ ...policies, rule, anchorMs: fromMs }), clock)
    if (spec.includesStart !== true || rule.seconds.length > 0) return countFrom(anchorMs)
    const wholeMs = anchorMs - (anchorMs % 1000)
    const whole = countFrom(wholeMs)
    return spec.excludeTimes.includes(wholeMs) ? whole : delayToStart(whole, wholeMs, anchorMs)
  })
  const intervals = spec.intervals.filter(({ anchor }) => anchor !== 'COMPLETION')
  const countsDays = ({ everyMs }: PlainInterval): boolean =>
    spec.localDays === true && everyMs % dayMs === 0 && zone.name !== 'UTC'
  const daily = intervals.filter(countsDays)
  const days = daily.map((interval) => {
    // Follow the wall clock from the first time on. Otherwise DST would shift the local time of
    // day.
    const { everyMs } = interval
    const firstMs = computeFirstMs(interval, anchorMs)
    const first = Math.floor(firstMs / 1000)
    const wall = first + zone.at(first).offset
    const walls = createWholeDaySource({ every: everyMs / 1000, origin: wall }, exclusions)
    const rule = new ZonedRule({ ...policies, walls, isFixed: true })
    return inMilliseconds(rule, 'ANCHORED', firstMs - first * 1000)
  })
  const fixed = intervals
    .filter((interval) => !countsDays(interval))
    .map((interval) => {
      const distance = { everyMs: interval.everyMs, originMs: computeOriginMs(interval, anchorMs) }
      return new IntervalRule(distance, { zone, exclusions })
    })
  return {
    walls: [...zoned, ...recurring, ...days],
    others:
      spec.times.length > 0 ? [...fixed, new ListRule(spec.times, { zone, exclusions })] : fixed,
    originMs: daily[0] === undefined ? anchorMs : computeFirstMs(daily[0], anchorMs),
    isAnchored:
      rrules.length + daily.length > 0 || spec.intervals.some(({ anchor }) => anchor !== 'EPOCH'),
  }
}

/** Moves a rule's time at `wholeMs`, if it has one, to the start later in that second. */
function delayToStart(rule: WallRule, wholeMs: number, startMs: number): WallRule {
  return {
    ...rule,
    next: (fromMs, untilMs, budget) =>
      fromMs <= startMs && startMs < untilMs && rule.next(wholeMs, startMs, budget) === wholeMs
        ? startMs
        : rule.next(fromMs, untilMs, budget),
  }
}

function computeOriginMs({ anchor, phaseMs }: PlainInterval, anchorMs: number): number {
  return (anchor === 'START' ? anchorMs : 0) + phaseMs
}

function computeFirstMs(interval: PlainInterval, anchorMs: number): number {
  const originMs = computeOriginMs(interval, anchorMs)
  return originMs + Math.ceil((anchorMs - originMs) / interval.everyMs) * interval.everyMs
}

/** Adapts a rule that works in seconds, adding `laterMs` to each of its times. */
function inMilliseconds(rule: ZonedRule | RruleRule, clock: RuleClock, laterMs = 0): WallRule {
  const secondOf = (timeMs: number): number => Math.ceil((timeMs - laterMs) / 1000)
  const timeOf = (second: number): number => second * 1000 + laterMs
  return {
    clock,
    next: (fromMs, untilMs, budget) => {
      const found = rule.next(secondOf(fromMs), secondOf(untilMs), budget)
      return found === undefined ? undefined : timeOf(found)
    },
    skippedInGaps: (fromMs, untilMs, budget) =>
      rule.skippedInGaps(secondOf(fromMs), secondOf(untilMs), budget).map(timeOf),
    isShifted: (timeMs) => rule.isShifted(Math.floor((timeMs - laterMs) / 1000)),
  }
}
