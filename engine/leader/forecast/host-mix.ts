// Counts which hosts the recent attempts of a queue went to. The load forecast reads only timers,
// which do not name their targets, so it assumes that future tasks have the same mix of hosts.

import type { AttemptGroup } from '#engine/shard/entry-summary'

/** Beyond this many attempts all counts are halved, so that older attempts fade. */
const attemptsMax = 1_024
/** The maximum number of hosts. Further ones are counted under '' until a rare host drops out. */
const hostsMax = 64

export class HostMix {
  readonly #counts = new Map<string, number>()
  #total = 0

  /** Counts the successful attempts of one log entry. */
  note(groups: readonly AttemptGroup[]): void {
    const counts = this.#counts
    if (this.#total > attemptsMax) this.#halve()
    for (const { host, count } of groups) {
      const listed = counts.size < hostsMax || counts.has(host) ? host : ''
      counts.set(listed, (counts.get(listed) ?? 0) + count)
      this.#total += count
    }
  }

  /** Returns the attempt counts by `namespace/host`. Attempts of pull workers are under ''. */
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
