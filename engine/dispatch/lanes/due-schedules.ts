// Queues the schedules whose next occurrence is due. They have no priorities, so one lane suffices.

import { scheduleDueMs, type ScheduleRecord, type StateView, timerOfSchedule } from '#machine'
import { ReadyLanes } from './ready.ts'

export class DueSchedules {
  readonly lanes: ReadyLanes = new ReadyLanes()
  readonly #state: StateView

  constructor(state: StateView) {
    this.#state = state
  }

  take(limit: number, asOfMs: number = this.#state.clockMs): ScheduleRecord[] {
    const taken: ScheduleRecord[] = []
    while (taken.length < limit && !this.lanes.requestIfOnDisk(this.#state.loader, 'schedule', 0)) {
      const key = this.lanes.take(0)
      if (key === undefined) return taken
      const schedule = this.#state.schedules.read(key)
      if (schedule !== undefined && isDue(schedule, asOfMs)) taken.push(schedule)
      else this.#restoreTimer(key, schedule)
    }
    return taken
  }

  putBack(key: string): void {
    const schedule = this.#state.schedules.read(key)
    if (schedule !== undefined && isDue(schedule, this.#state.clockMs)) this.lanes.putBack(key, 0)
    else this.#restoreTimer(key, schedule)
  }

  #restoreTimer(key: string, schedule: ScheduleRecord | undefined): void {
    const { timers, clockMs } = this.#state
    this.lanes.clearTaken(key)
    const row = schedule && timerOfSchedule(schedule)
    if (row === undefined) return
    if (row.dueMs <= clockMs) timers.aheadOfPresent.insert(row)
    else timers.set(row)
  }
}

function isDue(schedule: ScheduleRecord, asOfMs: number): boolean {
  const dueMs = scheduleDueMs(schedule)
  return dueMs > 0 && dueMs <= asOfMs
}
