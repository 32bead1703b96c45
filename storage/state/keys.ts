// The key layout of the state store, with functions that build keys and ranges and parse them. It
// is a stored format: never change a kind of key, add a new one. In the table, `g` is the id of a
// Raft group, `number` is a task's number, and `term` is a search term, not a Raft term.
//   STORAGE-2. Keys sort as their tuples: numbers are big-endian, text is UTF-8 and comes last.
//   STORAGE-4. A key is read back to exactly the tuple it was built from; anything else is refused.
//
//   group u16 | kind u8 | fields                | content
//   g         | 'a'     | index u64, place u32  | audit log record
//   g         | 'c'     | key utf-8             | dedupe key reservation or idempotency record
//   g         | 'd'     | dueMs u48, number u64 | due index: kind, priority, task key
//   g         | 'e'     | queue hash u64, time  | dead letters, newest first: task key;
//             |         | left u48, number u64  | time left = 2^48 - 1 - ms of the end
//   g         | 'l'     | number u64            | lease by number: task key
//   g         | 'm'     |                       | meta record: applied index, state hash, clock
//   g         | 'o'     | key utf-8             | outcomes that a schedule remembers
//   g         | 'r'     | number u64            | catalog: a resource or a remembered request
//   g         | 's'     | key utf-8             | schedule record
//   g         | 't'     | key utf-8             | task record; key = namespace "/" id
//   g         | 'u'     | number u64            | old value of a row (large-write.ts)
//   g         | 'v'     | index u64, atMs u48, count u32 | events up to this index
//   g         | 'x'     | term u64, number u64  | secondary index: task key
//   g         | d, e, x | as above, then 00     | a page of that index (index-pages.ts)
//   g|0x8000  | any     |                       | a staged snapshot of group g (range-install.ts)
//   0xffff    | 'b'     |                       | batch count per Raft group (state-counts.ts)
//   0xffff    | 'i'     | group u16             | snapshot install marker of a Raft group
//   0xffff    | 'n'     | name utf-8            | node metadata
//   0xffff    | 'q'     | group u16, and more   | a replica's backlog index (backlog-keys.ts)

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { isPageKey } from './index-pages.ts'
import {
  allocateKey,
  asBuffer,
  checkedRaftGroup,
  dueMsMax,
  raftGroupMax,
  raftGroupPrefix,
  headBytes,
  isByte,
  type KeyRange,
  nodeLevel,
  lendTextKey,
  rangeOfKind,
  rangeOfPrefix,
  rawKey,
  readNumber,
  readText,
  stagingBit,
  encodeTextAfterGap,
  textKey,
  type TextPage,
  textRange,
  withGroup,
  writeDueMs,
  writeNumber,
} from './key-bytes.ts'

export { raftGroupMax, keyBytesMax, type KeyRange, type TextPage } from './key-bytes.ts'

const kinds = {
  audit: 0x61,
  reservation: 0x63,
  due: 0x64,
  dead: 0x65,
  lease: 0x6c,
  meta: 0x6d,
  outcomes: 0x6f,
  catalog: 0x72,
  schedule: 0x73,
  task: 0x74,
  undo: 0x75,
  events: 0x76,
  index: 0x78,
} as const
const nodeKinds = { counts: 0x62, install: 0x69, metadata: 0x6e } as const

/** The indexes whose entries may be stored in pages, with the length of an entry's key. */
const entryKeyBytes: ReadonlyMap<number, number> = new Map([
  [kinds.due, headBytes + 14],
  [kinds.dead, headBytes + 22],
  [kinds.index, headBytes + 16],
])

type TextKind = 'outcomes' | 'reservation' | 'schedule' | 'task'

type RaftGroupKeyFields =
  | { type: 'audit'; index: number; place: number }
  | { type: TextKind; key: string }
  | { type: 'dead'; queueHash: number; endedMs: number; number: number }
  | { type: 'due'; dueMs: number; number: number }
  | { type: 'events'; index: number; atMs: number; count: number }
  | { type: 'index'; term: number; number: number }
  | { type: 'install' }
  | { type: 'lease' | 'catalog' | 'undo'; number: number }
  | { type: 'meta' }
  | { type: 'page'; row: Uint8Array }
  | { type: 'staged'; row: Uint8Array }

export type StateKey = Readonly<
  | (RaftGroupKeyFields & { group: RaftGroupId })
  | { type: 'counts' }
  | { type: 'node'; name: string }
>

/** The value of one timer's row in the due index. */
export interface DueValue {
  readonly kind: number
  readonly priority: number
  readonly key: string
  /** Optional fields that few timers have; opaque here. */
  readonly extra?: Uint8Array | undefined
}

