// The workers page: the processes that are connected and pull tasks.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '#web/api/api'
import {
  breakable,
  callout,
  empty,
  loaded,
  longText,
  meter,
  page,
  pill,
  resourceLink,
  table,
  toolbar,
  relativeTime,
} from '#web/controls/controls'
import { count } from '#web/text/format'
import { useLive } from '#web/api/live'
import { searchField } from '#web/controls/paged'
import { listAll } from '#web/resources/resource-list'
import type { Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import { noteLine } from '../tasks/parts/cells.ts'
import { pairLines } from '#web/controls/form-input'
import { plural } from '#web/text/wording'
import {
  collectFromPools,
  groupIntoProcesses,
  type Worker,
  type WorkerProcess,
} from './processes.ts'
import { WaitingDeploys } from './waiting-deploys.ts'

export function Workers({ route }: PageProps): ComponentChildren {
  const { queue = '', labels: labelSelector = '' } = route.query
  const at = path`/v1/namespaces/${route.namespace}/workers`
  // The server's pages and its filter by queue would both separate the pools of a process.
  const live = useLive(`processes ${at} ${labelSelector}`, 3_000, async () =>
    groupIntoProcesses(await listAll<Worker>(at, 'workers', { labelSelector })),
  )
  const isWanted = (row: WorkerProcess): boolean =>
    queue === '' || collectFromPools(row, 'queues').includes(queue)
  const none =
    queue + labelSelector === ''
      ? empty(
          'No worker is connected',
          'A worker is your own process that pulls tasks from a queue. Webhooks need none.',
        )
      : empty('No matching workers')
  const queueLinks = (row: WorkerProcess): ComponentChildren =>
    collectFromPools(row, 'queues').map((id, i) => [
      i > 0 && ', ',
      resourceLink(route, 'queues', id),
    ])
  return page(
    { title: 'Workers', lead: 'The processes that pull tasks, and how busy they are.' },
    null,
    h(WaitingDeploys, { route }),
    h(UnservedQueues, { route }),
    toolbar(searchField(route, 'queue', 'Queue'), searchField(route, 'labels', 'Labels: zone=a')),
    loaded(live, (processes) => {
      const list = table(processes.filter(isWanted), { keyOf: ({ key }) => key, none }, [
        { title: 'Worker', isLong: true, cell: renderName },
        { title: 'Version', isLong: true, cell: renderVersion },
        { title: 'State', cell: renderState },
        { title: 'In flight', isLong: true, cell: renderLoad },
        {
          title: 'Queues and handlers',
          isLong: true,
          cell: (row) => [queueLinks(row), noteLine(renderHandlers(row))],
        },
        { title: 'Connected', cell: renderConnection },
      ])
      return h('div', { class: 'card' }, list)
    }),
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
        `, which has ${plural(stats?.readyCount, 'ready task')}.`,
      ]),
    )
}

function renderName({ id, host, labels, pools }: WorkerProcess): ComponentChildren {
  const note = [host, pools[0]?.clientVersion, ...pairLines(labels)].filter(Boolean).join(', ')
  return [id, noteLine(note)]
}

function renderVersion({ application, version, revision }: WorkerProcess): ComponentChildren {
  const name = `${application} ${version}`.trim()
  return [name || '–', revision && noteLine('revision ', breakable(revision))]
}

const isFull = ({ inFlightCount = 0, capacity = 0 }: Worker): boolean =>
  capacity > 0 && inFlightCount >= capacity

function renderState({ pools }: WorkerProcess): ComponentChildren {
  if (pools.every(({ draining }) => draining)) return pill('draining')
  if (pools.every(({ inFlightCount }) => !inFlightCount)) return pill('idle')
  if (pools.every(isFull)) return pill('full', 'warn')
  // Tasks wait for a full pool, however many slots the other pools have free.
  const fullCount = pools.filter(isFull).length
  return [pill('working', 'busy'), fullCount > 0 && noteLine(`${plural(fullCount, 'pool')} full`)]
}

function renderLoad({ id, pools }: WorkerProcess): ComponentChildren {
  const sum = (field: 'inFlightCount' | 'capacity'): number =>
    pools.reduce((total, pool) => total + (pool[field] ?? 0), 0)
  const [inFlightCount, capacity] = [sum('inFlightCount'), sum('capacity')]
  // A worker that polls does not tell its capacity.
  if (capacity === 0) return count(inFlightCount)
  const lines = pools.map((pool) =>
    noteLine(
      `${pool.purpose || 'shared'}: ${count(pool.inFlightCount)} of ${count(pool.capacity)}`,
    ),
  )
  return [
    h('div', null, `${count(inFlightCount)} of ${count(capacity)}`),
    meter(inFlightCount, capacity, `Load of ${id}`),
    pools.length > 1 && h('details', null, h('summary', null, `${pools.length} pools`), lines),
  ]
}

function renderHandlers(row: WorkerProcess): ComponentChildren {
  const takesAny = row.pools.some(({ handlers = [] }) => handlers.length === 0)
  return takesAny ? 'any handler' : longText(collectFromPools(row, 'handlers').join(', '))
}

function renderConnection({ pools }: WorkerProcess): ComponentChildren {
  const sortTimes = (field: 'connectTime' | 'lastSeenTime'): string[] =>
    pools.flatMap((pool) => pool[field] ?? []).sort((a, b) => Date.parse(a) - Date.parse(b))
  const nodes = [...new Set(pools.map(({ nodeId }) => nodeId))]
  return [
    relativeTime(sortTimes('connectTime')[0]),
    noteLine(`to ${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(', ')}`),
    noteLine('heard ', relativeTime(sortTimes('lastSeenTime').at(-1))),
  ]
}
