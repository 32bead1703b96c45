// Derives the id of an imported schedule from the name of its entry.
//   IMPORT-3. An id holds no value from a URL's query, no login and no argument of a call. Any of
//       them may be a secret, and ids are shown to viewers and written to logs and metrics.
//
// Such an id is cut where the values begin, and ends in "~" and a hash that tells entries apart.

import { computeShortHash, isSecretName, toValidId } from './draft.ts'

/** Matches the start of a query, of a login in a URL, of a call's arguments, or of any value. */
const valuesStart = /\?(?=\S)|\/\/[^/\s]*@|(?<=\w)\((?!\))|=/

/** Matches `name=value` and `"name": "value"`, as URLs, JSON and Python write them. */
const pairs = /([\w-]+)["']?(?:=|(?<=["']):\s*)(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\s&,;)}]*)/g

/**
 * Returns a function that gives the entries of one file their ids. If a name comes again, its id
 * gets a number. `values` replaces the name's own values in the hash, for a source that knows what
 * they are called.
 */
export function createIdCounter(): (name: string, values?: string) => string {
  const counts = new Map<string, number>()
  return (name, values) => {
    const id = toScheduleId(name, values)
    const count = (counts.get(id) ?? 0) + 1
    counts.set(id, count)
    if (count === 1) return id
    return valuesStart.test(name) ? `${id}-${count}` : toValidId(`${name}-${count}`)
  }
}

export function toScheduleId(name: string, values?: string): string {
  const end = name.search(valuesStart)
  if (end < 0) return toValidId(name)
  const stem = name.slice(0, end)
  // Leave what is known to be secret out of the hash too. The hash then cannot confirm a guess, and
  // the id stays the same when the secret is rotated.
  const hashed = (values === undefined ? name : stem + values)
    .replace(/\/\/[^/\s]*@/, '//')
    .replaceAll(pairs, (pair, key: string) => (isSecretName(key) ? key : pair))
  // The space makes the stem invalid, so that `toValidId` appends a hash, which is then replaced.
  const valid = toValidId(`${stem} `).replace(/-+[\da-f]{10}$/, '')
  return `${valid}~${computeShortHash(hashed)}`
}
