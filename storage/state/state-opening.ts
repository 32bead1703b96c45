// Opens the state's LevelDB database: checks its files first, and salvages a damaged state.
//   STORAGE-26. Whichever file is damaged, the state opens and lists the lost Raft groups, as long
//       as one copy of the node metadata survives. If LevelDB refuses or drops data that passed the
//       check, all Raft groups count as lost, because LevelDB may have changed the files.

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Level } from 'level'
import type { DataDisk } from '../disk/data-disk.ts'
import { assertStateUnlocked } from '../disk/directory-lock.ts'
import { chooseFileSizes, type FileSizes } from '../disk/disk-budget.ts'
import { isLost } from '../disk/files.ts'
import { readMetadataCopy } from './node-metadata.ts'
import type { Database } from './state-batch.ts'
import { checkStateFiles, findDropped, wasCreationInterrupted } from './state-check.ts'
import { StateDamageError, toStateFailure } from '../disk/state-errors.ts'
import {
  beginSalvage,
  finishSalvage,
  forgetSuspicion,
  noteSuspicion,
  readSuspicion,
  resumeQuarantine,
} from '../disk/state-quarantine.ts'
import { examineState, saveState } from './state-salvage.ts'
import type { VerificationLimits, VerifiedTables } from './verified-tables.ts'

export interface StateStoreOptions {
  /** The backup copy of the node metadata (node-metadata.ts). */
  readonly metadataCopyFile?: string
  /** Whether LevelDB compresses (the default). A 273-byte record then takes 140 bytes, not 302. */
  readonly compression?: boolean
  /** The node's id, which staggers the size of the write buffer among replicas. */
  readonly node?: number
  /** The store's disk, and the file sizes for it. Without it, the store has no compactor. */
  readonly space?: { readonly disk: DataDisk; readonly sizes: FileSizes }
  readonly writeBufferBytes?: number
  readonly maxFileBytes?: number
  /** `structure` skips data blocks, so that tests can open a damaged store. */
  readonly verify?: 'full' | 'structure'
  /** Tests lower these limits, so that a small store is treated like a large one. */
  readonly verification?: VerificationLimits
  readonly memory?: StoreMemory
}

/** The node's memory, and limits that can only lower LevelDB's usual sizes. */
interface StoreMemory {
  readonly memoryBytes: number
  readonly writeBufferBytesMax: number
  readonly blockCacheBytesMax: number
  readonly openTableBytesMax: number
  readonly mappedTableBytesMax: number
}

const unknownMemory: StoreMemory = {
  memoryBytes: 0,
  writeBufferBytesMax: Infinity,
  blockCacheBytesMax: Infinity,
  openTableBytesMax: Infinity,
  mappedTableBytesMax: Infinity,
}
/** LevelDB keeps at least this many tables open, and maps each of them into memory. */
const openTablesMin = 64

/**
 * Each node's buffer is smaller by up to this share. Replicas write the same data and would
 * otherwise all compact at once, leaving no majority free for clients.
 */
const writeBufferSpread = 0.4
/** Multiples of the golden ratio spread evenly modulo 1, for any number of nodes. */
const goldenRatio = 0.618_034

/** Starts the note in the `.suspect` file if LevelDB itself opened the files and refused them. */
const refusal = 'LevelDB refuses it: '

export async function openDatabase(
  directory: string,
  options: StateStoreOptions,
  verified: VerifiedTables,
): Promise<Database> {
  // The files of a running node must not be mistaken for damaged ones.
  await assertStateUnlocked(directory)
  await resumeQuarantine(directory)
  await salvageIfDamaged(directory, options, verified)
  try {
    return await openChecked(directory, options)
  } catch (error) {
    const failure = toStateFailure(error, { directory })
    if (!(failure instanceof StateDamageError)) throw error
    noteSuspicion(directory, `${refusal}${failure.what}`)
  }
  await salvageIfDamaged(directory, options, verified)
  return await openChecked(directory, options)
}

