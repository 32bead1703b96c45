// Tests the write-ahead log with an I/O error at each write, sync, rename and removal: during
// normal writing, during recovery, and while damaged files are quarantined. After any error and any
// following power loss, the next start must return the acknowledged rounds, plus at most the whole
// failed round, and lose no Raft group. log-rot.test.ts covers corruption at rest.
// Run: slow

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { createPrng } from '#base/prng'
import type { LogStore } from '#raft/host/ports'
import { listSeeds } from '#seeds'
import { walFindings } from './dump-wal.ts'
import { directory, open, record, restart, segmentsIn } from '../testing/log-fixture.ts'
import { LogModel } from '../testing/memory-store.ts'
import {
  crashImage,
  type DiskImage,
  type DiskRequest,
  keepEverything,
  loseEverything,
  loseSectors,
  SimulatedDisk,
} from '../testing/simulated-files.ts'
import { describeRaftGroups, Workload, type WorkloadOptions } from '../testing/store-workload.ts'
import { WalWriteError } from './wal-errors.ts'
import { decodeSegmentHeader, segmentHeaderBytes } from './wal-format.ts'
import { raftGroupsOf } from './wal-parts.ts'
import { SegmentReader } from './wal-reader.ts'
import { preallocatedSize } from './wal-scan.ts'

describe('the log after a torn tail', () => {
  // Otherwise, the rest of a torn round would remain after the new end, or the next start would
  // reject a valid file as too short.
  it('leaves zeros behind the last frame, laid out to the full step', async () => {
    for (let seed = 0; seed < 40; seed += 1) {
      const run = await record({ seed, rounds: 12 })
      const steps = run.disk.steps.findLastIndex((step) => step.type === 'write') + 1
      const torn = crashImage(run.disk.base, run.disk.steps.slice(0, steps), {
        names: (pending) => pending,
        data: ({ bytes }) => [[seed * 5, bytes.length]],
      })
      const disk = new SimulatedDisk(torn)
      await restart(disk)
      const image = disk.image()
      const path = segmentsIn(image).at(-1) as string
      const bytes = image.get(path) as Uint8Array
      const file = await disk.files.open(path, 'read')
      const header = decodeSegmentHeader(bytes)
      const reader = await SegmentReader.open(file, header.mark)
      let end = segmentHeaderBytes
      for (;;) {
        const frame = await reader.frameAt(end)
        if (!('head' in frame)) break
        end = frame.end
      }
      assert.equal(await reader.endOfContent(end), end, `seed ${seed}`)
      assert.ok(bytes.length >= preallocatedSize(end, header.growthBytes), `seed ${seed}`)
    }
  })
})

/** An injected error, and how many bytes the write completed before it. */
interface Refusal {
  readonly code: 'EIO' | 'ENOSPC'
  readonly writtenBytes: number
}

const refusals: readonly Refusal[] = [
  { code: 'EIO', writtenBytes: 0 },
  { code: 'ENOSPC', writtenBytes: 0 },
  { code: 'EIO', writtenBytes: 37 },
  // A whole sector of a longer write, and a little more.
  { code: 'ENOSPC', writtenBytes: 517 },
  { code: 'EIO', writtenBytes: 1 << 20 },
]

type Crash = (disk: SimulatedDisk, seed: number) => void

/** The ways in which a run can end after the error. */
const crashes: readonly Crash[] = [
  // Only the process dies, so the page cache keeps its writes, possibly including those that failed
  // to sync.
  (disk) => disk.kill(),
  (disk) => disk.crash(loseEverything),
  (disk) => disk.crash(keepEverything),
  (disk, seed) => disk.crash(loseSectors(createPrng(seed))),
]

/** Identifies reads, whose errors are covered by log-rot.test.ts. */
const isReading = ({ operation, path }: DiskRequest): boolean =>
  operation === 'read' || (operation === 'open' && !path.endsWith('.new'))

/** Identifies the background removal of unneeded segments, which may continue after an error. */
const isReclaiming = ({ operation }: DiskRequest): boolean =>
  operation === 'remove' || operation === 'syncDirectory'

/** Lets the operation at `position` fail. */
class Refuser {
  /** The operation that failed. */
  struckAt: DiskRequest | undefined
  /** The operations that changed the disk after the failure. */
  later: DiskRequest[] = []
  private count = 0

  constructor(disk: SimulatedDisk, position: number, { code, writtenBytes }: Refusal) {
    disk.fault = (request) => {
      if (isReading(request)) return undefined
      if (this.struckAt !== undefined && !isReclaiming(request)) this.later.push(request)
      this.count += 1
      if (this.count - 1 !== position) return undefined
      this.struckAt = request
      return { code, writtenBytes }
    }
  }
}

/** Opens and closes the log, and returns the error if either step fails. */
async function openAndClose(disk: SimulatedDisk): Promise<unknown> {
  try {
    const store = await open(disk)
    await store.close()
    return undefined
  } catch (error) {
    return error
  }
}

