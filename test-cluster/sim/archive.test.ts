// Tests the log archive under simulated faults of the cluster and the backup location. A failure
// means that a restore lacks entries that were reported as archived, or that archiving does not
// restart after a gap.
// Run: slow

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { defined } from '#base/assert'
import { createPrng } from '#base/prng'
import { archiveLimits } from '#engine/cluster/backup/archiver'
import { openMetadataMachine } from '#engine/node/restore/offline-raft-group'
import { restoreBackup } from '#engine/node/backup/restore-backup'
import { scratchConfig } from '#engine/node/backup/verify-backup'
import { decodeMeta } from '#engine/shard/codec/record-codec'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { firstSeed } from '#seeds'
import { keys, openStateStore } from '#storage'
import { ArchiveChecker } from './checkers/archive.ts'
import { runEvents, runSeed } from './run.ts'
import type { Simulation } from './simulation.ts'
import { VirtualLocation } from './virtual-location.ts'

/** A seed's remainder by three chooses the location's fault, and these cover all three. */
const seeds = [0, 4, 5, 6].map((offset) => firstSeed + offset)
const faultMs = 9_000
const promisedMs = 10_000
/** Failed backups are repeated at doubling intervals. */
const recoveryMsMax = 600_000
const seen = { overlaps: 0, boundsReached: 0, newChains: 0, replayed: 0 }

for (const seed of seeds) {
  test(`the archive restores the live state after the faults of seed ${seed}`, async (t) => {
    const hasBound = seed % 3 === 0
    const location = new VirtualLocation(createPrng(seed), hasBound ? 20_000 : Infinity)
    let begun: { sim: Simulation; checker: ArchiveChecker } | undefined
    const onBegin = (sim: Simulation): void => {
      begun = { sim, checker: watch(sim, location, hasBound) }
    }
    const onLine = (line: string): void => {
      if (line.includes('too far behind')) seen.boundsReached += 1
      if (line.includes('a new one begins')) seen.newChains += 1
    }
    // Retain little log, so that the entries that the archiver abandons are deleted at the next
    // flush.
    const plan = hasBound ? { retainedBytes: 1_024, safetyMs: 45_000 } : {}
    await runSeed(seed, { location, plan, onBegin, onLine })
    const { sim, checker } = defined(begun, 'the simulation began')
    // A leader that has discarded entries waits for another replica before it skips them. A new
    // backup during that wait would make the archive look as if it had resumed.
    const skippedMs = sim.plan.safetyMs + faultMs + archiveLimits.skipAfterMs
    if (hasBound) await runEvents(sim, () => sim.queue.nowMs > skippedMs)
    const untilMs = sim.queue.nowMs + recoveryMsMax
    await runEvents(sim, () => ageMs(sim) < promisedMs / 2 || sim.queue.nowMs > untilMs)
    const calmUntilMs = sim.queue.nowMs + promisedMs
    await runEvents(sim, () => ageMs(sim) > promisedMs || sim.queue.nowMs > calmUntilMs)
    assert.deepEqual(sim.violations, [], sim.trace.tail(40).join('\n'))
    assert.ok(ageMs(sim) <= promisedMs, `after the heal the archive is ${ageMs(sim)} ms old`)
    seen.overlaps += checker.overlapCount
    seen.replayed += await restoresToLiveState(t, sim, location)
  })
}

// Four arbitrary seeds can miss one of these by chance.
if (firstSeed === 1) {
  test('the seeds met overlaps, the bound and ended chains', (t) => {
    t.diagnostic(`note: ${JSON.stringify(seen)}`)
    for (const [what, count] of Object.entries(seen)) assert.ok(count > 0, what)
  })
}

function watch(sim: Simulation, location: VirtualLocation, hasBound: boolean): ArchiveChecker {
  const { queue, plan } = sim
  const checker = new ArchiveChecker(sim, hasBound)
  location.onWrite = (name, bytes) => checker.written(name, bytes)
  const look = (): void => {
    checker.look()
    queue.after(250, look)
  }
  const change = (): void => {
    location.fault = 'none'
    if (queue.nowMs > plan.safetyMs) return
    // Two seeds of three have a fault that lasts, so that a few seeds reach its consequences.
    if (hasBound) location.fault = 'down'
    else if (plan.seed % 3 === 1) location.fault = { unmounted: 1 }
    else location.drawFault(plan.nodes)
    sim.trace.say('location', JSON.stringify(location.fault))
    queue.after(faultMs, change)
  }
  queue.after(0, look)
  queue.after(faultMs, change)
  return checker
}

/** Returns the archive's age as the least informed node reports it. */
function ageMs({ machines }: Simulation): number {
  const ages = machines.map(({ process }) => {
    const node = process?.node
    return node ? node.quorumBoundedClock.wallMs() - node.archiver.completeMs : Infinity
  })
  return Math.max(...ages)
}

/** Returns the number of replayed entries. */
async function restoresToLiveState(t: TestContext, sim: Simulation, { files }: VirtualLocation) {
  const location = temporaryDirectory(t)
  for (const [path, bytes] of files) {
    mkdirSync(dirname(join(location, path)), { recursive: true })
    writeFileSync(join(location, path), bytes)
  }
  const { shards } = sim.plan
  const config = scratchConfig({
    scratch: temporaryDirectory(t),
    s3: { addressing: 'path' },
    name: 'new',
    shards,
  })
  const { point, entries } = await restoreBackup({ config, location, allowsLackedKeys: true })
  assert.deepEqual(point.archive?.problems, [])
  const nodes = sim.machines.flatMap(({ process }) => process?.node ?? [])
  assert.ok(nodes.every(({ archiver }) => archiver.completeMs <= point.completeMs))
  const store = await openStateStore(join(config.node.dataDirectory, 'state'))
  try {
    for (const [group, { replica }] of nodes.flatMap((node) => [...node.shards.locals])) {
      const { shard } = decodeMeta(defined(store.get(keys.metaKey(group)), 'it has a head'))
      const index: number = point.archive?.groups[group]?.last ?? 0
      const restored = { index, high: shard.stateHashHigh, low: shard.stateHashLow }
      assert.deepEqual(restored, replica.stateHashes.at(index), `shard ${group}`)
    }
    const { resources } = await openMetadataMachine(store)
    const queuesOf = (table: Pick<typeof resources, 'list'> | undefined) =>
      table?.list('queue').map(({ key, version }) => [key, version])
    assert.deepEqual(queuesOf(resources), queuesOf(nodes[0]?.resources.table))
  } finally {
    await store.close()
  }
  return entries
}
