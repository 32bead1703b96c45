// Stores backups in a directory, usually on a network file system.
//   BACKUP-9. A backup leaves a reserve free on its disk, which may be the node's own.
//   BACKUP-10. Each directory has at most one file system call in progress. A hung mount then
//       blocks only one thread of the I/O pool, which the Raft log and the state store also need.

import {
  type FileHandle,
  mkdir,
  open,
  readdir,
  rename,
  rm,
  rmdir,
  stat,
  statfs,
} from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, systemClock } from '#base/clock'
import { toVolume } from '#base/volume'
import {
  type BackupStore,
  type Chunks,
  type LocationFault,
  MissingFileError,
  type StoredFile,
} from './backup-store.ts'
import { explainAbsence, findDirectoryFault } from './directory-faults.ts'
import { areOnOneFileSystem } from './mount-table.ts'

/** The reserve is a twentieth of the disk, and at most this. */
const reserveBytesMax = 1 << 30
/** A file is synced after this many bytes, so that no single sync takes long. */
const unsyncedBytesMax = 32 << 20
const readBytes = 1 << 20
/** A directory that takes longer for one call counts as hung. */
const callTimeoutMs = 120_000

const temporaryNames = [
  /^(shard-\d{5}\.|probe|(bundle-)?\d{8}T\d{6}\.)[\w.-]+\.tmp$/,
  /^(begun|manifest|verified|moved)\.json(\.[\w-]+)?\.tmp$/,
]

/** For each directory, a promise that resolves when its last queued call ends (BACKUP-10). */
const lastCalls = new Map<string, Promise<unknown>>()

/** Returns whether a call is in progress. On a hung mount, it may never end. */
export const isAnyDirectoryBusy = (): boolean => lastCalls.size > 0

export class DirectoryStore implements BackupStore {
  readonly location: string
  private readonly clock: Clock

  constructor(location: string, clock: Clock = systemClock) {
    this.location = location
    this.clock = clock
  }

  /**
   * Creates the backup's folder, but never the location itself. A missing location may be a share
   * that is not mounted, and a backup written there would be lost.
   */
  prepare(backupId: string): Promise<void> {
    return this.runSerially(async () => {
      await this.assertPresent()
      await mkdir(join(this.location, backupId))
        .catch(ignoreCodes('EEXIST'))
        .catch(async (error: unknown) => {
          const fault = await findDirectoryFault(this.location)
          throw fault === undefined ? error : new Error(fault.message, { cause: error })
        })
      await syncFolder(this.location)
    })
  }

  async write(backupId: string, name: string, chunks: Chunks, writer = 'new'): Promise<void> {
    const folder = join(this.location, backupId)
    const temporary = join(folder, `${name}.${writer}.tmp`)
    await this.runSerially(() => this.assertPresent())
    const file = await this.open(temporary, 'w')
    try {
      let unsyncedBytes = 0
      for await (const chunk of chunks) {
        await this.runSerially(() =>
          this.assertRoom(chunk.length).then(() => file.writeFile(chunk)),
        )
        unsyncedBytes += chunk.length
        if (unsyncedBytes < unsyncedBytesMax) continue
        await this.runSerially(() => file.datasync())
        unsyncedBytes = 0
      }
      await this.runSerially(() => file.sync())
    } catch (error) {
      await this.close(file)
        .then(() => this.runSerially(() => rm(temporary)))
        .catch(() => {})
      throw error
    }
    await this.close(file)
    await this.runSerially(async () => {
      await rename(temporary, join(folder, name))
      await syncFolder(folder)
    })
  }

  async *read(backupId: string, name: string): AsyncGenerator<Uint8Array> {
    const path = join(this.location, backupId, name)
    const file = await this.open(path, 'r').catch(ignoreCodes('ENOENT'))
    if (file === undefined) throw new MissingFileError(`${path} is not there`)
    try {
      for (let size = 16 << 10; ; size = readBytes) {
        const { buffer, bytesRead } = await this.runSerially(() => file.read(Buffer.alloc(size)))
        if (bytesRead === 0) return
        yield buffer.subarray(0, bytesRead)
      }
    } finally {
      await this.close(file)
    }
  }

