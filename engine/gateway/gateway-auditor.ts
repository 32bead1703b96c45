// Checks the gateway's accounts against the workers, polls and lease calls that exist.
//   WORKER-15. A worker or poll has as many slots reserved as it has picks in flight. A stream's
//       credits cover those, and do not exceed its capacity.
//   WORKER-16. Exactly the connected workers and the waiting polls take part in the rounds. Their
//       cohorts are open, and every shard is asked to announce their interests.
//   WORKER-17. A shard counts as busy only while a lease call to it is in flight.
//
// A wrong account would leave a worker idle, or give it more tasks than it has slots. But each can
// be derived again, and the shards own the leases. So unlike a failed assertion, a mismatch does
// not end the process: the audit corrects it and reports it.

import { AssertionFailure } from '#base/assert'
import type { Clock } from '#base/clock'
import type { ConnectedWorker } from './connected-worker.ts'
import type { Dispatcher, Taker } from './dispatcher.ts'
import type { ShardLink } from './shard-link.ts'
import { StreamTaker } from './stream-taker.ts'
import type { WaitingPoll } from './waiting-poll.ts'
import type { WorkerCohort } from './worker-cohort.ts'

export const repairWarning =
  'the worker gateway has miscounted, and corrects its accounts: please report this bug'

/** An audit visits each worker and poll. A busy gateway has hundreds of rounds in this time. */
const auditIntervalMs = 1_000

export interface GatewayAuditOptions {
  /** If this is true, the gateway audits before every round, and whenever a taker arrives. */
  readonly isConstant: boolean
  readonly onMismatch: (message: string) => void
}

/** A gateway that has nobody to report to is part of a test, which a mismatch must fail. */
const strictAudit: GatewayAuditOptions = {
  isConstant: true,
  onMismatch: (message) => {
    throw new AssertionFailure(message)
  },
}

interface Accounts {
  readonly clock: Clock
  readonly dispatcher: Dispatcher
  readonly workers: ReadonlyMap<string, ConnectedWorker>
  readonly streamTakers: ReadonlyMap<ConnectedWorker, StreamTaker>
  readonly polls: ReadonlyMap<WaitingPoll, WorkerCohort>
  readonly links: ReadonlyMap<number, ShardLink>
  readonly addTaker: (worker: ConnectedWorker) => void
  readonly removeTaker: (worker: ConnectedWorker) => void
}

export class GatewayAuditor {
  /** The number of audits that have found a mismatch. */
  repairCount = 0
  readonly #accounts: Accounts
  readonly #options: GatewayAuditOptions
  #nextAtMs = -Infinity

  constructor(accounts: Accounts, options: GatewayAuditOptions = strictAudit) {
    this.#accounts = accounts
    this.#options = options
  }

  /** Call this between rounds. The audit has no timer, so it never wakes an idle node. */
  auditIfDue(): void {
    const { clock, dispatcher } = this.#accounts
    const nowMs = clock.monotonicMs()
    if (nowMs < this.#nextAtMs) return
    // A repair may add a taker, which must not start another audit within this one.
    this.#nextAtMs = Infinity
    const mismatches = [...this.#repairSlots(), ...this.#repairTakers(), ...this.#repairLinks()]
    this.#nextAtMs = this.#options.isConstant ? -Infinity : nowMs + auditIntervalMs
    if (mismatches.length === 0) return
    this.repairCount += 1
    dispatcher.dispatch()
    this.#options.onMismatch([...new Set(mismatches)].join('; '))
  }

  *#repairSlots(): Generator<string> {
    const { dispatcher, workers, polls } = this.#accounts
    const pickCounts = new Map<ConnectedWorker | Taker, number>()
    for (const { taker, orders } of dispatcher.listCalls().flatMap(({ parts }) => parts)) {
      // A deploy can replace a stream's taker while the orders of the former one are in flight.
      const holder = taker instanceof StreamTaker ? taker.worker : taker
      for (const { count } of orders) pickCounts.set(holder, (pickCounts.get(holder) ?? 0) + count)
    }
    for (const worker of workers.values()) {
      const pickCount = pickCounts.get(worker) ?? 0
      const credits = Math.max(pickCount, Math.min(worker.credits, worker.info.capacity))
      if (worker.reservedCredits !== pickCount) yield 'WORKER-15: a reserved credit has a pick'
      if (worker.credits !== credits) yield 'WORKER-15: credits lie between picks and capacity'
      worker.reservedCredits = pickCount
      worker.credits = credits
    }
    for (const poll of polls.keys()) {
      const wasWrong = poll.repairReservedCount(pickCounts.get(poll) ?? 0)
      if (wasWrong) yield "WORKER-15: a poll's reserved slot has a pick"
    }
  }

  *#repairTakers(): Generator<string> {
    const { dispatcher, workers, streamTakers, polls, addTaker, removeTaker } = this.#accounts
    for (const worker of streamTakers.keys()) {
      if (workers.get(worker.name) === worker) continue
      removeTaker(worker)
      yield 'WORKER-16: a worker that has gone has no taker'
    }
    for (const worker of workers.values()) {
      if (streamTakers.has(worker)) continue
      addTaker(worker)
      yield 'WORKER-16: a connected worker has a taker'
    }
    const takers = new Map<Taker, WorkerCohort>(polls)
    for (const taker of streamTakers.values()) takers.set(taker, taker.cohort)
    if (dispatcher.repairTakers(takers)) yield 'WORKER-16: the rounds serve exactly the takers'
    for (const [cohort, members] of Map.groupBy(takers.values(), (one) => one)) {
      // The count may be higher, because a poll opens its cohort before it becomes a taker.
      if (cohort.openCount < members.length) yield 'WORKER-16: a cohort counts its takers'
      cohort.openCount = Math.max(cohort.openCount, members.length)
      for (const link of this.#accounts.links.values()) {
        if (link.pollsFor(cohort.names)) continue
        link.start(cohort.names)
        yield "WORKER-16: each shard announces a taker's interests"
      }
    }
  }

  *#repairLinks(): Generator<string> {
    const { dispatcher, links } = this.#accounts
    const called = new Set(dispatcher.listCalls().map(({ link }) => link))
    for (const link of links.values()) {
      if (!link.isLeasing || called.has(link)) continue
      link.forgetLeaseCall()
      yield 'WORKER-17: a busy shard has a lease call'
    }
  }
}
