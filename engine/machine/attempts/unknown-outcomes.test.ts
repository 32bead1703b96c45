// Tests attempts whose outcome is unknown, and successes that arrive after their lease has expired.
// A failure means that repeats are miscounted, or a restore makes a late success count wrongly.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AttemptResult, Command } from '../command.ts'
import { createMachine } from '../create-machine.ts'
import type { ShardMeta } from '../records/records.ts'
import { MemoryRecords } from '../testing/memory-records.ts'
import { anyDefinition } from '../testing/plain-definition.ts'

const key = 'n/a'
const lose: Command = { type: 'CloseSession', sessionId: 1 }

function report(outcome: AttemptResult['outcome'], more: Partial<AttemptResult> = {}): Command {
  const times = { startedAtMs: 0, endedAtMs: 0, retryAfterMs: 0, jitter: 0 }
  const result = { task: 1, token: 2, outcome, status: 0, error: '', response: Uint8Array.of() }
  return { type: 'CompleteAttempts', sessionId: 1, results: [{ ...result, ...times, ...more }] }
}

/** Starts a shard whose only task is running under the token 2. */
function startAttempt(worker?: string, meta: Partial<ShardMeta> = {}) {
  const records = new MemoryRecords()
  const machine = createMachine({ records, meta: { ...records.meta, ...meta } })
  machine.beginLoad(1_000_000)
  machine.endLoad()
  const apply = (...commands: Command[]): void => {
    machine.apply({ index: machine.appliedIndex + 1, term: 1 }, { atMs: 1, commands })
  }
  /** Returns the causes for which the attempt counts as a repeat. */
  const grant = (): string[] => {
    apply(
      { type: 'AdvanceClock', clockMs: machine.clockMs + 1_000, sparesSessions: false },
      { type: 'OpenSession', sessionId: 1, nodeId: 1, ttlMs: 5_000 },
      { type: 'GrantLeases', sessionId: 1, start: true, keys: [key], worker },
    )
    assert.equal(machine.readTask(key)?.lease?.token, machine.appliedIndex)
    return machine.takeMeasurements().flatMap((one) => (one.type === 'repeated' ? [one.cause] : []))
  }
  apply({ type: 'CreateTask', key, definition: anyDefinition, requestHash: 0 })
  assert.deepEqual(grant(), [])
  return { machine, apply, grant }
}

test('an attempt after an unknown outcome is measured once, by its cause', () => {
  const cases = [
    [lose, undefined, ['NODE_LOST']],
    [lose, 'w', ['WORKER_LOST']],
    [report('BROKEN_OFF'), undefined, ['CONNECTION_LOST']],
    [report('TIMED_OUT'), 'w', ['TIMED_OUT']],
    [report('FAILED_RETRYABLE'), 'w', []],
  ] as const
  for (const [end, worker, causes] of cases) {
    const { apply, grant } = startAttempt(worker)
    apply(end)
    assert.deepEqual(grant(), causes)
    apply(report('SNOOZED', { token: 4, backoffMs: 5, agesAnew: true }))
    assert.deepEqual(grant(), [])
  }
})

test('LEASE-9: after a restore, only an attempt that is on record can succeed late', () => {
  const lostPeriod = { belowNumber: 2, untilMs: 0 }
  const { machine, apply } = startAttempt('w', { lostPeriod })
  apply(lose, report('SUCCEEDED', { key, token: 9 }))
  assert.equal(machine.readTask(key)?.state, 'RETRYING')
  apply(report('SUCCEEDED', { key }))
  assert.equal(machine.readTask(key)?.state, 'COMPLETED')
})
