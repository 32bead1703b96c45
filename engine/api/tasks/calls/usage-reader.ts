// Sums the usage of a namespace or queue over all shards.

import { sumUsage, type Usage, type UsageQuery } from '#engine/shard/query/usage'
import type { CallContext, ShardContext } from '#engine/api/request/context'
import { onEveryShard } from '#engine/api/request/shard-calls'

export type UsageReader = (query: UsageQuery, call: CallContext) => Promise<Usage>

export function usageReader(context: ShardContext): UsageReader {
  return async (query, call) => {
    const parts = await onEveryShard(context, call, (shard, deadlineMs) =>
      context.router.call(shard, 'usage', { ...query, stale: false }, deadlineMs),
    )
    return sumUsage(parts)
  }
}
