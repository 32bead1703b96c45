// Lets new tasks overtake the backlog that a new leader inherits. Wait lists are not replicated, so
// the leader finds all due tasks in the lanes, and has to read each to learn what it waits for.
// That takes seconds for a large backlog. Meanwhile, a task that falls due is moved ahead, unless
// the backlog is known to hold its "kind": tasks with the same queue, host and priority.
//   LEADER-30. A new task overtakes inherited tasks of its kind only if none of them has been read.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { hostOfTask } from '#engine/shard/task-host'
import { laneOf, siblingKey, type TaskRecord } from '#machine'

/** The number of inherited tasks that all leaders on a node read in one pass. */
const readsPerPassMax = 512
/** The number of timers that those leaders queue in one pass, which takes about as long. */
const timersPerPassMax = 16_384
/**
 * Nothing overtakes in a lane before this many of its tasks were read. Until then the leader knows
 * no kinds, so a new task would pass a whole backlog for its own host.
 */
const sampleSize = 64
/** A shard with more due timers than this takes many passes to queue them. */
const manyTimers = 4_096
/**
 * Those passes are shortened to these shares, so that peers do not find the node slow, and so that
 * the shards which are still loading get most of the CPU. Passes have their full length again once
 * fewer than `manyTimers` remain.
 */
const shortPasses = { usual: 1 / 4, besideLoad: 1 / 16 } as const
/** Under a lasting overload the backlog never empties, so the work ends after this many tasks. */
const newTasksMax = 100_000

/** Describes the shards that the node leads. */
interface LedShards {
  readonly shardCount: number
  readonly isAnyLoading: boolean
}

interface Sorting {
  /** The last leader had dealt with the tasks that were due by this time. */
  readonly untilMs: number
  readonly kinds: Set<string>
  readonly readCountByLane: number[]
  /** The tasks that have become due since, in order. The first `checkedCount` are done with. */
  readonly newKeys: string[]
  checkedCount: number
  /** Whether all due timers have been loaded and queued. New tasks are found only then. */
  isCollected: boolean
  /** The share of a full pass that the shard takes until then. */
  passShare: number
}

export class InheritedBacklog {
  readonly #due: () => DueTasks
  readonly #led: LedShards
  #isNewLeader = false
  #sorting: Sorting | undefined

  constructor(due: () => DueTasks, led: LedShards) {
    this.#due = due
    this.#led = led
  }

  /** This shard's part of `readsPerPassMax`, or undefined if it is not sorting a backlog. */
  get readsMax(): number | undefined {
    if (this.#sorting === undefined) return undefined
    // Long passes would slow down the loading of timers, which needs many turns of the event loop.
    if (!this.#sorting.isCollected) return sampleSize * this.#sorting.passShare
    return Math.max(sampleSize, Math.floor(readsPerPassMax / this.#led.shardCount))
  }

  lead(): void {
    this.#isNewLeader = true
  }

  end(): void {
    this.#sorting = undefined
    this.#due().onCollect = undefined
  }

  /** Must be called for each task that the scheduler takes from the ready lanes. */
  noteRead(task: TaskRecord): void {
    if (this.#sorting === undefined || task.nextAttemptAtMs > this.#sorting.untilMs) return
    const { readCountByLane, kinds } = this.#sorting
    const lane = laneOf(task.definition)
    readCountByLane[lane] = (readCountByLane[lane] ?? 0) + 1
    kinds.add(formatKind(task))
  }

  /** Moves new tasks ahead. It must be called in each pass, before any task is collected. */
  beginPass(asOfMs: number): void {
    if (this.#isNewLeader) this.#begin()
    const sorting = this.#sorting
    if (sorting === undefined) return
    const due = this.#due()
    // After a restart, the backlog's timers may still be on their way from the disk.
    if (due.machine.loadedUntilMs <= sorting.untilMs) return
    if (due.uncollectedCount() <= manyTimers) sorting.passShare = 1
    else sorting.passShare = this.#led.isAnyLoading ? shortPasses.besideLoad : shortPasses.usual
    const timersMax = Math.ceil((sorting.passShare * timersPerPassMax) / this.#led.shardCount)
    sorting.isCollected = due.collectDue(timersMax, asOfMs) < timersMax
    const isLoaded = !due.machine.paging.timers.isLoadingBacklog
    const isSorted = isLoaded && sorting.isCollected && due.readyCount < sampleSize
    if (isSorted || sorting.newKeys.length >= newTasksMax) this.end()
    else if (sorting.readCountByLane.some((count) => count >= sampleSize)) {
      this.#promoteNewTasks(sorting, this.readsMax ?? 0)
    }
  }

  #begin(): void {
    this.#isNewLeader = false
    const untilMs = this.#due().machine.clockMs
    // A shard whose clock has never advanced has had no due task.
    if (untilMs === 0) return
    const newKeys: string[] = []
    this.#sorting = {
      untilMs,
      kinds: new Set(),
      readCountByLane: [],
      newKeys,
      checkedCount: 0,
      isCollected: false,
      passShare: 1,
    }
    this.#due().onCollect = (key, dueMs) => {
      if (dueMs > untilMs) newKeys.push(key)
    }
  }

  #promoteNewTasks(sorting: Sorting, limit: number): void {
    const { newKeys, checkedCount, kinds, readCountByLane } = sorting
    for (const key of newKeys.slice(checkedCount, checkedCount + limit)) {
      sorting.checkedCount += 1
      const task = this.#due().machine.readTask(key)
      if (task === undefined) continue
      const [kind, lane] = [formatKind(task), laneOf(task.definition)]
      // If this task stays behind, the later ones of its kind must do so too.
      if ((readCountByLane[lane] ?? 0) < sampleSize) kinds.add(kind)
      if (!kinds.has(kind)) this.#due().lanes.promote(key, lane)
    }
  }
}

function formatKind(task: TaskRecord): string {
  const { queue, priority } = task.definition
  return `${siblingKey(task.key, queue)} ${priority} ${hostOfTask(task)}`
}
