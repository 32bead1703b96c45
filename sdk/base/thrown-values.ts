// Describes what a user's code has thrown. That can be any value: an API's plain error object, an
// Error of another realm, or one whose message is empty, is no string, or is a getter that throws.
//   CLIENT-42. Whatever a handler throws, its attempt is reported with a readable message.

import { inspect } from 'node:util'

export interface ThrownDescription {
  readonly name: string
  readonly message: string
  /** The stack trace with those of the causes, or '' if the value has none. */
  readonly stack: string
}

/** Limits the chain of causes, because it may be circular. */
const causesMax = 5
const aggregatedErrorsMax = 3

/** It never throws. */
export function describeThrown(thrown: unknown): ThrownDescription {
  return {
    name: readText(thrown, 'name') || 'Error',
    message: buildMessage(thrown, causesMax).toWellFormed(),
    stack: buildStack(thrown, causesMax).toWellFormed(),
  }
}

export function asError(thrown: unknown): Error {
  if (isError(thrown)) return thrown
  const { name, message, stack } = describeThrown(thrown)
  return Object.assign(new Error(message), { name, stack })
}

/** Reads a property of a thrown value. Returns undefined if its getter throws. */
export function readProperty(thrown: unknown, name: string): unknown {
  try {
    return (thrown as Record<string, unknown> | undefined)?.[name]
  } catch {
    return undefined
  }
}

/** Replaces a value on which even `instanceof` throws, such as a revoked proxy. */
export function toTestable(thrown: unknown): unknown {
  try {
    if (Object(thrown) === thrown) {
      Reflect.getPrototypeOf(thrown as object)
      Reflect.has(thrown as object, 'message')
    }
    return thrown
  } catch {
    return new Error(`the thrown value cannot be read: ${formatValue(thrown)}`)
  }
}

function isError(thrown: unknown): thrown is Error {
  return toTestable(thrown) === thrown && thrown instanceof Error
}

function readText(thrown: unknown, name: string): string {
  const value = readProperty(thrown, name)
  return typeof value === 'string' ? value : ''
}

function buildMessage(thrown: unknown, causesLeft: number): string {
  if (typeof thrown !== 'object' || thrown === null) return formatValue(thrown)
  const given = readProperty(thrown, 'message') ?? ''
  const own = given === '' ? '' : formatValue(given)
  // An AggregateError, such as that of a refused connection, says little or nothing by itself.
  const errors = causesLeft > 0 ? listAggregated(thrown) : []
  const inner = errors.map((one) => buildMessage(one, causesLeft - 1)).join('; ')
  if (own !== '' || inner !== '') return [own, inner].filter(Boolean).join(': ')
  if (!isError(thrown)) return formatValue(thrown)
  const cause = readProperty(thrown, 'cause')
  if (cause !== undefined && causesLeft > 0) return buildMessage(cause, causesLeft - 1)
  return readText(thrown, 'code') || `${readText(thrown, 'name') || 'Error'} without a message`
}

/** Other errors also have a list named `errors`, which their own message already summarizes. */
function listAggregated(thrown: object): readonly unknown[] {
  if (readText(thrown, 'name') !== 'AggregateError') return []
  const errors = readProperty(thrown, 'errors')
  return Array.isArray(errors) ? errors.slice(0, aggregatedErrorsMax) : []
}

function buildStack(thrown: unknown, causesLeft: number): string {
  const stack = readText(thrown, 'stack')
  if (stack === '' || causesLeft === 0) return stack
  const cause = buildStack(readProperty(thrown, 'cause'), causesLeft - 1)
  return cause === '' ? stack : `${stack}\nCaused by: ${cause}`
}

/** Prefers a value's own `toString`. A plain object shows only its first two levels. */
function formatValue(value: unknown): string {
  try {
    const text = Array.isArray(value) ? '' : String(value)
    if (text !== '' && !text.startsWith('[object ')) return text
  } catch {
    // The value has no `toString`, or one that throws.
  }
  try {
    return inspect(value, { depth: 1, breakLength: Infinity })
  } catch {
    return 'a value that cannot be printed'
  }
}
