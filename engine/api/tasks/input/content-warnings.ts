// Warns a client that the new payload or target of a task may never be processed (CONTENT-1).

import { idOf, isContentInDoubt, type TaskRecord } from '#machine'
import type { Warning } from '#engine/api/request/warnings'

const code = 'CONTENT_IN_DOUBT'
const option = 'new_idempotency_key (--new-key)'

/** Returns the warnings for a task as a write has left it. */
export function listContentWarnings(field: string, task: TaskRecord | undefined): Warning[] {
  if (task === undefined || !isContentInDoubt(task)) return []
  const isOldInFlight = (task.lease?.token ?? Infinity) <= (task.extra?.revision?.index ?? 0)
  if (!isOldInFlight) return [buildUsedKeyWarning(field, idOf(task.key))]
  const message =
    `does not reach the attempt of ${idOf(task.key)} that is in flight. If that attempt ` +
    'succeeds, the task completes, and its new payload or target is never used'
  return [{ code, field, message }]
}

/** Returns the warnings for the outcome of a schedule's update. */
export function listRunWarnings(outcome: {
  readonly doubtfulTask?: string
  readonly outdatedTask?: string
}): Warning[] {
  const { doubtfulTask, outdatedTask } = outcome
  const field = 'schedule.task_template'
  const warnings = doubtfulTask ? [buildUsedKeyWarning(field, idOf(doubtfulTask))] : []
  if (outdatedTask === undefined) return warnings
  const message =
    `does not reach the run ${idOf(outdatedTask)}, which has stored steps or settings of its ` +
    `own; update that task with ${option}, or cancel it`
  return [...warnings, { code: 'RUN_KEEPS_PAYLOAD', field, message }]
}

export function buildUsedKeyWarning(field: string, taskId: string): Warning {
  const message =
    `may be dropped as a repeat: an earlier payload of ${taskId} may have been processed ` +
    `under the same idempotency key. An update or a redrive with ${option} prevents that. ` +
    'If the task has completed by then, rerun it'
  return { code, field, message }
}
