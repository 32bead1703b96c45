// Reads the rows of tasks and schedules into the row caches before they are due, on leaders and
// followers. A cloud's disk needs more than a minute for 200,000 rows, which is longer than the
// timing wheel looks ahead. So this job counts the timers of the next minutes in the due index, and
// starts as early as their number requires. It misses timers that are set after the count, but
// their rows have just been written and are still in the kernel's page cache.

import type { RaftGroupId } from '#base/brand'
import type { BackgroundJob, BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { timerKinds } from '#machine'
import { keys, scanIndex, type StateStore, visitDueEntries } from '#storage'
import { decodeDueRow } from './codec/due-codec.ts'
import type { RowBudget } from './row-budget.ts'
import type { RowCache } from './row-cache.ts'

export const dueRowLimits = {
  /** Timers are counted at least this far ahead, and `countStepMs` at a time. */
  countAheadMs: 600_000,
  countStepMs: 60_000,
  /** Timers are counted and read in buckets of this length. */
  bucketMs: 5_000,
  /** The plan assumes half of what a small cloud disk can do. */
  rowsPerSecond: 1_500,
  /** Reading should end this long before the due time, before the leader decodes the rows. */
  marginMs: 45_000,
  /** Each shard reads for this many timers at a time. */
  timersPerLoad: 128,
} as const

const firingKinds = new Set([timerKinds.indexOf('FIRE'), timerKinds.indexOf('SCHEDULE')])
const bytesPerRead = 32 << 10

interface Shard {
  readonly group: RaftGroupId
  readonly rows: RowCache
}

export interface DueRowReaderOptions {
  readonly store: StateStore
  readonly budget: RowBudget
  readonly background: BackgroundScheduler
  readonly shards: () => readonly Shard[]
}

interface Plan extends Shard {
  countedUntilMs: number
  /** The number of timers in each bucket that has not been read, by the bucket's start. */
  readonly unread: Map<number, number>
}

export class DueRowReader implements BackgroundJob {
  readonly name = 'read due rows'
  readonly everyMs: number = 2_000
  readonly #options: DueRowReaderOptions
  /** The plans are keyed by row cache, so a shard starts anew when it has installed a snapshot. */
  readonly #plans = new WeakMap<RowCache, Plan>()

  constructor(options: DueRowReaderOptions) {
    this.#options = options
  }

  async run(): Promise<void> {
    const { background, budget, shards } = this.#options
    const nowMs = background.clock.wallMs()
    budget.dropOverdue(nowMs)
    const plans: Plan[] = []
    for (const shard of shards()) plans.push(await this.#updatePlan(shard, nowMs))
    for (const fromMs of chooseBuckets(plans, nowMs)) {
      await Promise.all(plans.map((plan) => this.#readBucket(plan, fromMs)))
    }
  }

  async #updatePlan({ group, rows }: Shard, nowMs: number): Promise<Plan> {
    const { countAheadMs, countStepMs } = dueRowLimits
    const { store, background } = this.#options
    const plan: Plan = this.#plans.get(rows) ?? {
      group,
      rows,
      countedUntilMs: 0,
      unread: new Map(),
    }
    this.#plans.set(rows, plan)
    const { unread } = plan
    // The leader loads the tasks that are already due, in the order in which it grants them.
    for (const fromMs of unread.keys()) if (fromMs < toBucket(nowMs)) unread.delete(fromMs)
    if (plan.countedUntilMs >= nowMs + countAheadMs) return plan
    const fromMs = Math.max(plan.countedUntilMs, nowMs)
    plan.countedUntilMs = nowMs + countAheadMs + countStepMs
    const count = (dueMs: number, _number: number, value: Uint8Array): void => {
      if (!firingKinds.has(keys.decodeDueValue(value).kind)) return
      unread.set(toBucket(dueMs), (unread.get(toBucket(dueMs)) ?? 0) + 1)
    }
    const range = keys.dueRange(group, { fromMs, untilMs: plan.countedUntilMs })
    for await (const page of store.scan({ ...range, bytesPerRead, priority: 'ahead' })) {
      await background.nextUrgentSlice()
      if (background.isStopped) break
      for (const row of page) visitDueEntries(row, count)
    }
    return plan
  }

  /** Reads a bucket's rows. Those that exceed the budget are left until they are due (READ-5). */
  async #readBucket({ group, rows, unread }: Plan, fromMs: number): Promise<void> {
    const { bucketMs, timersPerLoad } = dueRowLimits
    const { store, budget, background } = this.#options
    const mayRead = (): boolean => budget.hasRoomAhead && !background.isStopped
    if (!mayRead() || !unread.delete(fromMs)) return
    const range = keys.dueRange(group, { fromMs, untilMs: fromMs + bucketMs })
    for await (const page of scanIndex(store, { ...range, priority: 'ahead' })) {
      for (let at = 0; at < page.length; at += timersPerLoad) {
        await background.nextUrgentSlice()
        if (!mayRead()) return
        await rows.loadAhead(page.slice(at, at + timersPerLoad).map(decodeDueRow))
      }
    }
  }
}

/** Lists the buckets up to the last one that would be late if reading did not start now. */
function chooseBuckets(plans: readonly Plan[], nowMs: number): number[] {
  const buckets = [...new Set(plans.flatMap(({ unread }) => [...unread.keys()]))]
  buckets.sort((a, b) => a - b)
  let [readyMs, chosenCount] = [nowMs + dueRowLimits.marginMs, 0]
  for (const [at, fromMs] of buckets.entries()) {
    const count = plans.reduce((sum, { unread }) => sum + (unread.get(fromMs) ?? 0), 0)
    readyMs += (count / dueRowLimits.rowsPerSecond) * 1_000
    if (readyMs >= fromMs) chosenCount = at + 1
  }
  return buckets.slice(0, chosenCount)
}

function toBucket(dueMs: number): number {
  return dueMs - (dueMs % dueRowLimits.bucketMs)
}
