// Parses, validates and caches webhook URLs. connector.ts checks their addresses.

import { type CacheSize, computeCacheCapacity } from '#engine/kernel/caches'

export interface ClientCertificate {
  /** An id that is unique within the executor. */
  readonly id: number
  readonly cert: string
  readonly key: string
  /** CA certificates that replace the system's, or ''. */
  readonly ca: string
}

export interface Destination {
  /** Scheme, host and port. */
  readonly origin: string
  /** The host name in lower case. */
  readonly host: string
  /** `host:port`, for error messages. */
  readonly place: string
  readonly path: string
  /** The client certificate for mutual TLS; it selects a separate connection pool. */
  readonly certificate?: ClientCertificate
  /** Why the URL is invalid, or ''. */
  readonly refusal: string
}

const cacheSize: CacheSize = { usualCount: 4_096, entryBytes: 1_000, miss: 'cheap' }

/**
 * Returns a URL parser with a cache. Most webhooks share a few URLs, so caching is cheaper than
 * parsing each time.
 */
export function createDestinationParser(): (url: string) => Destination {
  const known = new Map<string, Destination>()
  return (url) => {
    const seen = known.get(url)
    if (seen !== undefined) return seen
    if (known.size >= computeCacheCapacity(cacheSize)) known.clear()
    const destination = parseDestination(url)
    known.set(url, destination)
    return destination
  }
}

export function parseDestination(text: string): Destination {
  const refuse = (refusal: string): Destination => ({
    origin: '',
    host: '',
    place: '',
    path: '',
    refusal,
  })
  const url = URL.parse(text)
  if (url === null) return refuse('the URL can not be parsed')
  if (url.protocol !== 'http:' && url.protocol !== 'https:') {
    return refuse(`the URL begins with ${url.protocol}; webhooks are sent by http: or https:`)
  }
  if (url.username !== '' || url.password !== '') {
    return refuse('the URL has a user name or password in it; send a header instead')
  }
  const port = url.port === '' ? (url.protocol === 'https:' ? '443' : '80') : url.port
  const place = `${url.hostname}:${port}`
  const path = url.pathname + url.search
  return { origin: url.origin, host: url.hostname, place, path, refusal: '' }
}
