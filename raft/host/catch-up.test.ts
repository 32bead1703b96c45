// Tests when a leader gives up on a snapshot. A failure means that a large replica never catches
// up, or that a dead or hopeless one wastes its leader's memory and time (HOST-13).
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { defined } from '#base/assert'
import { CatchUp } from './catch-up.ts'
import type { SnapshotCut } from './ports.ts'
import { retainedBytesCatchUpMax } from './raft-group.ts'
import { until } from './testing/memory-ports.ts'
import { propose, Trio } from './testing/trio.ts'

const minuteMs = 60_000

test('a stream may take any time, and the silence after it grows with its size', () => {
  const cut = { meta: { index: 7 }, readShare: 0.25 } as SnapshotCut
  const [small, large] = [new CatchUp(cut, 0), new CatchUp(cut, 0)]
  large.noteSent(0, 3e9)
  large.noteSent(0, 3e9)
  assert.deepEqual(large.measure(10), { doneBytes: 3e9, totalBytes: 12e9, leftMs: 30 })
  const abandonedAt = (minute: number): boolean[] =>
    [small, large].map((one) => one.isAbandoned(minute * minuteMs))
  assert.deepEqual(abandonedAt(600), [false, false])
  for (const one of [small, large]) one.noteStreamEnded(600 * minuteMs)
  assert.deepEqual(abandonedAt(630), [true, false])
  assert.deepEqual(abandonedAt(660), [true, true])
})

/** Holds up a snapshot while the leader logs `loggedBytes`. Returns whether it dropped any. */
async function catchUpAfter(t: TestContext, loggedBytes: number, catchUpBytesMax = Infinity) {
  const trio = new Trio({ seed: 1, electionTicks: 500, catchUpBytesMax })
  t.after(() => trio.stop())
  trio.node(1).handle.campaign()
  const leader = await trio.waitForLeader()
  const lagging = trio.node((leader.id % 3) + 1)
  const append = async (count: number, bytes: number): Promise<void> => {
    for (let i = 0; i < count; i += 1) {
      await propose(leader, 'x'.repeat(bytes))
      for (const { handle } of trio.nodes)
        handle.flushed(defined(handle.appliedMeta(), 'no install'))
    }
  }
  trio.network.cutOff.add(lagging.id)
  await until(() =>
    leader.handle.status().peers.some((one) => one.node === lagging.id && !one.recentActive),
  )
  await append(8, 600_000)
  trio.network.holdsChunks = true
  trio.network.cutOff.delete(lagging.id)
  await until(() => trio.network.chunksSent > 0)
  const heldAtIndex = leader.core.lastIndex
  await append(34, loggedBytes / 32)
  const hasDroppedEntries = leader.core.firstIndex > heldAtIndex + 1
  trio.network.holdsChunks = false
  await until(() => lagging.machine.appliedIndex === leader.machine.appliedIndex)
  assert.equal(lagging.machine.installs, 1)
  trio.check()
  return hasDroppedEntries
}

test('a snapshot that the log has left behind is replaced before it is installed', async (t) => {
  assert.equal(await catchUpAfter(t, retainedBytesCatchUpMax), true)
})

test('a node with little memory keeps less of its log for a snapshot', async (t) => {
  assert.equal(await catchUpAfter(t, 4 << 20), false)
  assert.equal(await catchUpAfter(t, 4 << 20, 2 << 20), true)
})
