// The format of the write-ahead log. A test compares it with docs/internals/storage-layout.md.
//
//   segment  = header, checkpoint frame, frames …, zeros (preallocated)
//   frame    = one write: head (32 bytes), parts …, trail; valid as a whole or not at all (WAL-2)
//   part     = one change to one Raft group (wal-parts.ts)
//   trail    = for each Raft group in the frame, the number of its previous frame
//
// A frame is checked on its own (mark, length, CRC) and in sequence (number, previous CRC). The
// mark is a random number per segment that begins each frame. Finding the next frame after a bad
// one is thus a search for four bytes, and neither a stale disk block nor a payload can pass for a
// frame. The trail chains the frames of each Raft group, so a lost frame damages only the Raft
// groups that were in it (wal-trust.ts).

import { crc32 } from 'node:zlib'
import { assert } from '#base/assert'
import { raftGroupId, type RaftGroupId } from '#base/brand'
import { WalFieldReader, WalFieldWriter, DecodeError } from './wal-bytes.ts'
import { readPart, type WalPart, writePart } from './wal-parts.ts'

export const formatVersion = 2
export const segmentHeaderBytes = 64
export const frameHeadBytes = 32
/** The limit on a frame's body. Real frames are far smaller, so a larger length means damage. */
export const frameBodyBytesMax = 0x2000_0000

const magic = Buffer.from('SCHEDWAL', 'latin1')

// ---------------------------------------------------------------------------------- segment header

/** The end of a segment, which the next segment's header must repeat. */
export interface ChainPoint {
  /** The offset just after the last frame. */
  readonly end: number
  readonly crc: number
  /** The number of the next frame. */
  readonly nextNumber: number
}

export interface SegmentHeader {
  readonly version: number
  /** The random number, never 0, with which every frame of this segment begins. */
  readonly mark: number
  readonly sequence: number
  /** The end of segment `sequence - 1`; its end and CRC are 0 for the first segment ever. */
  readonly previous: ChainPoint
  /** The file is preallocated with zeros in steps of this size. With 0 it grows with each frame. */
  readonly growthBytes: number
}

export function encodeSegmentHeader(header: SegmentHeader): Buffer {
  const writer = new WalFieldWriter(segmentHeaderBytes)
  writer.raw(magic)
  writer.u32(header.version)
  writer.u32(header.mark)
  writer.u64(header.sequence)
  writer.u64(header.previous.end)
  writer.u64(header.previous.nextNumber)
  writer.u32(header.previous.crc)
  writer.u32(header.growthBytes)
  writer.zeros(12)
  writer.u32(crc32(writer.bytes.subarray(0, writer.length)))
  assert(writer.length === segmentHeaderBytes, 'the header has its size')
  return writer.bytes
}

/** Decodes a header. Every future version must keep magic, version and checksum where they are. */
export function decodeSegmentHeader(bytes: Uint8Array): SegmentHeader {
  const reader = new WalFieldReader(bytes)
  if (bytes.length < segmentHeaderBytes) throw new DecodeError('the segment header is cut short')
  if (!magic.equals(reader.raw(8))) throw new DecodeError('this is no segment of ours (magic)')
  const checksum = new WalFieldReader(bytes.subarray(60, 64)).u32()
  if (crc32(bytes.subarray(0, 60)) !== checksum) throw new DecodeError('segment header checksum')
  const version = reader.u32()
  const mark = reader.u32()
  const sequence = reader.u64()
  const end = reader.u64()
  const nextNumber = reader.u64()
  const crc = reader.u32()
  const growthBytes = reader.u32()
  return { version, mark, sequence, previous: { end, crc, nextNumber }, growthBytes }
}

/** Whether this segment restarts the log, with the intact data of its damaged predecessors. */
export function isNewBeginning(header: SegmentHeader): boolean {
  return header.sequence > 1 && header.previous.end === 0
}

export function segmentName(sequence: number): string {
  return `wal-${sequence.toString(16).padStart(16, '0')}.log`
}

export function segmentSequence(name: string): number | undefined {
  const hex = /^wal-([0-9a-f]{16})\.log$/.exec(name)?.[1]
  return hex === undefined ? undefined : Number.parseInt(hex, 16)
}

// ------------------------------------------------------------------------------------------ frames

/**
 * A `checkpoint` begins a segment with the state of all Raft groups. A `round` is an ordinary
 * write. `closed` marks a clean shutdown, and may carry parts like a round.
 */
export type FrameType = 'checkpoint' | 'round' | 'closed'

const frameTypes: readonly FrameType[] = ['checkpoint', 'round', 'closed']

export interface FrameHead {
  readonly mark: number
  readonly crc: number
  readonly bodyBytes: number
  readonly previousCrc: number
  /** The frame's position in the whole log, counted across segments. */
  readonly number: number
  readonly type: FrameType
  readonly partCount: number
}

