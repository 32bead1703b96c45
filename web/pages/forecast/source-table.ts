// The table that shows where the forecast load comes from. Each row (source) is either a set of
// schedules with the same times, or the stored tasks of a queue.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { type Column, loaded, resourceLink, table } from '#web/controls/controls'
import { count, durationMs, formatSpan } from '#web/text/format'
import { useLive } from '#web/api/live'
import { linkTo, type Route } from '#web/browser/route'
import { displayZone, zoneName } from '#web/text/zone'
import { dayAndTime, type Source } from './forecast-data.ts'
import { isInRow, fetchSchedulesWithTimes } from './members.ts'

const namedMax = 2
const listedMax = 1_000

export function sourceTable(
  sources: readonly Source[],
  route: Route,
  ...more: readonly Column<Source>[]
): ComponentChildren {
  const keyOf = ({ queue, times, timeZone, jitter }: Source): string =>
    [queue, times, timeZone, jitter].join()
  return table(sources, { keyOf, none: 'Nothing is due.' }, [
    { title: 'What', isLong: true, cell: (source) => renderSourceCell(source, route) },
    { title: 'First due', cell: ({ firstTime }) => dayAndTime(firstTime) },
    { title: 'Queue', cell: ({ queue }) => resourceLink(route, 'queues', queue) },
    { title: 'Due', isNumber: true, cell: (source) => count(source.count) },
    ...more,
  ])
}

function renderSourceCell(source: Source, route: Route): ComponentChildren {
  const { times, scheduleIds = [], scheduleCount, queue = '' } = source
  if (times === undefined || times === '') {
    const query = { queue, states: 'PENDING,RETRYING,SNOOZED,SLEEPING,WAITING' }
    return h('a', { href: linkTo(route, { page: 'tasks', query }) }, 'Single tasks')
  }
  const named = scheduleIds.slice(0, namedMax)
  const rest = Number(scheduleCount) - named.length
  return h(
    'div',
    null,
    named.map((id, at) => [at > 0 && ', ', resourceLink(route, 'schedules', id)]),
    rest > 0 && h(More, { source, route, rest }),
    h('div', { class: 'note' }, timesText(source)),
  )
}

interface MoreProps {
  readonly source: Source
  readonly route: Route
  readonly rest: number
}

function More(props: MoreProps): ComponentChildren {
  const [isOpen, setOpen] = useState(false)
  const onToggle = ({ currentTarget }: Event): void =>
    setOpen((currentTarget as HTMLDetailsElement).open)
  const summary = h('summary', null, `and ${count(props.rest)} more`)
  return h('details', { class: 'members', onToggle }, summary, isOpen && h(Members, props))
}

function Members({ source, route }: MoreProps): ComponentChildren {
  const key = JSON.stringify(['members', route.namespace, source.queue, source.times])
  const live = useLive(key, 60_000, (signal) =>
    fetchSchedulesWithTimes(route.namespace, source, signal),
  )
  return loaded(live, (all) => {
    const ids = all.filter((one) => isInRow(one, source)).map(({ scheduleId }) => scheduleId)
    const items = ids
      .slice(0, listedMax)
      .map((id) => h('li', null, resourceLink(route, 'schedules', id)))
    const title =
      ids.length > listedMax ? `The first ${count(listedMax)}` : `All ${count(ids.length)}`
    return [h('p', { class: 'note' }, `${title} with these times:`), h('ul', null, items)]
  })
}

export function timesText({ times = '', timesSummary, timeZone = 'UTC', jitter }: Source): string {
  const isZoned = timeZone !== displayZone() && !/^every [^;]+$/.test(times)
  const zone = isZoned ? ` (${zoneName(timeZone)})` : ''
  const spread = jitter === undefined ? '' : `, jitter ${formatSpan(durationMs(jitter))}`
  return `${timesSummary ?? times}${zone}${spread}`
}
