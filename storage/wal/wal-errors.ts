// The errors of the write-ahead log, worded for operators.

import type { RaftGroupId } from '#base/brand'
import { isDiskFull, getErrorMessage } from '../disk/files.ts'

const rebuild =
  'This node can no longer vouch for what it has acknowledged, so it must not vote. Move the' +
  ' whole data directory away, check the disk, and start the node with an empty one under the' +
  ' same id (docs/operate/restore.md, "A node that lost its data").'

/** The log on disk is not what was written. Never thrown for a tail that a crash may have torn. */
export class WalDamageError extends Error {
  override readonly name = 'WalDamageError'
  readonly code = 'WAL_DAMAGED'
  readonly file: string
  readonly offset: number
  /** The Raft groups that have data in this log, as far as it could be read. */
  readonly groups: readonly RaftGroupId[]

  constructor(
    damage: { file: string; offset: number; groups: readonly RaftGroupId[]; what: string },
    options?: ErrorOptions,
  ) {
    super(
      `write-ahead log damaged at ${damage.file}:${damage.offset}: ${damage.what}. ${rebuild}`,
      options,
    )
    this.file = damage.file
    this.offset = damage.offset
    this.groups = damage.groups
  }
}

/**
 * The log has a format version that this release does not read. Format 1 is refused because the
 * state beside it may lack the task index and the counts, which only 0.1.0 can add.
 */
export class WalFormatError extends Error {
  override readonly name = 'WalFormatError'
  readonly code = 'WAL_FORMAT_TOO_NEW'
  /** A restart does not help. */
  readonly isFinal = true

  constructor(file: string, found: number, known: number) {
    const advice =
      found > known
        ? 'run the release that wrote it, or a newer one'
        : 'start schedd 0.1.0 on this data first, which converts it, and stop it with SIGTERM'
    super(`${file} has format version ${found}, this release reads version ${known}: ${advice}`)
  }
}

/** This process's permissions or limits keep it from reading the log. Nothing was changed. */
export class WalReadError extends Error {
  override readonly name = 'WalReadError'
  readonly code = 'WAL_NOT_READ'

  constructor(directory: string, cause: unknown) {
    super(
      `the write-ahead log in ${directory} could not be read: ${getErrorMessage(cause)}.` +
        ' Nothing was changed: fix the cause, then start the node',
      { cause },
    )
  }
}

/** A write or fsync failed. The disk's content is unknown, so nothing is retried (PITFALL-20). */
export class WalWriteError extends Error {
  override readonly name = 'WalWriteError'
  readonly code: 'DISK_FULL' | 'WAL_WRITE_FAILED'

  constructor(directory: string, cause: unknown) {
    const full = isDiskFull(cause)
    super(
      full
        ? `no space left for the write-ahead log in ${directory}: free some, then start the node`
        : `the write-ahead log in ${directory} could not be written: ${getErrorMessage(cause)}.` +
            ' The node stops. Check the disk; when the node starts it reads what' +
            ' the disk really holds',
      { cause },
    )
    this.code = full ? 'DISK_FULL' : 'WAL_WRITE_FAILED'
  }
}
