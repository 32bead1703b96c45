// The page of one queue. It shows the backlog, the reasons why tasks are waiting, the limits and
// the concurrency keys.

import { type ComponentChildren, h } from 'preact'
import { get } from '#web/api/api'
import {
  callout,
  card,
  details,
  errorAlert,
  Menu,
  page,
  pauseText,
  pendingPage,
  sideBySide,
  table,
  tile,
  tiles,
  relativeTime,
} from '#web/controls/controls'
import { count, shortCount } from '#web/text/format'
import type { Message } from '#web/messages'
import { backlogLine, describeBlockReasons, reasonText } from './backlog.ts'
import { formatDelay, renderLimit, rate, renderQueueState } from './figures.ts'
import { Keys } from './keys.ts'
import {
  deleteQueueButton,
  drainButton,
  pauseQueueButton,
  purgeButton,
  undrainButton,
} from './queue-actions.ts'
import { limits, type Queue, queueKind } from './queue-kind.ts'
import { EditButton } from '#web/resources/edit'
import { makeEditable, pathOf } from '#web/resources/kind'
import { useFresh } from '#web/resources/resource-list'
import { describeNewerFields } from '#web/resources/table-settings'
import { linkTo, type Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import {
  countFailedRetries,
  countOpenLetters,
  describeSettled,
  describeSnoozed,
} from '../tasks/parts/words.ts'

export function QueuePage({ route, session }: PageProps): ComponentChildren {
  const { namespace, id } = route
  const at = pathOf(queueKind, { namespace, queueId: id })
  const { value, error } = useFresh(at, 2_000, () => get<'GetQueueResponse'>(at))
  const queue = value?.queue
  if (queue === undefined) return pendingPage(error)
  const { pause, drain, stats } = queue
  const mayChange = session.mayCall(queueKind.changedBy, namespace)
  const back = { href: linkTo(route, { page: 'queues' }), label: 'Queues' }
  const limitRows = Object.values(limits).map(
    (setting) => [setting.label, renderLimit(queue, setting, session)] as const,
  )
  const hosts = stats?.hostDelays ?? []
  return page(
    { title: [id, ' ', renderQueueState(queue)], lead: queue.description, back, copy: id },
    mayChange && renderActions(queue, route),
    errorAlert(error),
    pause && callout('warn', ['No task starts while the queue is paused: ', pauseText(pause)]),
    drain &&
      callout(
        'warn',
        ['New tasks are refused while the queue drains: ', pauseText(drain)],
        mayChange && undrainButton(queue),
      ),
    renderCountTiles(queue, route),
    sideBySide(
      card('Now', renderCurrentStats(queue)),
      card('Limits', details([...limitRows, ...describeNewerFields('Queue', queue)])),
    ),
    hosts.length > 0 && card('Receivers that hold tasks back', hostTable(hosts)),
    h(Keys, { route, session, queue }),
  )
}

function renderActions(queue: Queue, route: Route): ComponentChildren {
  return [
    pauseQueueButton(queue),
    h(EditButton<Queue>, { of: makeEditable(queueKind, queue) }),
    h(
      Menu,
      { label: 'More' },
      queue.drain === undefined && drainButton(queue),
      purgeButton(queue, route),
      queue.queueId !== 'default' && deleteQueueButton(queue, route),
    ),
  ]
}

function renderCountTiles(queue: Queue, route: Route): ComponentChildren {
  const { stats, queueId = '' } = queue
  const figure = (amount: string | undefined): string => (stats ? shortCount(amount) : '?')
  const tasks = (states: string): string =>
    linkTo(route, { page: 'tasks', query: { queue: queueId, states } })
  const dead = linkTo(route, { page: 'dead-letters', query: { queue: queueId } })
  return tiles(
    tile(tasks('PENDING'), 'pending', figure(stats?.pendingCount)),
    tile(tasks('READY'), 'ready', figure(stats?.readyCount), '', backlogLine(queue)),
    tile(tasks('CLAIMED,RUNNING'), 'in flight', figure(stats?.inFlightCount)),
    tile(
      tasks('RETRYING'),
      'retrying',
      figure(countFailedRetries(stats)),
      countFailedRetries(stats) === '0' ? '' : 'warn',
      describeSnoozed(Number(stats?.snoozedCount ?? 0)),
    ),
    tile(
      dead,
      'dead letters',
      figure(stats?.deadLetterCount),
      countOpenLetters(stats) > 0 ? 'bad' : '',
      describeSettled(stats),
    ),
  )
}

function renderCurrentStats(queue: Queue): ComponentChildren {
  const { stats } = queue
  if (stats === undefined) return h('p', { class: 'note' }, 'Not every shard has answered.')
  const { latencyP50, latencyP99, workerCount = 0, workerCredits = 0 } = stats
  const delay = `typically ${formatDelay(latencyP50)}, 99 % within ${formatDelay(latencyP99)}`
  return details([
    [
      'Oldest ready',
      stats.oldestReadyTime === undefined ? 'none' : relativeTime(stats.oldestReadyTime),
    ],
    ['Held back by', describeBlockReasons(queue) || 'nothing'],
    ['Starts per second', rate(stats.dispatchRate)],
    ['Failures per second', rate(stats.failureRate)],
    ['From due to sent', latencyP50 === undefined ? '–' : delay],
    [
      'Workers',
      workerCount === 0 ? 'none' : `${workerCount}, with room for ${workerCredits} tasks`,
    ],
  ])
}

function hostTable(hosts: readonly Message<'HostDelay'>[]): ComponentChildren {
  return table(hosts, { keyOf: (row) => row.host, none: '' }, [
    { title: 'Receiver', isLong: true, cell: ({ host }) => host },
    { title: 'Reason', cell: ({ reason }) => reasonText(reason) },
    { title: 'Tasks', isNumber: true, cell: ({ readyCount }) => count(readyCount) },
    { title: 'Next try', cell: ({ nextTryTime }) => relativeTime(nextTryTime) },
  ])
}
