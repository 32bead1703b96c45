// The form in which `schedctl` hands a task's record from the archive to the cluster: a CRC-32,
// followed by the record in state format 1. The record is stored without being parsed as a request
// would be, so the checksum keeps stray or damaged bytes out of the log.

import { crc32 } from 'node:zlib'
import type { TaskRecord } from '#machine'
import { decodeTask, encodeTask } from './record-codec.ts'

const checksumBytes = 4

export function encodeTransferredTask(task: TaskRecord): Uint8Array {
  const bytes = Buffer.concat([Buffer.alloc(checksumBytes), encodeTask(task)])
  bytes.writeUInt32BE(crc32(bytes.subarray(checksumBytes)))
  return bytes
}

/** Returns undefined unless the bytes are a whole record. */
export function decodeTransferredTask(given: Uint8Array): TaskRecord | undefined {
  const bytes = Buffer.from(given)
  const record = bytes.subarray(checksumBytes)
  return record.length > 0 && bytes.readUInt32BE() === crc32(record)
    ? decodeTask(record)
    : undefined
}
