// The safety margin between a worker's lease TTL and the life of its sessions (WORKER-3): the
// shard's clock may lag, and clocks drift.

import { clockLagMaxMs } from '#engine/scheduler/executor-session'

export const sessionLifeMs = (ttlMs: number): number => Math.ceil(ttlMs * 1.25) + 2 * clockLagMaxMs

/** The inverse: how long a worker may be silent. */
export function silenceMs(lifeMs: number): number {
  return Math.max(0, Math.floor((lifeMs - 2 * clockLagMaxMs) / 1.25))
}
