// A file of checksummed records, for data that may be lost. Appends are not synced, and reading
// ends at the first record that is torn or damaged, so it yields a prefix of what was written.
//
//   record = length u32 | CRC-32 of the content u32 | content

import { readFileSync } from 'node:fs'
import { appendFile, rename, rm, writeFile } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { getErrorCode } from './files.ts'

const headBytes = 8

/**
 * Only one write may run at a time. After opening, and after a failed write, the file may end in a
 * torn record, so the next write must be `replace`.
 */
export interface RecordFile {
  read(): Uint8Array[]
  append(records: Iterable<Uint8Array>): Promise<void>
  /** Replaces the file atomically. It consumes `records` lazily, as it writes them. */
  replace(records: Iterable<Uint8Array>): Promise<void>
}

export function recordFile(path: string): RecordFile {
  const temporary = `${path}.tmp`
  return {
    read: () => parseRecords(readFileOrEmpty(path)),
    append: (records) => appendFile(path, Buffer.concat([...frameRecords(records)])),
    async replace(records) {
      try {
        await writeFile(temporary, frameRecords(records), { mode: 0o600, flush: true })
        await rename(temporary, path)
      } finally {
        // On a full disk, half a file would take the room that the log needs.
        await rm(temporary, { force: true })
      }
    },
  }
}

function* frameRecords(records: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const record of records) {
    const head = Buffer.alloc(headBytes)
    head.writeUInt32BE(record.length, 0)
    head.writeUInt32BE(crc32(record), 4)
    yield Buffer.concat([head, record])
  }
}

function readFileOrEmpty(path: string): Buffer {
  try {
    return readFileSync(path)
  } catch (error) {
    if (getErrorCode(error) === 'ENOENT') return Buffer.alloc(0)
    throw error
  }
}

function parseRecords(bytes: Buffer): Uint8Array[] {
  const records: Uint8Array[] = []
  for (let at = 0; at + headBytes < bytes.length;) {
    const end = at + headBytes + bytes.readUInt32BE(at)
    const record = bytes.subarray(at + headBytes, end)
    // Zeros, as a power loss leaves them, would pass as an empty record.
    if (end > bytes.length || record.length === 0) break
    if (crc32(record) !== bytes.readUInt32BE(at + 4)) break
    records.push(record)
    at = end
  }
  return records
}
