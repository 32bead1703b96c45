// Parses repeatable `name=value` options: labels, metadata and headers.
// An `update` keeps the names that it does not mention. `--label team-` removes a label, as in
// kubectl, and `--header "x-key:"` removes a header, as in curl.

import { UsageError } from '../process/failure.ts'

interface Pair {
  readonly name: string
  /** The value is undefined if the name is to be removed. */
  readonly value: string | undefined
}

type Texts = readonly string[] | undefined

function parsePair(text: string, option: string): Pair {
  if (option === '--header') return parseHeader(text)
  const equals = text.indexOf('=')
  if (equals > 0) return { name: text.slice(0, equals), value: text.slice(equals + 1) }
  if (equals < 0 && /^.+-$/.test(text)) return { name: text.slice(0, -1), value: undefined }
  throw new UsageError(
    `${option}: "${text}" is not name=value`,
    'it has no "=" after a name',
    `write for example ${option} team=billing`,
  )
}

/**
 * Parses a header written as `x-source=cli`, or as in curl: `Authorization: Basic dXNlcjpwdw==`.
 */
function parseHeader(text: string): Pair {
  const [, name = '', sign, rest = ''] = /^([^:=\s]+)([:=])(.*)$/s.exec(text) ?? []
  if (sign === '=') return { name, value: rest }
  if (sign === ':') return { name, value: rest.trim() === '' ? undefined : rest.trim() }
  throw new UsageError(
    `--header: "${text}" is not "Name: value"`,
    'it has no ":" or "=" after a name',
    'write for example --header "x-source: cli", or --header x-source=cli',
  )
}

/** Parses pairs for a command that creates or adds something, and so refuses removals. */
export function parsePairs(texts: Texts, option: string): Record<string, string> | undefined {
  for (const text of texts ?? []) {
    const { name, value } = parsePair(text, option)
    if (value !== undefined) continue
    throw new UsageError(
      `${option}: "${text}" has no value`,
      `it would remove ${name}, which only an update can do`,
      `write for example ${option} ${name}=value`,
    )
  }
  return parseUpdatedPairs(texts, option)
}

/** The pairs that an update sets; {@link listPairNames} includes the removals too. */
export function parseUpdatedPairs(
  texts: Texts,
  option: string,
): Record<string, string> | undefined {
  const pairs = texts?.map((text) => parsePair(text, option))
  assertOnce(pairs ?? [], option)
  const set = pairs?.flatMap(({ name, value }) =>
    value === undefined ? [] : [[name, value] as const],
  )
  return set && Object.fromEntries(set)
}

/** Two values for one name are ambiguous. Header names are case-insensitive. */
function assertOnce(pairs: readonly Pair[], option: string): void {
  const named = new Map<string, string | undefined>()
  for (const { name, value } of pairs) {
    const key = option === '--header' ? name.toLowerCase() : name
    const before = named.get(key)
    if (named.has(key) && before !== value) {
      const both = [before, value].map((one) => (one === undefined ? 'none' : JSON.stringify(one)))
      const why = `its value would be either ${both.join(' or ')}`
      throw new UsageError(`${option}: ${name} is given twice`, why, 'give it once')
    }
    named.set(key, value)
  }
}

/** Every name that is set or removed, for the update mask. */
export const listPairNames = (texts: Texts, option: string): string[] => [
  ...new Set((texts ?? []).map((text) => parsePair(text, option).name)),
]
