// The disk of one simulated machine, which holds the log files and the state store's rows. It
// models latency, full and failing disks, crashes, corruption (rot), and writes that are
// acknowledged but not carried out (lies). fault-injector.ts decides when these happen. The real
// write-ahead log runs on top of storage/testing/simulated-files.ts.

import { basename } from 'node:path'
import type { Clock } from '#base/clock'
import type { Prng } from '#base/prng'
import type { LogStore } from '#raft/host/ports'
import { type FilePort, withWriteThenSync, type OpenFile } from '../../storage/disk/files.ts'
import { DiskFailure, type StateDamageError } from '../../storage/disk/state-errors.ts'
import { segmentsIn } from '../../storage/testing/log-fixture.ts'
import { drawRot, type Rot, type RotKind, rotKinds } from '../../storage/testing/log-rot.ts'
import {
  type DiskFault,
  type DiskImage,
  type DiskRequest,
  loseSectors,
  sectorBytes,
  SimulatedDisk,
} from '../../storage/testing/simulated-files.ts'
import { endMarkerName } from '../../storage/wal/wal-end-marker.ts'
import { openWal } from '../../storage/wal/wal.ts'
import { FaultyStateStore, StateRows } from './memory-state.ts'

export type DiskCondition = 'well' | 'full' | 'failing'

/** The ways in which a write can go wrong although the disk reports success. */
export const lies = ['lostWrite', 'tornWrite', 'misdirectedWrite'] as const
export type Lie = (typeof lies)[number]

export const logRots = Object.keys(rotKinds) as readonly RotKind[]

/**
 * Rotates through the kinds of corruption instead of drawing one, so that few runs cover them all.
 * The rotation shifts every thousand seeds. Plans also depend on a seed's remainder, and one kind
 * would otherwise always fall on the plans that have no faults.
 */
export function chooseLogRot(seed: number, earlierCount: number): RotKind {
  return logRots[(seed + Math.floor(seed / 1_000) + earlierCount) % logRots.length] as RotKind
}

export interface DiskSpeed {
  readonly writeMs: number
  readonly syncMs: number
  /** The duration of a read of the state store. By default all rows are in the page cache. */
  readonly readMs?: number
}

export interface DiskProcess {
  /** Resolves after `ms` of true time, or never if the process has died by then. */
  delay(ms: number): Promise<void>
}

/** The number of earlier disk images that are kept as a source of stale sectors. */
const momentsMax = 3

/** A clock whose timers never fire, for inspecting a log without side effects. */
const standingClock: Clock = {
  monotonicMs: () => 0,
  wallMs: () => 0,
  after: () => ({ cancel: () => {} }),
  soon: () => {},
}

export class VirtualDisk {
  files = new SimulatedDisk()
  readonly rows = new StateRows()
  mood: DiskCondition = 'well'
  /** The factor by which all latencies are multiplied. */
  slowness = 1
  wasUsed = false
  /** The totals for the log files. */
  readonly written = { bytes: 0, syncs: 0 }
  /** The number of operations that failed because of an injected fault. */
  troubles = 0
  /** The number of times that data was lost or corrupted. */
  damageCount = 0
  /** True if the log may be damaged and has not been examined at a start yet. */
  isSuspect = false
  /** Called when a faulty write actually happens. */
  onLie: (lie: Lie) => void = () => {}
  /** Set while the disk is stalled. It resolves when the stall ends. */
  private stallEnd: Promise<void> | undefined
  private lie: Lie | undefined
  private unreadable: Rot['unreadable']
  private readonly moments: DiskImage[] = []
  private store: FaultyStateStore | undefined
  private readonly prng: Prng
  private readonly speed: DiskSpeed

  constructor(prng: Prng, speed: DiskSpeed) {
    this.prng = prng
    this.speed = speed
  }

  /** True if the disk may have damage that the node has not detected. */
  get hidesDamage(): boolean {
    return this.isSuspect || this.rows.hasRot
  }

