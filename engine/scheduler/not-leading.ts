// What a desk says that only a leader has.

import { nodeOf } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import type { GroupHandle } from '#raft/host'

/** Names the leader, if one is known. */
export function notLeading(handle: GroupHandle): SchedulerError {
  const leader = nodeOf(handle.leader)
  if (handle.isLeader || leader === 0) {
    return new SchedulerError('NO_LEADER', `shard ${handle.id} has no leader at the moment`)
  }
  const metadata = { leader: String(leader) }
  const message = `shard ${handle.id} is led by node ${leader}`
  return new SchedulerError('NOT_LEADER', message, { metadata })
}
