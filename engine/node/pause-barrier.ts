// When a node heeds what the directory says of a pause: from then on nothing begins there.
// Owns: what has to be over for that.  Does not: pause (api/cluster/pause-service.ts), hold tasks
// back (catalog/holds.ts).
//   PAUSE-1. It knows the pause, and so does its disk: a process that follows this one begins with
//       it.
//   PAUSE-2. What it had planned before as a leader is granted or dropped, and its attempts have
//       begun.
//   PAUSE-3. What it had ordered of leaders, for itself or for workers, has come, and has begun.
// An order may be answered with what was planned before the pause: who asks all nodes twice knows
// that no answer of that kind is on its way any more.

import { type Clock, pause } from '#base/clock'
import type { MetadataGroup } from '#engine/cluster/metadata/metadata-group'
import type { Router } from '#engine/cluster/router'
import { SchedulerError } from '#engine/kernel/errors'
import type { LeaderScheduler } from '#engine/scheduler/leader-scheduler'

/** Between two looks at what is on its way: an entry takes some milliseconds. */
const lookMs = 2

export interface HeedingNode {
  readonly clock: Clock
  readonly part: Pick<MetadataGroup, 'door' | 'directory'>
  readonly shards: {
    readonly shards: ReadonlyMap<unknown, { readonly duties: Pick<LeaderScheduler, 'underWay'> }>
  }
  readonly router: Pick<Router, 'orders'>
}

/** Resolves when the node heeds every pause that was acknowledged before the call. */
export async function heedPause(node: HeedingNode, timeoutMs: number): Promise<void> {
  const { clock, part, shards, router } = node
  const untilMs = clock.monotonicMs() + timeoutMs
  await part.door.refresh(timeoutMs)
  await part.directory.flush()
  // Only what is on its way now: a busy leader always has something.
  const planned = [...shards.shards.values()].flatMap(({ duties }) => {
    const { underWay } = duties
    return underWay === undefined ? [] : [until(() => duties.underWay !== underWay)]
  })
  const ordered = [...router.orders].map((order) => until(() => !router.orders.has(order)))
  await Promise.all([...planned, ...ordered])

  async function until(isSo: () => boolean): Promise<void> {
    while (!isSo()) {
      if (clock.monotonicMs() >= untilMs) {
        throw new SchedulerError('OUTCOME_UNKNOWN', 'what was planned before is not over in time')
      }
      await pause(clock, lookMs)
    }
  }
}
