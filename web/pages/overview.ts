// The overview page: task counts, activity charts, next runs and latest failures.

import { type ComponentChildren, h } from 'preact'
import { useRef } from 'preact/hooks'
import { mergeSteps, type Step } from '../activity-steps.ts'
import { get, path } from '../api.ts'
import { Chart } from '../chart.ts'
import {
  card,
  errorAlert,
  loading,
  longText,
  page,
  resourceLink,
  sideBySide,
  table,
  tile,
  when,
} from '../controls.ts'
import { count, durationMs, shortCount, span, word } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message, Task } from '../messages.ts'
import { linkTo, type Route } from '../route.ts'
import type { PageProps } from '../session.ts'
import { stateTiles } from '../task-summary.ts'

export function Overview({ route, session }: PageProps): ComponentChildren {
  return page(
    'Overview',
    null,
    h(Counts, { route }),
    session.may('VIEWER') ? h(Charts, {}) : null,
    sideBySide(h(NextRuns, { route }), h(LastFailures, { route })),
  )
}

function Counts({ route }: { readonly route: Route }): ComponentChildren {
  const { namespace } = route
  const { value, error } = useLive(`counts ${namespace}`, 3_000, async (signal) => {
    const at = path`/v1/namespaces/${namespace}/tasks:count`
    return await get<'CountTasksResponse'>(at, {}, signal)
  })
  if (value === undefined) return h('div', null, errorAlert(error) ?? loading())
  const tiles = stateTiles(value.byState ?? []).map(({ name, states, amount, tone }) => {
    const isDead = states.join() === 'FAILED'
    const to = isDead
      ? { page: 'dead-letters' }
      : { page: 'tasks', query: { states: states.join() } }
    return tile(linkTo(route, to), name, shortCount(amount), amount > 0 ? tone : '')
  })
  return h('div', null, errorAlert(error), h('div', { class: 'tiles' }, tiles))
}

function Charts(): ComponentChildren {
  const steps = useRef<readonly Step[]>([])
  const stepMs = useRef(10_000)
  const { error } = useLive('activity', 5_000, async (signal) => {
    // The counts of the last two steps may have grown since.
    const since = steps.current.at(-2)?.startTime ?? ''
    const fresh = await get<'GetActivityResponse'>('/v1/cluster/activity', { since }, signal)
    steps.current =
      since === '' ? (fresh.steps ?? []) : mergeSteps(steps.current, fresh.steps ?? [])
    stepMs.current = durationMs(fresh.step)
    return steps.current.length
  })
  // The last step is incomplete, and would look like a drop.
  const whole = steps.current.slice(0, -1)
  const times = whole.map(({ startTime = '' }) => Date.parse(startTime) / 1_000)
  const rate = (value: string | undefined): number => (Number(value ?? 0) * 1_000) / stepMs.current
  const delayOf = (value: string | undefined): number | null =>
    value === undefined ? null : Math.max(1, durationMs(value))
  return h(
    'div',
    null,
    errorAlert(error),
    sideBySide(
      h(Chart, {
        title: 'Attempts per second, whole cluster',
        times,
        format: (value) => value.toLocaleString('en', { maximumFractionDigits: 1 }),
        lines: [
          { name: 'started', tone: 'accent', values: whole.map((s) => rate(s.startedCount)) },
          { name: 'failed', tone: 'bad', values: whole.map((s) => rate(s.failedCount)) },
          { name: 'tasks created', tone: 'muted', values: whole.map((s) => rate(s.createdCount)) },
        ],
      }),
      h(Chart, {
        title: 'Dispatch delay, whole cluster',
        times,
        format: span,
        isLogarithmic: true,
        lines: [
          { name: 'median', tone: 'accent', values: whole.map((s) => delayOf(s.latencyP50)) },
          { name: 'p99', tone: 'warn', values: whole.map((s) => delayOf(s.latencyP99)) },
        ],
      }),
    ),
  )
}

const listed = 6

function NextRuns({ route }: { readonly route: Route }): ComponentChildren {
  const { namespace } = route
  const { value, error } = useLive(`next ${namespace}`, 5_000, async (signal) => {
    const query = {
      orderBy: 'next_run_time',
      pageSize: String(listed),
      'filter.states': 'SCHEDULE_STATE_ACTIVE',
    }
    const at = path`/v1/namespaces/${namespace}/schedules`
    return (await get<'ListSchedulesResponse'>(at, query, signal)).schedules ?? []
  })
  const idOf = ({ scheduleId = '' }: Message<'Schedule'>): string => scheduleId
  const list = (rows: readonly Message<'Schedule'>[]): ComponentChildren =>
    table(rows, { keyOf: idOf, none: 'No schedule is active.' }, [
      {
        title: 'Schedule',
        isLong: true,
        cell: (one) => resourceLink(route, 'schedules', idOf(one)),
      },
      { title: 'Next run', cell: ({ nextRunTime }) => when(nextRunTime) },
      { title: 'Runs', isNumber: true, cell: ({ stats }) => count(stats?.runCount) },
    ])
  return card('Next runs', errorAlert(error), value === undefined ? null : list(value))
}

function LastFailures({ route }: { readonly route: Route }): ComponentChildren {
  const { namespace } = route
  const { value, error } = useLive(`dead ${namespace}`, 5_000, async (signal) => {
    const at = path`/v1/namespaces/${namespace}/deadLetters`
    const answer = await get<'ListDeadLettersResponse'>(at, { pageSize: String(listed) }, signal)
    return (answer.deadLetters ?? []).flatMap(({ task }) => (task === undefined ? [] : [task]))
  })
  const idOf = ({ taskId = '' }: Task): string => taskId
  const list = (rows: readonly Task[]): ComponentChildren =>
    table(rows, { keyOf: idOf, none: 'No dead letters.' }, [
      { title: 'Task', isLong: true, cell: (row) => resourceLink(route, 'tasks', idOf(row)) },
      { title: 'Failed', cell: ({ endTime }) => when(endTime) },
      {
        title: 'Reason',
        isLong: true,
        cell: ({ lastError, endReason }) =>
          longText(lastError?.message) ?? word(endReason, 'END_REASON'),
      },
    ])
  return card('Latest dead letters', errorAlert(error), value === undefined ? null : list(value))
}
