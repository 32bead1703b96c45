// Compares the fast codec for frequently called methods with proto-loader. A failure means that
// they decode differently, or that a damaged frame hangs or misleads a node.
// Run: slow

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { fromJSON, type MessageTypeDefinition, type ServiceDefinition } from '@grpc/proto-loader'
import protobuf from 'protobufjs'
import * as fc from '#fast-check'
import { internalCodec } from './index.ts'
import { createLoaderCodec, loaderOptions } from './loader-codecs.ts'
import { readSchemaText } from './schema-text.ts'
import { hotMethods, loadSchedV1, serviceDefinition } from './sched-v1.ts'
import { apiCodecByFullName } from './schema.ts'
import { schemaRoot } from './schema-types.ts'
import { messageArbitrary } from './testing/random-messages.ts'

const plain = fromJSON(JSON.parse(readSchemaText()), loaderOptions)

function messagesOf(packageName: string): protobuf.Type[] {
  const { nestedArray } = schemaRoot().lookup(packageName) as protobuf.Namespace
  return nestedArray.filter((object) => object instanceof protobuf.Type)
}

type Reference = MessageTypeDefinition<object, object>

test('every message decodes to what proto-loader gives, and back (PROTO-2)', async () => {
  for (const type of messagesOf('sched.v1')) {
    const reference = plain[`sched.v1.${type.name}`] as Reference
    const codec = apiCodecByFullName(`sched.v1.${type.name}`)
    const fromPart = createLoaderCodec(type)
    await fc.assert(
      fc.property(messageArbitrary(type), (message) => {
        const bytes = reference.serialize(message)
        const expected = reference.deserialize(bytes)
        assert.deepStrictEqual(codec.decode(bytes), expected, `decode ${type.name}`)
        assert.deepStrictEqual(fromPart.decode(bytes), expected, `part for ${type.name}`)
        assert.deepStrictEqual(fromPart.encode(message), bytes, `part for ${type.name}`)
        const again = reference.deserialize(codec.encode(message))
        assert.deepStrictEqual(again, expected, `encode ${type.name}`)
        const repeated = codec.encode(codec.decode(bytes))
        assert.deepStrictEqual(reference.deserialize(repeated), expected, `re-encode ${type.name}`)
      }),
      { numRuns: type.name === 'Task' || type.name === 'BatchCreateTasksRequest' ? 100 : 6 },
    )
  }
})

test('every method is defined as proto-loader defines it', () => {
  const describeMethods = (service: unknown) =>
    Object.values(service as ServiceDefinition).map((method) => [
      [method.path, method.originalName, method.requestStream, method.responseStream],
      [method.options.idempotency_level, method.options['(google.api.http)']],
    ])
  const names = Object.keys(plain).filter((name) => /^sched\.v1\.\w+Service$/.test(name))
  assert.deepEqual(Object.keys(loadSchedV1()), names)
  for (const name of names) {
    assert.deepEqual(describeMethods(loadSchedV1()[name]), describeMethods(plain[name]))
  }
})

test('fields with their default value are not encoded', () => {
  const codec = apiCodecByFullName('sched.v1.Task')
  const decoded = codec.decode(codec.encode({ taskId: 'a' }))
  assert.equal(codec.encode(decoded).length, 3)
})

test('an encoding that fails, or that begins inside another, leaves the others whole', () => {
  const codec = apiCodecByFullName('sched.v1.Task')
  const task = { taskId: 'a', target: { webhook: { url: 'https://a.example' } } }
  const first = codec.encode(task)
  const expected = Buffer.from(first)
  assert.throws(() => codec.encode({ queue: 'q', target: { webhook: { method: 'FETCH' } } }))
  assert.deepStrictEqual(codec.encode(task), expected)
  const nested = {
    taskId: 'a',
    get target(): object {
      codec.encode({ queue: 'another message' })
      return task.target
    },
  }
  assert.deepStrictEqual(codec.encode(nested), expected)
  assert.deepStrictEqual(first, expected)
})

test('hot methods have fast codecs, the others proto-loader has', () => {
  const paths = Object.entries(loadSchedV1())
    .filter(([name]) => name.endsWith('Service'))
    .flatMap(([, service]) => Object.values(service).map(({ path }) => path))
  for (const path of hotMethods) assert.ok(paths.includes(path), `${path} exists`)
  // Only the fast codec omits an explicitly empty namespace.
  const { GetTask, CountTasks } = serviceDefinition('TaskService')
  assert.equal(GetTask.requestSerialize({ namespace: '' }).length, 0)
  assert.equal(CountTasks.requestSerialize({ namespace: '' }).length, 2)
})

test('a text that is no value of the enum is refused by name, not sent as zero', () => {
  const codec = apiCodecByFullName('sched.v1.GetTaskRequest')
  assert.throws(() => codec.encode({ view: 'VIEW_ALL' }), /no such enum value: VIEW_ALL/)
})

test('a value of a newer schema is kept as a number', () => {
  const codec = apiCodecByFullName('sched.v1.GetTaskRequest')
  assert.deepStrictEqual(codec.decode(codec.encode({ view: 99 })), {
    namespace: '',
    taskId: '',
    view: 99,
    consistency: 'READ_CONSISTENCY_UNSPECIFIED',
  })
})

