// Admits attempts to target hosts, so that a dead, hanging, slow or throttling host takes no
// capacity from the others. An attempt needs room at its host, and in one circuit (circuit.ts):
// that of its suspect route (suspect-routes.ts), or else the host's own. A healthy host has no
// suspect routes, so nobody computes the routes of its tasks. The caller passes in the time.
//
// A node has a second instance, without limits, that slows down the concurrency keys which a
// receiver throttles. To that instance, each key is a host (engine/node/replicas/node-limits.ts).
//   LIMIT-6. A responsive host may have one attempt in flight per connection, plus extra attempts
//       that wait for a connection. The extra attempts are limited both by its responses in the
//       last second and by what its connections can complete in `aheadMs`. A fast host can
//       therefore soon use all capacity, and a slow one never can.
//   LIMIT-7. A host without recent responses gets at most a quarter of the free capacity, so some
//       remains however many hosts hang.
//   LIMIT-18. If a host's connection limit is raised above the node's default, the additional
//       attempts never take the last quarter of the node's capacity.
//   LIMIT-33. While slow routes hold a host's connections, its other routes get a few spare ones,
//       unless the user has chosen the limit. Running requests are never cut short to make room.

import { assert } from '#base/assert'
import { type Circuit, circuitLimits, type OpenState } from './circuit.ts'
import {
  advanceWindow,
  countRecentResponses,
  createHost,
  findCircuit,
  type Host,
  isDown,
  pruneRoutes,
} from './host-state.ts'
import { HostWaiters } from './host-waiters.ts'
import { RouteErrors } from './route-errors.ts'
import { type RecentTroubles, routeLimits, SuspectRoutes } from './suspect-routes.ts'
import { retriesSuffix, type TaskRoutes } from './task-routes.ts'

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

/** Stands for an admitted attempt. Give it to `leave` exactly once. */
export interface HostAdmission {
  readonly host: string
  readonly atMs: number
  /** The attempt probes a half-open breaker. */
  readonly isProbe: boolean
  /** Another node runs the attempt, so it uses none of this node's capacity. */
  isElsewhere: boolean
  /** The attempt has ended, so it uses no capacity of its host or of this node. */
  isFreed: boolean
  /** The circuit that admitted the attempt, or that of its route once it has become slow. */
  circuit: Circuit
}

/** What is known about an attempt that failed or was slow, or whose host has suspect routes. */
export interface AttemptEnd {
  /** The delay that the host requested. */
  readonly retryAfterMs?: number
  /** If this is absent, a failure concerns all routes, as when the host cannot be reached. */
  readonly routes?: TaskRoutes | undefined
  readonly tookMs?: number
  readonly isTimeout?: boolean
}

/** Information about the connection pool of one host. */
export interface HostPool {
  /** The host's own connection limit, which replaces `perHostMax`. */
  readonly ownLimit?: number | undefined
  /** How many connections may be added to the limit (LIMIT-33). */
  readonly spareMax?: number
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

export class CircuitBreakers {
  readonly routeErrors = new RouteErrors()
  readonly waiters = new HostWaiters()
  private readonly options: CircuitBreakerOptions
  private readonly hosts = new Map<string, Host>()
  private readonly recent: RecentTroubles = new Map()
  private inFlight = 0
  private probes = 0

  constructor(options: CircuitBreakerOptions) {
    this.options = options
  }

  get hostCount(): number {
    return this.hosts.size
  }

  /**
   * Admits an attempt and returns its admission, or returns undefined if the host has no capacity
   * now. Here and below, `route` is the suspect route that the task obeys, if there is one.
   */
  enter(name: string, nowMs: number, route = ''): HostAdmission | undefined {
    const known = this.hosts.get(name)
    if (this.computeRoom(name, known, nowMs, route) < 1) return undefined
    const host = known ?? this.addHost(name, nowMs)
    if (host.admissionCount === 0) {
      host.busySinceMs = nowMs
      host.peakInFlight = 0
    }
    host.admissionCount += 1
    host.inFlight += 1
    host.peakInFlight = Math.max(host.peakInFlight, host.inFlight)
    this.inFlight += 1
    const circuit = findCircuit(host, route)
    circuit.inFlight += 1
    circuit.admissionCount += 1
    const isProbe = circuit.open !== undefined
    if (isProbe) circuit.beginProbe(nowMs)
    if (isProbe && circuit === host.circuit) this.probes += 1
    return { host: name, atMs: nowMs, isProbe, isElsewhere: false, isFreed: false, circuit }
  }

