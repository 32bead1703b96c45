// Recognizes the tasks for which others probably wait. Neither the permit nor the result of such a
// task waits for a batch (PEAK-9). Otherwise a busy node would run only two to four tasks of a
// chain in a second. A wrong yes only costs an early pass.

import type { ReadyLanes } from '#engine/dispatch/lanes/ready'
import { orderWaitList } from '#engine/dispatch/lanes/wait-list'
import { loadLimits } from '#engine/kernel/load/load-limits'
import type { TaskRecord } from '#machine'

/** The task must be taken, because its lanes know only then whether it has had to wait. */
export function isAwaited(task: TaskRecord, lanes: ReadyLanes): boolean {
  // It comes from a wait list, where more tasks are likely to be behind it.
  if (lanes.wasReleased(task.key)) return true
  // It is a child in a group, or a step has called it. Its siblings or its parent go on after it.
  if (task.extra?.family?.link !== undefined) return true
  // It is a run that was buffered, caught up or backfilled, and the next may wait for its end.
  if (task.origin !== undefined && task.createdAtMs - task.origin.nominalMs >= loadLimits.lateMs)
    return true
  return task.definition.extra?.orderingKey !== undefined && lanes.parkedCount(orderWaitList) > 0
}
