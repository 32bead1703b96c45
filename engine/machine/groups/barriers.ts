// A barrier makes a task, the waiter, wait until its children or its predecessors have finished.
// The barrier holds a tally of those tasks by state, and is sealed once no more can be added. A
// task can have a barrier at two stages: `before` delays its attempts, and `started` delays its
// completion until the children that its handler started have finished. To redrive a FAILED task is
// to start it again.
//   GROUP-1. A barrier's tally equals a recount of the tasks that it waits for. The tally changes
//       in the log entry that ends or redrives such a task, however many attempts that task had.
//   GROUP-2. A task passes a barrier only if the barrier is sealed, all awaited tasks have finished
//       and their failures are within the tolerance, or if RunTask forces it. Otherwise the task
//       ends, at its wait deadline at the latest.
//   GROUP-7. No attempt begins while an awaited task is unfinished, unless RunTask ended the wait.
//       That also holds for a retry, and for an awaited task that was redriven.

import { defined } from '#base/assert'
import { readChild, hasCancelledAncestor, hasLostChildren, parentOf } from './ancestors.ts'
import {
  type Barrier,
  barrierOf,
  toTallyColumn,
  isBlocked,
  isTolerable,
  reviseBarrier,
  type Stage,
  stageOf,
  type Tally,
  sumTally,
} from '../records/family-records.ts'
import { describeFailedWait, withFirstError } from './failure-notes.ts'
import { exclusiveKeyOf, findLiveReservation, reserve } from '../tasks/idempotency.ts'
import { isRuleActive } from '../level.ts'
import { computeDueMsAfterEdit, markIfMayHaveRunBeforeRestore } from '../tasks/lost-period.ts'
import { isParked } from '../tasks/task-rules.ts'
import type { EndReason, TaskRecord } from '../records/records.ts'
import { rejoinSchedule } from '../schedules/run-slots.ts'
import {
  addExtra,
  addFamily,
  amendFamily,
  changeTask,
  markEnded,
  nowMs,
  setCancelMark,
  type State,
  removeExtra,
} from '../state.ts'
import { buildCancelMark, findOperationAbove } from '../undo/cancel-marks.ts'
import { presentMs } from '../timers/present.ts'

export function countEnd(state: State, task: TaskRecord): void {
  const to = toTallyColumn(task.state)
  forEachWaiter(state, task, (waiter, stage) => {
    recount(state, waiter, stage, { task, from: 'unfinished', to })
    endWaitIfComplete(state, waiter)
  })
}

/**
 * Moves a dead letter that has been cancelled, or whose cancel was undone, to its new column. Both
 * columns count against the tolerance, so no wait begins or ends.
 */
export function countAnew(state: State, task: TaskRecord, from: 'failed' | 'cancelled'): void {
  const to = toTallyColumn(task.state)
  forEachWaiter(state, task, (waiter, stage) => recount(state, waiter, stage, { task, from, to }))
}

/**
 * Undoes the effect of a task's failure when it is redriven. Tasks that tolerated the failure wait
 * for it again. Tasks that failed because of it go back to waiting, and so do their own dependents.
 * `was` is the column in which the task has been counted, which differs if a cancel is undone.
 * `onRecounted` is called for each waiter whose tally has changed.
 */
export function countRedrive(
  state: State,
  redriven: TaskRecord,
  was: keyof Tally = 'failed',
  onRecounted?: (waiter: TaskRecord, barrier: Barrier) => void,
): void {
  const revived = [redriven]
  for (const task of revived) {
    const from = task === redriven ? was : 'failed'
    forEachWaiter(state, task, (waiter, stage) => {
      const barrier = recount(state, waiter, stage, { task, from, to: 'unfinished' })
      if (stage === 'before') waitAgain(state, waiter)
      // Revive the waiter only once its failures are tolerable again. Otherwise it would fail, and
      // alert, once for every child that is redriven.
      if (isRevivable(state, waiter) && stageOf(waiter) === stage && isTolerable(barrier)) {
        revive(state, waiter)
        revived.push(waiter)
      }
      onRecounted?.(waiter, barrier)
    })
  }
}

/** Blocks a task again that has passed its barrier but has no attempt in flight (GROUP-7). */
function waitAgain(state: State, waiter: TaskRecord): void {
  const before = reviseBarrier(waiter, nowMs(state))
  const isUntried = waiter.state === 'PENDING' && waiter.attemptCount === 0
  if (before === undefined || !(isUntried || isRuleActive(state, 'retriesWaitAgain'))) return
  markIfMayHaveRunBeforeRestore(state, waiter)
  changeTask(state, waiter, waiter.state, (t) => addFamily(t, { before }))
}

/**
 * Returns whether redriving an awaited task also revives this failed waiter. A waiter that timed
 * out is not revived: it may be too late to run it, so a client has to decide.
 */
function isRevivable(state: State, waiter: TaskRecord): boolean {
  if (hasLostChildren(waiter)) return false
  if (isRuleActive(state, 'timeoutsNeedOwnRedrive')) return waiter.endReason === 'DEPENDENCY_FAILED'
  return hasFailedWaiting(waiter)
}

function forEachWaiter(
  state: State,
  task: TaskRecord,
  visit: (waiter: TaskRecord, stage: Stage) => void,
): void {
  const link = task.extra?.family?.link
  if (link === undefined) return
  for (const key of link.followers) {
    const successor = readChild(state.tasks, key, link.parentNumber)
    if (successor !== undefined) visit(successor, 'before')
  }
  const parent = parentOf(state.tasks, task)
  if (parent !== undefined) visit(parent, link.stage)
}

