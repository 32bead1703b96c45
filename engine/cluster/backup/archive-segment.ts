// The format and the names of the files in which continuous backup archives the Raft log. Each
// file, or "segment", is written by one node at one time, and holds "runs" of consecutive entries
// from several Raft groups.
//   ARCHIVE-1. One checksum covers the whole segment, and its header is readable without a key. So
//       gaps and damage are found before anything is restored.
//
//   file  = magic "SCHEDLOG", version u8, header length u32, header JSON, body, CRC-32 u32
//   body  = the entries of all runs, in order; if encrypted: AES-256-GCM of them, then its tag
//   entry = term f64, kind u8, length u32, payload

import { createCipheriv, createDecipheriv, hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { crc32 } from 'node:zlib'
import { defined } from '#base/assert'
import type { LogIndex, Term } from '#base/brand'
import type { RandomInt } from '#base/prng'
import { drawBytes } from '#engine/catalog/secrets/signing-key'
import type { Entry } from '#raft/core'
import { pipeThroughAge } from './age-stream.ts'
import { createDamageError } from './part-file.ts'

const magic = Buffer.from('SCHEDLOG\x01', 'latin1')
const headerAt = magic.length + 4
const entryHeadBytes = 13
const kinds = ['command', 'empty', 'membership'] as const
const cipher = 'aes-256-gcm'
const tagBytes = 16

/** Zero or more consecutive entries of one Raft group. The property names are a stored format. */
export interface Run {
  readonly group: number
  /** The run has the entries with indexes in `(after, last]`. */
  readonly after: number
  readonly last: number
  /** Every write that was acknowledged before this time has a log index of at most `last`. */
  readonly completeMs?: number | undefined
  /** The shard's state hash after the entry `last`. */
  readonly digest?: readonly [high: number, low: number] | undefined
}

export interface RunWithEntries extends Run {
  readonly entries: readonly Entry[]
}

export interface SegmentHeader {
  /** The level that a reader needs (ARCHIVE-13). Versions up to 0.9.0 wrote their own. */
  readonly level: number
  /** When the entries were taken from the log. */
  readonly cutMs: number
  readonly runs: readonly Run[]
  /** It is absent if the body is not encrypted. */
  readonly encryption?: SegmentEncryption
}

export interface SegmentEncryption {
  /** The encrypted key, in base64. */
  readonly wrappedKey: string
  /** The nonce, in base64. */
  readonly nonce: string
  /** Identifies the public keys that the key is encrypted to. Version 0.6.0 did not write it. */
  readonly recipientsHash?: string | undefined
}

export interface SegmentKey {
  readonly key: Uint8Array
  /** `key`, encrypted to the backup's recipients in the age format, in base64. */
  readonly wrappedKey: string
  readonly recipientsHash: string
  /** The random source for nonces. */
  readonly random: RandomInt
}

export async function newSegmentKey(
  recipients: readonly string[],
  random: RandomInt,
): Promise<SegmentKey> {
  const key = drawBytes(random, 32)
  const wrapped = await buffer(pipeThroughAge({ recipients }, toStream(key)))
  const recipientsHash = hashRecipients(recipients)
  return { key, wrappedKey: wrapped.toString('base64'), recipientsHash, random }
}

/** Hashes a set of public keys, regardless of their order. */
export function hashRecipients(recipients: readonly string[]): string {
  return hash('sha256', [...new Set(recipients)].sort().join()).slice(0, 8)
}

/**
 * Decrypts a segment's key. It uses no thread, because the key is tiny, and two weeks of an archive
 * have a thousand keys.
 */
export async function unwrapKey(
  wrappedKey: string,
  identities: readonly string[],
): Promise<Buffer> {
  const { createDecrypter } = await import('./age-decrypter.ts')
  return Buffer.from(await createDecrypter(identities).decrypt(Buffer.from(wrappedKey, 'base64')))
}

async function* toStream(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}

export function encodeSegment(
  content: { readonly level: number; readonly cutMs: number; runs: readonly RunWithEntries[] },
  key: SegmentKey | undefined,
): Buffer[] {
  const encryption = key && {
    wrappedKey: key.wrappedKey,
    nonce: Buffer.from(drawBytes(key.random, 12)).toString('base64'),
    recipientsHash: key.recipientsHash,
  }
  const runs = content.runs.map((run) => ({ ...run, entries: undefined }))
  const header = Buffer.from(JSON.stringify({ ...content, runs, encryption }))
  const head = Buffer.concat([magic, uint32(header.length), header])
  let body = [encodeEntries(content.runs.flatMap(({ entries }) => entries))]
  if (key !== undefined && encryption !== undefined) {
    const encryptor = createCipheriv(cipher, key.key, Buffer.from(encryption.nonce, 'base64'))
    encryptor.setAAD(header)
    body = [...body.map((plain) => encryptor.update(plain)), encryptor.final()]
    body.push(encryptor.getAuthTag())
  }
  // Leave out empty chunks, because Node's crc32 loses its running value on some empty buffers.
  const chunks = [head, ...body].filter(({ length }) => length > 0)
  return [...chunks, uint32(chunks.reduce((sum, chunk) => crc32(chunk, sum), 0))]
}

function encodeEntries(entries: readonly Entry[]): Buffer {
  const size = entries.reduce((sum, { payload }) => sum + entryHeadBytes + payload.length, 0)
  const bytes = Buffer.allocUnsafe(size)
  let at = 0
  for (const { term, kind, payload } of entries) {
    at = bytes.writeDoubleBE(term, at)
    at = bytes.writeUInt8(kinds.indexOf(kind), at)
    at = bytes.writeUInt32BE(payload.length, at)
    bytes.set(payload, at)
    at += payload.length
  }
  return bytes
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}

export interface Segment {
  readonly header: SegmentHeader
  /** Decodes the entries. For an encrypted segment, `key` must be its unwrapped key. */
  readonly open: (key: Buffer | undefined) => RunWithEntries[]
}

/** Verifies a segment's checksum and decodes its header. Throws BackupDamageError (ARCHIVE-1). */
export function decodeSegment(file: Buffer, path: string): Segment {
  const end = file.length - 4
  if (end < headerAt || crc32(file.subarray(0, end)) !== file.readUInt32BE(end)) {
    throw createDamageError(path, 'it fails its checksum')
  }
  if (!file.subarray(0, magic.length).equals(magic)) {
    throw createDamageError(path, 'it is not an archive segment that this version can read')
  }
  const bodyAt = headerAt + file.readUInt32BE(magic.length)
  const headerBytes = file.subarray(headerAt, bodyAt)
  const header = JSON.parse(headerBytes.toString()) as SegmentHeader
  const open = (key: Buffer | undefined): RunWithEntries[] => {
    if (header.encryption === undefined) return decodeRuns(header, file.subarray(bodyAt, end))
    const nonce = Buffer.from(header.encryption.nonce, 'base64')
    const decryptor = createDecipheriv(cipher, defined(key, 'the key was unwrapped'), nonce)
    decryptor.setAAD(headerBytes).setAuthTag(file.subarray(end - tagBytes, end))
    const body = decryptor.update(file.subarray(bodyAt, end - tagBytes))
    try {
      decryptor.final()
    } catch {
      throw createDamageError(path, 'it was changed after its encryption')
    }
    return decodeRuns(header, body)
  }
  return { header, open }
}

function decodeRuns({ runs }: SegmentHeader, body: Buffer): RunWithEntries[] {
  let at = 0
  return runs.map((run) => {
    const entries: Entry[] = []
    for (let index = run.after + 1; index <= run.last; index += 1) {
      const term = body.readDoubleBE(at) as Term
      const kind = defined(kinds[body.readUInt8(at + 8)], 'an archived entry has a known kind')
      const from = at + entryHeadBytes
      at = from + body.readUInt32BE(at + 9)
      // Copy the payload. Task records keep slices of it, which would keep the whole segment in
      // memory.
      const payload = Buffer.from(body.subarray(from, at))
      entries.push({ index: index as LogIndex, term, kind, payload })
    }
    return { ...run, entries }
  })
}

// ----------------------------------------------------------------------------------------- names

export interface SegmentPath {
  readonly folder: string
  readonly name: string
}

/** The time in the name of a segment that a backup needs is at most this far before its start. */
export const namingSlackMs: number = 5 * 60_000

/**
 * Builds a segment's folder and file name, both of which sort by time. An example is
 * `archive-1a2b3c4d-20261127T13/20261127T132600.123Z-node-2-9f3a11c0.log`.
 */
export function buildSegmentPath(scheduleId: string, atMs: number, writer = ''): SegmentPath {
  const time = new Date(atMs).toISOString().replaceAll(/[-:]/g, '')
  return { folder: `archive-${scheduleId}-${time.slice(0, 11)}`, name: `${time}-${writer}.log` }
}

export function isArchiveFolder(folder: string, scheduleId: string): boolean {
  return /^archive-([0-9a-f]{8})-\d{8}T\d\d$/.exec(folder)?.[1] === scheduleId
}

export function isSegmentName(name: string): boolean {
  return /^\d{8}T\d{6}\.\d{3}Z-node-\d+-[0-9a-f]{8}\.log$/.test(name)
}
