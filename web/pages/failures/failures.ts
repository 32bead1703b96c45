// The failures page. One tab groups dead letters, retrying tasks and expired tasks by cause. The
// other tab lists the individual dead letters.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '#web/api/api'
import {
  Action,
  callout,
  empty,
  loaded,
  longText,
  Menu,
  page,
  table,
  tabs,
  useSelection,
} from '#web/controls/controls'
import { downloadButton } from '#web/controls/download'
import { GroupCard, groupKey } from './group.ts'
import { RetryMembers } from './retry-members.ts'
import { RangeHistogram } from '../history/range-histogram.ts'
import { useLive } from '#web/api/live'
import type { Message, Task } from '#web/messages'
import { BulkButton } from '../operations/bulk-all.ts'
import { cancel, purge, retry } from '../operations/bulk-kinds.ts'
import { SelectedActions } from '../operations/bulk-selected.ts'
import { OperationProgress } from '../operations/progress.ts'
import { firstPage, pagedCard } from '#web/controls/paged'
import { type Bounds, type Range, readRange } from '#web/controls/range'
import { linkTo, type Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import type { Column } from '#web/elements/table'
import { idOf, nameCell, noteLine, taskColumns, timeCell } from '../tasks/parts/cells.ts'
import { FilterBar, withPayloadSearches } from '../tasks/parts/filter-bar.ts'
import { type Filter, parseTaskFilter, toTaskQuery, withTimeRange } from '../tasks/parts/filter.ts'
import { buildTaskAction, movedOnQuestion } from '../tasks/parts/task-actions.ts'
import { useRangedPages } from '../tasks/parts/ranged-pages.ts'
import { plural } from '#web/text/wording'

const isList = ({ page: name, query }: Route): boolean =>
  name === 'dead-letters' || query['view'] === 'list'

/**
 * Returns the time range to use if the URL has none. The `dead-letters` URL shows all dead letters.
 */
const defaultRange = (route: Route): string => (route.page === 'dead-letters' ? 'all' : '1h')

export function Failures(props: PageProps): ComponentChildren {
  const range = readRange(props.route, defaultRange(props.route))
  return h(isList(props.route) ? DeadLetters : Groups, { ...props, range })
}

interface ViewProps extends PageProps {
  readonly range: Range
}

const buildFilter = ({ query }: Route, bounds: Bounds): Filter =>
  withTimeRange(parseTaskFilter({ ...query, states: '' }), 'endTime', bounds)

const isNarrowed = ({ query }: Route, range: Range): boolean =>
  range.name !== 'all' || Object.keys(parseTaskFilter(query)).length > 0

interface FrameView {
  /** Also true while the list loads, because a click on a button can be what reloads it. */
  readonly hasDead: boolean
  readonly reload: () => Promise<void>
  readonly download?: ComponentChildren
}

function renderFailuresPage(
  { route, session, range }: ViewProps,
  view: FrameView,
  ...content: ComponentChildren[]
): ComponentChildren {
  const tab = (label: string, name: string) => {
    const query = { ...route.query, ...firstPage, range: range.name, view: name }
    const href = linkTo(route, { page: 'failures', query })
    return { label, href, isCurrent: isList(route) === (name === 'list') }
  }
  const bulk = { route, filter: buildFilter(route, range.bounds()) }
  const actions = [
    h(
      Menu,
      { label: 'More' },
      h(BulkButton, { ...bulk, kind: purge, label: 'Delete all', isDangerous: true }),
    ),
    h(BulkButton, { ...bulk, kind: retry, label: 'Retry all' }),
  ]
  const mayRetryAll = session.mayCall(retry.all.method, route.namespace)
  const mayRetryOne = session.mayCall(retry.each.method, route.namespace)
  const searches = ['target', 'queue', 'schedule', 'labels', 'error'] as const
  const names = withPayloadSearches(searches, { route, session })
  return page(
    {
      title: 'Failures',
      lead: 'Tasks that are being retried, were given up (dead letters), or expired.',
    },
    [view.download, view.hasDead && mayRetryAll && actions],
    h(OperationProgress, { route, session, onProgress: () => void view.reload() }),
    tabs('Views of the failures', [tab('By cause', ''), tab('Dead letters', 'list')]),
    h(FilterBar, { route, names, range: defaultRange(route) }),
    h(RangeHistogram, { route, of: 'failures', fallback: defaultRange(route) }),
    view.hasDead &&
      mayRetryOne &&
      !mayRetryAll &&
      h(
        'p',
        { class: 'note' },
        'Retrying a whole group needs the role admin. You can retry selected dead letters.',
      ),
    ...content,
  )
}

// -------------------------------------------------------------------------------------- by cause

function Groups(props: ViewProps): ComponentChildren {
  const { route, session, range } = props
  const at = path`/v1/namespaces/${route.namespace}/tasks`
  const live = useLive(JSON.stringify(['failures', at, route.query]), 5_000, async (signal) => {
    const query = { ...toTaskQuery(buildFilter(route, range.bounds())), byCause: 'true' }
    const [failures, all, down] = await Promise.all([
      get<'CountFailuresResponse'>(`${at}:countFailures`, query, signal),
      get<'CountTasksResponse'>(`${at}:count`, { 'filter.states': 'TASK_STATE_FAILED' }, signal),
      fetchDownReceivers(route, signal),
    ])
    return { ...failures, down, deadCount: Number(all.count ?? 0) }
  })
  const { value, reload } = live
  const { groups = [], deadCount = 0, lowerBound = false } = value ?? {}
  const shownCount = groups.reduce((sum, group) => sum + Number(group.deadLetterCount ?? 0), 0)
  const cards = groups.map((group) => {
    const isWorker = group.targetKind === 'worker'
    const down = isWorker ? undefined : value?.down.find(({ target }) => target === group.target)
    const own = { key: groupKey(group), group, range: range.name, down, after: reload }
    return h(GroupCard, { route, session, ...own })
  })
  const others = isNarrowed(route, range) &&
    !lowerBound &&
    deadCount > shownCount && [
      `${plural(deadCount - shownCount, 'other dead letter')} outside this time range or filter. `,
      h('a', { href: linkTo(route, { query: { range: 'all' } }) }, 'Show all'),
    ]
  const none = h('div', { class: 'card' }, empty('No failures', others))
  return renderFailuresPage(
    props,
    { hasDead: value === undefined || shownCount > 0, reload },
    lowerBound &&
      callout(
        'warn',
        'There are more: only the newest failures were counted. Narrow the time range.',
      ),
    loaded(live, () =>
      cards.length === 0
        ? none
        : [
            h('ul', { class: 'failure-groups' }, cards),
            others && h('p', { class: 'note' }, others),
          ],
    ),
  )
}

/**
 * Fetches the receivers whose circuit breaker is open. On an error it returns none, so that the
 * failures can still be shown.
 */
async function fetchDownReceivers(
  { namespace }: Route,
  signal: AbortSignal,
): Promise<Message<'Receiver'>[]> {
  const at = path`/v1/namespaces/${namespace}/receivers`
  const answer = await get<'ListReceiversResponse'>(at, { pageSize: '1000' }, signal).catch(
    () => undefined,
  )
  return answer?.receivers?.filter(({ state }) => state === 'RECEIVER_STATE_CIRCUIT_OPEN') ?? []
}

// ------------------------------------------------------------------------------------ one by one

type Row = Task & {
  readonly hasSucceededLate: boolean
  readonly isSuperseded: boolean
  readonly isSettled: boolean
  readonly hasCallerMovedOn: boolean
  readonly mayHaveCompensated: boolean
  readonly isRetryRefused: boolean
  readonly isOutcomeForgotten: boolean
}

const tasksOf = ({ deadLetters }: Message<'ListDeadLettersResponse'>): Row[] | undefined =>
  deadLetters?.map(({ task = {}, lateSuccessTime, supersededBy, settled, ...letter }) => ({
    ...task,
    hasSucceededLate: lateSuccessTime !== undefined,
    isSuperseded: supersededBy !== undefined,
    isSettled: settled === true,
    hasCallerMovedOn: letter.callerMovedOn === true || letter.hazard?.code === 'CALLER_COMPENSATED',
    isRetryRefused: letter.hazard !== undefined,
    isOutcomeForgotten: letter.hazard?.code === 'OUTCOME_FORGOTTEN',
    mayHaveCompensated: letter.mayHaveCompensated === true,
  }))

function DeadLetters(props: ViewProps): ComponentChildren {
  const { route, session, range } = props
  const list = {
    at: path`/v1/namespaces/${route.namespace}/deadLetters`,
    range,
    queryOf: (bounds: Bounds) => toTaskQuery(buildFilter(route, bounds)),
  }
  const paged = useRangedPages<'ListDeadLettersResponse', Row>(route, list, tasksOf)
  const { items: rows = [], reload } = paged
  const selection = useSelection(rows.map(idOf))
  const mayChange = session.mayCall(retry.each.method, route.namespace)
  const options = {
    keyOf: idOf,
    none: renderNoDeadLetters(route, range),
    selection: mayChange ? selection : undefined,
  }
  const columns = [...buildColumns(route), ...(mayChange ? [retryColumn(props, reload)] : [])]
  const download = downloadButton<'ListDeadLettersResponse', Task>({
    name: `dead-letters-${route.namespace}`,
    at: list.at,
    query: list.queryOf(range.bounds()),
    itemsOf: ({ deadLetters }) => deadLetters?.map(({ task = {} }) => task),
    columns: taskColumns,
  })
  const hasDead = paged.items?.length !== 0
  return renderFailuresPage(
    props,
    { hasDead, reload, download: hasDead && download },
    pagedCard(paged, () => table(rows, options, columns)),
    h(SelectedActions, {
      route,
      session,
      kinds: [retry, cancel, purge],
      rows,
      selection,
      after: reload,
    }),
  )
}

function renderNoDeadLetters(route: Route, range: Range): ComponentChildren {
  if (!isNarrowed(route, range)) return empty('No dead letters')
  const href = linkTo(route, { query: { view: 'list', range: 'all' } })
  return empty('No dead letters in this time range and filter', h('a', { href }, 'Show all'))
}

function buildColumns(route: Route): Column<Row>[] {
  return [
    { title: 'Task', isLong: true, cell: (row) => nameCell(route, row) },
    {
      title: 'Failed',
      cell: ({ endTime, attemptCount }) => [
        timeCell(endTime),
        noteLine(plural(attemptCount, 'attempt')),
      ],
    },
    { title: 'Queue', cell: ({ queue }) => queue },
    {
      title: 'Last error',
      isLong: true,
      cell: ({ lastError, hasSucceededLate, isSuperseded, isSettled, ...row }) => [
        longText(lastError?.message),
        hasSucceededLate && noteLine('succeeded too late'),
        isSuperseded && noteLine(isSettled ? 'settled by a rerun' : 'taken over by a rerun'),
        row.hasCallerMovedOn && noteLine('its caller has moved on'),
        row.mayHaveCompensated && noteLine('may have compensated'),
        row.isOutcomeForgotten && noteLine('may have succeeded'),
      ],
    },
  ]
}

function retryColumn({ route, session }: PageProps, after: () => Promise<void>): Column<Row> {
  const { namespace } = route
  const cell = (row: Row): ComponentChildren => {
    const id = idOf(row)
    const isDependent = row.endReason === 'END_REASON_DEPENDENCY_FAILED'
    if (isDependent && session.mayCall(retry.all.method, namespace)) {
      return h(RetryMembers, { route, name: `Retry members of ${id}`, of: { task: row }, after })
    }
    const question = row.hasCallerMovedOn && !row.isRetryRefused && movedOnQuestion
    const action = buildTaskAction(row, 'retry', `Retrying ${id}.`)
    const look = { label: 'Retry', name: `Retry ${id}` }
    return h(Action, { ...action, ...look, after, ...(question && { question }) })
  }
  return { title: '', isActions: true, cell }
}
