// Queues of a namespace, and one of them: how much waits, what holds it back, and its limits.

import { h } from 'preact'
import { get, newRequestId, path, post } from '../api.ts'
import {
  Action,
  card,
  facts,
  pauseText,
  pill,
  table,
  tile,
  trouble,
  waiting,
  when,
} from '../controls.ts'
import type { Drawn } from '../drawn.ts'
import { count, durationMs, shortCount, span, word } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message } from '../messages.ts'
import { usePages } from '../paged.ts'
import { linkTo, type Route } from '../route.ts'
import { searchField } from '../search-field.ts'
import type { PageProps } from '../session.ts'

type Queue = Message<'Queue'>

const pageSize = '100'

const idOf = ({ queueId = '' }: Queue): string => queueId
const stateOf = ({ state }: Queue): Drawn => pill(word(state, 'QUEUE_STATE'))

export function Queues({ route }: PageProps): Drawn {
  const { namespace, query } = route
  const at = path`/v1/namespaces/${namespace}/queues`
  const asked = { view: 'VIEW_FULL', pageSize, 'filter.queueIdPrefix': query['id'] ?? '' }
  const { items, error, pager } = usePages(
    { name: 'queues', route },
    {
      load: (pageToken, signal) => get<'ListQueuesResponse'>(at, { ...asked, pageToken }, signal),
      itemsOf: ({ queues }) => queues,
    },
  )
  const search = searchField(route, 'id', 'id begins with')
  return h(
    'div',
    { class: 'page' },
    h('header', null, h('h1', null, 'Queues'), h('span', { class: 'actions' }, search)),
    trouble(error),
    items === undefined
      ? error === undefined && waiting()
      : h('div', { class: 'card' }, queueTable(items, route), pager),
  )
}

function queueTable(rows: readonly Queue[], route: Route): Drawn {
  const link = (row: Queue): Drawn =>
    h('a', { href: linkTo(route, { page: 'queues', id: idOf(row) }) }, idOf(row))
  return table(
    rows,
    [
      { title: 'Queue', isLong: true, cell: link },
      { title: 'State', cell: stateOf },
      { title: 'Pending', isNumber: true, cell: numberOf(({ pendingCount }) => pendingCount) },
      { title: 'Due', isNumber: true, cell: numberOf(({ readyCount }) => readyCount) },
      { title: 'Under way', isNumber: true, cell: numberOf((stats) => stats.inFlightCount) },
      { title: 'Retrying', isNumber: true, cell: numberOf((stats) => stats.retryingCount) },
      { title: 'Dead letters', isNumber: true, cell: numberOf((stats) => stats.deadLetterCount) },
      { title: 'Starts/s', isNumber: true, cell: ({ stats }) => stats && rate(stats.dispatchRate) },
      { title: 'Late, 99 %', isNumber: true, cell: ({ stats }) => lateness(stats?.latencyP99) },
      { title: 'Held back by', isLong: true, cell: heldBack },
    ],
    { keyOf: idOf, none: 'There is no queue here.' },
  )
}

/** What is not known is not shown as none. */
function numberOf(of: (stats: Message<'QueueStats'>) => string | undefined) {
  return ({ stats }: Queue): string => (stats === undefined ? '?' : count(of(stats)))
}

const rate = (value = 0): string => value.toLocaleString('en', { maximumFractionDigits: 1 })
const lateness = (value: string | undefined): string =>
  value === undefined ? '–' : span(durationMs(value))
const heldBack = ({ stats }: Queue): string =>
  (stats?.blockedBy ?? []).map((reason) => word(reason, 'BLOCK_REASON')).join(', ')

// ------------------------------------------------------------------------------------- one queue

