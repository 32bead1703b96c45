// Decides what happens to a record whose retention has ended while its family still needs it.
// Usually we look at it again a day later. But a failed parent may keep a million completed
// children for years, and each look rewrites a record. Such a record is parked instead: its timer
// never fires, and the removal of a relative wakes it.
//
//   parent ──wakes──▶ last child ──wakes──▶ previous child ──wakes──▶ …
//
// A woken record is removed in its turn, and so wakes the next. That spreads a large family over
// many log entries without a cursor. The chain waits at a sibling that is a dead letter itself.
//   GROUP-11. A record is parked only while a relative exists whose removal will wake it.

import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { TaskRecord } from '../records/records.ts'
import { amendFamily, type State } from '../state.ts'
import { isKeptDeadLetter, isParked, neverMs } from '../tasks/task-rules.ts'
import { parentOf, readChild } from './ancestors.ts'

/** Postpones the removal of a record that `blocker` needs (GROUP-4). */
export function keepForRelative(state: State, task: TaskRecord, blocker: TaskRecord): void {
  if (isKeptDeadLetter(blocker) && arrangeWake(state, task, blocker)) park(state, task)
  else renew(state, task)
}

/** Postpones the removal of a parent through which its children find its copy (RERUN-4). */
export function keepForChildren(state: State, parent: TaskRecord): void {
  if (!isRuleActive(state, 'deadLettersStay')) return renew(state, parent)
  // The parent now waits for its children's removal, so they must no longer wait for its own.
  wakeLastChild(state, parent)
  park(state, parent)
}

/** Wakes the records that wait for the removal of this task. Call it after `unlinkChild`. */
export function wakeRelatives(state: State, removed: TaskRecord): void {
  const family = removed.extra?.family
  if (family === undefined || !isRuleActive(state, 'deadLettersStay')) return
  wakeLastChild(state, removed)
  const { link, parkedKeys = [] } = family
  if (link === undefined) return
  for (const key of [link.previous, ...parkedKeys]) wakeChild(state, key, link.parentNumber)
  const parent = parentOf(state.tasks, removed)
  if (parent?.extra?.family?.lastChild === '') wake(state, parent)
}

/** Makes sure that a relative's removal will wake the task, and returns whether that is possible. */
function arrangeWake(state: State, task: TaskRecord, blocker: TaskRecord): boolean {
  const link = task.extra?.family?.link
  if (link === undefined) return false
  // The parent may be gone, and the list of its children then has gaps. So a successor keeps a list
  // of its own, which `edgesPerParentMax` bounds.
  if (link.followers.includes(blocker.key)) {
    const keys = blocker.extra?.family?.parkedKeys ?? []
    if (!keys.includes(task.key)) amendFamily(state, blocker, { parkedKeys: [...keys, task.key] })
    return true
  }
  if (parentOf(state.tasks, task)?.extra?.family?.lastChild === task.key) return true
  const next = link.next && readChild(state.tasks, link.next, link.parentNumber)
  return next ? next.extra?.family?.link?.previous === task.key : false
}

function park(state: State, task: TaskRecord): void {
  amendFamily(state, task, { keptUntilMs: neverMs })
}

function renew(state: State, task: TaskRecord): void {
  amendFamily(state, task, { keptUntilMs: state.clockMs + limits.retentionRenewalMs })
}

function wakeLastChild(state: State, parent: TaskRecord): void {
  wakeChild(state, parent.extra?.family?.lastChild ?? '', parent.number)
}

function wakeChild(state: State, key: string, parentNumber: number): void {
  const child = key === '' ? undefined : readChild(state.tasks, key, parentNumber)
  if (child !== undefined) wake(state, child)
}

/** The timer is due now, and not in the past, so that a long chain never delays older timers. */
function wake(state: State, task: TaskRecord): void {
  if (isParked(task)) amendFamily(state, task, { keptUntilMs: state.clockMs })
}
