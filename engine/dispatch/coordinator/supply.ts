// Where a ledger's tokens and slots come from. Normally it has each limit to itself. Beside old
// peers it has only one shard's part (old-peers/allowance-client.ts).

import type { LimitKind, LimitScope, ScopeLimit } from '../scopes/limit-view.ts'
import type { ScopeUse } from './permit-calls.ts'
import type { TokenBucket } from '../scopes/token-bucket.ts'

export interface SuppliedScope extends ScopeUse {
  readonly scope: LimitScope
  readonly bucket: TokenBucket
}

export interface Supply {
  /** Whether the scopes' buckets tell when the next token comes. If not, the supply wakes them. */
  readonly fillsBuckets: boolean
  findBlockingLimit(use: SuppliedScope, limit: ScopeLimit, nowMs: number): LimitKind | undefined
  addTokens(use: SuppliedScope, count: number, limit: ScopeLimit | undefined): void
  /** Is called when the scope's use has changed. */
  track?(scope: LimitScope): void
  /** Asks for more, and returns the monotonic time by which it must be called again. */
  replenish?(): number
}

/** `isComplete` returns whether the attempts of all shards are known (LIMIT-3). */
export function supplyWholeLimits(isComplete: () => boolean): Supply {
  return {
    fillsBuckets: true,
    findBlockingLimit({ used, unspent, bucket }, limit, nowMs) {
      if (limit.concurrentMax < Infinity && (used >= limit.concurrentMax || !isComplete()))
        return 'concurrency'
      if (limit.ratePerSecond === Infinity) return undefined
      bucket.refill(limit, nowMs, unspent)
      bucket.noteDemand(limit, nowMs)
      return bucket.countAvailable(limit, nowMs) < 1 ? 'rate' : undefined
    },
    addTokens({ bucket }, count, limit) {
      if (limit?.ratePerSecond !== Infinity) bucket.tokens += count
    },
  }
}
