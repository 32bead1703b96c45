// The errors of the state store: damage, disk failure and a held lock. Each stops the node.
// Nothing is retried or repaired in place, because LevelDB's repair may drop rows silently.

import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** Bytes on disk are not what was written. The replica is rebuilt from its peers. */
export class StateDamageError extends Error {
  override readonly name = 'StateDamageError'
  readonly code = 'STATE_DAMAGED'
  /** Hex of the damaged row's key, when a row was being read. */
  readonly key: string | undefined
  /** The damaged file, when known. */
  readonly file: string | undefined
  /** True if a restart cannot recover, because nothing records which Raft groups the state held. */
  readonly isFinal: boolean
  /** The description of the damage, without the advice that `message` adds. */
  readonly what: string

  constructor(what: string, where: DamageLocation = {}, options?: ErrorOptions) {
    const file = where.file === undefined ? '' : ` in ${where.file}`
    const key = where.key === undefined ? undefined : Buffer.from(where.key).toString('hex')
    const advice = where.isFinal === true ? replaceAdvice : restartAdvice
    super(
      `the state on disk is damaged${file}: ${what}${key === undefined ? '' : ` (key ${key})`}. ` +
        `${advice} Do not repair the files, that drops rows silently. Check the disk.`,
      options,
    )
    this.isFinal = where.isFinal === true
    this.what = `${what}${file}`
    this.key = key
    this.file = where.file
  }
}

const restartAdvice =
  'This node must not serve it. Start it again: the damage is quarantined, and the shards ' +
  'that it affects are rebuilt from the other nodes.'
const replaceAdvice =
  'A restart cannot fix this. Move the whole data directory away and start the node with an ' +
  'empty one: the other nodes fill it (docs/operate/restore.md, "A node that lost its data").'

export interface DamageLocation {
  readonly key?: Uint8Array | undefined
  readonly file?: string | undefined
  readonly isFinal?: boolean
}

/** The disk refused an operation. The outcome of a running write is unknown until a restart. */
export class DiskFailure extends Error {
  override readonly name = 'DiskFailure'
  readonly code: 'DISK_FULL' | 'DISK_FAILED'

  constructor(code: 'DISK_FULL' | 'DISK_FAILED', detail: string, options?: ErrorOptions) {
    const advice =
      code === 'DISK_FULL'
        ? 'the disk is full: free space on it, then start the node again'
        : 'the disk failed: check it (kernel log, SMART), then start the node again or replace it'
    super(`${advice} (${detail})`, options)
    this.code = code
  }
}

/** Another process (or another store of this process) has the state or its directory open. */
export class StateLockedError extends Error {
  override readonly name = 'StateLockedError'
  readonly code = 'DATA_DIR_LOCKED'
  readonly pid: number | undefined

  constructor(
    directory: string,
    options: ErrorOptions & { readonly pid?: number | undefined } = {},
  ) {
    const pid = options.pid ?? findLockHolder(join(directory, 'LOCK'))
    const who = pid === undefined ? 'another process' : `process ${pid}`
    super(
      `${directory} is in use by ${who}: two schedd must not share a data directory. ` +
        'Stop that process, or give this node its own directory.',
      options,
    )
    this.pid = pid
  }
}

export type StateFailure = StateDamageError | DiskFailure | StateLockedError

/**
 * Classifies an error of LevelDB or the file system. Returns undefined if it is of another kind.
 */
export function toStateFailure(error: unknown, at: FailureLocation): StateFailure | undefined {
  if (isStateFailure(error)) return error
  const parts = describeErrorChain(error)
  if (parts.includes('LEVEL_LOCKED')) return new StateLockedError(at.directory, { cause: error })
  const file = /MANIFEST-\d+|\d{6,}\.(?:ldb|sst|log)/.exec(parts)?.[0]
  if (/LEVEL_CORRUPTION|Corruption:/.test(parts)) {
    return new StateDamageError(parts, { file, key: at.key }, { cause: error })
  }
  if (/ENOSPC|EDQUOT|No space left|quota exceeded/i.test(parts)) {
    return new DiskFailure('DISK_FULL', parts, { cause: error })
  }
  if (/LEVEL_IO_ERROR|IO error:|\bEIO\b|\bEROFS\b|\bEACCES\b|\bEMFILE\b/.test(parts)) {
    return new DiskFailure('DISK_FAILED', parts, { cause: error })
  }
  return undefined
}

export interface FailureLocation {
  readonly directory: string
  readonly key?: Uint8Array | undefined
}

function isStateFailure(error: unknown): error is StateFailure {
  return (
    error instanceof StateDamageError ||
    error instanceof DiskFailure ||
    error instanceof StateLockedError
  )
}

/** Joins the codes and messages of an error and its causes. The LevelDB binding uses both. */
function describeErrorChain(error: unknown): string {
  const parts: string[] = []
  for (let at: unknown = error; at instanceof Error; at = at.cause) {
    const code = 'code' in at && typeof at.code === 'string' ? `${at.code} ` : ''
    parts.push(`${code}${at.message}`)
  }
  return parts.join(': ')
}

/** The pid that holds a POSIX lock on the file, on Linux. */
function findLockHolder(file: string): number | undefined {
  try {
    const inode = statSync(file).ino
    for (const line of readFileSync('/proc/locks', 'utf8').split('\n')) {
      const fields = line.trim().split(/\s+/)
      // The pid is 0 if the holder is in another container.
      if (fields[5]?.split(':')[2] === String(inode)) return Number(fields[4]) || undefined
    }
  } catch {
    // The pid is only a hint, and systems other than Linux have no /proc/locks.
  }
  return undefined
}

/** Returns whether a read or a write failed because the state store had been closed. */
export function isClosedStore(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? String(error.code) : ''
  return /^LEVEL_\w+_NOT_OPEN$/.test(code)
}