/** Reads a head. Throws DecodeError for one that cannot be ours, whatever its checksum. */
export function decodeFrameHead(bytes: Uint8Array): FrameHead {
  const reader = new WalFieldReader(bytes)
  const mark = reader.u32()
  const crc = reader.u32()
  const bodyBytes = reader.u32()
  const previousCrc = reader.u32()
  const number = reader.u64()
  const type = frameTypes[reader.u8() - 1]
  reader.zeros(3)
  const partCount = reader.u32()
  if (type === undefined) throw new DecodeError('unknown type of frame')
  if (bodyBytes > frameBodyBytesMax) throw new DecodeError(`a body of ${bodyBytes} bytes`)
  return { mark, crc, bodyBytes, previousCrc, number, type, partCount }
}

/** The checksum covers everything after itself: length, previous CRC, number, and all parts. */
export function frameCrc(frame: Uint8Array): number {
  return crc32(frame.subarray(8))
}

/** For each Raft group, the number of its previous frame, or 0. */
export type Trail = ReadonlyMap<RaftGroupId, number>

export interface FrameBody {
  readonly parts: readonly WalPart[]
  readonly trail: Trail
}

/** Decodes a frame's parts and trail. `version` is the format version of its segment. */
export function decodeBody(head: FrameHead, frame: Uint8Array, version: number): FrameBody {
  if (version !== formatVersion) throw new DecodeError(`a frame of format version ${version}`)
  const reader = new WalFieldReader(frame.subarray(frameHeadBytes))
  if (head.partCount > reader.rest) throw new DecodeError(`${head.partCount} parts do not fit`)
  const parts = Array.from({ length: head.partCount }, () => readPart(reader))
  const trail = readTrail(reader)
  reader.end()
  return { parts, trail }
}

/** Bytes of one row of a trail. */
const trailRowBytes = 12

function readTrail(reader: WalFieldReader): Trail {
  const count = reader.u32()
  if (count > reader.rest / trailRowBytes) throw new DecodeError(`a trail of ${count} groups`)
  const trail = new Map<RaftGroupId, number>()
  for (let i = 0; i < count; i += 1) trail.set(raftGroupId(reader.u32()), reader.u64())
  if (trail.size !== count) throw new DecodeError('a group is in a trail twice')
  return trail
}

/** Encoder memory retained between rounds; a larger buffer is released. */
const scratchKeepBytesMax = 1024 * 1024

/**
 * Builds one frame: `encode()`, then `finish()`. Small payloads are copied into one buffer, large
 * ones are referenced. The buffers are valid until the next `encode()`.
 */
export class FrameEncoder {
  readonly #writer = new WalFieldWriter(64 * 1024)
  readonly #inlineBytesMax: number
  /** Payloads that are not copied, and the position in the scratch where each belongs. */
  readonly #outside: { at: number; bytes: Uint8Array }[] = []
  #outsideBytes = 0
  #partCount = 0

  constructor(inlineBytesMax: number) {
    this.#inlineBytesMax = inlineBytesMax
  }

  /** Encodes the body. The head comes later, because the body's size decides its segment. */
  encode(parts: readonly WalPart[], trail: Trail): void {
    this.#writer.reset(scratchKeepBytesMax)
    this.#writer.reserve(frameHeadBytes)
    this.#outside.length = 0
    this.#outsideBytes = 0
    this.#partCount = parts.length
    for (const part of parts) writePart(this.#writer, part, (bytes) => this.#appendPayload(bytes))
    this.#writer.u32(trail.size)
    for (const [group, previous] of trail) {
      this.#writer.u32(group)
      this.#writer.u64(previous)
    }
  }

  /** Size of the whole frame. */
  get bytes(): number {
    return this.#writer.length + this.#outsideBytes
  }

  finish(place: { mark: number; previousCrc: number; number: number; type: FrameType }): {
    buffers: readonly Uint8Array[]
    crc: number
  } {
    const writer = this.#writer
    assert(writer.length > 0, 'a frame is encoded before it is finished')
    const bodyBytes = this.bytes - frameHeadBytes
    assert(bodyBytes <= frameBodyBytesMax, 'a round is bounded', () => ({ bodyBytes }))
    writer.putU32(0, place.mark)
    writer.putU32(8, bodyBytes)
    writer.putU32(12, place.previousCrc)
    writer.putU64(16, place.number)
    writer.putU32(24, (frameTypes.indexOf(place.type) + 1) * 0x100_0000)
    writer.putU32(28, this.#partCount)
    const buffers = this.#collectBuffers()
    let crc = 0
    let skip = 8
    for (const buffer of buffers) {
      crc = crc32(skip === 0 ? buffer : buffer.subarray(skip), crc)
      skip = 0
    }
    writer.putU32(4, crc)
    return { buffers, crc }
  }

  #appendPayload(bytes: Uint8Array): void {
    if (bytes.length <= this.#inlineBytesMax) {
      this.#writer.raw(bytes)
      return
    }
    this.#outside.push({ at: this.#writer.length, bytes })
    this.#outsideBytes += bytes.length
  }

  #collectBuffers(): Uint8Array[] {
    const scratch = this.#writer.bytes
    const pieces: Uint8Array[] = []
    let from = 0
    for (const { at, bytes } of this.#outside) {
      if (at > from) pieces.push(scratch.subarray(from, at))
      pieces.push(bytes)
      from = at
    }
    if (this.#writer.length > from) pieces.push(scratch.subarray(from, this.#writer.length))
    return pieces
  }
}
