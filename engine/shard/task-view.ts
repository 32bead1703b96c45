// Derives the values that users see of a task but that its record does not store.

import {
  type AttemptRecord,
  type FailureKind,
  type Machine,
  findDecidingAttempt,
  readTaskOrBufferedRun,
  type RunSource,
  type TaskRecord,
} from '#machine'

/** Reads a task and adds its lease's expiry, which depends on the session of the lease's holder. */
export function readTaskView(machine: Machine, key: string): TaskRecord | undefined {
  const task = readTaskOrBufferedRun(machine, key)
  const lease = task?.lease
  const session = machine.sessions.get(lease?.sessionId ?? 0)
  if (task === undefined || lease === undefined || session === undefined) return task
  const expiresAtMs = Math.min(session.expiresAtMs, lease.deadlineMs)
  return { ...task, lease: { ...lease, expiresAtMs } }
}

export function triggerSourceOf(task: TaskRecord): RunSource | 'API' | 'CALLBACK' | 'REDRIVE' {
  if ((task.extra?.redriveCount ?? 0) > 0) return 'REDRIVE'
  if (task.extra?.cause !== undefined) return 'CALLBACK'
  if (task.origin === undefined) return 'API'
  return task.origin.run?.source ?? (task.extra?.lineage === undefined ? 'SCHEDULE' : 'MANUAL')
}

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

/** Reads the tasks with these keys, followed by the tasks that hold the dedupe keys. */
export function readTaskViews(
  machine: Machine,
  keys: readonly string[],
  dedupeKeys: readonly string[] = [],
): (TaskRecord | undefined)[] {
  const holders = dedupeKeys.map((key) => machine.readReservation(key)?.task)
  const all = [...keys, ...holders]
  return all.map((key) => (key === undefined ? undefined : readTaskView(machine, key)))
}
