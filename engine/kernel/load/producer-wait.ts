// Decides how long producers should wait after a batch of creations. A node serves calls before due
// tasks, so fast producers could otherwise starve its webhooks and jobs.
//
// The wait is advice in the response, and the clients follow it after all tasks of a call are
// stored. If the node held the call instead, the calls queued behind it would miss their deadlines.
//   PEAK-6. The wait grows only in a peak in which the thread is nearly saturated, and in which
//       tasks are created about as fast as they start, or faster.

import { loadLimits } from './load-limits.ts'
import type { LoadMeter } from './load-meter.ts'

export class ProducerWait {
  /** How long a producer should wait for each task that it has created. It is normally 0. */
  msPerTask = 0
  readonly #load: LoadMeter
  #createdCount = 0
  #startCount = 0

  constructor(load: LoadMeter) {
    this.#load = load
  }

  /** Counts the tasks that clients have created in a shard that this node leads. */
  noteCreations(count: number): void {
    this.#createdCount += count
  }

  noteStarts(count: number): void {
    this.#startCount += count
  }

  /** Call this each second. The node does not know its producers, so it adjusts in steps. */
  adjust(isEnabled: boolean): void {
    const { saturated, growth, waitDecay, waitMsMin, waitMsMax } = loadLimits
    const saturation = this.#load.utilization / saturated
    // Both comparisons leave a margin of one decay, which is also what lets the backlog shrink.
    const isOutrun = saturation > waitDecay && this.#createdCount > this.#startCount * waitDecay
    if (isEnabled && this.#load.isPeak && isOutrun) {
      this.msPerTask = Math.min(Math.max(this.msPerTask * growth, waitMsMin), waitMsMax)
    } else {
      const shorterMs = this.msPerTask * Math.min(waitDecay, saturation)
      this.msPerTask = shorterMs < waitMsMin ? 0 : shorterMs
    }
    this.#createdCount = 0
    this.#startCount = 0
  }
}
