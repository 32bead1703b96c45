// Checks the files of a LevelDB directory, which LevelDB itself does not: before it may open them,
// and later while it runs. Owns: which files count, and what must hold between them.
// Does not: change anything.  Throws StateDamageError.
//   STORAGE-11. Before an open: CURRENT names a MANIFEST, it lists every live table at its size,
//       the write
//        logs continue each other without a missing sequence number, and only the last may be torn.

import { type FileHandle, open, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as yieldToLoop } from 'node:timers/promises'
import { assert } from '#base/assert'
import { ByteReader } from './state-bytes.ts'
import { StateDamageError } from './state-errors.ts'
import { type LogFile, readLogFile } from './state-log-file.ts'
import { checkData, checkStructure, type TablePart, userKey } from './state-table-file.ts'

/** Index and filter of a full table of 8 KiB blocks take about this much; more is read if not. */
const tailBytes = 512 * 1024
/** Blocks between two turns of the event loop while the node runs: about 1 ms. */
const blocksPerTurn = 128

/** Write logs and tables. */
const dataFile = /\.(?:log|ldb|sst)$/

export interface CheckReport {
  readonly tables: number
  readonly bytes: number
  /**
   * The last batch was being written when the process died; LevelDB drops it. It was never
   * promised.
   */
  readonly torn: boolean
}

export interface TableFacts {
  readonly level: number
  /** In bytes. */
  readonly size: number
  /** First and last key. */
  readonly smallest: Buffer
  readonly largest: Buffer
}

export interface Manifest {
  /** Batches in older write logs are in tables. */
  logNumber: number
  lastSequence: number
  /** By file number. */
  readonly tables: Map<number, TableFacts>
}

/**
 * Everything before an open; `data: false` leaves the data blocks of tables to {@link
 * checkTablesOnline}.
 */
export async function checkStateFiles(
  directory: string,
  options: { readonly data: boolean },
): Promise<CheckReport> {
  const names = await namesIn(directory)
  const current = await readIfPresent(join(directory, 'CURRENT'))
  if (current === undefined) {
    const orphan = names.find((name) => dataFile.test(name))
    if (orphan === undefined) return { tables: 0, bytes: 0, torn: false }
    throw new StateDamageError(`CURRENT is missing although ${orphan} exists`, { file: 'CURRENT' })
  }
  const manifest = await readManifest(directory, current)
  const torn = await checkLogs(directory, names, manifest)
  const report = await checkTables(directory, manifest, options)
  return { ...report, torn }
}

/**
 * Whether the power was lost while LevelDB made the database, before anything could be written to
 * it. LevelDB syncs CURRENT, but not the MANIFEST-000001 that it names first. Then it makes a write
 * log and syncs the folder, all before its first open succeeds; and a log is only deleted when the
 * folder was synced with the next one in it. Where there is none, nothing was ever acknowledged.
 */
export async function isHalfMade(directory: string): Promise<boolean> {
  const names = await namesIn(directory)
  if (names.some((name) => dataFile.test(name))) return false
  const first = 'MANIFEST-000001'
  const current = await readIfPresent(join(directory, 'CURRENT'))
  if (current?.toString('latin1') !== `${first}\n`) return false
  return (await readIfPresent(join(directory, first)))?.length === 0
}

/**
 * Every block of every live table, while the store is open and compactions come and go. `pace` is
 * told of the bytes of each table and may take its time.
 */
export async function checkTablesOnline(
  directory: string,
  pace: (bytes: number) => Promise<void> = async () => {},
): Promise<CheckReport> {
  const manifest = await readManifest(directory, await readFile(join(directory, 'CURRENT')))
  let bytes = 0
  for (const [number, { size }] of manifest.tables) {
    try {
      await checkWhole(await readWhole(directory, { number, size }))
      bytes += size
      await pace(size)
    } catch (error) {
      const now = await readManifest(directory, await readFile(join(directory, 'CURRENT')))
      // A compaction may have replaced the table and removed it under our hands.
      if (now.tables.has(number)) throw error
    }
  }
  return { tables: manifest.tables.size, bytes, torn: false }
}

/** The write logs that a start would read, while they are written. What is cut off is no damage. */
export async function checkLogsOnline(directory: string): Promise<void> {
  const manifest = await readManifest(directory, await readFile(join(directory, 'CURRENT')))
  await checkLogs(directory, await namesIn(directory), manifest)
}

/**
 * After an open: LevelDB drops what it cannot read from its log and says so only in its trace file.
 * {@link checkStateFiles} refuses all we know of before; this is the second net.
 */
