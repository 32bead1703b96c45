// Tests the encoding of log entries. A failure means that leader and followers apply different
// commands, an entry changes its meaning after a restart, or a rolled-back node cannot read it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { anyDefinition } from '#engine/testing/solo-shard'
import * as fc from '#fast-check'
import type { AttemptResult, Command, CommandBatch, TaskDefinition } from '#machine'
import type { Entry } from '#raft/core'
import { commandToFields, decodeBatch } from './codec/command-codec.ts'
import { defaultRetryPolicy } from './codec/definition-codec.ts'
import { EntryCoder } from './entry-coder.ts'
import { command } from './testing/random-records.ts'
import { natural } from './testing/random-values.ts'

const entryOf = (payload: Uint8Array): Entry => ({ kind: 'command', payload }) as Entry
const read = (payload: Uint8Array): CommandBatch =>
  new EntryCoder(() => false).decode(entryOf(payload))

function propose(commands: readonly Command[], atMs = 1_800_000_000_000) {
  const leader = new EntryCoder(() => true)
  const payload = leader.encode(atMs, commands.map(commandToFields))
  return { payload, onLeader: leader.decode(entryOf(payload)) }
}

const definition: TaskDefinition = {
  fireAtMs: 1_800_000_060_000,
  queue: 'mail',
  priority: 5,
  retry: defaultRetryPolicy,
  attemptTimeoutMs: 30_000,
  startDeadlineMs: 0,
  guarantee: 'AT_LEAST_ONCE',
  retentionMs: 86_400_000,
  spec: Buffer.from('spec'),
}
const create = (changes: Partial<TaskDefinition> = {}): Command => {
  const own = { ...definition, ...changes }
  return { type: 'CreateTask', key: 'shop/a', definition: own, requestHash: 977 }
}
const success: AttemptResult = {
  task: 42,
  token: 7,
  outcome: 'SUCCEEDED',
  status: 200,
  error: '',
  response: Buffer.from('ok'),
  startedAtMs: 5,
  endedAtMs: 6,
  retryAfterMs: 0,
  jitter: 9,
}
const details = { kind: 'WORKER', errorType: 'Busy', contentType: 'a/b', truncated: true } as const
const snooze: AttemptResult = {
  ...success,
  outcome: 'SNOOZED',
  error: 'später',
  details,
  backoffMs: 1_000,
  resetsAttempts: true,
  agesAnew: true,
}
const everyForm: Command[] = [
  { type: 'AdvanceClock', clockMs: 3, sparesSessions: false },
  create(),
  create({ fireAtMs: 4 }),
  { type: 'GrantLeases', sessionId: 2, start: true, keys: ['shop/a', 'shop/b'] },
  { type: 'CompleteAttempts', sessionId: 2, results: [success, snooze] },
]

test('FORMAT-2: leader and followers apply what was proposed', async () => {
  await fc.assert(
    fc.property(natural, fc.array(command, { maxLength: 8 }), (atMs, commands) => {
      const { payload, onLeader } = propose(commands, atMs)
      assert.deepEqual(read(payload), { atMs, commands })
      assert.deepEqual(onLeader, { atMs, commands })
    }),
    { numRuns: 1_500 },
  )
})

test('FORMAT-2: they also agree on text that UTF-8 cannot hold', () => {
  const half = 'a\ud83d'
  const reservation = { key: half, windowMs: 0, onConflict: 'REJECT' } as const
  const results = [
    { ...success, error: half },
    { ...snooze, details: { ...details, errorType: half } },
  ]
  const commands = [
    create({ queue: half }),
    { ...create(), key: half },
    { ...create(), reservation },
    ...results.map((one) => ({ type: 'CompleteAttempts', sessionId: 1, results: [one] })),
  ] as Command[]
  const { payload, onLeader } = propose(commands)
  assert.deepEqual(onLeader, read(payload))
})

