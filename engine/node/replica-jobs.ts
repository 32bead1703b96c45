// The background jobs that keep a node's replicas in order. They load the timing wheels, read
// records ahead, flush, let followers catch up after a peak, and backfill the creation index.

import { getHeapStatistics } from 'node:v8'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { LocalShard } from '#engine/scheduler/local-shard'
import { Prefetcher, prefetchLimits } from '#engine/scheduler/prefetcher'
import { preparedStepsOf } from '#engine/scheduler/schedules/prepared-steps'
import type { ScheduleCache } from '#engine/scheduler/schedules/schedule-times'
import { creationIndexFormat, lacksEntries } from '#engine/shard/creation-index'
import { flushRecordsMax } from '#engine/shard/flush-policy'
import type { NodeContext } from './node-context.ts'

type Node = Pick<NodeContext, 'background' | 'clock' | 'stateFormat'>
/** The node's current shards. An iteration skips those that are removed while it waits. */
type Shards = ReadonlyMap<unknown, Pick<LocalShard, 'replica' | 'handle'>>

/** Shards load one after another, since their windows run out at the same moment. */
export function createLoadJob({ background }: Node, shards: Shards): BackgroundJob {
  const run = async (): Promise<void> => {
    for (const { replica } of shards.values()) {
      if (background.isStopped) return
      await replica.loadAhead()
    }
  }
  return { name: 'load timing wheels', run }
}

export function createFlushJob({ background }: Node, shards: Shards): BackgroundJob {
  const run = async (): Promise<void> => {
    for (const { replica } of shards.values()) {
      if (background.isStopped) return
      if (replica.wantsFlush) await replica.flushInBackground()
    }
  }
  return { name: 'flush', run }
}

/** Works off the backlog that followers have built up in a peak (HOST-11). */
export function createCatchUpJob({ background }: Node, shards: Shards): BackgroundJob {
  const run = async (): Promise<void> => {
    for (const { replica, handle } of shards.values()) {
      while (handle.hasBacklog && !replica.isPostponed && !background.isStopped) {
        await background.nextSlice()
        handle.applyFromBacklog()
        // Without this wait, changed records would pile up faster than they are flushed.
        if (replica.machine.dirtyCount >= flushRecordsMax) await replica.flushInBackground()
      }
    }
  }
  return { name: 'catch up', run }
}

/** Builds the creation index of the tasks that were stored before it (shard/creation-index.ts). */
export function createBackfillJob(
  node: Node,
  shards: ReadonlyMap<unknown, Pick<LocalShard, 'replica'>>,
): BackgroundJob {
  const { background } = node
  const name = 'backfill the creation index'
  const findLacking = () => [...shards.values()].filter((one) => lacksEntries(one.replica.durable))
  const run = async (): Promise<void> => {
    for (let turn = 0; ; turn += 1) {
      await background.nextSlice()
      // Shards take turns, so that one which waits for a snapshot holds up no other.
      const lacking = findLacking()
      const replica = lacking[turn % lacking.length]?.replica
      if (replica === undefined || background.isStopped || background.postpones(name)) return
      // A flush begins the index, and an idle shard would make none.
      await (replica.durable.backfill === undefined ? replica.flush() : replica.backfill())
    }
  }
  const isEnabled = () => node.stateFormat() >= creationIndexFormat && findLacking().length > 0
  return { name, isEnabled, run }
}

export function createPrefetcher(node: Node, shards: Shards, cache: ScheduleCache): Prefetcher {
  const { bytesMax, heapShare } = prefetchLimits
  return new Prefetcher({
    clock: node.clock,
    background: node.background,
    steps: preparedStepsOf(cache),
    bytesMax: Math.min(bytesMax, getHeapStatistics().heap_size_limit * heapShare),
    shards: () =>
      [...shards.values()]
        // While a snapshot is installed, the store's rows are not those of the machine.
        .filter(({ handle }) => handle.appliedMeta() !== undefined)
        .map(({ replica, handle }) => ({ machine: replica.machine, isLeader: handle.isLeader })),
  })
}
