// The ways in which a failing disk can damage ("rot") the files of a write-ahead log, and the check
// of a restart after that. For each Raft group, a restart must either return exactly what was
// acknowledged or report it as damaged. A second restart must give the same result.
//
// There is one exception. The end marker file records, with a delay, how far the log is durable. If
// the writes after it are damaged and nothing valid follows them, the loss cannot be detected. A
// log that has been idle has no such writes.

import { basename } from 'node:path'
import { raftGroupId, type RaftGroupId, logIndex, term } from '#base/brand'
import type { Prng } from '#base/prng'
import type { RaftGroupWrite } from '#raft/host/ports'
import { endMarkerName } from '../wal/wal-end-marker.ts'
import { openWal } from '../wal/wal.ts'
import { segmentsIn } from './log-fixture.ts'
import { describeEachRaftGroup, type LogHistory } from './log-histories.ts'
import { type DiskImage, SimulatedDisk } from './simulated-files.ts'

/** The files after the damage, and pages that can not be read. */
export interface Rot {
  readonly image: DiskImage
  readonly unreadable?: { readonly path: string; readonly from: number; readonly until: number }
}

/** The files to damage, and their earlier versions. */
export type RotPlace = Pick<LogHistory, 'image' | 'earlier'>

type Kind = (prng: Prng, place: RotPlace, path: string) => Rot

function replaceFile(image: DiskImage, path: string, bytes: Uint8Array | undefined): Rot {
  const next = new Map(image)
  if (bytes === undefined) next.delete(path)
  else next.set(path, bytes)
  return { image: next }
}

const copyFileBytes = (image: DiskImage, path: string): Buffer => Buffer.from(image.get(path) ?? [])

/** Draws a byte range, which is either aligned like a sector or page, or arbitrary. */
function drawBlock(prng: Prng, size: number): { from: number; until: number } {
  const unit = prng.pick([1, 64, 512, 4096])
  const from = prng.range(0, Math.ceil(size / unit)) * unit
  return { from, until: Math.min(size, from + Math.max(unit, prng.range(1, 600))) }
}

function pickOtherSegment(prng: Prng, history: RotPlace, path: string): string {
  const others = segmentsIn(history.image).filter((other) => other !== path)
  return others.length === 0 ? path : prng.pick(others)
}

/** The file as it was at some earlier moment. */
function pickOlderVersion(prng: Prng, { earlier, image }: RotPlace, path: string): Buffer {
  const found = earlier.filter((moment) => moment.has(path))
  return found.length === 0
    ? Buffer.alloc(copyFileBytes(image, path).length)
    : copyFileBytes(prng.pick(found), path)
}

