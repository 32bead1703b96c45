// Which hosts the recent attempts of a queue went to. Timers do not name their targets, so the
// forecast assumes that the coming tasks have the same mix.

import { type Addressed, hostOfTask } from '#engine/delivery/host-of'

export const hostMixLimits = {
  samplesMax: 64,
  /** Once there are that many, this share of the attempts is sampled: reading a target costs. */
  sampledShare: 1 / 16,
} as const

/** Steps of the golden ratio fall in with no period in which the hosts take turns. */
const goldenStep = 0.618_033_988_749_895

export class HostMix {
  readonly #samples: string[] = []
  #next = 0
  #phase = 0

  note(task: Addressed): void {
    const { samplesMax, sampledShare } = hostMixLimits
    this.#phase = (this.#phase + goldenStep) % 1
    if (this.#samples.length === samplesMax && this.#phase >= sampledShare) return
    this.#samples[this.#next] = hostOfTask(task)
    this.#next = (this.#next + 1) % samplesMax
  }

  /** Samples by `namespace/host`; '' has those of workers. */
  counts(): [host: string, count: number][] {
    return [...Map.groupBy(this.#samples, String)].map(([host, all]) => [host, all.length])
  }
}
