// The schedules page. It shows either a list of schedules with their recent runs, or a calendar of
// upcoming runs.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { apiEvents, failureText, get, path, post, remove } from '#web/api/api'
import {
  Action,
  chips,
  empty,
  page,
  pill,
  resourceLink,
  type Selection,
  selectionBar,
  table,
  tabs,
  toolbar,
  useSelection,
  relativeTime,
} from '#web/controls/controls'
import type { CsvColumns } from '#web/text/csv'
import { downloadButton } from '#web/controls/download'
import { specText, targetText, formatEnum } from '#web/text/format'
import { useEvent, useLive } from '#web/api/live'
import { schedulePath } from '#web/api/schedule-path'
import type { Message, Schedule } from '#web/messages'
import { OperationProgress } from '../operations/progress.ts'
import { changeFilter, pagedCard, type Paged, searchField, usePages } from '#web/controls/paged'
import { linkTo, type Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import { ChangeAll } from './change-all.ts'
import { RunDots } from './runs.ts'
import { describeDeletion } from './schedule-actions.ts'
import { type ScheduleFilter, parseScheduleFilter, toScheduleQuery } from './schedule-filter.ts'
import { WeekCalendar } from './week-calendar.ts'
import type { PageProps } from '#web/api/session'
import { noteLine } from '../tasks/parts/cells.ts'
import { useSuggestions } from '../tasks/parts/filter-bar.ts'
import { splitCommaList } from '../tasks/parts/filter.ts'
import { pairLines } from '#web/controls/form-input'
import { plural } from '#web/text/wording'
import { NewSchedule } from './forms-on-demand.ts'

type Counts = Message<'CountSchedulesResponse'>

const idOf = ({ scheduleId = '' }: Schedule): string => scheduleId

export function Schedules({ route, session }: PageProps): ComponentChildren {
  const [isNew, setNew] = useState(false)
  const mayEdit = session.mayCall('ScheduleService/CreateSchedule', route.namespace)
  const isCalendar = route.query['view'] === 'calendar'
  const { namespace } = route
  const download = downloadButton<'ListSchedulesResponse', Schedule>({
    ...buildListRequest(route),
    name: `schedules-${namespace}`,
    itemsOf: ({ schedules }) => schedules,
    columns: csvColumns,
  })
  return page(
    'Schedules',
    [
      !isCalendar && download,
      !isCalendar &&
        mayEdit &&
        h(ChangeAll, { namespace, filter: parseScheduleFilter(route.query) }),
      mayEdit && h('button', { class: 'main', onClick: () => setNew(true) }, 'New schedule'),
    ],
    tabs('View', [
      { label: 'List', href: linkTo(route, {}), isCurrent: !isCalendar },
      {
        label: 'Calendar',
        href: linkTo(route, { query: { view: 'calendar' } }),
        isCurrent: isCalendar,
      },
    ]),
    isCalendar ? h(WeekCalendar, { route }) : h(ScheduleList, { route, session, mayEdit }),
    isNew && h(NewSchedule, { route, close: () => setNew(false) }),
  )
}

const orders = [
  ['', 'Failing first'],
  ['schedule_id', 'By name'],
  ['next_run_time', 'Next run first'],
] as const

function buildListRequest({ namespace, query }: Route) {
  const orderBy = query['order'] || 'failing_first'
  const at = path`/v1/namespaces/${namespace}/schedules`
  return { at, query: { ...toScheduleQuery(parseScheduleFilter(query)), orderBy } }
}

function ScheduleList(props: PageProps & { readonly mayEdit: boolean }): ComponentChildren {
  const { route, session, mayEdit } = props
  const { at, query } = buildListRequest(route)
  const paged = usePages<'ListSchedulesResponse', Schedule>(
    route,
    at,
    query,
    (one) => one.schedules,
  )
  const selection = useSelection((paged.items ?? []).map(idOf))
  const none =
    Object.keys(parseScheduleFilter(route.query)).length === 0
      ? empty('No schedules yet', 'A schedule makes a task at each of its times.')
      : 'No matching schedules.'
  return [
    h(OperationProgress, { route, session, onProgress: () => void paged.reload() }),
    h(Filters, { route }),
    selectionBar(selection, bulkActions(route, paged, selection)),
    pagedCard(paged, (rows) =>
      table(rows, { keyOf: idOf, none, selection: mayEdit ? selection : undefined }, [
        {
          title: 'Schedule',
          isLong: true,
          cell: (row) => [
            resourceLink(route, 'schedules', idOf(row)),
            noteLine(`queue ${queueOf(row)}`),
          ],
        },
        { title: 'State', cell: statePill },
        { title: 'Runs', isLong: true, cell: renderTimes },
        { title: 'Next run', cell: ({ nextRunTime }) => relativeTime(nextRunTime) },
        {
          title: 'Last 20 runs',
          cell: (schedule) => [h(RunDots, { schedule }), renderLastOutcomes(schedule)],
        },
      ]),
    ),
  ]
}

function Filters({ route }: { readonly route: Route }): ComponentChildren {
  const { states, failing, order = '' } = route.query
  const { queue: queues = [] } = useSuggestions(route.namespace)
  const { all, matching } = useCounts(route)
  const countOf = (value: string | undefined): number | undefined => all && Number(value ?? 0)
  const endedCount =
    all && Number(all.count ?? 0) - Number(all.activeCount ?? 0) - Number(all.pausedCount ?? 0)
  const stateChips = [
    { value: 'ACTIVE', label: 'Active', count: countOf(all?.activeCount) },
    { value: 'PAUSED', label: 'Paused', count: countOf(all?.pausedCount) },
    { value: 'COMPLETED', label: 'Ended', count: endedCount },
  ]
  const failingChips = [{ value: '1', label: 'Failing', count: countOf(all?.failingCount) }]
  const set = (name: string) => (chosen: readonly string[]) =>
    changeFilter(route, { [name]: chosen.join() })
  const onChange = ({ currentTarget }: Event): void =>
    set('order')([(currentTarget as HTMLSelectElement).value])
  const options = orders.map(([value, label]) => h('option', { value }, label))
  return [
    toolbar(
      chips('States', stateChips, splitCommaList(states), set('states')),
      chips('Last run', failingChips, failing ? ['1'] : [], set('failing')),
      h('span', { class: 'note' }, matching && plural(matching.count ?? 0, 'schedule')),
    ),
    toolbar(
      h('select', { 'aria-label': 'Order', value: order, onChange }, options),
      searchField(route, 'id', 'Name contains'),
      searchField(route, 'queue', 'Queue', queues),
      searchField(route, 'labels', 'Labels: team=mail'),
    ),
  ]
}

/**
 * Polls the schedule counts. `matching` applies all filters. `all` ignores the state and "Failing"
 * toggles, so that each toggle can show its own count.
 */
function useCounts({ namespace, query }: Route): Partial<Record<'all' | 'matching', Counts>> {
  const at = path`/v1/namespaces/${namespace}/schedules:count`
  const filter = parseScheduleFilter(query)
  const { states, minConsecutiveFailures, ...others } = filter
  const { value = {}, reload } = useLive(JSON.stringify([at, filter]), 5_000, async (signal) => {
    const countOf = (of: ScheduleFilter): Promise<Counts> =>
      get<'CountSchedulesResponse'>(at, toScheduleQuery(of), signal)
    const all = await countOf(others)
    return { all, matching: (states ?? minConsecutiveFailures) ? await countOf(filter) : all }
  })
  useEvent(apiEvents, 'changed', reload)
  return value
}

const queueOf = ({ taskTemplate }: Schedule): string => taskTemplate?.queue || 'default'

const csvColumns: CsvColumns<Schedule> = {
  id: idOf,
  state: ({ state }) => formatEnum(state, 'SCHEDULE_STATE'),
  times: ({ spec }) => specText(spec),
  queue: queueOf,
  target: ({ taskTemplate: { target } = {} }) => target?.webhook?.url ?? targetText(target),
  'next run': ({ nextRunTime }) => nextRunTime,
  'failures in a row': ({ stats }) => stats?.consecutiveFailures ?? 0,
  labels: ({ labels }) => pairLines(labels).join(', '),
  description: ({ description }) => description,
  'last success': ({ stats }) => stats?.lastSuccess?.endTime,
  'last failure': ({ stats }) => stats?.lastFailure?.endTime,
}

const renderTimes = ({ specSummary, spec }: Schedule): ComponentChildren =>
  h('span', { title: specText(spec) }, specSummary)

function renderLastOutcomes({
  stats: { lastSuccess, lastFailure } = {},
}: Schedule): ComponentChildren {
  return [
    lastSuccess && h('div', { class: 'note' }, 'last success ', relativeTime(lastSuccess.endTime)),
    lastFailure &&
      h(
        'div',
        { class: 'note', title: lastFailure.errorMessage },
        'last failure ',
        relativeTime(lastFailure.endTime),
      ),
  ]
}

function statePill({ state, stats, lastTaskState }: Schedule): ComponentChildren {
  const isFailing = state === 'SCHEDULE_STATE_ACTIVE' && (stats?.consecutiveFailures ?? 0) > 0
  // A successful manual retry does not reset `consecutiveFailures`, so check the last run too.
  if (isFailing && lastTaskState === 'TASK_STATE_COMPLETED') return pill('recovered', 'warn')
  return isFailing ? pill('failing', 'bad') : pill(formatEnum(state, 'SCHEDULE_STATE'))
}

function bulkActions({ namespace }: Route, paged: Paged<Schedule>, selection: Selection) {
  const selected = (paged.items ?? []).filter((row) => selection.has(idOf(row)))
  const action = (label: string, rows: readonly Schedule[]) => {
    const verb = label.toLowerCase()
    const all = plural(rows.length, 'schedule')
    const act = async (id: string): Promise<string> => {
      for (const [done, row] of rows.entries()) {
        const [at, requestId] = [schedulePath(row), `${id}-${done}`]
        // The etag protects a pause that somebody has set since the row was listed.
        const change =
          verb === 'delete'
            ? remove(at, { requestId })
            : post(`${at}:${verb}`, { requestId, etag: row.etag })
        await change.catch((cause: unknown) => {
          const stop = `Stopped at ${idOf(row)}, after ${done} of ${all}.`
          throw new Error(`${stop} ${failureText(cause)}`, { cause })
        })
      }
      selection.clear()
      return `${all} ${verb}d.`
    }
    const command = schedctl(`schedule ${verb}`, rows.map(idOf), { namespace })
    return { key: verb, label: `${label} ${rows.length}`, act, after: paged.reload, command }
  }
  // Pausing a paused schedule would replace the reason and the end of its pause.
  const active = selected.filter(({ state }) => state === 'SCHEDULE_STATE_ACTIVE')
  const paused = selected.filter(({ state }) => state === 'SCHEDULE_STATE_PAUSED')
  return [
    active.length > 0 && h(Action, action('Pause', active)),
    paused.length > 0 && h(Action, action('Resume', paused)),
    h(Action, {
      ...action('Delete', selected),
      isDangerous: true,
      question: () => describeDeletion(plural(selected.length, 'schedule'), selected),
    }),
  ]
}