// ---------------------------------------------------------------------------------------- builders

export function metaKey(group: RaftGroupId): Uint8Array {
  return allocateKey(group, kinds.meta, 0)
}

export function taskKey(group: RaftGroupId, key: string): Uint8Array {
  return textKey(checkedRaftGroup(group), kinds.task, key)
}

/**
 * Builds a task's key in a shared buffer, which is valid until the next call. That is enough for a
 * read or a batch, since neither retains the key.
 */
export function lendTaskKey(group: RaftGroupId, key: string): Uint8Array {
  return lendTextKey(checkedRaftGroup(group), kinds.task, key)
}

export function scheduleKey(group: RaftGroupId, key: string): Uint8Array {
  return textKey(checkedRaftGroup(group), kinds.schedule, key)
}

export function reservationKey(group: RaftGroupId, key: string): Uint8Array {
  return textKey(checkedRaftGroup(group), kinds.reservation, key)
}

export function outcomesKey(group: RaftGroupId, key: string): Uint8Array {
  return textKey(checkedRaftGroup(group), kinds.outcomes, key)
}

export interface DeadLetterPosition {
  /** Hash of namespace and queue. It can collide, so readers check the task. */
  readonly queueHash: number
  readonly endedMs: number
  readonly number: number
}

export function deadKey(group: RaftGroupId, place: DeadLetterPosition): Uint8Array {
  const key = allocateKey(group, kinds.dead, 22)
  writeNumber(key, headBytes, place.queueHash)
  const leftMs = dueMsMax - place.endedMs
  assert(Number.isSafeInteger(leftMs), 'an end is an integer', () => place)
  assert(leftMs >= 0 && leftMs <= dueMsMax, 'an end fits 48 bits', () => place)
  key.writeUIntBE(leftMs, headBytes + 8, 6)
  writeNumber(key, headBytes + 14, place.number)
  return key
}

export function dueKey(group: RaftGroupId, dueMs: number, number: number): Uint8Array {
  const key = allocateKey(group, kinds.due, 14)
  writeDueMs(key, dueMs)
  writeNumber(key, headBytes + 6, number)
  return key
}

export function undoKey(group: RaftGroupId, number: number): Uint8Array {
  const key = allocateKey(group, kinds.undo, 8)
  writeNumber(key, headBytes, number)
  return key
}

export function leaseKey(group: RaftGroupId, number: number): Uint8Array {
  const key = allocateKey(group, kinds.lease, 8)
  writeNumber(key, headBytes, number)
  return key
}

export function catalogKey(group: RaftGroupId, number: number): Uint8Array {
  const key = allocateKey(group, kinds.catalog, 8)
  writeNumber(key, headBytes, number)
  return key
}

/** A row holds the events of the entries after the previous row's, up to `index`. */
export function eventsKey(
  group: RaftGroupId,
  row: { readonly index: number; readonly atMs: number; readonly count: number },
): Uint8Array {
  const key = allocateKey(group, kinds.events, 18)
  writeNumber(key, headBytes, row.index)
  key.writeUIntBE(row.atMs, headBytes + 8, 6)
  key.writeUInt32BE(row.count, headBytes + 14)
  return key
}

/** `place` numbers the audit records of the entry at `index`. */
export function auditKey(
  group: RaftGroupId,
  { index, place }: { readonly index: number; readonly place: number },
): Uint8Array {
  const key = allocateKey(group, kinds.audit, 12)
  writeNumber(key, headBytes, index)
  key.writeUInt32BE(place, headBytes + 8)
  return key
}

export function auditRange(group: RaftGroupId): KeyRange {
  return rangeOfKind(group, kinds.audit)
}

/** Returns the range of event rows whose last log index is `fromIndex` or later. */
export function eventsRange(group: RaftGroupId, fromIndex: number = 0): KeyRange {
  const from = allocateKey(group, kinds.events, 8)
  writeNumber(from, headBytes, fromIndex)
  return { from, until: allocateKey(group, kinds.events + 1, 0) }
}

/**
 * Builds the key which records that task `number` matches the search term `term`. The row's value
 * is the task's key, as in the lease index.
 */
export function indexEntryKey(group: RaftGroupId, term: number, number: number): Uint8Array {
  const key = allocateKey(group, kinds.index, 16)
  writeNumber(key, headBytes, term)
  writeNumber(key, headBytes + 8, number)
  return key
}

/** Builds the key of a staged row. `row` is the result of {@link rowOfKey}. */
export function stagedKey(group: RaftGroupId, row: Uint8Array): Uint8Array {
  return withGroup(checkedRaftGroup(group) | stagingBit, row)
}

