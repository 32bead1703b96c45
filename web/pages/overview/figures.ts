// The tiles on the overview page: a namespace's success rate, dispatch delay and task counts.

import { type ComponentChildren, h } from 'preact'
import { apiEvents, get, path } from '#web/api/api'
import { loaded, tile } from '#web/controls/controls'
import { count, durationMs, shortCount, formatSpan } from '#web/text/format'
import { useEvent, useLive } from '#web/api/live'
import type { Message } from '#web/messages'
import { linkTo, type Route } from '#web/browser/route'
import { plural } from '#web/text/wording'
import { countSnoozed } from '../tasks/parts/state-chips.ts'
import { describeSnoozed } from '../tasks/parts/words.ts'

type Counts = Message<'CountTasksResponse'>
type Queue = Message<'Queue'>

const hourMs = 3_600_000

export function Figures(props: {
  readonly route: Route
  readonly queues: readonly Queue[] | undefined
}): ComponentChildren {
  const { route, queues = [] } = props
  const at = path`/v1/namespaces/${route.namespace}/tasks:count`
  const counts = useLive(`figures ${at}`, 3_000, (signal) =>
    get<'CountTasksResponse'>(at, {}, signal),
  )
  useEvent(apiEvents, 'changed', counts.reload)
  const ended = useLive(`figures of the hour ${at}`, 15_000, async (signal) => {
    const query = { startTime: new Date(Date.now() - hourMs).toISOString() }
    return await get<'GetHistoryResponse'>(
      path`/v1/namespaces/${route.namespace}/history`,
      query,
      signal,
    )
  })
  return loaded(counts, (all) => {
    const snoozed = countSnoozed(all)
    const ofState = (
      name: string,
      states: string,
      tone = '',
      snoozedCount = 0,
    ): ComponentChildren => {
      const amount = Math.max(0, countInStates(all, states) - snoozedCount)
      const to =
        states === 'FAILED'
          ? { page: 'failures', query: { range: 'all' } }
          : { page: 'tasks', query: { states } }
      return tile(
        linkTo(route, to),
        name,
        shortCount(amount),
        amount > 0 ? tone : '',
        describeSnoozed(snoozedCount),
      )
    }
    return h(
      'div',
      { class: 'figures' },
      successTile(route, ended.value),
      delayTile(route, queues),
      ofState('pending', 'PENDING'),
      ofState('ready', 'READY', 'busy'),
      ofState('in flight', 'CLAIMED,RUNNING', 'busy'),
      ofState('retrying', 'RETRYING', 'warn', snoozed),
      ofState('dead letters', 'FAILED', 'bad'),
      ofState('expired', 'EXPIRED', 'bad'),
      ofState('completed', 'COMPLETED'),
    )
  })
}

function countInStates({ byState = [] }: Counts, states: string): number {
  return byState
    .filter(({ state = '' }) => states.split(',').includes(state.replace('TASK_STATE_', '')))
    .reduce((sum, each) => sum + Number(each.count ?? 0), 0)
}

/** Takes the rate from the history, which also counts the tasks that have been removed since. */
function successTile(
  route: Route,
  history: Message<'GetHistoryResponse'> | undefined,
): ComponentChildren {
  const href = linkTo(route, { page: 'failures', query: { range: '1h' } })
  const { completedCount = 0, deadLetterCount = 0, expiredCount = 0 } = history?.total ?? {}
  const [good, expired] = [Number(completedCount), Number(expiredCount)]
  const all = good + Number(deadLetterCount) + expired
  if (all === 0)
    return tile(href, 'success rate', '–', '', history && 'no task ended in the last hour')
  const lost = expired === 0 ? '' : `; ${count(expired)} expired`
  const note = `${count(good)} of ${plural(all, 'task')} in the last hour${lost}`
  // The rate is rounded down, so that 100 % means that nothing failed.
  return tile(href, 'success rate', `${Math.floor((1_000 * good) / all) / 10} %`, '', note)
}

/**
 * Shows the p99 dispatch delay of the slowest queue, because the percentiles of several queues
 * cannot be combined.
 */
function delayTile(route: Route, queues: readonly Queue[]): ComponentChildren {
  const p99 = ({ stats }: Queue): number => durationMs(stats?.latencyP99)
  const [slowest] = queues.filter(({ stats }) => stats?.latencyP99).sort((a, b) => p99(b) - p99(a))
  const href = linkTo(route, { page: 'queues', id: slowest?.queueId ?? '' })
  if (slowest === undefined)
    return tile(href, 'dispatch delay', '–', '', 'nothing started in the last minute')
  const note = `last minute's worst p99: ${slowest.queueId}`
  return tile(href, 'dispatch delay', formatSpan(p99(slowest)), '', note)
}
