// Opens the LevelDB database of a state, sound, whatever has become of its files.
// Owns: what happens before LevelDB may touch them, and when it refuses them.  Does not: judge
// files (state-check.ts), or say whom a damage condemns (state-salvage.ts).
//   STORAGE-26. Damage of any file ends in an open state, with the groups that it harms named, as
//       long as
//        the node's facts are left in one of their homes. What LevelDB refuses or drops, though the
//        files looked sound, condemns all groups: it may have changed them while it did so.

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Level } from 'level'
import { isLost } from './files.ts'
import { readFactSheet } from './node-metadata.ts'
import { checkStateFiles, findDropped, isHalfMade } from './state-check.ts'
import { StateDamageError, toStateFailure } from './state-errors.ts'
import {
  beginSalvage,
  finishSalvage,
  forgetSuspicion,
  noteSuspicion,
  readSuspicion,
  resumeQuarantine,
} from './state-quarantine.ts'
import { examineState, saveState } from './state-salvage.ts'
import type { StateStoreOptions } from './state-store.ts'
import { writeBufferOf } from './write-buffer.ts'

export type Database = Level<Uint8Array, Uint8Array>

/** Begins a suspicion that outlives a crash: LevelDB had the files open, and did not like them. */
const refusal = 'LevelDB refuses it: '

export async function openSound(directory: string, options: StateStoreOptions): Promise<Database> {
  await assertUnlocked(directory)
  await resumeQuarantine(directory)
  await makeSound(directory, options)
  try {
    return await openChecked(directory, options)
  } catch (error) {
    const failure = toStateFailure(error, { directory })
    if (!(failure instanceof StateDamageError)) throw error
    noteSuspicion(directory, `${refusal}${failure.what}`)
  }
  await makeSound(directory, options)
  return await openChecked(directory, options)
}

async function openChecked(directory: string, options: StateStoreOptions): Promise<Database> {
  const db = databaseIn(directory, options)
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

/** Looks at the files; what is damaged is put aside with the groups that it condemns. */
async function makeSound(directory: string, options: StateStoreOptions): Promise<void> {
  const suspicion = await readSuspicion(directory)
  // Who has read a value that was not what was written wants all of them looked at.
  const data = options.verify !== 'structure' || suspicion !== undefined
  const problem = await problemOf(checkStateFiles(directory, { data }))
  if (problem === undefined && suspicion === undefined) return
  const { metadataCopyFile } = options
  const hasPast =
    suspicion !== undefined || metadataCopyFile === undefined || existsSync(metadataCopyFile)
  // Without CURRENT LevelDB begins anew, as after a crash a moment earlier.
  if (!hasPast && (await isHalfMade(directory))) return rm(join(directory, 'CURRENT'))
  const sheet = metadataCopyFile === undefined ? undefined : await readFactSheet(metadataCopyFile)
  const condemned = suspicion?.startsWith(refusal) === true ? suspicion : undefined
  const findings = await examineState(directory, sheet, condemned)
  if (problem === undefined && findings.isSound) return forgetSuspicion(directory)
  const fresh = databaseIn(await beginSalvage(directory), options)
  try {
    await fresh.open()
    await saveState(directory, findings, fresh)
  } finally {
    // On a full disk this process tries again: its own lock would be in its way.
    await fresh.close()
  }
  await finishSalvage(directory)
}

async function problemOf(check: Promise<unknown>): Promise<StateDamageError | undefined> {
  try {
    await check
    return undefined
  } catch (error) {
    if (error instanceof StateDamageError) return error
    // A sector that can not be read is damage like one that reads wrong.
    if (isLost(error)) return new StateDamageError(String(error), {}, { cause: error })
    throw error
  }
}

function databaseIn(directory: string, options: StateStoreOptions): Database {
  return new Level<Uint8Array, Uint8Array>(directory, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    compression: options.compression ?? true,
    writeBufferSize: options.writeBufferBytes ?? writeBufferOf(options.node ?? 0),
    cacheSize: options.cacheBytes ?? 32 * 1024 * 1024,
    blockSize: 8 * 1024,
    maxFileSize: options.maxFileBytes ?? 16 * 1024 * 1024,
  })
}

/**
 * LevelDB takes its lock before it looks at anything. Opening in a way that must be refused
 * therefore tells whether the lock is free, so that a running node is not mistaken for a damaged
 * one.
 */
async function assertUnlocked(directory: string): Promise<void> {
  const probe = new Level(directory, { createIfMissing: false, errorIfExists: true })
  try {
    await probe.open()
  } catch (error) {
    const failure = toStateFailure(error, { directory })
    if (failure?.code === 'DATA_DIR_LOCKED') throw failure
  } finally {
    await probe.close()
  }
}
