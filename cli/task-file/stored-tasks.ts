// Finds the tasks that an earlier run of a file has created.

import { type MessageOutputs, namePatterns, richStatus, type Status, type Task } from '#proto'
import { type FieldViolation, SchedulerError } from '#sdk'
import type { Session } from '../session/session.ts'
import { sha256 } from './request-ids.ts'

export const retryMs = 200

/**
 * Returns the id that the task has if it was created with this request id, or undefined if that
 * cannot be known. The server derives the id from the request id in the same way, and can never
 * change that, because a retry must find its task after an upgrade
 * (engine/api/tasks/input/new-task.ts).
 */
export function deriveTaskId(namespace: string, task: Task, requestId: string): string | undefined {
  // One malformed id would fail the lookup of all others.
  if (task.taskId) return namePatterns.existingTaskId.test(task.taskId) ? task.taskId : undefined
  if (task.dedupe) return undefined
  const unique = sha256(`${namespace}\n${requestId}\n0`)
  if (!task.orderingKey) return `t-${unique}`
  return `o-${sha256(`${namespace}\n${task.orderingKey}`).slice(0, 26)}@${unique}`
}

/**
 * Returns those of up to 1,000 tasks that exist, by their ids. It asks again for the tasks that
 * could not be read, because a task that is wrongly taken to be absent would be created twice.
 */
export async function readStoredTasks(
  { call, namespace, settings, interrupted }: Session,
  ids: readonly (string | undefined)[],
  view: 'VIEW_BASIC' | 'VIEW_FULL' = 'VIEW_BASIC',
): Promise<Map<string | undefined, MessageOutputs['Task']>> {
  const found = new Map<string | undefined, MessageOutputs['Task']>()
  const open = new Set(ids.filter((id) => id !== undefined))
  let untilMs = performance.now() + settings.timeoutMs
  while (open.size > 0) {
    const taskIds = [...open]
    const { results } = await call('BatchGetTasks', { namespace, taskIds, view })
    let failure: Status | undefined
    for (const { taskId, task, error } of results) {
      if (task) found.set(taskId, task)
      if (error === null || error.code === notFound) open.delete(taskId)
      else failure = error
    }
    if (failure === undefined) break
    if (open.size < taskIds.length) untilMs = performance.now() + settings.timeoutMs
    else if (performance.now() > untilMs || (await interrupted(retryMs)))
      throw statusToError(failure)
  }
  return found
}

/** gRPC's status code NOT_FOUND. */
const notFound = 5

export function statusToError(status: Status): SchedulerError {
  const { message, details } = richStatus(status)
  const info = details.find((detail) => detail.type === 'ErrorInfo')
  const violations: FieldViolation[] = details.flatMap((detail) =>
    detail.type === 'BadRequest' ? detail.fieldViolations : [],
  )
  const { reason = 'UNKNOWN', metadata = {} } = info ?? {}
  const tryAgain = (metadata['try_again'] ?? 'no') === 'no' ? 'no' : 'sameRequestId'
  return new SchedulerError(reason, message, { tryAgain, violations, metadata, answered: true })
}
