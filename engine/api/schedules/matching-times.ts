// ListScheduleMatchingTimes: a preview of a schedule's times, those that run and those that are
// skipped, with local time and daylight saving notes.

import { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { jitterMs, type SkippedTime, tzdataVersion, zoneOf } from '#engine/schedule/index'
import type { ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import { joinKey } from '#machine'
import { apiLimits } from '#proto'
import type { RequestOf } from '../request/methods.ts'
import { checkDuration, checkRange } from '../request/policy-input.ts'
import { checkNamespace } from '../request/validate.ts'
import { jitterRange } from '../tasks/input/task-extras.ts'
import { warnOfCalendars } from './calendar-warnings.ts'
import { readSchedule, type ScheduleMethods } from './schedule-calls.ts'
import { compileUnsavedSpec } from './schedule-input.ts'

type Jitter = ((nominalMs: number) => number) | undefined

interface Range {
  readonly fromMs: number
  readonly untilMs: number
  readonly count: number
  /**
   * The maximum number of runs to list, not counting skipped times. By default there is no limit.
   */
  readonly runsMax?: number
}

export const matchingTimeMethods: ScheduleMethods = {
  async ListScheduleMatchingTimes(context, request, call) {
    const v = new Violations()
    const { scheduleId, spec } = request
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const count = request.count || apiLimits.matchingTimesDefault
    checkRange({ v, field: 'count' }, count, { min: 1, max: apiLimits.matchingTimesMax })
    if ((scheduleId === '') === (spec === null)) {
      v.add('schedule_id', 'give the id of a saved schedule, or a spec; one of the two')
    }
    checkDuration({ v, field: 'jitter.max' }, request.jitter?.max, jitterRange)
    v.check()
    const fromMs = timestampMs(request.startTime) ?? context.clock.wallMs()
    const untilMs = timestampMs(request.endTime) ?? Infinity
    const times =
      spec === null
        ? context.cache.timesOf((await readSchedule(context, request, call)).schedule)
        : compileUnsavedSpec(context, joinKey(namespace, 'unsaved'), spec, 'spec')
    const found = listMatchingTimes(times, { fromMs, untilMs, count }, requestedJitter(request))
    return { ...found, tzdataVersion, warnings: warnOfCalendars(context, namespace, times, 'spec') }
  },
}

function requestedJitter(request: RequestOf<'ListScheduleMatchingTimes'>): Jitter {
  const maxMs = durationMs(request.jitter?.max) ?? 0
  if (maxMs === 0) return undefined
  const seed = joinKey(request.namespace, request.scheduleId)
  const isRandom = request.jitter?.mode === 'JITTER_MODE_RANDOM'
  // A random offset is drawn when the run is created, so the preview can show only an example.
  return (nominalMs) => jitterMs(seed, isRandom ? nominalMs : 0, maxMs)
}

export function listMatchingTimes(
  source: ScheduleTimes,
  range: Range,
  requested?: Jitter,
): { readonly times: Output<'MatchingTime'>[]; readonly endReached: boolean } {
  const { evaluator, stored } = source
  const { fromMs, untilMs, count, runsMax = Infinity } = range
  const own: Jitter = stored.jitter.maxMs > 0 ? (ms) => source.jitterMs(ms) : undefined
  const jitter = requested ?? own
  const zone = stored.message.spec?.timeZone || 'UTC'
  const times: Output<'MatchingTime'>[] = []
  const add = (timeMs: number, skipReason: SkippedTime['reason'] | 'UNSPECIFIED'): void => {
    const runs = skipReason === 'UNSPECIFIED' && jitter !== undefined
    times.push({
      nominalTime: toTimestamp(timeMs),
      localTime: formatLocalTime(timeMs, zone),
      runTime: runs ? toTimestamp(timeMs + jitter(timeMs)) : null,
      skipReason: `SKIP_REASON_${skipReason}`,
      note:
        skipReason === 'UNSPECIFIED' ? buildNote(timeMs, zone, evaluator.explainMove(timeMs)) : '',
    })
  }
  let afterMs = fromMs - 1
  for (let runCount = 0; times.length < count; runCount += 1) {
    if (runCount >= runsMax) return { times, endReached: true }
    const nextMs = evaluator.next(afterMs)
    const boundMs = Math.min(nextMs ?? Infinity, untilMs)
    // If there is no next run and no end time, do not search for further skipped times.
    if (boundMs !== Infinity) {
      const left = evaluator.skippedBetween(afterMs + 1, boundMs, count - times.length)
      for (const { timeMs, reason } of left.slice(0, count - times.length)) add(timeMs, reason)
    }
    if (nextMs === undefined || nextMs >= untilMs) return { times, endReached: true }
    if (times.length < count) add(nextMs, 'UNSPECIFIED')
    afterMs = nextMs
  }
  return { times, endReached: false }
}

/** Formats a time in a zone, for example as `2027-03-28T03:00:00+02:00[Europe/Berlin]`. */
function formatLocalTime(timeMs: number, zoneName: string): string {
  return `${formatOffsetTime(timeMs, zoneName)}[${zoneName}]`
}

/** Formats a time with its zone's offset, for example as `2027-03-28T03:00:00+02:00`. */
export function formatOffsetTime(timeMs: number, zoneName: string): string {
  const { offset } = zoneOf(zoneName).at(Math.floor(timeMs / 1000))
  const wall = new Date(timeMs + offset * 1000).toISOString().replace(/\.000Z$|Z$/, '')
  return `${wall}${formatUtcOffset(offset)}`
}

function formatUtcOffset(offset: number): string {
  const two = (value: number): string => String(value).padStart(2, '0')
  const size = Math.abs(offset)
  const text = `${two(Math.floor(size / 3600))}:${two(Math.floor(size / 60) % 60)}`
  return `${offset < 0 ? '-' : '+'}${text}`
}

/**
 * Returns the evaluator's note, `known`, if it has one. Otherwise returns a note if this local time
 * occurs twice because the clocks go back.
 */
function buildNote(timeMs: number, zoneName: string, known: string): string {
  if (known !== '') return known
  const second = Math.floor(timeMs / 1000)
  const { offset, before, beganAt, after, endsAt } = zoneOf(zoneName).at(second)
  if (after < offset && second >= endsAt - (offset - after)) {
    return 'the first of two such times: the clock goes back'
  }
  if (before > offset && second < beganAt + (before - offset)) {
    return 'the second of two such times: the clock went back'
  }
  return ''
}
