// Tests the write-ahead log with corrupted files. For each Raft group, a restart must either return
// what was acknowledged or report the group as damaged. The other groups must keep working.
// Run: slow

import assert from 'node:assert/strict'
import { basename, join } from 'node:path'
import { describe, it } from 'node:test'
import { raftGroupId, logIndex, term } from '#base/brand'
import { createPrng } from '#base/prng'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { walFindings } from './dump-wal.ts'
import { directory, ManualTimerClock, open, record, segmentsIn } from '../testing/log-fixture.ts'
import { describeEachRaftGroup, logShapes, recordHistory } from '../testing/log-histories.ts'
import { runRotCases } from '../testing/log-rot-cases.ts'
import { judgeStart, type RotOutcome } from '../testing/log-rot.ts'
import {
  crashImage,
  type DiskImage,
  loseSectors,
  SimulatedDisk,
} from '../testing/simulated-files.ts'
import { endMarkerName } from './wal-end-marker.ts'
import { WalDamageError } from './wal-errors.ts'
import {
  decodeSegmentHeader,
  encodeSegmentHeader,
  FrameEncoder,
  segmentHeaderBytes,
  segmentName,
} from './wal-format.ts'
import { emptySnapshot } from './wal-ledger.ts'
import { raftGroupsOf, type WalPart } from './wal-parts.ts'

/** Opens the log and returns the recovered and the damaged Raft groups. */
async function foundIn(disk: SimulatedDisk) {
  const store = await open(disk)
  const damaged = new Map(store.damagedRaftGroups().map(({ group, reason }) => [group, reason]))
  const groups = describeEachRaftGroup(store.recovered())
  await store.close()
  return { groups, damaged }
}

const entryAt = (index: number, text: string): Entry => ({
  index: logIndex(index),
  term: term(1),
  kind: 'command',
  payload: new Uint8Array(Buffer.from(text)),
})

interface FramePlace {
  readonly path: string
  readonly offset: number
  readonly end: number
  readonly parts: readonly WalPart[]
}

async function framesOf(image: DiskImage): Promise<readonly FramePlace[]> {
  const frames: FramePlace[] = []
  for await (const finding of walFindings(directory, new SimulatedDisk(image).files)) {
    if (finding.type !== 'frame' || finding.head.type !== 'round') continue
    const { offset, end, parts } = finding
    frames.push({ path: join(directory, finding.name), offset, end, parts })
  }
  return frames
}

function flipped(image: DiskImage, path: string, at: number): DiskImage {
  const bytes = (image.get(path) as Uint8Array).slice()
  bytes[at] = (bytes[at] as number) ^ 0x10
  return new Map([...image, [path, bytes]])
}

describe('rot (PITFALL-21)', () => {
  // No damage may silently drop acknowledged rounds or crash the node.
  it('is never silent, in every kind of log and of damage', async () => {
    const outcomes = new Map<RotOutcome, number>()
    const seeds = listSeeds(10)
    await runRotCases(seeds, (outcome) => {
      outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1)
    })
    // Were damage never noticed, or every group always lost, this would prove nothing.
    for (const outcome of ['whole', 'some groups damaged', 'all groups damaged'] as const) {
      assert.ok(
        (outcomes.get(outcome) ?? 0) > 14 * seeds.length,
        `${outcome}: ${outcomes.get(outcome)}`,
      )
    }
  })

  // If this breaks, some byte of the log is not verified.
  it('is never silent at any byte of a log', async () => {
    const shape = { ...(logShapes[0] as (typeof logShapes)[number]), rounds: 8 }
    const history = await recordHistory(shape, 5)
    for (const path of segmentsIn(history.image)) {
      const bytes = history.image.get(path) as Uint8Array
      const contentEnd = bytes.findLastIndex((byte) => byte !== 0) + 1
      for (let at = 0; at < contentEnd; at += 1) {
        await judgeStart(history, { image: flipped(history.image, path, at) })
      }
    }
  })
})