  /**
   * Records that another node runs the attempt. It still counts for its host, but no longer uses
   * this node's capacity.
   */
  markRemote(admission: HostAdmission): void {
    if (admission.isElsewhere) return
    admission.isElsewhere = true
    this.inFlight -= 1
  }

  /**
   * Frees the capacity of an attempt that has ended. Its signal follows with `leave`: if successes
   * were counted sooner than failures, scattered failures would look consecutive.
   */
  free(admission: HostAdmission): void {
    const host = this.hosts.get(admission.host)
    if (host === undefined || admission.isFreed) return
    admission.isFreed = true
    this.waiters.wake(admission.host)
    host.inFlight -= 1
    admission.circuit.inFlight -= 1
    if (!admission.isElsewhere) this.inFlight -= 1
  }

  /** Returns whether the host's attempts occupy all of its connections. */
  isFull(name: string): boolean {
    const connections = this.options.poolOf?.(name).ownLimit ?? this.options.perHostMax
    return (this.hosts.get(name)?.inFlight ?? 0) >= connections
  }

  /** Makes the route of a running attempt slow. Its end could be many minutes away. */
  noteSlowAttempt(admission: HostAdmission, routes: TaskRoutes, nowMs: number): void {
    const host = this.hosts.get(admission.host)
    if (host === undefined || admission.isFreed || admission.isProbe) return
    const suspects = (host.routes ??= new SuspectRoutes(admission.host, host.circuit, this.recent))
    const route = suspects.blame(routes, 'SLOW', nowMs)
    suspects.recordDuration(route, nowMs - admission.atMs, nowMs)
    admission.circuit.inFlight -= 1
    admission.circuit.admissionCount -= 1
    admission.circuit = suspects.circuitOf(route)
    admission.circuit.inFlight += 1
    admission.circuit.admissionCount += 1
    this.waiters.wake(admission.host)
  }

  /** Returns how many spare connections the host may use now (LIMIT-33). */
  countSpare(name: string, nowMs: number): number {
    const routes = this.suspectsOf(name)
    if (routes === undefined) return 0
    const { ownLimit = this.options.perHostMax, spareMax = 0 } = this.options.poolOf?.(name) ?? {}
    const left = Math.max(0, ownLimit - routes.countSlowAttempts(nowMs))
    return Math.max(0, spareMax - left)
  }

  /** Returns the number of attempts to the host that could be admitted now. */
  roomAt(name: string, nowMs: number, route = ''): number {
    return this.computeRoom(name, this.hosts.get(name), nowMs, route)
  }

  private get unknownHostMax(): number {
    return Math.max(1, Math.floor((this.options.concurrency - this.inFlight) * unknownShare))
  }

  /** Returns whether the host is held back, or has a suspect or failing route. */
  isSuspect(name: string, nowMs: number): boolean {
    if (this.routeErrors.has(name, nowMs)) return true
    const host = this.hosts.get(name)
    return host !== undefined && (host.routes !== undefined || host.circuit.isRestricted(nowMs))
  }

  /** Returns the host's suspect routes, or undefined if it has none. */
  suspectsOf(name: string): SuspectRoutes | undefined {
    return this.hosts.get(name)?.routes
  }

  /**
   * Names the thing that limits a route. Wait lists with the same bottleneck take turns at it. If a
   * blocked route took turns with healthy ones, they would leave room for it that it cannot use.
   */
  findBottleneck(name: string, nowMs: number, route: string): string {
    const host = this.hosts.get(name)
    if (host?.routes === undefined) return name
    const circuit = findCircuit(host, route)
    if (circuit.isRestricted(nowMs)) return `${name}\n${circuit === host.circuit ? '' : route}`
    return host.routes.mustShare(route, nowMs) ? `${name} slow` : name
  }

  /** Lists the routes that are open or throttled, unless the whole host is held back. */
  listFailingRoutes(name: string, nowMs: number): string[] {
    const host = this.hosts.get(name)
    if (host === undefined || isDown(host)) return []
    return host.routes?.listRestricted(nowMs) ?? []
  }

  /** Returns whether a route is slow although the rest of its host answers promptly. */
  isSlowerThanRest(name: string, nowMs: number, route: string): boolean {
    const host = this.hosts.get(name)
    return (
      host?.routes?.isSlow(route, nowMs) === true &&
      nowMs - host.othersAnsweredMs < routeLimits.memoryMs
    )
  }

  /** Returns whether the host's failures are those of single routes, rather than its overload. */
  isTroubleLocal(name: string, nowMs: number): boolean {
    const host = this.hosts.get(name)
    if (host === undefined || host.circuit.isRestricted(nowMs)) return false
    const hasOtherWork = nowMs - host.othersAnsweredMs < routeLimits.memoryMs
    return this.listFailingRoutes(name, nowMs).some(
      (route) => hasOtherWork || findCircuit(host, route).open !== undefined,
    )
  }

