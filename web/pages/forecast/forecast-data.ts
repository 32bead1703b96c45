// Fetches forecasts and prepares them for display. A forecast counts the tasks and schedule runs
// that fall due in each step (minute) of a period.

import { get, path, type Query } from '#web/api/api'
import { durationMs, formatRate, formatSpan } from '#web/text/format'
import type { Message } from '#web/messages'
import { plural } from '#web/text/wording'
import { clockTime, formatDay } from '#web/text/zone'
import { getForecastPeriod } from './forecast-shape.ts'

export type Forecast = Message<'Forecast'>
export type Source = Message<'ForecastSource'>
export type LatePeriod = Message<'LatePeriod'>

export async function getForecast(
  namespace: string,
  query: Query,
  signal?: AbortSignal,
): Promise<Forecast> {
  const at = path`/v1/namespaces/${namespace}/forecast`
  return (await get<'GetForecastResponse'>(at, query, signal)).forecast ?? {}
}

/**
 * One column of a chart. If it covers several steps, it has the values of the busiest step, so that
 * a peak keeps its height when a long period is shown.
 */
export interface Column {
  readonly atMs: number
  readonly taskCount: number
  readonly runCount: number
  /** The largest backlog in any of the column's steps. */
  readonly waitingCount: number
  readonly delayMs: number
}

export const countDue = ({ taskCount, runCount }: Column): number => taskCount + runCount

export function buildChartColumns(forecast: Forecast, columnsMax: number): Column[] {
  const { taskCounts = [], runCounts = [], waitingCounts = [], delaySeconds = [] } = forecast
  const { fromMs } = getForecastPeriod(forecast)
  const steps = taskCounts.map((taskCount, at) => ({
    atMs: fromMs + at * durationMs(forecast.step),
    taskCount,
    runCount: runCounts[at] ?? 0,
    waitingCount: waitingCounts[at] ?? 0,
    delayMs: (delaySeconds[at] ?? 0) * 1_000,
  }))
  const size = Math.max(1, Math.ceil(steps.length / columnsMax))
  const groups = Map.groupBy(steps, (_, at) => Math.floor(at / size))
  return [...groups.values()].map((group) => ({
    ...group.reduce((most, step) => (countDue(step) > countDue(most) ? step : most)),
    waitingCount: Math.max(...group.map(({ waitingCount }) => waitingCount)),
    delayMs: Math.max(...group.map(({ delayMs }) => delayMs)),
  }))
}

export const total = (counts: readonly number[] = []): number =>
  counts.reduce((sum, one) => sum + one, 0)

export const longestDelayMs = ({ delaySeconds = [] }: Forecast): number =>
  Math.max(0, ...delaySeconds) * 1_000

/** Formats a time like `Sat 03:00`. */
export const dayAndTime = (time: string | number = 0): string =>
  `${formatDay(time).slice(0, 3)} ${clockTime(time)}`

export function dueText({ taskCounts, runCounts, lowerBound }: Forecast): string {
  const runs = plural(total(runCounts), 'schedule run')
  const due = `${runs} and ${plural(total(taskCounts), 'task')}`
  return lowerBound === true ? `At least ${due}` : due
}

export function scopeText({ namespace = '', queue = '' }: Pick<Source, 'namespace' | 'queue'>) {
  if (namespace === '') return 'the cluster'
  return queue === '' ? `namespace ${namespace}` : `queue ${queue}`
}

const causes: Readonly<Record<string, string>> = {
  FORECAST_BASIS_RATE_LIMIT: 'Its rate limit is',
  FORECAST_BASIS_CONCURRENCY_LIMIT: 'Its concurrency limit allows about',
  FORECAST_BASIS_MEASURED: 'An earlier backlog drained at',
}

export function lateText(period: LatePeriod): string {
  const { startTime, endTime, maxDelay, taskCount, cause = '', rate, host } = period
  const what = `${dayAndTime(startTime)}: ${plural(taskCount, 'task')} of ${scopeText(period)}`
  if (endTime === undefined) return `${what} will wait until it is resumed.`
  const limit = host ? `The connections to ${host} allow about` : causes[cause]
  const why = limit ? `${limit} ${formatRate(rate)} a second.` : 'It is paused.'
  return `${what} will start up to ${formatSpan(durationMs(maxDelay))} late. ${why}`
}
