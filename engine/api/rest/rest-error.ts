// Converts an API error to a REST response: an HTTP status, and google.rpc.Status as JSON.

import { status } from '@grpc/grpc-js'
import type { RichStatus, StatusDetail } from '#proto'

export interface HttpAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

/** Maps gRPC status codes to HTTP statuses, as documented in google.rpc.Code. */
const httpStatus: Readonly<Record<number, number>> = {
  [status.CANCELLED]: 499,
  [status.INVALID_ARGUMENT]: 400,
  [status.DEADLINE_EXCEEDED]: 504,
  [status.NOT_FOUND]: 404,
  [status.ALREADY_EXISTS]: 409,
  [status.PERMISSION_DENIED]: 403,
  [status.UNAUTHENTICATED]: 401,
  [status.RESOURCE_EXHAUSTED]: 429,
  [status.FAILED_PRECONDITION]: 400,
  [status.ABORTED]: 409,
  [status.OUT_OF_RANGE]: 400,
  [status.UNIMPLEMENTED]: 501,
  [status.UNAVAILABLE]: 503,
}

export const httpStatusOf = (grpcCode: number): number => httpStatus[grpcCode] ?? 500

export function errorAnswer({ code, message, details }: RichStatus, http?: number): HttpAnswer {
  const retry = details.find((detail) => detail.type === 'RetryInfo')
  const headers =
    retry === undefined ? {} : { 'retry-after': String(Math.ceil(retry.retryDelayMs / 1_000)) }
  const httpCode = http ?? httpStatusOf(code)
  const error = {
    code: httpCode,
    message,
    status: status[code],
    details: details.flatMap(detailToJson),
  }
  return { status: httpCode, headers, body: JSON.stringify({ error }) }
}

function detailToJson(detail: StatusDetail): object[] {
  if (detail.type === 'Unknown') return []
  const { type, ...fields } = detail
  const url = { '@type': `type.googleapis.com/google.rpc.${type}` }
  if (detail.type !== 'RetryInfo') return [{ ...url, ...fields }]
  return [{ ...url, retryDelay: `${detail.retryDelayMs / 1_000}s` }]
}
