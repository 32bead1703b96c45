// The chart of a forecast: what falls due in each minute, the backlog, the limits, and when it is
// late. With `onSelect` it is a slider over the minutes in which something is due.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { count, shortCount, span } from '../format.ts'
import { plural } from '../wording.ts'
import { clockTime, dayOf } from '../zone.ts'
import {
  type Column,
  columnsOf,
  dayAndTime,
  dueIn,
  dueText,
  type Forecast,
  scopeText,
  spanOf,
} from './forecast-data.ts'

interface TimelineProps {
  readonly forecast: Forecast
  /** Lower, and without a legend. */
  readonly isSmall?: boolean
  /** The top of the scale, so that two charts can be compared. */
  readonly top?: number
  readonly selectedMs?: number | undefined
  readonly onSelect?: (atMs: number) => void
}

const columnsMax = { large: 240, small: 96 } as const
const limitLinesMax = 3
/** In percent of the height: one task beside a million is still seen. */
const barHeightMin = 2

export function Timeline(props: TimelineProps): ComponentChildren {
  const { forecast, isSmall = false, selectedMs, onSelect } = props
  const [pointed, setPointed] = useState<Column>()
  const columns = columnsOf(forecast, isSmall ? columnsMax.small : columnsMax.large)
  const top = props.top ?? topOf(forecast)
  const { fromMs, untilMs } = spanOf(forecast)
  const xOf = (atMs: number): number =>
    (100 * (Math.min(atMs, untilMs) - fromMs)) / (untilMs - fromMs)
  const scale = { top, xOf }
  const busy = columns.filter((column) => dueIn(column) > 0)
  const selected = nearest(busy, selectedMs ?? fromMs)
  const under = ({ currentTarget, clientX }: MouseEvent): Column | undefined => {
    const { left, width } = (currentTarget as HTMLElement).getBoundingClientRect()
    return nearest(busy, fromMs + ((clientX - left) / width) * (untilMs - fromMs))
  }
  const select = (column: Column | undefined): void => column && onSelect?.(column.atMs)
  const behaviour =
    onSelect === undefined || selected === undefined
      ? { role: 'img' as const, 'aria-label': dueText(forecast) }
      : {
          ...sliderOf(busy, selected, select),
          onClick: (event: MouseEvent) => select(under(event)),
          onMouseMove: (event: MouseEvent) => setPointed(under(event)),
          onMouseLeave: () => setPointed(undefined),
        }
  const shown = onSelect && (pointed ?? selected)
  return h(
    'div',
    { class: `timeline ${isSmall ? 'small' : ''}` },
    shown && h('p', { class: 'readout' }, columnText(shown)),
    h(
      'div',
      { class: 'scale', 'aria-hidden': true },
      h('span', null, shortCount(top)),
      h('span', null, '0'),
    ),
    h(
      'div',
      { class: 'plot', ...behaviour },
      lateBands(forecast, scale),
      drawing(columns, top),
      !isSmall && limitLines(forecast, top),
      shown && h('span', { class: 'cursor', style: { left: centreOf(columns, shown) } }),
    ),
    h('div', { class: 'axis', 'aria-hidden': true }, axisLabels(forecast, scale, isSmall)),
    !isSmall && legend(),
  )
}

interface Scale {
  readonly top: number
  /** In percent. */
  readonly xOf: (atMs: number) => number
}

/** A round number above everything that is drawn. */
export function topOf(forecast: Forecast): number {
  const columns = columnsOf(forecast, columnsMax.small)
  const most = Math.max(1, ...columns.map((column) => Math.max(dueIn(column), column.waitingCount)))
  const unit = Math.max(1, 10 ** Math.floor(Math.log10(most)) / 2)
  return Math.ceil((most * 1.05) / unit) * unit
}

function nearest(columns: readonly Column[], atMs: number): Column | undefined {
  return columns.toSorted((a, b) => Math.abs(a.atMs - atMs) - Math.abs(b.atMs - atMs))[0]
}

function centreOf(columns: readonly Column[], { atMs }: Column): string {
  const at = columns.findIndex((column) => column.atMs >= atMs)
  return `${(100 * (at + 0.5)) / columns.length}%`
}

function sliderOf(busy: readonly Column[], selected: Column, select: (column?: Column) => void) {
  const at = busy.indexOf(selected)
  const moves: Readonly<Record<string, number>> = {
    ArrowLeft: at - 1,
    ArrowRight: at + 1,
    Home: 0,
    End: busy.length - 1,
  }
  return {
    role: 'slider' as const,
    tabIndex: 0,
    'aria-label': 'Minute to look at',
    'aria-valuemin': 0,
    'aria-valuemax': busy.length - 1,
    'aria-valuenow': at,
    'aria-valuetext': columnText(selected),
    onKeyDown: (event: KeyboardEvent): void => {
      const to = moves[event.key]
      if (to === undefined) return
      event.preventDefault()
      select(busy[to])
    },
  }
}

