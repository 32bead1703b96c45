// Keeps a circuit breaker and an adaptive concurrency limit for each target host, so that a dead,
// hanging, slow or throttling host takes no capacity from the others. The caller passes in the
// time.
//
//   closed ──consecutive failures──▶ open ──pause ends──▶ half-open ──probe answered──▶ closed
//                                     ▲───────probe fails──────┘
//
//   LIMIT-6. A responsive host may have one attempt in flight per connection, plus extra attempts
//       that wait for a connection. The extra attempts are limited both by its responses in the
//       last second and by what its connections can complete in `aheadMs`. A fast host can
//       therefore soon use all capacity, and a slow one never can.
//   LIMIT-7. A host without recent responses gets at most a quarter of the free capacity, so some
//       remains however many hosts hang.
//   LIMIT-8. Enough consecutive failures open the breaker. After each pause, longer every time, it
//       is half-open and admits one probe. A response closes it. If attempts hang, each route
//       of the host is probed separately (suspect-routes.ts).
//   LIMIT-9. Throttling halves a host's concurrency; each round of responses adds one (AIMD).
//   LIMIT-18. If a host's connection limit is raised above the node's default, the additional
//       attempts never take the last quarter of the node's capacity.

import { assert } from '#base/assert'
import { type SuspectRoute, SuspectRoutes } from './suspect-routes.ts'

/** The health signal that an attempt's outcome gives about its host. */
export type HostSignal =
  /** The host responded, with any status that is not throttling. */
  | 'ANSWERED'
  | 'THROTTLED'
  /** The host could not be reached or did not respond. */
  | 'SILENT'
  /** No request reached the network. */
  | 'NONE'

export interface HostWait {
  readonly reason: 'SILENT' | 'THROTTLED' | 'BUSY'
  /**
   * The end of the wait on the caller's clock, or 0 if it lasts until another attempt to the host
   * ends.
   */
  readonly untilMs: number
  /** When the breaker opened; absent while it is closed. */
  readonly sinceMs?: number
}

/** The permit of an admitted attempt; pass it to `leave` exactly once. */
export interface HostPermit {
  readonly host: string
  readonly atMs: number
  /** The attempt probes a half-open breaker. */
  readonly isProbe: boolean
  /** Another node runs the attempt, so it uses none of this node's capacity. */
  isElsewhere: boolean
  /** The attempt has ended, so it uses no capacity of its host or of this node. */
  isFreed: boolean
  /** The attempt's route, if that was suspect when the attempt began. */
  readonly suspect: SuspectRoute | undefined
}

/** Information about the connection pool of one host. */
export interface HostPool {
  /** The host's own connection limit, which replaces `perHostMax`. */
  readonly ownLimit?: number | undefined
  /** How long a request occupies a connection. */
  readonly latencyMs?: number | undefined
}

export interface CircuitBreakerOptions {
  /** The maximum number of attempts in flight over all hosts. */
  readonly concurrency: number
  /** The default limit of connections to one host. */
  readonly perHostMax: number
  /** Returns a host's connection pool. It is absent if attempts do not occupy connections. */
  readonly poolOf?: (host: string) => HostPool
}

export const hostLimits = {
  /**
   * The number of consecutive failures that opens a breaker. A slow or throttled failure counts up
   * to `failureWeightMax` times.
   */
  failureThreshold: 20,
  failureWeightMax: 7,
  /** A failure counts once more for each interval of this length that the attempt took. */
  slowFailureMs: 1_000,
  /** The first pause of an open breaker; it doubles with each failed probe. */
  pauseMs: 100,
  /** The longest pause, not counting the duration of the last probe. */
  pauseMsMax: 5_000,
  /** The duration of an unanswered attempt is added to the pause, up to this maximum. */
  tookMsMax: 30_000,
  /** The longest Retry-After that an open breaker honours. */
  retryAfterMsMax: 5 * 60_000,
  /** For this long after its first request, a host is expected to respond at any moment. */
  freshMs: 250,
  /**
   * How much work may wait for a host's connections. The waiting attempts keep the connections busy
   * while results and new leases are being committed.
   */
  aheadMs: 250,
  /**
   * The maximum number of attempts in flight to a host whose latency is unknown. It equals the
   * capacity of a broker connection's queue.
   */
  untimedMax: 1_024,
  /** The maximum number of tracked hosts. Idle hosts with a closed breaker are evicted first. */
  hostsMax: 10_000,
} as const

/** The share of all capacity that probes may use. */
const probesShare = 0.125
/** The share of the free capacity that a host without recent responses may use. */
const unknownShare = 0.25
/**
 * A host's raised connection limit applies only until this share of the node's capacity is in use
 * (LIMIT-18).
 */
export const raisedShare = 0.75
const windowMs = 500

