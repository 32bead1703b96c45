// Tests the limits on lists and maps that are checked before a request is decoded. A failure means
// that one small request can use up the memory of a node, or a full batch is refused.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import protobuf from 'protobufjs'
import { type JsonValue, JsonProblems } from './json-input.ts'
import { fromJson } from './json.ts'
import { apiLimits } from './limits.ts'
import { checkJsonBounds, checkWireBounds } from './request-bounds.ts'
import { apiCodec, type MessageName } from './schema.ts'
import { schemaRoot } from './schema-types.ts'

const many = <T>(count: number, entry: T): T[] => Array.from({ length: count }, () => entry)
const mapOf = (count: number): Record<string, string> =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${at}`, '']))

/** The refusal, which is the same over gRPC and REST; '' if there is none. */
function refusalOf(name: MessageName, message: object): string {
  const [wire, json] = [
    () => checkWireBounds(name, apiCodec(name).encode(message)),
    () => checkJsonBounds(name, message as JsonValue),
  ].map((check) => {
    try {
      check()
      return ''
    } catch (error) {
      assert.ok(error instanceof JsonProblems)
      return error.message
    }
  })
  assert.equal(wire, json)
  return wire ?? ''
}

/** Each list and map in a message, with a function that makes a message with it. */
function* listsIn(type: protobuf.Type): Generator<[protobuf.Field, (value: object) => object]> {
  for (const field of type.fieldsArray) {
    if (field.repeated || field.map) yield [field, (value) => ({ [field.name]: value })]
    if (!(field.resolvedType instanceof protobuf.Type)) continue
    for (const [list, make] of listsIn(field.resolvedType)) {
      yield [list, (value) => ({ [field.name]: field.repeated ? [make(value)] : make(value) })]
    }
  }
}

test('PROTO-9: every list and map of every request is bounded', () => {
  const [seen, map] = [new Set<protobuf.Field>(), mapOf(apiLimits.listEntriesMax + 1)]
  for (const type of (schemaRoot().lookup('sched.v1') as protobuf.Namespace).nestedArray) {
    if (!(type instanceof protobuf.Type) || !type.name.endsWith('Request')) continue
    for (const [field, make] of listsIn(type)) {
      if (seen.has(field)) continue
      seen.add(field)
      const isHeld = field.name === 'heldLeases'
      const count = (isHeld ? 2 * apiLimits.workerCapacityMax : apiLimits.listEntriesMax) + 1
      const entry = field.resolvedType instanceof protobuf.Type ? {} : 1
      const message = make(field.map ? map : many(count, entry))
      assert.match(refusalOf(type.name as MessageName, message), /: has \d+ entries, at most \d+/)
    }
  }
  assert.ok(seen.size > 50)
})

test('a refusal names the list and its own limit; a slight excess is left to the service', () => {
  const batch = (...tasks: object[]): string => refusalOf('BatchCreateTasksRequest', { tasks })
  assert.equal(batch(...many(2_001, {})), 'tasks: has 2001 entries, at most 1000 are allowed')
  const refused = 'tasks[1].retry_policy.rules: has 3000 entries, at most 32 are allowed'
  assert.equal(batch({}, { retryPolicy: { rules: many(3_000, {}) } }), refused)
  assert.equal(batch({ labels: mapOf(1_000) }), '')
})

test('lists count together', () => {
  const batch = (count: number): string => {
    const tasks = many(200, { callbacks: many(count, {}) })
    return refusalOf('BatchCreateTasksRequest', { tasks })
  }
  assert.equal(batch(1_279), '')
  assert.match(batch(1_280), /^request: has more than 256000 entries/)
})

test('bytes that the decoder would read otherwise, or only in part, are refused', () => {
  const tasks = apiCodec('BatchCreateTasksRequest').encode({ tasks: many(1_500, {}) })
  for (const end of [
    [0x12, 0x05],
    [0x10, 0x00],
  ]) {
    const bytes = Buffer.concat([tasks, Buffer.from(end)])
    assert.throws(() => checkWireBounds('BatchCreateTasksRequest', bytes), /is no BatchCreate/)
  }
})

test('JSON has a stated depth, and unknown fields are not all looked at', () => {
  const nested = (depth: number) => JSON.parse('['.repeat(depth) + ']'.repeat(depth)) as JsonValue
  const check = (task: JsonValue): void => checkJsonBounds('CreateTaskRequest', { task })
  const deepest = { payloadJson: nested(apiLimits.jsonDepthMax) }
  check(deepest)
  assert.equal(fromJson('Task', deepest).payload.length, 2 * apiLimits.jsonDepthMax)
  const tooDeep = /task\.payloadJson: is nested more than 1000 levels deep/
  assert.throws(() => check({ payloadJson: nested(10_000) }), tooDeep)
  assert.throws(() => check(mapOf(20_000)), /task: has 20000 fields; Task has \d+/)
})
