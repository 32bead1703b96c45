// Converts a prediction to the API messages of a GetForecast response.

import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import type { RunSource } from '#engine/leader/forecast/run-plan'
import { slotMs } from '#engine/leader/forecast/slot-counts'
import { splitKey } from '#machine'
import { describeDuration, tryDescribeCron } from '../service/time-words.ts'
import type { Capacity } from './capacity.ts'
import { forecastLimits } from './forecast-input.ts'
import type { LatePeriod, Prediction } from './prediction.ts'

type Column = 'taskCounts' | 'runCounts' | 'startCounts' | 'waitingCounts' | 'delaySeconds'

const uint32Max = 2 ** 32 - 1

export function stepsToWire(prediction: Prediction, stepMs: number): Record<Column, number[]> {
  const slotsPerStep = stepMs / slotMs
  const perStep = (slots: Float64Array, join: (a: number, b: number) => number): number[] =>
    Array.from({ length: slots.length / slotsPerStep }, (_, step) => {
      let value = 0
      for (let slot = step * slotsPerStep; slot < (step + 1) * slotsPerStep; slot += 1) {
        value = join(value, slots[slot] ?? 0)
      }
      return value
    })
  const sums = (slots: Float64Array): number[] => perStep(slots, (a, b) => a + b)
  const [taskCounts, runCounts] = [sums(prediction.tasks), sums(prediction.runs)]
  // The running totals are rounded, so that a rate below one per step still adds up.
  let [due, started] = [prediction.overdueCount, 0]
  const waitingCounts: number[] = []
  const startCounts = sums(prediction.starts).map((count, step) => {
    const before = Math.round(started)
    started += count
    due += (taskCounts[step] ?? 0) + (runCounts[step] ?? 0)
    waitingCounts.push(Math.max(0, due - Math.round(started)))
    return Math.round(started) - before
  })
  const delaySeconds = perStep(prediction.delaysMs, Math.max).map((ms) =>
    Math.min(uint32Max, Math.round(ms / 1_000)),
  )
  return { taskCounts, runCounts, startCounts, waitingCounts, delaySeconds }
}

export function periodsToWire(periods: readonly LatePeriod[]): Output<'LatePeriod'>[] {
  return periods.slice(0, forecastLimits.listedMax).map((period) => {
    const { capacity, isPaused, fromMs, untilMs, delayMs, taskCount, peakMs } = period
    const ends = delayMs < Infinity
    return {
      ...parseScope(capacity.scope),
      cause: `FORECAST_BASIS_${isPaused ? 'PAUSED' : capacity.basis}`,
      startTime: toTimestamp(fromMs),
      endTime: ends ? toTimestamp(roundToSeconds(untilMs)) : null,
      maxDelay: ends ? toDuration(roundToSeconds(delayMs)) : null,
      taskCount: String(Math.round(taskCount)),
      peakTime: toTimestamp(peakMs),
      rate: rateToWire(capacity),
      host: isPaused ? '' : (capacity.host ?? ''),
    }
  })
}

export function limitsToWire(limits: readonly Capacity[]): Output<'ForecastLimit'>[] {
  return limits.slice(0, forecastLimits.listedMax).map((capacity) => ({
    ...parseScope(capacity.scope),
    rate: rateToWire(capacity),
    basis: `FORECAST_BASIS_${capacity.basis}`,
    measureTime: toTimestamp(capacity.measuredMs),
    host: capacity.host ?? '',
  }))
}

export function sourcesToWire(sources: readonly RunSource[]): Output<'ForecastSource'>[] {
  return sources
    .toSorted((a, b) => b.count - a.count || a.firstMs - b.firstMs)
    .slice(0, forecastLimits.listedMax)
    .map(({ queue, times, timeZone, jitterMs, count, scheduleCount, scheduleIds, firstMs }) => ({
      ...parseScope(queue),
      times,
      timesSummary: describeTimes(times),
      timeZone,
      jitter: jitterMs === 0 ? null : toDuration(jitterMs),
      count: String(count),
      scheduleCount: String(scheduleCount),
      scheduleIds: scheduleIds.toSorted(),
      firstTime: toTimestamp(firstMs),
    }))
}

/**
 * Describes a schedule's intervals and cron expressions in words. Other text is left unchanged. So
 * is an expression with `H`, a hashed value that differs for each schedule.
 */
function describeTimes(times: string): string {
  const describePart = (part: string): string => {
    const seconds = /^every ([\d.]+)s$/.exec(part)?.[1]
    if (seconds !== undefined)
      return `every ${describeDuration(Math.round(Number(seconds) * 1_000))}`
    return tryDescribeCron(part, '') ?? part
  }
  return times.split('; ').map(describePart).join('; ')
}

function parseScope(scope: string): { namespace: string; queue: string } {
  const { namespace, id: queue } = splitKey(scope)
  return { namespace, queue }
}

/**
 * Returns a configured rate limit exactly, and rounds an estimated rate to three significant
 * digits. An unknown rate becomes 0.
 */
export function rateToWire({ rate, basis }: Capacity): number {
  if (rate === Infinity) return 0
  return basis === 'RATE_LIMIT' ? rate : Number(rate.toPrecision(3))
}

/**
 * Rounds to whole seconds, with a cap of 200 years. Without the cap, millions of tasks at the
 * lowest rate would end later than a Timestamp can represent.
 */
function roundToSeconds(ms: number): number {
  return Math.round(Math.min(ms, 200 * 365 * 86_400_000) / 1_000) * 1_000
}
