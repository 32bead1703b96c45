// A task as it is told: with what its record leaves to others.
// Owns: when its lease ends, which is its session's to say.

import type { Machine, TaskRecord } from '#machine'

export function taskView(machine: Machine, key: string): TaskRecord | undefined {
  const task = machine.readTask(key)
  const lease = task?.lease
  const session = machine.sessions.get(lease?.sessionId ?? 0)
  if (task === undefined || lease === undefined || session === undefined) return task
  const expiresAtMs = Math.min(session.expiresAtMs, lease.deadlineMs)
  return { ...task, lease: { ...lease, expiresAtMs } }
}