export const rotKinds = {
  flipBits(prng, { image }, path) {
    const bytes = copyFileBytes(image, path)
    for (let flips = prng.range(1, 9); flips > 0; flips -= 1) {
      const at = prng.range(0, bytes.length)
      bytes[at] = (bytes[at] as number) ^ (1 << prng.range(0, 8))
    }
    return replaceFile(image, path, bytes)
  },
  flipBit(prng, { image }, path) {
    const bytes = copyFileBytes(image, path)
    const at = prng.range(0, bytes.length)
    bytes[at] = (bytes[at] as number) ^ (1 << prng.range(0, 8))
    return replaceFile(image, path, bytes)
  },
  zeroBlock(prng, { image }, path) {
    const bytes = copyFileBytes(image, path)
    const { from, until } = drawBlock(prng, bytes.length)
    return replaceFile(image, path, bytes.fill(0, from, until))
  },
  garbleBlock(prng, { image }, path) {
    const bytes = copyFileBytes(image, path)
    const { from, until } = drawBlock(prng, bytes.length)
    for (let at = from; at < until; at += 1) bytes[at] = prng.next()
    return replaceFile(image, path, bytes)
  },
  truncate(prng, { image }, path) {
    const bytes = copyFileBytes(image, path)
    return replaceFile(image, path, bytes.subarray(0, prng.range(0, bytes.length)))
  },
  extend(prng, { image }, path) {
    const more = Buffer.alloc(prng.range(1, 5000), prng.pick([0, 0xff, 0x5a]))
    return replaceFile(image, path, Buffer.concat([copyFileBytes(image, path), more]))
  },
  /** Removes or duplicates some bytes, which shifts all that follow. */
  shift(prng, { image }, path) {
    const bytes = copyFileBytes(image, path)
    const { from, until } = drawBlock(prng, bytes.length)
    const isTwice = prng.range(0, 2) === 0
    const rest = bytes.subarray(isTwice ? from : until)
    return replaceFile(
      image,
      path,
      Buffer.concat([bytes.subarray(0, isTwice ? until : from), rest]),
    )
  },
  /** Simulates a write that the disk put in the wrong place. */
  misdirect(prng, history, path) {
    const { image } = history
    const bytes = copyFileBytes(image, path)
    const source = copyFileBytes(image, prng.pick([path, pickOtherSegment(prng, history, path)]))
    const { from, until } = drawBlock(prng, source.length)
    const unit = prng.pick([1, 512, 4096])
    const at = Math.floor(prng.range(0, bytes.length) / unit) * unit
    source.copy(bytes, at, from, until)
    return replaceFile(image, path, bytes)
  },
  /** Copies whole frames over others, so that valid frames appear in the wrong place. */
  duplicateFrame(prng, { image }, path) {
    const bytes = copyFileBytes(image, path)
    const marks = frameOffsets(bytes)
    if (marks.length < 3) return replaceFile(image, path, undefined)
    const source = prng.range(1, marks.length)
    const from = marks[source] as number
    const until = marks[source + prng.range(1, 4)] ?? from + 200
    bytes.subarray(from, until).copy(bytes, prng.pick(marks))
    return replaceFile(image, path, bytes)
  },
  /** Simulates a write that the disk acknowledged but never performed. */
  staleBlock(prng, history, path) {
    const bytes = copyFileBytes(history.image, path)
    const before = pickOlderVersion(prng, history, path)
    const { from, until } = drawBlock(prng, bytes.length)
    bytes.fill(0, from, until)
    bytes.set(before.subarray(from, until), from)
    return replaceFile(history.image, path, bytes)
  },
  staleFile: (prng, history, path) =>
    replaceFile(history.image, path, pickOlderVersion(prng, history, path)),
  lostFile: (_prng, { image }, path) => replaceFile(image, path, undefined),
  swapFiles(prng, history) {
    const { image } = history
    // Swap only segments. Involving the end marker would be two faults at once.
    const path = prng.pick(segmentsIn(image))
    const other = pickOtherSegment(prng, history, path)
    const once = replaceFile(image, path, copyFileBytes(image, other)).image
    return replaceFile(once, other, copyFileBytes(image, path))
  },
  unreadable(prng, { image }, path) {
    const { from, until } = drawBlock(prng, copyFileBytes(image, path).length)
    return { image, unreadable: { path, from, until } }
  },
} as const satisfies Readonly<Record<string, Kind>>

export type RotKind = keyof typeof rotKinds

/** Finds the frames by searching for the segment's mark, the four bytes that begin each frame. */
function frameOffsets(bytes: Buffer): readonly number[] {
  const mark = bytes.subarray(12, 16)
  const offsets: number[] = []
  // Earlier damage may have truncated the header, and an empty mark would match everywhere.
  if (mark.length === 0) return offsets
  for (let at = bytes.indexOf(mark, 64); at >= 0; at = bytes.indexOf(mark, at + 1)) offsets.push(at)
  return offsets
}

/** Damages a random file, which is a segment or sometimes the end marker. */
export function drawRot(prng: Prng, history: RotPlace, kind: RotKind): Rot {
  const segments = segmentsIn(history.image)
  const isEndMarker = prng.range(0, 20) === 0
  const endMarkers = [...history.image.keys()].filter((path) => basename(path) === endMarkerName)
  // Earlier damage, or a start that was killed while it repaired that, may have left no marker.
  const files = isEndMarker && endMarkers.length > 0 ? endMarkers : segments
  return rotKinds[kind](prng, history, prng.pick(files))
}

// ------------------------------------------------------------------------------------------- judge

export type RotOutcome =
  'whole' | 'some groups damaged' | 'all groups damaged' | 'fresh rounds lost'

/** Opens the damaged log once, and throws if data was lost or changed unnoticed. */
export async function judgeStart(history: LogHistory, rot: Rot): Promise<RotOutcome> {
  return judgeRaftGroups(history, await openAndKill(history, createDamagedDisk(rot)))
}

