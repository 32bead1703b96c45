// Tells the worker gateways what a shard has waiting, by answering their long polls. For each
// "interest" (a queue and some handlers), a gateway gets the shard's most urgent tasks as offers,
// which it compares with those of the other shards. The same polls carry revoked leases.

import { alignWait, type Timer } from '#base/clock'
import { joinKey } from '#machine'
import type { WaitingTasks } from '../lines/waiting-tasks.ts'
import type { ShardLimits } from '../limits/shard-limits.ts'
import { findStopReason } from './stop-reasons.ts'
import {
  type Announcement,
  type AwaitWorkAnswer,
  type AwaitWorkRequest,
  type Interest,
  isWorkerSession,
  type Offer,
  type WorkOrder,
} from './work-calls.ts'
import type { LeaderContext } from '../pass/work-plan.ts'

/** The maximum number of waiting long polls. Beyond it, the oldest is answered early. */
const pollsMax = 1_000
/**
 * New tasks are announced at once, but that tasks have left only after this time. Otherwise each
 * lease would cost a message to every gateway. An outdated offer costs only an empty order.
 */
const departuresMs = 100
/**
 * A gateway that still has workers polls again within this time after an answer. Until then the
 * shard counts as watched, so that a job which arrives between two polls is sorted without delay.
 */
const nextPollWithinMs = 100

/** At least this many of the latest polled orders are kept. */
const polledKeptMin = 256

interface Poll {
  readonly request: AwaitWorkRequest
  readonly finish: (gatewayCount?: number) => void
}

/** The value of the change counter at a queue's latest changes. */
interface QueueChanges {
  changedAt: number
  arrivedAt: number
}

/** An order of a polling worker that has reserved a task. */
interface PolledOrder extends Pick<WorkOrder, 'sessionId' | 'nodeId'> {
  readonly queue: string
  readonly changedAt: number
}

export interface WorkAnnouncerOptions extends Pick<LeaderContext, 'handle' | 'machine' | 'clock'> {
  readonly waiting: WaitingTasks
  readonly limits: Pick<ShardLimits, 'view'>
}

export class WorkAnnouncer {
  /** While this is set, a task that returns to its line does not count as an arrival. */
  isPassingOver = false
  readonly #options: WorkAnnouncerOptions
  readonly #polls = new Set<Poll>()
  readonly #changes = new Map<string, QueueChanges>()
  #polled: PolledOrder[] = []
  /** The value of the change counter up to which polled orders have been forgotten. */
  #forgottenAt = 0
  #changeCount = 0
  #term = 0
  #watchedUntilMs = Number.NEGATIVE_INFINITY
  #isWaking = false
  #departures: Timer | undefined

  constructor(options: WorkAnnouncerOptions) {
    this.#options = options
    options.waiting.listen(({ queue, countInSet }, offeredChange) => {
      if (offeredChange === 0 && countInSet === 0) return
      const changes = this.#noteChange(queue)
      if (offeredChange > 0 && !this.isPassingOver) changes.arrivedAt = changes.changedAt
    })
  }

  /** True if a gateway is polling, or is about to poll again. */
  get isWatched(): boolean {
    return this.#polls.size > 0 || this.#options.clock.monotonicMs() < this.#watchedUntilMs
  }

  lead(term: number): void {
    this.#term = term
    this.#changes.clear()
  }

