// Formats the output of `schedctl forecast`: a summary of what will be late, a chart of due tasks,
// the sources of the peak, and the limits. A "what-if" is a simulated change to schedules.

import type { MessageOutputs } from '#proto'
import type { CellFormatter } from '../output/output.ts'
import { formatTable } from '../output/table.ts'
import { formatDuration, spanToMs } from '../input/times.ts'

type Forecast = MessageOutputs['Forecast']
type LatePeriod = Forecast['latePeriods'][number]
type Source = Forecast['sources'][number]

export interface Screen {
  readonly columns: number
  readonly timeZone: string
  readonly colour: CellFormatter['colour']
  /** Whether the forecast covers all namespaces, so that queues are shown with their namespace. */
  readonly isAllNamespaces: boolean
}

const chartRows = 8
const eighths = ' ▁▂▃▄▅▆▇█'
/** The number of characters left of the chart that are reserved for its scale. */
const scaleWidth = 10
/** The durations, in minutes, that one column of the chart may cover. */
const columnMinutes = [1, 2, 5, 10, 15, 20, 30, 60, 120, 180, 240, 360, 720, 1_440]
const labelEvery = 12
const rowsMax = 8

export function formatForecast(forecast: Forecast, screen: Screen): string[] {
  const sections = [
    formatSummary(forecast, screen),
    drawChart(forecast, screen),
    formatPeak(forecast, screen),
    formatLimits(forecast, screen),
    forecast.notes.map((note) => `Note: ${note}`),
  ]
  return sections
    .filter((lines) => lines.length > 0)
    .flatMap((lines, at) => (at === 0 ? lines : ['', ...lines]))
}

/** Compares the longest delay and the busiest step before and after a what-if. */
export function formatComparison(before: Forecast, after: Forecast): string[] {
  const delay = ({ delaySeconds }: Forecast): string => formatSeconds(Math.max(0, ...delaySeconds))
  const step = formatDuration(spanToMs(after.step))
  const busiest = (forecast: Forecast): string => number(Math.max(0, ...countDuePerStep(forecast)))
  return [
    `What if ${formatCount(Number(after.changedScheduleCount), 'schedule')} changed (nothing has):`,
    `  longest delay  ${delay(before)} -> ${delay(after)}`,
    `  most per ${step.padEnd(4)}  ${busiest(before)} -> ${busiest(after)}`,
  ]
}

/**
 * Suggests options for a what-if whose jitter would flatten the worst peak, if schedules cause it.
 */
export function suggestWhatIf({ latePeriods, peak }: Forecast): string | undefined {
  const worst = latePeriods.find(({ cause }) => cause !== 'FORECAST_BASIS_PAUSED')
  const source = peak?.sources.find(
    ({ queue, scheduleCount }) =>
      Number(scheduleCount) > 1 && [queue, ''].includes(worst?.queue ?? ''),
  )
  if (worst === undefined || source === undefined || worst.rate === 0) return undefined
  // Take 1.5 times as long as the tasks need at this rate, because jitter is not perfectly even.
  const minutes = Math.min(1_440, Math.ceil((1.5 * Number(worst.taskCount)) / worst.rate / 60))
  return `--queue ${source.queue} --times '${source.times}' --jitter ${minutes}m`
}

function formatSummary(forecast: Forecast, screen: Screen): string[] {
  const { latePeriods, overdueCount, taskCounts, runCounts, startTime, step } = forecast
  const until = formatWeekdayTime(spanToMs(startTime) + taskCounts.length * spanToMs(step), screen)
  const runs = formatCount(sum(runCounts), 'schedule run')
  const due = `${formatCount(sum(taskCounts), 'task')} and ${runs}`
  const already = overdueCount === '0' ? '' : `; ${number(Number(overdueCount))} are due already`
  const least = forecast.lowerBound ? 'At least ' : ''
  const fits = forecast.lowerBound
    ? 'Nothing that is counted so far is late.'
    : screen.colour('green', 'No known limit makes them late.')
  const late = latePeriods.map(
    (period) => `${screen.colour('red', 'Late:')} ${describeLatePeriod(period, screen)}`,
  )
  const more = late.length > rowsMax ? [`and ${late.length - rowsMax} more; -o json has them`] : []
  return [
    `${least}${due} until ${until} (${screen.timeZone})${already}.`,
    ...(late.length === 0 ? [fits] : []),
    ...late.slice(0, rowsMax),
    ...more,
  ]
}

