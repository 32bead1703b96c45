// Where the axes of charts get their labels. Pure.

import { clockTime, dayOf } from './zone.ts'

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000]
const roundDurationsMs = [1, 10, 100, 1_000, 10_000, minuteMs, 10 * minuteMs, hourMs, 6 * hourMs]
const roundMinutes = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1_440]

/** Round durations from at most `minMs` to at least `maxMs`: three or more. */
export function durationTicks(minMs: number, maxMs: number): number[] {
  const all = [...roundDurationsMs, ...[1, 7, 30, 365].map((days) => days * dayMs)]
  const first = Math.max(
    0,
    all.findLastIndex((ms) => ms <= minMs),
  )
  const last = all.findLastIndex((ms) => ms < maxMs) + 1
  return all.slice(Math.min(first, all.length - 3), Math.max(last, first + 2) + 1)
}

export interface TimeTick {
  readonly atMs: number
  /** Midnight is named by its day. */
  readonly text: string
  readonly isDay: boolean
}

/** At round times of the zone that is shown, which may be off UTC by quarters of an hour. */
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
    ticks.push({ atMs, text: isDay ? dayOf(atMs).slice(0, 3) : time, isDay })
    // Far enough that no tick is passed, even where the clocks go forward.
    atMs += Math.max(0, every - 135) * minuteMs
  }
  return ticks
}
