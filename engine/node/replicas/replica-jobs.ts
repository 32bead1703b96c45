// The background jobs that maintain a node's replicas. They load upcoming timers into the timing
// wheels, read records ahead of their due time, flush changed records, let followers catch up after
// a load peak, and backfill the indexes of tasks by creation and end time.

import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { readHeapBytes } from '#engine/kernel/memory-plan'
import type { LocalShard } from '#engine/leader/local-shard'
import { Prefetcher, prefetchLimits, type PrefetchObserver } from '#engine/leader/prefetcher'
import { preparedStepsOf } from '#engine/leader/schedules/prepared-steps'
import type { ScheduleCache } from '#engine/leader/schedules/schedule-times'
import { creationIndexFormat, lacksEntries } from '#engine/shard/creation-index'
import { DueRowReader } from '#engine/shard/due-row-reader'
import { flushRecordsMax } from '#engine/shard/flush-policy'
import { rowBudgetOf } from '#engine/shard/row-budget'
import { backlogRange } from '#storage'
import type { NodeContext } from './node-context.ts'

type Node = Pick<NodeContext, 'background' | 'clock' | 'stateFormat'>
/** The node's current shards. An iteration skips those that are removed while it waits. */
type Shards = ReadonlyMap<unknown, Pick<LocalShard, 'replica' | 'handle'>>

/**
 * Creates the job that loads upcoming timers from disk. All shards need their next timers at the
 * same moment, so they load one after another.
 */
export function createLoadJob({ background }: Node, shards: Shards): BackgroundJob {
  const run = async (): Promise<void> => {
    for (const { replica } of shards.values()) {
      if (background.isStopped) return
      await replica.loadAhead()
    }
  }
  return { name: 'load timing wheels', run }
}

/** Creates the job that loads the removals which did not fit into memory at once (WHEEL-8). */
export function createRemovalJob({ background }: Node, shards: Shards): BackgroundJob {
  const run = async (): Promise<void> => {
    while (!background.isStopped) {
      const steps = [...shards.values()].flatMap(({ replica }) => replica.pageOnce() ?? [])
      if (steps.length === 0) return
      await Promise.all(steps)
      await background.nextUrgentSlice()
    }
  }
  return { name: 'load removals', run }
}

/** Creates the job that counts a large backlog's queues, and stores them for a start (WHEEL-9). */
export function createOldBacklogJob(
  { background }: Node,
  shards: ReadonlyMap<unknown, Pick<LocalShard, 'replica' | 'queries'>>,
): BackgroundJob {
  const run = async (): Promise<void> => {
    for (const { replica, queries } of shards.values()) {
      if (background.isStopped || replica.handle?.appliedMeta() === undefined) continue
      if (!replica.hasLargeBacklog || replica.isLoading) continue
      await queries.dueNow(1_000)
      // A peak postpones flushes, but one is worth its cost, since a crash is most likely then.
      const isFirst = !replica.durable.oldBacklog && replica.findOldBacklog() !== undefined
      if (isFirst || !background.load.defers('uninterruptible'))
        await replica.flusher.flushInBackground()
    }
  }
  return { name: 'note old backlogs', everyMs: 10_000, run }
}

/** Creates the job that deletes the backlog index that version 0.9.0 has left in a store. */
export function createOldIndexJob(
  { background, store }: Pick<NodeContext, 'background' | 'store'>,
  shards: Shards,
): BackgroundJob {
  const run = async (): Promise<void> => {
    for (const { replica } of shards.values()) {
      if (background.isStopped) return
      for await (const rows of store.scan({ ...backlogRange(replica.group), isWhole: true })) {
        await background.nextSlice()
        if (background.isStopped) return
        const batch = store.batch()
        for (const { key } of rows) batch.del(key)
        await store.write(batch)
      }
    }
  }
  return { name: 'delete the old backlog index', everyMs: 86_400_000, waitsForPeak: true, run }
}

export function createFlushJobs({ background }: Node, shards: Shards): BackgroundJob[] {
  const check = (): void => {
    for (const { replica } of shards.values()) replica.flusher.flushIfUrgent()
  }
  const run = async (): Promise<void> => {
    for (const { replica } of shards.values()) {
      if (background.isStopped || background.load.defers('repayment')) return
      if (replica.flusher.wantsFlush) await replica.flusher.flushInBackground()
    }
  }
  return [
    { name: 'start urgent flushes', run: check },
    { name: 'flush', run },
  ]
}

/**
 * Creates the job that applies the committed entries which followers postponed during a load peak
 * (HOST-11).
 */
export function createCatchUpJob({ background }: Node, shards: Shards): BackgroundJob {
  const run = async (): Promise<void> => {
    for (const { replica, handle } of shards.values()) {
      while (handle.hasBacklog && !background.load.defers('repayment') && !background.isStopped) {
        await background.nextSlice()
        handle.applyFromBacklog()
        // Without this wait, changed records would pile up faster than they are flushed.
        if (replica.machine.dirtyCount >= flushRecordsMax) await replica.flusher.flushInBackground()
      }
    }
  }
  return { name: 'catch up', run }
}

/**
 * Creates the job that adds tasks to the creation index and the end index if they were stored
 * before those existed (shard/creation-index.ts).
 */
export function createBackfillJob(
  node: Node,
  shards: ReadonlyMap<unknown, Pick<LocalShard, 'replica'>>,
): BackgroundJob {
  const { background } = node
  const name = 'backfill the creation index'
  const findLacking = () =>
    [...shards.values()].filter((one) => lacksEntries(one.replica.durable, node.stateFormat()))
  const run = async (): Promise<void> => {
    for (let turn = 0; ; turn += 1) {
      await background.nextSlice()
      // Shards take turns, so that a shard that is waiting for a snapshot does not hold up the
      // others.
      const lacking = findLacking()
      const replica = lacking[turn % lacking.length]?.replica
      if (replica === undefined || background.isStopped || background.load.defers('interruptible'))
        return
      // A shard starts its index at its next flush. Force that flush, because an idle shard would
      // never make one.
      await (replica.durable.backfill === undefined ? replica.flush() : replica.flusher.backfill())
    }
  }
  const isEnabled = () => node.stateFormat() >= creationIndexFormat && findLacking().length > 0
  return { name, isEnabled, run }
}

export function createDueRowReader(
  { background, store }: Pick<NodeContext, 'background' | 'store'>,
  shards: Shards,
): BackgroundJob {
  return new DueRowReader({
    background,
    store,
    budget: rowBudgetOf(store),
    shards: () => [...shards.values()].map(({ replica }) => replica),
  })
}

export function createPrefetcher(
  node: Node & Pick<NodeContext, 'environment'>,
  shards: Shards,
  cache: ScheduleCache,
  observer: PrefetchObserver | undefined,
): Prefetcher {
  const { bytesMax, heapShare } = prefetchLimits
  return new Prefetcher({
    clock: node.clock,
    background: node.background,
    observer,
    collectGarbage: () => node.environment.collectGarbage?.(),
    steps: preparedStepsOf(cache),
    bytesMax: Math.min(bytesMax, readHeapBytes() * heapShare),
    shards: () =>
      [...shards.values()]
        // Skip a replica that is installing a snapshot, because the store's rows do not match its
        // state machine then.
        .filter(({ handle }) => handle.appliedMeta() !== undefined)
        .map(({ replica, handle }) => ({
          machine: replica.machine,
          due: replica.due,
          rows: replica.rows,
          isLeader: handle.isLeader,
        })),
  })
}