  /**
   * Announces a polling worker's session to the other gateways at once, before its lease is even
   * committed. If the worker's answer is lost, its retry may reach any of them (WORKER-6).
   */
  notePolled(queue: string, { sessionId, nodeId }: WorkOrder): void {
    this.#polled.push({ sessionId, nodeId, queue, changedAt: this.#noteChange(queue).changedAt })
    if (this.#polled.length < 2 * polledKeptMin) return
    this.#forgottenAt = this.#polled.splice(0, polledKeptMin).at(-1)?.changedAt ?? 0
  }

  await(request: AwaitWorkRequest): Promise<AwaitWorkAnswer> {
    const hasNews = this.#hasNews(request, false) || this.#findGone(request).length > 0
    if (hasNews || request.waitMs === 0) return Promise.resolve(this.#buildAnswer(request))
    return new Promise((resolve) => {
      const finish = (gatewayCount = 1): void => {
        timer.cancel()
        this.#polls.delete(poll)
        resolve(this.#buildAnswer(request, gatewayCount))
      }
      const poll: Poll = { request, finish }
      const { clock } = this.#options
      const timer = clock.after(alignWait(clock, request.waitMs), () => finish())
      this.#polls.add(poll)
      if (this.#hasNews(request, true)) this.#planDepartures()
      const [oldest] = this.#polls
      if (this.#polls.size > pollsMax) oldest?.finish()
    })
  }

  finishPolls(): void {
    for (const poll of this.#polls) poll.finish()
  }

  /** Describes the tasks of each interest. An undefined interest is left out. */
  announce(interests: readonly (Interest | undefined)[]): Announcement {
    return {
      mark: { term: this.#term, arrivals: this.#changeCount },
      offers: interests.flatMap((one, at) => (one ? [[at, this.listOffers(one)] as const] : [])),
    }
  }

  /** Returns one offer for each priority and fairness key, whatever the tasks' handlers are. */
  listOffers({ namespace, queue, handlers }: Interest): Offer[] {
    const { waiting, limits, machine } = this.#options
    const offers = new Map<string, Offer>()
    // An order may get the first task of any handler, so it must have room for the largest.
    const bytesByPriority: number[] = []
    for (const lineSet of waiting.findLineSets(joinKey(namespace, queue), handlers)) {
      for (const { line, ...head } of lineSet.listHeads(machine().clockMs)) {
        const name = head.turnMs === undefined ? `${head.priority} ${head.key}` : `${head.priority}`
        const other = offers.get(name)
        const count = head.count + (other?.count ?? 0)
        const isBehind = other && (other.turnMs ?? other.dueMs) <= (head.turnMs ?? head.dueMs)
        const bytes = line.tasks.first()?.bytes ?? 0
        bytesByPriority[head.priority] = Math.max(bytes, bytesByPriority[head.priority] ?? 0)
        const isLimited = line.offeredMax === Infinity && limits.view.scopesOfLine(line).length > 0
        offers.set(name, isBehind ? { ...other, count } : { ...head, count, bytes, isLimited })
      }
    }
    return [...offers.values()].map((one) => ({
      ...one,
      bytes: bytesByPriority[one.priority] ?? 0,
    }))
  }

  #noteChange(queue: string): QueueChanges {
    let changes = this.#changes.get(queue)
    if (changes === undefined) {
      changes = { changedAt: 0, arrivedAt: 0 }
      this.#changes.set(queue, changes)
    }
    this.#changeCount += 1
    changes.changedAt = this.#changeCount
    if (this.#isWaking || this.#polls.size === 0) return changes
    this.#isWaking = true
    // Jobs join their lines before a round too, so the answer leaves in the same turn.
    this.#options.handle.beforeRound(() => {
      this.#isWaking = false
      this.#wakePolls(false)
      if (this.#polls.size > 0) this.#planDepartures()
    })
    return changes
  }

  #planDepartures(): void {
    if (this.#departures !== undefined) return
    this.#departures = this.#options.clock.after(departuresMs, () => {
      this.#departures = undefined
      this.#wakePolls(true)
    })
  }

  #wakePolls(withDepartures: boolean): void {
    const woken = [...this.#polls].filter(({ request }) => this.#hasNews(request, withDepartures))
    const gatewayCount = new Set(woken.map(({ request }) => request.nodeId)).size
    for (const poll of woken) poll.finish(withDepartures ? 1 : gatewayCount)
  }

  #hasNews(request: AwaitWorkRequest, withDepartures: boolean): boolean {
    return request.interests.some((one) => this.#hasChanged(one, request, withDepartures))
  }

  /** Without a mark from this Raft term, everything counts as changed. */
  #hasChanged(
    { namespace, queue }: Interest,
    { after, nodeId }: AwaitWorkRequest,
    withDepartures: boolean,
  ): boolean {
    if (after?.term !== this.#term) return true
    const name = joinKey(namespace, queue)
    const { changedAt = 0, arrivedAt = 0 } = this.#changes.get(name) ?? {}
    if (changedAt <= after.arrivals) return false
    if (withDepartures || arrivedAt > after.arrivals) return true
    return this.#listPolled(after.arrivals).some(
      (one) => one.queue === name && one.nodeId !== nodeId,
    )
  }

  #listPolled(afterChange: number): PolledOrder[] {
    const last = this.#polled.findLastIndex(({ changedAt }) => changedAt <= afterChange)
    return this.#polled.slice(last + 1)
  }

  /** Returns the sessions that the gateway may not know of. */
  #listSessions({ after }: AwaitWorkRequest): number[] {
    const isRecent = after?.term === this.#term && after.arrivals >= this.#forgottenAt
    const polled = this.#listPolled(isRecent ? after.arrivals : 0).map((one) => one.sessionId)
    if (isRecent) return polled
    return [...polled, ...this.#options.machine().sessionsWithLeases().filter(isWorkerSession)]
  }

  #buildAnswer(request: AwaitWorkRequest, gatewayCount = 1): AwaitWorkAnswer {
    this.#watchedUntilMs = this.#options.clock.monotonicMs() + nextPollWithinMs
    const { mark, offers } = this.announce(
      request.interests.map((one) => (this.#hasChanged(one, request, true) ? one : undefined)),
    )
    return {
      mark,
      offers,
      gatewayCount,
      waiting: offers.filter(([, some]) => some.length > 0).map(([at]) => at),
      sessions: this.#listSessions(request),
      gone: this.#findGone(request),
    }
  }

  #findGone({ leases }: AwaitWorkRequest): AwaitWorkAnswer['gone'] {
    const machine = this.#options.machine()
    return leases.flatMap(({ key, token, isAsked }) => {
      // A token is the log index of its grant. A new leader may not have applied it yet, and
      // a deposed one may never have seen it. Neither knows anything about the lease (WORKER-9).
      if (token > machine.appliedIndex) return []
      const stop = findStopReason(machine.readTask(key), token)
      const isKnown = stop?.isHeld === true && isAsked === true
      return stop === undefined || isKnown ? [] : [{ key, token, ...stop }]
    })
  }
}
