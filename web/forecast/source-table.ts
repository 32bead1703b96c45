// The table of what makes the load: groups of schedules with the same times, and stored tasks.

import { type ComponentChildren, h } from 'preact'
import { type Column, resourceLink, table } from '../controls.ts'
import { count, durationMs, span } from '../format.ts'
import { linkTo, type Route } from '../route.ts'
import { displayZone, zoneName } from '../zone.ts'
import { dayAndTime, type Source } from './forecast-data.ts'

const namedMax = 2

export function sourceTable(
  sources: readonly Source[],
  route: Route,
  ...more: readonly Column<Source>[]
): ComponentChildren {
  const keyOf = ({ queue, times, timeZone, jitter }: Source): string =>
    [queue, times, timeZone, jitter].join()
  return table(sources, { keyOf, none: 'Nothing is due.' }, [
    { title: 'What', isLong: true, cell: (source) => whatOf(source, route) },
    { title: 'First due', cell: ({ firstTime }) => dayAndTime(firstTime) },
    { title: 'Queue', cell: ({ queue }) => resourceLink(route, 'queues', queue) },
    { title: 'Due', isNumber: true, cell: (source) => count(source.count) },
    ...more,
  ])
}

function whatOf(source: Source, route: Route): ComponentChildren {
  const { times, scheduleIds = [], scheduleCount, queue = '' } = source
  if (times === undefined || times === '') {
    const query = { queue, states: 'PENDING,RETRYING' }
    return h('a', { href: linkTo(route, { page: 'tasks', query }) }, 'Single tasks')
  }
  const named = scheduleIds.slice(0, namedMax)
  const rest = Number(scheduleCount) - named.length
  return h(
    'div',
    null,
    named.map((id, at) => [at > 0 && ', ', resourceLink(route, 'schedules', id)]),
    rest > 0 && ` and ${count(rest)} more`,
    h('div', { class: 'note' }, timesText(source)),
  )
}

export function timesText({ times = '', timesSummary, timeZone = 'UTC', jitter }: Source): string {
  const isZoned = timeZone !== displayZone() && !/^every [^;]+$/.test(times)
  const zone = isZoned ? ` (${zoneName(timeZone)})` : ''
  const spread = jitter === undefined ? '' : `, jitter ${span(durationMs(jitter))}`
  return `${timesSummary ?? times}${zone}${spread}`
}
