// Integrity check of a LevelDB directory, before it is opened and during a scrub. LevelDB does not
// check its own files. Read-only; throws StateDamageError.
//   STORAGE-11. Before an open: CURRENT names a MANIFEST that lists every live table at its size,
//       the write logs have no gap in their sequence numbers, and only the last one may be torn.

import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as yieldToLoop } from 'node:timers/promises'
import { getErrorCode, nodeFiles } from '../disk/files.ts'
import { LevelDbReader } from './state-bytes.ts'
import { StateDamageError } from '../disk/state-errors.ts'
import { type LogFile, readLogFile } from './state-log-file.ts'
import { checkBlock, checkStructure, type TableFile, userKey } from './state-table-file.ts'

/** The number of blocks to check before yielding to the event loop: about 1 ms of work. */
const blocksPerTurn = 128

/** Matches the file names of LevelDB's write logs and tables. */
const dataFile = /\.(?:log|ldb|sst)$/

export interface CheckReport {
  readonly tables: number
  readonly bytes: number
}

export interface TableInfo {
  readonly level: number
  /** The file's size in bytes. */
  readonly size: number
  /** First and last key. */
  readonly smallest: Buffer
  readonly largest: Buffer
}

export interface Manifest {
  /** The number of the oldest live write log. The batches of older ones are already in tables. */
  logNumber: number
  lastSequence: number
  /** The live tables, keyed by file number. */
  readonly tables: Map<number, TableInfo>
}

interface CheckOptions {
  /** If false, the data blocks of tables are skipped. */
  readonly data: boolean
  /** Chooses the tables to check, which are taken one by one. The default is all. */
  readonly select?: (tables: readonly ListedTable[]) => Promise<Iterator<ListedTable, void>>
}

/** Checks the directory before it is opened. */
export async function checkStateFiles(
  directory: string,
  options: CheckOptions,
): Promise<CheckReport> {
  const names = await listDirectory(directory)
  const current = await readIfPresent(join(directory, 'CURRENT'))
  if (current === undefined) {
    const orphan = names.find((name) => dataFile.test(name))
    if (orphan === undefined) return { tables: 0, bytes: 0 }
    throw new StateDamageError(`CURRENT is missing although ${orphan} exists`, { file: 'CURRENT' })
  }
  const manifest = await readManifest(directory, current)
  await checkLogs(directory, names, manifest)
  return await checkTables(directory, manifest, options)
}

/**
 * Returns whether the power was lost while LevelDB created the database, before anything could be
 * written to it. LevelDB syncs CURRENT, but not the MANIFEST-000001 that it first points to. It
 * then creates a write log and syncs the folder, all before its first open succeeds. A log is only
 * deleted after the folder was synced with the next one in it. So if there is no log, no write was
 * ever acknowledged.
 */
export async function wasCreationInterrupted(directory: string): Promise<boolean> {
  const names = await listDirectory(directory)
  if (names.some((name) => dataFile.test(name))) return false
  const first = 'MANIFEST-000001'
  const current = await readIfPresent(join(directory, 'CURRENT'))
  if (current?.toString('latin1') !== `${first}\n`) return false
  return (await readIfPresent(join(directory, first)))?.length === 0
}

/** Checks every live table while compactions run. `pace` gets each table's size and may wait. */
export async function checkTablesOnline(
  directory: string,
  pace: (bytes: number) => Promise<void>,
): Promise<CheckReport> {
  const manifest = await currentManifest(directory)
  let bytes = 0
  for (const table of listTables(manifest)) {
    if (!(await checkLiveTable(directory, table))) continue
    bytes += table.size
    await pace(table.size)
  }
  return { tables: manifest.tables.size, bytes }
}

/** Returns false if a compaction has deleted the table meanwhile, or was still writing it. */
export async function checkLiveTable(
  directory: string,
  table: ListedTable,
  buffer?: SpareBuffer,
): Promise<boolean> {
  try {
    await checkAllBlocks(await readTableFile(directory, table, buffer))
    return true
  } catch (error) {
    const now = await currentManifest(directory)
    if (now.tables.get(table.number)?.size === table.size) throw error
    return false
  }
}

/** Checks the write logs while they are written. A torn tail is not damage. */
export async function checkLogsOnline(directory: string): Promise<void> {
  const manifest = await currentManifest(directory)
  await checkLogs(directory, await listDirectory(directory), manifest)
}

/**
 * Call after an open: LevelDB drops unreadable log records and reports that only in its LOG file.
 * This is a backstop for damage that {@link checkStateFiles} does not recognise.
 */
export async function findDropped(directory: string): Promise<string | undefined> {
  const trace = await readFile(join(directory, 'LOG'), 'utf8')
  return trace.split('\n').find((line) => /dropping \d+ bytes|ignoring error/.test(line))
}

// ---------------------------------------------------------------------------------------- manifest

export async function currentManifest(directory: string): Promise<Manifest> {
  return readManifest(directory, await readFile(join(directory, 'CURRENT')))
}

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
  // The first edit has all these tags. It is synced before CURRENT names the file, so a crash
  // cannot explain a missing one.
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
  const reader = new LevelDbReader(record, file)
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

