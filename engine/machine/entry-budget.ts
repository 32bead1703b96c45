// One log entry handles a limited number of timers, cancelled children and lost leases (WHEEL-4).
// Each of them reads and rewrites a whole task, so a task with a large payload counts as several.

import { isRuleActive } from './level.ts'
import { limits } from './limits.ts'
import type { TaskRecord } from './records/records.ts'
import type { State } from './state.ts'
import { contentBytes } from './tasks/task-rules.ts'

/** Returns how much of an entry's budget the task uses beyond that of a small task. */
export function computeSizeSurcharge(state: State, task: TaskRecord | undefined): number {
  if (task === undefined || !isRuleActive(state, 'largeTasksCountAsSeveral')) return 0
  return Math.floor(contentBytes(task) / limits.budgetUnitBytes)
}
