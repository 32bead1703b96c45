// Converts the bytes of a message to canonical ProtoJSON. The converter of protobufjs visits every
// declared field, and most of them are unset; the bytes hold only those that are set.
// The bytes must come from our own encoder, which packs its lists and writes no unknown field.

import protobuf from 'protobufjs'
import protojson from 'protobufjs/ext/protojson.js'
import { codecRuntime } from './fast-codec.ts'
import type { JsonValue } from './json-input.ts'
import { type WireField, type WireFields, wireFieldsOf } from './wire-fields.ts'

type JsonObject = Record<string, JsonValue>

export function decodeToJson(type: protobuf.Type, bytes: Buffer): JsonValue {
  return readMessage(protobuf.Reader.create(bytes), wireFieldsOf(type), bytes.length)
}

function readMessage(reader: protobuf.Reader, fields: WireFields, end: number): JsonObject {
  const json: JsonObject = {}
  while (reader.pos < end) {
    const field = fields[reader.uint32() >>> 3] as WireField
    const { name, isList, declared } = field
    if (!isList) json[name] = readValue(reader, field)
    else if (declared.map) readMapEntry(reader, (json[name] ??= {}) as JsonObject)
    else readListItems(reader, field, (json[name] ??= []) as JsonValue[])
    // As in a decoder, the last member of a oneof wins.
    for (const other of declared.partOf?.oneof ?? []) {
      if (other !== name && other in json) delete json[other]
    }
  }
  return json
}

/** An entry is its length, a tag, the key, a tag and the value. Both are always strings. */
function readMapEntry(reader: protobuf.Reader, map: JsonObject): void {
  reader.uint32()
  const key = reader.skip(1).string()
  codecRuntime.put(map, key, reader.skip(1).string())
}

function readListItems(reader: protobuf.Reader, field: WireField, list: JsonValue[]): void {
  const isPacked = field.wireType !== 2
  const end = isPacked ? codecRuntime.end(reader) : reader.pos
  do list.push(readValue(reader, field))
  while (reader.pos < end)
}

function readValue(reader: protobuf.Reader, { declared, fields }: WireField): JsonValue {
  const { type, resolvedType } = declared
  if (resolvedType === null) return readScalar(reader, type)
  if (resolvedType instanceof protobuf.Enum) {
    return codecRuntime.enumName(resolvedType.valuesById, reader.int32())
  }
  // Timestamps, durations and the other well-known types have notations of their own.
  if (type.startsWith('google.protobuf.')) {
    return protojson.toJson(resolvedType, resolvedType.decode(reader, reader.uint32())) as JsonValue
  }
  return readMessage(reader, fields as WireFields, codecRuntime.end(reader))
}

function readScalar(reader: protobuf.Reader, type: string): JsonValue {
  switch (type) {
    case 'string':
    case 'bool':
    case 'int32':
    case 'uint32':
    case 'fixed32':
      return reader[type]()
    case 'int64':
    case 'uint64':
      return codecRuntime.longString(reader, type === 'int64')
    case 'bytes':
      return (reader.bytes() as Buffer).toString('base64')
    case 'double': {
      const value = reader.double()
      return Number.isFinite(value) ? value : String(value)
    }
    default:
      throw new TypeError(`type ${type} is not supported`)
  }
}
