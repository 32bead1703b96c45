// Gives the prefetcher a node's shards, and its share of the heap.

import { getHeapStatistics } from 'node:v8'
import type { LocalShard } from '#engine/scheduler/local-shard'
import { Prefetcher, prefetchLimits } from '#engine/scheduler/prefetcher'
import { preparedStepsOf } from '#engine/scheduler/schedules/prepared-steps'
import type { ScheduleCache } from '#engine/scheduler/schedules/schedule-times'
import type { NodeContext } from './node-context.ts'

export function prefetcherOf(
  node: Pick<NodeContext, 'clock' | 'stopping' | 'onFatal'>,
  locals: ReadonlyMap<unknown, LocalShard>,
  cache: ScheduleCache,
): Prefetcher {
  const { bytesMax, heapShare } = prefetchLimits
  return new Prefetcher({
    clock: node.clock,
    onFatal: node.onFatal,
    steps: preparedStepsOf(cache),
    bytesMax: Math.min(bytesMax, getHeapStatistics().heap_size_limit * heapShare),
    shards: () =>
      (node.stopping ? [] : [...locals.values()])
        // While a snapshot is installed, the store's rows are not those of the machine.
        .filter(({ handle }) => handle.appliedMeta() !== undefined)
        .map(({ replica, handle }) => ({ machine: replica.machine, isLeader: handle.isLeader })),
  })
}
