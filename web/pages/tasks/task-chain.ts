// The card that shows a chain as its steps in order, on the page of each of its steps.

import { type ComponentChildren, h } from 'preact'
import { ApiError, get, path } from '#web/api/api'
import { breakable, card, longText, table } from '#web/controls/controls'
import { targetText } from '#web/text/format'
import type { Task } from '#web/messages'
import { OperationProgress } from '../operations/progress.ts'
import { linkTo } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import { dueCell, idOf, inputLine, noteLine, stateCell } from './parts/cells.ts'
import { findPosition, mayEndChain, orderSteps, type Steps } from './chain.ts'
import { hasFailedWaiting } from './parts/family.ts'
import { toTaskQuery } from './parts/filter.ts'
import { useInputs } from './parts/inputs.ts'
import { retryChildrenButton } from './task-children.ts'

/** Loads the chain that the task ends, or else the chain in which it is an earlier step. */
export async function loadChain(
  namespace: string,
  task: Task,
  signal: AbortSignal,
): Promise<Steps | undefined> {
  const at = path`/v1/namespaces/${namespace}/tasks`
  const loadSteps = async (last: Task): Promise<Steps | undefined> => {
    if (!mayEndChain(last)) return undefined
    const query = { ...toTaskQuery({ parentId: idOf(last) }), pageSize: '200' }
    const { tasks = [], nextPageToken } = await get<'ListTasksResponse'>(at, query, signal)
    // The children that the last step has started can fill the page. A step that is merely on a
    // later page must not be shown as deleted.
    const steps = orderSteps(last, tasks)
    return nextPageToken && steps?.includes(undefined) ? undefined : steps
  }
  const own = await loadSteps(task)
  if (own !== undefined || findPosition(task) === undefined) return own
  try {
    const parentAt = at + path`/${task.parent?.taskId ?? ''}`
    const parent = await get<'GetTaskResponse'>(parentAt, { view: 'VIEW_BASIC' }, signal)
    return await loadSteps(parent.task ?? {})
  } catch (error) {
    if (error instanceof ApiError && error.status === 'NOT_FOUND') return undefined
    throw error
  }
}

interface ChainProps extends PageProps {
  readonly steps: Steps
  /** Whether this card offers to retry the failed steps, because no card of children does. */
  readonly offersRetry: boolean
  readonly reload: () => Promise<void>
}

export function Chain({ steps, offersRetry, reload, ...props }: ChainProps): ComponentChildren {
  const { route } = props
  const stored = steps.filter((step) => step !== undefined)
  const inputOf = useInputs(props, stored)
  // The numbers are those in the steps' names, which the server's explanations use too.
  const rows = steps.map((task, number) => ({ task, number }))
  const renderName = ({ task, number }: (typeof rows)[number]): ComponentChildren => {
    if (task === undefined) return [`#${number}`, noteLine('This step has been deleted.')]
    const name = [`#${number} `, breakable(task.target?.worker?.handler || targetText(task.target))]
    const title =
      idOf(task) === route.id
        ? [name, ' ', h('span', { class: 'own-name' }, '(this task)')]
        : h('a', { href: linkTo(route, { id: idOf(task) }) }, name)
    return [title, inputLine(inputOf(task))]
  }
  const doneCount = stored.filter(({ state }) => state === 'TASK_STATE_COMPLETED').length
  const isWhole = stored.length === steps.length
  const note = isWhole && `${doneCount} of ${steps.length} steps completed`
  const actions = offersRetry && retryChildrenButton(props, steps.at(-1) ?? {}, reload)
  // Every later step repeats the error of the step that failed, which would hide where it began.
  const renderError = (task: Task, at: number): ComponentChildren =>
    at > 0 && hasFailedWaiting(task) && steps[at - 1]?.state === 'TASK_STATE_FAILED'
      ? null
      : longText(task.lastError?.message)
  return [
    offersRetry && h(OperationProgress, { ...props, onProgress: () => void reload() }),
    card(
      { title: 'Chain', note, actions },
      table(rows, { keyOf: ({ task, number }) => task?.taskId ?? number, none: '' }, [
        { title: 'Step', isLong: true, cell: renderName },
        { title: 'State', cell: ({ task }) => task && stateCell(task) },
        { title: 'Due or ended', cell: ({ task }) => task && dueCell(task) },
        {
          title: 'Last error',
          isLong: true,
          cell: ({ task, number }) => task && renderError(task, number),
        },
      ]),
    ),
  ]
}
