// The schedule list, with the next run and the outcome of the last one.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { path } from '../api.ts'
import { page, pill, resourceLink, table, when } from '../controls.ts'
import { count, specText, word } from '../format.ts'
import type { Message } from '../messages.ts'
import { pagedCard, searchField, usePages } from '../paged.ts'
import type { Route } from '../route.ts'
import type { PageProps } from '../session.ts'
import { NewSchedule } from './new-schedule.ts'

type Schedule = Message<'Schedule'>

const idOf = ({ scheduleId = '' }: Schedule): string => scheduleId

export function Schedules({ route, session }: PageProps): ComponentChildren {
  const [isNew, setNew] = useState(false)
  const { namespace, query } = route
  const at = path`/v1/namespaces/${namespace}/schedules`
  const filter = { 'filter.scheduleIdPrefix': query['id'] ?? '' }
  const paged = usePages<'ListSchedulesResponse', Schedule>(
    route,
    at,
    filter,
    ({ schedules }) => schedules,
  )
  const add = session.may('EDITOR', namespace)
    ? h('button', { class: 'main', onClick: () => setNew(true) }, 'New schedule')
    : null
  const search = searchField(route, 'id', 'id begins with')
  return page(
    'Schedules',
    h('span', { class: 'actions' }, search, add),
    pagedCard(paged, (rows) => scheduleTable(rows, route)),
    isNew ? h(NewSchedule, { route, close: () => setNew(false) }) : null,
  )
}

function scheduleTable(rows: readonly Schedule[], route: Route): ComponentChildren {
  return table(rows, { keyOf: idOf, none: 'No schedules.' }, [
    { title: 'Schedule', isLong: true, cell: (row) => resourceLink(route, 'schedules', idOf(row)) },
    { title: 'State', cell: ({ state }) => pill(word(state, 'SCHEDULE_STATE')) },
    { title: 'When', isLong: true, cell: ({ spec }) => specText(spec) },
    { title: 'Next run', cell: ({ nextRunTime }) => when(nextRunTime) },
    { title: 'Last run', cell: (row) => pill(word(row.lastTaskState, 'TASK_STATE')) },
    { title: 'Runs', isNumber: true, cell: ({ stats }) => count(stats?.runCount) },
    { title: 'Failed', isNumber: true, cell: ({ stats }) => count(stats?.failedCount) },
  ])
}
