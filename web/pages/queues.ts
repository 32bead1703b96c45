// The list of queues, with the size, age and cause of each queue's backlog.

import { type ComponentChildren, h } from 'preact'
import { apiEvents } from '../api.ts'
import { page, resourceLink, table, toolbar, when } from '../controls.ts'
import { count } from '../format.ts'
import { useEvent } from '../live.ts'
import type { Message } from '../messages.ts'
import { pagedCard, searchField, usePages } from '../paged.ts'
import { backlogLine, heldBack } from '../queues/backlog.ts'
import { limitOf, rate, stateOf } from '../queues/figures.ts'
import { limits, type Queue, queueKind } from '../queues/queue-kind.ts'
import { collectionPath } from '../resources/kind.ts'
import { described, newButton } from '../resources/resource-list.ts'
import type { PageProps } from '../session.ts'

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
    described(resourceLink(route, 'queues', row.queueId), row.description)
  return table(rows, { keyOf: ({ queueId }) => queueId, none: 'No matching queues.' }, [
    { title: 'Queue', isLong: true, cell: name },
    { title: 'State', cell: stateOf },
    { title: 'Pending', isNumber: true, cell: numberOf((stats) => stats.pendingCount) },
    { title: 'Due', isNumber: true, cell: backlogOf },
    { title: 'Oldest due', isLong: true, cell: oldestOf },
    { title: 'In flight', isNumber: true, cell: numberOf((stats) => stats.inFlightCount) },
    { title: 'Retrying', isNumber: true, cell: numberOf((stats) => stats.retryingCount, 'warn') },
    {
      title: 'Dead letters',
      isNumber: true,
      cell: numberOf((stats) => stats.deadLetterCount, 'bad'),
    },
    { title: 'Starts/s', isNumber: true, cell: ({ stats }) => stats && rate(stats.dispatchRate) },
    { title: 'Limit', isNumber: true, cell: (row) => limitOf(row, limits.rate, session, '/s') },
  ])
}

/**
 * Returns a cell renderer for a count. Zeros are dimmed so that other numbers stand out, and an
 * unknown count is shown as "?".
 */
function numberOf(of: (stats: Message<'QueueStats'>) => string | undefined, tone = '') {
  return ({ stats }: Queue): ComponentChildren => {
    if (stats === undefined) return '?'
    const amount = Number(of(stats) ?? 0)
    return h('span', { class: `figure ${amount === 0 ? 'zero' : tone}` }, count(amount))
  }
}

function backlogOf(queue: Queue): ComponentChildren {
  const due = numberOf((stats) => stats.readyCount)(queue)
  return h('span', { class: 'backlog' }, backlogLine(queue), due)
}

function oldestOf(queue: Queue): ComponentChildren {
  const time = queue.stats?.oldestReadyTime
  return time === undefined ? null : described(when(time), heldBack(queue))
}
