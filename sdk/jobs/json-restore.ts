// Restores the Dates and bigints in a parsed JSON value. A Date travels as text, and a small bigint
// is read as a number. Standard Schema has no way to ask where a schema expects either, so the
// places are inferred from the issues that the schema reports for the value as it was parsed.

import { parseExactJson, parseLargeIntegers } from '../../proto/read/exact-json.ts'
import { type Holder, isHolder } from '../base/json-loss.ts'
import type { Issue, StandardSchema, Validation } from './standard-schema.ts'

export const depthMax = 100

export const keysOf = ({ path = [] }: Issue): PropertyKey[] =>
  path.map((step) => (typeof step === 'object' ? step.key : step))

/** Holds the value, so that it can be replaced like any of its fields. */
interface Root {
  readonly value: unknown
  /** Returns a copy in which every large integer is a bigint. */
  readonly readExact: () => { readonly value: unknown }
}

function parseRoot(json: string): Root {
  let exact: { readonly value: unknown } | undefined
  const readExact = () => (exact ??= { value: parseLargeIntegers(json, BigInt) })
  return { value: parseExactJson(json), readExact }
}

/** A place in the value that may be meant as a Date or as a bigint. */
interface Candidate {
  readonly holder: Holder
  readonly key: PropertyKey
  readonly parsed: string | number
  readonly restored: Date | bigint
  /** The field's path without list positions, which the same field of all list items shares. */
  readonly column: string
}

/**
 * Validates `json` again with Dates and bigints in place of what the schema rejected. `issues` are
 * those of the unchanged value. If no choice fits, the result has the issues that remain when all
 * candidates are restored.
 */
export async function validateRestored(
  json: string,
  schema: StandardSchema,
  issues: readonly Issue[],
): Promise<Validation<unknown>> {
  const root = parseRoot(json)
  let result: Validation<unknown> = { issues }
  // Repeat, because a schema that stops at its first issue reveals only one Date per round.
  while (result.issues !== undefined) {
    const fields = result.issues.flatMap((issue) => findCandidates(root, issue))
    if (fields.length === 0) break
    for (const { holder, key, restored } of fields) holder[key] = restored
    result = await schema['~standard'].validate(root.value)
  }
  if (result.issues === undefined || result.issues === issues) return result
  return (await searchSubsets(json, schema, issues)) ?? result
}

/** A search tries all subsets of this many fields, so it validates at most 63 times in a round. */
const searchedColumnsMax = 6
const searchRoundsMax = 8

/**
 * Handles a union whose branch has both a Date and a time that has to stay text. The union's issue
 * does not say which is which, so this tries the subsets of its candidates. Unions at different places
 * are independent, and one validation tries the next subset for all of them.
 */
async function searchSubsets(
  json: string,
  schema: StandardSchema,
  firstIssues: readonly Issue[],
): Promise<Validation<unknown> | undefined> {
  const root = parseRoot(json)
  let issues = firstIssues
  for (let round = 0; round < searchRoundsMax; round += 1) {
    let open = listRejectedPlaces(root, issues)
    for (let subset = 1; open.length > 0; subset += 1) {
      if (!open.every((place) => applySubset(place, subset))) return undefined
      const result = await schema['~standard'].validate(root.value)
      if (result.issues === undefined) return result
      issues = result.issues
      const rejected = new Set(issues.flatMap((issue) => listPrefixes(keysOf(issue))))
      open = open.filter(({ place }) => rejected.has(place))
    }
  }
  return undefined
}

interface RejectedPlace {
  readonly place: string
  readonly fields: readonly Candidate[]
  readonly columns: readonly string[]
}

/** Restores the columns whose bits are set in `subset`. Returns false after the last one. */
function applySubset({ fields, columns }: RejectedPlace, subset: number): boolean {
  if (columns.length > searchedColumnsMax || subset >= 2 ** columns.length) return false
  for (const { holder, key, parsed, restored, column } of fields) {
    holder[key] = subset & (1 << columns.indexOf(column)) ? restored : parsed
  }
  return true
}

