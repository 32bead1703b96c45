// Keeps LevelDB's files open, so that deleting them does not stop the node. LevelDB deletes the
// inputs of a merge while it holds the lock that every read needs, and the main thread reads
// synchronously. Freeing a file takes the kernel about 1 ms per MiB, and a merge has over 100 MiB.
// An open file only loses its name then. It is freed when we close it, in the thread pool.
//   SPACE-6. Files are held only while the disk has ample room, because a held file keeps its space
//       until the next update.

import { type FileHandle, open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { DataDisk } from './data-disk.ts'
import { ampleBytes } from './disk-budget.ts'

/** Only the newest files are held. They are in the upper levels, which are merged most often. */
export const heldFilesMax = 64
const updateEveryMs = 500
/** This must never match LOCK, because closing that file would release the process's lock on it. */
const tableOrLog = /^\d+\.(?:ldb|log)$/

export class HeldFiles {
  readonly #directory: string
  readonly #disk: DataDisk
  readonly #handles = new Map<string, FileHandle>()
  #timer: NodeJS.Timeout | undefined
  #updating: Promise<void> | undefined

  constructor(directory: string, disk: DataDisk) {
    this.#directory = directory
    this.#disk = disk
  }

  /** Repeats `update` until `close` is called. The timer does not keep the process alive. */
  start(): void {
    this.#timer = setTimeout(() => {
      this.#updating = this.update().then(() => this.start())
    }, updateEveryMs).unref()
  }

  /** Opens new files, and closes deleted ones. It never fails, because it only saves time. */
  async update(): Promise<void> {
    await this.#hold(await this.#listWanted().catch(() => []))
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer)
    await this.#updating
    // An update that was under way has set the next timer.
    clearTimeout(this.#timer)
    await this.#hold([])
  }

  async #listWanted(): Promise<string[]> {
    if ((await this.#disk.readVolume()).freeBytes < 2 * ampleBytes) return []
    const names = (await readdir(this.#directory)).filter((name) => tableOrLog.test(name))
    names.sort((a, b) => Number.parseInt(b, 10) - Number.parseInt(a, 10))
    return names.slice(0, heldFilesMax)
  }

  /** Handles one file at a time, so that the log's writes always find a free thread. */
  async #hold(names: readonly string[]): Promise<void> {
    for (const name of names.filter((one) => !this.#handles.has(one))) {
      const handle = await open(join(this.#directory, name)).catch(() => undefined)
      if (handle !== undefined) this.#handles.set(name, handle)
    }
    for (const [name, handle] of this.#handles) {
      if (names.includes(name)) continue
      this.#handles.delete(name)
      await handle.close().catch(() => {})
    }
  }
}
