// A node's data directory: its layout and its identity (node.json).
//   STORAGE-16. Only the node and cluster it was created for can open a directory, and only with a
//       build that knows its format. Any other is refused before a byte is changed.
//   STORAGE-17. node.json is whole or absent: temporary file, fsync, rename, directory fsync.
//
//   <dir>/node.json    format, cluster id, node id, created; with a CRC
//   <dir>/lock/        held by the process that has the directory open (directory-lock.ts)
//   <dir>/schedd.pid   pid and start of that process
//   <dir>/restoring    present while a backup is restored into it, or after that was interrupted
//   <dir>/wal/         the log of all Raft groups
//   <dir>/state/       LevelDB with the state of all Raft groups
//   <dir>/facts.json   backup copy of the node metadata (node-metadata.ts)
//   <dir>/history      counts of the last week, which may be lost (engine/shard/history/)
//   <dir>/members      client addresses, for schedctl (engine/node/process/member-file.ts)
//   <dir>/reserve      space that is set aside for a start on a full disk (data-disk.ts)
//   <dir>/state.*      quarantined and salvaged states (state-quarantine.ts)

import * as fs from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { crc32 } from 'node:zlib'
import { toVolume } from '#base/volume'
import {
  assertStateUnlocked,
  describeOwnProcess,
  lockDirectory,
  lockName,
  pidName,
} from './directory-lock.ts'
import { getErrorCode, isDiskFull, writeSynced } from './files.ts'
import { DiskFailure, StateLockedError } from './state-errors.ts'
import { discardUnfinished, salvagingPath } from './state-quarantine.ts'

/** Raised when an older build could not read what a newer one writes. */
export const dataFormat = 1

const names = {
  node: 'node.json',
  lock: lockName,
  pid: pidName,
  restoring: 'restoring',
  wal: 'wal',
  state: 'state',
  metadataCopy: 'facts.json', // released name
} as const

export interface DataIdentity {
  readonly clusterId: string
  readonly nodeId: number
}

export interface DataDirectory extends DataIdentity {
  readonly path: string
  readonly wal: string
  readonly state: string
  /** The backup copy of the node metadata. */
  readonly metadataCopyFile: string
  readonly createdMs: number
  /** True if the directory was created with `awaitsCluster`. */
  readonly awaitsCluster?: boolean
  /** True if this call created the directory. */
  readonly isNew: boolean
  /** Unlocks the directory. Call this after the log and the state are closed. */
  release(): Promise<void>
}

export type DataDirectoryCode =
  | 'DATA_DIR_LOCKED'
  | 'DATA_DIR_UNKNOWN'
  | 'DATA_DIR_FORMAT'
  | 'DATA_DIR_IDENTITY'
  | 'DATA_DIR_DAMAGED'
  | 'DATA_DIR_REFUSED'

export class DataDirectoryError extends Error {
  override readonly name = 'DataDirectoryError'
  readonly code: DataDirectoryCode

  constructor(code: DataDirectoryCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }

  /**
   * Whether a restart cannot help. A lock holder may exit, and a disk that is not mounted yet, or
   * read-only during a check, may become usable.
   */
  get isFinal(): boolean {
    return this.code !== 'DATA_DIR_LOCKED' && this.code !== 'DATA_DIR_REFUSED'
  }
}

/** The configuration key that messages point to. */
const setting = 'node.dataDirectory'
/** With less free space a start is not even tried, because its first writes would fail. */
const roomBytesMin = 2 * 2 ** 20

export interface DataDirectoryRequest extends DataIdentity {
  readonly path: string
  /** Wall time of the creation, for humans. */
  readonly nowMs: number
  /**
   * True if a backup is about to be restored here. A new directory gets the marker file
   * `restoring`, and no node can open it until `finishRestore`. A directory that still has the
   * marker from an interrupted restore is emptied first.
   */
  readonly isForRestore?: boolean
  /**
   * True if a new directory must never found a cluster. This is stored in node.json, so that no
   * crash can leave the directory without it.
   */
  readonly awaitsCluster?: boolean
  /** Frees the reserved space if the start needs it. No other process runs here by then. */
  readonly releaseReserve?: () => Promise<void>
}

/** Opens or creates the directory. Throws DataDirectoryError, or DiskFailure for a full disk. */
export async function openDataDirectory(request: DataDirectoryRequest): Promise<DataDirectory> {
  const path = resolve(request.path)
  try {
    return await openAt(path, request)
  } catch (error) {
    throw translateError(error, path)
  }
}

