// Converts Raft messages to and from the flat protobuf messages of sched.internal.v1.

import {
  type RaftGroupId,
  type LogIndex,
  memberId,
  type NodeId,
  memberNumberOf,
  type Term,
} from '#base/brand'
import { detachIfSmall } from '#base/own-bytes'
import type { Entry, EntryKind, PeerMessage, SnapshotMeta } from '#raft/core'
import type { RaftGroupMessage } from '#raft/host/ports'

const kinds: readonly EntryKind[] = ['command', 'empty', 'membership']

const types = {
  RequestVote: 1,
  RequestVoteReply: 2,
  AppendEntries: 3,
  AppendEntriesReply: 4,
  Heartbeat: 5,
  HeartbeatReply: 6,
  InstallSnapshot: 7,
  TimeoutNow: 8,
  ReadIndex: 9,
  ReadIndexReply: 10,
} as const satisfies Record<PeerMessage['type'], number>

export interface WireEntry {
  index: number
  term: number
  kind: number
  payload: Uint8Array
}

/** The protobuf message has the same fields as `SnapshotMeta`. */
export type WireSnapshotMeta = SnapshotMeta

/** A `RaftMessage` as protobufjs gives it: absent fields have their defaults. */
export interface WireMessage {
  group: number
  type: number
  term: number
  index?: number
  logTerm?: number
  entries?: WireEntry[]
  commit?: number
  context?: number
  hintIndex?: number
  accepted?: boolean
  preVote?: boolean
  transfer?: boolean
  snapshot?: WireSnapshotMeta | null
  fromNumber?: number
  toNumber?: number
}

/**
 * Converts a message for encoding. It sets every field, so that the encoder always sees the same
 * object shape and stays optimized. Fields that are 0 are not sent.
 */
export function messageToWire(raftGroup: RaftGroupId, message: PeerMessage): WireMessage {
  const wire: Required<WireMessage> = {
    group: raftGroup,
    type: types[message.type],
    term: message.term,
    index: 0,
    logTerm: 0,
    entries: [],
    commit: 0,
    context: 0,
    hintIndex: 0,
    accepted: false,
    preVote: false,
    transfer: false,
    snapshot: null,
    fromNumber: memberNumberOf(message.from),
    toNumber: memberNumberOf(message.to),
  }
  setTypeSpecificFields(wire, message)
  return wire
}

function setTypeSpecificFields(wire: WireMessage, message: PeerMessage): void {
  switch (message.type) {
    case 'RequestVote':
      wire.index = message.lastIndex
      wire.logTerm = message.lastTerm
      wire.preVote = message.preVote
      wire.transfer = message.transfer
      return
    case 'RequestVoteReply':
      wire.index = message.commitIndex
      wire.logTerm = message.commitTerm
      wire.preVote = message.preVote
      wire.accepted = message.granted
      return
    case 'AppendEntries':
      wire.index = message.prevIndex
      wire.logTerm = message.prevTerm
      wire.entries = message.entries.map(entryToWire)
      wire.commit = message.commit
      return
    case 'AppendEntriesReply':
      wire.index = message.index
      wire.logTerm = message.hintTerm
      wire.hintIndex = message.hintIndex
      wire.accepted = message.accepted
      return
    case 'Heartbeat':
      wire.commit = message.commit
      wire.context = message.readContext
      return
    case 'HeartbeatReply':
      wire.context = message.readContext
      return
    case 'InstallSnapshot':
      wire.snapshot = message.snapshot
      return
    case 'ReadIndex':
      wire.context = message.requestId
      return
    case 'ReadIndexReply':
      wire.context = message.requestId
      wire.index = message.index
      return
    case 'TimeoutNow':
  }
}

function entryToWire({ index, term, kind, payload }: Entry): WireEntry {
  return { index, term, kind: kinds.indexOf(kind), payload }
}

/** Copies a decoded message into plain objects, which is how it is stored. */
export function snapshotFromWire({ index, term, membership }: SnapshotMeta): SnapshotMeta {
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = membership
  return { index, term, membership: { voters, votersOutgoing, learners, learnersNext, autoLeave } }
}

export const snapshotToWire = snapshotFromWire

function entryFromWire(wire: WireEntry): Entry {
  const kind = kinds[wire.kind]
  if (kind === undefined) throw new RangeError(`entry kind ${wire.kind} is unknown to this build`)
  return {
    index: wire.index as LogIndex,
    term: wire.term as Term,
    kind,
    // The log keeps the entry, which would keep its whole frame alive.
    payload: detachIfSmall(wire.payload),
  }
}

/** Converts a message between the nodes `from` and `to`. Throws RangeError for an unknown type. */
export function messageFromWire(wire: WireMessage, from: NodeId, to: NodeId): RaftGroupMessage {
  const sender = memberId(from, wire.fromNumber ?? 0)
  const message = toPeerMessage(wire, sender, memberId(to, wire.toNumber ?? 0))
  return { group: wire.group as RaftGroupId, message }
}

/**
 * Builds the typed message. Common fields are repeated, because a spread costs more than decoding.
 */
function toPeerMessage(wire: WireMessage, from: NodeId, to: NodeId): PeerMessage {
  const term = wire.term as Term
  const index = (wire.index ?? 0) as LogIndex
  const logTerm = (wire.logTerm ?? 0) as Term
  const commit = (wire.commit ?? 0) as LogIndex
  const context = wire.context ?? 0
  const accepted = wire.accepted ?? false
  const preVote = wire.preVote ?? false
  switch (wire.type) {
    case types.RequestVote: {
      const transfer = wire.transfer ?? false
      const last = { lastIndex: index, lastTerm: logTerm }
      return { type: 'RequestVote', from, to, term, preVote, transfer, ...last }
    }
    case types.RequestVoteReply:
      return {
        type: 'RequestVoteReply',
        from,
        to,
        term,
        preVote,
        granted: accepted,
        commitIndex: index,
        commitTerm: logTerm,
      }
    case types.AppendEntries: {
      const entries = (wire.entries ?? []).map(entryFromWire)
      return {
        type: 'AppendEntries',
        from,
        to,
        term,
        prevIndex: index,
        prevTerm: logTerm,
        entries,
        commit,
      }
    }
    case types.AppendEntriesReply: {
      const hintIndex = (wire.hintIndex ?? 0) as LogIndex
      return {
        type: 'AppendEntriesReply',
        from,
        to,
        term,
        accepted,
        index,
        hintIndex,
        hintTerm: logTerm,
      }
    }
    case types.Heartbeat:
      return { type: 'Heartbeat', from, to, term, commit, readContext: context }
    case types.HeartbeatReply:
      return { type: 'HeartbeatReply', from, to, term, readContext: context }
    case types.TimeoutNow:
      return { type: 'TimeoutNow', from, to, term }
    case types.ReadIndex:
      return { type: 'ReadIndex', from, to, term, requestId: context }
    case types.ReadIndexReply:
      return { type: 'ReadIndexReply', from, to, term, requestId: context, index }
    default:
      // InstallSnapshot has no case, because it is sent on its own gRPC stream.
      throw new RangeError(`Raft message type ${wire.type} is unknown to this build`)
  }
}
