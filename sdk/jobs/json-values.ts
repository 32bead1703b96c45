// Serializes, parses and validates the inputs and results of jobs. A value is sent as JSON in the
// form that its schema accepts, before any transforms. Dates are sent as text, and are restored
// where the schema requires a Date.
//   CLIENT-22. The sender validates the JSON that the receiver will read, rather than the original
//       value. A value that JSON cannot represent is therefore rejected by the sender, and no
//       transform is applied to a value twice.

import type { FieldViolation } from '../errors.ts'
import type { Issue, StandardSchema } from './standard-schema.ts'

export type Checked =
  /** `value` is the schema's output. `json` is the serialized form, or '' if there is no value. */
  | { readonly ok: true; readonly value: unknown; readonly json: string }
  /** A violation with an empty `field` refers to the value as a whole. */
  | { readonly ok: false; readonly violations: readonly FieldViolation[] }

const violationsMax = 100

const refused = (field: string, description: string): Checked => ({
  ok: false,
  violations: [{ field, description }],
})

export function serializeAndValidate(
  given: unknown,
  schema: StandardSchema | undefined,
): Checked | Promise<Checked> {
  const lost = findJsonLoss(given, 0)
  if (lost !== undefined)
    return refused(formatPath(lost.path), `${lost.what}, which JSON cannot hold`)
  const json = JSON.stringify(given) ?? ''
  if (schema === undefined) return { ok: true, value: given, json }
  return /\dZ"/.test(json) ? readWithDates(given, json, schema) : parseAndValidate(json, schema)
}

/**
 * Validates a value that may contain Dates, and checks that they survive serialization. A schema
 * that also accepts a string in place of a Date, or that replaces invalid values, reports no issue.
 * So this compares the schema's output for the original value with its output for the JSON.
 */
async function readWithDates(
  given: unknown,
  json: string,
  schema: StandardSchema,
): Promise<Checked> {
  const arrives = await parseAndValidate(json, schema)
  const times = new Set(collectDateTimes(given, 0))
  if (!arrives.ok || times.size === 0) return arrives
  const meant = await schema['~standard'].validate(given)
  const path = meant.issues ? undefined : findChangedDate([meant.value, arrives.value], times, 0)
  if (path === undefined) return arrives
  const why =
    'would change in transit, since a Date is sent as text: make its schema accept only a Date'
  return refused(formatPath(path), why)
}

function collectDateTimes(value: unknown, depth: number): number[] {
  if (value instanceof Date) return [value.getTime()]
  if (!isHolder(value) || depth > depthMax) return []
  return Object.values(value).flatMap((inner) => collectDateTimes(inner, depth + 1))
}

/**
 * Returns the path of the first Date that differs between two outputs of a schema. Two Dates are
 * compared only if the caller supplied the time, because a default such as "now" differs between
 * validations.
 */
function findChangedDate(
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
    const path = findChangedDate([meant[key], other], times, depth + 1)
    if (path !== undefined) return [key, ...path]
  }
  return undefined
}

export async function parseAndValidate(
  json: string,
  schema: StandardSchema | undefined,
): Promise<Checked> {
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
  // Repeat, because a schema that stops at its first issue reveals only one Date per round.
  while (result.issues !== undefined && reviveDates(root, result.issues)) {
    result = await standard.validate(root.value)
  }
  const { issues = [] } = result
  for (const other of isNothing(root.value) ? [undefined, {}] : []) {
    if (result.issues !== undefined) result = await standard.validate(other)
  }
  if (result.issues === undefined) return { ok: true, value: result.value, json }
  const violations = issues.slice(0, violationsMax).map((one) => ({
    field: formatPath(keysOf(one)),
    description: describeIssue(one, firstIssues),
  }))
  return { ok: false, violations }
}

/**
 * Parses and validates the stored result of a completed job. `unusable` builds the error to throw.
 */