test('of two members of a oneof the last one sent counts', () => {
  const codec = apiCodecByFullName('sched.v1.Target')
  const both = Buffer.concat([
    codec.encode({ webhook: { url: 'https://a.example' } }),
    codec.encode({ worker: { handler: 'mail' } }),
  ])
  assert.deepStrictEqual(codec.decode(both), { kind: 'worker', worker: { handler: 'mail' } })
})

test('a label named __proto__ is a label', () => {
  const codec = apiCodecByFullName('sched.v1.Task')
  const labels = JSON.parse('{"__proto__":"x","a":"b"}') as object
  const decoded = codec.decode(codec.encode({ labels })) as { labels: object }
  assert.deepStrictEqual(Object.entries(decoded.labels), [
    ['__proto__', 'x'],
    ['a', 'b'],
  ])
  assert.equal(Object.getPrototypeOf(decoded.labels), Object.prototype)
})

describe('malformed bytes (PROTO-4)', () => {
  const codec = apiCodecByFullName('sched.v1.BatchCreateTasksRequest')
  const whole = codec.encode({
    namespace: 'default',
    tasks: [{ taskId: 'a', labels: { k: 'v' }, scheduleTime: { seconds: '1800000000' } }],
  })

  test('a message cut anywhere inside a field is refused', () => {
    const fieldEnds = new Set([0, 9, whole.length])
    for (let length = 0; length < whole.length; length += 1) {
      if (fieldEnds.has(length)) continue
      assert.throws(() => codec.decode(whole.subarray(0, length)), RangeError, `cut at ${length}`)
    }
  })

  test('a nested length that reaches beyond its message is refused, not read into the next', () => {
    // tasks { task_id: length 5 } with two bytes left in the task, more after it.
    const bytes = Buffer.from([0x12, 0x04, 0x12, 0x05, 0x61, 0x61, 0x0a, 0x01, 0x78])
    assert.throws(() => codec.decode(bytes), RangeError)
  })

  test('any bytes are decoded or refused', async () => {
    const damage = fc.record({ at: fc.nat(whole.length - 1), to: fc.nat(255) })
    await fc.assert(
      fc.property(fc.array(damage, { minLength: 1, maxLength: 4 }), (places) => {
        const bytes = Buffer.from(whole)
        for (const { at, to } of places) bytes[at] = to
        try {
          assert.equal(typeof codec.decode(bytes), 'object')
        } catch (error) {
          assert.ok(error instanceof Error && error.name !== 'AssertionError', String(error))
        }
      }),
      { numRuns: 2_000 },
    )
  })
})

describe('internal messages', () => {
  interface Frame {
    readonly from: number
    readonly to: number
    readonly sequence: number
    readonly messages: readonly object[]
  }

  test('64-bit integers and enums are numbers, up to 2^53 (PROTO-3)', () => {
    const codec = internalCodec<Frame & Record<string, unknown>>('RaftFrame')
    const frame = {
      from: 1,
      to: 2,
      sequence: Number.MAX_SAFE_INTEGER,
      messages: [],
      beat: null,
      call: Buffer.alloc(0),
    }
    assert.deepStrictEqual(codec.decode(codec.encode(frame)), frame)
    const beyond = Buffer.from([0x18, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10])
    assert.throws(() => codec.decode(beyond), /9007199254740992 is not a safe integer/)
    assert.throws(() => codec.encode({ ...frame, sequence: 2 ** 53 }), TypeError)
  })

  test('every message decodes to what protobufjs gives, and back', async () => {
    const asNumbers = { longs: Number, defaults: true, oneofs: true }
    for (const type of messagesOf('sched.internal.v1')) {
      const codec = internalCodec(type.name)
      await fc.assert(
        fc.property(messageArbitrary(type), (message) => {
          const reference = type.encode(type.fromObject(message)).finish()
          const expected = type.toObject(type.decode(reference), asNumbers)
          if (!longsAreSafe(expected)) {
            assert.throws(() => codec.decode(reference), /not a safe integer/)
            return
          }
          const decoded = codec.decode(reference)
          assert.deepStrictEqual(withoutPresence(decoded), expected)
          const again = codec.decode(codec.encode(decoded))
          assert.deepStrictEqual(withoutPresence(again), expected)
        }),
        { numRuns: 100 },
      )
    }
  })

  /**
   * Removes the `_field: 'field'` markers of optional fields, which proto-loader adds and
   * protobufjs 8 does not.
   */
  function withoutPresence(value: unknown): unknown {
    if (value === null || typeof value !== 'object' || ArrayBuffer.isView(value)) return value
    if (Array.isArray(value)) return value.map(withoutPresence)
    const isPresence = (name: string, of: unknown): boolean =>
      typeof of === 'string' && name === `_${of}`
    const members = Object.entries(value).filter(([name, of]) => !isPresence(name, of))
    return Object.fromEntries(members.map(([name, of]) => [name, withoutPresence(of)]))
  }

  /**
   * Returns whether all integers are below 2^53. Fractions come from double fields and are exempt.
   */
  function longsAreSafe(value: unknown): boolean {
    if (typeof value === 'number') return !Number.isInteger(value) || Math.abs(value) < 2 ** 53
    if (value === null || typeof value !== 'object' || ArrayBuffer.isView(value)) return true
    return Object.values(value).every(longsAreSafe)
  }
})
