// Which schedules use something, as a queue that their tasks go to: it is not deleted under them.
// Owns: the walk over all shards, and its bound.  Does not: judge.

import type { GroupId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import type { ScheduleRecord } from '#machine'
import type { CallContext, ShardContext } from './context.ts'
import { onEveryShard } from './shard-calls.ts'

/** Schedules that one page of a shard brings. */
const pageMax = 500
/** Schedules of a shard that are looked at; with more nobody can say that none uses the queue. */
export const schedulesLookedAtMax = 100_000
/** Users that are named. */
const namedMax = 5

/** Ids of schedules, some of them if there are many. */
export type QueueUsers = (
  place: { readonly namespace: string; readonly queue: string },
  call: CallContext,
) => Promise<readonly string[]>

export function queueUsers(context: ShardContext): QueueUsers {
  return ({ namespace, queue }, call) => {
    const isUser = ({ template }: ScheduleRecord): boolean => template.queue === queue
    return schedulesThat(context, { namespace, isUser }, call)
  }
}

interface Wanted {
  readonly namespace: string
  readonly isUser: (schedule: ScheduleRecord) => boolean
  /** Whether all have to be known, to count them. Absent: some. */
  readonly isAll?: boolean
}

/** Ids of the schedules that use it; unless all are wanted, some of them if there are many. */
export async function schedulesThat(
  context: ShardContext,
  wanted: Wanted,
  call: CallContext,
): Promise<readonly string[]> {
  const found = await onEveryShard(context, call, (shard, deadlineMs) =>
    usersOnShard(context, wanted, { shard, deadlineMs }),
  )
  const users = found.flat().sort()
  return wanted.isAll === true ? users : users.slice(0, namedMax)
}

async function usersOnShard(
  { router }: ShardContext,
  { namespace, isUser, isAll = false }: Wanted,
  { shard, deadlineMs }: { readonly shard: GroupId; readonly deadlineMs: number },
): Promise<string[]> {
  const users: string[] = []
  let afterId = ''
  const page = { kind: 'schedule', namespace, scanMax: pageMax, limit: pageMax } as const
  for (let looked = 0; looked < schedulesLookedAtMax; looked += pageMax) {
    const list = { ...page, afterId, filter: {}, stale: false }
    const { schedules, nextAfterId } = await router.list(shard, list, deadlineMs)
    for (const schedule of schedules) {
      if (isUser(schedule)) users.push(schedule.key.slice(namespace.length + 1))
    }
    if (nextAfterId === undefined || (!isAll && users.length >= namedMax)) return users
    afterId = nextAfterId
  }
  throw new SchedulerError(
    'OVERLOADED',
    `shard ${shard} has more than ${schedulesLookedAtMax} schedules in ${namespace}: which of ` +
      'them use it can not be told',
    { metadata: { limit: 'schedulesLookedAtMax' } },
  )
}
