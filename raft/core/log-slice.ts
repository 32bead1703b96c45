// Validation of the entries in an AppendEntries message. log.ts relies on four properties:
//   1. Indexes follow `prevIndex` without a gap (RAFT-10).
//   2. Terms never decrease, starting from `prevTerm`.
//   3. No entry has a later term than the leader that sends it.
//   4. All numbers are safe integers. The decoder checks too, but a gap here would be permanent.

import type { Entry } from './types.ts'

export interface LogSlice {
  readonly prevIndex: number
  readonly prevTerm: number
  readonly entries: readonly Entry[]
}

export function isValidSlice(slice: LogSlice, leaderTerm: number): boolean {
  if (!Number.isSafeInteger(slice.prevIndex) || slice.prevIndex < 0) return false
  if (!Number.isSafeInteger(slice.prevTerm) || slice.prevTerm > leaderTerm) return false
  let index = slice.prevIndex
  let term = slice.prevTerm
  for (const entry of slice.entries) {
    if (entry.index !== index + 1) return false
    if (entry.term < term) return false
    index = entry.index
    term = entry.term
  }
  return Number.isSafeInteger(index) && term <= leaderTerm
}

/** The allowance for index, term and framing that every byte limit adds to an entry's payload. */
export const entryOverheadBytes = 24

export function entryBytes(entry: Entry): number {
  return entry.payload.byteLength + entryOverheadBytes
}
