// Sums the usage of a namespace or queue over all shards.

import { sumUsage, type Usage, type UsageQuery } from '#engine/shard/query/usage'
import type { CallContext, ShardContext } from '../request/context.ts'
import { onEveryShard } from '../request/shard-calls.ts'

export type UsageReader = (query: UsageQuery, call: CallContext) => Promise<Usage>

export function usageReader(context: ShardContext): UsageReader {
  return async (query, call) => {
    const parts = await onEveryShard(context, call, (shard, deadlineMs) =>
      context.router.call(shard, 'usage', { ...query, stale: false }, deadlineMs),
    )
    return sumUsage(parts)
  }
}
