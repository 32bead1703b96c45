// Creates folders that are expensive to build and that concurrent test files share. Such a folder
// is either complete or absent. It is never invalidated, so its name must identify its inputs.

import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { withFolderLock } from './tool-cache.ts'

/** If `folder` does not exist, calls `fill` on a temporary folder and renames that to `folder`. */
export async function createFolderOnce(
  folder: string,
  fill: (partial: string) => Promise<void>,
): Promise<string> {
  if (existsSync(folder)) return folder
  await withFolderLock(folder, async () => {
    if (existsSync(folder)) return
    const partial = `${folder}.${process.pid}`
    mkdirSync(partial, { recursive: true })
    try {
      await fill(partial)
      // If the lock does not work on this system, the first process to finish wins.
      if (!existsSync(folder)) renameSync(partial, folder)
    } finally {
      rmSync(partial, { recursive: true, force: true })
    }
  })
  return folder
}
