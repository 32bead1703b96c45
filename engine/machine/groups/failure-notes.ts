// Writes the error of a task that fails because the tasks that it waited for have failed. Users
// look at the outermost task of a nested group, so the note has to name the error that began it.

import { cutText } from '../attempts/attempt-output.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { type Barrier, barrierOf, stageOf, sumTally } from '../records/family-records.ts'
import type { TaskRecord } from '../records/records.ts'
import type { State } from '../state.ts'
import { readChild } from './ancestors.ts'

/** Returns the barrier with the error of a task that it counts, if that is its first failure. */
export function withFirstError(state: State, barrier: Barrier, task: TaskRecord): Barrier {
  if (task.state !== 'FAILED' || barrier.firstError !== undefined) return barrier
  if (!isRuleActive(state, 'groupsNameFirstError')) return barrier
  const inner = task.endReason === 'DEPENDENCY_FAILED' ? barrierOf(task)?.firstError : undefined
  const name = task.definition.extra?.handler || task.extra?.family?.link?.name
  const error = task.extra?.endNote || task.attempts.at(-1)?.error || task.endReason
  return { ...barrier, firstError: inner ?? cutText(`${name}: ${error}`, limits.errorCharsMax) }
}

export function describeFailedWait(state: State, waiter: TaskRecord, barrier: Barrier): string {
  const { failed, cancelled, toleratedFailures, firstError } = barrier
  const count = `${failed + cancelled} of ${sumTally(barrier)}`
  const fact = `${count} awaited tasks did not succeed`
  if (!isRuleActive(state, 'groupsNameFirstError')) {
    return `${fact}, and ${toleratedFailures} may fail`
  }
  const newest = findNewestAwaitedChild(state, waiter)
  // A task that has started one group waits only for that group's last task. "1 of 1" would hide
  // the counts that matter, so it repeats the note of that task.
  const only = sumTally(barrier) === 1 ? newest : undefined
  if (only?.endReason === 'DEPENDENCY_FAILED' && only.extra?.endNote) return only.extra.endNote
  // In a chain, one failure fails all later steps, so the counts would only mislead.
  if (sumTally(barrier) === 1 || (toleratedFailures === 0 && isChain(state, waiter, newest))) {
    if (firstError !== undefined) return `the step ${firstError.replace(': ', ' failed: ')}`
    if (failed === 0) return 'an earlier step was cancelled or has expired'
  }
  const note = `${fact}, and ${toleratedFailures || 'none'} may fail`
  return firstError === undefined ? note : `${note}. The first error was in ${firstError}`
}

/**
 * Returns whether the waiter's children seem to run one after another. It reads only the last two,
 * because a wrong guess costs no more than the counts in a message.
 */
function isChain(state: State, waiter: TaskRecord, newest: TaskRecord | undefined): boolean {
  const link = newest?.extra?.family?.link
  const barrier = barrierOf(waiter)
  if (barrier === undefined || link?.after.length !== 1) return false
  if (waiter.extra?.family?.edgeCount !== sumTally(barrier) - 1) return false
  const previous = readChild(state.tasks, link.previous, waiter.number)
  return previous?.extra?.family?.link?.name === link.after[0]
}

function findNewestAwaitedChild(state: State, waiter: TaskRecord): TaskRecord | undefined {
  const key = waiter.extra?.family?.lastChild
  const child = key ? readChild(state.tasks, key, waiter.number) : undefined
  return child?.extra?.family?.link?.stage === stageOf(waiter) ? child : undefined
}
