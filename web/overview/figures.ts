// The tiles on the overview page: a namespace's success rate, dispatch delay and task counts.

import { type ComponentChildren, h } from 'preact'
import { apiEvents, get, path } from '../api.ts'
import { loaded, tile } from '../controls.ts'
import { count, durationMs, shortCount, formatSpan } from '../format.ts'
import { useEvent, useLive } from '../live.ts'
import type { Message } from '../messages.ts'
import { linkTo, type Route } from '../route.ts'

type Counts = Message<'CountTasksResponse'>
type Queue = Message<'Queue'>

const hourMs = 3_600_000
/**
 * Counting by end time scans every task. For a namespace with more tasks than this, the success
 * rate is computed from the queues' statistics instead.
 */
const scannedMax = 20_000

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
  const ended = useLive(`figures of the hour ${at}`, 15_000, async (signal): Promise<Counts> => {
    const { count = 0 } = await get<'CountTasksResponse'>(at, {}, signal)
    if (Number(count) > scannedMax) return { lowerBound: true }
    const from = new Date(Date.now() - hourMs).toISOString()
    return await get<'CountTasksResponse'>(at, { 'filter.endTime.from': from }, signal)
  })
  return loaded(counts, (all) => {
    const ofState = (name: string, states: string, tone = ''): ComponentChildren => {
      const amount = countInStates(all, states)
      const to =
        states === 'FAILED'
          ? { page: 'failures', query: { range: 'all' } }
          : { page: 'tasks', query: { states } }
      return tile(linkTo(route, to), name, shortCount(amount), amount > 0 ? tone : '')
    }
    return h(
      'div',
      { class: 'figures' },
      successTile(route, ended.value, queues),
      delayTile(route, queues),
      ofState('pending', 'PENDING'),
      ofState('due', 'READY', 'busy'),
      ofState('in flight', 'CLAIMED,RUNNING', 'busy'),
      ofState('retrying', 'RETRYING', 'warn'),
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

function successTile(
  route: Route,
  ended: Counts | undefined,
  queues: readonly Queue[],
): ComponentChildren {
  const href = linkTo(route, { page: 'failures', query: { range: '1h' } })
  const show = (good: number, all: number, note: string): ComponentChildren => {
    // Rounded down, so that 100 % means that nothing failed.
    const text = all === 0 ? '–' : `${Math.floor((1_000 * good) / all) / 10} %`
    return tile(href, 'success rate', text, '', note)
  }
  if (ended === undefined) return show(0, 0, '')
  if (ended.lowerBound !== true) {
    const [good, all] = [
      countInStates(ended, 'COMPLETED'),
      countInStates(ended, 'COMPLETED,FAILED,EXPIRED'),
    ]
    if (all === 0) return show(0, 0, 'no task ended in the last hour')
    const expired = countInStates(ended, 'EXPIRED')
    const lost = expired === 0 ? '' : `; ${count(expired)} expired`
    return show(good, all, `${count(good)} of ${count(all)} tasks in the last hour${lost}`)
  }
  const total = (field: 'dispatchRate' | 'failureRate'): number =>
    queues.reduce((sum, { stats }) => sum + (stats?.[field] ?? 0), 0)
  const started = total('dispatchRate')
  return show(
    Math.max(0, started - total('failureRate')),
    started,
    'of attempts in the last minute',
  )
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