describe('damage and groups (STORAGE-18)', () => {
  // If this breaks, one rotten sector costs a node every replica that it has.
  it('loses the groups of a lost frame and no others', async () => {
    const groupCount = 8
    const wal = { segmentBytesMax: 1 << 20 }
    const run = await record({ seed: 21, rounds: 40, groupCount, rest: true, wal })
    const image = run.disk.image()
    let sound = 0
    for (const { path, offset, parts } of await framesOf(image)) {
      const { groups, damaged } = await foundIn(
        new SimulatedDisk(flipped(image, path, offset + 20)),
      )
      assert.deepEqual(
        [...damaged.keys()],
        [...raftGroupsOf(parts)].sort((a, b) => a - b),
      )
      for (const reason of damaged.values()) assert.match(reason, /is lost/)
      for (const group of damaged.keys()) assert.equal(groups.has(group), false)
      sound += groups.size
    }
    assert.ok(sound > 80, `${sound} sound groups`)
  })

  // If this breaks, damage in a part of the log that nobody needs any more takes groups out of
  // service.
  it('a checkpoint behind the damage is a new beginning (STORAGE-19)', async () => {
    const disk = new SimulatedDisk()
    const clock = new ManualTimerClock()
    const store = await open(disk, { clock, sealedSegmentsMax: 100 })
    const [pinned, moving] = [raftGroupId(1), raftGroupId(2)]
    await store.write([{ group: pinned, entries: [entryAt(1, 'needed for ever')] }])
    for (let index = 1; index <= 60; index += 1) {
      await store.write([{ group: moving, entries: [entryAt(index, 'x'.repeat(120))] }])
      store.release(moving, { ...emptySnapshot, index: logIndex(index), term: term(1) })
    }
    await store.close()
    const image = disk.image()
    const whole = await foundIn(new SimulatedDisk(image))
    const paths = segmentsIn(image)
    let repaired = 0
    for (const { path, offset, parts } of await framesOf(image)) {
      const { groups, damaged } = await foundIn(new SimulatedDisk(flipped(image, path, offset + 9)))
      const isNeeded = path === paths.at(-1) || raftGroupsOf(parts).includes(pinned)
      assert.deepEqual([...damaged.keys()], isNeeded ? raftGroupsOf(parts) : [])
      if (isNeeded) continue
      assert.deepEqual(groups, whole.groups)
      repaired += 1
    }
    assert.ok(repaired > 20, `${repaired} frames that nobody needed`)
  })

  // If this breaks, a second restart starts a damaged replica, or the replica can never be started
  // again.
  it('a damaged group stays damaged, over restarts and rotations, until it is erased', async () => {
    const run = await record({ seed: 3, rounds: 40, rest: true, neverReleased: [0, 1, 2] })
    const image = run.disk.image()
    const [frame] = (await framesOf(image)).filter(({ path }) => path === segmentsIn(image).at(-1))
    assert.ok(frame !== undefined)
    const disk = new SimulatedDisk(flipped(image, frame.path, frame.offset + 9))
    const first = await foundIn(disk)
    const [group] = first.damaged.keys()
    assert.ok(group !== undefined)
    let store = await open(disk)
    store.recovered()
    const before = segmentsIn(disk.image()).length
    for (let index = 1; index < 20; index += 1) {
      await store.write([{ group: raftGroupId(77), entries: [entryAt(index, 'x'.repeat(500))] }])
    }
    assert.ok(segmentsIn(disk.image()).length > before + 2, 'the log rotated')
    await assert.rejects(store.write([{ group, entries: [entryAt(1, 'new')] }]), /erased first/)
    await store.close()
    assert.deepEqual((await foundIn(disk)).damaged, first.damaged)
    store = await open(disk)
    await store.write([{ group, erase: true, entries: [entryAt(1, 'new')] }])
    await store.close()
    const last = await foundIn(disk)
    assert.equal(last.damaged.has(group), false)
    assert.match(last.groups.get(group) ?? '', /1@1 command/)
  })

  // Quarantined files must not be read again, but must remain available for inspection.
  it('keeps the damaged files under other names', async () => {
    const run = await record({ seed: 3, rounds: 40, rest: true, neverReleased: [0, 1, 2] })
    const image = run.disk.image()
    const paths = segmentsIn(image)
    const disk = new SimulatedDisk(flipped(image, paths[1] as string, 90))
    await foundIn(disk)
    const after = disk.image()
    for (const path of paths) {
      assert.equal(after.has(path), false)
      const expected = path === paths[1] ? flipped(image, path, 90).get(path) : image.get(path)
      assert.deepEqual(after.get(`${path}.damaged`), expected)
    }
  })
})

