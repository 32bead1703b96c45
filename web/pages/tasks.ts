// The task list and its filters.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { path, type Query } from '../api.ts'
import {
  errorAlert,
  loading,
  longText,
  page,
  pill,
  resourceLink,
  table,
  when,
} from '../controls.ts'
import { skipText, targetText, word } from '../format.ts'
import type { Task } from '../messages.ts'
import { firstPage, searchField, usePages } from '../paged.ts'
import { go, linkTo, type Route } from '../route.ts'
import type { PageProps } from '../session.ts'
import { nextFirst, stateNamed } from '../task-summary.ts'
import { NewTask } from './new-task.ts'

const states = [
  ...['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'],
  ...['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED'],
] as const

export function Tasks({ route, session }: PageProps): ComponentChildren {
  const [isNew, setNew] = useState(false)
  const { namespace } = route
  const add = session.may('EDITOR', namespace)
    ? h('button', { class: 'main', onClick: () => setNew(true) }, 'New task')
    : null
  return page(
    'Tasks',
    add,
    h(Filter, { route }),
    h(TaskList, { key: JSON.stringify([namespace, route.query]), route }),
    isNew ? h(NewTask, { route, close: () => setNew(false) }) : null,
  )
}

// ---------------------------------------------------------------------------------------- filter

function Filter({ route }: { readonly route: Route }): ComponentChildren {
  const { query } = route
  const chosen = (query['states'] ?? '').split(',').filter((state) => state !== '')
  const change = (more: Readonly<Record<string, string>>): void =>
    go(route, { query: { ...query, ...firstPage, ...more } })
  const toggle = (state: string): void => {
    const next = chosen.includes(state) ? chosen.filter((s) => s !== state) : [...chosen, state]
    change({ states: next.join() })
  }
  const chips = states.map((state) => {
    const isOn = chosen.includes(state)
    const look = { class: isOn ? 'chip on' : 'chip', 'aria-pressed': isOn }
    return h('button', { key: state, ...look, onClick: () => toggle(state) }, state.toLowerCase())
  })
  return h(
    'div',
    { class: 'filter' },
    h('div', { class: 'chips' }, chips),
    h(
      'div',
      { class: 'fields' },
      searchField(route, 'id', 'id begins with'),
      searchField(route, 'queue', 'queue'),
      searchField(route, 'schedule', 'schedule'),
      searchField(route, 'target', 'host, connection or worker/…'),
      searchField(route, 'labels', 'labels, such as team=mail'),
      searchField(route, 'error', 'error contains'),
    ),
  )
}

function filterOf({ query }: Route): Query {
  const wanted = (query['states'] ?? '').split(',').filter((state) => state !== '')
  return {
    'filter.states': wanted.map(stateNamed),
    'filter.taskIdPrefix': query['id'] ?? '',
    'filter.queues': query['queue'] ?? '',
    'filter.scheduleId': query['schedule'] ?? '',
    'filter.target': query['target'] ?? '',
    'filter.labelSelector': query['labels'] ?? '',
    'filter.errorContains': query['error'] ?? '',
  }
}

/** The cluster can sort these states by due time, as long as no other filter is set. */
const waitingStates: readonly string[] = ['PENDING', 'READY', 'RETRYING']

function isInOrder({ query }: Route): boolean {
  const { states = '', page: _, row: __, ...others } = query
  const wanted = states.split(',')
  const onlyWaiting = wanted.every((state) => waitingStates.includes(state))
  const hasFirst = wanted.includes('PENDING') || wanted.includes('READY')
  return onlyWaiting && hasFirst && Object.values(others).every((text) => text === '')
}

/** States the order of the list, and links to the lists that are sorted. */
function orderNote(route: Route): ComponentChildren {
  if (isInOrder(route)) return h('p', { class: 'note' }, 'Sorted by due time.')
  const query = { states: waitingStates.join() }
  return h(
    'p',
    { class: 'note' },
    'Not sorted by time. For sorted lists, see ',
    h('a', { href: linkTo(route, { query }) }, 'upcoming tasks'),
    ' and ',
    h('a', { href: linkTo(route, { page: 'dead-letters' }) }, 'latest failures'),
    '.',
  )
}

// ------------------------------------------------------------------------------------------ list

function TaskList({ route }: { readonly route: Route }): ComponentChildren {
  const { namespace } = route
  const at = path`/v1/namespaces/${namespace}/tasks`
  const orderBy = isInOrder(route) ? 'next_attempt_time' : ''
  const query = { ...filterOf(route), orderBy }
  const paged = usePages<'ListTasksResponse', Task>(route, at, query, ({ tasks }) => tasks)
  const { items, error, pager } = paged
  if (items === undefined) return h('div', null, errorAlert(error) ?? loading())
  // A list that fits on one page can be sorted here.
  const isWhole = pager === null
  const rows = isWhole && orderBy === '' ? nextFirst(items) : items
  const note = isWhole ? null : orderNote(route)
  return h('div', { class: 'card' }, errorAlert(error), note, taskTable(rows, route), pager)
}

const isSkipped = (state: Task['state']): boolean => state === 'TASK_STATE_SKIPPED'

function whyOf({ skipReason, lastError }: Task): ComponentChildren {
  return skipReason === undefined ? longText(lastError?.message) : skipText(skipReason)
}

export function taskTable(
  rows: readonly Task[],
  route: Route,
  ofSchedule = false,
): ComponentChildren {
  const idOf = ({ taskId = '' }: Task): string => taskId
  return table(rows, { keyOf: idOf, none: 'No matching tasks.' }, [
    {
      title: 'Task',
      isLong: true,
      cell: (row) =>
        // Skipped occurrences are computed; not all of them exist as tasks.
        ofSchedule && isSkipped(row.state) ? idOf(row) : resourceLink(route, 'tasks', idOf(row)),
    },
    { title: 'State', cell: ({ state }) => pill(word(state, 'TASK_STATE')) },
    {
      title: 'Due or ended',
      cell: ({ state, endTime, nextAttemptTime, scheduleTime }) =>
        // A skip may be recorded long after its scheduled time.
        when(isSkipped(state) ? scheduleTime : (endTime ?? nextAttemptTime ?? scheduleTime)),
    },
    { title: 'Queue', isLong: true, cell: ({ queue }) => queue },
    { title: 'Target', isLong: true, cell: ({ target }) => targetText(target) },
    { title: 'Attempts', isNumber: true, cell: ({ attemptCount = 0 }) => attemptCount },
    { title: 'Reason', isLong: true, cell: whyOf },
  ])
}
