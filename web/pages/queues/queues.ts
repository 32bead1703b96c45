// The list of queues, with the size, age and cause of each queue's backlog.

import { type ComponentChildren, Fragment, h } from 'preact'
import { apiEvents } from '#web/api/api'
import { page, resourceLink, table, toolbar, relativeTime } from '#web/controls/controls'
import { count } from '#web/text/format'
import { useEvent } from '#web/api/live'
import type { Message } from '#web/messages'
import { pagedCard, searchField, usePages } from '#web/controls/paged'
import { backlogLine, describeBlockReasons } from './backlog.ts'
import { renderLimit, rate, renderQueueState } from './figures.ts'
import { limits, type Queue, queueKind } from './queue-kind.ts'
import { collectionPath } from '#web/resources/kind'
import { withDescription, newButton } from '#web/resources/resource-list'
import { toFormValues } from '#web/resources/setting'
import type { PageProps, Session } from '#web/api/session'
import { countFailedRetries, countOpenLetters } from '../tasks/parts/words.ts'

export function Queues(props: PageProps): ComponentChildren {
  const { route } = props
  const at = collectionPath(queueKind, route.namespace)
  const filter = { view: 'VIEW_FULL', 'filter.queueIdPrefix': route.query['id'] ?? '' }
  const paged = usePages<'ListQueuesResponse', Queue>(route, at, filter, ({ queues }) => queues)
  useEvent(apiEvents, 'changed', paged.reload)
  return page(
    'Queues',
    newButton(queueKind, props, { isMain: true }),
    toolbar(searchField(route, 'id', 'name begins with')),
    pagedCard(paged, (rows) => h('div', { class: 'queue-list' }, queueTable(rows, props))),
  )
}

function queueTable(rows: readonly Queue[], { route, session }: PageProps): ComponentChildren {
  const name = (row: Queue) =>
    withDescription(resourceLink(route, 'queues', row.queueId), row.description)
  return table(rows, { keyOf: ({ queueId }) => queueId, none: 'No matching queues.' }, [
    { title: 'Queue', isLong: true, cell: name },
    { title: 'State', cell: renderQueueState },
    { title: 'Pending', isNumber: true, cell: createCountCell((stats) => stats.pendingCount) },
    { title: 'Ready', isNumber: true, cell: renderBacklog },
    { title: 'Oldest ready', isLong: true, cell: renderOldestReady },
    { title: 'In flight', isNumber: true, cell: createCountCell((stats) => stats.inFlightCount) },
    {
      title: 'Retrying',
      isNumber: true,
      cell: createCountCell(countFailedRetries, 'warn'),
    },
    ...(rows.some(({ stats }) => stats?.snoozedCount)
      ? [{ title: 'Snoozed', isNumber: true, cell: createCountCell((stats) => stats.snoozedCount) }]
      : []),
    {
      title: 'Dead letters',
      isNumber: true,
      cell: (queue) => {
        const tone = countOpenLetters(queue.stats) > 0 ? 'bad' : ''
        return createCountCell((stats) => stats.deadLetterCount, tone)(queue)
      },
    },
    { title: 'Starts/s', isNumber: true, cell: ({ stats }) => stats && rate(stats.dispatchRate) },
    { title: 'Limits', isNumber: true, cell: (row) => renderLimits(row, session) },
  ])
}

/**
 * Returns a cell renderer for a count. Zeros are dimmed so that other numbers stand out, and an
 * unknown count is shown as "?".
 */
function createCountCell(of: (stats: Message<'QueueStats'>) => string | undefined, tone = '') {
  return ({ stats }: Queue): ComponentChildren => {
    if (stats === undefined) return '?'
    const amount = Number(of(stats) ?? 0)
    return h('span', { class: `figure ${amount === 0 ? 'zero' : tone}` }, count(amount))
  }
}

const listedLimits = [
  [limits.rate, '/s'],
  [limits.concurrency, ' at a time'],
  [limits.keyRate, '/s per key'],
  [limits.keyConcurrency, ' at a time per key'],
  [limits.tasks, ' tasks'],
] as const

/** Lists the limits that are set. If none is, it offers the rate, which then reads "no limit". */
function renderLimits(queue: Queue, session: Session): ComponentChildren {
  const set = listedLimits.filter(([setting]) => toFormValues([setting], queue)[setting.name])
  // A limit looks like a plain value only if it is directly in its cell, so it gets no wrapper.
  return (set.length > 0 ? set : listedLimits.slice(0, 1)).map(([setting, unit], at) =>
    h(
      Fragment,
      { key: setting.name },
      at > 0 && h('br', {}),
      renderLimit(queue, setting, session, unit),
    ),
  )
}

function renderBacklog(queue: Queue): ComponentChildren {
  const ready = createCountCell((stats) => stats.readyCount)(queue)
  return h('span', { class: 'backlog' }, backlogLine(queue), ready)
}

function renderOldestReady(queue: Queue): ComponentChildren {
  const time = queue.stats?.oldestReadyTime
  return time === undefined
    ? null
    : withDescription(relativeTime(time), describeBlockReasons(queue))
}
