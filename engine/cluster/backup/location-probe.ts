// Proves that a backup's folder is shared, before anything of the backup is written to it.
//   BACKUP-19. A backup fails if a live node does not see its folder or cannot write there. Else it
//       could succeed onto one node's own disk, below a share that is not mounted.

import { type BackupStore, MissingFileError, pathOf } from './backup-store.ts'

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
      `${pathOf(store, backupId)} is not there: the location has to be one directory or bucket ` +
        'that every node can write; check the mount on every node',
    )
  }
  await store.write(backupId, `${probeName}-${node}`, [Buffer.from(backupId)])
  await store.remove(backupId, `${probeName}-${node}`)
}
