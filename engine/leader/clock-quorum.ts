// Estimates, from ping responses, the time that a majority of the nodes' clocks has reached. Such a
// time is called approved. A shard's leader advances the replicated clock (`AdvanceClock`) only to
// an approved time. Followers never veto a time.
//   CLOCK-1. A time is approved only when a majority of the voters' clocks has reached it, taking
//       the lower bound for each peer. So one fast clock cannot fire a task early.
//   CLOCK-2. A sample is used for `sampleAgeMaxMs` at most; without samples of a majority no time
//       is approved.
//   CLOCK-3. While a majority is known, no timestamp that a node records is behind the majority's
//       time, or more than `clockErrorMaxMs` ahead of it, as far as the pings can tell.
//   CLOCK-4. A node whose clock is far from the majority's reports the problem, and transfers its
//       leaderships to eligible nodes, if there are any (node/health/clock-health.ts).
//   CLOCK-5. A relative delay ("run in 10 s") counts from an upper bound of the time that the shard
//       could approve when the request is accepted. So it never elapses early, whichever clocks
//       form the majority.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'

/** A clock this far from the majority's is wrong: ping latency cannot explain the difference. */
export const clockErrorMaxMs = 1_000

/** Older samples of a peer's clock are ignored. */
export const sampleAgeMaxMs = 10_000
/** The number of samples kept per peer. Estimates use the most precise of them. */
export const samplesKeptMax = 16
/** The clock drift, in parts per million, that is allowed for when a sample is extrapolated. */
const driftPerMillion = 200

interface Sample {
  readonly atMonotonicMs: number
  readonly roundTripMs: number
  /** A lower bound of the peer's wall clock at `atMonotonicMs`. */
  readonly lowestWallMs: number
  /** An upper bound of the peer's wall clock at `atMonotonicMs`. */
  readonly highestWallMs: number
}

export interface PeerClock {
  readonly node: NodeId
  /** The peer's wall clock minus this node's. The true offset is within `errorMs` of it. */
  readonly offsetMs: number
  readonly errorMs: number
  /** The round-trip time of the fastest recent ping, which gives the most precise estimate. */
  readonly roundTripMs: number
}

export class ClockQuorum {
  private readonly self: NodeId
  private readonly clock: Clock
  private readonly samples = new Map<NodeId, Sample[]>()
  /** Caches each peer's sample with the highest lower bound, until it expires. */
  private readonly best = new Map<NodeId, Sample>()

  constructor(self: NodeId, clock: Clock) {
    this.self = self
    this.clock = clock
  }

  /** Records a ping. `sentMs` and `receivedMs` are on this node's monotonic clock. */
  observe(
    peer: NodeId,
    ping: { readonly sentMs: number; readonly receivedMs: number; readonly peerWallMs: number },
  ): void {
    const sample: Sample = {
      atMonotonicMs: ping.receivedMs,
      roundTripMs: ping.receivedMs - ping.sentMs,
      // The peer read its clock before the response arrived, so it shows at least this now.
      lowestWallMs: ping.peerWallMs,
      // The peer read its clock at most one round trip ago. The extra millisecond covers the
      // fraction that its clock truncates.
      highestWallMs: ping.peerWallMs + ping.receivedMs - ping.sentMs + 1,
    }
    // Drop samples that contradict the new one: the peer's clock has been reset since.
    const samples = (this.samples.get(peer) ?? []).filter(
      (old) =>
        lowerBoundAt(old, ping.receivedMs) <= sample.highestWallMs &&
        upperBoundAt(old, ping.receivedMs) >= sample.lowestWallMs,
    )
    samples.push(sample)
    if (samples.length > samplesKeptMax) samples.shift()
    this.samples.set(peer, samples)
    this.best.delete(peer)
  }

  /**
   * Returns the latest time that a majority of `voters` has certainly reached, or undefined if too
   * few of their clocks are known.
   */
  approvedMs(voters: readonly NodeId[]): number | undefined {
    const nowMs = this.clock.monotonicMs()
    const walls: number[] = []
    for (const voter of voters) {
      const wall = voter === this.self ? this.clock.wallMs() : this.lowestWallMs(voter, nowMs)
      if (wall !== undefined) insertDescending(walls, wall)
    }
    const majority = Math.floor(voters.length / 2) + 1
    if (walls.length < majority) return undefined
    return Math.floor(walls[majority - 1] as number)
  }

  /**
   * Returns the latest time that a majority may have reached. Unlike `approvedMs`, it uses the
   * upper bound of each known clock.
   */
  possiblyReachedMs(nodes: readonly NodeId[]): number | undefined {
    const nowMs = this.clock.monotonicMs()
    const known = nodes
      .map((node) => (node === this.self ? this.clock.wallMs() : this.highestWallMs(node, nowMs)))
      .filter((wallMs) => wallMs !== undefined)
    return known.toSorted((a, b) => b - a)[Math.floor(nodes.length / 2)]
  }

  /**
   * Returns an upper bound of the time that a Raft group could approve now, whichever of `nodes`
   * are its voters. `voters` is their number. An unknown clock is assumed to be arbitrarily far
   * ahead.
   */
  latestMs(nodes: readonly NodeId[], voters: number): number {
    const nowMs = this.clock.monotonicMs()
    // Unless the clock has an upper bound of its own, add 1 ms for the truncated fraction.
    const ownMs = this.clock.latestMs?.() ?? this.clock.wallMs() + 1
    const walls: number[] = []
    for (const node of nodes) {
      const wall = node === this.self ? ownMs : this.highestWallMs(node, nowMs)
      if (wall !== undefined) insertDescending(walls, wall)
    }
    const majority = Math.floor(Math.min(voters, nodes.length) / 2) + 1
    const position = Math.max(0, majority - 1 - (nodes.length - walls.length))
    return Math.ceil(walls[position] ?? ownMs)
  }

