// How a job's input and result travel: as JSON of the form that the schema accepts.
//   CLIENT-22. The sender checks what the receiver will read, not what it was given. So a value
//       that JSON cannot carry is refused where it was written, and no transform runs twice on it.

import type { FieldViolation } from '../errors.ts'
import type { Issue, StandardSchema } from './standard-schema.ts'

export type Checked =
  /** `value` is in the schema's output form. `json` is empty for no value. */
  | { readonly ok: true; readonly value: unknown; readonly json: string }
  /** `field` is empty for the value as a whole. */
  | { readonly ok: false; readonly violations: readonly FieldViolation[] }

const violationsMax = 100

const refused = (field: string, description: string): Checked => ({
  ok: false,
  violations: [{ field, description }],
})

export function write(
  given: unknown,
  schema: StandardSchema | undefined,
): Checked | Promise<Checked> {
  const lost = lostInJson(given, 0)
  if (lost !== undefined) return refused(fieldOf(lost.path), `${lost.what}, which JSON cannot hold`)
  const json = JSON.stringify(given) ?? ''
  if (schema === undefined) return { ok: true, value: given, json }
  return /\dZ"/.test(json) ? readWithDates(given, json, schema) : read(json, schema)
}

/** A schema that takes a time's text too, or drops or replaces it, tells nothing by its issues. */
async function readWithDates(
  given: unknown,
  json: string,
  schema: StandardSchema,
): Promise<Checked> {
  const arrives = await read(json, schema)
  const times = new Set(timesIn(given, 0))
  if (!arrives.ok || times.size === 0) return arrives
  const meant = await schema['~standard'].validate(given)
  const path = meant.issues ? undefined : changedDate([meant.value, arrives.value], times, 0)
  if (path === undefined) return arrives
  const why = 'would change on its way, since a Date travels as text: let its schema take only one'
  return refused(fieldOf(path), why)
}

function timesIn(value: unknown, depth: number): number[] {
  if (value instanceof Date) return [value.getTime()]
  if (!isHolder(value) || depth > depthMax) return []
  return Object.values(value).flatMap((inner) => timesIn(inner, depth + 1))
}

/** Only given `times` are compared, since a default such as "now" differs between two checks. */
function changedDate(
  [meant, arrives]: readonly [unknown, unknown],
  times: ReadonlySet<number>,
  depth: number,
): PropertyKey[] | undefined {
  if (meant instanceof Date && arrives instanceof Date) {
    return times.has(Number(meant)) && Number(meant) !== Number(arrives) ? [] : undefined
  }
  if (meant instanceof Date || arrives instanceof Date) return []
  if (!isHolder(meant) || depth > depthMax) return undefined
  for (const key of Array.isArray(meant) ? meant.keys() : Object.keys(meant)) {
    const other = isHolder(arrives) ? arrives[key] : undefined
    const path = changedDate([meant[key], other], times, depth + 1)
    if (path !== undefined) return [key, ...path]
  }
  return undefined
}

export async function read(json: string, schema: StandardSchema | undefined): Promise<Checked> {
  const root: { value?: unknown } = {}
  try {
    if (json !== '') root.value = JSON.parse(json)
  } catch (error) {
    return refused('', `it is not JSON (${(error as Error).message})`)
  }
  if (schema === undefined) return { ok: true, value: root.value, json }
  const standard = schema['~standard']
  let result = await standard.validate(root.value)
  if (result.issues === undefined) return { ok: true, value: result.value, json }
  const firstIssues = result.issues
  // A schema that stops at its first issue needs a round for each Date.
  while (result.issues !== undefined && reviveDates(root, result.issues)) {
    result = await standard.validate(root.value)
  }
  const { issues = [] } = result
  for (const other of isNothing(root.value) ? [undefined, {}] : []) {
    if (result.issues !== undefined) result = await standard.validate(other)
  }
  if (result.issues === undefined) return { ok: true, value: result.value, json }
  const violations = issues.slice(0, violationsMax).map((one) => ({
    field: fieldOf(keysOf(one)),
    description: withFirst(one, firstIssues),
  }))
  return { ok: false, violations }
}

