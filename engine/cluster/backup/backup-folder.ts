// Reads and writes the folder of one backup. It holds a start marker (`begun.json`), one snapshot
// file ("part") per Raft group, and a manifest that lists the parts.
//   BACKUP-2. The manifest is written after all parts; a backup without one is incomplete and is
//       never restored.
//   BACKUP-3. Marker and manifest are checksummed; the manifest has each part's size and checksum.

import { crc32 } from 'node:zlib'
import type { Fingerprints } from '#engine/kernel/recovery-stamp'
import {
  type BackupStore,
  isRefusedFile,
  MissingFileError,
  formatBackupPath,
} from './backup-store.ts'
import { isProbeName } from './location-probe.ts'
import {
  BackupDamageError,
  computeChecksum,
  createDamageError,
  isPartName,
  partName,
  type PartReading,
  type PartSummary,
  readPart,
} from './part-file.ts'

const format = 1
const begunName = 'begun.json'
const manifestName = 'manifest.json'
const verifiedName = 'verified.json'
const movedName = 'moved.json'
/** The size limit for reading a manifest. It is ten times what 1,024 shards need. */
const manifestBytesMax = 4 << 20

export interface StartMarker {
  readonly backupId: string
  readonly clusterName: string
  /** Tells apart clusters that have had the same name. Versions up to 0.11.0 did not write it. */
  readonly foundedMs?: number | undefined
  readonly shards: number
  readonly version: string
  readonly createdMs: number
  /** The backup schedule that made it and may delete it. It is absent for a manual backup. */
  readonly scheduleId?: string | undefined
  /**
   * The public age keys that the parts are encrypted to. It is absent if they are not encrypted.
   */
  readonly recipients?: readonly string[] | undefined
  /** Identifies the cluster's keys, so that a drill can tell whether a recovery file has them. */
  readonly keyFingerprints?: Fingerprints | undefined
}

export interface Manifest extends StartMarker {
  readonly completedMs: number
  /** The parts of the metadata group and of every shard, in order of their ids. */
  readonly parts: readonly PartSummary[]
}

/** Builds an id such as `20261127T132600Z-1a2b3c4d`. Ids sort by time. */
export function formatBackupId(createdMs: number, suffix: string): string {
  const time = new Date(createdMs).toISOString().replace(/\.\d+/, '').replaceAll(/[-:]/g, '')
  return `${time}-${suffix}`
}

/** Parses the start time out of a backup's id, in milliseconds rounded down to a second. */
export function parseBackupTime(id: string): number {
  return Date.parse(id.replace(/^(....)(..)(..T..)(..)(..Z).*/, '$1-$2-$3:$4:$5'))
}

/** Returns whether the text has the form of a generated id, which rules out path traversal. */
export function isBackupId(text: string): boolean {
  return /^\d{8}T\d{6}Z-[0-9a-f]{8}$/.test(text)
}

/** Creates the backup's folder and writes its start marker. It is idempotent. */
export async function beginBackup(store: BackupStore, begun: StartMarker): Promise<void> {
  await store.prepare(begun.backupId)
  await writeChecked(store, begun.backupId, begunName, begun)
}

/**
 * Reads the start marker. Returns undefined if this machine sees no such backup at the location.
 */
export async function readStartMarker(
  store: BackupStore,
  id: string,
): Promise<StartMarker | undefined> {
  return (await readChecked(store, id, begunName)) as StartMarker | undefined
}

/** Checks that all parts exist, and then writes the manifest that completes it (BACKUP-2). */
export async function completeBackup(store: BackupStore, manifest: Manifest): Promise<void> {
  await assertPartsPresent(store, manifest)
  await writeChecked(store, manifest.backupId, manifestName, manifest)
}

/** Reads the manifest. Returns undefined if there is none, so the backup is incomplete. */
export async function readManifest(store: BackupStore, id: string): Promise<Manifest | undefined> {
  return (await readChecked(store, id, manifestName)) as Manifest | undefined
}

/** Records a successful verification. */
export function noteVerified(store: BackupStore, id: string, verifiedMs: number): Promise<void> {
  return writeChecked(store, id, verifiedName, { verifiedMs })
}

export async function readVerified(store: BackupStore, id: string): Promise<number | undefined> {
  const read = await readChecked(store, id, verifiedName).catch(() => undefined)
  return (read as { readonly verifiedMs: number } | undefined)?.verifiedMs
}

/** Notes that the scheduled backups after this one have gone to another location. */
export function noteMoved(store: BackupStore, id: string, movedTo: string): Promise<void> {
  return writeChecked(store, id, movedName, { movedTo })
}

export async function readMoved(store: BackupStore, id: string): Promise<string | undefined> {
  const read = await readChecked(store, id, movedName).catch(ignoreDamage)
  return (read as { readonly movedTo: string } | undefined)?.movedTo
}

/** Lists the folders at a location that are named like backups, with the latest date first. */
export async function listBackups(store: BackupStore): Promise<string[]> {
  return (await store.folders()).filter(isBackupId).sort().toReversed()
}

