// Walks the links of a task family, which is a root task and all its descendants. It finds a task's
// ancestors, and decides whether another task still needs its record. A task's successors are the
// siblings that run after it.
//   GROUP-4. A task's record is kept while an ancestor is unfinished or FAILED, while a successor
//       may still read its result, and while the task or an ancestor has unfinished children.
//       A FAILED ancestor keeps it only until its own retention ends.
//   GROUP-12. A FAILED task never runs again once one of its children has been removed. Its handler
//       would start that child anew, and its tally would count the child twice.

import { groupBarrierOf } from '../records/family-records.ts'
import type { TaskRecord } from '../records/records.ts'
import { hasEnded, isParked } from '../tasks/task-rules.ts'

/** A reader of the shard's tasks. */
export interface Relatives {
  read(key: string): TaskRecord | undefined
}

export function parentOf(tasks: Relatives, task: TaskRecord): TaskRecord | undefined {
  const link = task.extra?.family?.link
  if (link === undefined) return undefined
  const parent = tasks.read(link.parentKey)
  return parent?.number === link.parentNumber ? parent : undefined
}

/** Returns the task's ancestors, from its parent up to the root. */
export function ancestorsOf(tasks: Relatives, task: TaskRecord): TaskRecord[] {
  const ancestors: TaskRecord[] = []
  for (let one = parentOf(tasks, task); one; one = parentOf(tasks, one)) ancestors.push(one)
  return ancestors
}

/**
 * Reads the child that is stored under `key`. Task ids can be reused, so a child of an earlier
 * parent with the same id is ignored. That parent had a different task number.
 */
export function readChild(
  tasks: Relatives,
  key: string,
  parentNumber: number,
): TaskRecord | undefined {
  const child = tasks.read(key)
  return child?.extra?.family?.link?.parentNumber === parentNumber ? child : undefined
}

export function hasCancelledAncestor(tasks: Relatives, task: TaskRecord): boolean {
  if (task.extra?.family?.link === undefined) return false
  return ancestorsOf(tasks, task).some(
    ({ state, extra }) => state === 'CANCELLED' || extra?.family?.sweep !== undefined,
  )
}

/**
 * Returns the task that prevents the removal of this task's record, if there is one. It may be the
 * task itself, an ancestor or a successor (GROUP-4).
 */
export function findRemovalBlocker(tasks: Relatives, task: TaskRecord): TaskRecord | undefined {
  const family = task.extra?.family
  if (family === undefined) return undefined
  if (hasUnfinishedChildren(task) || (!hasEnded(task) && family.lastChild !== '')) return task
  const ancestor = ancestorsOf(tasks, task).findLast(
    (one) => (mayStillRun(one) && !staysOnlyForChildren(one)) || hasUnfinishedChildren(one),
  )
  const { link } = family
  if (ancestor !== undefined || link === undefined || task.state !== 'COMPLETED') return ancestor
  const successors = link.followers.map((key) => readChild(tasks, key, link.parentNumber))
  return successors.find((successor) => successor !== undefined && mayStillRun(successor))
}

export function mayStillRun(task: TaskRecord): boolean {
  return !hasEnded(task) || task.state === 'FAILED'
}

/**
 * A failed parent that a copy has superseded outlasts its retention until its children are gone
 * (`keepForChildren`). If it still kept them too, none of them would ever be removed.
 */
function staysOnlyForChildren(task: TaskRecord): boolean {
  return task.state === 'FAILED' && isParked(task)
}

export function hasLostChildren({ extra }: TaskRecord): boolean {
  return extra?.family?.hasLostChildren === true
}

function hasUnfinishedChildren({ extra }: TaskRecord): boolean {
  const family = extra?.family
  if (family === undefined) return false
  const unfinished = (groupBarrierOf(family)?.unfinished ?? 0) + (family.started?.unfinished ?? 0)
  return unfinished + (family.called?.unfinished ?? 0) > 0 || family.sweep !== undefined
}
