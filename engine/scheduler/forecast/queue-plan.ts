// Decides how a scan learns the queue of each task. The due index does not name it, and a task's
// record costs twenty times as much as its row there. No I/O.

import { isQueueIndexed } from '#engine/shard/index-terms'
import { countedStates, joinKey, namespaceOf, type QueueCounts, type TaskState } from '#machine'

export const waitingStates: readonly TaskState[] = ['PENDING', 'RETRYING']

export interface CountLimits {
  /** A span with no more timers than this is counted from their records. */
  readonly recordsMax: number
  /** Tasks that one scan looks up in the index of queues, the smallest queues first. */
  readonly listedMax: number
  /** Of the tasks in the remaining queues, one record in so many is read. A power of two. */
  readonly sampleEvery: number
}

/** For each shard. */
export const countLimits: CountLimits = { recordsMax: 2_000, listedMax: 20_000, sampleEvery: 64 }

export interface BusyQueue {
  /** `namespace/queue`. */
  readonly name: string
  readonly isIndexed: boolean
  /** With those that have ended, which its index holds too. */
  readonly taskCount: number
  readonly waitingCount: number
}

export interface QueuePlan {
  /** Their tasks are found in the index of queues. */
  readonly listed: readonly string[]
  /** By namespace: the other queues. If there are several, a record has to tell. */
  readonly others: ReadonlyMap<string, readonly string[]>
}

/** The queues that have waiting tasks, the smallest first. */
export function busyQueues(all: readonly QueueCounts[]): BusyQueue[] {
  const sum = (counts: readonly number[]): number => counts.reduce((a, b) => a + b, 0)
  return all
    .map(({ namespace, queue, counts }) => ({
      name: joinKey(namespace, queue),
      isIndexed: isQueueIndexed(queue),
      taskCount: sum(counts),
      waitingCount: sum(waitingStates.map((state) => counts[countedStates.indexOf(state)] ?? 0)),
    }))
    .filter(({ waitingCount }) => waitingCount > 0)
    .sort((a, b) => a.taskCount - b.taskCount)
}

export function planQueues(busy: readonly BusyQueue[], listedMax: number): QueuePlan {
  const others = Map.groupBy(
    busy.map(({ name }) => name),
    namespaceOf,
  )
  const listed: string[] = []
  let left = listedMax
  for (const { name, isIndexed, taskCount } of busy) {
    const siblings = others.get(namespaceOf(name)) ?? []
    // The last queue of a namespace needs no list: it has the tasks that are in no other.
    if (!isIndexed || siblings.length === 1 || taskCount > left) continue
    left -= taskCount
    listed.push(name)
    siblings.splice(siblings.indexOf(name), 1)
  }
  return { listed, others }
}

/** The queues whose tasks the plan cannot tell apart. */
export function mixedQueues({ others }: QueuePlan): string[] {
  return [...others.values()].filter((names) => names.length > 1).flat()
}
