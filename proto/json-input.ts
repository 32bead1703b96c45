// JSON as people and programs write it → the fields of a message, as protobufjs takes them.
// Owns: which spellings of a value a field takes, and the path of each that is wrong.
// Does not: encode (json.ts), judge what a service allows (engine).
// protobufjs reads ProtoJSON, too, but stops at the first thing that is wrong, names its type
// instead of its place, and renames the keys of maps in update masks.
//   PROTO-7. All that is wrong is told at once, each with its path as the caller wrote it.
//   PROTO-8. Keys of maps are data: nothing renames them, neither in values nor in update masks.

import protobuf from 'protobufjs'
import protojson from 'protobufjs/ext/protojson.js'
import { maskPath } from './field-path.ts'
import { durationIn, timestampIn } from './json-span.ts'
import type { JsonValue } from './json.ts'
import { readBytes } from './read/bytes.ts'
import { readChoice, type Reading, shown } from './read/index.ts'
import { schemaRoot } from './schema.ts'

export interface JsonProblem {
  readonly field: string
  readonly description: string
}

/** What is wrong in JSON that should be a message. */
export class JsonProblems extends Error {
  override readonly name = 'JsonProblems'
  readonly problems: readonly JsonProblem[]

  constructor(problems: readonly JsonProblem[]) {
    const [first] = problems
    const more = problems.length > 1 ? ` (and ${problems.length - 1} more)` : ''
    super(first === undefined ? 'invalid' : `${problemText(first)}${more}`)
    this.problems = problems
  }
}

export function problemText({ field, description }: JsonProblem): string {
  return field === '' ? description : `${field}: ${description}`
}

/** Of more nobody reads the list. */
const problemsMax = 20
/** As deep as protobufjs decodes. */
const depthMax = 100

type Members = Readonly<Record<string, JsonValue>>

export interface Place {
  readonly path: string
  readonly depth: number
  readonly ignoreUnknownFields: boolean
  readonly refuseWords: boolean
  readonly problems: JsonProblem[]
}

/** What protobufjs's `fromObject` takes. */
type Plain = unknown

/** The fields of the message; what is wrong is added to the problems, and of no use then. */
export function messageIn(type: protobuf.Type, json: JsonValue, place: Place): Plain {
  const scalar = wellKnown[type.fullName]
  if (scalar !== undefined) return scalar(json, place)
  if (!isObject(json)) return wrong(place, `${shown(json)} is not an object with fields`, '{…}')
  if (place.depth > depthMax) return wrong(place, 'is nested too deeply')
  const members: Record<string, Plain> = {}
  const named = new Map<string, string>()
  for (const [key, value] of Object.entries(withReadableBytes(type, json, place))) {
    const field = fieldOf(type, key)
    const at = { ...place, path: joined(place.path, key), depth: place.depth + 1 }
    if (field === undefined) {
      if (!place.ignoreUnknownFields) wrong(at, ...unknownField(type, key))
      continue
    }
    const other = named.get(field.name)
    if (other !== undefined) wrong(at, `is given twice, as ${other} and as ${key}`, 'leave one out')
    named.set(field.name, key)
    if (value === null) continue
    const rival = field.partOf?.oneof.find(
      (one) => one !== field.name && members[one] !== undefined,
    )
    if (rival !== undefined) wrong(at, `is given beside ${rival}`, 'only one can be: leave one out')
    members[field.name] = isMask(field) ? maskIn(value, type, at) : fieldValue(field, value, at)
  }
  return members
}

const isObject = (json: JsonValue): json is Members =>
  typeof json === 'object' && json !== null && !Array.isArray(json)

