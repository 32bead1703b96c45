// Sends attempts through a peer when this node cannot reach their host. A request that could not
// even connect is tried from another node at once, as part of the same attempt. That try is also
// the probe that tells a dead receiver from a lost route, a firewall or a broken resolver here.
// No leadership moves, so one tenant's firewall does not disturb the others.
//   DETOUR-1. A failure to connect costs an attempt only if the peers that were asked have just
//       failed too. Until then neither retry rules nor circuit breakers see it.
//   DETOUR-2. Only a request that was certainly not sent is tried elsewhere, and never one that
//       this node's configuration forbids.
//   DETOUR-5. All tries of an attempt end within its lease. An expired lease would leave a request
//       in doubt that was never sent, and an at-most-once task would fail.

import type { NodeId } from '#base/brand'
import { type Clock, pause, waitAtMost } from '#base/clock'
import type { NodeCalls } from '#engine/cluster/node-calls'
import type {
  Attempt,
  AttemptReport,
  Executor,
  ExpectedWebhook,
  RunningAttempt,
  WebhookLimits,
} from '#engine/delivery/attempt'
import { joinKey } from '#machine'
import { RelayedAttempt } from './relayed-attempt.ts'

const detourLimits = {
  /** The time until this node tries the host itself again. It doubles with each failure. */
  restMsMin: 5_000,
  restMsMax: 40_000,
  /** After the peers have failed too, they are left alone for this long. */
  downMs: 5_000,
  /** A detour is forgotten if no attempt has tested it for this long after its rest. */
  forgetMs: 60_000,
  /** An attempt that no peer has room for waits this long before it is given back. */
  crowdedMs: 500,
  /**
   * All tries together may exceed the attempt's timeout by this much. Of the lease's ten spare
   * seconds, the last try may need five to wait for a connection, and its report needs the rest.
   */
  overtimeMs: 3_000,
  /** A peer is asked only if it can give the receiver this share of the attempt's timeout. */
  timeoutShareMin: 0.25,
  peersMax: 2,
  hostsMax: 1_000,
} as const

interface Detour {
  /** The peer that reaches the host. It is undefined if the host is down for everybody. */
  via: NodeId | undefined
  untilMs: number
  restMs: number
  /**
   * True once this node has failed again after a peer's success. A single failure proves nothing,
   * since the receiver may have come up between the two tries.
   */
  isConfirmed: boolean
}

interface Options {
  readonly local: Executor
  readonly clock: Clock
  readonly cluster: () => NodeCalls
  /** Returns the peers that could send an attempt, the most promising first. */
  readonly listPeers: () => readonly NodeId[]
  readonly onFatal: (error: unknown) => void
}

/** An attempt on its way, which may be tried on several nodes. */
class Trip implements RunningAttempt {
  /** The monotonic time at which the timeout of the last try must end (DETOUR-5). */
  readonly untilMs: number
  leg: RunningAttempt | undefined
  isCut = false

  constructor(untilMs: number) {
    this.untilMs = untilMs
  }

  cut(why: string): void {
    this.isCut = true
    this.leg?.cut(why)
  }
}

export class DetourExecutor implements Executor {
  readonly #options: Options
  readonly #detours = new Map<string, Detour>()
  /** The attempts that are with a peer. Each keeps its slot here, which bounds their number. */
  readonly #away = new Map<Trip, Promise<void>>()
  #isStopping = false

  constructor(options: Options) {
    this.#options = options
  }

  get inFlight(): number {
    return this.#options.local.inFlight + this.#away.size
  }

