// Looks a name up in the hosts file, then in DNS, and then with the system's resolver. That one
// knows every source of names, but each call blocks a thread of the pool that also writes the log.
//   NAME-1. A name in the hosts file, or with a whole answer in DNS, never waits for a thread, and
//       dead names hold up its search only briefly. Both hold unless `needsSystem` is true.
//   NAME-2. At most `systemLookupsMax` calls of the system's resolver run at a time, besides the
//       fallbacks (NAME-6).

import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import { isDeepStrictEqual } from 'node:util'
import { waitAtMost } from '#base/clock'
import { computeCacheCapacity, setBounded } from '#engine/kernel/caches'
import { countNetworkEvent } from '../network-counters.ts'
import {
  type DnsOptions,
  doubtfulTtlMs,
  type Found,
  queryTimeoutMs,
  type SearchProgress,
  type SearchResult,
  searchDns,
} from './dns-search.ts'
import { LookupQueue, type Rank } from './lookup-queue.ts'
import {
  type NameSettings,
  type NameSources,
  parseNameSettings,
  readNameSources,
} from './name-settings.ts'
import { type AskSystem, type Fallback, rankCacheSize, SystemFallback } from './system-fallback.ts'

export type Resolved = (
  error: NodeJS.ErrnoException | null,
  addresses: readonly LookupAddress[],
  ttlMs?: number,
) => void

/** Gets an answer that has come after its lookup was reported as failed. */
type LateAnswer = (addresses: readonly LookupAddress[]) => void

export interface Resolve {
  (hostname: string, resolved: Resolved, onLate?: LateAnswer): void
  /** Tells a resolver with a cache that none of the name's addresses took a connection. */
  readonly expire?: ((hostname: string) => void) | undefined
  /**
   * Returns a promise if a caller would have to wait for other names' lookups. It is fulfilled when
   * this name's turn has come. A resolver with a cache begins the lookup to find that out.
   */
  readonly awaitTurn?: (hostname: string) => Promise<void> | undefined
}

export interface NameLookupOptions extends DnsOptions {
  readonly systemLookupsMax: number
  /** Tests describe another machine with these two. */
  readonly readSources?: () => NameSources
  readonly askSystem?: AskSystem
}

const settingsAgeMsMax = 1_000

export const lookupLimits = {
  /**
   * A search sends two queries, and dnsmasq refuses more than 150 at a time by default. With
   * answers after 30 ms, 64 searches resolve two thousand names a second.
   */
  searchesMax: { PROMISING: 70, UNKNOWN: 64, FAILING: 48 },
  /**
   * Each rank gets this many places, even while better ones run or wait. Thousands of busy hosts
   * with short-lived records can need refreshes without end, and no other name would get a turn.
   */
  searchesMin: 8,
  /**
   * An unanswered search gives up its place after this long. A longer time lets new dead names
   * delay other new names, and a name server that is slower than this gets too many queries.
   */
  placeMsMax: 500,
  /** The system is asked beside a search that takes this long. One lost packet costs less. */
  fallbackAfterMs: 1_500,
  /** The IPv4 half of an answer is probably enough, so it waits only this long for the system. */
  secondOpinionMs: 500,
} as const

export function createNoAnswerError(name: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`no name server answered for ${name}`), { code: 'EAI_AGAIN' })
}

export class NameLookup {
  readonly #options: NameLookupOptions
  #sources: NameSources | undefined
  #settings: NameSettings | undefined
  #readAtMs = -Infinity
  readonly #searches = new LookupQueue(lookupLimits.searchesMax, lookupLimits.searchesMin)
  readonly #systemCalls: LookupQueue
  readonly #fallback: SystemFallback
  /** Whether the name servers responded to each name's last search. */
  readonly #ranks = new Map<string, Rank>()
  /** The searches that wait for a place, by name. */
  readonly #turns = new Map<string, Promise<void>>()

  constructor(options: NameLookupOptions) {
    const max = options.systemLookupsMax
    this.#options = options
    this.#systemCalls = new LookupQueue({ PROMISING: max, UNKNOWN: max, FAILING: max })
    this.#fallback = new SystemFallback((name) => this.#callSystem(name), Math.max(2, max - 1))
  }

