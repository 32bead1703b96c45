// The coming week's schedule runs by day and hour. A click on an hour lists what runs in it.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { card, loaded, sideBySide } from '#web/controls/controls'
import { buildChartColumns, getForecast } from '../forecast/forecast-data.ts'
import { computeHeat, sortRareFirst } from '../forecast/forecast-shape.ts'
import { sourceTable } from '../forecast/source-table.ts'
import { quarterMinutes, sumIntoHours, type WeekHour } from './week-hours.ts'
import { shortCount } from '#web/text/format'
import { useLive } from '#web/api/live'
import type { Route } from '#web/browser/route'
import { plural } from '#web/text/wording'
import { clockTime, zoneName } from '#web/text/zone'

const everyMs = 30_000
const week = { horizon: '7d', step: `${quarterMinutes}m` }
const hours = Array.from({ length: 24 }, (_, hour) => String(hour).padStart(2, '0'))

export function WeekCalendar({ route }: { readonly route: Route }): ComponentChildren {
  const { namespace } = route
  const [chosenMs, choose] = useState<number>()
  const live = useLive(`week ${namespace}`, everyMs, (signal) =>
    getForecast(namespace, week, signal),
  )
  return loaded(live, (forecast) => {
    const steps = sumIntoHours(buildChartColumns(forecast, Infinity))
    const ahead = steps.filter(({ runCount }) => runCount > 0)
    const shown = ahead.find(({ atMs }) => atMs === chosenMs) ?? ahead[0]
    const note = forecast.lowerBound === true ? 'still counting' : zoneName()
    return sideBySide(
      card({ title: 'Runs per hour', note }, grid(steps, shown, choose)),
      shown && h(Hour, { route, hour: shown }),
    )
  })
}

/** Renders the heat map. The grid is filled by column: first the hour labels, then each day. */
function grid(
  steps: readonly WeekHour[],
  shown: WeekHour | undefined,
  choose: (atMs: number) => void,
) {
  const most = Math.max(...steps.map(({ runCount }) => runCount))
  // Ignore the first and the last hour for the minimum, because the week has only a part of them.
  const least = Math.min(...steps.slice(1, -1).map(({ runCount }) => runCount))
  const cell = (step: WeekHour | undefined): ComponentChildren => {
    if (step === undefined) return h('span', null)
    if (step.runCount === 0) return h('span', { class: 'idle' })
    const heat = 6 + 36 * computeHeat(step.runCount, least, most)
    const runs = plural(step.runCount, 'run')
    const button = {
      type: 'button',
      style: { '--heat': `${heat}%` },
      'aria-label': `${step.day} ${clockTime(step.atMs)}: ${runs}`,
      'aria-pressed': step === shown,
      onClick: () => choose(step.atMs),
    } as const
    return h('button', button, shortCount(step.runCount))
  }
  // The week ends on today's weekday, which therefore has two columns.
  const days = [...Map.groupBy(steps, ({ day }) => day)]
  return h(
    'div',
    { class: 'week' },
    ['', ...hours].map((hour) => h('span', { class: 'hour' }, hour)),
    days.map(([day, ofDay]) => [
      h('span', { title: day }, day.slice(0, 3)),
      hours.map((hour) => cell(ofDay.find((one) => one.hour === hour))),
    ]),
  )
}

function Hour({
  route,
  hour: { day, atMs, minutes },
}: {
  readonly route: Route
  readonly hour: WeekHour
}): ComponentChildren {
  const query = { ...week, peakTime: new Date(atMs).toISOString(), peakLength: `${minutes}m` }
  const live = useLive(`hour ${route.namespace} ${atMs}`, everyMs, (signal) =>
    getForecast(route.namespace, query, signal),
  )
  return card(
    `The hour from ${day} ${clockTime(atMs)}`,
    loaded(live, ({ peak: { sources = [] } = {} }) => {
      const runs = sources.filter(({ times }) => times)
      return sourceTable(
        sortRareFirst(runs, { fromMs: atMs, untilMs: atMs + minutes * 60_000 }),
        route,
      )
    }),
  )
}
