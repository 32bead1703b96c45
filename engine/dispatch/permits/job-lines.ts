// The second of the three ways to a permit (permits.ts). A line of jobs must not take permits that
// no worker is free to use, so it is in one of two states:
//
//   jobsOnRequest  It offers all of its jobs, and asks for a permit when a worker orders one.
//                  If the coordinator refuses, the line becomes `jobsQueued`.
//   jobsQueued     It queues at the coordinator, and offers one job for each permit that it has.
//                  It goes back to `jobsOnRequest` if no worker claims a permit in time, if the
//                  coordinator dismisses it, or if its last limit is removed.

import { type Clock, waitAtMost } from '#base/clock'
import type { LimitScope } from '../scopes/limit-view.ts'
import { permitLimits } from '../coordinator/permit-calls.ts'
import type { TaskLine, WaitingTask, WaitingTasks } from '../lines/waiting-tasks.ts'
import type { HeldPermits } from './held-permits.ts'
import type { LineDemand, LineProtocol } from './line-demand.ts'
import type { OfferedPermit } from './permit.ts'

export interface JobLinesOptions {
  readonly held: HeldPermits
  readonly clock: Clock
  readonly waiting: WaitingTasks
  /** A line of jobs has a demand only while it queues, or while one of its jobs is asking. */
  readonly demands: ReadonlyMap<TaskLine, LineDemand>
  readonly findOrCreateDemand: (line: TaskLine) => LineDemand
  readonly planReports: () => void
  readonly isStopped: () => boolean
}

export class JobLines implements LineProtocol {
  readonly #options: JobLinesOptions

  constructor(options: JobLinesOptions) {
    this.#options = options
  }

  /** Gives a job that is being reserved for a worker one of its line's permits, if there is one. */
  claim({ key, line }: WaitingTask): void {
    const demand = this.#options.demands.get(line)
    const permit = demand?.offered.shift()
    if (demand === undefined || permit === undefined) return
    this.#options.held.reserve(permit, key)
    this.#updateOffers(demand)
  }

  /** Asks for the permits that these reserved jobs lack. The lines of refused jobs then queue. */
  async ask(tasks: readonly WaitingTask[]): Promise<void> {
    const { clock, findOrCreateDemand, planReports, isStopped } = this.#options
    const asked = [...Map.groupBy(tasks, ({ line }) => findOrCreateDemand(line))]
    for (const [demand, some] of asked) for (const task of some) demand.startAsking(task)
    const answers = Promise.all(asked.map(([demand]) => demand.link.ask(demand)))
    planReports()
    await waitAtMost(clock, permitLimits.askMs, answers)
    if (isStopped()) return
    for (const [demand, some] of asked) {
      const refused = some.filter((task) => demand.stopAsking(task))
      if (refused.length > 0) this.#enterQueue(demand)
    }
  }

  /** The jobs that are asking get the first permits, and the line offers the others. */
  takePermits(demand: LineDemand, scopes: readonly LimitScope[], count: number): void {
    const { held, clock } = this.#options
    const { link } = demand
    const { offeredMs, validMs } = permitLimits
    // An unclaimed permit blocks its limit, so it waits only briefly for a worker. But the offer
    // and the order must travel first, and on a slow network every permit would expire meanwhile.
    // An expiry also dismisses many lines, which must all be reported again, so each line adds a
    // millisecond. The wait never exceeds a permit's validity.
    const waitMs = offeredMs + 4 * link.roundTripMs + link.demands.size
    const untilMs = clock.monotonicMs() + Math.min(waitMs, validMs)
    for (let i = 0; i < count; i += 1) {
      const asking = demand.firstAsking
      if (asking === undefined) demand.offered.push(held.addOffered(demand, scopes, untilMs))
      else {
        demand.stopAsking(asking)
        held.addForLineTask('reserved', demand, scopes, asking.key)
      }
    }
    this.#updateOffers(demand)
  }

  /** Gives back the permits that wait in the line, which then offers all of its jobs again. */
  dismiss(demand: LineDemand): void {
    for (const permit of demand.offered.splice(0)) this.#options.held.giveBack(permit)
    demand.state = 'jobsOnRequest'
    this.#updateOffers(demand)
  }

  /**
   * Called when no worker has claimed a permit in time. The coordinator hears of that, and
   * dismisses the handler's other lines too, which would each waste the permit in turn.
   */
  expire({ line }: OfferedPermit): void {
    const demand = this.#options.findOrCreateDemand(line)
    demand.link.unclaimed.add(demand.target)
    this.dismiss(demand)
  }

  /**
   * Queues a refused line, and its neighbours too unless only its own key's limit has refused it.
   * If a full queue has jobs of a thousand keys, workers would otherwise order one job of each key
   * in vain, instead of those of other queues. That ends when a permit finds no free worker.
   */
  #enterQueue({ line, blocker, state }: LineDemand): void {
    const isShared =
      state === 'jobsOnRequest' &&
      blocker !== undefined &&
      !blocker.scope.startsWith(`${line.queue}/`)
    for (const one of [line, ...(isShared ? this.#options.waiting.listNeighbours(line) : [])]) {
      const demand = this.#options.findOrCreateDemand(one)
      demand.state = 'jobsQueued'
      demand.blocker ??= blocker
      this.#updateOffers(demand)
    }
  }

  #updateOffers({ line, state, offered }: LineDemand): void {
    line.offeredMax = state === 'jobsQueued' ? offered.length : Infinity
    this.#options.waiting.update(line)
  }
}
