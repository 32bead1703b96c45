// Makes a bulk cancel or a purge include buffered runs. These wait in their schedule's record for
// an earlier run to end, and are not tasks yet. They are listed first, since cancelling the current
// run would otherwise start the next buffered one.

import { createTaskMatcher, type TaskFilter } from '#engine/shard/query/task-filter'
import {
  idOf,
  lifeOf,
  previewBufferedRun,
  type ScheduleRecord,
  stateAt,
  type TaskRecord,
} from '#machine'
import type { BulkKind } from '../runner/bulk-step.ts'
import type { BulkPage, Listed } from '#engine/api/operations/operation-page'
import type { ShardContext } from '#engine/api/request/context'
import { locate } from '#engine/api/request/shard-calls'

type List = BulkKind<TaskRecord>['list']

/**
 * A cursor into the buffers is this prefix plus a run's scheduled time, which is Infinity after the
 * last run. Unless the filter names the schedule, a space and the schedule's id follow. No other
 * cursor uses the prefix.
 */
const bufferCursorPrefix = '#buffer:'
/** The maximum number of schedules whose buffers one page looks at. */
const schedulesPerPageMax = 500

export function withBufferedRuns(context: ShardContext, listTasks: List): List {
  return async (page) => {
    const { request, afterId, limit } = page
    const filter = request.details['filter'] as TaskFilter
    const isPastBuffer = afterId !== '' && !afterId.startsWith(bufferCursorPrefix)
    if (isPastBuffer) return await listTasks(page)
    const { records, nextAfterId } = await listBufferedRuns(context, page, filter)
    if (nextAfterId !== undefined) return { records, nextAfterId }
    const rest = await listTasks({ ...page, afterId: '', limit: limit - records.length })
    // A run that has started since the schedule was read is in both lists.
    const keys = new Set(records.map(({ key }) => key))
    return { ...rest, records: [...records, ...rest.records.filter(({ key }) => !keys.has(key))] }
  }
}

async function listBufferedRuns(
  context: ShardContext,
  page: BulkPage,
  filter: TaskFilter,
): Promise<Listed<TaskRecord>> {
  const [time, cursorId = ''] = page.afterId.slice(bufferCursorPrefix.length).split(' ')
  const id = filter.scheduleId || cursorId
  const isWithinBuffer = id !== '' && Number(time) < Infinity
  const afterMs = isWithinBuffer ? Number(time) : 0
  const read = isWithinBuffer ? readSchedule : listSchedulesAfter
  const { schedules, clockMs, nextAfterId } = await read(context, page, id)
  const matches = createTaskMatcher(filter)
  const records: TaskRecord[] = []
  for (const schedule of schedules) {
    const runs = lifeOf(schedule)
      .buffer.filter((run) => run.isRedriven !== true && run.nominalMs > afterMs)
      .sort((a, b) => a.nominalMs - b.nominalMs)
    for (const run of runs) {
      const task = previewBufferedRun(schedule, run)
      if (matches(task, { state: stateAt(task, clockMs), nowMs: clockMs })) records.push(task)
      if (records.length < page.limit) continue
      const place = filter.scheduleId ? '' : ` ${idOf(schedule.key)}`
      return { records, nextAfterId: `${bufferCursorPrefix}${run.nominalMs}${place}` }
    }
  }
  if (filter.scheduleId || nextAfterId === undefined) return { records, nextAfterId: undefined }
  return { records, nextAfterId: `${bufferCursorPrefix}Infinity ${nextAfterId}` }
}

interface SchedulePage {
  readonly schedules: readonly ScheduleRecord[]
  readonly clockMs: number
  readonly nextAfterId?: string | undefined
}

async function readSchedule(
  context: ShardContext,
  { request, shard, deadlineMs }: BulkPage,
  id: string,
): Promise<SchedulePage> {
  const name = locate(context, request.namespace, id)
  if (name.shard !== shard) return { schedules: [], clockMs: 0 }
  const read = { tasks: [], schedules: [name.key], stale: false }
  const { schedules, clockMs } = await context.router.call(shard, 'read', read, deadlineMs)
  return { schedules: schedules.filter((one) => one !== undefined), clockMs, nextAfterId: id }
}

function listSchedulesAfter(
  { router }: ShardContext,
  { request: { namespace }, shard, deadlineMs }: BulkPage,
  afterId: string,
): Promise<SchedulePage> {
  const bounds = { scanMax: schedulesPerPageMax, limit: schedulesPerPageMax, stale: false }
  const list = { kind: 'schedule', namespace, afterId, filter: {}, ...bounds } as const
  return router.call(shard, 'list', list, deadlineMs)
}