export function liveKey(group: RaftGroupId, row: Uint8Array): Uint8Array {
  return withGroup(checkedRaftGroup(group), row)
}

/** Strips the Raft group's id from a key. Snapshots carry keys in this form. */
export function rowOfKey(key: Uint8Array): Uint8Array {
  return key.subarray(2)
}

export function installKey(group: RaftGroupId): Uint8Array {
  const key = rawKey(nodeLevel, nodeKinds.install, 2)
  key.writeUInt16BE(checkedRaftGroup(group), headBytes)
  return key
}

export function countsKey(): Uint8Array {
  return rawKey(nodeLevel, nodeKinds.counts, 0)
}

/**
 * Returns the Raft group of a live row, staged row or install marker, or undefined for the node's
 * own rows. The key may be truncated, since it may come from a damaged file.
 */
export function ownerOf(key: Uint8Array): RaftGroupId | undefined {
  const prefix = prefixOf(key)
  if (prefix !== nodeLevel) return (prefix & ~stagingBit) as RaftGroupId
  if (key[2] !== nodeKinds.install || key.length !== headBytes + 2) return undefined
  return prefixOf(key.subarray(headBytes)) as RaftGroupId
}

/** The first field of a key, which sorts first. */
export function prefixOf(key: Uint8Array): number {
  return (key[0] ?? 0) * 256 + (key[1] ?? 0)
}

export function isStagedPrefix(prefix: number): boolean {
  return prefix >= stagingBit && prefix < nodeLevel
}

export const nodePrefix: number = nodeLevel

export function nodeMetadataRange(): KeyRange {
  const from = rawKey(nodeLevel, nodeKinds.metadata, 0)
  return { from, until: rawKey(nodeLevel, nodeKinds.metadata + 1, 0) }
}

/** Builds the key of a node metadata entry, which belongs to no Raft group. */
export function nodeMetadataKey(name: string): Uint8Array {
  return textKey(nodeLevel, nodeKinds.metadata, name)
}

/** Returns the name of the metadata entry that holds this node's member id in a Raft group. */
export const memberEntry = (group: RaftGroupId): string => `member/${group}`

/**
 * Parses the Raft group from a name that `memberEntry` built. After the state is lost, these
 * entries show which Raft groups it held.
 */
export function raftGroupOfEntry(name: string): RaftGroupId | undefined {
  const group = /^member\/(\d+)$/.exec(name)?.[1]
  return group === undefined ? undefined : (Number(group) as RaftGroupId)
}

// ------------------------------------------------------------------------------------------ ranges

export function raftGroupRange(group: RaftGroupId): KeyRange {
  return rangeOfPrefix(checkedRaftGroup(group))
}

export function stagedRange(group: RaftGroupId): KeyRange {
  return rangeOfPrefix(checkedRaftGroup(group) | stagingBit)
}

/** Returns the range of the staged rows of all Raft groups. */
export function allStagedRange(): KeyRange {
  return { from: raftGroupPrefix(stagingBit), until: raftGroupPrefix(nodeLevel) }
}

export function allInstallsRange(): KeyRange {
  const from = rawKey(nodeLevel, nodeKinds.install, 0)
  return { from, until: rawKey(nodeLevel, nodeKinds.install + 1, 0) }
}

/** Timers due before `untilMs`, starting after the given one. */
export function dueRangeAfter(
  group: RaftGroupId,
  after: { readonly dueMs: number; readonly number: number },
  untilMs: number,
): KeyRange {
  return {
    from: dueKey(group, after.dueMs, after.number + 1),
    until: buildDueBound(group, untilMs),
  }
}

/** Timers due before `untilMs`, starting with the given one. */
export function dueRangeFrom(
  group: RaftGroupId,
  from: { readonly dueMs: number; readonly number: number },
  untilMs: number,
): KeyRange {
  return { from: dueKey(group, from.dueMs, from.number), until: buildDueBound(group, untilMs) }
}

/** Timers due in `[fromMs, untilMs)`, oldest first. */
export function dueRange(group: RaftGroupId, span: { fromMs: number; untilMs: number }): KeyRange {
  return { from: buildDueBound(group, span.fromMs), until: buildDueBound(group, span.untilMs) }
}

export function catalogRange(group: RaftGroupId): KeyRange {
  return rangeOfKind(group, kinds.catalog)
}

export function leaseRange(group: RaftGroupId): KeyRange {
  return rangeOfKind(group, kinds.lease)
}

export function undoRange(group: RaftGroupId): KeyRange {
  return rangeOfKind(group, kinds.undo)
}

