// Tests a burst of due tasks on a leader without free slots. A failure means that it fills its log
// with useless entries, or ignores the rest of the burst until something else wakes it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { soloRaftGroup, soloNode, until } from '#engine/testing/solo-raft-group'
import { anyDefinition, startSoloShard } from '#engine/testing/solo-shard'
import { buildSoloLeader } from '#engine/testing/solo-leader'
import { ExecutorSession } from '#engine/dispatch/executors/executor-session'

const taskCount = 10_000

test('a burst without a free slot is collected, and costs no entries', async (t) => {
  const shard = await startSoloShard(t)
  const { clock, replica, proposer, handle, core } = shard
  const { due } = replica
  const definition = { ...anyDefinition, fireAtMs: clock.wallMs() + 100 }
  const creations = Array.from({ length: taskCount }, (_, i) =>
    commandToFields({ type: 'CreateTask', key: `default/${i}`, definition, requestHash: 0 }),
  )
  const deadlineMs = clock.monotonicMs() + 60_000
  await new Promise<void>((resolve) => {
    proposer.propose(creations, { bytes: 100, deadlineMs }, () => resolve())
  })
  let isWoken = true
  const scheduler = buildSoloLeader({
    handle,
    replica,
    proposer,
    clock,
    session: new ExecutorSession({
      group: soloRaftGroup,
      sessionId: 5,
      nodeId: soloNode,
      ttlMs: 3_000,
      clock,
      executor: { start: () => assert.fail('nothing was to start') },
      random: () => 0,
      onResult: () => {},
    }),
    slots: { reserve: () => 0, release: () => {} },
    wakeAt: () => {
      isWoken = true
    },
  })
  scheduler.lead(replica.appliedTerm)
  clock.pass(100)
  const before = core.lastIndex
  // The burst is recognised immediately, and is then queued in batches 25 ms apart instead of in
  // every scheduler pass.
  const beganMs = clock.monotonicMs()
  for (let step = 0; step < 20; step += 1) {
    scheduler.runPass()
    await until(() => scheduler.isSettled)
  }
  assert.equal(due.readyCount + due.uncollectedCount(), taskCount)
  const turns = 3 + (clock.monotonicMs() - beganMs) / 25
  assert.ok(due.readyCount <= 500 * turns, `${due.readyCount} in ${turns} turns`)
  await until(() => {
    if (isWoken) scheduler.runPass()
    isWoken = false
    return due.readyCount === taskCount && scheduler.isSettled
  })
  assert.ok(core.lastIndex - before <= 2, `${core.lastIndex - before} entries`)
})
