// Lists the newest tasks that a job has in its queue.

import { get, path } from '#web/api/api'
import type { Task, TaskState } from '#web/messages'
import { toTaskQuery } from '../tasks/parts/filter.ts'
import type { Job } from './job-figures.ts'

/**
 * Handlers have no index, so the server reads through the queue's tasks, and a response may be
 * short or empty. This bounds the work that a rare job in a busy queue causes.
 */
const requestsMax = 3

export interface NewestTasks {
  readonly tasks: readonly Task[]
  /** Whether the search stopped before the oldest task. */
  readonly isCut: boolean
}

export async function listNewestTasks(
  { namespace = '', jobId: target = '', queue = '' }: Job,
  { states, countMax }: { readonly states: TaskState[]; readonly countMax: number },
  signal?: AbortSignal,
): Promise<NewestTasks> {
  const at = path`/v1/namespaces/${namespace}/tasks`
  const filter = toTaskQuery({ target, targetKinds: ['worker'], queues: [queue], states })
  const tasks: Task[] = []
  let pageToken = ''
  for (let i = 0; i < requestsMax && tasks.length < countMax; i += 1) {
    const pageSize = String(countMax - tasks.length)
    const query = { ...filter, orderBy: 'create_time desc', pageSize, pageToken }
    const page = await get<'ListTasksResponse'>(at, query, signal)
    tasks.push(...(page.tasks ?? []))
    pageToken = page.nextPageToken ?? ''
    if (pageToken === '') break
  }
  return { tasks, isCut: pageToken !== '' }
}
