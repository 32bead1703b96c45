// Computes the positions and labels of the ticks on chart axes.

import { clockTime, formatDay } from '../text/zone.ts'

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000]
const roundDurationsMs = [1, 10, 100, 1_000, 10_000, minuteMs, 10 * minuteMs, hourMs, 6 * hourMs]
const roundMinutes = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1_440]

/** Returns at least three round durations that together cover the range from `minMs` to `maxMs`. */
export function durationTicks(minMs: number, maxMs: number): number[] {
  const all = [...roundDurationsMs, ...[1, 7, 30, 365].map((days) => days * dayMs)]
  const first = Math.max(
    0,
    all.findLastIndex((ms) => ms <= minMs),
  )
  const last = all.findLastIndex((ms) => ms < maxMs) + 1
  return all.slice(Math.min(first, all.length - 3), Math.max(last, first + 2) + 1)
}

/** Live charts show at least this much, because a cluster that has just started has few points. */
const shownSecondsMin = 600

/**
 * Returns the ends of the time axis, in Unix seconds. A chart of steps shows exactly those, because
 * an empty stretch before them would say that nothing happened then.
 */
export function findTimeAxis(times: readonly number[], stepSeconds = 0): [number, number] {
  const [first = 0, last = first] = [times[0], times.at(-1)]
  return [stepSeconds > 0 ? first : Math.min(first, last - shownSecondsMin), last + stepSeconds]
}

export interface TimeTick {
  readonly atMs: number
  /** The time of day, or the weekday for a tick at midnight. */
  readonly text: string
  readonly isDay: boolean
}

/**
 * Returns ticks at round times in the display time zone. A zone's offset from UTC can be any
 * multiple of 15 minutes, so the search advances by at most that much.
 */
export function timeTicks(fromMs: number, untilMs: number, countMax: number): TimeTick[] {
  const minutesEach = (untilMs - fromMs) / minuteMs / countMax
  const every = roundMinutes.find((minutes) => minutes >= minutesEach) ?? 1_440
  const strideMs = (every < 15 ? every : 15) * minuteMs
  const ticks: TimeTick[] = []
  for (let atMs = Math.ceil(fromMs / strideMs) * strideMs; atMs < untilMs; atMs += strideMs) {
    const time = clockTime(atMs)
    const minutes = Number(time.slice(0, 2)) * 60 + Number(time.slice(3))
    if (every >= 15 && minutes % every !== 0) continue
    const isDay = minutes === 0
    ticks.push({ atMs, text: isDay ? formatDay(atMs).slice(0, 3) : time, isDay })
    // Skip most of the way to the next tick. The margin of 135 minutes ensures that no tick is
    // missed when daylight saving time moves the clocks forward.
    atMs += Math.max(0, every - 135) * minuteMs
  }
  return ticks
}
