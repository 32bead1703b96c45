// The interface to a backup location, which is a directory or an S3 bucket. It has one folder of
// files for each backup.

export interface StoredFile {
  readonly name: string
  readonly bytes: number
}

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

export interface BackupStore {
  readonly location: string
  /** Creates a backup's folder. It is idempotent. */
  prepare(backupId: string): Promise<void>
  /**
   * Writes a file atomically and durably. `writer` gives the temporary files of different nodes
   * different names.
   */
  write(backupId: string, name: string, chunks: Chunks, writer?: string): Promise<void>
  /** Throws {@link MissingFileError} if there is no such file. */
  read(backupId: string, name: string): AsyncIterable<Uint8Array>
  /** Waits for a turn of background work. Only a store from `paceReads` has this. */
  pace?(): Promise<void>
  /** Lists the names of all folders, whether or not they are backups. */
  folders(): Promise<string[]>
  files(backupId: string): Promise<StoredFile[]>
  /** Deletes a file. It succeeds if the file does not exist. */
  remove(backupId: string, name: string): Promise<void>
  /** Discards what interrupted writes left in a folder, and the folder if it is empty. */
  discardUnfinished(backupId: string): Promise<void>
  /** Returns why no backup could be written now. Only a directory has this. */
  findFault?(): Promise<LocationFault | undefined>
  /** Returns whether a local path is on the location's file system. Only a directory has this. */
  sharesFileSystemWith?(path: string): Promise<boolean>
}

export interface LocationFault {
  /** A location that is only read-only still shows its backups. */
  readonly kind: 'absent' | 'readOnly'
  readonly message: string
}

export class MissingFileError extends Error {
  override readonly name = 'MissingFileError'
}

/** Formats the full path of a folder or file, for messages. */
export function formatBackupPath(
  { location }: Pick<BackupStore, 'location'>,
  ...names: string[]
): string {
  return [location.replace(/\/+$/, ''), ...names].join('/')
}

/**
 * Returns whether the error concerns access to one file and not the whole store: the file belongs
 * to another user, is in cold storage, or is encrypted with a lost KMS key.
 */
export function isRefusedFile(error: unknown): boolean {
  const { code = '' } = error as { readonly code?: string }
  return ['EACCES', 'AccessDenied', 'InvalidObjectState'].includes(code) || code.startsWith('KMS.')
}
