// Reads single fields of a task's spec, the protobuf message that holds its target, payload and
// labels. A full decode is slower and copies the payload. A webhook target stays encoded until its
// fields are needed, so that it can be passed to the webhook thread, which cannot afford to load
// the schema that task-spec.ts uses.

import protobuf from 'protobufjs/minimal.js'
import { cacheByBytes } from '#base/bytes-cache'
import { type CacheSize, computeCacheCapacity } from '#engine/kernel/caches'

export const httpMethods = ['', 'POST', 'PUT', 'PATCH', 'GET', 'DELETE', 'HEAD'] as const

export interface SpecParts {
  /** A view of the encoded webhook target, or undefined if the target is of another kind. */
  webhook: Uint8Array | undefined
  /** A view of the payload, not a copy. */
  payload: Uint8Array
  contentType: string
  traceContext: { traceparent: string; tracestate: string } | undefined
  hasRetryPolicy: boolean
}

/** The decoded form of sched.v1.WebhookTarget. */
export interface WebhookTarget {
  /** The bytes that the other fields were read from. */
  encoded: Uint8Array
  url: string
  /** Index in httpMethods. */
  method: number
  headers: Record<string, string>
  signingSecret: string
  credential: string
  templatePayload: boolean
  responseBytesMax: number
  unsigned: boolean
}

/** A field's tag on the wire is its number and its wire type. */
const toVarintTag = (field: number): number => field << 3
export const toDelimitedTag = (field: number): number => (field << 3) | 2

/**
 * The tags that this file reads in sched.internal.v1.TaskSpec and in the messages nested within it.
 */
const tags = {
  target: toDelimitedTag(4),
  payload: toDelimitedTag(5),
  contentType: toDelimitedTag(6),
  labels: toDelimitedTag(10),
  retryPolicy: toDelimitedTag(12),
  traceContext: toDelimitedTag(23),
  webhook: toDelimitedTag(1),
  url: toDelimitedTag(1),
  queue: toDelimitedTag(2),
  connection: toDelimitedTag(1),
} as const

const noBytes = new Uint8Array(0)

/** Splits a sched.internal.v1.TaskSpec. Throws if it is malformed. */
export function splitSpec(spec: Uint8Array): SpecParts {
  const parts: SpecParts = {
    webhook: undefined,
    payload: noBytes,
    contentType: '',
    traceContext: undefined,
    hasRetryPolicy: false,
  }
  for (const reader = protobuf.Reader.create(spec); reader.pos < reader.len;) {
    const tag = reader.uint32()
    if (tag === tags.target) parts.webhook = readNestedField(reader, tags.webhook)
    else if (tag === tags.payload) parts.payload = reader.bytes()
    else if (tag === tags.contentType) parts.contentType = reader.string()
    else if (tag === tags.traceContext) {
      const [traceparent, tracestate] = readStringPair(reader.bytes())
      parts.traceContext = { traceparent, tracestate }
    } else {
      parts.hasRetryPolicy ||= tag === tags.retryPolicy
      reader.skipType(tag & 7)
    }
  }
  return parts
}

/** Decodes a webhook target, and throws if it is malformed. Most tasks share a few targets. */
export const readWebhookTarget: (bytes: Uint8Array) => Readonly<WebhookTarget> =
  cacheByBytes(decodeWebhookTarget)

function decodeWebhookTarget(encoded: Uint8Array): WebhookTarget {
  const target: WebhookTarget = {
    encoded,
    url: '',
    method: 0,
    headers: Object.create(null),
    signingSecret: '',
    credential: '',
    templatePayload: false,
    responseBytesMax: 0,
    unsigned: false,
  }
  for (const reader = protobuf.Reader.create(target.encoded); reader.pos < reader.len;) {
    const tag = reader.uint32()
    if (tag === tags.url) target.url = reader.string()
    else if (tag === toVarintTag(2)) target.method = reader.int32()
    else if (tag === toDelimitedTag(3)) {
      const [name, value] = readStringPair(reader.bytes())
      target.headers[name] = value
    } else if (tag === toDelimitedTag(4)) target.signingSecret = reader.string()
    else if (tag === toDelimitedTag(5)) target.credential = reader.string()
    else if (tag === toVarintTag(6)) target.templatePayload = reader.bool()
    else if (tag === toVarintTag(7)) target.responseBytesMax = reader.int32()
    else if (tag === toVarintTag(8)) target.unsigned = reader.bool()
    else reader.skipType(tag & 7)
  }
  return target
}

// ---- Readers for indexes and limits. They return empty values for malformed bytes.

interface SearchableFields {
  /** The host or connection name, which the `target` of a task filter is matched against. */
  readonly target: string
  readonly labels: readonly (readonly [key: string, value: string])[]
}

const nothing: SearchableFields = { target: '', labels: [] }

export function readSearchableFields(spec: Uint8Array): SearchableFields {
  return scanSpec(spec, findSearchableFields) ?? nothing
}

function findSearchableFields(reader: protobuf.Reader): SearchableFields {
  let target = ''
  const labels: (readonly [string, string])[] = []
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (tag === tags.target) target = readTargetName(reader.bytes())
    else if (tag === tags.labels) labels.push(readStringPair(reader.bytes()))
    else reader.skipType(tag & 7)
  }
  return { target, labels }
}