  get room(): number {
    return Math.max(0, this.#options.local.room - this.#away.size)
  }

  connectAhead(webhooks: readonly ExpectedWebhook[]): void {
    this.#options.local.connectAhead?.(webhooks)
  }

  configure(limits: WebhookLimits): void {
    this.#options.local.configure?.(limits)
  }

  start(attempt: Attempt, done: (report: AttemptReport) => void): RunningAttempt {
    const nowMs = this.#options.clock.monotonicMs()
    const trip = new Trip(nowMs + attempt.timeoutMs + detourLimits.overtimeMs)
    const detour = this.#detours.size === 0 ? undefined : this.#detours.get(nameHost(attempt))
    const isDetoured = detour?.via !== undefined && !this.#isStopping
    if (isDetoured && !this.#takeProbe(detour)) {
      this.#sendAway(trip, attempt, undefined, done)
      return trip
    }
    trip.leg = this.#options.local.start(attempt, (report) => {
      if (couldNotConnect(report) && this.#mayAskPeers(trip, attempt)) {
        if (isDetoured) detour.isConfirmed = true
        return this.#sendAway(trip, attempt, report, done)
      }
      if (detour !== undefined && wasAnswered(report)) this.#detours.delete(nameHost(attempt))
      done(report)
    })
    return trip
  }

  async stop(graceMs: number): Promise<void> {
    const { local, clock } = this.#options
    this.#isStopping = true
    const returned = Promise.all(this.#away.values())
    await Promise.all([local.stop(graceMs), waitAtMost(clock, graceMs, returned)])
    for (const { leg } of this.#away.keys()) if (leg instanceof RelayedAttempt) leg.interrupt()
    await returned
  }

  /** Forgets old detours. Without any, an attempt does not have to work out its host. */
  sweep(): void {
    const nowMs = this.#options.clock.monotonicMs()
    for (const [host, { via, untilMs }] of this.#detours) {
      if (nowMs > untilMs + (via === undefined ? 0 : detourLimits.forgetMs))
        this.#detours.delete(host)
    }
  }

  listWarnings(): string[] {
    const [first, ...others] = [...this.#detours].filter(([, { isConfirmed }]) => isConfirmed)
    if (first === undefined) return []
    const host = first[0].slice(first[0].indexOf('/') + 1)
    const hosts = others.length === 0 ? host : `${host} and ${others.length} more`
    return [
      `it cannot reach ${hosts}, so its peers send for it: check its routes, DNS and firewall`,
    ]
  }

  /** Lets one attempt try from this node when the rest is over, and begins the next rest. */
  #takeProbe(detour: Detour): boolean {
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs < detour.untilMs) return false
    detour.restMs = Math.min(2 * detour.restMs, detourLimits.restMsMax)
    detour.untilMs = nowMs + detour.restMs
    return true
  }

  #mayAskPeers(trip: Trip, attempt: Attempt): boolean {
    if (trip.isCut || this.#isStopping || this.#options.listPeers().length === 0) return false
    const detour = this.#detours.get(nameHost(attempt))
    return detour === undefined || detour.via !== undefined
  }

  #sendAway(
    trip: Trip,
    attempt: Attempt,
    failure: AttemptReport | undefined,
    done: (report: AttemptReport) => void,
  ): void {
    const returned = this.#tryPeers(trip, attempt, failure).then((report) => {
      this.#away.delete(trip)
      done(report)
    })
    this.#away.set(trip, returned.catch(this.#options.onFatal))
  }

  /** `ownFailure` is undefined if this node has not tried, because the host has a detour. */
  async #tryPeers(
    trip: Trip,
    attempt: Attempt,
    ownFailure: AttemptReport | undefined,
  ): Promise<AttemptReport> {
    const { clock, cluster, listPeers } = this.#options
    const host = nameHost(attempt)
    const via = this.#detours.get(host)?.via
    const peers = listPeers().toSorted((a, b) => Number(b === via) - Number(a === via))
    let peerFailure: AttemptReport | undefined
    for (const peer of peers.slice(0, detourLimits.peersMax)) {
      if (trip.isCut || this.#isStopping) break
      const timeoutMs = Math.min(attempt.timeoutMs, Math.floor(trip.untilMs - clock.monotonicMs()))
      if (timeoutMs < attempt.timeoutMs * detourLimits.timeoutShareMin) break
      const relayed = new RelayedAttempt({
        clock,
        cluster: cluster(),
        peer,
        attempt: { ...attempt, timeoutMs },
      })
      trip.leg = relayed
      const report = await relayed.run()
      if (report.outcome === 'NOT_SENT') continue
      if (!wasRefusedOrUnconnected(report)) {
        // A slow receiver may never answer in the time that is left. The peer did connect, so the
        // next attempt goes straight to it, and has its whole timeout.
        const wasHurried = report.outcome === 'TIMED_OUT' && timeoutMs < attempt.timeoutMs
        if (wasAnswered(report) || wasHurried) this.#record(host, peer)
        return report
      }
      peerFailure = report
    }
    if (peerFailure !== undefined || peers.length === 0) this.#record(host, undefined)
    // A peer that is known to reach the host may just have been busy, which costs no attempt.
    if (ownFailure !== undefined && (peerFailure !== undefined || via === undefined))
      return ownFailure
    await pause(clock, detourLimits.crowdedMs)
    return RelayedAttempt.buildReport(clock, 'NOT_SENT', 'never sent: no other node could send it')
  }

  #record(host: string, via: NodeId | undefined): void {
    const { restMsMin, downMs, hostsMax } = detourLimits
    const known = this.#detours.get(host)
    if (known?.via !== undefined && via !== undefined) known.via = via
    else if (known !== undefined || this.#detours.size < hostsMax) {
      const restMs = via === undefined ? downMs : restMsMin
      const untilMs = this.#options.clock.monotonicMs() + restMs
      this.#detours.set(host, { via, restMs, untilMs, isConfirmed: false })
    }
  }
}

function nameHost({ namespace, webhook, message }: Attempt): string {
  const host = webhook ? URL.parse(webhook.url)?.origin : `connection ${message.connection}`
  return joinKey(namespace, host ?? '')
}

function couldNotConnect({ outcome, details }: AttemptReport): boolean {
  return outcome === 'FAILED_RETRYABLE' && ['CONNECT', 'DNS', 'TLS'].includes(details?.kind ?? '')
}

/** A peer's own configuration may forbid the request too. */
function wasRefusedOrUnconnected(report: AttemptReport): boolean {
  const kind = report.details?.kind
  return couldNotConnect(report) || kind === 'BLOCKED' || kind === 'CONFIGURATION'
}

function wasAnswered({ outcome, status, details }: AttemptReport): boolean {
  return outcome === 'SUCCEEDED' || status > 0 || details?.kind === 'BROKER'
}
