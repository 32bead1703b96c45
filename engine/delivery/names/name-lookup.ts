// Looks a name up in the hosts file, then in DNS, and then with the system's resolver. That one
// knows every source of names, but each call blocks a thread of the pool that also writes the log.
//   NAME-1. A name in the hosts file or in DNS never waits for another name, and one whose name
//       servers fail never reaches the system's resolver. Both hold unless `needsSystem` is true.
//   NAME-2. At most `systemLookupsMax` calls of the system's resolver run at a time.

import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import { isDeepStrictEqual } from 'node:util'
import { countNetworkEvent } from '../network-counters.ts'
import { type DnsOptions, type Found, searchDns } from './dns-search.ts'
import {
  type NameSettings,
  type NameSources,
  parseNameSettings,
  readNameSources,
} from './name-settings.ts'

export type Resolved = (
  error: NodeJS.ErrnoException | null,
  addresses: readonly LookupAddress[],
  ttlMs?: number,
) => void

export type Resolve = (hostname: string, resolved: Resolved) => void

export interface NameLookupOptions extends DnsOptions {
  readonly systemLookupsMax: number
  /** Tests describe another machine with these two. */
  readonly readSources?: () => NameSources
  readonly askSystem?: (name: string) => Promise<LookupAddress[]>
}

const settingsAgeMsMax = 1_000

export class NameLookup {
  readonly #options: NameLookupOptions
  #sources: NameSources | undefined
  #settings: NameSettings | undefined
  #readAtMs = -Infinity
  /** The calls of the system's resolver that run or wait. */
  #systemCount = 0
  readonly #waitingForSystem: (() => void)[] = []

  constructor(options: NameLookupOptions) {
    this.#options = options
  }

  readonly resolve: Resolve = (hostname, resolved) => {
    void this.#find(hostname.toLowerCase()).then(
      ({ addresses, ttlMs }) => {
        countNetworkEvent('nameFound')
        return resolved(null, addresses, ttlMs)
      },
      (error: NodeJS.ErrnoException) => {
        countNetworkEvent(error.code === 'ENOTFOUND' ? 'nameUnknown' : 'lookupFailed')
        return resolved(error, [])
      },
    )
  }

  async #find(name: string): Promise<Found> {
    const settings = this.#loadSettings()
    const listed = settings.hosts.get(name)
    if (listed !== undefined) return { addresses: sortAddresses(listed, settings) }
    if (settings.needsSystem(name)) return await this.#askSystem(name)
    const result = await searchDns(name, settings, this.#options)
    if (result === 'NONE') return await this.#askSystem(name)
    if (typeof result === 'string') {
      throw Object.assign(new Error(`no name server answered for ${name}`), { code: 'EAI_AGAIN' })
    }
    return { ...result, addresses: sortAddresses(result.addresses, settings) }
  }

  #loadSettings(): NameSettings {
    const { clock, readSources = readNameSources } = this.#options
    const nowMs = clock.monotonicMs()
    if (this.#settings && nowMs - this.#readAtMs < settingsAgeMsMax) return this.#settings
    const sources = readSources()
    this.#readAtMs = nowMs
    if (this.#settings && isDeepStrictEqual(sources, this.#sources)) return this.#settings
    this.#sources = sources
    this.#settings = parseNameSettings(sources)
    return this.#settings
  }

  async #askSystem(name: string): Promise<Found> {
    const { systemLookupsMax, askSystem } = this.#options
    this.#systemCount += 1
    if (this.#systemCount > systemLookupsMax) {
      await new Promise<void>((proceed) => this.#waitingForSystem.push(proceed))
    }
    countNetworkEvent('systemLookup')
    try {
      return { addresses: await (askSystem?.(name) ?? lookup(name, { all: true })) }
    } finally {
      this.#systemCount -= 1
      this.#waitingForSystem.shift()?.()
    }
  }
}

/**
 * Puts the family first that the system would choose (RFC 6724). It decides our source address,
 * which a receiver may check.
 */
function sortAddresses(
  addresses: readonly LookupAddress[],
  { prefersIpv6 }: NameSettings,
): LookupAddress[] {
  const rank = ({ address, family }: LookupAddress): number => {
    if (family === 4) return 1
    return prefersIpv6(address) ? 0 : 2
  }
  return addresses.toSorted((a, b) => rank(a) - rank(b))
}
