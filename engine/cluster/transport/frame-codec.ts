// Encodes a frame (a batch of Raft messages for one peer) as protobuf, copying large payloads only
// once. The general codec writes into a growing buffer and moves each nested message once its
// length is known. That makes about six copies of a payload per peer, which takes a third of a
// leader's CPU with entries of 512 KiB. Large frames are therefore assembled by hand; only the
// field order may differ.

import { internalCodec } from '#proto'
import type { WireBeat } from './heartbeat-codec.ts'
import type { WireEntry, WireMessage } from './raft-codec.ts'

export interface WireFrame {
  from: number
  to: number
  sequence: number
  messages: WireMessage[]
  beat?: WireBeat | null
  call?: Buffer
}

/** Below this many payload bytes per frame, the general codec is just as fast. */
const directBytesMin: number = 32 << 10
/** Below this mean payload size, handling separate buffers costs more than copying them. */
const meanBytesMin: number = 2 << 10

// Tags of length-delimited fields, (number << 3) | 2.
const frameMessagesTag = (4 << 3) | 2
const messageEntriesTag = (6 << 3) | 2
const entryPayloadTag = (4 << 3) | 2

const frameCodec = internalCodec<WireFrame>('RaftFrame')
const messageCodec = internalCodec<WireMessage>('RaftMessage')
const entryCodec = internalCodec<WireEntry>('Entry')

export const decodeFrame: (bytes: Uint8Array) => WireFrame = frameCodec.decode

export function encodeFrame(frame: WireFrame): Buffer {
  let bytes = 0
  let count = 0
  for (const { entries } of frame.messages) {
    if (entries === undefined) continue
    count += entries.length
    for (const { payload } of entries) bytes += payload.length
  }
  if (bytes < directBytesMin || bytes < count * meanBytesMin) return frameCodec.encode(frame)
  const pieces = new Pieces()
  pieces.add(frameCodec.encode({ ...frame, messages: [] }))
  for (const message of frame.messages) pieces.nest(frameMessagesTag, encodeMessagePieces(message))
  return Buffer.concat(pieces.list, pieces.bytes)
}

function encodeMessagePieces(message: WireMessage): Pieces {
  const pieces = new Pieces()
  pieces.add(messageCodec.encode({ ...message, entries: [] }))
  for (const entry of message.entries ?? [])
    pieces.nest(messageEntriesTag, encodeEntryPieces(entry))
  return pieces
}

function encodeEntryPieces(entry: WireEntry): Pieces {
  const pieces = new Pieces()
  pieces.add(entryCodec.encode({ ...entry, payload: noBytes }))
  if (entry.payload.length === 0) return pieces
  pieces.add(encodeFieldHeader(entryPayloadTag, entry.payload.length))
  pieces.add(entry.payload)
  return pieces
}

/** Buffers to be concatenated. */
class Pieces {
  readonly list: Uint8Array[] = []
  bytes = 0

  add(piece: Uint8Array): void {
    this.list.push(piece)
    this.bytes += piece.length
  }

  /** Appends a nested message, preceded by its tag and length. */
  nest(tag: number, inner: Pieces): void {
    this.add(encodeFieldHeader(tag, inner.bytes))
    for (const piece of inner.list) this.list.push(piece)
    this.bytes += inner.bytes
  }
}

const noBytes = new Uint8Array(0)

/** Encodes a field's tag, which must be below 128, followed by its length as a varint. */
function encodeFieldHeader(tag: number, length: number): Uint8Array {
  const bytes = [tag]
  let rest = length
  for (; rest > 127; rest >>>= 7) bytes.push((rest & 127) | 128)
  bytes.push(rest)
  return Uint8Array.from(bytes)
}
