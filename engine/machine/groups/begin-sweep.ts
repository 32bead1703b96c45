// Begins the sweep (cancel-descendants.ts) below a task that had already ended. Such a task does
// not pass through `processEndedTasks` again, which begins every other sweep.

import type { TaskRecord } from '../records/records.ts'
import { amendFamily, type State } from '../state.ts'

/**
 * Starts to cancel the descendants of a task that has already ended. They may be dead letters, or
 * unfinished, for example after WAIT_TIMEOUT (GROUP-3).
 */
export function cancelDescendants(state: State, task: TaskRecord): void {
  const { lastChild: next = '', sweep } = task.extra?.family ?? {}
  if (next === '' || sweep !== undefined) return
  amendFamily(state, task, { sweep: { next, dueMs: Math.max(state.clockMs, 1) } })
}
