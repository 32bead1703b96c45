// Handles a start within a second, such as `Date.now()` plus a trial. A recurrence rule's times are
// whole seconds, so `FREQ=MONTHLY` from 10:00:00.123 has its first time at 10:00:00. That is just
// before the start, and would not run. Counted from 10:00:01, the rule keeps its first month.
// Where it cannot count from there, its first run moves to the start (`PlainSpec.includesStart`).

import { compileSpec } from './evaluator.ts'
import { parseRrule } from './rrule-syntax.ts'
import { type PlainSpec, SpecError, type SpecViolation } from './spec.ts'
import { zoneOf } from './zone.ts'

/**
 * Returns whether a rule misses its first time from `startMs`, but not from the next whole second.
 * The end of a day, 23:59:59.999, is not rounded, because every run would move to another day.
 */
export function gainsFirstRunByRounding(spec: PlainSpec, startMs: number): boolean {
  const roundedMs = Math.ceil(startMs / 1000) * 1000
  const gains = (spec.rrules ?? []).some(
    (rule) => missesStart(spec, rule, startMs) && runsAtAnchor(spec, rule, roundedMs),
  )
  return gains && localDay(spec, startMs) === localDay(spec, roundedMs)
}

/**
 * Returns whether a rule misses its first time only because it takes its second from `startMs`.
 * A rule with BYSECOND names a time before the start, which the caller may mean to leave out.
 */
export function gainsFirstRunAtStart(spec: PlainSpec, startMs: number): boolean {
  return (spec.rrules ?? []).some((rule) => missesStart(spec, rule, startMs) && !namesSecond(rule))
}

const namesSecond = (rule: string): boolean => parseRrule(rule).seconds.length > 0

function localDay({ timeZone }: PlainSpec, ms: number): number {
  const second = Math.floor(ms / 1000)
  return Math.floor((second + zoneOf(timeZone || 'UTC').at(second).offset) / 86_400)
}

/** Returns a warning for each rule whose first time lies a fraction of a second before its anchor. */
export function findMissedStarts(spec: PlainSpec): SpecViolation[] {
  const { anchorMs = 0, includesStart = false } = spec
  const description =
    'has a time just before start_time, which does not run, since start_time has a fraction of ' +
    'a second; to include that time, give start_time as a whole second'
  return (spec.rrules ?? []).flatMap((rule, at) =>
    missesStart(spec, rule, anchorMs) && (!includesStart || namesSecond(rule))
      ? [{ field: `rrules[${at}]`, description }]
      : [],
  )
}

function missesStart(spec: PlainSpec, rule: string, startMs: number): boolean {
  return startMs % 1000 !== 0 && runsAtAnchor(spec, rule, Math.floor(startMs / 1000) * 1000)
}

/** Evaluates the rule alone, without exclusions or calendars, which may change later. */
function runsAtAnchor(spec: PlainSpec, rule: string, anchorMs: number): boolean {
  const { timeZone, gap, overlap, usesLastDay = false } = spec
  const nothingElse = { cron: [], intervals: [], times: [], excludeCron: [], excludeTimes: [] }
  const alone = { ...nothingElse, rrules: [rule], timeZone, gap, overlap, usesLastDay }
  try {
    return compileSpec({ ...alone, startMs: anchorMs, endMs: anchorMs }, '').occursAt(anchorMs)
  } catch (error) {
    // The validation of the whole spec reports an invalid rule or zone.
    if (error instanceof SpecError) return false
    throw error
  }
}
