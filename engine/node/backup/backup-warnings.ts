// Finds the mistakes in the `backup` section of the configuration that its schema leaves to a node.
// Commands that only read backups parse the same section, and must not be stopped by these.

import { accessSync, constants, statSync } from 'node:fs'
import { type BackupConfig, parseBucketLocation } from '#engine/kernel/backup-config'
import { ConfigError } from '#engine/kernel/config'

/** Age refuses such a list, because one classic key would undo the protection of the others. */
export function mixesKindsOfKeys({ encryptTo }: BackupConfig): boolean {
  return new Set(encryptTo.map((key) => /^age1(tag)?pq1/i.test(key))).size > 1
}

export function assertOneKindOfKey(config: BackupConfig): void {
  if (!mixesKindsOfKeys(config)) return
  throw new ConfigError('backup.encryptTo', [
    'mixes post-quantum keys with others, so no backup could be written: use one kind',
  ])
}

export function listRecipientWarnings({ encryptTo }: BackupConfig): string[] {
  const isHardwareOnly =
    encryptTo.length > 0 && encryptTo.every((key) => /^age1tag(pq)?1/.test(key))
  if (!isHardwareOnly) return []
  return [
    'backup.encryptTo has only hardware keys, and "backup restore" can not open such backups: ' +
      'add a key of age-keygen',
  ]
}

/**
 * Checks that the backup directory and the S3 files are accessible. It is not called at startup,
 * because a hung mount would block the start.
 */
export function listBackupFileWarnings(config: BackupConfig): string[] {
  const { location } = config
  const isBucket = parseBucketLocation(location ?? '') !== undefined
  const ofDirectory = isBucket ? [] : checkAccess('backup.location', location, true)
  return [...ofDirectory, ...listS3FileWarnings(config)]
}

/** Checks the files of the S3 settings. They are local, so a running node can do this too. */
export function listS3FileWarnings({ s3 }: BackupConfig): string[] {
  return [
    ...checkAccess('backup.s3.secretAccessKeyFile', s3.secretAccessKeyFile, false),
    ...checkAccess('backup.s3.authorityFile', s3.authorityFile, false),
  ]
}

function checkAccess(setting: string, path: string | undefined, isFolder: boolean): string[] {
  const problem = path === undefined ? undefined : findAccessProblem(path, isFolder)
  return problem === undefined ? [] : [`backups will fail: ${setting}, ${path}, ${problem}`]
}

function findAccessProblem(path: string, isFolder: boolean): string | undefined {
  try {
    if (statSync(path).isDirectory() !== isFolder) return `is no ${isFolder ? 'directory' : 'file'}`
    accessSync(path, isFolder ? constants.W_OK : constants.R_OK)
    return undefined
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return `can not be ${isFolder ? 'written' : 'read'} (${code})`
  }
}
