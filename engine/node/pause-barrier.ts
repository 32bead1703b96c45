// The pause barrier: once a node has passed it, no attempt starts there during a cluster pause.
//   PAUSE-1. The pause is applied and on disk, so the node's next process starts paused.
//   PAUSE-2. Grants that it planned earlier as a leader are dropped, or committed and started.
//   PAUSE-3. Leases that it requested earlier, for itself or workers, have arrived and started.
// A lease request may be answered with grants planned before the pause; running the barrier twice
// on all nodes (api/cluster/pause-service.ts) ensures that no such answer is in flight.

import { type Clock, pause } from '#base/clock'
import type { MetadataGroup } from '#engine/cluster/metadata/metadata-group'
import type { Router } from '#engine/cluster/router'
import { SchedulerError } from '#engine/kernel/errors'
import type { LeaderScheduler } from '#engine/scheduler/leader-scheduler'

/** Polling interval; an entry takes a few milliseconds. */
const pollMs = 2

export interface BarrierNode {
  readonly clock: Clock
  readonly metadata: Pick<MetadataGroup, 'client' | 'machine'>
  readonly shards: {
    readonly shards: ReadonlyMap<unknown, { readonly scheduler: Pick<LeaderScheduler, 'underWay'> }>
  }
  readonly router: Pick<Router, 'orders'>
}

/** Resolves when the node obeys every pause acknowledged before the call. */
export async function pauseBarrier(node: BarrierNode, timeoutMs: number): Promise<void> {
  const { clock, metadata, shards, router } = node
  const untilMs = clock.monotonicMs() + timeoutMs
  await metadata.client.refresh(timeoutMs)
  await metadata.machine.flush()
  // Wait only for work in flight now: a busy leader is never idle.
  const planned = [...shards.shards.values()].flatMap(({ scheduler }) => {
    const { underWay } = scheduler
    return underWay === undefined ? [] : [until(() => scheduler.underWay !== underWay)]
  })
  const ordered = [...router.orders].map((order) => until(() => !router.orders.has(order)))
  await Promise.all([...planned, ...ordered])

  async function until(isSo: () => boolean): Promise<void> {
    while (!isSo()) {
      if (clock.monotonicMs() >= untilMs) {
        throw new SchedulerError('OUTCOME_UNKNOWN', 'earlier grants did not settle in time')
      }
      await pause(clock, pollMs)
    }
  }
}
