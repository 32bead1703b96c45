// A start deadline has no timer. The leader expires a task when it next considers it, and after an
// outage that may be later than the step which decides the schedule's overdue occurrences.
//   SCHEDULE-47. A run that has missed its start deadline holds no slot against an occurrence. It
//       can only expire, so it must not cost the schedule a run that could still start.

import { expireTask } from '../attempts/grants.ts'
import { isRuleActive } from '../level.ts'
import { lifeOf, type ScheduleRecord } from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { processEndedTasks } from '../tasks/task-ends.ts'
import { hasMissedStartDeadline } from '../tasks/task-rules.ts'
import { presentClockMs } from '../timers/present.ts'
import { occurrenceKey } from './occurrence-name.ts'
import { hasFreeSlot } from './run-slots.ts'

/**
 * Expires runs that have missed their start deadline, oldest first, until a slot is free. If
 * `areRunsPaused`, a pause has kept them from starting, and they call no handler (CALLBACK-4).
 */
export function expireRunsInTheWay(
  state: State,
  schedule: ScheduleRecord,
  { areRunsPaused }: { readonly areRunsPaused?: boolean | undefined },
): void {
  const { runs, policy } = lifeOf(schedule)
  if (policy.overlap === 'ALLOW_ALL' || !isRuleActive(state, 'missedDeadlinesFreeSlots')) return
  for (const nominalMs of runs) {
    if (hasFreeSlot(lifeOf(schedule))) return
    const task = state.tasks.read(occurrenceKey(schedule.key, nominalMs))
    if (task === undefined || !hasMissedStartDeadline(task, presentClockMs(state))) continue
    expireTask(state, task)
    if (areRunsPaused === true) state.endedByPause.add(task.number)
    processEndedTasks(state)
  }
}
