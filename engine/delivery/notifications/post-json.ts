// One POST of a notification. Redirects are not followed: the URL or the body holds a secret.

import { Client } from 'undici'
import { version } from '#engine/kernel/version'
import { unreachable } from '../failures.ts'
import type { Connector } from '../webhook/connector.ts'
import { delivered, failed, type SendResult } from './notification.ts'

/** Bytes of a refusal that are read. */
const refusalBytesMax = 2_048

export interface JsonPost {
  readonly url: URL
  readonly body: Uint8Array
  readonly headers?: Readonly<Record<string, string>>
  /** Picks what is safe to show from the body of a refusal. Absent: nothing is. */
  readonly explain?: (body: string) => string
}

/** Never rejects. */
export async function postJson(
  connector: Connector,
  post: JsonPost,
  signal: AbortSignal,
): Promise<SendResult> {
  const { url, body, explain } = post
  const http = new Client(url.origin, { connect: connector.connect, allowH2: false })
  // The request's own signal takes effect only once there is a connection.
  const destroy = (): void => http.destroy(null, () => {})
  signal.addEventListener('abort', destroy)
  try {
    const own = { 'content-type': 'application/json', 'user-agent': `schedd/${version}` }
    const headers = { ...post.headers, ...own }
    const path = url.pathname + url.search
    const answer = await http.request({ method: 'POST', path, headers, body, signal })
    // An unread body fails when the connection is destroyed; that error is of no interest.
    answer.body.on('error', () => {})
    const { statusCode } = answer
    if (statusCode >= 200 && statusCode < 300) return delivered
    const why = explain?.(await textOf(answer.body))
    const retryAfterMs = Number(answer.headers['retry-after']) * 1_000 || 0
    return { ...failed(`${url.host} answered ${statusCode}${why ? `: ${why}` : ''}`), retryAfterMs }
  } catch (error) {
    if (signal.aborted) return failed(`${url.host} did not answer in time`)
    return failed(unreachable(error as Error, url.host))
  } finally {
    signal.removeEventListener('abort', destroy)
    destroy()
  }
}

/** Empty if it is too long: a cut could leave half a secret, which no redaction would find. */
async function textOf(body: AsyncIterable<Buffer>): Promise<string> {
  let bytes = Buffer.alloc(0)
  for await (const chunk of body) {
    bytes = Buffer.concat([bytes, chunk])
    if (bytes.length > refusalBytesMax) return ''
  }
  return bytes.toString()
}
