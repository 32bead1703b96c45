// Decides which attempts are interruptions. An interruption is an attempt that was cut short for a
// reason outside its task. It stays on record, but the retry policy does not count it.
//   ATTEMPT-4. An attempt that a stopping node or worker hands back is never counted. Neither is
//       one whose worker was killed after it had said that it is stopping, or whose worker gave it
//       up because it could not renew the lease. The task itself might be the cause of these two,
//       for example by blocking its worker's event loop. So they do count once
//       `limits.interruptionsInRowMax` attempts in a row have been broken off.

import type { AttemptResult } from '../command.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { TaskRecord } from '../records/records.ts'
import type { State } from '../state.ts'

/** Returns whether a TIMED_OUT or BROKEN_OFF result of the task's lease uses up no attempt. */
export function isInterruption(state: State, task: TaskRecord, result: AttemptResult): boolean {
  if (!isRuleActive(state, 'stopsAreFree')) return false
  if (result.isInterrupted === true) return true
  const wasKilled = result.outcome === 'BROKEN_OFF' && task.lease?.isStopping === true
  return (wasKilled || result.isLeaseLost === true) && !hasUsedUpInterruptions(task)
}

function hasUsedUpInterruptions({ attempts }: TaskRecord): boolean {
  const lastOther = attempts.findLastIndex(({ outcome }) => outcome !== 'BROKEN_OFF')
  return attempts.length - 1 - lastOther >= limits.interruptionsInRowMax
}
