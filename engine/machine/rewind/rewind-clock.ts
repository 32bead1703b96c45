// Applies RewindClock, with which an operator sets a shard clock that has run ahead back to the
// present. No shard does that by itself, because it may be the present clocks that are wrong.
// Afterwards, correct-task-times.ts and correct-schedule-times.ts repair the records one by one.
//   REWIND-1. Sessions keep the time that they had left, and no lease ends before its attempt has
//       had its time.

import { defined } from '#base/assert'
import { sortedNumberKeys } from '#base/order'
import { noSession } from '../attempts/leases.ts'
import type { Outcome } from '../command.ts'
import { limits } from '../limits.ts'
import { DueCounts } from '../records/due-counts.ts'
import type { Lease, TaskRecord } from '../records/records.ts'
import { mix } from '../state-hash.ts'
import { extendLease, ok, putSession, type State } from '../state.ts'
import { correctDueTimeIfAhead } from '../tasks/correct-due-time.ts'
import { isInFuture, presentClockMs } from '../timers/present.ts'

export function rewindClock(state: State): Outcome {
  const presentMs = presentClockMs(state)
  const aheadMs = state.clockMs - presentMs
  if (aheadMs === 0) return ok(0, true)
  for (const id of sortedNumberKeys(state.sessions.byId)) {
    const session = defined(state.sessions.byId.get(id), 'a listed session')
    putSession(state, { ...session, expiresAtMs: session.expiresAtMs - aheadMs })
  }
  for (const { key } of [...state.leases.unordered()].sort((a, b) => a.number - b.number)) {
    const task = defined(state.tasks.read(key), 'a lease has a task')
    const lease = defined(task.lease, 'a leased task has its lease')
    const isKept = mayPrecedeJump(task, lease, presentMs)
    correctDueTimeIfAhead(state, task)
    if (!isKept) extendLease(state, task, { ...lease, deadlineMs: lease.deadlineMs - aheadMs })
  }
  state.clockMs = presentMs
  mix(state.stateHash, presentMs)
  // The queues of due tasks may stay, because each of their tasks is checked when it is taken.
  state.dueCounts = new DueCounts()
  state.listener?.clockRewound()
  return ok(0)
}

/**
 * Returns whether the lease's deadline may have been set before the clocks jumped, and so be right.
 * Moving such a deadline back would time the attempt out early, and repeat its work.
 */
function mayPrecedeJump(task: TaskRecord, lease: Lease, presentMs: number): boolean {
  if (isInFuture(lease.grantedAtMs, presentMs)) return false
  const isAccepted = lease.sessionId === noSession
  const timeoutMs = isAccepted ? limits.reportMsMax : task.definition.attemptTimeoutMs
  return lease.deadlineMs <= presentMs + timeoutMs + limits.leaseGraceMs
}
