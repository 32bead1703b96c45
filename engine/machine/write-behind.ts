// How the shell flushes what changed and moves the due index into memory.
// Owns: change sets and the loading window over a State.  Does not: touch a disk.
//   WHEEL-7. A row of the index that a newer record contradicts is not loaded: the overlay wins.

import { compareText, sortedNumberKeys } from '#base/order'
import type { ChangeSet, DueRow, RecordChange } from './machine.ts'
import { noteTurn } from './order-view.ts'
import type { SessionRecord, ShardMeta } from './records.ts'
import type { State } from './state.ts'
import { isSameRow, isTimerOf, timerOfReservation, timerOfSchedule, timerOfTask } from './tasks.ts'

export function metaOf(state: State): ShardMeta {
  const sessions: SessionRecord[] = []
  for (const id of sortedNumberKeys(state.sessions.byId)) {
    const session = state.sessions.byId.get(id)
    if (session !== undefined) sessions.push({ ...session })
  }
  return {
    appliedIndex: state.appliedIndex,
    appliedTerm: state.appliedTerm,
    clockMs: state.clockMs,
    nextNumber: state.nextNumber,
    digestHigh: state.digest.high,
    digestLow: state.digest.low,
    taskCount: state.taskCount,
    sessions,
    counts: state.counts.facts(),
    ...(state.creationsUntilMs === 0 ? {} : { creationsUntilMs: state.creationsUntilMs }),
  }
}

export function takeChanges(state: State): ChangeSet {
  const changes: RecordChange[] = [
    ...state.tasks.freeze(),
    ...state.schedules.freeze(),
    ...state.claims.freeze(),
  ]
  // A stable sort: where records of several kinds share a key, the task comes first.
  changes.sort((a, b) => compareText(a.key, b.key))
  return { meta: metaOf(state), changes }
}

export function changesWritten(state: State): void {
  state.tasks.written()
  state.schedules.written()
  state.claims.written()
}

export function beginLoad(state: State, untilMs: number): void {
  state.timers.beginLoad(untilMs)
  for (const task of state.tasks.changedRecords()) {
    const timer = timerOfTask(task)
    state.timers.load(timer)
    noteTurn(state, timer)
  }
  for (const schedule of state.schedules.changedRecords()) {
    const timer = timerOfSchedule(schedule)
    if (timer !== undefined) state.timers.load(timer)
  }
  for (const claim of state.claims.changedRecords()) {
    const timer = timerOfReservation(claim)
    if (timer !== undefined) state.timers.load(timer)
  }
}

export function addLoaded(state: State, rows: readonly DueRow[]): void {
  for (const row of rows) {
    if (isContradicted(state, row)) continue
    state.timers.load(row)
    if (row.extra?.turn === undefined) continue
    // The row may be older than what was written since the load began: its task must not hold up
    // others for ever.
    const task = state.tasks.read(row.key)
    if (task !== undefined && isTimerOf(task, row)) noteTurn(state, row)
  }
}

/**
 * A newer record says otherwise. One that changed since the load began but kept its timer says the
 * same: its row must be loaded, or its timer is lost.
 */
function isContradicted(state: State, row: DueRow): boolean {
  if (row.kind === 'SCHEDULE') {
    if (!state.schedules.isChanged(row.key)) return false
    const schedule = state.schedules.readMemory(row.key)
    return schedule === undefined || !isSameRow(timerOfSchedule(schedule), row)
  }
  if (row.kind === 'CLAIM') {
    if (!state.claims.isChanged(row.key)) return false
    const claim = state.claims.readMemory(row.key)
    return claim === undefined || !isSameRow(timerOfReservation(claim), row)
  }
  if (!state.tasks.isChanged(row.key)) return false
  const task = state.tasks.readMemory(row.key)
  return task === undefined || !isTimerOf(task, row)
}
