// The card that lists a task's children on the task's page. The counts come from the counters in
// the parent's record, because counting a million children would have to read them all.

import { type ComponentChildren, h } from 'preact'
import { path } from '#web/api/api'
import { card, errorAlert, loading, longText, meter, table, tabs } from '#web/controls/controls'
import { count } from '#web/text/format'
import { breakable } from '#web/elements/inline'
import type { Task } from '#web/messages'
import { BulkButton } from '../operations/bulk-all.ts'
import { retry } from '../operations/bulk-kinds.ts'
import { OperationProgress } from '../operations/progress.ts'
import { usePages } from '#web/controls/paged'
import { linkTo, type Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import type { Column } from '#web/elements/table'
import { toTaskState } from '#web/text/task-summary'
import { capitalized } from '#web/text/wording'
import { dueCell, idOf, stateCell, targetLine, taskTitle } from './parts/cells.ts'
import { childCount, listChildGroups, policyText, type Progress } from './parts/family.ts'
import { toTaskQuery } from './parts/filter.ts'

/** The card's tabs. The first tab that has any children is selected by default. */
const views = [
  { name: 'failed', states: ['FAILED'] },
  { name: 'unfinished', states: ['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'] },
  { name: 'cancelled', states: ['CANCELLED', 'EXPIRED'] },
  { name: 'completed', states: ['COMPLETED'] },
] as const

export function Children({
  task,
  ...props
}: PageProps & { readonly task: Task }): ComponentChildren {
  const { route } = props
  const { namespace, id } = route
  const view =
    views.find(({ name }) => name === route.query['children']) ??
    views.find(({ name }) => childCount(task, `${name}Count`) > 0) ??
    views[1]
  const totalCount = childCount(task, `${view.name}Count`)
  const { items, error, pager, reload } = usePages<'ListTasksResponse', Task>(
    // Put the tab into the link to the next page. Otherwise the default tab could change, and the
    // page token would be used with a different filter.
    { ...route, query: { ...route.query, children: view.name } },
    { at: path`/v1/namespaces/${namespace}/tasks`, totalCount },
    toTaskQuery({ parentId: id, states: view.states.map(toTaskState) }),
    ({ tasks }) => tasks,
  )
  const choices = views.map(({ name }) => ({
    label: name === 'cancelled' ? 'Cancelled or expired' : capitalized(name),
    count: childCount(task, `${name}Count`),
    href: linkTo(route, { id, query: { children: name } }),
    isCurrent: name === view.name,
  }))
  const actions = [
    retryChildrenButton(props, task, reload),
    h('a', { class: 'button', href: linkTo(route, { query: { parent: id } }) }, 'Search'),
  ]
  const none = totalCount > 0 ? 'None on this page. Ended ones may have been deleted.' : 'None.'
  const bars = listChildGroups(task).map((group) =>
    renderProgressBar(group, group === task.started),
  )
  return [
    h(OperationProgress, { ...props, onProgress: () => void reload() }),
    card(
      { title: 'Children', actions },
      h('div', { class: 'group-progress' }, bars, tabs('Children by state', choices)),
      errorAlert(error),
      items ? table(items, { keyOf: idOf, none }, buildColumns(route)) : !error && loading(),
      pager,
    ),
  ]
}

/** Renders the button that retries a task's failed children and all failed tasks below them. */
export function retryChildrenButton(
  { route, session }: PageProps,
  task: Task,
  after: () => Promise<void>,
): ComponentChildren {
  const failedCount = childCount(task, 'failedCount')
  const mayRetry =
    task.state !== 'TASK_STATE_CANCELLED' && session.mayCall(retry.all.method, route.namespace)
  if (!mayRetry || failedCount === 0) return false
  const look = { label: `Retry ${count(failedCount)} failed`, subject: `Children of ${idOf(task)}` }
  const filter = { parentId: idOf(task), includeDescendants: true }
  return h(BulkButton, { ...look, route, kind: retry, filter, after })
}

function renderProgressBar(group: Progress, isStarted: boolean): ComponentChildren {
  const { totalCount = 0, unfinishedCount = 0, completedCount = 0 } = group
  const endedCount = totalCount - unfinishedCount
  const label = isStarted ? 'Started by its run' : 'Before its run'
  const text = `${label}: ${count(endedCount)} of ${count(totalCount)} ended. ${policyText(group)}`
  const tone = endedCount > completedCount ? 'warn' : 'good'
  // Until a group is sealed its size is unknown, and a full bar would look like a finished group.
  return h('div', null, text, group.sealed && meter(endedCount, totalCount, label, tone))
}

function buildColumns(route: Route): Column<Task>[] {
  const nameCell = (child: Task): ComponentChildren => {
    const href = linkTo(route, { id: idOf(child) })
    if (child.target?.worker?.handler) return h('a', { href }, taskTitle(child))
    return [h('a', { href }, breakable(child.parent?.name ?? '')), targetLine(child)]
  }
  return [
    { title: 'Child', isLong: true, cell: nameCell },
    { title: 'State', cell: stateCell },
    { title: 'Due or ended', cell: dueCell },
    { title: 'Last error', isLong: true, cell: ({ lastError }) => longText(lastError?.message) },
  ]
}
