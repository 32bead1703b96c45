// Remembers the limits on connections and long polls at which this node has lately refused callers,
// for its log and the list of problems.

import type { Clock } from '#base/clock'
import type { ReachedLimit } from '#engine/cluster/metadata/node-status'

/** A limit is listed for this long after its last refusal, and logged at most this often. */
const keptMs = 60_000

type Warn = (message: string, fields: Readonly<Record<string, unknown>>) => void

interface Refusal extends ReachedLimit {
  readonly atMs: number
  readonly loggedAtMs: number
}

export class ReachedLimits {
  readonly #clock: Clock
  readonly #warn: Warn
  readonly #latest = new Map<string, Refusal>()

  constructor(clock: Clock, warn: Warn) {
    this.#clock = clock
    this.#warn = warn
  }

  readonly record = (limit: string, message: string): void => {
    const atMs = this.#clock.monotonicMs()
    let loggedAtMs = this.#latest.get(limit)?.loggedAtMs ?? -Infinity
    if (atMs - loggedAtMs >= keptMs) {
      loggedAtMs = atMs
      const advice = 'see docs/operate/scale.md, "Waits and connections"'
      this.#warn(`this node refuses callers: ${message}; ${advice}`, { limit })
    }
    this.#latest.set(limit, { limit, message, atMs, loggedAtMs })
  }

  list(): ReachedLimit[] {
    const sinceMs = this.#clock.monotonicMs() - keptMs
    const recent = [...this.#latest.values()].filter(({ atMs }) => atMs > sinceMs)
    return recent.map(({ limit, message }) => ({ limit, message }))
  }
}
