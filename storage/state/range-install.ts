// Installs a snapshot crash-safely. The streamed rows are first stored beside the Raft group's live
// rows (staged), and then replace them. A marker row records the phase.
//   STORAGE-14. A Raft group's live rows are untouched until its marker says "installing". From
//       then on only the staged rows count, and the next opening finishes the copy.
//   STORAGE-15. Every step is idempotent: after a crash between any two writes, recoverInstalls()
//       reaches either the old rows or all of the new ones, never a mixture.
//   STORAGE-25. An interrupted stream leaves a prefix of itself, durable up to a chunk that is
//       recorded with its rows. Only the same stream resumes there; any other starts from zero.
//
//   marker   = state u8 (1 staged, 2 installing, 3 partial), index u64, term u64, rows u64,
//              checksum u32, then the snapshot's meta or, if partial, the progress
//   progress = name length u8, name, chunks u32, crc of the last chunk u32, meta length u16, meta,
//              the start of the row that the next chunk continues
//   no marker      staged rows are leftovers of a finished install, and are deleted
//   partial        at least this many rows and chunks are staged; later ones are sent again
//   staged         complete and verified; waits for installStaged or discardStaged
//   installing     live rows are being replaced

import { assert, defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { asBuffer, type KeyRange } from './key-bytes.ts'
import {
  allInstallsRange,
  allStagedRange,
  raftGroupRange,
  installKey,
  nodeMetadataKey,
  parseKey,
  stagedKey,
  stagedRange,
} from './keys.ts'
import { RangeReader, RangeStreamError, type ReaderPoint } from './range-stream.ts'
import {
  type BatchLimits,
  type CopyListener,
  copyStaged,
  isStagedAsChunks,
  RowWriter,
  stagedChunkKey,
} from './staged-rows.ts'
import { StateDamageError } from '../disk/state-errors.ts'
import { damagedEntry } from './state-salvage.ts'
import type { StateStore } from './state-store.ts'

export interface InstallOptions extends BatchLimits {
  /**
   * Chunks between two progress records: the most that a broken connection loses. Each record is a
   * synced batch, which on a busy node waits longer than it takes to write.
   */
  readonly chunksPerProgress: number
}

const defaults: InstallOptions = {
  rowsPerBatch: 16_000,
  bytesPerBatch: 4 * 1024 * 1024,
  chunksPerProgress: 16,
}

/** No progress is recorded at a chunk that ends with a longer incomplete row. */
const restBytesMax: number = 256 * 1024
const streamNameBytesMax = 200

/** A stream of a snapshot, or the rest of one. */
export interface StagedStream {
  /** A name that is unique to the sender and the snapshot. */
  readonly name: string
  /** The position of the first of `chunks`. */
  readonly first: number
  /** The chunks in order. Iteration throws when the connection breaks. */
  readonly chunks: AsyncIterable<Uint8Array>
  /** Whether a new stream is staged as chunks instead of rows (staged-rows.ts). */
  readonly keepsChunks?: boolean
}

export interface Staging {
  /** True if the snapshot is complete, verified and on disk. */
  readonly isWhole: boolean
  /** If it is incomplete, the number of chunks that need not be sent again. */
  readonly chunks: number
}

export interface StagedRange {
  readonly group: RaftGroupId
  readonly state: 'staged' | 'installing' | 'partial'
  readonly index: number
  readonly term: number
  readonly rows: number
  readonly checksum: number
  readonly meta: Uint8Array
}

/**
 * Writes a stream beside the live rows. An interrupted stream keeps its valid prefix; a damaged or
 * misaddressed one leaves nothing. Throws on disk failure.
 */
export async function stageRange(
  store: StateStore,
  group: RaftGroupId,
  stream: StagedStream,
  options: InstallOptions = defaults,
): Promise<Staging> {
  const known = stream.first === 0 ? undefined : readPartial(store, group)
  if (known === undefined && stream.first === 0) await discardStaged(store, group)
  else if (known?.name !== stream.name || known.point.chunks !== stream.first) {
    return { isWhole: false, chunks: stagedChunks(store, group, stream.name) }
  }
  const reader = new RangeReader(known?.point)
  const writer = new RowWriter(store, options)
  // A resumed stream keeps the form in which it began.
  const keepsChunks = known ? isStagedAsChunks(store, group) : stream.keepsChunks === true
  try {
    await stageChunks(group, { ...stream, keepsChunks }, { reader, writer }, options)
  } catch (error) {
    if (!(error instanceof RangeStreamError) || store.failure !== undefined) throw error
    await writer.flush()
    await discardStaged(store, group)
    return { isWhole: false, chunks: 0 }
  }
  const { header, end } = reader
  if (header === undefined || end === undefined) {
    return { isWhole: false, chunks: stagedChunks(store, group, stream.name) }
  }
  await writeMarker(store, { ...header, ...end, group, state: 'staged' })
  return { isWhole: true, chunks: reader.point?.chunks ?? 0 }
}

/** Reads until the stream ends or breaks off. The rows and the progress are then on disk. */
async function stageChunks(
  group: RaftGroupId,
  stream: StagedStream,
  { reader, writer }: { readonly reader: RangeReader; readonly writer: RowWriter },
  options: InstallOptions,
): Promise<void> {
  let point: ReaderPoint | undefined
  let unnoted = 0
  const saveProgress = async (): Promise<void> => {
    if (point !== undefined)
      writer.put(installKey(group), encodePartialMarker(group, stream.name, point))
    unnoted = 0
    await writer.flush()
  }
  for await (const chunk of untilBroken(stream.chunks)) {
    if (stream.keepsChunks === true) {
      const position = reader.point?.chunks ?? 0
      reader.verify(chunk)
      writer.put(stagedChunkKey(group, position), chunk)
    } else reader.verify(chunk, (key, value) => writer.put(stagedKey(group, key), value))
    if (reader.header?.group !== group) throw new RangeStreamError('a stream of another group')
    const reached = reader.point
    // Never record the last chunk: a resumed stream needs it in order to end.
    const isGood = reader.end === undefined && (reached?.rest.length ?? 0) <= restBytesMax
    if (isGood) point = reached
    unnoted += 1
    if (unnoted >= options.chunksPerProgress) await saveProgress()
    else if (writer.isFull) await writer.startWrite()
  }
  await saveProgress()
}

/** Treats a broken connection as the end of the input. */
async function* untilBroken(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* chunks
  } catch {
    // The sender queries the progress and resumes from there.
  }
}

