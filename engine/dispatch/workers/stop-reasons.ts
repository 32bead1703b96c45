// Decides whether a running attempt must be asked to stop, and why. Streaming workers, workers that
// send heartbeats and asynchronous webhook receivers all get their answer from here.

import type { TaskRecord } from '#machine'
import type { Stop } from './work-calls.ts'

/** Returns why the attempt with this fencing token must stop, or undefined if it may continue. */
export function findStopReason(task: TaskRecord | undefined, token: number): Stop | undefined {
  const isHeld = task?.lease?.token === token
  if (task?.state === 'CANCELLED') {
    // A task that ends with its schedule or its parent has no successor that its handler could
    // disturb, so it is stopped like one that was cancelled by its id.
    return { reason: task.endReason === 'REPLACED' ? 'TERMINATED' : 'CANCELLED', isHeld }
  }
  if (!isHeld) {
    const kind = task?.attempts.find((attempt) => attempt.token === token)?.details?.kind
    return { reason: kind === 'TIMEOUT' ? 'TIMED_OUT' : 'LEASE_LOST', isHeld }
  }
  if (task.lease?.overrun === 'BEGUN') return { reason: 'TIMED_OUT', isHeld }
  // A replaced run of a schedule stops to make room for the next one. A replaced debounced task
  // runs to its end: otherwise edits that arrive faster than it runs would keep it from ever
  // completing.
  const makesRoom = task.extra?.isReplaced === true && task.origin !== undefined
  return makesRoom ? { reason: 'REPLACED', isHeld } : undefined
}
