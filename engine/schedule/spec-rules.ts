// Turns a schedule's cron expressions, recurrence rules, intervals and single times into rules with
// a common interface in milliseconds. The evaluator merges their times.

import { IntervalRule, ListRule, createWholeDaySource } from './interval-rule.ts'
import { daySeconds } from './months.ts'
import { RruleRule } from './rrule-rule.ts'
import type { CheckedSpec, PlainInterval, PlainSpec } from './spec.ts'
import { type Budget, createWallPattern, type Exclusions, WallTimes } from './wall-times.ts'
import { ZonedRule } from './zoned-rule.ts'

export interface Rule {
  /**
   * Returns the first time in [fromMs, untilMs), if any. The result is invalid if the budget runs
   * out.
   */
  next(fromMs: number, untilMs: number, budget: Budget): number | undefined
}

/** A rule that DST changes affect. */
export interface WallRule extends Rule {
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
  const zoned = cron.map((fields) => {
    const walls = new WallTimes(createWallPattern(fields), exclusions)
    return new ZonedRule({ ...policies, walls, isFixed: !fields.hourIsWild })
  })
  const recurring = rrules.map((rule) => new RruleRule({ ...policies, rule, anchorMs }))
  const intervals = spec.intervals.filter(({ anchor }) => anchor !== 'COMPLETION')
  const countsDays = ({ everyMs }: PlainInterval): boolean =>
    spec.localDays === true && everyMs % dayMs === 0 && zone.name !== 'UTC'
  const daily = intervals.filter(countsDays)
  const days = daily.map((interval) => {
    // Follow the wall clock from the first time on. Otherwise DST would shift the local time of
    // day.
    const { everyMs } = interval
    const originMs = computeOriginMs(interval, anchorMs)
    const firstMs = originMs + Math.ceil((anchorMs - originMs) / everyMs) * everyMs
    const first = Math.floor(firstMs / 1000)
    const wall = first + zone.at(first).offset
    const walls = createWholeDaySource({ every: everyMs / 1000, origin: wall }, exclusions)
    const rule = new ZonedRule({ ...policies, walls, isFixed: true })
    return inMilliseconds(rule, firstMs - first * 1000)
  })
  const fixed = intervals
    .filter((interval) => !countsDays(interval))
    .map((interval) => {
      const distance = { everyMs: interval.everyMs, originMs: computeOriginMs(interval, anchorMs) }
      return new IntervalRule(distance, { zone, exclusions })
    })
  return {
    walls: [...[...zoned, ...recurring].map((rule) => inMilliseconds(rule, 0)), ...days],
    others: [...fixed, new ListRule(spec.times, { zone, exclusions })],
    isAnchored:
      rrules.length + daily.length > 0 || spec.intervals.some(({ anchor }) => anchor !== 'EPOCH'),
  }
}

function computeOriginMs({ anchor, phaseMs }: PlainInterval, anchorMs: number): number {
  return (anchor === 'START' ? anchorMs : 0) + phaseMs
}

/** Adapts a rule that works in seconds, adding `laterMs` to each of its times. */
function inMilliseconds(rule: ZonedRule | RruleRule, laterMs: number): WallRule {
  const secondOf = (timeMs: number): number => Math.ceil((timeMs - laterMs) / 1000)
  const timeOf = (second: number): number => second * 1000 + laterMs
  return {
    next: (fromMs, untilMs, budget) => {
      const found = rule.next(secondOf(fromMs), secondOf(untilMs), budget)
      return found === undefined ? undefined : timeOf(found)
    },
    skippedInGaps: (fromMs, untilMs, budget) =>
      rule.skippedInGaps(secondOf(fromMs), secondOf(untilMs), budget).map(timeOf),
    isShifted: (timeMs) => rule.isShifted(Math.floor((timeMs - laterMs) / 1000)),
  }
}
