// Tests whether a starting node can answer calls. Knowing the leaders is not enough, because a new
// leader first replays its log and loads its timers.

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { Router } from '#engine/cluster/router'
import type { LocalShard } from '#engine/leader/local-shard'

const answerMsMax = 2_000

interface Node {
  readonly clock: Clock
  readonly router: Router
  readonly shards: { readonly locals: ReadonlyMap<RaftGroupId, LocalShard> }
}

/**
 * Sends an empty read to each of the node's shards, on the path of a client's call. It does not ask
 * the node's own replicas: a follower passes calls on even while it is far behind.
 */
export async function areShardsAnswering({ clock, router, shards }: Node): Promise<boolean> {
  for (const { handle, replica } of shards.locals.values()) {
    // Such a leader answers reads, but cannot serve workers yet.
    if (handle.isLeader && replica.isSearchingTimers) return false
  }
  const deadlineMs = clock.monotonicMs() + answerMsMax
  const request = { tasks: [], schedules: [], stale: false }
  const answers = await Promise.allSettled(
    [...shards.locals.keys()].map((shard) => router.call(shard, 'read', request, deadlineMs)),
  )
  return answers.every(({ status }) => status === 'fulfilled')
}
