// Converts between a worker's lease TTL and the lifetime of the session that keeps its leases alive
// on a shard. The session must outlive the TTL, so that no lease expires while the worker still
// trusts it (WORKER-3). The margin allows for clock drift and for a lagging shard clock.

import { clockLagMaxMs } from '#engine/dispatch/executors/executor-session'

export const sessionLifeMs = (ttlMs: number): number => Math.ceil(ttlMs * 1.25) + 2 * clockLagMaxMs

/** Returns how long a worker may be silent. This is the inverse of `sessionLifeMs`. */
export function silenceMs(lifeMs: number): number {
  return Math.max(0, Math.floor((lifeMs - 2 * clockLagMaxMs) / 1.25))
}
