// The task list: filters, counts by state, and changes to many tasks.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { parseStateWords, snoozedWords } from '#proto/fields'
import { type ApiError, apiEvents, get, path } from '#web/api/api'
import { chips, empty, Menu, page, table, useSelection } from '#web/controls/controls'
import { downloadButton } from '#web/controls/download'
import { RangeHistogram } from '../history/range-histogram.ts'
import { useEvent, useLive } from '#web/api/live'
import type { Task } from '#web/messages'
import { BulkButton } from '../operations/bulk-all.ts'
import { cancel, label, purge, retry, run } from '../operations/bulk-kinds.ts'
import { SelectedActions } from '../operations/bulk-selected.ts'
import { changePolicy, rerun } from '../operations/policy-kinds.ts'
import { OperationProgress } from '../operations/progress.ts'
import { changeFilter, firstPage, pagedCard } from '#web/controls/paged'
import { type Bounds, readRange } from '#web/controls/range'
import { linkTo, type Route } from '#web/browser/route'

import type { PageProps } from '#web/api/session'
import type { Column } from '#web/elements/table'
import { toTaskState } from '#web/text/task-summary'
import {
  dueCell,
  idOf,
  inputLine,
  nameCell,
  stateCell,
  taskColumns,
  timeCell,
} from './parts/cells.ts'
import { FilterBar, withPayloadSearches } from './parts/filter-bar.ts'
import {
  type Filter,
  parseTaskFilter,
  splitCommaList,
  toTaskQuery,
  readTimeField,
  withTimeRange,
} from './parts/filter.ts'
import { useInputs } from './parts/inputs.ts'
import { pairLines } from '#web/controls/form-input'
import { useRangedPages } from './parts/ranged-pages.ts'
import { planStateChips, taskStates } from './parts/state-chips.ts'
import { NewTask } from './new-task-on-demand.ts'

const waitingStates = ['PENDING', 'READY', 'RETRYING']
const searches = ['id', 'queue', 'schedule', 'target', 'labels', 'error', 'signal'] as const

export function Tasks(props: PageProps): ComponentChildren {
  const { route, session } = props
  const { namespace } = route
  const [isNew, setNew] = useState(false)
  const { paged, order, download } = useTasks(route)
  const { items: rows = [], reload } = paged
  const inputOf = useInputs(props, rows)
  const selection = useSelection(rows.map(idOf))
  const filter = withTimeRange(
    parseTaskFilter(route.query),
    readTimeField(route.query),
    readRange(route).bounds(),
  )
  const mayChange = session.mayCall('TaskService/CreateTask', namespace)
  const bulk = [run, rerun, changePolicy, label, cancel].map((kind) => {
    const look = { label: `${kind.verb} all matching`, isDangerous: kind.isDangerous === true }
    return h(BulkButton, { ...look, route, kind, filter })
  })
  const names = withPayloadSearches(searches, props)
  const seenLabels = [...new Set(rows.slice(0, 100).flatMap((row) => pairLines(row.labels)))]
  const kinds = [run, retry, label, cancel, purge]
  const isFiltered = Object.keys(filter).length > 0
  const none = isFiltered
    ? empty(
        paged.searchedCount ? 'No matching tasks so far' : 'No matching tasks',
        null,
        h('a', { href: linkTo(route, {}) }, 'Clear the filters'),
      )
    : empty('No tasks yet', 'A task calls a URL, a broker or a worker at a given time.')
  return page(
    { title: 'Tasks', lead: orderNote(route, order) },
    [
      // A click that applies a search field also reloads the list, and must not lose its button.
      paged.items?.length !== 0 && download,
      mayChange && h(Menu, { label: 'Change all' }, bulk),
      mayChange && h('button', { class: 'main', onClick: () => setNew(true) }, 'New task'),
    ],
    h(OperationProgress, { ...props, onProgress: () => void reload() }),
    h(StateChips, { route, filter }),
    h(FilterBar, { route, names, range: 'all', seenLabels, hasTimeChoice: true }),
    h(RangeHistogram, { route, of: readTimeField(route.query) }),
    pagedCard(paged, () =>
      table(
        rows,
        { keyOf: idOf, none, selection: mayChange ? selection : undefined },
        buildColumns(route, inputOf),
      ),
    ),
    h(SelectedActions, { ...props, kinds, rows, selection, after: reload }),
    isNew && h(NewTask, { route, close: () => setNew(false) }),
  )
}

