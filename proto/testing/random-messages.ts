// Generates random messages of any protobuf type, for tests of the codecs and of JSON.

import type { Arbitrary } from 'fast-check'
import protobuf from 'protobufjs'
import * as fc from '#fast-check'
import { apiCodecByFullName } from '../schema.ts'

type Message = Record<string, unknown>

/** Messages nested deeper than this are empty. */
const depthMax = 4
/** The maximum number of entries in a list or map. */
const countMax = 3
const text = fc.string({ unit: 'binary', maxLength: 8 })

/** Generates valid encoder input: any field may be absent, and a oneof has at most one member. */
export function messageArbitrary(type: protobuf.Type, depth = 0): Arbitrary<Message> {
  const known = wellKnown(type.fullName)
  if (known !== undefined) return known
  const groups = type.oneofsArray.map((oneof) =>
    fc.oneof(
      fc.constant({}),
      ...oneof.fieldsArray.map((field) =>
        fc.record({ [field.name]: fieldArbitrary(field, depth) }),
      ),
    ),
  )
  const plain: Record<string, Arbitrary<unknown>> = {}
  for (const field of type.fieldsArray) {
    if (field.partOf === null) plain[field.name] = fieldArbitrary(field, depth)
  }
  return fc
    .tuple(fc.record(plain, { requiredKeys: [] }), ...groups)
    .map((parts) => Object.assign({}, ...parts) as Message)
}

function fieldArbitrary(field: protobuf.Field, depth: number): Arbitrary<unknown> {
  if (field.map) {
    const entries = fc.array(fc.tuple(text, text), { maxLength: countMax })
    return entries.map((pairs) => Object.fromEntries(pairs))
  }
  const one = value(field, depth)
  return field.repeated ? fc.array(one, { maxLength: countMax }) : one
}

function value(field: protobuf.Field, depth: number): Arbitrary<unknown> {
  const { resolvedType } = field
  if (resolvedType instanceof protobuf.Type) {
    // An empty `Any` names no type, and so is no valid value.
    const isEmpty = depth >= depthMax && resolvedType.fullName !== '.google.protobuf.Any'
    return isEmpty ? fc.constant({}) : messageArbitrary(resolvedType, depth + 1)
  }
  if (resolvedType instanceof protobuf.Enum) {
    return fc.constantFrom(...Object.keys(resolvedType.values))
  }
  return scalar(field.type)
}

function scalar(type: string): Arbitrary<unknown> {
  switch (type) {
    case 'string':
      return text
    case 'bytes':
      return fc.uint8Array({ maxLength: 8 }).map((bytes) => Buffer.from(bytes))
    case 'bool':
      return fc.boolean()
    case 'double':
      return fc.double().map(limitWholeDouble)
    case 'int32':
      return fc.integer()
    case 'uint32':
    case 'fixed32':
      return fc.nat(0xffffffff)
    case 'int64':
      return fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(String)
    case 'uint64':
      return fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(String)
    default:
      throw new TypeError(`no values for type ${type}`)
  }
}

/**
 * Limits whole doubles to 31 bits and avoids -0. JSON has no -0, and a test that looks for unsafe
 * 64-bit integers would mistake a large whole double for one.
 */
function limitWholeDouble(value: number): number {
  return Number.isInteger(value) ? (value % 2 ** 31) + 0 : value
}

/** Generates valid values of the well-known types, which have a JSON notation of their own. */
function wellKnown(fullName: string): Arbitrary<Message> | undefined {
  const nanos = fc.integer({ min: 0, max: 999_999_999 })
  switch (fullName) {
    case '.google.protobuf.Timestamp':
      return fc.record({
        seconds: fc.integer({ min: -62_135_596_800, max: 253_402_300_799 }).map(String),
        nanos,
      })
    case '.google.protobuf.Duration':
      return fc.record({ seconds: fc.nat(315_576_000).map(String), nanos })
    case '.google.protobuf.FieldMask':
      return fc.record({ paths: fc.subarray(['queue', 'schedule_time', 'retry_policy.rules']) })
    case '.google.protobuf.Any':
      return text.map((reason) => ({
        type_url: 'type.googleapis.com/google.rpc.ErrorInfo',
        value: apiCodecByFullName('google.rpc.ErrorInfo').encode({ reason }),
      }))
    default:
      return undefined
  }
}
