// Resolves the names of receivers, brokers, token servers and alert channels. This file caches the
// answers, and name-lookup.ts finds them.
//   NAME-3. A name has at most one lookup in flight.
//   NAME-4. An expired answer is served only if its refresh is slow or has failed (RFC 8767), and
//       never after a name server has said that the name no longer exists.

import dns, { type LookupAddress } from 'node:dns'
import { isIP, type LookupFunction } from 'node:net'
import { type Clock, systemClock } from '#base/clock'
import { setBounded } from '#engine/kernel/caches'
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
  answersMax: 32_768,
} as const

interface Answer {
  readonly untilMs: number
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
  const { ttlMsMin, ttlMsMax, ttlMsDefault, refreshWaitMs, staleMsMax, answersMax } = resolverLimits
  const lookups = new Map<string, PendingLookup>()
  const answers = new Map<string, Answer>()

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
    options.resolve(hostname, (error, addresses, ttlMs = ttlMsDefault) => {
      timer?.cancel()
      lookups.delete(hostname)
      if (error === null) {
        const untilMs = clock.monotonicMs() + Math.min(Math.max(ttlMs, ttlMsMin), ttlMsMax)
        setBounded(answers, hostname, { untilMs, addresses, mayBeStale: ttlMs > 0 }, answersMax)
      } else if (error.code === 'ENOTFOUND') answers.delete(hostname)
      else if (expired !== undefined) return answer(null, expired.addresses)
      answer(error, addresses)
    })
  }

  return (hostname, resolved) => {
    const known = answers.get(hostname)
    const lookup = lookups.get(hostname)
    const overdueMs = clock.monotonicMs() - (known?.untilMs ?? -Infinity)
    const addresses = overdueMs < 0 ? known?.addresses : lookup?.stale
    // The callback is always asynchronous, because the caller may not be ready for it yet.
    if (addresses !== undefined) process.nextTick(resolved, null, addresses)
    else if (lookup !== undefined) lookup.callers.push(resolved)
    else
      startLookup(
        hostname,
        resolved,
        known?.mayBeStale && overdueMs < staleMsMax ? known : undefined,
      )
  }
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
