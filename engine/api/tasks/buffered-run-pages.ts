// Makes a bulk cancel include a schedule's buffered runs. These wait in the schedule's record for
// an earlier run to end, and are not tasks yet. They are listed first, since cancelling the current
// run would otherwise start the next buffered one.

import { createTaskMatcher, type TaskFilter } from '#engine/shard/query/task-filter'
import { lifeOf, previewBufferedRun, stateAt, type TaskRecord } from '#machine'
import type { BulkKind } from '../operations/bulk-step.ts'
import type { ShardContext } from '../request/context.ts'
import { locate } from '../request/shard-calls.ts'

type List = BulkKind<TaskRecord>['list']

/** A cursor into the buffer is this prefix plus a run's scheduled time. No other cursor uses it. */
const bufferCursorPrefix = '#buffer:'

export function withBufferedRuns(context: ShardContext, listTasks: List): List {
  return async (page) => {
    const { request, shard, afterId, limit, deadlineMs } = page
    const filter = request.details['filter'] as TaskFilter
    const isPastBuffer = afterId !== '' && !afterId.startsWith(bufferCursorPrefix)
    const name = filter.scheduleId && locate(context, request.namespace, filter.scheduleId)
    if (isPastBuffer || !name || name.shard !== shard) return await listTasks(page)
    if (afterId === '' && !context.router.allows('cancelBufferedRuns')) return await listTasks(page)

    const read = { tasks: [], schedules: [name.key], stale: false }
    const { schedules, clockMs } = await context.router.call(shard, 'read', read, deadlineMs)
    const afterMs = Number(afterId.slice(bufferCursorPrefix.length))
    const matches = createTaskMatcher(filter)
    const records = schedules
      .filter((schedule) => schedule !== undefined)
      .flatMap((schedule) =>
        lifeOf(schedule)
          .buffer.filter((run) => run.isRedriven !== true && run.nominalMs > afterMs)
          .sort((a, b) => a.nominalMs - b.nominalMs)
          .map((run) => previewBufferedRun(schedule, run)),
      )
      .filter((task) => matches(task, { state: stateAt(task, clockMs), nowMs: clockMs }))
      .slice(0, limit)
    if (records.length === limit) {
      return { records, nextAfterId: `${bufferCursorPrefix}${records.at(-1)?.origin?.nominalMs}` }
    }
    const rest = await listTasks({ ...page, afterId: '', limit: limit - records.length })
    // A run that has started since the schedule was read is in both lists.
    const keys = new Set(records.map(({ key }) => key))
    return { ...rest, records: [...records, ...rest.records.filter(({ key }) => !keys.has(key))] }
  }
}
