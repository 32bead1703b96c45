// Expresses each node's clock as an offset from the median of all clocks. The answering node has
// measured them against its own clock, which may be the wrong one (HEALTH-3).

import type { PeerClock } from '#engine/leader/clock-quorum'

export interface ClockOffset {
  readonly offsetMs: number
  /** The true offset is within this distance of `offsetMs`. */
  readonly errorMs: number
}

type Sample = ClockOffset & { readonly node: number }

export interface ClockOffsets {
  /** It is empty if no other clock is known. */
  readonly byNode: ReadonlyMap<number, ClockOffset>
  /** What to add to the answering node's clock to get the median. */
  readonly correctionMs: number
}

/**
 * `isDistrusted` names the nodes that have found their own clock wrong. They are left out of the
 * median, so that the right node is still blamed when only it and one other node are running.
 */
export function compareClocks(
  self: number,
  peers: readonly PeerClock[],
  isDistrusted: (node: number) => boolean,
): ClockOffsets {
  const own = { node: self, offsetMs: 0, errorMs: 0 }
  const all: Sample[] = peers.length === 0 ? [] : [own, ...peers]
  const trusted = all.filter(({ node }) => !isDistrusted(node))
  const sorted = (trusted.length > 0 ? trusted : all).toSorted((a, b) => a.offsetMs - b.offsetMs)
  const lower = sorted[Math.floor((sorted.length - 1) / 2)] ?? own
  const upper = sorted[Math.floor(sorted.length / 2)] ?? own
  const measure = (sample: Sample): ClockOffset => {
    // An even number of clocks has two in the middle. If those disagree, nobody can tell which is
    // right, so each clock is compared with the more distant one.
    const median = sample.offsetMs > (lower.offsetMs + upper.offsetMs) / 2 ? lower : upper
    const errorMs = median === sample ? 0 : sample.errorMs + median.errorMs
    return { offsetMs: sample.offsetMs - median.offsetMs, errorMs }
  }
  return {
    byNode: new Map(all.map((sample) => [sample.node, measure(sample)])),
    // Tasks become due by the lower one, since a majority has reached it (CLOCK-1).
    correctionMs: Math.round(lower.offsetMs),
  }
}
