// Says how much memory a node gives to its waiting tasks. Each task that is due, or soon due, is
// listed in memory by its key, outside the JavaScript heap. Its record stays on disk.
// dispatch/memory/memory-rule.ts says how tenants share that memory.
//   BACKLOG-1. Which records are cached changes neither the order nor the outcome of any task.

import { limits } from '#machine'

export interface BacklogBudget {
  /** The number of listed tasks, including their reserve. */
  readonly tasksMax: number
  /** The number of lines, without their reserve. */
  readonly linesMax: number
  /** The number of decoded tasks that each replica caches. */
  readonly cachedTasksMax: number
  /** The size of those tasks together. */
  readonly cachedBytesMax: number
  /** The number of removals of one kind that each replica loads ahead (WHEEL-8). */
  readonly removalsMax: number
  /** A replica with this many due tasks loads them in the background when it starts (WHEEL-9). */
  readonly oldTasksMin: number
}

export const unlimitedBudget: BacklogBudget = {
  tasksMax: Infinity,
  linesMax: Infinity,
  cachedTasksMax: limits.cleanTasksMax,
  cachedBytesMax: limits.cleanBytesMax,
  removalsMax: Infinity,
  oldTasksMin: 16_384,
}

/** The memory that one of each takes. A line's includes what a limit needs to hold it back. */
export const bytesOf = { task: 200, line: 2_000, removal: 400, cachedTask: 1_000 } as const
/** `bytesOf.task` allows for a key of this size. */
export const usualKeyBytes = 50
/** All tasks may be on one shard, whose timing wheel cannot hold many more than this. */
const tasksPerNodeMax = 60_000_000
/** The lanes may have this many fairness keys for each line of the budget, at 200 bytes each. */
export const keysPerLine = 3
/**
 * Lines may take half of the heap, but only a third of one that is smaller than this. The program
 * itself takes about 60 MiB, and V8 gives up when four fifths of the heap stay in use.
 */
const smallHeapBytes = 512 << 20

export function computeBacklogBudget(
  { heapBytes, memoryBytes }: { readonly heapBytes: number; readonly memoryBytes: number },
  replicaCount: number,
): BacklogBudget {
  // Less than a quarter of a task lies in the heap. A large heap in a small container is no help.
  const taskBytes = Math.min(2 * heapBytes, memoryBytes / 2)
  const objectBytes = Math.min(heapBytes, memoryBytes / 2)
  const lineBytes = Math.min(objectBytes / 2, heapBytes / (heapBytes < smallHeapBytes ? 3 : 2))
  // Sorting a backlog fills the caches of all replicas, just when its lines need the heap.
  const cacheBytes = heapBytes / 16 / Math.max(1, replicaCount)
  return {
    ...unlimitedBudget,
    tasksMax: Math.min(tasksPerNodeMax, Math.floor(taskBytes / bytesOf.task)),
    linesMax: Math.floor(lineBytes / bytesOf.line),
    cachedTasksMax: Math.min(limits.cleanTasksMax, Math.ceil(cacheBytes / bytesOf.cachedTask)),
    removalsMax: objectBytes / 5 / Math.max(1, replicaCount) / bytesOf.removal,
  }
}

export type CacheBounds = Record<'cleanTasksMax' | 'cleanRecordsMax' | 'cleanBytesMax', number>

/** A small schedule takes about this much once it is decoded, which is far more than on disk. */
const cachedScheduleBytes = 4_096

/** Returns the bounds of a replica's caches of decoded records. A listing fills them. */
export function computeCacheBounds({ cachedTasksMax, cachedBytesMax }: BacklogBudget): CacheBounds {
  const scheduleCount = Math.ceil(cachedBytesMax / cachedScheduleBytes)
  return {
    cleanTasksMax: cachedTasksMax,
    cleanRecordsMax: Math.min(limits.cleanRecordsMax, scheduleCount),
    cleanBytesMax: cachedBytesMax,
  }
}
