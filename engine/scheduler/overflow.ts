// Holds back the tasks for whose lines the node has no memory (BACKLOG-2). Each queue has one wait
// list for them, which they leave by priority and in the turns of their fairness keys. Without it,
// a few million concurrency keys would exhaust the heap of one leader after another.

import { type Machine, parseWaitList, qualifyQueue, type TaskRecord, waitListKey } from '#machine'
import type { StartCondition } from './limits/start-conditions.ts'
import type { WaitingTasks } from './waiting/waiting-tasks.ts'

/** The node counts its lines only at each tick, so a step must not add many. */
const releasedMax = 64

export class Overflow implements StartCondition {
  readonly types = ['overflow'] as const
  readonly #machine: () => Machine
  readonly #waiting: WaitingTasks
  #wasFull = false

  constructor(machine: () => Machine, waiting: WaitingTasks) {
    this.#machine = machine
    this.#waiting = waiting
  }

  /** A task that can start at once needs no line, so it never waits here. */
  waitListFor(): undefined {}

  /** Returns the list on which a taken task must wait instead of joining its line, if any. */
  divert({ key, definition }: TaskRecord): string | undefined {
    const machine = this.#machine()
    this.#wasFull ||= machine.paging.lanes.linesPerQueueMax < Infinity
    if (!this.#wasFull) return undefined
    const queue = qualifyQueue(key, definition.queue)
    const waitList = waitListKey({ type: 'overflow', scope: queue })
    if (machine.releasedFrom(key) === waitList) return undefined
    // A task must not pass the earlier ones of its line, which may be on the list.
    const isInUse = machine.heldCount(waitList) + machine.releasedCount(waitList) > 0
    return isInUse || this.#countFreeLines(queue) <= 0 ? waitList : undefined
  }

  roomAt(waitList: string): number {
    const list = parseWaitList(waitList)
    const freeCount = list.type === 'overflow' ? this.#countFreeLines(list.scope) : 0
    return Math.min(freeCount, releasedMax) - this.#machine().releasedCount(waitList)
  }

  #countFreeLines(queue: string): number {
    return this.#machine().paging.lanes.linesPerQueueMax - this.#waiting.countLines(queue)
  }
}
