// Reads what an attempt needs from an encoded spec, and leaves labels and metadata alone. A webhook
// target stays bytes until its fields are wanted, so it can travel to the webhook thread as it is.
// That thread cannot use task-spec.ts: loading the schema costs it 250 ms and 30 MB.

import protobuf from 'protobufjs/minimal.js'
import { compareBytes } from '#base/order'

export const httpMethods = ['', 'POST', 'PUT', 'PATCH', 'GET', 'DELETE', 'HEAD'] as const

export interface SpecParts {
  /** A view of the encoded webhook target; undefined: the target is of another kind. */
  webhook: Uint8Array | undefined
  /** A view, too. */
  payload: Uint8Array
  contentType: string
  traceContext: { traceparent: string; tracestate: string } | undefined
  hasRetryPolicy: boolean
}

/** sched.v1.WebhookTarget. */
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
const delimited = (field: number): number => (field << 3) | 2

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
    if (tag === delimited(4)) parts.webhook = webhookIn(reader.bytes())
    else if (tag === delimited(5)) parts.payload = reader.bytes()
    else if (tag === delimited(6)) parts.contentType = reader.string()
    else if (tag === delimited(23)) {
      const [traceparent, tracestate] = pairIn(reader.bytes())
      parts.traceContext = { traceparent, tracestate }
    } else {
      parts.hasRetryPolicy ||= tag === delimited(12)
      reader.skipType(tag & 7)
    }
  }
  return parts
}

/** A sched.v1.Target has one field, which says its kind. */
function webhookIn(target: Uint8Array): Uint8Array | undefined {
  const reader = protobuf.Reader.create(target)
  return target.length > 0 && reader.uint32() === delimited(1) ? reader.bytes() : undefined
}

/** Consecutive tasks mostly share their target. */
let last: Readonly<WebhookTarget> | undefined

/** Throws if the bytes are malformed. Equal bytes in a row give the same object. */
export function readWebhookTarget(bytes: Uint8Array): Readonly<WebhookTarget> {
  if (last !== undefined && compareBytes(bytes, last.encoded) === 0) return last
  const target: WebhookTarget = {
    // A copy, since a view would keep a whole batch of payloads alive.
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
    if (tag === delimited(1)) target.url = reader.string()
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

/** A message of two strings: the entry of a map, or a trace context. */
function pairIn(bytes: Uint8Array): [string, string] {
  const pair: [string, string] = ['', '']
  for (const reader = protobuf.Reader.create(bytes); reader.pos < reader.len; ) {
    const tag = reader.uint32()
    if (tag === delimited(1)) pair[0] = reader.string()
    else if (tag === delimited(2)) pair[1] = reader.string()
    else reader.skipType(tag & 7)
  }
  return pair
}
