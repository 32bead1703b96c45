// Maintains the secondary index of tasks during a flush. It has one entry for each task and term,
// where a term is a searchable value such as a queue, state or label (index-terms.ts).
//   INDEX-1. A task's index entries are a pure function of its stored record.
//   INDEX-2. Entries and record are written in one batch: a crash leaves both or neither.

import { isBlocked, namespaceOf, type RecordChange } from '#machine'
import type { IndexWriter } from '#storage'
import type { StateFormat } from './codec/record-codec.ts'
import { creationIndexFormat } from './creation-index.ts'
import { indexTermOf, computeStateTerms, computeIndexTerms } from './index-terms.ts'

type TaskChange = Extract<RecordChange, { type: 'task' }>

export function indexChange(index: IndexWriter, change: TaskChange, format: StateFormat): void {
  const { key, stored, record } = change
  const isSame = stored !== undefined && record !== undefined && stored.number === record.number
  // Most changes affect only times and counts, and leave the terms as they are.
  const isSameState =
    isSame && stored.state === record.state && isBlocked(stored) === isBlocked(record)
  if (isSameState && stored.definition === record.definition) return
  const isSameDefinition = isSame && stored.definition === record.definition
  const termsNow = isSameDefinition ? computeStateTerms : computeIndexTerms
  const namespace = namespaceOf(key)
  const had = stored === undefined ? [] : termsNow(namespace, stored)
  const has = record === undefined ? [] : termsNow(namespace, record)
  if (!isSame && format >= creationIndexFormat) {
    const created = indexTermOf.created(namespace)
    // The backfill may not have reached the stored task; removing a missing entry does no harm.
    if (stored !== undefined) had.push(created)
    if (record !== undefined) has.push(created)
  }
  for (const term of had) {
    const stays = isSame && has.includes(term)
    if (!stays) index.remove(term, stored?.number ?? 0)
  }
  for (const term of has) {
    const existed = isSame && had.includes(term)
    if (!existed) index.add(term, record?.number ?? 0, key)
  }
}
