// Moves attempts away from a node that cannot send them. The node offers its lease to a peer, which
// steals it (dispatch/executors/work-stealing.ts). The peer's try is also the probe that tells a
// dead receiver from a lost route, a firewall or a broken resolver here. No leadership moves, so
// one tenant's firewall does not disturb the others.
//   DIVERT-1. An attempt that has certainly sent nothing counts only if no peer takes it. Until
//       then, neither retry rules nor circuit breakers see its failure.
//   DIVERT-2. A request that may have arrived always counts, but its retry is offered to the
//       other nodes, once.
//   DIVERT-3. A node never sends under a lease that a peer may have taken.
//   DIVERT-4. If a lease cannot move, the peer relays the attempt within it. A task gets no new
//       lease after its start deadline or maximum age, so one node's firewall would otherwise turn
//       such tasks into dead letters.
//   DIVERT-5. A peer without a free connection to the host answers that it is busy, which costs no
//       attempt. A retry then runs where it is.

import { defined } from '#base/assert'
import type { NodeId, RaftGroupId } from '#base/brand'
import { type Clock, pause, waitAtMost } from '#base/clock'
import type { LeaseOffer, NodeCalls, OfferAnswer } from '#engine/cluster/node-calls'
import type { AttemptReport, RunningAttempt } from '#engine/delivery/attempt'
import { isStaleConnection } from '#engine/delivery/failures'
import type { HostConnections } from '#engine/delivery/host-connections'
import { setBounded } from '#engine/kernel/caches'
import type { Sending } from '#engine/dispatch/executors/attempt-run'
import { buildNotSentReport } from '#engine/dispatch/executors/executor-session'
import type { LimitView } from '#engine/dispatch/scopes/limit-view'
import type { OfferedLease } from '#engine/dispatch/executors/steal-calls'
import { wouldEndIfReleased } from '#engine/dispatch/executors/work-stealing'
import { hostOfTask } from '#engine/shard/task-host'
import { isUndelivered } from '#engine/shard/task-output'
import { type AttemptRecord, idOf } from '#machine'
import { LateMoves } from './late-moves.ts'
import { type Destination, type Helper, Reachability } from './reachability.ts'
import { RelayedAttempt } from './relayed-attempt.ts'

const egressLimits = {
  /** A peer that has left an offer unanswered gets no retries for this long. */
  silentMs: 30_000,
  /** An attempt that no peer has room for waits this long before it is given back. */
  beforeReleaseMs: 500,
  /** Two offers and the wait for a connection must fit into the lease's ten spare seconds. */
  offerMs: 2_000,
  /** A relayed try may use this much of those seconds. It needs a quarter of its timeout. */
  relayOvertimeMs: 3_000,
  /** The most nodes that try one attempt. */
  nodesMax: 3,
  /** An attempt that has been forgotten is treated as a new one, which only costs time. */
  rememberedAttemptsMax: 10_000,
} as const

interface Move {
  /**
   * FAILED: this node has tried the attempt in vain. DIVERTED: it expects to, since it needs a
   * helper. RETRY (DIVERT-2) and TRIAL (DIVERT-7) are optional, and may as well run here.
   */
  readonly reason: 'FAILED' | 'DIVERTED' | 'RETRY' | 'TRIAL'
  readonly peers: readonly NodeId[]
  readonly failedNodes: readonly number[]
}

/** The state of an attempt while this node has its lease. */
class Trip implements RunningAttempt {
  readonly sending: Sending
  readonly beganMs: number
  readonly done: (report: AttemptReport) => void
  running: RunningAttempt | undefined
  isCut = false

  constructor(sending: Sending, beganMs: number, done: Trip['done']) {
    this.sending = sending
    this.beganMs = beganMs
    this.done = done
  }

  cut(why: string): void {
    this.isCut = true
    this.running?.cut(why)
  }
}

interface Options {
  readonly self: NodeId
  readonly sessionId: number
  readonly clock: Clock
  readonly cluster: () => NodeCalls
  /** Returns the peers that could send, the most promising first. */
  readonly listPeers: () => readonly NodeId[]
  readonly steal: (group: RaftGroupId, lease: OfferedLease) => Promise<OfferAnswer['outcome']>
  readonly connections: Pick<HostConnections, 'countFree'>
  readonly limits: LimitView
  /** Gives back the tokens of slow rates, which have not been earned again during `heldMs`. */
  readonly refund: (sending: Sending, heldMs: number) => void
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  readonly onFatal: (error: unknown) => void
}

