// The workers page: the processes that are connected and pull tasks.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '../api.ts'
import {
  callout,
  empty,
  meter,
  page,
  pill,
  resourceLink,
  table,
  toolbar,
  relativeTime,
} from '../controls.ts'
import { count } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message } from '../messages.ts'
import { pagedCard, searchField, usePages } from '../paged.ts'
import type { Route } from '../route.ts'
import type { PageProps } from '../session.ts'
import { noteLine } from '../tasks/cells.ts'
import { pairLines } from '../form-input.ts'
import { plural } from '../wording.ts'

type Worker = Message<'Worker'>

export function Workers({ route }: PageProps): ComponentChildren {
  const { queue: queues = '', labels: labelSelector = '' } = route.query
  const at = path`/v1/namespaces/${route.namespace}/workers`
  const query = { queues, labelSelector }
  const paged = usePages<'ListWorkersResponse', Worker>(route, at, query, ({ workers }) => workers)
  const none =
    queues + labelSelector === ''
      ? empty(
          'No worker is connected',
          'A worker is your own process that pulls tasks from a queue. Webhooks need none.',
        )
      : empty('No matching workers')
  const queueLinks = (worker: Worker): ComponentChildren =>
    worker.queues?.map((id, i) => [i > 0 && ', ', resourceLink(route, 'queues', id)])
  return page(
    { title: 'Workers', lead: 'The processes that pull tasks, and how busy they are.' },
    null,
    h(UnservedQueues, { route }),
    toolbar(searchField(route, 'queue', 'Queue'), searchField(route, 'labels', 'Labels: zone=a')),
    pagedCard(paged, (rows) =>
      table(rows, { keyOf: (row) => `${row.workerId} ${row.address}`, none }, [
        { title: 'Worker', isLong: true, cell: renderName },
        { title: 'State', cell: renderState },
        { title: 'In flight', cell: renderLoad },
        { title: 'Queues', isLong: true, cell: queueLinks },
        { title: 'Handlers', isLong: true, cell: ({ handlers }) => handlers?.join(', ') || 'any' },
        {
          title: 'Connected',
          cell: ({ connectTime, nodeId }) => [
            relativeTime(connectTime),
            noteLine(`to node ${nodeId}`),
          ],
        },
        { title: 'Last heard', cell: ({ lastSeenTime }) => relativeTime(lastSeenTime) },
      ]),
    ),
  )
}

const unservedMax = 5

/**
 * Warns about queues whose due tasks are waiting for a worker while no connected worker serves
 * them.
 */
function UnservedQueues({ route }: { readonly route: Route }): ComponentChildren {
  const at = path`/v1/namespaces/${route.namespace}`
  const { value = [] } = useLive(`unserved ${at}`, 10_000, async (signal) => {
    const query = { pageSize: '1000' }
    const [{ queues = [] }, { workers = [], nextPageToken }] = await Promise.all([
      get<'ListQueuesResponse'>(`${at}/queues`, { ...query, view: 'VIEW_FULL' }, signal),
      get<'ListWorkersResponse'>(`${at}/workers`, query, signal),
    ])
    const served = new Set(workers.flatMap((worker) => worker.queues ?? []))
    const waiting = queues.filter(({ stats }) =>
      stats?.blockedBy?.includes('BLOCK_REASON_NO_WORKER'),
    )
    return nextPageToken === undefined
      ? waiting.filter(({ queueId = '' }) => !served.has(queueId))
      : []
  })
  return value
    .slice(0, unservedMax)
    .map(({ queueId, stats }) =>
      callout('warn', [
        'No worker is connected for queue ',
        resourceLink(route, 'queues', queueId),
        `, which has ${plural(stats?.readyCount, 'due task')}.`,
      ]),
    )
}

function renderName({ workerId, address, clientVersion, labels }: Worker): ComponentChildren {
  const note = [address, clientVersion, ...pairLines(labels)].filter(Boolean).join(', ')
  return [workerId, noteLine(note)]
}

function renderState({ draining, inFlightCount = 0, capacity = 0 }: Worker): ComponentChildren {
  if (draining === true) return pill('draining')
  if (inFlightCount === 0) return pill('idle')
  return capacity > 0 && inFlightCount >= capacity ? pill('full', 'warn') : pill('working', 'busy')
}

function renderLoad({ workerId, inFlightCount = 0, capacity }: Worker): ComponentChildren {
  if (capacity === undefined) return count(inFlightCount)
  const text = `${count(inFlightCount)} of ${count(capacity)}`
  return [h('div', null, text), meter(inFlightCount, capacity, `Load of ${workerId}`)]
}