function describeLatePeriod(period: LatePeriod, screen: Screen): string {
  const { startTime, endTime, maxDelay, taskCount, rate, cause, host } = period
  const what = `${describeScope(period, screen)}, ${formatCount(Number(taskCount), 'task')}`
  const from = `from ${formatWeekdayTime(spanToMs(startTime), screen)}`
  if (endTime === null) return `${what} ${from}, paused until it is resumed`
  const why =
    cause === 'FORECAST_BASIS_PAUSED'
      ? 'paused'
      : `${number(rate)}/s, ${describeBasis(cause, host)}`
  const until = `until ${formatWeekdayTime(spanToMs(endTime), screen)}`
  return `${what} ${from} ${until}, by up to ${formatDuration(spanToMs(maxDelay))} (${why})`
}

const describeBasis = (basis: LatePeriod['cause'], host: string): string =>
  host ? `connections to ${host}` : bases[basis]

const bases: Readonly<Record<LatePeriod['cause'], string>> = {
  FORECAST_BASIS_UNSPECIFIED: '',
  FORECAST_BASIS_NOT_MEASURED: 'not measured yet',
  FORECAST_BASIS_RATE_LIMIT: 'rate limit',
  FORECAST_BASIS_CONCURRENCY_LIMIT: 'concurrency limit',
  FORECAST_BASIS_MEASURED: 'measured',
  FORECAST_BASIS_PAUSED: 'paused',
}

/**
 * Draws the chart. A column that covers several steps shows the busiest one, so that a peak keeps
 * its height however long the period is.
 */
function drawChart(forecast: Forecast, screen: Screen): string[] {
  const due = countDuePerStep(forecast)
  const most = Math.max(...due)
  if (most === 0) return []
  const stepMs = spanToMs(forecast.step)
  const width = Math.max(labelEvery, screen.columns - scaleWidth - 1)
  const fits = (steps: number): boolean => Number.isInteger(steps) && due.length / steps < width
  const stepsPerColumn =
    columnMinutes.map((minutes) => (minutes * 60_000) / stepMs).find(fits) ??
    Math.ceil(due.length / (width - 1))
  const columnMs = stepsPerColumn * stepMs
  const lead = (spanToMs(forecast.startTime) % columnMs) / stepMs
  const columnsOf = (values: readonly number[]): number[] =>
    Array.from({ length: Math.ceil((lead + values.length) / stepsPerColumn) }, (_, at) => {
      const from = at * stepsPerColumn - lead
      return Math.max(0, ...values.slice(Math.max(0, from), from + stepsPerColumn))
    })
  const heights = columnsOf(due).map((count) => Math.ceil((count / most) * chartRows * 8))
  const firstMs = spanToMs(forecast.startTime) - lead * stepMs
  const isLate = heights.map((_, at) => isLateIn(forecast, firstMs + at * columnMs, columnMs))
  const rows = Array.from({ length: chartRows }, (_, row) => {
    const below = (chartRows - 1 - row) * 8
    const bars = heights.map((height) => eighths[Math.max(0, Math.min(8, height - below))])
    const scale = row === 0 ? `${number(most)} ┤` : '│'
    return `${scale.padStart(scaleWidth)}${bars.join('')}`.trimEnd()
  })
  const marks = isLate.map((late) => (late ? screen.colour('red', '!') : '─')).join('')
  const each = stepsPerColumn === 1 ? '' : `, the most in each ${formatDuration(columnMs)}`
  return [
    `Due per ${formatDuration(stepMs)}${each}${isLate.includes(true) ? '; ! is late' : ''}`,
    ...rows,
    `${'0 └'.padStart(scaleWidth)}${marks}`,
    ' '.repeat(scaleWidth) + drawAxis({ firstMs, columnMs, count: heights.length }, screen),
  ]
}

