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
  const note = `${count} awaited tasks did not succeed, and ${toleratedFailures} may fail`
  if (!isRuleActive(state, 'groupsNameFirstError')) return note
  // A task that has started one group waits only for that group's last task. "1 of 1" would hide
  // the counts that matter, so it repeats the note of that task.
  const only = sumTally(barrier) === 1 ? findNewestAwaitedChild(state, waiter) : undefined
  if (only?.endReason === 'DEPENDENCY_FAILED' && only.extra?.endNote) return only.extra.endNote
  return firstError === undefined ? note : `${note}. The first error was in ${firstError}`
}

function findNewestAwaitedChild(state: State, waiter: TaskRecord): TaskRecord | undefined {
  const key = waiter.extra?.family?.lastChild
  const child = key ? readChild(state.tasks, key, waiter.number) : undefined
  return child?.extra?.family?.link?.stage === stageOf(waiter) ? child : undefined
}