interface Host {
  inFlight: number
  /** The attempts in flight, plus those that were freed and have not left yet. */
  permitCount: number
  /** When `permitCount` last rose from zero. */
  busySinceMs: number
  /** The most attempts that have been in flight since then. */
  peakInFlight: number
  /**
   * The start of the current counting window. The next two fields count the responses in this
   * window and in the previous one.
   */
  windowFromMs: number
  answered: number
  answeredBefore: number
  /** The concurrency limit after throttling; Infinity if there is none. */
  throttleLimit: number
  halvedAtMs: number
  failures: number
  /** Undefined while the breaker is closed. */
  open: OpenState | undefined
  /** Undefined while no route is suspect. */
  routes: SuspectRoutes | undefined
}

interface OpenState {
  readonly reason: 'SILENT' | 'THROTTLED'
  readonly sinceMs: number
  /** From this time on the breaker is half-open. */
  untilMs: number
  pauses: number
  isProbing: boolean
}

export class CircuitBreakers {
  private readonly options: CircuitBreakerOptions
  private readonly hosts = new Map<string, Host>()
  private inFlight = 0
  private probes = 0

  constructor(options: CircuitBreakerOptions) {
    this.options = options
  }

  get hostCount(): number {
    return this.hosts.size
  }

  /**
   * Admits an attempt and returns its permit, or returns undefined if the host has no capacity now.
   * Here and below, `route` is needed only while the host has suspect routes.
   */
  enter(name: string, nowMs: number, route = ''): HostPermit | undefined {
    const known = this.hosts.get(name)
    if (this.computeRoom(name, known, nowMs, route) < 1) return undefined
    const host = known ?? this.addHost(name, nowMs)
    if (host.permitCount === 0) {
      host.busySinceMs = nowMs
      host.peakInFlight = 0
    }
    host.permitCount += 1
    host.inFlight += 1
    host.peakInFlight = Math.max(host.peakInFlight, host.inFlight)
    this.inFlight += 1
    const { open } = host
    const suspect = route === '' ? undefined : host.routes?.enter(route, isSilent(host), nowMs)
    if (open !== undefined) {
      open.isProbing = true
      this.probes += 1
    }
    const isProbe = open !== undefined
    return { host: name, atMs: nowMs, isProbe, isElsewhere: false, isFreed: false, suspect }
  }

  /**
   * Records that another node runs the attempt. It still counts for its host, but no longer uses
   * this node's capacity.
   */
  markRemote(permit: HostPermit): void {
    if (permit.isElsewhere) return
    permit.isElsewhere = true
    this.inFlight -= 1
  }

  /**
   * Frees the capacity of an attempt that has ended. Its signal follows with `leave`: if successes
   * were counted sooner than failures, scattered failures would look consecutive.
   */
  free(permit: HostPermit): void {
    const host = this.hosts.get(permit.host)
    if (host === undefined || permit.isFreed) return
    permit.isFreed = true
    host.inFlight -= 1
    if (!permit.isElsewhere) this.inFlight -= 1
  }

  /** Returns the number of attempts to the host that could be admitted now. */
  roomAt(name: string, nowMs: number, route = ''): number {
    return this.computeRoom(name, this.hosts.get(name), nowMs, route)
  }

  /** Returns the host's suspect routes, or undefined if it has none. */
  suspectsOf(name: string): SuspectRoutes | undefined {
    return this.hosts.get(name)?.routes
  }

  /** Returns whether the breaker is open, but a route that is not suspect could probe it now. */
  awaitsNewRoute(name: string): boolean {
    const host = this.hosts.get(name)
    return host?.routes?.isFull === false && isSilent(host) && this.probeRoom > 0
  }

  /**
   * Records what an attempt has shown about its route. Call it after `leave` if the attempt timed
   * out, or if the host has suspect routes.
   */
  recordRoute(permit: HostPermit, route: string, signal: HostSignal, nowMs: number): void {
    const host = this.hosts.get(permit.host)
    if (host === undefined || route === '' || signal === 'NONE') return
    const routes = host.routes ?? new SuspectRoutes()
    if (signal === 'SILENT') routes.recordHang(route, nowMs)
    else routes.recordResponse(route)
    routes.clearIdle(nowMs)
    host.routes = routes.size > 0 ? routes : undefined
  }

  /**
   * Returns whether the host has only just received its first requests and none has failed, so that
   * more capacity is likely soon.
   */
  isFresh(name: string, nowMs: number): boolean {
    const host = this.hosts.get(name)
    if (host === undefined || host.open !== undefined || host.failures > 0) return false
    return nowMs - host.busySinceMs < hostLimits.freshMs && countRecentResponses(host, nowMs) === 0
  }

