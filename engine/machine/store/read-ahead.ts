// Pins the records that will soon be due in memory, so that a burst of due tasks needs no disk
// reads.
//   AHEAD-1. Reading ahead only fills the record cache. It moves no timer and makes nothing due. A
//       pinned record is the live record, which an update or a cancel changes in place.

import { Slab } from '#base/slab'
import type { DueRow, ReadAhead } from '../machine.ts'
import { occurrenceKey } from '../schedules/occurrence-name.ts'
import { releaseRow } from './cache-admission.ts'
import { visitNeeds } from './entry-needs.ts'
import type { ScheduleRecord } from '../records/schedule-records.ts'
import type { State } from '../state.ts'

/** The heap that a decoded task and its cache slot use in addition to the task's stored bytes. */
const taskHeapBytes = 900
/** The same overhead for a schedule, including the next step that the leader prepares for it. */
const scheduleHeapBytes = 1_900

export function createReadAhead(state: State): ReadAhead {
  const { tasks, schedules, timers } = state
  const slab = new Slab()
  const overlays = {
    task: tasks,
    schedule: schedules,
    reservation: state.reservations,
    outcomes: state.outcomeLists,
  }
  return {
    isInMemory: (type, key) => overlays[type].isInMemory(key),
    requestIfOnDisk: (key) => {
      if (state.loader?.wouldBlock('task', key) !== true) return false
      state.loader.request('task', key, () => [])
      return true
    },
    visitNeeds: (batches, records) => visitNeeds(state, batches, records),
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
  // Pin the key of the coming run as well. Firing the schedule first checks that this task does not
  // exist (SCHEDULE-1), and then creates it under the pinned key.
  const runBytes = taskHeapBytes + schedule.template.spec.length
  tasks.pin(occurrenceKey(row.key, row.dueMs), round, runBytes)
  return schedule
}
