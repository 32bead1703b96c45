// The dead letters page: permanently failed tasks, to retry one by one or in bulk.

import { type ComponentChildren, h } from 'preact'
import { invoke, newRequestId, path, post } from '../api.ts'
import { Action, longText, page, resourceLink, table, when } from '../controls.ts'
import { count, targetText, word } from '../format.ts'
import type { Message } from '../messages.ts'
import { pagedCard, searchField, usePages } from '../paged.ts'
import type { Route } from '../route.ts'
import type { PageProps } from '../session.ts'

type DeadLetter = Message<'DeadLetter'>

const idOf = ({ task }: DeadLetter): string => task?.taskId ?? ''

export function DeadLetters({ route, session }: PageProps): ComponentChildren {
  const { namespace, query } = route
  const at = path`/v1/namespaces/${namespace}/deadLetters`
  const filter = {
    target: query['target'] ?? '',
    errorContains: query['error'] ?? '',
    queues: (query['queue'] ?? '') === '' ? [] : [query['queue'] ?? ''],
  }
  const terms = Object.entries(filter).map(([name, of]) => [`filter.${name}`, of] as const)
  const paged = usePages<'ListDeadLettersResponse', DeadLetter>(
    route,
    at,
    Object.fromEntries(terms),
    ({ deadLetters }) => deadLetters,
  )
  const { items = [], reload: after } = paged
  const mayChange = session.may('EDITOR', namespace)
  const fields = [
    searchField(route, 'queue', 'queue'),
    searchField(route, 'target', 'host, connection or worker/…'),
    searchField(route, 'error', 'error contains'),
  ]
  return page(
    'Dead letters',
    session.may('ADMIN', namespace) && items.length > 0 ? retryAll({ at, filter, after }) : null,
    h('div', { class: 'filter' }, h('div', { class: 'fields' }, fields)),
    pagedCard(paged, (rows) => letterTable(rows, { route, mayChange, after })),
  )
}

/** Counts first, then retries ten per second, so that a recovering receiver is not overrun. */
function retryAll(of: {
  readonly at: string
  readonly filter: Readonly<Record<string, string | readonly string[]>>
  readonly after: () => Promise<void>
}): ComponentChildren {
  const { at, after } = of
  // The server refuses empty filter fields. No filter selects all, as the prompt's count shows.
  const given = Object.entries(of.filter).filter(([, value]) => value.length > 0)
  const filter = Object.fromEntries(given)
  const redrive = async (dryRun: boolean): Promise<Message<'Operation'>> => {
    const request = { filter, options: { dryRun, requestId: newRequestId() } }
    const answer = await post<'RedriveDeadLettersResponse'>(`${at}:redrive`, request)
    return answer.operation ?? {}
  }
  return h(Action, {
    label: 'Retry all',
    question: async () => {
      const { succeededCount } = await redrive(true)
      const many = `Dead letters that match the filter: ${count(succeededCount)}.`
      return `${many} They will be retried, ten per second, with fresh attempts.`
    },
    after,
    act: async () => {
      const { operationId } = await redrive(false)
      return `Retrying, as operation ${operationId}.`
    },
  })
}

function letterTable(
  rows: readonly DeadLetter[],
  how: { readonly route: Route; readonly mayChange: boolean; readonly after: () => Promise<void> },
): ComponentChildren {
  const { route, mayChange, after } = how
  const retry = (row: DeadLetter): ComponentChildren => {
    // The same call as on the task's page, so that it needs the same role.
    const at = path`/v1/namespaces/${route.namespace}/tasks/${idOf(row)}:retry`
    const act = invoke(at, `Retrying ${idOf(row)}.`)
    return h(Action, { label: 'Retry', isQuiet: true, after, act })
  }
  return table(rows, { keyOf: idOf, none: 'No dead letters.' }, [
    { title: 'Task', isLong: true, cell: (row) => resourceLink(route, 'tasks', idOf(row)) },
    { title: 'Since', cell: ({ deadLetterTime }) => when(deadLetterTime) },
    { title: 'Queue', isLong: true, cell: ({ task }) => task?.queue },
    { title: 'Target', isLong: true, cell: ({ task }) => targetText(task?.target) },
    { title: 'Reason', isLong: true, cell: ({ reason }) => word(reason, 'DEAD_LETTER_REASON') },
    { title: 'Last error', isLong: true, cell: ({ task }) => longText(task?.lastError?.message) },
    ...(mayChange ? [{ title: '', cell: retry }] : []),
  ])
}