/** The byte range within a spec of a webhook's URL, or of the name of a broker connection. */
interface AddressRange {
  readonly isBroker: boolean
  readonly from: number
  readonly until: number
}

/** Returns undefined if the target is neither a webhook nor a broker. */
export function locateAddress(spec: Uint8Array): AddressRange | undefined {
  return scanSpec(spec, findAddress)
}

function findAddress(reader: protobuf.Reader): AddressRange | undefined {
  if (!enterField(reader, tags.target)) return undefined
  const targetFrom = reader.pos
  const isBroker = enterField(reader, tags.queue)
  if (!isBroker) reader.pos = targetFrom
  const isFound = isBroker
    ? enterField(reader, tags.connection)
    : enterField(reader, tags.webhook) && enterField(reader, tags.url)
  return isFound ? { isBroker, from: reader.pos, until: reader.len } : undefined
}

/** Reads the name of the broker connection, or returns '' if the target is not a broker. */
export function readConnectionName(spec: Uint8Array): string {
  return scanSpec(spec, findConnectionName) ?? ''
}

function findConnectionName(reader: protobuf.Reader): string | undefined {
  const isBroker = enterField(reader, tags.target) && enterField(reader, tags.queue)
  if (!isBroker || !enterField(reader, tags.connection)) return undefined
  return decodeUtf8(viewRemainingBytes(reader))
}

export function readPayloadLength(spec: Uint8Array): number {
  return scanSpec(spec, findPayloadLength) ?? 0
}

function findPayloadLength(reader: protobuf.Reader): number | undefined {
  return enterField(reader, tags.payload) ? reader.len - reader.pos : undefined
}

/** Reads the target's broker connection or webhook host, or returns '' if it has neither. */
const readTargetName = cacheByBytes(
  (target) => readTargetConnection(target) || parseHost(readTargetUrl(target)),
)

function readTargetConnection(target: Uint8Array | undefined): string {
  return decodeUtf8(findProtoField(findProtoField(target, tags.queue), tags.connection))
}

function readTargetUrl(target: Uint8Array | undefined): string {
  return decodeUtf8(findProtoField(findProtoField(target, tags.webhook), tags.url))
}

const hostCacheSize: CacheSize = { usualCount: 10_000, entryBytes: 400, miss: 'cheap' }
/** The part of a URL before its path: a cache key with few distinct values. */
const originPattern = /^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i
const hosts = new Map<string, string>()

/**
 * Parses the host of a URL. Results are cached, because parsing a URL costs as much as computing
 * all other index terms of a task.
 */
function parseHost(url: string): string {
  const origin = originPattern.exec(url)?.[0]
  if (origin === undefined) return ''
  const found = hosts.get(origin)
  if (found !== undefined) return found
  if (hosts.size >= computeCacheCapacity(hostCacheSize)) hosts.clear()
  const host = URL.canParse(origin) ? new URL(origin).host : ''
  hosts.set(origin, host)
  return host
}

/** A task's spec is scanned half a dozen times, so all scans share this reader. None may nest. */
const scanner = new protobuf.Reader(noBytes)

/** Returns what `scan` finds in the spec, or undefined if the spec is malformed. */
function scanSpec<T>(spec: Uint8Array, scan: (reader: protobuf.Reader) => T): T | undefined {
  scanner.buf = spec
  scanner.pos = 0
  scanner.len = spec.length
  try {
    return scan(scanner)
  } catch {
    return undefined
  } finally {
    scanner.buf = noBytes
  }
}

// ---- fields of a message

/** Reads a message of two strings, such as a map entry or a trace context. */
function readStringPair(bytes: Uint8Array): [string, string] {
  return [
    decodeUtf8(findProtoField(bytes, toDelimitedTag(1))),
    decodeUtf8(findProtoField(bytes, toDelimitedTag(2))),
  ]
}

/**
 * Returns a view of the first field with this tag, or undefined if the message or field is missing.
 */
export function findProtoField(
  message: Uint8Array | undefined,
  tag: number,
): Uint8Array | undefined {
  if (message === undefined) return undefined
  const reader = protobuf.Reader.create(message)
  return enterField(reader, tag) ? viewRemainingBytes(reader) : undefined
}

/**
 * Narrows the reader to the first field with this tag, without allocating a view. Returns false if
 * there is no such field.
 */
function enterField(reader: protobuf.Reader, wanted: number): boolean {
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (tag === wanted) {
      enterValue(reader)
      return true
    }
    reader.skipType(tag & 7)
  }
  return false
}

/** Narrows the reader to the length-delimited value at its position. */
function enterValue(reader: protobuf.Reader): void {
  const end = reader.uint32() + reader.pos
  if (end > reader.len) throw new RangeError('a field of a task spec ends after its message')
  reader.len = end
}

/** Passes over the message at the reader's position, and returns a view of one of its fields. */
function readNestedField(reader: protobuf.Reader, tag: number): Uint8Array | undefined {
  const outerEnd = reader.len
  enterValue(reader)
  const end = reader.len
  const field = enterField(reader, tag) ? viewRemainingBytes(reader) : undefined
  reader.pos = end
  reader.len = outerEnd
  return field
}

const viewRemainingBytes = ({ buf, pos, len }: protobuf.Reader): Uint8Array =>
  buf.subarray(pos, len)

function decodeUtf8(bytes: Uint8Array | undefined): string {
  if (bytes === undefined) return ''
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()
}
