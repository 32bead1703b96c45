// Sends a notification as one HTTP POST. Redirects are not followed, because the URL or the body
// contains a secret.

import { Client } from 'undici'
import { createProxyAgent } from '#engine/kernel/proxy-agent'
import { version } from '#engine/kernel/version'
import { describeConnectFailure } from '../failures.ts'
import { resolveName, toSocketLookup } from '../names/resolver.ts'
import type { Connector } from '../webhook/connector.ts'
import { delivered, failed, type SendResult } from './notification.ts'

/** The maximum number of bytes that are read of an error response. */
const refusalBytesMax = 2_048
/** The retry delay after a 429 without Retry-After. PagerDuty asks clients to wait for minutes. */
const throttledMs = 120_000
/** The 4xx statuses that indicate a temporary failure. */
const transientStatuses: readonly number[] = [408, 409, 423, 425, 429]
/** undici applies `proxyTls` to the proxy's socket even without TLS. */
const proxySocket = { lookup: toSocketLookup(resolveName) }

export interface JsonPost {
  readonly url: URL
  readonly body: Uint8Array
  readonly headers?: Readonly<Record<string, string>>
  /**
   * Extracts the part of an error response's body that is safe to show. If it is absent, none of
   * the body is shown.
   */
  readonly explain?: (body: string) => string
}

/**
 * Sends the request and never rejects. `way` is either a connector for a direct connection or the
 * URL of a proxy.
 */
export async function postJson(
  way: Connector | string,
  post: JsonPost,
  signal: AbortSignal,
): Promise<SendResult> {
  const { url, body, explain } = post
  const isProxied = typeof way === 'string'
  const http = isProxied
    ? createProxyAgent({ uri: way, proxyTls: proxySocket, allowH2: false })
    : new Client(url.origin, { connect: way.connect, allowH2: false })
  const place = isProxied ? `${url.host} through notifications.proxy` : url.host
  // Destroy the client on abort, because the request's own signal takes effect only once there is a
  // connection.
  const destroy = (): void => http.destroy(null, () => {})
  signal.addEventListener('abort', destroy)
  try {
    const own = { 'content-type': 'application/json', 'user-agent': `schedd/${version}` }
    const headers = { ...post.headers, ...own }
    const path = url.pathname + url.search
    const answer = await http.request({
      method: 'POST',
      origin: url.origin,
      path,
      headers,
      body,
      signal,
    })
    // An unread body fails when the connection is destroyed; that error is of no interest.
    answer.body.on('error', () => {})
    const { statusCode } = answer
    if (statusCode >= 200 && statusCode < 300) return delivered
    const why = explain?.(await readErrorBody(answer.body))
    const askedMs = Number(answer.headers['retry-after']) * 1_000
    return {
      ...failed(`${url.host} answered ${statusCode}${why ? `: ${why}` : ''}`),
      retryAfterMs: askedMs >= 0 ? askedMs : statusCode === 429 ? throttledMs : 0,
      isLasting: statusCode < 500 && !transientStatuses.includes(statusCode),
    }
  } catch (error) {
    if (signal.aborted) return failed(`${place} did not answer in time`)
    return failed(describeConnectFailure(error as Error, place))
  } finally {
    signal.removeEventListener('abort', destroy)
    destroy()
  }
}

/**
 * Reads the body, or returns '' if it is too long. Truncating it could leave half a secret, which
 * redaction would not recognise.
 */
async function readErrorBody(body: AsyncIterable<Buffer>): Promise<string> {
  let bytes = Buffer.alloc(0)
  for await (const chunk of body) {
    bytes = Buffer.concat([bytes, chunk])
    if (bytes.length > refusalBytesMax) return ''
  }
  return bytes.toString()
}
