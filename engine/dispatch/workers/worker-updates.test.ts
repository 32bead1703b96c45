// Tests how reports on attempts are recorded. A failure means that a report is lost, so that the
// task is sent again, or that it ends the wrong attempt.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { buildSuccessReport } from '#engine/gateway/worker-reports'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { anyDefinition, startSoloShard } from '#engine/testing/solo-shard'
import type { Command, Outcome } from '#machine'
import { planTouch } from './worker-updates.ts'

async function start(t: TestContext) {
  const { replica, proposer, clock } = await startSoloShard(t)
  const propose = (commands: readonly Command[]): Promise<readonly Outcome[]> =>
    new Promise((resolve, reject) => {
      const options = { bytes: 100, deadlineMs: clock.monotonicMs() + 60_000 }
      proposer.propose(commands.map(commandToFields), options, (error, told) =>
        error === undefined ? resolve(told) : reject(error),
      )
    })
  return { replica, clock, propose }
}

test('a report counts behind the answer that hands its attempt over (LEASE-6)', async (t) => {
  const { replica, clock, propose } = await start(t)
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
  const report = buildSuccessReport({}, nowMs)
  const { commands, answer } = planTouch(
    { sessions: [], touches: [], results: [{ key, token, byReceiver: true, report }] },
    { machine: () => replica.machine, random: () => 0 },
    nowMs,
  )
  // The executor's ACCEPTED result is in the same entry, ahead of the report.
  const result = { ...report, task: number, token, jitter: 0, backoffMs: 60_000 }
  const handsOver = { ...result, outcome: 'ACCEPTED' } as const
  const outcomes = await propose([
    { type: 'CompleteAttempts', sessionId, results: [handsOver] },
    ...commands,
  ])
  assert.deepEqual(answer(outcomes.slice(1)).results, [true])
  assert.equal(replica.machine.readTask(key)?.state, 'COMPLETED')
})

test('each result of a batch counts, but none under an earlier token (LEADER-7)', async (t) => {
  const { replica, clock, propose } = await start(t)
  const keys = ['default/a', 'default/b', 'default/c']
  const nowMs = clock.wallMs()
  const definition = { ...anyDefinition, fireAtMs: nowMs }
  const sessionId = 5
  await propose([
    { type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false },
    ...keys.map((key): Command => ({ type: 'CreateTask', key, definition, requestHash: 0 })),
    { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 10_000 },
    { type: 'GrantLeases', sessionId, start: true, keys },
  ])
  const results = keys.map((key) => {
    const { token = 0 } = replica.machine.readTask(key)?.lease ?? {}
    const shown = key === 'default/c' ? token - 1 : token
    return { key, token: shown, byReceiver: true, report: buildSuccessReport({}, nowMs) } as const
  })
  const { commands, answer } = planTouch(
    { sessions: [], touches: [], results },
    { machine: () => replica.machine, random: () => 0 },
    nowMs,
  )
  assert.deepEqual(answer(await propose(commands)).results, [true, true, false])
  const states = keys.map((key) => replica.machine.readTask(key)?.state)
  assert.deepEqual(states, ['COMPLETED', 'COMPLETED', 'RUNNING'])
})
