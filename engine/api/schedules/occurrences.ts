// Implements ListOccurrences, which lists the times at which a schedule was due, newest first, with
// each run or the reason why it was skipped. occurrence-list.ts finds them.

import { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { outcomeToTask, taskToWire, type TaskView } from '#engine/shard/task-output'
import { checkPaging, messagesThatFit } from '../request/paging.ts'
import { isStale } from '../request/shard-calls.ts'
import { readOccurrences } from './occurrence-list.ts'
import { locateSchedule, notFound, type ScheduleMethods } from './schedule-calls.ts'
import type { Occurrence } from './skipped-ranges.ts'

/** An upper bound on all times that a schedule can have. */
const lastMs = Date.UTC(2200, 0, 1)

export const occurrenceMethods: ScheduleMethods = {
  async ListOccurrences(context, request, call) {
    const v = new Violations()
    const name = locateSchedule(context, v, request)
    const { pageSize, pageToken } = checkPaging(v, request)
    if (!/^\d{0,15}$/.test(pageToken)) v.add('page_token', 'is not a token of this service')
    v.check()
    const fromMs = timestampMs(request.nominalTime?.from) ?? 0
    const boundMs = timestampMs(request.nominalTime?.until) ?? lastMs
    const untilMs = pageToken === '' ? boundMs : Math.min(Number(pageToken), boundMs)
    const states = request.states.map((state) => state.replace('TASK_STATE_', ''))
    const query = { name, fromMs, untilMs, pageSize, states, stale: isStale(request) }
    const page = await readOccurrences(context, query, call)
    // A deleted schedule may have records beyond an upper bound, so only a list without one can tell.
    if (!page.isFound && untilMs === lastMs) throw notFound(name.key)
    const { occurrences, nextMs, incompleteBeforeMs, clockMs } = page
    const view = { shard: name.shard, clockMs, full: request.view === 'VIEW_FULL' }
    const tasks = messagesThatFit('Task', occurrences, (one) =>
      occurrenceToWire(name.key, one, view),
    )
    const isCut = tasks.length < occurrences.length
    return {
      tasks,
      nextPageToken: String((isCut ? occurrences[tasks.length - 1]?.nominalMs : nextMs) ?? ''),
      incompleteBeforeTime: toTimestamp(incompleteBeforeMs > fromMs ? incompleteBeforeMs : 0),
    }
  },
}

export function occurrenceToWire(
  scheduleKey: string,
  { task, outcome }: Occurrence,
  view: TaskView,
): Output<'Task'> {
  return task ? taskToWire(task, view) : outcomeToTask(scheduleKey, outcome, view.shard)
}
