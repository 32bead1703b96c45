// Converts REST query parameters to ProtoJSON: `a.b=1&c=x&c=y` → `{ a: { b: 1 }, c: ['x', 'y'] }`.

import type protobuf from 'protobufjs'
import { camelCase } from './field-path.ts'
import { isObject, type JsonValue } from './json-input.ts'
import { type MessageName, messageType } from './schema.ts'

type Target = Record<string, JsonValue>

/** Converts the query to JSON. A parameter that matches no field throws an error that names it. */
export function fromQuery(name: MessageName, query: URLSearchParams): Target {
  const type = messageType(name)
  const json: Target = {}
  for (const key of new Set(query.keys()))
    putAt(json, key, parseParameter(type, key, query.getAll(key)))
  return withLists(type, json)
}

/** Wraps a message in a list where its field is repeated, as for `httpStatuses.first=500`. */
function withLists(type: protobuf.Type, json: Target): Target {
  for (const [name, value] of Object.entries(json)) {
    const { resolvedType: inner, repeated = false } = type.fields[name] ?? {}
    if (!isObject(value) || !inner || !('fields' in inner)) continue
    const message = withLists(inner, { ...value })
    json[name] = repeated ? [message] : message
  }
  return json
}

/** Returns the value at a path, which may be in snake case or camel case. */
export function valueAt(json: Target, path: string): JsonValue | undefined {
  let within: JsonValue | undefined = json
  for (const part of path.split('.')) {
    if (!isObject(within)) return undefined
    within = within[part] ?? within[camelCase(part)]
  }
  return within
}

/** Writes a value at a path in snake case or camel case, and creates the objects on the way. */
export function putAt(json: Target, path: string, value: JsonValue): void {
  const parts = path.split('.').map(camelCase)
  let within = json
  for (const part of parts.slice(0, -1)) {
    const next: JsonValue | undefined = within[part]
    const inner: Target = isObject(next) ? { ...next } : {}
    within[part] = inner
    within = inner
  }
  within[parts.at(-1) as string] = value
}

function parseParameter(type: protobuf.Type, key: string, values: readonly string[]): JsonValue {
  const field = fieldAt(type, key)
  if (field === undefined) throw new Error(`there is no parameter "${key}"`)
  const isMessage = field.resolvedType !== null && 'fields' in field.resolvedType
  if (field.map || (isMessage && !isText(field.resolvedType as protobuf.Type))) {
    throw new Error(`"${key}" has fields of its own: name one of them, as in "${key}.field=value"`)
  }
  if (!field.repeated && values.length > 1) throw new Error(`"${key}" is given more than once`)
  const read = values.map((text) => (field.type === 'bool' ? asBoolean(key, text) : text))
  return field.repeated ? read : (read[0] as JsonValue)
}

/** Messages that ProtoJSON writes as a string. */
function isText({ fullName }: protobuf.Type): boolean {
  return /^\.google\.protobuf\.(?:Timestamp|Duration|FieldMask|\w+Value)$/.test(fullName)
}

function asBoolean(key: string, text: string): boolean {
  if (text !== 'true' && text !== 'false') throw new Error(`"${key}" must be true or false`)
  return text === 'true'
}

function fieldAt(type: protobuf.Type, path: string): protobuf.Field | undefined {
  let within: protobuf.Type | undefined = type
  let field: protobuf.Field | undefined
  for (const part of path.split('.')) {
    field = within?.fields[camelCase(part)]
    const next: protobuf.Type | protobuf.Enum | null | undefined = field?.resolvedType
    within = next !== null && next !== undefined && 'fields' in next ? next : undefined
  }
  return field
}