const joined = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`)

/** Adds the problem, and stands for the value. */
function wrong({ path, problems }: Place, what: string, mend?: string): null {
  if (problems.length < problemsMax) {
    problems.push({ field: path, description: mend === undefined ? what : `${what}: ${mend}` })
  }
  return null
}

function settled<T>(place: Place, reading: Reading<T>): T | null {
  return reading.ok ? reading.value : wrong(place, reading.wrong, reading.mend)
}

/** By its name in JSON or in the .proto file. */
export function fieldOf(type: protobuf.Type, key: string): protobuf.Field | undefined {
  const camel = key.replaceAll(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase())
  const name = [camel, key].find((one) => Object.hasOwn(type.fields, one))
  return name === undefined ? undefined : type.fields[name]
}

function unknownField(type: protobuf.Type, key: string): [string, string] {
  const names = type.fieldsArray.map(({ name }) => name)
  const guess = readChoice(key, names)
  // A name that differs in case alone is not taken silently: maps and masks would not know it.
  const near = guess.ok ? guess.value : /did you mean (\w+)/.exec(guess.mend)?.[1]
  const hint = near === undefined ? '' : `did you mean ${near}? `
  return [`${type.name} has no such field`, `${hint}it has ${names.join(', ')}`]
}

function fieldValue(field: protobuf.Field, value: JsonValue, place: Place): Plain {
  if (field.map) {
    if (!isObject(value)) return wrong(place, `${shown(value)} is not a map`, 'write {"key": …}')
    const entries = Object.entries(value).map(([key, one]) => {
      return [key, single(field, one, { ...place, path: `${place.path}.${key}` })] as const
    })
    return Object.fromEntries(entries)
  }
  if (!field.repeated) return single(field, value, place)
  // One value stands for a list of one: `cron: "0 3 * * *"`.
  if (!Array.isArray(value)) {
    if (field.resolvedType instanceof protobuf.Type) {
      return wrong(place, `${shown(value)} is not a list`, 'write [ … ]')
    }
    return [single(field, value, place)]
  }
  return (value as readonly JsonValue[]).map((one, at) =>
    single(field, one, { ...place, path: `${place.path}[${at}]` }),
  )
}

function single(field: protobuf.Field, value: JsonValue, place: Place): Plain {
  const { resolvedType, type } = field
  if (value === null) return wrong(place, 'is null', 'leave it out')
  if (resolvedType instanceof protobuf.Type) return messageIn(resolvedType, value, place)
  if (resolvedType instanceof protobuf.Enum) return enumValue(resolvedType, value, place)
  return (scalars[type] ?? numberIn)(value, place, type)
}

function enumValue(type: protobuf.Enum, value: JsonValue, place: Place): Plain {
  if (typeof value === 'number') return value
  const names = Object.keys(type.values)
  if (typeof value !== 'string') {
    const reading = readChoice('', names)
    return wrong(place, `${shown(value)} is not a name`, reading.ok ? undefined : reading.mend)
  }
  return names.includes(value) ? value : settled(place, readChoice(value, names))
}

type ReadScalar = (value: JsonValue, place: Place, type: string) => Plain

const scalars: Readonly<Record<string, ReadScalar>> = {
  string: (value, place) => {
    if (typeof value === 'string') {
      return value.isWellFormed() ? value : wrong(place, 'has half a character (a lone surrogate)')
    }
    if (typeof value === 'object') return wrong(place, `${shown(value)} is not a text`)
    // YAML reads 1.10 as 1.1 and 0123 as 123: what was meant is known only to who wrote it.
    const kind = typeof value === 'number' ? 'a number' : 'a truth value'
    return wrong(place, `${shown(value)} is ${kind}, not a text`, `write it in quotes`)
  },
  bool: (value, place) => {
    if (typeof value === 'boolean') return value
    if (value === 'true' || value === 'false') return value === 'true'
    return wrong(place, `${shown(value)} is neither true nor false`)
  },
  bytes: (value, place) =>
    typeof value === 'string'
      ? settled(place, readBytes(value))
      : wrong(place, `${shown(value)} is not base64`, textForms(place.path)),
}

/** What is a number in ProtoJSON; a text stands for one, too. */
function numberIn(value: JsonValue, place: Place, type: string): Plain {
  const isFloat = type === 'double' || type === 'float'
  if (isFloat && typeof value === 'string' && /^(?:NaN|-?Infinity)$/.test(value))
    return Number(value)
  const isText =
    typeof value === 'string' && /^\s*[+-]?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?\s*$/.test(value)
  const what = isFloat ? 'a number' : 'a whole number'
  if (typeof value !== 'number' && !isText) return wrong(place, `${shown(value)} is not ${what}`)
  const number = Number(value)
  const [min, max] = rangeOf(type)
  if (!isFloat && !Number.isInteger(number)) return wrong(place, `${shown(value)} is not ${what}`)
  if (!(number >= min && number <= max)) return wrong(place, `${shown(value)} is out of range`)
  // 64-bit numbers keep all their digits.
  return typeof value === 'string' ? value.trim() : value
}

function rangeOf(type: string): readonly [number, number] {
  if (type === 'double' || type === 'float') return [-Infinity, Infinity]
  const bits = type.endsWith('64') ? 64 : 32
  if (/^(?:uint|fixed)/.test(type)) return [0, 2 ** bits - 1]
  return [-(2 ** (bits - 1)), 2 ** (bits - 1) - 1]
}

const wellKnown: Readonly<Record<string, (value: JsonValue, place: Place) => Plain>> = {
  // Details of errors: nobody writes them by hand.
  '.google.protobuf.Any': (value, place) => {
    try {
      return protojson.fromJson(schemaRoot().lookupType('google.protobuf.Any'), value)
    } catch (error) {
      return wrong(place, (error as Error).message)
    }
  },
  '.google.protobuf.Timestamp': (value, place) => {
    if (typeof value === 'string') return settled(place, timestampIn(value))
    const example = 'write for example "2027-01-31T09:00:00Z"'
    return wrong(place, `${shown(value)} is not a time`, example)
  },
  '.google.protobuf.Duration': (value, place) => {
    if (typeof value === 'string' || typeof value === 'number') {
      return settled(place, durationIn(String(value)))
    }
    return wrong(place, `${shown(value)} is not a duration`, 'write for example "90s" or "7d"')
  },
}

// ------------------------------------------------------------------------------------------- masks

const isMask = ({ resolvedType }: protobuf.Field): boolean =>
  resolvedType?.fullName === '.google.protobuf.FieldMask'

/**
 * An update mask speaks of the resource beside it. ProtoJSON would put every capital letter of a
 * path into snake_case, those in the keys of labels and headers, too.
 */
function maskIn(value: JsonValue, request: protobuf.Type, place: Place): Plain {
  const list = isObject(value) ? value['paths'] : value
  const paths = typeof list === 'string' ? list.split(',') : list
  if (!Array.isArray(paths) || !paths.every((path) => typeof path === 'string')) {
    return wrong(place, `${shown(value)} names no fields`, 'write "priority,labels.team"')
  }
  const resource = request.fieldsArray.find(
    (field) => field.resolvedType instanceof protobuf.Type && !isMask(field),
  )?.resolvedType as protobuf.Type | undefined
  const given = paths.map((path) => path.trim()).filter((path) => path !== '')
  // Any text of a path: what is no field is refused by the service that knows which may change.
  return { paths: given.map((path) => (resource ? maskPath(resource, path) : path)) }
}

// --------------------------------------------------------------------------------- readable bytes

const textForms = (path: string): string => {
  const name = path.split('.').at(-1) ?? path
  return `write ${name}Text: "…" for text or ${name}Json: {…} for JSON`
}

/** `payloadText` and `payloadJson` stand for `payload`, with the type of its content. */
function withReadableBytes(type: protobuf.Type, given: Members, place: Place): Members {
  const bytes = type.fieldsArray.filter((field) => field.type === 'bytes' && !field.repeated)
  const json = bytes.reduce(inCamelCase, given)
  let members = json
  for (const { name } of bytes) {
    const [text, value] = [json[`${name}Text`], json[`${name}Json`]]
    if (text === undefined && value === undefined) {
      checkWord(json, name, place)
      continue
    }
    const forms = [name, `${name}Text`, `${name}Json`].filter((key) => json[key] !== undefined)
    const at = { ...place, path: joined(place.path, forms[1] ?? forms[0] ?? name) }
    if (forms.length > 1) wrong(at, `is given beside ${forms[0]}`, 'leave one out')
    if (text !== undefined && typeof text !== 'string') wrong(at, `${shown(text)} is not a text`)
    const { [`${name}Text`]: _, [`${name}Json`]: __, ...others } = members
    const content = typeof text === 'string' ? text : JSON.stringify(value ?? null)
    const contentType = value === undefined ? 'text/plain; charset=utf-8' : 'application/json'
    const isTyped = fieldOf(type, 'contentType') === undefined || hasType(json)
    const typed = isTyped ? {} : { contentType }
    members = { ...others, ...typed, [name]: Buffer.from(content).toString('base64') }
  }
  return members
}

/** Fields have two spellings, and so has what stands for one. */
function inCamelCase(json: Members, { name }: protobuf.Field): Members {
  const { [`${name}_text`]: text, [`${name}_json`]: value, ...others } = json
  if (text === undefined && value === undefined) return json
  const named = text === undefined ? {} : { [`${name}Text`]: text }
  return { ...others, ...named, ...(value === undefined ? {} : { [`${name}Json`]: value }) }
}

const hasType = (json: Members): boolean =>
  (json['contentType'] ?? json['content_type'] ?? '') !== ''

/**
 * `payload: "test"` is base64 by its letters, and garbage by what it means. A word of small letters
 * that stands for no text, with no type that says what else it is, was meant as it reads.
 */
function checkWord(json: Members, name: string, place: Place): void {
  const value = place.refuseWords ? json[name] : undefined
  if (typeof value !== 'string' || !/^[A-Za-z]?[a-z]{3,}$/.test(value) || hasType(json)) return
  if (Buffer.from(value, 'base64').toString().includes('\uFFFD')) {
    const at = { ...place, path: joined(place.path, name) }
    wrong(at, `${shown(value)} reads as a word`, `${textForms(name)}; base64 needs a contentType`)
  }
}
