// Serializes, parses and validates the inputs and results of jobs. A value is sent as JSON in the
// form that its schema accepts, before any transforms. Dates are sent as text and bigints as
// integers, and both are restored where the schema requires them.
//   CLIENT-22. The sender validates the JSON that the receiver will read, rather than the original
//       value. A value that JSON cannot represent is therefore rejected by the sender, and no
//       transform is applied to a value twice.

import { isDeepStrictEqual, types } from 'node:util'
import { parseExactJson, stringifyExactJson } from '../../proto/read/exact-json.ts'
import type { FieldViolation } from '../base/errors.ts'
import {
  classOf,
  findJsonLoss,
  formatPath,
  hasToJson,
  type Holder,
  isHolder,
  isPlainObject,
  newSurvey,
  type Survey,
} from '../base/json-loss.ts'
import { asksForBigint, depthMax, keysOf, validateRestored } from './json-restore.ts'
import { isUnchecked, type Issue, type StandardSchema } from './standard-schema.ts'

export type Checked =
  | {
      readonly ok: true
      /** The schema's output. */
      readonly value: unknown
      /** The serialized form, or '' if there is no value. */
      readonly json: string
      /** The first part that fits, but that arrives as something else, such as a Date as text. */
      readonly change?: FieldViolation
    }
  /** A violation with an empty `field` refers to the value as a whole. */
  | { readonly ok: false; readonly violations: readonly FieldViolation[] }

const violationsMax = 100

const refused = (field: string, description: string): Checked => ({
  ok: false,
  violations: [{ field, description }],
})

/**
 * Serializes a job's input, and reports a `change` unless the handler will get what the schema
 * makes of the original value. Without a schema, the handler should get the value itself.
 */
export function serializeInput(
  given: unknown,
  schema: StandardSchema | undefined,
): Checked | Promise<Checked> {
  const survey = newSurvey()
  const sent = serialize(given, survey)
  if (!sent.ok) return sent
  if (!survey.isAltered) return schema === undefined ? sent : parseAndValidate(sent.json, schema)
  if (schema !== undefined) {
    // `unchecked` promises no Date, so losing one is only a change, as it is without a schema.
    const hasRestorable = survey.hasRestorable && !isUnchecked(schema)
    return validateAltered(given, sent.json, schema, { ...survey, hasRestorable })
  }
  const path = findChange([given, given, parseExactJson(sent.json || 'null')])
  return path === undefined ? sent : { ...sent, change: describeChange(path) }
}

/**
 * Serializes a job's result. Its readers are told that they get the value after JSON, so only a
 * Date that the schema promises has to arrive unchanged.
 */
export function serializeResult(
  returned: unknown,
  schema: StandardSchema | undefined,
): Checked | Promise<Checked> {
  const survey = newSurvey()
  const sent = serialize(returned, survey)
  if (!sent.ok || schema === undefined) return sent
  if (survey.hasRestorable && !isUnchecked(schema))
    return validateAltered(returned, sent.json, schema, survey)
  return parseAndValidate(sent.json, schema)
}

function serialize(value: unknown, survey: Survey): Checked {
  try {
    const lost = findJsonLoss(value, survey, depthMax)
    if (lost === undefined) return { ok: true, value, json: stringifyExactJson(value) ?? '' }
    return refused(formatPath(lost.path), `${lost.what}, which JSON cannot hold`)
  } catch (error) {
    // A getter or a `toJSON` method has thrown.
    return refused('', `cannot be written as JSON: ${error instanceof Error ? error.message : ''}`)
  }
}

const howToKeep =
  'send plain JSON, or for a Date give the job a schema that accepts only a Date there'

/**
 * Validates a value that JSON alters, such as one with a Date. A schema that also accepts the
 * altered form, or that replaces invalid values, reports no issue. So this compares the schema's
 * output for the original value with its output for the JSON. A Date or bigint that the schema would
 * drop or replace is refused. Any other difference, such as a Date that arrives as its text, is
 * reported as a `change`.
 */
async function validateAltered(
  given: unknown,
  json: string,
  schema: StandardSchema,
  { hasRestorable }: Survey,
): Promise<Checked> {
  // A schema that was written for the JSON form may throw on the original value.
  const validateGiven = async () => await schema['~standard'].validate(given)
  const meant = await validateGiven().catch(() => ({ issues: [] }))
  const arrives = await parseAndValidate(json, schema)
  // The schema asks for the JSON form, for example a time as text, and the handler expects that.
  if (meant.issues !== undefined) return arrives
  if (!arrives.ok) {
    const violations = arrives.violations.map(({ field, description }) => ({
      field,
      description: `would change in transit, and then not fit (${description}): ${howToKeep}`,
    }))
    return { ok: false, violations }
  }
  if (findChange([meant.value, meant.value, arrives.value]) === undefined) return arrives
  // A default such as "now" differs between any two validations, which is not JSON's doing.
  const again = await validateGiven()
  const repeated = again.issues === undefined ? again.value : meant.value
  const versions = [meant.value, repeated, arrives.value] as const
  const lost = hasRestorable ? findChange(versions, isLost) : undefined
  if (lost !== undefined) return { ok: false, violations: [describeChange(lost)] }
  const path = findChange(versions)
  return path === undefined ? arrives : { ...arrives, change: describeChange(path) }
}