/** Translates a system error into one that names the setting and the remedy. */
function translateError(error: unknown, path: string): unknown {
  if (error instanceof StateLockedError)
    return new DataDirectoryError('DATA_DIR_LOCKED', error.message, { cause: error })
  const code = getErrorCode(error)
  if (isDiskFull(error)) {
    return new DiskFailure('DISK_FULL', `${code} in ${path}, ${setting}`, { cause: error })
  }
  if (!['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'EEXIST'].includes(code)) return error
  return new DataDirectoryError(
    'DATA_DIR_REFUSED',
    `${setting}: ${path} can not be used as a folder to write to (${code}). Give it to the user ` +
      `that schedd runs as, or name another one. Under systemd the unit has to allow it, too: ` +
      `"systemctl edit schedd", ReadWritePaths=${path}`,
    { cause: error },
  )
}

function assertFreeSpace(path: string): void {
  const { freeBytes } = toVolume(fs.statfsSync(path))
  if (freeBytes >= roomBytesMin) return
  const free = `${Math.floor(freeBytes / 1024)} KiB free for ${path}, ${setting}`
  throw new DiskFailure('DISK_FULL', free)
}

async function openAt(path: string, request: DataDirectoryRequest): Promise<DataDirectory> {
  // The mode is explicit, because a restore may run under another umask than the node.
  const created = fs.mkdirSync(path, { recursive: true, mode: 0o700 })
  if (created !== undefined) syncFolder(dirname(path))
  // This check keeps the lock's files out of a foreign directory. It is repeated under the lock,
  // because another process may have been creating or restoring the directory meanwhile.
  identify(path, request)
  const lock = await lockDirectory(path).catch(async (error: unknown) => {
    // On a full disk nobody can take the lock, and only our own leftovers may make room for it.
    const isFull = error instanceof DiskFailure ? error.code === 'DISK_FULL' : isDiskFull(error)
    if (!isFull) throw error
    await makeRoom(path, request)
    assertFreeSpace(path)
    return await lockDirectory(path)
  })
  const [pidFile, pidText] = [join(path, names.pid), describeOwnProcess()]
  const release = async (): Promise<void> => {
    try {
      if (readIfPresent(pidFile) === pidText) fs.rmSync(pidFile)
    } finally {
      await lock.release()
    }
  }
  try {
    const found = identify(path, request)
    await makeRoom(path, request)
    assertFreeSpace(path)
    writeDurably(path, names.pid, pidText)
    const wal = join(path, names.wal)
    const state = join(path, names.state)
    fs.mkdirSync(wal, { recursive: true })
    fs.mkdirSync(state, { recursive: true })
    if (found === undefined && request.isForRestore) writeDurably(path, names.restoring, '')
    const identity = found ?? createNodeFile(path, request)
    const metadataCopyFile = join(path, names.metadataCopy)
    return { ...identity, path, wal, state, metadataCopyFile, isNew: found === undefined, release }
  } catch (error) {
    await release()
    throw error
  }
}

/**
 * Returns the identity of the directory's data, or undefined if it has none. Throws if the request
 * may not open it. It changes nothing.
 */
function identify(path: string, request: DataDirectoryRequest): StoredIdentity | undefined {
  if (hasRestoreMarker(path)) {
    assertMayDiscardRestore(path, request)
    return undefined
  }
  const found = readDataIdentity(path)
  if (found === undefined) assertNothingInside(path)
  else assertSameNode(path, found, request)
  return found
}

/** Deletes what earlier processes have left unfinished, unless one of them still runs. */
async function makeRoom(path: string, request: DataDirectoryRequest): Promise<void> {
  const state = join(path, names.state)
  for (const folder of [state, salvagingPath(state)])
    if (fs.existsSync(join(folder, 'LOCK'))) await assertStateUnlocked(folder)
  if (hasRestoreMarker(path)) discardRestore(path, request)
  for (const name of fs.readdirSync(path).filter((one) => temporaryForm.test(one)))
    fs.rmSync(join(path, name), { force: true })
  discardUnfinished(state)
  await request.releaseReserve?.()
}

// ----------------------------------------------------------------------------------------- restore

const hasRestoreMarker = (path: string): boolean => fs.existsSync(join(path, names.restoring))

/** Returns whether the directory has a node's data. An interrupted restore does not count. */
export function holdsData(path: string): boolean {
  return fs.existsSync(join(path, names.node)) && !hasRestoreMarker(path)
}

/** Removes the restore marker. Call this when everything that was restored is durable. */
export function finishRestore({ path }: Pick<DataDirectory, 'path'>): void {
  fs.rmSync(join(path, names.restoring))
  syncFolder(path)
}

function assertMayDiscardRestore(path: string, { isForRestore }: DataDirectoryRequest): void {
  if (!isForRestore) {
    throw new DataDirectoryError(
      'DATA_DIR_UNKNOWN',
      `the restore into ${path} did not finish: repeat "schedctl backup restore"`,
    )
  }
}

/**
 * Deletes what an interrupted restore left. That is safe: no node has run on a directory with the
 * restore marker, so nothing in it was ever acknowledged.
 */
function discardRestore(path: string, request: DataDirectoryRequest): void {
  assertMayDiscardRestore(path, request)
  for (const name of [names.wal, names.state, names.metadataCopy, names.node]) {
    fs.rmSync(join(path, name), { recursive: true, force: true })
  }
  fs.rmSync(join(path, `${names.metadataCopy}.new`), { force: true })
  syncFolder(path)
  finishRestore({ path })
}

// ---------------------------------------------------------------------------------------- identity

interface StoredIdentity extends DataIdentity {
  readonly createdMs: number
  readonly awaitsCluster?: boolean
}

function createNodeFile(path: string, request: DataDirectoryRequest): StoredIdentity {
  const { clusterId, nodeId, nowMs, awaitsCluster } = request
  const identity = { clusterId, nodeId, createdMs: nowMs, ...(awaitsCluster && { awaitsCluster }) }
  const fields = { format: dataFormat, ...identity }
  const text = JSON.stringify({ ...fields, crc: crc32(JSON.stringify(fields)) })
  writeDurably(path, names.node, `${text}\n`)
  return identity
}

/** Reads node.json; undefined if the directory has none yet. */
export function readDataIdentity(path: string): StoredIdentity | undefined {
  const file = join(path, names.node)
  const text = readIfPresent(file)
  if (text === undefined) return undefined
  const { crc, ...fields } = parseObject(text, file)
  const { format, clusterId, nodeId, createdMs, awaitsCluster } = fields
  // Check the format before the CRC, which a newer format may compute differently.
  if (typeof format === 'number' && format > dataFormat) {
    throw new DataDirectoryError(
      'DATA_DIR_FORMAT',
      `${path} was written by a newer schedd (format ${format}; this build reads ${dataFormat}). ` +
        'Start it with that version or a later one.',
    )
  }
  if (crc !== crc32(JSON.stringify(fields))) throw damagedNodeFile(file)
  if (typeof clusterId !== 'string' || typeof nodeId !== 'number') throw damagedNodeFile(file)
  if (format !== dataFormat || typeof createdMs !== 'number') throw damagedNodeFile(file)
  return { clusterId, nodeId, createdMs, ...(awaitsCluster === true && { awaitsCluster }) }
}

function parseObject(text: string, file: string): Record<string, unknown> {
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch (error) {
    throw damagedNodeFile(file, error)
  }
  if (typeof parsed !== 'object' || parsed === null) throw damagedNodeFile(file)
  return { ...parsed }
}

function damagedNodeFile(file: string, cause?: unknown): DataDirectoryError {
  return new DataDirectoryError(
    'DATA_DIR_DAMAGED',
    `${file} is damaged, so it is unknown whose data this is. Move the directory aside and let ` +
      'the node rejoin its cluster as a new one. Check the disk.',
    { cause },
  )
}

function assertSameNode(path: string, found: StoredIdentity, request: DataIdentity): void {
  if (found.clusterId === request.clusterId && found.nodeId === request.nodeId) return
  throw new DataDirectoryError(
    'DATA_DIR_IDENTITY',
    `${path} belongs to node ${found.nodeId} of cluster "${found.clusterId}", but this is node ` +
      `${request.nodeId} of cluster "${request.clusterId}". Correct the node id, the cluster id ` +
      `or ${setting} in the configuration. Never edit node.json: a node that votes under ` +
      'two ids loses data.',
  )
}

/** Throws unless the directory is empty, apart from what an interrupted creation leaves. */
function assertNothingInside(path: string): void {
  const folders: readonly string[] = [names.wal, names.state]
  for (const name of fs.readdirSync(path)) {
    // The root of an ext4 file system always has a lost+found.
    if ([names.lock, names.pid, 'lost+found'].includes(name) || temporaryForm.test(name)) continue
    if (folders.includes(name) && fs.readdirSync(join(path, name)).length === 0) continue
    const reason = folders.includes(name)
      ? `${path} has data in ${name}/ but no ${names.node}, so it is unknown whose data this is. ` +
        'Restore that file, or move the directory aside and let the node rejoin as a new one.'
      : `${path} is not empty (${name}) and not a data directory of schedd. ` +
        `Point ${setting} at an empty or a new folder.`
    throw new DataDirectoryError('DATA_DIR_UNKNOWN', reason)
  }
}

// ------------------------------------------------------------------------------------------- files

function writeDurably(path: string, name: string, text: string): void {
  const temporary = join(path, temporaryName(name))
  try {
    writeSynced(temporary, text)
    fs.renameSync(temporary, join(path, name))
  } finally {
    fs.rmSync(temporary, { force: true })
  }
  syncFolder(path)
}

function syncFolder(path: string): void {
  const handle = fs.openSync(path, 'r')
  try {
    fs.fsyncSync(handle)
  } finally {
    fs.closeSync(handle)
  }
}

function temporaryName(name: string): string {
  return `${name}.${process.pid}.tmp`
}

const temporaryForm = /^(?:node\.json|schedd\.pid|restoring)\.\d+\.tmp$/

function readIfPresent(file: string): string | undefined {
  if (!fs.existsSync(file)) return undefined
  try {
    return fs.readFileSync(file, 'utf8')
  } catch (error) {
    if (getErrorCode(error) === 'ENOENT') return undefined
    throw error
  }
}
