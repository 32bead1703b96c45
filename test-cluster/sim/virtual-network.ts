// The network between the machines of a simulation: what is sent arrives late, twice, out of order
// or never, as drawn; links are cut one way or both.
// Owns: links and their faults, and the listeners.  Does not: know what it carries
// (virtual-peers.ts), or when a fault begins (fault-injector.ts).

import type { Prng, Ratio } from '#base/prng'
import type { EventQueue } from './event-queue.ts'

export interface NetworkFaults {
  readonly loss: Ratio
  readonly duplicate: Ratio
  readonly delayMsMin: number
  /** On top of the least delay; most are short, a few are several times this. */
  readonly delayMsMean: number
  /** Messages of a link may overtake each other. */
  readonly reorders: boolean
}

export const noNetworkFaults: NetworkFaults = {
  loss: { numerator: 0, denominator: 100 },
  duplicate: { numerator: 0, denominator: 100 },
  delayMsMin: 0.2,
  delayMsMean: 0.3,
  reorders: false,
}

/** A node's way to itself is not a link. */
interface Link {
  isCut: boolean
  /** Nothing arrives before this. */
  cloggedUntilMs: number
  lastArrivalMs: number
  /** As above, of what is carried on connections. */
  streamedMs: number
}

/** A call to a shard whose request or answer did not arrive. */
export interface LostCall {
  readonly from: number
  readonly shard: number
  readonly atMs: number
  /** Whether an executor's results or renewal failed to reach the leader. */
  readonly isReport: boolean
}

const nothing = (): void => {}

export class VirtualNetwork {
  networkFaults: NetworkFaults = noNetworkFaults
  /** Streams break off in the middle, many of them. */
  breaksStreams = false
  sentCount = 0
  lostCount = 0
  readonly lostCalls: LostCall[] = []
  private readonly queue: EventQueue
  private readonly prng: Prng
  private readonly links = new Map<number, Link>()

  constructor(queue: EventQueue, prng: Prng) {
    this.queue = queue
    this.prng = prng
  }

  /**
   * `arrive` is called for each copy that gets through. False: none will, and the sender may find
   * out after a while.
   */
  send(from: number, to: number, arrive: () => void): boolean {
    this.sentCount += 1
    const link = this.link(from, to)
    if (link.isCut || this.prng.chance(this.networkFaults.loss)) {
      this.lostCount += 1
      return false
    }
    this.carry(link, arrive)
    if (this.prng.chance(this.networkFaults.duplicate)) this.carry(link, arrive)
    return true
  }

  /**
   * For what is carried once, in order, or not at all, as on a connection. `lost` is called when it
   * is not.
   */
  sendOnce(from: number, to: number, arrive: () => void, lost: () => void = nothing): void {
    this.sentCount += 1
    const link = this.link(from, to)
    if (link.isCut || this.prng.chance(this.networkFaults.loss)) {
      this.lostCount += 1
      lost()
      return
    }
    const atMs = Math.max(this.queue.nowMs + this.delayMs(), link.cloggedUntilMs, link.streamedMs)
    link.streamedMs = atMs
    this.queue.at(atMs, () => {
      if (link.isCut) lost()
      else arrive()
    })
  }

  recordLostCall(call: Omit<LostCall, 'atMs'>): void {
    this.lostCalls.push({ ...call, atMs: this.queue.nowMs })
  }

  delayMs(): number {
    const { delayMsMin, delayMsMean } = this.networkFaults
    const unit = (this.prng.next() + 1) / 4_294_967_297
    return delayMsMin - Math.log(unit) * delayMsMean
  }

  private carry(link: Link, arrive: () => void): void {
    let atMs = Math.max(this.queue.nowMs + this.delayMs(), link.cloggedUntilMs)
    if (!this.networkFaults.reorders) atMs = Math.max(atMs, link.lastArrivalMs)
    link.lastArrivalMs = Math.max(atMs, link.lastArrivalMs)
    // What was cut meanwhile does not arrive.
    this.queue.at(atMs, () => {
      if (!link.isCut) arrive()
    })
  }

  cut(from: number, to: number): void {
    this.link(from, to).isCut = true
  }

  mend(from: number, to: number): void {
    this.link(from, to).isCut = false
  }

  isCut(from: number, to: number): boolean {
    return this.link(from, to).isCut
  }

  /** What is sent now arrives, as far as the network faults lets it. */
  isOpen(from: number, to: number): boolean {
    const { isCut, cloggedUntilMs } = this.link(from, to)
    return !isCut && cloggedUntilMs <= this.queue.nowMs
  }

  clog(from: number, to: number, untilMs: number): void {
    const link = this.link(from, to)
    link.cloggedUntilMs = Math.max(link.cloggedUntilMs, untilMs)
  }

  healAll(): void {
    this.breaksStreams = false
    for (const link of this.links.values()) {
      link.isCut = false
      link.cloggedUntilMs = 0
    }
  }

  private link(from: number, to: number): Link {
    const key = from * 10_000 + to
    let link = this.links.get(key)
    if (link === undefined) {
      link = { isCut: false, cloggedUntilMs: 0, lastArrivalMs: 0, streamedMs: 0 }
      this.links.set(key, link)
    }
    return link
  }
}
