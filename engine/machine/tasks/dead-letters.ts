// A dead letter is a FAILED task. It stands for work that is still to be done, so it waits for a
// person, who redrives, cancels or deletes it.
//   DEAD-1. A dead letter is removed by age only if a user has set a retention that covers it, or
//       its work is known to be done. Otherwise its timer never fires, so it costs only disk.
//   DEAD-2. The cancel of a dead letter is not a second end. It causes no callback, and neither
//       metrics nor the task's schedule count it. Only the tasks that wait for it count it anew.

import { isKnownDone } from '../attempts/late-success.ts'
import type { TaskRecord } from '../records/records.ts'
import { amendKept, type State } from '../state.ts'
import { hasDefaultRetention } from './task-rules.ts'

/** Decides whether a task that has failed, or whose success has been reported since, stays. */
export function decideIfKept(state: State, task: TaskRecord): void {
  // The same command may have removed or redriven the task since it failed.
  if (task.state !== 'FAILED' || state.tasks.read(task.key)?.number !== task.number) return
  const isKept = !hasTimeLimit(state, task) && !isKnownDone(task)
  if (isKept !== (task.extra?.isKept === true)) amendKept(state, task, isKept)
}

function hasTimeLimit(state: State, { number, definition }: TaskRecord): boolean {
  // A task from before feature level 17 does not show whether its seven days were a user's choice,
  // perhaps to erase personal data. So it keeps them. `outcomesSince` marks that level's beginning.
  if (number < (state.outcomesSince?.number ?? Infinity)) return true
  if (definition.extra?.retentions?.some((one) => one.state === 'FAILED')) return true
  return !hasDefaultRetention(definition)
}
