// DNS rebinding protection for an admin port without authentication: checks the Host header.
//   ACCESS-6. A web page from a foreign host name cannot use an open port. Its owner could point
//       the name at this node, and a visitor's browser would then treat the node as same-origin.
// Only browsers are checked: other programs cannot be lured into calling a foreign name.

import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'

/** These have no public registry, so only the local network can assign names below them. */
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

export interface AskedHost {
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
    this.#names = new Set(options.names.map(plainName))
  }

  /** Why the request is refused; undefined if it is not. */
  async refusalOf({ headers, localAddress }: AskedHost): Promise<string | undefined> {
    if (!isOfBrowser(headers)) return undefined
    const name = plainName(hostOf(headers.host ?? ''))
    if (this.#isOwn(name) || (await this.#namesOf(localAddress)).includes(name)) return undefined
    return (
      `this node does not know itself as ${name}: if the name is yours, add it to admin.names in ` +
      'the configuration of the nodes, or use their address (docs/operate/access.md)'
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

  /** Reverse DNS is trusted: only the owner of a network can name its addresses. */
  async #namesOf(address: string): Promise<readonly string[]> {
    const nowMs = this.#options.monotonicMs()
    const known = this.#reverse.get(address)
    if (known !== undefined && nowMs - known.atMs < reverseCacheMs) return await known.names
    const names = this.#options.reverse(address).then(
      (found) => found.map(plainName),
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
function isOfBrowser(headers: IncomingHttpHeaders): boolean {
  if (headers.origin !== undefined || headers['sec-fetch-site'] !== undefined) return true
  return headers['accept-language'] !== undefined && headers['sec-fetch-mode'] === undefined
}

/** Without its port; an IPv6 address without its brackets. */
export function hostOf(host: string): string {
  return host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')
}

const plainName = (name: string): string => name.toLowerCase().replace(/\.$/, '')