/** Returns what a start recovers, and asserts that no Raft group is damaged. */
async function soundStart(disk: SimulatedDisk): Promise<string> {
  const store = await open(disk)
  assert.deepEqual(store.damagedRaftGroups(), [])
  const found = describeRaftGroups(store.recovered())
  await store.close()
  return found
}

const shapes: readonly WorkloadOptions[] = [
  { groupCount: 3, payloadBytesMax: 150 },
  {
    groupCount: 5,
    payloadBytesMax: 700,
    erases: true,
    releaseChance: { numerator: 1, denominator: 2 },
  },
  { groupCount: 4, payloadBytesMax: 90, neverReleased: [2], installs: true },
]

describe('the log and a disk that refuses', () => {
  // The log must stop after a failed write or fsync, or the file could have a hole or wrong data
  // (PITFALL-20). It must also distinguish a full disk from a broken one, and keep what it has
  // acknowledged.
  for (const [at, shape] of shapes.entries()) {
    it(`stops for good, wherever it strikes, and loses nothing: shape ${at}`, async () => {
      const struck = new Map<string, number>()
      for (let position = 0; position < 110; position += 1) {
        for (const kind of [position, position + 2]) {
          const refusal = refusals[kind % refusals.length] as Refusal
          const seed = position * refusals.length + kind
          const operation = await strike(shape, { position, refusal, seed })
          if (operation !== undefined) struck.set(operation, (struck.get(operation) ?? 0) + 1)
        }
      }
      for (const operation of ['write', 'sync', 'rename', 'syncDirectory', 'remove']) {
        assert.ok((struck.get(operation) ?? 0) >= 5, `${operation}: ${struck.get(operation)}`)
      }
    })
  }
})

/**
 * Runs a workload with one injected error, crashes, and restarts twice. Returns the failed
 * operation, if a write was affected.
 */
async function strike(
  shape: WorkloadOptions,
  { position, refusal, seed }: { position: number; refusal: Refusal; seed: number },
): Promise<string | undefined> {
  const disk = new SimulatedDisk()
  const workload = new Workload(createPrng(seed), shape)
  const store = await open(disk)
  const refuser = new Refuser(disk, position, refusal)
  const met = await writeUntilFailure(store, workload, 60)
  if (met === undefined) return undefined
  const { error, legal } = met
  assert.equal(error.code, refusal.code === 'ENOSPC' ? 'DISK_FULL' : 'WAL_WRITE_FAILED')
  const later = [...refuser.later]
  await assert.rejects(store.write(workload.next().round), error)
  await store.close()
  assert.deepEqual(refuser.later, later, 'the disk was written to after a failure')
  const crash = crashes[seed % crashes.length] as Crash
  crash(disk, seed)
  const what = `seed ${seed}: ${refuser.struckAt?.operation} at ${position}, ${refusal.code}`
  const found = await soundStart(disk)
  assert.ok(legal.includes(found), what)
  // What the first start recovered must be durable, because the node may have acted on it.
  disk.crash(loseEverything)
  assert.equal(await soundStart(disk), found, what)
  return refuser.struckAt?.operation
}

describe('the log and a disk that refuses while it is opened', () => {
  // A failed start must not change what the next one reads, for example by leaving a half-truncated
  // tail or an unnamed segment.
  it('the next start finds the same', async () => {
    let struck = 0
    for (const seed of listSeeds(24)) {
      const run = await record({ seed, rounds: 14 })
      const steps = run.disk.steps.length - (seed % 5)
      const policy = loseSectors(createPrng(seed))
      const image = crashImage(run.disk.base, run.disk.steps.slice(0, steps), policy)
      const expected = await soundStart(new SimulatedDisk(image))
      for (let position = 0; ; position += 1) {
        const disk = new SimulatedDisk(image)
        const refusal = refusals[(seed + position) % refusals.length] as Refusal
        const refuser = new Refuser(disk, position, refusal)
        const error = await openAndClose(disk)
        if (refuser.struckAt === undefined) break
        struck += 1
        // An error on the end marker is harmless, because the marker is only a cross-check.
        assert.ok(error === undefined || error instanceof WalWriteError, String(error))
        ;(crashes[position % crashes.length] as Crash)(disk, seed)
        assert.equal(await soundStart(disk), expected, `seed ${seed}, operation ${position}`)
      }
    }
    assert.ok(struck > 150, `only ${struck}`)
  })
})

describe('the log and a process that may not read it', () => {
  // If this breaks, a node that is started by the wrong user, or with too few descriptors, loses
  // its own log.
  it('changes nothing and says why', async () => {
    const run = await record({ seed: 3, rounds: 40, rest: true, neverReleased: [0, 1, 2] })
    const image = run.disk.image()
    for (const code of ['EACCES', 'EMFILE', 'ENOMEM'] as const) {
      let struck = 0
      for (let position = 0; ; position += 1) {
        const disk = new SimulatedDisk(image)
        let count = 0
        disk.fault = (request) => {
          if (!isReading(request)) return undefined
          count += 1
          return count - 1 === position ? { code } : undefined
        }
        const error = await openAndClose(disk)
        if (count <= position) break
        struck += 1
        assert.match(String(error), new RegExp(code))
        disk.kill()
        assert.deepEqual(disk.image(), image, `${code} at ${position}`)
      }
      assert.ok(struck > 8, `${code} struck ${struck} times`)
    }
  })
})