test('creations share their settings only while every one is the same', () => {
  const others: Partial<TaskDefinition>[] = [
    ...[{ queue: 'post' }, { priority: 1 }, { guarantee: 'AT_MOST_ONCE' as const }],
    ...[{ attemptTimeoutMs: 1 }, { startDeadlineMs: 1 }, { retentionMs: 1 }],
    ...Object.keys(defaultRetryPolicy).map((name) => ({
      retry: { ...defaultRetryPolicy, [name]: 1 },
    })),
  ]
  const commands = others.flatMap((changes) => [create(), create(changes)])
  assert.deepEqual(read(propose(commands).payload).commands, commands)
  const bytesOf = (count: number): number => propose(Array(count).fill(create())).payload.length
  assert.equal(bytesOf(2) - bytesOf(1), 21 + 'spec'.length + 'shop/a'.length)
})

test('the leader reads no bytes, also when the entry has to wait', () => {
  const leader = new EntryCoder(() => true)
  const creation = create(anyDefinition)
  const entry = entryOf(leader.encode(1, [commandToFields(creation)]))
  const batch = leader.decode(entry)
  const [applied] = batch.commands
  assert.equal(applied?.type === 'CreateTask' && applied.definition.spec, anyDefinition.spec)
  leader.putBack(entry, batch)
  assert.equal(leader.decode(entry), batch)
})

test('FORMAT-2: what the proposer does to its list afterwards changes no entry', () => {
  const keys = ['shop/a']
  const { payload, onLeader } = propose([{ type: 'GrantLeases', sessionId: 1, start: true, keys }])
  keys.pop()
  assert.deepEqual(onLeader, read(payload))
})

test('until the upgrade is finalized, entries have the format of the release before', () => {
  const payload = new EntryCoder(() => false).encode(1, everyForm.map(commandToFields))
  assert.deepEqual(decodeBatch(payload).commands, everyForm)
  assert.throws(() => decodeBatch(propose(everyForm).payload), 'an older build stops at the new')
})

test('the bytes of a packed entry never change', () => {
  const golden = [
    '04ff000000c585317a42',
    '00050000009193010300',
    '01040000006d61696c0500fd307500fe005c260500fde803fec0270900c814fe0014730f',
    '02fdd103ff0000a6d385317a4204000000737065630600000073686f702f61',
    '02fdd1030404000000737065630600000073686f702f61',
    '030201020600000073686f702f610600000073686f702f62',
    '040202',
    '002a0700c800000000020000006f6b05060009',
    '1f2a0708c8070000007370c3a4746572020000006f6b05060009fde80308040000004275737903000000612f',
    '62',
  ].join('')
  assert.equal(Buffer.from(propose(everyForm).payload).toString('hex'), golden)
  assert.deepEqual(read(Buffer.from(golden, 'hex')).commands, everyForm)
})

test('a packed entry that is cut short loses whole commands or is refused', () => {
  const { payload } = propose(everyForm)
  let refusedCount = 0
  for (let end = 1; end < payload.length; end += 1) {
    let commands
    try {
      commands = read(payload.subarray(0, end)).commands
    } catch {
      refusedCount += 1
      continue
    }
    assert.deepEqual(commands, everyForm.slice(0, commands.length))
  }
  assert.equal(refusedCount, payload.length - 1 - (everyForm.length + 1))
})

test('any damage to a packed entry ends its reading', async () => {
  const { payload } = propose(everyForm)
  const place = fc.integer({ min: 1, max: payload.length - 1 })
  await fc.assert(
    fc.property(fc.array(fc.tuple(place, fc.nat(255)), { maxLength: 4 }), (changes) => {
      const damaged = Buffer.from(payload)
      for (const [at, byte] of changes) damaged[at] = byte
      let count = 0
      try {
        count = read(damaged).commands.length
      } catch (error) {
        assert.ok(error instanceof Error)
      }
      assert.ok(count < payload.length)
    }),
    { numRuns: 2_000 },
  )
})

test('an entry does not keep a pool of buffers alive', () => {
  for (const isPacked of [true, false]) {
    const payload = new EntryCoder(() => isPacked).encode(1, [])
    assert.equal(payload.buffer.byteLength, payload.length)
  }
})
