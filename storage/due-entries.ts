// Visits the entries in a row of the due index (the timers on disk, ordered by time), for readers
// that only count them. A row is either one entry or a page of several. Unlike index-scan.ts, this
// neither builds a key for each entry nor sorts them, which is most of the cost of reading a page.

import { assert } from '#base/assert'
import { blockSize, decodePage, isPageKey } from './index-pages.ts'
import { asBuffer, headBytes, readNumber } from './key-bytes.ts'
import type { Row } from './state-store.ts'

const timeBytes = 6
const entryKeyBytes = headBytes + timeBytes + 8

/** Calls `visit` for each entry in `row`, and returns the number of entries. */
export function visitDueEntries(
  row: Row,
  visit: (dueMs: number, number: number, value: Uint8Array) => void,
): number {
  const key = asBuffer(row.key)
  const dueMs = key.readUIntBE(headBytes, timeBytes)
  const number = readNumber(key, headBytes + timeBytes)
  assert(number !== undefined, 'a row of the due index has a due key')
  if (!isPageKey(key, entryKeyBytes)) {
    visit(dueMs, number, row.value)
    return 1
  }
  let count = 0
  decodePage(row.value).forEach((value, place) => {
    if (value === undefined) return
    visit(dueMs, number - (blockSize - 1) + place, value)
    count += 1
  })
  return count
}
