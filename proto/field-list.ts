// The fields of a task, a schedule and a queue as flat lists: each row of fields.ts, joined with
// what the schema says about its field. It loads neither the schema nor a module of Node.

import type { FieldRow } from './field-row.ts'
import { fieldRows } from './fields.ts'
import { fieldTypes } from './gen/field-types.ts'

export type { FieldRow, Section } from './field-row.ts'
export type { Message } from './message-json.ts'
export { fieldRows }

export type DefinedMessage = keyof typeof fieldTypes

interface FieldType {
  /** A scalar such as `int32`, `map`, `enum`, or the name of a message such as `Duration`. */
  readonly type: string
  readonly isList?: true
  /** IMMUTABLE or INPUT_ONLY: its option is only for `create`. */
  readonly isImmutable?: true
  /** Of an enum: what its names begin with, and the rest of each but UNSPECIFIED. */
  readonly prefix?: string
  readonly values?: readonly string[]
}

export interface ListedField extends FieldRow, FieldType {
  /** From the listed message on, such as `taskTemplate.retryPolicy.maxAge`. */
  readonly path: string
  /** The field that holds this one. */
  readonly parent?: ListedField
}

export interface OfferedField extends ListedField {
  readonly flag: `--${string}`
  readonly help: string
  /** The long name of the flag, without dashes. */
  readonly option: string
}

type ByMessage<T> = Readonly<Record<string, Readonly<Record<string, T>> | undefined>>
const types: ByMessage<FieldType> = fieldTypes
const rows: ByMessage<FieldRow> = { ...fieldRows, TaskTemplate: fieldRows.Task }

/** Every field that a caller can set, in the order of the table; a message before its fields. */
export function listFields(message: DefinedMessage): ListedField[] {
  return fieldsIn(message, undefined)
}

function fieldsIn(message: string, parent: ListedField | undefined): ListedField[] {
  const { hint, section, isImmutable } = parent ?? {}
  const handedDown = Object.entries({ hint, section, isImmutable }).filter(([, is]) => is)
  return Object.entries(rows[message] ?? {}).flatMap(([name, row]) => {
    const type = types[message]?.[name]
    if (type === undefined) return []
    const field: ListedField = {
      ...type,
      ...row,
      ...Object.fromEntries(handedDown),
      ...parent?.parts?.[name],
      ...(parent && { parent }),
      path: parent === undefined ? name : `${parent.path}.${name}`,
    }
    return [field, ...fieldsIn(type.type, field)]
  })
}

export function fieldAt(message: DefinedMessage, path: string): ListedField {
  const field = listFields(message).find((one) => one.path === path)
  if (field === undefined) throw new Error(`${message} has no field ${path}`)
  return field
}

/** The fields that have an option of their own. */
export function offeredFields(message: DefinedMessage): OfferedField[] {
  return listFields(message).flatMap((field) => {
    const { flag, help = '', parent } = field
    if (flag === undefined || !isGroup(parent)) return []
    const [, option = ''] = /--([\w-]+)(?: [<[].*)?$/.exec(flag) ?? []
    return [{ ...field, flag, help, option }]
  })
}

/** Not so the target of a callback: its fields have flags, but for the target of a task. */
function isGroup(field: ListedField | undefined): boolean {
  if (field === undefined) return true
  return (field.flag ?? field.byHand ?? field.notOffered) === undefined && isGroup(field.parent)
}