describe('the end of a log that nobody vouches for', () => {
  // A file system check or an incomplete copy can truncate the last segment by many rounds. No
  // valid frame follows the cut, so only the file's size reveals it.
  it('a last segment that was cut at any byte is damage', async () => {
    const wal = { segmentBytesMax: 1 << 20, growthBytes: 8192 }
    const run = await record({ seed: 5, rounds: 60, wal })
    const image = run.disk.image()
    const path = join(directory, segmentName(1))
    const contentEnd = (await framesOf(image)).at(-1)?.end ?? 0
    assert.ok(contentEnd > 2 * 8192, 'the log is too short to have grown')
    for (let from = 64; from < contentEnd; from += 32) {
      const bytes = (image.get(path) as Uint8Array).slice(0, from)
      const { groups } = await foundIn(new SimulatedDisk(new Map([...image, [path, bytes]])))
      assert.equal(groups.size, 0, `cut at ${from}`)
    }
  })

  // If this breaks, an unreadable page or a misdirected write is mistaken for a round that a crash
  // tore.
  it('an unreadable page, or a frame of the past, is no torn tail', async () => {
    const run = await record({ seed: 5, rounds: 20, wal: { segmentBytesMax: 1 << 20 } })
    const image = run.disk.image()
    const frames = await framesOf(image)
    const last = frames.at(-1) as FramePlace
    const first = frames[0] as FramePlace
    const unreadable = new SimulatedDisk(image)
    unreadable.fault = ({ operation, path, range }) =>
      operation === 'read' &&
      path === last.path &&
      range.until > last.offset &&
      range.from < last.end
        ? { code: 'EIO' }
        : undefined
    assert.equal((await foundIn(unreadable)).groups.size, 0)
    const bytes = Buffer.from(image.get(last.path) as Uint8Array)
    bytes.fill(0, last.offset)
    bytes.copy(bytes, last.offset, first.offset, first.end)
    const covered = new SimulatedDisk(new Map([...image, [last.path, new Uint8Array(bytes)]]))
    assert.equal((await foundIn(covered)).groups.size, 0)
  })
})

describe('putting a log aside (STORAGE-20)', () => {
  // A power loss during the quarantine must neither worsen the damage nor change the result.
  it('survives a power loss at every step', async () => {
    let steps = 0
    for (let seed = 0; seed < 6; seed += 1) {
      const run = await record({ seed, rounds: 30, rest: true, neverReleased: [1], groupCount: 5 })
      const before = run.disk.image()
      const frames = (await framesOf(before)).filter(({ parts }) => raftGroupsOf(parts).length < 4)
      const { path, offset } = frames.at(-1) as FramePlace
      const image = flipped(before, path, offset + 9)
      const disk = new SimulatedDisk(image)
      const expected = await foundIn(disk)
      assert.ok(expected.damaged.size > 0 && expected.groups.size > 0)
      for (let step = 0; step <= disk.steps.length; step += 1) {
        const policy = loseSectors(createPrng(seed * 1000 + step))
        const after = crashImage(image, disk.steps.slice(0, step), policy)
        assert.deepEqual(await foundIn(new SimulatedDisk(after)), expected, `${seed}/${step}`)
        steps += 1
      }
    }
    assert.ok(steps > 60, `${steps} steps`)
  })

  // If this breaks, a disk that keeps corrupting data makes the node repeat the quarantine forever.
  it('gives up on a disk that damages what is written to it', async () => {
    const run = await record({ seed: 3, rounds: 40, rest: true, neverReleased: [0, 1, 2] })
    const image = run.disk.image()
    const disk = new SimulatedDisk(flipped(image, segmentsIn(image)[1] as string, 90))
    disk.fault = ({ operation, path, range }) =>
      operation === 'read' &&
      segmentsIn(new Map([[path, new Uint8Array(0)]])).length > 0 &&
      range.from >= segmentHeaderBytes
        ? { code: 'EIO' }
        : undefined
    await assert.rejects(open(disk), WalDamageError)
  })
})

