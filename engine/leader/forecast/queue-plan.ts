// Decides how the load forecast finds the queue of each task while it scans the due index (the
// stored timers). That index does not name the queue, and reading a task's record costs twenty
// times as much as reading an index row. So the tasks of small queues are listed from the index of
// tasks by queue. If one queue of a namespace remains, it has all other tasks; if several do,
// records are read. This file does no I/O.

import { isQueueIndexed } from '#engine/shard/index-terms'
import { countedStates, joinKey, namespaceOf, type QueueCounts, type TaskState } from '#machine'

export const waitingStates: readonly TaskState[] = ['PENDING', 'RETRYING']

export interface CountLimits {
  /** If a time span has at most this many timers, records are read without sampling. */
  readonly recordsMax: number
  /**
   * The maximum number of tasks that one scan lists from the queue index, smallest queues first.
   */
  readonly listedMax: number
  /** In the queues that are not listed, one record in this many is read. It is a power of two. */
  readonly sampleEvery: number
}

/** The default limits, which apply to each shard separately. */
export const countLimits: CountLimits = { recordsMax: 2_000, listedMax: 20_000, sampleEvery: 64 }

export interface BusyQueue {
  /** The queue's full name, `namespace/queue`. */
  readonly name: string
  readonly isIndexed: boolean
  /** The number of tasks including finished ones, since the queue index holds those too. */
  readonly taskCount: number
  readonly waitingCount: number
}

export interface QueuePlan {
  /** The queues whose tasks are listed from the queue index. */
  readonly listed: readonly string[]
  /**
   * The remaining queues, keyed by namespace. If a namespace has several, only a task's record
   * shows which one it is in.
   */
  readonly others: ReadonlyMap<string, readonly string[]>
}

/** Returns the queues that have waiting tasks, the smallest first. */
export function findBusyQueues(all: readonly QueueCounts[]): BusyQueue[] {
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
    // The last queue of a namespace need not be listed: every unlisted task must belong to it.
    if (!isIndexed || siblings.length === 1 || taskCount > left) continue
    left -= taskCount
    listed.push(name)
    siblings.splice(siblings.indexOf(name), 1)
  }
  return { listed, others }
}

/** Returns the queues whose tasks cannot be distinguished without reading their records. */
export function findAmbiguousQueues({ others }: QueuePlan): string[] {
  return [...others.values()].filter((names) => names.length > 1).flat()
}
