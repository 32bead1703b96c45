// Writes and reads a backup "part", which is the file with one Raft group's snapshot. The chunks
// carry their own checksums (storage/state/range-stream.ts, STORAGE-12). An encrypted part is the
// same file in the age format.
//   BACKUP-1. A part gets its final name only when it is complete and durable.
//
//   file  = magic "SCHEDBAK", version u8, then chunks
//   chunk = length u32, bytes of a snapshot stream; in version 2 packed (part-compression.ts)

import { createHash } from 'node:crypto'
import { readOneAhead } from '#base/read-one-ahead'
import { RangeReader, RangeStreamError, type Row } from '#storage'
import { AgeError, pipeThroughAge } from './age-stream.ts'
import { type BackupStore, MissingFileError, formatBackupPath } from './backup-store.ts'
import { type Compress, packChunks, packedBytesMax, unpackChunk } from './part-compression.ts'

const magic = Buffer.from('SCHEDBAK', 'latin1')
const versions = { plain: 1, compressed: 2 } as const
const headBytes = magic.length + 1
const lengthBytes = 4
/** Chunks are handed to the store once they fill this much, because each write has a fixed cost. */
const pieceBytesMin = 512 << 10

export interface PartSummary {
  readonly group: number
  readonly index: number
  readonly term: number
  readonly rows: number
  readonly checksum: number
  /** The size of the file before encryption. */
  readonly bytes: number
  /** The file name. If it is absent, the name is `partName(group)`. */
  readonly file?: string
  /** The size and hash of an encrypted file, by which it can be checked without a key. */
  readonly encrypted?: { readonly bytes: number; readonly sha256: string }
}

export interface PartLocation {
  readonly store: BackupStore
  readonly backupId: string
  readonly file: string
}

export class BackupDamageError extends Error {
  override readonly name = 'BackupDamageError'
  readonly code = 'BACKUP_DAMAGED'
}

export interface PartContent {
  readonly chunks: AsyncIterable<Uint8Array>
  /**
   * Distinguishes the temporary file from that of another node that was given this part earlier.
   */
  readonly writer: string
  /** The public age keys to encrypt to. If there are none, the part is not encrypted. */
  readonly recipients: readonly string[]
  /** If this is absent, the part is not compressed. */
  readonly compress?: Compress | undefined
  /** Called and awaited after each chunk with the bytes so far. If it rejects, the write aborts. */
  readonly wrote: (bytes: number) => Promise<void>
}

export async function writePart(place: PartLocation, content: PartContent): Promise<PartSummary> {
  const { store, backupId, file } = place
  const { recipients, writer, compress } = content
  const path = formatBackupPath(store, backupId, file)
  const reader = new RangeReader()
  let bytes = headBytes
  async function* verifyChunks(): AsyncGenerator<Uint8Array> {
    for await (const chunk of content.chunks) {
      reader.verify(chunk)
      yield chunk
    }
    if (reader.end === undefined) throw createDamageError(path, 'it is truncated')
  }
  async function* frameChunks(): AsyncGenerator<Uint8Array> {
    const piece: Uint8Array[] = [magic, Buffer.of(compress ? versions.compressed : versions.plain)]
    let pieceFrom = 0
    for await (const chunk of compress ? packChunks(verifyChunks(), compress) : verifyChunks()) {
      const length = Buffer.alloc(lengthBytes)
      length.writeUInt32BE(chunk.length)
      piece.push(length, chunk)
      bytes += lengthBytes + chunk.length
      await content.wrote(bytes)
      if (bytes - pieceFrom < pieceBytesMin) continue
      pieceFrom = bytes
      yield Buffer.concat(piece.splice(0))
    }
    if (piece.length > 0) yield Buffer.concat(piece)
  }
  const isEncrypted = recipients.length > 0
  const checksum = new FileChecksum()
  const stored = isEncrypted
    ? checksum.of(pipeThroughAge({ recipients }, frameChunks()))
    : readOneAhead(frameChunks())
  await store.write(backupId, file, stored, writer)
  const summary = summarizePart(reader, bytes, path)
  return {
    ...summary,
    ...(file === partName(summary.group) ? {} : { file }),
    ...(isEncrypted ? { encrypted: checksum.result() } : {}),
  }
}

export interface PartReading {
  /** Private age keys, if the part is encrypted. */
  readonly identities?: readonly string[] | undefined
  /** Receives the snapshot's rows in batches. Their keys lack the Raft group's prefix. */
  readonly take?: ((rows: readonly Row[]) => Promise<void>) | undefined
}

