// The gRPC service between nodes: message shapes, method definitions and channel options.

import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js'
import type { NodeId } from '#base/brand'
import { internalCodec } from '#proto'
import type { RaftGroupMessage, NodeBeat } from '#raft/host/ports'
import type { WireFrame } from './frame-codec.ts'
import { beatFromWire } from './heartbeat-codec.ts'
import { messageFromWire, type WireSnapshotMeta } from './raft-codec.ts'

export type { WireFrame }

/**
 * Converts a received batch of Raft messages and coalesced heartbeats. Throws RangeError for
 * anything that this build does not know, and the whole batch is then dropped.
 */
export function frameFromWire(
  { messages, beat }: WireFrame,
  from: NodeId,
  to: NodeId,
): { readonly messages: readonly RaftGroupMessage[]; readonly beat: NodeBeat | undefined } {
  return {
    messages: messages.map((wire) => messageFromWire(wire, from, to)),
    beat: beat === null || beat === undefined ? undefined : beatFromWire(beat, from, to),
  }
}

export interface WireSnapshotChunk {
  header?: {
    group: number
    from: number
    to: number
    meta: WireSnapshotMeta
    format: number
    term: number
    fromNumber?: number
    toNumber?: number
    name: string
    first: number
    asks: boolean
  } | null
  index: number
  crc32: number
  last: boolean
  data: Uint8Array
}

export interface WireCall {
  kind: string
  shard: number
  body: Uint8Array
  deadlineMs: number
  from: number
  hops: number
}

export interface WireCallError {
  code: string
  message: string
  leaderHint: number
  status: Uint8Array
  retryAfterMs: number
}

export interface WireCallAnswer {
  body?: Uint8Array | null
  error?: WireCallError | null
}

export interface WirePing {
  from: number
  wallMs: number
  monotonicUs: number
  clusterId: string
  version: string
  clockErrorMs: number
  sessionId: number
  incarnation: number
  address: string
}

export interface WirePong {
  node: number
  wallMs: number
  monotonicUs: number
  version: string
  clockErrorMs: number
  draining: boolean
  diskFull?: boolean
  vitals?: WireVitals | null
  sessionId: number
  surplusShards: readonly number[] // released name
  commandLevel: number
}

export interface WireVitals {
  links: readonly WireLink[]
  writeMs: number
  isolated: boolean
  aside: boolean
  lacksKeys: boolean
  /** This is 0 or absent if the node sets no limit. */
  diskRoomBytes?: number
  metadataIndex?: number
}

export interface WireLink {
  node: number
  silentMs: number
  delayMs: number
  spikeCount: number
  isolated: boolean
}

export interface WireSnapshotResult {
  staged: boolean
  message: string
  resumeIndex: number
}

function defineMethod<Q extends object, A extends object>(
  name: string,
  from: string,
  to: string,
): MethodDefinition<Q, A> {
  const request = internalCodec<Q>(from)
  const response = internalCodec<A>(to)
  return {
    path: `/sched.internal.v1.PeerService/${name}`,
    requestStream: name === 'InstallSnapshot',
    responseStream: false,
    requestSerialize: request.encode,
    requestDeserialize: request.decode,
    responseSerialize: response.encode,
    responseDeserialize: response.decode,
  }
}

export const peerService = {
  Raft: defineMethod<WireFrame, object>('Raft', 'RaftFrame', 'RaftFrameAck'),
  InstallSnapshot: defineMethod<WireSnapshotChunk, WireSnapshotResult>(
    'InstallSnapshot',
    'SnapshotChunk',
    'SnapshotResult',
  ),
  Call: defineMethod<WireCall, WireCallAnswer>('Call', 'CallRequest', 'CallResponse'),
  Ping: defineMethod<WirePing, WirePong>('Ping', 'PingRequest', 'PingResponse'),
} satisfies ServiceDefinition

/** The gRPC metadata key for the sender's URL-encoded cluster id. Every peer call has it. */
export const originKey = 'schedd-cluster'
/** The gRPC metadata key for the sender, as `<node id>.<id of its data directory>`. */
export const senderKey = 'schedd-sender'

/** Options of every channel and server between nodes. */
export const peerChannelOptions = {
  'grpc.max_receive_message_length': 64 << 20,
  'grpc.max_send_message_length': 64 << 20,
  'grpc-node.flow_control_window': 8 << 20,
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  // Ignore `https_proxy`. Peers connect directly, as they do for Raft messages.
  'grpc.enable_http_proxy': 0,
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 1_000,
  // A restarted container has a new address; by default gRPC keeps the old one for 30 s.
  'grpc.dns_min_time_between_resolutions_ms': 1_000,
  'grpc.use_local_subchannel_pool': 1,
  'grpc.keepalive_time_ms': 5_000,
  'grpc.keepalive_timeout_ms': 3_000,
} as const
