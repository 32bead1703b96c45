// Compares the waiting tasks and lines of all replicas on a node with its budget, and applies the
// two limits that shard/backlog-budget.ts describes.

import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { LocalShard } from '#engine/scheduler/local-shard'
import { type BacklogBudget, keysPerLine } from '#engine/shard/backlog-budget'
import { countedStates, joinKey } from '#machine'
import type { NodeContext } from './node-context.ts'

const warnEveryMs = 600_000
/** Smaller queues may exceed the budget by this share, since a large one can use up all of it. */
const reserveShare = 0.1
const waitingAt = [countedStates.indexOf('PENDING'), countedStates.indexOf('RETRYING')]

interface BacklogWatchOptions extends Pick<NodeContext, 'clock' | 'warn'> {
  readonly shards: ReadonlyMap<unknown, Pick<LocalShard, 'replica' | 'waiting'>>
  readonly budget: () => BacklogBudget
}

export class BacklogWatch implements BackgroundJob {
  readonly name = 'check backlogs'
  /** The shares of the two limits that are in use. */
  usage: { tasks: number; lines: number } = { tasks: 0, lines: 0 }
  /** Each `namespace/queue` whose producers this node asks to slow down (BACKLOG-3). */
  fullQueues: readonly string[] = []
  readonly #options: BacklogWatchOptions
  #warnAtMs = -Infinity

  constructor(options: BacklogWatchOptions) {
    this.#options = options
  }

  run(): void {
    const { shards, budget, clock, warn } = this.#options
    const { tasksMax, linesMax, linesPerQueueMin } = budget()
    let [taskCount, lineCount, keyCount] = [0, 0, 0]
    for (const { replica, waiting } of shards.values()) {
      const { paging } = replica.machine
      // A former leader must drop its lines when a snapshot has replaced their tasks.
      waiting?.followMachine()
      taskCount += paging.countListed()
      lineCount += waiting?.countLines() ?? 0
      keyCount += paging.lanes.keyCount
    }
    // Keys have their own limit, since they keep the turns of the tasks that get no line.
    const [lines, keys] = [lineCount / linesMax, keyCount / keysPerLine / linesMax]
    const usage = { tasks: taskCount / tasksMax, lines: Math.max(lines, keys) }
    this.usage = usage
    this.fullQueues = usage.tasks < 1 ? [] : this.#listLargestQueues()
    const limitAt = (share: number): number => {
      if (share < 1) return Infinity
      const reserve = share < 1 + reserveShare ? linesMax * reserveShare : 0
      return Math.max(linesPerQueueMin, Math.floor(reserve / shards.size))
    }
    for (const { replica, waiting } of shards.values()) {
      replica.machine.paging.lanes.keysPerQueueMax = limitAt(keys)
      if (waiting) waiting.linesPerScopeMax = limitAt(lines)
    }
    if (Math.max(usage.tasks, usage.lines) < 1 || clock.monotonicMs() < this.#warnAtMs) return
    this.#warnAtMs = clock.monotonicMs() + warnEveryMs
    const fields = { taskCount, tasksMax, lineCount, linesMax, keyCount }
    warn('the backlog exceeds its budget: work it off, or add memory and enlarge the heap', fields)
  }

  /** Lists the queues that have at least half the average number of waiting tasks. */
  #listLargestQueues(): string[] {
    const sizes = new Map<string, number>()
    let total = 0
    for (const { replica } of this.#options.shards.values()) {
      for (const { namespace, queue, counts } of replica.machine.counts()) {
        const name = joinKey(namespace, queue)
        const size = waitingAt.reduce((sum, at) => sum + (counts[at] ?? 0), 0)
        if (size > 0) sizes.set(name, (sizes.get(name) ?? 0) + size)
        total += size
      }
    }
    return [...sizes].filter(([, size]) => 2 * size * sizes.size >= total).map(([name]) => name)
  }
}