  /**
   * Returns whether the host has only just received its first requests and none has failed, so that
   * more capacity is likely soon.
   */
  isFresh(name: string, nowMs: number): boolean {
    const host = this.hosts.get(name)
    if (host === undefined || host.routes !== undefined || host.circuit.failures > 0) return false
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
    return describeWait(host && findCircuit(host, route), nowMs)
  }

  /** Returns why the circuit is open or half-open, or undefined if it is closed. */
  openReason(name: string, route = ''): OpenState['reason'] | undefined {
    const host = this.hosts.get(name)
    return host && findCircuit(host, route).open?.reason
  }

  /** Returns the time at which the breaker becomes half-open, or 0 if it is closed. */
  openUntilMs(name: string): number {
    return this.hosts.get(name)?.circuit.open?.untilMs ?? 0
  }

  /** Lists the hosts whose own circuit, or that of a route, is open or half-open. */
  openHosts(nowMs: number): { readonly host: string; readonly wait: HostWait }[] {
    const found: { host: string; wait: HostWait }[] = []
    for (const [name, host] of this.hosts) {
      if (host.routes === undefined && host.circuit.open === undefined) continue
      pruneRoutes(host, nowMs)
      const circuit = ['', ...this.listFailingRoutes(name, nowMs)]
        .map((route) => findCircuit(host, route))
        .find(({ open }) => open !== undefined)
      if (circuit !== undefined) found.push({ host: name, wait: describeWait(circuit, nowMs) })
    }
    return found
  }

  /** Ends an admission. The signal is NONE if its attempt never started. */
  leave(admission: HostAdmission, signal: HostSignal, nowMs: number, end?: AttemptEnd): void {
    const host = this.hosts.get(admission.host)
    assert(
      host !== undefined && host.admissionCount > 0,
      'an attempt enters before it leaves',
      () => admission,
    )
    this.free(admission)
    this.waiters.wake(admission.host)
    host.admissionCount -= 1
    const { circuit, isProbe } = admission
    circuit.admissionCount -= 1
    if (isProbe) circuit.endProbe(admission.atMs)
    if (isProbe && circuit === host.circuit) this.probes -= 1
    if (signal === 'NONE') return
    pruneRoutes(host, nowMs)
    const wasDown = isDown(host)
    host.isUnreachable = signal === 'SILENT' && end?.routes === undefined
    // Even a throttling response shows that the host is back. Only its route may still be failing.
    if (wasDown && signal !== 'SILENT') host.circuit.recordResponse(true, 0)
    if (signal === 'ANSWERED') return this.recordResponse(host, admission, nowMs, end)
    const { retryAfterMs = 0 } = end ?? {}
    // The attempts that ran beside this one may have been freed or replaced before its signal came.
    const concurrency = Math.min(circuit.admissionCount + 1, host.peakInFlight)
    const failure = {
      reason: signal,
      startedMs: admission.atMs,
      isProbe,
      retryAfterMs,
      concurrency,
    }
    for (const blamed of this.blame(host, admission, nowMs, end))
      blamed.recordFailure(failure, nowMs)
  }

  /** Compares the counters with the admissions that all of the node's shards have. */
  audit(admissions: readonly HostAdmission[]): void {
    const localCount = admissions.filter((one) => !one.isFreed && !one.isElsewhere).length
    assert(localCount === this.inFlight, 'DISPATCH-2: the node counts its attempts')
    for (const [name, own] of Map.groupBy(admissions, ({ host }) => host)) {
      const { admissionCount, inFlight } = this.hosts.get(name) ?? {}
      const isRight =
        admissionCount === own.length && inFlight === own.filter((one) => !one.isFreed).length
      assert(isRight, 'DISPATCH-2: a host counts its attempts', () => name)
    }
  }

  /** Returns the circuits that a failure counts against. */
  private blame(host: Host, admission: HostAdmission, nowMs: number, end?: AttemptEnd): Circuit[] {
    if (end?.routes === undefined) return [host.circuit]
    const { routes, isTimeout, tookMs = 0 } = end
    const suspects = (host.routes ??= new SuspectRoutes(admission.host, host.circuit, this.recent))
    const route = suspects.blame(routes, 'FAILED', nowMs)
    const retries = isTimeout ? suspects.separateRetries(route, nowMs) : undefined
    const names = retries === undefined ? [route] : [route, retries]
    for (const name of names) suspects.recordDuration(name, tookMs, nowMs)
    return names.map((name) => suspects.circuitOf(name))
  }

