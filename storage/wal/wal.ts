// The write-ahead log (WAL) of a node, which all its Raft groups share. This file opens it, writes
// it and rotates its segment files. A round is one call of `write`, with the changes of any number
// of Raft groups. It is stored as one frame (wal-format.ts).
//   WAL-1. A crash at any byte leaves every acknowledged round readable, and the round in flight
//       whole or absent.
//   WAL-2. One round is one frame and one write, which is durable when it returns.
// One write is in flight (HOST-2). After the first failure all writes are refused (PITFALL-20).

import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { assert, AssertionFailure } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { type Clock, systemClock } from '#base/clock'
import type { SnapshotMeta } from '#raft/core'
import type {
  DamagedRaftGroup,
  RaftGroupWrite,
  LogStore,
  RecoveredRaftGroup,
} from '#raft/host/ports'
import { type FilePort, nodeFiles } from '../disk/files.ts'
import { EndMarkerWriter } from './wal-end-marker-writer.ts'
import { type EndMarker, EndMarkerFile } from './wal-end-marker.ts'
import { WalDamageError, WalFormatError, WalReadError, WalWriteError } from './wal-errors.ts'
import { formatVersion, FrameEncoder, segmentName } from './wal-format.ts'
import { lastIndexOf, type WalLedger } from './wal-ledger.ts'
import { raftGroupsOf, type WalPart } from './wal-parts.ts'
import { moveToQuarantine, restartLog } from './wal-quarantine.ts'
import { WalReclaimer } from './wal-reclaim.ts'
import { recover, type Recovery, listSegmentNumbers } from './wal-recovery.ts'
import { SegmentWriter, unfinishedSuffix } from './wal-segment.ts'

export interface WalOptions {
  readonly directory: string
  /** A segment that would grow beyond this is followed by the next one. */
  readonly segmentBytesMax?: number
  /** Preallocation step; 0 turns preallocation off. */
  readonly growthBytes?: number
  /** The number of full segments that are kept before live entries are moved out of the oldest. */
  readonly sealedSegmentsMax?: number
  /** Payloads up to this size are copied into the frame; larger ones are written uncopied. */
  readonly inlineBytesMax?: number
  /** The delay between a round and the update of the file that records the log's durable end. */
  readonly endMarkerDelayMs?: number
  readonly files?: FilePort
  readonly clock?: Clock
  /** A random number in [1, 2^32) for each new segment; the simulator gives its own. */
  readonly newMark?: () => number
}

export const walDefaults = {
  segmentBytesMax: 64 * 1024 * 1024,
  growthBytes: 256 * 1024,
  sealedSegmentsMax: 4,
  inlineBytesMax: 32 * 1024,
  endMarkerDelayMs: 200,
  files: nodeFiles,
  clock: systemClock,
  newMark: (): number => Math.max(1, randomBytes(4).readUInt32BE()),
} as const satisfies Partial<WalOptions>

type Settings = Required<WalOptions>

/** How often one opening may rewrite a damaged log. Damage that persists means a dying disk. */
const restartsMax = 3

/** Opens the log: quarantines damage, erases a torn round and syncs the recovered data. */
export async function openWal(options: WalOptions): Promise<LogStore> {
  const settings: Settings = { ...walDefaults, ...options }
  assert(settings.segmentBytesMax >= 1024, 'a segment holds at least a checkpoint')
  assert(settings.growthBytes <= settings.segmentBytesMax, 'growth steps fit in a segment')
  const { files, directory } = settings
  await guardWrites(directory, async () => {
    await files.makeDirectory(directory)
    await removeUnfinished(files, directory)
  })
  const recovery = await recoverIntact(settings)
  return guardWrites(directory, async () => {
    await moveToQuarantine(files, directory, recovery.abandoned)
    return Wal.start(settings, recovery)
  })
}

/** Recovers the log, first quarantining any damage. */
async function recoverIntact(settings: Settings): Promise<Recovery> {
  const { files, directory } = settings
  for (let restarts = 0; ; restarts += 1) {
    const recovery = await recover(files, directory).catch((error: unknown) => {
      throw isClassifiedError(error) ? error : new WalReadError(directory, error)
    })
    const { finding, damaged } = recovery
    if (finding === undefined) return recovery
    if (restarts === restartsMax) {
      const groups = damaged.map(({ group }) => group)
      throw new WalDamageError({ file: directory, offset: 0, groups, what: finding })
    }
    await guardWrites(directory, () => restartLog(settings, recovery))
  }
}

