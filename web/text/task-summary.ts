// Converts the short names of task states to the API's enum values.

import type { TaskState } from '../messages.ts'

/** For example, `READY` becomes `TASK_STATE_READY`. */
export function toTaskState(name: string): TaskState {
  return `TASK_STATE_${name}` as TaskState
}
