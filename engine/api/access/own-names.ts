// The names under which pages of an open admin port are asked for.
// Owns: whether a request of a browser was meant for this node.  Does not: ask who calls: where
// keys are wanted, a page that has none gets nowhere.
//   ACCESS-6. What everybody may do here, a page of somebody else's name may not. Its name can be
//       made to lead to this node (DNS rebinding), and the browser of whoever looks at it then
//       takes this node for the page's own.
// Programs are not judged: nobody has them call a name that is not theirs.

import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'

/** Below these nobody can have a name for the whole world: who makes one is in this network. */
const privateDomains = [
  ...['localhost', 'local', 'internal', 'home.arpa', 'test'],
  ...['lan', 'home', 'corp', 'intranet', 'private'],
]
/** Names of addresses are asked for again after so long. */
const reverseKeptMs = 600_000

export interface OwnNamesOptions {
  /** Of the configuration: addresses of nodes, and what `admin.names` adds; "*": any. */
  readonly names: readonly string[]
  /** Whether the certificate of this node has the name. */
  readonly isCertified: (name: string) => boolean
  /** What the network calls an address; rejects if it has no name. */
  readonly reverse: (address: string) => Promise<readonly string[]>
  readonly monotonicMs: () => number
}

export interface AskedHost {
  readonly headers: IncomingHttpHeaders
  /** Of this node, as the connection has it. */
  readonly localAddress: string
}

export class OwnNames {
  readonly #o: OwnNamesOptions
  readonly #names: ReadonlySet<string>
  readonly #reverse = new Map<string, { atMs: number; names: Promise<readonly string[]> }>()

  constructor(options: OwnNamesOptions) {
    this.#o = options
    this.#names = new Set(options.names.map(plainName))
  }

  /** Why it is not answered; undefined: it is. */
  async refusalOf({ headers, localAddress }: AskedHost): Promise<string | undefined> {
    if (!isOfBrowser(headers)) return undefined
    const name = plainName(hostOf(headers.host ?? ''))
    if (this.#isOwn(name) || (await this.#namesOf(localAddress)).includes(name)) return undefined
    return (
      `this node does not know itself as ${name}: if the name is yours, add it to admin.names in ` +
      'the configuration of the nodes, or use their address (docs/security.md)'
    )
  }

  #isOwn(name: string): boolean {
    // Without a dot it is a name of this network; an address can be nobody else's.
    if (name === '' || !name.includes('.') || isIP(name) !== 0) return true
    if (this.#names.has('*') || this.#names.has(name)) return true
    return privateDomains.some((domain) => name.endsWith(`.${domain}`)) || this.#o.isCertified(name)
  }

  /** Who chose a name for an address of this network had a right to: nobody outside can. */
  async #namesOf(address: string): Promise<readonly string[]> {
    const nowMs = this.#o.monotonicMs()
    const known = this.#reverse.get(address)
    if (known !== undefined && nowMs - known.atMs < reverseKeptMs) return await known.names
    const names = this.#o.reverse(address).then(
      (found) => found.map(plainName),
      () => [],
    )
    this.#reverse.set(address, { atMs: nowMs, names })
    return await names
  }
}

/**
 * A page can neither set nor leave out the first two; browsers send them for some requests only. A
 * language they always send, and so does fetch of Node, which says how it fetches but not whence.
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
