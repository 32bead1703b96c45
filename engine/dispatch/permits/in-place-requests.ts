// The third of the three ways to a permit (permits.ts): a webhook or message that is in no line
// asks for itself, while asking-tasks.ts keeps its slot. The coordinator knows only lines, so the
// request is reported as a line of one task, and is withdrawn if the answer brings no permit.

import type { RaftGroupId } from '#base/brand'
import { type Clock, waitAtMost } from '#base/clock'
import { buildDueExtra, namespaceOf, qualifyQueue, type TaskRecord } from '#machine'
import type { LimitScope, LimitView } from '../scopes/limit-view.ts'
import { type LineReport, type PermitGrant, permitLimits } from '../coordinator/permit-calls.ts'
import type { TaskLine, WaitingTasks } from '../lines/waiting-tasks.ts'
import type { HeldPermits } from './held-permits.ts'
import type { Link } from './line-demand.ts'

export interface InPlaceRequestsOptions {
  readonly held: HeldPermits
  readonly clock: Clock
  readonly view: LimitView
  readonly waiting: WaitingTasks
  readonly agingMsOf: (namespace: string, queue: string) => number
  readonly homeOf: (namespace: string) => RaftGroupId
  readonly linkTo: (home: RaftGroupId) => Link
  /** Requests and lines draw their ids from one series. */
  readonly takeId: () => number
  readonly planReports: () => void
  /** Gives the permit to the line if that needs one, and otherwise refunds it. */
  readonly giveToLine: (link: Link, line: TaskLine, grant: PermitGrant) => void
}

export interface PermitRequest {
  readonly task: TaskRecord
  readonly scopes: readonly LimitScope[] | undefined
}

/** A request without an answer is `awaited` for `permitLimits.askMs`. Then its task gives up. */
type OpenRequest =
  | { readonly type: 'awaited'; readonly key: string }
  /** The task has joined this line. */
  | { readonly type: 'late'; readonly line: TaskLine }
  /** The task is in no line, for example because it was cancelled. */
  | { readonly type: 'abandoned' }

export class InPlaceRequests {
  readonly #options: InPlaceRequestsOptions
  readonly #requests = new Map<number, OpenRequest>()

  constructor(options: InPlaceRequestsOptions) {
    this.#options = options
  }

  /**
   * Asks for the permits of these tasks. `onAnswer` is called with those of each coordinator, once
   * that has answered or has taken too long.
   */
  ask<T extends PermitRequest>(
    asking: readonly T[],
    onAnswer: (answered: readonly T[]) => void,
  ): void {
    const { clock, homeOf, linkTo, planReports } = this.#options
    for (const [home, some] of Map.groupBy(asking, ({ task }) => homeOf(namespaceOf(task.key)))) {
      const link = linkTo(home)
      const requests = some.map((one) => this.#open(one))
      planReports()
      const answered = link.request(requests).then(() => {
        const refused = requests.filter(({ id }) => this.#requests.delete(id))
        if (refused.length > 0) void link.request(refused.map((one) => ({ ...one, count: 0 })))
        planReports()
      })
      void waitAtMost(clock, permitLimits.askMs, answered).then(() => {
        onAnswer(some)
        for (const { id } of requests) this.#stopAwaiting(id)
      })
    }
  }

  /** Takes the grant if it answers an open request, and returns whether it does. */
  takeGrant(link: Link, grant: PermitGrant): boolean {
    const request = this.#requests.get(grant.id)
    if (request === undefined) return false
    this.#requests.delete(grant.id)
    switch (request.type) {
      case 'awaited':
        this.#options.held.addInPlace(link, grant.scopes, request.key)
        return true
      case 'late':
        // The task's line gets the permit, because on a node with long passes, asking again would
        // take seconds. The task itself may have left already, with the permit of another request.
        this.#options.giveToLine(link, request.line, grant)
        return true
      case 'abandoned':
        link.refund(grant.scopes, grant.count)
        return true
    }
  }

  #open({ task, scopes = [] }: PermitRequest): LineReport {
    const { view, agingMsOf, takeId } = this.#options
    const { key, definition, nextAttemptAtMs: dueMs } = task
    const { fairnessKey = '', weight = 1 } = buildDueExtra(task) ?? {}
    const queue = qualifyQueue(key, definition.queue)
    const id = takeId()
    this.#requests.set(id, { type: 'awaited', key })
    return {
      id,
      target: queue,
      scopes,
      count: 1,
      queue,
      priority: definition.priority,
      key: fairnessKey,
      weight: view.weightOf(queue, fairnessKey) || weight,
      dueMs,
      agingMs: agingMsOf(namespaceOf(key), definition.queue),
    }
  }

  #stopAwaiting(id: number): void {
    const request = this.#requests.get(id)
    if (request?.type !== 'awaited') return
    const line = this.#options.waiting.find(request.key)?.line
    this.#requests.set(id, line === undefined ? { type: 'abandoned' } : { type: 'late', line })
  }
}