/** The stored result of a completed job. `unusable` makes the error to throw. */
export async function readResult(
  result: { readonly data: Uint8Array; readonly truncated: boolean } | undefined,
  schema: StandardSchema | undefined,
  unusable: (why: string) => Error,
): Promise<unknown> {
  if (result?.truncated) {
    throw unusable('is truncated: a result holds 64 KiB, so store a larger one elsewhere')
  }
  const checked = await read(Buffer.from(result?.data ?? []).toString(), schema)
  if (checked.ok) return checked.value
  throw unusable(`does not fit its job: ${violationsText(checked.violations)}`)
}

/** As `items[2].price: must be positive`. */
export function violationsText(violations: readonly FieldViolation[]): string {
  const shown = violations.slice(0, 5)
  const texts = shown.map(({ field, description }) => `${field && `${field}: `}${description}`)
  const more = violations.length - shown.length
  return texts.join('; ') + (more > 0 ? `; and ${more} more` : '')
}

/** Languages differ in how they write "no input". */
const isNothing = (value: unknown): boolean => value == null || JSON.stringify(value) === '{}'

const keysOf = ({ path = [] }: Issue): PropertyKey[] =>
  path.map((step) => (typeof step === 'object' ? step.key : step))

/** Of a time that is refused both as text and as a Date, either complaint may be the true one. */
function withFirst(issue: Issue, firstIssues: readonly Issue[]): string {
  const field = fieldOf(keysOf(issue))
  const firsts = firstIssues.filter((one) => fieldOf(keysOf(one)) === field)
  const isKnown = firsts.length === 0 || firsts.some(({ message }) => message === issue.message)
  return isKnown ? issue.message : `as text: ${firsts[0]?.message}; as a Date: ${issue.message}`
}

function fieldOf(keys: readonly PropertyKey[]): string {
  const steps = keys.map((key) => (typeof key === 'number' ? `[${key}]` : `.${String(key)}`))
  return steps.join('').replace(/^\./, '')
}

type Holder = Record<PropertyKey, unknown>

const isHolder = (value: unknown): value is Holder => typeof value === 'object' && value !== null

const rfc3339 = /^\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d))?$/

/**
 * Turns the times that the schema has refused as text into Dates, and says whether there were any.
 * The standard has no way to ask a schema where it wants a Date, but its issues tell.
 */
function reviveDates(root: Holder, issues: readonly Issue[]): boolean {
  let count = 0
  const revive = (holder: Holder, key: PropertyKey, depth: number): void => {
    const value = holder[key]
    // Below the refused value, a day without a time is more likely text than a Date.
    const isTime =
      typeof value === 'string' && rfc3339.test(value) && (depth === 0 || value.includes('T'))
    if (isTime && !Number.isNaN(Date.parse(value))) {
      holder[key] = new Date(value)
      count += 1
    } else if (isHolder(value) && depth < depthMax) {
      // The issue of a union names the union, and not the field inside.
      for (const inner of Object.keys(value)) revive(value, inner, depth + 1)
    }
  }
  for (const issue of issues) {
    const keys = ['value', ...keysOf(issue)]
    const last = keys.pop() as PropertyKey
    const holder = keys.reduce<unknown>((at, key) => (isHolder(at) ? at[key] : undefined), root)
    if (isHolder(holder) && Object.hasOwn(holder, last)) revive(holder, last, 0)
  }
  return count > 0
}

const depthMax = 100

interface Loss {
  readonly path: PropertyKey[]
  readonly what: string
}

/** The first value that `JSON.stringify` would refuse, or turn into `null` or `{}` in silence. */
function lostInJson(value: unknown, depth: number): Loss | undefined {
  const what = depth > depthMax ? 'is circular or too deep' : whatIsLost(value)
  if (what !== undefined) return { path: [], what }
  if (!isHolder(value) || 'toJSON' in value) return undefined
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const loss = lostInJson(value[key], depth + 1)
    if (loss === undefined) continue
    // The path into a circle has no end.
    if (loss.path.unshift(key) > 8) loss.path.pop()
    return loss
  }
  return undefined
}

function whatIsLost(value: unknown): string | undefined {
  const type = typeof value
  if (type === 'number') return Number.isFinite(value) ? undefined : `is ${String(value)}`
  if (type === 'bigint' || type === 'function' || type === 'symbol') return `is a ${type}`
  if (!isHolder(value) || Array.isArray(value)) return undefined
  const kind = Object.prototype.toString.call(value).slice('[object '.length, -1)
  if (kind === 'Date') return Number.isNaN(Number(value)) ? 'is an invalid Date' : undefined
  return kind === 'Object' || 'toJSON' in value ? undefined : `is of the class ${kind}`
}
