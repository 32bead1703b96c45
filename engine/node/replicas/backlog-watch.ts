// Applies the rule of dispatch/memory/memory-rule.ts to the waiting tasks, lines and fairness keys
// of all replicas on a node, and reports who causes a shortage.
//   BACKLOG-3. A node that nears `tasksMax` warns, and asks the producers of its largest queues to
//       slow down. It refuses nothing.

import type { MemoryShortage } from '#engine/cluster/metadata/node-status'
import { createKeyPool, createTaskPool } from '#engine/dispatch/memory/lane-pools'
import { applyMemoryRule, reserveShare } from '#engine/dispatch/memory/memory-rule'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { LocalShard } from '#engine/leader/local-shard'
import {
  type BacklogBudget,
  bytesOf,
  keysPerLine,
  usualKeyBytes,
} from '#engine/shard/backlog-budget'
import type { ShardReplica } from '#engine/shard/replica'
import { isWaiting, type MemoryAccount } from '#machine'
import type { NodeContext } from './node-context.ts'

const warnEveryMs = 600_000
/** From this part of `tasksMax` on, the node warns and slows producers. */
const warningUsage = 0.7
/**
 * The rule takes about a microsecond for each account. With many thousands, it therefore skips
 * ticks, unless the usage has grown by a tenth of the reserve.
 */
const pacing = { restMsPerAccount: 0.05, usageStep: reserveShare / 10 } as const
/** A node that is short of memory reads this many records, to find tasks that no longer wait. */
const staleSearch = { size: 256, everyMs: 60_000 } as const
const namedQueuesMax = 20

type Shard = Pick<LocalShard, 'replica' | 'waiting' | 'overflow'>

interface BacklogWatchOptions extends Pick<NodeContext, 'clock' | 'warn'> {
  readonly shards: ReadonlyMap<unknown, Shard>
  readonly budget: () => BacklogBudget
}

