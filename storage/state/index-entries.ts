// Visits the entries in a row of an index, for readers that only count them. A row is either one
// entry or a page of several. Unlike index-scan.ts, this neither builds a key for each entry nor
// sorts them, which is most of the cost of reading a page.

import { assert } from '#base/assert'
import { blockSize, decodePage, isPageKey, readPlaceMask } from './index-pages.ts'
import { asBuffer, headBytes, readNumber } from './key-bytes.ts'
import type { Row } from './state-store.ts'

const timeBytes = 6
const numberBytes = 8
const dueKeyBytes = headBytes + timeBytes + numberBytes
const termKeyBytes = headBytes + 2 * numberBytes

/** Calls `visit` for each timer in a row of the due index, and returns their number. */
export function visitDueEntries(
  row: Row,
  visit: (dueMs: number, number: number, value: Uint8Array) => void,
): number {
  const key = asBuffer(row.key)
  const dueMs = key.readUIntBE(headBytes, timeBytes)
  const number = readNumber(key, headBytes + timeBytes)
  assert(number !== undefined, 'a row of the due index has a due key')
  if (!isPageKey(key, dueKeyBytes)) {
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

/** Calls `visit` with the number of each task in a row of the index by search term. */
export function visitTermEntries(row: Row, visit: (number: number) => void): void {
  const key = asBuffer(row.key)
  const number = readNumber(key, termKeyBytes - numberBytes)
  assert(number !== undefined, 'a row of the index ends in a task number')
  if (!isPageKey(key, termKeyBytes)) return visit(number)
  const places = readPlaceMask(row.value)
  for (let place = 0; place < blockSize; place += 1) {
    if ((places & (1 << place)) !== 0) visit(number - (blockSize - 1) + place)
  }
}
