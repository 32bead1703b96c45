// A backup part: one group's snapshot as a file. The chunks carry their own checksums
// (storage/range-stream.ts, STORAGE-12).
//   BACKUP-1. A part gets its final name only when it is complete and fsynced.
//
//   file  = magic "SCHEDBAK", version u8, then chunks
//   chunk = length u32, bytes of a snapshot stream

import { type FileHandle, open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type Clock, pause } from '#base/clock'
import { chunkBytesMax, RangeReader, RangeStreamError, type Row } from '#storage'

const magic = Buffer.from('SCHEDBAK', 'latin1')
const version = 1
const headBytes = magic.length + 1
const lengthBytes = 4

export interface PartSummary {
  readonly group: number
  readonly index: number
  readonly term: number
  readonly rows: number
  readonly checksum: number
  readonly bytes: number
}

export class BackupDamageError extends Error {
  override readonly name = 'BackupDamageError'
  readonly code = 'BACKUP_DAMAGED'
}

/** Writes to a temporary file, then renames it. */
export async function writePart(
  path: string,
  parts: {
    readonly chunks: AsyncIterable<Uint8Array>
    /** Distinguishes the temporary file from that of a node assigned earlier. */
    readonly writer: string
    readonly clock: Clock
    /** 0: no limit. */
    readonly bytesPerSecond: number
    readonly wrote: (bytes: number) => void
  },
): Promise<PartSummary> {
  const { chunks, writer, clock, bytesPerSecond, wrote } = parts
  const temporary = `${path}.${writer}.tmp`
  const file = await open(temporary, 'w')
  const reader = new RangeReader()
  let bytes = headBytes
  try {
    await file.writeFile(Buffer.concat([magic, Buffer.from([version])]))
    const startedMs = clock.monotonicMs()
    for await (const chunk of chunks) {
      reader.accept(chunk)
      const length = Buffer.alloc(lengthBytes)
      length.writeUInt32BE(chunk.length)
      await file.writeFile(Buffer.concat([length, chunk]))
      bytes += lengthBytes + chunk.length
      wrote(bytes)
      if (bytesPerSecond === 0) continue
      const dueMs = startedMs + (bytes * 1_000) / bytesPerSecond
      const waitMs = dueMs - clock.monotonicMs()
      if (waitMs > 0) await pause(clock, waitMs)
    }
    await file.sync()
  } catch (error) {
    await rm(temporary, { force: true })
    throw error
  } finally {
    await file.close()
  }
  const summary = summaryOf(reader, bytes, path)
  await rename(temporary, path)
  await syncFolder(dirname(path))
  return summary
}

/**
 * Reads a part whole, and checks all of it. Rows come in batches, with keys without their group.
 * Throws {@link BackupDamageError} at the first flaw.
 */
export async function readPart(
  path: string,
  take: (rows: readonly Row[]) => Promise<void> = () => Promise.resolve(),
): Promise<PartSummary> {
  await using file = await open(path, 'r').catch((error: unknown) => {
    throw new BackupDamageError(`${path} can not be read: ${String(error)}`, { cause: error })
  })
  const reader = new RangeReader()
  let bytes = headBytes
  const head = await readExactly(file, headBytes, path)
  if (!head.subarray(0, magic.length).equals(magic)) throw flaw(path, 'it is no part of a backup')
  if (head[magic.length] !== version) {
    throw flaw(path, `it has version ${head[magic.length]}, this build reads ${version}`)
  }
  while (reader.end === undefined) {
    const length = (await readExactly(file, lengthBytes, path)).readUInt32BE()
    if (length > chunkBytesMax) throw flaw(path, 'a chunk is too long')
    const chunk = await readExactly(file, length, path)
    bytes += lengthBytes + length
    await take(accepted(reader, chunk, path))
  }
  const { bytesRead } = await file.read(Buffer.alloc(1), 0, 1)
  if (bytesRead !== 0) throw flaw(path, 'something follows its end')
  return summaryOf(reader, bytes, path)
}

export function partName(group: number): string {
  return `shard-${String(group).padStart(5, '0')}.part`
}

function accepted(reader: RangeReader, chunk: Buffer, path: string): readonly Row[] {
  try {
    return reader.accept(chunk)
  } catch (error) {
    if (error instanceof RangeStreamError) throw flaw(path, error.message)
    throw error
  }
}

function summaryOf({ header, end }: RangeReader, bytes: number, path: string): PartSummary {
  if (header === undefined || end === undefined) throw flaw(path, 'it breaks off')
  const { group, index, term } = header
  return { group, index, term, rows: end.rows, checksum: end.checksum, bytes }
}

async function readExactly(file: FileHandle, length: number, path: string): Promise<Buffer> {
  const bytes = Buffer.alloc(length)
  let at = 0
  while (at < length) {
    const { bytesRead } = await file.read(bytes, at, length - at)
    if (bytesRead === 0) throw flaw(path, 'it breaks off')
    at += bytesRead
  }
  return bytes
}

export async function syncFolder(path: string): Promise<void> {
  await using folder = await open(path, 'r')
  await folder.sync()
}

export function flaw(path: string, what: string): BackupDamageError {
  return new BackupDamageError(`${path} is damaged: ${what}`)
}
