// Refuses the unknown names among a call's options, and in the inputs whose values only the server
// checks. A dropped name changes what a call does: `tasks({ state: 'FAILED' })` would list every
// task, and a backfill with `dryrun` would run.

import { invalidArgument } from './errors.ts'
import { adviseName } from './name-advice.ts'
import { type Check, elsewhere, type Fields, flag, shape } from './shape.ts'

/** A check for each name. */
export type Names = Readonly<Record<string, Check>>

/** Marks a field that only results have. It is ignored, so that a result can be written back. */
export const ofResult: Check = () => {}

/** Checks a switch, since `dryRun: 'true'` would count as false. Null means that it is not set. */
export const toggle: Check = (value, field) => {
  if (value !== null) flag(value, field)
}

const checkIsObject = shape<object>({})

/**
 * Throws unless `fields` has a check for each of the given names, and that check passes. The
 * compiler makes sure that `fields` covers the type of `given`.
 */
export function checkOptions<T extends object>(
  given: T | undefined,
  fields: NoInfer<Fields<T>>,
  field = '',
): void {
  if (given === undefined || given === null) return
  const checks = fields as Names
  const values = given as Readonly<Record<string, unknown>>
  const names: string[] = []
  if (typeof given === 'object' && !Array.isArray(given)) for (const name in given) names.push(name)
  // A promise or a number in place of the options has no names that could be refused.
  if (names.length === 0) checkIsObject(given, field || 'options')
  for (const name of names) {
    if (values[name] === undefined) continue
    const path = field === '' ? name : `${field}.${name}`
    const check = Object.hasOwn(checks, name) ? checks[name] : undefined
    // Beside no other field of a result, a namespace is one that the caller has asked for.
    const isRead = (other: string): boolean => other !== 'namespace' && checks[other] === ofResult
    if (check === undefined || (check === ofResult && !names.some(isRead))) {
      const known = Object.keys(checks).filter((one) => checks[one] !== ofResult)
      throw invalidArgument(path, `is not a field; ${adviseName(name, known)}`)
    }
    check(values[name], path)
  }
}

/** Builds the check for a field that holds an object with these names, or a list of such objects. */
export function nested(fields: Names): Check {
  const check: Check = (value, field) => {
    if (Array.isArray(value)) value.forEach((one, at) => check(one, `${field}[${at}]`))
    else if (typeof value === 'object' && value !== null) checkOptions(value, fields, field)
  }
  return check
}

/** Lists names whose values are checked where they are converted, or by the server. */
export function onlyNames<const Name extends string>(...names: Name[]): Record<Name, Check> {
  return Object.fromEntries(names.map((name) => [name, elsewhere])) as Record<Name, Check>
}
