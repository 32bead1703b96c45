// Checks and salvages LevelDB's table files. LevelDB ignores their checksums: a flipped bit in a
// filter or index hides rows, and one in a row's trailer deletes it or revives an older value. A
// value's own checksum detects none of that.
//   STORAGE-10. Blocks are contiguous from the first byte to the footer; each matches its CRC.

import { LevelDbReader } from './state-bytes.ts'
import { crc32c, unmaskCrc } from './state-crc32c.ts'
import { StateDamageError } from '../disk/state-errors.ts'

const footerBytes = 48
const trailerBytes = 5
const magicLow = 0x8b80fb57
const magicHigh = 0xdb477524

interface Block {
  readonly offset: number
  readonly size: number
}

export interface TableFile {
  readonly bytes: Buffer
  readonly file: string
}

/** Checks footer, index and filter. Returns the data blocks, which it has not checked. */
export function checkStructure(table: TableFile): readonly Block[] {
  const { bytes, file } = table
  const footer = readFooter(table)
  const footerAt = bytes.length - footerBytes
  const magic = [bytes.readUInt32LE(footerAt + 40), bytes.readUInt32LE(footerAt + 44)]
  if (magic[0] !== magicLow || magic[1] !== magicHigh) {
    throw new StateDamageError('a table does not end in its magic number', { file })
  }
  const metaIndex = readHandle(footer)
  const index = readHandle(footer)
  checkBlock(table, index)
  checkBlock(table, metaIndex)
  const filters = blockHandles(table, metaIndex)
  for (const filter of filters) checkBlock(table, filter)
  const dataBlocks = blockHandles(table, index)
  assertContiguous([...dataBlocks, ...filters, metaIndex, index], footerAt, file)
  return dataBlocks
}

function readFooter({ bytes, file }: TableFile): LevelDbReader {
  const footerAt = bytes.length - footerBytes
  if (footerAt < 0) throw new StateDamageError('a table is too short', { file })
  return new LevelDbReader(bytes.subarray(footerAt, footerAt + 40), file)
}

function readHandle(reader: LevelDbReader): Block {
  return { offset: reader.varint(), size: reader.varint() }
}

export function checkBlock({ bytes, file }: TableFile, block: Block): void {
  const end = block.offset + block.size + trailerBytes
  if (end > bytes.length - footerBytes) {
    throw new StateDamageError('a block lies outside its table', { file })
  }
  const crc = unmaskCrc(bytes.readUInt32LE(end - 4))
  if (crc32c(bytes, block.offset, end - 4) !== crc) {
    throw new StateDamageError(`the block at byte ${block.offset} does not match its CRC`, { file })
  }
}

function assertContiguous(blocks: readonly Block[], until: number, file: string): void {
  let at = 0
  for (const block of blocks) {
    if (block.offset !== at) throw new StateDamageError(`a gap at byte ${at}`, { file })
    at += block.size + trailerBytes
  }
  if (at !== until) throw new StateDamageError(`a gap at byte ${at}`, { file })
}

/** Reads the block positions that an index block lists. The block must have been checked. */
function blockHandles(table: TableFile, block: Block): Block[] {
  const reader = openBlock(table, block)
  const handles: Block[] = []
  while (!reader.atEnd) {
    reader.varint()
    const keyBytes = reader.varint()
    const valueBytes = reader.varint()
    reader.bytes(keyBytes)
    handles.push(readHandle(new LevelDbReader(reader.bytes(valueBytes), table.file)))
  }
  return handles
}

/** A block's rows, without its restart points. */
function openBlock({ bytes, file }: TableFile, { offset, size }: Block): LevelDbReader {
  const stored = bytes.subarray(offset, offset + size)
  const isPacked = bytes.readUInt8(offset + size) === 1
  const content = isPacked ? unpackSnappy(stored, file) : stored
  const restarts = content.readUInt32LE(content.length - 4)
  return new LevelDbReader(content.subarray(0, content.length - 4 - 4 * restarts), file)
}

