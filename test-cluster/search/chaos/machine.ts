// Controls the clock and disk that a node sees in a chaos test. The library machine.c is preloaded
// into the node, and this file communicates with it through a shared control file. It also
// simulates a power failure by undoing unsynced writes.

import {
  closeSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'

/** These fields must be in the order of `struct control` in machine.c. */
const fields = [
  'aheadUs',
  'ratePpm',
  'sinceUs',
  'syncDelayUs',
  'syncErrno',
  'writeErrno',
  'isStalled',
  'clockLies',
  'syncsDelayed',
  'syncsFailed',
  'writesFailed',
  'writesUndoable',
] as const
type Field = (typeof fields)[number]
const numberBytes = 8

export type DiskError = 'EIO' | 'ENOSPC'

export class Machine {
  private readonly folder: string
  private readonly file: number
  private readonly keepsUndo: boolean
  private readonly library: string

  constructor(options: {
    readonly folder: string
    readonly library: string
    /** If true, unsynced writes are journaled, so that `losePower` can undo them. */
    readonly keepsUndo: boolean
  }) {
    this.folder = options.folder
    this.library = options.library
    this.keepsUndo = options.keepsUndo
    mkdirSync(this.undoFolder, { recursive: true })
    const path = join(this.folder, 'control')
    writeFileSync(path, Buffer.alloc(fields.length * numberBytes))
    this.file = openSync(path, 'r+')
  }

  private get undoFolder(): string {
    return join(this.folder, 'undo')
  }

  /** The environment variables that load the library into a process. */
  get env(): Readonly<Record<string, string>> {
    return {
      LD_PRELOAD: this.library,
      MACHINE_CONTROL: join(this.folder, 'control'),
      ...(this.keepsUndo ? { MACHINE_UNDO: this.undoFolder } : {}),
    }
  }

  private put(field: Field, value: number): void {
    const bytes = Buffer.alloc(numberBytes)
    bytes.writeBigInt64LE(BigInt(Math.round(value)))
    writeSync(this.file, bytes, 0, numberBytes, fields.indexOf(field) * numberBytes)
  }

  /** Reads a counter of how often the node encountered an injected fault. */
  count(field: Field): number {
    const bytes = Buffer.alloc(numberBytes)
    readSync(this.file, bytes, 0, numberBytes, fields.indexOf(field) * numberBytes)
    return Number(bytes.readBigInt64LE())
  }

  /** Sets the wall clock's offset, and its drift in parts per million from now on. */
  setClock(clock: { readonly aheadMs: number; readonly ratePpm: number }): void {
    this.put('ratePpm', 0)
    this.put('sinceUs', Date.now() * 1_000)
    this.put('aheadUs', clock.aheadMs * 1_000)
    this.put('ratePpm', clock.ratePpm)
  }

  setDisk(disk: {
    /** No sync returns until the disk is set again. */
    readonly isStalled?: boolean
    readonly syncDelayMs?: number
    readonly syncError?: DiskError
    readonly writeError?: DiskError
  }): void {
    const numberOf = (error: DiskError | undefined): number =>
      error === undefined ? 0 : constants.errno[error]
    this.put('syncDelayUs', (disk.syncDelayMs ?? 0) * 1_000)
    this.put('isStalled', disk.isStalled === true ? 1 : 0)
    this.put('syncErrno', numberOf(disk.syncError))
    this.put('writeErrno', numberOf(disk.writeError))
  }

  /**
   * Simulates a power failure by reverting every file to its last synced contents. The node must
   * not be running. Returns the number of undone writes.
   */
  losePower(data: string): number {
    const journals = new Map<string, string[]>()
    for (const name of readdirSync(this.undoFolder)) {
      const [file = ''] = name.split('.')
      journals.set(file, [...(journals.get(file) ?? []), name])
    }
    let undone = 0
    for (const entry of readdirSync(data, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue
      const path = join(entry.parentPath, entry.name)
      const { ino, birthtimeNs } = statSync(path, { bigint: true })
      const second = 1_000_000_000n
      const names = journals.get(`${ino}-${birthtimeNs / second}-${birthtimeNs % second}`) ?? []
      // Undo the newest journal first. It has no serial number, and those of unfinished syncs do.
      names.sort((a, b) => serialOf(b) - serialOf(a))
      for (const name of names) undone += undo(path, readFileSync(join(this.undoFolder, name)))
    }
    rmSync(this.undoFolder, { recursive: true })
    mkdirSync(this.undoFolder)
    return undone
  }

  close(): void {
    closeSync(this.file)
  }
}

const serialOf = (name: string): number =>
  name.includes('.') ? Number(name.slice(name.indexOf('.') + 1)) : Number.POSITIVE_INFINITY

/** Undoes the writes in a journal in reverse order, and returns their number. */
function undo(path: string, journal: Buffer): number {
  const records: { readonly offset: number; readonly size: number; readonly bytes: Buffer }[] = []
  for (let at = 0; at < journal.length;) {
    const [offset, length, size] = [0, 1, 2].map((i) =>
      Number(journal.readBigInt64LE(at + i * numberBytes)),
    ) as [number, number, number]
    const from = at + 3 * numberBytes
    records.push({ offset, size, bytes: journal.subarray(from, from + length) })
    at = from + length
  }
  const file = openSync(path, 'r+')
  for (const { offset, size, bytes } of records.reverse()) {
    if (bytes.length > 0) writeSync(file, bytes, 0, bytes.length, offset)
    ftruncateSync(file, size)
  }
  closeSync(file)
  return records.length
}
