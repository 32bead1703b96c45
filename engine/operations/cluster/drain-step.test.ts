// Tests when a node counts as drained. A failure means that an operator could stop a node that
// still leads shards.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, systemClock } from '#base/clock'
import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { emptyTopology } from '#engine/cluster/metadata/topology'
import { drainNodeStep } from './drain-step.ts'

/** A clock whose timers ignore their delay. */
const clock: Clock = {
  ...systemClock,
  after: (_delayMs, act) => {
    systemClock.soon(act)
    return { cancel: () => {} }
  },
}

const leads = (count: number): NodeReport =>
  ({ groups: Array.from({ length: 6 }, (_, i) => ({ leads: i < count })) }) as unknown as NodeReport

/** Returns how many polls the drain takes, given each poll's answer. Undefined means no answer. */
async function looksUntilDone(
  answers: readonly (NodeReport | undefined)[],
  isAlive: boolean,
): Promise<number> {
  let looks = 0
  const step = drainNodeStep({
    // Each poll takes a second.
    clock: { ...clock, monotonicMs: () => looks * 1_000 },
    stopTimeoutMs: 10_000,
    cluster: { tryCall: async () => answers[Math.min(looks++, answers.length - 1)] } as never,
    isAlive: () => isAlive,
    topology: () => ({ ...emptyTopology, drains: [{ node: 1, reason: '', sinceMs: 1 }] }),
  })
  let cursor: string | undefined = ''
  while (cursor !== undefined) {
    const { cursor: next } = await step({ details: { node: '1' } } as never, cursor, {} as never)
    cursor = next
  }
  return looks
}

test('a node is drained when it was seen twice to lead nothing', async () => {
  assert.equal(await looksUntilDone([leads(2), leads(1), leads(0)], true), 4)
  assert.equal(await looksUntilDone([leads(0), leads(1), leads(0)], true), 4, 'one came back')
})

test('a node that is too busy to answer may lead; one that is gone does not', async () => {
  assert.equal(await looksUntilDone([undefined, undefined, leads(0)], true), 4)
  assert.equal(await looksUntilDone([undefined], false), 2)
})

test('a drain waits for running attempts, but no longer than the stop timeout', async () => {
  const busy = { ...leads(0), attempts: { running: 1, forOthers: 1, slots: 10 } }
  assert.equal(await looksUntilDone([leads(1), busy, busy, busy, leads(0)], true), 5)
  assert.equal(await looksUntilDone([leads(1), busy], true), 12)
})
