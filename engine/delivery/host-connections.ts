// Decides how many connections this node may have to each webhook host: the node's default, a fixed
// limit for that host, or an adaptive one. The connection pool enforces the limit, and the circuit
// breakers admit a matching number of attempts. Hosts have the same names here as in the circuit
// breakers. For a Kafka connection, it remembers which broker leads each partition.

import type { Clock } from '#base/clock'
import { setBounded } from '#engine/kernel/caches'
import { connectionsPerOriginDefault } from '#engine/kernel/config-schema'
import { AdaptiveLimit } from './adaptive-limit.ts'
import type { AttemptReport, WebhookLimits } from './attempt.ts'
import { hostLimits, type HostPool, raisedShare } from './circuit-breaker.ts'
import { circuitLimits } from './circuit.ts'
import type { PartitionLeaders } from './partitions.ts'

/** A host's own limit. `max` is the ceiling of an adaptive one. */
export interface ConnectionSetting {
  readonly max: number
  readonly isAdaptive: boolean
}

/** A node's use of its connections to one host. It is sent between nodes. */
export interface ConnectionUse {
  readonly host: string
  readonly limit: number
  /**
   * Where the limit comes from. SLOTS means that the node's overall concurrency allows less than
   * the host's own limit (LIMIT-18).
   */
  readonly source: 'DEFAULT' | 'FIXED' | 'ADAPTIVE' | 'SLOTS'
  /** True if every connection is busy with an attempt. */
  readonly isFull: boolean
  /** The mean latency, or 0 if it is unknown. */
  readonly latencyMs: number
}

/** An attempt in flight. Give it to `end` exactly once. */
export interface ConnectionTicket {
  readonly name: string
  readonly host: Host
  /** The host's own connection limit, or undefined if it has none. */
  readonly ownLimit: number | undefined
  readonly isSpare: boolean
}

interface Options {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly limits: () => Omit<WebhookLimits, 'allowNetworks'>
  readonly settingOf: (host: string) => ConnectionSetting | undefined
  /** Returns whether only some routes are failing, which must not lower the host's limit. */
  readonly isTroubleLocal?: (host: string) => boolean
  /** Returns whether slow routes hold the host's connections (LIMIT-33). */
  readonly needsSpare?: (host: string) => boolean
}

/** After this long without an attempt, an adaptive limit starts over. */
export const adaptiveIdleMs = 60_000
/** The mean latency is a moving average over about this many responses. */
const responsesAveraged = 100
const spareConnections = 8

interface Host {
  inFlight: number
  /** The attempts in flight that may use a spare connection. */
  spareCount: number
  /** The attempts in flight that use the default pool. */
  defaultCount: number
  endedMs: number
  responses: number
  latencyMs: number
  adaptive: { readonly max: number; readonly finder: AdaptiveLimit } | undefined
}

export class HostConnections {
  private readonly options: Options
  private readonly hosts = new Map<string, Host>()
  private readonly leaders = new Map<string, PartitionLeaders>()
  private inFlight = 0

  constructor(options: Options) {
    this.options = options
  }

  begin(name: string): ConnectionTicket {
    const host = this.hosts.get(name) ?? this.addHost(name)
    let ownLimit = this.resolveOwnLimit(name, host)
    const isFull =
      host.inFlight - host.spareCount >= (ownLimit ?? this.options.limits().connectionsPerOrigin)
    const isSpare = (isFull || ownLimit !== undefined) && this.options.needsSpare?.(name) === true
    // Attempts with a limit of their own have a separate pool (webhook/connections.ts). For a host
    // without such a limit, that pool holds just the spare connections.
    const spareMax = isSpare ? this.computeSpareMax(host, ownLimit) : 0
    // Requests from before the host got its own limit count against that limit too.
    const earlier = Math.min(host.defaultCount, this.options.limits().connectionsPerOrigin)
    if (ownLimit !== undefined) ownLimit = Math.max(1, ownLimit - earlier) + spareMax
    else if (isSpare) ownLimit = spareMax
    else host.defaultCount += 1
    if (isSpare) host.spareCount += 1
    host.inFlight += 1
    this.inFlight += 1
    return { name, host, ownLimit, isSpare }
  }

  /** Takes the attempt's report after the retry rules have been applied. */
  end({ name, host, ownLimit, isSpare }: ConnectionTicket, report: AttemptReport): void {
    if (isSpare) host.spareCount -= 1
    if (ownLimit === undefined) host.defaultCount -= 1
    this.recordEnd(name, host, report)
  }

  /** Counts the further attempts at a host that would not have to wait for a connection. */
  countFree(name: string): number {
    const host = this.hosts.get(name)
    const limit = this.resolveOwnLimit(name, host) ?? this.options.limits().connectionsPerOrigin
    return Math.max(0, limit - (host?.inFlight ?? 0))
  }

