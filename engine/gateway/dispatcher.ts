// Gives the free slots of this node's workers to the most urgent tasks of all shards. Streams and
// polls wait here alike. Each round hands out the slots one at a time, going around the workers so
// that they share a burst, and then makes one lease call to each shard that was chosen.
//   WORKER-12. A worker that waits causes no call to a shard. A shard is asked for leases only if
//       it has offered tasks that the worker can take.

import type { RaftGroupId } from '#base/brand'
import { type Clock, type Timer, waitAtMost } from '#base/clock'
import {
  type Interest,
  tasksPerLeaseMax,
  type WorkOrder,
  type WorkPick,
} from '#engine/dispatch/workers/work-calls'
import type { TaskRecord } from '#machine'
import { linkLimits, type ShardLink, toInterestKey } from './shard-link.ts'
import { type KnownOffer, nameOffer } from './shard-offers.ts'
import { type Choice, headStartMs, WorkerCohort } from './worker-cohort.ts'

/**
 * The shards keep announcing a cohort's work this long after its last stream or poll has ended. A
 * worker that polls only when it has a free slot would otherwise ask every shard each time.
 */
const lingerMs = 60_000
/** Above this number, cohorts without workers forget whose turn it is. */
const cohortsMax = 1_000

export interface Leases {
  readonly link: ShardLink
  readonly tasks: readonly TaskRecord[]
  /** The keys of the tasks whose worker may ignore the fields that it does not know (JOB-4). */
  readonly waived?: readonly string[] | undefined
  /** The shard's clock at its answer. */
  readonly clockMs: number
  readonly tookMs: number
  /** This is set if the call has failed. The shard may have granted leases all the same. */
  readonly error?: unknown
}

/** A stream or a poll. */
export interface Taker {
  hasRoom(): boolean
  /** Reserves a slot for a task of about this size. Returns the largest size that fits, if any. */
  reserve(bytes: number): number | undefined
  buildOrders(picks: readonly WorkPick[]): WorkOrder[]
  /** Takes the tasks that its orders have got, and frees the other slots. */
  settle(orders: readonly WorkOrder[], leases: Leases): void
}

export interface DispatcherOptions {
  readonly clock: Clock
  readonly links: () => readonly ShardLink[]
  readonly link: (shard: RaftGroupId) => ShardLink
  /** Lets the gateway check its accounts (gateway-auditor.ts). */
  readonly audit: () => void
}

/** A lease call in flight, with the orders of each taker. */
interface SentCall {
  readonly link: ShardLink
  readonly parts: readonly { readonly taker: Taker; readonly orders: readonly WorkOrder[] }[]
}

/** One shard's part of a round. */
type Call = (Choice & { readonly taker: Taker; readonly pick: WorkPick })[]

export class Dispatcher {
  readonly #options: DispatcherOptions
  readonly #cohorts = new Map<string, WorkerCohort>()
  /** The taker that has gone longest without a task comes first. */
  readonly #takers = new Map<Taker, WorkerCohort>()
  /** Each promise resolves when its call has been settled. */
  readonly #calls = new Map<Promise<void>, SentCall>()
  #isPlanned = false
  #isStopped = false
  #retry: Timer | undefined

  constructor(options: DispatcherOptions) {
    this.#options = options
  }

  /** Returns a worker's cohort, whose work the shards announce until `closeCohort` is called. */
  openCohort(interests: readonly Interest[], version: string): WorkerCohort {
    // This throws while the cluster is being bootstrapped, so it comes before any change.
    const links = this.#options.links()
    const name = [version, ...interests.map(toInterestKey)].join('\n')
    const cohort = this.#cohorts.get(name) ?? new WorkerCohort(interests, version)
    this.#cohorts.set(name, cohort)
    cohort.openCount += 1
    if (cohort.watching !== undefined) return cohort
    // Until all shards have answered, the first answer would pass for the most urgent work.
    cohort.watching = this.refresh(cohort).then(() => {
      cohort.isReady = true
      this.dispatch()
    })
    for (const link of links) link.start(cohort.names)
    return cohort
  }

