// What time a majority of clocks agrees has come.
// Owns: the offsets of the peers' clocks, from the answers to pings.  Does not: move any clock; the
// leader asks here before it proposes AdvanceClock (approval happens before proposing, never as a
// veto).
//   CLOCK-1. A time is approved only when a majority of the voters' clocks has reached it, each
//       peer's clock taken at the lower end of what its sample allows. So one fast clock can not
//       fire a task early.
//   CLOCK-2. A sample is used for `sampleAgeMaxMs` at most; without a majority of samples nothing
//       is
//     approved.
//   CLOCK-3. While a majority is known, no moment that a node writes down is more than
//       `clockErrorMaxMs` ahead of what the majority shows, nor behind it.
//   CLOCK-4. A node whose own clock is far from a majority's says so, and hands what it leads to
//       nodes that take leaderships, if there are any (node/clock-health.ts).
//   CLOCK-5. A delay counts from a moment that no majority of a shard's clocks has passed when it
//       is taken in: what is to come in five seconds never comes earlier, whosever clocks decide.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'

/**
 * A node's own clock is taken for wrong when it is this far from what a majority shows: more than a
 * sample can be behind for the way of its ping.
 */
export const clockErrorMaxMs = 1_000

/** Samples older than this say nothing about a peer's clock any more. */
export const sampleAgeMaxMs = 10_000
/** Samples kept per peer; the one with the shortest round trip counts. */
export const samplesKeptMax = 16
/** Clocks may drift by this share while a sample is extrapolated (200 ppm). */
const driftPerMillion = 200

interface Sample {
  readonly atMonotonicMs: number
  readonly roundTripMs: number
  /** The peer's wall clock at `atMonotonicMs`, at the lower end of what is possible. */
  readonly lowestWallMs: number
  /** The same at the upper end. */
  readonly highestWallMs: number
}

export interface PeerClock {
  readonly node: NodeId
  /** Peer's wall clock minus ours, and how far it may be off either way. */
  readonly offsetMs: number
  readonly errorMs: number
  /** Of the ping that says most, the fastest one lately. */
  readonly roundTripMs: number
}

export class ClockQuorum {
  private readonly self: NodeId
  private readonly clock: Clock
  private readonly samples = new Map<NodeId, Sample[]>()
  /** Of each peer the sample that says most: it does so until it is too old. */
  private readonly best = new Map<NodeId, Sample>()

  constructor(self: NodeId, clock: Clock) {
    this.self = self
    this.clock = clock
  }

  /**
   * A ping to `peer` left at `sentMs` and its answer came at `receivedMs` (both monotonic, ours).
   */
  observe(
    peer: NodeId,
    ping: { readonly sentMs: number; readonly receivedMs: number; readonly peerWallMs: number },
  ): void {
    const sample: Sample = {
      atMonotonicMs: ping.receivedMs,
      roundTripMs: ping.receivedMs - ping.sentMs,
      // The answer was written before it arrived: the peer's clock shows at least this now.
      lowestWallMs: ping.peerWallMs,
      // It was written after the ping left. A clock of whole milliseconds cuts off the rest.
      highestWallMs: ping.peerWallMs + ping.receivedMs - ping.sentMs + 1,
    }
    // An older sample that says more than the peer's clock can show now, or less, is of before it
    // was set.
    const kept = (this.samples.get(peer) ?? []).filter(
      (old) =>
        extrapolate(old, ping.receivedMs) <= sample.highestWallMs &&
        highestAt(old, ping.receivedMs) >= sample.lowestWallMs,
    )
    kept.push(sample)
    if (kept.length > samplesKeptMax) kept.shift()
    this.samples.set(peer, kept)
    this.best.delete(peer)
  }

  forget(peer: NodeId): void {
    this.samples.delete(peer)
    this.best.delete(peer)
  }

  /**
   * The latest time that a majority of `voters` has reached; undefined: too few clocks are known.
   */
  approvedMs(voters: readonly NodeId[]): number | undefined {
    const nowMs = this.clock.monotonicMs()
    const walls: number[] = []
    for (const voter of voters) {
      const wall = voter === this.self ? this.clock.wallMs() : this.lowestWallMs(voter, nowMs)
      if (wall !== undefined) walls.push(wall)
    }
    const majority = Math.floor(voters.length / 2) + 1
    if (walls.length < majority) return undefined
    walls.sort((a, b) => b - a)
    return Math.floor(walls[majority - 1] as number)
  }

