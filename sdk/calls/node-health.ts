// Tracks whether calls should avoid a node, and probes an avoided node in the background.
//   CLIENT-36. While another node is left, no call is used to find out whether a node answers.
// Probes are started by the routing of calls and never by a timer. A connecting socket keeps a
// program alive, so timed probes of several silent nodes could overlap and never let it end.

import { monotonicMs } from '../base/clock.ts'

/** The time from a failure to the next probe. */
const probeGapMs = 1_000
/** An address that has never answered is probably hidden behind a proxy, and will stay silent. */
const unprovenProbeGapMs = 10_000

export class NodeHealth {
  /** `unproven` is an address that the cluster advertises, but that has not answered yet. */
  #state: 'responsive' | 'unresponsive' | 'unproven' = 'responsive'
  #nextProbeMs = -Infinity
  #probing: Promise<void> | undefined
  readonly #probe: () => Promise<boolean>

  /** `probe` resolves with whether the node can take calls. It never rejects. */
  constructor(probe: () => Promise<boolean>) {
    this.#probe = probe
  }

  get isAvoided(): boolean {
    return this.#state !== 'responsive'
  }

  get isUnproven(): boolean {
    return this.#state === 'unproven'
  }

  markUnproven(): void {
    this.#state = 'unproven'
  }

  markResponsive(): void {
    this.#state = 'responsive'
  }

  markUnresponsive(): void {
    if (this.isAvoided) return
    this.#state = 'unresponsive'
    this.#nextProbeMs = monotonicMs() + probeGapMs
  }

  /**
   * Starts a probe if the node is avoided and one is due, and returns the probe in flight. A probe
   * is urgent if the client has no other node left.
   */
  probeIfDue(isUrgent = false): Promise<void> | undefined {
    if (!this.isAvoided) return undefined
    const extraMs = this.isUnproven && !isUrgent ? unprovenProbeGapMs - probeGapMs : 0
    if (monotonicMs() < this.#nextProbeMs + extraMs) return undefined
    this.#probing ??= this.#probe().then((hasPassed) => {
      this.#probing = undefined
      this.#nextProbeMs = monotonicMs() + probeGapMs
      if (hasPassed) this.markResponsive()
    })
    return this.#probing
  }
}
