// Tracks where a streaming worker may have leases that this node does not know, and decides what
// becomes of such a lease when a renewal lists it.
//   WORKER-13. A lease is released as never begun only if its handler cannot have been called.
//       Otherwise an at-most-once task could run twice.
//
// A worker that answers inquiries knows best what it has received, so it is asked. For any other
// worker, the node judges by the reason for its doubt about the shard.

import type { RaftGroupId } from '#base/brand'
import type { HeldTask } from '#engine/dispatch/workers/work-calls'

type Doubt =
  /** The answer to a grant or a release was lost. The worker runs no such lease. */
  | 'answerLost'
  /** The leases of the worker's earlier connection are not settled. Their handlers may have run. */
  | 'inherited'

type Verdict =
  /** The grant may still be on its way to this node. */
  | 'undecided'
  /** The task is released, and pays nothing. */
  | 'neverBegun'
  /** The attempt ends with an unknown outcome. */
  | 'mayHaveRun'

export class DoubtfulLeases {
  readonly #doubts = new Map<RaftGroupId, Doubt>()
  /** The unknown leases that one renewal has listed. */
  readonly #seenOnce = new Set<string>()
  readonly #awaitedUntilMs = new Map<RaftGroupId, number>()

  /** Lists the shards that each renewal has to ask, even if the worker holds nothing there. */
  listShards(): Iterable<RaftGroupId> {
    return this.#doubts.keys()
  }

  raise(shard: RaftGroupId, doubt: Doubt): void {
    if (this.#doubts.get(shard) !== 'inherited') this.#doubts.set(shard, doubt)
  }

  /**
   * Raises a doubt that lasts until this monotonic time. On a stalling shard, a renewal can be
   * committed before the grant and answered after its failure, and then proves nothing.
   */
  awaitLostGrant(shard: RaftGroupId, untilMs: number): void {
    this.raise(shard, 'answerLost')
    this.#awaitedUntilMs.set(shard, untilMs)
  }

  /** Records that the shard has listed no unknown lease. */
  settle(shard: RaftGroupId, nowMs: number): void {
    if (nowMs < (this.#awaitedUntilMs.get(shard) ?? nowMs)) this.#doubts.set(shard, 'answerLost')
    else this.#doubts.delete(shard)
  }

  /** Records that a lease has turned out to be known. */
  forget({ key, token }: HeldTask): void {
    if (this.#seenOnce.size > 0) this.#seenOnce.delete(`${key} ${token}`)
  }

  /** Judges an unknown lease. It stays undecided until a second renewal lists it. */
  judge(shard: RaftGroupId, { key, token }: HeldTask): Verdict {
    const name = `${key} ${token}`
    if (this.#seenOnce.delete(name))
      return this.#doubts.get(shard) === 'inherited' ? 'mayHaveRun' : 'neverBegun'
    this.#seenOnce.add(name)
    return 'undecided'
  }
}
