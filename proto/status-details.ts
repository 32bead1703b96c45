// Rich errors: google.rpc.Status with the details that schedd sends, in trailers and batch results.
//   PROTO-6. An encoded status fits a header: excess violations are dropped, then details from the
//       end. The code and the start of the message always stay.

import type { Duration__Output, Status, Status__Output } from './gen/types.ts'
import { apiCodecByFullName } from './schema.ts'

/** The trailer that carries an encoded google.rpc.Status. */
export const statusDetailsKey = 'grpc-status-details-bin'

/** Peers commonly refuse metadata above 8 KiB, base64 and the other headers included. */
const statusBytesMax = 5 * 1024
const violationCountMax = 20
const messageCharsMax = 1_024

interface FieldViolation {
  readonly field: string
  readonly description: string
  readonly reason?: string
}

export type StatusDetail =
  | { readonly type: 'Unknown'; readonly typeUrl: string; readonly value: Uint8Array }
  | { readonly type: 'BadRequest'; readonly fieldViolations: readonly FieldViolation[] }
  | { readonly type: 'RetryInfo'; readonly retryDelayMs: number }
  | {
      readonly type: 'ErrorInfo'
      readonly reason: string
      readonly domain: string
      readonly metadata: Readonly<Record<string, string>>
    }

export interface RichStatus {
  /** A gRPC status code. */
  readonly code: number
  readonly message: string
  readonly details: readonly StatusDetail[]
}

const typeUrlPrefix = 'type.googleapis.com/google.rpc.'

/** Converts a status to the value of a `google.rpc.Status` field in a response. */
export function statusObject(status: RichStatus): Status__Output {
  const details = status.details.map(encodeDetail)
  return { code: status.code, message: status.message.slice(0, messageCharsMax), details }
}

export function richStatus({ code = 0, message = '', details = [] }: Status): RichStatus {
  const packed = details as Status__Output['details']
  return { code, message, details: packed.map(decodeDetail) }
}

/** Encodes a status for the trailer {@link statusDetailsKey}, dropping details until it fits. */
export function encodeStatus(status: RichStatus): Buffer {
  const bytes = apiCodecByFullName('google.rpc.Status').encode(statusObject(status))
  const last = status.details.at(-1)
  if (bytes.length <= statusBytesMax || last === undefined) return bytes
  const details = status.details.slice(0, -1)
  // A client can act on the first violations, for example by creating their queues.
  if (last.type === 'BadRequest' && last.fieldViolations.length > 1) {
    const fieldViolations = last.fieldViolations.slice(0, violationCountMax).slice(0, -1)
    details.push({ ...last, fieldViolations })
  }
  return encodeStatus({ ...status, details })
}

/** Decodes a status. Bad bytes give undefined, since throwing would hide the original error. */
export function decodeStatus(bytes: Uint8Array): RichStatus | undefined {
  try {
    return richStatus(apiCodecByFullName('google.rpc.Status').decode(bytes))
  } catch {
    return undefined
  }
}

type PackedDetail = Status__Output['details'][number]

function encodeDetail(detail: StatusDetail): PackedDetail {
  if (detail.type === 'Unknown') {
    return { type_url: detail.typeUrl, value: Buffer.from(detail.value) }
  }
  const value = apiCodecByFullName(`google.rpc.${detail.type}`).encode(detailMessage(detail))
  return { type_url: typeUrlPrefix + detail.type, value }
}

function detailMessage(detail: StatusDetail): object {
  switch (detail.type) {
    case 'BadRequest':
      return { fieldViolations: detail.fieldViolations.slice(0, violationCountMax) }
    case 'RetryInfo':
      return { retryDelay: toDuration(detail.retryDelayMs) }
    default:
      return detail
  }
}

function toDuration(ms: number): { seconds: number; nanos: number } {
  const whole = Math.max(0, Math.ceil(ms))
  return { seconds: Math.floor(whole / 1_000), nanos: (whole % 1_000) * 1_000_000 }
}

function decodeDetail({ type_url: url, value }: PackedDetail): StatusDetail {
  const type = url.startsWith(typeUrlPrefix) ? url.slice(typeUrlPrefix.length) : ''
  const decode = (): object => apiCodecByFullName(`google.rpc.${type}`).decode(value)
  if (type === 'ErrorInfo') return { type, ...decode() } as StatusDetail
  if (type === 'BadRequest') {
    const { fieldViolations: all } = decode() as { fieldViolations: FieldViolation[] }
    const fieldViolations = all.map(({ field, description, reason }) =>
      reason ? { field, description, reason } : { field, description },
    )
    return { type, fieldViolations }
  }
  if (type !== 'RetryInfo') return { type: 'Unknown', typeUrl: url, value: Uint8Array.from(value) }
  const { seconds = 0, nanos = 0 } =
    (decode() as { retryDelay?: Duration__Output }).retryDelay ?? {}
  return { type, retryDelayMs: Number(seconds) * 1_000 + Math.ceil(nanos / 1_000_000) }
}