describe('the log and a disk that refuses while damage is quarantined (STORAGE-20)', () => {
  // A worn disk may fail during the quarantine, or fill up with the copy of the intact data.
  it('whatever refuses and is lost, the next start comes to the same groups', async () => {
    let struck = 0
    for (let seed = 0; seed < 6; seed += 1) {
      const image = await damagedImage(seed)
      const expected = await verdictOf(new SimulatedDisk(image))
      assert.ok(expected.damaged.length > 0, 'somebody is lost')
      assert.ok(expected.found.length > 0, 'somebody is not')
      for (let position = 0; ; position += 1) {
        const disk = new SimulatedDisk(image)
        const refusal = refusals[(seed + position) % refusals.length] as Refusal
        const refuser = new Refuser(disk, position, refusal)
        const error = await openAndClose(disk)
        if (refuser.struckAt === undefined) break
        struck += 1
        assert.ok(error === undefined || error instanceof WalWriteError, String(error))
        ;(crashes[position % crashes.length] as Crash)(disk, seed * 1000 + position)
        assert.deepEqual(await verdictOf(disk), expected, `seed ${seed}, operation ${position}`)
        // Once reported, the result must survive another power loss.
        disk.crash(loseEverything)
        assert.deepEqual(await verdictOf(disk), expected, `seed ${seed}, after ${position}`)
      }
    }
    assert.ok(struck > 60, `only ${struck}`)
  })

  // Power fails again while a start is resuming the interrupted work.
  it('power losses on each other’s heels end at the same groups', async () => {
    for (const seed of listSeeds(20)) {
      const prng = createPrng(seed)
      const image = await damagedImage(seed % 6)
      const expected = await verdictOf(new SimulatedDisk(image))
      const disk = new SimulatedDisk(image)
      for (let losses = prng.range(1, 6); losses > 0; losses -= 1) {
        let left = prng.range(0, 14)
        disk.fault = ({ operation }) => {
          if (operation !== 'read') left -= 1
          return left < 0 ? { code: 'EIO', writtenBytes: prng.range(0, 900) } : undefined
        }
        await openAndClose(disk)
        disk.crash(prng.pick([loseSectors(prng), loseEverything, keepEverything]))
      }
      assert.deepEqual(await verdictOf(disk), expected, `seed ${seed}`)
    }
  })
})

/** Builds a fully written log with a flipped bit in a frame that affects only some Raft groups. */
async function damagedImage(seed: number): Promise<DiskImage> {
  const run = await record({ seed, rounds: 30, rest: true, neverReleased: [1], groupCount: 5 })
  const image = run.disk.image()
  let place: { readonly path: string; readonly offset: number } | undefined
  for await (const finding of walFindings(directory, new SimulatedDisk(image).files)) {
    if (finding.type !== 'frame' || finding.head.type !== 'round') continue
    if (raftGroupsOf(finding.parts).length > 3) continue
    place = { path: join(directory, finding.name), offset: finding.offset + 9 }
  }
  assert.ok(place !== undefined, 'some frame is of few groups')
  const bytes = (image.get(place.path) as Uint8Array).slice()
  bytes[place.offset] = (bytes[place.offset] as number) ^ 0x10
  return new Map([...image, [place.path, bytes]])
}

async function verdictOf(disk: SimulatedDisk) {
  const store = await open(disk)
  const damaged = store.damagedRaftGroups()
  const found = describeRaftGroups(store.recovered())
  await store.close()
  return { damaged, found }
}

describe('the log and a removal that fails', () => {
  // If this breaks, old segments pile up until the disk is full, and nobody is told why.
  it('refuses the next write', async () => {
    const disk = new SimulatedDisk()
    const store = await open(disk)
    const workload = new Workload(createPrng(1), { groupCount: 2, payloadBytesMax: 100 })
    disk.fault = ({ operation }) => (operation === 'remove' ? { code: 'EIO' } : undefined)
    const failure = await writeUntilFailure(store, workload, 200)
    assert.equal(failure?.error.code, 'WAL_WRITE_FAILED')
    await store.close()
    disk.kill()
    assert.ok(failure.legal.includes(await soundStart(disk)))
  })
})

async function writeUntilFailure(store: LogStore, workload: Workload, rounds: number) {
  const model = new LogModel()
  for (let i = 0; i < rounds; i += 1) {
    const { releases, round } = workload.next()
    const acknowledged = describeRaftGroups(model.recovered())
    for (const { group, snapshot } of releases) {
      store.release(group, snapshot)
      model.release(group, snapshot)
    }
    model.write(round)
    try {
      await store.write(round)
    } catch (error) {
      assert.ok(error instanceof WalWriteError, String(error))
      return { error, legal: [acknowledged, describeRaftGroups(model.recovered())] }
    }
  }
  return undefined
}