  closeCohort(cohort: WorkerCohort): void {
    cohort.openCount -= 1
    cohort.usedAtMs = this.#options.clock.monotonicMs()
  }

  /** Fetches the current offers of all shards that answer. */
  async refresh({ interests }: WorkerCohort): Promise<void> {
    const { clock, links } = this.#options
    const answers = links().map((link) => link.refresh(interests))
    await waitAtMost(clock, linkLimits.pollMs, Promise.all(answers))
  }

  /** Returns the interests that the shards have to announce, by name. */
  listInterests(): Map<string, Interest> {
    const nowMs = this.#options.clock.monotonicMs()
    const all = new Map<string, Interest>()
    for (const [name, cohort] of this.#cohorts) {
      if (cohort.openCount > 0 || nowMs - cohort.usedAtMs < lingerMs) {
        for (const [at, one] of cohort.interests.entries()) all.set(cohort.names[at] ?? '', one)
        continue
      }
      cohort.watching = undefined
      cohort.isReady = false
      if (this.#cohorts.size > cohortsMax) this.#cohorts.delete(name)
    }
    return all
  }

  hasWork(cohort: WorkerCohort): boolean {
    return cohort.listOffers(this.#options.links()).some(({ count }) => count > 0)
  }

  add(taker: Taker, cohort: WorkerCohort): void {
    this.#takers.set(taker, cohort)
    if (!this.#isStopped) this.#options.audit()
    if (this.hasWork(cohort)) this.dispatch()
  }

  remove(taker: Taker): void {
    this.#takers.delete(taker)
  }

  listCalls(): SentCall[] {
    return [...this.#calls.values()]
  }

  /** Makes these the takers, and returns whether that has changed anything. */
  repairTakers(takers: ReadonlyMap<Taker, WorkerCohort>): boolean {
    const strays = [...this.#takers.keys()].filter((taker) => !takers.has(taker))
    const missing = [...takers].filter(([taker, cohort]) => this.#takers.get(taker) !== cohort)
    for (const taker of strays) this.#takers.delete(taker)
    for (const [taker, cohort] of missing) this.#takers.set(taker, cohort)
    return strays.length + missing.length > 0
  }

  /** Plans a round. Call it when a worker has gained room, or a shard has announced tasks. */
  dispatch(): void {
    if (this.#isPlanned) return
    this.#isPlanned = true
    this.#options.clock.soon(() => {
      this.#isPlanned = false
      if (this.#isStopped) return
      this.#options.audit()
      this.#runRound()
    })
  }

  /** Orders no more tasks. */
  stop(): void {
    this.#isStopped = true
    this.#retry?.cancel()
  }

  /** Waits for the grants on their way to streams and polls, for one lease timeout at most. */
  async waitForGrants(): Promise<void> {
    const settled = Promise.all(this.#calls.keys())
    await waitAtMost(this.#options.clock, linkLimits.leaseTimeoutMs, settled)
  }

  #runRound(): void {
    const { clock, links, link } = this.#options
    const offers = new Map<WorkerCohort, KnownOffer[]>()
    for (const cohort of this.#cohorts.values()) {
      const found = cohort.isReady ? cohort.listOffers(links()) : []
      if (found.some(({ count }) => count > 0)) offers.set(cohort, found)
    }
    const all = [...offers.values()]
    const calls = new Map<number, Call>()
    const nowMs = clock.monotonicMs()
    const canAsk = ({ shard }: KnownOffer): boolean =>
      !link(shard as RaftGroupId).isLeasing && (calls.get(shard)?.length ?? 0) < tasksPerLeaseMax
    // A taker that gets a task moves to the end of the map, where this loop comes to it again.
    for (const [taker, cohort] of this.#takers) {
      if (offers.size === 0) break
      const own = offers.get(cohort)
      if (own === undefined || !taker.hasRoom()) continue
      const choice = cohort.take(own, canAsk, nowMs)
      if (choice === undefined) {
        offers.delete(cohort)
        if (own.some(({ count }) => count > 0)) this.#planRetry()
        continue
      }
      const { offer, undo } = choice
      const call = calls.get(offer.shard) ?? []
      call.push({ taker, pick: buildPick(offer, cohort, taker.reserve(offer.bytes)), offer, undo })
      calls.set(offer.shard, call)
      this.#takers.delete(taker)
      this.#takers.set(taker, cohort)
    }
    // A share holds for one round. The other gateways have had their chance by the next one, and if
    // their workers are busy, the rest of an urgent offer must not be passed by a less urgent one.
    for (const some of all) for (const offer of some) offer.share = offer.count
    for (const [shard, call] of calls) this.#lease(link(shard as RaftGroupId), call)
  }

  /**
   * Plans another round for a slot that is held back. No message arrives when its head start ends,
   * or when the shard that it waits for becomes overdue.
   */
  #planRetry(): void {
    this.#retry ??= this.#options.clock.after(headStartMs, () => {
      this.#retry = undefined
      this.dispatch()
    })
  }

  #lease(link: ShardLink, call: Call): void {
    const { clock } = this.#options
    const sentMs = clock.monotonicMs()
    const parts = [...Map.groupBy(call, ({ taker }) => taker)].map(([taker, own]) => {
      const orders = taker.buildOrders(own.map(({ pick }) => pick))
      return { taker, orders, own }
    })
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#calls.set(promise, { link, parts })
    link.grantsDelivered = promise
    const settle = (
      { tasks: granted, waived, clockMs, error }: Omit<Leases, 'link' | 'tookMs'>,
      passedOver: readonly number[] = [],
    ): void => {
      const bySession = Map.groupBy(granted, ({ lease }) => lease?.sessionId)
      const tookMs = clock.monotonicMs() - sentMs
      for (const { taker, orders, own } of parts) {
        const tasks = orders.flatMap(({ sessionId }) => bySession.get(sessionId) ?? [])
        // A retried poll has the sessions of its first try, and only one of them gets each task.
        for (const { sessionId } of orders) bySession.delete(sessionId)
        const kept = orders.find(({ sessionId }) => passedOver.includes(sessionId))
        if (kept !== undefined && tasks.length === 0)
          for (const { offer } of own) link.keptOffers.add(nameOffer(kept.version ?? '', offer))
        if (tasks.length < own.length) undoUnfilled(own, tasks)
        taker.settle(orders, { link, tasks, waived, clockMs, tookMs, error })
      }
      this.#calls.delete(promise)
      resolve()
      this.dispatch()
    }
    link.lease(parts.flatMap(({ orders }) => orders)).then(
      (answer) => settle(answer, answer.passedOver),
      (error: unknown) => settle({ tasks: [], clockMs: 0, error }),
    )
  }
}

function buildPick(offer: KnownOffer, cohort: WorkerCohort, bytesMax?: number): WorkPick {
  const { priority, key, dueMs, turnMs } = offer
  const interest = cohort.names.indexOf(offer.interest)
  return turnMs === undefined
    ? { interest, priority, key, dueMs, bytesMax }
    : { interest, priority, key: undefined, bytesMax }
}

/**
 * Takes back the picks that got no task, for example because another gateway was faster. An aged
 * task would otherwise lose its one start in five to an empty order (TURN-2).
 */
function undoUnfilled(choices: readonly Choice[], tasks: readonly TaskRecord[]): void {
  const byPriority = Map.groupBy(tasks, ({ definition }) => definition.priority)
  for (const { offer, undo } of choices) if (!byPriority.get(offer.priority)?.pop()) undo?.()
}