function encodePartialMarker(group: RaftGroupId, name: string, point: ReaderPoint): Uint8Array {
  const { header, chunks, crc, rest, rows, checksum } = point
  const text = Buffer.from(name)
  assert(text.length <= streamNameBytesMax, 'the name of a stream is short', () => name)
  const numbers = Buffer.alloc(10)
  numbers.writeUInt32BE(chunks, 0)
  numbers.writeUInt32BE(crc, 4)
  numbers.writeUInt16BE(header.meta.length, 8)
  const meta = Buffer.concat([Buffer.of(text.length), text, numbers, header.meta, rest])
  const { index, term } = header
  return encodeMarker({ group, state: 'partial', index, term, rows, checksum, meta })
}

/** How many chunks of the stream of this name need not be sent again. */
export function stagedChunks(store: StateStore, group: RaftGroupId, name: string): number {
  const partial = readPartial(store, group)
  return partial?.name === name ? partial.point.chunks : 0
}

function readPartial(
  store: StateStore,
  group: RaftGroupId,
): { readonly name: string; readonly point: ReaderPoint } | undefined {
  const marker = readMarker(store, group)
  if (marker?.state !== 'partial') return undefined
  const { index, term, rows, checksum } = marker
  const progress = asBuffer(marker.meta)
  const at = 1 + progress.readUInt8(0)
  const name = progress.toString('utf8', 1, at)
  const chunks = progress.readUInt32BE(at)
  const crc = progress.readUInt32BE(at + 4)
  const metaUntil = at + 10 + progress.readUInt16BE(at + 8)
  const header = { group, index, term, meta: progress.subarray(at + 10, metaUntil) }
  const rest = progress.subarray(metaUntil)
  return { name, point: { header, chunks, crc, rest, rows, checksum } }
}

/** The complete snapshot that waits to be installed, or is being installed. */
export function readStaged(store: StateStore, group: RaftGroupId): StagedRange | undefined {
  const marker = readMarker(store, group)
  return marker?.state === 'partial' ? undefined : marker
}

function readMarker(store: StateStore, group: RaftGroupId): StagedRange | undefined {
  const bytes = store.get(installKey(group))
  return bytes === undefined ? undefined : decodeMarker(group, bytes)
}

/** Replaces the live rows by the staged ones. The caller must not access them meanwhile. */
export async function installStaged(
  store: StateStore,
  group: RaftGroupId,
  options: InstallOptions = defaults,
  onProgress?: CopyListener,
): Promise<StagedRange> {
  const staged = defined(readStaged(store, group), 'a snapshot was staged before it is installed')
  const installing: StagedRange = { ...staged, state: 'installing' }
  await writeMarker(store, installing)
  await store.clear(raftGroupRange(group))
  const sum = await copyStaged(store, group, options, onProgress)
  if (sum?.rows !== staged.rows || sum.checksum !== staged.checksum) {
    // The marker stays, so the next opening fails this check too and marks the replica damaged.
    throw new StateDamageError(`the staged snapshot of group ${group} changed on disk`)
  }
  await deleteMarker(store, group)
  await store.clear(stagedRange(group))
  return installing
}

