// The first of the three ways to a permit (permits.ts): a line of webhooks or messages queues at
// the coordinator for as long as it has tasks. Each permit releases the line's first task to the
// ready lanes, where it has `permitLimits.validMs` to find a slot and a connection.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import type { LimitScope } from '../scopes/limit-view.ts'
import type { TaskLine, WaitingTasks } from '../lines/waiting-tasks.ts'
import type { HeldPermits } from './held-permits.ts'
import type { LineDemand, LineProtocol } from './line-demand.ts'
import type { LineTaskPermit } from './permit.ts'

export interface WebhookLinesOptions {
  readonly held: HeldPermits
  readonly due: DueTasks
  readonly waiting: WaitingTasks
  readonly requestPass: () => void
}

export class WebhookLines implements LineProtocol {
  readonly #options: WebhookLinesOptions

  constructor(options: WebhookLinesOptions) {
    this.#options = options
  }

  takePermits(demand: LineDemand, scopes: readonly LimitScope[], count: number): void {
    const { held, waiting, requestPass } = this.#options
    for (let i = 0; i < count; i += 1) {
      const key = waiting.releaseFirst(demand.line)
      if (key === undefined) demand.link.refund(scopes, 1)
      else held.addForLineTask('released', demand, scopes, key)
    }
    requestPass()
  }

  /** Webhooks have no other way to start, so the line is only reported again. */
  dismiss({ line }: LineDemand): void {
    this.#options.waiting.update(line)
  }

  /** Called when a released task has not started in time. */
  expire(permit: LineTaskPermit): void {
    this.#options.held.giveBack(permit)
    this.#returnToLine(permit.key, permit.line)
  }

  /**
   * Returns a task whose permit has expired from the ready lanes to the head of its line. On a node
   * without free slots, no pass would find that it lacks a permit. The line's next permit would
   * then go to a later task, which would start first. A task that waits for its host stays there,
   * and joins its line when the host releases it.
   */
  #returnToLine(key: string, { queue }: TaskLine): void {
    const { due, waiting } = this.#options
    if (due.lanes.waitListOf(key) !== undefined) return
    const task = due.takeTask(key, due.machine.clockMs)
    if (task === undefined) return
    // An update may have turned the task into a job meanwhile.
    const isForWorker = task.definition.extra?.handler !== undefined
    if (isForWorker) due.putBackReady(key)
    else waiting.park(task, waitListKey({ type: 'limit', scope: queue }))
  }
}
