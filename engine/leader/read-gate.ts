// Decides when a replica may answer a read, and refuses the reads that belong to the leader.

import { nodeOf } from '#base/brand'
import type { Clock } from '#base/clock'
import { notLeaderError, overloaded, type SchedulerError } from '#engine/kernel/errors'
import type { RaftGroupHandle } from '#raft/host'
import type { Consistency } from './shard-calls.ts'

export class ReadGate {
  readonly #handle: RaftGroupHandle
  readonly #clock: Clock

  constructor(handle: RaftGroupHandle, clock: Clock) {
    this.#handle = handle
    this.#clock = clock
  }

  assertIsLeader(): void {
    const handle = this.#handle
    if (!handle.isLeader) throw buildReadError(handle, 'notLeader', nodeOf(handle.leader))
  }

  /**
   * Waits until the read may be served. Even a stale read first applies the committed entries,
   * because a follower postpones that during a load peak and would be far behind.
   */
  prepareRead({ stale }: Consistency, timeoutMs: number): Promise<void> {
    return stale ? this.#handle.catchUp() : this.readIndex(timeoutMs)
  }

  /**
   * Waits until the leader may report statistics. An idle leader does so without a read index,
   * which would keep its Raft group from sleeping. It has applied its whole log, and heard from
   * every member within an election timeout. That suffices for statistics, but not for other reads.
   */
  async prepareStatistics(timeoutMs: number): Promise<void> {
    if (!this.#handle.isIdleLeader) await this.readIndex(timeoutMs)
    this.assertIsLeader()
  }

  readIndex(timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#handle.read(this.#clock.monotonicMs() + timeoutMs, (outcome) => {
        if (outcome.type === 'ready') resolve()
        else reject(buildReadError(this.#handle, outcome.reason, nodeOf(outcome.leader)))
      })
    })
  }
}

export function buildReadError(
  handle: RaftGroupHandle,
  reason: string,
  leader: number,
): SchedulerError {
  if (reason !== 'tooManyReads') return notLeaderError(handle.id, leader)
  return overloaded('pendingReadsMax', `shard ${handle.id} has too many reads waiting`, 50)
}