/** Deletes a staged snapshot, complete or not. */
export async function discardStaged(store: StateStore, group: RaftGroupId): Promise<void> {
  const staged = readMarker(store, group)
  assert(staged?.state !== 'installing', 'an install that began is finished, never discarded')
  if (staged !== undefined) await deleteMarker(store, group)
  await store.clear(stagedRange(group))
}

/**
 * Finishes interrupted installs and removes leftovers. Call it after opening, before any read.
 * Returns the complete snapshots that are still staged, which the caller installs or discards
 * according to the Raft log. Partial ones stay, to be resumed.
 */
export async function recoverInstalls(
  store: StateStore,
  options: InstallOptions = defaults,
): Promise<{ readonly staged: readonly StagedRange[] }> {
  const staged: StagedRange[] = []
  const kept = new Set<RaftGroupId>()
  for (const marker of await readMarkers(store)) {
    if (marker.state === 'installing') await finishInstall(store, marker.group, options)
    else kept.add(marker.group)
    if (marker.state === 'staged') staged.push(marker)
  }
  await clearLeftovers(store, kept)
  return { staged }
}

/**
 * Finishes an interrupted install. If the staged rows are damaged, the replica is marked as damaged
 * and its rows are deleted, since its live rows are already half replaced.
 */
async function finishInstall(
  store: StateStore,
  group: RaftGroupId,
  options: InstallOptions,
): Promise<void> {
  try {
    await installStaged(store, group, options)
  } catch (error) {
    if (!(error instanceof StateDamageError) || store.failure !== undefined) throw error
    const batch = store.batch()
    batch.put(nodeMetadataKey(damagedEntry(group)), Buffer.from(error.what))
    batch.del(installKey(group))
    await store.write(batch)
    await store.clear(stagedRange(group))
    await store.clear(raftGroupRange(group))
  }
}

// ------------------------------------------------------------------------------------------- rows

/** Deletes the staged rows of all Raft groups except those in `keep`. */
async function clearLeftovers(store: StateStore, keep: ReadonlySet<number>): Promise<void> {
  let { from } = allStagedRange()
  const { until } = allStagedRange()
  for (;;) {
    const first = await firstKey(store, { from, until })
    const key = first === undefined ? undefined : parseKey(first)
    if (key === undefined) return
    assert(key.type === 'staged', 'the range of staged rows holds nothing else')
    const range = stagedRange(key.group)
    if (!keep.has(key.group)) await store.clear(range)
    from = range.until
  }
}

async function firstKey(store: StateStore, range: KeyRange): Promise<Uint8Array | undefined> {
  for await (const page of store.scan({ ...range, limitRows: 1 })) return page[0]?.key
  return undefined
}

// ----------------------------------------------------------------------------------------- markers

const markerStates = { staged: 1, installing: 2, partial: 3 } as const
const markerBytes = 29

async function readMarkers(store: StateStore): Promise<readonly StagedRange[]> {
  const markers: StagedRange[] = []
  for await (const page of store.scan(allInstallsRange())) {
    for (const { key, value } of page) {
      const parsed = parseKey(key)
      assert(parsed?.type === 'install', 'the range of markers holds nothing else')
      markers.push(decodeMarker(parsed.group, value))
    }
  }
  return markers
}

async function writeMarker(store: StateStore, marker: StagedRange): Promise<void> {
  const batch = store.batch()
  batch.put(installKey(marker.group), encodeMarker(marker))
  await store.write(batch)
}

async function deleteMarker(store: StateStore, group: RaftGroupId): Promise<void> {
  const batch = store.batch()
  batch.del(installKey(group))
  await store.write(batch)
}

function encodeMarker(marker: StagedRange): Uint8Array {
  const bytes = Buffer.alloc(markerBytes + marker.meta.length)
  bytes.writeUInt8(markerStates[marker.state], 0)
  bytes.writeBigUInt64BE(BigInt(marker.index), 1)
  bytes.writeBigUInt64BE(BigInt(marker.term), 9)
  bytes.writeBigUInt64BE(BigInt(marker.rows), 17)
  bytes.writeUInt32BE(marker.checksum, 25)
  bytes.set(marker.meta, markerBytes)
  return bytes
}

function decodeMarker(group: RaftGroupId, bytes: Uint8Array): StagedRange {
  const buffer = asBuffer(bytes)
  const state = buffer.readUInt8(0)
  const name = (['staged', 'installing', 'partial'] as const)[state - 1]
  assert(name !== undefined, 'a marker is staged, installing or partial', () => state)
  return {
    group,
    state: name,
    index: Number(buffer.readBigUInt64BE(1)),
    term: Number(buffer.readBigUInt64BE(9)),
    rows: Number(buffer.readBigUInt64BE(17)),
    checksum: buffer.readUInt32BE(25),
    meta: buffer.subarray(markerBytes),
  }
}