export async function findDropped(directory: string): Promise<string | undefined> {
  const trace = await readFile(join(directory, 'LOG'), 'utf8')
  return trace.split('\n').find((line) => /dropping \d+ bytes|ignoring error/.test(line))
}

// ---------------------------------------------------------------------------------------- manifest

async function readManifest(directory: string, current: Buffer): Promise<Manifest> {
  const name = /^(MANIFEST-\d+)\n$/.exec(current.toString('latin1'))?.[1]
  if (name === undefined) {
    throw new StateDamageError('it does not name a MANIFEST', { file: 'CURRENT' })
  }
  return readManifestFile(directory, name)
}

export async function readManifestFile(directory: string, name: string): Promise<Manifest> {
  const bytes = await readIfPresent(join(directory, name))
  if (bytes === undefined) throw new StateDamageError('it is missing', { file: name })
  const manifest: Manifest = { logNumber: 0, lastSequence: 0, tables: new Map() }
  const seen = new Set<number>()
  for (const record of readLogFile(bytes, name).records) applyEdit(manifest, record, name, seen)
  // The first edit has them all, and is synced before CURRENT names the file: no crash takes it.
  for (const tag of [tags.logNumber, tags.nextFile, tags.lastSequence]) {
    if (!seen.has(tag)) throw new StateDamageError('its beginning is missing', { file: name })
  }
  return manifest
}

/** Tags of LevelDB's version edits. */
const tags = {
  comparator: 1,
  logNumber: 2,
  nextFile: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedFile: 6,
  newFile: 7,
  previousLog: 9,
} as const

function applyEdit(manifest: Manifest, record: Buffer, file: string, seen: Set<number>): void {
  const reader = new ByteReader(record, file)
  while (!reader.atEnd) {
    const tag = reader.varint()
    seen.add(tag)
    if (tag === tags.comparator) reader.text()
    else if (tag === tags.logNumber) manifest.logNumber = reader.varint()
    else if (tag === tags.lastSequence) manifest.lastSequence = reader.varint()
    else if (tag === tags.nextFile || tag === tags.previousLog) reader.varint()
    else if (tag === tags.compactPointer) skipLevelAndText(reader)
    else if (tag === tags.deletedFile) manifest.tables.delete(numberAfterLevel(reader))
    else if (tag === tags.newFile) addTable(reader, manifest.tables)
    else throw new StateDamageError(`an edit has the unknown tag ${tag}`, { file })
  }
}

function skipLevelAndText(reader: ByteReader): void {
  reader.varint()
  reader.text()
}

function numberAfterLevel(reader: ByteReader): number {
  reader.varint()
  return reader.varint()
}

function addTable(reader: ByteReader, tables: Manifest['tables']): void {
  const level = reader.varint()
  const number = reader.varint()
  const size = reader.varint()
  const smallest = userKey(reader.bytes(reader.varint()))
  const largest = userKey(reader.bytes(reader.varint()))
  tables.set(number, { level, size, smallest, largest })
}

// -------------------------------------------------------------------------------------------- logs

/** Number of its first change, u64, and how many it has, u32. */
const batchHeadLength = 12

/** Returns whether the last batch is torn. */
async function checkLogs(
  directory: string,
  names: readonly string[],
  manifest: Manifest,
): Promise<boolean> {
  const logs = names
    .filter((name) => /^\d+\.log$/.test(name) && Number.parseInt(name, 10) >= manifest.logNumber)
    .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
  const needed = manifest.logNumber
  if (needed > 0 && Number.parseInt(logs[0] ?? '', 10) !== needed) {
    throw new StateDamageError(`write log ${needed} is missing`)
  }
  let torn = false
  let next: number | undefined
  for (const file of logs) {
    const log = readLogFile(await readFile(join(directory, file)), file, batchHeadLength)
    // A younger log is begun when the older is complete, or before anything was written to it.
    if (torn && log.records.length > 0) {
      throw new StateDamageError('the log before it ends in the middle of a batch', { file })
    }
    next = checkSequence(log, next, { file, lastSequence: manifest.lastSequence })
    torn ||= log.torn
  }
  return torn
}

/** Batches are numbered without gaps. Returns the number the next batch has to have. */
function checkSequence(
  log: LogFile,
  before: number | undefined,
  at: { readonly file: string; readonly lastSequence: number },
): number | undefined {
  let next = before
  for (const record of log.records) {
    if (record.length < batchHeadLength) throw new StateDamageError('a batch is cut short', at)
    const sequence = record.readUInt32LE(4) * 2 ** 32 + record.readUInt32LE(0)
    const isNext = next === undefined ? sequence <= at.lastSequence + 1 : sequence === next
    if (!isNext) throw new StateDamageError(`batches are missing before number ${sequence}`, at)
    next = sequence + record.readUInt32LE(8)
  }
  return next
}

