// Bounds the time that a pass spends on tasks which it cannot start, such as a flood that it sorts
// into lines. A count alone is no bound: 4,096 tasks take one node a third of a second, and a slow
// one two seconds. Another tenant's task needs several passes to start, and waits for each of them.
//   TURN-8. A pass stops parking, releasing or ending tasks when its time slice for that is over,
//       but only after it has moved some. A slow node needs more passes, and not longer ones.

import type { Clock } from '#base/clock'

/** The slices that a node's leaders get for one kind of work add up to this. */
const nodeSliceMs = 50
/** A slice lasts for at least this many tasks, even if the process was frozen meanwhile. */
const movedMin = 8

export class TimeSlice {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #untilMs: number
  #movedCount = 0

  /** Begins the slice of one of the `shardCount` shards that the node leads. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, shardCount: number) {
    this.#clock = clock
    this.#untilMs = clock.monotonicMs() + nodeSliceMs / Math.max(1, shardCount)
  }

  get isOver(): boolean {
    return this.#movedCount >= movedMin && this.#clock.monotonicMs() >= this.#untilMs
  }

  noteMoved(count = 1): void {
    this.#movedCount += count
  }

  /**
   * Lets the slice last for one more move. A pass that finds a task to start for each that it parks
   * therefore fills its slots, however slow the node is.
   */
  noteStartable(): void {
    this.#movedCount -= 1
  }
}
