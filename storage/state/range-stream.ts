// The format in which a snapshot is streamed: a Raft group's rows as checksummed chunks. This file
// has its writer and its reader.
//   STORAGE-12. Each chunk's checksum continues the previous one's, so a missing, duplicated,
//       reordered or foreign chunk is refused like an altered one.
//   STORAGE-13. The checksum of all rows is independent of the chunking: replicas with equal rows
//       have equal checksums.
//
//   chunk  = type u8, position u32, body, crc u32 (over all before, continuing the last chunk's)
//   header = magic u32, version u8, group u16, index u64, term u64, meta bytes (to the end)
//   rows   = the next bytes of the row sequence; a row may span chunks
//   end    = rows u64, checksum u32
//   row    = key length u16, payload length u32, key without its group, payload

import { crc32 } from 'node:zlib'
import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { readOneAhead } from '#base/read-one-ahead'
import { Scratch } from '#base/scratch'
import { asBuffer } from './key-bytes.ts'
import { raftGroupRange, keyBytesMax } from './keys.ts'
import { type ReadView, type Row, stateLimits } from './state-store.ts'

export const chunkBytesMax = 256 * 1024
const metaBytesMax = 64 * 1024

const magic = 0x53434852 // "SCHR"
const version = 1
const types = { header: 1, rows: 2, end: 3 } as const
const headBytes = 5
const crcBytes = 4
const bodyBytesMax = chunkBytesMax - headBytes - crcBytes
const rowHeadBytes = 6
const headerBytes = 23
/** The length of the Raft group's id, with which every key in the store begins. */
const groupBytes = 2

export interface RangeHeader {
  readonly group: RaftGroupId
  /** The last log index that the snapshot includes. */
  readonly index: number
  readonly term: number
  /** The caller's metadata, such as the membership. This file does not interpret it. */
  readonly meta: Uint8Array
}

export interface RangeEnd {
  readonly rows: number
  readonly checksum: number
}

/** The state that a reader needs to resume. */
export interface ReaderPoint extends RangeEnd {
  readonly header: RangeHeader
  readonly chunks: number
  readonly crc: number
  /** The beginning of a row whose end is still to come. */
  readonly rest: Uint8Array
}

/** The stream is corrupt and has to be sent again. */
export class RangeStreamError extends Error {
  override readonly name = 'RangeStreamError'
  readonly code = 'SNAPSHOT_STREAM_DAMAGED'
}

// ------------------------------------------------------------------------------------------ writer

/**
 * Streams the Raft group's rows in `view`. The caller closes the view afterwards. `onPage` is told
 * from time to time which key the stream has reached.
 */
export async function* encodeRange(
  view: ReadView,
  header: RangeHeader,
  onPage?: (lastKey: Uint8Array) => void,
): AsyncGenerator<Uint8Array, RangeEnd> {
  assert(header.meta.length <= metaBytesMax, 'snapshot meta stays within metaBytesMax')
  const chunks = new ChunkWriter()
  yield chunks.seal(types.header, encodeHeader(header))
  const end = { rows: 0, checksum: 0 }
  const scratch = new Scratch()
  let rest: Buffer = Buffer.alloc(0)
  const pages = view.scan({ ...raftGroupRange(header.group), isWhole: true })
  for await (const page of readOneAhead(pages)) {
    const framed = frameRows(page, scratch, rest)
    end.rows += page.length
    end.checksum = crc32(framed.subarray(rest.length), end.checksum)
    for (rest = framed; rest.length >= bodyBytesMax; rest = rest.subarray(bodyBytesMax)) {
      yield chunks.seal(types.rows, rest.subarray(0, bodyBytesMax))
    }
    const last = page.at(-1)
    if (last !== undefined) onPage?.(last.key)
  }
  if (rest.length > 0) yield chunks.seal(types.rows, rest)
  yield chunks.seal(types.end, encodeEnd(end))
  return end
}

class ChunkWriter {
  private position = 0
  private crc = 0

  seal(type: number, body: Uint8Array): Uint8Array {
    // Every byte is written below.
    const chunk = Buffer.allocUnsafe(headBytes + body.length + crcBytes)
    chunk[0] = type
    chunk.writeUInt32BE(this.position, 1)
    chunk.set(body, headBytes)
    this.crc = crc32(chunk.subarray(0, -crcBytes), this.crc)
    chunk.writeUInt32BE(this.crc, chunk.length - crcBytes)
    this.position += 1
    return chunk
  }
}

/**
 * Encodes rows of the store as the stream carries them, after a copy of `before`. Most rows are so
 * small that a buffer or a checksum call for each would cost more than their bytes.
 */
export function frameRows(
  rows: readonly Row[],
  scratch: Scratch,
  before: Uint8Array = Buffer.alloc(0),
): Buffer {
  let length = before.length
  for (const { key, value } of rows) length += rowHeadBytes + key.length - groupBytes + value.length
  const framed = scratch.lend(length)
  const numbers = new DataView(framed.buffer, framed.byteOffset, length)
  framed.set(before)
  let at = before.length
  for (const { key, value } of rows) {
    const keyBytes = key.length - groupBytes
    // The key is copied whole, and the row's head then overwrites the Raft group's id.
    framed.set(key, at + rowHeadBytes - groupBytes)
    numbers.setUint16(at, keyBytes)
    numbers.setUint32(at + 2, value.length)
    framed.set(value, at + rowHeadBytes + keyBytes)
    at += rowHeadBytes + keyBytes + value.length
  }
  return framed
}

