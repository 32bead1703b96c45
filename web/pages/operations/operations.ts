// The operations page, which lists running and finished bulk changes and other long-running work.

import { type ComponentChildren, h } from 'preact'
import { get } from '#web/api/api'
import { plainMessage } from '#web/api/plain-message'
import {
  copyButton,
  empty,
  loaded,
  longText,
  page,
  table,
  tabs,
  relativeTime,
} from '#web/controls/controls'
import { formatSpan } from '#web/text/format'
import { useLive } from '#web/api/live'
import {
  formatSelection,
  isActive,
  type Operation,
  operationPill,
  operationTitle,
  progressBar,
  progressText,
  stopButton,
} from './operation.ts'
import { linkTo } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import { noteLine } from '../tasks/parts/cells.ts'

const pagesMax = 10

export function Operations({ route, session }: PageProps): ComponentChildren {
  const { namespace, query } = route
  // The API returns cluster-wide operations, such as backups, only in the list for all namespaces.
  // Request that list if the user may see it, and filter it here.
  const scope = session.may('VIEWER') ? '' : namespace
  const live = useLive(`operations ${namespace}`, 2_000, async (signal) => {
    const all = await fetchAllOperations(scope, signal)
    return all.filter((operation) => (operation.namespace ?? namespace) === namespace).sort(byRank)
  })
  const showsDryRuns = query['view'] === 'dry-runs'
  const ofView = (isDry: boolean): Operation[] | undefined =>
    live.value?.filter(({ dryRun = false }) => dryRun === isDry)
  const tab = (label: string, view: string) => {
    const isDry = view !== ''
    const href = linkTo(route, { query: { view } })
    return { label, href, count: ofView(isDry)?.length, isCurrent: isDry === showsDryRuns }
  }
  const none = showsDryRuns
    ? empty('No dry runs', 'A dry run counts what an operation would change, and changes nothing.')
    : empty('No operations', 'Changes to many tasks or schedules appear here for seven days.')
  const list = table(ofView(showsDryRuns) ?? [], { keyOf: (row) => row.operationId, none }, [
    { title: 'Operation', isLong: true, cell: renderTitle },
    { title: 'State', cell: operationPill },
    { title: 'Progress', isLong: true, cell: renderProgress },
    { title: 'Started', cell: ({ createTime }) => relativeTime(createTime) },
    { title: 'Took', isNumber: true, cell: formatElapsedTime },
    { title: '', isActions: true, cell: (row) => stopButton(row, session, live.reload) },
  ])
  return page(
    { title: 'Operations', lead: 'Long work that the cluster carries on through failovers.' },
    null,
    tabs('Views of the operations', [tab('Changes', ''), tab('Dry runs', 'dry-runs')]),
    loaded(live, () => h('div', { class: 'card' }, list)),
  )
}

async function fetchAllOperations(namespace: string, signal: AbortSignal): Promise<Operation[]> {
  const all: Operation[] = []
  let pageToken = ''
  for (let pages = 0; pages < pagesMax; pages += 1) {
    const query = { namespace, pageToken, pageSize: '1000' }
    const answer = await get<'ListOperationsResponse'>('/v1/operations', query, signal)
    all.push(...(answer.operations ?? []))
    pageToken = answer.nextPageToken ?? ''
    if (pageToken === '') break
  }
  return all
}

/** Sorts running operations first, and then from newest to oldest. */
function byRank(a: Operation, b: Operation): number {
  const newer = Date.parse(b.createTime ?? '') - Date.parse(a.createTime ?? '')
  return Number(isActive(b)) - Number(isActive(a)) || newer
}

function renderTitle(operation: Operation): ComponentChildren {
  const { operationId = '', createdBy, namespace } = operation
  const more = [namespace === undefined && 'whole cluster', createdBy && `by ${createdBy}`]
  const note = [operationId, ...more].filter(Boolean).join(', ')
  const copy = copyButton(operationId, `id ${operationId}`)
  const selection = operation.selection && noteLine(longText(formatSelection(operation.selection)))
  return [
    operationTitle(operation),
    selection,
    h('div', { class: 'note cell-note operation-id' }, note, copy),
  ]
}

function renderProgress(operation: Operation): ComponentChildren {
  const failures = operation.failures?.map(({ resourceId, error }) =>
    h('li', null, `${resourceId}: ${plainMessage(error?.message)}`),
  )
  return [
    progressText(operation),
    progressBar(operation),
    failures?.length
      ? h('details', null, h('summary', null, 'What failed'), h('ul', null, failures))
      : null,
  ]
}

function formatElapsedTime({ createTime = '', endTime }: Operation): string {
  return endTime === undefined
    ? ''
    : formatSpan(Math.max(0, Date.parse(endTime) - Date.parse(createTime)))
}
