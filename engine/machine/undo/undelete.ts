// Puts back the record of an ended task, which `schedctl` has taken from the archive. The record
// keeps its number, by which its relatives know it. Nothing runs as a result: a dead letter is a
// dead letter again, and a cancelled task stays cancelled until its cancel is undone too
// (uncancel.ts).
//   UNDO-3. The records of a family come back in the reverse order of their removal. Each step
//       therefore recreates a state that the family has had, and an interruption does no harm.

import type { Outcome, UndeleteTask } from '../command.ts'
import { canRelinkChild, relinkChild } from '../groups/siblings.ts'
import { limits } from '../limits.ts'
import { addFamily, nowMs, ok, type State, storeTask } from '../state.ts'
import { findRememberedRequest, rememberRequest } from '../tasks/idempotency.ts'
import { isParked, retainedUntilMs } from '../tasks/task-rules.ts'

export function undeleteTask(state: State, command: UndeleteTask): Outcome {
  const { requestHash: hash, memoryMs } = command
  const { key, number, version } = command.task
  // The task may have come back, run and been removed again. A second undo that read the archive
  // before all that must not bring it back once more.
  if (findRememberedRequest(state, key, hash) !== undefined) return ok(version + 1, true)
  const existing = state.tasks.read(key)
  if (existing !== undefined) return { ok: false, code: 'TASK_EXISTS', version: existing.version }
  if (number >= state.nextNumber) return { ok: false, code: 'TASK_NOT_FOUND', version: 0 }
  const task = { ...command.task, version: version + 1 }
  if (!canRelinkChild(state, task)) {
    return { ok: false, code: 'GROUP_REFUSED', version: 0, fault: 'INCOMPLETE' }
  }
  const keptUntilMs = nowMs(state) + limits.undeletedKeptMsMin
  // The relative that would have woken a parked record may be gone (GROUP-11).
  if (retainedUntilMs(task) < keptUntilMs || isParked(task)) addFamily(task, { keptUntilMs })
  storeTask(state, task)
  relinkChild(state, task)
  rememberRequest(state, { key, hash, memoryMs })
  return ok(task.version)
}
