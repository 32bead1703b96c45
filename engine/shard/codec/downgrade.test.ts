// Tests removing new fields from commands during a rolling upgrade. A failure means that replicas
// of two versions interpret one entry differently (TOPOLOGY-17).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { SchedulerError } from '#engine/kernel/errors'
import { anyDefinition } from '#engine/testing/solo-shard'
import * as fc from '#fast-check'
import type { Command } from '#machine'
import { command as anyCommand } from '../testing/random-records.ts'
import { type CommandFields, commandFromFields, commandToFields } from './command-codec.ts'
import { downgrade } from './downgrade.ts'

function older(command: Command, level = 6): Command | string {
  const known = downgrade([commandToFields(command)], level)
  if (known instanceof SchedulerError) return `${known.code}: ${known.message}`
  return commandFromFields(defined(known[0], 'one command'))
}

const named = { type: 'CreateTask', key: 'default/a' } as const
const create = { ...named, definition: anyDefinition, requestHash: 7 }
const reservation = { key: 'k', windowMs: 5, onConflict: 'DEBOUNCE' } as const

test('TOPOLOGY-17: what older nodes do not know is left out, and all else stays', () => {
  for (const maxWaitMs of [0, 60_000]) {
    const bounded = { ...reservation, maxWaitMs }
    assert.deepEqual(older({ ...create, reservation: bounded }), { ...create, reservation })
    const kept = { ...create, memoryMs: 9 }
    assert.deepEqual(older({ ...kept, reservation: bounded }), { ...kept, reservation })
  }
})

test('TOPOLOGY-17: what an older build says itself is the same, byte for byte', () => {
  const said: CommandFields[] = [
    commandToFields({ ...create, reservation }),
    commandToFields({ ...create, reservation, memoryMs: 9 }),
    commandToFields(create),
    commandToFields({ type: 'RenewSession', sessionId: 1 }),
  ]
  assert.deepEqual(downgrade(said, 6), said)
})

test('TOPOLOGY-17: each field stays from its own level on', () => {
  const bounded = { ...create, reservation: { ...reservation, maxWaitMs: 5 } }
  assert.deepEqual(older(bounded, 7), bounded)
  const times = { startedAtMs: 1, endedAtMs: 2, retryAfterMs: 0, backoffMs: 0, jitter: 0 }
  const said = { outcome: 'BROKEN_OFF', status: 0, error: '', response: Buffer.of() } as const
  const plain = { task: 1, token: 1, ...said, ...times }
  const report = { type: 'CompleteAttempts', sessionId: 1 } as const
  const interrupted = { ...report, results: [plain, { ...plain, isInterrupted: true }] }
  assert.deepEqual(older(interrupted, 9), { ...report, results: [plain, plain] })
  assert.deepEqual(older(interrupted, 10), interrupted)
  const late = { ...report, results: [{ ...plain, key: 'default/a' }] }
  assert.deepEqual(older(late, 10), { ...report, results: [plain] })
  const advance = { type: 'AdvanceClock', clockMs: 1, sparesSessions: true } as const
  assert.deepEqual(older({ ...advance, sparedLeases: { token: 1, untilMs: 2 } }, 10), advance)
  const grant = { type: 'GrantLeases', sessionId: 1, start: false, keys: [], worker: 'w' } as const
  assert.deepEqual(older({ ...grant, mayOverrun: true }, 10), grant)
})

test('TOPOLOGY-17: a later command, or a field that must not be dropped, is refused by name', () => {
  const raise = { type: 'RaiseLevel', level: 10 } as const
  assert.match(older(raise, 9) as string, /^UPGRADE_NOT_FINALIZED: RaiseLevel is new.*finalize/)
  const run = { type: 'run', nominalMs: 1, fireAtMs: 1, source: 'CATCHUP', isOwed: true } as const
  const expected = { expectedVersion: 1, expectedNextMs: 1, expectedEndMs: 0 }
  const next = { settledMs: 1, nextNominalMs: 2, awaitsEnd: false, lookAtMs: 0, backlog: undefined }
  const step = { ...expected, items: [run], ...next }
  const owed = { type: 'StepSchedule', key: 'default/s', step } as const
  assert.match(older(owed, 9) as string, /^UPGRADE_NOT_FINALIZED: isOwed in StepSchedule is new/)
  for (const command of [raise, owed]) assert.deepEqual(older(command, 10), command)
})

test('TOPOLOGY-17: a command is treated alike, whether or not a newer one shares its call', async () => {
  // Adding this command forces all commands to be decoded and searched. Otherwise that depends on
  // their stored fields.
  const newer = commandToFields({ ...create, reservation: { ...reservation, maxWaitMs: 1 } })
  const property = fc.property(anyCommand, (drawn) => {
    const fields = commandToFields(drawn)
    const [alone, together] = [downgrade([fields], 6), downgrade([fields, newer], 6)]
    if (together instanceof SchedulerError) assert.deepEqual(alone, together)
    else assert.deepEqual(alone, together.slice(0, 1))
  })
  await fc.assert(property, { numRuns: 400 })
})