  async folders(): Promise<string[]> {
    const entries = await this.runSerially(() => readdir(this.location, { withFileTypes: true }))
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name)
  }

  async files(backupId: string): Promise<StoredFile[]> {
    const folder = join(this.location, backupId)
    const files: StoredFile[] = []
    for (const name of (await this.runSerially(() =>
      readdir(folder).catch(ignoreCodes('ENOENT')),
    )) ?? []) {
      const found = await this.runSerially(() =>
        stat(join(folder, name)).catch(ignoreCodes('ENOENT')),
      )
      if (found?.isFile()) files.push({ name, bytes: found.size })
    }
    return files
  }

  remove(backupId: string, name: string): Promise<void> {
    return this.runSerially(() => rm(join(this.location, backupId, name), { force: true }))
  }

  async discardUnfinished(backupId: string): Promise<void> {
    for (const { name } of await this.files(backupId)) {
      if (temporaryNames.some((pattern) => pattern.test(name))) await this.remove(backupId, name)
    }
    const folder = join(this.location, backupId)
    await this.runSerially(() => rmdir(folder).catch(ignoreCodes('ENOENT', 'ENOTEMPTY', 'EEXIST')))
  }

  findFault(): Promise<LocationFault | undefined> {
    return this.runSerially(() => findDirectoryFault(this.location))
  }

  sharesFileSystemWith(path: string): Promise<boolean> {
    return this.runSerially(() => areOnOneFileSystem(this.location, path))
  }

  /** Throws if the location is missing, or its disk has been unmounted (BACKUP-30). */
  private async assertPresent(): Promise<void> {
    const absence = await explainAbsence(this.location)
    if (absence !== undefined) throw new Error(absence)
  }

  /** Throws if writing `bytes` would leave less than the reserve free (BACKUP-9). */
  private async assertRoom(bytes: number): Promise<void> {
    const { freeBytes, totalBytes } = toVolume(await statfs(this.location))
    const reserveBytes = Math.min(totalBytes / 20, reserveBytesMax)
    // Some network file systems report no sizes at all.
    if (totalBytes === 0 || freeBytes - bytes >= reserveBytes) return
    throw new Error(
      `the disk of ${this.location} is full but for a reserve of ` +
        `${Math.ceil(reserveBytes / 2 ** 20)} MiB; make room or keep fewer backups`,
    )
  }

  private async open(path: string, flags: 'r' | 'w'): Promise<FileHandle> {
    let opening: Promise<FileHandle> | undefined
    try {
      return await this.runSerially(() => (opening = open(path, flags)))
    } catch (error) {
      // The open may still succeed after the timeout, and the file must then be closed.
      opening?.then((file) => this.close(file)).catch(() => {})
      throw error
    }
  }

  private close(file: FileHandle): Promise<void> {
    return this.runSerially(() => file.close(), { mustRun: true })
  }

  /**
   * Runs a file system call after the directory's earlier calls have ended (BACKUP-10). A call that
   * times out in the queue is skipped, unless `mustRun` is set.
   */
  private runSerially<T>(act: () => Promise<T>, { mustRun = false } = {}): Promise<T> {
    const { location } = this
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    let isLate = false
    const timer = this.clock.after(callTimeoutMs, () => {
      isLate = true
      reject(new Error(`${location} has not answered for ${callTimeoutMs} ms; check its mount`))
    })
    const ended: Promise<unknown> = (lastCalls.get(location) ?? Promise.resolve())
      .then(() => (isLate && !mustRun ? undefined : act().then(resolve)))
      .catch(reject)
      .finally(() => {
        timer.cancel()
        if (lastCalls.get(location) === ended) lastCalls.delete(location)
      })
    lastCalls.set(location, ended)
    return promise
  }
}

function ignoreCodes(...codes: string[]): (error: NodeJS.ErrnoException) => undefined {
  return (error) => {
    if (!codes.includes(error.code ?? '')) throw error
  }
}

async function syncFolder(path: string): Promise<void> {
  await using folder = await open(path, 'r')
  await folder.sync()
}
