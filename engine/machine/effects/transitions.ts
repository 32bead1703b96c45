// Transitions: a task before and after one change, for a shell that asks for them. No state depends
// on them. They are copies, since an entry may change a record again or remove it.

import type { TaskRecord } from '../records/records.ts'

export interface TaskTransition {
  /** Undefined: the task was created. */
  readonly was: TaskRecord | undefined
  readonly task: TaskRecord
}
