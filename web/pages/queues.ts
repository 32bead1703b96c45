// The queue list and the page of one queue: backlog, blockers and limits.

import { type ComponentChildren, h } from 'preact'
import { get, invoke, path } from '../api.ts'
import {
  Action,
  card,
  details,
  errorAlert,
  page,
  pauseText,
  pendingPage,
  pill,
  resourceLink,
  sideBySide,
  table,
  tile,
  when,
} from '../controls.ts'
import { count, durationMs, shortCount, span, word } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message } from '../messages.ts'
import { pagedCard, searchField, usePages } from '../paged.ts'
import { linkTo, type Route } from '../route.ts'
import type { PageProps } from '../session.ts'

type Queue = Message<'Queue'>

const idOf = ({ queueId = '' }: Queue): string => queueId
const stateOf = ({ state }: Queue): ComponentChildren => pill(word(state, 'QUEUE_STATE'))

export function Queues({ route }: PageProps): ComponentChildren {
  const { namespace, query } = route
  const at = path`/v1/namespaces/${namespace}/queues`
  const filter = { view: 'VIEW_FULL', 'filter.queueIdPrefix': query['id'] ?? '' }
  const paged = usePages<'ListQueuesResponse', Queue>(route, at, filter, ({ queues }) => queues)
  const search = searchField(route, 'id', 'id begins with')
  const list = pagedCard(paged, (rows) => queueTable(rows, route))
  return page('Queues', h('span', { class: 'actions' }, search), list)
}

function queueTable(rows: readonly Queue[], route: Route): ComponentChildren {
  return table(rows, { keyOf: idOf, none: 'No queues.' }, [
    { title: 'Queue', isLong: true, cell: (row) => resourceLink(route, 'queues', idOf(row)) },
    { title: 'State', cell: stateOf },
    { title: 'Pending', isNumber: true, cell: numberOf(({ pendingCount }) => pendingCount) },
    { title: 'Due', isNumber: true, cell: numberOf(({ readyCount }) => readyCount) },
    { title: 'In flight', isNumber: true, cell: numberOf((stats) => stats.inFlightCount) },
    { title: 'Retrying', isNumber: true, cell: numberOf((stats) => stats.retryingCount) },
    { title: 'Dead letters', isNumber: true, cell: numberOf((stats) => stats.deadLetterCount) },
    { title: 'Starts/s', isNumber: true, cell: ({ stats }) => stats && rate(stats.dispatchRate) },
    { title: 'Delay p99', isNumber: true, cell: ({ stats }) => delayOf(stats?.latencyP99) },
    { title: 'Blocked by', isLong: true, cell: heldBack },
  ])
}

/** An unknown count must not look like 0. */
function numberOf(of: (stats: Message<'QueueStats'>) => string | undefined) {
  return ({ stats }: Queue): string => (stats === undefined ? '?' : count(of(stats)))
}

const rate = (value = 0): string => value.toLocaleString('en', { maximumFractionDigits: 1 })
const delayOf = (value: string | undefined): string =>
  value === undefined ? '–' : span(durationMs(value))
const heldBack = ({ stats }: Queue): string =>
  (stats?.blockedBy ?? []).map((reason) => word(reason, 'BLOCK_REASON')).join(', ')

// ------------------------------------------------------------------------------------- one queue