function encodeHeader(header: RangeHeader): Uint8Array {
  const body = Buffer.alloc(headerBytes + header.meta.length)
  body.writeUInt32BE(magic, 0)
  body.writeUInt8(version, 4)
  body.writeUInt16BE(header.group, 5)
  body.writeBigUInt64BE(BigInt(header.index), 7)
  body.writeBigUInt64BE(BigInt(header.term), 15)
  body.set(header.meta, headerBytes)
  return body
}

function encodeEnd(sum: RangeEnd): Uint8Array {
  const body = Buffer.alloc(12)
  body.writeBigUInt64BE(BigInt(sum.rows), 0)
  body.writeUInt32BE(sum.checksum, 8)
  return body
}

// ------------------------------------------------------------------------------------------ reader

type RowListener = (key: Uint8Array, value: Uint8Array) => void

/** Turns chunks into rows; throws RangeStreamError at the first defect. */
export class RangeReader {
  header: RangeHeader | undefined
  /** Set when the stream is complete and every check held. */
  end: RangeEnd | undefined
  private position = 0
  private crc = 0
  private rest: Buffer = Buffer.alloc(0)
  private readonly scratch = new Scratch()
  private readonly sum = { rows: 0, checksum: 0 }

  /** `from` resumes where an earlier reader of the same stream stopped. */
  constructor(from?: ReaderPoint) {
    if (from === undefined) return
    this.header = from.header
    this.position = from.chunks
    this.crc = from.crc
    this.rest = Buffer.from(from.rest)
    this.sum.rows = from.rows
    this.sum.checksum = from.checksum
  }

  /** The resume point after the last accepted chunk. */
  get point(): ReaderPoint | undefined {
    const { header, position: chunks, crc, rest } = this
    if (header === undefined) return undefined
    return { header, chunks, crc, rest, rows: this.sum.rows, checksum: this.sum.checksum }
  }

  /**
   * Verifies a chunk and returns the rows that it completes. Their keys have no Raft group prefix.
   */
  accept(bytes: Uint8Array): readonly Row[] {
    const rows: Row[] = []
    this.verify(bytes, (key, value) =>
      rows.push({ key: Buffer.from(key), value: Buffer.from(value) }),
    )
    return rows
  }

  /** Makes the same checks as `accept`. The next chunk overwrites the bytes that `onRow` gets. */
  verify(bytes: Uint8Array, onRow?: RowListener): void {
    const body = this.verifyChunk(bytes)
    const type = bytes[0]
    check((type === types.header) === (this.header === undefined), 'the header is the first chunk')
    if (type === types.rows) this.takeRows(body, onRow)
    else if (type === types.header) this.header = decodeHeader(body)
    else if (type === types.end) this.end = this.checkEnd(body)
    else throw new RangeStreamError(`a chunk has the unknown type ${type}`)
  }

  private verifyChunk(bytes: Uint8Array): Buffer {
    check(this.end === undefined, 'nothing follows the last chunk')
    check(bytes.length >= headBytes + crcBytes, 'a chunk is too short')
    check(bytes.length <= chunkBytesMax, 'a chunk is too long')
    const chunk = asBuffer(bytes)
    check(chunk.readUInt32BE(1) === this.position, `chunk ${this.position} is missing`)
    this.crc = crc32(chunk.subarray(0, -crcBytes), this.crc)
    check(chunk.readUInt32BE(chunk.length - crcBytes) === this.crc, 'a chunk fails its checksum')
    this.position += 1
    return chunk.subarray(headBytes, -crcBytes)
  }

  private takeRows(body: Buffer, onRow: RowListener | undefined): void {
    const bytes = this.scratch.lend(this.rest.length + body.length)
    bytes.set(this.rest)
    bytes.set(body, this.rest.length)
    const { buffer, byteOffset } = bytes
    let at = 0
    while (bytes.length - at >= rowHeadBytes) {
      const keyFrom = at + rowHeadBytes
      const valueFrom = keyFrom + bytes.readUInt16BE(at)
      const next = valueFrom + bytes.readUInt32BE(at + 2)
      check(valueFrom - keyFrom <= keyBytesMax, 'a key is too long')
      check(next - valueFrom <= stateLimits.valueBytesMax, 'a value is too long')
      if (next > bytes.length) break
      onRow?.(
        new Uint8Array(buffer, byteOffset + keyFrom, valueFrom - keyFrom),
        new Uint8Array(buffer, byteOffset + valueFrom, next - valueFrom),
      )
      this.sum.rows += 1
      at = next
    }
    if (at > 0) this.sum.checksum = crc32(bytes.subarray(0, at), this.sum.checksum)
    // A resume point keeps these bytes, so they must not stay in the scratch buffer.
    this.rest = Buffer.from(bytes.subarray(at))
  }

  private checkEnd(body: Buffer): RangeEnd {
    check(body.length === 12, 'the last chunk has the wrong length')
    check(this.rest.length === 0, 'the stream ends within a row')
    const end = { rows: Number(body.readBigUInt64BE(0)), checksum: body.readUInt32BE(8) }
    check(end.rows === this.sum.rows, `${this.sum.rows} rows came instead of ${end.rows}`)
    check(end.checksum === this.sum.checksum, 'the rows fail their checksum')
    return end
  }
}

function decodeHeader(body: Buffer): RangeHeader {
  check(body.length >= headerBytes, 'the header is too short')
  check(body.readUInt32BE(0) === magic, 'this is not a snapshot stream')
  const found = body.readUInt8(4)
  check(found === version, `the stream has version ${found}, this build reads ${version}`)
  return {
    group: body.readUInt16BE(5) as RaftGroupId,
    index: Number(body.readBigUInt64BE(7)),
    term: Number(body.readBigUInt64BE(15)),
    meta: body.subarray(headerBytes),
  }
}

function check(holds: boolean, otherwise: string): asserts holds {
  if (!holds) throw new RangeStreamError(otherwise)
}