function columnText({ atMs, runCount, taskCount, delayMs }: Column): string {
  const due = [runCount > 0 && plural(runCount, 'run'), taskCount > 0 && plural(taskCount, 'task')]
  const delay = delayMs < 10_000 ? '' : `, delayed by up to ${span(delayMs)}`
  return `${dayAndTime(atMs)}: ${due.filter(Boolean).join(' and ')} due${delay}`
}

/** One path per series, in a box of one unit per column by 100. */
function drawing(columns: readonly Column[], top: number): ComponentChildren {
  const series = (name: string, countOf: (column: Column) => number, gap: number) => {
    const bars = columns.map((column, at) => {
      if (countOf(column) === 0) return ''
      const height = Math.max(barHeightMin, (100 * countOf(column)) / top)
      return `M${at + gap / 2} 100v${-height}h${1 - gap}v${height}z`
    })
    return h('path', { class: name, d: bars.join('') })
  }
  return h(
    'svg',
    { viewBox: `0 0 ${columns.length} 100`, preserveAspectRatio: 'none', 'aria-hidden': true },
    series('waiting', ({ waitingCount }) => waitingCount, 0),
    // The runs are drawn over the lower part of the sum.
    series('stored', (column) => (column.taskCount === 0 ? 0 : dueIn(column)), 0.2),
    series('runs', ({ runCount }) => runCount, 0.2),
  )
}

/** A pause is somebody's decision, and would colour the whole chart. Its tasks show as waiting. */
function lateBands({ latePeriods = [] }: Forecast, { xOf }: Scale): ComponentChildren {
  const late = latePeriods.filter(({ cause }) => cause !== 'FORECAST_BASIS_PAUSED')
  return late.map(({ startTime = '', endTime }) => {
    const left = xOf(Date.parse(startTime))
    const right = xOf(endTime === undefined ? Infinity : Date.parse(endTime))
    return h('span', { class: 'late', style: { left: `${left}%`, width: `${right - left}%` } })
  })
}

/** Those of late queues first. None is drawn above the scale, or on top of another. */
function limitLines({ limits = [], latePeriods = [] }: Forecast, top: number): ComponentChildren {
  const isLate = (queue = ''): number =>
    Number(latePeriods.some((one) => (one.queue ?? '') === queue))
  const lines = limits
    .map((limit) => ({ limit, height: (100 * (limit.rate ?? 0) * 60) / top }))
    .filter(({ height }) => height > 0 && height <= 95)
    .toSorted((a, b) => isLate(b.limit.queue) - isLate(a.limit.queue))
    .filter(({ height }, at, all) =>
      all.slice(0, at).every((one) => Math.abs(one.height - height) > 10),
    )
  return lines.slice(0, limitLinesMax).map(({ limit, height }) => {
    const text = `${scopeText(limit)}: ${count((limit.rate ?? 0) * 60)} a minute`
    return h('span', { class: 'limit', style: { bottom: `${height}%` } }, text)
  })
}

const quarterMs = 15 * 60_000

/** At round hours of the zone that is shown, which may be off UTC by quarters of an hour. */
function axisLabels(forecast: Forecast, { xOf }: Scale, isSmall: boolean): ComponentChildren {
  const { fromMs, untilMs } = spanOf(forecast)
  const hoursEach = (untilMs - fromMs) / 3_600_000 / (isSmall ? 4.5 : 8.5)
  const every = [1, 2, 3, 6, 12, 24].find((hours) => hours >= hoursEach) ?? 24
  const labels: ComponentChildren[] = []
  for (let atMs = Math.ceil(fromMs / quarterMs) * quarterMs; atMs < untilMs; atMs += quarterMs) {
    const [hour = '', minute] = clockTime(atMs).split(':')
    const left = xOf(atMs)
    if (minute !== '00' || Number(hour) % every !== 0 || left < 3 || left > 96) continue
    const text = hour === '00' ? dayOf(atMs).slice(0, 3) : clockTime(atMs)
    labels.push(h('span', { class: hour === '00' ? 'day' : '', style: { left: `${left}%` } }, text))
  }
  return labels
}

function legend(): ComponentChildren {
  const keys = { runs: 'Schedule runs', stored: 'Tasks', waiting: 'Waiting', late: 'Late' }
  const items = Object.entries(keys).map(([name, text]) =>
    h('li', null, h('i', { class: name }), text),
  )
  return h('ul', { class: 'key' }, items)
}
