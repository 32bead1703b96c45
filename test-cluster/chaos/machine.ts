// What a node believes of its machine, as the run wants it: clock, disk, and what a power failure
// takes. The other side of it is machine.c, which is loaded into the node.
// Owns: the numbers that both share, and putting back what was not synced.  Does not: know faults.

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

/** In the order of `struct control`. */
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
    /** Power may fail: what is not synced has to be known. */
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

  /** Of the process that is to believe it. */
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

  /** How often the node met what was wrong. */
  count(field: Field): number {
    const bytes = Buffer.alloc(numberBytes)
    readSync(this.file, bytes, 0, numberBytes, fields.indexOf(field) * numberBytes)
    return Number(bytes.readBigInt64LE())
  }

  /** The wall clock is ahead by this from now on, and by so many millionths of the time since. */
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
   * The machine is without power: its files become what they were when they were synced last.
   * Nothing of it may run. Answers with how many writes were taken back.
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
      // The newest first: it has no number; then those whose sync had begun, the last one first.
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

/** Takes the writes of a journal back, the last one first. */
function undo(path: string, journal: Buffer): number {
  const records: { readonly offset: number; readonly size: number; readonly bytes: Buffer }[] = []
  for (let at = 0; at < journal.length; ) {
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
