// Where a due task stands in line: its lane, and whose turns it uses.
// Owns: the way from a row or a record to its spot.  Does not: hold keys (ready.ts).

import { noShare, type Share } from './fair-queue.ts'
import type { DueExtra, DueRow } from './machine.ts'
import type { QueuePosition, ReadyLanes } from './ready.ts'
import type { TaskRecord } from './records.ts'
import { dueExtraOf, laneOf } from './tasks.ts'

/** Behind all others that are ready. */
export function lineUp(ready: ReadyLanes, { key, priority: lane, extra }: DueRow): void {
  ready.add(key, lane, shareOf(key, extra))
}

export function lineUpTask(ready: ReadyLanes, task: TaskRecord): void {
  ready.add(task.key, laneOf(task.definition), shareOf(task.key, dueExtraOf(task)))
}

/** In front of the others: it was there before. */
export function lineUpAgain(ready: ReadyLanes, task: TaskRecord): void {
  ready.putBack(task.key, laneOf(task.definition), shareOf(task.key, dueExtraOf(task)))
}

/** At a place a task shares with others of its queue, whether it names a key or not. */
export function heldPosition(task: TaskRecord): QueuePosition {
  const { key, definition } = task
  const { queue, priority } = definition
  const { fairnessKey = '', weight = 1 } = dueExtraOf(task) ?? {}
  const share = { among: queueOf(key, queue), key: fairnessKey, weight }
  return { lane: priority, share, home: laneOf(definition) }
}

/** The same, for a task whose record was not read. */
export function heldPositionOf({ key, priority, extra }: DueRow): QueuePosition {
  const { queue = '', fairnessKey = '', weight = 1 } = extra ?? {}
  return { lane: priority, share: { among: queueOf(key, queue), key: fairnessKey, weight } }
}

function shareOf(key: string, extra: DueExtra | undefined): Share {
  if (extra === undefined || extra.fairnessKey === '') return noShare
  const { queue, fairnessKey, weight } = extra
  return { among: queueOf(key, queue), key: fairnessKey, weight }
}

function queueOf(key: string, queue: string): string {
  return `${key.slice(0, key.indexOf('/') + 1)}${queue}`
}
