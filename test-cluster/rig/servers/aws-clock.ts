// Gives a stand-in for an AWS service a clock that differs from this machine's.

import type { IncomingMessage, ServerResponse } from 'node:http'

const toleranceMs = 900_000

/** Dates the response by the service's clock, and returns whether the signature's time fits it. */
export function checkSigningTime(
  request: IncomingMessage,
  response: ServerResponse,
  aheadMs: number,
): boolean {
  const nowMs = Date.now() + aheadMs
  response.setHeader('date', new Date(nowMs).toUTCString())
  const compact = request.headers['x-amz-date']
  if (typeof compact !== 'string') return true
  const signedMs = Date.parse(compact.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'))
  return Math.abs(signedMs - nowMs) < toleranceMs
}
