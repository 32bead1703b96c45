// Finds schedules by any part of their id, and tasks and queues by its beginning, in all namespaces
// of the user.

import { get, path } from '../api.ts'
import { word } from '../format.ts'
import type { Route } from '../route.ts'

export interface Result {
  readonly name: string
  /** Such as `task`. */
  readonly kind: string
  readonly state?: string
  readonly to: Partial<Route>
}

/** Each costs four requests. */
export const namespacesMax = 20
const pageSize = '5'

export async function findIn(
  namespace: string,
  text: string,
  signal: AbortSignal,
): Promise<Result[]> {
  const at = path`/v1/namespaces/${namespace}`
  const [{ schedules = [] }, { queues = [] }, { tasks = [] }, exact] = await Promise.all([
    get<'ListSchedulesResponse'>(
      `${at}/schedules`,
      { pageSize, 'filter.scheduleIdContains': text },
      signal,
    ),
    get<'ListQueuesResponse'>(`${at}/queues`, { pageSize, 'filter.queueIdPrefix': text }, signal),
    get<'ListTasksResponse'>(`${at}/tasks`, { pageSize, 'filter.taskIdPrefix': text }, signal),
    // Lists have no order, so `order-1` may not be among the first of those that begin so.
    get<'GetTaskResponse'>(at + path`/tasks/${text}`, {}, signal).then(
      ({ task }) => (task === undefined ? [] : [task]),
      () => [],
    ),
  ])
  const result = (kind: string, id = '', state = ''): Result => {
    return { name: id, kind, state, to: { namespace, page: `${kind}s`, id } }
  }
  const allTasks = [...exact, ...tasks.filter(({ taskId }) => taskId !== exact[0]?.taskId)]
  return [
    ...schedules.map((one) =>
      result('schedule', one.scheduleId, word(one.state, 'SCHEDULE_STATE')),
    ),
    ...queues.map((one) => result('queue', one.queueId, word(one.state, 'QUEUE_STATE'))),
    ...allTasks.map((one) => result('task', one.taskId, word(one.state, 'TASK_STATE'))),
  ]
}
