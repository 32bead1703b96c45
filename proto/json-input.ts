// Lenient JSON input: converts it to the message fields that our encoder takes.
// The ProtoJSON reader of protobufjs is not used, because it stops at the first error, names the
// type instead of the path, and renames map keys in update masks.
//   PROTO-7. Problems are reported together, up to 20, each with its path as the caller wrote it.
//   PROTO-8. Keys of maps are data: nothing renames them, neither in values nor in update masks.

import protobuf from 'protobufjs'
import protojson from 'protobufjs/ext/protojson.js'
import { camelCase, maskPath, snakeCase } from './field-path.ts'
import { parseDuration, parseTimestamp } from './json-span.ts'
import { readBytes } from './read/bytes.ts'
import { readChoice, type Reading, quoteInput } from './read/index.ts'
import { separateDates } from './schedule-dates.ts'
import { findType } from './schema-types.ts'

export type JsonValue =
  null | boolean | number | string | readonly JsonValue[] | { readonly [key: string]: JsonValue }

export interface JsonProblem {
  readonly field: string
  readonly description: string
}

/** The reasons why a JSON value is not a valid message. */
export class JsonProblems extends Error {
  override readonly name = 'JsonProblems'
  readonly problems: readonly JsonProblem[]

  constructor(problems: readonly JsonProblem[]) {
    const [first] = problems
    const more = problems.length > 1 ? ` (and ${problems.length - 1} more)` : ''
    super(first === undefined ? 'invalid' : `${formatJsonProblem(first)}${more}`)
    this.problems = problems
  }
}

export function formatJsonProblem({ field, description }: JsonProblem): string {
  return field === '' ? description : `${field}: ${description}`
}

/** Parsing stops after this many problems, since nobody would read a longer list. */
const problemsMax = 20
/** The deepest nesting that protobufjs can decode. */
const depthMax = 100

type Members = Readonly<Record<string, JsonValue>>

interface Position {
  readonly path: string
  readonly depth: number
  readonly refuseWords: boolean
  readonly problems: JsonProblem[]
  /** Within an update request, these are the paths of its mask, which may be none. */
  readonly maskPaths?: readonly string[] | undefined
}

type Plain = unknown

/** What the parser needs to know of a type. protobufjs would compute it anew for each message. */
interface Layout {
  /** This is set if the type has a notation of its own, as a duration does. */
  readonly readScalar: ((value: JsonValue, position: Position) => Plain) | undefined
  readonly bytesFields: readonly protobuf.Field[]
  readonly maskField: protobuf.Field | undefined
}

const layouts = new WeakMap<protobuf.Type, Layout>()

function layoutOf(type: protobuf.Type): Layout {
  const known = layouts.get(type)
  if (known !== undefined) return known
  const bytesFields = type.fieldsArray.filter((field) => field.type === 'bytes' && !field.repeated)
  const maskField = type.fieldsArray.find(isMask)
  const layout = { readScalar: wellKnown[type.fullName], bytesFields, maskField }
  layouts.set(type, layout)
  return layout
}

/** Returns the message's fields. The result is unusable if any problem was added. */
export function parseMessage(type: protobuf.Type, json: JsonValue, position: Position): Plain {
  const scalar = layoutOf(type).readScalar
  if (scalar !== undefined) return scalar(json, position)
  if (!isObject(json))
    return addProblem(position, `${quoteInput(json)} is not an object with fields`, '{…}')
  if (position.problems.length >= problemsMax) return null
  if (position.depth > depthMax) return addProblem(position, 'is nested too deeply')
  const { path, depth, problems, refuseWords } = position
  const maskPaths = position.maskPaths ?? peekMaskPaths(type, json, position)
  const members: Record<string, Plain> = {}
  const named = new Map<string, string>()
  const expanded =
    type.name === 'ScheduleSpec'
      ? expandDates(type, json, position)
      : expandShorthands(type, json, position)
  for (const [key, value] of Object.entries(expanded)) {
    if (position.problems.length >= problemsMax) break
    const field = findField(type, key)
    const at = { path: joinPath(path, key), depth: depth + 1, problems, refuseWords, maskPaths }
    if (field === undefined) {
      addProblem(at, ...describeUnknownField(type, key))
      continue
    }
    const other = named.get(field.name)
    if (other !== undefined)
      addProblem(at, `is given twice, as ${other} and as ${key}`, 'leave one out')
    named.set(field.name, key)
    if (value === null) continue
    const rival = field.partOf?.oneof.find(
      (one) => one !== field.name && members[one] !== undefined,
    )
    if (rival !== undefined)
      addProblem(at, `is given beside ${rival}`, 'only one can be: leave one out')
    members[field.name] = isMask(field) ? parseMask(value, type, at) : parseField(field, value, at)
  }
  return members
}

