// Judges how an update changes the single times and the exclusions of a schedule.

import { Violations } from '#engine/kernel/violations'
import { timestampMs } from '#engine/kernel/wire-time'
import type { Evaluator } from '#engine/schedule/index'
import type { ScheduleMessage } from '#engine/shard/codec/schedule-spec'
import { apiCodec } from '#proto'

type Spec = ScheduleMessage['spec']

/** No time zone is this far ahead of UTC, so a later date has not begun anywhere. */
const zoneLeadMsMax = 86_400_000

const toMs = (times: NonNullable<Spec>['times'] = []): number[] =>
  times.map((time) => timestampMs(time) ?? 0)

/** Refuses a single time that the update adds, but that would never get a run. */
export function assertAddedTimesRun(
  before: Spec,
  after: Spec,
  evaluator: Evaluator,
  nowMs: number,
): void {
  // A spec without any future time has a refusal of its own.
  if (!evaluator.followsRuns && evaluator.next(nowMs) === undefined) return
  const v = new Violations()
  const known = new Set(toMs(before?.times))
  // A calendar that moves runs gives a time on a closed day a run on another day.
  const moves = evaluator.movesEarlier || evaluator.movesLater
  for (const [at, timeMs] of toMs(after?.times).entries()) {
    if (known.has(timeMs)) continue
    const refuse = (why: string): void =>
      v.add(`schedule.spec.times[${at}]`, `${new Date(timeMs).toISOString()} ${why}`)
    if (timeMs <= nowMs) {
      refuse('has passed, so it would never run; give a later time, or trigger the schedule')
    } else if (!evaluator.occursAt(timeMs) && !(moves && evaluator.isListed(timeMs))) {
      refuse(
        "is excluded, or outside the schedule's start and end, so it would never run; " +
          'change that too, or give another time',
      )
    }
  }
  v.check()
}

/**
 * Returns whether the new spec gives the past no time that the old one lacked, and drops only those
 * that it excludes by name. The occurrences of a pause can then still be caught up on.
 */
export function keepsPastTimes(before: Spec, after: Spec, nowMs: number): boolean {
  if (before === null || after === null) return false
  const listPast = (times: typeof before.times): number[] => toMs(times).filter((ms) => ms <= nowMs)
  const encodeRest = (spec: typeof before): Buffer => {
    const rest = { ...spec, times: [], excludeTimes: [], excludeDates: [] }
    return Buffer.from(apiCodec('ScheduleSpec').encode(rest))
  }
  const begunDates = before.excludeDates.filter((date) => Date.parse(date) <= nowMs + zoneLeadMsMax)
  return (
    encodeRest(before).equals(encodeRest(after)) &&
    new Set(listPast(before.times)).symmetricDifference(new Set(listPast(after.times))).size ===
      0 &&
    new Set(listPast(before.excludeTimes)).isSubsetOf(new Set(toMs(after.excludeTimes))) &&
    new Set(begunDates).isSubsetOf(new Set(after.excludeDates))
  )
}
