// A searchable table of the schedules and tasks that fall due in the period that the forecast chart
// shows.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import type { Query } from '#web/api/api'
import { card, type Column, loaded } from '#web/controls/controls'
import { useDebounced, useLive } from '#web/api/live'
import type { Route } from '#web/browser/route'
import { dayAndTime, type Forecast, getForecast, type Source } from './forecast-data.ts'
import { type Period, sortRareFirst, getForecastPeriod } from './forecast-shape.ts'
import { isInRow, type Schedule, fetchSchedules } from './members.ts'
import { sourceTable, timesText } from './source-table.ts'

interface WhatRunsProps {
  readonly route: Route
  readonly forecast: Forecast
  readonly query: Query
  /** The period that the user has zoomed to, or undefined for the whole forecast. */
  readonly zoom: Period | undefined
  readonly action: Column<Source>
}

/** The API returns at most this many rows. */
const listedMax = 100

export function WhatRuns(props: WhatRunsProps): ComponentChildren {
  const { route, forecast, query, zoom, action } = props
  const { namespace } = route
  const [typed, setTyped] = useState('')
  const search = useDebounced(typed).trim().toLowerCase()
  const zoomed = useLive(
    JSON.stringify(['runs', namespace, query, zoom]),
    30_000,
    async (signal) => {
      if (zoom === undefined) return []
      // The API rejects a `peakTime` in the past.
      const fromMs = Math.max(zoom.fromMs, Date.now())
      const peakLength = `${Math.max(1, Math.ceil((zoom.untilMs - fromMs) / 60_000)) * 60}s`
      const focus = { peakTime: new Date(fromMs).toISOString(), peakLength }
      return (await getForecast(namespace, { ...query, ...focus }, signal)).peak?.sources ?? []
    },
  )
  const { value: schedules = [] } = useLive(
    `searched ${namespace} ${search !== ''}`,
    60_000,
    async (signal) => (search === '' ? [] : await fetchSchedules(namespace, '', signal)),
  )
  const live = zoom === undefined ? { value: forecast.sources ?? [], error: undefined } : zoomed
  const note = [
    zoom && `${dayAndTime(zoom.fromMs)} to ${dayAndTime(zoom.untilMs)}`,
    (live.value?.length ?? 0) >= listedMax && 'the 100 largest; zoom in for others',
    'frequent schedules last',
  ]
  const field = h('input', {
    type: 'search',
    placeholder: 'Schedule or queue',
    'aria-label': 'Search what runs',
    onInput: ({ currentTarget }) => setTyped(currentTarget.value),
  })
  return card(
    { title: 'What runs', note: note.filter(Boolean).join(' · '), actions: field },
    loaded(live, (sources) => {
      const found = search === '' ? sources : filterSources(sources, schedules, search)
      if (found.length === 0 && search !== '') return h('p', { class: 'none' }, 'No row matches.')
      return sourceTable(sortRareFirst(found, zoom ?? getForecastPeriod(forecast)), route, action)
    }),
  )
}

/**
 * Returns the rows that match the search. If a row matches through the ids of its schedules, it
 * lists only the matching ids.
 */
function filterSources(
  sources: readonly Source[],
  all: readonly Schedule[],
  search: string,
): Source[] {
  const matches = (text = ''): boolean => text.toLowerCase().includes(search)
  const named = all.filter(({ scheduleId }) => matches(scheduleId))
  return sources.flatMap((source) => {
    const ids = named.filter((one) => isInRow(one, source)).map(({ scheduleId = '' }) => scheduleId)
    if (ids.length > 0) return [{ ...source, scheduleIds: ids }]
    return [source.queue, source.times, timesText(source)].some(matches) ? [source] : []
  })
}
