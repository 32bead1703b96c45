// File access: the interface through which the write-ahead log reaches the disk, its implementation
// on node:fs, and the classification of file errors. Nothing here retries or hides an error.
//
// These are the only guarantees. A crash in testing/simulated-files.ts loses everything else.
//   write    writes all bytes, or rejects with an unknown result; nothing is durable yet
//   datasync everything written to this file before is durable, and so is the size it needs
//   writeDurably   the same as write and datasync, of these bytes alone
//   sync     as datasync, plus all metadata; for new files
//   syncDirectory  created, renamed and removed names of this directory are durable

import * as fs from 'node:fs'
import { dirname, resolve } from 'node:path'
import { promisify } from 'node:util'

export interface OpenFile {
  size(): Promise<number>
  /** Fills `target` from `position`; returns how many bytes there were (fewer only at the end). */
  read(target: Uint8Array, position: number): Promise<number>
  write(buffers: readonly Uint8Array[], position: number): Promise<void>
  datasync(): Promise<void>
  writeDurably(buffers: readonly Uint8Array[], position: number): Promise<void>
  sync(): Promise<void>
  close(): Promise<void>
}

/** Adds a `writeDurably` that calls `write` and then `datasync`. Either step may fail. */
export function withWriteThenSync(file: Omit<OpenFile, 'writeDurably'>): OpenFile {
  return {
    ...file,
    async writeDurably(buffers, position) {
      await file.write(buffers, position)
      await file.datasync()
    },
  }
}

export interface FilePort {
  /** Creates the directory and its parents where missing, durably. */
  makeDirectory(path: string): Promise<void>
  /** Names in a directory, in no order. */
  list(directory: string): Promise<readonly string[]>
  /** Opens a file. `create` empties an existing file, and `update` and `read` require one. */
  open(path: string, mode: 'create' | 'update' | 'read'): Promise<OpenFile>
  rename(from: string, to: string): Promise<void>
  remove(path: string): Promise<void>
  syncDirectory(directory: string): Promise<void>
}

/** The system's error code, such as ENOENT; '' if there is none. */
export function getErrorCode(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}

export function getErrorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

export function isDiskFull(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT'].includes(getErrorCode(error))
}

const lostCodes = new Set(['EIO', 'ENOENT', 'ENXIO', 'ENODATA', 'EBADMSG', 'EUCLEAN'])

/**
 * Returns whether a read failed because the data is gone. Other errors come from this process's
 * permissions or limits, and must never cause a Raft group to be treated as damaged.
 */
export function isLost(error: unknown): boolean {
  return lostCodes.has(getErrorCode(error))
}

/** Returns a `catch` handler that gives `value` if the data is lost, and rethrows other errors. */
export function fallBackIfLost<T>(value: T): (error: unknown) => T {
  return (error) => {
    if (!isLost(error)) throw error
    return value
  }
}

/** Writes and fsyncs a small file, blocking. Syncing its directory is up to the caller. */
export function writeSynced(file: string, text: string, mode = 0o666): void {
  fs.writeFileSync(file, text, { mode, flush: true })
}

// The callback API is faster than FileHandle: 235 µs instead of 282 µs for a write and datasync of
// 1 kB. Synchronous calls take 178 µs, but a throttled disk would then stop the heartbeats.
const read = promisify(fs.read)
const fstat = promisify(fs.fstat)
const fdatasync = promisify(fs.fdatasync)
const fsync = promisify(fs.fsync)
const close = promisify(fs.close)

const openFlags = { create: 'w+', update: 'r+', read: 'r' } as const
const { O_WRONLY, O_DSYNC } = fs.constants

/** Looks `fs.open` up on each call, so that a simulation can detect access to the real disk. */
function open(path: string, flags: string | number): Promise<number> {
  return promisify(fs.open)(path, flags, 0o600)
}

export const nodeFiles: FilePort = {
  async makeDirectory(path) {
    const first = await fs.promises.mkdir(path, { recursive: true })
    if (first === undefined) return
    // Each new name lives in its parent: all parents from the first new directory down are synced.
    for (let at = resolve(path); at !== dirname(resolve(first)); at = dirname(at)) {
      await nodeFiles.syncDirectory(dirname(at))
    }
  },
  list: (directory) => fs.promises.readdir(directory),
  async open(path, mode) {
    const file = wrapDescriptor(await open(path, openFlags[mode]))
    // Outside Linux, O_DSYNC is unknown or guarantees less than a sync.
    if (mode === 'read' || process.platform !== 'linux') return file
    try {
      return withDsyncWrites(file, await open(path, O_WRONLY | O_DSYNC))
    } catch (error) {
      await file.close()
      throw error
    }
  },
  rename: (from, to) => fs.promises.rename(from, to),
  remove: (path) => fs.promises.unlink(path),
  async syncDirectory(directory) {
    const handle = await fs.promises.open(directory, 'r')
    try {
      await handle.sync()
    } finally {
      await handle.close()
    }
  },
}

function wrapDescriptor(fd: number): OpenFile {
  return withWriteThenSync({
    size: async () => (await fstat(fd)).size,
    read: (target, position) => readFully(fd, target, position),
    write: (buffers, position) => writeFully(fd, buffers, position),
    datasync: () => fdatasync(fd),
    sync: () => fsync(fd),
    close: () => close(fd),
  })
}

/**
 * Makes `writeDurably` use `fd`, which has O_DSYNC. A durable write then takes one trip to the
 * thread pool instead of two, so it waits only once for a busy event loop.
 */
function withDsyncWrites(file: OpenFile, fd: number): OpenFile {
  return {
    ...file,
    writeDurably: (buffers, position) => writeFully(fd, buffers, position),
    async close() {
      await close(fd)
      await file.close()
    },
  }
}

async function readFully(fd: number, target: Uint8Array, position: number): Promise<number> {
  let filled = 0
  while (filled < target.length) {
    const { bytesRead } = await read(fd, target, filled, target.length - filled, position + filled)
    if (bytesRead === 0) break
    filled += bytesRead
  }
  return filled
}

/** How many pieces one writev may have (IOV_MAX of Linux). */
const piecesMax = 1024

async function writeFully(fd: number, buffers: readonly Uint8Array[], start: number) {
  let rest = buffers
  let position = start
  while (rest.length > 0) {
    const batch = rest.slice(0, piecesMax)
    const count = await writeSome(fd, batch, position)
    position += count
    rest = dropBytes(rest, count)
  }
}

function writeSome(fd: number, buffers: Uint8Array[], position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const done = (error: NodeJS.ErrnoException | null, count: number): void => {
      // Treat a write of zero bytes as an error, or the caller would loop for ever.
      if (error) reject(error)
      else if (count === 0) reject(new Error('the disk accepted no bytes'))
      else resolve(count)
    }
    const only = buffers.length === 1 ? buffers[0] : undefined
    if (only === undefined) fs.writev(fd, buffers, position, done)
    else fs.write(fd, only, 0, only.length, position, done)
  })
}

/** What is left of `buffers` after their first `count` bytes. Short writes are rare. */
function dropBytes(buffers: readonly Uint8Array[], count: number): readonly Uint8Array[] {
  let left = count
  let next = 0
  while (next < buffers.length && left >= (buffers[next] as Uint8Array).length) {
    left -= (buffers[next] as Uint8Array).length
    next += 1
  }
  if (next === buffers.length) return []
  return [(buffers[next] as Uint8Array).subarray(left), ...buffers.slice(next + 1)]
}