export function QueuePage({ route, session }: PageProps): Drawn {
  const { namespace, id } = route
  const at = path`/v1/namespaces/${namespace}/queues/${id}`
  const { value, error, reload } = useLive(at, 2_000, async (signal) => {
    const [{ queue = {} }, { keys = [] }] = await Promise.all([
      get<'GetQueueResponse'>(at, {}, signal),
      get<'ListKeysResponse'>(`${at}/keys`, {}, signal),
    ])
    return { queue, keys }
  })
  if (value === undefined) return h('div', { class: 'page' }, trouble(error) ?? waiting())
  const { queue, keys } = value
  const { stats = {} } = queue
  const tasks = (name: string, amount: string | undefined, states: string): Drawn => {
    const query = { queue: id, states }
    const to = states === '' ? { page: 'dead-letters', query } : { page: 'tasks', query }
    return h('a', { href: linkTo(route, to) }, tile(name, shortCount(amount)))
  }
  return h(
    'div',
    { class: 'page' },
    h(
      'header',
      null,
      h('h1', null, id, ' ', stateOf(queue)),
      session.may('ADMIN', namespace) ? actionsOf(at, queue, reload) : null,
    ),
    trouble(error),
    h(
      'div',
      { class: 'tiles' },
      tasks('pending', stats.pendingCount, 'PENDING'),
      tasks('due and waiting', stats.readyCount, 'READY'),
      tasks('under way', stats.inFlightCount, 'CLAIMED,RUNNING'),
      tasks('retrying', stats.retryingCount, 'RETRYING'),
      tasks('dead letters', stats.deadLetterCount, ''),
    ),
    h('div', { class: 'columns' }, card('Now', nowOf(queue)), card('Limits', limitsOf(queue))),
    card('Hosts that due tasks wait for', hostTable(stats.hostDelays ?? [])),
    card('Concurrency keys', keyTable(keys)),
  )
}

function nowOf(queue: Queue): Drawn {
  const { stats = {}, pause } = queue
  return facts([
    ['Paused', pauseText(pause)],
    ['Oldest due', when(stats.oldestReadyTime)],
    ['Held back by', heldBack(queue)],
    ['Attempts', `${rate(stats.dispatchRate)}/s, ${rate(stats.failureRate)}/s fail`],
    ['Lateness', `${lateness(stats.latencyP50)}, 99 %: ${lateness(stats.latencyP99)}`],
    ['Workers', `${stats.workerCount ?? 0}, with room for ${stats.workerCredits ?? 0}`],
  ])
}

function limitsOf({ rateLimit, defaultKeyLimit, maxTasks, overdueAfter }: Queue): Drawn {
  const limitText = (limit: Message<'RateLimit'> | undefined): string => {
    const { maxDispatchesPerSecond: perSecond = 0, maxConcurrentDispatches: most = 0 } = limit ?? {}
    const parts = [perSecond && `${rate(perSecond)}/s`, most && `${most} at a time`]
    return parts.filter(Boolean).join(', ') || 'none'
  }
  return facts([
    ['Of the queue', limitText(rateLimit)],
    ['Of each key', limitText(defaultKeyLimit)],
    ['Tasks', maxTasks === undefined ? 'as the namespace says' : `at most ${count(maxTasks)}`],
    ['Told as late', overdueAfter === undefined ? 'never' : span(durationMs(overdueAfter))],
  ])
}

function hostTable(hosts: readonly Message<'HostDelay'>[]): Drawn {
  return table(
    hosts,
    [
      { title: 'Host', isLong: true, cell: ({ host }) => host },
      { title: 'Why', cell: ({ reason }) => word(reason, 'BLOCK_REASON') },
      { title: 'Tasks', isNumber: true, cell: ({ readyCount }) => count(readyCount) },
      { title: 'Next try', cell: ({ nextTryTime }) => when(nextTryTime) },
    ],
    { keyOf: ({ host = '' }) => host, none: 'None: every host takes what is due.' },
  )
}

function keyTable(keys: readonly Message<'Key'>[]): Drawn {
  return table(
    keys,
    [
      { title: 'Key', isLong: true, cell: ({ key }) => key },
      { title: 'State', cell: ({ pause }) => pill(pause === undefined ? '' : 'paused') },
      { title: 'Pending', isNumber: true, cell: ({ pendingCount }) => count(pendingCount) },
      { title: 'Due', isNumber: true, cell: ({ readyCount }) => count(readyCount) },
      { title: 'Under way', isNumber: true, cell: ({ inFlightCount }) => count(inFlightCount) },
    ],
    { keyOf: ({ key = '' }) => key, none: 'No task of it has one.' },
  )
}

function actionsOf(at: string, { state }: Queue, after: () => Promise<void>): Drawn {
  const say = (verb: string, done: string) => async (): Promise<string> => {
    await post<'PauseQueueResponse'>(`${at}:${verb}`, { requestId: newRequestId() })
    return done
  }
  if (state === 'QUEUE_STATE_PAUSED') {
    return h(Action, { label: 'Resume', after, act: say('resume', 'Its tasks start again.') })
  }
  return h(Action, { label: 'Pause', after, act: say('pause', 'No task of it starts now.') })
}
