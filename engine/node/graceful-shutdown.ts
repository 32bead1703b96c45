// A node that is asked to stop must neither lose nor repeat an attempt or its result. It therefore
// stops in two phases. While it finishes its attempts, which can take minutes, it starts no new
// ones and sheds its leaderships, but is otherwise a full member of the cluster. Then it stops
// serving, and stays only until the last results are recorded.

import { pause } from '#base/clock'
import type { NodeParts } from './replicas/shard-set.ts'

/** After the last attempt ends, its result gets this long to be recorded. */
const reportMs = 10_000
/** Other nodes get this long to take the last leaderships. */
const handOverMs = 3_000
const pollMs = 20

/**
 * Waits for the running webhooks and messages, and interrupts those that outlast
 * `timing.stopTimeoutMs`.
 */
export async function finishAttempts(node: NodeParts): Promise<void> {
  const { executor, shards, config } = node
  const { stopTimeoutMs } = config.timing
  node.emit({ type: 'stopping', attempts: executor.inFlight, stopTimeoutMs })
  node.leaderships.handOverAll([...shards.handles(), node.metadata.handle])
  await Promise.all([executor.stop(stopTimeoutMs), shards.egress.stop(stopTimeoutMs)])
}

/**
 * Transfers the remaining leaderships, and waits until a leader has recorded each result.
 * `isHealthy` turns false after a fatal error, when the node's state must no longer be acted on.
 */
export async function leaveShards(node: NodeParts, isHealthy: () => boolean): Promise<void> {
  const isAlone = node.nodeIds().length === 1
  const { clock, shards } = node
  node.leaderships.handOverAll(shards.handles())
  const sinceMs = clock.monotonicMs()
  const isBusy = (): boolean => {
    const waitedMs = clock.monotonicMs() - sinceMs
    if (shards.executing.hasWork && waitedMs < reportMs) return true
    return !isAlone && waitedMs < handOverMs && shards.handles().some(({ isLeader }) => isLeader)
  }
  while (isBusy() && isHealthy()) {
    shards.leases.checkLeases()
    shards.leases.driveSessions()
    await pause(clock, pollMs)
  }
}
