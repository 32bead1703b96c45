// Matches user input to one of a list of names, and suggests the closest on a typo.

import { readAs, type Reading, quoteInput, unreadable } from './reading.ts'

/** Finds the name, ignoring case, word separators and a common prefix such as `TASK_STATE_`. */
export function readChoice<Name extends string>(
  text: string,
  names: readonly Name[],
): Reading<Name> {
  const prefix = sharedPrefix(names)
  const wanted = plain(text.trim())
  const short = (name: string): string => name.slice(prefix.length)
  const found = names.find((name) => plain(name) === wanted || plain(short(name)) === wanted)
  if (found !== undefined) return readAs(found)
  const closest = findClosestName(text, names.map(short))
  const guess = closest === undefined ? '' : `; did you mean ${closest}?`
  const known = names.map(short).filter((name) => name !== 'UNSPECIFIED')
  return unreadable(`${quoteInput(text)} is not known`, `use ${known.join(', ')}${guess}`)
}

/** Returns the name for which the text may be a typo, if there is one. */
export function findClosestName(text: string, names: readonly string[]): string | undefined {
  const wanted = plain(text)
  const near = (wanted.length > guessedCharsMax ? [] : names)
    .map((name) => ({ name, edits: distance(plain(name), wanted) }))
    .sort((a, b) => a.edits - b.edits)[0]
  return near !== undefined && near.edits <= wanted.length / 3 ? near.name : undefined
}

const plain = (name: string): string => name.toLowerCase().replaceAll(/[\s_-]+/g, '')

/** Returns the prefix that all names share, up to and including its last `_`. */
export function sharedPrefix(names: readonly string[]): string {
  const [first = '', ...others] = names
  if (others.length === 0) return ''
  let length = 0
  while (length < first.length && others.every((name) => name[length] === first[length]))
    length += 1
  return first.slice(0, first.lastIndexOf('_', length - 1) + 1)
}

/** No name is this long, so longer input is not a typo. */
const guessedCharsMax = 64

/** Levenshtein distance. */
function distance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, at) => at)
  for (let i = 0; i < a.length; i += 1) {
    const next = [i + 1]
    for (let j = 0; j < b.length; j += 1) {
      const replaced = (row[j] ?? 0) + (a[i] === b[j] ? 0 : 1)
      next.push(Math.min(replaced, (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1))
    }
    row = next
  }
  return row[b.length] ?? 0
}
