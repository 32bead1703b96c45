// Detects clock skew against a majority of nodes. Skew fires nothing early (clock-quorum.ts), but a
// leader with a slow clock delays all its shards, so leaderships.ts moves them away and warns. Only
// a minority can be judged wrong: among scattered clocks, the median is accepted.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { ClockQuorum } from '#engine/scheduler/clock-quorum'

/** A clock further than this from a majority of clocks is wrong; synchronised ones are nearer. */
export const clockOffsetMsMax = 200
/** A wrong clock is trusted again after being right for this long. */
export const clockRestMs = 5_000

export class ClockHealth {
  private readonly clock: Clock
  private readonly quorum: Pick<ClockQuorum, 'peers'>
  private readonly nodes: () => readonly NodeId[]
  private lastWrongMs = Number.NEGATIVE_INFINITY
  /** How far it was ahead of the majority when it was last found wrong. */
  aheadMs = 0

  /** `nodes`: all of the cluster, with this one. */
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
