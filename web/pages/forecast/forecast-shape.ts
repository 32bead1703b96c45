// Pure functions that slice a forecast by time and by queue, and sort its sources. A lane is the
// part of a forecast that belongs to one queue. A source is a set of schedules with the same times,
// or a queue's stored tasks.

import { durationMs } from '#web/text/format'
import type { Message } from '#web/messages'

type Forecast = Message<'Forecast'>
type Source = Message<'ForecastSource'>

export interface Period {
  readonly fromMs: number
  readonly untilMs: number
}

const [minuteMs, hourMs] = [60_000, 3_600_000]
const zoomedMinMs = 20 * minuteMs

export function getForecastPeriod({ startTime = '', step, taskCounts = [] }: Forecast): Period {
  const fromMs = Date.parse(startTime)
  return { fromMs, untilMs: fromMs + taskCounts.length * durationMs(step) }
}

/**
 * Converts a lane into a forecast of its own. It keeps the late periods of the namespace and the
 * cluster, because their limits delay this queue too.
 */
export function laneToForecast(
  whole: Forecast,
  { limit, ...lists }: Message<'ForecastLane'>,
): Forecast {
  const latePeriods = (whole.latePeriods ?? []).filter(
    ({ queue }) => !queue || queue === limit?.queue,
  )
  return { ...whole, ...lists, latePeriods, limits: limit === undefined ? [] : [limit] }
}

/**
 * Returns a period of about `lengthMs` around `atMs`. It is rounded to minutes and stays within
 * `whole`.
 */
export function computeZoomPeriod(whole: Period, atMs: number, lengthMs: number): Period {
  const wantedMs = Math.max(zoomedMinMs, Math.round(lengthMs / minuteMs) * minuteMs)
  const shownMs = Math.min(wantedMs, whole.untilMs - whole.fromMs)
  // Show more time after `atMs` than before it, because a backlog drains after its peak.
  const startMs = Math.floor((atMs - shownMs / 3) / minuteMs) * minuteMs
  const fromMs = Math.min(Math.max(startMs, whole.fromMs), whole.untilMs - shownMs)
  return { fromMs, untilMs: fromMs + shownMs }
}

export function sliceForecast(forecast: Forecast, { fromMs, untilMs }: Period): Forecast {
  const stepAt = (ms: number): number =>
    (ms - getForecastPeriod(forecast).fromMs) / durationMs(forecast.step)
  const cut = (all: readonly number[] = []): number[] => all.slice(stepAt(fromMs), stepAt(untilMs))
  return {
    ...forecast,
    startTime: new Date(fromMs).toISOString(),
    taskCounts: cut(forecast.taskCounts),
    runCounts: cut(forecast.runCounts),
    waitingCounts: cut(forecast.waitingCounts),
    delaySeconds: cut(forecast.delaySeconds),
  }
}

/**
 * Sorts sources by their first due time, but puts schedules that run more often than every five
 * hours last. Otherwise they would bury rare work such as nightly jobs.
 */
export function sortRareFirst(sources: readonly Source[], { fromMs, untilMs }: Period): Source[] {
  const runsMax = Math.max(1, (untilMs - fromMs) / (5 * hourMs))
  const isFrequent = ({ count, scheduleCount, times }: Source): number =>
    Number(Boolean(times) && Number(count) / Number(scheduleCount) > runsMax)
  const firstMs = ({ firstTime = '' }: Source): number => Date.parse(firstTime)
  return sources.toSorted((a, b) => isFrequent(a) - isFrequent(b) || firstMs(a) - firstMs(b))
}

/**
 * Chooses the queue whose forecast a what-if comparison shows. This is the source's queue, or ''
 * for all queues if the delay comes only from a limit of the namespace or the cluster.
 */
export function comparedQueue({ latePeriods = [] }: Forecast, { queue = '' }: Source): string {
  const late = latePeriods.filter(({ cause }) => cause !== 'FORECAST_BASIS_PAUSED')
  const isLate = (name: string): boolean => late.some((one) => (one.queue ?? '') === name)
  return isLate('') && !isLate(queue) ? '' : queue
}

/**
 * Returns a heat map intensity from 0 for the quietest hour to 1 for the busiest. The square root
 * keeps small peaks visible.
 */
export function computeHeat(count: number, least: number, most: number): number {
  return most <= least ? 0 : Math.sqrt(Math.max(0, count - least) / (most - least))
}
