// Derives the values that users see of a task but that its record does not store.

import { type Machine, readTaskOrBufferedRun, type RunSource, type TaskRecord } from '#machine'

export { lastFailure, lastFailureKind } from '#machine'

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
