// The forecast page. It shows the tasks that fall due in the next hours or days and when they will
// start late, and lets the user preview changes to schedules.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { get, path, type Query } from '#web/api/api'
import {
  callout,
  card,
  type Column,
  commandLine,
  details,
  empty,
  loaded,
  mainAndAside,
  page,
  tabs,
  relativeTime,
} from '#web/controls/controls'
import {
  dayAndTime,
  dueText,
  type Forecast,
  getForecast,
  type LatePeriod,
  lateText,
  scopeText,
  type Source,
  total,
} from './forecast-data.ts'
import { type Period, getForecastPeriod, computeZoomPeriod } from './forecast-shape.ts'
import { Lanes } from './lanes.ts'
import { sourceTable } from './source-table.ts'
import { WhatIf } from './what-if.ts'
import { WhatRuns } from './what-runs.ts'
import { formatRate } from '#web/text/format'
import { useLive } from '#web/api/live'
import type { Message } from '#web/messages'
import { go, linkTo, type Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { capitalized, plural } from '#web/text/wording'

const horizons = { '6h': '6 hours', '24h': '24 hours', '3d': '3 days', '7d': '7 days' } as const
const everyMs = 10_000
const maxLanes = '6'
const zoomFactor = 4

export function ForecastPage({ route, session }: PageProps): ComponentChildren {
  const { namespace } = route
  const horizon = Object.keys(horizons).find((one) => one === route.query['horizon']) ?? '24h'
  const query = { horizon, queue: route.query['queue'] ?? '' }
  const key = JSON.stringify(['forecast', namespace, query])
  const live = useLive(key, everyMs, (signal) =>
    getForecast(namespace, { ...query, maxLanes }, signal),
  )
  const [tried, setTried] = useState<Source>()
  const views = Object.entries(horizons).map(([name, label]) => {
    const href = linkTo(route, { query: { ...route.query, horizon: name } })
    return { label, href, isCurrent: name === horizon }
  })
  const mayApply = session.mayCall('ScheduleService/UpdateSchedule', namespace)
  const close = (): void => setTried(undefined)
  return page(
    { title: 'Forecast', lead: 'What falls due, and whether it can start on time.' },
    h(QueueChoice, { route }),
    tabs('How far ahead', views),
    loaded(live, (forecast) => [
      h(Outlook, { key, route, forecast, query, onTry: setTried }),
      tried &&
        h(WhatIf, {
          namespace,
          source: tried,
          forecast,
          query,
          mayApply,
          close,
          after: live.reload,
        }),
    ]),
    commandLine(schedctl('forecast', [], { namespace, ...query })),
  )
}

function QueueChoice({ route }: { readonly route: Route }): ComponentChildren {
  const at = path`/v1/namespaces/${route.namespace}/queues`
  const { value } = useLive(`names ${at}`, 60_000, (signal) =>
    get<'ListQueuesResponse'>(at, { pageSize: '1000' }, signal),
  )
  const chosen = route.query['queue'] ?? ''
  const names = new Set(['', chosen, ...(value?.queues ?? []).map(({ queueId = '' }) => queueId)])
  const onChange = ({ currentTarget }: Event): void =>
    go(route, { query: { ...route.query, queue: (currentTarget as HTMLSelectElement).value } })
  const options = [...names]
    .sort()
    .map((name) => h('option', { key: name, value: name }, name || 'All queues'))
  return h('select', { 'aria-label': 'Queue', value: chosen, onChange }, options)
}

interface OutlookProps {
  readonly route: Route
  readonly forecast: Forecast
  readonly query: Query
  readonly onTry: (source: Source) => void
}

function Outlook(props: OutlookProps): ComponentChildren {
  const { route, forecast, query, onTry } = props
  const { peak } = forecast
  const [chosenMs, onSelect] = useState<number>()
  const [wanted, setZoom] = useState<Zoom>()
  const whole = getForecastPeriod(forecast)
  // Drop the selection once its minute has passed, because the API rejects times in the past.
  const isAhead = chosenMs !== undefined && chosenMs >= whole.fromMs
  const selectedMs = isAhead ? chosenMs : Date.parse(peak?.startTime ?? '')
  const whatIf: Column<Source> = {
    title: 'Try',
    isActions: true,
    cell: (source) => {
      const name = `What if … ${source.scheduleIds?.[0]}`
      const look = { type: 'button', 'aria-label': name, onClick: () => onTry(source) } as const
      return source.times ? h('button', look, 'What if …') : null
    },
  }
  const create = h('a', { href: linkTo(route, { page: 'schedules' }) }, 'Go to the schedules')
  if (peak === undefined) {
    const hasBacklog = forecast.latePeriods !== undefined || total(forecast.waitingCounts) > 0
    const nothing = hasBacklog
      ? empty('Nothing more falls due', 'The tasks that are due already are still waiting.')
      : empty('Nothing is due', 'Tasks and schedule runs of this period appear here.', create)
    return [renderLatenessBanner(props), h('div', { class: 'card' }, nothing), limitsCard(forecast)]
  }
  const zoom = wanted && computeZoomPeriod(whole, wanted.atMs, wanted.lengthMs)
  const period = zoom ?? whole
  const actions = zoomButtons({ whole, period, selectedMs }, setZoom)
  return [
    renderLatenessBanner(props),
    card(
      { title: 'Due per minute', note: dueText(forecast), actions },
      h(Lanes, { route, forecast, period, selectedMs, onSelect }),
    ),
    mainAndAside(
      [
        h(Minute, { ...props, chosenMs: isAhead ? chosenMs : undefined, whatIf }),
        h(WhatRuns, { route, forecast, query, zoom, action: whatIf }),
      ],
      limitsCard(forecast),
    ),
  ]
}

interface Zoom {
  readonly atMs: number
  readonly lengthMs: number
}

/** Renders the buttons that zoom in and out around the selected minute. */
function zoomButtons(
  shown: { readonly whole: Period; readonly period: Period; readonly selectedMs: number },
  setZoom: (zoom: Zoom | undefined) => void,
): ComponentChildren {
  const { whole, period, selectedMs: atMs } = shown
  const lengthOf = ({ fromMs, untilMs }: Period): number => untilMs - fromMs
  const button = (name: string, factor: number): ComponentChildren => {
    const lengthMs = lengthOf(computeZoomPeriod(whole, atMs, lengthOf(period) * factor))
    // Snap to the whole period when close to it. Because of rounding, zooming out might otherwise
    // stop just short.
    const onClick = (): void =>
      setZoom(lengthMs > lengthOf(whole) / 2 ? undefined : { atMs, lengthMs })
    const isAtEnd = lengthMs === lengthOf(period)
    return h('button', { type: 'button', 'aria-disabled': isAtEnd, onClick }, name)
  }
  return [button('Zoom in', 1 / zoomFactor), button('Zoom out', zoomFactor)]
}

/**
 * Renders the banner that says whether tasks will be late. All late periods share one banner, so
 * that the chart stays in view.
 */
function renderLatenessBanner(props: OutlookProps): ComponentChildren {
  const { latePeriods: [worst, ...rest] = [], lowerBound, peak } = props.forecast
  if (worst === undefined) {
    if (lowerBound === true)
      return callout('busy', 'Still counting. More may be due than is shown.')
    return peak && callout('good', 'No known limit makes anything late.')
  }
  const line = (period: LatePeriod): ComponentChildren =>
    h(
      'div',
      { class: 'late-period' },
      h('span', null, lateText(period)),
      renderRemedyButton(props, period),
    )
  const more = h('summary', null, `And ${plural(rest.length, 'more late period')}`)
  return callout('warn', [line(worst), rest.length > 0 && h('details', null, more, rest.map(line))])
}

/**
 * Renders a button that opens the what-if dialog for the schedules that contribute most to a late
 * period. If there are no such schedules, or the cause is a pause, it links to the queue.
 */
function renderRemedyButton({ route, forecast, query, onTry }: OutlookProps, period: LatePeriod) {
  const { queue = '', cause, peakTime = '' } = period
  const largest = (sources: readonly Source[] = []): Source | undefined =>
    sources.find((source) => source.times && [source.queue, ''].includes(queue))
  const fallback = cause === 'FORECAST_BASIS_PAUSED' ? undefined : largest(forecast.sources)
  if (fallback === undefined) {
    const href = linkTo(route, { page: 'queues', id: queue })
    return queue && h('a', { class: 'button', href }, 'Open queue')
  }
  const onClick = (): void =>
    void getForecast(route.namespace, { ...query, peakTime }).then(
      ({ peak }) => onTry(largest(peak?.sources) ?? fallback),
      // The request fails if the peak's minute has already passed.
      () => onTry(fallback),
    )
  return h('button', { type: 'button', onClick }, 'What if …')
}

/**
 * Lists what is due in the minute that the user selected. By default it shows the minute with the
 * worst delay, or else the busiest minute.
 */
function Minute(
  props: OutlookProps & { readonly chosenMs: number | undefined; readonly whatIf: Column<Source> },
): ComponentChildren {
  const { route, forecast, chosenMs, whatIf } = props
  const query = { ...props.query, peakTime: new Date(chosenMs ?? 0).toISOString() }
  const chosen = useLive(JSON.stringify([route.namespace, query]), everyMs, async (signal) =>
    chosenMs === undefined ? undefined : await getForecast(route.namespace, query, signal),
  )
  const live = chosenMs === undefined ? { value: forecast, error: undefined } : chosen
  const { worstDelay, startTime } = forecast.peak ?? {}
  const name = worstDelay === true ? 'The worst delay' : 'The peak'
  const title =
    chosenMs === undefined ? `${name}, ${dayAndTime(startTime)}` : `Due ${dayAndTime(chosenMs)}`
  return card(
    { title, note: 'Choose another minute in the chart.' },
    loaded(live, ({ peak }) => sourceTable(peak?.sources ?? [], route, whatIf)),
  )
}

function limitsCard({ limits = [], notes = [] }: Forecast): ComponentChildren {
  return card(
    'What can be delivered',
    details(limits.map((limit) => [capitalized(scopeText(limit)), rateText(limit)])),
    h(
      'ul',
      { class: 'caveats note' },
      notes.map((note) => h('li', null, note)),
    ),
  )
}

function rateText({ rate, basis, measureTime, host }: Message<'ForecastLimit'>): ComponentChildren {
  const perSecond = `${formatRate(rate)} a second`
  if (host) return `about ${perSecond}, by the connections to ${host}`
  if (basis === 'FORECAST_BASIS_RATE_LIMIT') return `${perSecond}, by its rate limit`
  if (basis === 'FORECAST_BASIS_CONCURRENCY_LIMIT')
    return `about ${perSecond}, by its concurrency limit`
  if (basis === 'FORECAST_BASIS_MEASURED')
    return [`${perSecond}, measured `, relativeTime(measureTime)]
  return 'Not measured yet'
}