  /** Returns whether a majority of `voters` has certainly not reached a time. */
  isUnreached(voters: readonly NodeId[], timeMs: number): boolean {
    return this.approvedMs(voters) !== undefined && this.latestMs(voters, voters.length) < timeMs
  }

  /** Returns the tightest upper bound that a peer's samples give for its clock now. */
  private highestWallMs(peer: NodeId, nowMs: number): number | undefined {
    let lowest: number | undefined
    for (const sample of this.samples.get(peer) ?? []) {
      if (nowMs - sample.atMonotonicMs > sampleAgeMaxMs) continue
      lowest = Math.min(lowest ?? Number.POSITIVE_INFINITY, upperBoundAt(sample, nowMs))
    }
    return lowest
  }

  /** Returns the tightest lower bound that a peer's samples give for its clock now. */
  private lowestWallMs(peer: NodeId, nowMs: number): number | undefined {
    let best = this.best.get(peer)
    if (best === undefined || nowMs - best.atMonotonicMs > sampleAgeMaxMs) {
      best = this.findBestSample(peer, nowMs)
      if (best === undefined) return undefined
      this.best.set(peer, best)
    }
    return lowerBoundAt(best, nowMs)
  }

  /**
   * Finds the unexpired sample with the highest lower bound. All lower bounds grow at the same
   * rate, so the result can be cached.
   */
  private findBestSample(peer: NodeId, nowMs: number): Sample | undefined {
    let best: Sample | undefined
    for (const sample of this.samples.get(peer) ?? []) {
      if (nowMs - sample.atMonotonicMs > sampleAgeMaxMs) continue
      const isBetter = best === undefined || lowerBoundAt(sample, nowMs) > lowerBoundAt(best, nowMs)
      if (isBetter) best = sample
    }
    return best
  }

  /** Returns each peer's estimated clock offset, for status reports and alarms. */
  peers(): PeerClock[] {
    const nowMs = this.clock.monotonicMs()
    const wallMs = this.clock.wallMs()
    const result: PeerClock[] = []
    for (const [node, samples] of this.samples) {
      const fresh = samples.filter((sample) => nowMs - sample.atMonotonicMs <= sampleAgeMaxMs)
      const [best] = fresh.sort((a, b) => a.roundTripMs - b.roundTripMs)
      if (best === undefined) continue
      const peerWallMs = best.lowestWallMs + best.roundTripMs / 2 + (nowMs - best.atMonotonicMs)
      const { roundTripMs } = best
      const offsetMs = peerWallMs - wallMs
      result.push({ node, offsetMs, errorMs: roundTripMs / 2, roundTripMs })
    }
    return result.sort((a, b) => a.node - b.node)
  }
}

/** Every timestamp sorts a few clocks, for which `sort` would allocate a work area each time. */
function insertDescending(sorted: number[], value: number): void {
  let at = sorted.length
  for (; at > 0 && (sorted[at - 1] as number) < value; at -= 1)
    sorted[at] = sorted[at - 1] as number
  sorted[at] = value
}

/** Returns a lower bound of the peer's clock at this node's monotonic time `nowMs`. */
function lowerBoundAt(sample: Sample, nowMs: number): number {
  const ageMs = nowMs - sample.atMonotonicMs
  return sample.lowestWallMs + ageMs * (1 - driftPerMillion / 1_000_000)
}

/** Returns an upper bound of the peer's clock at this node's monotonic time `nowMs`. */
function upperBoundAt(sample: Sample, nowMs: number): number {
  const ageMs = nowMs - sample.atMonotonicMs
  return sample.highestWallMs + ageMs * (1 + driftPerMillion / 1_000_000)
}

/**
 * Creates the clock for the timestamps that a node records. It is the node's own clock, clamped to
 * the majority's time if that is known (CLOCK-3). A clock that is minutes off then cannot skip
 * occurrences of a schedule updated through this node, delay a task that should run now, or end a
 * pause.
 */
export function quorumBoundedClock(
  clock: Clock,
  quorum: Pick<ClockQuorum, 'approvedMs' | 'possiblyReachedMs' | 'latestMs'>,
  known: { nodeIds(): readonly NodeId[]; replicaCount(): number },
): Clock {
  const clampToMajority = (ownMs: number): number => {
    const agreedMs = quorum.approvedMs(known.nodeIds())
    if (agreedMs === undefined) return ownMs
    const limitMs = agreedMs + clockErrorMaxMs
    if (ownMs <= limitMs) return Math.max(ownMs, agreedMs)
    // This clock seems to be ahead, but it may be right: after the process has stalled, responses
    // to old pings make the approved time lag by the whole stall. Clamping a correct clock to that
    // time would end delays early and start schedules in the past, so clamp to the majority's upper
    // bound instead.
    const possibleMs = Math.ceil(quorum.possiblyReachedMs(known.nodeIds()) ?? 0)
    const plausibleMs = Math.min(possibleMs, clock.wallMs() + clockErrorMaxMs)
    return Math.min(ownMs, Math.max(limitMs, plausibleMs))
  }
  return {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clampToMajority(clock.wallMs()),
    latestMs: () => clampToMajority(quorum.latestMs(known.nodeIds(), known.replicaCount())),
    after: (delayMs, act) => clock.after(delayMs, act),
    soon: (act) => clock.soon(act),
  }
}
