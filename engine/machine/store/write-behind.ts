// Connects the state machine to its store. It hands out the sets of changes that the replica
// flushes, and loads timers from the due index on disk into the timing wheels.
//   WHEEL-7. A timer from the index is not loaded if an unflushed change has given its record a
//       different timer.

import { differsFromRecord } from '../timers/clock.ts'
import type { ChangeSet, DueRow, RecordChange } from '../machine.ts'
import { registerOrder } from '../ordering/ordering-rules.ts'
import type { ShardMeta } from '../records/records.ts'
import type { State } from '../state.ts'
import { isTimerOf, timerOfReservation, timerOfSchedule, timerOfTask } from '../tasks/task-rules.ts'

export function buildMeta(state: State): ShardMeta {
  const sessions = Array.from(state.sessions.byId.values(), (session) => ({ ...session }))
  return {
    appliedIndex: state.appliedIndex,
    appliedTerm: state.appliedTerm,
    clockMs: state.clockMs,
    nextNumber: state.nextNumber,
    stateHashHigh: state.stateHash.high,
    stateHashLow: state.stateHash.low,
    taskCount: state.taskCount,
    sessions: sessions.sort((a, b) => a.id - b.id),
    counts: state.counts.snapshot(),
    ...(state.creationsUntilMs === 0 ? {} : { creationsUntilMs: state.creationsUntilMs }),
    ...(state.level === 0 ? {} : { level: state.level }),
    ...(state.lostPeriod && { lostPeriod: state.lostPeriod }),
    ...(state.stampedFrom === undefined ? {} : { stampedFrom: state.stampedFrom }),
    ...(state.outcomesSince && { outcomesSince: state.outcomesSince }),
  }
}

export function takeChanges(state: State): ChangeSet {
  const changes: RecordChange[] = [
    ...state.tasks.freeze(),
    ...state.schedules.freeze(),
    ...state.reservations.freeze(),
    ...state.outcomeLists.freeze(),
  ]
  return { meta: buildMeta(state), changes }
}

export function changesWritten(state: State): void {
  if (state.flushedDuringLoad !== undefined) {
    for (const { key } of state.tasks.listChanged()) state.flushedDuringLoad.add(key)
  }
  state.tasks.confirmFlush()
  state.schedules.confirmFlush()
  state.reservations.confirmFlush()
  state.outcomeLists.confirmFlush()
}

export function beginLoad(state: State, untilMs: number): void {
  state.timers.beginLoad(untilMs)
  state.flushedDuringLoad = new Set()
  for (const task of state.tasks.changedRecords()) {
    const timer = timerOfTask(task)
    state.timers.load(timer, task.definition.queue)
    registerOrder(state, timer)
  }
  for (const schedule of state.schedules.changedRecords()) {
    const timer = timerOfSchedule(schedule)
    if (timer !== undefined) state.timers.load(timer)
  }
  for (const reservation of state.reservations.changedRecords()) {
    const timer = timerOfReservation(reservation)
    if (timer !== undefined) state.timers.load(timer)
  }
}

export function addLoaded(
  state: State,
  rows: readonly DueRow[],
  queueIds?: ReadonlyMap<number, string>,
): void {
  for (const row of rows) {
    if (isContradicted(state, row)) continue
    state.timers.load(row, queueIds?.get(row.number))
    if (row.extra?.turn === undefined) continue
    if (state.flushedDuringLoad?.has(row.key) === false) {
      registerOrder(state, row)
      continue
    }
    // A flush since the start of the load may have made the row stale. A stale row would block its
    // ordering key forever, so check it against the record.
    const task = state.tasks.read(row.key)
    if (task !== undefined && isTimerOf(task, row)) registerOrder(state, row)
  }
}

export function endLoad(state: State): void {
  state.timers.endLoad()
  state.flushedDuringLoad = undefined
}

/**
 * Whether a newer record has another timer. If a record changed during the load but kept its timer,
 * the row must be loaded, or the timer is lost.
 */
function isContradicted(state: State, row: DueRow): boolean {
  const { kind, key } = row
  const { tasks, schedules, reservations } = state
  const overlay = kind === 'SCHEDULE' ? schedules : kind === 'RESERVATION' ? reservations : tasks
  return overlay.isChanged(key) && differsFromRecord(state, row)
}
