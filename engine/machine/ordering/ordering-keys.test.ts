// Tests ordering keys. A failure means that two payments of one account could be sent concurrently
// or out of order.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { listSeeds } from '#seeds'
import type { Command } from '../command.ts'
import type { TaskRecord } from '../records/records.ts'
import { plainDefinition } from '../tasks/task-rules.ts'
import { ModelShell } from '../testing/model-shell.ts'
import { isItsTurn } from '../testing/order-model.ts'
import { anyDefinition } from '../testing/plain-definition.ts'
import { randomBatch } from '../testing/random-commands.ts'

const seeds = listSeeds(60)

/**
 * Simulates clients, executors and a leader that proposes arbitrary grants, with one command per
 * entry.
 */
function play(seed: number): number {
  const prng = createPrng(seed)
  const shell = new ModelShell(createPrng(seed + 1_000_000), {
    cleanTasksMax: 6,
    cleanRecordsMax: 6,
  })
  let index = 0
  let granted = 0
  for (let step = 0; step < 120; step += 1) {
    const { atMs, commands } = randomBatch(prng, shell.due)
    for (const command of commands) {
      if (command.type === 'GrantLeases') shell.flushAll()
      const before = command.type === 'GrantLeases' ? shell.records.tasks() : []
      const { clockMs } = shell.machine
      index += 1
      const [outcome] = shell.apply(index, { atMs, commands: [command] })
      if (command.type !== 'GrantLeases' || outcome?.ok !== true) continue
      for (const [position, key] of command.keys.entries()) {
        const at = before.findIndex((task) => task.key === key)
        const task = before[at]
        if (task === undefined) continue
        if (outcome.granted?.includes(position) === true) {
          assert.ok(isItsTurn(task, before, clockMs), `ORDER-7: ${key} began out of turn`)
          granted += task.definition.extra?.orderingKey === undefined ? 0 : 1
        }
        // A grant expires a task that missed its start deadline, which lets the key's next task
        // start.
        const now = shell.machine.readTask(key)
        if (now !== undefined) before[at] = { ...task, ...pick(now) }
      }
    }
    shell.disturb()
    if (prng.range(0, 20) === 0) shell.restart()
    index = shell.machine.appliedIndex
    shell.due.checkInvariants()
  }
  return granted
}

/** Copies the current values, because the state machine mutates its records. */
function pick(task: TaskRecord): Partial<TaskRecord> {
  return { lease: task.lease, state: task.state, nextAttemptAtMs: task.nextAttemptAtMs }
}

test('ORDER-7: no attempt begins out of turn, whatever the leader offers and whoever restarts', () => {
  let granted = 0
  for (const seed of seeds) {
    try {
      granted += play(seed)
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error })
    }
  }
  assert.ok(
    granted > seeds.length,
    `${granted} ordered tasks were granted: too few to say anything`,
  )
})

test('a task that retries holds up the rest, and one that failed for good does not', () => {
  const shell = new ModelShell(createPrng(1), {})
  let index = 0
  const apply = (...commands: readonly Command[]) => {
    index += 1
    return shell.apply(index, { atMs: 0, commands })
  }
  const extra = { ...plainDefinition, orderingKey: 'account 7' }
  const create = (id: string, fireAtMs: number): void => {
    const definition = { ...anyDefinition, fireAtMs, extra }
    apply({ type: 'CreateTask', key: `n/${id}`, definition, requestHash: 0 })
  }
  const offered = (): string[] => {
    shell.due.collectDue(100)
    const keys = shell.due.takeReady(10).map(({ key }) => key)
    for (const key of keys) shell.due.putBackReady(key)
    return keys
  }
  const advance = (clockMs: number): void => {
    apply({ type: 'AdvanceClock', clockMs, sparesSessions: false })
  }
  const end = (outcome: 'SUCCEEDED' | 'FAILED_RETRYABLE' | 'FAILED_PERMANENT'): void => {
    const [lease] = shell.machine.leasesOf(1)
    assert.ok(lease !== undefined)
    const answer = { status: 0, error: '', response: new Uint8Array(0), startedAtMs: 0 }
    const result = { ...answer, endedAtMs: 0, retryAfterMs: 5_000, jitter: 0, outcome }
    const results = [{ ...result, task: lease.number, token: lease.token }]
    apply({ type: 'CompleteAttempts', sessionId: 1, results })
  }
  const grant = (...keys: readonly string[]) =>
    apply({ type: 'GrantLeases', sessionId: 1, start: true, keys })[0]

  apply({ type: 'OpenSession', sessionId: 1, nodeId: 1, ttlMs: 10 ** 9 })
  create('second', 20)
  create('first', 10)
  create('third', 20)
  advance(100)
  assert.deepEqual(offered(), ['n/first'])
  assert.deepEqual(grant('n/second', 'n/first', 'n/third'), { ...done, granted: [1] })
  assert.deepEqual(offered(), [])
  end('FAILED_RETRYABLE')
  assert.deepEqual(offered(), [], 'it holds up the rest')
  shell.flushAll()
  shell.restart()
  assert.deepEqual(grant('n/second'), { ...done, granted: [] }, 'after a restart as well')
  advance(100 + 10_000)
  assert.deepEqual(offered(), ['n/first'])
  grant('n/first')
  end('FAILED_PERMANENT')
  assert.deepEqual(offered(), ['n/second'])
  grant('n/second')
  assert.deepEqual(offered(), [])
  end('SUCCEEDED')
  assert.deepEqual(offered(), ['n/third'])
  apply({ type: 'CancelTask', key: 'n/third', expectedVersion: 0, requestHash: 0 })
  assert.deepEqual(offered(), [])
  shell.due.checkInvariants()
})

const done = { ok: true, version: 0, repeated: false } as const
