// Moves attempts away from a node that cannot send them. The node offers its lease to a peer, which
// steals it (scheduler/work-stealing.ts). The peer's try is also the probe that tells a dead
// receiver from a lost route, a firewall or a broken resolver here. No leadership moves, so one
// tenant's firewall does not disturb the others.
//   DIVERT-1. An attempt that has certainly sent nothing counts only if no peer takes it. Until
//       then, neither retry rules nor circuit breakers see its failure.
//   DIVERT-2. A request that may have arrived always counts, but its retry goes to another node.
//   DIVERT-3. A node never sends under a lease that a peer may have taken.
//   DIVERT-4. If a lease cannot move, the peer relays the attempt within it. A peer of 0.9.0 takes
//       no lease, and a task gets no new one after its start deadline or maximum age. Otherwise one
//       node's firewall would turn such tasks into dead letters.

import type { NodeId, RaftGroupId } from '#base/brand'
import { type Clock, pause, waitAtMost } from '#base/clock'
import type { NodeFinding } from '#engine/cluster/metadata/node-status'
import type { LeaseOffer, NodeCalls, OfferAnswer } from '#engine/cluster/node-calls'
import type { AttemptReport, RunningAttempt } from '#engine/delivery/attempt'
import { setBounded } from '#engine/kernel/caches'
import { SchedulerError } from '#engine/kernel/errors'
import { buildNotSentReport, type Sending } from '#engine/scheduler/executor-session'
import type { OfferedLease } from '#engine/scheduler/steal-calls'
import { wouldEndIfReleased } from '#engine/scheduler/work-stealing'
import { hostOfTask } from '#engine/shard/task-host'
import { isUndelivered } from '#engine/shard/task-output'
import { idOf } from '#machine'
import { RelayedAttempt } from './relayed-attempt.ts'

const egressLimits = {
  /** The time until this node tries a destination itself again. It doubles with each try. */
  restMsMin: 5_000,
  restMsMax: 40_000,
  /** A node that could not send refuses its peers' offers for this long. */
  refusalMs: 5_000,
  /** A peer that has left an offer unanswered gets no retries for this long. */
  silentMs: 30_000,
  /** A destination is forgotten after this long without a failure or an offer. */
  forgetMs: 100_000,
  /** An attempt that no peer has room for waits this long before it is given back. */
  crowdedMs: 500,
  /** Two offers and the wait for a connection must fit into the lease's ten spare seconds. */
  offerMs: 2_000,
  /** A relayed try may use this much of those seconds. It needs a quarter of its timeout. */
  relayOvertimeMs: 3_000,
  /** This many timeouts in a row are reported if a peer then delivers. */
  suspiciousTimeouts: 3,
  /** The most nodes that try one attempt. */
  nodesMax: 3,
  destinationsMax: 1_000,
} as const

/** What this node knows about a destination that it or a peer has trouble with. */
interface Destination {
  notedAtMs: number
  refusesUntilMs: number
  /** This node's failures since its last answer from the destination. */
  unsentCount: number
  unansweredCount: number
  /** True if this node has delivered what a peer could not, and has not failed since. */
  isReached: boolean
  /** The peer that reaches the destination, and gets the attempts until this node does too. */
  helper?: Helper | undefined
}

interface Helper {
  readonly node: NodeId
  restMs: number
  probeAtMs: number
  /**
   * True once this node has failed again. A single failure proves nothing, since the receiver may
   * have come up between the two tries.
   */
  isNeeded?: boolean
}

/** The state of an attempt while this node has its lease. */
interface Trip {
  readonly sending: Sending
  readonly beganMs: number
  running: RunningAttempt | undefined
  isCut: boolean
}

interface Options {
  readonly self: NodeId
  readonly sessionId: number
  readonly clock: Clock
  readonly cluster: () => NodeCalls
  /** Returns the peers that could send, the most promising first. */
  readonly listPeers: () => readonly NodeId[]
  readonly steal: (group: RaftGroupId, lease: OfferedLease) => Promise<OfferAnswer['outcome']>
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  readonly onFatal: (error: unknown) => void
}

export class EgressFailover {
  /** The number of attempts that peers have taken from this node. */
  movedCount = 0
  readonly #options: Options
  readonly #destinations = new Map<string, Destination>()
  readonly #relayed = new Map<RelayedAttempt, Promise<AttemptReport>>()
  readonly #silentUntilMs = new Map<NodeId, number>()
  #isStopping = false

  constructor(options: Options) {
    this.#options = options
  }