function recount(
  state: State,
  waiter: TaskRecord,
  stage: Stage,
  { task, from, to }: { task: TaskRecord; from: keyof Tally; to: keyof Tally },
): Barrier {
  const counted = { ...barrierAt(waiter, stage) }
  counted[from] -= 1
  counted[to] += 1
  // Once every failed task has been redriven, the next failure is the first again.
  const { firstError: _, ...withoutError } = counted
  const barrier = counted.failed === 0 ? withoutError : withFirstError(state, counted, task)
  amendFamily(state, waiter, { [stage]: barrier })
  return barrier
}

/** Ends the task's wait if nothing is left to wait for (GROUP-2). */
export function endWaitIfComplete(state: State, task: TaskRecord): void {
  const barrier = barrierOf(task)
  if (!isBlocked(task) || barrier?.state !== 'SEALED' || barrier.unfinished > 0) return
  // An undo is still bringing back the tasks that this one waits for (UNDO-2).
  if (task.extra?.cancelMark !== undefined) return
  if (cancelIfAncestorCancelled(state, task)) return
  if (isTolerable(barrier)) passBarrier(state, task, 'PASSED')
  else failWaiter(state, task, 'DEPENDENCY_FAILED', describeFailedWait(state, task, barrier))
}

export function timeOutWait(state: State, task: TaskRecord): void {
  if (cancelIfAncestorCancelled(state, task)) return
  const barrier = defined(barrierOf(task), 'a WAIT timer is that of a barrier')
  const count = `${barrier.unfinished} of ${sumTally(barrier)}`
  const seal = barrier.state === 'OPEN' ? ', and its group was never sealed' : ''
  const note = `at its deadline ${count} awaited tasks were unfinished${seal}`
  failWaiter(state, task, 'WAIT_TIMEOUT', note)
}

/**
 * Cancels a task without a lease if one of its ancestors has been cancelled, and returns whether it
 * did. A cancellation spreads to descendants gradually. Until it arrives, the task must neither
 * start nor end in another way (GROUP-3).
 */
export function cancelIfAncestorCancelled(state: State, task: TaskRecord): boolean {
  if (!hasCancelledAncestor(state.tasks, task)) return false
  const mark = buildCancelMark(task, findOperationAbove(state.tasks, task))
  changeTask(state, task, 'CANCELLED', (t) => {
    markEnded(state, t, 'PARENT_CANCELLED')
    setCancelMark(t, mark)
  })
  return true
}

export function failWaiter(
  state: State,
  task: TaskRecord,
  reason: EndReason,
  endNote: string,
): void {
  markIfMayHaveRunBeforeRestore(state, task)
  changeTask(state, task, 'FAILED', (t) => {
    markEnded(state, t, reason)
    addExtra(t, { endNote })
  })
}

export function passBarrier(state: State, task: TaskRecord, how: 'PASSED' | 'FORCED'): void {
  if (stageOf(task) === 'started') {
    changeTask(state, task, 'COMPLETED', (t) => {
      editBarrier(t, 'started', { state: how })
      markEnded(state, t, 'SUCCEEDED')
    })
    return
  }
  markIfMayHaveRunBeforeRestore(state, task)
  changeTask(state, task, task.state, (t) => {
    editBarrier(t, 'before', { state: how })
    // Move the due time up to now, so that the wait does not use up the task's start deadline or
    // maximum age, and is not measured as dispatch delay.
    t.definition = { ...t.definition, fireAtMs: Math.max(t.definition.fireAtMs, presentMs(state)) }
    t.nextAttemptAtMs = Math.max(t.nextAttemptAtMs, computeDueMsAfterEdit(state, t.definition))
  })
}

export function hasFailedWaiting({ endReason }: TaskRecord): boolean {
  return endReason === 'DEPENDENCY_FAILED' || endReason === 'WAIT_TIMEOUT'
}

/**
 * Redrives a task whose wait had failed, as a side effect of another command. The caller must
 * update the tallies of the tasks that wait for this one.
 */
export function revive(state: State, task: TaskRecord): void {
  const reservation = exclusiveKeyOf(task)
  const wasFreed = reservation?.windowMs === 0
  // Another task may have taken the dedupe key since this one failed. This task's own attempt is
  // already over, so it can safely continue without the key.
  const isTaken = wasFreed && findLiveReservation(state, reservation.key) !== undefined
  changeTask(state, task, 'PENDING', (t) => {
    markRedriven(state, t)
    if (isTaken) addExtra(t, { reservation: undefined })
  })
  if (wasFreed && !isTaken) reserve(state, reservation, task.key)
}

/**
 * Clears the end of a task that is being redriven. If it had not passed its barrier, it gets a new
 * wait deadline. Call this inside `changeTask`.
 */
export function markRedriven(state: State, task: TaskRecord): void {
  task.endedAtMs = 0
  task.endReason = 'NONE'
  removeExtra(task, 'snoozeKind')
  // Its next end begins a new retention, during which it keeps its children again.
  if (isParked(task)) addFamily(task, { keptUntilMs: 0 })
  const redriveCount = (task.extra?.redriveCount ?? 0) + 1
  addExtra(task, { redriveCount, attemptsBefore: task.attemptCount, endNote: '' })
  const stage = stageOf(task)
  if (stage !== undefined) editBarrier(task, stage, { sinceMs: nowMs(state) })
  rejoinSchedule(state, task)
}

/** Updates the task's barrier at one stage. Call it inside `changeTask`. */
export function editBarrier(task: TaskRecord, stage: Stage, change: Partial<Barrier>): void {
  addFamily(task, { [stage]: { ...barrierAt(task, stage), ...change } })
}

function barrierAt({ extra }: TaskRecord, stage: Stage): Barrier {
  return defined(extra?.family?.[stage], 'GROUP-1: a linked task is counted')
}