// ------------------------------------------------------------------------------------------ tables

async function checkTables(
  directory: string,
  manifest: Manifest,
  options: { readonly data: boolean },
): Promise<CheckReport> {
  const tables = [...manifest.tables].map(([number, { size }]) => ({ number, size }))
  if (options.data) {
    const buffers = [new SpareBuffer(), new SpareBuffer()] as const
    let coming = readAhead(directory, tables[0], buffers[0])
    for (const place of tables.keys()) {
      const part = await coming
      coming = readAhead(directory, tables[place + 1], buffers[place % 2 === 0 ? 1 : 0])
      if (part !== undefined) await checkWhole(part)
    }
  } else for (const table of tables) await checkStructureOf(directory, table)
  const bytes = tables.reduce((sum, { size }) => sum + size, 0)
  return { tables: tables.length, bytes, torn: false }
}

interface ListedTable {
  readonly number: number
  readonly size: number
}

/** While a table is checked the next one is read; who awaits it is told what is wrong with it. */
function readAhead(
  directory: string,
  table: ListedTable | undefined,
  buffer: SpareBuffer,
): Promise<TablePart | undefined> {
  if (table === undefined) return Promise.resolve(undefined)
  const part = readWhole(directory, table, buffer)
  part.catch(() => {})
  return part
}

export function tableName(number: number): string {
  return `${String(number).padStart(6, '0')}.ldb`
}

function readWhole(
  directory: string,
  table: ListedTable,
  buffer = new SpareBuffer(),
): Promise<TablePart> {
  return withTable(directory, table, (read) => read(0), buffer)
}

async function checkWhole(part: TablePart): Promise<void> {
  const structure = checkStructure(part)
  assert('dataBlocks' in structure, 'a whole table has all of its structure')
  await checkDataInTurns(part, structure.dataBlocks)
}

/** Reads no more than it needs. */
async function checkStructureOf(directory: string, table: ListedTable): Promise<void> {
  await withTable(directory, table, async (read) => {
    let base = Math.max(0, table.size - tailBytes)
    for (;;) {
      const structure = checkStructure(await read(base))
      if ('dataBlocks' in structure) return
      base = structure.neededFrom
    }
  })
}

/** `read` gives the table from a byte on. */
async function withTable<T>(
  directory: string,
  table: ListedTable,
  act: (read: (base: number) => Promise<TablePart>) => Promise<T>,
  buffer = new SpareBuffer(),
): Promise<T> {
  const file = tableName(table.number)
  const handle = await openTable(join(directory, file))
  if (handle === undefined) throw new StateDamageError('it is missing', { file })
  try {
    const { size } = await handle.stat()
    if (size !== table.size) {
      throw new StateDamageError(`it has ${size} bytes instead of ${table.size}`, { file })
    }
    return await act(async (base) => {
      const bytes = buffer.take(size - base)
      await readFrom(handle, base, bytes)
      return { bytes, base, file }
    })
  } finally {
    await handle.close()
  }
}

async function checkDataInTurns(
  part: TablePart,
  dataBlocks: Parameters<typeof checkData>[1],
): Promise<void> {
  let blocks = 0
  for (const _ of checkData(part, dataBlocks)) {
    blocks += 1
    if (blocks % blocksPerTurn === 0) await yieldToLoop()
  }
}

/** Fills `bytes` with what begins at byte `from`. */
async function readFrom(handle: FileHandle, from: number, bytes: Buffer): Promise<void> {
  let filled = 0
  while (filled < bytes.length) {
    const { bytesRead } = await handle.read(bytes, filled, bytes.length - filled, from + filled)
    if (bytesRead === 0) throw new StateDamageError('a table shrank while it was read')
    filled += bytesRead
  }
}

/** Memory that is used again for the next table: pages that are new cost as much as the reading. */
class SpareBuffer {
  private bytes = Buffer.alloc(0)

  /** What was taken before is overwritten. */
  take(length: number): Buffer {
    // All of it is read, or nothing of it used.
    if (this.bytes.length < length) this.bytes = Buffer.allocUnsafeSlow(length)
    return this.bytes.subarray(0, length)
  }
}

async function openTable(file: string): Promise<FileHandle | undefined> {
  try {
    return await open(file, 'r')
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

// ------------------------------------------------------------------------------------------ leaves

async function namesIn(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory)
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}

async function readIfPresent(file: string): Promise<Buffer | undefined> {
  try {
    return await readFile(file)
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT'
}
