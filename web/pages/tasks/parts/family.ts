// Describes how a task waits for other tasks. `awaited` is the progress of the children or
// predecessors that must finish before it runs, and `started` is the progress of the children that
// its own run created. A group of children is sealed once no more can be added.

import { count } from '#web/text/format'
import type { Message, Task } from '#web/messages'
import { plural } from '#web/text/wording'

export type Progress = Message<'GroupProgress'>

/** Returns the progress of the tasks that this task is currently waiting for, if any. */
export function findActiveWait({ awaited, started }: Task): Progress | undefined {
  return [awaited, started].find((one) => one?.deadlineTime !== undefined)
}

export function hasFailedWaiting({ endReason }: Task): boolean {
  return endReason === 'END_REASON_DEPENDENCY_FAILED' || endReason === 'END_REASON_WAIT_TIMEOUT'
}

/**
 * Returns true if the task's own attempt has succeeded, so that only the children that it started
 * remain.
 */
export const hasRun = ({ started }: Task): boolean => started?.sealed === true

/**
 * Returns the task's groups of children: the children that it waits for before its run, and the
 * children that its run started. Predecessors are not children, so they are excluded.
 */
export function listChildGroups({ parent, awaited, started }: Task): Progress[] {
  return [parent?.after ? undefined : awaited, started].filter((one) => one !== undefined)
}

export function childCount(task: Task, name: keyof Progress & `${string}Count`): number {
  return listChildGroups(task).reduce((sum, group) => sum + (group[name] ?? 0), 0)
}

/** Returns a text such as `waits for 3 of 50 children`, or '' if the task is not waiting. */
export function waitText(task: Task): string {
  const wait = findActiveWait(task)
  if (wait === undefined) return ''
  const { unfinishedCount = 0, totalCount } = wait
  if (unfinishedCount === 0) return 'waits for its group to be sealed'
  const all = listChildGroups(task).includes(wait)
    ? plural(totalCount, 'child', 'children')
    : plural(totalCount, 'predecessor')
  return `waits for ${count(unfinishedCount)} of ${all}`
}

export function policyText({ toleratedFailures = 0, sealed }: Progress): string {
  const amount = toleratedFailures < 0 ? 'All' : toleratedFailures && count(toleratedFailures)
  return `${amount || 'None'} may fail.${sealed ? '' : ' Not sealed: more may come.'}`
}

/**
 * Builds the confirmation prompt for running a task that is waiting for other tasks, or that has
 * failed because of them.
 */
export function runQuestion(task: Task): string {
  const { totalCount = 0, completedCount = 0, sealed } = task.started ?? task.awaited ?? {}
  const what = hasRun(task) ? 'counts as completed, and does not run again' : 'runs now'
  return (
    `The task ${what}. Of the ${plural(totalCount, 'task')} that it waited for, ` +
    `${count(completedCount)} succeeded; any that are unfinished go on.` +
    (sealed ? '' : ' Its group is sealed, and takes no more children.')
  )
}

export function cancelQuestion(task: Task): string {
  const unfinished = childCount(task, 'unfinishedCount')
  const children = plural(unfinished, 'unfinished child', 'unfinished children')
  return [
    'The task will not run again.',
    unfinished > 0 && `This also cancels its ${children}, and all tasks below.`,
    task.parent && 'It counts as a failure for the tasks that wait for it.',
    task.eventCount && `Its ${plural(task.eventCount, 'event')} will not be delivered.`,
    'This cannot be undone.',
  ]
    .filter(Boolean)
    .join(' ')
}
