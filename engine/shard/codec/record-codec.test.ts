// Checks that tasks and other records are read from disk exactly as they were written.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { raftGroupId } from '#base/brand'
import { membership } from '#engine/cluster/testing/random-messages'
import { latestLevel } from '#base/feature-levels'
import * as fc from '#fast-check'
import {
  type DueRow,
  emptyShardMeta,
  type QueueCounts,
  type ShardMeta,
  type TaskRecord,
  type TimerKind,
} from '#machine'
import { keys } from '#storage'
import { reservationRecord, schedule, task } from '../testing/random-records.ts'
import { list, natural, record } from '../testing/random-values.ts'
import { decodeDueRow, encodeDueValue } from './due-codec.ts'
import { packr } from './layout.ts'
import {
  decodeMeta,
  decodeReservation,
  decodeSchedule,
  decodeTask,
  encodeMeta,
  encodeReservation,
  encodeSchedule,
  encodeTask,
  type StoredMeta,
} from './record-codec.ts'

test('tasks, schedules and reservations are read as they were written', async () => {
  await fc.assert(
    fc.property(task, (drawn) => assert.deepEqual(decodeTask(encodeTask(drawn)), drawn)),
    { numRuns: 300 },
  )
  await fc.assert(
    fc.property(schedule, (drawn) => {
      assert.deepEqual(decodeSchedule(encodeSchedule(drawn)), drawn)
    }),
  )
  await fc.assert(
    fc.property(reservationRecord, (drawn) =>
      assert.deepEqual(decodeReservation(encodeReservation(drawn)), drawn),
    ),
  )
})

test('a packed task is read as it was written, also after many others were packed', async () => {
  const drawn = await fc.sample(task, { numRuns: 1_000 })
  const large = { ...(drawn[0] as TaskRecord), key: `a/${'ü'.repeat(70_000)}` }
  drawn.splice(500, 0, large)
  const packed = drawn.map((one) => encodeTask(one, 2))
  for (const [at, bytes] of packed.entries()) assert.deepEqual(decodeTask(bytes), drawn[at])
})

test('a packed task has the key of its bytes, whichever key the reader expects', async () => {
  const [drawn] = await fc.sample(task, { numRuns: 1, seed: 1 })
  for (const key of ['a/b', 'a/é']) {
    const bytes = encodeTask({ ...(drawn as TaskRecord), key }, 2)
    for (const expected of [key, 'a/c', 'a/\u00c3\u00a9']) {
      assert.equal(decodeTask(bytes, expected).key, key)
    }
  }
})

test('a packed task that is cut short or goes on is refused, unless only rare parts are gone', async () => {
  for (const drawn of await fc.sample(task, { numRuns: 30 })) {
    const bytes = encodeTask(drawn, 2)
    const ends = Array.from({ length: bytes.length - 1 }, (_, at) => at + 1).filter((end) => {
      try {
        return decodeTask(bytes.subarray(0, end)).key === drawn.key
      } catch {
        return false
      }
    })
    assert.ok(ends.length <= 1, `read when cut at ${ends.join()}`)
    assert.throws(() => decodeTask(Buffer.concat([bytes, Buffer.of(0)])))
  }
})

test('FORMAT-1: a build fails at the meta row of a format that it does not know', async () => {
  const [members] = await fc.sample(membership, { numRuns: 1, seed: 1 })
  const meta = { shard: emptyShardMeta, membership: defined(members, 'drawn'), format: 2 } as const
  const bytes = encodeMeta(meta)
  assert.deepEqual(decodeMeta(bytes), meta)
  assert.throws(() => packr.unpack(bytes), /end of buffer not reached/, 'as 0.2.0 reads it')
  const indexing = { ...meta, format: 3, backfill: { belowNumber: 7, afterKey: 'a/b' } } as const
  assert.deepEqual(decodeMeta(encodeMeta(indexing)), indexing)
  bytes[0] = 5
  assert.throws(() => decodeMeta(bytes), /format 5, .* upgrade this node/)

  const atLevel = (level: number): StoredMeta => ({ ...meta, shard: { ...meta.shard, level } })
  assert.equal(encodeMeta(atLevel(12))[0], meta.format, '0.8.0 can read it')
  assert.equal(encodeMeta(atLevel(13))[0], 13, '0.8.0 refuses it')
  assert.deepEqual(decodeMeta(encodeMeta(atLevel(latestLevel))), atLevel(latestLevel))
  const newer = encodeMeta(atLevel(latestLevel + 1))
  assert.throws(() => decodeMeta(newer), /feature level \d+, .* upgrade this node/)
})

test('the meta row is read as it was written', async () => {
  const session = record({ id: natural, nodeId: natural, ttlMs: natural, expiresAtMs: natural })
  const shard: fc.Arbitrary<ShardMeta> = record({
    appliedIndex: natural,
    appliedTerm: natural,
    clockMs: natural,
    nextNumber: natural,
    stateHashHigh: natural,
    stateHashLow: natural,
    taskCount: natural,
    sessions: fc.array(session, { maxLength: 5 }),
  })
  const text = fc.string({ maxLength: 9 })
  const counts: fc.Arbitrary<QueueCounts[]> = list(
    record({ namespace: text, queue: text, counts: list(natural) }),
  )
  const counted = fc.tuple(shard, counts).map(([plain, drawn]) => ({ ...plain, counts: drawn }))
  await fc.assert(
    fc.property(record({ shard: fc.oneof(shard, counted), membership }), (meta) => {
      assert.deepEqual(decodeMeta(encodeMeta(meta)), meta)
    }),
  )
  const until = fc.tuple(fc.oneof(shard, counted), fc.integer({ min: 1, max: 2 ** 50 }))
  const made = until.map(([plain, creationsUntilMs]) => ({ ...plain, creationsUntilMs }))
  const raised = fc.oneof(shard, counted, made).map((plain) => ({ ...plain, level: 10 }))
  const stamped = raised.map((plain) => ({ ...plain, level: 12, stampedFrom: 7 }))
  await fc.assert(
    fc.property(record({ shard: fc.oneof(made, raised, stamped), membership }), (meta) => {
      assert.deepEqual(decodeMeta(encodeMeta(meta)), meta)
    }),
  )
  const payloadBytes = list(fc.tuple(text, natural))
  await fc.assert(
    fc.property(record({ shard: counted, membership, payloadBytes }), (meta) => {
      assert.deepEqual(decodeMeta(encodeMeta(meta)), meta)
    }),
  )
})

test('a row of the due index is read as it was written: time and number from its key', async () => {
  const name = fc.string({ maxLength: 20 }).filter((text) => text.isWellFormed())
  const plain = {
    dueMs: fc.nat(2 ** 31 - 1),
    number: fc.nat(2 ** 31 - 1),
    kind: fc.constantFrom<TimerKind>('FIRE', 'LEASE', 'RETENTION', 'SCHEDULE', 'RESERVATION'),
    priority: fc.nat(9),
    key: name,
  }
  const shared = { queue: name, fairnessKey: name, weight: fc.nat(100) }
  const turn = record({ orderingKey: name, atMs: fc.nat(2 ** 31 - 1), isBetween: fc.boolean() })
  const rows: fc.Arbitrary<DueRow> = fc.oneof(
    record(plain),
    record({ ...plain, extra: record(shared) }),
    record({ ...plain, extra: record({ ...shared, turn }) }),
  )
  await fc.assert(
    fc.property(rows, (row) => {
      const key = keys.dueKey(raftGroupId(3), row.dueMs, row.number)
      assert.deepEqual(decodeDueRow({ key, value: encodeDueValue(row) }), row)
    }),
  )
})
