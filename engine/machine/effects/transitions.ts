// A transition is a task's record before and after one change. The state machine reports
// transitions if its caller asks for them, and no state depends on them. Both records are copies,
// since the same log entry may change the task again or remove it.

import type { TaskRecord } from '../records/records.ts'

export interface TaskTransition {
  /** The record before the change, or undefined if the task was just created. */
  readonly was: TaskRecord | undefined
  readonly task: TaskRecord
}
