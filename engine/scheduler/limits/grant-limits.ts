// What a shard's leader may start of limited queues, keys and hosts: the part that their homes
// allow it.
// Owns: tokens and shares in hand, asking for more.  Does not: choose tasks (leader-scheduler.ts),
// divide limits (rate-limiter.ts).
//   LIMIT-4. A grant at a limited place takes a token, and keeps what is in flight within the
//       share.
//   LIMIT-5. What was asked for before a leadership, or too long ago, is worth nothing.

import type { GroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import { hostOfTask } from '#engine/delivery/host-of'
import type { TaskRecord } from '#machine'
import { type LimitedPlace, type LimitView, type PlaceLimit, placeOfHost } from './limit-view.ts'
import { type Allowance, type AllowanceAsk, allowanceLimits } from './rate-limiter.ts'

/** Why tasks wait at a place. */
export type LimitKind = 'rate' | 'concurrency'

export interface GrantLimitsOptions {
  readonly view: Pick<LimitView, 'placesOf' | 'limitOf' | 'limitedHosts' | 'weightOf'>
  readonly clock: Clock
  /** Attempts in flight there, of this shard. */
  readonly used: (place: LimitedPlace) => number
  /** Tasks of this shard that wait there. */
  readonly waiting: (place: LimitedPlace) => number
  readonly homeOf: (place: LimitedPlace) => GroupId
  /** Attempts in flight count at these places as well. */
  readonly placeLeases?: (placeOf: (task: TaskRecord) => LimitedPlace | undefined) => void
  /** Rejects when the home did not answer in time. */
  readonly ask: (home: GroupId, asks: readonly AllowanceAsk[]) => Promise<readonly Allowance[]>
  /** There may be more to start now. */
  readonly onNews: () => void
}

const noHosts: ReadonlySet<LimitedPlace> = new Set()

interface InHand {
  tokens: number
  share: number
  untilMs: number
  /** Taken by the plan that is being made or on its way. */
  taken: number
  /** Since when the rate grows, as its home said last, and when that was (LIMIT-14). */
  growsFromMs: number
  heardMs: number
}

export class GrantLimits {
  private readonly o: GrantLimitsOptions
  private readonly inHand = new Map<LimitedPlace, InHand>()
  /** Homes that were asked and have not answered. */
  private readonly asking = new Set<GroupId>()
  private readonly askAtMs = new Map<GroupId, number>()
  private run = 0
  /** By which the attempts in flight were counted. */
  private countedHosts: ReadonlySet<LimitedPlace> = noHosts

  constructor(options: GrantLimitsOptions) {
    this.o = options
  }

  /** Leads, or leads no more (LIMIT-5). */
  reset(): void {
    this.run += 1
    this.countedHosts = noHosts
    this.inHand.clear()
    this.asking.clear()
    this.askAtMs.clear()
  }

  /** A new plan: what the one before took is in flight by now, or came back. */
  begin(): void {
    for (const hand of this.inHand.values()) hand.taken = 0
    const hosts = this.o.view.limitedHosts()
    if (hosts === this.countedHosts || hosts.size + this.countedHosts.size === 0) return
    this.countedHosts = hosts
    this.o.placeLeases?.((task) => this.hostPlaceOf(task))
  }

  /** The place of the task's host, if that has a limit. */
  hostPlaceOf(task: Pick<TaskRecord, 'key' | 'definition'>): LimitedPlace | undefined {
    const hosts = this.o.view.limitedHosts()
    if (hosts.size === 0) return undefined
    const place = placeOfHost(hostOfTask(task))
    return hosts.has(place) ? place : undefined
  }

  /** The limited places that a task stands in, the narrowest first. */
  placesOf(taskKey: string, queue: string, concurrencyKey?: string): readonly LimitedPlace[] {
    return this.o.view.placesOf(taskKey, queue, concurrencyKey)
  }

  /** A task starts that stands in these places: it takes a token of each (LIMIT-4). */
  take(places: readonly LimitedPlace[]): void {
    for (const place of places) {
      const hand = this.handOf(place)
      hand.tokens -= 1
      hand.taken += 1
    }
  }

  /** An operator's word on a key's share of its queue; 0: none. */
  weightOf(queue: LimitedPlace, key: string): number {
    return this.o.view.weightOf(queue, key)
  }

  /** How many tasks that wait there may be looked at again now. */
  roomAt(place: LimitedPlace): number {
    const limit = this.o.view.limitOf(place)
    if (limit === undefined) return Number.POSITIVE_INFINITY
    const { tokens, share } = this.goodAt(place, limit)
    return Math.max(0, Math.min(tokens, share - this.usedAt(place)))
  }

  /** Why nothing may start there now; undefined: something may. */
  blockedAt(place: LimitedPlace): LimitKind | undefined {
    const limit = this.o.view.limitOf(place)
    if (limit === undefined) return undefined
    const { tokens, share } = this.goodAt(place, limit)
    if (this.usedAt(place) >= share) return 'concurrency'
    return tokens < 1 ? 'rate' : undefined
  }

  private usedAt(place: LimitedPlace): number {
    return this.o.used(place) + this.handOf(place).taken
  }

  private goodAt(
    place: LimitedPlace,
    limit: PlaceLimit,
  ): { readonly tokens: number; readonly share: number } {
    const hand = this.handOf(place)
    const isGood = this.o.clock.monotonicMs() < hand.untilMs
    const free = Number.POSITIVE_INFINITY
    return {
      tokens: limit.ratePerSecond === free ? free : isGood ? hand.tokens : 0,
      // A limit that was lowered holds here at once.
      share:
        limit.concurrentMax === free
          ? free
          : isGood
            ? Math.min(hand.share, limit.concurrentMax)
            : 0,
    }
  }

  private handOf(place: LimitedPlace): InHand {
    let hand = this.inHand.get(place)
    if (hand === undefined) {
      const never = Number.NEGATIVE_INFINITY
      hand = { tokens: 0, share: 0, untilMs: never, taken: 0, growsFromMs: 0, heardMs: never }
      this.inHand.set(place, hand)
    }
    return hand
  }

  /**
   * Asks the homes of places where something waits or is in flight. When it has to be called again
   * at the latest, by the monotonic clock; Infinity: when something changes.
   */
  askHomes(): number {
    const nowMs = this.o.clock.monotonicMs()
    const byHome = new Map<GroupId, AllowanceAsk[]>()
    let againMs = Number.POSITIVE_INFINITY
    for (const [place, hand] of this.inHand) {
      const wanted = this.o.waiting(place)
      const used = this.usedAt(place)
      if (wanted === 0 && used === 0 && nowMs >= hand.untilMs) {
        this.inHand.delete(place)
        continue
      }
      if (wanted === 0 && used === 0) continue
      const home = this.o.homeOf(place)
      const dueMs = Math.max(
        this.askAtMs.get(home) ?? 0,
        wanted > 0 ? 0 : hand.untilMs - allowanceLimits.validMs + allowanceLimits.reportMs,
      )
      if (dueMs > nowMs || this.asking.has(home)) {
        againMs = Math.min(againMs, Math.max(dueMs, nowMs + 1))
        continue
      }
      const asks = byHome.get(home) ?? []
      if (asks.length === 0) byHome.set(home, asks)
      const share = nowMs < hand.untilMs ? hand.share : 0
      const growsForMs = growthOf(hand, nowMs)
      if (asks.length < allowanceLimits.asksMax) {
        asks.push({ place, wanted, used, share, growsForMs })
      }
    }
    for (const [home, asks] of byHome) {
      this.askHome(home, asks, nowMs)
      // To the end: more places than one request has room for take turns.
      for (const { place } of asks) {
        const hand = this.handOf(place)
        this.inHand.delete(place)
        this.inHand.set(place, hand)
      }
    }
    return againMs
  }

  private askHome(home: GroupId, asks: readonly AllowanceAsk[], nowMs: number): void {
    const { run } = this
    this.asking.add(home)
    this.askAtMs.set(home, nowMs + allowanceLimits.intervalMs)
    this.o.ask(home, asks).then(
      (answers) => {
        if (run !== this.run) return
        this.asking.delete(home)
        for (const [position, answer] of answers.entries()) {
          const place = asks[position]?.place
          if (place !== undefined) this.received(place, answer, nowMs)
        }
        this.o.onNews()
      },
      () => {
        // Nobody leads the home at the moment: what is in hand ends, and nothing starts.
        if (run !== this.run) return
        this.asking.delete(home)
        this.o.onNews()
      },
    )
  }

  private received(place: LimitedPlace, answer: Allowance, askedMs: number): void {
    const { tokens, share, growsForMs = 0 } = answer
    const hand = this.handOf(place)
    const nowMs = this.o.clock.monotonicMs()
    const wasGood = nowMs < hand.untilMs
    hand.growsFromMs = nowMs - growsForMs
    hand.heardMs = growsForMs === 0 ? Number.NEGATIVE_INFINITY : nowMs
    hand.tokens = (wasGood ? Math.max(0, hand.tokens) : 0) + tokens
    // Without a limit nobody looks at it; under one that comes later it is worth nothing.
    hand.share = Math.max(0, share)
    hand.untilMs = askedMs + allowanceLimits.validMs
  }
}

/** Too old, it says nothing: the place may have been idle since. */
function growthOf({ growsFromMs, heardMs }: InHand, nowMs: number): number {
  return nowMs - heardMs < allowanceLimits.idleMs ? nowMs - growsFromMs : 0
}
