// Cancels the runs that are missing from a schedule's record. The record lists only a limited
// number of unfinished runs, which the state machine cancels when the schedule is deleted. This
// file finds the rest, and the dead letters, by scanning the shard's tasks.

import type { ListAnswer } from '#engine/leader/shard-calls'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { idOf, lifeOf, namespaceOf, type ScheduleRecord } from '#machine'
import { unconditional, locate, buildWriteRequest } from '../request/shard-calls.ts'
import type { ShardContext } from '../request/context.ts'
import { buildCopyPrefix } from '../tasks/input/rerun-copy.ts'
import { buildCancelCommand, buildNamedCancelCommand } from '../tasks/calls/task-calls.ts'

/** The maximum number of tasks that one page scans. Its matches are cancelled in one log entry. */
const scanMax = 5_000
const cancelledPerPage = 200

/** Returns the number of cancelled runs. */
export async function cancelUnlistedRuns(
  context: ShardContext,
  schedule: ScheduleRecord,
  deadlineMs: number,
): Promise<number> {
  const { runningCount, runs } = lifeOf(schedule)
  const id = idOf(schedule.key)
  const states = ['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'] as const
  // A schedule never lists the copies of its runs, but their ids have a prefix of their own.
  const idPrefix = runningCount > runs.length ? id : buildCopyPrefix(id)
  const runsToCancel = { key: schedule.key, filter: { idPrefix, states } }
  return await cancelRuns(context, runsToCancel, buildCancelCommand, deadlineMs)
}

/**
 * Cancels the dead letters of the schedule with this key, and returns their number. It needs no
 * record, because they may outlive a schedule that has finished. With a `handler`, it leaves the
 * runs of other jobs alone.
 */
export function cancelFailedRuns(
  context: ShardContext,
  { key, handler = '' }: { readonly key: string; readonly handler?: string },
  deadlineMs: number,
): Promise<number> {
  const ofJob = handler === '' ? {} : { target: handler }
  const filter = { idPrefix: `${idOf(key)}@`, states: ['FAILED'], ...ofJob } as const
  return cancelRuns(context, { key, filter }, buildNamedCancelCommand, deadlineMs)
}

async function cancelRuns(
  context: ShardContext,
  runs: { readonly key: string; readonly filter: TaskFilter },
  buildCommand: typeof buildNamedCancelCommand,
  deadlineMs: number,
): Promise<number> {
  const { router } = context
  const { namespace, id, shard } = locate(context, namespaceOf(runs.key), idOf(runs.key))
  const filter = { ...runs.filter, scheduleId: id }
  const list = { kind: 'task' as const, namespace, scanMax, limit: cancelledPerPage, filter }
  let cancelled = 0
  for (let afterId: string | undefined = ''; afterId !== undefined;) {
    const page: ListAnswer = await router.call(
      shard,
      'list',
      { ...list, afterId, stale: false },
      deadlineMs,
    )
    const commands = page.tasks.map(({ key }) => buildCommand(key, unconditional))
    afterId = page.nextAfterId
    if (commands.length === 0) continue
    const { outcomes } = await router.call(shard, 'write', buildWriteRequest(commands), deadlineMs)
    cancelled += outcomes.filter((outcome) => outcome.ok && !outcome.repeated).length
  }
  return cancelled
}
