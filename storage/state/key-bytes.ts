// Order-preserving encoding of key fields, and key ranges. keys.ts has the layout.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { Scratch } from '#base/scratch'

/**
 * A key begins with its Raft group's id. This bit is set in that id for the rows of a snapshot that
 * has been received but not yet installed (staged rows).
 */
export const stagingBit = 0x8000
export const nodeLevel = 0xffff
/**
 * The highest Raft group id. With the staging bit, 0x7fff would be the prefix of the node's rows.
 */
export const raftGroupMax = 0x7ffe
export const keyBytesMax = 2048
export const dueMsMax = 2 ** 48 - 1
export const headBytes = 3

/** Rows in `[from, until)`. */
export interface KeyRange {
  readonly from: Uint8Array
  readonly until: Uint8Array
}

export interface TextPage {
  readonly prefix?: string
  /** Start at this whole key, included. */
  readonly from?: string
  /** Start after this whole key. */
  readonly after?: string
}

export function checkedRaftGroup(group: RaftGroupId): number {
  assert(Number.isSafeInteger(group), 'a group is an integer', () => group)
  assert(group >= 0 && group <= raftGroupMax, 'the group fits its key field', () => group)
  return group
}

export function allocateKey(group: RaftGroupId, kind: number, fieldBytes: number): Buffer {
  return rawKey(checkedRaftGroup(group), kind, fieldBytes)
}

/**
 * Allocates a key and writes its head. The rest is uninitialized: the caller must fill all of it.
 */
export function rawKey(prefix: number, kind: number, fieldBytes: number): Buffer {
  const key = Buffer.allocUnsafe(headBytes + fieldBytes)
  key.writeUInt16BE(prefix, 0)
  key[2] = kind
  return key
}

export function textKey(prefix: number, kind: number, text: string): Buffer {
  const key = encodeTextAfterGap(headBytes, text)
  key.writeUInt16BE(prefix, 0)
  key[2] = kind
  return key
}

const scratch = new Scratch()

/** Builds the same key as `textKey` in a shared buffer, which is valid until the next call. */
export function lendTextKey(prefix: number, kind: number, text: string): Buffer {
  if (text.length > keyBytesMax - headBytes) return textKey(prefix, kind, text)
  const key = scratch.lend(headBytes + text.length)
  if (!tryWriteAscii(key, text, headBytes)) return textKey(prefix, kind, text)
  key.writeUInt16BE(prefix, 0)
  key[2] = kind
  return key
}

/**
 * Writes `text` if it is ASCII, and returns whether it was. Most keys are short and ASCII, and this
 * loop costs less than one native call.
 */
function tryWriteAscii(bytes: Uint8Array, text: string, from: number): boolean {
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at)
    if (code > 0x7f) return false
    bytes[from + at] = code
  }
  return true
}

/** Returns a buffer with `gapBytes` bytes for the caller to fill, followed by `text` as UTF-8. */
export function encodeTextAfterGap(gapBytes: number, text: string): Buffer {
  if (text.length <= keyBytesMax - headBytes) {
    const ascii = Buffer.allocUnsafe(gapBytes + text.length)
    if (tryWriteAscii(ascii, text, gapBytes)) return ascii
  }
  const bytes = Buffer.allocUnsafe(gapBytes + textBytes(text))
  bytes.write(text, gapBytes)
  return bytes
}

function textBytes(text: string): number {
  // A lone surrogate has no UTF-8 form: it would be stored as U+FFFD and merge two keys into one.
  assert(text.isWellFormed(), 'a key is well-formed text')
  const bytes = Buffer.byteLength(text)
  assert(bytes <= keyBytesMax - headBytes, 'a key stays within keyBytesMax', () => bytes)
  return bytes
}

export function readText(key: Buffer): string | undefined {
  const text = key.toString('utf8', headBytes)
  // Invalid UTF-8 decodes to U+FFFD, which encodes to other bytes.
  return Buffer.from(text).equals(key.subarray(headBytes)) ? text : undefined
}

export function writeDueMs(key: Buffer, dueMs: number): void {
  assert(Number.isSafeInteger(dueMs), 'a due time is an integer', () => dueMs)
  assert(dueMs >= 0 && dueMs <= dueMsMax, 'a due time fits 48 bits', () => dueMs)
  key.writeUIntBE(dueMs, headBytes, 6)
}

export function writeNumber(key: Buffer, at: number, number: number): void {
  assert(Number.isSafeInteger(number), 'a number in a key is a safe integer', () => number)
  assert(number >= 0, 'a number in a key is not negative', () => number)
  key.writeUInt32BE(Math.floor(number / 2 ** 32), at)
  key.writeUInt32BE(number % 2 ** 32, at + 4)
}

export function readNumber(key: Buffer, at: number): number | undefined {
  const number = key.readUInt32BE(at) * 2 ** 32 + key.readUInt32BE(at + 4)
  return Number.isSafeInteger(number) ? number : undefined
}

export function withGroup(prefix: number, row: Uint8Array): Uint8Array {
  const key = Buffer.allocUnsafe(2 + row.length)
  key.writeUInt16BE(prefix, 0)
  key.set(row, 2)
  return key
}

export function raftGroupPrefix(prefix: number): Uint8Array {
  const key = Buffer.alloc(2)
  key.writeUInt16BE(prefix, 0)
  return key
}

export function rangeOfPrefix(prefix: number): KeyRange {
  return { from: raftGroupPrefix(prefix), until: raftGroupPrefix(prefix + 1) }
}

export function rangeOfKind(group: RaftGroupId, kind: number): KeyRange {
  return { from: allocateKey(group, kind, 0), until: allocateKey(group, kind + 1, 0) }
}

export function textRange(group: RaftGroupId, kind: number, page: TextPage): KeyRange {
  const prefix = page.prefix ?? ''
  const start = page.after ?? page.from ?? prefix
  assert(start.startsWith(prefix), 'a page starts within its prefix')
  const first = textKey(checkedRaftGroup(group), kind, start)
  const from = page.after === undefined ? first : Buffer.concat([first, Buffer.of(0)])
  const until = textKey(checkedRaftGroup(group), kind, prefix)
  // UTF-8 has no byte 0xff and no kind is 0xff, so the last byte can always be raised.
  until[until.length - 1] = (until.at(-1) as number) + 1
  return { from, until }
}

export function isByte(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= 255
}

export function asBuffer(bytes: Uint8Array): Buffer {
  if (bytes instanceof Buffer) return bytes
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
