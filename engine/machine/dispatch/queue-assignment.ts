// Decides where a due task is queued: in which priority lane, and in which flow of that lane's fair
// queue. A flow holds the tasks that share a queue and a fairness key.

import { noShare, type Share } from './fair-queue.ts'
import type { DueExtra, DueRow } from '../machine.ts'
import { siblingKey } from '../qualified-name.ts'
import type { QueuePosition, ReadyLanes } from './ready.ts'
import type { TaskRecord } from '../records/records.ts'
import { buildDueExtra, laneOf } from '../tasks/task-rules.ts'

export function enqueue(ready: ReadyLanes, { key, priority: lane, extra }: DueRow): void {
  ready.add(key, lane, buildShare(key, extra))
}

export function enqueueTask(ready: ReadyLanes, task: TaskRecord): void {
  ready.add(task.key, laneOf(task.definition), buildShare(task.key, buildDueExtra(task)))
}

/** Puts a task that the leader had taken back at the front of its flow. */
export function requeue(ready: ReadyLanes, task: TaskRecord): void {
  ready.putBack(task.key, laneOf(task.definition), buildShare(task.key, buildDueExtra(task)))
}

/**
 * Computes the position of a task that is held back on a wait list. There, tasks are grouped by
 * queue even if they have no fairness key.
 */
export function computeHeldPosition(task: TaskRecord): QueuePosition {
  const { key, definition } = task
  const { queue, priority } = definition
  const { fairnessKey = '', weight = 1 } = buildDueExtra(task) ?? {}
  const share = { among: siblingKey(key, queue), key: fairnessKey, weight }
  return { lane: priority, share, home: laneOf(definition) }
}

/** Computes a task's position on a wait list from its timer, without reading its record. */
export function computeHeldPositionFromTimer({ key, priority, extra }: DueRow): QueuePosition {
  const { queue = '', fairnessKey = '', weight = 1 } = extra ?? {}
  return { lane: priority, share: { among: siblingKey(key, queue), key: fairnessKey, weight } }
}

function buildShare(key: string, extra: DueExtra | undefined): Share {
  if (extra === undefined || extra.fairnessKey === '') return noShare
  const { queue, fairnessKey, weight } = extra
  return { among: siblingKey(key, queue), key: fairnessKey, weight }
}
