// Calls from the API to the shards: deadlines and fan-out.

import type { GroupId } from '#base/brand'
import type { CallContext, ShardContext } from './context.ts'

export function deadlineOf({ clock }: ShardContext, call: CallContext): number {
  return call.untilMs ?? clock.monotonicMs() + call.timeoutMs
}

export function allShards({ shardCount }: ShardContext): GroupId[] {
  return Array.from({ length: shardCount() }, (_, at) => (at + 1) as GroupId)
}

/** Queries all shards concurrently. The results are in shard order. */
export function onEveryShard<T>(
  context: ShardContext,
  call: CallContext,
  query: (shard: GroupId, deadlineMs: number) => Promise<T>,
): Promise<T[]> {
  const deadlineMs = deadlineOf(context, call)
  return Promise.all(allShards(context).map((shard) => query(shard, deadlineMs)))
}

export function isStale(request: { readonly consistency?: string }): boolean {
  return request.consistency === 'READ_CONSISTENCY_STALE'
}
