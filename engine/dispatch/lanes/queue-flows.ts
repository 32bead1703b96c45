// Sorts the flows of a ready lane by the user's queue that their tasks belong to. A queue has one
// flow of its own, and another for each wait list that has released some of its tasks. Flows
// that mix several queues are listed under ''.

import { type Origin, queueOfOrigin } from './origin.ts'

export class QueueFlows {
  readonly #byQueue = new Map<string, Set<Origin>>()

  constructor(flows: Iterable<Origin>) {
    for (const flow of flows) this.add(flow)
  }

  add(flow: Origin): void {
    const queue = queueOfOrigin(flow)
    this.#byQueue.set(queue, (this.#byQueue.get(queue) ?? new Set()).add(flow))
  }

  delete(flow: Origin): void {
    const queue = queueOfOrigin(flow)
    const flows = this.#byQueue.get(queue)
    flows?.delete(flow)
    if (flows?.size === 0) this.#byQueue.delete(queue)
  }

  /** Chooses a flow of one of the wanted queues. The queues take turns, as do their flows. */
  choose(isWanted: (queue: string) => boolean): Origin | undefined {
    for (const [queue, flows] of this.#byQueue) {
      const [flow] = flows
      if (!isWanted(queue) || flow === undefined) continue
      flows.delete(flow)
      this.#byQueue.delete(queue)
      this.#byQueue.set(queue, flows.add(flow))
      return flow
    }
    return undefined
  }
}