  /** True if the open state store has failed, after which it refuses everything (STORAGE-8). */
  get hasFailed(): boolean {
    return this.store?.failure !== undefined
  }

  /** Makes all further reads and writes of the state store fail. */
  failState(failure: StateDamageError): void {
    if (this.store !== undefined) this.store.failure ??= failure
  }

  openState(process: DiskProcess): FaultyStateStore {
    if (this.rows.isSuspect || this.coin()) this.rows.moveToQuarantine()
    const { readMs } = this.speed
    this.store = new FaultyStateStore({
      seek: readMs === undefined ? undefined : () => this.takeTime(process, readMs),
      rows: this.rows,
      sync: async () => {
        await this.takeTime(process, this.speed.writeMs + this.speed.syncMs)
        if (this.mood === 'well') return
        this.troubles += 1
        throw new DiskFailure(this.mood === 'full' ? 'DISK_FULL' : 'DISK_FAILED', 'simulated')
      },
    })
    return this.store
  }

  /**
   * Returns the file interface for a process, with simulated latency. `onEndMarkerWrite` is called
   * when a write of the durable-end marker begins, and the function that it returns is called when
   * that write is durable.
   */
  filesFor(process: DiskProcess, onEndMarkerWrite: () => () => void): FilePort {
    const { files } = this.files
    this.files.fault = (request) => this.chooseFault(request)
    return {
      ...files,
      open: async (path, mode) => {
        const file = this.withLatency(await files.open(path, mode), process)
        const name = basename(path)
        if (name === endMarkerName) return watchEndMarker(file, onEndMarkerWrite)
        return segmentsIn(new Map([[path, noBytes]])).length > 0
          ? this.withSilentFaults(file)
          : file
      },
    }
  }

  private chooseFault({ operation, path, range }: DiskRequest): DiskFault | undefined {
    const { unreadable, mood } = this
    const isLost =
      operation === 'read' &&
      unreadable?.path === path &&
      range.from < unreadable.until &&
      unreadable.from < range.until
    if (isLost) return { code: 'EIO' }
    if (mood === 'full' && operation === 'write') {
      this.troubles += 1
      return { code: 'ENOSPC', writtenBytes: this.prng.range(0, 64) }
    }
    if (mood !== 'failing' || operation !== 'sync') return undefined
    this.troubles += 1
    return { code: 'EIO' }
  }

  private withLatency(file: OpenFile, process: DiskProcess): OpenFile {
    const { writeMs, syncMs } = this.speed
    const sync = async (): Promise<void> => {
      await this.takeTime(process, syncMs)
      this.written.syncs += 1
      await file.datasync()
    }
    return withWriteThenSync({
      ...file,
      write: async (buffers, position) => {
        await this.takeTime(process, writeMs)
        this.written.bytes += buffers.reduce((sum, { length }) => sum + length, 0)
        await file.write(buffers, position)
      },
      datasync: sync,
      sync,
    })
  }

  /** Makes the next write to the log go wrong silently. */
  lieOnce(lie: Lie): void {
    this.lie = lie
  }

  private withSilentFaults(file: OpenFile): OpenFile {
    return withWriteThenSync({
      ...file,
      write: async (buffers, position) => {
        const { lie } = this
        const bytes = new Uint8Array(Buffer.concat(buffers))
        if (lie === undefined || bytes.length === 0) return file.write(buffers, position)
        this.lie = undefined
        this.damageCount += 1
        this.isSuspect = true
        this.onLie(lie)
        if (lie === 'tornWrite') {
          await file.write([bytes.subarray(0, this.prng.range(0, bytes.length))], position)
        } else if (lie === 'misdirectedWrite') {
          const sectors = Math.ceil((position + bytes.length) / sectorBytes)
          await file.write([bytes], this.prng.range(0, sectors) * sectorBytes)
        } else await file.write([], position)
      },
    })
  }

  get isStalled(): boolean {
    return this.stallEnd !== undefined
  }