export const isObject = (json: JsonValue | undefined): json is Members =>
  typeof json === 'object' && json !== null && !Array.isArray(json)

const joinPath = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`)

/** Records a problem and returns a placeholder for the value. */
function addProblem({ path, problems }: Position, what: string, advice?: string): null {
  if (problems.length < problemsMax) {
    problems.push({ field: path, description: advice === undefined ? what : `${what}: ${advice}` })
  }
  return null
}

function unwrapReading<T>(position: Position, reading: Reading<T>): T | null {
  return reading.ok ? reading.value : addProblem(position, reading.wrong, reading.howToFix)
}

/** Finds a field by its name in JSON or in the .proto file. */
function findField(type: protobuf.Type, key: string): protobuf.Field | undefined {
  const name = Object.hasOwn(type.fields, key) ? key : camelCase(key)
  return Object.hasOwn(type.fields, name) ? type.fields[name] : undefined
}

function describeUnknownField(type: protobuf.Type, key: string): [string, string] {
  const names = type.fieldsArray.map(({ name }) => name)
  const guess = readChoice(key, names)
  // A name that differs only in case is still refused: maps and masks would not match it.
  const near = guess.ok ? guess.value : /did you mean (\w+)/.exec(guess.howToFix)?.[1]
  const hint = near === undefined ? '' : `did you mean ${near}? `
  return [`${type.name} has no such field`, `${hint}it has ${names.join(', ')}`]
}

function parseField(field: protobuf.Field, value: JsonValue, position: Position): Plain {
  if (field.map) {
    if (!isObject(value))
      return addProblem(position, `${quoteInput(value)} is not a map`, 'write {"key": …}')
    const entries = Object.entries(value).map(([key, one]) => {
      return [
        key,
        parseSingleValue(field, one, { ...position, path: `${position.path}.${key}` }),
      ] as const
    })
    return Object.fromEntries(entries)
  }
  if (!field.repeated) return parseSingleValue(field, value, position)
  // A single scalar is accepted as a list of one, as in `cron: "0 3 * * *"`.
  if (!Array.isArray(value)) {
    if (field.resolvedType instanceof protobuf.Type) {
      return addProblem(position, `${quoteInput(value)} is not a list`, 'write [ … ]')
    }
    return [parseSingleValue(field, value, position)]
  }
  return (value as readonly JsonValue[]).map((one, at) =>
    parseSingleValue(field, one, { ...position, path: `${position.path}[${at}]` }),
  )
}

function parseSingleValue(field: protobuf.Field, value: JsonValue, position: Position): Plain {
  const { resolvedType, type } = field
  if (position.problems.length >= problemsMax) return null
  if (value === null) return addProblem(position, 'is null', 'leave it out')
  if (resolvedType instanceof protobuf.Type) return parseMessage(resolvedType, value, position)
  if (resolvedType instanceof protobuf.Enum) return parseEnum(resolvedType, value, position)
  return (scalars[type] ?? parseNumber)(value, position, type)
}

function parseEnum(type: protobuf.Enum, value: JsonValue, position: Position): Plain {
  if (typeof value === 'number') return parseNumber(value, position, 'int32')
  const names = Object.keys(type.values)
  if (typeof value !== 'string') {
    const reading = readChoice('', names)
    return addProblem(
      position,
      `${quoteInput(value)} is not a name`,
      reading.ok ? undefined : reading.howToFix,
    )
  }
  return names.includes(value) ? value : unwrapReading(position, readChoice(value, names))
}

type ReadScalar = (value: JsonValue, position: Position, type: string) => Plain

const scalars: Readonly<Record<string, ReadScalar>> = {
  string: (value, position) => {
    if (typeof value === 'string') {
      return value.isWellFormed()
        ? value
        : addProblem(position, 'has half a character (a lone surrogate)')
    }
    if (typeof value === 'object') return addProblem(position, `${quoteInput(value)} is not a text`)
    // YAML reads 1.10 as 1.1 and 0123 as 123, so the intended text cannot be recovered.
    const kind = typeof value === 'number' ? 'a number' : 'a truth value'
    return addProblem(position, `${quoteInput(value)} is ${kind}, not a text`, `write it in quotes`)
  },
  bool: (value, position) => {
    if (typeof value === 'boolean') return value
    if (value === 'true' || value === 'false') return value === 'true'
    return addProblem(position, `${quoteInput(value)} is neither true nor false`)
  },
  bytes: (value, position) =>
    typeof value === 'string'
      ? unwrapReading(position, readBytes(value))
      : addProblem(
          position,
          `${quoteInput(value)} is not base64`,
          suggestShorthands(position.path),
        ),
}

/** As in ProtoJSON, a number may also be written as a string. */
function parseNumber(value: JsonValue, position: Position, type: string): Plain {
  const isFloat = type === 'double' || type === 'float'
  if (isFloat && typeof value === 'string' && /^(?:NaN|-?Infinity)$/.test(value))
    return Number(value)
  const isText =
    typeof value === 'string' && /^\s*[+-]?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?\s*$/.test(value)
  const what = isFloat ? 'a number' : 'a whole number'
  if (typeof value !== 'number' && !isText)
    return addProblem(position, `${quoteInput(value)} is not ${what}`)
  const number = Number(value)
  if (isFloat && !Number.isNaN(number)) return number
  if (!Number.isInteger(number)) return addProblem(position, `${quoteInput(value)} is not ${what}`)
  // Only the text has all digits of a 64-bit number.
  const exact = BigInt(isText && !/[.eE]/.test(value) ? value : number)
  if (!fitsType(exact, type)) return addProblem(position, `${quoteInput(value)} is out of range`)
  return Number.isSafeInteger(number) ? number : exact
}

function fitsType(integer: bigint, type: string): boolean {
  const bits = type.endsWith('64') ? 64 : 32
  const isUnsigned = /^(?:uint|fixed)/.test(type)
  return integer === (isUnsigned ? BigInt.asUintN(bits, integer) : BigInt.asIntN(bits, integer))
}

const wellKnown: Readonly<Record<string, (value: JsonValue, position: Position) => Plain>> = {
  // `Any` holds only error details, which nobody writes by hand, so strict parsing is enough.
  '.google.protobuf.Any': (value, position) => {
    try {
      return protojson.fromJson(findType('google.protobuf.Any'), value)
    } catch (error) {
      return addProblem(position, (error as Error).message)
    }
  },
  '.google.protobuf.Timestamp': (value, position) => {
    if (typeof value === 'string') return unwrapReading(position, parseTimestamp(value))
    const example = 'write for example "2027-01-31T09:00:00Z"'
    return addProblem(position, `${quoteInput(value)} is not a time`, example)
  },
  '.google.protobuf.Duration': (value, position) => {
    if (typeof value === 'string' || typeof value === 'number') {
      return unwrapReading(position, parseDuration(String(value)))
    }
    return addProblem(
      position,
      `${quoteInput(value)} is not a duration`,
      'write for example "90s" or "7d"',
    )
  },
}

// ------------------------------------------------------------------------------------------- masks

const isMask = ({ type }: protobuf.Field): boolean => type.endsWith('google.protobuf.FieldMask')

/**
 * Parses an update mask. Its paths refer to the request's resource, whose type shows which steps
 * are map keys and so must not be renamed (PROTO-8).
 */
function parseMask(
  value: JsonValue,
  request: protobuf.Type,
  position: Position,
): { readonly paths: string[] } | null {
  const list = isObject(value) ? value['paths'] : value
  const paths = typeof list === 'string' ? list.split(',') : list
  if (!Array.isArray(paths) || !paths.every((path) => typeof path === 'string')) {
    return addProblem(
      position,
      `${quoteInput(value)} names no fields`,
      'write "priority,labels.team"',
    )
  }
  const resource = request.fieldsArray.find(
    (field) => field.resolvedType instanceof protobuf.Type && !isMask(field),
  )?.resolvedType as protobuf.Type | undefined
  const given = paths.map((path) => path.trim()).filter((path) => path !== '')
  // Unknown paths pass: the service knows which fields may change, and refuses the others.
  return { paths: given.map((path) => (resource ? maskPath(resource, path) : path)) }
}

/** Reads the mask ahead of the other fields. Returns undefined if the type is not an update. */
function peekMaskPaths(
  type: protobuf.Type,
  json: Members,
  position: Position,
): readonly string[] | undefined {
  const { maskField } = layoutOf(type)
  if (maskField === undefined) return undefined
  const mask = readMember(json, maskField.name) ?? ''
  // A wrong mask is reported when its own turn comes.
  return parseMask(mask, type, { ...position, problems: [] })?.paths ?? []
}

const readMember = (json: Members, name: string): JsonValue | undefined =>
  json[name] ?? json[snakeCase(name)]

// ------------------------------------------------------------------------------------------- dates

/** Moves the dates that a schedule's spec has in place of times (schedule-dates.ts). */
function expandDates(type: protobuf.Type, given: Members, position: Position): Members {
  const json = Object.fromEntries(Object.entries(given).map(([key, one]) => [camelCase(key), one]))
  const separated = separateDates(json)
  // Without dates, or if a field is given in both spellings, problems keep the caller's spelling.
  if (separated === json || Object.keys(json).length < Object.keys(given).length) return given
  const isMasked = (name: string): boolean => isSetByRequest(type, json, name, position)
  const hasMovedDays = separated['excludeDates'] !== json['excludeDates']
  const at = { ...position, path: joinPath(position.path, 'excludeTimes') }
  if (hasMovedDays && isMasked('excludeTimes') && !isMasked('excludeDates')) {
    addProblem(at, 'has whole days, which go to excludeDates', 'name that in the update mask too')
  }
  // A read returns the days in `excludeDates`, so a caller who appends a day to the `excludeTimes`
  // that it has read would replace the earlier days without having seen them.
  if (hasMovedDays && position.maskPaths?.length === 0 && !json['excludeDates']) {
    const advice = 'give excludeDates too, with the days that stay, or as []'
    addProblem(at, 'has whole days, which replace those in excludeDates', advice)
  }
  return separated
}

// --------------------------------------------------------------------------------- readable bytes

const suggestShorthands = (path: string): string => {
  const name = path.split('.').at(-1) ?? path
  return `write ${name}Text: "…" for text or ${name}Json: {…} for JSON`
}

/** Expands shorthands such as `payloadText` and `payloadJson` to `payload` and a content type. */
function expandShorthands(type: protobuf.Type, given: Members, position: Position): Members {
  const bytes = layoutOf(type).bytesFields
  let json = bytes.reduce(camelCaseShorthands, given)
  for (const { name } of bytes) json = dropUnsetForms(type, json, name, position)
  let members = json
  for (const { name } of bytes) {
    const [text, value] = [json[`${name}Text`], json[`${name}Json`]]
    if (text === undefined && value === undefined) {
      refusePlainWord(json, name, position)
      continue
    }
    const forms = [name, `${name}Text`, `${name}Json`].filter((key) => json[key] !== undefined)
    const at = { ...position, path: joinPath(position.path, forms[1] ?? forms[0] ?? name) }
    if (forms.length > 1) addProblem(at, `is given beside ${forms[0]}`, 'leave one out')
    if (text !== undefined && typeof text !== 'string')
      addProblem(at, `${quoteInput(text)} is not a text`)
    const { [`${name}Text`]: _, [`${name}Json`]: __, ...others } = members
    const content = typeof text === 'string' ? text : JSON.stringify(value ?? null)
    const contentType = value === undefined ? 'text/plain; charset=utf-8' : 'application/json'
    const isTyped = findField(type, 'contentType') === undefined || hasType(json)
    const typeKey = 'content_type' in json ? 'content_type' : 'contentType'
    const typed = isTyped ? {} : { [typeKey]: contentType }
    members = { ...others, ...typed, [name]: Buffer.from(content).toString('base64') }
  }
  return members
}

/**
 * Removes the forms of a bytes field whose `null` means unset. `payloadJson: null` is ambiguous: it
 * is a valid payload, but generated clients also send it whenever their caller has not set the
 * field. It counts as a payload only if there is no other form, and if the request sets the payload
 * anyway. Otherwise an update of the priority would erase the payload.
 */
function dropUnsetForms(
  type: protobuf.Type,
  json: Members,
  name: string,
  position: Position,
): Members {
  const [textKey, jsonKey] = [`${name}Text`, `${name}Json`]
  const nullKeys = [name, textKey, jsonKey].filter((key) => json[key] === null)
  if (nullKeys.length === 0) return json
  const hasOtherForm = (json[name] ?? json[textKey] ?? null) !== null
  const keepsJson = !hasOtherForm && isSetByRequest(type, json, name, position)
  const unset = keepsJson ? nullKeys.filter((key) => key !== jsonKey) : nullKeys
  return Object.fromEntries(Object.entries(json).filter(([key]) => !unset.includes(key)))
}

/** A creation sets every field. An update or an override has to say that it sets this one. */
function isSetByRequest(
  type: protobuf.Type,
  json: Members,
  name: string,
  { path, maskPaths }: Position,
): boolean {
  if (type.name === 'TaskOverrides') {
    const flag = readMember(json, 'overridePayload')
    return flag === true || flag === 'true'
  }
  if (maskPaths === undefined) return true
  // The paths of a mask begin inside the request's resource.
  const own = [...path.split('.').slice(1), name].map(snakeCase).join('.')
  return maskPaths.some((masked) => masked === '*' || `${own}.`.startsWith(`${masked}.`))
}

/** Renames `payload_text` and `payload_json` to camel case, since fields allow both spellings. */
function camelCaseShorthands(json: Members, { name }: protobuf.Field): Members {
  if (json[`${name}_text`] === undefined && json[`${name}_json`] === undefined) return json
  const { [`${name}_text`]: text, [`${name}_json`]: value, ...others } = json
  const named = text === undefined ? {} : { [`${name}Text`]: text }
  return { ...others, ...named, ...(value === undefined ? {} : { [`${name}Json`]: value }) }
}

const hasType = (json: Members): boolean =>
  (json['contentType'] ?? json['content_type'] ?? '') !== ''

/**
 * `payload: "test"` is valid base64 but decodes to garbage. A lower-case word without a content
 * type that does not decode to UTF-8 was meant literally, and is refused.
 */
function refusePlainWord(json: Members, name: string, position: Position): void {
  const value = position.refuseWords ? json[name] : undefined
  if (typeof value !== 'string' || !/^[A-Za-z]?[a-z]{3,}$/.test(value) || hasType(json)) return
  if (Buffer.from(value, 'base64').toString().includes('\uFFFD')) {
    const at = { ...position, path: joinPath(position.path, name) }
    addProblem(
      at,
      `${quoteInput(value)} reads as a word`,
      `${suggestShorthands(name)}; base64 needs a contentType`,
    )
  }
}