function StateChips(props: { readonly route: Route; readonly filter: Filter }): ComponentChildren {
  const { route } = props
  const { states: _, retryingKinds: _kinds, ...filter } = props.filter
  const { states: chosen, page: __, row: ___, ...others } = route.query
  const at = path`/v1/namespaces/${route.namespace}/tasks:count`
  // The server keeps counters per queue. Any other filter makes it scan tasks, so poll less often.
  const scanEveryMs = filter.payload ? 60_000 : 15_000
  const everyMs = Object.keys(filter).every((name) => name === 'queues') ? 3_000 : scanEveryMs
  const { value, reload } = useLive(JSON.stringify([at, others]), everyMs, (signal) =>
    get<'CountTasksResponse'>(at, toTaskQuery(filter), signal),
  )
  useEvent(apiEvents, 'changed', reload)
  const { chips: all, words } = planStateChips(value, splitCommaList(chosen))
  const snoozed = words.filter((word) => snoozedWords.some((one) => one === word))
  const rest = words.filter((word) => !snoozed.includes(word))
  const choose = (next: readonly string[]): void => changeFilter(route, { states: next.join() })
  // One chip stands for all kinds of snoozes. While it is on, a second row chooses among them.
  const anySnooze = snoozedWords.join()
  const isOn = snoozed.length > 0
  const kinds = snoozedWords.map((word) => ({ value: word, label: word.toLowerCase() }))
  return [
    chips('States', all, isOn ? [...rest, anySnooze] : rest, (next) =>
      choose(next.flatMap((word) => (word === anySnooze && isOn ? snoozed : [word]))),
    ),
    isOn && chips('Kinds of snoozes', kinds, snoozed, (next) => choose([...rest, ...next])),
    value?.lowerBound && h('p', { class: 'note' }, 'There are more: counting stopped at a limit.'),
  ]
}

// ----------------------------------------------------------------------------------------- order

/** The list's sort order. `started` is like `newest`, but omits tasks that have not started. */
type Order = 'due' | 'newest' | 'started' | 'none'

/** The order to use where the server has rejected `newest`, keyed by namespace and filter. */
const fallbacks = new Map<string, Order>()

function useTasks(route: Route) {
  const filter = parseTaskFilter(route.query)
  const range = readRange(route)
  const wanted = parseStateWords(splitCommaList(route.query['states'])).states
  const started = (wanted.length > 0 ? wanted : taskStates).filter(
    (one) => !/PENDING|READY/.test(one),
  )
  // The server can sort by due time only if the list is limited to waiting states and has no other
  // filter, because it reads that order from its index of due times.
  const isByDue =
    route.query['order'] !== 'newest' &&
    wanted.length > started.length &&
    wanted.every((state) => waitingStates.includes(state)) &&
    Object.keys(filter).length === 1 &&
    range.name === 'all'
  const name = JSON.stringify([route.namespace, filter, range.name])
  const order = isByDue ? 'due' : (fallbacks.get(name) ?? 'newest')
  const listed = order === 'started' ? { ...filter, states: started.map(toTaskState) } : filter
  const orderBy = { due: 'next_attempt_time', none: '' }[order as string] ?? 'create_time desc'
  const list = {
    at: path`/v1/namespaces/${route.namespace}/tasks`,
    range,
    queryOf: (bounds: Bounds) => ({
      ...toTaskQuery(withTimeRange(listed, readTimeField(route.query), bounds)),
      orderBy,
    }),
  }
  const paged = useRangedPages<'ListTasksResponse', Task>(route, list, ({ tasks }) => tasks)
  const download = downloadButton<'ListTasksResponse', Task>({
    name: `tasks-${route.namespace}`,
    at: list.at,
    query: list.queryOf(range.bounds()),
    itemsOf: ({ tasks }) => tasks,
    columns: taskColumns,
  })
  const [refusal, setRefusal] = useState<ApiError>()
  const { error } = paged
  if (error === undefined || !isOrderRefused(error) || order === 'none')
    return { paged, order, download }
  if (error !== refusal) {
    const hasIndex = order === 'newest' && started.length > 0
    fallbacks.set(name, hasIndex ? 'started' : 'none')
    setRefusal(error)
    setTimeout(() => void paged.reload())
  }
  return { paged: { ...paged, error: undefined }, order, download }
}

/**
 * Returns true if the server cannot sort as requested. That happens while the index of creation
 * times is being built, after the cluster has opened old data.
 */
function isOrderRefused({ violations }: ApiError): boolean {
  return violations.some(({ field }) => field === 'order_by')
}

function orderNote(route: Route, order: Order): ComponentChildren {
  const href = linkTo(route, { query: { states: [...waitingStates, ...snoozedWords].join() } })
  const upcoming = h('a', { href }, 'upcoming tasks')
  const byAge = linkTo(route, { query: { ...route.query, ...firstPage, order: 'newest' } })
  return {
    due: [
      'Sorted by due time. Tasks that wait for others have none: ',
      h('a', { href: byAge }, 'include them'),
      '.',
    ],
    newest: ['Newest first. See also ', upcoming, ', soonest first.'],
    started: [
      'Newest first. Tasks that have not started are too many to sort in until their index is ',
      'built: see ',
      upcoming,
      '.',
    ],
    none: ['Not sorted by time. For a sorted list, see ', upcoming, '.'],
  }[order]
}

// ----------------------------------------------------------------------------------------- table

function buildColumns(route: Route, inputOf: (task: Task) => string): Column<Task>[] {
  return [
    {
      title: 'Task',
      isLong: true,
      cell: (row) => [nameCell(route, row), inputLine(inputOf(row))],
    },
    { title: 'State', cell: stateCell },
    { title: 'Queue', cell: ({ queue }) => queue },
    { title: 'Due or ended', cell: dueCell },
    { title: 'Created', cell: (row) => timeCell(row.createTime) },
  ]
}
