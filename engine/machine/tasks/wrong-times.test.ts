// Lets a shard's clock run ahead before the upgrade is finalized, so without a rewind. A failure
// means that a task starts before its date, that work which is due at once is stuck, or that a
// replica of the last release would apply the same entries differently (PRESENT-1, PRESENT-2).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rulesSince } from '#base/feature-levels'
import type { AttemptResult, Command } from '../command.ts'
import type { TaskDefinition } from '../records/records.ts'
import { plain, Shard } from '../testing/family-shard.ts'
import { plainDefinition } from './task-rules.ts'

const wrongMs = 500_000
const rightMs = 2_000
const dateMs = 60_000

test('before finalizing, dates wait for the present, and callbacks and released tasks do not', () => {
  const shard = new Shard(rulesSince.waitsCountFromPresent - 1)
  const { shell } = shard
  const apply = (command: Command): void => {
    shell.apply(shell.machine.appliedIndex + 1, { atMs: rightMs, commands: [command] })
  }
  const create = (id: string, more: Partial<TaskDefinition> = {}): void => {
    const definition = { ...plain, fireAtMs: rightMs, ...more }
    apply({ type: 'CreateTask', key: `n/${id}`, definition, requestHash: 0 })
  }
  /** Grants what a leader would take at that time, and returns the ids. */
  const lead = (presentMs: number): string[] => {
    shell.due.collectPutAside(100, presentMs)
    shell.due.collectDue(100, presentMs)
    const keys = shell.due.takeReady(100, presentMs).map(({ key }) => key)
    apply({ type: 'GrantLeases', sessionId: 1, start: true, keys })
    return keys.map((key) => key.slice('n/'.length)).sort()
  }
  const end = (id: string, outcome: AttemptResult['outcome']): void => {
    const { number: task, lease } = shard.task(id)
    const answer = { outcome, status: 0, error: '', response: new Uint8Array(0) }
    const times = { startedAtMs: rightMs, endedAtMs: rightMs, retryAfterMs: 0, jitter: 0 }
    const results = [{ task, token: lease?.token ?? 0, ...answer, ...times }]
    apply({ type: 'CompleteAttempts', sessionId: 1, results })
  }

  shard.advance(wrongMs)
  const callbacks = [{ events: ['SUCCESS'] as const, definition: plain, includesPayload: false }]
  create('calls', { extra: { ...plainDefinition, callbacks } })
  create('dated', { fireAtMs: dateMs })
  create('deadline', { startDeadlineMs: dateMs })
  create('released')
  create('retried')
  assert.deepEqual(lead(rightMs), ['calls', 'deadline', 'released', 'retried'])
  assert.equal(shard.stateOf('deadline'), 'START_DEADLINE', 'it counts from the shard clock')

  end('calls', 'SUCCEEDED')
  end('released', 'NOT_SENT')
  end('retried', 'FAILED_RETRYABLE')
  const [callback = '', ...others] = lead(rightMs)
  assert.deepEqual(others, ['released'])
  assert.equal(shard.task(callback).extra?.cause?.event, 'SUCCESS')
  assert.deepEqual([shard.stateOf(callback), shard.stateOf('released')], ['RUNNING', 'RUNNING'])
  assert.ok(shard.task('retried').nextAttemptAtMs > wrongMs, 'a retry waits for the shard clock')

  assert.deepEqual(lead(dateMs - 1), [])
  assert.deepEqual(lead(dateMs), ['dated'])
  shell.due.checkInvariants()
})