/** Reads and checks a whole part. Throws {@link BackupDamageError} at the first damage. */
export async function readPart(
  place: PartLocation,
  reading: PartReading = {},
): Promise<PartSummary> {
  const { identities, take } = reading
  const path = formatBackupPath(place.store, place.backupId, place.file)
  const stored = readStoredBytes(place)
  await using file = new PartFileReader(identities ? decryptPart(stored, identities, path) : stored)
  const readExactly = async (length: number): Promise<Buffer> => {
    const read = await file.read(length)
    if (read.length < length) throw createDamageError(path, 'it is truncated')
    return read
  }
  const reader = new RangeReader()
  let bytes = headBytes
  const head = await readExactly(headBytes)
  if (!head.subarray(0, magic.length).equals(magic))
    throw createDamageError(path, 'it is not a backup file')
  const version = head[magic.length]
  if (version !== versions.plain && version !== versions.compressed) {
    throw createDamageError(path, `it has version ${version}, this build reads 1 and 2`)
  }
  try {
    while (reader.end === undefined) {
      const length = (await readExactly(lengthBytes)).readUInt32BE()
      if (length > packedBytesMax) throw createDamageError(path, 'a chunk is too long')
      const read = await readExactly(length)
      bytes += lengthBytes + length
      // A few stored bytes may unpack to many chunks, so pacing the reads alone is not enough.
      if (version === versions.compressed) await place.store.pace?.()
      const chunk = version === versions.compressed ? unpackChunk(read) : read
      if (take === undefined) reader.verify(chunk)
      else await take(reader.accept(chunk))
    }
  } catch (error) {
    throw error instanceof RangeStreamError ? createDamageError(path, error.message) : error
  }
  const bytesRead = (await file.read(1)).length
  if (bytesRead !== 0) throw createDamageError(path, 'it has extra bytes after its end')
  return summarizePart(reader, bytes, path)
}

/** Computes the size and SHA-256 of a file as it is stored, without decrypting it. */
export async function computeChecksum(
  place: PartLocation,
): Promise<{ bytes: number; sha256: string }> {
  const checksum = new FileChecksum()
  for await (const chunk of readStoredBytes(place)) checksum.add(chunk)
  return checksum.result()
}

/**
 * Builds a part's file name. `node` is given when another node replaces the usual writer, so that
 * the two do not overwrite each other's file (BACKUP-12).
 */
export function partName(
  raftGroup: number,
  {
    node,
    isEncrypted,
  }: { readonly node?: number | undefined; readonly isEncrypted?: boolean } = {},
): string {
  const writer = node === undefined ? '' : `.node-${node}`
  return `shard-${String(raftGroup).padStart(5, '0')}${writer}.part${isEncrypted ? '.age' : ''}`
}

export function isPartName(name: string): boolean {
  return /^shard-\d{5}(\.node-\d+)?\.part(\.age)?$/.test(name)
}

export function createDamageError(path: string, what: string): BackupDamageError {
  return new BackupDamageError(`${path} is damaged: ${what}`)
}

async function* readStoredBytes({
  store,
  backupId,
  file,
}: PartLocation): AsyncGenerator<Uint8Array> {
  try {
    yield* store.read(backupId, file)
  } catch (error) {
    throw error instanceof MissingFileError ? new BackupDamageError(error.message) : error
  }
}

async function* decryptPart(
  stored: AsyncIterable<Uint8Array>,
  identities: readonly string[],
  path: string,
): AsyncGenerator<Uint8Array> {
  try {
    yield* pipeThroughAge({ identities }, stored)
  } catch (error) {
    if (!(error instanceof AgeError)) throw error
    if (!error.message.includes('identity'))
      throw createDamageError(path, `decryption failed: ${error.message}`)
    throw new Error(`${path} does not open with this key: ${error.message}`, { cause: error })
  }
}

function summarizePart({ header, end }: RangeReader, bytes: number, path: string): PartSummary {
  if (header === undefined || end === undefined) throw createDamageError(path, 'it is truncated')
  const { group, index, term } = header
  return { group, index, term, rows: end.rows, checksum: end.checksum, bytes }
}

class FileChecksum {
  private readonly hash = createHash('sha256')
  private bytes = 0

  add(chunk: Uint8Array): void {
    this.hash.update(chunk)
    this.bytes += chunk.length
  }

  async *of(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      this.add(chunk)
      yield chunk
    }
  }

  result(): { bytes: number; sha256: string } {
    return { bytes: this.bytes, sha256: this.hash.digest('hex') }
  }
}

/** Reads given lengths from chunks of any size. */
class PartFileReader {
  private readonly chunks: AsyncGenerator<Uint8Array>
  private rest: Uint8Array = new Uint8Array(0)

  constructor(chunks: AsyncGenerator<Uint8Array>) {
    this.chunks = chunks
  }

  /** Reads `length` bytes, or fewer if the file ends first. */
  async read(length: number): Promise<Buffer> {
    const bytes = Buffer.alloc(length)
    let at = 0
    while (at < length) {
      if (this.rest.length === 0) {
        const next = await this.chunks.next()
        if (next.done === true) break
        this.rest = next.value
      }
      const some = this.rest.subarray(0, length - at)
      bytes.set(some, at)
      at += some.length
      this.rest = this.rest.subarray(some.length)
    }
    return bytes.subarray(0, at)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.chunks.return(undefined)
  }
}
