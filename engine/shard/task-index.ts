// Maintains the secondary index of tasks during a flush. It has one entry for each task and term,
// where a term is a searchable value such as a queue, state or label (index-terms.ts).
//   INDEX-1. A task's index entries are a pure function of its stored record.
//   INDEX-2. Entries and record are written in one batch: a crash leaves both or neither.

import { isBlocked, namespaceOf, type RecordChange } from '#machine'
import type { IndexWriter } from '#storage'
import type { StateFormat, StoredMeta } from './codec/record-codec.ts'
import { creationIndexFormat } from './creation-index.ts'
import { addEndEntry, computeEndTerm, endIndexFormat } from './end-index.ts'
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
  for (let at = 0; at < had.length; at += 1) {
    const term = had[at] as number
    const stays = isSame && has.includes(term)
    if (!stays) index.remove(term, stored?.number ?? 0)
  }
  for (let at = 0; at < has.length; at += 1) {
    const term = has[at] as number
    const existed = isSame && had.includes(term)
    if (!existed) index.add(term, record?.number ?? 0, key)
  }
}

/** Maintains the task's entry in the end index, unless the backfill will add it later (INDEX-5). */
export function indexEnd(
  index: IndexWriter,
  { key, stored, record }: TaskChange,
  { format, backfill }: StoredMeta,
): void {
  if ((format ?? 1) < endIndexFormat || (backfill !== undefined && key > backfill.afterKey)) return
  const wasMs = stored?.endedAtMs ?? 0
  const isSameEnd = wasMs === (record?.endedAtMs ?? 0)
  if (isSameEnd && (wasMs === 0 || stored?.number === record?.number)) return
  const namespace = namespaceOf(key)
  if (stored !== undefined && wasMs !== 0) {
    index.remove(computeEndTerm(namespace, wasMs), stored.number)
  }
  if (record !== undefined) addEndEntry(index, namespace, record)
}