  /** Runs an attempt here or gives it to a peer. In that case its report is NOT_SENT. */
  start(sending: Sending, done: (report: AttemptReport) => void): RunningAttempt {
    const { self, clock, listPeers, onFatal } = this.#options
    const helper = this.#find(sending)?.helper
    const trip: Trip = { sending, beganMs: clock.monotonicMs(), running: undefined, isCut: false }
    const offer = (peers: readonly NodeId[], failedNodes: number[], orElse: () => void): void => {
      this.#offer(trip, peers, failedNodes)
        .then((report) => (report ? done(report) : orElse()))
        .catch(onFatal)
    }
    const tryHere = (): void => {
      trip.running = sending.send((report) => {
        trip.running = undefined
        if (!trip.isCut) this.#record(sending, report, helper)
        if (trip.isCut || !mayMove(sending, report)) return done(report)
        const failedNodes = [...(sending.failedNodes ?? []), self]
        const peers = listPeers().filter((peer) => !failedNodes.includes(peer))
        if (peers.length === 0 || failedNodes.length >= egressLimits.nodesMax) done(report)
        else offer(peers, failedNodes, () => done(report))
      })
    }
    const better = this.#listBetterPeers(sending, helper)
    if (better === undefined) tryHere()
    else offer(better, [], tryHere)
    return {
      cut(why) {
        trip.isCut = true
        trip.running?.cut(why)
      },
    }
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

  async answerOffer({ group, destination, lease }: LeaseOffer): Promise<OfferAnswer> {
    const known = this.#note(destination)
    const isFailing = known.notedAtMs < known.refusesUntilMs
    const outcome = isFailing ? 'REFUSED' : await this.#options.steal(group, lease)
    return { outcome, isReached: known.isReached }
  }

  /** Records that a peer has delivered an attempt that this node could not. */
  acceptHelper(destination: string, node: NodeId): void {
    const known = this.#note(destination)
    // A single timeout among many answers must not divert all of a healthy node's requests.
    if (known.unsentCount + known.unansweredCount === 0) return
    const restMs = egressLimits.restMsMin
    known.helper ??= { node, restMs, probeAtMs: known.notedAtMs + restMs }
  }

  /** Forgets old trouble. Without any, an attempt does not have to work out its destination. */
  sweep(): void {
    const oldestMs = this.#options.clock.monotonicMs() - egressLimits.forgetMs
    for (const [name, { notedAtMs }] of this.#destinations)
      if (notedAtMs < oldestMs) this.#destinations.delete(name)
  }

  listFindings(): NodeFinding[] {
    const helped = [...this.#destinations].filter(([, { helper }]) => helper !== undefined)
    const certain = helped.filter(([, { helper }]) => helper?.isNeeded)
    // A burst may end before this node tries again. A receiver that has just recovered looks the
    // same, so that is only a suspicion.
    const isSuspicion = certain.length === 0
    const [first, ...others] = isSuspicion
      ? helped.filter(([, known]) => known.unansweredCount >= egressLimits.suspiciousTimeouts)
      : certain
    if (first === undefined) return []
    const hosts = `${idOf(first[0])}${others.length === 0 ? '' : ` and ${others.length} more`}`
    const text = isSuspicion
      ? `it got no answers from ${hosts}, but a peer then did: check its routes, MTU and firewall`
      : `it cannot reach ${hosts}, so its peers send for it: check its routes, DNS and firewall`
    return [{ kind: 'HOST_UNREACHABLE', text, isSuspicion }]
  }

  /** Returns the peers that should get the attempt before this node has tried it, if any. */
  #listBetterPeers({ task, failedNodes }: Sending, helper: Helper | undefined) {
    const { self, clock, listPeers } = this.#options
    // A node tries whatever it has taken, or an attempt could circle for ever.
    if (failedNodes !== undefined) return undefined
    if (helper !== undefined && clock.monotonicMs() < helper.probeAtMs) return listPeers()
    if (isUnanswered(task.attempts.at(-1))) {
      const countTimeouts = (node: NodeId): number =>
        task.attempts.filter((one) => one.nodeId === node && isUnanswered(one)).length
      // An unanswered offer releases the retry, which would then be offered to that peer for ever.
      const answers = (peer: NodeId): boolean =>
        clock.monotonicMs() >= (this.#silentUntilMs.get(peer) ?? -Infinity)
      return listPeers().filter((one) => answers(one) && countTimeouts(one) < countTimeouts(self))
    }
    if (helper === undefined) return undefined
    helper.restMs = Math.min(2 * helper.restMs, egressLimits.restMsMax)
    helper.probeAtMs = clock.monotonicMs() + helper.restMs
    return undefined
  }

  /** Offers the lease to two peers at most. Returns the attempt's report, unless all refuse. */
  async #offer(trip: Trip, peers: readonly NodeId[], failedNodes: readonly number[]) {
    const { sending } = trip
    const { clock, sessionId } = this.#options
    const { nodesMax, crowdedMs, offerMs } = egressLimits
    const { group, task, attempt } = sending
    const destination = nameDestination(sending)
    const lease = { key: task.key, sessionId, token: attempt.token, failedNodes }
    const known = this.#note(destination)
    const isHelper = (peer: NodeId): number => Number(peer === known.helper?.node)
    const release = () => buildNotSentReport(clock, 'it was left to another node')
    let mustRelease = false
    for (const node of peers.toSorted((a, b) => isHelper(b) - isHelper(a)).slice(0, nodesMax - 1)) {
      const canMove = !wouldEndIfReleased(task, clock.wallMs() + offerMs)
      let answer = canMove ? await this.#ask(node, { group, destination, lease }) : 'MUST_RELAY'
      if (answer === 'MUST_RELAY') {
        // A mere retry after a timeout is not worth a relay.
        if (failedNodes.length === 0 && known.helper === undefined) continue
        const report = mustRelease ? release() : await this.#relay(trip, node)
        if (isUnanswered(report)) return report
        const isBusy = report.outcome === 'NOT_SENT'
        if (!isBusy && !hasFailedUnsent(report)) {
          this.acceptHelper(destination, node)
          return report
        }
        answer = { outcome: isBusy ? 'BUSY' : 'REFUSED', isReached: isBusy && isHelper(node) > 0 }
      }
      if (answer?.isReached) this.acceptHelper(destination, node)
      else if (known.helper?.node === node) known.helper = undefined
      if (answer?.outcome === 'TAKEN') {
        this.movedCount += 1
        return release()
      }
      // A silent peer may have taken the lease (DIVERT-3), and a busy helper can send it later.
      const isAwaited = answer?.outcome === 'BUSY' && answer.isReached && known.helper !== undefined
      if (answer === undefined || isAwaited) mustRelease = true
    }
    if (mustRelease) await pause(clock, crowdedMs)
    // After slow refusals, the rest of the lease is too short for a first try from here.
    const isLate = failedNodes.length === 0 && clock.monotonicMs() - trip.beganMs > offerMs
    return mustRelease || isLate || trip.isCut ? release() : undefined
  }

  #ask(peer: NodeId, offer: LeaseOffer): Promise<OfferAnswer | 'MUST_RELAY' | undefined> {
    const asked = this.#options.cluster().call(peer, 'offerLease', offer, egressLimits.offerMs)
    return asked.catch((error: unknown) => {
      if (error instanceof SchedulerError && error.code === 'UNIMPLEMENTED') return 'MUST_RELAY'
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
      known.helper = undefined
      known.refusesUntilMs = -Infinity
      known.unsentCount = 0
      known.unansweredCount = 0
      if (known.isReached || sending.failedNodes === undefined) return
      known.isReached = true
      // Otherwise they would learn it only with their next offer, after another long wait.
      const news = { destination: nameDestination(sending), node: this.#options.self }
      const timedOut = sending.task.attempts.filter(isUnanswered).map(({ nodeId }) => nodeId)
      for (const peer of new Set([...sending.failedNodes, ...timedOut]))
        void this.#options.cluster().tryCall(peer, 'reached', news)
    } else if (mayMove(sending, report) || isUnanswered(report)) {
      const destination = nameDestination(sending)
      const known = this.#note(destination)
      known.isReached = false
      known[isUnanswered(report) ? 'unansweredCount' : 'unsentCount'] += 1
      if (!isUnanswered(report)) known.refusesUntilMs = known.notedAtMs + egressLimits.refusalMs
      if (helper === undefined || helper !== known.helper || helper.isNeeded) return
      // A receiver that is slow now and then must not get a healthy node blamed.
      if (isUnanswered(report) && known.unansweredCount < egressLimits.suspiciousTimeouts) return
      helper.isNeeded = true
      const fields = { destination, peer: helper.node, error: report.error }
      this.#options.warn('a peer sends to a destination that this node cannot reach', fields)
    }
  }

  #find(sending: Sending): Destination | undefined {
    return this.#destinations.size > 0
      ? this.#destinations.get(nameDestination(sending))
      : undefined
  }

  #note(name: string): Destination {
    const known = this.#destinations.get(name) ?? {
      notedAtMs: 0,
      refusesUntilMs: -Infinity,
      unsentCount: 0,
      unansweredCount: 0,
      isReached: false,
    }
    known.notedAtMs = this.#options.clock.monotonicMs()
    setBounded(this.#destinations, name, known, egressLimits.destinationsMax)
    return known
  }
}

/** A credential may need a token from another host, so it makes a destination of its own. */
function nameDestination({ task, attempt: { webhook } }: Sending): string {
  return hostOfTask(task) + (webhook?.credential ? ` with credential ${webhook.credential}` : '')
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

function isUnanswered(end: { readonly outcome: string; readonly status: number } | undefined) {
  return (end?.outcome === 'TIMED_OUT' || end?.outcome === 'BROKEN_OFF') && end.status === 0
}
