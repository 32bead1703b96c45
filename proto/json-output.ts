// Converts a message to canonical ProtoJSON. It takes what the encoder of fast-codec.ts takes, and
// leaves out the same fields, so REST and gRPC give the same answer. Each type gets a generated
// function, because a loop over the reflected fields takes several times as long.

import protobuf from 'protobufjs'
import protojson from 'protobufjs/ext/protojson.js'
import { zeroTest } from './codec-source.ts'
import { codecRuntime } from './fast-codec.ts'
import type { JsonValue } from './json-input.ts'
import { formatDuration, formatTimestamp, type Span } from './json-span.ts'
import { apiCodecByFullName } from './schema.ts'

type Convert = (value: never) => JsonValue

const converters = new Map<protobuf.Type, Convert>()

export function messageToJson(type: protobuf.Type, message: object): JsonValue {
  let convert = converters.get(type)
  if (convert === undefined) converters.set(type, (convert = createConverter(type)))
  return convert(message as never)
}

function createConverter(type: protobuf.Type): Convert {
  const fullName = type.fullName.slice(1)
  if (fullName === 'google.protobuf.Timestamp') return (time) => formatTimestamp(toSpan(time))
  if (fullName === 'google.protobuf.Duration') return (span) => formatDuration(toSpan(span))
  if (!fullName.startsWith('google.protobuf.')) return compileConverter(type)
  // The other well-known types have notations of their own too, but are rare.
  const { encode } = apiCodecByFullName(fullName)
  return (message) => protojson.toJson(type, type.decode(encode(message))) as JsonValue
}

function toSpan({ seconds, nanos }: { seconds?: unknown; nanos?: number }): Span {
  return { seconds: Number(codecRuntime.formatLong(seconds ?? 0, true)), nanos: Number(nanos) | 0 }
}

function compileConverter({ fieldsArray }: protobuf.Type): Convert {
  const lines = fieldsArray.map(
    (field, at) => `if (${buildPresenceTest(field)}) json.${field.name} = convert[${at}](v)`,
  )
  const body = `const json = {}\nlet v\n${lines.join('\n')}\nreturn json`
  // This is safe, since the code contains only the schema's names.
  // oxlint-disable-next-line typescript/no-implied-eval
  const link = new Function('R', 'convert', `'use strict'\nreturn (m) => {\n${body}\n}`) as (
    runtime: typeof codecRuntime,
    convert: readonly Convert[],
  ) => Convert
  return link(codecRuntime, fieldsArray.map(createFieldConverter))
}

/** Generates the condition that reads a field of `m` into `v`, and holds if the field is set. */
function buildPresenceTest(field: protobuf.Field): string {
  const isGiven = `(v = m.${field.name}) != null`
  if (field.map) return `${isGiven} && Object.keys(v).length > 0`
  if (field.repeated) return `${isGiven} && v.length > 0`
  if (field.partOf === null) return isGiven + zeroTest(field)
  // As in a decoder, the last member of a oneof wins.
  const declared = (field.parent as protobuf.Type).fieldsArray
  const later = declared.slice(declared.indexOf(field) + 1)
  const rivals = later.filter(({ partOf }) => partOf === field.partOf)
  return [isGiven, ...rivals.map(({ name }) => `m.${name} == null`)].join(' && ')
}

function createFieldConverter(field: protobuf.Field): Convert {
  if (field.map) return convertMap
  const convert = createValueConverter(field)
  return field.repeated ? (list: readonly never[]) => list.map((one) => convert(one)) : convert
}

/** The keys and values of our maps are always strings. */
function convertMap(map: Readonly<Record<string, unknown>>): JsonValue {
  const json: Record<string, string> = {}
  for (const key of Object.keys(map)) codecRuntime.put(json, toText(key), toText(map[key]))
  return json
}

function createValueConverter({ type, resolvedType, fullName }: protobuf.Field): Convert {
  if (resolvedType instanceof protobuf.Type) return (one) => messageToJson(resolvedType, one)
  if (resolvedType instanceof protobuf.Enum) {
    const { values, valuesById } = resolvedType
    return (one) => codecRuntime.enumName(valuesById, codecRuntime.enumNumber(values, one) | 0)
  }
  const convert = scalarConverters[type]
  if (convert === undefined) throw new TypeError(`field ${fullName}: type ${type} is not supported`)
  return convert
}

/** UTF-8 cannot hold half a surrogate pair, so gRPC replaces it too. */
const toText = (value: unknown): string => String(value).toWellFormed()

const scalarConverters: Readonly<Record<string, Convert>> = {
  string: toText,
  bool: Boolean,
  int32: (value: number) => value | 0,
  uint32: (value: number) => value >>> 0,
  fixed32: (value: number) => value >>> 0,
  int64: (value) => codecRuntime.formatLong(value, true),
  uint64: (value) => codecRuntime.formatLong(value, false),
  double: (value) => (Number.isFinite(Number(value)) ? Number(value) : String(Number(value))),
  bytes: (value) => {
    const { buffer, byteOffset, byteLength } = codecRuntime.bytes(value)
    return Buffer.from(buffer, byteOffset, byteLength).toString('base64')
  },
}
