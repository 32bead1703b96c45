// A backup on disk: a folder with a start marker, one part per group, and a manifest.
//   BACKUP-2. The manifest is written after all parts; a backup without one is incomplete and is
//       never restored.
//   BACKUP-3. Marker and manifest are checksummed; the manifest has each part's size and checksum.

import { mkdir, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import {
  BackupDamageError,
  flaw,
  partName,
  type PartSummary,
  readPart,
  syncFolder,
} from './part-file.ts'

const format = 1
const begunName = 'begun.json'
const manifestName = 'manifest.json'
const verifiedName = 'verified.json'

export interface Begun {
  readonly backupId: string
  readonly clusterName: string
  readonly shards: number
  readonly version: string
  readonly createdMs: number
}

export interface Manifest extends Begun {
  readonly completedMs: number
  /** Of the metadata group and every shard, ascending. */
  readonly parts: readonly PartSummary[]
}

export const folderOf = (location: string, backupId: string): string => join(location, backupId)

/** Idempotent. The location must exist: a backup below an unmounted mount point would be lost. */
export async function beginBackup(location: string, begun: Begun): Promise<void> {
  const folder = folderOf(location, begun.backupId)
  const found = await stat(location).catch(() => undefined)
  if (!found?.isDirectory()) {
    throw new Error(`${location} is no directory here; make or mount it first`)
  }
  await mkdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error
  })
  await writeChecked(folder, begunName, begun)
  await syncFolder(location)
}

/** Undefined: there is no such backup at this location, as this machine sees it. */
export async function readBegun(location: string, backupId: string): Promise<Begun | undefined> {
  return (await readChecked(folderOf(location, backupId), begunName)) as Begun | undefined
}

/** BACKUP-2. */
export async function completeBackup(location: string, manifest: Manifest): Promise<void> {
  await writeChecked(folderOf(location, manifest.backupId), manifestName, manifest)
}

/** Undefined: the backup is incomplete. */
export async function readManifest(location: string, id: string): Promise<Manifest | undefined> {
  return (await readChecked(folderOf(location, id), manifestName)) as Manifest | undefined
}

/** Records a successful verification. */
export async function noteVerified(
  location: string,
  backupId: string,
  verifiedMs: number,
): Promise<void> {
  await writeChecked(folderOf(location, backupId), verifiedName, { verifiedMs })
}

export async function readVerified(
  location: string,
  backupId: string,
): Promise<number | undefined> {
  const read = readChecked(folderOf(location, backupId), verifiedName).catch(() => undefined)
  return ((await read) as { readonly verifiedMs: number } | undefined)?.verifiedMs
}

/** The ids of all backups at a location, complete or not, newest first. */
export async function listBackups(location: string): Promise<string[]> {
  const entries = await readdir(location, { withFileTypes: true })
  const ids: string[] = []
  for (const entry of entries) {
    if (!entry.isDirectory() || !isBackupId(entry.name)) continue
    if ((await readBegun(location, entry.name).catch(() => undefined)) !== undefined) {
      ids.push(entry.name)
    }
  }
  // They begin with the time.
  return ids.sort().toReversed()
}

/** Only generated ids match, which rules out path traversal. */
export function isBackupId(text: string): boolean {
  return /^\d{8}T\d{6}Z-[0-9a-f]{8}$/.test(text)
}

/** Reads a whole part. Throws {@link BackupDamageError} if it differs from the manifest. */
export async function verifyPart(
  location: string,
  { backupId }: Manifest,
  part: PartSummary,
  take?: Parameters<typeof readPart>[1],
): Promise<void> {
  const path = join(folderOf(location, backupId), partName(part.group))
  const found = await readPart(path, take)
  for (const field of ['group', 'index', 'term', 'rows', 'checksum', 'bytes'] as const) {
    if (found[field] === part[field]) continue
    throw flaw(path, `its ${field} is ${found[field]}, the manifest says ${part[field]}`)
  }
}

// ----------------------------------------------------------------------------------------- files

async function writeChecked(folder: string, name: string, value: object): Promise<void> {
  const body = { format, ...value }
  const text = JSON.stringify({ ...body, crc: crc32(JSON.stringify(body)) })
  const temporary = join(folder, `${name}.tmp`)
  await writeFile(temporary, `${text}\n`, { flush: true })
  await rename(temporary, join(folder, name))
  await syncFolder(folder)
}

async function readChecked(folder: string, name: string): Promise<object | undefined> {
  const path = join(folder, name)
  let text: string
  try {
    text = await readFile(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
  let parsed: Record<string, unknown>
  try {
    parsed = JSON.parse(text) as Record<string, unknown>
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
  return body
}
