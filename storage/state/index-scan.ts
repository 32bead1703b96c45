// Scans an index as if every entry were a row of its own. On disk, the entries of a block of 32
// consecutive task numbers may share one row, called a page (index-pages.ts).
//   PAGE-3. A scan returns the same entries in the same order, whichever of them are in pages.

import { compareBytes } from '#base/order'
import { blockSize, decodePage, toEntryKey, isPageKey, toPageKey } from './index-pages.ts'
import { getEntryKeyLength } from './keys.ts'
import type { ReadView, Row, ScanRange } from './state-store.ts'

/** The size limit of one read. It is about a thousand entries, whether in rows or in pages. */
const bytesPerRead = 40 << 10
/** A generous guess that sizes a short scan's reads. If it is too low, the scan reads again. */
const bytesPerEntry = 64

type ValueFilter = (value: Uint8Array) => boolean

/**
 * Yields the entries in `range` in batches. `range.limitRows` counts entries, not stored rows.
 * Entries that `isWanted` rejects are not counted, and cost far less than those that are returned.
 */
export async function* scanIndex(
  source: Pick<ReadView, 'scan'>,
  range: ScanRange,
  isWanted?: ValueFilter,
): AsyncGenerator<readonly Row[]> {
  const { from, limitRows = Number.POSITIVE_INFINITY, reverse = false } = range
  if (compareBytes(from, range.until) >= 0) return
  const keyBytes = getEntryKeyLength(from)
  const direction = reverse ? -1 : 1
  // Allow for one block at each end whose rows are read but not returned.
  const rowsMax = isWanted === undefined ? limitRows + 2 * blockSize : Number.POSITIVE_INFINITY
  const stored: ScanRange = {
    from,
    until: extendPastBlock(range.until, keyBytes),
    reverse,
    priority: range.priority,
    bytesPerRead: Math.min(bytesPerRead, rowsMax * bytesPerEntry),
    ...(Number.isFinite(rowsMax) && { limitRows: rowsMax }),
  }
  // Unless the end was moved past a block, the store returns no row beyond the range.
  const isExact = stored.until === range.until
  let left = limitRows
  let entries: Row[] = []
  for await (const rows of source.scan(stored)) {
    let hasPages = entries.length > 0
    for (const row of rows) {
      // There are enough entries even without the last block, which may be incomplete.
      if (entries.length >= left + blockSize) break
      if (isPageKey(row.key, keyBytes)) {
        addEntries(entries, row, range, isWanted)
        hasPages = true
      } else if (isWanted?.(row.value) === false) continue
      else if (isExact || compareBytes(row.key, range.until) < 0) entries.push(row)
    }
    if (hasPages) entries.sort((a, b) => direction * compareBytes(a.key, b.key))
    // Hold back the last block: the next read may bring entries that sort between its entries.
    const whole = entries.splice(0, findLastBlockStart(entries))
    if (whole.length >= left) {
      entries = whole
      break
    }
    left -= whole.length
    if (whole.length > 0) yield whole
  }
  if (entries.length > 0 && left > 0) yield entries.slice(0, left)
}

/** Moves the end of a range that is inside a block past that block's page, which sorts last. */
function extendPastBlock(until: Uint8Array, keyBytes: number): Uint8Array {
  if (until.length < keyBytes) return until
  return Buffer.concat([toPageKey(until.subarray(0, keyBytes)), Buffer.of(0)])
}

function addEntries(
  entries: Row[],
  page: Row,
  { from, until }: ScanRange,
  isWanted?: ValueFilter,
): void {
  const isInside = (key: Uint8Array): boolean =>
    compareBytes(key, from) >= 0 && compareBytes(key, until) < 0
  const isWhole = isInside(toEntryKey(page.key, 0)) && isInside(page.key)
  for (const [place, value] of decodePage(page.value).entries()) {
    if (value === undefined || isWanted?.(value) === false) continue
    const key = toEntryKey(page.key, place)
    if (isWhole || isInside(key)) entries.push({ key, value })
  }
}

/** The position of the first entry that shares its block with the last. */
function findLastBlockStart(entries: readonly Row[]): number {
  const last = entries.at(-1)
  if (last === undefined) return 0
  const pageKey = toPageKey(last.key)
  return entries.findLastIndex(({ key }) => compareBytes(toPageKey(key), pageKey) !== 0) + 1
}
