// A backup in its store: a folder with a start marker, one part per group, and a manifest.
//   BACKUP-2. The manifest is written after all parts; a backup without one is incomplete and is
//       never restored.
//   BACKUP-3. Marker and manifest are checksummed; the manifest has each part's size and checksum.

import { crc32 } from 'node:zlib'
import { type BackupStore, isRefusedFile, MissingFileError, pathOf } from './backup-store.ts'
import { isProbeName } from './location-probe.ts'
import {
  BackupDamageError,
  digestOf,
  flaw,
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
/** Ten times the manifest of 1,024 shards. */
const manifestBytesMax = 4 << 20

export interface Begun {
  readonly backupId: string
  readonly clusterName: string
  readonly shards: number
  readonly version: string
  readonly createdMs: number
  /** The schedule that made it and may delete it. Absent: it was made on request. */
  readonly scheduleId?: string | undefined
  /** The public age keys that its parts are encrypted to. Absent: they are not encrypted. */
  readonly recipients?: readonly string[] | undefined
}

export interface Manifest extends Begun {
  readonly completedMs: number
  /** Of the metadata group and every shard, ascending. */
  readonly parts: readonly PartSummary[]
}

/** `20261127T132600Z-1a2b3c4d`: ids sort by time. */
export function backupIdOf(createdMs: number, suffix: string): string {
  const time = new Date(createdMs).toISOString().replace(/\.\d+/, '').replaceAll(/[-:]/g, '')
  return `${time}-${suffix}`
}

/** When the backup with a generated id began, in whole seconds. */
export function timeOfId(id: string): number {
  return Date.parse(id.replace(/^(....)(..)(..T..)(..)(..Z).*/, '$1-$2-$3:$4:$5'))
}

/** Only generated ids match, which rules out path traversal. */
export function isBackupId(text: string): boolean {
  return /^\d{8}T\d{6}Z-[0-9a-f]{8}$/.test(text)
}

/** Idempotent. */
export async function beginBackup(store: BackupStore, begun: Begun): Promise<void> {
  await store.prepare(begun.backupId)
  await writeChecked(store, begun.backupId, begunName, begun)
}

/** Undefined: there is no such backup at this location, as this machine sees it. */
export async function readBegun(store: BackupStore, id: string): Promise<Begun | undefined> {
  return (await readChecked(store, id, begunName)) as Begun | undefined
}

/** BACKUP-2. */
export async function completeBackup(store: BackupStore, manifest: Manifest): Promise<void> {
  await assertPartsPresent(store, manifest)
  await writeChecked(store, manifest.backupId, manifestName, manifest)
}

/** Undefined: the backup is incomplete. */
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

/** The folders at a location that are named like backups, newest first. */
export async function listBackups(store: BackupStore): Promise<string[]> {
  return (await store.folders()).filter(isBackupId).sort().toReversed()
}

/** For `catch`: a damaged or refused file counts as absent, an unreachable store stays an error. */
export function ignoreDamage(error: unknown): undefined {
  if (!(error instanceof BackupDamageError || isRefusedFile(error))) throw error
}

export const fileOf = (part: PartSummary): string => part.file ?? partName(part.group)
export const storedBytesOf = (part: PartSummary): number => part.encrypted?.bytes ?? part.bytes

/** Checks names and sizes only. Throws {@link BackupDamageError}. */
export async function assertPartsPresent(store: BackupStore, manifest: Manifest): Promise<void> {
  const { backupId, parts } = manifest
  const sizes = new Map((await store.files(backupId)).map(({ name, bytes }) => [name, bytes]))
  for (const part of parts) {
    const [found, wanted] = [sizes.get(fileOf(part)), storedBytesOf(part)]
    if (found === wanted) continue
    const what = found === undefined ? 'it is not there' : `it has ${found} of ${wanted} bytes`
    throw flaw(pathOf(store, backupId, fileOf(part)), what)
  }
}

/**
 * Reads a whole part. Throws {@link BackupDamageError} if it differs from the manifest. Without a
 * key, an encrypted part is compared by its digest and yields no rows.
 */
export async function verifyPart(
  store: BackupStore,
  { backupId }: Manifest,
  part: PartSummary,
  { identities, take }: PartReading = {},
): Promise<void> {
  const place = { store, backupId, file: fileOf(part) }
  const path = pathOf(store, backupId, place.file)
  if (!isPartName(place.file)) throw flaw(path, 'no part has such a name')
  if (part.encrypted !== undefined && identities === undefined && take === undefined) {
    if ((await digestOf(place)).sha256 === part.encrypted.sha256) return
    throw flaw(path, 'its SHA-256 is not the one in the manifest')
  }
  const found = await readPart(place, { identities: part.encrypted && identities, take })
  for (const field of ['group', 'index', 'term', 'rows', 'checksum', 'bytes'] as const) {
    if (found[field] === part[field]) continue
    throw flaw(path, `its ${field} is ${found[field]}, the manifest says ${part[field]}`)
  }
}

/**
 * The manifest goes first, so that an interrupted removal leaves an incomplete backup. Files that
 * no backup has are left alone.
 */
export async function removeBackup(store: BackupStore, backupId: string): Promise<void> {
  const present = (await store.files(backupId)).map(({ name }) => name)
  for (const name of [manifestName, verifiedName, ...present.filter(isPartOrProbe)]) {
    if (present.includes(name)) await store.remove(backupId, name)
  }
  await store.discardUnfinished(backupId)
  if (!present.includes(begunName)) return
  // Last: in a bucket, the marker is all that leads to unfinished uploads.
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
  const path = pathOf(store, id, name)
  let bytes = Buffer.alloc(0)
  try {
    for await (const chunk of store.read(id, name)) {
      bytes = Buffer.concat([bytes, chunk])
      if (bytes.length > manifestBytesMax) throw flaw(path, 'it is too long')
    }
  } catch (error) {
    if (error instanceof MissingFileError) return undefined
    throw error
  }
  let parsed: Record<string, unknown>
  try {
    parsed = { ...(JSON.parse(bytes.toString()) as object) }
  } catch (error) {
    throw new BackupDamageError(`${path} is damaged: it is no JSON`, { cause: error })
  }
  const { crc, ...body } = parsed
  if (crc !== crc32(JSON.stringify(body))) throw flaw(path, 'it fails its checksum')
  if (body['format'] !== format) {
    throw new BackupDamageError(
      `${path} has format ${String(body['format'])}, this build reads ${format}`,
    )
  }
  // A copy under another name is the backup of that name.
  return { ...body, backupId: id } as object
}
