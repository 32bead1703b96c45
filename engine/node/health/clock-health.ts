// Detects whether this node's clock is skewed against a majority of nodes. Skew never makes a task
// fire early (clock-quorum.ts), but a leader with a slow clock delays all its shards.
// leaderships.ts therefore moves the leaderships away and logs a warning. A clock is wrong only if
// a majority differs from it in the same direction, so the median clock is always accepted.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { ClockQuorum } from '#engine/scheduler/clock-quorum'

/**
 * A clock that is further than this from a majority of clocks counts as wrong. Synchronised clocks
 * are closer together.
 */
export const clockOffsetMsMax = 200
/** A wrong clock is trusted again after being right for this long. */
export const clockRestMs = 5_000

export class ClockHealth {
  private readonly clock: Clock
  private readonly quorum: Pick<ClockQuorum, 'peers'>
  private readonly nodes: () => readonly NodeId[]
  private lastWrongMs = Number.NEGATIVE_INFINITY
  /**
   * How far this node's clock was ahead of the majority when it was last found to be wrong. It is
   * negative if the clock was behind.
   */
  aheadMs = 0

  /** `nodes` returns all nodes of the cluster, including this one. */
  constructor(clock: Clock, quorum: Pick<ClockQuorum, 'peers'>, nodes: () => readonly NodeId[]) {
    this.clock = clock
    this.quorum = quorum
    this.nodes = nodes
  }

  isWrong(): boolean {
    const nowMs = this.clock.monotonicMs()
    const nodes = this.nodes()
    const peers = this.quorum.peers().filter(({ node }) => nodes.includes(node))
    const majority = Math.floor(nodes.length / 2) + 1
    const behind = peers.filter(({ offsetMs, errorMs }) => offsetMs + errorMs < -clockOffsetMsMax)
    const ahead = peers.filter(({ offsetMs, errorMs }) => offsetMs - errorMs > clockOffsetMsMax)
    for (const side of [behind, ahead]) {
      if (side.length < majority) continue
      this.lastWrongMs = nowMs
      const offsets = side.map(({ offsetMs }) => Math.abs(offsetMs)).sort((a, b) => a - b)
      this.aheadMs = Math.round(offsets[0] ?? 0) * (side === behind ? 1 : -1)
    }
    return nowMs - this.lastWrongMs < clockRestMs
  }
}