/** Deletes segments whose creation was interrupted. They hold nothing that was acknowledged. */
async function removeUnfinished(files: FilePort, directory: string): Promise<void> {
  for (const sequence of await listSegmentNumbers(files, directory, unfinishedSuffix)) {
    await files.remove(join(directory, segmentName(sequence) + unfinishedSuffix))
  }
}

async function guardWrites<T>(directory: string, act: () => Promise<T>): Promise<T> {
  try {
    return await act()
  } catch (error) {
    throw asFailure(directory, error)
  }
}

function asFailure(directory: string, error: unknown): Error {
  return isClassifiedError(error) ? error : new WalWriteError(directory, error)
}

/** These errors need no wrapping. */
function isClassifiedError(error: unknown): error is Error {
  return (
    error instanceof AssertionFailure ||
    error instanceof WalDamageError ||
    error instanceof WalFormatError ||
    error instanceof WalWriteError
  )
}

class Wal implements LogStore {
  readonly #settings: Settings
  readonly #ledger: WalLedger
  readonly #reclaimer: WalReclaimer
  readonly #encoder: FrameEncoder
  readonly #endMarkerWriter: EndMarkerWriter
  #segment: SegmentWriter
  #recovered: readonly RecoveredRaftGroup[] | undefined
  readonly #damaged: readonly DamagedRaftGroup[]
  readonly #releases = new Map<RaftGroupId, SnapshotMeta>()
  #isWriting = false
  #isSealRequested = false
  /** The latest write, for `close` to wait for. */
  #lastWrite: Promise<void> = Promise.resolve()
  #failure: Error | undefined
  #isClosed = false

