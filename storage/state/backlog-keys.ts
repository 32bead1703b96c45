// Version 0.9.0 derived an index of its backlog, which later versions read once and delete. After
// a rollback, it builds that index again unless a replica's first row names its current state.
//
//   0xffff | 'q' | group u16 | table u8 | the rest of the key

import type { RaftGroupId } from '#base/brand'
import { headBytes, type KeyRange, nodeLevel, rawKey, asBuffer } from './key-bytes.ts'

/** Returns the range of one table, or of all. */
export function backlogRange(group: RaftGroupId, only?: number): KeyRange {
  const buildKey = (table: number): Uint8Array => {
    const key = rawKey(nodeLevel, 0x71, 3)
    key.writeUInt16BE(group, headBytes)
    key[headBytes + 2] = table
    return key
  }
  return { from: buildKey(only ?? 0), until: buildKey(only === undefined ? 0xff : only + 1) }
}

/** Reads the due time from the key of a timer. */
export function readBacklogTime(key: Uint8Array): number {
  return Number(asBuffer(key).readBigUInt64BE(headBytes + 3))
}
