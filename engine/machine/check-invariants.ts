// Checks a shard's invariants, for tests and the checker mode, by comparing the derived indexes
// with the records. Only the records in memory are covered, since a shard has too many to read them
// all.

import { assert } from '#base/assert'
import { hasSucceeded } from './attempts/late-success.ts'
import { awaitsSlot } from './records/family-records.ts'
import { noSession } from './attempts/leases.ts'
import type { DueRow } from './machine.ts'
import type { TaskRecord } from './records/records.ts'
import type { State } from './state.ts'
import { taskStates } from './records/states.ts'
import {
  hasEnded,
  isWaiting,
  timerOfReservation,
  timerOfSchedule,
  timerOfTask,
} from './tasks/task-rules.ts'

export function checkInvariants(state: State, isQueued: (row: DueRow) => boolean): void {
  state.tasks.checkInvariants()
  state.schedules.checkInvariants()
  state.reservations.checkInvariants()
  state.outcomeLists.checkInvariants()
  state.timers.fire.checkInvariants()
  state.timers.expiry.checkInvariants()
  state.timers.removal.checkInvariants()
  assert(state.timers.boundMs >= state.timers.loadedUntilMs, 'the window only grows')
  checkLeases(state)
  for (const task of state.tasks.inMemory()) checkTask(state, task)
  checkTimers(state, isQueued)
}

function checkTask(state: State, task: TaskRecord): void {
  const { key, lease } = task
  const { isLeased } = taskStates[task.state]
  const isStopping = task.state === 'CANCELLED' && lease?.worker !== undefined
  const hasLease = lease !== undefined && !isStopping
  assert(hasLease === isLeased, 'a lease goes with an attempt under way (LEASE-7)', () => key)
  assert(isWaiting(task) || task.nextAttemptAtMs === 0, 'only a waiting task is due', () => key)
  assert(!awaitsSlot(task) || task.nextAttemptAtMs === 0, 'SCHEDULE-13: it is not due', () => key)
  assert(hasEnded(task) === (task.endReason !== 'NONE'), 'TASK-1: an end has a reason', () => key)
  assert(
    task.state !== 'COMPLETED' || hasSucceeded(task),
    'only a success completes a task',
    () => key,
  )
  assert(task.number < state.nextNumber, 'numbers are given once', () => key)
  if (lease !== undefined) {
    assert(lease.token <= state.appliedIndex, 'LEASE-2: a token is an applied index', () => key)
    const indexed = state.leases.get(task.number)
    assert(indexed?.token === lease.token, 'LEASE-5: a lease is indexed', () => key)
  }
  let last = 0
  for (const { token } of task.attempts) {
    assert(token > last, 'LEASE-2: tokens grow', () => key)
    last = token
  }
  assert(!hasLease || lease.token > last, 'LEASE-2: tokens grow', () => key)
}

function checkLeases(state: State): void {
  for (const held of state.leases.all()) {
    const task = state.tasks.read(held.key)
    assert(task?.number === held.number, 'LEASE-5: an indexed lease has its task', () => held)
    for (const field of ['token', 'sessionId', 'deadlineMs'] as const) {
      assert(
        task.lease?.[field] === held[field],
        `LEASE-5: the indexed ${field} agrees`,
        () => held,
      )
    }
    const hasOwner = held.sessionId === noSession || state.sessions.byId.has(held.sessionId)
    assert(hasOwner, 'a lease belongs to a session, or to its receiver (LEASE-6)', () => held)
  }
  let bySession = state.leases.countOf(noSession)
  for (const id of state.sessions.byId.keys()) bySession += state.leases.countOf(id)
  assert(bySession === state.leases.size, 'LEASE-5: both sides of the lease index agree')
}

/**
 * Checks that every record in memory whose timer lies within the loaded time window has that timer
 * in a timing wheel or is already queued as due (WHEEL-6).
 */
function checkTimers(state: State, isQueued: (row: DueRow) => boolean): void {
  const expiry = new Set(
    state.timers.expiry.rows().concat(state.timers.removal.rows()).map(formatTimerId),
  )
  const fire = new Set(state.timers.fire.rows().map(formatTimerId))
  const putAside = new Set(state.timers.aheadOfPresent.rows().map(({ number }) => number))
  const rows = [
    ...state.tasks.inMemory().map(timerOfTask),
    ...state.reservations.inMemory().map(timerOfReservation),
    ...state.schedules.inMemory().map(timerOfSchedule),
  ]
  for (const row of rows.filter((one) => one !== undefined)) {
    const isLoaded = row.dueMs < state.timers.loadedUntilMs
    const turn = row.extra?.turn
    if (turn !== undefined && (turn.isBetween || (isLoaded && !state.order.unread))) {
      assert(state.order.has(row), 'ORDER-8: a due or retrying task is in the order', () => row)
    }
    if (!isLoaded || state.timers.mayBeOnDisk(row)) continue
    const isSet =
      row.kind === 'FIRE' || row.kind === 'SCHEDULE'
        ? fire.has(formatTimerId(row)) || isQueued(row) || putAside.has(row.number)
        : expiry.has(formatTimerId(row))
    assert(isSet, 'WHEEL-6: a timer in the window is in its wheel', () => row)
  }
}

function formatTimerId(row: DueRow): string {
  return `${row.kind} ${row.dueMs} ${row.number}`
}