  private constructor(
    settings: Settings,
    recovery: Recovery,
    open: { readonly segment: SegmentWriter; readonly endMarkerFile: EndMarkerFile },
  ) {
    this.#settings = settings
    this.#endMarkerWriter = new EndMarkerWriter({
      file: open.endMarkerFile,
      clock: settings.clock,
      delayMs: settings.endMarkerDelayMs,
      now: () => (this.#isWriting || this.#failure !== undefined ? undefined : this.#endMarker()),
    })
    this.#damaged = recovery.damaged
    this.#ledger = recovery.ledger
    this.#recovered = recovery.groups
    this.#segment = open.segment
    this.#encoder = new FrameEncoder(settings.inlineBytesMax)
    this.#reclaimer = new WalReclaimer(settings, recovery.ledger, recovery.segments.slice(0, -1))
  }

  static async start(settings: Settings, recovery: Recovery): Promise<Wal> {
    const { tail } = recovery
    const segment =
      tail === undefined
        ? await createSegment(settings, undefined, recovery.ledger)
        : await SegmentWriter.resume(settings, tail)
    const now = (): EndMarker => buildEndMarker(segment, recovery.ledger)
    const endMarkerFile = await EndMarkerFile.open(settings.files, settings.directory, now)
    const wal = new Wal(settings, recovery, { segment, endMarkerFile })
    // After a crash the log may be ahead of the marker.
    wal.#endMarkerWriter.scheduleUpdate()
    return wal
  }

  recovered(): readonly RecoveredRaftGroup[] {
    const groups = this.#recovered
    assert(groups !== undefined, 'recovered() is valid once')
    this.#recovered = undefined
    return groups
  }

  damagedRaftGroups(): readonly DamagedRaftGroup[] {
    return this.#damaged
  }

  write(round: readonly RaftGroupWrite[]): Promise<void> {
    assert(!this.#isClosed, 'write after close')
    assert(!this.#isWriting, 'one write in flight (HOST-2)')
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#recovered = undefined
    for (const { group, erase } of round) if (erase === true) this.#releases.delete(group)
    const isProbe = round.some((write) => write.isProbe === true)
    this.#lastWrite = this.#writeOnce(() => toParts(round), 'round', isProbe)
    return this.#lastWrite
  }

  release(group: RaftGroupId, snapshot: SnapshotMeta): void {
    const waiting = this.#releases.get(group)
    if (waiting !== undefined && waiting.index >= snapshot.index) return
    this.#releases.set(group, snapshot)
  }

  sealSegment(): void {
    // A new segment takes one step of preallocation, so replacing a smaller one would free nothing.
    this.#isSealRequested = this.#segment.point.end > this.#settings.growthBytes
  }

  async close(): Promise<void> {
    assert(!this.#isClosed, 'closed once')
    this.#isClosed = true
    await this.#lastWrite.catch(() => {})
    await guardWrites(this.#settings.directory, () => this.#end())
  }

  async #end(): Promise<void> {
    try {
      if (this.#failure === undefined) await this.#writeOnce(() => [], 'closed')
    } finally {
      await this.#endMarkerWriter.close(this.#failure === undefined ? this.#endMarker() : undefined)
      await this.#reclaimer.close()
      await this.#segment.seal()
    }
  }

  async #writeOnce(
    parts: () => readonly WalPart[],
    type: 'round' | 'closed',
    isProbe = false,
  ): Promise<void> {
    this.#isWriting = true
    try {
      const behind = this.#reclaimer.failure ?? this.#endMarkerWriter.failure
      if (behind !== undefined) throw behind.cause
      // The Raft host applies entries as soon as `write` has returned. After any `await` here, the
      // disk would start only when that is done, instead of working meanwhile.
      const mayCopy = type === 'round' && this.#reclaimer.mayHaveEntriesToCopy
      const copies = mayCopy ? await this.#reclaimer.takeEntriesToCopy() : []
      const all = [...copies, ...this.#takeReleases(), ...parts()]
      if (all.length > 0 || type === 'closed' || this.#isSealRequested || isProbe)
        await this.#writeFrame(all, type)
    } catch (error) {
      this.#failure = asFailure(this.#settings.directory, error)
      throw this.#failure
    } finally {
      this.#isWriting = false
    }
    this.#endMarkerWriter.scheduleUpdate()
  }

  async #writeFrame(parts: readonly WalPart[], type: 'round' | 'closed'): Promise<void> {
    const groups = raftGroupsOf(parts)
    this.#encoder.encode(parts, this.#ledger.buildTrail(groups))
    const isFull = this.#mustRotate()
    // The checkpoint holds the state before this round, which follows it in the new segment.
    if (isFull) await this.#rotate()
    this.#isSealRequested = false
    const { point, header } = this.#segment
    for (const part of parts) {
      const problem = this.#ledger.findViolation(part)
      assert(problem === undefined, problem ?? '')
      this.#ledger.apply(part, header.sequence)
    }
    this.#ledger.noteFrame(groups, point.nextNumber)
    await this.#segment.append(this.#encoder, type)
    await this.#reclaimer.deleteUnneeded()
  }

  #mustRotate(): boolean {
    const { point, hasRounds } = this.#segment
    const fits = point.end + this.#encoder.bytes <= this.#settings.segmentBytesMax
    // A round larger than a segment gets one of its own. Rotating again would leave an empty one.
    return (!fits || this.#isSealRequested) && hasRounds
  }

  async #rotate(): Promise<void> {
    const next = await createSegment(this.#settings, this.#segment, this.#ledger)
    this.#reclaimer.addSealed(await this.#segment.seal())
    this.#segment = next
  }

  #endMarker(): EndMarker {
    return buildEndMarker(this.#segment, this.#ledger)
  }

  /** Takes the releases that can be written now. One beyond the last entry stays pending. */
  #takeReleases(): readonly WalPart[] {
    const parts: WalPart[] = []
    for (const [group, snapshot] of this.#releases) {
      const ledger = this.#ledger.find(group)
      if (ledger === undefined || snapshot.index > lastIndexOf(ledger)) continue
      this.#releases.delete(group)
      if (snapshot.index > ledger.snapshot.index) parts.push({ type: 'release', group, snapshot })
    }
    return parts
  }
}

function toParts(round: readonly RaftGroupWrite[]): readonly WalPart[] {
  const parts: WalPart[] = []
  for (const { group, erase, snapshot, entries, hardState } of round) {
    if (erase === true) parts.push({ type: 'erased', group })
    if (snapshot !== undefined) parts.push({ type: 'snapshot', group, snapshot })
    if (entries.length > 0) parts.push({ type: 'entries', group, entries })
    if (hardState !== undefined) parts.push({ type: 'hardState', group, hardState })
  }
  return parts
}

function buildEndMarker({ point }: SegmentWriter, ledger: WalLedger): EndMarker {
  return { number: point.nextNumber - 1, crc: point.crc, frames: ledger.fullTrail() }
}

function createSegment(
  settings: Settings,
  before: SegmentWriter | undefined,
  ledger: WalLedger,
): Promise<SegmentWriter> {
  const header = {
    version: formatVersion,
    mark: settings.newMark(),
    sequence: before === undefined ? 1 : before.header.sequence + 1,
    previous: before === undefined ? { end: 0, crc: 0, nextNumber: 1 } : before.point,
    growthBytes: settings.growthBytes,
  }
  return SegmentWriter.create(settings, header, async (segment) => {
    const encoder = new FrameEncoder(settings.inlineBytesMax)
    encoder.encode(ledger.checkpoint(), ledger.fullTrail())
    await segment.appendUnsynced(encoder, 'checkpoint')
  })
}
