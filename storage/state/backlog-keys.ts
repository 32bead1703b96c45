// A store that version 0.9.0 wrote may still have that version's index of its backlog. Nothing reads
// these rows, and a background job deletes them.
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
