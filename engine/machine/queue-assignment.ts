// Assigns a due task its queue position: a priority lane and a flow of the fair queue.

import { noShare, type Share } from './fair-queue.ts'
import type { DueExtra, DueRow } from './machine.ts'
import { siblingKey } from './qualified-name.ts'
import type { QueuePosition, ReadyLanes } from './ready.ts'
import type { TaskRecord } from './records.ts'
import { dueExtraOf, laneOf } from './tasks.ts'

export function enqueue(ready: ReadyLanes, { key, priority: lane, extra }: DueRow): void {
  ready.add(key, lane, shareOf(key, extra))
}

export function enqueueTask(ready: ReadyLanes, task: TaskRecord): void {
  ready.add(task.key, laneOf(task.definition), shareOf(task.key, dueExtraOf(task)))
}

/** Returns a taken task to the front of its flow. */
export function requeue(ready: ReadyLanes, task: TaskRecord): void {
  ready.putBack(task.key, laneOf(task.definition), shareOf(task.key, dueExtraOf(task)))
}

/** On a wait list, tasks are grouped by queue even if they have no fairness key. */
export function heldPosition(task: TaskRecord): QueuePosition {
  const { key, definition } = task
  const { queue, priority } = definition
  const { fairnessKey = '', weight = 1 } = dueExtraOf(task) ?? {}
  const share = { among: siblingKey(key, queue), key: fairnessKey, weight }
  return { lane: priority, share, home: laneOf(definition) }
}

/** The same, for a task whose record was not read. */
export function heldPositionOf({ key, priority, extra }: DueRow): QueuePosition {
  const { queue = '', fairnessKey = '', weight = 1 } = extra ?? {}
  return { lane: priority, share: { among: siblingKey(key, queue), key: fairnessKey, weight } }
}

function shareOf(key: string, extra: DueExtra | undefined): Share {
  if (extra === undefined || extra.fairnessKey === '') return noShare
  const { queue, fairnessKey, weight } = extra
  return { among: siblingKey(key, queue), key: fairnessKey, weight }
}