async function openChecked(directory: string, options: StateStoreOptions): Promise<Database> {
  const db = createDatabase(directory, options)
  try {
    await db.open()
    const dropped = await findDropped(directory)
    if (dropped !== undefined) throw new StateDamageError(dropped)
    return db
  } catch (error) {
    await db.close()
    throw error
  }
}

/** Checks the files. A damaged state is moved aside, and its intact Raft groups are copied back. */
async function salvageIfDamaged(
  directory: string,
  options: StateStoreOptions,
  verified: VerifiedTables,
): Promise<void> {
  const suspicion = await readSuspicion(directory)
  // After a corrupt value was read, every block is checked.
  const data = options.verify !== 'structure' || suspicion !== undefined
  const problem = await catchDamage(
    data ? verified.checkAtStart(suspicion !== undefined) : checkStateFiles(directory, { data }),
  )
  if (problem === undefined && suspicion === undefined) return
  const { metadataCopyFile } = options
  const hasPast =
    suspicion !== undefined || metadataCopyFile === undefined || existsSync(metadataCopyFile)
  // Without CURRENT LevelDB creates a new database, as after a slightly earlier crash.
  if (!hasPast && (await wasCreationInterrupted(directory))) return rm(join(directory, 'CURRENT'))
  const backup =
    metadataCopyFile === undefined ? undefined : await readMetadataCopy(metadataCopyFile)
  const totalLoss = suspicion?.startsWith(refusal) === true ? suspicion : undefined
  const findings = await examineState(directory, backup, totalLoss)
  if (problem === undefined && findings.isIntact) return forgetSuspicion(directory)
  // The salvaged state numbers its tables anew.
  verified.forgetAll()
  const fresh = createDatabase(await beginSalvage(directory), options)
  try {
    await fresh.open()
    await saveState(directory, findings, fresh)
  } finally {
    // Always release the lock. After a full disk this process tries again, and would block itself.
    await fresh.close()
  }
  await finishSalvage(directory)
}

async function catchDamage(check: Promise<unknown>): Promise<StateDamageError | undefined> {
  try {
    await check
    return undefined
  } catch (error) {
    if (error instanceof StateDamageError) return error
    // An unreadable sector counts as damage, just like a corrupt one.
    if (isLost(error)) return new StateDamageError(String(error), {}, { cause: error })
    throw error
  }
}

/**
 * A read from a table that is not open must first load that table's index and filter. LevelDB's
 * default of 1,000 open tables covers only 16 GB, so we let them take an eighth of the memory.
 * Descriptors cannot run out because of this. LevelDB maps the first 1,000 tables, holds at most a
 * fifth of the process's descriptors for further ones, and reopens the rest for each read.
 */
function chooseOpenTablesMax({ memoryBytes, openTableBytesMax }: StoreMemory): number {
  // In the benchmarks' aged stores, the index and the filter each take about 1 % of a table.
  const bytesPerOpenTable = 320 << 10
  const usual = Math.max(1_000, memoryBytes / 8 / bytesPerOpenTable)
  return Math.floor(Math.min(usual, openTableBytesMax / bytesPerOpenTable))
}

function createDatabase(directory: string, options: StateStoreOptions): Database {
  const sizes = options.space?.sizes ?? chooseFileSizes(Infinity)
  const { memory = unknownMemory } = options
  const usualBytes = sizes.largeWriteBufferBytes ?? sizes.writeBufferBytes
  const writeBufferBytes = Math.min(usualBytes, memory.writeBufferBytesMax)
  const share = 1 - writeBufferSpread * (((options.node ?? 0) * goldenRatio) % 1)
  return new Level<Uint8Array, Uint8Array>(directory, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    compression: options.compression ?? true,
    writeBufferSize: options.writeBufferBytes ?? Math.round(writeBufferBytes * share),
    cacheSize: Math.min(32 * 1024 * 1024, memory.blockCacheBytesMax),
    maxOpenFiles:
      memory.mappedTableBytesMax < Infinity ? openTablesMin : chooseOpenTablesMax(memory),
    blockSize: 8 * 1024,
    maxFileSize:
      options.maxFileBytes ??
      Math.min(sizes.tableBytes, Math.floor(memory.mappedTableBytesMax / openTablesMin)),
  })
}
