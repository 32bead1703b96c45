// What uses a connection: it is not deleted under them.
// Owns: the question to all shards.  Does not: judge.
// Live tasks are found by an index of their own, so this is exact however many have ended.

import type { GroupId } from '#base/brand'
import { usesConnection } from '#engine/shard/query/connection-use'
import { lifeOf, type ScheduleRecord } from '#machine'
import { schedulesThat } from '../request/schedule-users.ts'
import type { CallContext } from '../request/status.ts'
import type { ServiceContext } from '../tasks/task-service.ts'

type Calls = Pick<ServiceContext, 'router' | 'clock' | 'shardCount'>

/** Users that are named, of either kind. */
const namedMax = 5
/** Rows of the index that are looked at; few of them are of tasks that have just ended. */
const scanMax = 1_000

export function connectionUsers(context: Calls) {
  return async (
    { namespace, id }: { readonly namespace: string; readonly id: string },
    call: CallContext,
  ): Promise<readonly string[]> => {
    const isUser = (schedule: ScheduleRecord): boolean => {
      const { callbacks } = lifeOf(schedule).policy
      const definitions = [schedule.template, ...callbacks.map(({ definition }) => definition)]
      return definitions.some((each) => usesConnection(each, id))
    }
    const [schedules, tasks] = await Promise.all([
      schedulesThat(context, { namespace, isUser }, call),
      tasksThrough(context, { namespace, id }, call),
    ])
    return [
      ...schedules.map((name) => `schedule ${name}`),
      ...tasks.slice(0, namedMax).map((name) => `task ${name}`),
    ]
  }
}

async function tasksThrough(
  { router, clock, shardCount }: Calls,
  { namespace, id }: { readonly namespace: string; readonly id: string },
  call: CallContext,
): Promise<string[]> {
  const deadlineMs = clock.monotonicMs() + call.timeoutMs
  const list = {
    kind: 'task',
    namespace,
    afterId: '',
    scanMax,
    limit: namedMax,
    filter: { connectionInUse: id },
    stale: false,
  } as const
  const shards = Array.from({ length: shardCount() }, (_, i) => (i + 1) as GroupId)
  const answers = await Promise.all(shards.map((shard) => router.list(shard, list, deadlineMs)))
  return answers.flatMap(({ tasks }) => tasks.map(({ key }) => key.slice(namespace.length + 1)))
}
