// Reads single fields of a task's spec, the protobuf message that holds its target, payload and
// labels. A full decode is slower and copies the payload. A webhook target stays encoded until its
// fields are needed, so that it can be passed to the webhook thread, which cannot afford to load
// the schema that task-spec.ts uses.

import protobuf from 'protobufjs/minimal.js'
import { compareBytes } from '#base/order'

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
const varint = (field: number): number => field << 3
export const delimited = (field: number): number => (field << 3) | 2

/**
 * The tags that this file reads in sched.internal.v1.TaskSpec and in the messages nested within it.
 */
const tags = {
  target: delimited(4),
  payload: delimited(5),
  contentType: delimited(6),
  labels: delimited(10),
  retryPolicy: delimited(12),
  traceContext: delimited(23),
  webhook: delimited(1),
  url: delimited(1),
  queue: delimited(2),
  connection: delimited(1),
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
  for (const reader = protobuf.Reader.create(spec); reader.pos < reader.len; ) {
    const tag = reader.uint32()
    if (tag === tags.target) parts.webhook = fieldIn(reader.bytes(), tags.webhook)
    else if (tag === tags.payload) parts.payload = reader.bytes()
    else if (tag === tags.contentType) parts.contentType = reader.string()
    else if (tag === tags.traceContext) {
      const [traceparent, tracestate] = pairIn(reader.bytes())
      parts.traceContext = { traceparent, tracestate }
    } else {
      parts.hasRetryPolicy ||= tag === tags.retryPolicy
      reader.skipType(tag & 7)
    }
  }
  return parts
}

/** The target that was decoded last. Consecutive tasks mostly share their target. */
let last: Readonly<WebhookTarget> | undefined

/**
 * Decodes a webhook target, and throws if it is malformed. Consecutive calls with equal bytes
 * return the same object.
 */
export function readWebhookTarget(bytes: Uint8Array): Readonly<WebhookTarget> {
  if (last !== undefined && compareBytes(bytes, last.encoded) === 0) return last
  const target: WebhookTarget = {
    // Copy the bytes, since a view would keep a whole batch of payloads alive.
    encoded: Buffer.from(bytes),
    url: '',
    method: 0,
    headers: Object.create(null),
    signingSecret: '',
    credential: '',
    templatePayload: false,
    responseBytesMax: 0,
    unsigned: false,
  }
  for (const reader = protobuf.Reader.create(target.encoded); reader.pos < reader.len; ) {
    const tag = reader.uint32()
    if (tag === tags.url) target.url = reader.string()
    else if (tag === varint(2)) target.method = reader.int32()
    else if (tag === delimited(3)) {
      const [name, value] = pairIn(reader.bytes())
      target.headers[name] = value
    } else if (tag === delimited(4)) target.signingSecret = reader.string()
    else if (tag === delimited(5)) target.credential = reader.string()
    else if (tag === varint(6)) target.templatePayload = reader.bool()
    else if (tag === varint(7)) target.responseBytesMax = reader.int32()
    else if (tag === varint(8)) target.unsigned = reader.bool()
    else reader.skipType(tag & 7)
  }
  last = target
  return target
}

// ---- Readers for indexes and limits. They return empty values for malformed bytes.

interface SearchedPart {
  /** The host or connection name, which the `target` of a task filter is matched against. */
  readonly target: string
  readonly labels: readonly (readonly [key: string, value: string])[]
}

const nothing: SearchedPart = { target: '', labels: [] }

export function searchedPart(spec: Uint8Array): SearchedPart {
  return unlessMalformed(nothing, () => {
    let target = ''
    const labels: (readonly [string, string])[] = []
    for (const reader = protobuf.Reader.create(spec); reader.pos < reader.len; ) {
      const tag = reader.uint32()
      if (tag === tags.target) target = targetNameOf(reader.bytes())
      else if (tag === tags.labels) labels.push(pairIn(reader.bytes()))
      else reader.skipType(tag & 7)
    }
    return { target, labels }
  })
}

/** The byte range within a spec of a webhook's URL, or of the name of a broker connection. */
interface AddressRange {
  readonly isBroker: boolean
  readonly from: number
  readonly until: number
}

