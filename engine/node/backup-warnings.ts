// What is wrong with the section `backup`, though a node starts with it.

import { accessSync, constants, statSync } from 'node:fs'
import { type BackupConfig, bucketOf } from '#engine/kernel/backup-config'

export function recipientWarnings({ encryptTo }: BackupConfig): string[] {
  const warnings: string[] = []
  // The key's type ends at the last 1, which the encoding of the rest lacks.
  const types = encryptTo.map((key) => key.slice(0, key.lastIndexOf('1')).toLowerCase())
  if (types.length > 0 && types.every((type) => type.startsWith('age1tag'))) {
    warnings.push(
      'backup.encryptTo has only hardware keys, and "backup restore" can not open such backups: ' +
        'add a key of age-keygen',
    )
  }
  if (new Set(types.map((type) => type.endsWith('pq'))).size > 1) {
    warnings.push(
      'backup.encryptTo mixes post-quantum keys with others, so they protect nothing: use one kind',
    )
  }
  return warnings
}

/** Not for a start, which a hung mount must not hold up. */
export function backupFileWarnings({ location, s3 }: BackupConfig): string[] {
  const warnings: string[] = []
  const check = (setting: string, path: string | undefined, isFolder: boolean): void => {
    if (path === undefined) return
    const problem = problemOf(path, isFolder)
    if (problem !== undefined) warnings.push(`backups will fail: ${setting}, ${path}, ${problem}`)
  }
  if (bucketOf(location ?? '') === undefined) check('backup.location', location, true)
  check('backup.s3.secretAccessKeyFile', s3.secretAccessKeyFile, false)
  check('backup.s3.authorityFile', s3.authorityFile, false)
  return warnings
}

function problemOf(path: string, isFolder: boolean): string | undefined {
  try {
    if (statSync(path).isDirectory() !== isFolder) return `is no ${isFolder ? 'directory' : 'file'}`
    accessSync(path, isFolder ? constants.W_OK : constants.R_OK)
    return undefined
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return `can not be ${isFolder ? 'written' : 'read'} (${code})`
  }
}
