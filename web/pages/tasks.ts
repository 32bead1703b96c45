// Tasks of a namespace, found by what they are, and a form for new ones.

import { h } from 'preact'
import { useState } from 'preact/hooks'
import { get, path, type Query } from '../api.ts'
import { longText, pill, table, trouble, waiting, when } from '../controls.ts'
import type { Drawn } from '../drawn.ts'
import { word } from '../format.ts'
import type { Task } from '../messages.ts'
import { firstPage, usePages } from '../paged.ts'
import { go, linkTo, type Route } from '../route.ts'
import { searchField } from '../search-field.ts'
import type { PageProps } from '../session.ts'
import { skipText } from '../skip-text.ts'
import { targetText } from '../target-text.ts'
import { stateNamed } from '../task-counts.ts'
import { nextFirst } from '../task-order.ts'
import { NewTask } from './new-task.ts'

const states = [
  ...['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'],
  ...['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED'],
] as const

const pageSize = '100'

export function Tasks({ route, session }: PageProps): Drawn {
  const [isNew, setNew] = useState(false)
  const { namespace } = route
  const add = session.may('EDITOR', namespace)
    ? h('button', { class: 'main', onClick: () => setNew(true) }, 'New task')
    : null
  return h(
    'div',
    { class: 'page' },
    h('header', null, h('h1', null, 'Tasks'), add),
    h(Filter, { route }),
    h(TaskList, { key: JSON.stringify([namespace, route.query]), route }),
    isNew ? h(NewTask, { route, close: () => setNew(false) }) : null,
  )
}

// ---------------------------------------------------------------------------------------- filter

function Filter({ route }: { readonly route: Route }): Drawn {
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

/** Of these the cluster knows which is next, as long as nothing else is asked for. */
const waitingStates: readonly string[] = ['PENDING', 'READY', 'RETRYING']

function isInOrder({ query }: Route): boolean {
  const { states = '', page: _, row: __, ...others } = query
  const wanted = states.split(',')
  const onlyWaiting = wanted.every((state) => waitingStates.includes(state))
  const hasFirst = wanted.includes('PENDING') || wanted.includes('READY')
  return onlyWaiting && hasFirst && Object.values(others).every((text) => text === '')
}

/** In which order the list is, and where there is another one. */
function orderNote(route: Route): Drawn {
  if (isInOrder(route)) return h('p', { class: 'note' }, 'The next one first.')
  const query = { states: waitingStates.join() }
  return h(
    'p',
    { class: 'note' },
    'In no order of time. In order are ',
    h('a', { href: linkTo(route, { query }) }, 'what runs next'),
    ' and ',
    h('a', { href: linkTo(route, { page: 'dead-letters' }) }, 'what failed last'),
    '.',
  )
}

// ------------------------------------------------------------------------------------------ list

function TaskList({ route }: { readonly route: Route }): Drawn {
  const { namespace } = route
  const at = path`/v1/namespaces/${namespace}/tasks`
  const orderBy = isInOrder(route) ? 'next_attempt_time' : ''
  const asked = { ...filterOf(route), pageSize, orderBy }
  const { items, error, pager } = usePages(
    { name: 'tasks', route },
    {
      load: (pageToken, signal) => get<'ListTasksResponse'>(at, { ...asked, pageToken }, signal),
      itemsOf: ({ tasks }) => tasks,
    },
  )
  if (items === undefined) return h('div', null, trouble(error) ?? waiting())
  // All of a short list can be put in order here.
  const isWhole = pager === null
  const rows = isWhole && orderBy === '' ? nextFirst(items) : items
  const note = isWhole ? null : orderNote(route)
  return h('div', { class: 'card' }, trouble(error), note, taskTable(rows, route), pager)
}

const isSkipped = (state: Task['state']): boolean => state === 'TASK_STATE_SKIPPED'

function whyOf({ skipReason, lastError }: Task): Drawn {
  return skipReason === undefined ? longText(lastError?.message) : skipText(skipReason)
}

export function taskTable(rows: readonly Task[], route: Route, ofSchedule = false): Drawn {
  const idOf = ({ taskId = '' }: Task): string => taskId
  return table(
    rows,
    [
      {
        title: 'Task',
        isLong: true,
        cell: (row) =>
          // Times that a schedule skips are worked out, not all of them are tasks.
          ofSchedule && isSkipped(row.state)
            ? idOf(row)
            : h('a', { href: linkTo(route, { page: 'tasks', id: idOf(row) }) }, idOf(row)),
      },
      { title: 'State', cell: ({ state }) => pill(word(state, 'TASK_STATE')) },
      {
        title: 'Due or ended',
        cell: ({ state, endTime, nextAttemptTime, scheduleTime }) =>
          // What was skipped may have been written down long after its time.
          when(isSkipped(state) ? scheduleTime : (endTime ?? nextAttemptTime ?? scheduleTime)),
      },
      { title: 'Queue', isLong: true, cell: ({ queue }) => queue },
      { title: 'Target', isLong: true, cell: ({ target }) => targetText(target) },
      { title: 'Attempts', isNumber: true, cell: ({ attemptCount = 0 }) => attemptCount },
      { title: 'Why', isLong: true, cell: whyOf },
    ],
    { keyOf: idOf, none: 'No task is like that.' },
  )
}
