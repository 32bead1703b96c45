// Finds the schedules that refer to a queue, calendar or connection, so that it is not deleted
// while in use.

import type { RaftGroupId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import { idOf, type ScheduleRecord } from '#machine'
import type { CallContext, ShardContext } from './context.ts'
import { onEveryShard } from './shard-calls.ts'

/** The number of schedules to read from a shard in one call. */
const pageMax = 500
/**
 * The maximum number of schedules to scan per shard. The scan fails beyond this limit, because it
 * cannot prove that the resource is unused.
 */
const schedulesLookedAtMax = 100_000
/** The maximum number of schedules that an error message lists. */
const namedMax = 5

interface ScheduleSearch {
  readonly namespace: string
  readonly isUser: (schedule: ScheduleRecord) => boolean
  /** If true, all matching schedules are returned. The default is the first `namedMax`. */
  readonly isAll?: boolean
}

/** Returns the ids of the matching schedules. */
export async function findMatchingSchedules(
  context: ShardContext,
  wanted: ScheduleSearch,
  call: CallContext,
): Promise<readonly string[]> {
  const found = await onEveryShard(context, call, (shard, deadlineMs) =>
    findOnShard(context, wanted, { shard, deadlineMs }),
  )
  const users = found.flat().sort()
  return wanted.isAll === true ? users : users.slice(0, namedMax)
}

async function findOnShard(
  { router }: ShardContext,
  { namespace, isUser, isAll = false }: ScheduleSearch,
  { shard, deadlineMs }: { readonly shard: RaftGroupId; readonly deadlineMs: number },
): Promise<string[]> {
  const users: string[] = []
  let afterId = ''
  const page = { kind: 'schedule', namespace, scanMax: pageMax, limit: pageMax } as const
  for (let looked = 0; looked < schedulesLookedAtMax; looked += pageMax) {
    const list = { ...page, afterId, filter: {}, stale: false }
    const { schedules, nextAfterId } = await router.call(shard, 'list', list, deadlineMs)
    users.push(...schedules.filter(isUser).map(({ key }) => idOf(key)))
    if (nextAfterId === undefined || (!isAll && users.length >= namedMax)) return users
    afterId = nextAfterId
  }
  throw new SchedulerError(
    'OVERLOADED',
    `shard ${shard} has more than ${schedulesLookedAtMax} schedules in ${namespace}: too many ` +
      'to check which of them use it',
    { metadata: { limit: 'schedulesLookedAtMax' } },
  )
}