  /** Holds up every new write and sync until the returned function is called. */
  stall(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.stallEnd = promise
    return () => {
      this.stallEnd = undefined
      resolve()
    }
  }

  private takeTime(process: DiskProcess, meanMs: number): Promise<void> {
    const spanMs = meanMs * (this.prng.range(50, 200) / 100) * this.slowness
    return this.stallEnd?.then(() => process.delay(spanMs)) ?? process.delay(spanMs)
  }

  /** Simulates the death of the process. Its unsynced writes survive in the page cache. */
  killed(): void {
    this.closed()
    this.files.kill()
  }

  /** Simulates a power loss. Each unsynced sector and directory entry may or may not survive. */
  lostPower(): void {
    this.closed()
    this.files.crash(loseSectors(this.prng))
  }

  /** Returns a function that takes the whole disk back to now. Call both while no process runs. */
  takeImage(): () => void {
    const [files, rewindRows] = [this.files.image(), this.rows.takeImage()]
    return () => {
      this.files = new SimulatedDisk(files)
      rewindRows()
    }
  }

  private closed(): void {
    this.store?.crash(this.coin())
    this.store = undefined
    this.unreadable = undefined
    this.lie = undefined
  }

  /** Saves the current contents, so that a later fault can revert parts of the disk to them. */
  remember(): void {
    this.rows.remember()
    this.moments.push(this.files.image())
    if (this.moments.length > momentsMax) this.moments.shift()
  }

  /** Erases the whole disk. */
  wipe(): void {
    this.damageCount += 1
    this.isSuspect = false
    this.store = undefined
    this.files = new SimulatedDisk()
    this.rows.clear()
    this.moments.length = 0
    this.wasUsed = false
  }

  /**
   * Corrupts the log, which no process may have open. Returns false if there was nothing to
   * corrupt.
   */
  rotLog(kind: RotKind): boolean {
    const image = this.files.image()
    // An empty file comes from earlier corruption that no start has dealt with yet.
    if (segmentsIn(image).length === 0 || [...image.values()].some(isEmpty)) return false
    const rot = drawRot(this.prng, { image, earlier: this.moments }, kind)
    this.files = new SimulatedDisk(rot.image)
    this.unreadable = rot.unreadable
    this.damageCount += 1
    this.isSuspect = true
    return true
  }

  /** Corrupts one value of the state store. The next read of it, or a later start, detects that. */
  rotState(): string | undefined {
    const what = this.rows.rot(this.prng)
    if (what !== undefined) this.damageCount += 1
    return what
  }

  /** Reverts the state store to its saved contents. No process may have it open. */
  loseState(): boolean {
    const isOlder = this.rows.fallBack()
    if (isOlder) this.damageCount += 1
    return isOlder
  }

  /** Recovers a copy of the log to see what a start would find. This takes no virtual time. */
  async previewRecovery(
    directory: string,
  ): Promise<Pick<LogStore, 'recovered' | 'damagedRaftGroups'>> {
    const copy = new SimulatedDisk(this.files.image())
    copy.fault = (request) => (request.operation === 'read' ? this.chooseFault(request) : undefined)
    let marks = 0
    const newMark = (): number => {
      marks += 1
      return marks
    }
    return openWal({ directory, files: copy.files, clock: standingClock, newMark })
  }

  private coin(): boolean {
    return this.prng.range(0, 2) === 1
  }
}

const noBytes = new Uint8Array(0)

function isEmpty(bytes: Uint8Array): boolean {
  return bytes.length === 0
}

function watchEndMarker(file: OpenFile, onEndMarkerWrite: () => () => void): OpenFile {
  let isDurable: () => void = () => {}
  return withWriteThenSync({
    ...file,
    write: async (buffers, position) => {
      isDurable = onEndMarkerWrite()
      await file.write(buffers, position)
    },
    datasync: async () => {
      await file.datasync()
      isDurable()
    },
  })
}