interface Rewrite {
  readonly path: string
  readonly change: (part: WalPart) => WalPart
  /** Changes only this frame. The later frames still chain to its original checksum. */
  readonly only?: number
}

/** The same segment with changed parts, valid in every other way. */
async function rewritten(image: DiskImage, { path, change, only }: Rewrite): Promise<DiskImage> {
  const bytes = (image.get(path) as Uint8Array).slice()
  let previousCrc = decodeSegmentHeader(bytes).previous.crc
  for await (const finding of walFindings(directory, new SimulatedDisk(image).files)) {
    if (finding.type !== 'frame' || join(directory, finding.name) !== path) continue
    const { mark, number, type } = finding.head
    if (only !== undefined && finding.offset !== only) {
      previousCrc = finding.head.crc
      continue
    }
    const encoder = new FrameEncoder(1000)
    encoder.encode(finding.parts.map(change), finding.trail ?? new Map())
    const { buffers, crc } = encoder.finish({ mark, number, type, previousCrc })
    bytes.set(Buffer.concat(buffers), finding.offset)
    previousCrc = crc
  }
  return new Map([...image, [path, bytes]])
}

describe('the log and its files', () => {
  const whole = () => record({ seed: 3, rounds: 40, neverReleased: [0, 1, 2], rest: true })
  const allGroups = [0, 1, 2]

  async function lost(image: DiskImage, what: RegExp): Promise<readonly number[]> {
    const { damaged } = await foundIn(new SimulatedDisk(image))
    assert.ok(damaged.size > 0, 'nothing was noticed')
    for (const reason of damaged.values()) assert.match(reason, what)
    return [...damaged.keys()]
  }
  const without = (image: DiskImage, path: string): DiskImage =>
    new Map([...image].filter(([name]) => name !== path))

  // If this breaks, a node starts normally although the middle of its log is gone.
  it('says that a segment is missing in the middle', async () => {
    const image = (await whole()).disk.image()
    const paths = segmentsIn(image)
    assert.ok(paths.length >= 4)
    for (const path of paths.slice(1, -1)) await lost(without(image, path), /missing|gone/)
  })

  // The oldest segment still held live entries; the ones after it are whole and agree with each
  // other.
  it('says that the oldest segment was lost while it was needed', async () => {
    const image = (await whole()).disk.image()
    await lost(without(image, segmentsIn(image)[0] as string), /gone with a lost segment/)
  })

  // If this breaks, a node that lost its newest segments starts with an older or empty log.
  it('says that the newest segments are gone', async () => {
    const image = (await whole()).disk.image()
    const paths = segmentsIn(image)
    await lost(without(image, paths.at(-1) as string), /was written, the log ends/)
    const none = paths.reduce(without, image)
    assert.deepEqual(await lost(none, /was written, the log ends/), allGroups)
  })

  // If this breaks, a segment restored from a backup or from another node is taken for this log's
  // own.
  it('believes nothing when a segment of another log is among its own', async () => {
    const image = (await whole()).disk.image()
    const run = await record({ seed: 4, rounds: 40, neverReleased: [0, 1, 2] })
    const other = run.disk.image()
    for (const path of segmentsIn(image).slice(1)) {
      const bytes = other.get(path)
      if (bytes === undefined) continue
      assert.deepEqual(await lost(new Map([...image, [path, bytes]]), /./), allGroups)
    }
  })

  // If this broke, a wrong checkpoint would go unnoticed until the older segments are deleted, and
  // then lose a vote or term.
  it('loses the group whose checkpoint contradicts the segments before', async () => {
    const image = (await whole()).disk.image()
    const path = segmentsIn(image).at(-1) as string
    const changed = await rewritten(image, {
      path,
      change: (part) =>
        part.type === 'checkpoint' && part.group === 1
          ? { ...part, hardState: { ...part.hardState, vote: 0 } }
          : part,
    })
    // The end marker remembers the last frame as well, so it is left out of this case.
    const endMarker = join(directory, endMarkerName)
    assert.deepEqual(await lost(without(changed, endMarker), /the checkpoint says/), [1])
  })

  // Each file is valid by itself, but they do not belong together.
  it('believes nothing when a segment continues from somewhere else', async () => {
    const image = (await whole()).disk.image()
    const path = segmentsIn(image).at(-1) as string
    const bytes = (image.get(path) as Uint8Array).slice()
    const header = decodeSegmentHeader(bytes)
    for (const wrong of [{ crc: header.previous.crc ^ 1 }, { nextNumber: 5 }]) {
      bytes.set(encodeSegmentHeader({ ...header, previous: { ...header.previous, ...wrong } }))
      const changed = new Map([...image, [path, bytes.slice()]])
      assert.deepEqual(await lost(changed, /does not continue/), allGroups)
    }
  })

  // If this breaks, a block from a diverged copy of this log is accepted as acknowledged data.
  it('believes nothing when a frame is of another history of the same segment', async () => {
    const image = (await whole()).disk.image()
    const inverted = (part: WalPart): WalPart =>
      part.type === 'entries'
        ? { ...part, entries: part.entries.map((entry) => ({ ...entry, payload: not(entry) })) }
        : part
    const not = ({ payload }: Entry): Uint8Array => payload.map((byte) => byte ^ 0xff)
    const frames = await framesOf(image)
    const hasText = (part: WalPart): boolean =>
      part.type === 'entries' && part.entries.some(({ payload }) => payload.length > 0)
    const inMiddle = frames.filter(
      ({ path, parts }, i) => frames[i + 1]?.path === path && parts.some(hasText),
    )
    assert.ok(inMiddle.length > 5)
    for (const { path, offset } of inMiddle.slice(0, 5)) {
      const changed = await rewritten(image, { path, change: inverted, only: offset })
      assert.deepEqual(await lost(changed, /does not continue the chain/), allGroups)
    }
  })

  // If this breaks, an older release opens a newer log, misreads it, and writes on. Or data from
  // before the task index is opened, and searches silently miss tasks.
  for (const [version, message] of [
    [3, /or a newer one$/],
    [1, /start schedd 0\.1\.0 on this data first/],
  ] as const) {
    it(`refuses format ${version}`, async () => {
      const image = (await whole()).disk.image()
      const path = segmentsIn(image).at(-1) as string
      const bytes = (image.get(path) as Uint8Array).slice()
      const header = decodeSegmentHeader(bytes)
      bytes.set(encodeSegmentHeader({ ...header, version }))
      const disk = new SimulatedDisk(new Map([...image, [path, bytes]]))
      await assert.rejects(open(disk), { code: 'WAL_FORMAT_TOO_NEW', message, isFinal: true })
      assert.deepEqual(disk.image().get(path), bytes)
    })
  }

  // If this breaks, a crash while a segment was being made keeps the node from starting, or leaves
  // the file forever.
  it('removes a segment that never got its name', async () => {
    const run = await whole()
    const leftover = `${join(directory, segmentName(99))}.new`
    const disk = new SimulatedDisk(new Map([...run.disk.image(), [leftover, new Uint8Array(100)]]))
    const { groups } = await foundIn(disk)
    assert.equal([...groups.values()].join('\n'), run.states.at(-1))
    assert.equal(disk.image().has(leftover), false)
  })

  // The end marker is only a cross-check, so losing it must not invalidate the log.
  it('a lost or damaged end marker harms nobody', async () => {
    const run = await whole()
    const path = join(directory, endMarkerName)
    const image = run.disk.image()
    const garbled = new Map([...image, [path, new Uint8Array(50).fill(7)]])
    for (const changed of [without(image, path), garbled]) {
      const disk = new SimulatedDisk(changed)
      const { groups, damaged } = await foundIn(disk)
      assert.equal(damaged.size, 0)
      assert.equal([...groups.values()].join('\n'), run.states.at(-1))
      assert.ok([...disk.image().keys()].some((name) => basename(name) === endMarkerName))
    }
  })
})
