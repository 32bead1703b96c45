// Encodes the row that counts the write batches of each Raft group. Every batch of the state store
// includes this row.
//   STORAGE-22. Each batch records how many batches every Raft group has had. After a gap in
//       LevelDB's write log, the next batch thus shows which of them lost data.

import { assert } from '#base/assert'
import { asBuffer } from './key-bytes.ts'

/**
 * The number of batches for each Raft group, and under `nodePrefix` for the node's own rows.
 * Batches of an incoming snapshot count too.
 */
export type BatchCounts = ReadonlyMap<number, number>

const rowBytes = 8

export function encodeCounts(counts: BatchCounts): Uint8Array {
  const groups = [...counts.keys()].sort((a, b) => a - b)
  const bytes = Buffer.alloc(groups.length * rowBytes)
  for (const [i, group] of groups.entries()) {
    bytes.writeUInt16BE(group, i * rowBytes)
    bytes.writeUIntBE(counts.get(group) ?? 0, i * rowBytes + 2, 6)
  }
  return bytes
}

export function decodeCounts(bytes: Uint8Array): Map<number, number> {
  assert(bytes.length % rowBytes === 0, 'the counts are whole rows')
  const buffer = asBuffer(bytes)
  const counts = new Map<number, number>()
  for (let at = 0; at < buffer.length; at += rowBytes) {
    counts.set(buffer.readUInt16BE(at), buffer.readUIntBE(at + 2, 6))
  }
  return counts
}

/** Returns the counts after one more batch, which changed the Raft groups in `touched`. */
export function countsAfter(counts: BatchCounts, touched: Iterable<number>): Map<number, number> {
  const next = new Map(counts)
  for (const group of touched) next.set(group, (next.get(group) ?? 0) + 1)
  return next
}
