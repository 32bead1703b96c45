// Circuit breakers and adaptive concurrency limits per target host, so that a dead, hanging, slow
// or throttling host takes no capacity from the others. Time is an argument.
//
//   closed ──consecutive failures──▶ open ──pause ends──▶ half-open ──probe answered──▶ closed
//                                     ▲───────probe fails──────┘
//
//   LIMIT-6. A responsive host may have as many attempts in flight as it has connections, plus its
//       responses in the last second, but no more of those than its connections carry in `aheadMs`.
//       A fast host can soon use all capacity; a slow one never can.
//   LIMIT-7. A host without recent responses gets at most a quarter of the free capacity, so some
//       remains however many hosts hang.
//   LIMIT-8. Enough consecutive failures open the breaker. After each pause, longer every time, it
//       is half-open and admits one probe. A response closes it.
//   LIMIT-9. Throttling halves a host's concurrency; each round of responses adds one (AIMD).
//   LIMIT-18. What a host's own limit allows beyond the node's default never takes the last quarter
//       of the capacity.

import { assert } from '#base/assert'

/** The health signal that an attempt's outcome gives about its host. */
export type HostSignal =
  /** The host responded, with any status that is not throttling. */
  | 'ANSWERED'
  | 'THROTTLED'
  /** No connection, or no response. */
  | 'SILENT'
  /** No request reached the network. */
  | 'NONE'

export interface HostWait {
  readonly reason: 'SILENT' | 'THROTTLED' | 'BUSY'
  /** On the caller's clock; 0: until another attempt to the host ends. */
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
}

/** What is known of the connections to a host. */
export interface HostPool {
  /** Replaces `perHostMax`. */
  readonly ownLimit?: number | undefined
  /** How long a request occupies a connection. */
  readonly latencyMs?: number | undefined
}

export interface CircuitBreakerOptions {
  /** Attempts in flight, over all hosts. */
  readonly concurrency: number
  /** Connections to one host. */
  readonly perHostMax: number
  /** Absent: attempts are not bound to connections. */
  readonly poolOf?: (host: string) => HostPool
}

export const hostLimits = {
  /** Consecutive failures that open a breaker. A slow or throttled one counts up to 7 times. */
  failureThreshold: 20,
  failureWeightMax: 7,
  /** A failure counts once more for each such interval that it took. */
  slowFailureMs: 1_000,
  /** The first pause of an open breaker; it doubles with each failed probe. */
  pauseMs: 100,
  /** The longest pause, not counting the duration of the last probe. */
  pauseMsMax: 5_000,
  /** Cap on the duration of a failed attempt that is added to the pause. */
  tookMsMax: 30_000,
  /** The longest Retry-After that an open breaker honours. */
  retryAfterMsMax: 5 * 60_000,
  /** For this long after its first request, a host is expected to respond at any moment. */
  freshMs: 250,
  /** Attempts that wait for a connection bridge the commits of grant and result, for this long. */
  aheadMs: 250,
  /** In flight to a host of unknown latency: what the queue of a broker connection holds. */
  untimedMax: 1_024,
  /** Tracked hosts; idle ones with a closed breaker are evicted first. */
  hostsMax: 10_000,
} as const

/** The share of all capacity that probes may use. */
const probesShare = 0.125
/** The share of the free capacity that a host without recent responses may use. */
const unknownShare = 0.25
/** The share of all capacity up to which a raised limit counts (LIMIT-18). */
export const raisedShare = 0.75
const windowMs = 500

interface Host {
  inFlight: number
  /** When `inFlight` last rose from zero. */
  busySinceMs: number
  /** Start of the current window; then the responses in it and in the previous one. */
  windowFromMs: number
  answered: number
  answeredBefore: number
  /** The concurrency limit after throttling; Infinity if there is none. */
  share: number
  sharedAtMs: number
  failures: number
  /** Undefined while the breaker is closed. */
  open: OpenState | undefined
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

  /** Admits an attempt; undefined if the host has no capacity now. */
  enter(name: string, nowMs: number): HostPermit | undefined {
    const known = this.hosts.get(name)
    if (this.roomOf(name, known, nowMs) < 1) return undefined
    const host = known ?? this.added(name, nowMs)
    if (host.inFlight === 0) host.busySinceMs = nowMs
    host.inFlight += 1
    this.inFlight += 1
    const { open } = host
    if (open !== undefined) {
      open.isProbing = true
      this.probes += 1
    }
    return { host: name, atMs: nowMs, isProbe: open !== undefined, isElsewhere: false }
  }

  /** Another node runs the attempt. */
  moveAway(permit: HostPermit): void {
    if (permit.isElsewhere) return
    permit.isElsewhere = true
    this.inFlight -= 1
  }

  /** The number of attempts that could be admitted now. */
  roomAt(name: string, nowMs: number): number {
    return this.roomOf(name, this.hosts.get(name), nowMs)
  }

  /** The host just got its first requests and none has failed, so capacity is likely soon. */
  isFresh(name: string, nowMs: number): boolean {
    const host = this.hosts.get(name)
    if (host === undefined || host.open !== undefined || host.failures > 0) return false
    return nowMs - host.busySinceMs < hostLimits.freshMs && answeredLately(host, nowMs) === 0
  }

  /** Responses within the last second. */
  answersOf(name: string, nowMs: number): number {
    const host = this.hosts.get(name)
    return host === undefined ? 0 : answeredLately(host, nowMs)
  }

