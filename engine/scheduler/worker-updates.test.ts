// If this breaks: a receiver that reports at once is told to stop, and is sent the same again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { completed } from '#engine/api/workers/worker-reports'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { anyDefinition, startSoloShard } from '#engine/testing/solo-shard'
import type { Command, Outcome } from '#machine'
import { planTouch } from './worker-updates.ts'

test('a report counts behind the answer that hands its attempt over (LEASE-6)', async (t) => {
  const { replica, proposer, clock } = await startSoloShard(t)
  const propose = (commands: readonly Command[]): Promise<readonly Outcome[]> =>
    new Promise((resolve, reject) => {
      const options = { bytes: 100, deadlineMs: clock.monotonicMs() + 60_000 }
      proposer.propose(commands.map(commandToFields), options, (error, told) =>
        error === undefined ? resolve(told) : reject(error),
      )
    })
  const key = 'default/a'
  const nowMs = clock.wallMs()
  const sessionId = 5
  const definition = { ...anyDefinition, fireAtMs: nowMs }
  await propose([
    { type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false },
    { type: 'CreateTask', key, definition, requestHash: 0 },
    { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 10_000 },
    { type: 'GrantLeases', sessionId, start: true, keys: [key] },
  ])
  const { number = 0, lease } = replica.machine.readTask(key) ?? {}
  const { token = 0 } = lease ?? {}
  const report = completed({}, nowMs)
  const { commands, answer } = planTouch(
    { sessions: [], touches: [], results: [{ key, token, byReceiver: true, report }] },
    { machine: () => replica.machine, random: () => 0 },
  )
  // What its sender knows by now shares the entry, in front of it.
  const result = { ...report, task: number, token, jitter: 0, backoffMs: 60_000 }
  const handsOver = { ...result, outcome: 'ACCEPTED' } as const
  const outcomes = await propose([
    { type: 'CompleteAttempts', sessionId, results: [handsOver] },
    ...commands,
  ])
  assert.deepEqual(answer(outcomes.slice(1)).results, [true])
  assert.equal(replica.machine.readTask(key)?.state, 'COMPLETED')
})
