// Merges the small segment files of a past hour of the archive into "bundles". Three nodes write
// 2,700 segments in an hour, so a restore that goes back two weeks would otherwise have to request
// 900,000 files. A bundle holds its segments byte for byte, so making one needs no decryption key.
//   ARCHIVE-12. A segment file is deleted only after a bundle that holds it has been written and
//       read back. A crash in between leaves it in both places, which is an ordinary overlap.
//
//   file  = magic "SCHEDBUN", version u8, table length u32, table JSON, CRC-32 u32, segments
//   table = [[file name, bytes], ...]

import { hash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { compareText } from '#base/order'
import { decodeSegment, isSegmentName, type SegmentPath } from './archive-segment.ts'
import { ignoreDamage } from './backup-folder.ts'
import { type BackupStore, formatBackupPath, type StoredFile } from './backup-store.ts'
import { createDamageError } from './part-file.ts'
import { mapAhead, requestAll } from './read-ahead.ts'

const magic = Buffer.from('SCHEDBUN\x01', 'latin1')
const tableAt = magic.length + 4
/** The segments of a bundle have at most this size. With its table, it is about one S3 request. */
export const bundleBytesMax: number = 7 << 20

export interface BundledSegment {
  readonly name: string
  readonly bytes: Buffer
}

export function isBundleName(name: string): boolean {
  return /^bundle-\d{8}T\d{6}\.\d{3}Z-[0-9a-f]{16}\.logs$/.test(name)
}

/** Returns a text by which segments and bundles sort by the time of their first entries. */
export function toSortKey(name: string): string {
  return name.replace(/^bundle-(.{20}).*/, '$1')
}

/**
 * Bundles one hour's folder. Only neighbours are merged, so that the files stay in the order of the
 * log. A segment that is large or damaged remains a file of its own.
 */
export async function bundleFolder(store: BackupStore, folder: string, writer: string) {
  const files = (await store.files(folder)).filter(({ name }) => isSegmentName(name))
  for (const neighbours of splitBySize(files.sort((a, b) => compareText(a.name, b.name)))) {
    if (neighbours.length < 2) continue
    const segments: BundledSegment[] = []
    const read = ({ name }: StoredFile) => readIntact(store, { folder, name }).catch(ignoreDamage)
    for await (const one of mapAhead(neighbours, read)) if (one !== undefined) segments.push(one)
    if (segments.length < 2) continue
    const name = buildBundleName(segments)
    const bytes = encodeBundle(segments)
    await store.write(folder, name, [bytes], writer)
    if (!bytes.equals(await readWhole(store, { folder, name }))) {
      throw createDamageError(formatBackupPath(store, folder, name), 'it is not what was written')
    }
    await requestAll(segments, (one) => store.remove(folder, one.name))
  }
}

function* splitBySize(files: readonly StoredFile[]): Generator<StoredFile[]> {
  let neighbours: StoredFile[] = []
  let bytes = 0
  for (const file of files) {
    if (bytes + file.bytes > bundleBytesMax) {
      yield neighbours
      neighbours = []
      bytes = 0
    }
    neighbours.push(file)
    bytes += file.bytes
  }
  yield neighbours
}

/** Node's `buffer` consumer takes twice as long, because it copies the file through a Blob. */
async function readWhole(store: BackupStore, { folder, name }: SegmentPath): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  for await (const chunk of store.read(folder, name)) chunks.push(chunk)
  return Buffer.concat(chunks)
}

async function readIntact(store: BackupStore, { folder, name }: SegmentPath) {
  const bytes = await readWhole(store, { folder, name })
  decodeSegment(bytes, formatBackupPath(store, folder, name))
  return { name, bytes }
}

/**
 * The name follows from the content. Two leaders that bundle at once therefore never replace each
 * other's file with a different one. It sorts after all segments, so a listing that misses a
 * segment because it has just been deleted still finds its bundle.
 */
function buildBundleName(segments: readonly BundledSegment[]): string {
  const names = segments.map(({ name }) => name).join()
  return `bundle-${names.slice(0, 20)}-${hash('sha256', names).slice(0, 16)}.logs`
}

function encodeBundle(segments: readonly BundledSegment[]): Buffer {
  const table = Buffer.from(JSON.stringify(segments.map(({ name, bytes }) => [name, bytes.length])))
  const head = Buffer.concat([magic, Buffer.alloc(4), table, Buffer.alloc(4)])
  head.writeUInt32BE(table.length, magic.length)
  head.writeUInt32BE(crc32(head.subarray(0, -4)), head.length - 4)
  return Buffer.concat([head, ...segments.map(({ bytes }) => bytes)])
}

/**
 * Reads a file of the archive, and returns the segments in it. It throws BackupDamageError if a
 * bundle's table is damaged. Each segment has its own checksum, so other damage affects only one.
 */
export async function readArchiveFile(
  store: BackupStore,
  { folder, name }: SegmentPath,
): Promise<BundledSegment[]> {
  const file = await readWhole(store, { folder, name })
  if (!isBundleName(name)) return [{ name, bytes: file }]
  const path = formatBackupPath(store, folder, name)
  const end = file.length < tableAt ? Infinity : tableAt + file.readUInt32BE(magic.length)
  if (end + 4 > file.length || crc32(file.subarray(0, end)) !== file.readUInt32BE(end)) {
    throw createDamageError(path, 'it fails its checksum')
  }
  if (!file.subarray(0, magic.length).equals(magic)) {
    throw createDamageError(path, 'it is not a bundle that this version can read')
  }
  const table = JSON.parse(file.toString('utf8', tableAt, end)) as [string, number][]
  let at = end + 4
  return table.map(([member, length]) => ({
    name: member,
    bytes: file.subarray(at, (at += length)),
  }))
}

/** Formats the path of a segment for messages, with the name of its bundle if it is in one. */
export function formatSegmentPath(store: BackupStore, file: SegmentPath, segment: string): string {
  const path = formatBackupPath(store, file.folder, file.name)
  return segment === file.name ? path : `${segment} in ${path}`
}
