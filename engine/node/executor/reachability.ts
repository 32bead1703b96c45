// Records which destinations this node fails to reach while a peer, its "helper", reaches them.
// egress-failover.ts moves attempts by this record, and operators see it as a finding.
//   DIVERT-7. Timeouts are blamed on this node only after a "trial": a peer has got an answer to a
//       first request that this node would have sent. An answered retry proves nothing, because a
//       slow receiver may have finished the work by then.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { NodeFinding } from '#engine/cluster/metadata/node-status'
import { setBounded } from '#engine/kernel/caches'
import { idOf } from '#machine'

/** The time until this node tries a destination itself again. It doubles with each try. */
const restMsMin = 5_000
const restMsMax = 40_000
/** A node that could not send refuses its peers' offers for this long. */
const refusalMs = 5_000
/** A destination is forgotten after this long without a failure or an offer. */
const forgetMs = 100_000
/** With fewer, a receiver that is slow now and then would get a healthy node blamed. */
const timeoutsPerTrial = 3
const destinationsMax = 1_000

export interface Helper {
  readonly node: NodeId
  restMs: number
  probeAtMs: number
  hasPassedTrial?: boolean
  /**
   * True once this node has failed again. A single failure proves nothing, since the receiver may
   * have come up between the two tries.
   */
  isNeeded?: boolean
}

/** What this node knows about a destination that it or a peer has trouble with. */
export class Destination {
  notedAtMs = 0
  /** True if this node has failed since its last answer from the destination. */
  hasFailed = false
  /** True if this node has delivered what a peer could not, and has not failed since. */
  isReached = false
  /** The peer that reaches the destination, and gets the attempts until this node does too. */
  helper: Helper | undefined
  /** The key of the task that each peer has last offered as a trial. */
  readonly offeredTrials: Map<NodeId, string> = new Map()
  #refusesUntilMs = -Infinity
  /** The timeouts since the last answer or trial. */
  #timeoutCount = 0

  get refusesOffers(): boolean {
    return this.notedAtMs < this.#refusesUntilMs
  }

  get needsTrial(): boolean {
    const { helper } = this
    return helper !== undefined && !helper.hasPassedTrial && this.#timeoutCount >= timeoutsPerTrial
  }

  recordTrial(): void {
    this.#timeoutCount = 0
  }

  /** Records that a peer has delivered an attempt that this node could not. */
  acceptHelper(node: NodeId, isTrial = false): void {
    // A single timeout among many answers must not divert all of a healthy node's requests.
    if (!this.hasFailed) return
    this.helper ??= { node, restMs: restMsMin, probeAtMs: this.notedAtMs + restMsMin }
    if (isTrial) this.helper.hasPassedTrial = true
  }

  /** The first try after a rest is a probe, and the attempts behind it go to the helper again. */
  recordTry(nowMs: number): void {
    const { helper } = this
    if (helper === undefined || nowMs < helper.probeAtMs) return
    helper.restMs = Math.min(2 * helper.restMs, restMsMax)
    helper.probeAtMs = nowMs + helper.restMs
  }

  recordAnswer(): void {
    this.helper = undefined
    this.#refusesUntilMs = -Infinity
    this.hasFailed = false
    this.#timeoutCount = 0
  }

  /**
   * Returns true for the failure that proves this node to be at fault. `helper` is the one that the
   * destination had when the try began.
   */
  recordFailure(kind: 'UNSENT' | 'UNANSWERED', helper: Helper | undefined): boolean {
    this.isReached = false
    this.hasFailed = true
    if (kind === 'UNSENT') this.#refusesUntilMs = this.notedAtMs + refusalMs
    else this.#timeoutCount += 1
    if (helper === undefined || helper !== this.helper || helper.isNeeded) return false
    helper.isNeeded = kind === 'UNSENT' || helper.hasPassedTrial === true
    return helper.isNeeded
  }
}

export class Reachability {
  readonly #clock: Clock
  readonly #destinations = new Map<string, Destination>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isEmpty(): boolean {
    return this.#destinations.size === 0
  }

  find(name: string): Destination | undefined {
    return this.#destinations.get(name)
  }

  /** Returns the destination's record, which is created or kept for longer. */
  note(name: string): Destination {
    const known = this.#destinations.get(name) ?? new Destination()
    known.notedAtMs = this.#clock.monotonicMs()
    setBounded(this.#destinations, name, known, destinationsMax)
    return known
  }

  prune(): void {
    const oldestMs = this.#clock.monotonicMs() - forgetMs
    for (const [name, { notedAtMs }] of this.#destinations)
      if (notedAtMs < oldestMs) this.#destinations.delete(name)
  }

  listFindings(): NodeFinding[] {
    const all = [...this.#destinations]
    const certain = all.filter(([, { helper }]) => helper?.isNeeded)
    // A burst may end before this node tries again. A receiver that has just recovered looks the
    // same, so that is only a suspicion.
    const isSuspicion = certain.length === 0
    const [first, ...others] = isSuspicion
      ? all.filter(([, { helper }]) => helper?.hasPassedTrial)
      : certain
    if (first === undefined) return []
    const hosts = `${idOf(first[0])}${others.length === 0 ? '' : ` and ${others.length} more`}`
    const text = isSuspicion
      ? `it got no answers from ${hosts}, but a peer then did: check its routes, MTU and firewall`
      : `it cannot reach ${hosts}, so its peers send for it: check its routes, DNS and firewall`
    return [{ kind: 'HOST_UNREACHABLE', text, isSuspicion }]
  }
}
