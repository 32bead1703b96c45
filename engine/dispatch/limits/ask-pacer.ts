// Paces how many tasks of one queue a shard lets ask in place (asking-tasks.ts) in one pass.
//
// A pass normally takes all free slots, and the next shard gets its turn later. When a backlog is
// released, the first shard would thus get the only slot or token of every key that it has a task
// for, before the coordinator has heard of more urgent tasks in the other shards.
//   LIMIT-41. In one pass, about twice as many tasks of a queue ask in place as in any earlier
//       pass, at most. The count begins anew when the queue has been quiet. So all shards begin a
//       backlog together, each with its most urgent tasks, and soon fill their passes again.

import type { Clock } from '#base/clock'

/** With sixteen shards, the first requests of all fit into the smallest dispatch window. */
const firstPassSize = 4
/** A queue is quiet after this time without a request. It exceeds the wait for a batch (PEAK-9). */
const quietMs = 1_000

interface QueuePace {
  countMax: number
  /** The number of the last pass in which the queue asked, with its time and its requests. */
  pass: number
  askedMs: number
  count: number
}

export class AskPacer {
  readonly #clock: Clock
  /** The queues by `namespace/queue`. The one that asked longest ago is the first. */
  readonly #queues = new Map<string, QueuePace>()
  #pass = 0
  #room = Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * A queue is not quiet while the shard has ready tasks. In a peak, a shard may wait seconds for
   * its turn at the slots, and would otherwise never get beyond small, costly log entries.
   */
  beginPass(hasReadyTasks: boolean): void {
    this.#pass += 1
    // The pass does not know yet which queues its first tasks belong to.
    this.#room = firstPassSize
    if (hasReadyTasks) return
    for (const [queue, { askedMs }] of this.#queues) {
      if (this.#clock.monotonicMs() - askedMs < quietMs) break
      this.#queues.delete(queue)
    }
  }

  noteRequest(queue: string): void {
    const pace = this.#findPace(queue)
    pace.count += 1
    this.#room = Math.min(this.#room, Math.max(0, pace.countMax - pace.count))
  }

  /** Returns how many tasks the pass may take next, going by the requests since the last call. */
  takeRoom(): number {
    const room = this.#room
    this.#room = Infinity
    return room
  }

  #findPace(queue: string): QueuePace {
    const last = this.#queues.get(queue)
    if (last?.pass === this.#pass) return last
    const countMax = last === undefined ? firstPassSize : Math.max(last.countMax, 2 * last.count)
    const pace = { countMax, pass: this.#pass, askedMs: this.#clock.monotonicMs(), count: 0 }
    this.#queues.delete(queue)
    this.#queues.set(queue, pace)
    return pace
  }
}
