// Selects sets of a message's fields by their annotations in the schema, so that nobody has to add
// a new field to a list. The functions that run for each task are compiled once, for speed.

import protobuf from 'protobufjs'
import type { MessageOutputs } from './gen/types.ts'
import { type MessageName, messageType } from './schema.ts'

type FieldName<Name extends MessageName> = keyof MessageOutputs[Name] & string

/** A field's `google.api.field_behavior`, such as OUTPUT_ONLY. */
export function behaviorOf({ options }: protobuf.Field): unknown {
  return options?.['(google.api.field_behavior)']
}

/** Returns the fields that a caller sets, in schema order. The etag is only a precondition. */
function callerFields(name: MessageName): protobuf.Field[] {
  const { fieldsArray } = messageType(name)
  return fieldsArray.filter((field) => behaviorOf(field) !== 'OUTPUT_ONLY' && field.name !== 'etag')
}

/** The names of the caller's fields that are stored, and can be changed later. */
export function mutableFields(name: MessageName): string[] {
  const isMutable = (field: protobuf.Field): boolean =>
    behaviorOf(field) !== 'IMMUTABLE' && behaviorOf(field) !== 'INPUT_ONLY'
  return callerFields(name)
    .filter(isMutable)
    .map((field) => field.name)
}

export interface FieldSet {
  /** Whether one of the fields differs from its default. */
  readonly isAnySet: (message: object) => boolean
  /** Returns a copy of the message with only these fields. */
  readonly pick: (message: object) => object
}

/** The caller's fields of a message, except for those named. */
export function fieldsExcept<Name extends MessageName>(
  name: Name,
  except: readonly FieldName<Name>[],
): FieldSet {
  const fields = callerFields(name).filter((field) => !except.some((one) => one === field.name))
  const members = fields.map((field) => `${field.name}: m.${field.name}`)
  return {
    isAnySet: compile(fields.map(isSetSource).join(' || ') || 'false'),
    pick: compile(`{ ${members.join(', ')} }`),
  }
}

const compiledChecks = new Map<protobuf.Field, (message: object) => boolean>()

/**
 * Returns whether a field of the message differs from its default. That depends on the field's
 * type: "0" is the default of a 64-bit integer, but not of a string. An `optional` field is set
 * even if its value is zero.
 */
export function isFieldSet(field: protobuf.Field, message: object): boolean {
  let check = compiledChecks.get(field)
  if (check === undefined) compiledChecks.set(field, (check = compile(isSetSource(field))))
  return check(message)
}

/** Lists the names of the message's top-level fields that are set. */
export function listSetFields(name: MessageName, message: object): string[] {
  const { fieldsArray } = messageType(name)
  return fieldsArray.filter((field) => isFieldSet(field, message)).map((field) => field.name)
}

function isSetSource(field: protobuf.Field): string {
  const { name, type, resolvedType } = field
  const value = `m.${name}`
  if (field.map) return `Object.keys(${value} ?? {}).length > 0`
  if (field.repeated) return `${value}?.length > 0`
  if (field.partOf !== null || resolvedType instanceof protobuf.Type) return `${value} != null`
  if (type === 'bytes') return `${value}?.length > 0`
  if (type === 'string') return `Boolean(${value})`
  // Enums and 64-bit integers are strings, so their zero values are truthy.
  const zero = resolvedType?.valuesById[0] ?? '0'
  return `(Boolean(${value}) && ${value} !== '${zero}')`
}

function compile<Result>(expression: string): (message: object) => Result {
  // This is safe, since the code contains only names from the schema.
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function('m', `return ${expression}`) as (message: object) => Result
}
