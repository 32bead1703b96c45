// What a task waits for, and what that means for its actions, in words. Pure.

import { count } from '../format.ts'
import type { Message, Task } from '../messages.ts'
import { plural } from '../wording.ts'

export type Progress = Message<'GroupProgress'>

/** Undefined unless the task waits for others now. */
export function waitOf({ awaited, started }: Task): Progress | undefined {
  return [awaited, started].find((one) => one?.deadlineTime !== undefined)
}

export function hasFailedWaiting({ endReason }: Task): boolean {
  return endReason === 'END_REASON_DEPENDENCY_FAILED' || endReason === 'END_REASON_WAIT_TIMEOUT'
}

/** Its attempt has succeeded and will not be repeated: only its children are left. */
export const hasRun = ({ started }: Task): boolean => started?.sealed === true

/** A task may have children before its run, and start more. Predecessors are not among them. */
export function groupsOf({ parent, awaited, started }: Task): Progress[] {
  return [parent?.after ? undefined : awaited, started].filter((one) => one !== undefined)
}

export function childCount(task: Task, name: keyof Progress & `${string}Count`): number {
  return groupsOf(task).reduce((sum, group) => sum + (group[name] ?? 0), 0)
}

/** Such as `waits for 3 of 50 children`; '' if it does not wait. */
export function waitText(task: Task): string {
  const wait = waitOf(task)
  if (wait === undefined) return ''
  const { unfinishedCount = 0, totalCount } = wait
  if (unfinishedCount === 0) return 'waits for its group to be sealed'
  const all = groupsOf(task).includes(wait)
    ? plural(totalCount, 'child', 'children')
    : plural(totalCount, 'predecessor')
  return `waits for ${count(unfinishedCount)} of ${all}`
}

export function policyText({ toleratedFailures = 0, sealed }: Progress): string {
  const amount = toleratedFailures < 0 ? 'All' : toleratedFailures && count(toleratedFailures)
  return `${amount || 'None'} may fail.${sealed ? '' : ' Not sealed: more may come.'}`
}

/** For a task that waits, or has failed by its wait. */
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
