// Lets a replica measure and bound the memory of its state machine. Nothing here changes replicated
// state.

import type { Paging } from '../machine.ts'
import type { State } from '../state.ts'
import { differsFromRecord } from '../timers/clock.ts'

export function createPaging(state: State): Paging {
  const { timers, order, tasks } = state
  return {
    removals: { RETENTION: timers.unreadRemovals, RESERVATION: timers.unreadReservations },
    removalWheels: { RETENTION: timers.removal, RESERVATION: timers.expiry },
    addUnread(row) {
      if (differsFromRecord(state, row)) return
      timers.set(row)
      if (row.kind === 'RETENTION') timers.unreadRemovals.valid.add(row.number)
      if (row.kind === 'RESERVATION') timers.unreadReservations.valid.add(row.number)
    },
    timers,
    order,
    addOrdered(row) {
      if (order.unread === undefined || row.extra?.turn === undefined) return
      order.unread.last = row
      if (order.unread.changed.has(row.number)) return
      order.add(row)
      timers.set(row, row.extra.queue)
    },
    countCached: () => tasks.cleanCount,
  }
}
