// The fields of a message as a flat list: each row of fields.ts, joined with what the schema says
// about its field. It loads neither the schema nor a module of Node, so a browser can use it.

import type { FieldRow } from './field-row.ts'
import { fieldRows } from './fields.ts'
import { fieldTypes } from './gen/field-types.ts'
import { rootMessageNames } from './resources.ts'

export {
  destinationKinds,
  formatDestinationText,
  parseDestinationText,
} from './destination-syntax.ts'
export type { FieldRow, Section, Syntax } from './field-row.ts'
export type { Message } from './message-json.ts'
export { findOperationWords } from './operation-words.ts'
export {
  countShownAttempts,
  formatStateWords,
  nameState,
  parseStateWords,
  retryingWords,
  snoozedWords,
} from './state-words.ts'
export { type ResourceName, type ResourceNames, resources } from './resources.ts'
export { separateDates } from './schedule-dates.ts'
export {
  estimatePresent,
  mayReplaceTiming,
  planTimingChange,
  type TimingKind,
} from './schedule-timing.ts'
export { fieldRows }

export type DefinedMessage = keyof typeof fieldTypes

/** The outermost messages of the table. The generator has given each of them its types. */
export const rootMessages = rootMessageNames as readonly DefinedMessage[]

/** The days of the syntax `weekdays`. Monday is 1 in the API. */
export const weekdayNames: readonly string[] = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']

interface FieldType {
  /** A scalar such as `int32`, `map`, `enum`, or the name of a message such as `Duration`. */
  readonly type: string
  readonly isList?: true
  readonly isInOneof?: true
  /** Only `create` takes the field. */
  readonly isImmutable?: boolean
  /** For an enum, the common prefix of its names. `values` has their rest, without UNSPECIFIED. */
  readonly prefix?: string
  readonly values?: readonly string[]
}

export interface ListedField extends FieldRow, FieldType {
  /** The path from the listed message, such as `taskTemplate.retryPolicy.maxAge`. */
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

/** Lists every field that a caller can set, in table order. A message precedes its own fields. */
export function listFields(message: DefinedMessage): ListedField[] {
  return listNestedFields(message, undefined)
}

function listNestedFields(message: string, parent: ListedField | undefined): ListedField[] {
  const { hint, section, isImmutable } = parent ?? {}
  const handedDown = Object.entries({ hint, section, isImmutable }).filter(([, is]) => is)
  return Object.entries(rows[message] ?? {}).flatMap(([name, row]) => {
    const type = types[message]?.[name]
    if (type === undefined) return []
    const field: ListedField = {
      ...type,
      ...row,
      // A file is INPUT_ONLY because it is never returned, but an update can replace it.
      ...(row.file !== undefined && { isImmutable: false }),
      ...Object.fromEntries(handedDown),
      ...parent?.parts?.[name],
      ...(parent && { parent }),
      path: parent === undefined ? name : `${parent.path}.${name}`,
    }
    return [field, ...listNestedFields(type.type, field)]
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
    const { flag, help = '', notOffered, parent } = field
    if (flag === undefined || notOffered !== undefined || !isGroup(parent)) return []
    const [, option = ''] = /--([\w-]+)(?: [<[].*)?$/.exec(flag) ?? []
    return [{ ...field, flag, help, option }]
  })
}

/** The parts that users choose among, such as the kinds of a channel, by their field names. */
export function listChoosableParts(message: DefinedMessage): [name: string, label: string][] {
  return listFields(message).flatMap<[string, string]>(({ path, label, flag }) =>
    flag === undefined && label !== undefined ? [[path, label]] : [],
  )
}

/**
 * A new notification rule has these conditions only if the user asks for them. They concern the
 * whole cluster, so otherwise every team's rule would report the same disk.
 */
export const clusterConditions: ReadonlySet<string> = new Set([
  'lowDisks',
  'failingBackups',
  'problems',
])

/** The name of the choosable part that holds the field, if there is one. */
export function findChoosablePart({ parent }: ListedField): string | undefined {
  return parent && (parent.label === undefined ? findChoosablePart(parent) : parent.path)
}

/**
 * Returns whether a nested message's fields get their own options. Those of a callback's target do
 * not: their rows have flags, but these flags set the task's own target.
 */
function isGroup(field: ListedField | undefined): boolean {
  if (field === undefined) return true
  return (field.flag ?? field.byHand ?? field.notOffered) === undefined && isGroup(field.parent)
}
