// The network between the machines of a simulation. Messages can be delayed, duplicated, reordered
// or lost, and each direction of a link can be cut. virtual-peers.ts runs the peer protocol over
// it.

import type { Prng, Ratio } from '#base/prng'
import type { EventQueue } from './event-queue.ts'

export interface NetworkFaults {
  readonly loss: Ratio
  readonly duplicate: Ratio
  readonly delayMsMin: number
  /** The mean of an exponentially distributed delay that is added to `delayMsMin`. */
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

/** One direction between two different nodes. */
interface Link {
  isCut: boolean
  /** Every message takes this much longer. */
  extraMs: number
  /** No message arrives before this time. */
  cloggedUntilMs: number
  lastArrivalMs: number
  /** Like `lastArrivalMs`, for the ordered messages of `sendOnce`. */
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
  /** The Raft groups whose entries and votes are all lost. */
  readonly silencedGroups: Set<number> = new Set()
  /**
   * The connections that lose all packets, named `from to kind`. The kind is `frames` or `calls`.
   * The value says whether the connections that replace them stall too.
   */
  readonly stalls: Map<string, 'once' | 'always'> = new Map()
  /**
   * These nodes get no entries of shards, as if large packets were dropped. Heartbeats and the
   * metadata group's small entries still arrive.
   */
  readonly losingEntries: Set<number> = new Set()
  /** These nodes get no entries of the metadata group either. */
  readonly losingAllEntries: Set<number> = new Set()
  networkFaults: NetworkFaults = noNetworkFaults
  /** If true, snapshot streams often break in the middle. */
  breaksStreams = false
  /** Sending each chunk of a snapshot takes this much longer. */
  chunkMs = 0
  /** Charges a node for a message, and returns how long its thread needs until that leaves. */
  chargeSender: (from: number) => number = () => 0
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
   * Sends a message, and calls `arrive` for each copy that is delivered. Returns false if the
   * message was dropped immediately.
   */
  send(from: number, to: number, arrive: () => void): boolean {
    this.sentCount += 1
    const link = this.link(from, to)
    if (link.isCut || this.prng.chance(this.networkFaults.loss)) {
      this.lostCount += 1
      return false
    }
    const sentMs = this.queue.nowMs + this.chargeSender(from)
    this.carry(link, sentMs, arrive)
    if (this.prng.chance(this.networkFaults.duplicate)) this.carry(link, sentMs, arrive)
    return true
  }

  /**
   * Sends a message in order and at most once, as on a connection. Calls `lost` if it is dropped.
   */
  sendOnce(from: number, to: number, arrive: () => void, lost: () => void = nothing): void {
    this.sentCount += 1
    const link = this.link(from, to)
    if (link.isCut || this.prng.chance(this.networkFaults.loss)) {
      this.lostCount += 1
      lost()
      return
    }
    const atMs = Math.max(
      this.queue.nowMs + this.chargeSender(from) + this.delayMs() + link.extraMs,
      link.cloggedUntilMs,
      link.streamedMs,
    )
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

  private carry(link: Link, sentMs: number, arrive: () => void): void {
    let atMs = Math.max(sentMs + this.delayMs() + link.extraMs, link.cloggedUntilMs)
    if (!this.networkFaults.reorders) atMs = Math.max(atMs, link.lastArrivalMs)
    link.lastArrivalMs = Math.max(atMs, link.lastArrivalMs)
    // A message is lost if its link has been cut in the meantime.
    this.queue.at(atMs, () => {
      if (!link.isCut) arrive()
    })
  }

  cut(from: number, to: number): void {
    this.link(from, to).isCut = true
  }

  restoreLink(from: number, to: number): void {
    this.link(from, to).isCut = false
  }

  isCut(from: number, to: number): boolean {
    return this.link(from, to).isCut
  }

  /** Returns true if the link is neither cut nor clogged. Random loss may still occur. */
  isOpen(from: number, to: number): boolean {
    const { isCut, cloggedUntilMs } = this.link(from, to)
    return !isCut && cloggedUntilMs <= this.queue.nowMs
  }

  replaceConnection(name: string): void {
    if (this.stalls.get(name) === 'once') this.stalls.delete(name)
  }

  clog(from: number, to: number, untilMs: number): void {
    const link = this.link(from, to)
    link.cloggedUntilMs = Math.max(link.cloggedUntilMs, untilMs)
  }

  slowDown(from: number, to: number, extraMs: number): void {
    this.link(from, to).extraMs = extraMs
  }

  healAll(): void {
    this.breaksStreams = false
    this.stalls.clear()
    this.losingEntries.clear()
    this.losingAllEntries.clear()
    for (const link of this.links.values()) {
      link.isCut = false
      link.cloggedUntilMs = 0
      link.extraMs = 0
    }
  }

  private link(from: number, to: number): Link {
    const key = from * 10_000 + to
    let link = this.links.get(key)
    if (link === undefined) {
      link = { isCut: false, extraMs: 0, cloggedUntilMs: 0, lastArrivalMs: 0, streamedMs: 0 }
      this.links.set(key, link)
    }
    return link
  }
}
