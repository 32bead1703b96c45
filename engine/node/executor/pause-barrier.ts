// The barrier with which a node confirms a cluster pause. Once a node has passed it, no further
// attempt starts there until the cluster is resumed.
//
// Another leader may still answer a request for leases with grants that it planned before the
// pause. api/cluster/pause-service.ts therefore runs the barrier twice on all nodes, after which no
// such response is in flight. Passing the barrier guarantees the following.
//   PAUSE-1. The node has applied the pause and written it to disk, so it is still paused after a
//       restart.
//   PAUSE-2. The lease grants that the node planned earlier as a leader have been dropped, or have
//       been committed and started.
//   PAUSE-3. The leases that the node requested earlier, for itself or for workers, have arrived
//       and started.

import { type Clock, pause } from '#base/clock'
import type { MetadataGroup } from '#engine/cluster/metadata/metadata-group'
import type { Router } from '#engine/cluster/router'
import { SchedulerError } from '#engine/kernel/errors'
import type { LeaderScheduler } from '#engine/leader/leader-scheduler'

/** The polling interval. Committing a log entry takes a few milliseconds. */
const pollMs = 2

export interface BarrierNode {
  readonly clock: Clock
  readonly metadata: Pick<MetadataGroup, 'client' | 'machine'>
  readonly shards: {
    readonly shards: ReadonlyMap<
      unknown,
      { readonly scheduler: Pick<LeaderScheduler, 'entryInFlight'> }
    >
  }
  readonly router: Pick<Router, 'leaseRequests'>
}

/** Resolves when the node obeys every pause acknowledged before the call. */
export async function pauseBarrier(node: BarrierNode, timeoutMs: number): Promise<void> {
  const { clock, metadata, shards, router } = node
  const untilMs = clock.monotonicMs() + timeoutMs
  await metadata.client.refresh(timeoutMs)
  await metadata.machine.flush()
  // Wait only for the work that is in flight now, because a busy leader never becomes idle.
  const planned = [...shards.shards.values()].flatMap(({ scheduler }) => {
    const { entryInFlight } = scheduler
    return entryInFlight === undefined
      ? []
      : [until(() => scheduler.entryInFlight !== entryInFlight)]
  })
  const ordered = [...router.leaseRequests].map((order) =>
    until(() => !router.leaseRequests.has(order)),
  )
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
