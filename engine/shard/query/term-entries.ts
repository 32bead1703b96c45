// Reads the tasks that the secondary index lists under one term (such as a queue or a label),
// newest first.

import { keys, scanIndex } from '#storage'
import type { TaskSource } from './task-scan.ts'

/** An index's reference to a task. The record may have changed or been removed since. */
export interface IndexEntry {
  readonly number: number
  readonly key: string
}

/** A number that is larger than every task number. */
export const numberCeiling = 2 ** 52

/** Up to `limit` entries with a number below `before`, by descending number. */
export async function readEntriesBefore(
  { store, group }: TaskSource,
  term: number,
  { before, limit }: { readonly before: number; readonly limit: number },
): Promise<IndexEntry[]> {
  const { from } = keys.indexTermRange(group, term)
  const until = keys.indexEntryKey(group, term, before)
  const entries: IndexEntry[] = []
  for await (const rows of scanIndex(store, { from, until, reverse: true, limitRows: limit })) {
    for (const { key, value } of rows) {
      const number = keys.tryParseIndexEntry(key)?.number
      if (number !== undefined) entries.push({ number, key: keys.decodeLeaseValue(value) })
    }
  }
  return entries
}
