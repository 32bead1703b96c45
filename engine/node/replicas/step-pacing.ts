// Connects two rate limits to the loop that runs a node's leader schedulers: the pacing of bursts
// while clients are calling (burst-pace.ts), and the slow start after a cluster pause
// (slow-start.ts). It also sets up the pacing of producers (backpressure.ts).

import type { Slots } from '#engine/scheduler/leader-options'
import type { LocalShard } from '#engine/scheduler/local-shard'
import { Backpressure } from '../dispatch/backpressure.ts'
import { BurstPace } from '../dispatch/burst-pace.ts'
import type { NodeContext } from './node-context.ts'
import type { SlowStart } from '../dispatch/slow-start.ts'

interface PacingOptions {
  readonly slots: Slots
  readonly slowStart: SlowStart
  readonly locals: ReadonlyMap<unknown, LocalShard>
  readonly areHostsFull: () => boolean
  /** Makes the shards that got no slots ask again in the next step. */
  readonly wakeWaiting: () => void
}

export function paceSteps(node: NodeContext, paced: PacingOptions): BurstPace {
  const { clock, wakeups } = node
  const { slots, slowStart, locals, areHostsFull, wakeWaiting } = paced
  const pace = new BurstPace({
    clock,
    slots,
    inFlight: () => node.executor.inFlight,
    areHostsFull,
    batchSize: () => node.config.webhook.batchSize,
    // Count both the calls that this node receives and those that its shards serve. A client's
    // write depends on the receiving node and on the shard's leader.
    callCount: () =>
      [...locals.values()].reduce((sum, one) => sum + one.callCount, node.router.callCount),
    createdCount: () => countCreated(locals),
    onFullBatch: () => node.background.noteOverload(),
    resumeAt: (atMs) => wakeups.resumeAt(atMs),
  })
  wakeups.paceBy({
    beginStep: () => pace.beginStep(),
    endStep: () => {
      const waitMs = Math.max(pace.endStep(), slowStart.endStep())
      if (waitMs > 0) wakeWaiting()
      return waitMs
    },
  })
  return pace
}

export function paceProducers(node: NodeContext, locals: PacingOptions['locals']): Backpressure {
  return new Backpressure({
    isOverloaded: () => node.config.tasks.throttleProducers && node.background.isOverloaded,
    readUtilization: node.environment.watchEventLoop?.() ?? (() => 0),
    createdCount: () => countCreated(locals),
  })
}

function countCreated(locals: PacingOptions['locals']): number {
  return [...locals.values()].reduce((sum, one) => sum + one.createdCount, 0)
}
