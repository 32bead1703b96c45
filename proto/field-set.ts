// Sets of a message's fields, chosen by what the schema says of them, so that a new field needs no
// entry in a list. What runs for each task is compiled once, as the codecs are.

import protobuf from 'protobufjs'
import type { MessageOutputs } from './gen/types.ts'
import { type MessageName, messageType } from './schema.ts'

type FieldName<Name extends MessageName> = keyof MessageOutputs[Name] & string

/** A field's `google.api.field_behavior`, such as OUTPUT_ONLY. */
export function behaviorOf({ options }: protobuf.Field): unknown {
  return options?.['(google.api.field_behavior)']
}

/** The fields that a caller defines, in the schema's order. An etag only guards a change. */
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
  /** A message with these fields only. */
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

function isSetSource(field: protobuf.Field): string {
  const { name, type, resolvedType } = field
  const value = `m.${name}`
  if (field.map) return `Object.keys(${value} ?? {}).length > 0`
  if (field.repeated) return `${value}?.length > 0`
  if (field.partOf !== null || resolvedType instanceof protobuf.Type) return `${value} != null`
  if (type === 'bytes') return `${value}?.length > 0`
  if (type === 'string') return `Boolean(${value})`
  // Enums and 64-bit integers are text, also when they are zero.
  const zero = resolvedType?.valuesById[0] ?? '0'
  return `(Boolean(${value}) && ${value} !== '${zero}')`
}

function compile<Result>(expression: string): (message: object) => Result {
  // The text is made of the schema's names only.
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function('m', `return ${expression}`) as (message: object) => Result
}
