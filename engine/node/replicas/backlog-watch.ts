// Compares the waiting tasks and lines of all replicas on a node with its budget, and applies the
// limits that shard/backlog-budget.ts describes.

import type { MemoryShortage } from '#engine/cluster/metadata/node-status'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { LocalShard } from '#engine/scheduler/local-shard'
import {
  type BacklogBudget,
  bytesOf,
  keysPerLine,
  usualKeyBytes,
} from '#engine/shard/backlog-budget'
import type { ShardReplica } from '#engine/shard/replica'
import {
  isWaiting,
  nameQueueParts,
  qualifyQueue,
  queueOfPart,
  type QueueParts,
  timerOfTask,
} from '#machine'
import type { NodeContext } from './node-context.ts'

const warnEveryMs = 600_000
/** From this share of `tasksMax` on, the node warns and slows producers. Below it, caps end. */
const shortShare = 0.7
/**
 * A queue is capped once it takes this many times the memory that is still free. A single large
 * queue thus stops at nine tenths, and leaves the rest to the others.
 */
const usedPerFreeMax = 9
/** A cap also ends once its queue takes less than this share of what would cap it. */
const relistShare = 1 / 4
/** Smaller queues may exceed each limit by this share, since a large one can use up all of it. */
const reserveShare = 0.1
/** The parts of a capped queue that have less than this share of it are spared. */
const largeShare = 1 / 32
/** A sample reads this many records. It is renewed after a while, or once the usage has changed. */
const sampling = { size: 256, everyMs: 60_000, usageStep: 0.005 } as const

