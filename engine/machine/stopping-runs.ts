// A cancelled run ends at once, but workers may need a while to stop its handlers (LEASE-7).
//   SCHEDULE-15. If other runs are waiting when a run is cancelled, it keeps its slot until neither
//       it nor any of its descendants holds a lease.

import { ancestorsOf } from './ancestors.ts'
import { follows } from './level.ts'
import { scheduleKeyIn } from './occurrence-name.ts'
import type { TaskRecord } from './records.ts'
import { changeLife } from './run-slots.ts'
import { lifeOf, type ScheduleRecord } from './schedule-records.ts'
import type { State } from './state.ts'
import { cancelNow } from './task-commands.ts'
import { hasEnded } from './tasks.ts'

export function keepSlotWhileStopping(
  state: State,
  schedule: ScheduleRecord,
  cancelled: TaskRecord,
): void {
  const { buffer, stopping = [] } = lifeOf(schedule)
  if (buffer.length === 0 || !follows(state, 'stoppingRunsKeepSlots')) return
  const members = findLeasedDescendants(state, schedule, cancelled)
  // The sweep of a large family may reach these only later. Once they are cancelled, their leases
  // can end in only one way, which leads to `noteStopped`.
  for (const member of members) {
    if (!hasEnded(member)) cancelNow(state, member, byParent)
  }
  const leased = [cancelled, ...members].filter(({ lease }) => lease !== undefined)
  if (leased.length === 0) return
  changeLife(state, schedule, { stopping: [...stopping, leased.map(({ number }) => number)] })
}

const byParent = { hash: 0, reason: '', end: 'PARENT_CANCELLED' } as const

/** It searches the shard's leases, because a run may have a million descendants. */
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

/** An ended task has given up its lease. Returns the schedule that was waiting for that, if any. */
export function noteStopped(state: State, task: TaskRecord): ScheduleRecord | undefined {
  const scheduleKey = scheduleKeyIn(task.key)
  const schedule = scheduleKey === undefined ? undefined : state.schedules.read(scheduleKey)
  const before = schedule?.life?.stopping ?? []
  if (schedule === undefined || !before.some((run) => run.includes(task.number))) return undefined
  const stopping = before
    .map((run) => run.filter((number) => number !== task.number))
    .filter((run) => run.length > 0)
  changeLife(state, schedule, { stopping: stopping.length === 0 ? undefined : stopping })
  return schedule
}
