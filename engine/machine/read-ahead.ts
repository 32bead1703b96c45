// Read-ahead: pins the records that fall due soon in memory, so that a burst reads no disk.
//   AHEAD-1. It only fills the overlay. No timer is moved and nothing becomes due by it, and a
//       pinned record is the live one, which an update or a cancel changes in place.

import { Slab } from '#base/slab'
import type { DueRow, ReadAhead } from './machine.ts'
import { occurrenceKey } from './occurrence-name.ts'
import { releaseRow } from './residency.ts'
import type { ScheduleRecord } from './schedule-records.ts'
import type { State } from './state.ts'

/** What a decoded record takes of the heap beyond its stored bytes, with its slot. */
const taskHeapBytes = 900
/** The same, with the leader's prepared step. */
const scheduleHeapBytes = 1_900

export function readAheadOf(state: State): ReadAhead {
  const { tasks, schedules, timers } = state
  const slab = new Slab()
  return {
    timers: (fromMs, untilMs) => timers.fire.between(fromMs, untilMs),
    pin: (row, round) => pin(state, row, round, slab),
    pinnedBytes: () => tasks.pinnedBytes + schedules.pinnedBytes,
    unpinBefore: (round) => {
      tasks.unpinBefore(round)
      schedules.unpinBefore(round)
    },
  }
}

function pin(
  { tasks, schedules }: State,
  row: DueRow,
  round: number,
  slab: Slab,
): ScheduleRecord | undefined {
  if (row.kind === 'FIRE') {
    const wasInMemory = tasks.readMemory(row.key) !== undefined
    const task = tasks.pin(row.key, round, taskHeapBytes)
    // A task that was cancelled or moved has left its timer behind.
    if (task?.nextAttemptAtMs !== row.dueMs) tasks.unpin(row.key)
    else if (!wasInMemory) releaseRow(task, slab)
    return undefined
  }
  const schedule = schedules.pin(row.key, round, scheduleHeapBytes)
  if (schedule?.nextNominalMs !== row.dueMs || schedule.paused) {
    schedules.unpin(row.key)
    return undefined
  }
  // The step will ask whether its run exists (SCHEDULE-1), and then put the run in that slot.
  const runBytes = taskHeapBytes + schedule.template.spec.length
  tasks.pin(occurrenceKey(row.key, row.dueMs), round, runBytes)
  return schedule
}
