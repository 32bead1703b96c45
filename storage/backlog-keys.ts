// The keys of the backlog index (engine/shard/backlog/). Each replica derives its own, so they lie
// among the node's rows, where snapshots, backups and older builds do not look.
//
//   0xffff | 'q' | group u16 | table u8 | any number of u64, or a text

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import {
  asBuffer,
  headBytes,
  type KeyRange,
  nodeLevel,
  rawKey,
  readNumber,
  writeNumber,
} from './key-bytes.ts'

const kind = 0x71
const fieldsAt = headBytes + 3

export function backlogKey(group: RaftGroupId, table: number, ...fields: number[]): Uint8Array {
  const key = rawKey(nodeLevel, kind, 3 + 8 * fields.length)
  key.writeUInt16BE(group, headBytes)
  key[headBytes + 2] = table
  fields.forEach((field, at) => writeNumber(key, fieldsAt + 8 * at, field))
  return key
}

export function parseBacklogKey(key: Uint8Array): number[] {
  const fields: number[] = []
  for (let at = fieldsAt; at < key.length; at += 8) {
    fields.push(defined(readNumber(asBuffer(key), at), 'a field of a backlog key'))
  }
  return fields
}

export function backlogRange(group: RaftGroupId): KeyRange {
  return { from: backlogKey(group, 0), until: backlogKey(group, 0xff) }
}
