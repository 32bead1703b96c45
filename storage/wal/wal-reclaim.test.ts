// Checks that the write-ahead log reclaims disk space without deleting entries that are still
// needed.

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { raftGroupId, logIndex, term } from '#base/brand'
import { createPrng } from '#base/prng'
import type { Entry } from '#raft/core'
import { walFindings } from './dump-wal.ts'
import {
  directory,
  open,
  record,
  restart,
  segmentsIn,
  listSegments,
} from '../testing/log-fixture.ts'
import { LogModel } from '../testing/memory-store.ts'
import { SimulatedDisk } from '../testing/simulated-files.ts'
import { describeRaftGroups, Workload } from '../testing/store-workload.ts'
import { emptySnapshot } from './wal-ledger.ts'
import type { WalOptions } from './wal.ts'

const segmentBytesMax = 2048

async function countParts(disk: SimulatedDisk, type: string): Promise<number> {
  let count = 0
  for await (const finding of walFindings(directory, disk.files)) {
    if (finding.type !== 'frame') continue
    count += finding.parts.filter((part) => part.type === type).length
  }
  return count
}

interface Usage {
  readonly disk: SimulatedDisk
  readonly writtenBytes: number
  readonly payloadBytes: number
  readonly final: string
}

async function run(options: {
  neverReleased: number[]
  chance: number
  rounds: number
  payloadBytesMax?: number
  wal?: Partial<WalOptions>
}): Promise<Usage> {
  const disk = new SimulatedDisk()
  const workload = new Workload(createPrng(11), {
    groupCount: 4,
    payloadBytesMax: options.payloadBytesMax ?? 120,
    neverReleased: options.neverReleased,
    installs: options.chance > 0,
    releaseChance: { numerator: options.chance, denominator: 100 },
  })
  const store = await open(disk, options.wal)
  const model = new LogModel()
  let payloadBytes = 0
  for (let i = 0; i < options.rounds; i += 1) {
    const { releases, round } = workload.next()
    for (const { group, snapshot } of releases) {
      store.release(group, snapshot)
      model.release(group, snapshot)
    }
    await store.write(round)
    model.write(round)
    for (const { entries } of round) {
      for (const { payload } of entries) payloadBytes += payload.length
    }
  }
  await store.close()
  let writtenBytes = 0
  for (const step of disk.steps) if (step.type === 'write') writtenBytes += step.bytes.length
  const final = describeRaftGroups(model.recovered())
  return { disk, writtenBytes, payloadBytes, final }
}

/** The index of round `i` when two groups take turns. */
const index = (i: number): number => Math.ceil(i / 2)

const entryAt = (index: number): Entry => ({
  index: logIndex(index),
  term: term(1),
  kind: 'command',
  payload: new Uint8Array(100).fill(index),
})

describe('reclaiming segments', () => {
  // If this breaks, the disk fills up although everything was released.
  it('keeps few segments when everything is released', async () => {
    const disk = new SimulatedDisk()
    const store = await open(disk)
    for (let i = 1; i <= 300; i += 1) {
      const id = raftGroupId(i % 2)
      if (i > 2)
        store.release(id, { ...emptySnapshot, index: logIndex(index(i) - 1), term: term(1) })
      await store.write([{ group: id, entries: [entryAt(index(i))] }])
      assert.ok(
        listSegments(disk).length <= 3,
        `${listSegments(disk).length} segments in round ${i}`,
      )
    }
    await store.close()
    const removed = disk.steps.filter((step) => step.type === 'remove').length
    assert.ok(removed > 20, `${removed} segments removed`)
  })

  // If this breaks, an idle node keeps the payloads of deleted tasks in its last segment.
  it('frees a segment that was sealed early, once its entries are released', async () => {
    const disk = new SimulatedDisk()
    const store = await open(disk, { growthBytes: 0 })
    const group = raftGroupId(1)
    await store.write([{ group, entries: [entryAt(1)] }])
    store.sealSegment?.()
    await store.write([])
    await store.write([{ group, entries: [entryAt(2)] }])
    assert.equal(listSegments(disk).length, 2)
    store.release(group, { ...emptySnapshot, index: logIndex(1), term: term(1) })
    await store.close()
    assert.equal(listSegments(disk).length, 1)
    const reopened = await open(disk)
    assert.deepEqual(
      reopened.recovered()[0]?.entries.map((entry) => entry.index),
      [2],
    )
    await reopened.close()
  })

  // If this breaks, one group that is never released (a stuck state store, an idle shard) holds all
  // segments forever.
  it('moves the entries of a stuck group out of the way', async () => {
    const disk = new SimulatedDisk()
    const store = await open(disk)
    const model = new LogModel()
    const workload = new Workload(createPrng(5), {
      groupCount: 1,
      payloadBytesMax: 120,
      releaseChance: { numerator: 9, denominator: 10 },
    })
    const stuck = [1, 2, 3, 4, 5, 6].map(entryAt)
    for (const entry of stuck) {
      const write = { group: raftGroupId(9), entries: [entry] }
      await store.write([write])
      model.write([write])
    }
    for (let i = 0; i < 400; i += 1) {
      const { releases, round } = workload.next()
      for (const { group, snapshot } of releases) {
        store.release(group, snapshot)
        model.release(group, snapshot)
      }
      await store.write(round)
      model.write(round)
      assert.ok(
        listSegments(disk).length <= 8,
        `${listSegments(disk).length} segments in round ${i}`,
      )
    }
    assert.ok((await countParts(disk, 'copied')) > 0, 'nothing was moved')
    await store.close()
    assert.equal(await restart(disk), describeRaftGroups(model.recovered()))
  })

  // Copying mostly live segments would rewrite the log repeatedly and free nothing.
  it('copies nothing while most of the log is live', async () => {
    // In small segments, most of a log of small entries is checkpoints.
    const wal = { segmentBytesMax: 8192 }
    const size = { payloadBytesMax: 400, rounds: 150, wal }
    const usage = await run({ neverReleased: [0, 1, 2, 3], chance: 0, ...size })
    assert.equal(await countParts(usage.disk, 'copied'), 0)
    assert.ok(listSegments(usage.disk).length > 10)
    assert.equal(await restart(usage.disk), usage.final)
  })

  // The bound that the documentation promises: twice what is live, plus two segments.
  it('stays within its bound with a stuck group that also grows', async () => {
    const usage = await run({ neverReleased: [3], chance: 60, rounds: 600 })
    const image = usage.disk.image()
    const sizes = segmentsIn(image).map((path) => (image.get(path) as Uint8Array).length)
    const total = sizes.reduce((sum, bytes) => sum + bytes, 0)
    const live = usage.final.split('\n').reduce((sum, line) => sum + line.length / 2, 0)
    // With segments this small, preallocation adds a third to each.
    const bound = (4 / 3) * (Math.max(2 * segmentBytesMax, 2 * live) + 5 * segmentBytesMax)
    assert.ok(total <= bound, `${total} bytes on disk for ${live} live ones`)
    assert.ok(usage.writtenBytes < 12 * usage.payloadBytes, 'most writing is copying')
    assert.equal(await restart(usage.disk), usage.final)
  })

  // The crash tests cover reclaiming only if their workloads trigger it.
  it('happens in the histories that the crash tests use', async () => {
    const { disk } = await record({ seed: 7, rounds: 18, neverReleased: [1] })
    const removed = disk.steps.filter((step) => step.type === 'remove').length
    const copied = await countParts(disk, 'copied')
    assert.ok(removed > 0 && copied > 0, `${removed} segments removed, ${copied} parts copied`)
  })
})
