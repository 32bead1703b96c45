// The *form* of a job's input is a hash of its JSON Schema. Each task names the form that its
// producer knew, so that a worker of another version does not run it without a new field.
//   CLIENT-35. A worker gives back a task of another form if its own schema would ignore one of the
//       task's fields. It runs the task, with a warning, only when the server says that no fitting
//       worker is expected (JOB-4).

import { createHash } from 'node:crypto'
import { apiLimits } from '../../proto/index.ts'
import type { TaskInput } from '../generated/types.ts'
import { type StandardSchema, toJsonSchema } from './standard-schema.ts'

const json = 'application/json'
const prefix = `${json}; schedd-form=`
/** A schema can refer to itself without ever going deeper into the value. */
const depthMax = 64

export interface InputForm {
  /** It is '' if the job has no JSON Schema. */
  readonly id: string
  readonly contentType: string
  readonly schema: unknown
}

const noForm: InputForm = { id: '', contentType: json, schema: undefined }
const forms = new WeakMap<StandardSchema, InputForm>()

/** Describing a schema takes long, so it is done only once. */
export function formOf(input: StandardSchema | undefined): InputForm {
  if (input === undefined) return noForm
  let form = forms.get(input)
  if (form === undefined) {
    const text = toJsonSchema(input)
    const id = createHash('sha256').update(text).digest('hex').slice(0, 12)
    form = text === '' ? noForm : { id, contentType: prefix + id, schema: JSON.parse(text) }
    forms.set(input, form)
  }
  return form
}

export const withoutForm = (contentType: string): string =>
  contentType.startsWith(prefix) ? json : contentType

const languageKey = 'schedd/form-language'

/**
 * Names the form of a chain's step in its metadata, unless that is full. Its content type cannot
 * hold the form, because workers compare that exactly.
 */
export function markStep(task: TaskInput, { id }: InputForm): TaskInput {
  return id === '' ? task : addMetadata(task, { 'schedd/form': id, [languageKey]: 'node' })
}

const undeclaredKey = 'schedd/form-undeclared'

/**
 * Lists in a task's metadata the fields that its producer's own schema ignores, as when a caller
 * passes a whole row. No new version of the job is coming for those, so no worker waits for one.
 */
export function markUndeclaredFields(task: TaskInput, form: InputForm, json: string): TaskInput {
  const fields = form.id === '' || json === '' ? [] : listIgnoredFields(form, JSON.parse(json))
  if (fields.length === 0) return task
  return addMetadata(task, { [undeclaredKey]: [...new Set(fields.map(toPattern))].sort().join() })
}

/** Returns a schedule's metadata with the list of its new input, or undefined if that is the same. */
export function replaceUndeclaredFields(
  metadata: Readonly<Record<string, string>>,
  task: TaskInput,
): Record<string, string> | undefined {
  const { [undeclaredKey]: before, ...others } = metadata
  const after = task.metadata?.[undeclaredKey]
  if (after === before) return undefined
  return after === undefined ? others : { ...others, [undeclaredKey]: after }
}

/** Gives all items of a list one name, which contains no comma. */
const toPattern = (path: string): string => path.replaceAll(/\[\d+\]|,/g, '*')

/** Returns the path of the first field that the form lacks, and that the producer has declared. */
export function findIgnoredField(
  form: InputForm,
  input: unknown,
  metadata?: TaskInput['metadata'],
): string | undefined {
  const undeclared = new Set(metadata?.[undeclaredKey]?.split(','))
  return listIgnoredFields(form, input).find((path) => !undeclared.has(toPattern(path)))
}

/** Adds nothing if the server would refuse the result. A worker can do without these hints. */
function addMetadata(task: TaskInput, more: Readonly<Record<string, string>>): TaskInput {
  const metadata = { ...task.metadata, ...more }
  const entries = Object.entries(metadata)
  const fits =
    entries.length <= apiLimits.metadataCountMax &&
    Object.values(more).every(isValidValue) &&
    Buffer.byteLength(entries.flat().join('')) <= apiLimits.metadataBytesMax
  return fits ? { ...task, metadata } : task
}

/** A property's name may contain half of a surrogate pair, which the server refuses. */
const isValidValue = (text: string): boolean =>
  text.length <= apiLimits.metadataValueCharsMax && !/\p{Surrogate}/u.test(text)

/**
 * A step often uses only a part of the previous result. If another language has written its form,
 * which no worker here ever has, each such step would wait for a better worker in vain.
 */
export const hasComparableForm = (step: Pick<TaskInput, 'metadata'>): boolean =>
  step.metadata?.[languageKey] === 'node'

interface Schema {
  readonly $ref?: string
  readonly $defs?: Readonly<Record<string, Schema>>
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly type?: string | readonly string[]
  readonly const?: unknown
  readonly required?: readonly string[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly additionalProperties?: Schema | boolean
  readonly prefixItems?: readonly Schema[]
  readonly items?: Schema
}

/** Lists the paths of the fields of a valid input that the form does not have. */
function listIgnoredFields(form: InputForm, input: unknown): string[] {
  const root = form.schema as Schema
  const resolve = (schema: Schema | boolean | undefined): Schema => {
    if (typeof schema !== 'object') return {}
    const { $ref } = schema
    if ($ref === undefined) return schema
    return $ref === '#' ? root : (root.$defs?.[$ref.slice('#/$defs/'.length)] ?? {})
  }
  const find = (value: unknown, schema: Schema, depth: number): string[] => {
    if (typeof value !== 'object' || value === null || depth > depthMax) return []
    const choices = (schema.anyOf ?? schema.oneOf)?.map(resolve).filter((one) => mayFit(value, one))
    if (choices !== undefined) {
      const paths = choices.map((one) => find(value, one, depth + 1))
      return paths.find((one) => one.length === 0) ?? paths[0] ?? []
    }
    const isList = Array.isArray(value)
    const found: string[] = []
    for (const [key, part] of Object.entries(value)) {
      const own = isList
        ? (schema.prefixItems?.[Number(key)] ?? schema.items ?? {})
        : findField(schema, key)
      const paths = own === undefined ? [''] : find(part, resolve(own), depth + 1)
      for (const path of paths) found.push((isList ? `[${key}]` : `.${key}`) + path)
    }
    return found
  }
  return find(input, resolve(root), 0).map((path) => path.replace(/^\./, ''))
}

/** Returns the schema of an object's field, or undefined if the field would be ignored. */
function findField({ properties, additionalProperties }: Schema, key: string) {
  if (properties !== undefined && Object.hasOwn(properties, key)) return properties[key]
  // The Python client adds such keys, which are not arguments.
  if (key.startsWith('$schedd:')) return {}
  return additionalProperties ?? (properties === undefined ? {} : undefined)
}

/** Rules out the members of a union that cannot be the one that has accepted the value. */
function mayFit(value: object, { type, required = [], properties = {} }: Schema): boolean {
  const kind = Array.isArray(value) ? 'array' : 'object'
  if (type !== undefined && ![type].flat().includes(kind)) return false
  const hasOtherTag = Object.entries(value).some(([key, part]) => {
    const tag = Object.hasOwn(properties, key) ? properties[key]?.const : undefined
    return tag !== undefined && tag !== part
  })
  return !hasOtherTag && required.every((key) => Object.hasOwn(value, key))
}