/**
 * A `catch` handler that treats a damaged or inaccessible file as absent. It rethrows other errors,
 * such as an unreachable store.
 */
export function ignoreDamage(error: unknown): undefined {
  if (!(error instanceof BackupDamageError || isRefusedFile(error))) throw error
}

export const fileOf = (part: PartSummary): string => part.file ?? partName(part.group)
export const storedBytesOf = (part: PartSummary): number => part.encrypted?.bytes ?? part.bytes

/** Throws {@link BackupDamageError} unless every part exists and has the right size. */
export async function assertPartsPresent(store: BackupStore, manifest: Manifest): Promise<void> {
  const { backupId, parts } = manifest
  const sizes = new Map((await store.files(backupId)).map(({ name, bytes }) => [name, bytes]))
  for (const part of parts) {
    const [found, wanted] = [sizes.get(fileOf(part)), storedBytesOf(part)]
    if (found === wanted) continue
    const what = found === undefined ? 'it is not there' : `it has ${found} of ${wanted} bytes`
    throw createDamageError(formatBackupPath(store, backupId, fileOf(part)), what)
  }
}

/**
 * Reads a whole part, and throws {@link BackupDamageError} if it differs from the manifest. If no
 * key is given, an encrypted part is checked only by its SHA-256.
 */
export async function verifyPart(
  store: BackupStore,
  { backupId }: Manifest,
  part: PartSummary,
  { identities, take }: PartReading = {},
): Promise<void> {
  const place = { store, backupId, file: fileOf(part) }
  const path = formatBackupPath(store, backupId, place.file)
  if (!isPartName(place.file))
    throw createDamageError(path, 'its name is not that of a backup file')
  if (part.encrypted !== undefined && identities === undefined && take === undefined) {
    if ((await computeChecksum(place)).sha256 === part.encrypted.sha256) return
    throw createDamageError(path, 'its SHA-256 is not the one in the manifest')
  }
  const found = await readPart(place, { identities: part.encrypted && identities, take })
  for (const field of ['group', 'index', 'term', 'rows', 'checksum', 'bytes'] as const) {
    if (found[field] === part[field]) continue
    throw createDamageError(
      path,
      `its ${field} is ${found[field]}, the manifest says ${part[field]}`,
    )
  }
}

/**
 * Deletes a backup. The manifest is deleted first, so that an interrupted removal leaves a backup
 * that counts as incomplete. Files that do not belong to a backup are left alone.
 */
export async function removeBackup(store: BackupStore, backupId: string): Promise<void> {
  const present = (await store.files(backupId)).map(({ name }) => name)
  for (const name of [manifestName, verifiedName, movedName, ...present.filter(isPartOrProbe)]) {
    if (present.includes(name)) await store.remove(backupId, name)
  }
  await store.discardUnfinished(backupId)
  if (!present.includes(begunName)) return
  // Delete the marker last. In a bucket, the folder is no longer listed without it, so its
  // unfinished uploads would never be found again.
  await store.remove(backupId, begunName)
  await store.discardUnfinished(backupId)
}

const isPartOrProbe = (name: string): boolean => isPartName(name) || isProbeName(name)

/** Removes what abandoned writers left beside a complete backup's parts. */
export async function removeStrayParts(store: BackupStore, manifest: Manifest): Promise<void> {
  const wanted = new Set(manifest.parts.map(fileOf))
  for (const { name } of await store.files(manifest.backupId)) {
    if (isPartOrProbe(name) && !wanted.has(name)) await store.remove(manifest.backupId, name)
  }
  await store.discardUnfinished(manifest.backupId)
}

// ----------------------------------------------------------------------------------------- files

function writeChecked(store: BackupStore, id: string, name: string, value: object): Promise<void> {
  const body = { format, ...value }
  const text = JSON.stringify({ ...body, crc: crc32(JSON.stringify(body)) })
  return store.write(id, name, [Buffer.from(`${text}\n`)])
}

async function readChecked(store: BackupStore, id: string, name: string) {
  const path = formatBackupPath(store, id, name)
  let bytes = Buffer.alloc(0)
  try {
    for await (const chunk of store.read(id, name)) {
      bytes = Buffer.concat([bytes, chunk])
      if (bytes.length > manifestBytesMax) throw createDamageError(path, 'it is too long')
    }
  } catch (error) {
    if (error instanceof MissingFileError) return undefined
    throw error
  }
  let parsed: Record<string, unknown>
  try {
    parsed = { ...(JSON.parse(bytes.toString()) as object) }
  } catch (error) {
    throw new BackupDamageError(`${path} is damaged: it is not valid JSON`, { cause: error })
  }
  const { crc, ...body } = parsed
  if (crc !== crc32(JSON.stringify(body))) throw createDamageError(path, 'it fails its checksum')
  if (body['format'] !== format) {
    throw new BackupDamageError(
      `${path} has format ${String(body['format'])}, this build reads ${format}`,
    )
  }
  // The folder's name overrides the stored id, so that a renamed copy of a backup works.
  return { ...body, backupId: id } as object
}
