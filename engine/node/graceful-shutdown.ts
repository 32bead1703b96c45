// Graceful shutdown: a stopping node must neither lose nor repeat an attempt or its result.

import { pause } from '#base/clock'
import { handOverAll } from './leaderships.ts'
import type { NodeParts } from './shard-set.ts'

/** Running attempts get this long to finish. */
const handOverMs = 1_500
/** After the last attempt ends, its result gets this long to be recorded. */
const reportMs = 3_000
const pollMs = 20

/**
 * Transfers leaderships, lets attempts finish, and waits until a leader has recorded each result.
 * `isHealthy` turns false after a fatal error, when the node's state must no longer be acted on.
 */
export async function shutDownGracefully(node: NodeParts, isHealthy: () => boolean): Promise<void> {
  const isAlone = node.nodeIds().length === 1
  const { self, clock, executor, shards } = node
  handOverAll(self, shards.handles())
  let executing = true
  let untilMs = Number.POSITIVE_INFINITY
  const stopped = executor.stop(handOverMs).then(() => {
    executing = false
    untilMs = clock.monotonicMs() + reportMs
  })
  const leads = (): boolean => !isAlone && shards.handles().some(({ isLeader }) => isLeader)
  const isBusy = (): boolean => executing || shards.executing.hasWork || leads()
  while (isBusy() && isHealthy() && clock.monotonicMs() < untilMs) {
    shards.sweepLeases()
    shards.driveSessions()
    await pause(clock, pollMs)
  }
  await stopped
}
