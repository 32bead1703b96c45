// Finds the tokens of slow rates that the old cluster spent after the restored point. A receiver
// that allows 100 calls a day has counted those calls, so going back in time must not refill its
// bucket (ARCHIVE-9).

import { compareText } from '#base/order'
import type { Command } from '#machine'

const bucketsPerCommandMax = 1_000

export class SpentTokens {
  /** For each scope, the latest time at which its bucket was to be full again. */
  readonly #fullAtMs = new Map<string, number>()

  /** Inspects a command from after the restored point. They may come twice, and in any order. */
  inspect(command: Command): void {
    if (command.type !== 'StoreBuckets') return
    for (const { scope, fullAtMs } of command.buckets) {
      this.#fullAtMs.set(scope, Math.max(fullAtMs, this.#fullAtMs.get(scope) ?? 0))
    }
  }

  /** Yields the commands that store those buckets, in the same order on every node (BACKUP-7). */
  *commands(): Generator<Command> {
    const all = [...this.#fullAtMs]
      .sort(([a], [b]) => compareText(a, b))
      .map(([scope, fullAtMs]) => ({ scope, fullAtMs }))
    for (let at = 0; at < all.length; at += bucketsPerCommandMax) {
      yield { type: 'StoreBuckets', buckets: all.slice(at, at + bucketsPerCommandMax) }
    }
  }
}