/** Tasks with an index term, by ascending number, from `fromNumber` on. */
export function indexTermRange(group: RaftGroupId, term: number, fromNumber: number = 0): KeyRange {
  const until = allocateKey(group, kinds.index, 8)
  writeNumber(until, headBytes, term + 1)
  return { from: indexEntryKey(group, term, fromNumber), until }
}

/** Every row of the task index. */
export function indexEntriesRange(group: RaftGroupId): KeyRange {
  return rangeOfKind(group, kinds.index)
}

/** Every row of the index of dead letters. */
export function allDeadRange(group: RaftGroupId): KeyRange {
  return rangeOfKind(group, kinds.dead)
}

/** Dead letters of a queue, newest first, from a position on. */
export function deadRange(
  group: RaftGroupId,
  queueHash: number,
  { endedMs, number }: Omit<DeadLetterPosition, 'queueHash'> = { endedMs: dueMsMax, number: 0 },
): KeyRange {
  const from = deadKey(group, { queueHash, endedMs, number })
  const last = deadKey(group, { queueHash, endedMs: 0, number: Number.MAX_SAFE_INTEGER })
  return { from, until: Buffer.concat([last, Buffer.of(0)]) }
}

export function scheduleRange(group: RaftGroupId, page: TextPage = {}): KeyRange {
  return textRange(group, kinds.schedule, page)
}

/** `{ prefix: 'orders/' }` lists a namespace; `after` is the last key of the page before. */
export function taskRange(group: RaftGroupId, page: TextPage = {}): KeyRange {
  return textRange(group, kinds.task, page)
}

// ----------------------------------------------------------------------------------------- parsers

/** Parses a key. Returns undefined if it is damaged or from a newer format. */
export function parseKey(bytes: Uint8Array): StateKey | undefined {
  if (bytes.length < headBytes) return undefined
  const key = asBuffer(bytes)
  const prefix = key.readUInt16BE(0)
  const kind = key.readUInt8(2)
  if (prefix === nodeLevel) return parseNodeKey(key, kind)
  if (prefix >= stagingBit) {
    const group = (prefix & ~stagingBit) as RaftGroupId
    return { type: 'staged', group, row: rowOfKey(bytes) }
  }
  if (prefix > raftGroupMax) return undefined
  return parseRaftGroupKey(key, prefix as RaftGroupId, kind)
}

function parseNodeKey(key: Buffer, kind: number): StateKey | undefined {
  if (kind === nodeKinds.metadata) {
    const name = readText(key)
    return name === undefined ? undefined : { type: 'node', name }
  }
  if (kind === nodeKinds.counts) return key.length === headBytes ? { type: 'counts' } : undefined
  if (kind !== nodeKinds.install || key.length !== headBytes + 2) return undefined
  const group = key.readUInt16BE(headBytes)
  return group > raftGroupMax ? undefined : { type: 'install', group: group as RaftGroupId }
}

function parseRaftGroupKey(key: Buffer, group: RaftGroupId, kind: number): StateKey | undefined {
  if (kind === kinds.meta) return key.length === headBytes ? { type: 'meta', group } : undefined
  const entryBytes = entryKeyBytes.get(kind)
  if (entryBytes !== undefined && isPageKey(key, entryBytes)) {
    return { type: 'page', group, row: rowOfKey(key) }
  }
  if (kind === kinds.due) return parseDueKey(key, group)
  const numbered = numberedKinds.get(kind)
  if (numbered !== undefined) {
    const number = key.length === headBytes + 8 ? readNumber(key, headBytes) : undefined
    return number === undefined ? undefined : { type: numbered, group, number }
  }
  if (kind === kinds.index) return parseIndexEntryKey(key, group)
  if (kind === kinds.events) return parseEventsKey(key, group)
  if (kind === kinds.audit) return parseAuditKey(key, group)
  if (kind === kinds.dead) return parseDeadKey(key, group)
  const type = textKinds.get(kind)
  const text = type === undefined ? undefined : readText(key)
  return type === undefined || text === undefined ? undefined : { type, group, key: text }
}

const numberedKinds: ReadonlyMap<number, 'lease' | 'catalog' | 'undo'> = new Map([
  [kinds.lease, 'lease'],
  [kinds.catalog, 'catalog'],
  [kinds.undo, 'undo'],
])

const textKinds: ReadonlyMap<number, TextKind> = new Map([
  [kinds.outcomes, 'outcomes'],
  [kinds.reservation, 'reservation'],
  [kinds.schedule, 'schedule'],
  [kinds.task, 'task'],
])

