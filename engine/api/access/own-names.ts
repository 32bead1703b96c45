// Protects an admin port without authentication against DNS rebinding, by checking that the Host
// header is one of this node's names.
//   ACCESS-6. A web page from a foreign host name cannot use an unauthenticated port. The page's
//       owner could point the name at this node, and a visitor's browser would then treat the node
//       as same-origin. Only requests from browsers are checked, because other programs cannot be
//       lured into calling a foreign name.

import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'

/** These domains have no public registry, so only the local network can assign names under them. */
const privateDomains = [
  ...['localhost', 'local', 'internal', 'home.arpa', 'test'],
  ...['lan', 'home', 'corp', 'intranet', 'private'],
]
/** How long a reverse DNS lookup is cached. */
const reverseCacheMs = 600_000

export interface OwnNamesOptions {
  /** The configured node addresses and `admin.names`; "*" allows any name. */
  readonly names: readonly string[]
  /** Whether the certificate of this node has the name. */
  readonly isInCertificate: (name: string) => boolean
  /** Reverse DNS lookup; rejects if the address has no name. */
  readonly reverse: (address: string) => Promise<readonly string[]>
  readonly monotonicMs: () => number
}

export interface HostCheckRequest {
  readonly headers: IncomingHttpHeaders
  /** This node's end of the connection. */
  readonly localAddress: string
}

export class OwnNames {
  readonly #options: OwnNamesOptions
  readonly #names: ReadonlySet<string>
  readonly #reverse = new Map<string, { atMs: number; names: Promise<readonly string[]> }>()

  constructor(options: OwnNamesOptions) {
    this.#options = options
    this.#names = new Set(options.names.map(normalizeHostName))
  }

  /** Returns the reason to refuse the request, or undefined if the request is allowed. */
  async findRefusalReason({
    headers,
    localAddress,
  }: HostCheckRequest): Promise<string | undefined> {
    if (!isFromBrowser(headers)) return undefined
    const name = normalizeHostName(stripPort(headers.host ?? ''))
    if (this.#isOwn(name) || (await this.#lookUpNames(localAddress)).includes(name))
      return undefined
    return (
      `this node does not know itself as ${name}: if the name is yours, add it to admin.names in ` +
      'the configuration of the nodes, or use their address (docs/operate/security.md)'
    )
  }

  #isOwn(name: string): boolean {
    // A name without a dot is local, and an IP address cannot be rebound.
    if (name === '' || !name.includes('.') || isIP(name) !== 0) return true
    if (this.#names.has('*') || this.#names.has(name)) return true
    return (
      privateDomains.some((domain) => name.endsWith(`.${domain}`)) ||
      this.#options.isInCertificate(name)
    )
  }

  /**
   * Looks up the names of an address, with a cache. Reverse DNS can be trusted, because only the
   * owner of a network can name its addresses.
   */
  async #lookUpNames(address: string): Promise<readonly string[]> {
    const nowMs = this.#options.monotonicMs()
    const known = this.#reverse.get(address)
    if (known !== undefined && nowMs - known.atMs < reverseCacheMs) return await known.names
    const names = this.#options.reverse(address).then(
      (found) => found.map(normalizeHostName),
      () => [],
    )
    this.#reverse.set(address, { atMs: nowMs, names })
    return await names
  }
}

/**
 * A page can neither set nor omit Origin and Sec-Fetch-Site, but browsers send them only with some
 * requests. They always send Accept-Language; so does Node's fetch, which is recognised by sending
 * Sec-Fetch-Mode without Sec-Fetch-Site.
 */
function isFromBrowser(headers: IncomingHttpHeaders): boolean {
  if (headers.origin !== undefined || headers['sec-fetch-site'] !== undefined) return true
  return headers['accept-language'] !== undefined && headers['sec-fetch-mode'] === undefined
}

/** Removes the port from a host, and the brackets from an IPv6 address. */
export function stripPort(host: string): string {
  return host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')
}

const normalizeHostName = (name: string): string => name.toLowerCase().replace(/\.$/, '')
