// The workers page: the processes that are connected and pull tasks.

import { type ComponentChildren, h } from 'preact'
import { path } from '../api.ts'
import { empty, meter, page, pill, resourceLink, table, toolbar, when } from '../controls.ts'
import { count } from '../format.ts'
import type { Message } from '../messages.ts'
import { pagedCard, searchField, usePages } from '../paged.ts'
import type { PageProps } from '../session.ts'
import { noteLine } from '../tasks/cells.ts'
import { pairLines } from '../tasks/input.ts'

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
    toolbar(searchField(route, 'queue', 'Queue'), searchField(route, 'labels', 'Labels: zone=a')),
    pagedCard(paged, (rows) =>
      table(rows, { keyOf: (row) => `${row.workerId} ${row.address}`, none }, [
        { title: 'Worker', isLong: true, cell: nameOf },
        { title: 'State', cell: stateOf },
        { title: 'In flight', cell: loadOf },
        { title: 'Queues', isLong: true, cell: queueLinks },
        { title: 'Handlers', isLong: true, cell: ({ handlers }) => handlers?.join(', ') || 'any' },
        {
          title: 'Connected',
          cell: ({ connectTime, nodeId }) => [when(connectTime), noteLine(`to node ${nodeId}`)],
        },
        { title: 'Last heard', cell: ({ lastSeenTime }) => when(lastSeenTime) },
      ]),
    ),
  )
}

function nameOf({ workerId, address, clientVersion, labels }: Worker): ComponentChildren {
  const note = [address, clientVersion, ...pairLines(labels)].filter(Boolean).join(', ')
  return [workerId, noteLine(note)]
}

function stateOf({ draining, inFlightCount = 0, capacity = 0 }: Worker): ComponentChildren {
  if (draining === true) return pill('draining')
  if (inFlightCount === 0) return pill('idle')
  return capacity > 0 && inFlightCount >= capacity ? pill('full', 'warn') : pill('working', 'busy')
}

function loadOf({ workerId, inFlightCount = 0, capacity }: Worker): ComponentChildren {
  if (capacity === undefined) return count(inFlightCount)
  const text = `${count(inFlightCount)} of ${count(capacity)}`
  return [h('div', null, text), meter(inFlightCount, capacity, `Load of ${workerId}`)]
}