  /**
   * What the clocks of a majority of `voters` of these nodes can show now at most, whichever nodes
   * those are. Who is not known may show anything.
   */
  latestMs(nodes: readonly NodeId[], voters: number): number {
    const nowMs = this.clock.monotonicMs()
    const walls: number[] = []
    for (const node of nodes) {
      const wall = node === this.self ? this.clock.wallMs() + 1 : this.highestWallMs(node, nowMs)
      if (wall !== undefined) walls.push(wall)
    }
    walls.sort((a, b) => b - a)
    const majority = Math.floor(Math.min(voters, nodes.length) / 2) + 1
    const place = Math.max(0, majority - 1 - (nodes.length - walls.length))
    return Math.ceil(walls[place] ?? this.clock.wallMs() + 1)
  }

  /** The lowest of the upper bounds that a peer's samples give for its clock now. */
  private highestWallMs(peer: NodeId, nowMs: number): number | undefined {
    let lowest: number | undefined
    for (const sample of this.samples.get(peer) ?? []) {
      if (nowMs - sample.atMonotonicMs > sampleAgeMaxMs) continue
      lowest = Math.min(lowest ?? Number.POSITIVE_INFINITY, highestAt(sample, nowMs))
    }
    return lowest
  }

  /** The highest of the lower bounds that a peer's samples give for its clock now. */
  private lowestWallMs(peer: NodeId, nowMs: number): number | undefined {
    let best = this.best.get(peer)
    if (best === undefined || nowMs - best.atMonotonicMs > sampleAgeMaxMs) {
      best = this.bestOf(peer, nowMs)
      if (best === undefined) return undefined
      this.best.set(peer, best)
    }
    return extrapolate(best, nowMs)
  }

  /** All samples grow alike: which one says most does not change with time. */
  private bestOf(peer: NodeId, nowMs: number): Sample | undefined {
    let best: Sample | undefined
    for (const sample of this.samples.get(peer) ?? []) {
      if (nowMs - sample.atMonotonicMs > sampleAgeMaxMs) continue
      const isBetter = best === undefined || extrapolate(sample, nowMs) > extrapolate(best, nowMs)
      if (isBetter) best = sample
    }
    return best
  }

  /** The peers' offsets, for status and alarms. */
  peers(): PeerClock[] {
    const nowMs = this.clock.monotonicMs()
    const wallMs = this.clock.wallMs()
    const result: PeerClock[] = []
    for (const [node, samples] of this.samples) {
      let best: Sample | undefined
      for (const sample of samples) {
        if (nowMs - sample.atMonotonicMs > sampleAgeMaxMs) continue
        if (best === undefined || sample.roundTripMs < best.roundTripMs) best = sample
      }
      if (best === undefined) continue
      const peerWallMs = best.lowestWallMs + best.roundTripMs / 2 + (nowMs - best.atMonotonicMs)
      const { roundTripMs } = best
      const offsetMs = peerWallMs - wallMs
      result.push({ node, offsetMs, errorMs: roundTripMs / 2, roundTripMs })
    }
    return result.sort((a, b) => a.node - b.node)
  }
}

/** What the peer's clock shows at least at `nowMs` (monotonic, ours). */
function extrapolate(sample: Sample, nowMs: number): number {
  const ageMs = nowMs - sample.atMonotonicMs
  return sample.lowestWallMs + ageMs * (1 - driftPerMillion / 1_000_000)
}

/** What the peer's clock shows at most at `nowMs` (monotonic, ours). */
function highestAt(sample: Sample, nowMs: number): number {
  const ageMs = nowMs - sample.atMonotonicMs
  return sample.highestWallMs + ageMs * (1 + driftPerMillion / 1_000_000)
}

/**
 * The clock by which a node writes moments down: its own, kept near to what a majority shows as far
 * as that is known. So a clock that is minutes off does not pass over the occurrences of a schedule
 * that is changed through its node, put off what is to run now, or end a pause.
 */
export function quorumBoundedClock(
  clock: Clock,
  quorum: Pick<ClockQuorum, 'approvedMs' | 'latestMs'>,
  known: { nodeIds(): readonly NodeId[]; replicaCount(): number },
): Clock {
  const nearMs = (ownMs: number): number => {
    const agreedMs = quorum.approvedMs(known.nodeIds())
    if (agreedMs === undefined) return ownMs
    return Math.min(Math.max(ownMs, agreedMs), agreedMs + clockErrorMaxMs)
  }
  return {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => nearMs(clock.wallMs()),
    latestMs: () => nearMs(quorum.latestMs(known.nodeIds(), known.replicaCount())),
    after: (delayMs, act) => clock.after(delayMs, act),
    soon: (act) => clock.soon(act),
  }
}