export class BacklogWatch implements BackgroundJob {
  readonly name = 'check backlogs'
  /** The parts of the two limits that are in use. */
  usage: { tasks: number; lines: number } = { tasks: 0, lines: 0 }
  /** Each `namespace/queue` whose producers this node asks to slow down (BACKLOG-3). */
  fullQueues: readonly string[] = []
  readonly #options: BacklogWatchOptions
  #accounts: Record<'tasks' | 'lines' | 'keys', MemoryAccount[]> = {
    tasks: [],
    lines: [],
    keys: [],
  }
  /** The rule is applied again once one of these is reached. */
  #next = { atMs: 0, tasks: 0, lines: 0 }
  #searchAtMs = 0
  #searchCount = 0
  #warned = { atMs: -Infinity, isCritical: false }

  constructor(options: BacklogWatchOptions) {
    this.#options = options
  }

  /** Each `namespace/queue` with tasks that wait because it has used up a share. */
  get cappedQueues(): Set<string> {
    const { tasks, lines } = this.#accounts
    return new Set([...tasks, ...lines].filter(isRestricted).map(({ queue }) => queue))
  }

  run(): void {
    const shards = [...this.#options.shards.values()]
    const budget = this.#options.budget()
    const nowMs = this.#options.clock.monotonicMs()
    // A former leader must drop its lines when a snapshot has replaced their tasks.
    for (const { waiting } of shards) waiting?.followMachine()
    let use = this.#measure(shards, budget)
    if (this.usage.tasks >= warningUsage && nowMs >= this.#searchAtMs) {
      this.#searchAtMs = nowMs + staleSearch.everyMs
      this.#searchCount += 1
      const stride = Math.ceil(use.taskCount / staleSearch.size)
      for (const { replica } of shards) this.#dropStaleTasks(replica, stride)
    }
    const next = this.#next
    if (nowMs >= next.atMs || this.usage.tasks >= next.tasks || this.usage.lines >= next.lines) {
      this.#applyRule(shards, budget, use)
      use = this.#measure(shards, budget)
      const { tasks, lines, keys } = this.#accounts
      this.#next = {
        atMs: nowMs + (tasks.length + lines.length + keys.length) * pacing.restMsPerAccount,
        tasks: this.usage.tasks + pacing.usageStep,
        lines: this.usage.lines + pacing.usageStep,
      }
      this.#warnIfShort(nowMs)
    }
    // Leaders could open more lines in one tick than a small heap holds, so they share a counter.
    const nodeRoom = {
      count: Math.ceil(budget.linesMax + budget.linesMax * reserveShare) - use.lineCount,
    }
    for (const { waiting, overflow } of shards) {
      if (waiting) waiting.nodeRoom = nodeRoom
      overflow?.wakeIfReleasable()
    }
  }

  listShortages(): MemoryShortage[] {
    const { usage } = this
    const cappedQueues = [...this.cappedQueues].slice(0, namedQueuesMax)
    if (usage.tasks < warningUsage && usage.lines < 1 && cappedQueues.length === 0) return []
    const { tasksMax, linesMax } = this.#options.budget()
    const { lines, keys } = this.#accounts
    const isCritical = this.#isCritical()
    const [share, limitBytes, largest] =
      isCritical || usage.tasks >= usage.lines
        ? [usage.tasks, tasksMax * bytesOf.task, this.fullQueues]
        : [usage.lines, Math.round(linesMax * bytesOf.line), findLargestQueues([...lines, ...keys])]
    const usedBytes = Math.round(share * limitBytes)
    const largestQueues = largest.slice(0, namedQueuesMax)
    const use = { usedBytes, ownBytes: usedBytes, limitBytes }
    return [{ kind: 'backlog', ...use, isCritical, cappedQueues, largestQueues }]
  }

  /** A newsletter can use up the lines in normal operation, so only a lack of tasks is critical. */
  #isCritical(): boolean {
    return this.usage.tasks >= 1 || this.#accounts.tasks.some(isRestricted)
  }

  /** Updates `usage`. A task's weight exceeds 1 if the keys are longer than usual. */
  #measure(shards: readonly Shard[], { tasksMax, linesMax }: BacklogBudget) {
    let [taskCount, keyBytes, lineCount, keyCount] = [0, 0, 0, 0]
    for (const { replica, waiting } of shards) {
      const { due } = replica
      taskCount += due.countListed()
      for (const keys of due.listKeyColumns()) keyBytes += keys.countBytes()
      lineCount += waiting?.countLines() ?? 0
      keyCount += due.lanes.storage.keyCount
    }
    const taskWeight = 1 + Math.max(0, keyBytes / (taskCount || 1) - usualKeyBytes) / bytesOf.task
    this.usage = {
      tasks: (taskCount * taskWeight) / tasksMax,
      lines: Math.max(lineCount, keyCount / keysPerLine) / linesMax,
    }
    return { taskCount, taskWeight, lineCount, keyCount }
  }

  #applyRule(
    shards: readonly Shard[],
    { tasksMax, linesMax }: BacklogBudget,
    { taskWeight, keyCount }: { taskWeight: number; keyCount: number },
  ): void {
    const dues = shards.map(({ replica }) => replica.due)
    const keysMax = linesMax * keysPerLine
    const taskPools = dues.map(createTaskPool)
    const linePools = shards.flatMap(({ overflow }) => overflow ?? [])
    const keyPools = keyCount > keysMax ? dues.map(({ lanes }) => createKeyPool(lanes.storage)) : []
    const tasks = applyMemoryRule(taskPools, (tasksMax * (1 - reserveShare)) / taskWeight)
    const lines = applyMemoryRule(linePools, linesMax)
    this.#accounts = { tasks, lines, keys: applyMemoryRule(keyPools, keysMax) }
    for (const { replica } of shards) replica.reloadCapped()
    const exempt = dues.flatMap(({ machine }) => machine.paging.timers.accounts.exempt.list())
    const isShort = this.usage.tasks >= warningUsage
    this.fullQueues = isShort ? findLargestQueues([...tasks, ...exempt]) : []
  }

  #warnIfShort(nowMs: number): void {
    if (this.usage.tasks < warningUsage && this.usage.lines < 1) return
    const isCritical = this.#isCritical()
    const isWorse = isCritical && !this.#warned.isCritical
    if (!isWorse && nowMs < this.#warned.atMs + warnEveryMs) return
    this.#warned = { atMs: nowMs, isCritical }
    const { cappedQueues, largestQueues } = this.listShortages()[0] ?? {}
    this.#options.warn(
      'the backlog is short of memory: reduce it, or add memory and enlarge the heap',
      { usage: this.usage, cappedQueues, largestQueues },
    )
  }

  /**
   * A follower lists a task that has ended or was postponed while its timer was being loaded, and
   * would keep it for days. If a sample finds one, the next tick looks for more.
   */
  #dropStaleTasks({ machine, due, handle }: ShardReplica, stride: number): void {
    // The store's rows do not match the machine while a snapshot is being installed.
    if (handle?.appliedMeta() === undefined) return
    const { paging } = machine
    const keys = due.listKeyColumns().flatMap((one) => one.sample(stride, this.#searchCount))
    for (const key of keys.filter((one) => due.lanes.has(one))) {
      const task = machine.peekTask(key)
      if (task && isWaiting(task) && task.nextAttemptAtMs < paging.timers.boundMs) continue
      due.lanes.leave(key)
      this.#searchAtMs = 0
    }
  }
}

function isRestricted({ state, share }: MemoryAccount): boolean {
  return state !== 'complete' && share < Infinity
}

/** Lists the queues that hold at least half as much as the largest one, beginning with that. */
function findLargestQueues(accounts: readonly MemoryAccount[]): string[] {
  const counts = new Map<string, number>()
  for (const { queue, count } of accounts) counts.set(queue, (counts.get(queue) ?? 0) + count)
  counts.delete('')
  const sorted = [...counts].sort(([, a], [, b]) => b - a)
  const largestCount = sorted[0]?.[1] ?? 0
  return sorted.filter(([, count]) => 2 * count >= largestCount).map(([queue]) => queue)
}