/** Returns undefined if the target is neither a webhook nor a broker. */
export function locateAddress(spec: Uint8Array): AddressRange | undefined {
  return unlessMalformed(undefined, () => {
    const reader = new protobuf.Reader(spec)
    if (!enter(reader, tags.target)) return undefined
    const targetFrom = reader.pos
    const isBroker = enter(reader, tags.queue)
    if (!isBroker) reader.pos = targetFrom
    const isFound = isBroker
      ? enter(reader, tags.connection)
      : enter(reader, tags.webhook) && enter(reader, tags.url)
    return isFound ? { isBroker, from: reader.pos, until: reader.len } : undefined
  })
}

/** Reads the name of the broker connection, or returns '' if the target is not a broker. */
export function connectionOf(spec: Uint8Array): string {
  return unlessMalformed('', () => {
    const reader = protobuf.Reader.create(spec)
    const isBroker = enter(reader, tags.target) && enter(reader, tags.queue)
    return isBroker ? textOf(fieldIn(restOf(reader), tags.connection)) : ''
  })
}

export function payloadLengthOf(spec: Uint8Array): number {
  return unlessMalformed(0, () => {
    const reader = protobuf.Reader.create(spec)
    return enter(reader, tags.payload) ? reader.len - reader.pos : 0
  })
}

/** Caches the last target: consecutive tasks mostly share it, and parsing costs ten times more. */
let lastTarget: Uint8Array = noBytes
let lastName = ''

/** Reads the target's broker connection or webhook host, or returns '' if it has neither. */
function targetNameOf(target: Uint8Array): string {
  if (compareBytes(target, lastTarget) !== 0) {
    lastName = connectionIn(target) || hostOf(urlIn(target))
    lastTarget = new Uint8Array(target) // This copies, unlike `slice` on a Buffer.
  }
  return lastName
}

function connectionIn(target: Uint8Array | undefined): string {
  return textOf(fieldIn(fieldIn(target, tags.queue), tags.connection))
}

function urlIn(target: Uint8Array | undefined): string {
  return textOf(fieldIn(fieldIn(target, tags.webhook), tags.url))
}

const hostsMax = 10_000
/** The part of a URL before its path: a cache key with few distinct values. */
const originPattern = /^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i
const hosts = new Map<string, string>()

/**
 * Parses the host of a URL. Results are cached, because parsing a URL costs as much as computing
 * all other index terms of a task.
 */
function hostOf(url: string): string {
  const origin = originPattern.exec(url)?.[0]
  if (origin === undefined) return ''
  const found = hosts.get(origin)
  if (found !== undefined) return found
  if (hosts.size >= hostsMax) hosts.clear()
  const host = URL.canParse(origin) ? new URL(origin).host : ''
  hosts.set(origin, host)
  return host
}

function unlessMalformed<T>(otherwise: T, read: () => T): T {
  try {
    return read()
  } catch {
    return otherwise
  }
}

// ---- fields of a message

/** Reads a message of two strings, such as a map entry or a trace context. */
function pairIn(bytes: Uint8Array): [string, string] {
  return [textOf(fieldIn(bytes, delimited(1))), textOf(fieldIn(bytes, delimited(2)))]
}

/**
 * Returns a view of the first field with this tag, or undefined if the message or field is missing.
 */
export function fieldIn(message: Uint8Array | undefined, tag: number): Uint8Array | undefined {
  if (message === undefined) return undefined
  const reader = protobuf.Reader.create(message)
  return enter(reader, tag) ? restOf(reader) : undefined
}

/**
 * Narrows the reader to the first field with this tag, without allocating a view. Returns false if
 * there is no such field.
 */
function enter(reader: protobuf.Reader, wanted: number): boolean {
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (tag === wanted) {
      const end = reader.uint32() + reader.pos
      if (end > reader.len) throw new RangeError('a field of a task spec ends after its message')
      reader.len = end
      return true
    }
    reader.skipType(tag & 7)
  }
  return false
}

const restOf = ({ buf, pos, len }: protobuf.Reader): Uint8Array => buf.subarray(pos, len)

function textOf(bytes: Uint8Array | undefined): string {
  if (bytes === undefined) return ''
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()
}