/** Keys and values of a block that was checked before. */
function* blockRows(
  table: TableFile,
  block: Block,
): Generator<{ readonly key: Buffer; readonly value: Buffer }> {
  const reader = openBlock(table, block)
  let key = Buffer.alloc(0)
  while (!reader.atEnd) {
    const sharedBytes = reader.varint() // with the key before
    const keyBytes = reader.varint()
    const valueBytes = reader.varint()
    key = Buffer.concat([key.subarray(0, sharedBytes), reader.bytes(keyBytes)])
    yield { key, value: reader.bytes(valueBytes) }
  }
}

// ----------------------------------------------------------------------------------------- salvage

/** The newest version of a row in one table. */
export interface TableRow {
  readonly key: Buffer
  /** The value, or undefined if the row was deleted. */
  readonly value: Buffer | undefined
}

/** An unreadable part of a table. Rows with any key in [from, until] may have been lost. */
export interface TableGap {
  readonly from: Buffer
  readonly until: Buffer
  readonly what: string
}

/** LevelDB appends this many bytes, a sequence number and a type, to each key in a table. */
const keyTrailerBytes = 8

export function userKey(internal: Buffer): Buffer {
  return internal.subarray(0, Math.max(0, internal.length - keyTrailerBytes))
}

/** A table's readable rows and unreadable key ranges. `span` comes from the MANIFEST. */
export function* salvageTable(
  table: TableFile,
  span: { readonly smallest: Buffer; readonly largest: Buffer },
): Generator<TableRow | TableGap> {
  const { file } = table
  let from = span.smallest
  let index: Block
  try {
    const footer = readFooter(table)
    readHandle(footer)
    index = readHandle(footer)
    checkBlock(table, index)
  } catch (error) {
    yield { from, until: span.largest, what: describeDamage(error) }
    return
  }
  let before: Buffer | undefined
  // Versions of one row follow each other, the newest first.
  function* newestRows(block: Block): Generator<TableRow> {
    for (const row of blockRows(table, block)) {
      const own = userKey(row.key)
      if (before === undefined || !before.equals(own)) yield toTableRow(own, row)
      before = own
    }
  }
  for (const { key, value } of blockRows(table, index)) {
    const until = userKey(key)
    try {
      const block = readHandle(new LevelDbReader(value, file))
      checkBlock(table, block)
      yield* newestRows(block)
    } catch (error) {
      yield { from, until, what: describeDamage(error) }
    }
    from = until
  }
}

function toTableRow(key: Buffer, row: { readonly key: Buffer; readonly value: Buffer }): TableRow {
  const isDeleted = row.key.readUInt8(row.key.length - keyTrailerBytes) === 0
  return { key, value: isDeleted ? undefined : row.value }
}

function describeDamage(error: unknown): string {
  if (error instanceof StateDamageError) return error.what
  throw error
}

// ----------------------------------------------------------------------------------------- packing

/** Snappy's block format: literals and copies from what was already unpacked. */
function unpackSnappy(stored: Buffer, file: string): Buffer {
  const reader = new LevelDbReader(stored, file)
  const unpacked = Buffer.alloc(reader.varint())
  let at = 0
  while (!reader.atEnd) {
    const tag = reader.fixed(1)
    if ((tag & 3) === 0) {
      const short = tag >>> 2
      const length = 1 + (short < 60 ? short : reader.fixed(short - 59))
      at += reader.bytes(length).copy(unpacked, at)
      continue
    }
    const isNear = (tag & 3) === 1
    const length = isNear ? 4 + ((tag >>> 2) & 7) : 1 + (tag >>> 2)
    const far = (tag & 3) === 2 ? 2 : 4
    const distance = isNear ? ((tag >>> 5) << 8) | reader.fixed(1) : reader.fixed(far)
    if (distance === 0 || distance > at || at + length > unpacked.length) {
      throw new StateDamageError('a packed block does not unpack', { file })
    }
    for (let i = 0; i < length; i += 1, at += 1) unpacked[at] = unpacked[at - distance] as number
  }
  return unpacked
}
