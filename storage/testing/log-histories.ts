// Records write-ahead logs of different shapes for the damage tests in log-rot.ts. A history has
// the acknowledged content, the final disk image, and some earlier images. The end marker is the
// file in which the log records, with a delay, how far it is durable.

import type { RaftGroupId } from '#base/brand'
import { nextTurn } from '#base/clock'
import { createPrng } from '#base/prng'
import type { RecoveredRaftGroup } from '#raft/host/ports'
import { openWal, type WalOptions } from '../wal/wal.ts'
import { directory, ManualTimerClock } from './log-fixture.ts'
import { LogModel } from './memory-store.ts'
import { type DiskImage, SimulatedDisk } from './simulated-files.ts'
import { describeRaftGroups, Workload, type WorkloadOptions } from './store-workload.ts'

export interface LogShape extends WorkloadOptions {
  readonly name: string
  readonly rounds: number
  readonly wal: Partial<WalOptions>
  /** The number of times that the log is opened, as by a restarting process. */
  readonly lives: number
  /** Whether the log is left idle at the end. If not, the end marker lacks the last writes. */
  readonly rests: boolean
  /** Whether the log is closed cleanly at the end. */
  readonly closes: boolean
}

const plain = { lives: 1, rests: true, closes: false } as const
const small = { segmentBytesMax: 2048, growthBytes: 512, sealedSegmentsMax: 2, inlineBytesMax: 64 }

export const logShapes: readonly LogShape[] = [
  { ...plain, name: 'rotation', groupCount: 3, payloadBytesMax: 120, rounds: 30, wal: small },
  {
    ...plain,
    name: 'one segment',
    groupCount: 5,
    payloadBytesMax: 200,
    rounds: 40,
    wal: { segmentBytesMax: 1 << 20, growthBytes: 8192, inlineBytesMax: 64 },
  },
  {
    ...plain,
    name: 'many groups',
    groupCount: 17,
    payloadBytesMax: 100,
    rounds: 12,
    wal: { ...small, segmentBytesMax: 16_384, growthBytes: 4096 },
    writeChance: { numerator: 1, denominator: 6 },
  },
  {
    ...plain,
    name: 'stuck group',
    groupCount: 4,
    payloadBytesMax: 120,
    rounds: 60,
    neverReleased: [2],
    releaseChance: { numerator: 9, denominator: 10 },
    wal: small,
  },
  {
    ...plain,
    name: 'idle groups',
    groupCount: 12,
    payloadBytesMax: 300,
    rounds: 40,
    releaseChance: { numerator: 1, denominator: 2 },
    writeChance: { numerator: 1, denominator: 12 },
    wal: { ...small, segmentBytesMax: 6000 },
  },
  {
    ...plain,
    name: 'lives',
    groupCount: 4,
    payloadBytesMax: 150,
    rounds: 30,
    lives: 4,
    closes: true,
    wal: small,
  },
  {
    ...plain,
    name: 'erased groups',
    groupCount: 5,
    payloadBytesMax: 120,
    rounds: 40,
    erases: true,
    lives: 2,
    wal: { ...small, segmentBytesMax: 4096 },
  },
  {
    ...plain,
    name: 'large entries',
    groupCount: 3,
    payloadBytesMax: 9000,
    rounds: 14,
    wal: { segmentBytesMax: 65_536, growthBytes: 16_384, inlineBytesMax: 1024 },
  },
  {
    ...plain,
    name: 'fresh rounds',
    groupCount: 4,
    payloadBytesMax: 120,
    rounds: 30,
    rests: false,
    wal: small,
  },
]

export interface LogHistory {
  readonly shape: LogShape
  readonly image: DiskImage
  /** The disk as it was after some of the rounds, oldest first. */
  readonly earlier: readonly DiskImage[]
  /** The acknowledged content of each Raft group after each write. The last is the current one. */
  readonly states: readonly ReadonlyMap<RaftGroupId, string>[]
  /**
   * The position in `states` that the end marker covers. A loss of later states can go unnoticed.
   */
  readonly endMarkerAt: number
  /** The options with which to open the log. */
  readonly options: Pick<WalOptions, 'directory'> & Partial<WalOptions>
}

/** About this many earlier disk images are kept for each time that the log is opened. */
const earlierImagesMax = 6

export async function recordHistory(shape: LogShape, seed: number): Promise<LogHistory> {
  const prng = createPrng(seed)
  const workload = new Workload(prng, shape)
  const disk = new SimulatedDisk()
  const clock = new ManualTimerClock()
  const newMark = (): number => prng.range(1, 2 ** 32)
  const options = { directory, clock, newMark, ...shape.wal }
  const model = new LogModel()
  const states = [describeEachRaftGroup(model.recovered())]
  const earlier: DiskImage[] = []
  let endMarkerAt = 0
  for (let life = 0; life < shape.lives; life += 1) {
    const store = await openWal({ ...options, files: disk.files })
    for (let i = 0; i < shape.rounds; i += 1) {
      const { releases, round } = workload.next()
      for (const { group, snapshot } of releases) {
        store.release(group, snapshot)
        model.release(group, snapshot)
      }
      await store.write(round)
      model.write(round)
      states.push(describeEachRaftGroup(model.recovered()))
      if (prng.range(0, 10) === 0) {
        await waitForEndMarker(clock)
        endMarkerAt = states.length - 1
      }
      if (prng.range(0, shape.rounds) < earlierImagesMax) earlier.push(disk.image())
    }
    const isLast = life === shape.lives - 1
    if (shape.rests) {
      await waitForEndMarker(clock)
      endMarkerAt = states.length - 1
    }
    if (!isLast || shape.closes) {
      await store.close()
      model.carryOutReleases()
      states.push(describeEachRaftGroup(model.recovered()))
      endMarkerAt = states.length - 1
    }
  }
  return { shape, image: disk.image(), earlier, states, endMarkerAt, options }
}

/** Lets the end marker be written, which takes a few turns of the event loop. */
async function waitForEndMarker(clock: ManualTimerClock): Promise<void> {
  clock.fireTimers()
  for (let i = 0; i < 8; i += 1) await nextTurn(clock)
}

export function describeEachRaftGroup(
  groups: readonly RecoveredRaftGroup[],
): ReadonlyMap<RaftGroupId, string> {
  return new Map(groups.map((group) => [group.group, describeRaftGroups([group])]))
}
