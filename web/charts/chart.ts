// A time series chart, drawn by uPlot.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import Plot from 'uplot'
import { durationTicks, findTimeAxis, timeTicks } from './chart-ticks.ts'
import { formatSpan } from '../text/format.ts'
import { useAppearance } from '../browser/preferences.ts'
import { clockTime, formatDay } from '../text/zone.ts'

export interface Line {
  readonly name: string
  /** A colour of styles/tokens.css, such as `good`. */
  readonly tone: string
  /** One value for each entry of `times`. Null leaves a gap. */
  readonly values: readonly (number | null)[]
}

export interface ChartProps {
  readonly title: string
  readonly note?: string
  /** The times of the data points, in ascending Unix seconds. */
  readonly times: readonly number[]
  readonly lines: readonly Line[]
  /** Durations are in milliseconds, on a logarithmic scale. */
  readonly unit: 'count' | 'rate' | 'duration'
  /** The length of the interval (step) that each value covers, starting at its time. */
  readonly stepSeconds?: number
  /** The start times of steps whose data is incomplete. They get a hatched background. */
  readonly hatched?: readonly number[]
  /**
   * Called with the period, in Unix seconds, that the user selects by dragging across the chart.
   */
  readonly onRange?: (from: number, until: number) => void
}

type LatestProps = { readonly current: ChartProps }
type Colour = (name: string) => string

const heightPx = 200
const labelSpacePx = 64
/** A finger that moves less than this has tapped. */
const swipeMinPx = 12
/** uPlot's const enum does not exist at run time. */
const logarithmic = 3 as unknown as Plot.Scale.Distr

export function Chart(props: ChartProps): ComponentChildren {
  const { title, note, lines, stepSeconds } = props
  const container = useRef<HTMLDivElement>(null)
  const plot = useRef<Plot>(null)
  const newest = useRef(props)
  newest.current = props
  const names = lines.map(({ name, tone }) => `${name} ${tone}`)
  const look = [useAppearance(), stepSeconds, ...names].join()
  useEffect(() => {
    const element = container.current
    if (element === null) return
    const draw = (): void => {
      plot.current?.destroy()
      plot.current = new Plot(
        buildPlotOptions(newest, element),
        buildPlotData(newest.current),
        element,
      )
    }
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    const resized = new ResizeObserver(() => {
      plot.current?.setSize({ width: element.clientWidth, height: heightPx })
    })
    draw()
    resized.observe(element)
    scheme.addEventListener('change', draw)
    return () => {
      scheme.removeEventListener('change', draw)
      resized.disconnect()
      plot.current?.destroy()
      plot.current = null
    }
  }, [look])
  useEffect(() => plot.current?.setData(buildPlotData(props)), [props])
  return h(
    'section',
    { class: 'card chart' },
    h('header', null, h('h2', null, title), note && h('span', { class: 'note' }, note)),
    h('div', { ref: container, class: 'plot', role: 'img', 'aria-label': title }),
  )
}

/** Converts the lines to uPlot's format. Each value is placed at the middle of its step. */
function buildPlotData({ times, lines, unit, stepSeconds = 0 }: ChartProps): Plot.AlignedData {
  const middles = times.map((time) => time + stepSeconds / 2)
  // To stack bars, each series is drawn as the sum of itself and all later series. The later series
  // then paint over its lower part.
  const stacked = (first: number) =>
    lines[first]?.values.map((value, at) =>
      value ? lines.slice(first).reduce((sum, line) => sum + (line.values[at] ?? 0), 0) : value,
    )
  const series = lines.map(({ values }, at) => (unit === 'count' ? stacked(at) : values))
  return [middles, ...series] as unknown as Plot.AlignedData
}

function buildPlotOptions(newest: LatestProps, element: HTMLElement): Plot.Options {
  const { unit, stepSeconds = 0, onRange } = newest.current
  // A canvas cannot use CSS variables, so each colour is resolved through the element.
  const colour: Colour = (name) => {
    element.style.color = `var(--${name})`
    return getComputedStyle(element).color
  }
  const hatching = colour('line-strong')
  const durationRange: Plot.Range.Function = (_, min, max) => {
    const ticks = durationTicks(min ?? 1, max ?? 1)
    return [ticks[0] ?? 1, ticks.at(-1) ?? 1]
  }
  return {
    width: element.clientWidth,
    height: heightPx,
    // Leave room for half a label at the right edge.
    padding: [10, 16, 0, 0],
    cursor: { y: false, points: { size: 6 }, drag: { x: onRange !== undefined, setScale: false } },
    scales: {
      x: { range: () => findTimeAxis(newest.current.times, stepSeconds) },
      y:
        unit === 'duration'
          ? { distr: logarithmic, range: durationRange }
          : { range: (_, __, max) => [0, Math.max(max * 1.05, 1)] },
    },
    axes: buildAxes(newest.current, colour),
    series: buildSeries(newest, colour),
    hooks: {
      ready: onRange === undefined ? [] : [selectByTouch],
      drawClear: [(plot) => drawHatching(plot, newest.current, hatching)],
      setSelect: [(plot) => reportSelectedRange(plot, newest.current)],
    },
  }
}

