// Quarantine of a damaged state: the crash-safe renames that replace it with a salvaged one.
//   STORAGE-24. A crash at any step leaves either the unchanged damaged state or a complete
//       `.salvaged` one, which the next opening moves in. The damaged state is retained as
//       `.damaged-<n>` for inspection and never opened again.
//
//   <state>.salvaging  a new state being written; deleted after a crash
//   <state>.unfinished the same while it is being deleted
//   <state>.salvaged   a complete new state, about to replace the damaged one
//   <state>.suspect    a corrupt value was read: the next start checks everything

import { existsSync, renameSync, rmSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { nodeFiles, writeSynced } from './files.ts'

export const salvagingPath = (directory: string): string => `${directory}.salvaging`
const salvagedPath = (directory: string): string => `${directory}.salvaged`
const suspectPath = (directory: string): string => `${directory}.suspect`

/**
 * Frees the space of an interrupted salvage. Renames first, so that a process still writing there
 * cannot finish and take a half-deleted state for a complete one.
 */
export function discardUnfinished(directory: string): void {
  const path = `${directory}.unfinished`
  rmSync(path, { recursive: true, force: true })
  if (!existsSync(salvagingPath(directory))) return
  renameSync(salvagingPath(directory), path)
  rmSync(path, { recursive: true })
}

/** Finishes an interrupted quarantine. Call before opening the state. */
export async function resumeQuarantine(directory: string): Promise<void> {
  await rm(salvagingPath(directory), { recursive: true, force: true })
  if (!existsSync(salvagedPath(directory))) return
  if (existsSync(directory)) await moveToQuarantine(directory)
  await rename(salvagedPath(directory), directory)
  await nodeFiles.syncDirectory(dirname(directory))
}

/** Creates the directory for the salvaged state. */
export async function beginSalvage(directory: string): Promise<string> {
  const path = salvagingPath(directory)
  await rm(path, { recursive: true, force: true })
  await mkdir(path)
  return path
}

/** Replaces the damaged state by the salvaged one, which must be complete, durable and closed. */
export async function finishSalvage(directory: string): Promise<void> {
  const path = salvagingPath(directory)
  await nodeFiles.syncDirectory(path)
  await rename(path, salvagedPath(directory))
  await nodeFiles.syncDirectory(dirname(directory))
  await resumeQuarantine(directory)
  await forgetSuspicion(directory)
}

async function moveToQuarantine(directory: string): Promise<void> {
  // A directory with only these files was created by the lock check at startup, and has no data.
  const names = await readdir(directory)
  if (names.every((name) => /^(?:LOCK|LOG|LOG\.old)$/.test(name))) {
    await rm(directory, { recursive: true })
    return
  }
  let number = 1
  while (existsSync(`${directory}.damaged-${number}`)) number += 1
  await rename(directory, `${directory}.damaged-${number}`)
  await nodeFiles.syncDirectory(dirname(directory))
}

/** Records that damage was seen, so that the next opening checks every file and value. */
export function noteSuspicion(directory: string, what: string): void {
  writeSynced(suspectPath(directory), what, 0o600)
}

export async function readSuspicion(directory: string): Promise<string | undefined> {
  return existsSync(suspectPath(directory))
    ? await readFile(suspectPath(directory), 'utf8')
    : undefined
}

export async function forgetSuspicion(directory: string): Promise<void> {
  await rm(suspectPath(directory), { force: true })
}
