// Visits the entries of a row of the due index, for a reader that only counts them. Unlike
// index-scan.ts it makes no key for each and does not sort, which is most of what a page costs.

import { assert } from '#base/assert'
import { blockSize, decodePage, isPageKey } from './index-pages.ts'
import { asBuffer, headBytes, readNumber } from './key-bytes.ts'
import type { Row } from './state-store.ts'

const timeBytes = 6
const entryKeyBytes = headBytes + timeBytes + 8

/** `row` is an entry or a page. Returns the number of entries. */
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
