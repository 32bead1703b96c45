// Keeps a second process out of a data directory.
//   STORAGE-41. One process at a time holds a directory, and no other deletes anything in it. A
//       process that has ended holds nothing, whatever it has left behind.
//
// Only the kernel knows for certain whether a holder lives: a pid means nothing in another
// container or after a reboot. Node.js has no call for a file lock, but LevelDB takes one, so the
// holder keeps an empty database open in lock/. The lock of the state itself is not enough, because
// the state is closed while its files are checked, and a salvage or a restore replaces it.
//
// Versions before 0.12.0 know nothing of lock/. They hold the state's lock and the pid file, so we
// still check both, and still write the pid file.

import * as fs from 'node:fs'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { Level } from 'level'
import { systemClock } from '#base/clock'
import { DiskFailure, StateLockedError, toStateFailure } from './state-errors.ts'

export const lockName = 'lock'
export const pidName = 'schedd.pid'

export interface DirectoryLock {
  release(): Promise<void>
}

/**
 * Takes the lock of the data directory at `path`. Throws StateLockedError if another process has
 * it. A DiskFailure for a full disk means that none has, since LevelDB locks before it writes.
 */
export async function lockDirectory(path: string): Promise<DirectoryLock> {
  const pid = findVerifiedHolder(path)
  if (pid !== undefined) throw new StateLockedError(path, { pid })
  const folder = join(path, lockName)
  fs.mkdirSync(folder, { recursive: true })
  fs.accessSync(folder, fs.constants.W_OK)
  shareWithOwner(path, folder)
  const database = await openEmptyDatabase(path).catch((error: unknown) => {
    if (error instanceof StateLockedError) throw error
    // A power cut can damage the database, which has no content to lose. LOCK must stay, or two
    // processes could each lock a file of that name.
    for (const name of fs.readdirSync(folder).filter((one) => one !== 'LOCK'))
      fs.rmSync(join(folder, name), { force: true })
    return openEmptyDatabase(path)
  })
  return { release: () => database.close() }
}

async function openEmptyDatabase(path: string): Promise<Level> {
  const folder = join(path, lockName)
  const database = new Level(folder)
  try {
    await database.open()
    return database
  } catch (error) {
    const failure = toStateFailure(error, { directory: folder })
    if (failure instanceof StateLockedError) throw new StateLockedError(path, { pid: failure.pid })
    throw failure instanceof DiskFailure ? failure : error
  }
}

/** Keeps a command that root runs from leaving a lock that the service's user cannot take. */
function shareWithOwner(path: string, folder: string): void {
  const { uid, gid } = fs.statSync(path)
  if (process.getuid?.() !== 0 || fs.lstatSync(folder).uid === uid) return
  const file = join(folder, 'LOCK')
  if (!fs.existsSync(file)) fs.writeFileSync(file, '', { flag: 'a' })
  try {
    for (const one of [file, folder]) fs.lchownSync(one, uid, gid)
  } catch {
    // In a container, root may lack this right. The directory then serves only root.
  }
}

/**
 * Throws StateLockedError if a process has the state in `directory` open. LevelDB takes its lock
 * first, so an open that is bound to fail still shows whether the lock is free.
 */
export async function assertStateUnlocked(directory: string): Promise<void> {
  const probe = new Level(directory, { createIfMissing: false, errorIfExists: true })
  try {
    await probe.open()
  } catch (error) {
    const failure = toStateFailure(error, { directory })
    if (failure instanceof StateLockedError) throw failure
  } finally {
    await probe.close()
  }
}

/** Returns the content of this process's pid file. */
export function describeOwnProcess(): string {
  return `${process.pid} ${readProcessStart(process.pid) ?? '-'}\n`
}

/**
 * Returns the process that the pid file names, if it provably still runs. Its number alone proves
 * nothing, because it may have passed to another process. That one may be hidden from us, as under
 * systemd's ProtectProc, or may have started at the same tick of another boot.
 */
function findVerifiedHolder(path: string): number | undefined {
  const file = join(path, pidName)
  try {
    const [pid = '', start] = fs.readFileSync(file, 'utf8').trim().split(' ')
    const isOfThisBoot = fs.statSync(file).mtimeMs >= systemClock.wallMs() - uptime() * 1_000
    const isRunning = start !== undefined && readProcessStart(Number(pid)) === start
    return isOfThisBoot && isRunning ? Number(pid) : undefined
  } catch {
    return undefined
  }
}

/** Returns when a process started, in ticks since boot, unless it has ended or cannot be seen. */
function readProcessStart(pid: number): string | undefined {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'utf8')
    // The second field is the command in parentheses, and may hold spaces. The third is the state,
    // which is Z until the parent has noticed the end. The 22nd is the start time.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return fields[0] === 'Z' ? undefined : fields[19]
  } catch {
    return undefined
  }
}
