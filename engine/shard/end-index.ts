// The end index lists the ended tasks of a namespace by the hour of their end. It is a part of the
// secondary index, with one term for each hour. An entry's value begins with the second within
// that hour, so a search for a shorter period skips the other entries without reading their tasks.
//   INDEX-5. In state format 4 every stored task that has ended has its entry exactly once, except
//       for those whose keys the meta row's `backfill` has not reached.
//
// The timers that remove ended tasks cannot replace this index. Each task may have its own
// retention, and lists and reruns need the order of creation, which entries have within a term.

import type { TaskRecord } from '#machine'
import { type IndexWriter, keys } from '#storage'
import { indexTermOf } from './index-terms.ts'

/** From this state format on, flushes maintain the index. */
export const endIndexFormat = 4

export const hourMs = 3_600_000
/** Each namespace has this many consecutive terms, which last until the year 3883. */
const hourCount = 2 ** 24
const headBytes = 2
/** The beginning of an entry's value, for each second of an hour that has been needed so far. */
const heads = new Map<number, Uint8Array>()

/** Returns the term of the tasks that ended in the same hour as `timeMs`. */
export function computeEndTerm(namespace: string, timeMs: number): number {
  const first = Math.floor(indexTermOf.ended(namespace) / hourCount) * hourCount
  return first + Math.max(0, Math.min(Math.floor(timeMs / hourMs), hourCount - 1))
}

export function toHourStartMs(term: number): number {
  return (term % hourCount) * hourMs
}

/** Adds the entry of a task, if it has ended. */
export function addEndEntry(index: IndexWriter, namespace: string, task: TaskRecord): void {
  if (task.endedAtMs === 0) return
  const second = Math.floor((task.endedAtMs % hourMs) / 1000)
  let head = heads.get(second)
  if (head === undefined) heads.set(second, (head = Uint8Array.of(second >> 8, second & 0xff)))
  index.add(computeEndTerm(namespace, task.endedAtMs), task.number, task.key, head)
}

/** Reads from an entry's value in which second of its hour the task ended. */
export function readEndSecond(value: Uint8Array): number {
  return (value[0] ?? 0) * 256 + (value[1] ?? 0)
}

export function readEndedKey(value: Uint8Array): string {
  return keys.decodeLeaseValue(value.subarray(headBytes))
}

/**
 * Reads the task's key from an entry of any term of the secondary index. The first byte of a second
 * is a control character, with which no namespace begins.
 */
export function readIndexedKey(value: Uint8Array): string {
  return readEndSecond(value) * 1000 < hourMs ? readEndedKey(value) : keys.decodeLeaseValue(value)
}
