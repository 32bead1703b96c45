// A node's data directory: its layout, its identity (node.json) and its pid file.
//   STORAGE-16. Only the node and cluster it was created for can open a directory, and only with a
//       build that knows its format. Any other is refused before a byte is changed.
//   STORAGE-17. node.json is whole or absent: temporary file, fsync, rename, directory fsync.
// The pid file refuses a second process early, with a clear message. The authoritative lock is
// LevelDB's on state/, which the kernel drops with the process: open the state before the log.
//
//   <dir>/node.json    format, cluster id, node id, created; with a CRC
//   <dir>/schedd.pid   pid and start of the process that has the directory open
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
import { getErrorCode, isDiskFull, writeSynced } from './files.ts'
import { DiskFailure } from './state-errors.ts'
import { discardUnfinished } from './state-quarantine.ts'

/** Raised when an older build could not read what a newer one writes. */
export const dataFormat = 1

const names = {
  node: 'node.json',
  pid: 'schedd.pid',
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
  release(): void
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
}

/** Opens or creates the directory. Throws DataDirectoryError, or DiskFailure for a full disk. */
export function openDataDirectory(request: DataDirectoryRequest): DataDirectory {
  const path = resolve(request.path)
  try {
    return openAt(path, request)
  } catch (error) {
    throw translateError(error, path)
  }
}

/** Translates a system error into one that names the setting and the remedy. */
function translateError(error: unknown, path: string): unknown {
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

function openAt(path: string, request: DataDirectoryRequest): DataDirectory {
  // The mode is explicit, because a restore may run under another umask than the node.
  const created = fs.mkdirSync(path, { recursive: true, mode: 0o700 })
  if (created !== undefined) syncFolder(dirname(path))
  if (hasRestoreMarker(path)) discardRestore(path, request)
  const found = readDataIdentity(path)
  if (found === undefined) assertNothingInside(path)
  else assertSameNode(path, found, request)
  removeLeftovers(path)
  assertFreeSpace(path)
  const release = lock(path)
  try {
    const wal = join(path, names.wal)
    const state = join(path, names.state)
    fs.mkdirSync(wal, { recursive: true })
    fs.mkdirSync(state, { recursive: true })
    if (found === undefined && request.isForRestore) writeDurably(path, names.restoring, '')
    const identity = found ?? createNodeFile(path, request)
    const paths = { path, wal, state }
    const isNew = found === undefined
    return {
      ...identity,
      ...paths,
      metadataCopyFile: join(path, names.metadataCopy),
      isNew,
      release,
    }
  } catch (error) {
    release()
    throw error
  }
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

/**
 * Deletes what an interrupted restore left. That is safe: no node has run on a directory with the
 * restore marker, so nothing in it was ever acknowledged.
 */
function discardRestore(path: string, { isForRestore }: DataDirectoryRequest): void {
  if (!isForRestore) {
    throw new DataDirectoryError(
      'DATA_DIR_UNKNOWN',
      `the restore into ${path} did not finish: repeat "schedctl backup restore"`,
    )
  }
  const release = lock(path)
  try {
    for (const name of [names.wal, names.state, names.metadataCopy, names.node]) {
      fs.rmSync(join(path, name), { recursive: true, force: true })
    }
    fs.rmSync(join(path, `${names.metadataCopy}.new`), { force: true })
    syncFolder(path)
    finishRestore({ path })
  } finally {
    release()
  }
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
    if (name === names.pid || name === 'lost+found' || temporaryForm.test(name)) continue
    if (folders.includes(name) && fs.readdirSync(join(path, name)).length === 0) continue
    const reason = folders.includes(name)
      ? `${path} has data in ${name}/ but no ${names.node}, so it is unknown whose data this is. ` +
        'Restore that file, or move the directory aside and let the node rejoin as a new one.'
      : `${path} is not empty (${name}) and not a data directory of schedd. ` +
        `Point ${setting} at an empty or a new folder.`
    throw new DataDirectoryError('DATA_DIR_UNKNOWN', reason)
  }
}

// ---------------------------------------------------------------------------------------- pid file

/** Takes the pid file, replacing a stale one. Returns the function that releases it. */
function lock(path: string): () => void {
  const file = join(path, names.pid)
  const mine = `${process.pid} ${readProcessStart(process.pid) ?? '-'}\n`
  const temporary = join(path, temporaryName(names.pid))
  try {
    writeSynced(temporary, mine)
    for (let attempt = 0; !tryLink(temporary, file); attempt += 1) {
      const holder = readIfPresent(file)
      if (holder !== undefined && isAlive(holder)) throw createLockedError(path, holder)
      if (attempt > 0) throw createLockedError(path, holder ?? '')
      fs.rmSync(file, { force: true })
    }
  } finally {
    fs.rmSync(temporary, { force: true })
  }
  return () => {
    if (readIfPresent(file) === mine) fs.rmSync(file)
  }
}

/**
 * Creates a hard link, or returns false if `to` exists. Of several processes, only one succeeds.
 */
function tryLink(from: string, to: string): boolean {
  try {
    fs.linkSync(from, to)
    return true
  } catch (error) {
    if (getErrorCode(error) === 'EEXIST') return false
    throw error
  }
}

/**
 * Returns whether the process in a pid file is still running. It compares the start time too,
 * because pids are reused.
 */
function isAlive(holder: string): boolean {
  const [pidText, start] = holder.trim().split(' ')
  const pid = Number(pidText)
  if (!Number.isSafeInteger(pid) || pid <= 0) return false
  try {
    process.kill(pid, 0)
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
    if (getErrorCode(error) !== 'EPERM') return false
  }
  const startNow = readProcessStart(pid)
  return start === '-' || startNow === undefined || startNow === start
}

/** Returns when a process started, in clock ticks since boot, or undefined without /proc. */
function readProcessStart(pid: number): string | undefined {
  const stat = readIfPresent(`/proc/${pid}/stat`)
  // The second field is the command in parentheses and may hold spaces; start time is the 22nd.
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
}

function createLockedError(path: string, holder: string): DataDirectoryError {
  const pid = holder.split(' ')[0] ?? ''
  return new DataDirectoryError(
    'DATA_DIR_LOCKED',
    `${path} is in use by process ${pid === '' ? '(unknown)' : pid}: two schedd must not share a ` +
      'data directory. Stop that process, or give this node its own directory.',
  )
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

/** Removes the temporary files of processes that crashed or ran out of space. */
function removeLeftovers(path: string): void {
  for (const name of fs.readdirSync(path)) {
    const pid = temporaryForm.exec(name)?.[1]
    if (pid !== undefined && !isAlive(`${pid} -`)) fs.rmSync(join(path, name), { force: true })
  }
  const holder = readIfPresent(join(path, names.pid))
  if (holder === undefined || !isAlive(holder)) discardUnfinished(join(path, names.state))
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

const temporaryForm = /^(?:node\.json|schedd\.pid)\.(\d+)\.tmp$/

function readIfPresent(file: string): string | undefined {
  if (!fs.existsSync(file)) return undefined
  try {
    return fs.readFileSync(file, 'utf8')
  } catch (error) {
    if (getErrorCode(error) === 'ENOENT') return undefined
    throw error
  }
}