function skipLevelAndText(reader: LevelDbReader): void {
  reader.varint()
  reader.text()
}

function numberAfterLevel(reader: LevelDbReader): number {
  reader.varint()
  return reader.varint()
}

function addTable(reader: LevelDbReader, tables: Manifest['tables']): void {
  const level = reader.varint()
  const number = reader.varint()
  const size = reader.varint()
  const smallest = userKey(reader.bytes(reader.varint()))
  const largest = userKey(reader.bytes(reader.varint()))
  tables.set(number, { level, size, smallest, largest })
}

// -------------------------------------------------------------------------------------------- logs

/** A batch begins with the sequence number of its first change (u64) and a count (u32). */
const batchHeadLength = 12

/** The write logs whose batches are not in tables yet, oldest first. */
export function liveLogs(names: readonly string[], manifest: Manifest): string[] {
  return names
    .filter((name) => /^\d+\.log$/.test(name) && Number.parseInt(name, 10) >= manifest.logNumber)
    .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
}

async function checkLogs(directory: string, names: string[], manifest: Manifest): Promise<void> {
  const logs = liveLogs(names, manifest)
  const needed = manifest.logNumber
  if (needed > 0 && Number.parseInt(logs[0] ?? '', 10) !== needed) {
    throw new StateDamageError(`write log ${needed} is missing`)
  }
  let torn = false
  let next: number | undefined
  for (const file of logs) {
    const log = readLogFile(await readFile(join(directory, file)), file, batchHeadLength)
    // LevelDB writes to a new log only when the previous one is complete.
    if (torn && log.records.length > 0) {
      throw new StateDamageError('the log before it ends in the middle of a batch', { file })
    }
    next = checkSequence(log, next, { file, lastSequence: manifest.lastSequence })
    torn ||= log.torn
  }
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
  options: CheckOptions,
): Promise<CheckReport> {
  const all = listTables(manifest)
  const tables = (await options.select?.(all)) ?? all.values()
  const buffers = [new SpareBuffer(), new SpareBuffer()] as const
  const report = { tables: 0, bytes: 0 }
  const readNext = (): Promise<TableFile | undefined> =>
    readAhead(directory, tables.next().value ?? undefined, buffers[report.tables % 2 === 0 ? 0 : 1])
  for (let coming = readNext(); ;) {
    const table = await coming
    if (table === undefined) return report
    report.tables += 1
    report.bytes += table.bytes.length
    coming = readNext()
    if (options.data) await checkAllBlocks(table)
    else checkStructure(table)
  }
}

export function listTables({ tables }: Manifest): ListedTable[] {
  return [...tables].map(([number, { size }]) => ({ number, size }))
}

export interface ListedTable {
  readonly number: number
  readonly size: number
}

/** Reads the next table while one is checked. An error surfaces when the result is awaited. */
function readAhead(
  directory: string,
  table: ListedTable | undefined,
  buffer: SpareBuffer,
): Promise<TableFile | undefined> {
  if (table === undefined) return Promise.resolve(undefined)
  const part = readTableFile(directory, table, buffer)
  part.catch(() => {})
  return part
}

export function tableName(number: number): string {
  return `${String(number).padStart(6, '0')}.ldb`
}

async function readTableFile(
  directory: string,
  table: ListedTable,
  buffer = new SpareBuffer(),
): Promise<TableFile> {
  const file = tableName(table.number)
  const handle = await nodeFiles.open(join(directory, file), 'read').catch(ignoreMissing)
  if (handle === undefined) throw new StateDamageError('it is missing', { file })
  try {
    const size = await handle.size()
    if (size !== table.size) {
      throw new StateDamageError(`it has ${size} bytes instead of ${table.size}`, { file })
    }
    const bytes = buffer.take(size)
    const count = await handle.read(bytes, 0)
    if (count < size) throw new StateDamageError('a table shrank while it was read')
    return { bytes, file }
  } finally {
    await handle.close()
  }
}

async function checkAllBlocks(table: TableFile): Promise<void> {
  let checked = 0
  for (const block of checkStructure(table)) {
    checkBlock(table, block)
    checked += 1
    if (checked % blocksPerTurn === 0) await yieldToLoop()
  }
}

/** Reused for the next table, because faulting in fresh pages costs as much as the read. */
export class SpareBuffer {
  private bytes = Buffer.alloc(0)

  /** Returns `length` bytes, and invalidates the previous result. */
  take(length: number): Buffer {
    // The memory is not zeroed, since the caller fills all of it or uses none of it.
    if (this.bytes.length < length) this.bytes = Buffer.allocUnsafeSlow(length)
    return this.bytes.subarray(0, length)
  }
}

async function listDirectory(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(ignoreMissing)) ?? []
}

function readIfPresent(file: string): Promise<Buffer | undefined> {
  return readFile(file).catch(ignoreMissing)
}

function ignoreMissing(error: unknown): undefined {
  if (getErrorCode(error) !== 'ENOENT') throw error
}