  /** Returns the number of responses from the host within the last second. */
  countResponses(name: string, nowMs: number): number {
    const host = this.hosts.get(name)
    return host === undefined ? 0 : countRecentResponses(host, nowMs)
  }

  /** Returns why attempts to the host have to wait, or undefined if it has capacity. */
  explainWait(name: string, nowMs: number, route = ''): HostWait | undefined {
    const host = this.hosts.get(name)
    if (this.computeRoom(name, host, nowMs, route) >= 1) return undefined
    const open = host?.open
    if (open === undefined) {
      const reason = (host?.throttleLimit ?? 0) === Infinity ? 'BUSY' : 'THROTTLED'
      return { reason, untilMs: 0 }
    }
    const { reason, sinceMs } = open
    const { untilMs } = (reason === 'SILENT' ? host?.routes?.find(route) : undefined) ?? open
    return { reason, untilMs: Math.max(untilMs, nowMs), sinceMs }
  }

  /** Returns why the breaker is open or half-open, or undefined if it is closed. */
  openReason(name: string): OpenState['reason'] | undefined {
    return this.hosts.get(name)?.open?.reason
  }

  /** Returns the time at which the breaker becomes half-open, or 0 if it is closed. */
  openUntilMs(name: string): number {
    return this.hosts.get(name)?.open?.untilMs ?? 0
  }

  /** The hosts whose breakers are open or half-open. */
  openHosts(): { readonly host: string; readonly wait: HostWait }[] {
    const found: { host: string; wait: HostWait }[] = []
    for (const [host, { open }] of this.hosts) {
      if (open === undefined) continue
      const { reason, untilMs, sinceMs } = open
      found.push({ host, wait: { reason, untilMs, sinceMs } })
    }
    return found
  }

  /**
   * Releases a permit when its attempt has ended, or with the signal NONE if it never started.
   * `retryAfterMs` is the delay that the host requested.
   */
  leave(permit: HostPermit, signal: HostSignal, nowMs: number, retryAfterMs = 0): void {
    const host = this.hosts.get(permit.host)
    assert(
      host !== undefined && host.permitCount > 0,
      'an attempt enters before it leaves',
      () => permit,
    )
    this.free(permit)
    host.permitCount -= 1
    const { suspect } = permit
    if (suspect !== undefined) suspect.inFlight -= 1
    if (permit.isProbe) {
      this.probes -= 1
      if (host.open !== undefined) host.open.isProbing = false
    }
    if (signal === 'NONE') return
    if (signal === 'ANSWERED') {
      recordResponse(host, permit, nowMs)
      return
    }
    if (signal === 'THROTTLED') halve(host, permit, nowMs)
    // Attempts that were in flight when the breaker opened add no information.
    if (host.open !== undefined && !permit.isProbe) return
    const tookMs = Math.min(nowMs - permit.atMs, hostLimits.tookMsMax)
    const pauseMs =
      signal === 'SILENT' ? tookMs : Math.min(retryAfterMs, hostLimits.retryAfterMsMax)
    recordFailure(host, signal, pauseMs, nowMs)
    if (suspect !== undefined && permit.isProbe) suspect.untilMs = host.open?.untilMs ?? nowMs
  }

  private get probeRoom(): number {
    return this.probes < Math.max(1, this.options.concurrency * probesShare) ? 1 : 0
  }

  private computeRoom(name: string, host: Host | undefined, nowMs: number, route = ''): number {
    const { concurrency, perHostMax } = this.options
    if (host?.open !== undefined)
      return mayProbe(host, host.open, route, nowMs) ? this.probeRoom : 0
    const free = Math.max(0, concurrency - this.inFlight)
    const pool = this.options.poolOf?.(name)
    const connections = pool?.ownLimit ?? perHostMax
    const inFlight = host?.inFlight ?? 0
    const lately = host === undefined ? 0 : countRecentResponses(host, nowMs)
    let max = inFlightMax(connections, lately, pool)
    if (connections > perHostMax) {
      const spare = concurrency * raisedShare - (this.inFlight - inFlight)
      max = Math.max(inFlightMax(perHostMax, lately, pool), Math.min(max, spare))
    }
    if (lately === 0) max = Math.min(max, Math.max(1, free * unknownShare))
    if (host?.routes) max = Math.min(max, inFlight + host.routes.roomAt(route, connections))
    return Math.max(0, Math.floor(Math.min(max, host?.throttleLimit ?? Infinity)) - inFlight)
  }

  private addHost(name: string, nowMs: number): Host {
    if (this.hosts.size >= hostLimits.hostsMax) this.evictHosts(nowMs)
    const host: Host = {
      inFlight: 0,
      permitCount: 0,
      busySinceMs: nowMs,
      peakInFlight: 0,
      windowFromMs: nowMs,
      answered: 0,
      answeredBefore: 0,
      throttleLimit: Infinity,
      halvedAtMs: -Infinity,
      failures: 0,
      open: undefined,
      routes: undefined,
    }
    this.hosts.set(name, host)
    return host
  }

