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

/** NONE means that DNS has no address. ERROR is a refusal, a closed port or a flawed response. */
type Miss = 'TIMEOUT' | 'SERVFAIL' | 'ERROR' | 'NONE'

export interface SearchResult {
  readonly found?: Found
  /** Why addresses are missing, or may be. */
  readonly miss: Miss
  /** True if every query was answered. Otherwise the system may find more, or something else. */
  readonly isCertain: boolean
  /** True if the addresses were found after an earlier name of the search had failed. */
  readonly mayBeOtherHost?: boolean
}

export interface SearchProgress {
  /** True while only the IPv6 query has been answered, as when the other answer is too large. */
  isIpv4Overdue: boolean
}

type SearchOptions = DnsOptions & { readonly progress: SearchProgress }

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
/** Only these say that a name has no address. Any other error leaves that open. */
const emptyAnswers = new Set<unknown>(['ENOTFOUND', 'ENODATA', 'EBADNAME'])
/** Half an answer may lack the only family that this machine can reach, so it expires soon. */
export const doubtfulTtlMs = 1_000

type Query = (client: Resolver) => Promise<RecordWithTtl[]>

/** Tries the same names as glibc, in the same order. */
export async function searchDns(
  name: string,
  settings: NameSettings,
  options: SearchOptions,
): Promise<SearchResult> {
  const searched = name.endsWith('.') ? [] : settings.searchDomains.map((one) => `${name}.${one}`)
  const isQualified = name.split('.').length > settings.ndots
  let miss: Miss = 'NONE'
  let isCertain = true
  let isSearchOver = false
  for (const candidate of isQualified ? [name, ...searched] : [...searched, name]) {
    if (isSearchOver && candidate !== name) continue
    const result = await queryAddresses(candidate, settings, options)
    const mayBeOtherHost = !isCertain
    isCertain &&= result.isCertain
    if (result.found !== undefined) return { ...result, isCertain, mayBeOtherHost }
    // If the name itself was asked first, a broken search domain does not overrule that answer.
    const isIgnored = result.miss !== 'TIMEOUT' && isQualified && candidate !== name
    if (result.miss !== 'NONE' && !isIgnored) miss = result.miss
    if (result.endsSearch && candidate !== name) isSearchOver = true
  }
  return { miss, isCertain }
}

async function queryAddresses(
  name: string,
  { asksForIpv6, serverCount, serverTimeoutMs, tryTimeoutMs }: NameSettings,
  { clock, servers, progress }: SearchOptions,
): Promise<SearchResult & { readonly endsSearch?: boolean }> {
  // Each name gets its own clients. A shared one would fit its timeouts to the fast names, blame
  // the server for the dead ones, and keep one source port, which makes answers easier to forge.
  const clients: Resolver[] = []
  const addClient = (timeout: number, order = servers): Resolver => {
    const client = new Resolver({ timeout, maxTimeout: queryTimeoutMs, tries: 5 })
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
  const listServersFrom = (turn: number): string[] => {
    const all = patient.getServers()
    return [...all.slice(turn), ...all.slice(0, turn)]
  }
  // With `timeout:1`, the system has left the first server by the time of our second query.
  const secondTurn = tryTimeoutMs <= repeatAfterMs ? 1 : 0
  const hasty = new Promise<void>((proceed) =>
    timers.push(clock.after(repeatAfterMs, proceed)),
  ).then(() => addClient(repeatAfterMs, listServersFrom(secondTurn)))
  let miss: Miss = 'NONE'
  let endsSearch = true
  const noteFailure = ({ code }: NodeJS.ErrnoException): [] => {
    if (code === 'ETIMEOUT' || code === 'ECANCELLED') miss = 'TIMEOUT'
    else if (code === 'ESERVFAIL') miss = 'SERVFAIL'
    else if (!emptyAnswers.has(code)) miss = 'ERROR'
    // glibc tries the next search domain only after one of these answers.
    if (code === 'ESERVFAIL' || emptyAnswers.has(code)) endsSearch = false
    return []
  }
  // Node's client leaves a silent server, but takes a reported failure as final. One broken server
  // would then fail every name. So the others are asked in order, and then the first once more.
  const failOver = (query: Query, answer: ReturnType<Query>, turn = 1): ReturnType<Query> =>
    answer.catch((error: NodeJS.ErrnoException) => {
      if (isCancelled || !serverFailures.has(error.code)) throw error
      if (turn > patient.getServers().length) throw error
      const client = addClient(2 * repeatAfterMs, listServersFrom(turn))
      return failOver(query, query(client), turn + 1)
    })
  const ask = (query: Query): Promise<RecordWithTtl[]> =>
    failOver(query, Promise.race([query(patient), hasty.then(query)])).catch(noteFailure)
  const pending4 = ask((client) => client.resolve4(name, { ttl: true }))
  const pending6 = asksForIpv6 ? ask((client) => client.resolve6(name, { ttl: true })) : []
  await Promise.race([pending4, pending6])
  progress.isIpv4Overdue = asksForIpv6
  const ipv4 = await pending4
  progress.isIpv4Overdue = false
  if (ipv4.length > 0) timers.push(clock.after(ipv6WaitMs, giveUp))
  const records = [...ipv4, ...(await pending6)]
  for (const timer of timers) timer.cancel()
  cancel()
  const isCertain = miss === 'NONE'
  if (records.length === 0) return { miss, isCertain, endsSearch }
  const addresses = records.map(({ address }, at) => ({
    address,
    family: at < ipv4.length ? 4 : 6,
  }))
  const ttlMs = isCertain ? 1_000 * Math.min(...records.map(({ ttl }) => ttl)) : doubtfulTtlMs
  return { found: { addresses, ttlMs }, miss, isCertain }
}