  recordLeaders(name: string, topic: string, leaders: PartitionLeaders): void {
    if (this.leadersOf(name, topic) === leaders) return
    setBounded(this.leaders, `${name} ${topic}`, leaders, hostLimits.hostsMax)
  }

  leadersOf(name: string, topic: string): PartitionLeaders | undefined {
    return this.leaders.get(`${name} ${topic}`)
  }

  poolOf(name: string): HostPool {
    const host = this.hosts.get(name)
    const latencyMs = host === undefined || host.responses === 0 ? undefined : host.latencyMs
    const ownLimit = this.resolveOwnLimit(name, host)
    return { ownLimit, latencyMs, spareMax: host ? this.computeSpareMax(host, ownLimit) : 0 }
  }

  /** A number that the user has chosen may be all that the receiver can bear (LIMIT-33). */
  private computeSpareMax({ adaptive }: Host, ownLimit: number | undefined): number {
    if (ownLimit !== undefined)
      return Math.min(spareConnections, (adaptive?.max ?? ownLimit) - ownLimit)
    const isDefault = this.options.limits().connectionsPerOrigin === connectionsPerOriginDefault
    return isDefault ? spareConnections : 0
  }

  /**
   * Describes the use of the connections to a host. Returns undefined if this node has not sent it
   * a webhook.
   */
  describeUse(name: string): ConnectionUse | undefined {
    const host = this.hosts.get(name)
    if (host === undefined) return undefined
    const own = this.resolveOwnLimit(name, host)
    const wanted = own ?? this.options.limits().connectionsPerOrigin
    const limit = this.capToFreeSlots(wanted, this.inFlight - host.inFlight)
    const kind = own === undefined ? 'DEFAULT' : host.adaptive ? 'ADAPTIVE' : 'FIXED'
    const source = limit < wanted ? 'SLOTS' : kind
    return { host: name, limit, source, isFull: host.inFlight >= limit, latencyMs: host.latencyMs }
  }

  /**
   * Estimates the most webhooks per second that the limit allows. Returns undefined if the host has
   * not responded yet.
   */
  estimateRateMax(name: string): number | undefined {
    const latencyMs = this.hosts.get(name)?.latencyMs ?? 0
    const max = this.options.settingOf(name)?.max ?? this.options.limits().connectionsPerOrigin
    return latencyMs === 0 ? undefined : (this.capToFreeSlots(max, 0) * 1_000) / latencyMs
  }

  private capToFreeSlots(wanted: number, ofOthers: number): number {
    const { concurrency, connectionsPerOrigin } = this.options.limits()
    const spare = Math.floor(concurrency * raisedShare) - ofOthers
    return Math.min(wanted, Math.max(connectionsPerOrigin, spare))
  }

  private resolveOwnLimit(name: string, host: Host | undefined): number | undefined {
    const { settingOf, limits, clock } = this.options
    const setting = settingOf(name)
    if (setting?.isAdaptive !== true) {
      if (host !== undefined) host.adaptive = undefined
      return setting?.max
    }
    const { max } = setting
    const initial = limits().connectionsPerOrigin
    if (host === undefined) return Math.min(initial, max)
    const isStale = host.inFlight === 0 && clock.monotonicMs() - host.endedMs > adaptiveIdleMs
    if (host.adaptive?.max !== max || isStale) {
      host.adaptive = { max, finder: new AdaptiveLimit(initial, max) }
    }
    host.adaptive.finder.forgetThrottling(clock.monotonicMs() - circuitLimits.throttleEndMs)
    return host.adaptive.finder.limit
  }

  private recordEnd(
    name: string,
    host: Host,
    { outcome, startedAtMs, endedAtMs }: AttemptReport,
  ): void {
    host.inFlight -= 1
    this.inFlight -= 1
    host.endedMs = this.options.clock.monotonicMs()
    const tookMs = endedAtMs - startedAtMs
    const finder = host.adaptive?.finder
    const hasFailed = outcome !== 'SUCCEEDED' && outcome !== 'ACCEPTED'
    if (finder !== undefined && hasFailed && this.options.isTroubleLocal?.(name)) return
    if (outcome === 'THROTTLED') finder?.recordThrottled(tookMs, host.endedMs)
    if (outcome === 'TIMED_OUT') finder?.recordResponse(tookMs, host.endedMs)
    // Ignore the latency of errors. They often come immediately, and would make the receiver appear
    // to have spare capacity.
    if (hasFailed) return
    finder?.recordResponse(tookMs, host.endedMs)
    host.responses = Math.min(host.responses + 1, responsesAveraged)
    host.latencyMs += (tookMs - host.latencyMs) / host.responses
  }

  private addHost(name: string): Host {
    const host = {
      inFlight: 0,
      spareCount: 0,
      defaultCount: 0,
      endedMs: 0,
      responses: 0,
      latencyMs: 0,
      adaptive: undefined,
    }
    setBounded(this.hosts, name, host, hostLimits.hostsMax)
    return host
  }
}
