// Version 0.9.0 derived an index of its backlog, which later versions only delete. After a
// rollback, it builds that index again unless a replica's first row names its current state.
//
//   0xffff | 'q' | group u16 | table u8 | the rest of the key

import type { RaftGroupId } from '#base/brand'
import { headBytes, type KeyRange, nodeLevel, rawKey } from './key-bytes.ts'

export function backlogRange(group: RaftGroupId): KeyRange {
  const buildKey = (table: number): Uint8Array => {
    const key = rawKey(nodeLevel, 0x71, 3)
    key.writeUInt16BE(group, headBytes)
    key[headBytes + 2] = table
    return key
  }
  return { from: buildKey(0), until: buildKey(0xff) }
}
