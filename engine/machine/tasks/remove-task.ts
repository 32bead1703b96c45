// Removes the record of an ended task, whether for its retention, a deletion or a replacement.

import { wakeRelatives } from '../groups/parked-records.ts'
import type { TaskRecord } from '../records/records.ts'
import { rememberRemovedRun } from '../schedules/remembered-outcomes.ts'
import { discardTask, type State } from '../state.ts'
import { cancelOutdatedHandlers } from './outdated-failures.ts'

/** Removes the record. If it is a schedule's run, the schedule keeps its outcome (OUTCOME-3). */
export function removeTask(state: State, task: TaskRecord): void {
  cancelOutdatedHandlers(state, task)
  discardTask(state, task)
  rememberRemovedRun(state, task)
  wakeRelatives(state, task)
}
