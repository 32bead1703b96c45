// The format of index pages. A page stores neighbouring entries of an index, which have the same
// due time or search term, as one row. A row of LevelDB costs 2.5 µs whatever it holds, and in a
// burst most rows are index entries.
//   PAGE-1. An entry is stored once: as a row of its own, or in the page of its block.
//   PAGE-2. A page holds at least one entry, and no entry that has been removed from the index.
//
// An entry's key ends in a task number. A block is 32 consecutive numbers under one prefix, and an
// entry's place is its position in the block. `places` has a bit for each entry that is present:
//
//   key  = key of the block's last entry, 00         so a page sorts behind the rows of its block
//   page = places u32, then for each set bit, lowest first: length u16, value

import { assert } from '#base/assert'
import { bytesPerCharMax, Scratch, writeText } from '#base/scratch'
import { asBuffer } from './key-bytes.ts'

/** Blocks are small, because removing one entry rewrites its whole page. */
export const blockSize = 32
const placeMask = blockSize - 1
const placesBytes = 4
const lengthBytes = 2
const valueBytesMax = 0xffff

/** The values of a block by their place in it. */
export type Page = (Uint8Array | undefined)[]

const noEntries = Array.from({ length: blockSize }, () => undefined)

/** The key of the page that can hold this entry. */
export function toPageKey(entryKey: Uint8Array): Uint8Array {
  const key = Buffer.allocUnsafe(entryKey.length + 1) // every byte is written below
  key.set(entryKey)
  key[entryKey.length - 1] = (entryKey.at(-1) as number) | placeMask
  key[entryKey.length] = 0
  return key
}

export function toEntryKey(pageKey: Uint8Array, place: number): Uint8Array {
  const key = Buffer.allocUnsafe(pageKey.length - 1) // every byte is written below
  for (let at = 0; at < key.length; at += 1) key[at] = pageKey[at] as number
  key[key.length - 1] = ((key.at(-1) as number) & ~placeMask) | place
  return key
}

export function isPageKey(key: Uint8Array, entryKeyBytes: number): boolean {
  if (key.length !== entryKeyBytes + 1 || key[entryKeyBytes] !== 0) return false
  return ((key[entryKeyBytes - 1] as number) & placeMask) === placeMask
}

/** The empty page, which represents a block that has no stored page. */
export const noPage: Uint8Array = Buffer.alloc(placesBytes)

/** Returns the page's bit mask, with one bit set for each place that has an entry. */
export function readPlaceMask(stored: Uint8Array): number {
  return asBuffer(stored).readInt32BE(0)
}

/**
 * An entry to add. Its value is `head` followed by the task's key. The two are kept apart so that
 * they can be encoded directly into the row or page.
 */
export interface NewEntry {
  readonly place: number
  readonly head: Uint8Array
  readonly key: string
}

const scratch = new Scratch()

/**
 * Encodes the value of an entry that gets its own row. The result is valid until the next call of
 * this function or of `editPage`.
 */
export function encodeRowValue(entry: NewEntry): Uint8Array {
  scratch.reserve(maxValueBytes(entry))
  return scratch.lend(writeValue(scratch.bytes, entry, 0))
}

/**
 * Returns the page without the places in the mask `removed` and with the entries of `added`, or
 * undefined if no entry is left. The result is valid until the next call. Entries that stay are
 * copied in runs, which keeps the removal of a single entry cheap.
 */
export function editPage(
  page: Uint8Array,
  removed: number,
  added: readonly NewEntry[],
): Uint8Array | undefined {
  const stored = asBuffer(page)
  const had = readPlaceMask(stored)
  let places = had & ~removed
  if (places === 0 && added.length === 0) return undefined
  const byPlace: (NewEntry | undefined)[] = noEntries.slice()
  for (const entry of added) byPlace[entry.place] = entry
  scratch.reserve(added.reduce((sum, one) => sum + lengthBytes + maxValueBytes(one), stored.length))
  const { bytes } = scratch
  // `[runFrom, readAt)` is the run of stored bytes that is kept and has not been copied yet.
  let [runFrom, readAt, writeAt] = [placesBytes, placesBytes, placesBytes]
  for (let place = 0; place < blockSize; place += 1) {
    const bit = 1 << place
    const entry = byPlace[place]
    const stays = (places & bit) !== 0 && entry === undefined
    const endAt = (had & bit) === 0 ? readAt : readAt + lengthBytes + stored.readUInt16BE(readAt)
    if (!stays && (endAt > readAt || entry !== undefined)) {
      if (readAt > runFrom) writeAt += stored.copy(bytes, writeAt, runFrom, readAt)
      runFrom = endAt
    }
    readAt = endAt
    if (entry === undefined) continue
    const length = writeValue(bytes, entry, writeAt + lengthBytes)
    assert(length <= valueBytesMax, 'the length of an index value fits 16 bits')
    places |= bit
    writeAt = bytes.writeUInt16BE(length, writeAt) + length
  }
  assert(readAt === stored.length, 'a page ends with its last entry')
  writeAt += stored.copy(bytes, writeAt, runFrom, readAt)
  bytes.writeInt32BE(places)
  return scratch.lend(writeAt)
}

function maxValueBytes({ head, key }: NewEntry): number {
  return head.length + key.length * bytesPerCharMax
}

/** Writes an entry's value at `from`, and returns its length. */
function writeValue(bytes: Buffer, { head, key }: NewEntry, from: number): number {
  for (let at = 0; at < head.length; at += 1) bytes[from + at] = head[at] as number
  return head.length + writeText(bytes, key, from + head.length)
}

/** Decodes a page. The returned values share memory with `stored`. */
export function decodePage(stored: Uint8Array): Page {
  const bytes = asBuffer(stored)
  const places = readPlaceMask(bytes)
  assert(places !== 0, 'PAGE-2: a stored page holds an entry')
  const page: Page = noEntries.slice()
  let at = placesBytes
  for (let place = 0; place < blockSize; place += 1) {
    if ((places & (1 << place)) === 0) continue
    const from = at + lengthBytes
    at = from + bytes.readUInt16BE(at)
    page[place] = bytes.subarray(from, at)
  }
  assert(at === bytes.length, 'a page ends with its last entry')
  return page
}

/** Yields a page for each class of the entries. Each is valid until the next one is taken. */
export function* dividePage<Class>(
  stored: Uint8Array,
  classify: (value: Uint8Array) => Class,
): Generator<[Class, Uint8Array]> {
  const masks = new Map<Class, number>()
  decodePage(stored).forEach((value, place) => {
    if (value === undefined) return
    const found = classify(value)
    masks.set(found, (masks.get(found) ?? 0) | (1 << place))
  })
  for (const [found, mask] of masks) yield [found, editPage(stored, ~mask, []) as Uint8Array]
}