  /** Why attempts have to wait; undefined if the host has capacity. */
  waitAt(name: string, nowMs: number): HostWait | undefined {
    const host = this.hosts.get(name)
    if (this.roomOf(name, host, nowMs) >= 1) return undefined
    const open = host?.open
    if (open === undefined) {
      const reason = (host?.share ?? 0) === Infinity ? 'BUSY' : 'THROTTLED'
      return { reason, untilMs: 0 }
    }
    const { reason, untilMs, sinceMs } = open
    return { reason, untilMs: Math.max(untilMs, nowMs), sinceMs }
  }

  /** Why the breaker is open or half-open; undefined if it is closed. */
  openReason(name: string): OpenState['reason'] | undefined {
    return this.hosts.get(name)?.open?.reason
  }

  /** When the breaker becomes half-open; 0 if it is closed. */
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

  /** The attempt ended or never started (NONE). `retryAfterMs` is the host's requested delay. */
  leave(permit: HostPermit, signal: HostSignal, nowMs: number, retryAfterMs = 0): void {
    const host = this.hosts.get(permit.host)
    assert(
      host !== undefined && host.inFlight > 0,
      'an attempt enters before it leaves',
      () => permit,
    )
    host.inFlight -= 1
    if (!permit.isElsewhere) this.inFlight -= 1
    if (permit.isProbe) {
      this.probes -= 1
      if (host.open !== undefined) host.open.isProbing = false
    }
    if (signal === 'NONE') return
    if (signal === 'ANSWERED') {
      answered(host, permit, nowMs)
      return
    }
    if (signal === 'THROTTLED') halve(host, permit, nowMs)
    // Attempts that were in flight when the breaker opened add no information.
    if (host.open !== undefined && !permit.isProbe) return
    const tookMs = Math.min(nowMs - permit.atMs, hostLimits.tookMsMax)
    const pauseMs =
      signal === 'SILENT' ? tookMs : Math.min(retryAfterMs, hostLimits.retryAfterMsMax)
    failed(host, signal, pauseMs, nowMs)
  }

  private roomOf(name: string, host: Host | undefined, nowMs: number): number {
    const { concurrency, perHostMax } = this.options
    const open = host?.open
    if (open !== undefined) {
      if (open.isProbing || nowMs < open.untilMs) return 0
      return this.probes < Math.max(1, concurrency * probesShare) ? 1 : 0
    }
    const free = Math.max(0, concurrency - this.inFlight)
    const pool = this.options.poolOf?.(name)
    const connections = pool?.ownLimit ?? perHostMax
    const inFlight = host?.inFlight ?? 0
    const lately = host === undefined ? 0 : answeredLately(host, nowMs)
    let max = inFlightMax(connections, lately, pool)
    if (connections > perHostMax) {
      const spare = concurrency * raisedShare - (this.inFlight - inFlight)
      max = Math.max(inFlightMax(perHostMax, lately, pool), Math.min(max, spare))
    }
    if (lately === 0) max = Math.min(max, Math.max(1, free * unknownShare))
    return Math.max(0, Math.floor(Math.min(max, host?.share ?? Infinity)) - inFlight)
  }

  private added(name: string, nowMs: number): Host {
    if (this.hosts.size >= hostLimits.hostsMax) this.forget(nowMs)
    const host: Host = {
      inFlight: 0,
      busySinceMs: nowMs,
      windowFromMs: nowMs,
      answered: 0,
      answeredBefore: 0,
      share: Infinity,
      sharedAtMs: -Infinity,
      failures: 0,
      open: undefined,
    }
    this.hosts.set(name, host)
    return host
  }

  /** Evicts idle hosts with a closed breaker; if that is not enough, all with none in flight. */
  private forget(nowMs: number): void {
    const drop = (isIt: (host: Host) => boolean): void => {
      for (const [name, host] of this.hosts) {
        if (host.inFlight === 0 && isIt(host)) this.hosts.delete(name)
      }
    }
    drop((host) => host.open === undefined && answeredLately(host, nowMs) === 0)
    if (this.hosts.size >= hostLimits.hostsMax) drop(() => true)
  }
}

/** LIMIT-6. More would only wait for a connection, in slots that other hosts could use. */
function inFlightMax(connections: number, lately: number, pool: HostPool | undefined): number {
  if (pool === undefined) return connections + lately
  if (pool.latencyMs === undefined) return Math.min(connections + lately, hostLimits.untimedMax)
  const carried = Math.ceil((connections * hostLimits.aheadMs) / pool.latencyMs)
  return connections + Math.min(lately, carried)
}

function answered(host: Host, permit: HostPermit, nowMs: number): void {
  advanceWindow(host, nowMs)
  host.answered += 1
  // This attempt started before the host requested a pause, so it does not close the breaker.
  if (host.open?.reason === 'THROTTLED' && !permit.isProbe) return
  host.failures = 0
  host.open = undefined
  if (host.share === Infinity) return
  host.share += 1 / host.share
  if (host.share > 2 * answeredLately(host, nowMs) + wideShare) host.share = Infinity
}

/** A limit that exceeds twice the recent responses by this much is dropped. */
const wideShare = 32

/** Halves once for all attempts that were in flight at the first throttling (LIMIT-9). */
function halve(host: Host, permit: HostPermit, nowMs: number): void {
  if (permit.atMs <= host.sharedAtMs) return
  host.share = Math.max(1, Math.floor(Math.min(host.share, host.inFlight + 1) / 2))
  host.sharedAtMs = nowMs
}

/** `pauseMs` is the duration of a SILENT attempt, or the delay that a THROTTLED one requested. */
function failed(host: Host, signal: OpenState['reason'], pauseMs: number, nowMs: number): void {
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

function answeredLately(host: Host, nowMs: number): number {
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
