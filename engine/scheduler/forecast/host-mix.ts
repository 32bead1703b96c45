// Which hosts the recent attempts of a queue went to. Timers do not name their targets, so the
// forecast assumes that the coming tasks have the same mix.

import type { AttemptGroup } from '#engine/shard/entry-summary'

/** Beyond this many attempts all counts are halved, so that older attempts fade. */
const attemptsMax = 1_024
/** Further hosts count under '' until a rare one has faded. */
const hostsMax = 64

export class HostMix {
  readonly #counts = new Map<string, number>()
  #total = 0

  /** Takes the successful attempts of one entry. */
  note(groups: readonly AttemptGroup[]): void {
    const counts = this.#counts
    if (this.#total > attemptsMax) this.#halve()
    for (const { host, count } of groups) {
      const listed = counts.size < hostsMax || counts.has(host) ? host : ''
      counts.set(listed, (counts.get(listed) ?? 0) + count)
      this.#total += count
    }
  }

  /** Returns the attempts by `namespace/host`. Those of workers are under ''. */
  counts(): [host: string, count: number][] {
    return [...this.#counts]
  }

  #halve(): void {
    this.#total /= 2
    for (const [host, count] of this.#counts) {
      if (count < 2) this.#counts.delete(host)
      else this.#counts.set(host, count / 2)
    }
  }
}
