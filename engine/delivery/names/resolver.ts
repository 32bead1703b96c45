// Resolves the names of receivers, brokers, token servers and alert channels. This file caches the
// answers, and name-lookup.ts finds them.
//   NAME-3. A name has at most one lookup in flight.
//   NAME-4. An expired answer is served only if its refresh is slow or has failed (RFC 8767), and
//       never after a name server has said that the name no longer exists.
//   NAME-5. An answer expires once none of its addresses takes a connection. Docker, for example,
//       gives every answer ten minutes, although a recreated container has a new address at once.

import dns, { type LookupAddress } from 'node:dns'
import { isIP, type LookupFunction } from 'node:net'
import { type Clock, systemClock } from '#base/clock'
import { type CacheSize, computeCacheCapacity, setBounded } from '#engine/kernel/caches'
import { NameLookup, type Resolve, type Resolved } from './name-lookup.ts'

export type { Resolve, Resolved }

export const resolverLimits = {
  ttlMsMin: 1_000,
  /** A longer lifetime would save few queries, and would hide an edit of the hosts file. */
  ttlMsMax: 60_000,
  /** The hosts file and the system's resolver give no lifetimes. */
  ttlMsDefault: 5_000,
  /**
   * Callers wait this long for a refresh. If they got the expired answer at once, the first request
   * after a quiet time would always go to the old address of a host that has moved.
   */
  refreshWaitMs: 500,
  staleMsMax: 600_000,
} as const

const answerCacheSize: CacheSize = { usualCount: 32_768, entryBytes: 600, miss: 'costly' }

interface Answer {
  readonly foundAtMs: number
  untilMs: number
  /** A lifetime of zero forbids serving the answer after it has expired. */
  readonly mayBeStale: boolean
  readonly addresses: readonly LookupAddress[]
}

interface PendingLookup {
  readonly callers: Resolved[]
  /** The expired addresses, once the lookup has taken too long. */
  stale?: readonly LookupAddress[]
}

export function createResolver(options: {
  readonly clock: Clock
  readonly resolve: Resolve
}): Resolve {
  const { clock } = options
  const { ttlMsMin, ttlMsMax, ttlMsDefault, refreshWaitMs, staleMsMax } = resolverLimits
  const lookups = new Map<string, PendingLookup>()
  const answers = new Map<string, Answer>()

  function store(hostname: string, addresses: Answer['addresses'], ttlMs: number = ttlMsDefault) {
    const foundAtMs = clock.monotonicMs()
    const untilMs = foundAtMs + Math.min(Math.max(ttlMs, ttlMsMin), ttlMsMax)
    const answer = { foundAtMs, untilMs, addresses, mayBeStale: ttlMs > 0 }
    setBounded(answers, hostname, answer, computeCacheCapacity(answerCacheSize))
  }

  /** The shortest lifetime still applies, or each attempt at a dead host would cost a query. */
  function expire(hostname: string): void {
    const known = answers.get(hostname)
    if (known !== undefined) known.untilMs = known.foundAtMs + ttlMsMin
  }

  function startLookup(hostname: string, caller: Resolved, expired: Answer | undefined): void {
    const lookup: PendingLookup = { callers: [caller] }
    lookups.set(hostname, lookup)
    const answer: Resolved = (error, addresses) => {
      for (const resolved of lookup.callers.splice(0)) resolved(error, addresses)
    }
    const timer =
      expired &&
      clock.after(refreshWaitMs, () => {
        lookup.stale = expired.addresses
        answer(null, expired.addresses)
      })
    const finish: Resolved = (error, addresses, ttlMs) => {
      timer?.cancel()
      lookups.delete(hostname)
      if (error === null) store(hostname, addresses, ttlMs)
      else if (error.code === 'ENOTFOUND') answers.delete(hostname)
      else if (expired !== undefined) return answer(null, expired.addresses)
      answer(error, addresses)
    }
    options.resolve(hostname, finish, (late) => store(hostname, late))
  }

  const resolve: Resolve = (hostname, resolved) => {
    const known = answers.get(hostname)
    const lookup = lookups.get(hostname)
    const overdueMs = clock.monotonicMs() - (known?.untilMs ?? -Infinity)
    const addresses = overdueMs < 0 ? known?.addresses : lookup?.stale
    // The callback is always asynchronous, because the caller may not be ready for it yet.
    if (addresses !== undefined) process.nextTick(resolved, null, addresses)
    else if (lookup !== undefined) lookup.callers.push(resolved)
    else startLookup(hostname, resolved, findUsable(hostname))
  }

  /** Returns the name's answer if it is fresh, or may serve while its refresh is slow (NAME-4). */
  function findUsable(hostname: string): Answer | undefined {
    const known = answers.get(hostname)
    const overdueMs = clock.monotonicMs() - (known?.untilMs ?? -Infinity)
    return overdueMs < (known?.mayBeStale ? staleMsMax : 0) ? known : undefined
  }

  function awaitTurn(hostname: string): Promise<void> | undefined {
    if (options.resolve.awaitTurn === undefined || findUsable(hostname)) return undefined
    if (!lookups.has(hostname)) startLookup(hostname, () => {}, undefined)
    return options.resolve.awaitTurn(hostname)
  }

  return Object.assign(resolve, { expire, awaitTurn })
}

/** Returns a resolver for this machine. Records expire in real time, even in tests. */
export function createMachineResolver(systemLookupsMax: number): Resolve {
  const { resolve } = new NameLookup({ clock: systemClock, systemLookupsMax })
  return createResolver({ clock: systemClock, resolve })
}

/**
 * All callers on a thread share this resolver, except for webhooks. Where only the system resolves
 * names, a single lookup at a time would let one dead name hold up every alert.
 */
export const resolveName: Resolve = createMachineResolver(3)

/** Adapts a resolver to the `lookup` option of a socket. */
export function toSocketLookup(resolve: Resolve): LookupFunction {
  return (hostname, { all }, callback) => {
    resolve(hostname, (error, addresses) => {
      if (all === true) callback(error, [...addresses])
      else callback(error, addresses[0]?.address ?? '', addresses[0]?.family)
    })
  }
}

/**
 * Makes this thread's sockets use a resolver by default. The libraries for Kafka and AWS roles open
 * some sockets whose options we cannot set. Lookups of another form still go to the system.
 */
export function setDefaultResolver(resolve: Resolve): void {
  const system = dns.lookup as LookupFunction
  const own = toSocketLookup(resolve)
  const lookup: LookupFunction = (hostname, options, callback) => {
    const isOfSocket = options?.all === true && !options.family && isIP(hostname) === 0
    return (isOfSocket ? own : system)(hostname, options, callback)
  }
  Object.assign(dns, { lookup })
}