function parseDeadKey(key: Buffer, group: RaftGroupId): StateKey | undefined {
  if (key.length !== headBytes + 22) return undefined
  const queueHash = readNumber(key, headBytes)
  const number = readNumber(key, headBytes + 14)
  if (queueHash === undefined || number === undefined) return undefined
  const endedMs = dueMsMax - key.readUIntBE(headBytes + 8, 6)
  return { type: 'dead', group, queueHash, endedMs, number }
}

function parseDueKey(key: Buffer, group: RaftGroupId): StateKey | undefined {
  if (key.length !== headBytes + 14) return undefined
  const number = readNumber(key, headBytes + 6)
  if (number === undefined) return undefined
  return { type: 'due', group, dueMs: key.readUIntBE(headBytes, 6), number }
}

function parseEventsKey(key: Buffer, group: RaftGroupId): StateKey | undefined {
  if (key.length !== headBytes + 18) return undefined
  const index = readNumber(key, headBytes)
  if (index === undefined) return undefined
  const atMs = key.readUIntBE(headBytes + 8, 6)
  return { type: 'events', group, index, atMs, count: key.readUInt32BE(headBytes + 14) }
}

function parseAuditKey(key: Buffer, group: RaftGroupId): StateKey | undefined {
  if (key.length !== headBytes + 12) return undefined
  const index = readNumber(key, headBytes)
  if (index === undefined) return undefined
  return { type: 'audit', group, index, place: key.readUInt32BE(headBytes + 8) }
}

function parseIndexEntryKey(key: Buffer, group: RaftGroupId): StateKey | undefined {
  if (key.length !== headBytes + 16) return undefined
  const term = readNumber(key, headBytes)
  const number = readNumber(key, headBytes + 8)
  if (term === undefined || number === undefined) return undefined
  return { type: 'index', group, term, number }
}

// ------------------------------------------------------------------------------------ index values

/** Flag in the kind byte: a length (u16) and that many extra bytes precede the key. */
const hasExtra = 0x80

export function encodeDueValue({ kind, priority, key, extra }: DueValue): Uint8Array {
  assert(isByte(kind) && kind < hasExtra, 'the kind of a timer is less than a byte')
  assert(isByte(priority), 'a priority is a byte')
  const keyAt = extra === undefined ? 2 : 4 + extra.length
  const bytes = encodeTextAfterGap(keyAt, key)
  bytes[0] = extra === undefined ? kind : kind | hasExtra
  bytes[1] = priority
  if (extra !== undefined) {
    assert(extra.length <= 0xffff, 'the length of the extra bytes fits 16 bits')
    bytes.writeUInt16BE(extra.length, 2)
    bytes.set(extra, 4)
  }
  return bytes
}

export function decodeDueValue(bytes: Uint8Array): DueValue {
  assert(bytes.length >= 2, 'a due value has a kind and a priority')
  const buffer = asBuffer(bytes)
  const kind = buffer.readUInt8(0)
  const priority = buffer.readUInt8(1)
  if (kind < hasExtra) return { kind, priority, key: buffer.toString('utf8', 2) }
  assert(bytes.length >= 4, 'a due value with extra bytes has their length')
  const keyAt = 4 + buffer.readUInt16BE(2)
  assert(bytes.length >= keyAt, 'a due value is whole')
  const extra = bytes.subarray(4, keyAt)
  return { kind: kind - hasExtra, priority, key: buffer.toString('utf8', keyAt), extra }
}

export function encodeLeaseValue(key: string): Uint8Array {
  return encodeTextAfterGap(0, key)
}

export function decodeLeaseValue(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('utf8')
}

/** Builds a range bound at `dueMs`. A time beyond the maximum means the end of the due index. */
function buildDueBound(group: RaftGroupId, dueMs: number): Uint8Array {
  if (dueMs > dueMsMax) return allocateKey(group, kinds.due + 1, 0)
  const key = allocateKey(group, kinds.due, 6)
  writeDueMs(key, dueMs)
  return key
}

/** Parses a key of the secondary index. Returns undefined for any other key. */
export function tryParseIndexEntry(
  bytes: Uint8Array,
): { term: number; number: number } | undefined {
  const key = parseKey(bytes)
  assert(key?.type !== 'page', 'an index is read by scanIndex')
  return key?.type === 'index' ? key : undefined
}

/** Returns the length of an entry's key in the index to which the range bound `bound` belongs. */
export function getEntryKeyLength(bound: Uint8Array): number {
  const bytes = entryKeyBytes.get(bound[headBytes - 1] ?? 0)
  assert(bytes !== undefined, 'the range lies in an index that has pages')
  return bytes
}
