// The API calls behind the global search. Schedules are found by any part of their id, and tasks
// and queues by a prefix of their id. Jobs are found by any part of their name.

import { get, path } from '../api/api.ts'
import { formatEnum } from '../text/format.ts'
import type { Route } from '../browser/route.ts'
import { formatTaskTitle } from '../pages/tasks/parts/cells.ts'

export interface Result {
  readonly name: string
  /** The kind of result, such as `task`. */
  readonly kind: string
  readonly state?: string
  readonly to: Partial<Route>
}

/** The maximum number of namespaces to search. Each namespace takes four requests. */
export const namespacesMax = 20
const pageSize = '5'

export interface Found {
  readonly results: readonly Result[]
  /** Whether more items match than were fetched. */
  readonly isCut: boolean
}

/** The API cannot filter jobs, and counts tasks for each, so fetch them once and filter them here. */
export async function listJobs(namespace: string, signal: AbortSignal): Promise<Result[]> {
  const at = path`/v1/namespaces/${namespace}/jobs`
  const { jobs = [] } = await get<'ListJobsResponse'>(at, { pageSize: '1000' }, signal)
  return jobs.map(({ jobId: id = '', application = '' }) => {
    const to = { namespace, page: 'jobs', id, query: { application } }
    return { name: id, kind: `job of ${application}`, to }
  })
}

export async function searchNamespace(
  namespace: string,
  text: string,
  signal: AbortSignal,
): Promise<Found> {
  const at = path`/v1/namespaces/${namespace}`
  const [ofSchedules, ofQueues, ofTasks, exact] = await Promise.all([
    get<'ListSchedulesResponse'>(
      `${at}/schedules`,
      { pageSize, 'filter.scheduleIdContains': text },
      signal,
    ),
    get<'ListQueuesResponse'>(`${at}/queues`, { pageSize, 'filter.queueIdPrefix': text }, signal),
    get<'ListTasksResponse'>(`${at}/tasks`, { pageSize, 'filter.taskIdPrefix': text }, signal),
    // Also look up the exact id. The list is unordered, so the task `order-1` may not be on the
    // first page of tasks with that prefix.
    get<'GetTaskResponse'>(at + path`/tasks/${text}`, {}, signal).then(
      ({ task }) => (task === undefined ? [] : [task]),
      () => [],
    ),
  ])
  const [{ schedules = [] }, { queues = [] }, { tasks = [] }] = [ofSchedules, ofQueues, ofTasks]
  const result = (kind: string, id = '', state = ''): Result => {
    return { name: id, kind, state, to: { namespace, page: `${kind}s`, id } }
  }
  const allTasks = [...exact, ...tasks.filter(({ taskId }) => taskId !== exact[0]?.taskId)]
  const linkToAll = (page: string, name: string): Result[] => [
    { name, kind: `list in ${namespace}`, to: { namespace, page, query: { id: text } } },
  ]
  // A search that has stopped early can have a next page although nothing more matches.
  const isFull = (items: readonly unknown[], next?: string): boolean =>
    next !== undefined && items.length >= Number(pageSize)
  const hasMoreTasks = isFull(tasks, ofTasks.nextPageToken)
  const hasMoreSchedules = isFull(schedules, ofSchedules.nextPageToken)
  const results = [
    ...schedules.map((one) =>
      result('schedule', one.scheduleId, formatEnum(one.state, 'SCHEDULE_STATE')),
    ),
    ...queues.map((one) => result('queue', one.queueId, formatEnum(one.state, 'QUEUE_STATE'))),
    ...allTasks.map((one) => ({
      ...result('task', one.taskId, formatEnum(one.state, 'TASK_STATE')),
      name: formatTaskTitle(one),
    })),
    ...(hasMoreSchedules ? linkToAll('schedules', `All schedules with "${text}"`) : []),
    ...(hasMoreTasks ? linkToAll('tasks', `All tasks that begin with "${text}"`) : []),
  ]
  return {
    results,
    isCut: hasMoreTasks || hasMoreSchedules || isFull(queues, ofQueues.nextPageToken),
  }
}
