// A task that a bulk operation cancels gets a mark, with which that operation can be undone. This
// file sets and clears the marks. They exist only if a command names its operation, which commands
// do from feature level 12 on.
//   UNDO-1. A task loses its mark when a client cancels it by id, even though it is cancelled
//       already. That client has been told that the task will not run, so no undo may bring it
//       back.

import { ancestorsOf, readChild, type Relatives } from '../groups/ancestors.ts'
import type { CancelMark, TaskRecord } from '../records/records.ts'
import { amendCancelMark, type State } from '../state.ts'

/** Builds the mark for a task that is about to be cancelled, unless it must stay cancelled. */
export function buildCancelMark(task: TaskRecord, operation?: string): CancelMark | undefined {
  const { state, nextAttemptAtMs, endedAtMs, endReason, extra } = task
  if (operation === undefined || extra?.isReplaced === true) return undefined
  // An operation can cancel the callbacks that report its own cancels. An undo makes them untrue.
  if (extra?.cause?.task.extra?.cancelMark?.operation === operation) return undefined
  const mark = { operation, state, nextAttemptAtMs, removedCount: 0 }
  if (state !== 'FAILED') return mark
  return { ...mark, failure: { endedAtMs, endReason, endNote: extra?.endNote ?? '' } }
}

/** Returns the operation, if any, that has cancelled the nearest cancelled ancestor. */
export function findOperationAbove(tasks: Relatives, task: TaskRecord): string | undefined {
  const cancelled = ancestorsOf(tasks, task).find(({ state }) => state === 'CANCELLED')
  return cancelled?.extra?.cancelMark?.operation
}

export function clearCancelMark(state: State, task: TaskRecord): void {
  if (task.extra?.cancelMark !== undefined) amendCancelMark(state, task, undefined)
}

/** Lists the tasks that cannot run without this record: its ancestors and its successors. */
export function listDependents(tasks: Relatives, task: TaskRecord): TaskRecord[] {
  const link = task.extra?.family?.link
  if (link === undefined) return []
  const successors = link.followers.flatMap((key) => readChild(tasks, key, link.parentNumber) ?? [])
  return [...ancestorsOf(tasks, task), ...successors]
}

/** Tells the marked tasks that need this record that it is being removed (1), or is back (-1). */
export function countRemoval(state: State, task: TaskRecord, change: 1 | -1): void {
  for (const dependent of listDependents(state.tasks, task)) {
    const mark = dependent.extra?.cancelMark
    if (mark === undefined) continue
    const removedCount = Math.max(0, mark.removedCount + change)
    amendCancelMark(state, dependent, { ...mark, removedCount })
  }
}
