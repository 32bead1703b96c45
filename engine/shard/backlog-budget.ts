// Says how much memory a node gives to its waiting tasks. Each task that is due, or soon due, is
// listed in memory by its key, outside the JavaScript heap. Its record stays on disk.
//   BACKLOG-1. Which records are cached changes neither the order nor the outcome of any task.
//   BACKLOG-2. Once a node has `linesMax` lines, each handler and priority of a queue gets only a
//       few. Its other tasks are admitted as lines empty, in the turns of their fairness keys.
//   BACKLOG-3. A node that nears `tasksMax` warns, and asks the producers of its largest queues to
//       slow down. It refuses nothing.
//   BACKLOG-4. A queue that would exhaust `tasksMax` is "capped" on that node: its further timers
//       stay on disk until it has worked off enough, and are then listed roughly by age. If one
//       fairness key or priority has caused that, only this part of the queue is capped.

import { limits } from '#machine'

export interface BacklogBudget {
  readonly tasksMax: number
  readonly linesMax: number
  /** The lines that each handler and priority of a queue may always have in a shard. */
  readonly linesPerQueueMin: number
  /** The number of decoded tasks that each replica caches. */
  readonly cachedTasksMax: number
  /** The number of removals of one kind that each replica loads ahead (WHEEL-8). */
  readonly removalsMax: number
  /** A replica with this many due tasks loads them in the background when it starts (WHEEL-9). */
  readonly oldTasksMin: number
}

export const unlimitedBudget: BacklogBudget = {
  tasksMax: Infinity,
  linesMax: Infinity,
  linesPerQueueMin: 256,
  cachedTasksMax: limits.cleanTasksMax,
  removalsMax: Infinity,
  oldTasksMin: 16_384,
}

/** The memory that one of each takes. A line's includes what a limit needs to hold it back. */
export const bytesOf = { task: 200, line: 2_000, removal: 400 } as const
/** `bytesOf.task` allows for a key of this size. */
export const usualKeyBytes = 50
/** All tasks may be on one shard, whose timing wheel cannot hold many more than this. */
const tasksPerNodeMax = 60_000_000
/** The lanes may have this many fairness keys for each line of the budget, at 200 bytes each. */
export const keysPerLine = 3

export function computeBacklogBudget(
  { heapBytes, memoryBytes }: { readonly heapBytes: number; readonly memoryBytes: number },
  replicaCount: number,
): BacklogBudget {
  // Less than a quarter of a task lies in the heap. A large heap in a small container is no help.
  const taskBytes = Math.min(2 * heapBytes, memoryBytes / 2)
  const objectBytes = Math.min(heapBytes, memoryBytes / 2)
  return {
    ...unlimitedBudget,
    tasksMax: Math.min(tasksPerNodeMax, Math.floor(taskBytes / bytesOf.task)),
    linesMax: Math.floor(objectBytes / 2 / bytesOf.line),
    removalsMax: objectBytes / 5 / Math.max(1, replicaCount) / bytesOf.removal,
  }
}
