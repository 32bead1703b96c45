// Finds the attempt that explains why a task has not succeeded, and classifies its failure.

import type { AttemptRecord, FailureKind, TaskRecord } from '../records/records.ts'
import { findDecidingAttempt } from './late-success.ts'

export function lastFailure(task: Pick<TaskRecord, 'attempts'>): AttemptRecord | undefined {
  const last = findDecidingAttempt(task)
  return last?.outcome === 'SUCCEEDED' ? undefined : last
}

/**
 * Returns how the last attempt failed, as recorded or inferred, or undefined if it did not fail.
 */
export function lastFailureKind(
  task: Pick<TaskRecord, 'attempts'>,
): Exclude<FailureKind, 'NONE'> | undefined {
  const last = lastFailure(task)
  if (last === undefined) return undefined
  const { details, outcome, status } = last
  if (details !== undefined && details.kind !== 'NONE') return details.kind
  if (outcome === 'TIMED_OUT') return 'TIMEOUT'
  if (outcome === 'LEASE_EXPIRED') return 'LEASE_LOST'
  if (outcome === 'CANCELLED' || outcome === 'NOT_SENT') return undefined
  return status > 0 ? 'HTTP_STATUS' : 'CONNECT'
}
