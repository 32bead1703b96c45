// Holds back the tasks for whose lines the node has no memory (BACKLOG-2). Without that, a few
// million concurrency keys would exhaust the heap of one leader after another. Each handler and
// priority of a queue has its own wait list, so a job without workers keeps out no other. Tasks
// leave the list in the turns of their fairness keys.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { parseWaitList, waitListKey } from '#engine/dispatch/lanes/wait-list'
import { qualifyQueue, type TaskRecord } from '#machine'
import type { StartCondition } from '../pass/start-conditions.ts'
import { formatLineScope, type WaitingTasks } from '../lines/waiting-tasks.ts'

/** The node counts its lines only at each tick, so a pass must not add many. */
const releasedMax = 64

export class Overflow implements StartCondition {
  readonly types = ['overflow'] as const
  readonly #due: () => DueTasks
  readonly #waiting: WaitingTasks
  #wasFull = false

  constructor(due: () => DueTasks, waiting: WaitingTasks) {
    this.#due = due
    this.#waiting = waiting
  }

  /** A task that can start at once needs no line, so it never waits here. */
  waitListFor(): undefined {}

  /** Returns the list on which a taken task must wait instead of joining its line, if any. */
  divert({ key, definition }: TaskRecord): string | undefined {
    const due = this.#due()
    this.#wasFull ||= this.#waiting.linesPerScopeMax < Infinity
    if (!this.#wasFull) return undefined
    const queue = qualifyQueue(key, definition.queue)
    const { extra, priority } = definition
    const scope = formatLineScope({ queue, handler: extra?.handler, priority })
    const waitList = waitListKey({ type: 'overflow', scope })
    if (due.lanes.releasedFrom(key) === waitList) return undefined
    // A task must not pass the earlier ones of its line, which may be on the list.
    const isInUse = due.lanes.parkedCount(waitList) + due.lanes.releasedCount(waitList) > 0
    return isInUse || this.#countFreeLines(scope) <= 0 ? waitList : undefined
  }

  roomAt(waitList: string): number {
    const list = parseWaitList(waitList)
    const freeCount = list.type === 'overflow' ? this.#countFreeLines(list.scope) : 0
    return Math.min(freeCount, releasedMax) - this.#due().lanes.releasedCount(waitList)
  }

  #countFreeLines(scope: string): number {
    return this.#waiting.linesPerScopeMax - this.#waiting.countLines(scope)
  }
}
