// Creates a shard's overlays, one for each kind of record. Each is told how to read and measure its
// records, which timer they have, and which of them stay in memory after a flush.

import { Slab } from '#base/slab'
import type { limits } from '../limits.ts'
import type { DueRow, RecordReader, StoredSchedulePart, StoredTaskPart } from '../machine.ts'
import type { OutcomeList } from '../records/outcome-records.ts'
import type { ReservationRecord, TaskRecord } from '../records/records.ts'
import type { ScheduleRecord } from '../records/schedule-records.ts'
import {
  pickIndexedFields,
  timerOfReservation,
  timerOfSchedule,
  timerOfTask,
} from '../tasks/task-rules.ts'
import { cacheIfActive, cacheIfNear } from './cache-admission.ts'
import { Overlay } from './overlay.ts'
import {
  estimateOutcomeBytes,
  estimateScheduleBytes,
  estimateTaskBytes,
  reservationBytes,
} from './record-sizes.ts'

export interface Overlays {
  readonly tasks: Overlay<TaskRecord, StoredTaskPart, DueRow, 'task'>
  readonly schedules: Overlay<ScheduleRecord, StoredSchedulePart, DueRow | undefined, 'schedule'>
  readonly reservations: Overlay<ReservationRecord, undefined, DueRow | undefined, 'reservation'>
  readonly outcomeLists: Overlay<OutcomeList, undefined, undefined, 'outcomes'>
}

export function createOverlays(
  reader: RecordReader,
  bounds: Record<Extract<keyof typeof limits, `clean${string}`>, number>,
  timers: { readonly boundMs: number },
): Overlays {
  const slab = new Slab()
  const { cleanBytesMax: bytesMax } = bounds
  return {
    tasks: new Overlay<TaskRecord, StoredTaskPart, DueRow, 'task'>(
      {
        type: 'task',
        timerOf: timerOfTask,
        partOf: pickIndexedFields,
        bytesOf: estimateTaskBytes,
        readStored: (key) => reader.readTask(key),
        keep: (task) => cacheIfNear(task, { untilMs: timers.boundMs, slab }),
      },
      { recordsMax: bounds.cleanTasksMax, bytesMax },
    ),
    schedules: new Overlay<ScheduleRecord, StoredSchedulePart, DueRow | undefined, 'schedule'>(
      {
        type: 'schedule',
        timerOf: timerOfSchedule,
        partOf: ({ template, paused, nextNominalMs }) => ({ template, paused, nextNominalMs }),
        bytesOf: estimateScheduleBytes,
        readStored: (key) => reader.readSchedule(key),
        keep: (schedule) => cacheIfActive(schedule, timers.boundMs),
      },
      { recordsMax: bounds.cleanRecordsMax, bytesMax },
    ),
    reservations: new Overlay<ReservationRecord, undefined, DueRow | undefined, 'reservation'>(
      {
        type: 'reservation',
        timerOf: timerOfReservation,
        partOf: () => undefined,
        bytesOf: () => reservationBytes,
        readStored: (key) => reader.readReservation(key),
        keep: () => true,
      },
      { recordsMax: bounds.cleanRecordsMax, bytesMax },
    ),
    outcomeLists: new Overlay<OutcomeList, undefined, undefined, 'outcomes'>(
      {
        type: 'outcomes',
        timerOf: () => undefined,
        partOf: () => undefined,
        bytesOf: estimateOutcomeBytes,
        readStored: (key) => reader.readOutcomeList(key),
        // A list leaves memory with the flush that writes it, so outcomes cost only disk.
        keep: () => false,
      },
      { recordsMax: bounds.cleanRecordsMax, bytesMax },
    ),
  }
}