function formatValue({ unit }: ChartProps, value: number): string {
  if (unit === 'duration') return formatSpan(value)
  const notation = value < 10_000 ? 'standard' : 'compact'
  return value.toLocaleString('en', { notation, maximumFractionDigits: 2 })
}

function buildAxes(props: ChartProps, colour: Colour): Plot.Axis[] {
  const axis = {
    stroke: colour('muted'),
    grid: { stroke: colour('line'), width: 1 },
    ticks: { show: false },
    font: '11px system-ui',
  }
  const ticksOf = ({ width, scales: { x } }: Plot) =>
    timeTicks((x?.min ?? 0) * 1_000, (x?.max ?? 0) * 1_000, width / labelSpacePx - 1)
  const values: Plot.Axis.Values = (_, ticks) => ticks.map((tick) => formatValue(props, tick))
  const byUnit: Record<ChartProps['unit'], Plot.Axis> = {
    rate: {},
    count: { incrs: [...Array(12).keys()].flatMap((at) => [1, 2, 5].map((one) => one * 10 ** at)) },
    duration: { splits: (_, __, min, max) => durationTicks(min, max), filter: (_, ticks) => ticks },
  }
  return [
    {
      ...axis,
      size: 26,
      splits: (plot) => ticksOf(plot).map(({ atMs }) => atMs / 1_000),
      values: (plot) => ticksOf(plot).map(({ text }) => text),
    },
    { ...axis, size: 48, values, ...byUnit[props.unit] },
  ]
}

function buildSeries(newest: LatestProps, colour: Colour): Plot.Series[] {
  const { lines, unit, stepSeconds = 0 } = newest.current
  const timeText = (middle: number): string => {
    const atMs = (middle - stepSeconds / 2) * 1_000
    if (stepSeconds === 0) return clockTime(atMs, { hasSeconds: true })
    return `${formatDay(atMs).slice(0, 3)} ${clockTime(atMs)}`
  }
  const lookOf = (tone: string): Plot.Series => {
    // Draw points for durations, because a single value between two gaps would be invisible.
    const points = { show: unit === 'duration', size: 3, fill: colour(tone) }
    const bars = unit === 'count' ? Plot.paths.bars?.({ size: [0.85, 40] }) : undefined
    if (bars === undefined) return { width: 1.75, points }
    return { width: 0, points, fill: colour(tone), paths: bars }
  }
  return [
    { value: (_, at) => (at === null ? '–' : timeText(at)) },
    ...lines.map(({ name, tone }, at) => ({
      label: name,
      stroke: colour(tone),
      ...lookOf(tone),
      value: (_: Plot, __: number, ___: number, index: number | null) => {
        const value = newest.current.lines[at]?.values[index ?? -1] ?? undefined
        return value === undefined ? '–' : formatValue(newest.current, value)
      },
    })),
  ]
}

function drawHatching(
  plot: Plot,
  { hatched = [], stepSeconds = 0 }: ChartProps,
  colour: string,
): void {
  const { ctx: canvas, bbox } = plot
  const xOf = (time: number): number => plot.valToPos(time, 'x', true)
  canvas.save()
  canvas.beginPath()
  for (const time of hatched) {
    canvas.rect(xOf(time), bbox.top, xOf(time + stepSeconds) - xOf(time), bbox.height)
  }
  canvas.clip()
  canvas.beginPath()
  for (let x = bbox.left - bbox.height; x < bbox.left + bbox.width; x += 7 * devicePixelRatio) {
    canvas.moveTo(x, bbox.top + bbox.height)
    canvas.lineTo(x + bbox.height, bbox.top)
  }
  canvas.strokeStyle = colour
  canvas.lineWidth = devicePixelRatio
  canvas.stroke()
  canvas.restore()
}

/** Lets a finger select a period, which uPlot offers only to a mouse. Swiping up still scrolls. */
function selectByTouch(plot: Plot): void {
  const { over } = plot
  let startPx = 0
  const positionOf = ({ clientX }: PointerEvent): number =>
    Math.max(0, Math.min(over.clientWidth, clientX - over.getBoundingClientRect().left))
  const select = (endPx: number, isFinal: boolean): void => {
    const distance = Math.abs(endPx - startPx)
    const width = distance < swipeMinPx ? 0 : distance
    const area = { left: Math.min(startPx, endPx), top: 0, width, height: over.clientHeight }
    plot.setSelect(area, isFinal)
  }
  const listen = (type: `pointer${'down' | 'move' | 'up' | 'cancel'}`, act: (px: number) => void) =>
    over.addEventListener(type, (event) => event.pointerType === 'touch' && act(positionOf(event)))
  over.style.touchAction = 'pan-y pinch-zoom'
  listen('pointerdown', (px) => (startPx = px))
  listen('pointermove', (px) => select(px, false))
  listen('pointerup', (px) => select(px, true))
  listen('pointercancel', () => select(startPx, false))
}

function reportSelectedRange(plot: Plot, { onRange }: ChartProps): void {
  const { left, width } = plot.select
  plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false)
  if (width > 0) onRange?.(plot.posToVal(left, 'x'), plot.posToVal(left + width, 'x'))
}
