// The dashboard's start page, with a namespace's problems, key figures and upcoming work.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '#web/api/api'
import { ActivityCharts } from '../cluster/activity.ts'
import {
  card,
  empty,
  loaded,
  mainAndAside,
  page,
  resourceLink,
  table,
  relativeTime,
} from '#web/controls/controls'
import { useLive } from '#web/api/live'
import type { Message } from '#web/messages'
import { OperationProgress } from '../operations/progress.ts'
import { Figures } from './figures.ts'
import { useQueueStats } from './queue-stats.ts'
import { Summary } from './summary.ts'
import { linkTo, type Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import { clockTime, formatDay } from '#web/text/zone'
import { FirstSteps } from './first-steps.ts'
import { Tonight } from './tonight.ts'

export function Overview({ route, session }: PageProps): ComponentChildren {
  const { namespace } = route
  const queues = useQueueStats(namespace)
  return page(
    'Overview',
    null,
    h(Summary, { route, session }),
    h(FirstSteps, { route, session }),
    h(OperationProgress, { route, session, onProgress: () => {} }),
    h(Figures, { route, queues }),
    mainAndAside(
      [h(Tonight, { route }), h(ActivityCharts, { key: namespace, namespace })],
      h(NextRuns, { route }),
    ),
  )
}

function NextRuns({ route }: { readonly route: Route }): ComponentChildren {
  const at = path`/v1/namespaces/${route.namespace}/schedules`
  const live = useLive(`next runs ${at}`, 10_000, async (signal) => {
    const query = {
      orderBy: 'next_run_time',
      pageSize: '7',
      'filter.states': 'SCHEDULE_STATE_ACTIVE',
    }
    return (await get<'ListSchedulesResponse'>(at, query, signal)).schedules ?? []
  })
  const all = h('a', { href: linkTo(route, { page: 'schedules' }) }, 'All schedules')
  const none = empty('No schedule is active', 'A schedule creates a task at each of its times.')
  const list = (rows: readonly Message<'Schedule'>[]): ComponentChildren =>
    table(rows, { keyOf: (row) => row.scheduleId, none }, [
      {
        title: 'Schedule',
        isLong: true,
        cell: (row) => resourceLink(route, 'schedules', row.scheduleId),
      },
      {
        title: 'Next run',
        isNumber: true,
        cell: ({ nextRunTime: time }) => [
          relativeTime(time),
          time && h('div', { class: 'note' }, `${formatDay(time)}, ${clockTime(time)}`),
        ],
      },
    ])
  return card({ title: 'Next runs', actions: all }, loaded(live, list))
}
