// Checks that stored events are read back with the same time, queue and position.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { natural, text } from '../testing/random-values.ts'
import { decodeEvents, encodeEvents, type EntryEvents, eventTypes } from './event-codec.ts'

// Few values, so that neighbours often share a field and often do not.
const event = fc.record(
  {
    type: fc.constantFrom(...eventTypes),
    atMs: fc.constantFrom(0, 1_800_000_000_000, 1_800_000_000_001),
    key: text,
    queue: fc.constantFrom('', 'mail', 'größe'),
    state: fc.constantFrom(undefined, 'PENDING' as const, 'SKIPPED' as const),
    attempt: fc.nat(2),
    message: fc.constantFrom('zone a is down', 'ü'),
    shard: fc.integer({ min: 1, max: 3 }),
  },
  { requiredKeys: ['type', 'atMs', 'key', 'queue', 'state', 'attempt'] },
)
const entry = fc.record({ index: natural, events: fc.array(event, { minLength: 1 }) })

test('a row of events is read as it was written, in every format', async () => {
  await fc.assert(
    fc.property(fc.array(entry, { maxLength: 4 }), (entries) => {
      const expected = entries.flatMap(({ index, events }) =>
        events.map((one, place) => ({ ...one, index, place })),
      )
      for (const format of [1, 2, 3] as const) {
        assert.deepEqual(decodeEvents(encodeEvents(entries, format)), expected)
      }
    }),
    { numRuns: 300 },
  )
})

const plain = { atMs: 2, queue: 'q', state: 'PENDING', attempt: 0 } as const
const sample: EntryEvents[] = [
  { index: 5, events: ['a/b', 'a/c'].map((key) => ({ ...plain, type: 'TASK_CREATED', key })) },
  {
    index: 6,
    events: [{ ...plain, type: 'NODE_UP', key: '', attempt: 1, message: 'm', shard: 3 }],
  },
]

test('the bytes of a row never change, and are packed only in state format 3', () => {
  const hex = (format: 2 | 3): string => Buffer.from(encodeEvents(sample, format)).toString('hex')
  assert.equal(
    hex(2),
    '939805000002a3612f62a17101009805010002a3612f63a17101009a06001602a0a1710101a16d03',
  )
  const packed = [
    '03',
    '00010b0502010000007103000000612f62',
    '00010003000000612f63',
    '1601150601010000006d0300000000',
  ]
  assert.equal(hex(3), packed.join(''))
})

test('a packed row that is cut short loses whole events or is refused', () => {
  const bytes = Buffer.from(encodeEvents(sample, 3))
  const counts = Array.from({ length: bytes.length }, (_, at) => at + 1).flatMap((end) => {
    try {
      return decodeEvents(bytes.subarray(0, end)).length
    } catch {
      return []
    }
  })
  assert.deepEqual(counts, [0, 1, 2, 3])
})