function isLateIn({ latePeriods }: Forecast, fromMs: number, lengthMs: number): boolean {
  return latePeriods.some(
    ({ startTime, endTime, cause }) =>
      cause !== 'FORECAST_BASIS_PAUSED' &&
      spanToMs(startTime) < fromMs + lengthMs &&
      spanToMs(endTime) > fromMs,
  )
}

/** Draws the time axis. Each label begins under the column whose time it shows. */
function drawAxis(
  { firstMs, columnMs, count }: Readonly<Record<'firstMs' | 'columnMs' | 'count', number>>,
  screen: Screen,
): string {
  let line = ''
  for (let at = 0; at < count; at += 1) {
    const atMs = firstMs + at * columnMs
    const label = formatWeekdayTime(atMs, screen).slice(count * columnMs > 36 * 3_600_000 ? 0 : -5)
    const isRound = atMs % (columnMs * labelEvery) === 0
    if (isRound && at + label.length <= count) line = line.padEnd(at) + label
  }
  return line
}

function formatPeak({ peak }: Forecast, screen: Screen): string[] {
  if (peak === null) return []
  const length = formatDuration(spanToMs(peak.endTime) - spanToMs(peak.startTime))
  const rows = peak.sources.slice(0, rowsMax).map((source) => sourceRow(source, screen))
  const from = formatWeekdayTime(spanToMs(peak.startTime), screen)
  const name = peak.worstDelay ? 'Worst delay' : 'Peak'
  const header = ['DUE', 'QUEUE', 'TIMES', 'JITTER', 'SCHEDULES']
  return [
    `${name}: ${number(Number(peak.count))} due in ${length} from ${from}`,
    ...formatTable(header, rows, { headers: true, columns: screen.columns }).lines,
  ]
}

function sourceRow(source: Source, screen: Screen): string[] {
  const { count, times, timeZone, jitter, scheduleIds, scheduleCount } = source
  const named = scheduleIds.slice(0, 2)
  const rest = Number(scheduleCount) - named.length
  return [
    number(Number(count)),
    screen.isAllNamespaces ? `${source.namespace}/${source.queue}` : source.queue,
    times === '' ? 'stored tasks' : `${times}${timeZone === 'UTC' ? '' : ` ${timeZone}`}`,
    jitter === null ? '' : formatDuration(spanToMs(jitter)),
    `${named.join(', ')}${rest > 0 ? ` and ${number(rest)} more` : ''}`,
  ]
}

function formatLimits({ limits }: Forecast, screen: Screen): string[] {
  const rows = limits.slice(0, rowsMax).map((limit) => {
    const { rate, basis, measureTime, host } = limit
    const when = measureTime === null ? '' : ` ${formatWeekdayTime(spanToMs(measureTime), screen)}`
    return [
      describeScope(limit, screen),
      rate === 0 ? '?' : `${number(rate)}/s`,
      describeBasis(basis, host) + when,
    ]
  })
  return formatTable(['LIMIT', 'RATE', 'BASIS'], rows, { headers: true, columns: undefined }).lines
}

function describeScope(of: Pick<LatePeriod, 'namespace' | 'queue'>, screen: Screen): string {
  if (of.namespace === '') return 'the cluster'
  if (of.queue === '') return `namespace ${of.namespace}`
  return `queue ${screen.isAllNamespaces ? `${of.namespace}/` : ''}${of.queue}`
}

/** Formats a time such as `Sat 03:00`. */
function formatWeekdayTime(ms: number, { timeZone }: Screen): string {
  const clock = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const
  return new Intl.DateTimeFormat('en-GB', { timeZone, weekday: 'short', ...clock }).format(ms)
}

function countDuePerStep({ taskCounts, runCounts }: Forecast): number[] {
  return taskCounts.map((count, step) => count + (runCounts[step] ?? 0))
}

const formatSeconds = (seconds: number): string =>
  seconds === 0 ? 'none' : formatDuration(seconds * 1_000)
const sum = (counts: readonly number[]): number => counts.reduce((all, one) => all + one, 0)
const number = (value: number): string => value.toLocaleString('en-US')
const formatCount = (count: number, what: string): string =>
  `${number(count)} ${what}${count === 1 ? '' : 's'}`
