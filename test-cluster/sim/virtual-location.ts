// The backup location of a simulation. It is an in-memory network share that can be down, slow or
// unmounted, or lose its responses.

import { zstdCompressSync } from 'node:zlib'
import type { Prng } from '#base/prng'
import { type BackupStore, MissingFileError } from '#engine/cluster/backup/backup-store'
import type { NodeEnvironment } from '#engine/node/process/environment'

/** File contents, keyed by `folder/name`. */
export type Files = Map<string, Buffer>

interface Process {
  readonly self: number
  delay(ms: number): Promise<void>
}

/** `unmounted`: that node finds an empty folder of its own disk in place of the share. */
export type LocationFault =
  'none' | 'down' | 'slow' | 'answersLost' | { readonly unmounted: number }

export class VirtualLocation {
  readonly config = { location: '/share', every: '1d', keepLast: 99, continuous: true } as const
  readonly files: Files = new Map()
  readonly unarchivedBytesMax: number
  fault: LocationFault = 'none'
  /** Called for each file that reaches the share. */
  onWrite: (name: string, bytes: Buffer) => void = () => {}
  private readonly prng: Prng

  constructor(prng: Prng, unarchivedBytesMax: number) {
    this.prng = prng
    this.unarchivedBytesMax = unarchivedBytesMax
  }

  drawFault(nodes: number): void {
    const unmounted = { unmounted: this.prng.range(1, nodes + 1) }
    const faults = ['none', 'none', 'down', 'down', 'slow', 'answersLost', unmounted] as const
    this.fault = faults[this.prng.range(0, faults.length)] ?? 'none'
  }

  seenBy(process: Process): NonNullable<NodeEnvironment['backups']> {
    const own = { files: new Map<string, Buffer>(), folders: new Set<string>() }
    const reach = async (): Promise<Files> => {
      await process.delay(this.prng.range(1, this.fault === 'slow' ? 5_000 : 40))
      if (this.fault === 'down') throw new Error('the location is down')
      const isUnmounted = typeof this.fault === 'object' && this.fault.unmounted === process.self
      return isUnmounted ? own.files : this.files
    }
    const store: BackupStore = {
      location: this.config.location,
      prepare: async (folder) => void ((await reach()) === own.files && own.folders.add(folder)),
      write: async (folder, name, chunks) => {
        let bytes = Buffer.alloc(0)
        for await (const chunk of chunks) bytes = Buffer.concat([bytes, chunk])
        const files = await reach()
        if (files === own.files && !own.folders.has(folder)) throw new Error('no such folder')
        files.set(`${folder}/${name}`, bytes)
        if (files === this.files) this.onWrite(name, bytes)
        if (this.fault === 'answersLost') throw new Error('the answer was lost')
      },
      async *read(folder, name) {
        const bytes = (await reach()).get(`${folder}/${name}`)
        if (bytes === undefined) throw new MissingFileError(`${folder}/${name} is not there`)
        yield bytes
      },
      folders: async () => [...new Set([...(await reach()).keys()].map(folderOf))],
      files: async (folder) =>
        [...(await reach())]
          .filter(([path]) => folderOf(path) === folder)
          .map(([path, { length }]) => ({ name: path.slice(folder.length + 1), bytes: length })),
      remove: async (folder, name) => void (await reach()).delete(`${folder}/${name}`),
      discardUnfinished: async () => {},
    }
    return {
      open: () => store,
      unarchivedBytesMax: this.unarchivedBytesMax,
      compress: async (chunk) => zstdCompressSync(chunk),
    }
  }
}

const folderOf = (path: string): string => path.slice(0, path.indexOf('/'))
