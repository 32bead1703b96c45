// Finds the tasks that should join their lines without asking in place. A task that asks holds a
// connection for a round trip. If thousands of blocked keys did so in turn, a host with two
// connections would serve nobody else for many seconds.
//   LIMIT-38. If an answer refuses all tasks of a queue, the next limited tasks of that queue for
//       the same hosts follow them into the lines.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { TaskRecord } from '#machine'
import type { AnsweredTasks } from '../limits/asking-tasks.ts'
import { nameWaitList, type ShardLimits } from '../limits/shard-limits.ts'
import type { BreakerQueues } from './breaker-queues.ts'

interface Shard {
  readonly due: DueTasks
  readonly hosts: BreakerQueues
  readonly limits: ShardLimits
}

/** Takes up to `limit` such tasks, one at a time and in their order. The caller must park each. */
export function* takeTasksBehindRefused(
  { due, hosts, limits }: Shard,
  { refused, permitted, asOfMs }: AnsweredTasks,
  limit: number,
): Generator<TaskRecord> {
  if (refused.length === 0) return
  // If a task of the queue got its permit, most of its keys are probably free, and keep asking.
  const passing = new Set(permitted.map(nameWaitList))
  let leftCount = limit
  for (const task of refused.filter((one) => !passing.has(nameWaitList(one)))) {
    const hostList = hosts.nameWaitList(task)
    for (; leftCount > 0; leftCount -= 1) {
      // The tasks that wait for the host are ahead of the ready ones.
      const from = due.lanes.parkedCount(hostList) > 0 ? hostList : ''
      const next = due.peekLane(task.definition.priority, from)
      if (next === undefined || next.nextAttemptAtMs > asOfMs) break
      // The first task that has another queue or host, or needs no permit, keeps its turn.
      if (hosts.nameWaitList(next) !== hostList) break
      if (limits.findLackingScopes(next, asOfMs) === undefined) break
      if (due.takeTask(next.key, asOfMs) !== undefined) yield next
    }
  }
}