  private recordResponse(
    host: Host,
    admission: HostAdmission,
    nowMs: number,
    end?: AttemptEnd,
  ): void {
    advanceWindow(host, nowMs)
    host.answered += 1
    const count = host.answered + host.answeredBefore
    admission.circuit.recordResponse(admission.isProbe, count)
    if (end?.routes === undefined) return
    const { routes, tookMs = 0 } = end
    const suspects = (host.routes ??= new SuspectRoutes(admission.host, host.circuit, this.recent))
    const isSlow = tookMs >= routeLimits.slowMs
    const route = isSlow ? suspects.blame(routes, 'SLOW', nowMs) : suspects.find(routes)
    suspects.recordDuration(route, tookMs, nowMs)
    if (route === '') host.othersAnsweredMs = nowMs
    // The route may have become suspect while the attempt ran.
    const own = suspects.circuitOf(route)
    if (own !== admission.circuit) own.recordResponse(false, count)
    // An answered retry shows that its route is back, even while that route's own probe hangs.
    if (route.endsWith(retriesSuffix)) {
      suspects.circuitOf(route.slice(0, -retriesSuffix.length)).recordResponse(false, count)
    }
    // The wider circuits may have no tasks left that could close them by a probe of their own.
    const dueByMs = admission.isProbe ? nowMs : nowMs - circuitLimits.pauseMsMax
    for (const name of [...routes.names, '']) {
      const wider = suspects.circuitOf(name)
      if (wider.open !== undefined && wider.nextProbeMs <= dueByMs)
        wider.recordResponse(true, count)
    }
    if (host.circuit.open === undefined) host.circuit.failures = 0
  }

  private computeRoom(name: string, host: Host | undefined, nowMs: number, route: string): number {
    const { concurrency, perHostMax } = this.options
    const circuit = host && findCircuit(host, route)
    const pool = this.options.poolOf?.(name)
    const connections = pool?.ownLimit ?? perHostMax
    if (host && circuit?.open && !this.mayAddProbe(host, circuit, connections)) return 0
    const inFlight = host?.inFlight ?? 0
    const lately = host === undefined ? 0 : countRecentResponses(host, nowMs)
    let max = inFlightMax(connections, lately, pool)
    if (connections > perHostMax) {
      const spare = concurrency * raisedShare - (this.inFlight - inFlight)
      max = Math.max(inFlightMax(perHostMax, lately, pool), Math.min(max, spare))
    }
    const added = host?.routes === undefined ? 0 : this.countSpare(name, nowMs)
    if (added > 0)
      max = Math.min(max, connections) + (host?.routes?.isSlow(route, nowMs) ? 0 : added)
    if (lately === 0) max = Math.min(max, this.unknownHostMax)
    const share = host?.routes?.computeShare(route, connections, inFlight, nowMs) ?? Infinity
    return Math.max(
      0,
      Math.min(Math.floor(max) - inFlight, share, circuit?.roomAt(nowMs) ?? Infinity),
    )
  }

  /** Probes that hang must leave room for the probes of other hosts, and for other routes. */
  private mayAddProbe(host: Host, circuit: Circuit, connections: number): boolean {
    if (circuit !== host.circuit) return circuit.inFlight < Math.max(2, connections / 4)
    const probesMax = this.options.concurrency * probesShare
    return this.probes < Math.max(2, circuit.inFlight === 0 ? probesMax : probesMax / 2)
  }

  private addHost(name: string, nowMs: number): Host {
    if (this.hosts.size >= hostLimits.hostsMax) this.evictHosts(nowMs)
    const host = createHost(nowMs)
    this.hosts.set(name, host)
    return host
  }

  /** Evicts idle hosts with a closed breaker; if that is not enough, all without admissions. */
  private evictHosts(nowMs: number): void {
    const drop = (isIt: (host: Host) => boolean): void => {
      for (const [name, host] of this.hosts) {
        if (host.admissionCount === 0 && isIt(host)) this.hosts.delete(name)
      }
    }
    drop((host) => !host.circuit.open && !host.routes && countRecentResponses(host, nowMs) === 0)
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

function describeWait(circuit: Circuit | undefined, nowMs: number): HostWait {
  if (circuit?.open === undefined) {
    return { reason: circuit?.isRestricted(nowMs) ? 'THROTTLED' : 'BUSY', untilMs: 0 }
  }
  const { reason, sinceMs } = circuit.open
  return { reason, untilMs: Math.max(circuit.nextProbeMs, nowMs), sinceMs }
}
