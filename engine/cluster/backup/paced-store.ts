// Wraps a backup location so that a running node can read large files from it in the background.

import type { BackupStore } from './backup-store.ts'

/** Checksumming and decoding this much takes about one slice of background work. */
const sliceBytes = 128 << 10

/** Returns a store that awaits `pace` before each piece it reads. A rejection aborts the read. */
export function paceReads(store: BackupStore, pace: () => Promise<void>): BackupStore {
  return {
    location: store.location,
    pace,
    prepare: (folder) => store.prepare(folder),
    write: (folder, name, chunks, writer) => store.write(folder, name, chunks, writer),
    async *read(folder, name) {
      for await (const chunk of store.read(folder, name)) {
        for (let at = 0; at < chunk.length; at += sliceBytes) {
          await pace()
          yield chunk.subarray(at, at + sliceBytes)
        }
      }
    },
    folders: () => store.folders(),
    files: (folder) => store.files(folder),
    remove: (folder, name) => store.remove(folder, name),
    discardUnfinished: (folder) => store.discardUnfinished(folder),
  }
}
