// Checks that all nodes share a backup's folder, before the backup is written. One node writes a
// small probe file, and every other node must find it and write a file next to it.
//   BACKUP-19. A backup fails if a live node cannot see its folder or cannot write there. If a
//       network share were not mounted, the backup could otherwise succeed on one node's own disk.

import { type BackupStore, MissingFileError, formatBackupPath } from './backup-store.ts'

const probeName = 'probe'

export const isProbeName = (name: string): boolean => /^probe(-\d+)?$/.test(name)

/** Runs `ask` while the folder has a probe for the other nodes to find. */
export async function withProbe<T>(
  store: BackupStore,
  backupId: string,
  ask: () => Promise<T>,
): Promise<T> {
  await store.prepare(backupId)
  await store.write(backupId, probeName, [Buffer.from(backupId)])
  try {
    return await ask()
  } finally {
    await store.remove(backupId, probeName)
  }
}

/** Throws unless this node sees the probe, and can write beside it. */
export async function answerProbe(store: BackupStore, backupId: string, node: number) {
  try {
    for await (const chunk of store.read(backupId, probeName)) void chunk
  } catch (error) {
    if (!(error instanceof MissingFileError)) throw error
    throw new Error(
      `${formatBackupPath(store, backupId)} is not there: the location has to be ` +
        'one directory or bucket that every node can write; check the mount on every node',
    )
  }
  await store.write(backupId, `${probeName}-${node}`, [Buffer.from(backupId)])
  await store.remove(backupId, `${probeName}-${node}`)
}