  /** Evicts idle hosts with a closed breaker; if that is not enough, all without permits. */
  private evictHosts(nowMs: number): void {
    const drop = (isIt: (host: Host) => boolean): void => {
      for (const [name, host] of this.hosts) {
        if (host.permitCount === 0 && isIt(host)) this.hosts.delete(name)
      }
    }
    drop((host) => host.open === undefined && countRecentResponses(host, nowMs) === 0)
    if (this.hosts.size >= hostLimits.hostsMax) drop(() => true)
  }
}

/**
 * Returns how many attempts a host may have in flight (LIMIT-6). Any more would only wait for a
 * connection, while occupying slots that other hosts could use.
 */
function inFlightMax(connections: number, lately: number, pool: HostPool | undefined): number {
  if (pool === undefined) return connections + lately
  if (pool.latencyMs === undefined) return Math.min(connections + lately, hostLimits.untimedMax)
  const carried = Math.ceil((connections * hostLimits.aheadMs) / pool.latencyMs)
  return connections + Math.min(lately, carried)
}

function isSilent(host: Host): boolean {
  return host.open?.reason === 'SILENT'
}

/** A host that has asked for a pause gets it on all routes. Otherwise LIMIT-30 applies. */
function mayProbe(host: Host, open: OpenState, route: string, nowMs: number): boolean {
  if (route !== '' && host.routes !== undefined && isSilent(host)) {
    const suspect = host.routes.find(route)
    if (suspect !== undefined) return suspect.inFlight === 0 && nowMs >= suspect.untilMs
    if (!host.routes.isFull) return true
  }
  return !open.isProbing && nowMs >= open.untilMs
}

function recordResponse(host: Host, permit: HostPermit, nowMs: number): void {
  advanceWindow(host, nowMs)
  host.answered += 1
  // This attempt started before the host requested a pause, so it does not close the breaker.
  if (host.open?.reason === 'THROTTLED' && !permit.isProbe) return
  host.failures = 0
  host.open = undefined
  if (host.throttleLimit === Infinity) return
  host.throttleLimit += 1 / host.throttleLimit
  if (host.throttleLimit > 2 * countRecentResponses(host, nowMs) + throttleLiftMargin)
    host.throttleLimit = Infinity
}

/**
 * The limit from throttling is lifted once it exceeds twice the recent responses by this margin.
 */
const throttleLiftMargin = 32

/**
 * Halves the host's concurrency limit. Attempts that were already in flight at the last halving do
 * not halve it again (LIMIT-9).
 */
function halve(host: Host, permit: HostPermit, nowMs: number): void {
  if (permit.atMs <= host.halvedAtMs) return
  // The attempts that ran beside this one may have been freed or replaced before its signal came.
  const concurrency = Math.min(host.permitCount + 1, host.peakInFlight)
  host.throttleLimit = Math.max(1, Math.floor(Math.min(host.throttleLimit, concurrency) / 2))
  host.halvedAtMs = nowMs
}

/**
 * Counts a failure, and opens the breaker or extends its pause. `pauseMs` is the duration of a
 * SILENT attempt, or the delay that a THROTTLED one requested.
 */
function recordFailure(
  host: Host,
  signal: OpenState['reason'],
  pauseMs: number,
  nowMs: number,
): void {
  const { open } = host
  const { failureThreshold, failureWeightMax, slowFailureMs } = hostLimits
  const slow = 1 + Math.floor(pauseMs / slowFailureMs)
  host.failures += signal === 'THROTTLED' ? failureWeightMax : Math.min(slow, failureWeightMax)
  if (open === undefined && host.failures < failureThreshold) return
  const pauses = (open?.pauses ?? 0) + 1
  const growingMs = Math.min(
    hostLimits.pauseMs * 2 ** Math.min(pauses - 1, 16),
    hostLimits.pauseMsMax,
  )
  const untilMs = nowMs + (signal === 'SILENT' ? growingMs + pauseMs : Math.max(growingMs, pauseMs))
  const sinceMs = open?.sinceMs ?? nowMs
  host.open = { reason: signal, sinceMs, untilMs, pauses, isProbing: false }
}

function countRecentResponses(host: Host, nowMs: number): number {
  advanceWindow(host, nowMs)
  return host.answered + host.answeredBefore
}

function advanceWindow(host: Host, nowMs: number): void {
  const passed = Math.floor((nowMs - host.windowFromMs) / windowMs)
  if (passed <= 0) return
  host.answeredBefore = passed === 1 ? host.answered : 0
  host.answered = 0
  host.windowFromMs += passed * windowMs
}
