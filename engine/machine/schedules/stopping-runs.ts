// A cancelled run of a schedule ends at once, but workers may need a while to stop its handlers
// (LEASE-7). This file keeps the schedule's next run from starting during that time.
//   SCHEDULE-15. If other runs are waiting when a run is cancelled, it keeps its concurrency slot
//       until neither it nor any of its descendants holds a lease.

import { ancestorsOf } from '../groups/ancestors.ts'
import { isRuleActive } from '../level.ts'
import { extractScheduleKey } from './occurrence-name.ts'
import type { TaskRecord } from '../records/records.ts'
import { updateScheduleLife } from './run-slots.ts'
import { lifeOf, type ScheduleRecord } from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { cancelNow } from '../tasks/cancel-task.ts'
import { hasEnded } from '../tasks/task-rules.ts'

export function keepSlotWhileStopping(
  state: State,
  schedule: ScheduleRecord,
  cancelled: TaskRecord,
): void {
  const { buffer, stopping = [] } = lifeOf(schedule)
  if (buffer.length === 0 || !isRuleActive(state, 'stoppingRunsKeepSlots')) return
  const members = findLeasedDescendants(state, schedule, cancelled)
  // Cancel the leased descendants now, because the gradual cancellation of a large family may reach
  // them only later. The lease of a cancelled task always ends with a call of `noteStopped`.
  for (const member of members) {
    if (!hasEnded(member)) cancelNow(state, member, byParent)
  }
  const leased = [cancelled, ...members].filter(({ lease }) => lease !== undefined)
  if (leased.length === 0) return
  updateScheduleLife(state, schedule, {
    stopping: [...stopping, leased.map(({ number }) => number)],
  })
}

const byParent = { hash: 0, reason: '', end: 'PARENT_CANCELLED' } as const

/**
 * Finds the run's descendants that hold a lease. It scans the shard's leases instead of the
 * descendants, of which there may be a million.
 */
function findLeasedDescendants(
  state: State,
  schedule: ScheduleRecord,
  run: TaskRecord,
): TaskRecord[] {
  if (!run.extra?.family?.lastChild) return []
  const prefix = `${schedule.key}@`
  const isRun = ({ number }: TaskRecord): boolean => number === run.number
  const found: TaskRecord[] = []
  for (const { key } of state.leases.unordered()) {
    const task = key.startsWith(prefix) ? state.tasks.read(key) : undefined
    if (task !== undefined && ancestorsOf(state.tasks, task).some(isRun)) found.push(task)
  }
  return found.sort((a, b) => a.number - b.number)
}

/**
 * Records that an ended task has given up its lease. Returns the schedule that was waiting for
 * this, if there is one.
 */
export function noteStopped(state: State, task: TaskRecord): ScheduleRecord | undefined {
  const scheduleKey = extractScheduleKey(task.key)
  const schedule = scheduleKey === undefined ? undefined : state.schedules.read(scheduleKey)
  const before = schedule?.life?.stopping ?? []
  if (schedule === undefined || !before.some((run) => run.includes(task.number))) return undefined
  const stopping = before
    .map((run) => run.filter((number) => number !== task.number))
    .filter((run) => run.length > 0)
  updateScheduleLife(state, schedule, { stopping: stopping.length === 0 ? undefined : stopping })
  return schedule
}
