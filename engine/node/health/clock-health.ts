// Detects whether this node's clock is skewed against a majority of nodes. Skew never makes a task
// fire early (clock-quorum.ts), but a leader with a slow clock delays all its shards.
// The node therefore stands aside (stand-aside.ts). A clock is wrong only if
// a majority differs from it in the same direction, so the median clock is always accepted.

import type { NodeId } from '#base/brand'
import type { ClockQuorum } from '#engine/leader/clock-quorum'

/**
 * A clock that is further than this from a majority of clocks counts as wrong. Synchronised clocks
 * are closer together.
 */
export const clockOffsetMsMax = 200

/**
 * Returns how far this node's clock is ahead of a majority of `nodes`, which include this one. The
 * result is negative if the clock is behind, and 0 if it is not wrong. If it `wasWrong`, silent
 * nodes count against it, so that it does not seem to recover when a witness stops.
 */
export function measureClockSkew(
  quorum: Pick<ClockQuorum, 'peers'>,
  nodes: readonly NodeId[],
  wasWrong = false,
): number {
  const peers = quorum.peers().filter(({ node }) => nodes.includes(node))
  const silentCount = wasWrong ? nodes.length - 1 - peers.length : 0
  const majority = Math.max(1, Math.floor(nodes.length / 2) + 1 - silentCount)
  const behind = peers.filter(({ offsetMs, errorMs }) => offsetMs + errorMs < -clockOffsetMsMax)
  const ahead = peers.filter(({ offsetMs, errorMs }) => offsetMs - errorMs > clockOffsetMsMax)
  for (const side of [behind, ahead]) {
    if (side.length < majority) continue
    const leastMs = Math.min(...side.map(({ offsetMs }) => Math.abs(offsetMs)))
    return Math.round(leastMs) * (side === behind ? 1 : -1)
  }
  return 0
}
