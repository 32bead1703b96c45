// Restores the Dates in a parsed JSON value. A Date travels as text, and Standard Schema has no way
// to ask where a schema expects a Date. So the places are inferred from the issues that the schema
// reports for the text.

import type { Issue, StandardSchema, Validation } from './standard-schema.ts'

export type Holder = Record<PropertyKey, unknown>

export const isHolder = (value: unknown): value is Holder =>
  typeof value === 'object' && value !== null

export const depthMax = 100

export const keysOf = ({ path = [] }: Issue): PropertyKey[] =>
  path.map((step) => (typeof step === 'object' ? step.key : step))

/** A place in the value that holds a time as text. */
interface TimeField {
  readonly holder: Holder
  readonly key: PropertyKey
  readonly text: string
  /** The field's path without list positions, which the same field of all list items shares. */
  readonly column: string
}

/**
 * Validates `json` again with Dates in place of the times that the schema rejected. `issues` are
 * those of the unchanged value. If no choice of Dates fits, the result has the issues that remain
 * when all those times are Dates.
 */
export async function validateWithDates(
  json: string,
  schema: StandardSchema,
  issues: readonly Issue[],
): Promise<Validation<unknown>> {
  const root = { value: JSON.parse(json) as unknown }
  let result: Validation<unknown> = { issues }
  // Repeat, because a schema that stops at its first issue reveals only one Date per round.
  while (result.issues !== undefined) {
    const fields = result.issues.flatMap((issue) => findTimeFields(root, keysOf(issue)))
    if (fields.length === 0) break
    for (const { holder, key, text } of fields) holder[key] = new Date(text)
    result = await schema['~standard'].validate(root.value)
  }
  if (result.issues === undefined || result.issues === issues) return result
  return (await searchForDates(json, schema, issues)) ?? result
}

/** A search tries all subsets of this many fields, so it validates at most 63 times in a round. */
const searchedColumnsMax = 6
const searchRoundsMax = 8

/**
 * Handles a union whose branch has both a Date and a time that has to stay text. The union's issue
 * does not say which is which, so this tries the subsets of its times. Unions at different places
 * are independent, and one validation tries the next subset for all of them.
 */
async function searchForDates(
  json: string,
  schema: StandardSchema,
  firstIssues: readonly Issue[],
): Promise<Validation<unknown> | undefined> {
  const root = { value: JSON.parse(json) as unknown }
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
  readonly fields: readonly TimeField[]
  readonly columns: readonly string[]
}

/** Makes Dates of the columns whose bits are set in `subset`. Returns false after the last one. */
function applySubset({ fields, columns }: RejectedPlace, subset: number): boolean {
  if (columns.length > searchedColumnsMax || subset >= 2 ** columns.length) return false
  for (const { holder, key, text, column } of fields) {
    holder[key] = subset & (1 << columns.indexOf(column)) ? new Date(text) : text
  }
  return true
}

/** Returns the outermost places that have an issue, each with the times inside it. */
function listRejectedPlaces(root: Holder, issues: readonly Issue[]): RejectedPlace[] {
  const paths = new Map(issues.map((issue) => [toPlace(keysOf(issue)), keysOf(issue)]))
  const isOutermost = (keys: PropertyKey[]): boolean =>
    !listPrefixes(keys)
      .slice(0, -1)
      .some((outer) => paths.has(outer))
  return [...paths]
    .filter(([, keys]) => isOutermost(keys))
    .map(([place, keys]) => {
      const fields = findTimeFields(root, keys)
      return { place, fields, columns: [...new Set(fields.map(({ column }) => column))] }
    })
}

const toPlace = (keys: readonly PropertyKey[]): string => JSON.stringify(keys.map(String))

/** Lists the places from the whole value down to the one at `keys`. */
const listPrefixes = (keys: readonly PropertyKey[]): string[] =>
  Array.from({ length: keys.length + 1 }, (_, length) => toPlace(keys.slice(0, length)))

/**
 * Finds the times at or below a path. It searches nested values too, because the issue of a union
 * points to the union and not to its field.
 */
function findTimeFields(root: Holder, path: readonly PropertyKey[]): TimeField[] {
  const found: TimeField[] = []
  const visit = (holder: Holder, key: PropertyKey, column: string, depth: number): void => {
    const value = holder[key]
    // A date without a time that is nested inside the rejected value is probably meant as a string.
    if (typeof value === 'string' && isTime(value) && (depth === 0 || value.includes('T'))) {
      found.push({ holder, key, text: value, column })
    } else if (isHolder(value) && depth < depthMax) {
      for (const inner of Object.keys(value)) {
        visit(value, inner, Array.isArray(value) ? column : `${column}.${inner}`, depth + 1)
      }
    }
  }
  const keys = ['value', ...path]
  const last = keys.pop() as PropertyKey
  const holder = keys.reduce<unknown>((at, key) => (isHolder(at) ? at[key] : undefined), root)
  if (isHolder(holder) && Object.hasOwn(holder, last)) visit(holder, last, '', 0)
  return found
}

const rfc3339 = /^\d{4}-\d\d-\d\d(T([01]\d|2[0-3]):\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d))?$/

function isTime(text: string): boolean {
  if (!rfc3339.test(text) || Number.isNaN(Date.parse(text))) return false
  // `Date` reads 31 February as 3 March, so check that the day is still the same.
  const day = text.slice(0, 10)
  return new Date(day).toISOString().startsWith(day)
}
