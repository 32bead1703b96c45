// Replaces a due time that a wrong clock has given a task with the present (PRESENT-2).

import type { TaskRecord } from '../records/records.ts'
import { addExtra, changeTask, type State } from '../state.ts'
import { isClockAhead } from '../timers/present.ts'
import { ageBeginsMs, hasEnded, withoutJitter } from './task-rules.ts'
import { hasWrongDueTime } from './wrong-times.ts'

/**
 * Call this before an attempt begins or ends. That change replaces the time of the task's last
 * write, by which the wrong due time is recognised, and no retry may precede the due time.
 */
export function correctDueTimeIfAhead(state: State, task: TaskRecord): void {
  if (isClockAhead(state) && !hasEnded(task)) correctDueTime(state, task)
}

function correctDueTime(state: State, task: TaskRecord): void {
  const { clockMs, atMs: presentMs } = state
  if (!hasWrongDueTime(task, { clockMs, presentMs })) return
  changeTask(state, task, task.state, (t) => {
    // If it is the present clocks that are wrong, their correction must not make the task too old.
    addExtra(t, { agesFromMs: ageBeginsMs(t) })
    t.definition = withoutJitter({ ...t.definition, fireAtMs: presentMs })
  })
}
