// The contract of the network between nodes, which peer-transport.ts and the simulation implement.
//
// A peer is identified by its node id and its "incarnation", the random id of its data directory. A
// "tombstone" records that a node was removed or its directory replaced, and such a peer is refused
// for ever.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { Recipient } from '#engine/kernel/load/message-budget'
import type { Transport } from '#raft/host/ports'
import type { PeerSecurity } from '../tls/peer-security.ts'
import type { LinkTraffic } from './peer-link.ts'
import type { WireCall, WireCallAnswer, WirePong, WireVitals } from './wire.ts'

/** Interval of the pings that sample a peer's liveness and clock. */
export const pingIntervalMs = 500

export type RemovalTombstone = 'removed' | 'replaced'

/** A peer's response to a first ping, or undefined if it did not respond. */
export type Introduction =
  'known' | { readonly refusal: string; readonly tombstone?: RemovalTombstone } | undefined

export interface PeerAddress {
  readonly node: NodeId
  readonly address: string
}

/** Why a peer does not count as alive. */
export interface PeerFailure {
  readonly reason: string
  /** The peer's version, if that is why it is refused. */
  readonly version?: string
}

export interface PeerTransportOptions {
  readonly self: NodeId
  readonly clusterId: string
  readonly version: string
  /** This process's executor session; peers detect a restart by it. */
  readonly sessionId: number
  readonly listen: string
  readonly peers: readonly PeerAddress[]
  readonly clock: Clock
  /** The TLS setup. If it is absent, peers are not authenticated. */
  readonly security?: PeerSecurity | undefined
  /** Large answers take turns on the connection that `recipient` describes (ANSWER-1). */
  readonly onCall: (call: WireCall, recipient?: Recipient) => Promise<WireCallAnswer>
  /** Returns whether this node is giving up its leaderships. */
  readonly isDraining: () => boolean
  /** Returns whether this node's disk is too full for new work. */
  readonly isDiskFull?: () => boolean
  readonly readVitals?: () => WireVitals
  /** Returns the shards that this node leads and that have more due tasks than it can run. */
  readonly backlogged: () => readonly number[]
  /** Identifies this node's data directory. */
  readonly incarnation: number
  /** Returns the reason if the peer's incarnation is refused. */
  readonly admit: (peer: NodeId, incarnation: number) => Promise<string | undefined>
  /** Returns the tombstone of a peer or its data directory, if there is one (NODE-5). */
  readonly tombstoneFor: (peer: NodeId, incarnation: number) => RemovalTombstone | undefined
  /** Called when a peer reports a tombstone for this node. */
  readonly onTombstone: (tombstone: RemovalTombstone) => void
  /** Returns the reason if a peer of this version must not take part. */
  readonly versionRefusal?: (peer: NodeId, version: string) => string | undefined
  /** Returns whether this node is a member of a running cluster, and so invites calls (NODE-9). */
  readonly isMember?: () => boolean
  /** Called when a member that this node did not know has called it and got a link (NODE-9). */
  readonly onCaller?: (peer: NodeId) => void
  readonly onPingFailed?: (peer: NodeId, failure: PeerFailure) => void
  readonly onPong: (
    peer: NodeId,
    pong: WirePong,
    times: { sentMs: number; receivedMs: number },
    isStreamStalled: boolean,
  ) => void
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

/** The Raft transport, extended by calls to peers and by the first ping at startup. */
export interface PeerNetwork extends Transport {
  /** Replaces the set of peers. */
  setPeers(peers: readonly PeerAddress[]): void
  /** Binds the peer port. It rejects if the port is in use. */
  listen(): Promise<void>
  /**
   * Calls a peer, or returns undefined if there is no usable link to it. `isBrief` marks a
   * latency-sensitive call with a small response, which may use the faster Raft connection.
   */
  call(
    to: NodeId,
    request: WireCall,
    timeoutMs: number,
    isBrief?: boolean,
  ): Promise<WireCallAnswer> | undefined
  introduce(peer: NodeId): Promise<Introduction>
  /** Returns the total traffic sent over all current links. */
  traffic(): Readonly<LinkTraffic>
}
