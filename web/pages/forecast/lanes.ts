// Draws the forecast as one chart (lane) per queue. Each lane has its own scale and shows its own
// limit, and all lanes share the time axis.

import { type ComponentChildren, h } from 'preact'
import { useMemo } from 'preact/hooks'
import { resourceLink } from '#web/controls/controls'
import { count } from '#web/text/format'
import type { Message } from '#web/messages'
import type { Route } from '#web/browser/route'
import { plural } from '#web/text/wording'
import type { Forecast } from './forecast-data.ts'
import { laneToForecast, type Period, sliceForecast } from './forecast-shape.ts'
import { Lane, timeAxis } from './timeline.ts'

interface LanesProps {
  readonly route: Route
  readonly forecast: Forecast
  readonly period: Period
  readonly selectedMs: number
  readonly onSelect: (atMs: number) => void
}

const keys = {
  runs: 'Schedule runs',
  stored: 'Tasks',
  waiting: 'Ready',
  late: 'Late',
  limit: 'Limit',
} as const

export function Lanes(props: LanesProps): ComponentChildren {
  const { route, forecast, period, selectedMs, onSelect } = props
  const { lanes = [], limits = [], queueCount = 0 } = forecast
  const { whole, ofQueues } = useMemo(
    () => ({
      whole: sliceForecast(forecast, period),
      ofQueues: lanes.map((lane) => sliceForecast(laneToForecast(forecast, lane), period)),
    }),
    [forecast, period.fromMs, period.untilMs],
  )
  const lane = (name: string, title: ComponentChildren, of: Forecast, limit?: Limit) =>
    h(Lane, {
      key: name,
      name,
      heading: [h('strong', null, title), h('span', null, limitText(limit))],
      forecast: of,
      limit: (limit?.rate ?? 0) * 60,
      selectedMs,
      onSelect,
    })
  const ofNamespace = limits.find(({ namespace, queue }) => namespace && !queue)
  const restCount = queueCount - lanes.length
  const hasSum = restCount > 0 || lanes.length === 0 || ofNamespace !== undefined
  const items = Object.entries(keys).map(([name, text]) =>
    h('li', null, h('i', { class: name }), text),
  )
  return h(
    'div',
    { class: `timeline ${lanes.length > 2 ? 'many' : ''}` },
    hasSum && lane('all queues', 'All queues', whole, ofNamespace),
    ofQueues.map((one) => {
      const [limit] = one.limits ?? []
      return lane(`queue ${limit?.queue}`, resourceLink(route, 'queues', limit?.queue), one, limit)
    }),
    timeAxis(whole, 8.5),
    h('ul', { class: 'key' }, items),
    restCount > 0 &&
      h(
        'p',
        { class: 'rest' },
        `Choose a queue above to see one of ${plural(restCount, 'quieter queue')}.`,
      ),
  )
}

type Limit = Message<'ForecastLimit'>

function limitText({ rate = 0, basis }: Limit = {}): string {
  if (rate === 0) return 'no known limit'
  const perMinute = `${count(Number((rate * 60).toPrecision(4)))} a minute`
  if (basis === 'FORECAST_BASIS_RATE_LIMIT') return `limit ${perMinute}`
  return `${basis === 'FORECAST_BASIS_MEASURED' ? 'measured' : 'about'} ${perMinute}`
}
