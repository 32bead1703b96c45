// Encodes the parts of a frame in the write-ahead log. A part is one change to one Raft group.
//   part = kind u8, 3 zero bytes, group u32, then the fields of the kind

import { assert, unreachable } from '#base/assert'
import { raftGroupId, type RaftGroupId, logIndex, type LogIndex } from '#base/brand'
import type { Entry, HardState, SnapshotMeta } from '#raft/core'
import {
  readEntries,
  readHardState,
  readSnapshotMeta,
  writeEntryTable,
  writeHardState,
  writeSnapshotMeta,
} from './values.ts'
import { type WalFieldReader, type WalFieldWriter, DecodeError } from './wal-bytes.ts'

/** The `reason` of a `damaged` part is truncated to this length. */
export const reasonBytesMax = 1000

export type WalPart =
  /** New entries, which replace everything from their first index on. */
  | { readonly type: 'entries'; readonly group: RaftGroupId; readonly entries: readonly Entry[] }
  /** Existing entries, copied here so that an old segment can be deleted. */
  | { readonly type: 'copied'; readonly group: RaftGroupId; readonly entries: readonly Entry[] }
  | { readonly type: 'hardState'; readonly group: RaftGroupId; readonly hardState: HardState }
  /** Every entry is dropped; the log starts after this snapshot. */
  | { readonly type: 'snapshot'; readonly group: RaftGroupId; readonly snapshot: SnapshotMeta }
  /** Entries up to and including this snapshot are dropped. */
  | { readonly type: 'release'; readonly group: RaftGroupId; readonly snapshot: SnapshotMeta }
  /** The Raft group's state at the start of a segment, without the entries themselves. */
  | {
      readonly type: 'checkpoint'
      readonly group: RaftGroupId
      readonly hardState: HardState
      readonly snapshot: SnapshotMeta
      readonly lastIndex: LogIndex
    }
  /** The Raft group is deleted, as if it had never been here. */
  | { readonly type: 'erased'; readonly group: RaftGroupId }
  /** The Raft group's data was damaged. It cannot be used until it is erased. */
  | { readonly type: 'damaged'; readonly group: RaftGroupId; readonly reason: string }

const partKinds = [
  'entries',
  'copied',
  'hardState',
  'snapshot',
  'release',
  'checkpoint',
  'erased',
  'damaged',
] as const

/** Encodes a part. Entry payloads are passed to `payload`, which appends them to the frame. */
export function writePart(
  writer: WalFieldWriter,
  part: WalPart,
  payload: (bytes: Uint8Array) => void,
): void {
  assert(part.group <= 0xffff_ffff, 'group ids fit four bytes')
  writer.u32((partKinds.indexOf(part.type) + 1) * 0x100_0000)
  writer.u32(part.group)
  switch (part.type) {
    case 'entries':
    case 'copied':
      writeEntryTable(writer, part.entries)
      for (const entry of part.entries) payload(entry.payload)
      return
    case 'hardState':
      return writeHardState(writer, part.hardState)
    case 'snapshot':
    case 'release':
      return writeSnapshotMeta(writer, part.snapshot)
    case 'checkpoint':
      writeHardState(writer, part.hardState)
      writeSnapshotMeta(writer, part.snapshot)
      return writer.u64(part.lastIndex)
    case 'erased':
      return
    case 'damaged':
      return writeReason(writer, part.reason)
    default:
      unreachable(part)
  }
}

export function readPart(reader: WalFieldReader): WalPart {
  const type = partKinds[reader.u8() - 1]
  reader.zeros(3)
  const group = raftGroupId(reader.u32())
  switch (type) {
    case 'entries':
    case 'copied':
      return { type, group, entries: readEntries(reader) }
    case 'hardState':
      return { type, group, hardState: readHardState(reader) }
    case 'snapshot':
    case 'release':
      return { type, group, snapshot: readSnapshotMeta(reader) }
    case 'checkpoint': {
      const hardState = readHardState(reader)
      const snapshot = readSnapshotMeta(reader)
      return { type, group, hardState, snapshot, lastIndex: logIndex(reader.u64()) }
    }
    case 'erased':
      return { type, group }
    case 'damaged':
      return { type, group, reason: readReason(reader) }
    case undefined:
      throw new DecodeError('unknown kind of part')
    default:
      return unreachable(type)
  }
}

/** Returns the distinct Raft groups of the parts, in order of first appearance. */
export function raftGroupsOf(parts: readonly WalPart[]): readonly RaftGroupId[] {
  return [...new Set(parts.map((part) => part.group))]
}

function writeReason(writer: WalFieldWriter, reason: string): void {
  const bytes = Buffer.from(reason).subarray(0, reasonBytesMax)
  writer.u32(bytes.length)
  writer.raw(bytes)
}

function readReason(reader: WalFieldReader): string {
  const length = reader.u32()
  if (length > reasonBytesMax) throw new DecodeError(`a reason of ${length} bytes`)
  return Buffer.from(reader.raw(length)).toString()
}
