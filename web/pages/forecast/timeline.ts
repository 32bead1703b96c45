// Charts of a forecast. They show the tasks that fall due in each minute, the backlog, the rate
// limit and the periods in which tasks will be late. `Timeline` is static. `Lane` also works as a
// slider, with which the user selects a minute in which something is due.

import { type ComponentChildren, h } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { timeTicks } from '#web/charts/chart-ticks'
import { durationMs, shortCount, formatSpan } from '#web/text/format'
import { plural } from '#web/text/wording'
import {
  type Column,
  buildChartColumns,
  dayAndTime,
  countDue,
  dueText,
  type Forecast,
} from './forecast-data.ts'
import { getForecastPeriod } from './forecast-shape.ts'

interface TimelineProps {
  readonly forecast: Forecast
  readonly isSmall?: boolean
  /** The top of the scale, so that two charts can be compared. */
  readonly top?: number
  /** The limit to draw, in task starts per minute. */
  readonly limit?: number
}

const columnsMax = { large: 240, small: 96 } as const
/** The minimum bar height in percent, so that one task is still visible next to a million. */
const barHeightMin = 3
/**
 * A limit of more than this many times the peak is not drawn, because it would make the bars tiny.
 */
const limitAboveMax = 3

export function Timeline(props: TimelineProps): ComponentChildren {
  const { forecast } = props
  return h(
    'div',
    { class: 'timeline small' },
    plot(props, { role: 'img', 'aria-label': dueText(forecast) }),
    timeAxis(forecast, 4.5),
  )
}

interface LaneProps extends TimelineProps {
  /** The lane's name in accessible labels, such as `queue mail`. */
  readonly name: string
  readonly heading: ComponentChildren
  readonly selectedMs: number
  readonly onSelect: (atMs: number) => void
}

export function Lane(props: LaneProps): ComponentChildren {
  const { forecast, name, heading, selectedMs, onSelect } = props
  const [pointed, setPointed] = useState<Column>()
  // Do not merge steps here, so that each minute can be selected even if several share a bar.
  const busy = useMemo(
    () => buildChartColumns(forecast, Infinity).filter((one) => countDue(one) > 0),
    [forecast],
  )
  const { fromMs, untilMs } = getForecastPeriod(forecast)
  const halfMs = durationMs(forecast.step) / 2
  const under = ({ currentTarget, clientX }: MouseEvent): Column | undefined => {
    const { left, width } = (currentTarget as HTMLElement).getBoundingClientRect()
    return findNearestColumn(
      busy,
      fromMs + ((clientX - left) / width) * (untilMs - fromMs) - halfMs,
    )
  }
  const select = (column: Column | undefined): void => column && onSelect(column.atMs)
  const behaviour =
    busy.length === 0
      ? { role: 'img', 'aria-label': `Nothing is due in ${name}` }
      : {
          ...buildSliderAttributes(busy, selectedMs, select),
          'aria-label': `Minute to look at in ${name}`,
          onClick: (event: MouseEvent) => select(under(event)),
          onMouseMove: (event: MouseEvent) => setPointed(under(event)),
          onMouseLeave: () => setPointed(undefined),
        }
  const shown = pointed ?? busy.find(({ atMs }) => atMs === selectedMs)
  const left = createTimeScale(forecast)((pointed?.atMs ?? selectedMs) + halfMs)
  const cursor =
    left > 0 && left < 100 && h('span', { class: 'cursor', style: { left: `${left}%` } })
  return [
    h('p', { class: 'lane' }, heading, h('span', { class: 'readout' }, shown && columnText(shown))),
    plot(props, behaviour, cursor),
  ]
}

function plot(props: TimelineProps, behaviour: object, cursor?: ComponentChildren) {
  const { forecast, isSmall = false, limit = 0 } = props
  const columns = buildChartColumns(forecast, isSmall ? columnsMax.small : columnsMax.large)
  const most = findLargestCount(columns)
  const hasLimit = limit > 0 && limit <= limitAboveMax * most
  const top = props.top ?? roundAbove(Math.max(most, hasLimit ? limit : 0))
  return [
    h(
      'div',
      { class: 'scale', 'aria-hidden': true },
      h('span', null, shortCount(top)),
      h('span', null, '0'),
    ),
    h(
      'div',
      { class: 'plot', ...behaviour },
      lateBands(forecast),
      drawBars(forecast, columns, top),
      hasLimit && h('span', { class: 'limit', style: { bottom: `${(100 * limit) / top}%` } }),
      cursor,
    ),
  ]
}

/** Returns a function that maps a time to its horizontal position, in percent. */
function createTimeScale(forecast: Forecast): (atMs: number) => number {
  const { fromMs, untilMs } = getForecastPeriod(forecast)
  return (atMs) => Math.min(100, Math.max(0, (100 * (atMs - fromMs)) / (untilMs - fromMs)))
}

