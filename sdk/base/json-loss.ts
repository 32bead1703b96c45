// Finds the parts of a value that JSON would silently empty, such as a Set or NaN. Plain tasks and
// jobs both refuse those. Every payload is searched, so plain objects and lists are checked first.

import { types } from 'node:util'
import { stringifyExactJson } from '../../proto/read/exact-json.ts'

export type Holder = Record<PropertyKey, unknown>

export const isHolder = (value: unknown): value is Holder =>
  typeof value === 'object' && value !== null

/** Also recognizes the objects of another realm, such as Jest's sandbox. */
export function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype === Object.prototype || prototype === null) return true
  return Object.getPrototypeOf(prototype) === null
}

export const hasToJson = (value: Holder): boolean => typeof value['toJSON'] === 'function'

export const classOf = (value: object): string =>
  Object.prototype.toString.call(value).slice('[object '.length, -1)

/** Formats a path like `items[2].price`. */
export function formatPath(keys: readonly PropertyKey[]): string {
  const steps = keys.map((key) => (typeof key === 'number' ? `[${key}]` : `.${String(key)}`))
  return steps.join('').replace(/^\./, '')
}

export interface Loss {
  readonly path: PropertyKey[]
  readonly what: string
}

/** What `findJsonLoss` has seen on its way through a value. */
export interface Survey {
  /** Some part may be parsed back as something else, such as a Date as text. */
  isAltered: boolean
  /** Some part is a Date or a bigint, which a schema can restore. */
  hasRestorable: boolean
}

export const newSurvey = (): Survey => ({ isAltered: false, hasRestorable: false })

/**
 * Finds the first part that JSON would leave out or turn into `null` or `{}`, or that is nested
 * deeper than `levelsLeft`.
 */
export function findJsonLoss(value: unknown, survey: Survey, levelsLeft: number): Loss | undefined {
  if (levelsLeft < 0) return lose('is circular or too deep')
  if (typeof value === 'string') return undefined
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : lose(`is ${value}`)
  if (isHolder(value)) return findLossInside(value, survey, levelsLeft)
  if (typeof value === 'bigint') survey.isAltered = survey.hasRestorable = true
  const isDropped = typeof value === 'function' || typeof value === 'symbol'
  return isDropped ? lose(`is a ${typeof value}`) : undefined
}

/** Like `stringifyExactJson`, but throws a TypeError if JSON would empty a part of the value. */
export function stringifyWholeJson(value: unknown): string | undefined {
  // This throws on a circular value, so the search below ends without a limit.
  const text = stringifyExactJson(value)
  const loss = text === undefined ? undefined : findJsonLoss(value, newSurvey(), Infinity)
  if (loss === undefined) return text
  throw new TypeError(`${formatPath(loss.path) || 'it'} ${loss.what}, which JSON cannot hold`)
}

function findLossInside(value: Holder, survey: Survey, levelsLeft: number): Loss | undefined {
  if (hasToJson(value)) {
    survey.isAltered = true
    if (!types.isDate(value)) return undefined
    survey.hasRestorable = true
    return Number.isNaN(Number(value)) ? lose('is an invalid Date') : undefined
  }
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at += 1) {
      // JSON writes `undefined` in a list as `null`.
      survey.isAltered ||= value[at] === undefined
      const loss = findJsonLoss(value[at], survey, levelsLeft - 1)
      if (loss !== undefined) return prependKey(at, loss)
    }
    return undefined
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) {
    if (classOf(value) !== 'Object') return lose(`is of the class ${classOf(value)}`)
    survey.isAltered ||= !isPlainObject(value)
  }
  for (const key in value) {
    // V8 optimizes this spelling away inside `for…in`, but not `Object.hasOwn`.
    if (!Object.prototype.hasOwnProperty.call(value, key)) continue
    const loss = findJsonLoss(value[key], survey, levelsLeft - 1)
    if (loss !== undefined) return prependKey(key, loss)
  }
  return undefined
}

const lose = (what: string): Loss => ({ path: [], what })

function prependKey(key: PropertyKey, loss: Loss): Loss {
  // Limit the path's length, because the path into a circular structure is endless.
  if (loss.path.unshift(key) > 8) loss.path.pop()
  return loss
}
