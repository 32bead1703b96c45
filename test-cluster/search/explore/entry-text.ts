// Assigns ids to Raft log entries, so that the model checker can compare logs as arrays of numbers.
// Two entries have the same id if their term, kind and payload are equal.

import type { Entry } from '../../../raft/core/index.ts'

const ids = new Map<string, number>()
const terms: number[] = []

export function internEntry({ term, kind, payload }: Entry): number {
  const text = `${term} ${kind} ${Buffer.from(payload).toString('latin1')}`
  const known = ids.get(text)
  if (known !== undefined) return known
  const id = terms.length
  ids.set(text, id)
  terms.push(term)
  return id
}

/** Returns the term of the entry with this id, or 0 if there is no entry. */
export function termOfEntryId(text: number | undefined): number {
  return text === undefined ? 0 : (terms[text] as number)
}
