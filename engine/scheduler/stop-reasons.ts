// Whether a handler has to stop, and why: the same answer for streams, heartbeats and receivers.

import type { TaskRecord } from '#machine'
import type { Stop } from './work-calls.ts'

/** For the attempt with this token. Undefined: it may go on. */
export function stopOf(task: TaskRecord | undefined, token: number): Stop | undefined {
  const isHeld = task?.lease?.token === token
  if (task?.state === 'CANCELLED') {
    return { reason: task.endReason === 'CANCELLED_BY_CLIENT' ? 'CANCELLED' : 'TERMINATED', isHeld }
  }
  if (!isHeld) {
    const kind = task?.attempts.find((attempt) => attempt.token === token)?.details?.kind
    return { reason: kind === 'TIMEOUT' ? 'TIMED_OUT' : 'LEASE_LOST', isHeld }
  }
  if (task.lease?.overrun === 'BEGUN') return { reason: 'TIMED_OUT', isHeld }
  // A schedule's run makes room for the next one. A debounced task runs to its end: otherwise
  // edits that arrive faster than it runs would keep it from ever completing.
  const makesRoom = task.extra?.isReplaced === true && task.origin !== undefined
  return makesRoom ? { reason: 'REPLACED', isHeld } : undefined
}