export function QueuePage({ route, session }: PageProps): ComponentChildren {
  const { namespace, id } = route
  const at = path`/v1/namespaces/${namespace}/queues/${id}`
  const { value, error, reload } = useLive(at, 2_000, async (signal) => {
    const [{ queue = {} }, { keys = [] }] = await Promise.all([
      get<'GetQueueResponse'>(at, {}, signal),
      get<'ListKeysResponse'>(`${at}/keys`, {}, signal),
    ])
    return { queue, keys }
  })
  if (value === undefined) return pendingPage(error)
  const { queue, keys } = value
  const { stats = {} } = queue
  const tasks = (name: string, amount: string | undefined, states: string): ComponentChildren => {
    const query = { queue: id, states }
    const to = states === '' ? { page: 'dead-letters', query } : { page: 'tasks', query }
    return tile(linkTo(route, to), name, shortCount(amount))
  }
  return page(
    [id, ' ', stateOf(queue)],
    session.may('ADMIN', namespace) ? actionsOf(at, queue, reload) : null,
    errorAlert(error),
    h(
      'div',
      { class: 'tiles' },
      tasks('pending', stats.pendingCount, 'PENDING'),
      tasks('due and waiting', stats.readyCount, 'READY'),
      tasks('in flight', stats.inFlightCount, 'CLAIMED,RUNNING'),
      tasks('retrying', stats.retryingCount, 'RETRYING'),
      tasks('dead letters', stats.deadLetterCount, ''),
    ),
    sideBySide(card('Status', nowOf(queue)), card('Limits', limitsOf(queue))),
    card('Hosts that delay tasks', hostTable(stats.hostDelays ?? [])),
    card('Concurrency keys', keyTable(keys)),
  )
}

function nowOf(queue: Queue): ComponentChildren {
  const { stats = {}, pause } = queue
  return details([
    ['Paused', pauseText(pause)],
    ['Oldest due', when(stats.oldestReadyTime)],
    ['Blocked by', heldBack(queue)],
    ['Attempts', `${rate(stats.dispatchRate)}/s, ${rate(stats.failureRate)}/s fail`],
    ['Dispatch delay', `p50 ${delayOf(stats.latencyP50)}, p99 ${delayOf(stats.latencyP99)}`],
    ['Workers', `${stats.workerCount ?? 0}, with room for ${stats.workerCredits ?? 0}`],
  ])
}

function limitsOf({
  rateLimit,
  defaultKeyLimit,
  maxTasks,
  overdueAfter,
}: Queue): ComponentChildren {
  const limitText = (limit: Message<'RateLimit'> | undefined): string => {
    const { maxDispatchesPerSecond: perSecond = 0, maxConcurrentDispatches: most = 0 } = limit ?? {}
    const parts = [perSecond && `${rate(perSecond)}/s`, most && `${most} at a time`]
    return parts.filter(Boolean).join(', ') || 'none'
  }
  return details([
    ['Queue', limitText(rateLimit)],
    ['Per key', limitText(defaultKeyLimit)],
    ['Tasks', maxTasks === undefined ? 'namespace quota' : `at most ${count(maxTasks)}`],
    ['Alert when late', overdueAfter === undefined ? 'never' : span(durationMs(overdueAfter))],
  ])
}

function hostTable(hosts: readonly Message<'HostDelay'>[]): ComponentChildren {
  return table(hosts, { keyOf: (row) => row.host, none: 'No host is delaying tasks.' }, [
    { title: 'Host', isLong: true, cell: ({ host }) => host },
    { title: 'Reason', cell: ({ reason }) => word(reason, 'BLOCK_REASON') },
    { title: 'Tasks', isNumber: true, cell: ({ readyCount }) => count(readyCount) },
    { title: 'Next try', cell: ({ nextTryTime }) => when(nextTryTime) },
  ])
}

function keyTable(keys: readonly Message<'Key'>[]): ComponentChildren {
  return table(keys, { keyOf: (row) => row.key, none: 'No concurrency keys.' }, [
    { title: 'Key', isLong: true, cell: ({ key }) => key },
    { title: 'State', cell: ({ pause }) => pill(pause === undefined ? '' : 'paused') },
    { title: 'Pending', isNumber: true, cell: ({ pendingCount }) => count(pendingCount) },
    { title: 'Due', isNumber: true, cell: ({ readyCount }) => count(readyCount) },
    { title: 'In flight', isNumber: true, cell: ({ inFlightCount }) => count(inFlightCount) },
  ])
}

function actionsOf(at: string, { state }: Queue, after: () => Promise<void>): ComponentChildren {
  return state === 'QUEUE_STATE_PAUSED'
    ? h(Action, { label: 'Resume', after, act: invoke(`${at}:resume`, 'Queue resumed.') })
    : h(Action, { label: 'Pause', after, act: invoke(`${at}:pause`, 'Queue paused.') })
}
