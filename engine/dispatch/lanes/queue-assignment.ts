// Decides where a due task is queued: in which lane, and with whom it takes turns there.

import {
  buildDueExtra,
  type DueExtra,
  type DueRow,
  laneOf,
  qualifyQueue,
  type TaskRecord,
} from '#machine'
import type { Share } from './fair-queue.ts'
import type { QueuePosition, ReadyLanes } from './ready.ts'

/** Queues a task by its timer. `queue` is its `namespace/queue`. */
export function enqueue(ready: ReadyLanes, row: DueRow, queue: string): void {
  ready.add(row.key, row.priority, buildShare(queue, row.extra))
}

export function enqueueTask(ready: ReadyLanes, task: TaskRecord): void {
  ready.add(task.key, laneOf(task.definition), computeParkedPosition(task).share)
}

/** Puts a task that the leader had taken back ahead of the others with its fairness key. */
export function requeue(ready: ReadyLanes, task: TaskRecord): void {
  ready.putBack(task.key, laneOf(task.definition), computeParkedPosition(task).share)
}

/** Computes a task's position on a wait list, where jobs too have a lane for each priority. */
export function computeParkedPosition(task: TaskRecord): QueuePosition {
  const { key, definition } = task
  const share = buildShare(qualifyQueue(key, definition.queue), buildDueExtra(task))
  return { lane: definition.priority, share, readyLane: laneOf(definition) }
}

/** The share of the last task that had no key. The next one is mostly of the same queue. */
let lastPlain: { readonly queue: string; readonly share: Share } | undefined

export function buildShare(queue: string, extra: DueExtra | undefined): Share {
  if (extra !== undefined) return createShare(queue, extra)
  if (lastPlain?.queue !== queue) lastPlain = { queue, share: createShare(queue, undefined) }
  return lastPlain.share
}

function createShare(queue: string, extra: DueExtra | undefined): Share {
  return {
    origin: { type: 'queue', queue },
    key: extra?.fairnessKey ?? '',
    weight: extra?.weight ?? 1,
    isOrdered: extra?.turn !== undefined,
  }
}