export class EgressFailover {
  /** The number of attempts that peers have taken from this node. */
  movedCount = 0
  readonly reachability: Reachability
  readonly #options: Options
  readonly #lateMoves: LateMoves
  /** The attempts that may come back under a new lease, and why they left. */
  readonly #givenAway = new Map<string, 'RETRY' | 'NEEDS_TOKEN'>()
  /** The number of leases that this node is taking, by host. Each will need a connection. */
  readonly #incoming = new Map<string, number>()
  readonly #relayed = new Map<RelayedAttempt, Promise<AttemptReport>>()
  readonly #silentUntilMs = new Map<NodeId, number>()
  #queuedCount = 0
  #isStopping = false

  constructor(options: Options) {
    this.#options = options
    this.reachability = new Reachability(options.clock)
    this.#lateMoves = new LateMoves(options.clock, options.limits)
  }

  /** Runs an attempt here or gives it to a peer. In that case its report is NOT_SENT. */
  start(sending: Sending, done: (report: AttemptReport) => void): RunningAttempt {
    const trip = new Trip(sending, this.#options.clock.monotonicMs(), done)
    const firstMove = this.#planFirstMove(sending)
    if (firstMove === undefined) this.#tryHere(trip, undefined)
    else this.#moveOrTryHere(trip, firstMove).catch(this.#options.onFatal)
    return trip
  }

  /** Waits for the relayed attempts, which this node's executor does not know. */
  async stop(graceMs: number): Promise<void> {
    this.#isStopping = true
    if (this.#relayed.size === 0) return
    const ended = Promise.all(this.#relayed.values())
    await waitAtMost(this.#options.clock, graceMs, ended)
    for (const relayed of this.#relayed.keys()) relayed.interrupt()
    await ended
  }

  async answerOffer(offer: LeaseOffer): Promise<OfferAnswer> {
    const { group, destination, lease, mayQueue, trialOf } = offer
    const known = this.reachability.note(destination)
    const { isReached } = known
    if (known.refusesOffers) return { outcome: 'REFUSED', isReached }
    const [host = ''] = destination.split(credentialSeparator)
    const isWebhook = /^https?:/.test(idOf(host))
    const incoming = this.#incoming.get(host) ?? 0
    if (isWebhook && !mayQueue && this.#options.connections.countFree(host) <= incoming)
      return { outcome: 'BUSY', isReached, lacksConnection: true }
    if (trialOf !== undefined) known.offeredTrials.set(trialOf, lease.key)
    this.#incoming.set(host, incoming + 1)
    try {
      return { outcome: await this.#options.steal(group, lease), isReached: known.isReached }
    } finally {
      const left = (this.#incoming.get(host) ?? 0) - 1
      if (left > 0) this.#incoming.set(host, left)
      else this.#incoming.delete(host)
    }
  }

  /** Forgets old trouble. Without any, an attempt does not have to work out its destination. */
  prune(): void {
    this.reachability.prune()
    this.#lateMoves.prune()
    if (this.reachability.isEmpty) this.#givenAway.clear()
  }

  #tryHere(trip: Trip, refused: Move | undefined): void {
    const known = this.#find(trip.sending)
    const helper = known?.helper
    known?.recordTry(this.#options.clock.monotonicMs())
    trip.running = trip.sending.send((report) => {
      const { sending } = trip
      trip.running = undefined
      if (!trip.isCut) this.#record(sending, report, helper)
      // An attempt that came back with a new token runs here only if the peers have refused it.
      const isLastTry = trip.isCut || refused?.reason === 'FAILED' || !mayMove(sending, report)
      const move = isLastTry ? undefined : this.#planFailover(sending)
      if (move === undefined) trip.done(report)
      else this.#moveOrFail(trip, move, report).catch(this.#options.onFatal)
    })
  }

  async #moveOrTryHere(trip: Trip, move: Move): Promise<void> {
    const moved = await this.#offerBeforeTry(trip, move)
    if (moved === undefined) this.#tryHere(trip, move)
    else trip.done(moved)
  }

  async #moveOrFail(trip: Trip, move: Move, failure: AttemptReport): Promise<void> {
    trip.done((await this.#offerWithinRate(trip, move)) ?? failure)
  }

  /** Decides whether peers should get the attempt before this node has tried it. */
  #planFirstMove(sending: Sending): Move | undefined {
    const { clock, listPeers } = this.#options
    const { attempts } = sending.task
    const known = this.#find(sending)
    const leftAs = known && this.#givenAway.get(nameAttempt(sending))
    // Another slow failure here would make the new token as late as the last one.
    if (leftAs === 'NEEDS_TOKEN' && known?.hasFailed) return this.#planFailover(sending)
    // A node tries whatever it has taken, or an attempt could circle for ever.
    if (sending.failedNodes !== undefined) return undefined
    if (known?.helper !== undefined && clock.monotonicMs() < known.helper.probeAtMs)
      return { reason: 'DIVERTED', peers: listPeers(), failedNodes: [] }
    if (isTrial(sending, known)) return { reason: 'TRIAL', peers: listPeers(), failedNodes: [] }
    // A retry comes back if its peer could not send it after all, and that would happen again.
    if (!isUnanswered(attempts.at(-1)) || leftAs === 'RETRY') return undefined
    this.#remember(sending, 'RETRY')
    return { reason: 'RETRY', peers: this.#listPeersForRetry(sending), failedNodes: [] }
  }

  #listPeersForRetry({ task }: Sending): NodeId[] {
    const { self, clock, listPeers } = this.#options
    const countTimeouts = (node: NodeId): number =>
      task.attempts.filter((one) => one.nodeId === node && isUnanswered(one)).length
    const answers = (peer: NodeId): boolean =>
      clock.monotonicMs() >= (this.#silentUntilMs.get(peer) ?? -Infinity)
    return listPeers().filter((one) => answers(one) && countTimeouts(one) < countTimeouts(self))
  }

  #planFailover(sending: Sending): Move | undefined {
    const failedNodes = [...(sending.failedNodes ?? []), this.#options.self]
    const peers = this.#options.listPeers().filter((peer) => !failedNodes.includes(peer))
    if (peers.length === 0 || failedNodes.length >= egressLimits.nodesMax) return undefined
    return { reason: 'FAILED', peers, failedNodes }
  }

  async #offerBeforeTry(trip: Trip, move: Move): Promise<AttemptReport | undefined> {
    const report = await this.#offer(trip, move)
    // After slow refusals, the rest of the lease is too short for a first try from here.
    const isLate = this.#options.clock.monotonicMs() - trip.beganMs > egressLimits.offerMs
    return report ?? (isLate || trip.isCut ? this.#buildRelease() : undefined)
  }

  async #offerWithinRate(trip: Trip, move: Move): Promise<AttemptReport | undefined> {
    const { clock, refund } = this.#options
    const { sending } = trip
    const heldMs = clock.monotonicMs() - trip.beganMs
    // The attempt may have to be relayed, and then only has the rest of its timeout.
    const waitMsMax = Math.max(0, (sending.attempt.timeoutMs - heldMs) / 2)
    const waitMs = this.#lateMoves.reserve(sending.task, heldMs, waitMsMax)
    if (waitMs === 'NEEDS_TOKEN') {
      this.#remember(sending, 'NEEDS_TOKEN')
      refund(sending, heldMs)
      return this.#buildRelease()
    }
    if (waitMs > 0) await pause(clock, waitMs)
    return trip.isCut ? this.#buildRelease() : await this.#offer(trip, move)
  }

  /** Offers the lease to two peers at most. Returns the attempt's report, unless all refuse. */
  async #offer(trip: Trip, move: Move): Promise<AttemptReport | undefined> {
    const known = this.reachability.note(nameDestination(trip.sending))
    const isHelper = (peer: NodeId): number => Number(peer === known.helper?.node)
    const peers = move.peers.toSorted((a, b) => isHelper(b) - isHelper(a))
    const isOptional = move.reason === 'RETRY' || move.reason === 'TRIAL'
    const fullPeers: NodeId[] = []
    let mustRelease = false
    for (const node of peers.slice(0, egressLimits.nodesMax - 1)) {
      let answer = await this.#offerTo(node, trip.sending, move, { mayQueue: false })
      if (answer === 'MUST_RELAY') {
        // A mere retry after a timeout is not worth a relay, and a relay reports no trial.
        if (move.reason === 'TRIAL' || (isOptional && known.helper === undefined)) continue
        const report = mustRelease ? this.#buildRelease() : await this.#relay(trip, node)
        if (isUnanswered(report)) return report
        const isBusy = report.outcome === 'NOT_SENT'
        if (!isBusy && !hasFailedUnsent(report)) {
          this.reachability.note(nameDestination(trip.sending)).acceptHelper(node)
          return report
        }
        answer = { outcome: isBusy ? 'BUSY' : 'REFUSED', isReached: isBusy && isHelper(node) > 0 }
      }
      if (answer?.isReached) known.acceptHelper(node)
      else if (known.helper?.node === node) known.helper = undefined
      if (answer?.outcome === 'TAKEN') return this.#buildRelease()
      if (answer?.lacksConnection && !isOptional) fullPeers.push(node)
      // A silent peer may have taken the lease (DIVERT-3), and a busy helper can send it later.
      const isAwaited = answer?.outcome === 'BUSY' && answer.isReached && known.helper !== undefined
      if (answer === undefined || (isAwaited && !isOptional)) mustRelease = true
    }
    if (fullPeers.length > 0) {
      if (await this.#queueAtPeer(trip.sending, move, fullPeers)) return this.#buildRelease()
      mustRelease = true
    }
    if (mustRelease) await pause(this.#options.clock, egressLimits.beforeReleaseMs)
    return mustRelease || trip.isCut ? this.#buildRelease() : undefined
  }

  /**
   * A peer with a backlog of its own never has a free connection. So an attempt that cannot run
   * here waits in a peer's pool, which releases it at no cost if its turn does not come. The peers
   * alternate, since long jobs may hold the connections of one. Returns whether the lease moved.
   */
  async #queueAtPeer(sending: Sending, move: Move, peers: readonly NodeId[]): Promise<boolean> {
    this.#queuedCount += 1
    const peer = defined(peers[this.#queuedCount % peers.length], 'a busy peer')
    const answer = await this.#offerTo(peer, sending, move, { mayQueue: true })
    return answer !== 'MUST_RELAY' && answer?.outcome === 'TAKEN'
  }

  async #offerTo(
    peer: NodeId,
    sending: Sending,
    move: Move,
    { mayQueue }: { mayQueue: boolean },
  ): Promise<OfferAnswer | 'MUST_RELAY' | undefined> {
    const { self, clock, sessionId } = this.#options
    const { group, task, attempt } = sending
    if (wouldEndIfReleased(task, clock.wallMs() + egressLimits.offerMs)) return 'MUST_RELAY'
    const destination = nameDestination(sending)
    const known = this.reachability.note(destination)
    const lease = { key: task.key, sessionId, token: attempt.token, failedNodes: move.failedNodes }
    const trialOf = isTrial(sending, known) ? self : undefined
    const answer = await this.#ask(peer, { group, destination, lease, mayQueue, trialOf })
    if (answer?.outcome === 'TAKEN') {
      this.movedCount += 1
      if (trialOf !== undefined) known.recordTrial()
    }
    return answer
  }

  #ask(peer: NodeId, offer: LeaseOffer): Promise<OfferAnswer | undefined> {
    const asked = this.#options.cluster().call(peer, 'offerLease', offer, egressLimits.offerMs)
    return asked.catch(() => {
      this.#silentUntilMs.set(peer, this.#options.clock.monotonicMs() + egressLimits.silentMs)
      return undefined
    })
  }

  async #relay(trip: Trip, peer: NodeId): Promise<AttemptReport> {
    const { clock, cluster } = this.#options
    const { timeoutMs } = trip.sending.attempt
    const leftMs = trip.beganMs + timeoutMs + egressLimits.relayOvertimeMs - clock.monotonicMs()
    if (trip.isCut || this.#isStopping || leftMs < timeoutMs / 4)
      return buildNotSentReport(clock, 'it is too late to relay it')
    const attempt = { ...trip.sending.attempt, timeoutMs: Math.min(timeoutMs, Math.floor(leftMs)) }
    const relayed = new RelayedAttempt({ clock, cluster: cluster(), peer, attempt })
    trip.running = relayed
    const ended = relayed.run().finally(() => this.#relayed.delete(relayed))
    this.#relayed.set(relayed, ended)
    return await ended
  }

  /** `helper` is the one that the destination had when the try began. */
  #record(sending: Sending, report: AttemptReport, helper: Helper | undefined): void {
    if (report.outcome === 'SUCCEEDED' || report.status > 0) {
      const known = this.#find(sending)
      // A long request may have connected before the trouble began.
      if (known === undefined || known.helper !== helper) return
      known.recordAnswer()
      if (sending.failedNodes !== undefined) this.#announceAnswer(sending, known)
    } else if (mayMove(sending, report) || isUnanswered(report)) {
      const destination = nameDestination(sending)
      const kind = isUnanswered(report) ? 'UNANSWERED' : 'UNSENT'
      if (!this.reachability.note(destination).recordFailure(kind, helper)) return
      const fields = { destination, peer: helper?.node, error: report.error }
      this.#options.warn('a peer sends to a destination that this node cannot reach', fields)
    }
  }

  /** The nodes that failed would otherwise learn it with their next offer, after a long wait. */
  #announceAnswer(sending: Sending, known: Destination): void {
    const { self, cluster } = this.#options
    const { task, failedNodes = [] } = sending
    const news = { destination: nameDestination(sending), node: self }
    const timedOut = task.attempts.filter(isUnanswered).map(({ nodeId }) => nodeId)
    for (const [peer, key] of known.offeredTrials) {
      if (key !== task.key || timedOut.length > 0) continue
      known.offeredTrials.delete(peer)
      void cluster().tryCall(peer, 'reached', { ...news, isTrial: true })
    }
    if (known.isReached) return
    known.isReached = true
    for (const peer of new Set([...failedNodes, ...timedOut]))
      void cluster().tryCall(peer, 'reached', news)
  }

  #find(sending: Sending): Destination | undefined {
    return this.reachability.isEmpty ? undefined : this.reachability.find(nameDestination(sending))
  }

  #remember(sending: Sending, reason: 'RETRY' | 'NEEDS_TOKEN'): void {
    setBounded(this.#givenAway, nameAttempt(sending), reason, egressLimits.rememberedAttemptsMax)
  }

  #buildRelease(): AttemptReport {
    return buildNotSentReport(this.#options.clock, 'it was left to another node')
  }
}

const credentialSeparator = ' with credential '

/** A credential may need a token from another host, so it makes a destination of its own. */
function nameDestination({ task, attempt: { webhook } }: Sending): string {
  return hostOfTask(task) + (webhook?.credential ? credentialSeparator + webhook.credential : '')
}

/** The name stays the same when the lease is released and granted again. */
function nameAttempt({ group, task, attempt }: Sending): string {
  return `${group} ${task.number} ${attempt.attempt}`
}

function isTrial({ task }: Sending, known: Destination | undefined): boolean {
  return known?.needsTrial === true && !task.attempts.some(isUnanswered)
}

/** A node gets no help with a request that its own configuration forbids. */
function mayMove({ failedNodes }: Sending, report: AttemptReport): boolean {
  if (!hasFailedUnsent(report)) return false
  return report.details?.kind !== 'BLOCKED' || failedNodes !== undefined
}

/** The kind alone is not enough, since a connection can also break after the request was sent. */
function hasFailedUnsent({ outcome, details }: AttemptReport): boolean {
  return outcome === 'FAILED_RETRYABLE' && isUndelivered(details?.kind)
}

function isUnanswered(end: AttemptReport | AttemptRecord | undefined): boolean {
  if (end !== undefined && isStaleConnection(end)) return false
  return (end?.outcome === 'TIMED_OUT' || end?.outcome === 'BROKEN_OFF') && end.status === 0
}
