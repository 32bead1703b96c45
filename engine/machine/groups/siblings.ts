// Maintains the linked list of a task's children. When the task is cancelled, cancel-descendants.ts
// follows this list to cancel the children.
//   GROUP-8. Every stored child can be reached from its parent's `lastChild`. A dead letter may
//       outlive its siblings and then be redriven, and a cancel of its parent must still find it.

import { hasLostChildren, readChild, parentOf } from './ancestors.ts'
import type { Link } from '../records/family-records.ts'
import { isRuleActive } from '../level.ts'
import type { TaskRecord } from '../records/records.ts'
import { amendFamily, type State } from '../state.ts'
import { countRemoval } from '../undo/cancel-marks.ts'

/** Makes the sibling before a new child point to it. */
export function linkChild(state: State, key: string, { previous, parentNumber }: Link): void {
  if (isRuleActive(state, 'siblingsStayLinked'))
    amendLink(state, previous, parentNumber, { next: key })
}

/**
 * Links the neighbours of a child that is about to be removed to each other. No cancellation can be
 * walking the list, because children are not removed during one (GROUP-4).
 */
export function unlinkChild(state: State, task: TaskRecord): void {
  const link = task.extra?.family?.link
  if (link === undefined || !isRuleActive(state, 'siblingsStayLinked')) return
  countRemoval(state, task, 1)
  const parent = parentOf(state.tasks, task)
  if (parent === undefined) return
  const isFirstLoss = parent.state === 'FAILED' && !hasLostChildren(parent)
  if (isFirstLoss && isRuleActive(state, 'deadLettersStay'))
    amendFamily(state, parent, { hasLostChildren: true })
  const { previous, next } = link
  amendLink(state, previous, parent.number, { next })
  if (next !== undefined) amendLink(state, next, parent.number, { previous })
  if (parent.extra?.family?.lastChild === task.key)
    amendFamily(state, parent, { lastChild: previous })
}

/**
 * Returns whether a removed child's place in its parent's list is still there. That is the gap that
 * it has left, or its own key if it was removed while its parent's record was gone.
 */
export function canRelinkChild(state: State, task: TaskRecord): boolean {
  const link = task.extra?.family?.link
  const parent = parentOf(state.tasks, task)
  // A child without a rank was added before children were linked in both directions.
  if (link?.rank === undefined || parent === undefined) return true
  const named =
    link.next === undefined
      ? parent.extra?.family?.lastChild
      : readChild(state.tasks, link.next, parent.number)?.extra?.family?.link?.previous
  return named === link.previous || named === task.key
}

/** Reverses `unlinkChild`. The removed record still names the neighbours that it had (UNDO-3). */
export function relinkChild(state: State, task: TaskRecord): void {
  countRemoval(state, task, -1)
  const link = task.extra?.family?.link
  const parent = parentOf(state.tasks, task)
  if (link === undefined || parent === undefined) return
  const { key } = task
  amendLink(state, link.previous, parent.number, { next: key })
  if (link.next !== undefined) amendLink(state, link.next, parent.number, { previous: key })
  if (parent.extra?.family?.lastChild === link.previous)
    amendFamily(state, parent, { lastChild: key })
}

function amendLink(state: State, key: string, parentNumber: number, change: Partial<Link>): void {
  const child = key === '' ? undefined : readChild(state.tasks, key, parentNumber)
  const link = child?.extra?.family?.link
  if (child && link) amendFamily(state, child, { link: { ...link, ...change } })
}
