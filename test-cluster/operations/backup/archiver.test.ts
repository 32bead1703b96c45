// Checks that log entries kept for the archive are released. Otherwise they stay in memory, and
// their shard rejects writes.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { defined } from '#base/assert'
import type { NodeId } from '#base/brand'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import { Archiver } from '#engine/cluster/backup/archiver'
import { backupSchema } from '#engine/kernel/backup-config'
import { createTicker } from '#engine/testing/job-ticker'
import { temporaryStore } from '#engine/testing/solo-shard'
import { group1, until } from '../../../raft/host/testing/memory-ports.ts'
import { Trio } from '../../../raft/host/testing/trio.ts'

const payload = Buffer.alloc(8 << 20)

/** A group that has applied and flushed `count` large entries, and an archiver that writes none. */
async function keptLog(t: TestContext, count: number) {
  const settings = { location: '/unused', every: '1d', continuous: true }
  const node = { config: backupSchema.parse(settings), nowMs: 0, warnings: [] as string[] }
  const archiver: Archiver = new Archiver({
    self: 1 as NodeId,
    clock: Object.assign(Object.create(systemClock), { monotonicMs: () => node.nowMs }),
    random: createPrng(1).range,
    store: await temporaryStore(t),
    config: () => node.config,
    schedule: () => undefined,
    finalizedLevel: () => assert.fail('there is no schedule'),
    replicas: () => [{ handle }],
    peers: () => [],
    exchange: async () => undefined,
    openStore: () => assert.fail('there is no schedule'),
    warn: (message) => void node.warnings.push(message),
    onFatal: assert.ifError,
  })
  const trio = new Trio({ seed: 1, keptAfter: () => archiver.keptAfter(group1) })
  t.after(() => trio.stop())
  trio.node(1).handle.campaign()
  const { handle } = await trio.waitForLeader()
  for (let i = 0; i < count; i += 1) {
    await new Promise((resolve) => handle.propose(payload, Number.MAX_VALUE, resolve))
  }
  const durable = defined(handle.appliedMeta(), 'nothing is installed')
  await until(() => handle.status().peers.every(({ match }) => match >= durable.index))
  handle.flushed(durable)
  assert.equal(handle.firstIndex, 1)
  const tick = createTicker({ monotonicMs: () => node.nowMs }, archiver.backgroundJobs())
  const secondPasses = (): void => {
    node.nowMs += 1_000
    tick()
  }
  const hearOfArchive = (last: number): void =>
    void archiver.mergePeerProgress({
      archive: '',
      spans: [[group1, { after: 0, last, completeMs: 0 }]],
    })
  return { node, archiver, handle, last: durable.index, secondPasses, hearOfArchive }
}

test('what is archived leaves the log without another flush (ARCHIVE-4)', async (t) => {
  const { archiver, handle, last, secondPasses, hearOfArchive } = await keptLog(t, 2)
  hearOfArchive(last - 1)
  secondPasses()
  await until(() => archiver.keptAfter(group1) > 0)
  secondPasses()
  assert.equal(handle.firstIndex, last)
})

test('entries leave the log when a reload turns the archive off', async (t) => {
  const { node, handle, last, secondPasses } = await keptLog(t, 1)
  node.config = { ...node.config, continuous: false }
  secondPasses()
  assert.equal(handle.firstIndex, last + 1)
})

test('unarchived entries leave the log at its size limit, with a warning', async (t) => {
  const { node, handle, last, secondPasses } = await keptLog(t, 8)
  secondPasses()
  assert.deepEqual([handle.firstIndex, node.warnings.length], [last + 1, 1])
})

test('at the size limit, archived entries leave before the progress is saved, without a gap', async (t) => {
  const { node, handle, last, secondPasses, hearOfArchive } = await keptLog(t, 8)
  hearOfArchive(last - 1)
  secondPasses()
  assert.deepEqual([handle.firstIndex, node.warnings], [last, []])
})
