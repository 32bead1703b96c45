// Remembers each peer's last ping response or failure, which shows whether the peer is alive,
// whether it has restarted, and which version it runs.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import { RecentEvents } from '#engine/kernel/recent-events'
import { RecentMedian } from '#engine/kernel/recent-median'
import { version as ownVersion } from '#engine/kernel/version'
import type { PeerFailure } from './transport/peer-network.ts'
import type { WireLink, WirePong, WireVitals } from './transport/wire.ts'

/** A peer counts as alive while its last answer is younger than this. */
export const peerAliveMs = 2_000
const silentMsMax = 60_000
const roundTripsKept = 9
/** TCP repeats a lost packet after 200 ms at the earliest. */
export const spikeLimits = { delayMs: 190, windowMs: 20_000 } as const

export interface PeerState {
  readonly lastSeenMs: number
  /** True if Raft's messages do not reach the peer, although it answers pings. */
  readonly isStreamStalled: boolean
  readonly sessionId: number
  readonly version: string
  /** True if the peer is giving up its leaderships, or wants no further one yet. */
  readonly isDraining: boolean
  /** True if the peer's disk is too full for new work. */
  readonly isDiskFull: boolean
  /** The highest feature level that the peer supports. */
  readonly commandLevel: number
  readonly vitals: WireVitals | undefined
}

interface RoundTrips {
  readonly recent: RecentMedian
  /** The best round trip is taken for the distance, so that a far node does not look sick. */
  bestMs: number
  delayMs: number
  /** A run of late answers counts as one spike, since a single stall can cause it. */
  readonly spikes: RecentEvents
  wasLate: boolean
}

export class PeerRegistry {
  private readonly self: NodeId
  private readonly sessionId: number
  private readonly clock: Clock
  private readonly states = new Map<NodeId, PeerState>()
  private readonly roundTrips = new Map<NodeId, RoundTrips>()
  private readonly failures = new Map<NodeId, PeerFailure>()

  constructor(self: NodeId, sessionId: number, clock: Clock) {
    this.self = self
    this.sessionId = sessionId
    this.clock = clock
  }

  get(peer: NodeId): PeerState | undefined {
    return this.states.get(peer)
  }

  /** Records a ping answer. Returns whether the peer's process has changed. */
  recordPong(
    peer: NodeId,
    pong: WirePong,
    receivedMs: number,
    isStreamStalled = false,
  ): 'same' | 'first' | 'restarted' {
    const before = this.states.get(peer)
    this.failures.delete(peer)
    const { sessionId, version, draining: isDraining, commandLevel } = pong
    const lastSeenMs = receivedMs
    const isDiskFull = pong.diskFull === true
    this.states.set(peer, {
      lastSeenMs,
      isStreamStalled,
      sessionId,
      version,
      isDraining,
      isDiskFull,
      commandLevel,
      vitals: pong.vitals ?? undefined,
    })
    if (before?.sessionId === sessionId) return 'same'
    // A restarted peer may have moved further away.
    this.roundTrips.delete(peer)
    return before === undefined ? 'first' : 'restarted'
  }

  recordRoundTrip(peer: NodeId, tookMs: number): void {
    const trips = this.roundTrips.get(peer) ?? {
      recent: new RecentMedian(roundTripsKept),
      bestMs: tookMs,
      delayMs: 0,
      spikes: new RecentEvents(spikeLimits.windowMs),
      wasLate: false,
    }
    this.roundTrips.set(peer, trips)
    trips.recent.add(tookMs)
    trips.bestMs = Math.min(trips.bestMs, tookMs)
    trips.delayMs = Math.max(0, Math.round(trips.recent.compute() - trips.bestMs))
    const isLate = tookMs - trips.bestMs >= spikeLimits.delayMs
    if (isLate && !trips.wasLate) trips.spikes.add(this.clock.monotonicMs())
    trips.wasLate = isLate
  }

  listLinks(): WireLink[] {
    const nowMs = this.clock.monotonicMs()
    return [...this.states].map(([node, { lastSeenMs, isStreamStalled, vitals }]) => ({
      node,
      silentMs: isStreamStalled
        ? silentMsMax
        : Math.min(Math.round(nowMs - lastSeenMs), silentMsMax),
      delayMs: this.roundTrips.get(node)?.delayMs ?? 0,
      spikeCount: this.roundTrips.get(node)?.spikes.count(nowMs) ?? 0,
      isolated: vitals?.isolated === true,
    }))
  }

  /**
   * Records why a ping failed. A failure because of an old version is not overwritten by other
   * failures: such a peer may crash at once, and its version explains more than its closed port.
   */
  recordFailure(peer: NodeId, failure: PeerFailure): void {
    const isExplained = this.failures.get(peer)?.version !== undefined
    if (!isExplained || failure.version !== undefined) this.failures.set(peer, failure)
  }

  /** Returns the peer's last failure, or undefined if it has answered since. */
  failureOf(peer: NodeId): PeerFailure | undefined {
    return this.failures.get(peer)
  }

  /** Returns the reason of each peer's current failure, keyed by node. */
  listFailureReasons(): Readonly<Record<number, string>> {
    return Object.fromEntries([...this.failures].map(([peer, { reason }]) => [peer, reason]))
  }

  /** Returns when each peer last answered, converted to this node's current wall clock. */
  listLastSeen(): (readonly [node: NodeId, atMs: number])[] {
    const beganMs = this.clock.wallMs() - this.clock.monotonicMs()
    const states = [...this.states]
    return states.map(([node, { lastSeenMs }]) => [node, Math.round(beganMs + lastSeenMs)])
  }

  isAlive(node: NodeId): boolean {
    if (node === this.self) return true
    const peer = this.states.get(node)
    return peer !== undefined && this.clock.monotonicMs() - peer.lastSeenMs < peerAliveMs
  }

  /** Returns the version of a node that answers, even if it is refused for that version. */
  versionOf(node: NodeId): string | undefined {
    if (node === this.self) return ownVersion
    const refused = this.failures.get(node)?.version
    return refused ?? (this.isAlive(node) ? this.states.get(node)?.version : undefined)
  }

  /** Unlike `isAlive`, this needs a failed ping, which a node that has just started lacks. */
  isSilent(node: NodeId): boolean {
    const failure = this.failures.get(node)
    return failure !== undefined && failure.version === undefined && !this.isAlive(node)
  }

  isAside(peer: NodeId): boolean {
    return this.states.get(peer)?.vitals?.aside === true
  }

  /**
   * Returns the executor session of the node's process. An old ping response is good enough,
   * because session ids are never reused.
   */
  sessionOf(node: NodeId): number | undefined {
    return node === this.self ? this.sessionId : this.states.get(node)?.sessionId
  }
}
