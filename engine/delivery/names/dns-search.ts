// Asks DNS for a name's addresses, in the search domains too. The queries run on the event loop, so
// a name server that never answers costs a socket and no thread.

import type { LookupAddress, RecordWithTtl } from 'node:dns'
import { Resolver } from 'node:dns/promises'
import type { Clock } from '#base/clock'
import type { NameSettings } from './name-settings.ts'

export interface Found {
  readonly addresses: readonly LookupAddress[]
  /** The lifetime of the records. Only DNS tells it. */
  readonly ttlMs?: number
}

/**
 * TIMEOUT and SERVFAIL are failures of name servers, which the system's resolver would meet too.
 * NONE means that DNS has no address, or could not be asked.
 */
type Miss = 'TIMEOUT' | 'SERVFAIL' | 'NONE'

export interface DnsOptions {
  readonly clock: Clock
  /** Name servers that replace the machine's. */
  readonly servers?: readonly string[]
}

/** A query ends before its connection times out, so that the failure is blamed on DNS. */
export const queryTimeoutMs = 8_000
const repeatAfterMs = 1_000
/** Some name servers ignore AAAA queries. This wait leaves time to repeat a lost one. */
export const ipv6WaitMs = 2_500
/** These answers describe the server and not the name, so another server may do better. */
const serverFailures = new Set<unknown>(['ESERVFAIL', 'EREFUSED', 'ENOTIMP'])

type Query = (client: Resolver) => Promise<RecordWithTtl[]>

/** Tries the same names as glibc, in the same order. */
export async function searchDns(
  name: string,
  settings: NameSettings,
  options: DnsOptions,
): Promise<Found | Miss> {
  const searched = name.endsWith('.') ? [] : settings.searchDomains.map((one) => `${name}.${one}`)
  const isQualified = name.split('.').length > settings.ndots
  let miss: Miss = 'NONE'
  let isSearchSilent = false
  for (const candidate of isQualified ? [name, ...searched] : [...searched, name]) {
    if (isSearchSilent && candidate !== name) continue
    const result = await queryAddresses(candidate, settings, options)
    if (typeof result !== 'string') return result
    // If the name itself was asked first, a broken search domain does not overrule that answer.
    const isIgnored = result === 'SERVFAIL' && isQualified && candidate !== name
    if (result !== 'NONE' && !isIgnored) miss = result
    if (result === 'TIMEOUT' && candidate !== name) isSearchSilent = true
  }
  return miss
}

async function queryAddresses(
  name: string,
  { asksForIpv6, serverCount, serverTimeoutMs }: NameSettings,
  { clock, servers }: DnsOptions,
): Promise<Found | Miss> {
  // Each name gets its own clients. A shared one would fit its timeouts to the fast names, blame
  // the server for the dead ones, and keep one source port, which makes answers easier to forge.
  const clients: Resolver[] = []
  const addClient = (timeout: number, order = servers): Resolver => {
    const client = new Resolver({ timeout, tries: 5 })
    if (order !== undefined) client.setServers(order)
    clients.push(client)
    return client
  }
  let isCancelled = false
  const cancel = (): void => {
    isCancelled = true
    for (const client of clients) client.cancel()
  }
  // A stalled thread runs its timers first, so the answers that have arrived are read before this.
  const giveUp = (): void => clock.soon(cancel)
  // resolv.conf can shorten the wait. Our clients need some more time to reach each further server.
  const allowedMs = serverCount * serverTimeoutMs + (serverCount - 1) * 2 * repeatAfterMs
  const timers = [clock.after(Math.min(allowedMs, queryTimeoutMs), giveUp)]
  // A client ignores a late answer once it has repeated its query. So the first waits for a slow
  // server, while a second makes up for lost packets and moves on to the other servers.
  const patient = addClient(queryTimeoutMs)
  const hasty = new Promise<void>((proceed) =>
    timers.push(clock.after(repeatAfterMs, proceed)),
  ).then(() => addClient(repeatAfterMs))
  let miss: Miss = 'NONE'
  const noteFailure = ({ code }: NodeJS.ErrnoException): [] => {
    if (code === 'ETIMEOUT' || code === 'ECANCELLED') miss = 'TIMEOUT'
    else if (code === 'ESERVFAIL') miss = 'SERVFAIL'
    return []
  }
  // Node's client leaves a silent server, but takes a reported failure as final. One broken server
  // would then fail every name. So the others are asked in order, and then the first once more.
  const failOver = (query: Query, answer: ReturnType<Query>, turn = 1): ReturnType<Query> =>
    answer.catch((error: NodeJS.ErrnoException) => {
      if (isCancelled || !serverFailures.has(error.code)) throw error
      const all = patient.getServers()
      if (turn > all.length) throw error
      const client = addClient(2 * repeatAfterMs, [...all.slice(turn), ...all.slice(0, turn)])
      return failOver(query, query(client), turn + 1)
    })
  const ask = (query: Query): Promise<RecordWithTtl[]> =>
    failOver(query, Promise.race([query(patient), hasty.then(query)])).catch(noteFailure)
  const pending4 = ask((client) => client.resolve4(name, { ttl: true }))
  const pending6 = asksForIpv6 ? ask((client) => client.resolve6(name, { ttl: true })) : []
  const ipv4 = await pending4
  if (ipv4.length > 0) timers.push(clock.after(ipv6WaitMs, giveUp))
  const records = [...ipv4, ...(await pending6)]
  for (const timer of timers) timer.cancel()
  cancel()
  if (records.length === 0) return miss
  return {
    addresses: records.map(({ address }, at) => ({ address, family: at < ipv4.length ? 4 : 6 })),
    // Half an answer may lack the only family that this machine can reach, so it expires soon.
    ttlMs: miss === 'NONE' ? 1_000 * Math.min(...records.map(({ ttl }) => ttl)) : 1_000,
  }
}
