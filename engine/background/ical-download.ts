// Downloads an iCalendar file by conditional GET, with limits on time, size and redirects.
//   ICAL-3. Every redirect target is checked like the first URL: by its address
//       (delivery/address-guard.ts), and against the namespace's allowed hosts.

import { Client } from 'undici'
import type { ResourceView } from '#engine/catalog/resource-view'
import { createReloadingGuard } from '#engine/delivery/address-guard'
import { describeConnectFailure } from '#engine/delivery/failures'
import { resolveName } from '#engine/delivery/names/resolver'
import { type Connector, createConnector, type Route } from '#engine/delivery/webhook/connector'
import { version } from '#engine/kernel/version'
import { apiLimits } from '#proto'
import { readIcalText } from '#proto/text'
import { explainDisallowedHost } from '#engine/api/access/allowed-hosts'
import { withoutQueryValues } from '#engine/kernel/redaction'

export const downloadLimits = {
  /** The timeout of the whole download, including redirects. */
  timeoutMs: 15_000,
  redirectsMax: 5,
} as const

/** HTTP cache validators. */
export interface CacheValidators {
  readonly etag: string
  readonly lastModified: string
}

export interface DownloadRequest {
  readonly namespace: string
  readonly url: string
  /**
   * The validators from the previous download. If they are absent, the request is unconditional.
   */
  readonly known?: CacheValidators | undefined
}

export type Download =
  | { readonly type: 'changed'; readonly text: string; readonly validators: CacheValidators }
  | { readonly type: 'unchanged' }
  | { readonly type: 'failed'; readonly error: string }

type Answer = Download | { readonly type: 'elsewhere'; readonly url: string }

const redirects: readonly number[] = [301, 302, 303, 307, 308]

export class IcalDownloads {
  private readonly connector: Connector
  private readonly view: ResourceView
  private readonly end = new AbortController()

  constructor(options: {
    readonly view: ResourceView
    /** Returns the private networks, in CIDR notation, from which files may be downloaded. */
    readonly allowNetworks: () => readonly string[]
    readonly route?: Route | undefined
  }) {
    const { allowNetworks, view } = options
    this.view = view
    this.connector = createConnector({
      guard: createReloadingGuard(allowNetworks),
      resolve: resolveName,
      route: options.route,
    })
  }

  /** Downloads a file. It never rejects, and returns errors as a `failed` result. */
  async read(file: DownloadRequest): Promise<Download> {
    const deadline = AbortSignal.timeout(downloadLimits.timeoutMs)
    const signal = AbortSignal.any([deadline, this.end.signal])
    let { url } = file
    for (let hops = 0; hops <= downloadLimits.redirectsMax; hops += 1) {
      const answer = await this.get({ ...file, url }, signal)
      if (answer.type !== 'elsewhere') return answer
      url = answer.url
    }
    return failed(`it is redirected more than ${downloadLimits.redirectsMax} times`)
  }

  stop(): void {
    this.end.abort()
    this.connector.stop()
  }

  private async get(file: DownloadRequest, signal: AbortSignal): Promise<Answer> {
    const url = URL.parse(file.url)
    if (url === null || !/^https?:$/.test(url.protocol)) {
      return failed(`${withoutQueryValues(file.url)} is not an http: or https: URL`)
    }
    const refusal = explainDisallowedHost(this.view, file.namespace, url.hostname)
    if (refusal !== undefined) return failed(refusal)
    const http = new Client(url.origin, { connect: this.connector.connect, allowH2: false })
    try {
      const path = url.pathname + url.search
      const answer = await http.request({
        method: 'GET',
        path,
        headers: buildRequestHeaders(file),
        signal,
      })
      return await readResponse(answer, url)
    } catch (error) {
      if (signal.aborted) return failed(`${url.host} did not send it in time`)
      // OpenSSL's messages contain newlines.
      const why = describeConnectFailure(error as Error, url.host).trim()
      return failed(why.replaceAll(/\s+/g, ' '))
    } finally {
      http.destroy(null, () => {})
    }
  }
}

function buildRequestHeaders({ known }: DownloadRequest): Record<string, string> {
  return {
    accept: 'text/calendar, */*;q=0.5',
    'accept-encoding': 'identity',
    'user-agent': `schedd/${version}`,
    ...(known?.etag ? { 'if-none-match': known.etag } : {}),
    ...(known?.lastModified ? { 'if-modified-since': known.lastModified } : {}),
  }
}

async function readResponse(
  { statusCode, headers, body }: Awaited<ReturnType<Client['request']>>,
  url: URL,
): Promise<Answer> {
  // An unread body fails when the connection is destroyed; that error is of no interest.
  body.on('error', () => {})
  if (statusCode === 304) return { type: 'unchanged' }
  if (redirects.includes(statusCode)) {
    const next = URL.parse(toHeaderString(headers['location']), url.href)
    return next === null
      ? failed(`${url.host} redirects to an invalid URL`)
      : { type: 'elsewhere', url: next.href }
  }
  if (statusCode !== 200) return failed(`${url.host} answered ${statusCode}`)
  const { calendarIcsBytesMax } = apiLimits
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of body as AsyncIterable<Buffer>) {
    length += chunk.length
    if (length > calendarIcsBytesMax) {
      return failed(`it has more than ${calendarIcsBytesMax} bytes`)
    }
    chunks.push(chunk)
  }
  const read = readIcalText(Buffer.concat(chunks))
  if (!read.ok) return failed(read.wrong)
  const validators = {
    etag: toHeaderString(headers['etag']),
    lastModified: toHeaderString(headers['last-modified']),
  }
  return { type: 'changed', text: read.value, validators }
}

const toHeaderString = (value: string | string[] | undefined): string =>
  typeof value === 'string' ? value : ''

const failed = (error: string): Download => ({ type: 'failed', error })
