// Chooses the store for a backup location.

import { parseBucketLocation, type S3Config } from '#engine/kernel/backup-config'
import type { BackupStore } from './backup-store.ts'
import { DirectoryStore } from './directory-store.ts'
import { S3Client } from './s3-client.ts'
import { S3Store } from './s3-store.ts'

/**
 * Opens a backup location. Transient failures of a bucket are retried for `retryForMs`, or by
 * default for a few seconds.
 */
export type OpenStore = (location: string, retryForMs?: number) => BackupStore

/** Opens a directory or bucket without contacting it. Throws if no S3 endpoint is configured. */
export function openBackupStore(location: string, s3: S3Config, retryForMs = 0): BackupStore {
  const found = parseBucketLocation(location)
  if (found === undefined) return new DirectoryStore(location)
  const client = new S3Client(found.bucket, s3, process.env, retryForMs)
  return new S3Store(location, found.prefix, client)
}
