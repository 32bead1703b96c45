// Keeps moved attempts within their rate limits. A moved lease keeps the token that its task took
// at the grant (STEAL-6). A move is "late" if the rate has earned further tokens since then. When a
// name lookup fails after eight seconds, all attempts of those seconds are late together, and a
// peer would send them in one burst.
//   DIVERT-6. Late moves add at most a fifth to a rate. The other tasks ask for new tokens, unless
//       they could expire meanwhile. Those keep their leases, and move at the rate's pace, or
//       sooner if their attempt timeout demands it.

import type { Clock } from '#base/clock'
import type { LimitScope, LimitView } from '#engine/dispatch/scopes/limit-view'
import { wouldEndIfReleased } from '#engine/dispatch/executors/work-stealing'
import type { TaskRecord } from '#machine'

/** A move within this time is never late, since opening a connection can take as long. */
const promptMs = 250
/**
 * Some late attempts must move, because a peer's try is what tells a dead receiver from a fault of
 * this node. A smaller share would open a dead receiver's circuit breaker later.
 */
const lateShare = 1 / 5
/** A released task goes to the back of its line, where we assume that it may wait this long. */
const requeueMsMax = 3_600_000

export class LateMoves {
  readonly #clock: Clock
  readonly #limits: LimitView
  /** The time from which each scope allows another late move. */
  readonly #nextMoveAtMs = new Map<LimitScope, number>()

  constructor(clock: Clock, limits: LimitView) {
    this.#clock = clock
    this.#limits = limits
  }

  /** Returns the milliseconds until a lease that was held for `heldMs` may move, if it may. */
  reserve(task: TaskRecord, heldMs: number, waitMsMax: number): number | 'NEEDS_TOKEN' {
    const nowMs = this.#clock.monotonicMs()
    const late = this.#limits.scopesOfTask(task).flatMap((scope) => {
      const intervalMs = 1_000 / (this.#limits.limitOf(scope)?.ratePerSecond ?? Infinity)
      return intervalMs > 0 && heldMs > Math.max(intervalMs, promptMs) ? { scope, intervalMs } : []
    })
    const turnAtMs = Math.max(nowMs, ...late.map(({ scope }) => this.#nextMoveAtMs.get(scope) ?? 0))
    const mayRequeue = !wouldEndIfReleased(task, this.#clock.wallMs() + requeueMsMax)
    if (mayRequeue && turnAtMs > nowMs) return 'NEEDS_TOKEN'
    const waitMs = Math.min(turnAtMs - nowMs, waitMsMax)
    for (const { scope, intervalMs } of late)
      this.#nextMoveAtMs.set(scope, nowMs + waitMs + intervalMs / (mayRequeue ? lateShare : 1))
    return waitMs
  }

  prune(): void {
    for (const [scope, atMs] of this.#nextMoveAtMs)
      if (atMs < this.#clock.monotonicMs()) this.#nextMoveAtMs.delete(scope)
  }
}
