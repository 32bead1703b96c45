// Tests the query for dead letters. A failure means that other tasks are listed among them, and
// redriven with them.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import { type DeadCursor, findDeadLetters } from './dead-letters.ts'

const failure = {
  outcome: 'FAILED_PERMANENT',
  status: 500,
  error: '',
  response: new Uint8Array(0),
  startedAtMs: 0,
  endedAtMs: 0,
  retryAfterMs: 0,
  jitter: 0,
} as const
const asked = { expectedVersion: 0, requestHash: 0 }

test('a page shows what is dead now, whatever the index on disk says', async (t) => {
  const clock = new FrozenClock()
  const driven = await DrivenReplica.open(await temporaryStore(t), clock)
  const { store, replica } = driven
  const { machine } = replica
  const log: Parameters<typeof append>[0] = []
  const apply = async (...commands: Command[]): Promise<void> => {
    append(log, commands)
    await driven.follow(log)
  }
  const names = ['a', 'b', 'c', 'd']
  const definition = { ...anyDefinition, fireAtMs: clock.wallMs() }
  await apply(
    { type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false },
    { type: 'OpenSession', sessionId: 5, nodeId: 1, ttlMs: 60_000 },
    ...names.map((name) => {
      const key = `default/${name}`
      return { type: 'CreateTask' as const, key, definition, requestHash: 0 }
    }),
  )
  const fail = async (...failing: string[]): Promise<void> => {
    const keys = failing.map((name) => `default/${name}`)
    await apply({ type: 'GrantLeases', sessionId: 5, start: true, keys })
    const results = machine
      .leasesOf(5)
      .map(({ number, token }) => ({ ...failure, task: number, token }))
    await apply({ type: 'CompleteAttempts', sessionId: 5, results })
  }
  await fail(...names)
  const page = async (from?: DeadCursor) => {
    const query = { namespace: 'default', queue: 'default', filter: {}, scanMax: 100, limit: 1 }
    const source = { group: replica.group, store, machine }
    return await findDeadLetters(source, { ...query, from }, async (isFirst) => {
      if (isFirst) await replica.flush()
    })
  }
  const first = await page()
  assert.deepEqual(
    first.tasks.map(({ key }) => key),
    ['default/a'],
  )
  // Redrive one task and delete another. The index rows of both are still on disk.
  await apply(
    { type: 'RetryTask', key: 'default/b', fireAtMs: clock.wallMs(), ...asked },
    { type: 'DeleteTask', key: 'default/c', force: false, memoryMs: 0, ...asked },
    { type: 'CreateTask', key: 'default/c', definition, requestHash: 0 },
  )
  // A new task with the same id that fails in the same millisecond has a different position.
  await fail('c')
  const rest = await page(first.next)
  assert.deepEqual(
    rest.tasks.map(({ key }) => key),
    ['default/d'],
  )
})