/** Returns the outermost places that have an issue, each with the candidates inside it. */
function listRejectedPlaces(root: Root, issues: readonly Issue[]): RejectedPlace[] {
  const paths = new Map(issues.map((issue) => [toPlace(keysOf(issue)), issue]))
  const isOutermost = (keys: PropertyKey[]): boolean =>
    !listPrefixes(keys)
      .slice(0, -1)
      .some((outer) => paths.has(outer))
  return [...paths]
    .filter(([, issue]) => isOutermost(keysOf(issue)))
    .map(([place, issue]) => {
      const fields = findCandidates(root, issue)
      return { place, fields, columns: [...new Set(fields.map(({ column }) => column))] }
    })
}

const toPlace = (keys: readonly PropertyKey[]): string => JSON.stringify(keys.map(String))

/** Lists the places from the whole value down to the one at `keys`. */
const listPrefixes = (keys: readonly PropertyKey[]): string[] =>
  Array.from({ length: keys.length + 1 }, (_, length) => toPlace(keys.slice(0, length)))

/**
 * Whether an issue mentions a bigint, also in the branches of a union. Trying a bigint for every
 * rejected number would hide the real issue, and might slip past a comparison in a refinement.
 */
export function asksForBigint(issue: unknown): boolean {
  if (typeof issue === 'string') return /bigint/i.test(issue)
  if (Array.isArray(issue)) return issue.some(asksForBigint)
  if (!isHolder(issue)) return false
  return ['message', 'expected', 'errors', 'issues'].some((key) => asksForBigint(issue[key]))
}

/**
 * Finds the times at or below an issue's path, and the integers if it asks for a bigint. It searches
 * nested values too, because the issue of a union points to the union and not to its field.
 */
function findCandidates(root: Root, issue: Issue): Candidate[] {
  const found: Candidate[] = []
  const wantsBigint = asksForBigint(issue)
  const visit = (holder: Holder, path: PropertyKey[], column: string, depth: number): void => {
    const key = path.at(-1) as PropertyKey
    const parsed = holder[key]
    // A date without a time that is nested inside the rejected value is probably meant as a string.
    if (typeof parsed === 'string' && isTime(parsed) && (depth === 0 || parsed.includes('T'))) {
      found.push({ holder, key, parsed, restored: new Date(parsed), column })
    } else if (wantsBigint && typeof parsed === 'number' && Number.isInteger(parsed)) {
      // A large number may only print the digits that were sent, so they are read again.
      const exact = Number.isSafeInteger(parsed) ? BigInt(parsed) : lookUp(root.readExact(), path)
      if (typeof exact === 'bigint') found.push({ holder, key, parsed, restored: exact, column })
    } else if (isHolder(parsed) && depth < depthMax) {
      for (const inner of Object.keys(parsed)) {
        const innerColumn = Array.isArray(parsed) ? column : `${column}.${inner}`
        visit(parsed, [...path, inner], innerColumn, depth + 1)
      }
    }
  }
  const path = ['value', ...keysOf(issue)]
  const holder = lookUp(root, path.slice(0, -1))
  if (isHolder(holder) && Object.hasOwn(holder, path.at(-1) as PropertyKey))
    visit(holder, path, '', 0)
  return found
}

const lookUp = (root: unknown, path: readonly PropertyKey[]): unknown =>
  path.reduce<unknown>((at, key) => (isHolder(at) ? at[key] : undefined), root)

const rfc3339 = /^\d{4}-\d\d-\d\d(T([01]\d|2[0-3]):\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d))?$/

function isTime(text: string): boolean {
  if (!rfc3339.test(text) || Number.isNaN(Date.parse(text))) return false
  // `Date` reads 31 February as 3 March, so check that the day is still the same.
  const day = text.slice(0, 10)
  return new Date(day).toISOString().startsWith(day)
}