interface SampledTask {
  readonly parts: QueueParts
  readonly isOrdered: boolean
}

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
  readonly #cappedParts = new Set<string>()
  readonly #options: BacklogWatchOptions
  /** The capped parts that fit again. */
  #fittingParts: readonly string[] = []
  /** From this usage on, the caps of parts have failed to stop the growth. */
  #wholeCapUsage = Infinity
  #sampleCount = 0
  #warnAtMs = -Infinity
  #sampled = { atMs: 0, usage: 0 }

  constructor(options: BacklogWatchOptions) {
    this.#options = options
  }

  /** Each `namespace/queue` whose due tasks are not all listed on this node (BACKLOG-4). */
  get cappedQueues(): Set<string> {
    return new Set(Array.from(this.#cappedParts, queueOfPart))
  }

  run(): void {
    const { budget, clock, warn } = this.#options
    const limits = budget()
    this.usage = { tasks: this.#limitTasks(limits), lines: this.#limitLines(limits) }
    const isShort = this.usage.tasks >= shortShare || this.usage.lines >= 1
    if (!isShort || clock.monotonicMs() < this.#warnAtMs) return
    this.#warnAtMs = clock.monotonicMs() + warnEveryMs
    const fields = { usage: this.usage, cappedQueues: [...this.cappedQueues] }
    warn('the backlog is short of memory: reduce it, or add memory and enlarge the heap', fields)
  }

  listShortages(): MemoryShortage[] {
    const cappedQueues = [...this.cappedQueues]
    const isCritical = cappedQueues.length > 0 || this.usage.tasks >= 1
    if (this.usage.tasks < shortShare && !isCritical) return []
    const limitBytes = this.#options.budget().tasksMax * bytesOf.task
    const usedBytes = Math.round(this.usage.tasks * limitBytes)
    return [
      { kind: 'backlog', usedBytes, ownBytes: usedBytes, limitBytes, isCritical, cappedQueues },
    ]
  }

  /** Applies BACKLOG-2, and returns the share of its limit that is in use. */
  #limitLines({ linesMax, linesPerQueueMin }: BacklogBudget): number {
    const { shards } = this.#options
    let [lineCount, keyCount] = [0, 0]
    for (const { replica, waiting } of shards.values()) {
      // A former leader must drop its lines when a snapshot has replaced their tasks.
      waiting?.followMachine()
      lineCount += waiting?.countLines() ?? 0
      keyCount += replica.due.lanes.storage.keyCount
    }
    // Keys have their own limit, since they keep the turns of the tasks that get no line.
    const [lines, keys] = [lineCount / linesMax, keyCount / keysPerLine / linesMax]
    const limitAt = (share: number): number => {
      if (share < 1) return Infinity
      const reserve = share < 1 + reserveShare ? linesMax * reserveShare : 0
      return Math.max(linesPerQueueMin, Math.floor(reserve / shards.size))
    }
    for (const { replica, waiting } of shards.values()) {
      replica.due.lanes.storage.keysPerQueueMax = limitAt(keys)
      if (waiting) waiting.linesPerScopeMax = limitAt(lines)
    }
    return Math.max(lines, keys)
  }

  /** Applies BACKLOG-3 and BACKLOG-4, and returns the share of their limit that is in use. */
  #limitTasks({ tasksMax }: BacklogBudget): number {
    const replicas = Array.from(this.#options.shards.values(), ({ replica }) => replica)
    let [count, keyBytes] = [0, 0]
    for (const { due } of replicas) {
      count += due.countListed()
      for (const keys of due.listKeyColumns()) keyBytes += keys.countBytes()
    }
    const usage = (count + Math.max(0, keyBytes - count * usualKeyBytes) / bytesOf.task) / tasksMax
    const atMs = this.#options.clock.monotonicMs()
    const hasChanged = Math.abs(usage - this.#sampled.usage) >= sampling.usageStep
    if (usage < shortShare) {
      this.fullQueues = []
      this.#fittingParts = [...this.#cappedParts]
      this.#sampled = { atMs, usage: 0 }
    } else if (hasChanged || atMs >= this.#sampled.atMs + sampling.everyMs) {
      this.#sampled = { atMs, usage }
      this.#restrainLargest(replicas, count, usage)
    }
    if (this.#cappedParts.size > 0) this.#relist(replicas)
    return usage
  }

  /** The stored counts cannot find the largest queues, because they include distant tasks. */
  #restrainLargest(replicas: readonly ShardReplica[], count: number, usage: number): void {
    const stride = Math.ceil(count / sampling.size)
    this.#sampleCount += 1
    const sample = replicas.flatMap((replica) => this.#sampleListedTasks(replica, stride))
    const byQueue = Map.groupBy(sample, ({ parts: [queue] }) => queue)
    this.fullQueues = [...byQueue]
      .filter(([, tasks]) => 2 * tasks.length * byQueue.size >= sample.length)
      .map(([queue]) => queue)
    const usageMax = Math.max(usedPerFreeMax * (1 - usage), reserveShare / byQueue.size)
    const sampledMax = (usageMax / usage) * (count / stride)
    // A cap would save nothing on tasks with ordering keys, which are always listed.
    const unordered = sample.filter(({ isOrdered }) => !isOrdered)
    const byPart = this.#groupByPart(unordered, usage)
    const countQueue = (part: string): number =>
      byQueue.get(queueOfPart(part))?.filter(({ isOrdered }) => !isOrdered).length ?? 0
    // Adding one keeps a cap from ending only because the sample has missed its queue. A part that
    // has been worked off must not wait for the other parts, which may be stuck.
    this.#fittingParts = [...this.#cappedParts].filter(
      (part) =>
        countQueue(part) + 1 < relistShare * sampledMax ||
        (!byPart.has(part) && countQueue(part) * largeShare >= 1),
    )
    for (const [part, { length }] of byPart) {
      if (Math.min(countQueue(part), count / stride) < sampledMax) continue
      if (length < largeShare * countQueue(part)) continue
      if (!this.#cappedParts.has(part)) this.#warnAtMs = -Infinity
      this.#cappedParts.add(part)
      for (const { machine } of replicas) machine.paging.timers.unlistedQueues.add(part)
    }
  }

  /**
   * A large fairness key is a part of its own, so that its cap spares the others. The small keys of
   * a lane form one part. Timers that older builds stored can slip past such caps, because they
   * lack their lane or key. Whole queues are therefore capped if the usage keeps growing.
   */
  #groupByPart(sample: readonly SampledTask[], usage: number): Map<string, SampledTask[]> {
    if (this.#cappedParts.size === 0) this.#wholeCapUsage = Math.max(1, usage) + reserveShare
    const byKey = Map.groupBy(sample, ({ parts: [, , key] }) => key)
    return Map.groupBy(sample, ({ parts: [queue, lane, key] }) => {
      if (usage >= this.#wholeCapUsage || this.#cappedParts.has(queue)) return queue
      const isLarge = (byKey.get(key)?.length ?? 0) >= largeShare * sample.length
      return isLarge || this.#cappedParts.has(key) ? key : lane
    })
  }

  #sampleListedTasks({ machine, due, handle }: ShardReplica, stride: number): SampledTask[] {
    // The store's rows do not match the machine while a snapshot is being installed.
    if (handle?.appliedMeta() === undefined) return []
    const { paging } = machine
    const keys = due.listKeyColumns().flatMap((one) => one.sample(stride, this.#sampleCount))
    return keys.flatMap((key) => {
      const task = machine.peekTask(key)
      if (task && isWaiting(task) && task.nextAttemptAtMs < paging.timers.boundMs) {
        const timer = timerOfTask(task)
        const parts = nameQueueParts(qualifyQueue(key, task.definition.queue), timer)
        return { parts, isOrdered: timer.extra?.turn !== undefined }
      }
      // A follower lists a task that has ended or was postponed while its timer was being loaded,
      // and would keep it for days. The next tick looks for more of them.
      if (due.lanes.has(key)) this.#sampled.atMs = -Infinity
      due.lanes.leave(key)
      return []
    })
  }

  #relist(replicas: readonly ShardReplica[]): void {
    for (const replica of replicas) replica.relistQueues(this.#fittingParts)
    if (replicas.some(({ isSorting }) => isSorting)) return
    for (const part of this.#cappedParts) {
      if (replicas.some(({ machine }) => machine.paging.timers.unlistedQueues.has(part))) continue
      this.#cappedParts.delete(part)
    }
  }
}