  readonly resolve: Resolve = Object.assign(this.#resolve.bind(this), {
    awaitTurn: (hostname: string) => this.#turns.get(hostname.toLowerCase()),
  })

  #resolve(hostname: string, resolved: Resolved, onLate?: LateAnswer): void {
    void this.#find(hostname.toLowerCase(), onLate).then(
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

  async #find(name: string, onLate: LateAnswer | undefined): Promise<Found> {
    const settings = this.#loadSettings()
    const listed = settings.hosts.get(name)
    if (listed !== undefined) return { addresses: sortAddresses(listed, settings) }
    if (settings.needsSystem(name)) return await this.#askSystem(name)
    const { clock } = this.#options
    const rank = this.#ranks.get(name) ?? 'UNKNOWN'
    const parentDomain = name.slice(name.indexOf('.') + 1)
    const place = this.#searches.enter(rank, parentDomain)
    if (!place.hasStarted) {
      this.#turns.set(name, place.started)
      await place.started
      this.#turns.delete(name)
    }
    const untilMs = clock.monotonicMs() + queryTimeoutMs
    const progress = { isIpv4Overdue: false }
    const search = this.#search(name, settings, progress)
    void waitAtMost(clock, lookupLimits.placeMsMax, search).then(place.leave, place.leave)
    const prompt = await waitAtMost(clock, lookupLimits.fallbackAfterMs, search)
    if (prompt?.isCertain) return prompt.found ?? (await this.#askSystem(name))
    // If the name servers respond at all, the system will probably not hang either.
    const isPromising = prompt === undefined ? progress.isIpv4Overdue : prompt.miss !== 'TIMEOUT'
    const fallback = this.#fallback.ask(name, isPromising ? 'PROMISING' : 'UNKNOWN')
    const found = await this.#choose(search, fallback, untilMs).finally(fallback.abandon)
    if (found !== undefined) return found
    if (isUnknown(await search)) return await this.#askSystem(name)
    void fallback.result.then((late) => Array.isArray(late) && onLate?.(late))
    throw createNoAnswerError(name)
  }

  async #search(name: string, settings: NameSettings, progress: SearchProgress) {
    const result = await searchDns(name, settings, { ...this.#options, progress })
    const { found, miss } = result
    const rank = found !== undefined || miss === 'NONE' ? 'PROMISING' : 'FAILING'
    setBounded(this.#ranks, name, rank, computeCacheCapacity(rankCacheSize))
    if (found === undefined) return result
    return { ...result, found: { ...found, addresses: sortAddresses(found.addresses, settings) } }
  }

  /** Returns the system's addresses if they come in time, and otherwise ours, if there are any. */
  async #choose(
    search: Promise<SearchResult>,
    fallback: Fallback,
    untilMs: number,
  ): Promise<Found | undefined> {
    const { clock } = this.#options
    const first = await Promise.race([fallback.result, search])
    if (Array.isArray(first)) return toFound(first)
    const own = await search
    const { found, miss, mayBeOtherHost } = own
    if (own.isCertain || isUnknown(own)) return found
    // Neither a usable answer nor a name that is known to be dead waits for a free thread. Without
    // its IPv4 half, an answer is of no use on most machines.
    const isUsable = found !== undefined && (miss === 'NONE' || hasIpv4(found.addresses))
    const isHopeful = fallback.rank !== 'FAILING'
    const isWorthWaiting = isUsable
      ? fallback.hasStarted() && isHopeful
      : fallback.hasStarted() || isHopeful
    const waitMs =
      isUsable && !mayBeOtherHost ? lookupLimits.secondOpinionMs : untilMs - clock.monotonicMs()
    if (!isWorthWaiting || waitMs <= 0) return found
    const system = await waitAtMost(clock, waitMs, fallback.result)
    if (Array.isArray(system)) return toFound(system)
    return system !== undefined && mayBeOtherHost ? undefined : found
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
    const place = this.#systemCalls.enter('UNKNOWN')
    await place.started
    return { addresses: await this.#callSystem(name).finally(place.leave) }
  }

  async #callSystem(name: string): Promise<LookupAddress[]> {
    countNetworkEvent('systemLookup')
    return await (this.#options.askSystem?.(name) ?? lookup(name, { all: true }))
  }
}

function isUnknown({ found, miss }: SearchResult): boolean {
  return found === undefined && miss === 'NONE'
}

function hasIpv4(addresses: readonly LookupAddress[]): boolean {
  return addresses.some(({ family }) => family === 4)
}

/** The system does not say if it has got only half an answer too. */
function toFound(addresses: readonly LookupAddress[]): Found {
  return hasIpv4(addresses) ? { addresses } : { addresses, ttlMs: doubtfulTtlMs }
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
