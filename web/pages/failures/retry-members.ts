// The button for tasks that have failed only because of tasks that they waited for. A retry of such
// a task would be refused. This retries the failed members of its group instead, which resumes it.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import type { Outcome } from '#web/api/actions'
import { get, path, post } from '#web/api/api'
import { Action } from '#web/controls/controls'
import type { Task } from '#web/messages'
import { retry } from '../operations/bulk-kinds.ts'
import { describeEnd, type Operation } from '../operations/operation-words.ts'
import { watchOperation } from '../operations/progress.ts'
import type { Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import { type Filter, toTaskQuery } from '../tasks/parts/filter.ts'
import { plural } from '#web/text/wording'

/** A filter names only one parent, so each group takes a bulk operation of its own. */
const groupsMax = 20

interface MembersProps {
  readonly route: Route
  /** The accessible name of the button. */
  readonly name: string
  /** The failed task, or a filter that selects such tasks. */
  readonly of: { readonly task: Task } | { readonly filter: Filter }
  readonly after?: (() => unknown) | undefined
}

export function RetryMembers({ route, name, of, after }: MembersProps): ComponentChildren {
  const { namespace } = route
  const at = path`/v1/namespaces/${namespace}/`
  const rate = retry.all.perSecond
  const [ids, setIds] = useState<readonly string[]>([])
  const question = async (): Promise<string> => {
    const all = findGroups('task' in of ? [of.task] : await listDeadLetters(at, of.filter))
    if (all.length === 0) {
      throw new Error('No member has failed. Cancelled and expired ones cannot be retried.')
    }
    setIds(all.slice(0, groupsMax))
    const isCut = all.length > groupsMax
    const groups = isCut ? `the newest ${groupsMax} groups` : plural(all.length, 'group')
    return (
      `The failed members of ${groups} will be ${retry.done}. ` +
      `The tasks that waited for them then resume.${isCut ? ' Repeat this for the others.' : ''}`
    )
  }
  const act = async (requestId: string): Promise<Outcome> => {
    const operations: Operation[] = []
    for (const [i, parentId] of ids.entries()) {
      const filter = { parentId, includeDescendants: true }
      const request = { filter, options: { maxPerSecond: rate, requestId: `${requestId}-${i}` } }
      const answer = await post<'RedriveDeadLettersResponse'>(at + retry.all.path, request)
      watchOperation(answer.operation ?? {}, `Members of ${parentId}`)
      operations.push(answer.operation ?? {})
    }
    return { operations, done: describeEnd(retry) }
  }
  const command = ids
    .map((parent) => schedctl('dlq redrive', [], { namespace, parent, rate }))
    .join('\n')
  const reload = async (): Promise<void> => void (await after?.())
  return h(Action, { label: 'Retry members', name, question, act, command, after: reload })
}

async function listDeadLetters(at: string, filter: Filter): Promise<Task[]> {
  const query = { ...toTaskQuery(filter), pageSize: '500' }
  const { deadLetters = [] } = await get<'ListDeadLettersResponse'>(`${at}deadLetters`, query)
  return deadLetters.map(({ task = {} }) => task)
}

/** Returns the ids of the parents below which the causes of these tasks' failures are. */
function findGroups(tasks: readonly Task[]): string[] {
  const dependent = tasks.filter(
    ({ endReason, awaited, started }) =>
      endReason === 'END_REASON_DEPENDENCY_FAILED' &&
      (started?.failedCount ?? awaited?.failedCount) !== undefined,
  )
  // A task with predecessors, such as a step of a chain, has waited for its parent's children.
  const findParentId = ({ taskId = '', parent, started }: Task): string =>
    parent?.after && !started ? (parent.taskId ?? '') : taskId
  const ids = new Set(dependent.map(findParentId))
  // The retry of a group includes the groups inside it.
  const inner = dependent.filter(({ parent }) => ids.has(parent?.taskId ?? ''))
  for (const { taskId = '' } of inner) ids.delete(taskId)
  return [...ids]
}
