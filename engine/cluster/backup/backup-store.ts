// The port for where backups are kept: one folder of files for each backup.

export interface StoredFile {
  readonly name: string
  readonly bytes: number
}

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

export interface BackupStore {
  readonly location: string
  /** Makes a backup's folder. Idempotent. */
  prepare(backupId: string): Promise<void>
  /**
   * The file appears whole and durable, or not at all. `writer` keeps the unfinished files of
   * different nodes apart.
   */
  write(backupId: string, name: string, chunks: Chunks, writer?: string): Promise<void>
  /** Throws {@link MissingFileError} if there is no such file. */
  read(backupId: string, name: string): AsyncIterable<Uint8Array>
  /** The names of all folders, whether or not they are backups. */
  folders(): Promise<string[]>
  files(backupId: string): Promise<StoredFile[]>
  /** Idempotent. */
  remove(backupId: string, name: string): Promise<void>
  /** Discards what interrupted writes left in a folder, and the folder if it is empty. */
  discardUnfinished(backupId: string): Promise<void>
}

export class MissingFileError extends Error {
  override readonly name = 'MissingFileError'
}

/** For messages. */
export function pathOf({ location }: Pick<BackupStore, 'location'>, ...names: string[]): string {
  return [location.replace(/\/+$/, ''), ...names].join('/')
}

/** The store withholds this one file: another user's, in cold storage, or under a lost key. */
export function isRefusedFile(error: unknown): boolean {
  const { code = '' } = error as { readonly code?: string }
  return ['EACCES', 'AccessDenied', 'InvalidObjectState'].includes(code) || code.startsWith('KMS.')
}
