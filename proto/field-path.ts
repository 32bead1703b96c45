// Field paths of update masks: resolves them in decoded messages of sched.v1.

import protobuf from 'protobufjs'
import { apiCodecByFullName, type MessageName, messageType } from './schema.ts'

type Message = Readonly<Record<string, unknown>>

/**
 * Copies the field at `path` from `from` into a copy of `into`; undefined if there is no such
 * field. Below a map the rest of the path is a key. A member of a oneof replaces the others.
 */
export function withField(
  name: MessageName,
  path: string,
  messages: { readonly into: Message; readonly from: Message },
): Message | undefined {
  return copyFieldAt(messageType(name), path.split('.'), messages.into, messages.from)
}

/**
 * Returns the kind of value that is expected at a path: text, free-form JSON (below `payloadJson`),
 * or any other value. For text, a YAML reader keeps a number as it was typed. List elements have
 * their list's kind.
 */
export function findValueKind(
  name: MessageName,
  names: readonly string[],
): 'text' | 'json' | 'value' {
  let type: protobuf.Type | undefined = messageType(name)
  let field: protobuf.Field | undefined
  for (const step of names) {
    const [, bytes = '', form] = /^(\w+)(Text|Json)$/.exec(camelCase(step)) ?? []
    if (type?.fields[bytes]?.type === 'bytes') return form === 'Text' ? 'text' : 'json'
    // The step below a map is a key, which leads to one of its values.
    if (field instanceof protobuf.MapField) field = new protobuf.Field('value', 1, field.type)
    else field = type?.fields[camelCase(step)]
    const inner: protobuf.ReflectionObject | null = field?.resolvedType ?? null
    type = inner instanceof protobuf.Type ? inner : undefined
  }
  return field?.type === 'string' && !(field instanceof protobuf.MapField) ? 'text' : 'value'
}

/**
 * Returns the expected kinds of all paths as a table, for a reader that has no schema. Paths are in
 * camel case, `*` matches any key of a map, and a path that is not listed is a `value`.
 */
export function listValueKinds(name: MessageName): Record<string, 'text' | 'json'> {
  return Object.fromEntries(collectValueKinds(messageType(name), ''))
}

function collectValueKinds(type: protobuf.Type, prefix: string): [string, 'text' | 'json'][] {
  return type.fieldsArray.flatMap((field): [string, 'text' | 'json'][] => {
    const path = prefix + field.name + (field.map ? '.*' : '')
    if (field.resolvedType instanceof protobuf.Type)
      return collectValueKinds(field.resolvedType, `${path}.`)
    if (field.type === 'string') return [[path, 'text']]
    if (field.type !== 'bytes') return []
    return [
      [`${path}Text`, 'text'],
      [`${path}Json`, 'json'],
    ]
  })
}

function copyFieldAt(
  type: protobuf.Type,
  steps: readonly string[],
  into: Message,
  from: Message | undefined,
): Message | undefined {
  const [step = '', ...rest] = steps
  const key = camelCase(step)
  const field = type.fields[key]
  if (field === undefined) return undefined
  const value = from?.[key]
  if (rest.length === 0) return withMember(field, into, value)
  const below = (value ?? undefined) as Message | undefined
  if (field instanceof protobuf.MapField) {
    const entry = rest.join('.')
    // Header names are case-insensitive: `X-Key` replaces `x-key`.
    const isMeant = (name: string): boolean =>
      name === entry || (key === 'headers' && name.toLowerCase() === entry.toLowerCase())
    const kept = Object.entries((into[key] ?? {}) as Message).filter(([name]) => !isMeant(name))
    const given = Object.entries(below ?? {}).filter(([name]) => isMeant(name))
    return { ...into, [key]: Object.fromEntries([...kept, ...given]) }
  }
  const inner = field.repeated ? null : field.resolvedType
  if (!(inner instanceof protobuf.Type)) return undefined
  const above = (into[key] ?? createDefaultMessage(inner)) as Message
  const part = copyFieldAt(inner, rest, above, below)
  return part && withMember(field, into, part)
}

function withMember(field: protobuf.Field, into: Message, value: unknown): Message {
  const { name, partOf } = field
  // A oneof of one member is how protobuf writes `optional`.
  if (partOf === null || partOf.oneof.length === 1) {
    if (value !== undefined) return withValue(into, name, value)
    return withValue(into, name, createDefaultMessage(field.parent as protobuf.Type)[name])
  }
  const others = partOf.oneof.reduce((left, member) => withValue(left, member, undefined), into)
  const isSet = value !== undefined && value !== null
  return isSet ? { ...others, [partOf.name]: name, [name]: value } : others
}

/** A message with the default values that readers of decoded messages rely on. */
function createDefaultMessage({ fullName }: protobuf.Type): Message {
  return apiCodecByFullName(fullName.slice(1)).decode(new Uint8Array(0)) as Message
}

function withValue(into: Message, key: string, value: unknown): Message {
  const { [key]: _, ...others } = into
  return value === undefined ? others : { ...others, [key]: value }
}

export function camelCase(name: string): string {
  // Most names of a request are in camel case already, and the replacement is slow even for those.
  if (!name.includes('_')) return name
  return name.replaceAll(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase())
}

export const snakeCase = (name: string): string =>
  name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)

/** Spells a path as the .proto files do. Map keys are left unchanged. */
export function maskPath(type: protobuf.Type, path: string): string {
  const [step = '', ...rest] = path.split('.')
  const field = type.fields[camelCase(step)]
  const name = snakeCase(step)
  if (rest.length === 0) return name
  const below = rest.join('.')
  const isMessage = field?.resolvedType instanceof protobuf.Type && !field.map
  return `${name}.${isMessage ? maskPath(field.resolvedType as protobuf.Type, below) : below}`
}
