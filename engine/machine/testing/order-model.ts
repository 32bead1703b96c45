// A reference model for tests of order.ts. It decides whether a task with an ordering key may start
// by looking at every task record.

import type { TaskRecord } from '../records/records.ts'
import { isReady, qualifyOrderingKey } from '../tasks/task-rules.ts'

/** Whether none of `all` keeps the task from starting. */
export function isItsTurn(task: TaskRecord, all: readonly TaskRecord[], clockMs: number): boolean {
  const order = qualifyOrderingKey(task)
  if (order === undefined) return true
  return all.every((other) => {
    if (other.key === task.key || qualifyOrderingKey(other) !== order) return true
    if (other.lease !== undefined) return false
    const waits = other.state === 'RETRYING' || isReady(other, clockMs)
    return !waits || isBefore(task, other)
  })
}

function isBefore(a: TaskRecord, b: TaskRecord): boolean {
  const differs = a.definition.fireAtMs - b.definition.fireAtMs
  return differs === 0 ? a.number < b.number : differs < 0
}
