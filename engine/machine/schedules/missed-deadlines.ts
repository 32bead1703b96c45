// A start deadline has no timer. The leader expires a task when it next considers it, and after an
// outage that may be later than the step which decides the schedule's overdue occurrences.
//   SCHEDULE-47. A run that has missed its start deadline holds no slot against an occurrence. It
//       can only expire, so it must not cost the schedule a run that could still start. With
//       `runsMax`, no slot is freed for a run that could only expire too.

import { expireTask } from '../attempts/grants.ts'
import { isRuleActive } from '../level.ts'
import {
  type BufferedRun,
  isOwn,
  lifeOf,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { processEndedTasks } from '../tasks/task-ends.ts'
import { hasMissedStartDeadline } from '../tasks/task-rules.ts'
import { presentClockMs } from '../timers/present.ts'
import { occurrenceKey } from './occurrence-name.ts'
import { hasFreeSlot } from './run-slots.ts'

type Occurrence = Pick<BufferedRun, 'source' | 'fireAtMs' | 'definition'>

/**
 * Expires runs that have missed their start deadline, oldest first, until a slot is free. If
 * `areRunsPaused`, a pause has kept them from starting, and they call no handler (CALLBACK-4).
 */
export function expireRunsInTheWay(
  state: State,
  schedule: ScheduleRecord,
  occurrence: Occurrence,
  { areRunsPaused }: { readonly areRunsPaused?: boolean | undefined },
): void {
  const { runs, policy } = lifeOf(schedule)
  if (policy.overlap === 'ALLOW_ALL' || !isRuleActive(state, 'missedDeadlinesFreeSlots')) return
  if (wouldWasteRun(state, schedule, occurrence)) return
  const candidates = new Set(runs)
  for (const nominalMs of candidates) {
    if (hasFreeSlot(lifeOf(schedule))) return
    const task = state.tasks.read(occurrenceKey(schedule.key, nominalMs))
    if (task === undefined || !hasMissedStartDeadline(task, presentClockMs(state))) continue
    // After a restore, thousands of buffered backfilled runs can be too late. Each replaces a record
    // when it starts, which is more than one step may remove (WHEEL-8).
    if (task.origin?.run?.source === 'BACKFILL' && !runs.includes(nominalMs)) continue
    expireTask(state, task)
    if (areRunsPaused === true) state.endedByPause.add(task.number)
    processEndedTasks(state)
    // A buffered run may have taken the slot, and be too late as well.
    for (const startedMs of lifeOf(schedule).runs) candidates.add(startedMs)
  }
}

/**
 * Returns whether a free slot would only save a run that is too late itself. An expired run counts
 * towards `runsMax` and a skipped one does not, so a few overdue occurrences could otherwise end the
 * schedule before it reaches one that is in time.
 */
function wouldWasteRun(state: State, schedule: ScheduleRecord, occurrence: Occurrence): boolean {
  const { policy, buffer } = lifeOf(schedule)
  if (policy.runsMax === 0) return false
  // BUFFER_ONE keeps the new occurrence, and skips the one that was waiting.
  const atRisk = policy.overlap === 'BUFFER_ONE' ? buffer : [occurrence]
  return atRisk.every(({ source, fireAtMs, definition }) => {
    const { startDeadlineMs } = definition ?? schedule.template
    return (
      isOwn(source) && startDeadlineMs > 0 && presentClockMs(state) > fireAtMs + startDeadlineMs
    )
  })
}