/** Checks like `judgeStart`. Also checks that a second start agrees, and that writes work. */
export async function judgeRot(history: LogHistory, rot: Rot): Promise<RotOutcome> {
  const disk = createDamagedDisk(rot)
  const first = await openAndKill(history, disk)
  const outcome = judgeRaftGroups(history, first)
  const again = await openAndKill(history, disk)
  if (formatFound(again) !== formatFound(first)) {
    throw new Error(
      `the second start finds something else:\n${formatFound(first)}\n${formatFound(again)}`,
    )
  }
  await checkUsable(history, disk)
  return outcome
}

function createDamagedDisk({ image, unreadable }: Rot): SimulatedDisk {
  const disk = new SimulatedDisk(image)
  if (unreadable === undefined) return disk
  // The fault ends with the process. That is enough, since a quarantined file is not read again.
  disk.fault = ({ operation, path, range }) =>
    operation === 'read' &&
    path === unreadable.path &&
    range.from < unreadable.until &&
    unreadable.from < range.until
      ? { code: 'EIO' }
      : undefined
  return disk
}

interface Found {
  readonly groups: ReadonlyMap<RaftGroupId, string>
  readonly damaged: ReadonlyMap<RaftGroupId, string>
}

/** Opens the log and returns its content. It then simulates a kill instead of closing the log. */
async function openAndKill({ options }: LogHistory, disk: SimulatedDisk): Promise<Found> {
  const store = await openWal({ ...options, files: disk.files })
  const damaged = store.damagedRaftGroups().map(({ group, reason }) => [group, reason] as const)
  const found = { groups: describeEachRaftGroup(store.recovered()), damaged: new Map(damaged) }
  disk.kill()
  return found
}

function formatFound({ groups, damaged }: Found): string {
  return [...groups.values(), ...[...damaged].map((each) => `damaged ${each.join(' ')}`)].join('\n')
}

function judgeRaftGroups(history: LogHistory, { groups, damaged }: Found): RotOutcome {
  const truth = history.states.at(-1) as ReadonlyMap<RaftGroupId, string>
  const legal = history.states.slice(history.endMarkerAt)
  let isFresh = false
  for (const [group, text] of groups) {
    if (damaged.has(group)) throw new Error(`group ${group} is sound and damaged`)
    if (text === truth.get(group)) continue
    if (!legal.some((state) => state.get(group) === text)) {
      throw new Error(`group ${group} is not what was acknowledged:\n${text}\n${truth.get(group)}`)
    }
    isFresh = true
  }
  for (const group of truth.keys()) {
    if (groups.has(group) || damaged.has(group)) continue
    if (legal.every((state) => state.has(group))) throw new Error(`group ${group} is gone silently`)
    isFresh = true
  }
  if (isFresh) {
    if (history.shape.rests) throw new Error('rounds are lost silently')
    return 'fresh rounds lost'
  }
  if (damaged.size === 0) return 'whole'
  return groups.size === 0 ? 'all groups damaged' : 'some groups damaged'
}

/**
 * Checks that the log is usable: damaged Raft groups can be erased, a new one can be written, and
 * all of them survive a restart.
 */
async function checkUsable({ options }: LogHistory, disk: SimulatedDisk): Promise<void> {
  const store = await openWal({ ...options, files: disk.files })
  const round: RaftGroupWrite[] = store.damagedRaftGroups().map(({ group }) => {
    const hardState = { term: term(1), vote: 0, commit: logIndex(0) } as const
    return { group, erase: true, entries: [], hardState }
  })
  const sound = store.recovered().map(({ group }) => group)
  const fresh = raftGroupId(4000)
  round.push({
    group: fresh,
    entries: [],
    hardState: { term: term(3), vote: 0, commit: logIndex(0) },
  })
  await store.write(round)
  await store.close()
  const found = await openAndKill({ options } as LogHistory, disk)
  const expected = [...sound, ...round.map(({ group }) => group)].sort((a, b) => a - b)
  const names = [...found.groups.keys()]
  const [is, should] = [names.join(), expected.join()]
  if (found.damaged.size > 0 || is !== should) {
    throw new Error(`after erasing: ${is} instead of ${should}, ${found.damaged.size} damaged`)
  }
}