export async function readResult(
  result: { readonly data: Uint8Array; readonly truncated: boolean } | undefined,
  schema: StandardSchema | undefined,
  unusable: (why: string) => Error,
): Promise<unknown> {
  if (result?.truncated) {
    throw unusable('is truncated: a result holds 64 KiB, so store a larger one elsewhere')
  }
  const checked = await parseAndValidate(Buffer.from(result?.data ?? []).toString(), schema)
  if (checked.ok) return checked.value
  throw unusable(`does not fit its job: ${violationsText(checked.violations)}`)
}

/** Formats the first few violations, each like `items[2].price: must be positive`. */
export function violationsText(violations: readonly FieldViolation[]): string {
  const shown = violations.slice(0, 5)
  const texts = shown.map(({ field, description }) => `${field && `${field}: `}${description}`)
  const more = violations.length - shown.length
  return texts.join('; ') + (more > 0 ? `; and ${more} more` : '')
}

/** Recognizes "no input", which clients in different languages write as nothing, `null` or `{}`. */
const isNothing = (value: unknown): boolean => value == null || JSON.stringify(value) === '{}'

const keysOf = ({ path = [] }: Issue): PropertyKey[] =>
  path.map((step) => (typeof step === 'object' ? step.key : step))

/**
 * Returns an issue's message. If a time was rejected both as text and as a Date, it includes both
 * messages, because either may be the relevant one.
 */
function describeIssue(issue: Issue, firstIssues: readonly Issue[]): string {
  const field = formatPath(keysOf(issue))
  const firsts = firstIssues.filter((one) => formatPath(keysOf(one)) === field)
  const isKnown = firsts.length === 0 || firsts.some(({ message }) => message === issue.message)
  return isKnown ? issue.message : `as text: ${firsts[0]?.message}; as a Date: ${issue.message}`
}

function formatPath(keys: readonly PropertyKey[]): string {
  const steps = keys.map((key) => (typeof key === 'number' ? `[${key}]` : `.${String(key)}`))
  return steps.join('').replace(/^\./, '')
}

type Holder = Record<PropertyKey, unknown>

const isHolder = (value: unknown): value is Holder => typeof value === 'object' && value !== null

const rfc3339 = /^\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d))?$/

/**
 * Converts the timestamp strings that the schema rejected into Dates, and returns whether there
 * were any. Standard Schema has no way to ask where a schema expects a Date, so this infers it from
 * the issues.
 */
function reviveDates(root: Holder, issues: readonly Issue[]): boolean {
  let count = 0
  const revive = (holder: Holder, key: PropertyKey, depth: number): void => {
    const value = holder[key]
    // A date without a time that is nested inside the rejected value is probably meant as a string.
    const isTime =
      typeof value === 'string' && rfc3339.test(value) && (depth === 0 || value.includes('T'))
    if (isTime && !Number.isNaN(Date.parse(value))) {
      holder[key] = new Date(value)
      count += 1
    } else if (isHolder(value) && depth < depthMax) {
      // Search nested values too, because the issue of a union points to the union and not to its
      // field.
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

/**
 * Finds the first value that `JSON.stringify` would reject, or would silently turn into `null` or
 * `{}`.
 */
function findJsonLoss(value: unknown, depth: number): Loss | undefined {
  const what = depth > depthMax ? 'is circular or too deep' : describeJsonLoss(value)
  if (what !== undefined) return { path: [], what }
  if (!isHolder(value) || 'toJSON' in value) return undefined
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const loss = findJsonLoss(value[key], depth + 1)
    if (loss === undefined) continue
    // Limit the path's length, because the path into a circular structure is endless.
    if (loss.path.unshift(key) > 8) loss.path.pop()
    return loss
  }
  return undefined
}

function describeJsonLoss(value: unknown): string | undefined {
  const type = typeof value
  if (type === 'number') return Number.isFinite(value) ? undefined : `is ${String(value)}`
  if (type === 'bigint' || type === 'function' || type === 'symbol') return `is a ${type}`
  if (!isHolder(value) || Array.isArray(value)) return undefined
  const kind = Object.prototype.toString.call(value).slice('[object '.length, -1)
  if (kind === 'Date') return Number.isNaN(Number(value)) ? 'is an invalid Date' : undefined
  return kind === 'Object' || 'toJSON' in value ? undefined : `is of the class ${kind}`
}