/** Returns the top of the chart's scale, which is a round number above all values. */
export const computeScaleTop = (forecast: Forecast): number =>
  roundAbove(findLargestCount(buildChartColumns(forecast, 1)))

function findLargestCount(columns: readonly Column[]): number {
  return Math.max(1, ...columns.map((column) => Math.max(countDue(column), column.waitingCount)))
}

function roundAbove(most: number): number {
  const unit = Math.max(1, 10 ** Math.floor(Math.log10(most)) / 2)
  return Math.ceil((most * 1.05) / unit) * unit
}

function findNearestColumn(columns: readonly Column[], atMs: number): Column | undefined {
  const distance = (column: Column | undefined): number => Math.abs((column?.atMs ?? 0) - atMs)
  return columns.reduce((a, b) => (distance(b) < distance(a) ? b : a), columns[0])
}

function buildSliderAttributes(
  busy: readonly Column[],
  selectedMs: number,
  select: (column?: Column) => void,
) {
  const current = findNearestColumn(busy, selectedMs)
  const moves: Readonly<Record<string, Column | undefined>> = {
    ArrowLeft: busy.findLast(({ atMs }) => atMs < selectedMs),
    ArrowRight: busy.find(({ atMs }) => atMs > selectedMs),
    Home: busy[0],
    End: busy.at(-1),
  }
  return {
    role: 'slider',
    tabIndex: 0,
    'aria-valuemin': 0,
    'aria-valuemax': busy.length - 1,
    'aria-valuenow': current && busy.indexOf(current),
    'aria-valuetext': current && columnText(current),
    onKeyDown: (event: KeyboardEvent): void => {
      if (!(event.key in moves)) return
      event.preventDefault()
      select(moves[event.key])
    },
  }
}

function columnText({ atMs, runCount, taskCount, delayMs }: Column): string {
  const due = [runCount > 0 && plural(runCount, 'run'), taskCount > 0 && plural(taskCount, 'task')]
  const delay = delayMs < 10_000 ? '' : `, delayed by up to ${formatSpan(delayMs)}`
  return `${dayAndTime(atMs)}: ${due.filter(Boolean).join(' and ')} due${delay}`
}

/**
 * Draws the bars as one SVG path per series. The view box is 100 units high, and each step of the
 * forecast is one unit wide.
 */
function drawBars(forecast: Forecast, columns: readonly Column[], top: number): ComponentChildren {
  const stepCount = forecast.taskCounts?.length ?? 0
  const size = Math.ceil(stepCount / columns.length)
  const { fromMs } = getForecastPeriod(forecast)
  const series = (name: string, countOf: (column: Column) => number, share: number) => {
    const bars = columns.map((column, at) => {
      if (countOf(column) === 0) return ''
      const height = Math.max(barHeightMin, (100 * countOf(column)) / top)
      // Start a narrow bar at its exact minute, so that it lines up with the late period and the
      // cursor.
      const x = share < 1 ? (column.atMs - fromMs) / durationMs(forecast.step) : at * size
      return `M${x} 100v${-height}h${size * share}v${height}z`
    })
    return h('path', { class: name, d: bars.join('') })
  }
  return h(
    'svg',
    { viewBox: `0 0 ${stepCount} 100`, preserveAspectRatio: 'none', 'aria-hidden': true },
    series('waiting', ({ waitingCount }) => waitingCount, 1),
    // The runs are drawn over the lower part of the sum.
    series('stored', (column) => (column.taskCount === 0 ? 0 : countDue(column)), 0.7),
    series('runs', ({ runCount }) => runCount, 0.7),
  )
}

/**
 * Shades the periods in which tasks will be late. Pauses are skipped, because they are deliberate
 * and would shade the whole chart. Paused tasks still appear as waiting.
 */
function lateBands(forecast: Forecast): ComponentChildren {
  const xOf = createTimeScale(forecast)
  const late = (forecast.latePeriods ?? []).filter(({ cause }) => cause !== 'FORECAST_BASIS_PAUSED')
  return late.map(({ startTime = '', endTime }) => {
    const left = xOf(Date.parse(startTime))
    const width = xOf(endTime === undefined ? Infinity : Date.parse(endTime)) - left
    const style = { left: `${left}%`, width: `${width}%` }
    return width > 0 && h('span', { class: 'late', style })
  })
}

export function timeAxis(forecast: Forecast, labelsMax: number): ComponentChildren {
  const { fromMs, untilMs } = getForecastPeriod(forecast)
  const labels = timeTicks(fromMs, untilMs, labelsMax).map(({ atMs, text, isDay }) => {
    const left = createTimeScale(forecast)(atMs)
    const look = { class: isDay ? 'day' : '', style: { left: `${left}%` } }
    return left >= 3 && left <= 96 && h('span', look, text)
  })
  return h('div', { class: 'axis', 'aria-hidden': true }, labels)
}