const isLost = (meant: unknown, arrives: unknown): boolean =>
  typeof meant === 'bigint' || (types.isDate(meant) && meant.toJSON() !== arrives)

const describeChange = (path: readonly PropertyKey[]): FieldViolation => ({
  field: formatPath(path),
  description: `would change in transit, since it is sent as JSON: ${howToKeep}`,
})

/**
 * Returns the first path at which `arrives` differs from `meant`, although `again` does not. It
 * looks only at the parts of `meant` for which `matters` is true.
 */
function findChange(
  [meant, again, arrives]: readonly [unknown, unknown, unknown],
  matters: (part: unknown, arrives: unknown) => boolean = () => true,
  ancestors = new Set<unknown>(),
): PropertyKey[] | undefined {
  if (!isFieldsOnly(meant)) {
    return matters(meant, arrives) && !isSame(meant, arrives) && isSame(meant, again)
      ? []
      : undefined
  }
  if (!isHolder(arrives)) {
    return matters(meant, arrives) ? [] : findChange([meant, again, {}], matters, ancestors)
  }
  // A schema's transform may have built a circular value.
  if (ancestors.has(meant)) return undefined
  ancestors.add(meant)
  const keys = Array.isArray(meant) ? meant.keys() : Object.keys({ ...meant, ...arrives })
  for (const key of keys) {
    const repeated = isHolder(again) ? again[key] : undefined
    const path = findChange([meant[key], repeated, arrives[key]], matters, ancestors)
    if (path !== undefined) return [key, ...path]
  }
  ancestors.delete(meant)
  return undefined
}

function isSame(a: unknown, b: unknown): boolean {
  // Under Jest, two Dates may have different prototypes.
  if (types.isDate(a) && types.isDate(b)) return Number(a) === Number(b)
  // A bigint and the number that its digits are read as are the same integer.
  if (typeof a === 'bigint' && typeof b === 'number') return parseExactJson(String(a)) === b
  return a === b || isDeepStrictEqual(a, b)
}

/**
 * Whether a value consists of its enumerable fields. That holds for an instance of a class too,
 * unless it has methods but no such fields, which means that its state is private.
 */
function isFieldsOnly(value: unknown): value is Holder {
  if (!isHolder(value) || hasToJson(value)) return false
  if (Array.isArray(value) || isPlainObject(value)) return true
  const hasMethods = Object.getOwnPropertyNames(Object.getPrototypeOf(value)).length > 1
  return classOf(value) === 'Object' && (!hasMethods || Object.keys(value).length > 0)
}

export async function parseAndValidate(
  json: string,
  schema: StandardSchema | undefined,
): Promise<Checked> {
  let value: unknown
  try {
    if (json !== '') value = parseExactJson(json)
  } catch (error) {
    return refused('', `it is not JSON (${(error as Error).message})`)
  }
  if (schema === undefined) return { ok: true, value, json }
  const standard = schema['~standard']
  let result = await standard.validate(value)
  if (result.issues === undefined) return { ok: true, value: result.value, json }
  const firstIssues = result.issues
  if (json !== '') result = await validateRestored(json, schema, firstIssues)
  const { issues = [] } = result
  for (const other of isNothing(value) ? [undefined, {}] : []) {
    if (result.issues !== undefined) result = await standard.validate(other)
  }
  if (result.issues === undefined) return { ok: true, value: result.value, json }
  const violations = issues.slice(0, violationsMax).map((one) => ({
    field: formatPath(keysOf(one)),
    description: describeIssue(one, firstIssues),
  }))
  return { ok: false, violations }
}

/** Formats the first few violations, each like `items[2].price: must be positive`. */
export function violationsText(violations: readonly FieldViolation[]): string {
  const shown = violations.slice(0, 5)
  const texts = shown.map(({ field, description }) => `${field && `${field}: `}${description}`)
  const more = violations.length - shown.length
  return texts.join('; ') + (more > 0 ? `; and ${more} more` : '')
}

/** Recognizes "no input", which clients in different languages write as nothing, `null` or `{}`. */
const isNothing = (value: unknown): boolean => value == null || stringifyExactJson(value) === '{}'

/**
 * Returns an issue's message. If a time was rejected both as text and as a Date, it includes both
 * messages, because either may be the relevant one.
 */
function describeIssue(issue: Issue, firstIssues: readonly Issue[]): string {
  const field = formatPath(keysOf(issue))
  const firsts = firstIssues.filter((one) => formatPath(keysOf(one)) === field)
  const isKnown = firsts.length === 0 || firsts.some(({ message }) => message === issue.message)
  if (isKnown || firsts.some(asksForBigint)) return issue.message
  return `as text: ${firsts[0]?.message}; as a Date: ${issue.message}`
}
